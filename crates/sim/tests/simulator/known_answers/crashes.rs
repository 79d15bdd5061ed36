//! Detection times of 50,000 crashes. Each node has its own phase and its own time of crash, so the
//! observations are independent.

use std::collections::BTreeMap;

use hbsim_base::units::Span;
use hbsim_engine::metrics::RunRecord;
use hbsim_engine::outcome::WrongOpinionEnd;

use super::answer_table::AnswerTable;
use super::experiment::{Experiment, between, crash, detection_times, runs};

const NODES: u32 = 2000;
const RUNS: u32 = 25;
/// Nodes crash within this number of intervals. It is a whole number, so all phases are equally
/// likely.
const WINDOW: f64 = 4.0;

/// The detection times of all crashes in seconds.
pub(super) struct Crashes {
    /// The mean as the formulas define it: nodes that were already declared dead count as 0.
    mean: f64,
    /// In ascending order.
    pub times: Vec<f64>,
    /// The same, but negative if the node was already declared dead: the time since then.
    signed: Vec<f64>,
}

impl Experiment {
    /// Crashes 50,000 nodes, each after at least `history` intervals. Runs end `wait` seconds after
    /// the last possible crash.
    pub(super) fn crashes(&self, history: u32, wait: f64) -> Crashes {
        self.crashes_by_cycle(history, self.interval, wait)
    }

    /// The same if the time between two messages is not the interval, but `cycle`.
    pub(super) fn crashes_by_cycle(&self, history: u32, cycle: f64, wait: f64) -> Crashes {
        let from = f64::from(history) * cycle;
        let to = from + WINDOW * cycle;
        let records =
            self.run(NODES, &(runs(RUNS, 0.0, to + wait) + &crash("each", &between(from, to))));
        let mut times = detection_times(&records);
        times.sort_unstable_by(f64::total_cmp);
        let mean = times.iter().sum::<f64>() / times.len() as f64;
        Crashes { mean, times, signed: records.iter().flat_map(signed_times).collect() }
    }
}

fn signed_times(run: &RunRecord) -> Vec<f64> {
    let already_declared = run
        .outcome
        .wrong_opinions
        .iter()
        .filter(|wrong| wrong.ending == WrongOpinionEnd::SubjectCrashed);
    let declared: BTreeMap<_, _> =
        already_declared.map(|wrong| (wrong.pair.subject, wrong.start)).collect();
    let signed = |crash: &hbsim_engine::outcome::CrashRecord| {
        let time = crash.detection(crash.declared).expect("every crash is detected");
        match declared.get(&crash.node) {
            // Otherwise a heartbeat that was still on its way corrected the verdict for a while.
            Some(since) if time == Span::ZERO => -(crash.at - *since).seconds(),
            _ => time.seconds(),
        }
    };
    run.outcome.crashes.iter().map(signed).collect()
}

impl Crashes {
    /// Compares the mean with the known one. `sd` is the known standard deviation of a detection
    /// time.
    pub(super) fn compare_mean(&self, answers: &mut AnswerTable, known: f64, sd: f64) {
        answers.estimate("mean detection time (s)", known, self.mean, sd, self.times.len());
    }

    /// The same, where the time is negative for nodes that were already declared dead.
    pub(super) fn compare_signed_mean(&self, answers: &mut AnswerTable, known: f64, sd: f64) {
        let quantity = "mean detection time (s), negative if already declared dead";
        answers.mean(quantity, known, sd, &self.signed);
    }

    /// Compares the share of nodes that were not already declared dead.
    pub(super) fn compare_share_not_declared(&self, answers: &mut AnswerTable, known: f64) {
        let hits = self.times.iter().filter(|time| **time > 0.0).count();
        answers.share("share not already declared dead", known, hits, self.times.len());
    }

    pub(super) fn compare_quantiles(
        &self,
        answers: &mut AnswerTable,
        levels: &[f64],
        known: &[f64],
    ) {
        for (level, known) in levels.iter().zip(known) {
            answers.quantile(*level, *known, &self.times);
        }
    }

    /// Compares the longest time with a bound that none may exceed. Times are uniform over a
    /// `cycle`, so some must be close to the bound.
    pub(super) fn compare_max(&self, answers: &mut AnswerTable, bound: f64, cycle: f64) {
        let longest = self.longest();
        let count = self.times.len();
        // The known answers have seven digits. The distance to the bound is exponential.
        let distance = cycle * libm::log(32_000.0) / count as f64;
        let limits = (longest - 1e-6 * bound, longest + distance);
        answers.within("max detection time (s)", bound, longest, limits, count);
    }

    /// Compares the longest time with a bound that none may exceed, and that none needs to reach.
    pub(super) fn compare_bound(&self, answers: &mut AnswerTable, bound: f64) {
        let limits = (self.longest() - 2e-9, f64::INFINITY);
        answers.within("max detection time (s)", bound, self.longest(), limits, self.times.len());
    }

    fn longest(&self) -> f64 {
        self.times[self.times.len() - 1]
    }
}
