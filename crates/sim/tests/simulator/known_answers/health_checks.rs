//! Health checks: a node is marked down after `fall` failures and up again after `rise` successes.
//!
//! A check fails if its probe or its reply is lost, each with probability p, so it fails with
//! probability f = 1 − (1 − p)². Probe and reply together take exactly the probe timeout. So failed
//! and successful checks end at the same point of their interval.

use std::collections::BTreeMap;

use hbsim_engine::metrics::RunRecord;
use hbsim_engine::outcome::WrongOpinionEnd;

use super::answer_table::AnswerTable;
use super::experiment::Distribution::Constant;
use super::experiment::{Experiment, misses_detector, pull, runs};

const INTERVAL: f64 = 10.0;
const PROBE_TIMEOUT: f64 = 2.0;
/// Each has its own link, so they are independent.
const NODES: u32 = 5;

#[derive(Clone, Copy, Debug)]
struct Counter {
    fall: u32,
    rise: u32,
    on_success: &'static str,
}

impl Counter {
    /// Runs this number of checks of each node, all at multiples of the interval.
    fn simulate(self, seed: u64, failure: f64, checks: u64, replications: u32) -> Vec<RunRecord> {
        let Counter { fall, rise, on_success } = self;
        let experiment = Experiment {
            seed,
            interval: INTERVAL,
            topology: format!("{}, phase = 'aligned'", pull(PROBE_TIMEOUT)),
            detector: format!("{}, on_success = '{on_success}'", misses_detector(fall)),
            latency: Constant(PROBE_TIMEOUT / 2.0),
            loss: 1.0 - (1.0 - failure).sqrt(),
        };
        let lines = runs(replications, 0.0, checks as f64 * INTERVAL);
        experiment.run(NODES, &format!("{lines}verdict.successes = {rise}"))
    }

    /// The checks at which the status changes, given the checks at which the result changes.
    fn expected_changes(self, flips: &[u64], checks: u64) -> Vec<u64> {
        let mut changes = Vec::new();
        let mut failed = 0;
        let mut succeeded = 0;
        let mut fails = false;
        for check in 0..checks {
            fails ^= flips.binary_search(&check).is_ok();
            let down = changes.len() % 2 == 1;
            succeeded = if down && !fails { succeeded + 1 } else { 0 };
            failed = match (down, fails, self.on_success) {
                (false, true, _) => failed + 1,
                (false, false, "decrement") => u32::saturating_sub(failed, 1),
                _ => 0,
            };
            if failed == self.fall || succeeded == self.rise {
                changes.push(check);
                (failed, succeeded) = (0, 0);
            }
        }
        changes
    }
}

/// For each node, the checks at which it was marked down and up again, in turn.
fn changes(run: &RunRecord) -> BTreeMap<u32, Vec<u64>> {
    let number = |seconds: f64| ((seconds - PROBE_TIMEOUT) / INTERVAL).round() as u64;
    let mut changes: BTreeMap<u32, Vec<u64>> = (0..NODES).map(|node| (node, Vec::new())).collect();
    for wrong in &run.outcome.wrong_opinions {
        let of_node = changes.entry(wrong.pair.subject.0).or_default();
        of_node.push(number(wrong.start.seconds()));
        if wrong.ending == WrongOpinionEnd::Corrected {
            of_node.push(number(wrong.end.seconds()));
        }
    }
    changes
}

/// How many checks a node was up and down, and how often each of these periods ended.
#[derive(Clone, Copy, Debug, Default)]
struct Periods {
    up: f64,
    falls: f64,
    down: f64,
    rises: f64,
}

impl Periods {
    /// The last period counts although no change ends it. Otherwise long periods would be
    /// underrepresented.
    fn of(changes: &[u64], checks: u64) -> Periods {
        let mut periods = Periods::default();
        let mut from = 0;
        for (index, change) in changes.iter().map(|change| change + 1).chain([checks]).enumerate() {
            let length = (change - from) as f64;
            let ends = f64::from(u8::from(index < changes.len()));
            let Periods { up, falls, down, rises } = &mut periods;
            let (sum, count) = if index % 2 == 0 { (up, falls) } else { (down, rises) };
            (*sum, *count) = (*sum + length, *count + ends);
            from = change;
        }
        periods
    }
}

