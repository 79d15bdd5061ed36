//! The detection time where members probe each other, as in SWIM.
//!
//! It has three parts: the wait until any member probes the crashed one, the interval in which
//! that probe fails, and the suspicion timeout. In a large cluster, the wait is about one interval.
//! So an interval of 1 s and a suspicion of 4 s give about 6 s.

use hbsim_base::units::{MinMax, Span};
use hbsim_engine::metrics::DetectedBy;
use hbsim_engine::protocol::Authority;

use super::claim::{PredictedValue, TheoryClaim};
use super::detection::claims_without_values;
use super::sum::Sum;
use super::{expected_crashes, latency_range, may_restart_within};
use crate::scenario::Scenario;

/// The members that each member probes.
#[derive(Clone, Copy, Debug)]
pub(super) struct ProbedMembers {
    pub(super) count: u32,
    /// Whether all are probed once before one is repeated.
    pub(super) round_robin: bool,
}

/// Claims for members that probe each other: the first probe without a reply starts a suspicion.
pub(super) fn detection_claims(
    scenario: &Scenario,
    probed: ProbedMembers,
    suspicion: MinMax<Span>,
) -> Result<[TheoryClaim; 3], String> {
    if probed.count == 0 {
        return Err("there is no other member to probe it".to_owned());
    }
    if let Some(why) = obstacle(scenario, suspicion.max.seconds()) {
        return Err(why);
    }

    let interval = scenario.topology_model().heartbeat_schedule.interval.seconds();
    let latency = latency_range(scenario);
    // After several crashes fewer members probe, and a suspicion lasts longer if few members
    // confirm it.
    let is_exact = suspicion.min == suspicion.max && expected_crashes(scenario) <= 1.0;
    // The time until a majority knows has no formula, so only the first observer is predicted.
    let is_by_majority = scenario.topology_properties().authority == Authority::Majority;
    let detected_by = if is_by_majority { DetectedBy::First } else { DetectedBy::Authority };
    let [earliest, mean, latest] = claims_without_values(detected_by);

    // The latency is subtracted, because a probe that is on its way at the crash fails, too.
    let sum = Sum::of("interval", interval).plus("suspicion", suspicion.min.seconds());
    Ok([
        earliest.with_sum(sum.clone().minus("latency", latency.max), PredictedValue::AtLeast),
        mean.with_sum(
            sum.plus("first probe", interval * probed.mean_intervals_until_first_probe())
                .minus("latency", latency.mean),
            if is_exact { PredictedValue::Exactly } else { PredictedValue::AtLeast },
        ),
        latest.unknown("the time of the first probe and the number of confirmations are random"),
    ])
}

/// Why the detection time has no formula, if that is so.
fn obstacle(scenario: &Scenario, longest_suspicion_s: f64) -> Option<String> {
    /// The wait for the first probe has no maximum. But after so many intervals, a probe has failed
    /// for all but one crash in e¹⁰, or 22,000.
    const INTERVALS_UNTIL_SUSPICION: f64 = 11.0;

    let interval = scenario.heartbeat_timing().interval.seconds();
    let longest_detection_s = INTERVALS_UNTIL_SUSPICION * interval + longest_suspicion_s;
    let network = &scenario.network;
    let longest_round_trip = 2.0 * latency_range(scenario).max;
    let disturbing_fault = scenario
        .faults
        .iter()
        .find(|fault| !fault.is_crash() || fault.crash_profile().refuses_connections);

    let why = if network.can_lose_messages() {
        "with packet loss, a node may be suspected before it crashes"
    } else if longest_round_trip > interval {
        "a reply may take longer than an interval, so a node may be suspected before it crashes"
    } else if network.has_special_links()
        || network.default.is_tcp()
        || scenario.members.capacity.is_some()
    {
        "links differ, or messages wait for each other"
    } else if !scenario.topology_model().heartbeat_schedule.is_fixed_rate_in_random_phase() {
        "members do not probe at a fixed interval with random phases"
    } else if may_restart_within(scenario, longest_detection_s) {
        "nodes may restart before their crash is detected"
    } else if let Some(fault) = disturbing_fault {
        &format!("a fault of kind {} may change which messages arrive", fault.kind())
    } else {
        return None;
    };
    Some(why.to_owned())
}

impl ProbedMembers {
    /// The mean time from a crash to the first probe of the crashed member. Each member sends one
    /// probe per interval, with a random phase.
    ///
    /// The mean of a waiting time is the integral of the probability that the wait is not over. If
    /// one member has not probed yet with the probability x, none of n members has with xⁿ. Within
    /// an interval, x falls linearly, so the integral is added up one interval at a time.
    fn mean_intervals_until_first_probe(self) -> f64 {
        const NEGLIGIBLE: f64 = 1e-15;
        // A member is probed by as many others as it probes itself.
        let probers = f64::from(self.count);

        let mut mean = 0.0;
        let mut probes = 0;
        // `before` and `after` are x at the two ends of an interval.
        let mut before = 1.0;
        while libm::pow(before, probers) > NEGLIGIBLE {
            probes += 1;
            let after = self.not_probed_probability(probes);
            // The mean of xⁿ from a to b is (bⁿ⁺¹ − aⁿ⁺¹) / ((n + 1) (b − a)).
            let powers = libm::pow(before, probers + 1.0) - libm::pow(after, probers + 1.0);
            mean += powers / ((probers + 1.0) * (before - after));
            before = after;
        }
        mean
    }

    /// The probability that a certain member has not probed the crashed one with so many probes.
    ///
    /// With round robin, the crash finds the prober somewhere in a round: it has `done` members
    /// behind it, and `left` to go before the next round begins. Each value of `done` is equally
    /// likely, so the result is the mean over all of them.
    fn not_probed_probability(self, probes: u32) -> f64 {
        let all = f64::from(self.count);
        let probes = f64::from(probes);
        if !self.round_robin {
            return libm::pow(1.0 - 1.0 / all, probes);
        }

        let not_probed_after = |done: u32| {
            let done = f64::from(done);
            let left = all - done;
            if probes <= left {
                1.0 - probes / all
            } else {
                // The crashed member was among the `done`, and the next round has not reached it.
                done / all * (1.0 - (probes - left).min(all) / all)
            }
        };
        (0..self.count).map(not_probed_after).sum::<f64>() / all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Members, round robin, mean in intervals.
    #[test]
    fn mean_time_until_the_first_probe() {
        for (members, round_robin, known) in [
            (4, false, 0.8552632),
            (8, false, 0.93937),
            (32, false, 0.9864708),
            (128, false, 0.9967058),
            (500, false, 0.9991621079),
            (4, true, 0.7743611),
            (8, true, 0.8841314),
            (32, true, 0.9695403),
            (128, true, 0.9922418),
        ] {
            let found = ProbedMembers { count: members - 1, round_robin }
                .mean_intervals_until_first_probe();
            assert!((found - known).abs() < 1e-6, "{members} {round_robin}: {found}, not {known}");
        }
    }
}
