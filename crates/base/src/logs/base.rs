//! The *base* is the conditions file that the measurements of logs are added to. A log is too short
//! to show rare faults, so the faults of the base are kept.

use serde::Deserialize;
use toml::{Table, Value};

use crate::config::Document;
use crate::error::{Error, is_control_char};

/// The keys of a conditions file. Their values are checked when a scenario uses them.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct BaseConditions {
    pub(super) name: String,
    /// The key is allowed, but its value is not used.
    #[serde(rename = "about")]
    _about: String,
    pub(super) notes: Vec<String>,
    latency: Option<Value>,
    loss: Option<Value>,
    /// The number of lost pings from which `loss` was estimated.
    single_losses: Option<Value>,
    faults: Vec<Table>,
}

impl BaseConditions {
    /// Reads a conditions file. `name` is what the user has called it.
    pub fn read(name: &str, text: &str) -> Result<BaseConditions, Error> {
        // This reports syntax errors in the same way as without logs.
        Document::parse(name, text)?;
        let base = toml::from_str(text).map_err(|error| {
            let before = error.span().and_then(|span| text.get(..span.start)).unwrap_or_default();
            let line = before.matches('\n').count() + 1;
            let reason =
                format!("{name} is not a conditions file: line {line}: {}", error.message());
            Error::invalid(reason.replace(is_control_char, " "))
                .with_help("hbsim show zone prints an example")
        })?;
        Ok(BaseConditions { name: name.replace(is_control_char, " "), ..base })
    }

    pub(super) fn has_faults(&self) -> bool {
        !self.faults.is_empty()
    }

    /// Its latency and its packet loss, as TOML.
    pub(super) fn network(&self) -> String {
        let mut text = String::new();
        if let Some(latency) = &self.latency {
            text += &toml_line("latency", latency);
        }
        if let Some(loss) = &self.loss {
            text += &toml_line("loss", loss);
        }
        if let Some(count) = &self.single_losses {
            text += &toml_line("single_losses", count);
        }
        text
    }

    /// Its faults, as TOML.
    pub(super) fn faults(&self) -> String {
        let mut text = String::new();
        for fault in &self.faults {
            text += "\n[[faults]]\n";
            let mut entries = Vec::from_iter(fault);
            // The name comes first.
            entries.sort_by_key(|(key, _)| *key != "name");
            for (key, value) in entries {
                text += &toml_line(key, value);
            }
        }
        text
    }
}

fn toml_line(key: &str, value: &Value) -> String {
    format!("{key} = {value}\n")
}
