//! The top level of a scenario file: the keys that are in no table, the small table `[verdict]`,
//! and the list of all tables.
//!
//! [`declaration`] describes them for the schema and the manual, and `reading.rs` reads them.
//! A new table must be added to both.

use hbsim_base::config::{
    DefaultValue, FromValue, Table, TableDeclaration, TableReader, Value, ValuePosition, ValueType,
    default, keys_of, optional,
};
use hbsim_base::units::Span;
use hbsim_engine::clients::{Actions, Clients};
use hbsim_engine::detectors::DetectorConfig;
use hbsim_engine::faults::FaultConfig;
use hbsim_engine::metrics::Metric;
use hbsim_engine::monitoring::VerdictPolicy;
use hbsim_engine::topologies::TopologyConfig;
use serde::Serialize;

use crate::scenario::real_system::not_simulated::NotSimulated;
use crate::scenario::real_system::parameters::Rule;
use crate::scenario::{ClusterConfig, Conditions, Expectation, NetworkConfig, Parameter, Samples};

// `cluster.rs` explains the syntax of `table!`.
hbsim_base::table! {
    /// The keys of a scenario that are not in a table.
    pub(super) struct ScenarioKeys(file_name: String) {
        /// The name of the scenario in tables and reports.
        pub name: String = optional::<ScenarioName>().or("name of the file")
            => name.map_or_else(|| file_name.clone(), |name| name.0),
        /// The question that the scenario answers.
        pub about: Description = default(Description::default()),
        /// What to look for in the result.
        pub notice: Description = default(Description::default()),
        /// A suggestion of what to change in the scenario next.
        pub r#try: Description = default(Description::default()),
        /// Metrics that tables and charts show besides the usual ones, such as
        /// `["false_downtime_s_per_run"]`.
        pub also_show: Vec<Metric> = default(Vec::new()),
        /// What the preset of a real system is based on, such as `"measured against etcd 3.4.23"`.
        pub evidence: Description = default(Description::default()),
        /// What trials with the real system have shown.
        pub samples: Option<Samples> = optional(),
        /// The seed of all random numbers. The same seed gives the same result on every machine.
        pub seed: u64 = default(1),
        /// The simulated time of each run.
        pub duration: Span = default(Span::from_secs(600)).above(0),
        /// The time at the start of each run that is not measured.
        pub warmup: Span = default(Span::ZERO),
        /// The number of independent runs. More runs give narrower confidence intervals; 10 to 1000
        /// are usual.
        pub replications: u32 = default(1).between(1, 1_000_000),
    }
    check ScenarioKeys::check;
}

impl ScenarioKeys {
    fn check(&mut self, table: &TableReader<'_>, _file_name: &String) {
        let ScenarioKeys { warmup, duration, .. } = self;
        if warmup >= duration {
            let reason = format!("warmup ({warmup}) must be shorter than duration ({duration})");
            table.report("warmup", reason, "shorten warmup, or increase duration");
        }
    }
}

hbsim_base::table! {
    /// When a suspected node is declared dead, and when it is trusted again.
    #[derive(Copy)]
    pub struct VerdictConfig(has_detector: bool) {
        /// `None` if the topology detects failures itself.
        #[serde(flatten)]
        pub policy: Option<VerdictPolicy> = keys_of::<VerdictPolicy>()
            => has_detector.then_some(policy),
    }
    check VerdictConfig::check;
}

impl VerdictConfig {
    fn check(&mut self, table: &TableReader<'_>, has_detector: &bool) {
        if *has_detector {
            return;
        }
        let keys = <VerdictPolicy as Table>::declaration().keys;
        for key in keys.into_iter().map(|key| key.name).filter(|key| table.has(key)) {
            let reason =
                format!("`{key}` has no effect: the topology has its own failure detector");
            table.report_unused(key, reason, "delete it");
        }
    }
}

/// All keys of a scenario.
pub(crate) fn declaration() -> TableDeclaration {
    let table = ValueType::Table;
    let min_items = 0;
    let list = |declaration| table(declaration).list(min_items);
    let tables = [
        ("cluster", "The nodes.", <ClusterConfig as FromValue>::value_type()),
        (
            "topology",
            "Who sends messages to whom, and who watches whom.",
            table(TopologyConfig::table),
        ),
        ("detector", "How long a node may be silent.", DetectorConfig::value_type()),
        (
            "verdict",
            "When a suspected node is declared dead, and when it is trusted again.",
            VerdictConfig::value_type(),
        ),
        ("actions", "What happens after a verdict.", <Actions as FromValue>::value_type()),
        ("clients", "Requests to the nodes.", Clients::value_type()),
        ("conditions", "How the network and the processes behave.", Conditions::name_or_table()),
        ("network", "Latency and packet loss.", table(NetworkConfig::table)),
        ("faults", "What goes wrong.", list(FaultConfig::declaration)),
        ("expect", "Goals for the result.", list(<Expectation as Table>::declaration)),
        ("parameters", "The settings of a real system.", list(<Parameter as Table>::declaration)),
        ("rules", "Limits for these settings.", list(<Rule as Table>::declaration)),
        (
            "not_simulated",
            "What the scenario leaves out of that system.",
            list(<NotSimulated as Table>::declaration),
        ),
        ("sweep", "Values to try.", ValueType::Settings),
    ];

    let mut declaration = ScenarioKeys::declaration();
    for (name, about, value_type) in tables {
        let default = match name {
            "cluster" | "topology" => DefaultValue::Required,
            "detector" => DefaultValue::Computed(
                "required, except for topologies that detect failures themselves",
            ),
            _ => DefaultValue::None,
        };
        declaration = declaration.with_key(name, about, value_type, default);
    }
    declaration
}

/// A text of limited length.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Description(pub String);

/// A text that is not blank.
#[derive(Serialize)]
struct ScenarioName(String);

impl<C> FromValue<C> for Description {
    fn value_type() -> ValueType {
        ValueType::TEXT
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, context: &C) -> Option<Description> {
        const MAX_BYTES: usize = 4_000;
        let text: String = position.read(value, context)?;
        let key = position.key();
        if text.len() > MAX_BYTES {
            let reason = format!("`{key}` is longer than {MAX_BYTES} bytes");
            return position.report_with_help(value, reason, "write long texts as comments");
        }
        Some(Description(text))
    }
}

impl<C> FromValue<C> for ScenarioName {
    fn value_type() -> ValueType {
        ValueType::Text { noun: "text", pattern: Some(r"\S") }
    }

    fn from_value(
        value: &Value,
        position: &ValuePosition<'_>,
        context: &C,
    ) -> Option<ScenarioName> {
        let Description(name) = position.read(value, context)?;
        if name.trim().is_empty() {
            let help = "write a name, or delete the key to use the name of the file";
            return position.report_with_help(value, "the name is empty", help);
        }
        Some(ScenarioName(name))
    }
}