#[derive(Clone, Copy)]
struct Case {
    /// The probability that a check fails.
    failure: f64,
    fall: u32,
    rise: u32,
    /// The checks until a node is marked down, for both values of `on_success`.
    reset: f64,
    decrement: f64,
    /// How many checks of each node are simulated.
    checks: u64,
}

const COUNTERS: [Case; 6] = [
    Case { failure: 0.5, fall: 3, rise: 3, reset: 14.0, decrement: 12.0, checks: 5_000 },
    Case { failure: 0.2, fall: 2, rise: 3, reset: 30.0, decrement: 30.0, checks: 5_000 },
    Case { failure: 0.1, fall: 3, rise: 2, reset: 1110.0, decrement: 1020.0, checks: 15_000 },
    Case { failure: 0.05, fall: 3, rise: 2, reset: 8420.0, decrement: 8040.0, checks: 15_000 },
    Case { failure: 0.01, fall: 2, rise: 1, reset: 10_100.0, decrement: 10_100.0, checks: 15_000 },
    Case { failure: 0.3, fall: 5, rise: 4, reset: 586.4609, decrement: 285.7202, checks: 15_000 },
];

/// With k = `fall`, r = `rise`, s = 1 − f: checks until down = (1 − fᵏ) / ((1 − f) fᵏ) if a success
/// resets the counter. If it decrements it: the mean hitting time of k by a walk that goes up with
/// probability f, and otherwise down, but not below 0. Checks until up = (1 − sʳ) / ((1 − s) sʳ).
#[test]
#[ignore = "long: run by .ci/all"]
fn checks_until_marked_down_and_up() {
    let mut answers = AnswerTable::new("health-checks");
    for (seed, row) in (3101..).zip(COUNTERS) {
        let Case { failure, fall, rise, reset, decrement, checks } = row;
        for (offset, on_success, until_down) in [(0, "reset", reset), (50, "decrement", decrement)]
        {
            let records =
                Counter { fall, rise, on_success }.simulate(seed + offset, failure, checks, 40);
            let nodes = records.iter().flat_map(changes);
            let nodes: Vec<Periods> =
                nodes.map(|(_, changes)| Periods::of(&changes, checks)).collect();
            answers.case(parameters!(failure, fall, rise, on_success));
            answers.ratio("checks until down", until_down, &nodes, |node| (node.up, node.falls));
            let all = libm::pow(1.0 - failure, f64::from(rise));
            let until_up = (1.0 - all) / (failure * all);
            answers.ratio("checks until up", until_up, &nodes, |node| (node.down, node.rises));
            let share = until_up / (until_down + until_up);
            answers
                .ratio("share of time down", share, &records, |run| (run.wrong_s(), run.pair_s()));
        }
    }
    answers.close();
}

/// Whether a message is lost depends on its link and its time only, so the same checks fail under
/// all counters. A counter with `fall` = `rise` = 1 shows which ones.
#[test]
fn the_status_changes_at_the_expected_checks() {
    const CHECKS: u64 = 20_000;
    for (seed, Case { failure, fall, rise, .. }) in (4201..).zip(COUNTERS) {
        let every_check = Counter { fall: 1, rise: 1, on_success: "reset" };
        let results = changes(&every_check.simulate(seed, failure, CHECKS, 1)[0]);
        for on_success in ["reset", "decrement"] {
            let counter = Counter { fall, rise, on_success };
            let found = changes(&counter.simulate(seed, failure, CHECKS, 1)[0]);
            for (node, flips) in &results {
                assert_eq!(
                    found[node],
                    counter.expected_changes(flips, CHECKS),
                    "{counter:?}, n{node}"
                );
            }
        }
    }
}
