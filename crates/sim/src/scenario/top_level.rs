//! The top level of a scenario file: the keys that are in no table, and the list of all tables.
//!
//! [`declaration`] describes them for the schema and the manual, and [`read_scenario`] reads them.
//! A new table must be added to both.

use std::path::Path;

use hbsim_base::config::{
    DefaultValue, Document, FileLoader, FromValue, Table, TableDeclaration, TableReader, Value,
    ValuePosition, ValueType, default, optional,
};
use hbsim_base::error::printable;
use hbsim_base::units::Span;
use hbsim_engine::clients::{Actions, Clients, ClientsReadContext};
use hbsim_engine::detectors::{DetectorConfig, HeartbeatTiming};
use hbsim_engine::faults::{FaultConfig, FaultReadContext};
use hbsim_engine::topologies::TopologyConfig;
use serde::Serialize;

use super::reading::{Detection, Protocol, World};
use super::{
    ClusterConfig, Conditions, Expectation, NetworkConfig, NotSimulated, Parameter, Rule, Scenario,
    VerdictConfig, parameters,
};

hbsim_base::table! {
    /// The keys of a scenario that are not in a table.
    struct ScenarioKeys(file_name: String) {
        /// The name in tables and reports.
        name: String = optional::<ScenarioName>().or("name of the file")
            => name.map_or_else(|| file_name.clone(), |name| name.0),
        /// The question that the scenario answers.
        about: Description = default(Description::default()),
        /// What to look for in the result.
        notice: Description = default(Description::default()),
        /// What to change next.
        r#try: Description = default(Description::default()),
        /// What the preset of a real system is based on, such as `"measured against etcd 3.4.23"`.
        evidence: Description = default(Description::default()),
        /// The seed of all random numbers. The same seed gives the same result on every machine.
        seed: u64 = default(1),
        /// The simulated time of each run.
        duration: Span = default(Span::from_secs(600)).above(0),
        /// The time at the start of each run that is not measured.
        warmup: Span = default(Span::ZERO),
        /// The number of independent runs. More give narrower 95 % intervals; 10 to 1000 are usual.
        replications: u32 = default(1).between(1, 1_000_000),
    }
    check ScenarioKeys::check;
}

impl ScenarioKeys {
    fn check(&mut self, table: &TableReader<'_>, _: &String) {
        let warmup = self.warmup;
        let duration = self.duration;
        if warmup >= duration {
            let reason = format!("warmup ({warmup}) must be shorter than duration ({duration})");
            table.report("warmup", reason, "shorten warmup, or increase duration");
        }
    }
}

