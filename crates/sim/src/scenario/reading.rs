//! Reads the two halves of a scenario: the protocol, and the world in which it runs.
//!
//! A table is read after those on which it depends:
//!
//! ```text
//!             Protocol                         World
//! cluster  →  topology, detector, verdict  →  actions, clients, conditions, network, faults
//! ```
//!
//! Only the topology needs to know something of later tables, and [`read_topology`] looks that up
//! in the raw document: the timeout, whether nodes leave or join, and whether anything needs the
//! verdicts on all nodes.
//!
//! If a table is invalid, its error is reported and the reading goes on. The tables that depend on
//! it are read with values that cause no further errors. An invalid table is `None`, a number of
//! nodes that it would give is [`UNKNOWN_NODE_COUNT`], and other values from it are defaults. So
//! only the reported errors tell whether the scenario is valid.

use hbsim_base::config::{Document, FileLoader, Table, TableReader, Value, ValueKind};
use hbsim_base::units::Span;
use hbsim_engine::clients::{Actions, Clients, ClientsReadContext};
use hbsim_engine::detectors::{DetectorConfig, DetectorKind, HeartbeatTiming, Timeout};
use hbsim_engine::faults::{FaultConfig, FaultReadContext};
use hbsim_engine::protocol::{Cluster, Properties};
use hbsim_engine::topologies::{TopologyConfig, TopologyReadContext};

use super::{
    ClusterConfig, Conditions, DeliveryConfig, NetworkConfig, VerdictConfig, heartbeat_timing_of,
    own_protocol,
};

/// Stands in for a number of nodes that is unknown because its table is invalid. It is so large
/// that a fault which names a node causes no further error.
const UNKNOWN_NODE_COUNT: u32 = u32::MAX / 8;

/// `[topology]`, `[detector]` and `[verdict]`.
pub(super) struct Protocol {
    /// `None` if it is missing or invalid.
    pub topology: Option<TopologyConfig>,
    /// `None` if the topology may need a detector, but that is missing or invalid.
    pub detection: Option<Detection>,
    /// `None` if it is invalid.
    pub verdict: Option<VerdictConfig>,
    /// The members, and the nodes that the topology adds.
    cluster: Cluster,
    /// `None` if `topology` is.
    properties: Option<Properties>,
}

/// Who detects failures.
pub(super) enum Detection {
    ByDetector(DetectorConfig),
    /// The topology does so itself, as SWIM does. `[detector]` can at most give it a timeout.
    ByTopology {
        timeout: Option<DetectorKind>,
    },
}

/// `[network]`, `[[faults]]`, the conditions, `[clients]` and `[actions]`.
pub(super) struct World {
    /// `None` if it is invalid.
    pub network: Option<NetworkConfig>,
    pub faults: Vec<FaultConfig>,
    /// The numbers of the `[[faults]]` tables with `kind = "none"`, which are not in `faults`.
    pub empty_faults: Vec<usize>,
    // These three are optional, so `None` means absent or invalid.
    pub conditions: Option<Conditions>,
    pub clients: Option<Clients>,
    pub actions: Option<Actions>,
}

impl Protocol {
    /// `members` is `None` if `[cluster]` is missing or invalid.
    pub(super) fn read(
        table: &mut TableReader<'_>,
        document: &Document,
        members: Option<&ClusterConfig>,
    ) -> Protocol {
        let count = members.map_or(UNKNOWN_NODE_COUNT, ClusterConfig::node_count);
        let topology = table.required_table("topology", "kind = \"centralized\"", |table| {
            read_topology(table, document, members)
        });
        let cluster = match &topology {
            Some(topology) => topology.cluster(count),
            None => Cluster {
                members: count,
                monitors: UNKNOWN_NODE_COUNT,
                coordinators: UNKNOWN_NODE_COUNT,
                globals: UNKNOWN_NODE_COUNT,
            },
        };
        let properties = topology.as_ref().map(|topology| topology.properties(cluster));

        // There are three cases:
        //
        //     topology                             has_detector   [detector]
        //     SWIM                                 no             may give a timeout
        //     a protocol with an `own_timeout`     no             is refused
        //     any other                            yes            is required
        //
        // An invalid topology counts as one with a detector, so that the keys of `[detector]` and
        // `[verdict]` are checked, and not refused.
        let has_detector = !properties.as_ref().is_some_and(Properties::detects_failures_itself);
        let detection = match &topology {
            Some(topology) if !has_detector => {
                let timeout = read_timeout_for_topology(table, document, topology);
                Some(Detection::ByTopology { timeout })
            }
            _ => read_detector(table, topology.as_ref(), cluster).map(Detection::ByDetector),
        };

        let verdict =
            table.table_or_defaults("verdict", |table| VerdictConfig::read(table, &has_detector));
        let follows_sample =
            properties.as_ref().is_some_and(|properties| properties.speed.follows_sample);
        let has_limit = verdict.as_ref().and_then(|verdict| verdict.policy?.limit).is_some();
        if follows_sample && has_limit {
            let reason =
                "a `limit` counts all suspected nodes, but only a sample of them is followed";
            table.report("verdict", reason, "set topology.follow to \"all\", or delete the limit");
        }

        Protocol { topology, detection, verdict, cluster, properties }
    }
}

