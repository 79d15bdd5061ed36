//! Detection times of 50,000 crashes. Each node has its own phase and its own time of crash, so the
//! observations are independent.

use std::collections::BTreeMap;
use std::sync::Arc;

use hbsim_base::units::{Span, Time};
use hbsim_engine::control::RunControl;
use hbsim_engine::event_log::{Event, EventFilter};
use hbsim_engine::outcome::{CrashRecord, Outcome, WrongOpinionEnd};
use hbsim_engine::protocol::NodeRole;
use hbsim_sim::scenario::Scenario;
use hbsim_sim::single_run::run_in_detail;

use super::answer_table::AnswerTable;
use super::experiment::{Experiment, between, crash, runs};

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
        let lines = runs(RUNS, 0.0, to + wait) + &crash("each", &between(from, to));
        let outcomes = with_last_verdicts(&self.scenario(NODES, &lines));
        let crashes = outcomes.iter().flat_map(|outcome| &outcome.crashes);
        let mut times = Vec::from_iter(crashes.map(|crash| detection_time(crash).seconds()));
        times.sort_unstable_by(f64::total_cmp);
        let mean = times.iter().sum::<f64>() / times.len() as f64;
        Crashes { mean, times, signed: outcomes.iter().flat_map(signed_times).collect() }
    }
}

/// All runs of a scenario in which no node restarts, with detection times as the formulas define
/// them. Chen's T_D ends with the last verdict, whereas hbsim reports the first.
pub(super) fn with_last_verdicts(scenario: &Scenario) -> Vec<Outcome> {
    let cluster = scenario.cluster();
    let filter = EventFilter {
        from: Time::ZERO,
        until: Time::AFTER_ANY_RUN,
        max_events: usize::MAX,
        // A global monitor only repeats the opinions of others.
        selects: Arc::new(move |event| {
            matches!(event, Event::OpinionChanged(change)
                if cluster.role(change.pair.observer) != NodeRole::Global)
        }),
    };

    let mut outcomes = Vec::new();
    for run in 0..scenario.replications {
        let mut output = run_in_detail(scenario, run, Some(filter.clone()), &RunControl::default())
            .expect("nothing stops it");
        let history = output.history.expect("a run with a filter keeps its history");
        let mut last_opinions = BTreeMap::new();
        for logged in output.event_log.events {
            last_opinions.insert(logged.event.subject(), logged.at);
        }
        for crash in &mut output.outcome.crashes {
            let last_verdict = history.marked_down(crash.node).last();
            crash.declared = last_verdict.map(|period| period.start.max(crash.at));
            crash.first_detected = last_opinions.get(&Some(crash.node)).map(|at| crash.at.max(*at));
        }
        outcomes.push(output.outcome);
    }
    outcomes
}

fn detection_time(crash: &CrashRecord) -> Span {
    crash.detection(crash.declared).expect("every crash is detected")
}

fn signed_times(outcome: &Outcome) -> Vec<f64> {
    let already_declared = outcome
        .wrong_opinions
        .iter()
        .filter(|wrong| wrong.ending == WrongOpinionEnd::SubjectCrashed);
    let declared: BTreeMap<_, _> =
        already_declared.map(|wrong| (wrong.pair.subject, wrong.start)).collect();
    let signed = |crash: &CrashRecord| {
        let time = detection_time(crash);
        match declared.get(&crash.node) {
            // Otherwise a heartbeat that was still on its way corrected the verdict for a while.
            Some(since) if time == Span::ZERO => -(crash.at - *since).seconds(),
            _ => time.seconds(),
        }
    };
    outcome.crashes.iter().map(signed).collect()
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
