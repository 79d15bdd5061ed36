//! `[[not_simulated]]`: the settings and behaviour of a real system that its preset leaves out.
//!
//! A user who gives such a setting gets a note instead of an error, so that a whole configuration
//! can be entered. An answer mentions an omission only if it matters for the question.

use hbsim_base::config::{Document, Keyword, Table, TableReader, optional, required};
use hbsim_engine::faults::FaultConfig;

use super::RealSystem;
use crate::scenario::{Description, Scenario};

// `tables/cluster.rs` explains the syntax of `table!`.
hbsim_base::table! {
    /// Settings of a real system that are accepted but have no effect, or anything else that the
    /// scenario leaves out.
    pub struct NotSimulated {
        /// The names of the settings in the documentation of the system.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        names: Vec<Description> = optional::<Vec<Description>>().such_as("[\"downinter\"]")
            => names.unwrap_or_default(),
        /// Which results would be different if the omitted behaviour were simulated.
        affects: Affected = optional::<Affected>().or("`\"verdicts\"` with `names`, or else `\"nothing\"`")
            => affects.unwrap_or(if names.is_empty() { Affected::Nothing } else { Affected::Verdicts }),
        /// What the real system does, or what to set instead.
        note: Description = required("it only delays the first probe"),
        /// Those of them that the user has set.
        #[serde(skip)]
        given: Vec<String> => Vec::new(),
    }
}

/// The results that an omission makes doubtful.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Affected {
    /// All of them, if one of the settings is given.
    Verdicts,
    /// Those for a process that is gone, and whose host closes its connections.
    Kill,
    /// Those for a node that is cut off for a while.
    Outage,
    /// Those for a fault of a monitor.
    Monitor,
    /// Those for a node that is restarted again and again.
    Restarts,
    /// Those for clients, because more must happen after a verdict until requests succeed.
    Recovery,
    /// None, for the reason that the note gives.
    Nothing,
}

impl Keyword for Affected {}

/// Something that a scenario leaves out, and on which its results depend.
#[derive(Clone, Debug)]
pub struct Omission {
    /// Which results these are.
    pub affects: Affected,
    /// What is left out, and what the real system does.
    pub text: String,
}

impl NotSimulated {
    /// Reads `[[not_simulated]]`.
    pub(super) fn read_all(table: &mut TableReader<'_>) -> Vec<NotSimulated> {
        table.tables("not_simulated", |table| NotSimulated::read(table, &()))
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.names.iter().map(|name| name.0.as_str())
    }

    /// A sentence that says that the settings which the user has given are not simulated.
    fn note_on_given(&self) -> String {
        let verb = if self.given.len() == 1 { "is" } else { "are" };
        format!("{} {verb} not simulated: {}", self.given.join(" and "), self.note.0)
    }

    /// Stores in `given` which of these settings `document` contains. A setting is left out if the
    /// simulated system has its value anyway, because it is among its lines of configuration.
    pub(super) fn remember_given(&mut self, document: &Document, lines: &[String]) {
        let differs = |name: &&str| {
            let Some(value) = document.at(name) else { return false };
            let value = value.kind.without_quotes();
            !lines.iter().any(|line| {
                line.strip_prefix(name)
                    .is_some_and(|rest| rest.trim_matches([':', '=', ' ']) == value)
            })
        };
        self.given = self.names().filter(differs).map(str::to_owned).collect();
    }
}

impl RealSystem {
    /// The note of the `[[not_simulated]]` table that affects these results. It says what the real
    /// system does differently. Tables that are about named settings do not count.
    pub fn note_on(&self, results: Affected) -> Option<&str> {
        let mut entries = self.not_simulated.iter();
        let entry = entries.find(|entry| entry.affects == results && entry.names.is_empty())?;
        Some(&entry.note.0)
    }

    /// The notes of all `[[not_simulated]]` tables that are not about named settings.
    pub fn notes_on_omissions(&self) -> impl Iterator<Item = &str> {
        self.not_simulated
            .iter()
            .filter(|entry| entry.names.is_empty())
            .map(|entry| entry.note.0.as_str())
    }

    /// Sentences that name the settings which were given but are not simulated, and explain why.
    /// `matters` selects them by the results that they affect.
    pub fn notes_on_ignored_settings(
        &self,
        matters: impl Fn(Affected) -> bool,
    ) -> impl Iterator<Item = String> {
        self.not_simulated
            .iter()
            .filter(move |entry| !entry.given.is_empty() && matters(entry.affects))
            .map(NotSimulated::note_on_given)
    }

    /// What is not simulated, as far as that matters for the settings, the own faults and the
    /// clients of a scenario. `has_restart_loop` says whether nodes were restarted repeatedly.
    pub fn omissions(&self, scenario: &Scenario, has_restart_loop: bool) -> Vec<Omission> {
        let mut omissions = Vec::new();
        for entry in &self.not_simulated {
            let affects = entry.affects;
            let mut faults = scenario.own_faults().iter();
            let (is_relevant, subject) = match affects {
                Affected::Verdicts => (true, "The detection"),
                Affected::Kill => (faults.any(FaultConfig::refuses_connections), "A kill"),
                Affected::Outage => {
                    (faults.any(|fault| matches!(fault, FaultConfig::Partition(_))), "An outage")
                }
                Affected::Monitor => (
                    faults
                        .any(|fault| fault.implementation().affects_observers(&scenario.cluster())),
                    "A fault of the monitor",
                ),
                Affected::Restarts => (has_restart_loop, "The loop"),
                Affected::Recovery => (scenario.clients.is_some(), "The recovery"),
                Affected::Nothing => continue,
            };

            // Behaviour that is left out always matters, but a setting only if the user has given
            // it.
            let is_behaviour = entry.names.is_empty();
            if is_relevant && is_behaviour {
                omissions.push(Omission {
                    affects,
                    text: format!("{subject} is not simulated in full: {}", entry.note.0),
                });
            } else if is_relevant && !entry.given.is_empty() {
                omissions.push(Omission { affects, text: entry.note_on_given() });
            }
        }
        omissions
    }
}
