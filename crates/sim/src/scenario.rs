//! The settings of a simulation, read from a scenario file. A [`Scenario`] is always valid.

mod absent_roles;
mod bursts;
mod cluster;
mod cluster_size;
mod conditions;
mod expectations;
mod formulas;
pub mod keys;
mod kinds;
#[cfg(test)]
mod manual_tests;
mod message_size;
mod network;
mod node_selection;
mod parameters;
mod reading;
mod regions;
mod schema;
mod short_names;
mod steady_state;
mod time_scale;
mod timeout_keys;
mod traffic;
mod unused_links;
mod warnings;

use std::path::Path;

use hbsim_base::config::{
    AddedKind, DefaultValue, Document, FileLoader, FromValue, InputFile, Table, TableDeclaration,
    TableReader, Value, ValueKind, ValuePosition, ValueType, default, keys_of, optional,
    read_document,
};
use hbsim_base::error::{Diagnostics, Error, printable};
use hbsim_base::units::Span;
use hbsim_engine::clients::{Actions, Clients, ClientsReadContext, Links};
use hbsim_engine::detectors::{DetectorConfig, DetectorKind, HeartbeatTiming};
use hbsim_engine::faults::{FaultConfig, FaultReadContext, NoFault};
use hbsim_engine::monitoring::VerdictPolicy;
use hbsim_engine::outcome::{Backlogs, Load};
use hbsim_engine::protocol::{Cluster, NodeId, NodeRole, Properties};
use hbsim_engine::simulation::RestartPolicy;
use hbsim_engine::topologies::{NodePart, TopologyConfig, TopologyModel};
use serde::Serialize;

use cluster::ClusterConfig;
pub use cluster_size::NODES_KEY;
pub use conditions::{Conditions, use_conditions_file};
pub use expectations::Expectation;
pub use formulas::keys_with_formulas;
pub(crate) use kinds::is_within;
pub use kinds::{DETECTOR_KIND, KindChange, TOPOLOGY_KIND, TriedKinds, change_kinds};
pub(crate) use network::{DeliveryConfig, NetworkConfig};
use parameters::NotSimulated;
pub(crate) use parameters::Rule;
pub use parameters::{Affected, Omission, Parameter, ParameterRole};
use reading::{Protocol, World};
pub use schema::{conditions_schema, scenario_schema};
pub(crate) use short_names::with_kind;
pub use short_names::{full_path, main_key, set_key};
pub use time_scale::{TimeScale, Timeout};

