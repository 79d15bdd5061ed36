//! A path with a value, such as `network.loss = 0.1`. Axes and named cases are written as such
//! settings, and a cell is the scenario with some settings applied.

use hbsim_base::config::{Document, TableEntry, Value, ValueKind, parse_path};
use hbsim_base::error::{Diagnostics, Error, SourceLocation};

use crate::scenario::{NODES_KEY, full_path, remove_empty_tables, set_key, with_kind};

#[derive(Clone, Debug)]
pub(super) struct Setting {
    /// The path, split at its dots.
    pub steps: Vec<String>,
    /// Where the path is written.
    pub key: SourceLocation,
    pub value: Value,
}

impl Setting {
    /// The settings in the entry at `path`. A nested table continues the path, so
    /// `network = { loss = 0.1 }` gives `network.loss = 0.1`, unless `keeps_table_whole` says so.
    pub(super) fn all_in(
        path: &str,
        entry: &TableEntry,
        keeps_table_whole: fn(&Value) -> bool,
        diagnostics: &Diagnostics,
    ) -> Vec<Setting> {
        let TableEntry { key, value, .. } = entry;
        let mut settings = Vec::new();
        match (parse_path(path), &value.kind) {
            (Err(reason), _) => diagnostics.add(key, reason, None),
            (Ok(steps), ValueKind::Table(entries)) if !keeps_table_whole(value) => {
                for (name, inner) in entries {
                    let path = format!("{}.{name}", steps.join("."));
                    settings.extend(Setting::all_in(&path, inner, keeps_table_whole, diagnostics));
                }
            }
            (Ok(steps), _) => {
                settings.push(Setting { steps, key: key.clone(), value: value.clone() })
            }
        }
        settings
    }

    /// Whole tables are set before their keys. The number of nodes comes last, because it is
    /// distributed over the regions.
    pub(super) fn order(&self) -> (bool, usize) {
        (self.path() == NODES_KEY, self.steps.len())
    }

    pub(super) fn apply_all(
        mut settings: Vec<Setting>,
        document: &mut Document,
    ) -> Result<(), Error> {
        settings.sort_by_key(Setting::order);
        for Setting { steps, key, value } in settings {
            if let Err(reason) = set_key(document, &steps, value, &key) {
                let diagnostics = Diagnostics::default();
                diagnostics.add(&key, reason, None);
                return Err(document.error(diagnostics));
            }
        }
        remove_empty_tables(document);
        Ok(())
    }

    pub(super) fn path(&self) -> String {
        self.steps.join(".")
    }

    /// The path with its short name expanded; `None` after an error was reported.
    ///
    /// The path depends on what is set there: with a text such as `gossip`, `topology` becomes
    /// `topology.kind`. A case passes its value as `single_value`, and an axis one of its values.
    pub(super) fn full_steps(
        &self,
        single_value: &Value,
        document: &Document,
        diagnostics: &Diagnostics,
    ) -> Option<Vec<String>> {
        match full_path(document, &self.path()).and_then(|path| parse_path(&path)) {
            Ok(steps) => Some(with_kind(steps, single_value)),
            Err(reason) => {
                diagnostics.add(&self.key, reason, None);
                None
            }
        }
    }

    /// The command-line argument, such as `--set loss=0.2`, of which this setting would leave
    /// nothing. One key of a table from `--set` may be swept, because its other keys remain.
    pub(super) fn overwritten_argument<'a>(&self, document: &'a Document) -> Option<&'a str> {
        let argument = argument_that_set(document.root().get(&self.steps)?)?;
        let mut rest = document.clone();
        rest.remove(&self.path());
        (!has_value_from(argument, rest.root())).then_some(argument)
    }
}

fn has_value_from(argument: &str, value: &Value) -> bool {
    match &value.kind {
        ValueKind::Table(entries) => {
            entries.values().any(|entry| has_value_from(argument, &entry.value))
        }
        ValueKind::List(items) => items.iter().any(|item| has_value_from(argument, item)),
        _ => value.origin == SourceLocation::Argument(argument.into()),
    }
}

/// The command-line argument that set `value` or a part of it.
fn argument_that_set(value: &Value) -> Option<&str> {
    match (&value.origin, &value.kind) {
        (SourceLocation::Argument(argument), _) => Some(argument),
        (_, ValueKind::Table(entries)) => {
            entries.values().find_map(|entry| argument_that_set(&entry.value))
        }
        (_, ValueKind::List(items)) => items.iter().find_map(argument_that_set),
        _ => None,
    }
}
