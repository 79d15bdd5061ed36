//! The 95 % confidence interval of the false positives contains the truth, also if one fault evicts many nodes.
//!
//! The truth is the mean of very many runs. These runs are then cut into small experiments.

use hbsim_base::statistics::{Bounds, Interval};
use hbsim_base::units::Span;
use hbsim_engine::control::RunControl;
use hbsim_engine::metrics::{Estimates, Metric, RunRecord};
use hbsim_engine::simulation::RunDetails;
use hbsim_sim::scenario::Scenario;
use hbsim_sim::single_run::run_together;
use hbsim_test_support::runs::{all_runs, first_runs, read};

/// A share of 95 % is below this in one of a hundred tests with 500 experiments.
const LOWEST_COVERAGE: f64 = 0.92;
const EXPERIMENTS: usize = 500;
const RUNS_IN_EXPERIMENT: [usize; 5] = [1, 3, 9, 10, 30];
/// Fewer runs are too few for an amount whose size varies as much as that of downtime.
const RUNS_FOR_DOWNTIME: usize = 10;

const CENTRAL: &str = "topology = { kind = 'centralized', interval = '5s' }";
const HIERARCHY: &str = "topology = { kind = 'hierarchical', interval = '5s', groups = 4 }";
const SILENT_REGIONS_ARE_DEAD: &str =
    "topology = { kind = 'hierarchical', interval = '5s', groups = 4, silent_region = 'dead' }";

fn pauses_of(nodes: &str) -> String {
    format!(
        "faults = [{{ kind = 'pause', nodes = '{nodes}', mtbf = '1m', \
         for = {{ kind = 'log-normal', median = '1s', p99 = '12s' }} }}]"
    )
}

fn simulate(settings: &Scenario) -> Result<Estimates, hbsim_sim::Error> {
    hbsim_sim::Scenario::from_toml(&settings.to_resolved_toml()?)?.run()
}

fn scenario(topology: &str, world: &str) -> Scenario {
    let text = format!(
        "duration = '5m'\ncluster.nodes = 20\n{topology}
        detector = {{ kind = 'timeout', timeout = '12s' }}\n{world}"
    );
    Scenario::from_toml(&text).expect("it is valid")
}

/// The share of the intervals that contain the truth, with so many runs in each experiment.
fn coverage(records: &[RunRecord], metric: Metric, runs: usize) -> f64 {
    let value = Estimates::of(records).value(metric).expect("it has this metric");
    let experiments = records.len() as f64 / runs as f64;
    let truth = if metric.is_total() { value / experiments } else { value };

    if truth == 0.0 {
        // An observer that resumes can withdraw its verdicts at once, so there is no downtime.
        return 1.0;
    }

    let mut intervals = Vec::new();
    for experiment in records.chunks(runs).take(EXPERIMENTS) {
        intervals.extend(Estimates::of(experiment).get(metric).and_then(|one| one.interval));
    }
    assert!(2 * intervals.len() > EXPERIMENTS, "{metric:?} seldom has an interval");
    let hits = intervals.iter().filter(|one| (one.low..=one.high).contains(&truth));
    hits.count() as f64 / intervals.len() as f64
}

#[test]
#[ignore = "long: run by .ci/all"]
#[expect(clippy::print_stdout, reason = "the figures for the documents")]
fn intervals_contain_the_truth_whether_false_positives_come_singly_or_in_bursts() {
    let partitions = "faults = [{ kind = 'partition', isolate = 'n0..n9', mtbf = '3m', \
        for = { kind = 'exponential', mean = '20s' } }]";
    let bad_switch =
        "faults = [{ kind = 'degrade', nodes = 'all', loss = 0.5, mtbf = '20m', for = '30s' }]";
    let lost_coordinators =
        "faults = [{ kind = 'crash', nodes = 'coordinators', mtbf = '1h', for = '1m' }]";
    // Most experiments must have some downtime, or there would be no intervals of it to check.
    let pauses_of_global = pauses_of("g0").replace("'1m'", "'20s'");
    let spikes = "faults = [{ kind = 'degrade', nodes = 'm0', added_latency = '600ms', \
        mtbf = '20s', for = { kind = 'log-normal', median = '1s', p99 = '12s' } }]";
    let mut failures = Vec::new();
    for (source, topology, world) in [
        ("packet loss", CENTRAL, "network.loss = 0.05"),
        ("bursts of loss", CENTRAL, "network.bursts = { mean_good = '35m', mean_bad = '14s' }"),
        ("a lossy switch", CENTRAL, bad_switch),
        ("pauses of nodes", CENTRAL, &pauses_of("each")),
        ("pauses of nodes and monitor", CENTRAL, &pauses_of("everybody")),
        ("pauses of the monitor", CENTRAL, &pauses_of("m0")),
        ("pauses of coordinators", HIERARCHY, &pauses_of("coordinators")),
        ("crashes of coordinators", SILENT_REGIONS_ARE_DEAD, lost_coordinators),
        (
            "the monitor with a probation",
            CENTRAL,
            &format!("verdict.probation = '10s'\n{}", pauses_of("m0")),
        ),
        ("random partitions", CENTRAL, partitions),
        ("pauses of the global monitor", SILENT_REGIONS_ARE_DEAD, &pauses_of_global),
        ("latency spikes of a prober", "topology = { kind = 'pull', interval = '5s' }", spikes),
    ] {
        let scenario = scenario(topology, world);
        let mut records = Vec::new();
        for run in 0..EXPERIMENTS * RUNS_IN_EXPERIMENT[RUNS_IN_EXPERIMENT.len() - 1] {
            let control = RunControl::default();
            let record = run_together(&[&scenario], None, RunDetails::NONE, run as u32, &control);
            records.extend(record.expect("nothing stops it"));
        }

        let of_counts =
            RUNS_IN_EXPERIMENT.map(|runs| coverage(&records, Metric::FalsePositivesPerRun, runs));
        let of_downtime = coverage(&records, Metric::FalseDowntime, RUNS_FOR_DOWNTIME);
        println!("{source}: {of_counts:.3?}; false downtime {of_downtime:.3}");
        if of_counts.iter().chain([&of_downtime]).any(|share| *share < LOWEST_COVERAGE) {
            failures.push(source);
        }
    }
    assert!(failures.is_empty(), "{failures:?}");
}