/// All settings of a simulation.
#[derive(Clone, Debug, Serialize)]
pub struct Scenario {
    /// The name in tables and reports.
    pub name: String,
    /// The question that the scenario answers.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub about: String,
    /// What to look for in the result.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub notice: String,
    /// What to change next.
    #[serde(rename = "try", skip_serializing_if = "String::is_empty")]
    pub suggestion: String,
    /// What a preset is based on.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub evidence: String,
    /// The seed of all random numbers.
    pub seed: u64,
    /// The simulated time of each run.
    pub duration: Span,
    /// The time at the start of each run that is not measured.
    pub warmup: Span,
    /// The number of independent runs.
    pub replications: u32,
    /// The `[cluster]` table.
    #[serde(rename = "cluster")]
    pub members: ClusterConfig,
    /// The `[topology]` table.
    pub topology: TopologyConfig,
    /// The `[detector]` table.
    #[serde(skip_serializing_if = "DetectorConfig::is_disabled")]
    pub detector: DetectorConfig,
    /// The `[detector]` table of a topology that detects failures itself. It only has a timeout.
    #[serde(rename = "detector", skip_serializing_if = "Option::is_none")]
    pub protocol_timeout: Option<DetectorKind>,
    /// The `[verdict]` table.
    pub verdict: VerdictConfig,
    /// The `[actions]` table.
    pub actions: Option<Actions>,
    /// The `[clients]` table.
    pub clients: Option<Clients>,
    /// The `[network]` table.
    pub network: NetworkConfig,
    /// The conditions. `network` and `faults` already include them.
    pub conditions: Option<Conditions>,
    /// The `[[faults]]` tables, followed by the faults of the conditions.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<FaultConfig>,
    /// The numbers of the `[[faults]]` tables with `kind = "none"`, which are not in `faults`.
    #[serde(skip)]
    pub empty_faults: Vec<usize>,
    /// The `[[expect]]` tables.
    #[serde(rename = "expect", skip_serializing_if = "Vec::is_empty")]
    pub expectations: Vec<Expectation>,
    /// The `[[parameters]]` tables.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub parameters: Vec<Parameter>,
    /// The `[[rules]]` tables.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub rules: Vec<Rule>,
    /// The `[[not_simulated]]` tables.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub not_simulated: Vec<NotSimulated>,
    /// The files that the scenario names, with their content.
    #[serde(skip)]
    pub files: Vec<InputFile>,
    /// What options have replaced besides their own keys.
    #[serde(skip)]
    pub replaced: Vec<String>,
    /// The faults and keys of the file that do not apply after these options.
    #[serde(skip)]
    pub left_out: Vec<String>,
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

impl Load for Scenario {
    fn empty_backlogs(&self) -> Box<dyn Backlogs> {
        let clients = self.clients.expect("only a scenario with clients has a load");
        clients.empty_backlogs(self.links_of(clients))
    }
}

impl Scenario {
    /// Reads the text of a scenario. Files that it names are looked for in the current folder.
    pub fn from_toml(text: &str) -> Result<Scenario, Error> {
        Scenario::read(&Document::parse("scenario", text)?, Path::new(""))
    }

    /// Whether wrong opinions have causes. In a protocol of the user's own, any cause would be a
    /// guess, because hbsim does not know what its packets mean.
    pub fn knows_causes(&self) -> bool {
        self.topology.own().is_none()
    }

    /// Whether `try` is a task, which the goals grade. Beside a `notice`, that text quotes results
    /// instead, which a change would make false.
    pub fn is_exercise(&self) -> bool {
        !self.expectations.is_empty() && self.notice.is_empty() && !self.suggestion.is_empty()
    }

    /// Reads a scenario. `loader` finds the files that it names; a folder can be passed directly.
    pub fn read(document: &Document, loader: impl Into<FileLoader>) -> Result<Scenario, Error> {
        let diagnostics = Diagnostics::default();
        if document.root().get(&["sweep".to_owned()]).is_some() {
            report_unexpected_sweep(document, &diagnostics);
            return Err(document.error(diagnostics));
        }
        let original = document;
        let document = &*formulas::resolve(parameters::resolve(original)?)?;
        let loader = loader.into();
        let scenario = read_document(document, "the scenario", &diagnostics, |table| {
            Scenario::read_from(table, document, &loader)
        });
        match scenario {
            Some(mut scenario) if diagnostics.count() == 0 => {
                scenario
                    .not_simulated
                    .iter_mut()
                    .for_each(|settings| settings.note_given(original));
                Ok(Scenario { files: loader.into_loaded(), ..scenario })
            }
            _ => {
                diagnostics.revise_after(0, |error| keys::explain_unknown_key(error, document));
                // An error can be about something that an option has changed unasked.
                let notes = document.notes.iter().map(|note| format!("note: {note}"));
                Err(notes.fold(document.error(diagnostics), Error::with_context))
            }
        }
    }

