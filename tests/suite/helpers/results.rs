//! Simulates a scenario for its numbers.

use hbsim::{ScenarioInput, Session, Summary};

use super::csv_table::CsvTable;
use super::program::hbsim_ok;

/// A metric of one run.
pub(crate) fn metric(name: &str, scenario: &str) -> f64 {
    let command = format!("run {scenario} --replications 1 --format csv --all-columns");
    let csv = hbsim_ok(&Vec::from_iter(command.split_whitespace())).stdout;
    CsvTable::parse(&csv).first().number(name).expect(name)
}

/// Simulates a scenario after changes such as `seed=2`.
pub(crate) fn summary_with(mut scenario: ScenarioInput, changes: &[impl AsRef<str>]) -> Summary {
    for change in changes {
        let (key, value) = change.as_ref().split_once('=').expect("a key and a value");
        scenario = scenario.set(key, value);
    }
    Session::new().simulate(&scenario).expect("it is small")
}
