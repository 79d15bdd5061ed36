//! When followers detect the crash of their leader.
//!
//! Each follower draws its timeout from a range. With 150 to 300 ms and four followers, the
//! shortest is 150 + 150 / 5 = 180 ms on average. It starts with the last heartbeat, which on
//! average was sent half an interval before the crash.

use hbsim_base::units::{MinMax, Span};
use hbsim_engine::metrics::DetectedBy;
use hbsim_engine::protocol::Latency;

use super::claim::{PredictedValue, TheoryClaim};
use super::detection::claims_without_values;
use super::latency_range;
use super::sum::Sum;
use crate::scenario::Scenario;

/// Claims for elections after a random timeout. The follower with the shortest timeout detects the
/// crash first. With `followers_probe`, each follower hears from the leader in its own phase.
pub(super) fn detection_claims(
    scenario: &Scenario,
    timeout: MinMax<Span>,
    followers: u32,
    followers_probe: bool,
) -> Result<[TheoryClaim; 3], &'static str> {
    if scenario.faults.is_empty()
        || !scenario.faults.iter().all(|fault| fault.crash_profile().leader_only)
    {
        return Err(
            "the leader detects crashes of followers by their replies, but may crash itself",
        );
    }
    if scenario.members.capacity.is_some() {
        return Err("heartbeats wait in a queue");
    }
    if scenario.network.can_lose_messages() || scenario.network.has_special_links() {
        return Err("with packet loss, a leader may be replaced before it crashes");
    }
    if scenario.network.reacts_to_close()
        && scenario.faults.iter().any(|fault| fault.crash_profile().refuses_connections)
    {
        return Err("a closed connection reveals the crash before the timeout");
    }
    let schedule = scenario.topology_model().heartbeat_schedule;
    if !schedule.is_fixed_rate_in_random_phase() {
        return Err("the leader does not send heartbeats at a fixed interval");
    }

    let latency = latency_range(scenario);
    let interval = schedule.interval.seconds();
    let timeout_range = timeout.max.seconds() - timeout.min.seconds();
    let min_timeout = Sum::of("minimum timeout", timeout.min.seconds());
    let shortest = min_timeout.clone().plus("latency", latency.min).minus("interval", interval);
    let longest = Sum::of("maximum timeout", timeout.max.seconds()).plus("latency", latency.max);

    // With fewer followers, the first timeout expires later.
    let exact_or_limit = if crashes_may_overlap(scenario) {
        PredictedValue::AtLeast
    } else {
        PredictedValue::Exactly
    };
    let [earliest, mean, latest] = claims_without_values(DetectedBy::First);
    let mean = if latency.varies() {
        mean.unknown("each follower receives the last heartbeat at another time")
    } else if followers_probe {
        let first_expiry = mean_first_expiry(timeout_range, interval, followers);
        let sum = min_timeout
            .plus("latency", latency.mean)
            .minus("interval", interval)
            .plus("wait for the first follower", first_expiry);
        mean.with_sum(sum, exact_or_limit)
    } else {
        // On average, the smallest of n uniform numbers lies at 1 / (n + 1) of their range.
        let first_expiry = timeout_range / (f64::from(followers) + 1.0);
        let sum = min_timeout
            .plus("range of timeouts / (followers + 1)", first_expiry)
            .plus("latency", latency.mean)
            .minus("interval / 2", interval / 2.0);
        mean.with_sum(sum, exact_or_limit)
    };
    Ok([
        earliest.with_sum(shortest, PredictedValue::AtLeast),
        mean,
        latest.with_sum(longest, PredictedValue::AtMost),
    ])
}

/// Whether an earlier leader may still be down when the next one crashes.
fn crashes_may_overlap(scenario: &Scenario) -> bool {
    let [crash] = &scenario.faults[..] else { return true };
    let Some(timing) = crash.timing() else { return true };
    let Some(period) = timing.period() else { return false };
    let longest_s = timing.duration().map_or(f64::INFINITY, |lengths| lengths.quantile(1.0));
    crash.crash_profile().start_window.seconds() + longest_s > period.seconds()
}

/// How much later than the earliest possible moment the first timeout expires, on average.
///
/// Each follower is later by two uniform times: a part of `timeout_range`, and a part of
/// `interval`, which depends on when it last heard from the leader.
fn mean_first_expiry(timeout_range: f64, interval: f64, followers: u32) -> f64 {
    const STEPS: u32 = 400;
    let midpoints = |length: f64| {
        (0..STEPS).map(move |step| length * (f64::from(step) + 0.5) / f64::from(STEPS))
    };

    // The probability that the timeout of one follower has not expired at this time. For a given
    // `timeout_part`, it falls linearly from 1 to 0 within an interval.
    let one_waits = |time: f64| {
        midpoints(timeout_range)
            .map(|timeout_part| (1.0 - (time - timeout_part) / interval).clamp(0.0, 1.0))
            .sum::<f64>()
            / f64::from(STEPS)
    };

    // The mean is the integral of the probability that all still wait (by the midpoint rule).
    let all_wait = midpoints(timeout_range + interval)
        .map(|time| libm::pow(one_waits(time), f64::from(followers)));
    (timeout_range + interval) * all_wait.sum::<f64>() / f64::from(STEPS)
}
