//! The most important predictions about a scenario, for places without room for formulas.

use hbsim_base::units::{MinMax, Span};
use hbsim_engine::metrics::DetectedBy;
use hbsim_engine::topologies::DetectionModel;

use super::claim::{Observable, PredictedValue};
use super::detection::detection_claims;
use super::messages::messages_per_second;
use super::observer::Observer;
use crate::scenario::{Scenario, Timeout};

/// The detection time and the traffic of a scenario.
#[derive(Clone, Debug, PartialEq)]
pub struct Prediction {
    /// Whose detection it is. Where followers elect a leader, it is the first one that detects the
    /// crash of the old one.
    pub detected_by: DetectedBy,
    /// The minimum detection time in seconds.
    pub earliest: PredictedValue,
    /// The mean detection time.
    pub mean: PredictedValue,
    /// The maximum detection time.
    pub latest: PredictedValue,
    /// Messages per second while all nodes are up.
    pub messages_per_s: PredictedValue,
}

impl Prediction {
    /// The predictions for a scenario.
    pub fn of(scenario: &Scenario) -> Prediction {
        let mut detected_by = DetectedBy::Authority;
        let [earliest, mean, latest] = match detection_claims(scenario) {
            Ok([earliest, mean, latest]) => {
                // All three claims are about the same observers.
                if let Some(Observable::ShortestDetection(by)) = earliest.observable {
                    detected_by = by;
                }
                [earliest.value, mean.value, latest.value]
            }
            Err(why) => std::array::from_fn(|_| PredictedValue::Unknown(why.clone())),
        };
        let up_share = 1.0;
        let messages_per_s = messages_per_second(scenario, up_share).value;
        Prediction { detected_by, earliest, mean, latest, messages_per_s }
    }
}

/// The minimum and maximum time from the last heartbeat to the suspicion. If probes are counted, it
/// includes the time until the last one has failed. `None` if it is not known in advance.
pub fn timeout_range(scenario: &Scenario) -> Option<MinMax<Span>> {
    if let DetectionModel::Observers { .. } = scenario.topology_model().detection
        && let Ok(Observer { timeout, .. }) = Observer::of(scenario)
    {
        return Some(MinMax {
            min: Span::from_seconds(timeout.min),
            max: Span::from_seconds(timeout.max),
        });
    }

    // Without a formula, take the range that the topology states, or else that of the detector.
    if let Timeout::Between(range) = scenario.timeout() {
        return Some(range);
    }
    let silence = scenario.detector_silence()?;
    Some(MinMax { min: silence.min, max: silence.max })
}
