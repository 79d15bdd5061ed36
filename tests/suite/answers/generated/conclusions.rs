//! Two laws of common sense about what an answer concludes from its counts. The simulator's tests
//! have the three laws about the counts themselves.

use std::assert_matches;
use std::ops::Range;

use hbsim_sim::results::Cause;
use hbsim_test_support::generated::{Generated, for_each_scenario};
use hbsim_test_support::slice::slice;

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::hbsim_with_input;

/// Each is present in nearly every silence, but hardly ever costs a heartbeat.
const TINY_FAULTS: [&str; 4] = [
    "kind = 'pause', nodes = 'everybody', mtbf = '1s', for = '10ms'",
    "kind = 'partition', isolate = 'each', mtbf = '2s', for = '2ms'",
    "kind = 'degrade', nodes = 'all', loss = 0.002, at = '0s'",
    "kind = 'slow', nodes = 'everybody', added_delay = '10us', at = '0s'",
];
/// Even a tiny fault can tip a run over. It is only innocent if these stay about the same.
const COUNTS: [&str; 9] = [
    "false_positives",
    "wrong_opinions_per_run",
    "detected",
    "undetected",
    "undetected_downtime_s_per_run",
    "stuck_down_per_run",
    "repeated_restarts_per_run",
    "collapsed_runs",
    "conflicting_writes_per_run",
];
const ABOUT_THE_SAME: f64 = 0.05;
/// With a smaller share, or with fewer false positives, the main cause is nearly tied.
const CLEAR_SHARE: f64 = 2.0 / 3.0;
const FEWEST_FOR_CAUSE: f64 = 10.0;
/// The longest of some random waits easily differs by a third.
const ABOUT_ONE_INTERVAL: Range<f64> = 0.75..1.33;

#[test]
fn the_innocent_are_not_blamed() {
    check_innocence(0..10);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_innocent_are_not_blamed_in_many_more_scenarios() {
    check_innocence(slice(300, 10..3000));
}

/// Law 4: a fault that is far too small to change the counts changes neither the main cause nor the
/// finding.
fn check_innocence(seeds: impl IntoIterator<Item = u64>) {
    let innocent_faults = for_each_scenario(seeds, Generated::anywhere, |generated| {
        let with = |fault| {
            results(
                &generated.changed(&[], &format!("replications = 5\nfaults = [{{ {fault} }}]"))?,
            )
        };
        let Some(plain) = with("kind = 'none'") else { return 0 };
        let mut innocent = 0;
        for fault in TINY_FAULTS {
            let Some(changed) = with(fault) else { continue };
            let stays = |name| {
                (count(&changed, name) - count(&plain, name)).abs()
                    <= ABOUT_THE_SAME * count(&plain, name)
            };
            if !COUNTS.into_iter().all(stays) {
                continue;
            }

            innocent += 1;
            let [old, new] = [&plain, &changed].map(|table| table.column("finding"));
            let is_about_overload = old == ["overload"] || new == ["overload"];
            if !(is_about_overload && is_overload_nearly_tied(&plain, generated)) {
                assert_eq!(new, old, "{fault}");
            }
            let (cause, cases) = main_cause(&plain);
            if cases >= FEWEST_FOR_CAUSE.max(CLEAR_SHARE * count(&plain, "false_positives")) {
                assert_eq!(main_cause(&changed).0, cause, "{fault}");
            }
        }
        innocent
    });
    assert!(innocent_faults.iter().sum::<usize>() >= innocent_faults.len());
}

/// The finding `overload` needs half of the false positives, and a wait of one interval. Close to
/// these limits, other random numbers decide.
fn is_overload_nearly_tied(table: &CsvTable, generated: &Generated) -> bool {
    let share = count(table, "false_positives_overload") / count(table, "false_positives");
    let interval = generated.scenario.heartbeat_timing().interval.seconds();
    let wait = count(table, "queue_wait_s_max") / interval;
    (1.0 - CLEAR_SHARE..CLEAR_SHARE).contains(&share) || ABOUT_ONE_INTERVAL.contains(&wait)
}

#[test]
fn a_figure_per_day_is_a_count_divided_by_the_measured_time() {
    check_figures_per_day(0..30);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn a_figure_per_day_is_a_count_divided_by_the_measured_time_in_many_more_scenarios() {
    check_figures_per_day(slice(300, 30..3000));
}

/// Law 5: no fault, detector or topology leaves the figure without a value or an interval.
fn check_figures_per_day(seeds: impl IntoIterator<Item = u64>) {
    /// The CSV has nine digits.
    const ROUNDING: f64 = 1e-7;

    let counts = for_each_scenario(seeds, Generated::anywhere, |generated| {
        let Some(table) = results(generated) else { return 0.0 };
        let number = |name| table.first().number(name).expect(name);
        let measured = generated.scenario.duration - generated.scenario.warmup;
        let days = number("replications") * measured.seconds() / 86_400.0;

        let count = number("false_positives");
        let per_day = number("false_positives_per_day");
        assert!((per_day * days - count).abs() <= ROUNDING * count, "{per_day} in {days} days");
        assert!(number("false_positives_per_day_low") <= per_day);
        assert!(per_day < number("false_positives_per_day_high"));
        count
    });
    assert!(counts.contains(&0.0) && counts.iter().any(|count| *count > 0.0));
}

/// `None` if the scenario is refused, for example because its messages are too large.
fn results(generated: &Generated) -> Option<CsvTable> {
    let output =
        hbsim_with_input(&generated.text(), &["run", "-", "--format", "csv", "--all-columns"]);
    assert_matches!(output.code, Some(0..=2), "{}", output.stderr);
    (output.code != Some(2)).then(|| CsvTable::parse(&output.stdout))
}

/// What cannot happen has no column.
fn count(table: &CsvTable, name: &str) -> f64 {
    if table.columns.iter().any(|column| column == name) { table.sum(name) } else { 0.0 }
}

fn main_cause(table: &CsvTable) -> (Cause, f64) {
    let counts = Cause::ALL.map(|cause| {
        (cause, count(table, &format!("false_positives_{}", cause.name().replace('-', "_"))))
    });
    counts.into_iter().max_by(|one, other| one.1.total_cmp(&other.1)).expect("there are causes")
}
