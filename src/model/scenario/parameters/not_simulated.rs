//! Settings that users of a system have, but that its preset lacks. They get a note instead of an
//! error, so that a whole configuration can be entered.

use crate::base::config::{Document, Table, TableReader, parse_path, required};
use crate::model::scenario::{Description, Scenario};

crate::table! {
    /// Settings of a real system that are accepted, but have no effect.
    pub(crate) struct NotSimulated {
        /// Their names in the documentation of the system.
        names: Vec<Description> = required("[\"downinter\"]"),
        /// What they do, or what to set instead.
        note: Description = required("it only delays the first probe"),
        /// Those of them that the user has set.
        #[serde(skip)]
        given: Vec<String> => Vec::new(),
    }
}

impl NotSimulated {
    /// Reads `[[not_simulated]]`.
    pub(crate) fn read_all(table: &mut TableReader<'_>) -> Vec<NotSimulated> {
        table.tables("not_simulated", |table| NotSimulated::read(table, &()))
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.names.iter().map(|name| name.0.as_str())
    }

    /// Remembers which of its names a document sets.
    pub(crate) fn note_given(&mut self, document: &Document) {
        let is_given =
            |name: &&str| parse_path(name).is_ok_and(|steps| document.root().get(&steps).is_some());
        self.given = self.names().filter(is_given).map(str::to_owned).collect();
    }
}

impl Scenario {
    /// The names of the settings that were given, but are not simulated.
    pub(crate) fn ignored_settings(&self) -> Vec<&str> {
        self.not_simulated.iter().flat_map(|settings| &settings.given).map(String::as_str).collect()
    }

    /// What to know about them.
    pub(crate) fn notes_on_ignored_settings(&self) -> impl Iterator<Item = String> {
        self.not_simulated.iter().filter(|settings| !settings.given.is_empty()).map(|settings| {
            let verb = if settings.given.len() == 1 { "is" } else { "are" };
            format!("{} {verb} not simulated: {}", settings.given.join(" and "), settings.note.0)
        })
    }
}
