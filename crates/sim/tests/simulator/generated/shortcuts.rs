//! The fast path, shared traffic and the followed sample give the results of the plain engine.

use std::collections::BTreeMap;

use hbsim_base::statistics::Bounds;
use hbsim_engine::control::RunControl;
use hbsim_engine::metrics::{Estimates, Metric};
use hbsim_engine::simulation::RunDetails;
use hbsim_sim::scenario::Scenario;
use hbsim_sim::single_run::run_together;
use hbsim_test_support::generated::{FEW, Generated, MANY, for_each_scenario};
use hbsim_test_support::runs::first_run;
use hbsim_test_support::slice::{is_exhaustive, slice};

use crate::fast_path::compare_both_ways;

/// How many other detectors share the traffic of a scenario.
const OTHER_DETECTORS: u64 = 3;

#[test]
fn exact_shortcuts_change_no_result() {
    compare_exact_shortcuts(FEW);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn exact_shortcuts_change_no_result_in_many_more_scenarios() {
    compare_exact_shortcuts(slice(1000, MANY));
}

#[test]
#[ignore = "long: run by .ci/all"]
fn a_followed_sample_has_the_same_crashes_and_a_true_interval() {
    assert_rarely_too_low(&compare_followed_samples(0..30));
}

#[test]
#[ignore = "long: run by .ci/all"]
fn a_followed_sample_has_a_true_interval_in_many_more_scenarios() {
    let is_too_low = compare_followed_samples(slice(150, 30..4_000));
    assert!(!is_too_low.is_empty());
    if is_exhaustive() {
        assert_rarely_too_low(&is_too_low);
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn a_followed_sample_loses_the_packets_of_whole_tables() {
    let generate = |seed| Generated::new(seed).with_sizes();
    let is_too_low = for_each_scenario(0..100, generate, compare_followed_sample);
    assert_rarely_too_low(&Vec::from_iter(is_too_low.into_iter().flatten()));
}

/// How much the shortcuts had to do.
#[derive(Debug, Default)]
struct Work {
    counted_messages: u64,
    shared_runs: usize,
    wrong_opinions: u64,
}

fn compare_exact_shortcuts(seeds: impl IntoIterator<Item = u64>) {
    let results = for_each_scenario(seeds, Generated::anywhere, |generated| {
        let mut output = compare_both_ways(&generated.scenario, "the fast path");
        // A slow start turns the fast path off, but the rest of the scenario should be tried with
        // it.
        if generated.text().contains("startup") {
            let without = generated.changed(&["cluster.startup"], "").expect("nothing needs it");
            output = compare_both_ways(&without.scenario, "the fast path");
        }
        let counted_messages = output.counted_messages;
        let wrong_opinions = output.outcome.wrong_opinions_total();
        let work = Work {
            counted_messages,
            shared_runs: compare_shared_traffic(generated),
            wrong_opinions,
        };
        (generated.scenario.topology.kind(), work)
    });
    let mut totals: BTreeMap<&str, Work> = BTreeMap::new();
    for (topology, work) in results {
        let total = totals.entry(topology).or_default();
        total.counted_messages += work.counted_messages;
        total.shared_runs += work.shared_runs;
        total.wrong_opinions += work.wrong_opinions;
    }
    // A comparison shows nothing if the shortcut was not taken.
    for (topology, total) in &totals {
        let has_fast_path = !["gossip", "swim", "lease"].contains(topology);
        let can_share = !["swim", "hierarchical", "leader", "lease"].contains(topology);
        assert_eq!(
            (total.counted_messages > 0, total.shared_runs > 0),
            (has_fast_path, can_share),
            "{totals:#?}"
        );
        assert!(total.wrong_opinions > 0, "{totals:#?}");
    }
}

/// Returns how many other detectors could share the run.
fn compare_shared_traffic(generated: &Generated) -> usize {
    let mut others: Vec<Generated> =
        (0..OTHER_DETECTORS).filter_map(|number| generated.with_other_detector(number)).collect();
    others.retain(|other| generated.scenario.shares_traffic_with(&other.scenario));
    let all: Vec<&Generated> = [generated].into_iter().chain(&others).collect();
    let scenarios: Vec<&Scenario> = all.iter().map(|one| &one.scenario).collect();
    let shared =
        run_together(&scenarios, None, RunDetails::WRONG_OPINIONS, 0, &RunControl::default())
            .expect("nothing stops it");
    // Without a list of wrong opinions, gossip counts those of a whole message at once.
    let counted = run_together(&scenarios, None, RunDetails::NONE, 0, &RunControl::default())
        .expect("nothing stops it");
    for ((one, shared), counted) in all.iter().zip(shared).zip(counted) {
        let mut alone = first_run(&one.scenario);
        assert_eq!(
            format!("{shared:?}"),
            format!("{alone:?}"),
            "shared traffic changes\n{}",
            one.text()
        );
        alone.drop_details();
        assert_eq!(format!("{counted:?}"), format!("{alone:?}"), "details change\n{}", one.text());
    }
    others.len()
}

fn compare_followed_samples(seeds: impl IntoIterator<Item = u64>) -> Vec<bool> {
    for_each_scenario(seeds, Generated::new, compare_followed_sample)
        .into_iter()
        .flatten()
        .collect()
}

/// An interval of 95 % may be too low now and then, but never by much.
fn assert_rarely_too_low(is_too_low: &[bool]) {
    const MAX_SHARE_TOO_LOW: f64 = 0.05;
    let too_low = is_too_low.iter().filter(|is_too_low| **is_too_low).count();
    assert!(!is_too_low.is_empty(), "no scenario can follow a sample");
    assert!(
        too_low as f64 <= MAX_SHARE_TOO_LOW * is_too_low.len() as f64,
        "{too_low} of {}",
        is_too_low.len()
    );
}

/// Returns whether the upper limit of the false positives is too low; `None` if the scenario cannot
/// follow a sample.
fn compare_followed_sample(generated: &Generated) -> Option<bool> {
    /// A sample has about 32 nodes, so that each stands for two or three here.
    const NODES: u32 = 80;
    const MAX_FACTOR: f64 = 3.0;
    // Opinions about the other nodes are missing, so nothing may depend on them.
    let removed = ["cluster", "topology.avoid", "verdict.limit", "clients", "actions"];
    let [sample, all] = ["sample", "all"].map(|follow| {
        let larger = generated
            .changed(&removed, &format!("cluster.nodes = {NODES}\ntopology.follow = '{follow}'"))?;
        Some(first_run(&larger.scenario))
    });
    let sample = sample?;
    let all = all?;
    assert_eq!(format!("{:?}", sample.outcome.crashes), format!("{:?}", all.outcome.crashes));
    let upper_limit = Bounds::from(Estimates::of(&[sample]).get(Metric::FalsePositives)).high;
    let counted = all.outcome.false_positives as f64;
    assert!(
        counted <= MAX_FACTOR * upper_limit,
        "{counted} false positives, but at most {upper_limit} in the sample"
    );
    Some(counted > upper_limit)
}
