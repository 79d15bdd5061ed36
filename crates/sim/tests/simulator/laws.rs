//! Cases with several faults that once went wrong.

mod overlaps;
mod verdicts;

use std::ops::RangeInclusive;

use hbsim_engine::metrics::{Estimates, Metric};
use hbsim_test_support::project;
use hbsim_test_support::runs::{all_runs, read_with};

/// The results of 20 runs of five nodes with these faults, and with changes as for `--set`.
fn five_nodes(faults: &str, changes: &[&str]) -> Estimates {
    let text = format!(
        "duration = '10m'\nreplications = 20\ncluster.nodes = 5
        topology = {{ kind = 'centralized', interval = '1s' }}
        detector = {{ kind = 'timeout', timeout = '5s' }}
        faults = [{faults}]"
    );
    Estimates::of(&all_runs(&read_with(&text, project().into(), changes)))
}

#[track_caller]
fn assert_within(results: &Estimates, metric: Metric, expected: RangeInclusive<f64>) {
    let value = results.value(metric).expect("the metric has a value");
    assert!(expected.contains(&value), "{} is {value}, not in {expected:?}", metric.name());
}
