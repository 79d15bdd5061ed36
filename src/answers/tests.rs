//! Reports of small sweeps and comparisons.

use std::path::Path;

use super::*;
use crate::analysis::cell::CellResult;
use crate::analysis::single_run::run_alone;
use crate::answers::formats::chart::{Chart, Drawing};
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
    RunReport { assignments: &[], is_changed: false, scenario, summary, records, chart_data }
        .report(timeline.as_ref(), true)
}

fn sweep(axes: &[&str]) -> Report {
    let mut base = document(&format!("{SMALL}network.loss = 0.1"), &[]);
    let axes: Vec<_> =
        axes.iter().map(|axis| Assignment::parse("--sweep", axis).expect("an axis")).collect();
    let sweep = Sweep::extract(&mut base, &axes, &[]).unwrap_or_else(|error| panic!("{error}"));
    let cells = (0..sweep.combinations()).map(|cell| {
        let (scenario, records) = simulate(&sweep.document(&base, cell).expect("a document"));
        Alternative::new(sweep.labels(cell), &scenario, &Summary::of(&scenario, &records))
    });
    sweep_report(cells.collect(), sweep.axes(), &simulate(&base).0, false)
}

/// Compares the small scenario with a changed one.
fn compare(changes: &[&str]) -> Report {
    let compared = [&[], changes].map(|changes| {
        let (scenario, records) = simulate(&document(SMALL, changes));
        CellResult { scenario, records }
    });
    comparison_report(&compared)
}

pub(super) fn main_chart(report: &Report) -> Option<&Drawing> {
    report
        .overview
        .iter()
        .find_map(|block| if let Block::Chart(chart) = block { Some(&chart.drawing) } else { None })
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
    let Some(Block::Chart(Chart { drawing: Drawing::Heatmap { y, cells, .. }, .. })) =
        report.overview.last()
    else {
        panic!("no heat map")
    };
    assert_eq!(y.categories, ["500ms", "1s", "2s"]);
    assert!(cells.len() == 6 && cells.iter().all(|cell| cell.is_bound == (cell.text == "none")));
    let highest =
        cells.iter().max_by(|one, other| one.value.total_cmp(&other.value)).expect("a cell");
    assert_eq!((highest.row, highest.column), (2, 0));
}

#[test]
fn a_number_is_the_x_axis_a_kind_is_the_colour_and_further_keys_make_panels() {
    let (kinds, losses) = ("topology.kind=pull,gossip", "network.loss=0,0.1");
    let (intervals, timeouts) = ("topology.interval=500ms,1s", "detector.timeout=3s,9s");
    for (axes, lines, last_name, last_panel) in [
        (&[timeouts][..], 1, "centralized", ""),
        (&[intervals, timeouts], 2, "interval 1s", ""),
        (&[timeouts, intervals], 2, "interval 1s", ""),
        (&[timeouts, kinds], 2, "gossip", ""),
        (&[intervals, timeouts, kinds], 4, "gossip", "interval 1s"),
        (&[kinds, timeouts, intervals, losses], 8, "gossip", "interval 1s, loss 0.1"),
    ] {
        let report = sweep(axes);
        let Some(Drawing::Curves { x, curves, .. }) = main_chart(&report) else {
            panic!("no curves")
        };
        let last = curves.last().expect("a curve");
        assert_eq!(
            (&*x.label, curves.len(), &*last.name, &*last.panel),
            ("timeout", lines, last_name, last_panel),
            "{axes:?}"
        );
        assert_eq!(
            chart_titles(&report)[..4],
            [
                "False positives per node-day",
                "Mean detection time",
                "False positives against detection time",
                "Messages per s"
            ],
            "{axes:?}"
        );
    }
}

#[test]
fn swept_tables_have_the_colour_of_their_kind() {
    let report = sweep(&[
        "detector=[{kind='phi',threshold=4},{kind='phi',threshold=8},{kind='timeout',timeout='3s'}]",
    ]);
    let Some(Drawing::ErrorBars { bars, .. }) = main_chart(&report) else { panic!("no bars") };
    assert_eq!(Vec::from_iter(bars.iter().map(|bar| &bar.group)), ["phi", "phi", "timeout"]);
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
fn upper_limits_are_not_part_of_a_curve() {
    let report = sweep(&["detector.timeout=1500ms,2500ms,9s,12s"]);
    let Some(Drawing::Curves { curves, .. }) = main_chart(&report) else { panic!("no curves") };
    let positions = |points: &[[f64; 2]]| points.iter().map(|[x, _]| *x).collect::<Vec<_>>();
    assert_eq!(positions(&curves[0].points), [1.5, 2.5]);
    assert_eq!(positions(&curves[0].upper_limits), [9.0, 12.0]);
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

fn first_table(report: &Report) -> &[Vec<String>] {
    let Block::Table(table) = &report.overview[0] else { panic!("the table does not come first") };
    assert!(report.answer.split(". ").count() <= 2 && report.setup.is_empty(), "{}", report.answer);
    &table.rows
}

#[test]
fn up_to_60_settings_are_all_shown_and_a_note_says_where_the_rest_is() {
    for (settings, rows) in [(2, 2), (60, 60), (61, 60)] {
        let report = sweep(&[&format!("detector.timeout='1s..{settings}s step 1s'")]);
        assert_eq!(first_table(&report).len(), rows);
        assert_eq!(report.to_text(false).contains("--out FILE.csv writes all"), settings > rows);
    }
}

#[test]
fn a_row_that_does_not_work_is_marked_and_the_answer_begins_with_it() {
    for (change, mark) in [
        ("faults.0.for=2s", "undetected"),
        ("network.loss=1.0", "stuck down"),
        ("detector.timeout=500ms", "too short"),
        ("cluster.capacity.per_message=200ms", "overload"),
    ] {
        let report = compare(&[change]);
        let marks = Vec::from_iter(first_table(&report).iter().filter_map(|row| row.last()));
        assert_eq!(marks, ["", mark]);
        assert!(
            report.answer.starts_with(&format!("1 of 2 scenarios does not work ({mark}).")),
            "{}",
            report.answer
        );
    }
}
