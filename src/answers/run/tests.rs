//! What the report of a run says about scenarios whose results are known.

use hbsim_report::chart::{Drawing, NodeCondition};
use hbsim_report::{Block, WIDTH};

use crate::answers::tests::{SMALL, main_chart, run_report, words};
use crate::built_in;

fn shipped(name: &str) -> &'static str {
    built_in::find(name).expect("a built-in scenario").text
}

#[test]
fn findings_come_first_then_the_detection_time_and_then_the_false_positives() {
    let monitor_crash = "faults=[{kind='crash',nodes='n0',at='10s'},\
        {kind='crash',nodes='m0',at='30s'},\
        {kind='crash',nodes='n1',at='40s'}]";
    let overload =
        ["cluster.capacity={per_message='100ms',queue=2}", "topology.phase=aligned", "faults=[]"];
    for (scenario, changes, start) in [
        (SMALL, &[][..], "A crash is detected after "),
        (SMALL, &["faults=[]"], "No false positives."),
        (SMALL, &["network.loss=0.2"], "A crash is detected after "),
        (SMALL, &["network.loss=0.2", "faults=[]"], "A false positive occurs "),
        (
            SMALL,
            &[monitor_crash],
            "3 of 6 crashes are not detected, because no observer is alive. ",
        ),
        (SMALL, &overload, "10 living nodes per run stay marked down"),
        (SMALL, &["topology.kind=gossip", "detector.timeout=9s"], "A crash is detected after "),
        (shipped("split-brain"), &[], "The two sides mark each other down for 5"),
        (shipped("split-brain"), &["topology.quorum=3"], "Living nodes are declared dead 2"),
        (shipped("split-brain"), &["topology.quorum=4"], "No false positives."),
        (shipped("split-brain"), &["detector.timeout=2m"], "No false positives."),
        (shipped("isolated-leader"), &["duration=1m"], "Two nodes lead at once for 9."),
        (
            shipped("isolated-leader"),
            &["duration=1m", "topology.check_quorum=true"],
            "3 false positives occurred",
        ),
    ] {
        let report = run_report(scenario, changes);
        assert!(report.answer.starts_with(start), "{changes:?}: {}", report.answer);
        assert!(matches!(&report.overview[0], Block::Facts(facts) if facts.len() <= 12));
        let text = report.to_text(true);
        assert!(text.lines().all(|line| line.chars().count() <= WIDTH), "{text}");
        assert!(!text.contains("NaN"), "{text}");
    }
}

