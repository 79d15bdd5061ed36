//! No formula of `hbsim explain` disagrees with the simulation. Where it has none, it says so.

use super::{Generated, for_each_scenario};
use crate::theory::agreeing_claims;

/// Most formulas are for crashes alone.
const ONLY_CRASHES: [&str; 4] = ["faults", "conditions", "clients", "actions"];
const CRASHING: [&str; 3] = ["n1", "random:2", "each"];

#[test]
fn theory_agrees_with_the_simulation() {
    check(0..200);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn theory_agrees_in_many_more_scenarios() {
    check(200..900);
}

fn check(seeds: impl IntoIterator<Item = u64>) {
    let agreeing =
        for_each_scenario(seeds, with_crashes, |generated| agreeing_claims([generated.text()]));
    let total: usize = agreeing.iter().sum();
    assert!(5 * total >= 3 * agreeing.len(), "only {total} claims could be decided");
}

fn with_crashes(seed: u64) -> Generated {
    let nodes = CRASHING[seed as usize % CRASHING.len()];
    let crash =
        format!("{{ kind = 'crash', nodes = '{nodes}', at = {{ between = ['40s', '100s'] }} }}");
    let keys = format!("warmup = '20s'\nreplications = 30\nfaults = [{crash}]");
    Generated::new(seed).changed(&ONLY_CRASHES, &keys).expect("every cluster has two nodes")
}
