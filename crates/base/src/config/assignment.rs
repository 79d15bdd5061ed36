//! A change to a document.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::error::Error;

/// A key of a scenario with its new value, or with the values to try.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Assignment {
    /// A path such as `topology.interval`, or a setting of a real system such as
    /// `session.timeout.ms`.
    pub key: String,
    /// A TOML value, in which a string needs no quotes: `2s`. Values to try are written as `1s,2s`
    /// or `1s..5s step 1s`.
    pub value: String,
}

impl Assignment {
    /// Gives `key` this value.
    pub fn new(key: &str, value: impl ToString) -> Assignment {
        Assignment { key: key.to_owned(), value: value.to_string() }
    }

    /// Reads `key=value` after an option.
    pub fn parse(option: &str, text: &str) -> Result<Assignment, Error> {
        let (key, value) = text.split_once('=').ok_or_else(|| {
            let example = if option == "--set" { "5s" } else { "1s,2s,5s" };
            Error::in_argument(&format!("{option} {text}"), "`=` is missing").with_help(format!(
                "write {option} path=value, such as {option} topology.interval={example}"
            ))
        })?;
        Ok(Assignment::new(key.trim(), value.trim()))
    }
}

impl fmt::Display for Assignment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.key, self.value)
    }
}