    /// All keys of a scenario.
    pub(crate) fn declaration() -> TableDeclaration {
        let list = |declaration| ValueType::Table(declaration).list(0);
        let (required, none) = (DefaultValue::Required, DefaultValue::None);
        let without_detector = "required, except for topologies that detect failures themselves";
        ScenarioKeys::declaration()
            .with(
                "cluster",
                "The nodes.",
                <ClusterConfig as FromValue>::value_type(),
                required.clone(),
            )
            .with(
                "topology",
                "Who sends messages to whom, and who watches whom.",
                ValueType::Table(TopologyConfig::table),
                required,
            )
            .with(
                "detector",
                "How long a node may be silent.",
                <DetectorConfig as FromValue<HeartbeatTiming>>::value_type(),
                DefaultValue::Computed(without_detector),
            )
            .with(
                "verdict",
                "When a suspected node is declared dead, and when it is trusted again.",
                <VerdictConfig as FromValue<bool>>::value_type(),
                none.clone(),
            )
            .with(
                "actions",
                "What happens after a verdict.",
                <Actions as FromValue>::value_type(),
                none.clone(),
            )
            .with(
                "clients",
                "Requests to the nodes.",
                <Clients as FromValue<ClientsReadContext>>::value_type(),
                none.clone(),
            )
            .with(
                "conditions",
                "How the network and the processes behave.",
                Conditions::name_or_table(),
                none.clone(),
            )
            .with(
                "network",
                "Latency and packet loss.",
                ValueType::Table(NetworkConfig::table),
                none.clone(),
            )
            .with(
                "faults",
                "What goes wrong.",
                list(<FaultConfig as Table<FaultReadContext<'_>>>::declaration),
                none.clone(),
            )
            .with(
                "expect",
                "Goals for the result.",
                list(<Expectation as Table>::declaration),
                none.clone(),
            )
            .with(
                "parameters",
                "The settings of a real system.",
                list(<Parameter as Table>::declaration),
                none.clone(),
            )
            .with(
                "rules",
                "Limits for these settings.",
                list(<Rule as Table>::declaration),
                none.clone(),
            )
            .with(
                "not_simulated",
                "What the scenario leaves out of that system.",
                list(<NotSimulated as Table>::declaration),
                none.clone(),
            )
            .with("sweep", "Values to try.", ValueType::Settings, none)
    }

    /// Reads all tables. If one is invalid, the others are still read, to find all errors at once.
    fn read_from(
        table: &mut TableReader<'_>,
        document: &Document,
        loader: &FileLoader,
    ) -> Option<Scenario> {
        let stem = Path::new(&document.file().name)
            .file_stem()
            .map(|stem| printable(&stem.to_string_lossy()));
        let keys = ScenarioKeys::read(table, &stem.unwrap_or_default());
        let duration = keys.as_ref().map_or(Span::LONGEST, |keys| keys.duration);

        // The protocol comes first, because faults and links can name the nodes that it adds.
        let mut members = table
            .required_table("cluster", "nodes = 1000", |table| ClusterConfig::read(table, &()));
        let protocol = Protocol::read(table, document, &mut members);
        let world = World::read(table, members.as_ref(), &protocol, duration, loader);

        let expectations = table.tables("expect", |table| Expectation::read(table, &()));
        let (parameters, rules) = parameters::read_tables(table, document);
        let not_simulated = NotSimulated::read_all(table);
        // `[sweep]` is removed before a scenario is read. It is requested here for suggestions.
        table.entry("sweep");

        let ScenarioKeys {
            name,
            about,
            notice,
            r#try,
            evidence,
            seed,
            duration,
            warmup,
            replications,
        } = keys?;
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
            detector: protocol.detector?,
            protocol_timeout: protocol.protocol_timeout,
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
            replaced: document.notes.clone(),
            left_out: document.left_out.clone(),
        })
    }

    /// What the logs of the conditions contain, and what they cannot show.
    pub fn conditions_notes(&self) -> &[String] {
        self.conditions.as_ref().map_or(&[], |conditions| &conditions.notes)
    }

    /// All nodes: members, monitors and coordinators.
    pub fn cluster(&self) -> Cluster {
        self.topology.cluster(self.members.node_count())
    }

