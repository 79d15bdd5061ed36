//! Picks one step of a series. It knows the steps only by their positions, so its tests need no
//! simulation.
//!
//! Take `--detect 30s --survive 10s` with a margin of 20 %. The choice is the most tolerant step
//! that detects a failure within 24 s, provided that it survives faults of 12 s. With
//! `--survive 10s` alone, it is the quickest step that survives 12 s. If no step has the margin, one
//! without it will do. A few trials propose a step, and many with fresh seeds must confirm it.

use hbsim_base::error::Error;

use super::goals::{Goals, Margin};
use super::trials::Effort;
use crate::search::timeout::{first_large_enough, position_of_first};

/// A series whose steps can be tried.
pub(super) trait Candidates {
    /// The timeout of each step in seconds, in ascending order.
    fn timeouts(&self) -> Vec<f64>;
    fn detection_time(&mut self, step: usize, effort: Effort) -> Result<f64, Error>;
    /// Whether the cluster works, and survives the faults of the goals.
    fn survives(&mut self, step: usize, effort: Effort, margin: Margin) -> Result<bool, Error>;
}

/// `None` if no step meets the goals.
pub(super) fn choose(steps: &mut impl Candidates, goals: &Goals) -> Result<Option<usize>, Error> {
    for margin in [Margin::Full, Margin::None] {
        let step = match goals.time_to_detect(margin) {
            Some(limit) => most_tolerant_within(steps, limit)?,
            // A log is only a sample, so come as near to the margin as possible.
            None if margin == Margin::None && !goals.logged.is_empty() => {
                steps.timeouts().len().checked_sub(1)
            }
            None => quickest_that_survives(steps, margin)?,
        };
        // The goal for the detection time takes precedence over the wide margin for logs.
        let margin = match margin {
            Margin::Full if goals.detection.is_some() => Margin::ExceptForLogs,
            other => other,
        };
        if let Some(step) = step
            && steps.survives(step, Effort::FULL, margin)?
        {
            return Ok(Some(step));
        }
    }
    Ok(None)
}

pub(super) fn most_tolerant_within(
    steps: &mut impl Candidates,
    limit: f64,
) -> Result<Option<usize>, Error> {
    let first_guess = limit;
    let first_too_slow = first_large_enough(&steps.timeouts(), first_guess, |step| {
        Ok(steps.detection_time(step, Effort::ROUGH)? - limit)
    })?;
    for step in (0..first_too_slow).rev() {
        if steps.detection_time(step, Effort::FULL)? <= limit {
            return Ok(Some(step));
        }
    }
    Ok(None)
}

pub(super) fn quickest_that_survives(
    steps: &mut impl Candidates,
    margin: Margin,
) -> Result<Option<usize>, Error> {
    let timeouts = steps.timeouts();
    let first = position_of_first(&timeouts, |step| steps.survives(step, Effort::ROUGH, margin))?;
    for step in first..timeouts.len() {
        if steps.survives(step, Effort::FULL, margin)? {
            return Ok(Some(step));
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tune::node_fault::NodeFault;

    const TIMEOUTS: [f64; 8] = [10.0, 12.0, 14.0, 16.0, 18.0, 20.0, 25.0, 30.0];

    /// A step detects a crash 0.5 s after its timeout, and survives a pause that is 2 s shorter.
    struct Formulas<'a> {
        goals: &'a Goals,
        /// A few trials make each step look better by so many seconds.
        luck: f64,
    }

    impl Formulas<'_> {
        fn luck(&self, effort: Effort) -> f64 {
            if effort == Effort::ROUGH { self.luck } else { 0.0 }
        }
    }

    impl Candidates for Formulas<'_> {
        fn timeouts(&self) -> Vec<f64> {
            TIMEOUTS.to_vec()
        }

        fn detection_time(&mut self, step: usize, effort: Effort) -> Result<f64, Error> {
            Ok(TIMEOUTS[step] + 0.5 - self.luck(effort))
        }

        fn survives(&mut self, step: usize, effort: Effort, margin: Margin) -> Result<bool, Error> {
            let pause = self.goals.length_to_survive(NodeFault::Pause, margin).seconds();
            Ok(TIMEOUTS[step] - 2.0 + self.luck(effort) >= pause)
        }
    }

    #[test]
    fn the_goals_pick_a_step() {
        for (rule, detect, survive, logged, timeout) in [
            ("the most tolerant step that is fast enough", "25s", "", "", Some(18.0)),
            ("the quickest step that survives", "", "11s", "", Some(16.0)),
            ("with both goals, the most tolerant one", "25s", "11s", "", Some(18.0)),
            ("without a margin for the detection", "11s", "", "", Some(10.0)),
            ("without a margin for the fault", "", "27s", "", Some(30.0)),
            ("without a margin between the goals", "21s", "17s", "", Some(20.0)),
            ("too fast for all steps", "10s", "", "", None),
            ("too long for all steps", "", "29s", "", None),
            ("the goals conflict", "21s", "19s", "", None),
            ("twice the pause of a log", "", "1s", "pause 8s", Some(18.0)),
            ("less, if the detection requires that", "20s", "", "pause 8s", Some(14.0)),
            ("less, if the series ends", "", "1s", "pause 15s", Some(30.0)),
            ("never less than the pause itself", "13s", "", "pause 11s", None),
        ] {
            let goals = Goals {
                detection: detect.parse().ok(),
                survival: survive.parse().ok(),
                logged: Vec::from_iter(logged.parse()),
                margin: 0.2,
                ..Goals::default()
            };
            for luck in [0.0, 5.0] {
                let step = choose(&mut Formulas { goals: &goals, luck }, &goals).expect(rule);
                assert_eq!(step.map(|step| TIMEOUTS[step]), timeout, "{rule}, {luck}");
            }
        }
    }
}
