//! Reads the tables of a scenario file, each after those on which it depends. For example, the
//! topology comes before the faults, because a fault can name a monitor that the topology adds.
//!
//! Users should see all errors at once. So an invalid table is reported and becomes `None`, and the
//! reading goes on. The tables that depend on it are read with lenient assumptions, which cause no
//! further errors.

use std::path::Path;

use hbsim_base::config::{Document, Table, TableReader};
use hbsim_base::error::printable;
use hbsim_base::units::{MinMax, Span, short_duration};
use hbsim_engine::clients::{Actions, Clients, ClientsReadContext};
use hbsim_engine::detectors::{DetectorConfig, DetectorKind, HeartbeatTiming, Timeout};
use hbsim_engine::faults::{FaultConfig, FaultReadContext};
use hbsim_engine::protocol::{Cluster, Properties};
use hbsim_engine::topologies::{IntervalMode, TopologyConfig, TopologyReadContext};

use super::top_level::ScenarioKeys;
use crate::scenario::editing::short_names::{items_at, text_at};
use crate::scenario::{
    ClusterConfig, Conditions, DeliveryConfig, Expectation, NetworkConfig, RealSystem, Scenario,
    VerdictConfig, heartbeat_timing_of, own_protocol,
};

/// Stands in for a number of nodes that is unknown because its table is invalid. It is so large
/// that a fault which names a node causes no further error.
const UNKNOWN_NODE_COUNT: u32 = u32::MAX / 8;

/// Reads all tables. The result is only valid if no error was reported.
pub(crate) fn read_scenario(table: &mut TableReader<'_>, document: &Document) -> Option<Scenario> {
    let file_stem = Path::new(&document.file().name).file_stem().unwrap_or_default();
    let keys = ScenarioKeys::read(table, &printable(&file_stem.to_string_lossy()));

    // The nodes: the members, and those that the topology adds.
    let mut members =
        table.required_table("cluster", "nodes = 1000", |table| ClusterConfig::read(table, &()));
    let topology = table.required_table("topology", "kind = \"centralized\"", |table| {
        read_topology(table, document, members.as_ref())
    });
    if let Some(members) = &mut members
        && let Some(TopologyConfig::Hierarchical(hierarchy)) = &topology
    {
        members.groups.clone_from(&hierarchy.named_regions);
    }
    let member_count = members.as_ref().map_or(UNKNOWN_NODE_COUNT, ClusterConfig::node_count);
    let cluster = match &topology {
        Some(topology) => topology.cluster(member_count),
        None => Cluster {
            members: member_count,
            monitors: UNKNOWN_NODE_COUNT,
            coordinators: UNKNOWN_NODE_COUNT,
            globals: UNKNOWN_NODE_COUNT,
        },
    };
    let properties = topology.as_ref().map(|topology| topology.properties(cluster));
    let properties = properties.as_ref();

    // Failure detection. An invalid topology counts as one with a detector, so that the keys of
    // `[detector]` and `[verdict]` are checked, and not refused.
    let has_detector = !properties.is_some_and(Properties::detects_failures_itself);
    let (detector, protocol_timeout) = match &topology {
        Some(topology) if !has_detector => {
            (Some(DetectorConfig::disabled()), read_timeout_for_topology(table, document, topology))
        }
        _ => (read_detector(table, topology.as_ref(), cluster), None),
    };
    let verdict =
        table.table_or_defaults("verdict", |table| VerdictConfig::read(table, &has_detector));
    // A large run may save work by following only a sample of the nodes.
    let follows_sample = properties.is_some_and(|properties| properties.speed.follows_sample);
    if follows_sample && verdict.and_then(|verdict| verdict.policy?.limit).is_some() {
        let reason = "a `limit` counts all suspected nodes, but only a sample of them is followed";
        table.report("verdict", reason, "set topology.follow to \"all\", or delete the limit");
    }

    // What clients, links and faults can refer to.
    let known_nodes = if topology.is_some() { cluster } else { Cluster::of_peers(member_count) };
    let regions = members.as_ref().map(|members| members.machines_by_region(known_nodes));
    let mut context = FaultReadContext {
        cluster,
        regions: regions.as_deref(),
        groups: members.as_ref().map_or(&[], |members| &members.groups),
        channels: None,
        has_leader: properties.is_none_or(|properties| properties.elects_leader),
        allows_leaves: properties.is_none_or(|properties| properties.process.leave_takes.is_some()),
        has_one_host: members.as_ref().is_some_and(|members| members.one_host),
        duration: keys.as_ref().map_or(Span::LONGEST, |keys| keys.duration),
    };
    let (actions, clients) = read_actions_and_clients(table, &context, follows_sample);

    // The conditions give the defaults of the network.
    let conditions = read_conditions(table, &context);
    let delivery = conditions.as_ref().map_or(DeliveryConfig::LOCAL_NETWORK, Conditions::delivery);
    let network = table.table_or_defaults("network", |table| {
        NetworkConfig::read_for(table, &context, topology.as_ref().zip(properties), &delivery)
    });

    // The faults follow the network, because a partition can name a channel.
    let channels = network.as_ref().map(NetworkConfig::channel_names);
    context.channels = channels.as_deref();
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

    let expectations = table.tables("expect", |table| Expectation::read(table, &()));
    let mut real_system = RealSystem::read(table, document);
    // `[sweep]` is removed before a scenario is read. Asking for it here makes it a known key,
    // which can be suggested for a misspelled one.
    table.entry("sweep");

    let ScenarioKeys {
        name,
        about,
        notice,
        r#try,
        also_show,
        evidence,
        samples,
        seed,
        duration,
        warmup,
        replications,
    } = keys?;
    real_system.evidence = evidence.0;
    real_system.samples = samples;

    let mut scenario = Scenario {
        name,
        about: about.0,
        notice: notice.0,
        suggestion: r#try.0,
        also_show,
        seed,
        duration,
        warmup,
        replications,
        members: members?,
        topology: topology?,
        detector: detector?,
        protocol_timeout,
        verdict: verdict?,
        actions,
        clients,
        network: network?,
        conditions,
        faults,
        empty_faults,
        expectations,
        real_system,
        side_effects: document.notes.clone(),
        left_out: document.left_out.clone(),
    };
    if !table.has_errors() {
        check_jitter(&scenario, table);
        check_breakers(&scenario, table);
        check_connection_per_request(&scenario, table);
        set_lease_duration(&mut scenario);
        check_lease_duration(&scenario, table);
    }
    Some(scenario)
}

