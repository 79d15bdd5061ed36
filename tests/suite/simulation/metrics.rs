//! Metrics and goals mean what `docs/reference/metrics.md` says, in cases whose results can be
//! derived by hand.

use hbsim::{Metric, ScenarioInput, Summary};

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{hbsim_ok, hbsim_with_input, scratch, utf8};
use crate::helpers::results::summary_with;
use crate::helpers::standard_input::text_of_success;

/// Heartbeats are sent at whole seconds and take 1 ms.
const SCENARIO: &str = "duration = '10m'
replications = 2
cluster.regions = { east = 5, west = 5 }
topology = { kind = 'centralized', interval = '1s', phase = 'aligned' }
detector = { kind = 'timeout', timeout = '3s' }
";

const EARLY_CRASH: &str = "{kind='crash',nodes='n0',at='10.5s'}";

fn simulate(settings: &[&str]) -> Summary {
    summary_with(ScenarioInput::new("test", SCENARIO), settings)
}

fn value(summary: &Summary, metric: Metric) -> f64 {
    summary.estimate(metric).unwrap_or_else(|| panic!("there is no {metric:?}")).value
}

#[track_caller]
fn assert_values(settings: &[&str], expected: &[(Metric, f64)]) {
    let summary = simulate(settings);
    for (metric, expected) in expected {
        let found = value(&summary, *metric);
        assert!(
            found == *expected || (found - expected).abs() < 1e-6,
            "{settings:?}: {metric:?} is {found}, not {expected}"
        );
    }
}

#[track_caller]
fn assert_goal_missed(settings: &[&str], metric: Metric, reason: &str) {
    let text = format!("{SCENARIO}expect = [{{ metric = '{}', below = 1e6 }}]", metric.name());
    let mut arguments = vec!["run", "-"];
    arguments.extend(settings.iter().flat_map(|setting| ["--set", setting]));
    let output = hbsim_with_input(&text, &arguments);
    let printed = format!("{} {}", output.stdout, output.stderr)
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ");
    assert_eq!(output.code, Some(1), "{printed}");
    assert!(printed.contains(reason), "{printed}");
}

#[test]
fn a_later_restart_of_observers_does_not_change_a_detection_time() {
    for (topology, observers) in [
        ("kind='centralized'", "m0"),
        ("kind='pull'", "m0"),
        ("kind='pairs'", "n1"),
        ("kind='centralized',monitors=2,redundancy='standby'", "m0"),
        ("kind='centralized',monitors=3,quorum=2", "monitors"),
        ("kind='hierarchical'", "coordinators"),
        ("kind='hierarchical'", "globals"),
        ("kind='peers',quorum=2", "n1..n9"),
        ("kind='gossip'", "n1..n9"),
        ("kind='leader',election_timeout=['2s','4s']", "n1..n9"),
    ] {
        let topology = format!("topology={{{topology},interval='1s'}}");
        let answer = |faults: String| {
            let output = hbsim_with_input(
                SCENARIO,
                &["why", "-", "--crash", "1", "--set", &topology, "--set", &faults],
            );
            output.stdout.lines().next().unwrap_or_else(|| panic!("{}", output.stderr)).to_owned()
        };
        let without = answer(format!("faults=[{EARLY_CRASH}]"));
        assert!(without.contains("It was detected"), "{without}");
        for length in ["1s", "30s"] {
            let restart = format!("{{kind='crash',nodes='{observers}',at='8m',for='{length}'}}");
            assert_eq!(
                answer(format!("faults=[{EARLY_CRASH},{restart}]")),
                without,
                "{topology} {restart}"
            );
        }
    }
}

#[test]
fn the_time_to_detect_a_crash_again_is_undetected_downtime() {
    assert_values(
        &[&format!("faults=[{EARLY_CRASH},{{kind='crash',nodes='m0',at='8m',for='5s'}}]")],
        &[
            (Metric::DetectionMean, 2.501),
            (Metric::DetectionAllMean, 2.501),
            (Metric::UndetectedDowntime, 2.501 + 3.0),
        ],
    );
}

