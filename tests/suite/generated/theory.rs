//! No formula of `hbsim explain` disagrees with the simulation. Where it has none, it says so.

use std::ops::Range;

use hbsim_test_support::generated::{Generated, for_each_scenario};
use hbsim_test_support::slice::is_exhaustive;

use crate::theory::agreeing_claims;

/// Most formulas are for crashes alone.
const ONLY_CRASHES: [&str; 4] = ["faults", "conditions", "clients", "actions"];
/// For most values of these keys, `explain` rightly says that it has no formula.
const WITHOUT_FORMULAS: [&str; 3] = ["network", "cluster.capacity", "topology.jitter"];
const CRASHING: [&str; 3] = ["n1", "random:2", "each"];

#[test]
#[ignore = "long: run by .ci/all"]
fn theory_agrees_with_the_simulation() {
    check(0..90);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn theory_agrees_in_many_more_scenarios() {
    check(if is_exhaustive() { 90..900 } else { 90..180 });
}

/// Most formulas do not apply there, and must say so.
#[test]
#[ignore = "long: run by .ci/all"]
fn theory_agrees_in_regions() {
    let generate = |seed| add_crashes(&Generated::in_regions(seed), seed);
    for_each_scenario(0..90, generate, |one| agreeing_claims([one.text()]));
}

/// Many of these scenarios lose packets, so they need only half as many claims as in [`check`].
#[test]
#[ignore = "long: run by .ci/all"]
fn theory_agrees_with_messages_of_other_sizes() {
    let generate = |seed| add_crashes(&Generated::new(seed).with_sizes(), seed);
    let decided = claims_per_scenario(0..90, generate);
    assert!(decided >= 0.3, "only {decided} claims per scenario were decided");
}

/// Refusing is no way to agree. So the formulas must decide more than one claim for each plain
/// scenario, and some for the others.
fn check(seeds: Range<u64>) {
    let plain = claims_per_scenario(seeds.clone(), plain);
    let any = claims_per_scenario(seeds, with_crashes);
    assert!(plain > 1.0 && any >= 0.6, "only {plain} and {any} claims per scenario were decided");
}

/// Fails if a claim disagrees.
fn claims_per_scenario(seeds: Range<u64>, generate: fn(u64) -> Generated) -> f64 {
    let agreeing = for_each_scenario(seeds, generate, |one| agreeing_claims([one.text()]));
    agreeing.iter().sum::<usize>() as f64 / agreeing.len() as f64
}

fn plain(seed: u64) -> Generated {
    let generated = with_crashes(seed);
    // Some settings need their network, such as those for TCP.
    generated.changed(&WITHOUT_FORMULAS, "").unwrap_or(generated)
}

fn with_crashes(seed: u64) -> Generated {
    add_crashes(&Generated::new(seed), seed)
}

fn add_crashes(generated: &Generated, seed: u64) -> Generated {
    let nodes = CRASHING[seed as usize % CRASHING.len()];
    let crash =
        format!("{{ kind = 'crash', nodes = '{nodes}', at = {{ between = ['40s', '100s'] }} }}");
    let keys = format!("warmup = '20s'\nreplications = 30\nfaults = [{crash}]");
    generated.changed(&ONLY_CRASHES, &keys).expect("every cluster has two nodes")
}
