//! What an answer says if an adaptive detector was still learning while the runs were measured.
//!
//! Such a detector can make far more or far fewer mistakes than later, so the runs give no rate.

use hbsim_base::units::Span;
use hbsim_sim::results::{Estimates, Metric};
use hbsim_sim::scenario::Scenario;

/// A detector that needs a longer warm-up than its scenario has.
#[derive(Clone, Copy, Debug)]
pub(super) struct UnfinishedLearning {
    /// [`Span::LONGEST`] if no warm-up may be enough.
    pub warmup: Span,
    /// The duration that keeps the measured time as it is.
    duration: Span,
}

impl UnfinishedLearning {
    /// `None` if there is a rate, or if it is missing for another reason.
    pub(super) fn of(scenario: &Scenario, estimates: &Estimates) -> Option<UnfinishedLearning> {
        if estimates.get(Metric::FalsePositivesPerNodeDay).is_some() {
            return None;
        }
        let warmup = scenario.warmup_to_learn(estimates.total(Metric::FalsePositives))?;
        Some(UnfinishedLearning {
            warmup,
            duration: warmup + (scenario.duration - scenario.warmup),
        })
    }

    pub(super) fn can_finish(self) -> bool {
        self.warmup < Span::LONGEST
    }

    /// Why there is no rate, and how to get one.
    pub(super) fn reason(self) -> String {
        if !self.can_finish() {
            return "the timeout of the detector may never settle: use the counts per run, with a \
                duration as long as your nodes stay up"
                .to_owned();
        }
        // Without spaces, the values can be pasted into a command.
        let [warmup, duration] =
            [self.warmup, self.duration].map(|time| time.to_string().replace(' ', ""));
        format!("the detector is still learning: use warmup={warmup} and duration={duration}")
    }

    pub(super) fn sentence(self) -> String {
        format!("There is no rate per day, because {}.", self.reason())
    }
}
