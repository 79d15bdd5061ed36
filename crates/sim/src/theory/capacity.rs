//! Claims about the load of observers that need time for each message.
//!
//! A monitor that gets 1,000 heartbeats per second and needs 2 ms for each has a *utilisation* of
//! 200 %. Once its queue is full, it drops half of them.

use hbsim_base::units::{format_number, format_seconds};

use super::claim::{ClaimTopic, PredictedValue, TheoryClaim, ValueUnit};
use super::heartbeat_gap::HeartbeatGap;
use crate::scenario::Scenario;

/// The messages that the busiest observer receives in an interval, and the seconds that it needs
/// for each. `None` if messages take no time, or if their number is not known.
fn load(scenario: &Scenario) -> Option<(f64, f64)> {
    let per_message = scenario.members.capacity?.per_message;
    let messages = scenario.topology_model().traffic?.received_per_observer?;
    // A message is sent once, or once on each channel.
    let copies = scenario.network.channels.len().max(1) as f64;
    Some((messages * copies, per_message.seconds()))
}

/// Whether the busiest observer has no idle time, so that it never works off a backlog.
/// All messages count, because an observer must not depend on packet loss to keep up.
pub fn is_overloaded(scenario: &Scenario) -> bool {
    let interval = scenario.heartbeat_timing().interval.seconds();
    let gap = HeartbeatGap::of(scenario).map_or(interval, |gap| gap.mean);
    load(scenario).is_some_and(|(messages, per_message_s)| messages * per_message_s >= gap)
}

/// Claims about the busiest observer. Empty if messages take no time.
pub(super) fn capacity_claims(scenario: &Scenario) -> Vec<TheoryClaim> {
    let Some((messages, per_message_s)) = load(scenario) else { return Vec::new() };
    let claim = |what| TheoryClaim::of(ClaimTopic::Capacity, what, ValueUnit::Share);
    let busy = claim("utilisation, if all nodes are up");
    let gap = match HeartbeatGap::of(scenario) {
        Ok(gap) => gap,
        Err(why) => return vec![busy.unknown(why)],
    };
    let utilisation = messages * per_message_s / gap.mean;
    // A lost message takes no time.
    let exact_or_limit = if scenario.network.can_lose_messages() {
        PredictedValue::AtMost
    } else {
        PredictedValue::Exactly
    };

    let numbers = format!(
        "{} × {} / {}",
        format_number(messages),
        format_seconds(per_message_s),
        format_seconds(gap.mean)
    );
    let mut claims = vec![busy.with_value(
        format!("messages per {0} × time for each / {0}", gap.name()),
        numbers,
        exact_or_limit(utilisation),
    )];

    if utilisation > 1.0 {
        claims.push(claim("dropped at a full queue").with_value(
            "1 − 1 / utilisation",
            format!("1 − 1 / {}", format_number(utilisation)),
            exact_or_limit(1.0 - 1.0 / utilisation),
        ));
    }
    claims
}
