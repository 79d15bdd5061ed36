//! Two laws of common sense about what an answer concludes from its counts. The simulator's tests
//! have the three laws about the counts themselves.

use std::ops::Range;

use hbsim_sim::results::Cause;
use hbsim_test_support::generated::{Generated, for_each_scenario};
use hbsim_test_support::slice::slice;

use crate::csv_table::CsvTable;
use crate::program::hbsim_with_input;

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
    "wrong_opinions",
    "detected",
    "undetected",
    "undetected_downtime_s",
    "stuck_down",
    "repeated_restarts",
    "collapsed_runs",
    "conflicting_writes",
];
const ABOUT_THE_SAME: f64 = 0.05;
/// With a smaller share, or with fewer false positives, the main cause is nearly tied.
const CLEAR_SHARE: f64 = 2.0 / 3.0;
const FEWEST_FOR_CAUSE: f64 = 10.0;
/// The longest of some random waits easily differs by a third.
const ABOUT_ONE_INTERVAL: Range<f64> = 0.75..1.33;

/// The program gives a rate if each of its errors is below 5 %, and a run can have two.
const RATE_FACTOR: f64 = 1.1;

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

/// Law 5: the rate per day does not depend on the length of the run.
#[test]
#[ignore = "long: run by .ci/all"]
fn a_rate_is_a_rate() {
    let had_rate = for_each_scenario(slice(300, 0..3000), Generated::anywhere, |generated| {
        // Most scenarios have no rate because of a disturbance at fixed times.
        let calmer = generated.without_faults(is_planned_disturbance);
        let has_rate = compare_rates(generated, "with all faults");
        let has_calmer_rate = calmer.table != generated.table
            && compare_rates(&calmer, "without its planned disturbances");
        has_rate || has_calmer_rate
    });
    assert!(10 * had_rate.iter().filter(|had| **had).count() >= had_rate.len());
}

fn is_planned_disturbance(fault: &toml::Value) -> bool {
    let stops_nodes = matches!(fault["kind"].as_str(), Some("crash" | "hang" | "leave" | "join"));
    !stops_nodes && fault.get("mtbf").is_none()
}

/// Asserts that short and long runs agree. Returns whether both have a rate.
fn compare_rates(generated: &Generated, variant: &str) -> bool {
    let limits = |settings| {
        let table = results(&generated.changed(&["clients"], settings)?)?;
        let limit = |end| table.first().number(&format!("false_positives_per_node_day_{end}"));
        Some(limit("low")?..limit("high")?)
    };
    let many = limits("duration = '5m'\nreplications = 20");
    // So few runs cannot show a trend, so the settings must reveal it.
    let few = limits("duration = '5m'\nreplications = 3");
    if many.is_none() && few.is_none() {
        return false;
    }
    let Some(long) = limits("duration = '30m'\nreplications = 10") else { return false };
    for (runs, short) in [("many", &many), ("few", &few)] {
        let Some(short) = short else { continue };
        assert!(
            short.start <= RATE_FACTOR * long.end && long.start <= RATE_FACTOR * short.end,
            "seed {} {variant}: {short:?} in {runs} short runs, {long:?} in long ones",
            generated.seed()
        );
    }
    many.is_some()
}

/// `None` if the scenario is refused, for example because its messages are too large.
fn results(generated: &Generated) -> Option<CsvTable> {
    let output =
        hbsim_with_input(&generated.text(), &["run", "-", "--format", "csv", "--all-columns"]);
    assert!(matches!(output.code, Some(0..=2)), "{}", output.stderr);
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
