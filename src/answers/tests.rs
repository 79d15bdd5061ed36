//! Reports of small sweeps and comparisons.

use std::path::Path;

use super::*;
use crate::analysis::single_run::run_alone;
use crate::answers::formats::chart::Drawing;
use crate::answers::formats::{Block, Report};
use crate::base::config::{Assignment, Document};
use crate::engine::control::RunControl;
use crate::model::metrics::{RunRecord, RunSink};
use crate::model::scenario::Scenario;
use crate::model::sweep::Sweep;

pub(super) const SMALL: &str = "name = 'small'\nduration = '2m'\ncluster.nodes = 12\n\
    topology = { kind = 'centralized', interval = '1s' }\n\
    detector = { kind = 'timeout', timeout = '2500ms' }\n\
    network.latency = { kind = 'constant', value = '20ms' }\n\
    faults = [{ kind = 'crash', nodes = 'random:3', at = { between = ['20s', '90s'] } }]\n";

fn document(text: &str, changes: &[&str]) -> Document {
    let mut document = Document::parse("small.toml", text).expect("TOML");
    for change in ["replications=3"].iter().chain(changes) {
        document.set(change).unwrap_or_else(|error| panic!("{error}"));
    }
    document
}

fn simulate(document: &Document) -> (Scenario, Vec<RunRecord>) {
    let scenario =
        Scenario::read(document, Path::new("")).unwrap_or_else(|error| panic!("{error}"));
    let run = |number| {
        run_alone(&scenario, number, &RunControl::default()).expect("the run is not stopped")
    };
    let records = (0..scenario.replications).map(run).collect();
    (scenario, records)
}

pub(super) fn run_report(text: &str, changes: &[&str]) -> Report {
    let (scenario, records) = &simulate(&document(text, changes));
    let chart_data = &mut ChartData::of(scenario);
    records.iter().for_each(|record| chart_data.add(record).expect("it cannot fail"));
    let timeline = crate::commands::timeline(scenario, records, &RunControl::default());
    let summary = &Summary::of(scenario, records);
    RunReport {
        assignments: &[],
        is_changed: false,
        scenario,
        summary,
        records,
        chart_data,
        rate_changes: &[],
    }
    .report(timeline.as_ref(), true)
}

fn sweep(axes: &[&str]) -> Report {
    let mut base = document(&format!("{SMALL}network.loss = 0.1"), &[]);
    let axes: Vec<_> =
        axes.iter().map(|axis| Assignment::parse("--sweep", axis).expect("an axis")).collect();
    let sweep = Sweep::extract(&mut base, &axes, &[]).unwrap_or_else(|error| panic!("{error}"));
    let mut report = SweepReport::new(sweep.combinations() as u32);
    for cell in 0..sweep.combinations() {
        let (scenario, records) = simulate(&sweep.document(&base, cell).expect("a document"));
        report.add(&CellRow::of(cell as u32, sweep.labels(cell), &scenario, &records));
    }
    report.finish(&simulate(&base).0, false, sweep.axes())
}

/// Compares the small scenario with a changed one.
fn compare(changes: &[&str]) -> Report {
    let compared = [&[], changes].map(|changes| {
        let (scenario, records) = simulate(&document(SMALL, changes));
        ComparedScenario::of(&scenario, &records)
    });
    comparison_report(&compared)
}

pub(super) fn main_chart(report: &Report) -> Option<&Drawing> {
    report
        .overview
        .iter()
        .find_map(|block| if let Block::Chart(chart) = block { Some(&chart.drawing) } else { None })
}

/// The chart of a sweep that follows its main chart.
fn chart_of_false_positives(report: &Report) -> Option<&Drawing> {
    match &report.overview[..] {
        [.., Block::Chart(_), Block::Chart(chart)] => Some(&chart.drawing),
        _ => None,
    }
}

/// The titles of all charts.
fn chart_titles(report: &Report) -> Vec<&str> {
    let blocks =
        report.overview.iter().chain(report.details.iter().flat_map(|section| &section.blocks));
    blocks
        .filter_map(
            |block| if let Block::Chart(chart) = block { Some(&*chart.title) } else { None },
        )
        .collect()
}