#[test]
fn sentences_say_only_what_the_numbers_show() {
    struct Case<'a> {
        scenario: &'a str,
        changes: &'a [&'a str],
        present: &'a str,
        absent: &'a str,
    }

    let long_tail = "network.latency={kind='exponential',mean='10ms'}";
    for Case { scenario, changes, present, absent } in [
        Case {
            scenario: SMALL,
            changes: &[],
            present: "node-days: less than ",
            absent: "false downtime",
        },
        Case {
            scenario: SMALL,
            changes: &[],
            present: "B/s, all through one monitor",
            absent: "busiest",
        },
        Case {
            scenario: SMALL,
            changes: &[
                "cluster.capacity={per_message='100ms',queue=2}",
                "topology.phase=aligned",
                "faults=[]",
            ],
            present: "times per run",
            absent: "a day",
        },
        Case {
            scenario: SMALL,
            changes: &["detector={kind='misses',count_by='ticks'}"],
            present: "3 watchdog ticks without a heartbeat",
            absent: "missed",
        },
        Case {
            scenario: shipped("isolated-leader"),
            changes: &["duration=1m"],
            present: "Two nodes lead",
            absent: "always has a leader",
        },
        Case {
            scenario: shipped("isolated-leader"),
            changes: &["duration=1m"],
            present: "false positives",
            absent: "in the whole cluster",
        },
        Case {
            scenario: shipped("split-brain"),
            changes: &["topology.quorum=4"],
            present: "wrong opinions 12 per run",
            absent: "marked down",
        },
        Case {
            scenario: SMALL,
            changes: &["topology.kind=gossip", "detector.timeout=9s"],
            present: "the first knows after",
            absent: "wrong opinion",
        },
        Case {
            scenario: SMALL,
            changes: &["network.loss=0.2"],
            present: "(packet loss)",
            absent: "wrong opinion",
        },
        Case {
            scenario: SMALL,
            changes: &[long_tail],
            present: "the slowest took",
            absent: "at most",
        },
        Case {
            scenario: SMALL,
            changes: &["network.loss=0.2"],
            present: "per node, because of packet loss.",
            absent: "No false",
        },
        Case {
            scenario: SMALL,
            changes: &["faults.0.for=2s"],
            present: "leaves out 2 of 9 crashes",
            absent: "were detected after",
        },
        Case {
            scenario: SMALL,
            changes: &["topology.monitors=2", "topology.redundancy=standby"],
            present: "to the active one of 2 monitors",
            absent: "to 2 monitors",
        },
        Case {
            scenario: SMALL,
            changes: &["topology.kind=peers", "topology.direction=pull"],
            present: "12 nodes are probed every 1 s",
            absent: "send",
        },
        Case {
            scenario: SMALL,
            changes: &["detector.check={every='5s'}"],
            present: "of silence (checked every 5 s)",
            absent: "silence.",
        },
        Case {
            scenario: SMALL,
            changes: &["faults.0.for=20s"],
            present: "until restarted nodes are marked up",
            absent: "A false positive occurs",
        },
        Case {
            scenario: shipped("leader"),
            changes: &["duration=3m"],
            present: "per crash; never two at once",
            absent: "of the time",
        },
        Case {
            scenario: SMALL,
            changes: &["detector={kind='misses',margin='9s'}"],
            present: "3 missed heartbeats and a further 9 s.",
            absent: "heartbeats.",
        },
        Case {
            scenario: SMALL,
            changes: &["network.loss=0.03"],
            present: " occurred in 0.04",
            absent: "A false positive occurs",
        },
        Case {
            scenario: shipped("kubernetes-readiness"),
            changes: &[],
            present: "node-days on a quiet network.",
            absent: "No false positives.",
        },
        Case {
            scenario: SMALL,
            changes: &["detector.timeout=7s"],
            present: "declared dead after 7 s of silence",
            absent: "2.5 s",
        },
        Case {
            scenario: shipped("split-brain"),
            changes: &[],
            present: "5 times per run",
            absent: "day",
        },
        Case {
            scenario: shipped("split-brain"),
            changes: &["topology.quorum=3"],
            present: "10 s to 60 s (partitions)",
            absent: "a split brain",
        },
    ] {
        let text = words(&run_report(scenario, changes).to_text(false));
        assert!(text.contains(present) && !text.contains(absent), "{changes:?}: {text}");
    }
}

#[test]
fn the_chart_of_an_isolated_leader_shows_two_leaders_and_one_partitioned_node() {
    let report = run_report(shipped("isolated-leader"), &["duration=1m"]);
    let chart = report.charts().find(|chart| chart.name == "leaders").expect("a chart");
    let Drawing::Lanes { lanes, .. } = &chart.drawing else { panic!("no lanes") };
    let after_5_s = lanes
        .iter()
        .flat_map(|lane| &lane.states)
        .filter(|state| state.from < 5.0 && state.until > 5.0);
    let count = |condition| after_5_s.clone().filter(|state| state.condition == condition).count();
    assert_eq!([NodeCondition::Leader, NodeCondition::Partitioned].map(count), [2, 1]);
}

#[test]
fn equal_detection_times_have_no_chart() {
    let report = run_report(SMALL, &["topology.phase=aligned", "faults.0.at=30.5s"]);
    assert_eq!(report.answer, "A crash is detected after 2.02 s. No false positives.");
    assert!(main_chart(&report).is_none());
}

#[test]
fn the_chart_of_a_partition_says_who_declares_whom_dead() {
    let report = run_report(shipped("split-brain"), &["topology.quorum=3"]);
    let chart = report.charts().find(|chart| chart.name == "partition").expect("a chart");
    assert_eq!(chart.title, "n0, n1 and n2 declare n3 and n4 dead");
}

#[test]
fn a_time_axis_shades_the_faults_that_all_runs_have_at_the_same_time() {
    for (timing, expected) in [
        ("at='30s'", &[[30.0, 40.0]][..]),
        ("every='50s'", &[[50.0, 60.0], [100.0, 110.0]]),
        ("at={between=['30s','31s']}", &[[30.0, 41.0]]),
        ("at={between=['10s','90s']}", &[]),
        ("mtbf='30s'", &[]),
    ] {
        let fault = format!("faults=[{{kind='partition',isolate='n0',for='10s',{timing}}}]");
        let report = run_report(SMALL, &[&fault]);
        let chart = report.charts().find(|chart| chart.name == "false-positives").expect("a chart");
        let Drawing::StackedBars { vertical_lines, .. } = &chart.drawing else { panic!("no bars") };
        let shaded = vertical_lines.iter().map(|line| [line.at, line.until.expect("an end")]);
        assert_eq!(Vec::from_iter(shaded), expected, "{timing}");
    }
}
