//! A kind of table that the user's program adds. Its keys are the fields of a serde type.

use std::any::Any;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::TableReader;

/// A kind that [`family!`](crate::family) does not list.
#[derive(Clone, Debug)]
pub(crate) struct AddedKind {
    pub name: &'static str,
    /// Stored results remember it.
    pub version: &'static str,
    pub keys: Vec<&'static str>,
    /// An error if the type is no table.
    defaults: Result<toml::Table, String>,
    /// Only the family knows the type of its result.
    build: fn(toml::Table) -> Result<Box<dyn Any>, String>,
}

impl AddedKind {
    pub(crate) fn new<S: Default + Serialize + DeserializeOwned>(
        name: &'static str,
        version: &'static str,
        build: fn(toml::Table) -> Result<Box<dyn Any>, String>,
    ) -> AddedKind {
        // TOML would leave out the fields that are `None`.
        let json = serde_json::to_value(S::default()).unwrap_or_default();
        let fields = json.as_object().into_iter().flat_map(|fields| fields.keys());
        // Readers keep the names of keys for good, as they do with those that are declared.
        let keys = fields.map(|key| &*key.clone().leak()).collect();
        let defaults = toml::Table::try_from(S::default()).map_err(|error| error.to_string());
        AddedKind { name, version, keys, defaults, build }
    }

    /// Reads its keys. Returns all values with their defaults, and what was built from them.
    pub(crate) fn read<T: 'static>(&self, table: &mut TableReader<'_>) -> Option<(toml::Table, T)> {
        let in_code = |reason: &str| {
            let reason = format!("the settings of {} cannot be used: {reason}", self.name);
            table.report("kind", reason, "correct this type in the code of your protocol");
        };
        let defaults = self.defaults.as_ref().map_err(|reason| in_code(reason)).ok()?;

        let (mut values, mut errors) = (defaults.clone(), Vec::new());
        for key in &self.keys {
            let Some(entry) = table.entry(key) else { continue };
            // Serde stops at its first error, and does not say where that is. So each key is tried
            // alone, too.
            let text = entry.value.kind.to_string();
            let value = text.parse().unwrap_or(toml::Value::String(text));
            let mut alone = defaults.clone();
            alone.insert((*key).to_owned(), value.clone());
            errors.extend((self.build)(alone).err().map(|reason| (*key, reason)));
            values.insert((*key).to_owned(), value);
        }

        let reason = match (self.build)(values.clone()) {
            Ok(built) => return Some((values, *built.downcast().expect("it is of this family"))),
            Err(reason) => reason,
        };
        if errors.is_empty() {
            errors.push(("kind", reason));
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
