//! The claim about the number of messages.
//!
//! For example, 100 members that are each probed every 2 s, and reply, cause 100 × 2 / 2 s = 100
//! messages per second. Crashes and packet loss lower that number, because fewer replies are sent.

use hbsim_base::units::{format_number, format_seconds};
use hbsim_engine::metrics::Metric;
use hbsim_engine::topologies::{
    DetectionModel, EventTraffic, Initiator, IntervalMode, TopologyConfig, TrafficPattern,
};

use super::claim::{ClaimTopic, Observable, PredictedValue, TheoryClaim, ValueUnit};
use super::heartbeat_gap::HeartbeatGap;
use super::latency_range;
use crate::scenario::Scenario;

/// The claim about messages per second. `up_share` is the mean share of members that are up.
pub(super) fn messages_per_second(scenario: &Scenario, up_share: f64) -> TheoryClaim {
    let claim = TheoryClaim::of(ClaimTopic::Messages, "messages per second", ValueUnit::Number)
        .measured_by(Observable::Metric(Metric::MessagesPerSecond));
    let topology = scenario.topology_model();
    let Some(traffic) = topology.traffic else {
        return claim.unknown("the traffic of this topology has not been analysed");
    };
    let gap = match HeartbeatGap::of(scenario) {
        Ok(gap) => gap,
        Err(why) => return claim.unknown(why),
    };

    let (exact_or_limit, remark): (fn(f64) -> PredictedValue, _) = match traffic.on_events {
        EventTraffic::More(why) => (PredictedValue::AtLeast, format!("; more, because {why}")),
        EventTraffic::Fewer(why) => (PredictedValue::AtMost, format!("; fewer, because {why}")),
        // Members can only answer each other while both are up.
        _ if traffic.initiator == Initiator::Peer && traffic.replies > 0.0 && up_share < 1.0 => {
            (PredictedValue::AtMost, String::new())
        }
        _ => (PredictedValue::Exactly, String::new()),
    };

    let members = f64::from(scenario.cluster().members);
    let per_member = messages_per_member(scenario, &traffic, up_share);
    let numbers = format!(
        "{} × {} / {}{remark}",
        format_number(members),
        format_number(per_member),
        format_seconds(gap.mean)
    );

    let counted_s = (scenario.duration - scenario.warmup).seconds();
    TheoryClaim {
        not_comparable: obstacle(scenario, &traffic),
        // Some messages of the first and the last interval are not counted.
        tolerance: members * per_member / counted_s,
        ..claim.with_value(
            format!("members × messages per member / {}", gap.name()),
            numbers,
            exact_or_limit(members * per_member / gap.mean),
        )
    }
}

/// The messages that are sent per member and interval, if each member is up for `up_share` of the
/// time.
fn messages_per_member(scenario: &Scenario, traffic: &TrafficPattern, up_share: f64) -> f64 {
    let TrafficPattern { initiator, replies, observer_initiated, on_events, .. } = *traffic;
    let channels = (scenario.network.channels.len() as f64).max(1.0);
    // The messages of a member are replies, those that an observer starts, and all others.
    let initiated = scenario.topology_model().cost.messages - replies - observer_initiated;

    // A request needs a sender that is up. A reply needs both nodes, and a request that
    // arrives.
    let initiator_up = if initiator == Initiator::Observer { 1.0 } else { up_share };
    let both_up = match (initiator, on_events) {
        // The claim is a lower limit, so assume that the two are never down at the same time. If
        // each is up for 90 % of the time, both are then up for 80 %.
        (Initiator::Peer, EventTraffic::More(_)) => (2.0 * up_share - 1.0).max(0.0),
        _ => up_share,
    };
    let answered = 1.0 - scenario.message_delivery().mean_loss();
    channels * (observer_initiated + initiated * initiator_up + replies * both_up * answered)
}

/// Why a simulation can neither confirm nor refute the claim, if that is so.
fn obstacle(scenario: &Scenario, traffic: &TrafficPattern) -> Option<String> {
    let network = &scenario.network;
    let has_faults = !scenario.faults.is_empty();
    let sends_replies = traffic.replies > 0.0;
    let depends_on_link = network.has_special_links()
        || !network.channels.is_empty()
        || scenario.members.capacity.is_some();
    let is_fixed_rate =
        scenario.topology_model().heartbeat_schedule.schedule == IntervalMode::FixedRate;

    if let EventTraffic::Other(why) = traffic.on_events {
        return Some(why.to_owned());
    }
    if sends_replies && !is_fixed_rate && has_faults {
        return Some("the next probe of a crashed node waits for a timeout".to_owned());
    }
    if scenario.topology_properties().process.needs_application()
        && has_faults
        && (scenario.load().is_some() || !scenario.members.startup.is_zero())
    {
        return Some("a busy or starting application delays its messages".to_owned());
    }

    if sends_replies && depends_on_link {
        return Some("the number of replies depends on the link and the queue".to_owned());
    }
    if sends_replies && scenario.has_handshakes() && latency_range(scenario).varies() {
        return Some("a slow handshake can outlast its request".to_owned());
    }
    let (_, packets) = scenario.message_size();
    if sends_replies && packets > 1 && network.can_lose_messages() {
        return Some("how often a message is lost depends on its size".to_owned());
    }
    if sends_replies && network.has_tcp() && network.can_lose_messages() {
        return Some("a request that is sent again can come too late for a reply".to_owned());
    }

    let has_two_probing_members =
        matches!(scenario.topology_model().detection, DetectionModel::Probes { others: 1, .. });
    if has_two_probing_members && has_faults {
        return Some("a member that is left alone probes nobody".to_owned());
    }
    let cluster = scenario.cluster();
    if matches!(scenario.topology, TopologyConfig::Pairs(_))
        && cluster.members % 2 == 1
        && has_faults
    {
        return Some("a fault may or may not hit the node without a partner".to_owned());
    }

    let observers_send = sends_replies || traffic.observer_initiated > 0.0;
    for fault in &scenario.faults {
        if !fault.is_crash() {
            return Some(format!(
                "a fault of kind {} may change the number of messages",
                fault.kind()
            ));
        }
        if observers_send && fault.implementation().affects_observers(&cluster) {
            return Some("observers that send messages crash, too".to_owned());
        }
    }
    None
}
