//! The *claim* about the number of messages: a predicted value, which a simulation can check.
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

    let members = f64::from(scenario.cluster().members);
    let per_member = messages_per_member(scenario, &traffic, up_share);
    let per_second = members * per_member / gap.mean;

    // Members can only answer each other while both are up.
    let peers_miss_replies =
        traffic.initiator == Initiator::Peer && traffic.replies > 0.0 && up_share < 1.0;
    let (value, remark) = match traffic.on_events {
        EventTraffic::More(why) => {
            (PredictedValue::AtLeast(per_second), format!("; more, because {why}"))
        }
        EventTraffic::Fewer(why) => {
            (PredictedValue::AtMost(per_second), format!("; fewer, because {why}"))
        }
        _ if peers_miss_replies => (PredictedValue::AtMost(per_second), String::new()),
        _ => (PredictedValue::Exactly(per_second), String::new()),
    };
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
            value,
        )
    }
}

/// The messages that are sent per member and interval, if each member is up for `up_share` of the
/// time.
fn messages_per_member(scenario: &Scenario, traffic: &TrafficPattern, up_share: f64) -> f64 {
    let TrafficPattern { initiator, replies, observer_initiated, on_events, .. } = *traffic;
    let channels = (scenario.network.channels.len() as f64).max(1.0);
    // There are three sorts of messages: the requests of the `initiator` (heartbeats or probes),
    // their replies, and what observers send on their own, whether the member is up or not.
    let all_messages = scenario.topology_model().cost.messages;
    let requests = all_messages - replies - observer_initiated;

    // A request needs a sender that is up. A reply needs both nodes, and a request that
    // arrives.
    let initiator_up = if initiator == Initiator::Observer { 1.0 } else { up_share };
    let both_up = match (initiator, on_events) {
        // The claim is a lower limit, so assume that the two are never down at the same time. If
        // each is up for 90 % of the time, both are then up for 80 %.
        (Initiator::Peer, EventTraffic::More(_)) => (2.0 * up_share - 1.0).max(0.0),
        _ => up_share,
    };
    let request_arrives = 1.0 - scenario.message_delivery().mean_loss();
    channels * (observer_initiated + requests * initiator_up + replies * both_up * request_arrives)
}

/// Why a simulation can neither confirm nor refute the claim, if that is so.
fn obstacle(scenario: &Scenario, traffic: &TrafficPattern) -> Option<String> {
    if let EventTraffic::Other(why) = traffic.on_events {
        return Some(why.to_owned());
    }

    let has_faults = !scenario.faults.is_empty();
    let sends_replies = traffic.replies > 0.0;
    if has_faults && let Some(why) = why_faults_delay_messages(scenario, traffic) {
        return Some(why.to_owned());
    }
    if sends_replies && let Some(why) = why_network_changes_replies(scenario) {
        return Some(why.to_owned());
    }
    if has_faults && let Some(why) = why_lone_member_matters(scenario) {
        return Some(why.to_owned());
    }

    // Of all faults, the formula only covers crashes of members.
    let observers_send = sends_replies || traffic.observer_initiated > 0.0;
    for fault in &scenario.faults {
        if !fault.is_crash() {
            return Some(format!(
                "a fault of kind {} may change the number of messages",
                fault.kind()
            ));
        }
        if observers_send && fault.implementation().affects_observers(&scenario.cluster()) {
            return Some("observers that send messages crash, too".to_owned());
        }
    }
    None
}

fn why_faults_delay_messages(
    scenario: &Scenario,
    traffic: &TrafficPattern,
) -> Option<&'static str> {
    let is_fixed_rate =
        scenario.topology_model().heartbeat_schedule.schedule == IntervalMode::FixedRate;
    if traffic.replies > 0.0 && !is_fixed_rate {
        Some("the next probe of a crashed node waits for a timeout")
    } else if scenario.topology_properties().process.needs_application()
        && (scenario.load().is_some() || !scenario.members.startup.is_zero())
    {
        Some("a busy or starting application delays its messages")
    } else {
        None
    }
}

/// The formula assumes that every request gets its reply with the same, known probability.
fn why_network_changes_replies(scenario: &Scenario) -> Option<&'static str> {
    let network = &scenario.network;
    let (_, packets) = scenario.message_size();
    if network.has_special_links()
        || !network.channels.is_empty()
        || scenario.members.capacity.is_some()
    {
        Some("the number of replies depends on the link and the queue")
    } else if scenario.has_handshakes() && latency_range(scenario).varies() {
        Some("a slow handshake can outlast its request")
    } else if packets > 1 && network.can_lose_messages() {
        Some("how often a message is lost depends on its size")
    } else if network.has_tcp() && network.can_lose_messages() {
        Some("a request that is sent again can come too late for a reply")
    } else {
        None
    }
}

/// The formula assumes that all live members send equally many messages.
fn why_lone_member_matters(scenario: &Scenario) -> Option<&'static str> {
    if let DetectionModel::Probes { others: 1, .. } = scenario.topology_model().detection {
        Some("a member that is left alone probes nobody")
    } else if let TopologyConfig::Pairs(_) = scenario.topology
        && scenario.cluster().members % 2 == 1
    {
        Some("a fault may or may not hit the node without a partner")
    } else {
        None
    }
}
