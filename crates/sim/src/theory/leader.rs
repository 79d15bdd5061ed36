//! When followers detect the crash of their leader.

use hbsim_base::units::{MinMax, Span};
use hbsim_engine::metrics::DetectedBy;

use super::claim::{PredictedValue, TheoryClaim};
use super::detection::claims_without_values;
use super::sum::Sum;
use super::{MinMeanMax, latency_range};
use crate::scenario::Scenario;

/// Claims for elections after a random timeout. The follower with the shortest timeout detects the
/// crash first.
pub(super) fn detection_claims(
    scenario: &Scenario,
    MinMax { min: min_timeout, max: max_timeout }: MinMax<Span>,
    (followers, also_probe): (u32, bool),
) -> Result<[TheoryClaim; 3], String> {
    let why = |text: &str| Err(text.to_owned());
    if scenario.faults.is_empty()
        || !scenario.faults.iter().all(|fault| fault.crash_profile().leader_only)
    {
        return why(
            "the leader detects crashes of followers by their replies, but may crash itself",
        );
    }
    if scenario.members.capacity.is_some() {
        return Err("heartbeats wait in a queue".to_owned());
    }
    if scenario.network.can_lose_messages() || scenario.network.has_special_links() {
        return why("with packet loss, a leader may be replaced before it crashes");
    }
    if scenario.network.reacts_to_close()
        && scenario.faults.iter().any(|fault| fault.crash_profile().refuses_connections)
    {
        return why("a closed connection reveals the crash before the timeout");
    }
    let schedule = scenario.topology_model().heartbeat_schedule;
    if !schedule.is_fixed_rate_in_random_phase() {
        return why("the leader does not send heartbeats at a fixed interval");
    }
    let MinMeanMax { min: min_latency, mean: latency, max: max_latency } = latency_range(scenario);
    let [min_timeout, max_timeout, interval] =
        [min_timeout, max_timeout, schedule.interval].map(Span::seconds);
    let [earliest, mean, latest] = claims_without_values(DetectedBy::First);
    let first_timeout = (max_timeout - min_timeout) / (f64::from(followers) + 1.0);
    let mean_sum = Sum::of("minimum timeout", min_timeout)
        .plus("range of timeouts / (followers + 1)", first_timeout)
        .plus("latency", latency)
        .minus("interval / 2", interval / 2.0);
    Ok([
        earliest.with_sum(
            Sum::of("minimum timeout", min_timeout)
                .plus("latency", min_latency)
                .minus("interval", interval),
            PredictedValue::AtLeast,
        ),
        if min_latency < max_latency {
            mean.unknown("each follower receives the last heartbeat at another time")
        } else if also_probe {
            let first = mean_first_expiry(max_timeout - min_timeout, interval, followers);
            let sum = Sum::of("minimum timeout", min_timeout)
                .plus("latency", latency)
                .minus("interval", interval);
            mean.with_sum(sum.plus("wait for the first follower", first), PredictedValue::Exactly)
        } else {
            mean.with_sum(mean_sum, PredictedValue::Exactly)
        },
        latest.with_sum(
            Sum::of("maximum timeout", max_timeout).plus("latency", max_latency),
            PredictedValue::AtMost,
        ),
    ])
}

/// The mean of the minimum over all followers of a random part of `range` plus a random part of
/// `interval`.
fn mean_first_expiry(range: f64, interval: f64, followers: u32) -> f64 {
    const STEPS: u32 = 400;
    let middles = |length: f64| {
        (0..STEPS).map(move |step| length * (f64::from(step) + 0.5) / f64::from(STEPS))
    };
    let one_waits = |time: f64| {
        middles(range).map(|part| (1.0 - (time - part) / interval).clamp(0.0, 1.0)).sum::<f64>()
            / f64::from(STEPS)
    };
    let all_wait =
        middles(range + interval).map(|time| libm::pow(one_waits(time), f64::from(followers)));
    (range + interval) * all_wait.sum::<f64>() / f64::from(STEPS)
}
