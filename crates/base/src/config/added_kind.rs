//! A kind of table that the user's program adds. Its keys are only known at run time.
//!
//! For example, a user's protocol "ring" with the settings `struct { fanout: u32 }` allows
//! `kind = "ring"` and `fanout = 3` in `[topology]`. The *family* is the enum of all kinds of that
//! table. This crate does not know its types, so the built value travels as `dyn Any`.

use std::any::Any;
use std::fmt;
use std::sync::Arc;

use serde::Serialize;

use super::{TableReader, Value};

/// Builds the member of the family from the values of all keys, or says what is wrong with them.
/// Only the family knows the type of the result.
type Builder = dyn Fn(toml::Table) -> Result<Box<dyn Any>, String> + Send + Sync;

/// A kind that [`family!`](crate::family) does not list.
#[derive(Clone)]
pub struct AddedKind {
    /// The value of `kind` that chooses it.
    pub name: &'static str,
    /// The version of its code, which is stored with the results.
    pub version: &'static str,
    /// The names of its keys.
    pub keys: Vec<&'static str>,
    /// The value of `--protocol`, if another program provides it.
    pub command: Option<String>,
    /// The default values of its keys, or why they cannot be written as a TOML table.
    defaults: Result<toml::Table, String>,
    builder: Arc<Builder>,
}

impl AddedKind {
    /// The fields of `defaults` are its keys.
    pub fn new(
        name: &'static str,
        version: &'static str,
        defaults: &impl Serialize,
        builder: impl Fn(toml::Table) -> Result<Box<dyn Any>, String> + Send + Sync + 'static,
    ) -> AddedKind {
        // The keys are taken from JSON, because TOML leaves out the fields that are `None`. An
        // error can be ignored here: the conversion to TOML below then fails too, and `read`
        // reports that.
        let json = serde_json::to_value(defaults).unwrap_or_default();
        let fields = json.as_object().into_iter().flat_map(|fields| fields.keys());
        // The names are leaked, because a `TableReader` needs them to be `'static`.
        let keys = fields.map(|key| &*key.clone().leak()).collect();

        let defaults = toml::Table::try_from(defaults).map_err(|error| error.to_string());
        AddedKind { name, version, keys, command: None, defaults, builder: Arc::new(builder) }
    }

    /// Calls the builder, and converts its result to `T`. Panics if the builder makes another type.
    pub fn build<T: 'static>(&self, values: toml::Table) -> Result<T, String> {
        Ok(*(self.builder)(values)?.downcast().expect("it is of this family"))
    }

    /// Reads its keys. Returns all values with their defaults, and what was built from them.
    pub fn read<T: 'static>(&self, table: &mut TableReader<'_>) -> Option<(toml::Table, T)> {
        let defaults = match &self.defaults {
            Ok(defaults) => defaults,
            Err(reason) => {
                let reason = format!("the settings of {} cannot be used: {reason}", self.name);
                table.report("kind", reason, "correct this type in the code of your protocol");
                return None;
            }
        };

        let mut values = defaults.clone();
        let mut given = Vec::new();
        for &key in &self.keys {
            if let Some(entry) = table.entry(key) {
                let value = to_toml(&entry.value);
                values.insert(key.to_owned(), value.clone());
                given.push((key, value));
            }
        }
        let reason_for_all = match self.build(values.clone()) {
            Ok(built) => return Some((values, built)),
            Err(reason) => reason,
        };

        // Serde stops at its first error, and does not say where that is. To find the wrong keys,
        // each given value is tried alone, with the defaults of all other keys.
        let mut errors = Vec::new();
        for (key, value) in given {
            let mut alone = defaults.clone();
            alone.insert(key.to_owned(), value);
            if let Err(reason) = self.build::<T>(alone) {
                errors.push((key, reason));
            }
        }
        // If each value is valid alone, their combination is wrong. That is reported at `kind`.
        if errors.is_empty() {
            errors.push(("kind", reason_for_all));
        }

        for (key, reason) in errors {
            let help = match defaults.get(key) {
                Some(default) => format!("write a value such as its default: {key} = {default}"),
                None => format!("see the settings of {} in its code", self.name),
            };
            table.report(key, reason, help);
        }
        None
    }
}

/// Converts a value of a document by writing it as TOML and parsing that text. A date or a number
/// with too many digits is not written as valid TOML, so it becomes a string.
fn to_toml(value: &Value) -> toml::Value {
    let text = value.kind.to_string();
    text.parse().unwrap_or(toml::Value::String(text))
}

impl fmt::Debug for AddedKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} version {}", self.name, self.version)
    }
}
