//! What the charts of a run show of scenarios whose results are known.

use std::assert_matches;

use hbsim_report::chart::{Drawing, NodeCondition};
use hbsim_report::{Block, WIDTH};

use crate::answers::tests::{SMALL, chart, run_report};
use crate::built_in;

fn shipped(name: &str) -> &'static str {
    built_in::find(name).expect("a built-in scenario").text
}

#[test]
fn an_overview_has_at_most_twelve_facts_and_fits_the_width() {
    for (scenario, changes) in [
        (SMALL, &["network.loss=0.2"][..]),
        (SMALL, &["faults.1={kind='crash',nodes='m0',at='30s'}"]),
        (SMALL, &["cluster.capacity={per_message='100ms',queue=2}", "topology.phase=aligned"]),
        (SMALL, &["topology.kind=gossip", "detector.timeout=9s"]),
        (shipped("split-brain"), &[]),
        (shipped("isolated-leader"), &["duration=1m"]),
    ] {
        let report = run_report(scenario, changes);
        assert_matches!(&report.overview[0], Block::Facts(facts) if facts.len() <= 12);
        let text = report.to_text(true);
        assert!(text.lines().all(|line| line.chars().count() <= WIDTH), "{text}");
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
        let Drawing::StackedBars { vertical_lines, .. } = chart(&report, "When did false") else {
            panic!("no bars")
        };
        let shaded = vertical_lines.iter().map(|line| [line.at, line.until.expect("an end")]);
        assert_eq!(Vec::from_iter(shaded), expected, "{timing}");
    }
}
