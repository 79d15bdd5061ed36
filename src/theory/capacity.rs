//! Claims about the load of observers that need time for each message.

use super::claim::{ClaimTopic, PredictedValue, TheoryClaim, ValueUnit};
use crate::engine::traits::Capacity;
use crate::scenario::Scenario;
use crate::units::numbers::{format_number, format_seconds};

/// Claims about the busiest observer. Empty if messages take no time.
pub(super) fn capacity_claims(scenario: &Scenario) -> Vec<TheoryClaim> {
    let traffic = scenario.topology_model().traffic;
    let (Some(Capacity { per_message, .. }), Some(messages)) =
        (scenario.topology_properties().capacity, traffic.and_then(|traffic| traffic.received_per_observer))
    else {
        return Vec::new();
    };
    let channels = (scenario.network.channels.len() as f64).max(1.0);
    let (messages, per_message) = (messages * channels, per_message.seconds());
    let interval = scenario.heartbeat_timing().interval.seconds();
    let busy = messages * per_message / interval;
    let claim = |what: &str, unit, formula: &str, numbers: String, value| {
        TheoryClaim::of(ClaimTopic::Capacity, what, unit).with_value(
            formula,
            numbers,
            PredictedValue::Exactly(value),
        )
    };
    let mut claims = vec![claim(
        "utilisation, if all nodes are up",
        ValueUnit::Share,
        "messages per interval × time for each / interval",
        format!(
            "{} × {} / {}",
            format_number(messages),
            format_seconds(per_message),
            format_seconds(interval)
        ),
        busy,
    )];
    if busy > 1.0 {
        let numbers = format!("1 − 1 / {}", format_number(busy));
        let what = "dropped at a full queue";
        claims.push(claim(what, ValueUnit::Share, "1 − 1 / utilisation", numbers, 1.0 - 1.0 / busy));
    }
    claims
}
