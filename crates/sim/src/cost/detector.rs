//! The cost of a detector: the part of a run that is needed again for each further detector of the
//! same traffic.

use hbsim_base::units::Time;
use hbsim_engine::detectors::SilenceStart;
use hbsim_engine::faults::FaultConfig;
use hbsim_engine::monitoring::{BYTES_PER_QUEUED_VERDICT, BYTES_PER_VERDICT_QUEUE, CheckSchedule};
use hbsim_engine::outcome::Scorer;
use hbsim_engine::protocol::NodeId;

use super::tables::wrong_opinions_per_interval;
use super::{MessageCopies, QUEUE_SLACK, cost_of_member, expected_fault_changes};
use crate::scenario::Scenario;
use crate::single_run::footprint_of;

/// The cost of one detector in a run.
#[derive(Clone, Copy)]
pub(crate) struct DetectorCost {
    /// Bytes of memory while the run lasts.
    pub(super) memory_bytes: f64,
    /// Pairs of observer and subject.
    pub(super) pairs: f64,
    /// Bytes of memory for each pair.
    pub(super) pair_bytes: f64,
}

impl DetectorCost {
    /// Estimates the cost of the detector of a simulation.
    pub(super) fn of(scenario: &Scenario) -> DetectorCost {
        let cluster = scenario.cluster();
        let (members, nodes) = (f64::from(cluster.members), f64::from(cluster.nodes()));
        let cost = cost_of_member(scenario);
        let pairs = members * cost.watches;
        let pair_slots = pairs + members * cost.reserved_watches;
        // Each pair receives at most one heartbeat per interval.
        let heartbeats =
            scenario.duration.seconds() / scenario.heartbeat_timing().interval.seconds();
        let fault_changes = expected_fault_changes(scenario);
        let footprint = footprint_of(scenario);
        let kind = &scenario.detector.kind;
        // Only tables tell a detector how many heartbeats there can be, and only if all clocks are
        // right.
        let has_drift =
            scenario.faults.iter().any(|fault| matches!(fault, FaultConfig::ClockDrift(_)));
        let needs_bytes = scenario
            .topology_properties()
            .speed
            .shortest_interval
            .filter(|_| !has_drift)
            .is_none_or(|interval| {
                kind.implementation()
                    .needs_history_bytes_for(scenario.duration.seconds() / interval.seconds())
            });
        let history = kind.detector().boxed_bytes() as f64
            + if needs_bytes { kind.implementation().history_bytes(heartbeats) } else { 0.0 };
        let copies = MessageCopies::of(&scenario.network);
        let pending_checks = match scenario.detector_silence() {
            Some(silence) if silence.since == SilenceStart::LastAnsweredRequest => 0.0,
            _ => pairs,
        };
        let counted_observers =
            scenario.topology_properties().counted_observers(cluster, NodeId(0));
        let observers = counted_observers
            .map_or(cost.watches, |ranges| ranges.iter().map(|range| range.len() as f64).sum());
        // An observer that is partitioned, or late after a pause, may suspect all nodes.
        let affects_observers = scenario
            .faults
            .iter()
            .any(|fault| !fault.is_crash() && fault.implementation().affects_observers(&cluster));
        let suspected = if affects_observers { members } else { fault_changes.min(members) };
        let suspected =
            if cost.table_entries > 0.0 { suspected.min(cost.table_entries) } else { suspected };
        // A wrong opinion lasts for about an interval.
        let opinions = (suspected * observers).max(wrong_opinions_per_interval(scenario, cost));
        let protocol_opinion_bytes = if scenario.topology_properties().detects_failures_itself() {
            BYTES_PER_PROTOCOL_OPINION
        } else {
            0.0
        };
        let memory_bytes = nodes * Scorer::BYTES_PER_NODE as f64
            + pair_slots * footprint.pair as f64
            + members * cost.table_entries * footprint.table_entry as f64
            + (pair_slots + members * cost.table_entries) * history
            + copies.channel_histories() * pair_slots * (footprint.pair as f64 + history)
            + pending_checks * footprint.event as f64 * QUEUE_SLACK
            // All watches start at the same time, so their first checks are all queued at the same
            // time.
            + pending_checks * (footprint.event + size_of::<u64>()) as f64
            + optional_state_bytes(scenario, pair_slots, nodes)
            + rate_limit_bytes(scenario, nodes, opinions)
            + opinions * (footprint.opinion as f64 + protocol_opinion_bytes);
        let entry = if cost.table_entries > 0.0 { footprint.table_entry } else { footprint.pair };
        let (pairs, pair_bytes) = (pairs + members * cost.table_entries, history + entry as f64);
        DetectorCost { memory_bytes, pairs, pair_bytes }
    }
}

/// Memory that only some settings need: the progress of recoveries, the times of periodic scans,
/// and the messages that went missing.
fn optional_state_bytes(scenario: &Scenario, pair_slots: f64, nodes: f64) -> f64 {
    const BYTES_PER_TIME: f64 = size_of::<Time>() as f64;
    let slow_return = scenario.verdict.policy.is_some_and(|policy| policy.requires_recovery());
    let scans = matches!(scenario.detector.check, CheckSchedule::Scan { .. });
    let recoveries = if slow_return { pair_slots * 2.0 * BYTES_PER_TIME } else { 0.0 };
    let phases = if scans { nodes * BYTES_PER_TIME } else { 0.0 };
    // One list for each pair or each node, mostly with one message.
    let lists = (size_of::<Vec<Time>>() + 2 * size_of::<Time>()) as f64;
    let missing_messages =
        if can_miss_messages(scenario) { pair_slots.max(nodes) * lists } else { 0.0 };
    recoveries + phases + missing_messages
}

/// Memory for the queue of verdicts, where an observer may declare only a limited number of nodes
/// dead at a time. All opinions may be queued at once.
fn rate_limit_bytes(scenario: &Scenario, nodes: f64, opinions: f64) -> f64 {
    match scenario.verdict.policy.and_then(|policy| policy.limit) {
        Some(_) => {
            nodes * BYTES_PER_VERDICT_QUEUE as f64 + opinions * BYTES_PER_QUEUED_VERDICT as f64
        }
        None => 0.0,
    }
}

/// Whether messages can be lost without a crash.
fn can_miss_messages(scenario: &Scenario) -> bool {
    scenario.network.can_lose_messages()
        || !scenario.faults.iter().all(|fault| fault.kind() == "crash")
}

/// What a protocol with its own failure detection remembers and reports of each node that it
/// considers dead.
const BYTES_PER_PROTOCOL_OPINION: f64 = 64.0;