    /// What the engine must know about the topology and its nodes before a run.
    pub fn topology_properties(&self) -> Properties {
        let ClusterConfig { heartbeats_by, capacity, .. } = self.members;
        let mut properties = self.topology.properties(self.cluster());
        // A protocol can name the one kind of message that needs the application.
        properties.process.application_sends = heartbeats_by == NodePart::Application
            && properties.process.application_message.is_none();
        properties.process.capacity = capacity;
        properties.heartbeats.interval = self.heartbeat_timing().interval;
        // In a queue, heartbeats delay each other.
        properties.speed.has_exchanges &= capacity.is_none();
        properties
    }

    /// How the topology behaves without faults.
    pub fn topology_model(&self) -> TopologyModel {
        self.topology.model(self.cluster())
    }

    /// Each fault with the number of its table, which selects its random numbers.
    pub fn numbered_faults(&self) -> Vec<(usize, &FaultConfig)> {
        (0..).filter(|number| !self.empty_faults.contains(number)).zip(&self.faults).collect()
    }

    /// Names what was left out; `None` if nothing was.
    pub fn left_out_text(&self) -> Option<String> {
        (!self.left_out.is_empty()).then(|| format!("left out: {}", self.left_out.join(", ")))
    }

    /// Whether it was compared with the running software.
    pub fn is_measured(&self) -> bool {
        self.evidence.starts_with("measured against")
    }

    /// Whether it stands for a real system that it was never compared with.
    pub fn is_unmeasured_preset(&self) -> bool {
        !self.evidence.is_empty() && !self.is_measured()
    }

    /// Whether `[verdict]` limits how many nodes can be declared dead.
    pub fn limits_verdicts(&self) -> bool {
        self.verdict.policy.is_some_and(|policy| policy.limit.is_some())
    }

    /// How nodes are restarted after a verdict, if they are.
    pub fn restart_policy(&self) -> Option<RestartPolicy> {
        self.actions?.restart_policy()
    }

    /// The clients, if heartbeats wait behind their requests.
    pub fn load(&self) -> Option<&dyn Load> {
        self.clients?.backlog?;
        self.topology_properties().process.needs_application().then_some(self)
    }

    /// Clients are in no region and on no special link, so they get the defaults of `[network]`.
    pub(crate) fn links_of(&self, clients: Clients) -> Links {
        clients.links(&self.network.default.latency, self.network.default.packet_loss())
    }

    /// The time after its start in which a node does not work yet, or is not checked.
    pub(crate) fn time_to_start(&self) -> Span {
        self.members
            .startup
            .max(self.verdict.policy.map_or(Span::ZERO, |policy| policy.initial_delay))
    }

    /// The number of nodes whose crashes are measured.
    pub fn watched_nodes(&self) -> u32 {
        self.topology_properties().subjects(self.cluster())
    }

    /// The name of consecutive nodes: `n3`, or `n0..n9`.
    pub fn range_name(&self, range: &std::ops::Range<u32>) -> String {
        let first = self.node_name(NodeId(range.start));
        let last = self.node_name(NodeId(range.end.saturating_sub(1)));
        if first == last { first } else { format!("{first}..{last}") }
    }

    /// The name of a node: `n12`, `m0`, `c-eu-0`, `g0`.
    pub fn node_name(&self, node: NodeId) -> String {
        let cluster = self.cluster();
        match (cluster.role(node), self.group_of(node)) {
            (NodeRole::Coordinator, Some(group)) => format!(
                "c-{group}-{}",
                cluster.number(node) % self.members.coordinators_per_group(cluster)
            ),
            _ => cluster.name(node).to_string(),
        }
    }

    /// The group of a member or a coordinator in a hierarchy.
    pub fn group_of(&self, node: NodeId) -> Option<&str> {
        let (cluster, groups) = (self.cluster(), &self.members.groups);
        let group = match cluster.role(node) {
            NodeRole::Member if cluster.coordinators > 0 => {
                groups.partition_point(|(_, members)| members.end <= node.0)
            }
            NodeRole::Coordinator => {
                (cluster.number(node) / self.members.coordinators_per_group(cluster)) as usize
            }
            _ => return None,
        };
        Some(&groups[group].0)
    }