/// A text with single spaces.
pub(super) fn words(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn two_swept_keys_give_a_heatmap_in_the_order_of_their_values() {
    let report = sweep(&["topology.interval=2s,500ms,1s", "detector.timeout=2500ms,9s"]);
    let Some(Drawing::Heatmap { y, cells, .. }) = chart_of_false_positives(&report) else {
        panic!("no heat map")
    };
    assert_eq!(y.categories, ["500ms", "1s", "2s"]);
    assert!(cells.len() == 6 && cells.iter().all(|cell| cell.is_bound == (cell.text == "none")));
    let highest =
        cells.iter().max_by(|one, other| one.value.total_cmp(&other.value)).expect("a cell");
    assert_eq!((highest.row, highest.column), (2, 0));
}

#[test]
fn the_main_chart_has_a_line_for_each_interval_and_no_chart_repeats_the_interval_as_bytes() {
    let (intervals, timeouts) = ("topology.interval=500ms,1s,2s", "detector.timeout=2100ms,9s");
    for axes in [[intervals, timeouts], [timeouts, intervals]] {
        let report = sweep(&axes);
        let Some(Drawing::Curves { x, curves, .. }) = main_chart(&report) else {
            panic!("no curves")
        };
        assert_eq!(x.label, "timeout");
        let names: Vec<&str> = curves.iter().map(|curve| &*curve.name).collect();
        assert_eq!(names, ["interval 500ms", "interval 1s", "interval 2s"]);
        assert!(!chart_titles(&report).iter().any(|title| title.starts_with("Bytes")));
    }
}

#[test]
fn the_title_of_the_lines_names_only_a_trend_that_all_of_them_have() {
    for (axes, title) in [
        (
            ["topology.interval=1s,2s", "detector.timeout=2100ms,9s"],
            "There are fewer false positives as timeout grows",
        ),
        (
            ["topology.interval=1s,2s", "network.loss=0.05,0.3"],
            "There are more false positives as loss grows",
        ),
        (
            ["topology.interval=100ms,2s", "detector.timeout=2100ms,9s"],
            "No false positive was seen",
        ),
    ] {
        let report = sweep(&axes);
        assert!(
            chart_titles(&report)[0].starts_with(title),
            "{axes:?}: {:?}",
            chart_titles(&report)
        );
    }
}

#[test]
fn the_whole_run_is_drawn_only_if_it_has_more_than_the_first_partition() {
    let partition = "{kind='partition',isolate='n0',at='30s',for='10s'}";
    for (others, is_drawn) in
        [("", false), (",{kind='partition',isolate='n0',at='100s',for='10s'}", true)]
    {
        let report =
            run_report(SMALL, &["network.loss=0.0", &format!("faults=[{partition}{others}]")]);
        assert!(matches!(main_chart(&report), Some(Drawing::Lanes { .. })), "{others}");
        let titles = chart_titles(&report);
        assert_eq!(
            titles.iter().any(|title| title.starts_with("The cluster declares")),
            is_drawn,
            "{titles:?}"
        );
    }
}

#[test]
fn upper_limits_are_not_part_of_a_curve_and_constant_traffic_is_not_drawn() {
    let report = sweep(&["detector.timeout=1500ms,2500ms,9s,12s"]);
    let Some(Drawing::Curves { curves, .. }) = chart_of_false_positives(&report) else {
        panic!("no curves")
    };
    let positions = |points: &[[f64; 2]]| points.iter().map(|[x, _]| *x).collect::<Vec<_>>();
    assert_eq!(positions(&curves[0].points), [1.5, 2.5]);
    assert_eq!(positions(&curves[0].upper_limits), [9.0, 12.0]);
    assert!(matches!(main_chart(&report), Some(Drawing::Points { .. })));
    assert!(!chart_titles(&report).iter().any(|title| title.starts_with("Bytes")));
}

#[test]
fn the_answer_of_a_sweep_is_its_trade_off_in_at_most_four_numbers() {
    for axes in [
        &["detector.timeout=1500ms,2500ms,9s,12s"][..],
        &["topology.interval=1s,2s", "detector.timeout=2500ms,9s"],
    ] {
        let answer = sweep(axes).answer;
        let numbers =
            answer.split(' ').filter(|word| word.starts_with(|first: char| first.is_ascii_digit()));
        assert!(answer.starts_with("Faster detection costs more false positives. "), "{answer}");
        assert!(answer.ends_with(" s, none was seen.") && numbers.count() <= 4, "{answer}");
    }
}

#[test]
fn a_crash_is_shown_close_up_with_its_last_heartbeats() {
    let report = run_report(SMALL, &[]);
    let close_up =
        report.details.iter().flat_map(|section| &section.blocks).find_map(|block| match block {
            Block::Chart(chart) if chart.title.starts_with("One crash close up") => {
                Some(&chart.drawing)
            }
            _ => None,
        });
    let Some(Drawing::Lanes { lanes, from, until, .. }) = close_up else { panic!("no close-up") };
    let (heartbeats, verdict) = (&lanes[0].heartbeats, lanes[0].opinions[0].from);
    assert!(
        heartbeats.len() >= 3 && heartbeats.iter().all(|at| (*from..0.1).contains(at)),
        "{heartbeats:?}"
    );
    assert!(verdict > (until - from) / 4.0 && verdict < *until, "{from} {verdict} {until}");
}

#[test]
fn a_large_sweep_has_twelve_rows_unless_all_are_requested() {
    let report = sweep(&["detector.timeout='2s..9s step 1s'", "network.loss=0,0.1"]);
    let rows = |all| {
        report
            .to_text(all)
            .lines()
            .filter(|line| line.starts_with(' ') && line.ends_with("B/s"))
            .count()
    };
    assert_eq!([rows(false), rows(true)], [12, 12 + 16]);
    assert!(report.to_text(false).contains("12 of 16 settings are shown."));
    assert!(!report.answer.contains("fastest"), "a better network is not a better setting");
}

#[test]
fn a_comparison_names_a_winner_only_beyond_the_uncertainty() {
    for (change, has_winner) in [
        ("seed=2", false),
        ("detector.timeout=2501ms", false),
        ("detector.timeout=2600ms", false),
        ("detector.timeout=3500ms", true),
    ] {
        let report = compare(&["name='other'", change]);
        assert_eq!(report.answer.contains("(small)"), has_winner, "{}", report.answer);
        assert_eq!(main_chart(&report).is_some(), has_winner, "{change}");
    }
}

#[test]
fn a_comparison_begins_with_what_the_means_would_hide() {
    for (change, start) in [
        ("faults.0.for=2s", "Some crashes are never detected (small #2)."),
        ("network.loss=1.0", "Living nodes stay marked down (small #2)."),
    ] {
        let answer = compare(&[change]).answer;
        assert!(answer.starts_with(start), "{answer}");
    }
}