/// A lease lasts for as long as the detector tolerates a silence.
fn set_lease_duration(scenario: &mut Scenario) {
    let TopologyConfig::Lease(mut lease) = scenario.topology.clone() else { return };
    lease.duration = scenario.detector_silence().map(|silence| silence.min);
    scenario.topology = TopologyConfig::Lease(lease);
}

/// A lease that expires at once would change hands without end, while hardly any time passes.
fn check_lease_duration(scenario: &Scenario, table: &TableReader<'_>) {
    const MOST_LEASES_PER_INTERVAL: u64 = 100;

    let TopologyConfig::Lease(lease) = &scenario.topology else { return };
    let interval = scenario.topology_model().heartbeat_schedule.interval;
    if let Some(duration) = lease.duration
        && duration.times(MOST_LEASES_PER_INTERVAL) < interval
    {
        let reason = format!("the lease would expire after {duration}, long before its renewal");
        let help = format!("let the detector wait for longer than the interval of {interval}");
        table.report("detector", reason, help);
    }
}

/// Two detectors need sequence numbers, which they derive from the times of sending. That fails if a
/// heartbeat can be half an interval off the schedule of the last ones.
fn check_jitter(scenario: &Scenario, table: &TableReader<'_>) {
    const WIDEST_AT_FIXED_RATE: f64 = 0.5;
    /// With a fixed delay, the jitter of the last eight heartbeats can add up.
    const MOST_WITH_FIXED_DELAY: f64 = 0.06;

    let detector = &scenario.detector.kind;
    if !matches!(detector, DetectorKind::Chen(_) | DetectorKind::Bertier(_)) {
        return;
    }
    let schedule = scenario.topology_model().heartbeat_schedule;
    let Some(MinMax { min, max }) = schedule.jitter else { return };
    let (jitter, limit) = match schedule.schedule {
        IntervalMode::FixedRate => ((max - min) / 2.0, WIDEST_AT_FIXED_RATE / 2.0),
        IntervalMode::FixedDelay => (max.max(-min), MOST_WITH_FIXED_DELAY),
    };
    if jitter > limit {
        let kind = detector.kind();
        let reason =
            format!("with so much jitter, the detector \"{kind}\" would miscount the heartbeats");
        let help = format!("write at most jitter = [-{limit}, {limit}], or use another detector");
        table.report("topology.jitter", reason, help);
    }
}