    /// The interval of heartbeats or probes.
    pub fn heartbeat_timing(&self) -> HeartbeatTiming {
        heartbeat_timing_of(&self.topology_model())
    }

    /// A document with all its values.
    pub fn to_document(&self) -> Result<Document, Error> {
        let mut document = Document::parse(&self.name, &self.to_resolved_toml()?)?;
        document.added_kinds.extend(self.topology.own().map(|own| own.added_kind.clone()));
        Ok(document)
    }

    /// The scenario as TOML with all defaults. Reading it again gives the same scenario.
    pub fn to_resolved_toml(&self) -> Result<String, Error> {
        let mut faults = self.own_faults().to_vec();
        for &number in &self.empty_faults {
            faults.insert(number.min(faults.len()), FaultConfig::NoFault(NoFault {}));
        }
        toml::to_string(&Scenario { faults, ..self.clone() })
            .map_err(|error| Error::system(format!("cannot write the scenario as TOML: {error}")))
    }
}

/// Lets `--set 'detector={}'` remove that table. These tables are of no use without keys.
pub fn remove_empty_tables(document: &mut Document) {
    for table in ["sweep", "detector", "actions", "clients"] {
        let value = document.root().get(&[table.to_owned()]);
        if value
            .is_some_and(|value| matches!(&value.kind, ValueKind::Table(keys) if keys.is_empty()))
        {
            document.remove(table);
        }
    }
}

/// Reports a sweep where a single scenario is needed. The rest is not checked, because the sweep
/// may set required keys.
fn report_unexpected_sweep(document: &Document, diagnostics: &Diagnostics) {
    let origin = document.clone().remove("sweep").map(|entry| entry.key).unwrap_or_default();
    let reason = "this file is a sweep, but a single scenario is needed";
    let help = format!(
        "use hbsim sweep {}, or --set 'sweep={{}}' to leave out [sweep]",
        printable(&document.file().name)
    );
    diagnostics.add(&origin, reason, Some(help));
}

/// The protocol of the user's program that a document names.
fn own_protocol(document: &Document) -> Option<&AddedKind> {
    document.added_kinds.iter().find(|kind| Some(kind.name) == document.text_at(TOPOLOGY_KIND))
}

fn heartbeat_timing_of(topology: &TopologyModel) -> HeartbeatTiming {
    HeartbeatTiming {
        interval: topology.heartbeat_schedule.interval,
        probe_timeout: topology.probe_timeout,
        announced: topology.announced_interval,
    }
}

/// A text of limited length, without control characters.
#[derive(Clone, Debug, Default, Serialize)]
struct Description(String);

/// A single line that is not blank.
#[derive(Serialize)]
struct ScenarioName(String);

impl<C> FromValue<C> for Description {
    fn value_type() -> ValueType {
        ValueType::TEXT
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, context: &C) -> Option<Description> {
        const MAX_BYTES: usize = 4_000;
        let (text, key): (String, _) = (position.read(value, context)?, position.key());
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

impl ScenarioKeys {
    fn check(&mut self, table: &TableReader<'_>, _: &String) {
        let (warmup, duration) = (self.warmup, self.duration);
        if warmup >= duration {
            let reason = format!("warmup ({warmup}) must be shorter than duration ({duration})");
            table.report("warmup", reason, "shorten warmup, or increase duration");
        }
    }
}

impl VerdictConfig {
    fn check(&mut self, table: &TableReader<'_>, has_detector: &bool) {
        let keys = <VerdictPolicy as Table>::declaration().keys;
        for key in
            keys.into_iter().map(|key| key.name).filter(|key| !has_detector && table.has(key))
        {
            let reason =
                format!("`{key}` has no effect: the topology has its own failure detector");
            table.report_unused(key, reason, "delete it");
        }
    }
}
