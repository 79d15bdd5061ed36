//! Requests that wait, and probes that wait behind them. All answers are derived by hand.
//!
//! In `cascade`, three nodes get 90 requests/s each and can serve 100. Without one of them, the
//! others get 135. So their wait grows by 0.35 s each second, and exceeds the timeout of 1 s after
//! 2.86 s.

use hbsim_test_support::runs::compare;

use crate::helpers::program::{hbsim_ok, json_of, shows};

const SHALLOW: &str = "cluster.heartbeats_by=process";
const LONG_TIMEOUT: &str = "topology.probe_timeout=10s";
const LIMIT: &str = "verdict.limit.rate=1/h";
/// It is marked down 5 s later.
const CRASH: &str = "faults=[{kind='crash',nodes='n0',at='1m',connections='refused'}]";
const TOO_LONG_S: f64 = 1.0 / 0.35;

#[test]
fn one_pause_takes_down_a_healthy_cluster_unless_it_has_one_of_the_cures() {
    const RECOVERS: &[(&str, f64)] =
        &[("collapsed_runs", 1.0), ("unrecovered_runs", 0.0), ("false_positives", 1.0)];
    const COLLAPSES: &[(&str, f64)] =
        &[("collapse_start_s_mean", 60.0 + 6.0 + TOO_LONG_S + 1.0), ("unrecovered_runs", 1.0)];
    const RUNS: f64 = 40.0;
    for (change, known) in [
        ("cluster.nodes=3", COLLAPSES),
        (LONG_TIMEOUT, &[("collapsed_runs", 0.0), ("false_positives", 0.0)]),
        ("cluster.nodes=4", &[("collapsed_runs", 0.0), ("false_positives", 1.0)]),
        (SHALLOW, RECOVERS),
        (LIMIT, RECOVERS),
    ] {
        let rows = json_of("", &format!("run cascade --replications {RUNS} --set {change}"));
        for (column, known) in known {
            let value = rows[0][column].as_f64().expect(column);
            let found = if column.ends_with("_mean") { value } else { value / RUNS };
            assert!((found - known).abs() <= 0.02 * known, "{change}: {column} is {found}");
        }
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn a_short_backlog_loses_only_the_excess_and_a_long_one_loses_everything() {
    const OVERLOAD: &str = "failed_requests_overload_per_run";
    compare(&[
        (
            "cascade",
            &[CRASH, SHALLOW],
            &[(OVERLOAD, 270.0 * (235.0 - TOO_LONG_S)), ("failed_requests_crash_per_run", 450.0)],
        ),
        // A wait of 0.5 s is in time for clients and for probes.
        (
            "cascade",
            &[CRASH, "clients.backlog=50"],
            &[
                (OVERLOAD, 70.0 * 235.0 - 2.0 * 50.0),
                ("collapsed_runs", 0.0),
                ("false_positives", 0.0),
            ],
        ),
    ]);
}

/// Five nodes get 54 requests/s each. Four can serve all 270, but not 540.
#[test]
#[ignore = "long: run by .ci/all"]
fn retries_add_load() {
    const FIVE: &str = "cluster.nodes=5";
    const ALL_PAUSED: &str = "faults=[{kind='pause',nodes='all',at='1m',for='3s'}]";
    const RETRY: &str = "clients.retries=1";
    compare(&[
        // The requests of the crashed node go to the others before it is marked down.
        (
            "cascade",
            &[CRASH, SHALLOW, RETRY],
            &[("collapse_start_s_mean", 60.0 + TOO_LONG_S + 2.0)],
        ),
        (
            "cascade",
            &[CRASH, FIVE, RETRY],
            &[("failed_requests_per_run", 0.0), ("retried_requests_per_run", 54.0 * 5.0)],
        ),
        // Requests fail from the pause on, until the backlog of 162 has shrunk to 100: 1.35 s after
        // the pause.
        (
            "cascade",
            &[ALL_PAUSED, FIVE, SHALLOW],
            &[("unrecovered_runs", 0.0), ("failed_requests_per_run", 270.0 * (3.0 + 62.0 / 46.0))],
        ),
        ("cascade", &[ALL_PAUSED, FIVE, SHALLOW, RETRY], &[("unrecovered_runs", 1.0)]),
    ]);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn a_sweep_simulates_the_overload() {
    let text = hbsim_ok(&["sweep", "cascade", "--sweep", "nodes=3,4"]).stdout;
    assert!(!shows(&text.replace('\n', " "), "Overload by heartbeats is not simulated"), "{text}");
}