/// All keys of a scenario.
pub(super) fn declaration() -> TableDeclaration {
    let list = |declaration| ValueType::Table(declaration).list(0);
    let required = DefaultValue::Required;
    let none = DefaultValue::None;
    let without_detector = "required, except for topologies that detect failures themselves";
    ScenarioKeys::declaration()
        .with_key(
            "cluster",
            "The nodes.",
            <ClusterConfig as FromValue>::value_type(),
            required.clone(),
        )
        .with_key(
            "topology",
            "Who sends messages to whom, and who watches whom.",
            ValueType::Table(TopologyConfig::table),
            required,
        )
        .with_key(
            "detector",
            "How long a node may be silent.",
            <DetectorConfig as FromValue<HeartbeatTiming>>::value_type(),
            DefaultValue::Computed(without_detector),
        )
        .with_key(
            "verdict",
            "When a suspected node is declared dead, and when it is trusted again.",
            <VerdictConfig as FromValue<bool>>::value_type(),
            none.clone(),
        )
        .with_key(
            "actions",
            "What happens after a verdict.",
            <Actions as FromValue>::value_type(),
            none.clone(),
        )
        .with_key(
            "clients",
            "Requests to the nodes.",
            <Clients as FromValue<ClientsReadContext>>::value_type(),
            none.clone(),
        )
        .with_key(
            "conditions",
            "How the network and the processes behave.",
            Conditions::name_or_table(),
            none.clone(),
        )
        .with_key(
            "network",
            "Latency and packet loss.",
            ValueType::Table(NetworkConfig::table),
            none.clone(),
        )
        .with_key(
            "faults",
            "What goes wrong.",
            list(<FaultConfig as Table<FaultReadContext<'_>>>::declaration),
            none.clone(),
        )
        .with_key(
            "expect",
            "Goals for the result.",
            list(<Expectation as Table>::declaration),
            none.clone(),
        )
        .with_key(
            "parameters",
            "The settings of a real system.",
            list(<Parameter as Table>::declaration),
            none.clone(),
        )
        .with_key(
            "rules",
            "Limits for these settings.",
            list(<Rule as Table>::declaration),
            none.clone(),
        )
        .with_key(
            "not_simulated",
            "What the scenario leaves out of that system.",
            list(<NotSimulated as Table>::declaration),
            none.clone(),
        )
        .with_key("sweep", "Values to try.", ValueType::Settings, none)
}

/// Reads all tables. If one is invalid, the others are still read, to find all errors at once.
pub(super) fn read_scenario(
    table: &mut TableReader<'_>,
    document: &Document,
    loader: &FileLoader,
) -> Option<Scenario> {
    let stem =
        Path::new(&document.file().name).file_stem().map(|stem| printable(&stem.to_string_lossy()));
    let keys = ScenarioKeys::read(table, &stem.unwrap_or_default());
    let duration = keys.as_ref().map_or(Span::LONGEST, |keys| keys.duration);

    // The protocol comes first, because faults and links can name the nodes that it adds.
    let mut members =
        table.required_table("cluster", "nodes = 1000", |table| ClusterConfig::read(table, &()));
    let protocol = Protocol::read(table, document, members.as_ref());
    // Faults can also name the groups of a hierarchy.
    if let Some(members) = &mut members
        && let Some(TopologyConfig::Hierarchical(hierarchy)) = &protocol.topology
    {
        members.groups.clone_from(&hierarchy.named_groups);
    }
    let world = World::read(table, members.as_ref(), &protocol, duration, loader);

    let expectations = table.tables("expect", |table| Expectation::read(table, &()));
    let (parameters, rules) = parameters::read_tables(table, document);
    let not_simulated = NotSimulated::read_all(table);
    // `[sweep]` is removed before a scenario is read. Asking for it here makes it a known key,
    // which can be suggested for a misspelled one.
    table.entry("sweep");

    let ScenarioKeys { name, about, notice, r#try, evidence, seed, duration, warmup, replications } =
        keys?;
    let (detector, protocol_timeout) = match protocol.detection? {
        Detection::ByDetector(detector) => (detector, None),
        Detection::ByTopology { timeout } => (DetectorConfig::disabled(), timeout),
    };
    Some(Scenario {
        name,
        about: about.0,
        notice: notice.0,
        suggestion: r#try.0,
        evidence: evidence.0,
        seed,
        duration,
        warmup,
        replications,
        members: members?,
        topology: protocol.topology?,
        detector,
        protocol_timeout,
        verdict: protocol.verdict?,
        actions: world.actions,
        clients: world.clients,
        network: world.network?,
        conditions: world.conditions,
        faults: world.faults,
        empty_faults: world.empty_faults,
        expectations,
        parameters,
        rules,
        not_simulated,
        files: Vec::new(),
        side_effects: document.notes.clone(),
        left_out: document.left_out.clone(),
    })
}

/// A text of limited length, without control characters.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Description(pub String);

/// A single line that is not blank.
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
        if text.chars().any(|c| c.is_control() && !"\r\n\t".contains(c)) {
            let reason = format!("`{key}` contains control characters");
            return position.report_with_help(value, reason, "delete them");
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
        if name.lines().count() > 1 {
            let help = "write longer texts into `about`";
            return position.report_with_help(value, "the name must be a single line", help);
        }
        Some(ScenarioName(name))
    }
}
