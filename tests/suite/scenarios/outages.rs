//! Each published outage shows its failure, and its cure prevents that.

use std::assert_matches;
use std::fs;

use hbsim_test_support::project;
use hbsim_test_support::slice::slice;
use hbsim_test_support::snapshots::is_rewriting;

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{hbsim_ok, scratch, utf8};

/// Each outage, and the metric that shows it.
const OUTAGES: [(&str, &str); 8] = [
    ("github-2018", "conflicting_writes_per_run"),
    ("github-2012", "failed_requests_per_run"),
    ("broadcom-2012", "failed_requests_per_run"),
    ("dynamodb-2015", "failed_requests_per_run"),
    ("chef-2014", "failed_requests_per_run"),
    ("stack-overflow-2016", "failed_requests_per_run"),
    ("aws-2025", "failed_requests_per_run"),
    ("doordash-2021", "failed_requests_per_run"),
];
/// A cure makes the harm at least this many times smaller.
const CLEARLY: f64 = 20.0;

#[test]
#[ignore = "long: run by .ci/all"]
fn with_ten_seeds_each_cure_removes_nearly_all_harm() {
    for (name, metric) in OUTAGES {
        for seed in slice(3, 1..=10) {
            let seed = format!("--seed={seed}");
            let output = hbsim_ok(&[
                "sweep",
                name,
                &seed,
                "--replications=2",
                "--format=csv",
                "--all-columns",
            ]);
            let table = CsvTable::parse(&output.stdout);
            let harm = Vec::from_iter(table.rows().map(|row| row.number(metric).expect(metric)));
            assert_matches!(harm[..], [happened, cured] if happened > CLEARLY * cured,
                "{name} {seed}"
            );
        }
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_charts_of_the_guide_are_those_of_its_commands() {
    let folder = scratch("outage-charts");
    for (name, metric) in OUTAGES {
        let file = format!("{name}.svg");
        let drawn = folder.join(&file);
        let stored = project().join("docs/pictures").join(&file);
        hbsim_ok(&["sweep", name, "--show", metric, "--report", utf8(&drawn)]);
        if is_rewriting() {
            fs::copy(&drawn, &stored).expect("it can be written");
        }
        assert!(fs::read(drawn).ok() == fs::read(stored).ok(), "{file} needs SNAPSHOTS=overwrite");
    }
}