#[test]
fn an_undetected_crash_has_an_infinite_detection_time() {
    for undetected in [
        "{kind='crash',nodes='n1',at='5m',for='9s'},{kind='crash',nodes='m0',at='4m',for='2m'}",
        "{kind='crash',nodes='n1',at='5m'},{kind='crash',nodes='m0',at='4m'}",
    ] {
        let faults = format!("faults=[{EARLY_CRASH},{undetected}]");
        assert_values(
            &[&faults],
            &[
                (Metric::Undetected, 2.0),
                (Metric::DetectionP50, 2.501),
                (Metric::DetectedMean, 2.501),
            ],
        );
        for metric in [Metric::DetectionMean, Metric::DetectionP99] {
            assert_values(&[&faults], &[(metric, f64::INFINITY)]);
            assert_goal_missed(&[&faults], metric, "did not detect 2 of 4 crashes");
        }
    }
}

#[test]
fn a_node_that_is_back_before_anybody_notices_is_left_out_of_the_detection_time() {
    assert_values(
        &[&format!("faults=[{EARLY_CRASH},{{kind='crash',nodes='n1',at='5m',for='1s'}}]")],
        &[(Metric::Unnoticed, 2.0), (Metric::Undetected, 0.0), (Metric::DetectionMean, 2.501)],
    );
}

#[test]
fn a_crash_just_before_the_end_of_the_run_is_not_undetected() {
    assert_values(
        &[&format!("faults=[{EARLY_CRASH},{{kind='crash',nodes='n1',at='599s'}}]")],
        &[(Metric::Pending, 2.0), (Metric::Undetected, 0.0), (Metric::DetectionMax, 2.501)],
    );
}

#[test]
fn simultaneous_crashes_do_not_give_a_limit_for_the_p99() {
    let crashes = "faults=[{kind='crash',nodes='all',at={between=['10s','20s']}}]";
    assert_goal_missed(
        &[crashes, "replications=40"],
        Metric::DetectionP99,
        "crashes of the same run count less",
    );
}

#[test]
fn nodes_that_are_always_marked_down_meet_no_goal_about_false_positives() {
    for warmup in ["warmup=0s", "warmup=1m"] {
        let settings = ["network.loss=1.0", warmup];
        assert_values(&settings, &[(Metric::FalsePositives, 20.0), (Metric::StuckDown, 10.0)]);
        for metric in [
            Metric::FalsePositives,
            Metric::FalsePositivesPerDay,
            Metric::FalsePositivesPerNodeDay,
            Metric::WrongOpinionsPerPairDay,
        ] {
            assert_goal_missed(&settings, metric, "marked down for most of a run");
        }
    }
}

#[test]
fn only_a_fault_that_recurs_has_the_same_pace_in_a_longer_run() {
    let once = "faults=[{kind='partition',isolate='n0',at='1m',for='30s'}]";
    for (duration, per_day) in [("duration=5m", 288.0), ("duration=20m", 72.0)] {
        assert_values(
            &[once, duration],
            &[
                (Metric::FalsePositivesPerRun, 1.0),
                (Metric::FalsePositivesPerDay, per_day),
                (Metric::StuckDown, 0.0),
            ],
        );
        assert_values(
            &[once, duration, "faults.0.every=5m"],
            &[(Metric::FalsePositivesPerDay, 288.0), (Metric::FalsePositivesPerNodeDay, 28.8)],
        );
    }
}

/// Two losses in a row cause a false positive: 0.9 × 0.1² × 86,400 times a day.
#[test]
fn time_without_an_observer_does_not_lower_the_rate_of_false_positives() {
    let crash = "faults=[{kind='crash',nodes='m0',at='2m'}]";
    let summary =
        simulate(&[crash, "network.loss=0.1", "detector.timeout=2.5s", "replications=100"]);
    let rate = value(&summary, Metric::FalsePositivesPerNodeDay);
    assert!((rate - 777.6).abs() < 80.0, "{rate}");
}

