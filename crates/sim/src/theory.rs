//! Formulas for the behaviour of a scenario: messages, detection times and wrong opinions. Where
//! there is no formula, the reason is given.
//!
//! Each result is a *claim*, such as "a crash is detected after 2.6 s on average". It comes with
//! its formula, and with the measured value that can confirm or refute it.

mod capacity;
mod claim;
mod detection;
mod heartbeat_gap;
mod leader;
mod messages;
mod observer;
mod prediction;
mod sum;
mod swim;
#[cfg(test)]
mod tests;
mod timeout;
mod wrong_opinions;

use hbsim_engine::metrics::{DetectedBy, RunRecord};
use hbsim_engine::protocol::Latency;

use crate::scenario::Scenario;
pub use capacity::is_overloaded;
pub use claim::{ClaimTopic, Observable, PredictedValue, TheoryClaim, ValueUnit};
pub use prediction::{Prediction, timeout_range};
pub use wrong_opinions::wrong_opinions_per_pair_day;

/// All claims about a scenario. The runs, if there are any, only tell how long nodes were up,
/// and whether they can be compared with a claim.
pub fn theory_claims(scenario: &Scenario, records: &[RunRecord]) -> Vec<TheoryClaim> {
    let mut claims = vec![messages::messages_per_second(scenario, up_share(scenario, records))];
    match detection::detection_claims(scenario) {
        Ok([earliest, mut mean, latest]) => {
            if let Some(Observable::ShortestDetection(detected_by)) = earliest.observable
                && has_cut_off_detections(records, detected_by)
            {
                mean.not_comparable =
                    Some("some runs ended before a crash was detected".to_owned());
            }
            claims.extend([earliest, mean, latest]);
        }
        Err(why) => claims.push(
            TheoryClaim::of(ClaimTopic::Detection, "detection time", ValueUnit::Seconds)
                .unknown(why),
        ),
    }
    claims.extend(wrong_opinions::false_positive_claims(scenario, records));
    claims.extend(capacity::capacity_claims(scenario));
    claims
}

/// The messages per second while all nodes are up, if they are down for a noticeable share of these
/// runs, and a formula is known.
pub fn messages_while_all_are_up(scenario: &Scenario, records: &[RunRecord]) -> Option<f64> {
    /// A reader who checks a rate in their head does not notice less.
    const NOTICEABLE: f64 = 1.02;
    let rate = |up_share| match messages::messages_per_second(scenario, up_share).value {
        PredictedValue::Exactly(rate)
        | PredictedValue::AtMost(rate)
        | PredictedValue::AtLeast(rate) => Some(rate),
        PredictedValue::Unknown(_) => None,
    };
    let measured = records.iter().map(|run| run.sent() as f64 / run.counted_s).sum::<f64>()
        / records.len() as f64;
    let with_all = rate(1.0)?;
    let with_crashes = rate(up_share(scenario, records))?;

    // The formula is only trusted if it explains what was measured.
    let explains_runs = measured.max(with_crashes) < NOTICEABLE * measured.min(with_crashes);
    (explains_runs && with_all > NOTICEABLE * measured).then_some(with_all)
}

/// Whether some crashes came too late in their run to have a detection time. Slow detections are
/// cut off more often than fast ones, so the mean of the rest is too low.
fn has_cut_off_detections(records: &[RunRecord], detected_by: DetectedBy) -> bool {
    let samples = detected_by.samples(records);
    records.iter().zip(samples).any(|(run, times)| times.len() < run.crashes_to_detect().count())
}

/// The mean share of members that are up, provided that no watched monitor crashes.
fn up_share(scenario: &Scenario, records: &[RunRecord]) -> f64 {
    if records.is_empty() {
        return 1.0;
    }

    let counted_s: f64 = records.iter().map(|run| run.counted_s).sum();
    let mean_nodes_up = records.iter().map(RunRecord::node_s).sum::<f64>() / counted_s;
    let mean_nodes_down = f64::from(scenario.watched_nodes()) - mean_nodes_up;
    (1.0 - mean_nodes_down / f64::from(scenario.cluster().members)).max(0.0)
}

/// A time in seconds that varies.
#[derive(Clone, Copy, Debug)]
struct MinMeanMax {
    min: f64,
    mean: f64,
    max: f64,
}

impl MinMeanMax {
    fn constant(value: f64) -> MinMeanMax {
        MinMeanMax { min: value, mean: value, max: value }
    }

    fn varies(self) -> bool {
        self.min < self.max
    }

    fn times(self, factor: f64) -> MinMeanMax {
        MinMeanMax { min: factor * self.min, mean: factor * self.mean, max: factor * self.max }
    }
}

/// The minimum, mean and maximum latency in seconds. If the distribution has no maximum, only one
/// in a billion messages exceeds the value.
fn latency_range(scenario: &Scenario) -> MinMeanMax {
    const ALMOST_ALL: f64 = 1.0 - 1e-9;
    let latency = &scenario.network.default.latency;
    let max = latency.quantile(1.0);
    MinMeanMax {
        min: latency.quantile(0.0),
        mean: latency.mean(),
        max: if max.is_finite() { max } else { latency.quantile(ALMOST_ALL) },
    }
}

/// Whether nodes may restart, or crash again, before a crash is detected. A crash without a
/// duration lasts for good.
fn may_restart_within(scenario: &Scenario, longest_detection_s: f64) -> bool {
    scenario.faults.iter().any(|fault| {
        let crash = fault.crash_profile();
        crash
            .min_duration
            .is_some_and(|min| crash.is_random || min.seconds() <= longest_detection_s)
    })
}

/// The expected number of crashes in a run, provided that the scenario has no other faults.
fn expected_crashes(scenario: &Scenario) -> f64 {
    // Each crash has two events: its start and its end.
    scenario.expected_fault_events() / 2.0
}
