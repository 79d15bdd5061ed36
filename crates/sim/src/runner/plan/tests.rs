//! Tests which cells form a group and which shard executes a unit.

use std::collections::BTreeMap;

use hbsim_base::config::{Assignment, Document};

use super::{Plan, WorkUnit};
use crate::single_run::MAX_TOGETHER;
use crate::sweep::Sweep;

const SMALL: &str = "duration = \"1m\"\ncluster = { nodes = 5 }\n\
    topology = { kind = \"centralized\" }\n\
    detector = { kind = \"timeout\", timeout = \"3s\" }\n";

fn plan(topology: &str, sweeps: &[&str]) -> Result<Plan, String> {
    let mut document = Document::parse("small", SMALL).expect("it is TOML");
    document.set(&format!("topology={topology}")).expect("it can be set");
    let sweeps: Vec<_> =
        sweeps.iter().map(|axis| Assignment::parse("--sweep", axis).expect("an axis")).collect();
    let sweep = Sweep::extract(&mut document, &sweeps, &[])?;
    Ok(Plan::of_sweep(document, sweep)?)
}

/// The cells of each group.
fn groups(topology: &str, sweeps: &[&str]) -> Vec<Vec<u32>> {
    let plan = plan(topology, sweeps).expect("all cells are valid");
    (0..plan.groups()).map(|group| plan.cells_in_group(group).to_vec()).collect()
}

const ONE_MONITOR: &str = "{ kind = \"centralized\" }";
/// Monitors send each other their votes, so the traffic depends on the detector.
const QUORUM: &str = "{ kind = \"centralized\", monitors = 3, quorum = 2 }";

#[test]
fn cells_that_differ_only_in_detection_form_a_group() {
    let detectors = "detector.timeout=2s,3s";
    let traffics = "topology.interval=500ms,1s";
    for (topology, sweeps, expected) in [
        (ONE_MONITOR, &[detectors][..], vec![vec![0, 1]]),
        (ONE_MONITOR, &[traffics], vec![vec![0], vec![1]]),
        (ONE_MONITOR, &[traffics, detectors], vec![vec![0, 1], vec![2, 3]]),
        // The slow axis changes detection: the cells of a group are not adjacent.
        (ONE_MONITOR, &[detectors, traffics], vec![vec![0, 2], vec![1, 3]]),
        (ONE_MONITOR, &["verdict.confirm_after=0s,1s", detectors], vec![vec![0, 1, 2, 3]]),
        (ONE_MONITOR, &["seed=1,2", detectors], vec![vec![0, 1], vec![2, 3]]),
        (ONE_MONITOR, &["replications=3,4", detectors], vec![vec![0, 1], vec![2, 3]]),
        (QUORUM, &[detectors], vec![vec![0], vec![1]]),
    ] {
        assert_eq!(groups(topology, sweeps), expected, "{topology} {sweeps:?}");
    }
}

#[test]
fn large_groups_are_split() {
    let sizes: Vec<usize> =
        groups(ONE_MONITOR, &["detector.timeout=1s..150s step 1s"]).iter().map(Vec::len).collect();
    assert_eq!(sizes, [MAX_TOGETHER, MAX_TOGETHER, 150 - 2 * MAX_TOGETHER]);
}

#[test]
fn the_first_error_is_reported() {
    // From the 201st cell on, the loss is above 1.
    let axis = "network.loss=0.005..2 step 0.005";
    let error = plan(ONE_MONITOR, &[axis]).err().expect("many cells are wrong");
    assert!(
        error.contains("expected a number from 0 to 1")
            && error.contains("in the cell network.loss = 1.005"),
        "{error}"
    );
}

#[test]
fn shards_split_the_work_without_overlap() {
    let plan = plan(ONE_MONITOR, &["topology.interval=100ms..1s log 7", "replications=10"]);
    let plan = plan.expect("all cells are valid");
    for count in [1, 3, 16] {
        let mut work: BTreeMap<u32, Vec<WorkUnit>> = BTreeMap::new();
        for unit in plan.units() {
            let shard = plan.shard_of(unit, count);
            assert!((1..=count).contains(&shard.number) && shard.count == count);
            work.entry(shard.number).or_default().push(unit);
        }
        assert_eq!(work.values().map(Vec::len).sum::<usize>(), 70);
        let sizes = work.values().map(Vec::len);
        assert!(
            work.len() == count as usize && sizes.clone().max() <= sizes.min().map(|min| min + 1)
        );
    }
}