impl World {
    pub(super) fn read(
        table: &mut TableReader<'_>,
        members: Option<&ClusterConfig>,
        protocol: &Protocol,
        duration: Span,
        loader: &FileLoader,
    ) -> World {
        let cluster = protocol.cluster;
        let properties = protocol.properties.as_ref();
        // Without a valid topology, the numbers of monitors and coordinators are placeholders. Only
        // the members are placed in regions then, and faults may use a leader and leaves.
        let placed =
            if properties.is_some() { cluster } else { Cluster::of_peers(cluster.members) };
        let regions = members.map(|members| members.machines_by_region(placed));
        let context = FaultReadContext {
            cluster,
            regions: regions.as_deref(),
            groups: members.map_or(&[], |members| &members.groups),
            channels: None,
            has_leader: properties.is_none_or(|properties| properties.elects_leader),
            allows_leaves: properties
                .is_none_or(|properties| properties.process.leave_takes.is_some()),
            has_one_host: members.is_some_and(|members| members.one_host),
            duration,
            loader,
        };
        let (actions, clients) = read_actions_and_clients(table, &context, properties);

        // The conditions come before the network, because they give its defaults.
        let conditions = read_conditions(table, &context);
        let delivery =
            conditions.as_ref().map_or(DeliveryConfig::LOCAL_NETWORK, Conditions::delivery);
        let network = table.table_or_defaults("network", |table| {
            NetworkConfig::read_for(
                table,
                &context,
                protocol.topology.as_ref().zip(properties),
                &delivery,
            )
        });

        // The faults come last, because a partition can name a channel of the network.
        let channels = network.as_ref().map(NetworkConfig::channel_names);
        let context = FaultReadContext { channels: channels.as_deref(), ..context };
        let written = table.tables("faults", |table| FaultConfig::read(table, &context));
        let mut faults = Vec::new();
        let mut empty_faults = Vec::new();
        for (number, fault) in written.into_iter().enumerate() {
            match fault {
                FaultConfig::NoFault(_) => empty_faults.push(number),
                fault => faults.push(fault),
            }
        }
        if let Some(conditions) = &conditions {
            faults.extend(conditions.faults.iter().map(|named| named.fault.clone()));
        }

        World { network, faults, empty_faults, conditions, clients, actions }
    }
}

fn read_topology(
    table: &mut TableReader<'_>,
    document: &Document,
    members: Option<&ClusterConfig>,
) -> Option<TopologyConfig> {
    table.added_kinds = document.added_kinds.iter().map(|kind| kind.name).collect();
    let context = TopologyReadContext {
        has_leaves: has_leaves_or_joins(document),
        needs_all_verdicts: ["clients", "actions", "verdict.limit"]
            .iter()
            .any(|key| document.at(key).is_some()),
        timeout: document.text_at("detector.timeout").and_then(|text| text.parse().ok()),
        protocol: own_protocol(document),
        ..members.map_or(TopologyReadContext::of(None), ClusterConfig::for_topology)
    };
    TopologyConfig::read_for(table, context)
}

fn read_conditions(
    table: &mut TableReader<'_>,
    context: &FaultReadContext<'_>,
) -> Option<Conditions> {
    let entry = table.entry("conditions")?;
    // Conditions must fit every scenario, so they can use neither leaves nor channels.
    let context = FaultReadContext { allows_leaves: false, channels: Some(&[]), ..*context };
    let conditions =
        Conditions::read_name_or_table(&entry.value, &table.position("conditions"), &context)?;
    Some(if context.has_one_host { conditions.within_host() } else { conditions })
}

