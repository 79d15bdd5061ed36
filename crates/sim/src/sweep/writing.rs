//! Writes a sweep as TOML, so that a file can stand for a command with its options.

use std::collections::BTreeMap;

use hbsim_base::config::{Document, ValueKind};
use hbsim_base::error::Error;
use serde::Serialize;
use toml::ser::ValueSerializer;

use super::Sweep;

impl Sweep {
    /// The table `[sweep]` with all axes, conditions and cases, including those of options.
    pub fn to_toml(&self) -> String {
        let mut text = "\n[sweep]\n".to_owned();
        for axis in self.axes.iter().filter(|axis| axis.cases.is_none()) {
            let values = axis.range.as_ref().map_or_else(|| inline(&axis.values), inline);
            text += &format!("{} = {values}\n", inline(&axis.path));
        }
        if !self.conditions.is_empty() {
            text += &format!("where = {}\n", inline(&self.conditions));
        }

        for case in self.axes.iter().flat_map(|axis| &axis.cases).flatten() {
            text += &heading_of_case(&case.name);
            for setting in &case.settings {
                text += &format!("{} = {}\n", inline(&setting.path()), inline(&setting.value));
            }
        }
        text
    }
}

/// A file with a named case for each of these scenarios, which are given as a name and a text. The
/// keys that all scenarios have in common are written once.
pub fn sweep_of_cases(scenarios: &[(String, String)]) -> Result<String, Error> {
    let mut common = values_by_path(&scenarios[0].1)?;
    for (_, scenario) in scenarios {
        let own = values_by_path(scenario)?;
        common.retain(|path, value| own.get(path) == Some(value));
    }

    let line = |(path, value): (&String, &String)| format!("{path} = {value}\n");
    let mut text = String::from_iter(common.iter().map(line));
    for (name, scenario) in scenarios {
        let mut own = values_by_path(scenario)?;
        own.retain(|path, _| !common.contains_key(path));
        text += &heading_of_case(name);
        text.extend(own.iter().map(line));
    }
    Ok(text)
}

/// The keys at the top of a scenario and in its main tables, with their values as TOML.
fn values_by_path(scenario: &str) -> Result<BTreeMap<String, String>, Error> {
    let document = Document::parse("scenario.toml", scenario)?;
    let ValueKind::Table(top) = &document.root().kind else { unreachable!("a file is a table") };

    let mut values = BTreeMap::new();
    for (name, entry) in top {
        let ValueKind::Table(keys) = &entry.value.kind else {
            values.insert(name.clone(), inline(&entry.value));
            continue;
        };
        for (key, inner) in keys {
            values.insert(format!("{name}.{key}"), inline(&inner.value));
        }
    }
    Ok(values)
}

fn heading_of_case(name: &str) -> String {
    format!("\n[sweep.cases.{}]\n", ValueKind::Text(name.to_owned()))
}

/// A value as TOML, with its tables in braces.
fn inline(value: &impl Serialize) -> String {
    let mut text = String::new();
    value.serialize(ValueSerializer::new(&mut text)).expect("the value was read from TOML");
    text
}