#[test]
fn only_a_random_fault_that_is_long_enough_raises_the_upper_limit_of_zero() {
    /// The upper limit per run if ten runs show none of the events that come singly.
    const SINGLY: f64 = 0.3;
    let limit = |timing: &str| {
        let pause = format!("faults = [{{ kind = 'pause', nodes = 'm0', {timing} }}]");
        let scenario = Scenario { replications: 10, ..scenario(CENTRAL, &pause) };
        let estimate = simulate(&scenario).expect("it runs").get(Metric::FalsePositivesPerRun);
        let Interval { low, high } = estimate.and_then(|one| one.interval).expect("it has one");
        assert_eq!(low, 0.0, "{timing}");
        high
    };

    // It is too short to evict anybody.
    assert!(limit("mtbf = '1m', for = '6s'") <= SINGLY);
    // It evicts all 20 nodes, in one of 288 runs.
    let rare = limit("mtbf = '1d', for = '20s'");
    assert!((rare - SINGLY - 20.0 / 288.0).abs() < 0.001, "{rare}");
}

/// Three reports in a row are lost in one of twelve runs, so most experiments count nothing.
#[test]
fn the_upper_limit_allows_for_a_region_that_packet_loss_silences() {
    let text = "duration = '5m'\ncluster.nodes = 20\nnetwork.loss = 0.07
        topology = { kind = 'hierarchical', interval = '2s', groups = 2, silent_region = 'dead' }
        detector = { kind = 'timeout', timeout = '30s' }";
    let records = first_runs(&read(text), 10 * EXPERIMENTS as u32);
    assert!(coverage(&records, Metric::FalsePositivesPerRun, 10) >= LOWEST_COVERAGE);
}

#[test]
fn the_detection_time_allows_for_a_restart_of_the_monitor_that_no_crash_has_met() {
    let faults = "faults = [
        { kind = 'crash', nodes = 'random:3', at = { between = ['30s', '2m'] } },
        { kind = 'crash', nodes = 'm0', mtbf = '15m', for = '1m' }]";
    let records =
        all_runs(&Scenario { replications: 10 * EXPERIMENTS as u32, ..scenario(CENTRAL, faults) });
    for metric in [Metric::DetectedMean, Metric::DetectionP90] {
        assert!(coverage(&records, metric, 10) >= LOWEST_COVERAGE, "{metric:?}");
    }
}

#[test]
fn the_mean_detection_time_has_no_upper_limit_if_other_runs_may_miss_a_crash() {
    for (monitor, has_limit) in
        [("mtbf = '3h'", false), ("mtbf = '30d'", true), ("mtbf = '3h', for = '1m'", true)]
    {
        let faults = format!(
            "faults = [{{ kind = 'crash', nodes = 'n1', at = '2m' }},
                {{ kind = 'crash', nodes = 'm0', {monitor} }}]"
        );
        let results = simulate(&Scenario { replications: 10, ..scenario(CENTRAL, &faults) });
        let mean = Bounds::from(results.expect("it runs").get(Metric::DetectionMean));
        assert!(mean.value.is_finite(), "{monitor}");
        assert_eq!(mean.high.is_finite(), has_limit, "{monitor}");
    }
}

/// One event in 15 minutes supports 2.4 to 535 a day, and none supports up to 288.
#[test]
fn replaying_a_log_adds_no_evidence() {
    for (event, expected) in [
        ("kind = 'pause', for = '20s'", [2.43, 535.0]),
        ("kind = 'outage', for = '20s'", [2.43, 535.0]),
        ("kind = 'latency', latency = '20s', for = '30s'", [2.43, 535.0]),
        ("kind = 'pause', for = '1s'", [0.0, 288.0]),
    ] {
        let log = format!(
            "faults = [{{ kind = 'replay', nodes = 'each', period = '15m', \
             events = [{{ at = '1m', {event} }}] }}]"
        );
        for hours in [1, 10] {
            let duration = Span::from_secs(3600 * hours);
            let results =
                simulate(&Scenario { duration, replications: 10, ..scenario(CENTRAL, &log) });
            let Bounds { low, high, .. } =
                results.expect("it runs").get(Metric::FalsePositivesPerNodeDay).into();
            for (found, expected) in [low, high].into_iter().zip(expected) {
                assert!((found - expected).abs() <= 0.05 * expected, "{event}: {low} to {high}");
            }
        }
    }
}

#[test]
fn one_pause_in_a_log_says_little_about_availability_and_accuracy() {
    let world = "clients.rate = '100/s'
        faults = [{ kind = 'replay', nodes = 'each', period = '15m', \
        events = [{ at = '1m', kind = 'pause', for = '20s' }] }]";
    let duration = Span::from_secs(36_000);
    let results = simulate(&Scenario { duration, replications: 10, ..scenario(CENTRAL, world) });
    for metric in [Metric::Availability, Metric::QueryAccuracy] {
        let Bounds { low, value, .. } = results.as_ref().expect("it runs").get(metric).into();
        assert!(1.0 - low > 3.0 * (1.0 - value), "{metric:?}: {value}, at least {low}");
    }
}