/// Whether nodes leave or join. The topology must know this before the faults can be read.
fn has_leaves_or_joins(document: &Document) -> bool {
    // The key "kind" names the fault. The field `Value::kind` is unrelated: it holds the content of
    // any value, such as a text or a list.
    let is_leave_or_join = |fault: &Value| {
        let content = fault.get(&["kind".to_owned()]).map(|value| &value.kind);
        matches!(content, Some(ValueKind::Text(name)) if name == "leave" || name == "join")
    };
    let content = document.at("faults").map(|value| &value.kind);
    matches!(content, Some(ValueKind::List(faults)) if faults.iter().any(is_leave_or_join))
}

/// Reads `[detector]` beside a topology that needs one, or that is missing or invalid.
fn read_detector(
    table: &mut TableReader<'_>,
    topology: Option<&TopologyConfig>,
    cluster: Cluster,
) -> Option<DetectorConfig> {
    let heartbeats = match topology {
        Some(topology) => heartbeat_timing_of(&topology.model(cluster)),
        None => HeartbeatTiming::DEFAULT,
    };
    let read = |table: &mut TableReader<'_>| DetectorConfig::read(table, &heartbeats);

    // An invalid topology may be one that needs no detector.
    let is_topology_invalid = topology.is_none() && table.has("topology");
    if is_topology_invalid {
        return table.optional_table("detector", read);
    }
    table.required_table("detector", "kind = \"misses\"", read)
}

/// Reads `[detector]` beside a topology that detects failures itself. SWIM can be given a timeout.
/// A protocol of the user's own states its `own_timeout` instead, and takes no `[detector]` at all.
fn read_timeout_for_topology(
    table: &mut TableReader<'_>,
    document: &Document,
    topology: &TopologyConfig,
) -> Option<DetectorKind> {
    let kind = topology.kind();
    if topology.own_timeout().is_none() {
        return table.optional_table("detector", |table| read_only_timeout(table, document, kind));
    }
    if table.entry("detector").is_some() {
        let reason = format!("{kind} has its own failure detector");
        table.report_unused("detector", reason, "delete [detector]");
    }
    None
}

/// Reads the keys of `[detector]`, and refuses all kinds but a plain timeout.
fn read_only_timeout(
    table: &mut TableReader<'_>,
    document: &Document,
    topology: &str,
) -> Option<DetectorKind> {
    if table.entry("kind").is_some() && document.text_at("detector.kind") != Some("timeout") {
        let reason = format!(
            "topology kind \"{topology}\" has its own failure detector, which only takes a timeout"
        );
        table.report(
            "kind",
            reason,
            "write kind = \"timeout\", or delete [detector]; sweep other \
            detectors without this topology",
        );
        table.ignore_unknown_keys();
        return None;
    }
    Timeout::read(table, &()).map(DetectorKind::Timeout)
}

fn read_actions_and_clients(
    table: &mut TableReader<'_>,
    context: &FaultReadContext<'_>,
    properties: Option<&Properties>,
) -> (Option<Actions>, Option<Clients>) {
    let actions = table.optional_table("actions", |table| Actions::read(table, &()));
    let FaultReadContext { cluster, has_leader, .. } = *context;
    let is_elected_by_majority = has_leader && cluster.non_members() == 0;
    let context = ClientsReadContext { cluster, has_leader, is_elected_by_majority, actions };
    let clients = table.optional_table("clients", |table| Clients::read(table, &context));

    if let Some(actions) = actions
        && let Some(action) = actions.only_for_clients()
        && !table.has("clients")
    {
        let help = format!("add [clients] with rate = \"100/s\", or delete {action}");
        table.report_unused(
            &format!("actions.{action}"),
            format!("`{action}` has no effect without clients"),
            help,
        );
    }
    if properties.is_some_and(|properties| properties.speed.follows_sample) {
        for name in ["actions", "clients"].into_iter().filter(|name| table.has(name)) {
            let reason = format!(
                "[{name}] needs the verdicts on all nodes, but only a sample of them is followed"
            );
            table.report(
                name,
                reason,
                format!("set topology.follow to \"all\", or delete [{name}]"),
            );
        }
    }
    (actions, clients)
}
