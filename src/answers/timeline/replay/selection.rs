//! What a replay records. All events of a large cluster would be too many, so it has a few nodes in
//! detail, and a sample of the messages.
//!
//! For example, if 1,500 members each send one heartbeat per interval, all of them are *listed*
//! with their faults and verdicts. At most ten nodes are *detailed*, and the sample has at most a
//! tenth of the messages: 150 per interval.

use std::collections::BTreeSet;
use std::sync::Arc;

use hbsim_base::units::{Span, Time, TimeRange};
use hbsim_sim::events::{Event, EventFilter, MessageInfo, MessageStep};
use hbsim_sim::model::{Cluster, NodeId, mix};
use hbsim_sim::results::RunRecord;
use hbsim_sim::scenario::Scenario;

use crate::answers::timeline::shown_nodes;

/// Up to this number of nodes, all are recorded in detail.
const MAX_NODES_FOR_FULL_DETAIL: u32 = 13;
/// Without monitors, each member can have an opinion about each detailed node. This limits their
/// product, so 2,000 members have at most 5 detailed nodes.
const MAX_OPINIONS: u32 = 10_000;
/// Even the largest cluster has room for a crashed and a live node in detail.
const MIN_DETAILED: u32 = 2;
/// A picture has no room for more members.
const MAX_LISTED: u32 = 5000;
/// Up to this number of monitors and coordinators, all their messages to each other are recorded. A
/// sample would hardly contain any.
const FEW_NON_MEMBERS: u32 = 64;
/// If a node has at most this many observers, the heartbeats of all of them are recorded.
const FEW_OBSERVERS: f64 = 10.0;
/// More messages in one interval would hide the nodes.
const MESSAGES_PER_INTERVAL: f64 = 150.0;
/// The sample must leave room for the other events.
const MAX_MESSAGES: f64 = 20_000.0;
const MAX_EVENTS: usize = 100_000;

/// The nodes, the messages and the time of a replay.
#[derive(Clone)]
pub(super) struct Selection {
    pub window: TimeRange<Time>,
    /// The nodes whose faults and verdicts are recorded.
    pub listed: BTreeSet<NodeId>,
    /// The nodes whose heartbeats, and the opinions about them, are recorded too.
    pub detailed: Vec<NodeId>,
    /// The share of the messages that is in the sample.
    pub message_share: f64,
    cluster: Cluster,
    interval: Span,
    has_few_observers: bool,
}

impl Selection {
    pub(super) fn of(
        scenario: &Scenario,
        record: &RunRecord,
        window: TimeRange<Time>,
    ) -> Selection {
        let cluster = scenario.cluster();
        let interval = scenario.heartbeat_timing().interval;
        let detailed = detailed_nodes(scenario, record);

        // Of a very large cluster, only every n-th member is listed.
        let stride = cluster.members.div_ceil(MAX_LISTED);
        let non_members = (cluster.members..cluster.nodes()).map(NodeId);
        let listed = cluster
            .all_members()
            .step_by(stride as usize)
            .chain(non_members)
            .chain(detailed.clone());

        // Thin out the messages of the listed nodes to the rate that can be shown.
        let sent_per_s = record.sent() as f64 / record.counted_s / f64::from(stride);
        let wanted_per_s = (MESSAGES_PER_INTERVAL / interval.seconds())
            .min(MAX_MESSAGES / (window.until - window.from).seconds());
        let are_all_detailed = detailed.len() == cluster.nodes() as usize;
        let message_share =
            if are_all_detailed { 1.0 } else { (wanted_per_s / sent_per_s).min(1.0) };

        Selection {
            window,
            listed: listed.collect(),
            message_share,
            detailed,
            cluster,
            interval,
            has_few_observers: scenario.topology_model().cost.watches <= FEW_OBSERVERS,
        }
    }

    pub(super) fn event_filter(&self) -> EventFilter {
        let selection = self.clone();
        let TimeRange { from, until } = self.window;
        let selects = Arc::new(move |event: &Event| selection.contains(event));
        EventFilter { from, until, max_events: MAX_EVENTS, selects }
    }

    fn contains(&self, event: &Event) -> bool {
        let is_detailed = |node: NodeId| self.detailed.contains(&node);
        match event {
            Event::Message { message, step, .. } => {
                fate(*step).is_some() && self.contains_message(message)
            }
            Event::DeadlineSet { pair, .. } => {
                is_detailed(pair.subject) && (self.has_few_observers || is_detailed(pair.observer))
            }
            Event::ActionDelayed(_) | Event::ActionQueued(_) | Event::HeartbeatReceived { .. } => {
                false
            }
            _ => event.subject().is_none_or(is_detailed),
        }
    }

    fn contains_message(&self, message: &MessageInfo) -> bool {
        let ends = [message.from, message.to];
        let is_always_recorded = |node: &NodeId| {
            self.detailed.contains(node)
                || (!self.cluster.is_member(*node) && self.cluster.non_members() <= FEW_NON_MEMBERS)
        };
        ends.iter().all(is_always_recorded)
            || (self.is_in_sample(message) && ends.iter().all(|node| self.listed.contains(node)))
    }

    /// Chooses `message_share` of the messages by a hash. The hash only depends on the two nodes
    /// and the number of the interval, so a request comes with its reply.
    fn is_in_sample(&self, &MessageInfo { from, to, sent, .. }: &MessageInfo) -> bool {
        let unordered_pair = u64::from(from.min(to).0) << u32::BITS | u64::from(from.max(to).0);
        let hash = mix(mix(unordered_pair).wrapping_add(sent.nanos() / self.interval.nanos()));
        hash as f64 <= self.message_share * u64::MAX as f64
    }
}

/// All nodes of a small cluster, or else the few whose events say most about the run.
fn detailed_nodes(scenario: &Scenario, record: &RunRecord) -> Vec<NodeId> {
    let nodes = scenario.cluster().nodes();
    if nodes <= MAX_NODES_FOR_FULL_DETAIL {
        return (0..nodes).map(NodeId).collect();
    }

    // With monitors, a node has few observers, so only the limit of `choose` itself applies.
    let has_monitors = scenario.cluster().non_members() > 0;
    let at_most = if has_monitors { nodes } else { MAX_OPINIONS / nodes };
    shown_nodes::choose(scenario, &record.outcome, at_most.max(MIN_DETAILED) as usize)
}

#[derive(PartialEq)]
pub(super) enum Fate {
    Lost,
    Delivered,
}

/// What the network has done with a message, if this step shows it.
pub(super) fn fate(step: MessageStep) -> Option<Fate> {
    use MessageStep::*;
    match step {
        Lost | Blocked | AttemptLost | AttemptBlocked => Some(Fate::Lost),
        Received | ReceiverDown => Some(Fate::Delivered),
        _ => None,
    }
}