#[test]
fn with_a_quorum_only_its_verdicts_are_false_positives() {
    struct Case {
        groups: &'static str,
        quorum: u32,
        false_positives: f64,
        wrong_opinions: f64,
    }

    let cases = [
        Case {
            groups: "['n0..n6','n7..n9']",
            quorum: 1,
            false_positives: 10.0,
            wrong_opinions: 42.0,
        },
        Case {
            groups: "['n0..n6','n7..n9']",
            quorum: 5,
            false_positives: 3.0,
            wrong_opinions: 42.0,
        },
        Case { groups: "['n0','n1']", quorum: 2, false_positives: 0.0, wrong_opinions: 2.0 },
    ];
    for Case { groups, quorum, false_positives, wrong_opinions } in cases {
        assert_values(
            &[
                &format!("topology={{kind='peers',observers='all',quorum={quorum}}}"),
                &format!("faults=[{{kind='partition',groups={groups},at='1m',for='1m'}}]"),
                "replications=1",
            ],
            &[(Metric::FalsePositives, false_positives), (Metric::WrongOpinions, wrong_opinions)],
        );
    }
}

#[test]
fn presets_use_all_other_nodes_as_observers_in_a_small_cluster() {
    for (preset, nodes) in [("akka-cluster", "5"), ("ceph-osd", "3"), ("orleans", "10")] {
        hbsim_ok(&["run", preset, "--nodes", nodes, "--replications", "2"]);
    }
}

/// Probation once seemed to cut the detection time from 5 s to 187 ms.
#[test]
fn a_crash_of_a_node_that_is_marked_down_has_no_detection_time() {
    let flapping = "replications = 10\ncluster.nodes = 10
        topology = { kind = 'centralized', interval = '2s' }
        detector = { kind = 'timeout', timeout = '6s' }
        faults = [{ kind = 'crash', nodes = 'n0', at = '1m', every = '20s', for = '10s' }]";
    let folder = scratch("already-dead");
    let sweep = ["sweep", "-", "--sweep", "probation=0s,30s", "--all-columns", "--detections"];
    let table = text_of_success(flapping, &[&sweep[..], &["--out", utf8(&folder)]].concat());
    assert!(table.contains("already"), "{table}");

    let summary = CsvTable::read(&folder, "summary.csv");
    assert_eq!(summary.column("already_dead"), ["0", "260"]);
    assert_eq!(summary.column("detected"), ["270", "10"]);
    for metric in ["detection_s_mean", "detected_s_mean", "detection_s_p50", "detection_all_s_mean"]
    {
        let mut times = summary.rows().map(|row| row.number(metric).expect("a time"));
        assert!(times.all(|time| (4.0..6.1).contains(&time)), "{metric}");
    }

    // Other definitions can be calculated from this file.
    let crashes = CsvTable::read(&folder, "detections.csv");
    let left_out = crashes.rows().filter(|crash| crash.text("outcome") == "already-dead");
    assert_eq!(Vec::from_iter(left_out.map(|crash| crash.number("detection_s"))), [Some(0.0); 260]);

    let answer = text_of_success(flapping, &["run", "-", "--set", "probation=30s", "--all"]);
    assert!(answer.contains("leaves out 260 of 270 crashes"), "{answer}");
    assert!(!answer.contains("DISAGREES"), "{answer}");

    for (command, words) in [
        ("why - --crash 2", "It was already marked down."),
        ("compare - --topologies pull", "mean detection time 5.2"),
        ("run - --set warmup=2m", "none, because no node that crashed was still trusted"),
    ] {
        let arguments = Vec::from_iter(command.split(' ').chain(["--set", "probation=30s"]));
        let answer = text_of_success(flapping, &arguments);
        assert!(answer.contains(words), "{command}: {answer}");
    }
}
