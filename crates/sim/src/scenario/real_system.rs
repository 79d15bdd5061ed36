//! The real system that a preset stands for, such as Kafka: the names of its settings, what its
//! preset leaves out, and what trials with it have shown.
//!
//! The facts about each product are in its preset, in `scenarios/systems/`. The code that reads and
//! uses them belongs here, so you can skip this folder if you only want the simulator.
//!
//! A *setting*, or *parameter*, has the product's name, such as MQTT's `keepalive`. It sets *keys*
//! of the scenario, here the interval and the timeout, and `parameters/resolving.rs` does that. If
//! a user changes or removes only one of these keys, there may be no `keepalive` that gives both.
//! Three rules keep such a result from bearing the name of the setting:
//!
//! 1. [`parameters::resolve`] refuses options that give both a setting and a key that it sets.
//! 2. [`complete`] warns if the scenario differs from what its settings would give.
//! 3. After that warning, or if an option gives a key of a setting, the settings are neither named
//!    nor searched: see [`RealSystem::may_name_settings`] and [`RealSystem::check_search`].

pub(super) mod not_simulated;
pub(super) mod parameters;
pub(super) mod samples;

use hbsim_base::config::{Document, TableReader};
use hbsim_base::error::Error;
use serde::Serialize;

use super::Scenario;
use not_simulated::NotSimulated;
use parameters::{Parameter, Rule};
use samples::Samples;

/// What a scenario says about the real system that it stands for. The methods for its parameters
/// and its omissions are in their modules.
#[derive(Clone, Debug, Default, Serialize)]
pub struct RealSystem {
    /// What the preset is based on.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub evidence: String,
    /// The `[[parameters]]` tables.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub parameters: Vec<Parameter>,
    /// The `[[rules]]` tables.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    rules: Vec<Rule>,
    /// The `[[not_simulated]]` tables.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub not_simulated: Vec<NotSimulated>,
    /// The `[samples]` table.
    pub samples: Option<Samples>,
    /// The warning that no values of the parameters would give the keys that the scenario has.
    #[serde(skip)]
    contradiction: Option<String>,
    /// A key that an option gives, although the settings should decide it.
    #[serde(skip)]
    direct_key: Option<String>,
}

impl RealSystem {
    /// Reads the lists of tables. `evidence` and `samples` are read with the other keys at the top
    /// of the file.
    pub(super) fn read(table: &mut TableReader<'_>, document: &Document) -> RealSystem {
        let (parameters, rules) = parameters::read_tables(table, document);
        let not_simulated = NotSimulated::read_all(table);
        RealSystem { parameters, rules, not_simulated, ..RealSystem::default() }
    }

    /// Whether the preset was compared with the running software.
    pub fn is_measured(&self) -> bool {
        self.evidence.starts_with("measured against")
    }

    /// Whether a result may bear the names of the settings, because they have decided their keys.
    /// Otherwise, their values are only calculated back from the keys, and are no configuration of
    /// the real system.
    pub fn may_name_settings(&self) -> bool {
        self.check_search().is_ok()
    }

    /// Refuses to search among the settings if a key no longer follows them. The settings that such
    /// a search names would not give what it has simulated.
    pub fn check_search(&self) -> Result<(), Error> {
        const REFUSAL: &str = "hbsim cannot try other settings of this system";

        if let Some(key) = &self.direct_key {
            let reason = format!("{REFUSAL} while {key} is set directly");
            let names = parameters::names(&self.parameters);
            let help = format!("leave that key out, and use the system's own settings: {names}");
            return Err(Error::invalid(reason).with_help(help));
        }
        if let Some(warning) = &self.contradiction {
            let reason = format!("{REFUSAL} after a key of a setting was changed or removed");
            return Err(Error::invalid(reason).with_help(warning));
        }
        Ok(())
    }

    /// The keys for which it matters whether an option or the file gives them: those of the
    /// parameters, and the one for which [`RealSystem::check_search`] refuses.
    pub fn keys_of_settings(&self) -> impl Iterator<Item = &str> {
        self.parameters.iter().flat_map(Parameter::keys).chain(self.direct_key.as_deref())
    }
}

/// Adds what only a whole, valid scenario can tell about its real system. `original` is the
/// document that the user wrote, and `resolved` has keys in place of its settings.
pub(super) fn complete(scenario: &mut Scenario, original: &Document, resolved: &Document) {
    let contradiction = parameters::contradiction(scenario, resolved);
    let direct_key = parameters::direct_key(scenario, original);
    scenario.side_effects.extend(contradiction.clone());

    let system = &mut scenario.real_system;
    system.contradiction = contradiction;
    system.direct_key = direct_key;

    let lines = system.lines_of(system.parameters.iter());
    for entry in &mut system.not_simulated {
        entry.remember_given(original, &lines);
    }
    parameters::drop_overruled_formulas(&mut system.parameters, original);
}