/// The breaker of a degraded node opens and closes after its mean times. Several would do so in
/// step, and so leave no node in service far more often than real ones.
fn check_breakers(scenario: &Scenario, table: &TableReader<'_>) {
    if scenario.clients.is_none_or(|clients| clients.breaker.is_none()) {
        return;
    }
    let cluster = scenario.cluster();
    let mut targets = Vec::from_iter(
        scenario.own_faults().iter().filter_map(|fault| fault.partly_reachable_nodes(cluster)),
    );
    targets.dedup_by(|one, other| one == other && one.is_fixed_set());
    let are_several = targets.len() > 1 || targets.iter().any(|nodes| nodes.size(&cluster) > 1);
    if are_several && cluster.members > 1 {
        let reason = "circuit breakers are only simulated with one degraded node";
        let help = "degrade only one node, or delete breaker";
        table.report("clients.breaker", reason, help);
    }
}

/// A new request ends the connection of the last one. That must not act as a second, shorter timeout.
fn check_connection_per_request(scenario: &Scenario, table: &TableReader<'_>) {
    if !scenario.next_request_ends_wait() {
        return;
    }
    // Faults may overlap, and then their delays add up.
    let mut round_trip = scenario.usual_round_trip();
    for fault in scenario.own_faults() {
        if let FaultConfig::Degrade(degrade) = fault {
            let slower = round_trip.scaled(degrade.latency_factor) + degrade.added_latency.times(2);
            round_trip = round_trip.max(slower);
        }
    }

    // A log only delays what the node sends.
    let replayed = scenario.faults.iter().filter_map(|fault| match fault {
        FaultConfig::Replay(replay) => replay.highest_latency(),
        _ => None,
    });
    let replayed = replayed.max().unwrap_or_default();

    let model = scenario.topology_model();
    let handshake = if scenario.has_handshakes() { round_trip + replayed } else { Span::ZERO };
    let (request, limit) = match model.probe_timeout {
        Some(_) => (round_trip + replayed, "set topology.probe_timeout"),
        None => (round_trip.fraction(0.5) + replayed, "use a longer interval"),
    };
    if handshake + request > model.heartbeat_schedule.interval_range().min {
        let reason = format!(
            "a heartbeat with its own connection can take {}, but hbsim closes that connection \
             when the next one is due",
            short_duration((handshake + request).seconds())
        );
        table.report("network.connection", reason, format!("write \"lasting\", or {limit}"));
    }
}

/// The topology depends on a few keys of tables that are read later, and so looks into `document`.
fn read_topology(
    table: &mut TableReader<'_>,
    document: &Document,
    members: Option<&ClusterConfig>,
) -> Option<TopologyConfig> {
    table.added_kinds = document.added_kinds.iter().map(|kind| kind.name).collect();
    table.how_to_add_kinds = "; a protocol of your own needs --protocol";
    let mut faults = items_at(document.root(), "faults");
    let context = TopologyReadContext {
        has_leaves: faults.any(|fault| matches!(text_at(fault, "kind"), Some("leave" | "join"))),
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
    if topology.own_timeout().is_some() {
        if table.entry("detector").is_some() {
            let reason = format!("{kind} has its own failure detector");
            table.report_unused("detector", reason, "delete [detector]");
        }
        return None;
    }

    table.optional_table("detector", |table| {
        if table.entry("kind").is_some() && document.text_at("detector.kind") != Some("timeout") {
            let reason = format!(
                "topology kind \"{kind}\" has its own failure detector, which only takes a timeout"
            );
            let help = "write kind = \"timeout\", or delete [detector]; sweep other detectors \
                without this topology";
            table.report("kind", reason, help);
            table.ignore_unknown_keys();
            return None;
        }
        Timeout::read(table, &()).map(DetectorKind::Timeout)
    })
}

fn read_actions_and_clients(
    table: &mut TableReader<'_>,
    context: &FaultReadContext<'_>,
    follows_sample: bool,
) -> (Option<Actions>, Option<Clients>) {
    let actions = table.optional_table("actions", |table| Actions::read(table, &()));
    let FaultReadContext { cluster, has_leader, .. } = *context;
    let is_elected_by_majority = has_leader && cluster.non_members() == 0;
    let for_clients = ClientsReadContext {
        cluster,
        has_leader,
        is_topology_unknown: cluster.monitors == UNKNOWN_NODE_COUNT,
        is_elected_by_majority,
        actions,
    };
    let clients = table.optional_table("clients", |table| Clients::read(table, &for_clients));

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
    if follows_sample {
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
