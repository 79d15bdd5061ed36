//! The rate of fault sampling agrees with what plain runs count.

use hbsim::Metric;
use hbsim::internals::{Bounds, Estimates, RunControl, Scenario, run_alone, sample_rate};

use super::{Generated, are_rare, for_each_scenario};
use crate::slice::{is_exhaustive, slice};

/// With this many false positives, a count can judge an estimate.
const ENOUGH_TO_JUDGE: f64 = 200.0;
/// Plain runs stop with this many, because false positives come in bursts.
const PLENTY: u64 = 2000;
/// Their interval only allows for bursts from ten runs on.
const MIN_RUNS: u32 = 20;
/// No upper limit may be too low by this factor, and an estimate should be right within the next
/// one.
const FAR_TOO_LOW: f64 = 3.0;
const CLOSE: f64 = 2.0;

#[test]
#[ignore = "long: run by .ci/all"]
fn sampled_rates_agree_with_plain_runs() {
    assert_most_agree(&compare_rates(0..12, 1e6));
}

#[test]
#[ignore = "long: run by .ci/all"]
fn sampled_rates_agree_with_longer_runs_in_many_more_scenarios() {
    let comparisons = compare_rates(slice(20, 12..312), 2e6);
    if is_exhaustive() {
        assert_most_agree(&comparisons);
        assert!(comparisons.iter().filter(|one| one.can_judge()).count() >= 100);
    }
}

/// The first cluster ends in restart loops. In the second, false positives build up over minutes.
#[test]
#[ignore = "long: run by .ci/all"]
fn runs_for_coincidences_are_neither_too_long_nor_too_short() {
    compare_rates([225, 275], 2e6);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn sampled_rates_agree_with_messages_of_other_sizes() {
    let generate = |seed| Generated::for_long_term(seed).with_sizes();
    assert_most_agree(&for_each_scenario(0..12, generate, |generated| compare(generated, 1e6)));
}

/// The false positives per second of one scenario.
#[derive(Debug)]
struct Comparison {
    seed: u64,
    sampled: Bounds,
    counted: Bounds,
    count: f64,
}

impl Comparison {
    fn can_judge(&self) -> bool {
        self.count >= ENOUGH_TO_JUDGE
    }

    fn is_too_low(&self) -> bool {
        self.counted.low > self.sampled.high
    }

    fn is_far_off(&self) -> bool {
        !(1.0 / CLOSE..=CLOSE).contains(&(self.sampled.value / self.counted.value))
    }
}

/// The plain runs of a scenario send up to about this many messages.
fn compare_rates(seeds: impl IntoIterator<Item = u64>, messages: f64) -> Vec<Comparison> {
    for_each_scenario(seeds, Generated::for_long_term, |generated| compare(generated, messages))
}

fn assert_most_agree(comparisons: &[Comparison]) {
    let all: Vec<&Comparison> = comparisons.iter().collect();
    let with_false_positives: Vec<&Comparison> =
        comparisons.iter().filter(|one| one.count > 0.0).collect();
    let judged: Vec<&Comparison> = comparisons.iter().filter(|one| one.can_judge()).collect();
    let verdicts = [
        is_rare("no rate", &all, 0.05, |one| one.sampled.high.is_infinite()),
        is_rare(
            "an upper limit below the count",
            &with_false_positives,
            0.05,
            Comparison::is_too_low,
        ),
        is_rare("an estimate far from the count", &judged, 0.1, Comparison::is_far_off),
    ];
    assert_eq!(verdicts, [true; 3]);
}

fn is_rare(
    what: &str,
    among: &[&Comparison],
    max_share: f64,
    is_bad: fn(&Comparison) -> bool,
) -> bool {
    let describe = |one: &&Comparison| {
        (one.seed, format!("sampled {:?}, counted {:?}", one.sampled, one.counted))
    };
    let bad: Vec<_> = among.iter().filter(|one| is_bad(one)).map(describe).collect();
    are_rare(what, &bad, among.len(), max_share)
}

fn compare(generated: &Generated, messages: f64) -> Comparison {
    let (scenario, control) = (&generated.scenario, RunControl::default());
    let rate = sample_rate(scenario, &control).expect("nothing stops it");
    let sampled =
        Bounds { high: rate.per_s.high + beyond_reach(rate.no_coincidence_in_s), ..rate.per_s };
    let Count { count, per_s: counted } =
        count_false_positives(&generated.for_plain_runs().scenario, messages);
    assert!(
        counted.low <= FAR_TOO_LOW * sampled.high,
        "sampled {sampled:?}, but counted {counted:?}"
    );
    Comparison { seed: generated.seed(), sampled, counted, count }
}

/// The false positives of plain runs.
pub(super) struct Count {
    count: f64,
    pub per_s: Bounds,
}

/// Simulates until there are plenty, or about this many messages were sent.
pub(super) fn count_false_positives(scenario: &Scenario, messages: f64) -> Count {
    let (mut runs, mut sent, mut false_positives) = (Vec::new(), 0, 0);
    for number in 0.. {
        if number >= MIN_RUNS && (false_positives >= PLENTY || sent as f64 >= messages) {
            break;
        }
        let mut run =
            run_alone(scenario, number, &RunControl::default()).expect("nothing stops it");
        // A cluster that has switched itself off still takes some time.
        sent += run.sent().max(run.counted_s as u64);
        false_positives += run.outcome.false_positives;
        run.drop_details();
        runs.push(run);
    }
    let count = Bounds::from(Estimates::of(&runs).get(Metric::FalsePositives));
    Count {
        count: count.value,
        per_s: count.times(1.0 / runs.iter().map(|run| run.counted_s).sum::<f64>()),
    }
}

/// The rate that coincidences can have if so many seconds had none. A sampled rate says that it
/// does not include them.
pub(super) fn beyond_reach(seconds: Option<f64>) -> f64 {
    /// The upper limit of a count of zero.
    const UNSEEN: f64 = 3.0;
    seconds.map_or(0.0, |seconds| UNSEEN / seconds)
}
