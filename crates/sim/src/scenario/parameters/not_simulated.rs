//! What a real system has, but its preset lacks. Such a setting gets a note instead of an error, so
//! that a whole configuration can be entered. Such a fault gets a note instead of a figure.

use hbsim_base::config::{Document, Keyword, Table, TableReader, optional, parse_path, required};

use crate::scenario::{Description, Scenario};

hbsim_base::table! {
    /// Settings of a real system that are accepted but have no effect, or a fault to which it reacts
    /// in another way than the scenario.
    pub struct NotSimulated {
        /// The names of the settings in the documentation of the system.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        names: Vec<Description> = optional::<Vec<Description>>().such_as("[\"downinter\"]")
            => names.unwrap_or_default(),
        /// The fault. `tune` gives no figure for it.
        fault: Option<UnsimulatedFault> = optional(),
        /// What the real system does, or what to set instead.
        note: Description = required("it only delays the first probe"),
        /// Those of them that the user has set.
        #[serde(skip)]
        given: Vec<String> => Vec::new(),
    }
    one_of [names] or [fault];
}

/// The faults to which real systems react with mechanisms of their own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum UnsimulatedFault {
    /// The process is gone, and its host closes its connections.
    Kill,
    /// The node is cut off for a while.
    Outage,
}

impl Keyword for UnsimulatedFault {}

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
    /// What the real system does in a fault that is not simulated; `None` if the fault is.
    pub fn note_on_fault(&self, fault: UnsimulatedFault) -> Option<&str> {
        Some(&self.not_simulated.iter().find(|one| one.fault == Some(fault))?.note.0)
    }

    /// The names of the settings that were given, but are not simulated.
    pub fn ignored_settings(&self) -> Vec<&str> {
        self.not_simulated.iter().flat_map(|settings| &settings.given).map(String::as_str).collect()
    }

    /// What to know about them.
    pub fn notes_on_ignored_settings(&self) -> impl Iterator<Item = String> {
        self.not_simulated.iter().filter(|settings| !settings.given.is_empty()).map(|settings| {
            let verb = if settings.given.len() == 1 { "is" } else { "are" };
            format!("{} {verb} not simulated: {}", settings.given.join(" and "), settings.note.0)
        })
    }
}
