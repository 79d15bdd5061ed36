//! Wrong opinions about one live node: how often, and for how long.

use hbsim_engine::metrics::{Estimates, Metric, RunRecord};
use hbsim_engine::outcome::WrongOpinionEnd;

use super::answer_table::AnswerTable;
use super::experiment::{Experiment, runs};

/// Independent runs, each with one observed node.
const RUNS: u32 = 40;

/// The wrong opinions of many runs.
pub(super) struct WrongOpinionSample {
    records: Vec<RunRecord>,
    /// Wrong opinions per second.
    pub rate: f64,
    /// The mean duration of a wrong opinion in seconds.
    pub duration: f64,
    /// The share of time without a wrong opinion.
    accuracy: f64,
}

/// The known answers.
#[derive(Default)]
pub(super) struct Expected {
    /// Wrong opinions per second.
    pub rate: f64,
    /// The mean duration of a wrong opinion in seconds.
    pub duration: f64,
    /// The standard deviation of the duration. Without it, that of the sample is used.
    pub duration_sd: Option<f64>,
    /// The share of time without a wrong opinion.
    pub accuracy: Option<f64>,
}

impl Experiment {
    /// Runs for `horizon` seconds after a warm-up, with more lines in the scenario.
    pub(super) fn wrong_opinions(
        &self,
        lines: &str,
        warmup: f64,
        horizon: f64,
    ) -> WrongOpinionSample {
        let records = self.run(1, &(runs(RUNS, warmup, horizon) + lines));
        let estimates = Estimates::of(&records);
        let value = |name| estimates.get(name).expect("there are wrong opinions").value;
        WrongOpinionSample {
            rate: 1.0 / value(Metric::WrongOpinionRecurrenceMean),
            duration: value(Metric::WrongOpinionMean),
            accuracy: value(Metric::QueryAccuracy),
            records,
        }
    }
}

/// The number of wrong opinions and the observed seconds of a run.
pub(super) fn count_and_seconds(run: &RunRecord) -> (f64, f64) {
    (run.outcome.wrong_opinions_total() as f64, run.pair_s())
}

/// The durations in seconds of the wrong opinions that were corrected.
pub(super) fn corrected_durations(run: &RunRecord) -> Vec<f64> {
    let wrong = run.outcome.wrong_opinions.iter();
    let corrected = wrong.filter(|wrong| wrong.ending == WrongOpinionEnd::Corrected);
    corrected.map(|wrong| (wrong.end - wrong.start).seconds()).collect()
}

impl WrongOpinionSample {
    pub(super) fn count(&self) -> usize {
        self.records.iter().map(|run| run.outcome.wrong_opinions_total() as usize).sum()
    }

    /// Heartbeats or probes that were sent.
    pub(super) fn sent(&self) -> u64 {
        self.records.iter().map(|run| run.traffic.sent[0]).sum()
    }

    pub(super) fn durations(&self) -> Vec<f64> {
        self.records.iter().flat_map(corrected_durations).collect()
    }

    /// The standard deviation of the duration, in seconds.
    pub(super) fn duration_sd(&self) -> f64 {
        let durations = self.durations();
        let count = durations.len() as f64;
        let mean = durations.iter().sum::<f64>() / count;
        let squares: f64 =
            durations.iter().map(|duration| (duration - mean) * (duration - mean)).sum();
        (squares / (count - 1.0)).sqrt()
    }

    /// Compares rate, duration and accuracy.
    pub(super) fn compare(&self, answers: &mut AnswerTable, expected: &Expected) {
        let count = self.count();
        // Wrong opinions come like a Poisson process, or more regularly.
        answers.rate("wrong opinions per second", expected.rate, self.rate, count);
        let sd = expected.duration_sd.unwrap_or_else(|| self.duration_sd());
        answers.estimate("duration (s)", expected.duration, self.duration, sd, count);
        if let Some(accuracy) = expected.accuracy {
            // The time with a wrong opinion is a sum of this many durations.
            let spread = libm::hypot(self.duration, sd) * self.rate;
            answers.estimate("accuracy", accuracy, self.accuracy, spread, count);
        }
    }

    /// The same where wrong opinions are not independent. The error then follows from how much the
    /// runs differ.
    pub(super) fn compare_by_run(&self, answers: &mut AnswerTable, rate: f64, duration: f64) {
        answers.ratio("wrong opinions per second", rate, &self.records, count_and_seconds);
        answers.estimate("duration (s)", duration, self.duration, self.duration_sd(), self.count());
    }

    /// Compares the number of wrong opinions per heartbeat that arrived.
    pub(super) fn compare_per_heartbeat(&self, answers: &mut AnswerTable, known: f64) {
        let heartbeats: u64 = self.records.iter().map(|run| run.traffic.delivered[0]).sum();
        let simulated = self.count() as f64 / heartbeats as f64;
        answers.rate("wrong opinions per heartbeat received", known, simulated, self.count());
    }

    /// Compares the good period, from the end of a wrong opinion to the start of the next: its
    /// mean, given its standard deviation, and the mean rest of it at a random moment.
    pub(super) fn compare_good_periods(
        &self,
        answers: &mut AnswerTable,
        mean: f64,
        sd: f64,
        rest: f64,
    ) {
        let periods = |run: &RunRecord| -> Vec<f64> {
            let neighbours = run.outcome.wrong_opinions.array_windows();
            neighbours.map(|[one, next]| (next.start - one.end).seconds()).collect()
        };
        let by_run: Vec<Vec<f64>> = self.records.iter().map(periods).collect();
        answers.mean("good period (s)", mean, sd, &by_run.concat());
        answers.ratio("rest of a good period (s)", rest, &by_run, |periods| {
            let squares: f64 = periods.iter().map(|period| period * period).sum();
            (squares, 2.0 * periods.iter().sum::<f64>())
        });
    }
}
