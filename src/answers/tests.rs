//! Reports of small sweeps and comparisons.

use std::assert_matches;

use hbsim_base::config::{Assignment, Document};
use hbsim_report::chart::{Chart, Curve, Drawing};
use hbsim_report::{Block, Report};
use hbsim_sim::cell::CellResult;
use hbsim_sim::results::{RunRecord, RunSink};
use hbsim_sim::runner::RunControl;
use hbsim_sim::scenario::Scenario;
use hbsim_sim::single_run::run_alone;

use super::*;
use crate::commands::{Request, ScenarioInput, Session};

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
    let scenario = Scenario::read(document).unwrap_or_else(|error| panic!("{error}"));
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
    let timeline = crate::commands::timeline(scenario, records, &RunControl::default())
        .expect("it is repeatable");
    let summary = &Summary::of(scenario, records);
    RunReport {
        assignments: &[],
        author_notes: super::setup::AuthorNotes::AmongDetails,
        scenario,
        summary,
        records,
        chart_data,
        shown: &[],
    }
    .report(timeline.as_ref(), true)
}

fn sweep(axes: &[&str]) -> Report {
    let scenario = ScenarioInput::new("small", &format!("{SMALL}network.loss = 0.1"));
    let axes = axes.iter().map(|axis| Assignment::parse("--sweep", axis).expect("an axis"));
    let request = Request::Sweep {
        scenario: scenario.set("replications", 3),
        axes: axes.collect(),
        filters: Vec::new(),
    };
    Session::new().answer(&request).unwrap_or_else(|error| panic!("{error}"))
}

/// Compares the small scenario with a changed one.
fn compare(changes: &[&str]) -> Report {
    let compared = [&[], changes].map(|changes| {
        let (scenario, records) = simulate(&document(SMALL, changes));
        CellResult { scenario, records }
    });
    comparison_report(&compared, &[])
}

/// All charts, each followed by its panels.
fn charts(report: &Report) -> Vec<&Chart> {
    let mut charts = Vec::new();
    for chart in report.charts() {
        charts.push(chart);
        if let Drawing::Panels { panels } = &chart.drawing {
            charts.extend(panels);
        }
    }
    charts
}

/// The chart with this title.
pub(super) fn chart<'a>(report: &'a Report, title: &str) -> &'a Drawing {
    let found = charts(report).into_iter().find(|chart| chart.title.starts_with(title));
    &found.unwrap_or_else(|| panic!("no chart of {title} in {:?}", chart_titles(report))).drawing
}

fn curves<'a>(report: &'a Report, title: &str) -> &'a [Curve] {
    let Drawing::Curves { curves, .. } = chart(report, title) else { panic!("no curves") };
    curves
}

/// The titles of all charts.
fn chart_titles(report: &Report) -> Vec<&str> {
    charts(report).into_iter().map(|chart| &*chart.title).collect()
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
    assert!(cells.len() == 6 && cells.iter().all(|cell| (cell.value == 0.0) == (cell.text == "0")));
    let highest =
        cells.iter().max_by(|one, other| one.value.total_cmp(&other.value)).expect("a cell");
    assert_eq!((highest.row, highest.column), (2, 0));
}

#[test]
fn the_timeout_or_another_number_is_the_x_axis_and_the_legend_names_all_other_keys() {
    let kinds = "topology.kind=pull,gossip";
    let losses = "network.loss=0,0.05,0.1";
    let intervals = "topology.interval=500ms,1s";
    let timeouts = "detector.timeout=3s,9s";
    let formulas = "detector.timeout=3*interval,9*interval";
    for (axes, x_label, last_x, lines, legend, last_name) in [
        (&[timeouts][..], "timeout", 9.0, 1, "", "centralized"),
        (&[intervals], "interval", 1.0, 1, "", "centralized"),
        (&[intervals, timeouts], "timeout", 9.0, 2, "interval", "1s"),
        (&[timeouts, intervals], "timeout", 9.0, 2, "interval", "1s"),
        (&[formulas, intervals], "timeout", 9.0, 2, "interval", "1s"),
        (&[timeouts, losses], "timeout", 9.0, 3, "loss", "0.1"),
        (&[losses, intervals], "loss", 0.1, 2, "interval", "1s"),
        (&[timeouts, kinds], "timeout", 9.0, 2, "topology", "gossip"),
        (&[intervals, timeouts, kinds], "timeout", 9.0, 4, "interval, topology", "1s, gossip"),
    ] {
        let report = sweep(axes);
        let Drawing::Curves { x, curves, .. } = chart(&report, "False positives per day") else {
            panic!("no curves")
        };
        let last = curves.last().expect("a curve");
        assert_eq!(
            (&*x.label, last.points.last().map(|[x, _]| *x), curves.len()),
            (x_label, Some(last_x), lines),
            "{axes:?}"
        );
        assert_eq!([&charts(&report)[0].key, &last.name], [legend, last_name], "{axes:?}");
    }
}

#[test]
fn the_figure_has_a_panel_for_each_column_of_numbers() {
    let results = ["Mean detection time", "False positives per day", "Messages per s"];
    let with_gossip = [
        "Mean detection time",
        "False positives per day",
        "Messages per s",
        "Bytes per s",
        "Busiest node: messages per s",
        "Wrong opinions per day",
    ];
    for (axis, panels) in [
        // Neither has any false positives, and both have the same messages.
        ("timeout=20s,30s", &results[..]),
        ("interval=250ms,1s", &results),
        ("topology=centralized,gossip", &with_gossip),
        (
            "also_show=[['flaps_per_run'],[]]",
            &[&results[..], &["Flaps of all observers per run"]].concat(),
        ),
    ] {
        let report = sweep(&[axis]);
        let Drawing::Panels { panels: drawn } = &charts(&report)[0].drawing else {
            panic!("the figure does not come first")
        };
        let titles = drawn.iter().map(|panel| panel.title.as_str());
        assert_eq!(Vec::from_iter(titles), panels, "{axis}");

        let Block::Table(table) = &report.overview[0] else { panic!("no table") };
        let mut headings = Vec::from_iter(table.columns[1..].iter().map(|column| &*column.name));
        headings.retain(|heading| *heading != "main cause");
        assert_eq!(headings.len(), panels.len(), "{axis}");
        assert!(panels.iter().all(|title| headings.contains(&&*title.to_lowercase())), "{axis}");
    }
}

#[test]
fn swept_tables_have_the_colour_of_their_kind() {
    let report = sweep(&["detector=[{kind='phi',threshold=4},{kind='phi',threshold=8},\
         {kind='timeout',timeout='3s'}]"]);
    let Drawing::ErrorBars { bars, .. } = chart(&report, "Mean detection") else {
        panic!("no bars")
    };
    assert_eq!(Vec::from_iter(bars.iter().map(|bar| &bar.group)), ["phi", "phi", "timeout"]);
}

#[test]
fn the_title_of_a_timeline_says_if_there_are_nodes_without_a_lane() {
    let partition = "faults=[{kind='partition',isolate='n0..n2',at='30s',for='10s'}]";
    for (nodes, title) in [
        (9, "m0 declares n0, n1 and n2 dead"),
        (200, "Examples from one partition; the chart leaves out 191 other nodes"),
    ] {
        let report = run_report(SMALL, &[partition, &format!("cluster.nodes={nodes}")]);
        assert!(chart_titles(&report).contains(&title), "{:?}", chart_titles(&report));
    }
}

#[test]
fn the_title_of_a_whole_run_says_if_some_nodes_have_no_lane() {
    for (nodes, title) in [
        (9, "One run from start to end"),
        (200, "Examples from one run; the chart leaves out 191 other nodes"),
    ] {
        let report = run_report(SMALL, &[&format!("cluster.nodes={nodes}")]);
        assert!(chart_titles(&report).contains(&title), "{:?}", chart_titles(&report));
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
        assert!(report.charts().any(|chart| chart.name == "partition"), "{others}");
        let titles = chart_titles(&report);
        assert_eq!(report.charts().any(|chart| chart.name == "timeline"), is_drawn, "{titles:?}");
    }
}

#[test]
fn a_zero_beside_other_values_has_no_band_and_the_subtitle_gives_its_upper_limit() {
    let report = sweep(&["detector.timeout=1500ms,2500ms,9s,12s"]);
    let Curve { points, band, .. } = &curves(&report, "False positives per day")[0];
    assert_eq!(points[2..], [[9.0, 0.0], [12.0, 0.0]]);
    assert_eq!(band[2..], [[9.0, 0.0, 0.0], [12.0, 0.0, 0.0]]);
    assert!(band[..2].iter().all(|[_, low, high]| low < high), "{band:?}");

    // No event in three runs of 2 min: fewer than 3 in 6 min.
    let subtitle = &charts(&report)[0].subtitle;
    assert!(subtitle.contains("0 means fewer than 720 false positives per day"), "{subtitle}");
    let trade_off = &curves(&report, "False positives against")[0].marks;
    assert!(trade_off.iter().all(|mark| mark.y_range.is_some() == (mark.y > 0.0)));
}

#[test]
fn each_chart_gives_the_upper_limit_of_all_zeros_that_it_draws() {
    for (axes, name, limit) in [
        (&["timeout=2s,9s", "interval=500ms,1s"][..], "trade-off", "720 false positives per day"),
        (&["timeout=2s,9s", "interval=500ms,1s"], "heat-map", "720 false positives per day"),
        // This column has no intervals in the table.
        (
            &["timeout=2s,9s", "also_show=[['flaps_per_run']]"],
            "results",
            "1.0 flaps of all observers per run",
        ),
        // The shorter runs come after the last row of the table.
        (&["duration=4m,2m", "timeout='2s..202s step 1s'"], "results", "360 to 720 false"),
    ] {
        let report = sweep(axes);
        let chart = report.charts().find(|chart| chart.name == name).expect(name);
        assert!(chart.subtitle.contains(limit), "{axes:?}: {}", chart.subtitle);
    }
}

#[test]
fn a_flat_line_does_not_keep_the_others_from_a_logarithmic_axis() {
    // With an interval of 2 s, a single lost heartbeat is too much for each of these timeouts.
    let report = sweep(&["interval=500ms,1s,2s", "timeout=2600ms,3s,3400ms", "nodes=200"]);
    let Drawing::Curves { y, .. } = chart(&report, "False positives per day") else {
        panic!("no curves")
    };
    assert!(y.logarithmic);
}

#[test]
fn a_result_without_a_value_above_zero_is_a_sentence_instead_of_a_panel() {
    for (axes, sentence) in [
        (&["timeout=20s,30s"][..], "False positives per day: 0, which means fewer than 720."),
        (&["topology=centralized,pull", "loss=0"], "False positives per day: 0, which means"),
        (&["timeout=2s,3s", "faults=[[]]"], "Mean detection time: no crash."),
        (&["timeout=2s,3s", "also_show=[['elections_per_run']]"], "Elections per run: no value."),
    ] {
        let report = sweep(axes);
        let (title, _) = sentence.split_once(':').expect("a title");
        assert_matches!(chart(&report, title), Drawing::Nothing, "{axes:?}");

        let svg = charts(&report)[0].to_svg();
        let (_, drawn) = svg.split_once("</desc>").expect("a description");
        assert!(drawn.contains(sentence) && drawn.matches(title).count() == 1, "{axes:?}");
    }
}

#[test]
fn a_result_that_is_proportional_to_the_swept_key_is_a_straight_line() {
    // An interval of 10 ms makes the detection time nearly the timeout.
    for (axes, title, is_logarithmic) in [
        (&["timeout=2s,3s,4s,5s,6s,8s,10s,15s,20s", "interval=10ms"][..], "Mean detection", false),
        (&["timeout=200ms,500ms,1s,5s,20s", "interval=10ms"], "Mean detection", true),
        (&["nodes=100,200,300,400"], "Messages per s", false),
        (&["nodes=50,100,200,500"], "Messages per s", true),
        (&["nodes=100,200,300", "interval=50ms,1s,2s"], "Messages per s", false),
    ] {
        let report = sweep(axes);
        let Drawing::Curves { x, y, .. } = chart(&report, title) else { panic!("no curves") };
        assert_eq!([x.logarithmic, y.logarithmic], [is_logarithmic; 2], "{axes:?}");
    }
}

#[test]
fn a_crash_is_shown_close_up_with_its_last_heartbeats() {
    let report = run_report(SMALL, &[]);
    let Drawing::Lanes { lanes, from, until, .. } = chart(&report, "One crash close up") else {
        panic!("no lanes")
    };
    let heartbeats = &lanes[0].heartbeats;
    let verdict = lanes[0].opinions[0].from;
    assert!(
        heartbeats.len() >= 3 && heartbeats.iter().all(|at| (*from..0.1).contains(at)),
        "{heartbeats:?}"
    );
    assert!(verdict > (until - from) / 4.0 && verdict < *until, "{from} {verdict} {until}");
}

fn first_table(report: &Report) -> &[Vec<String>] {
    let Block::Table(table) = &report.overview[0] else { panic!("the table does not come first") };
    assert!(report.answer.split(". ").count() <= 2, "{}", report.answer);
    &table.rows
}

#[test]
fn up_to_200_settings_are_all_shown_and_a_note_says_where_the_rest_is() {
    for (settings, rows) in [(2, 2), (200, 200), (201, 200)] {
        let report = sweep(&[&format!("detector.timeout='1s..{settings}s step 1s'")]);
        assert_eq!(first_table(&report).len(), rows);
        assert_eq!(report.to_text(false).contains("--out FILE.csv writes all"), settings > rows);
    }
}

#[test]
fn a_row_is_marked_for_what_was_observed_and_for_nothing_else() {
    for (change, finding) in [
        ("faults.0.for=2s", None),
        ("faults.0.kind=hang", Some("some crashes are not detected")),
        (
            "network.loss=1.0",
            Some("live nodes are marked down for most of a run, or until its end"),
        ),
        (
            "cluster.capacity.per_message=200ms",
            Some("a node gets more messages than it can handle"),
        ),
        ("detector.timeout=900ms", None),
    ] {
        let report = compare(&[change, "name=changed"]);
        let Block::Table(table) = &report.overview[0] else { panic!("no table") };
        let notes = table.columns.iter().position(|column| column.name == "note");
        let marks = notes.map(|notes| Vec::from_iter(table.rows.iter().map(|row| &*row[notes])));
        assert_eq!(marks, finding.map(|_| vec!["", "*"]), "{change}");
        let sentence = finding.map(|finding| format!("With changed, {finding} (*)."));
        assert_eq!(report.answer, sentence.unwrap_or_default());
    }
}

#[test]
fn the_trade_off_has_a_labelled_curve_for_each_design() {
    for (axes, expected) in [
        (&["timeout=2s,3s"][..], "centralized: 2s, 3s"),
        (&["interval=500ms,1s"], "centralized: interval 500ms, interval 1s"),
        (&["timeout=2s,3s", "topology=pull,gossip"], "pull: 2s, 3s; gossip: 2s, 3s"),
        (
            &["timeout=2s,3s", "interval=100ms,200ms,500ms,1s"],
            "100ms: 2s, 3s; 200ms: 2s, 3s; 500ms: 2s, 3s; 1s: 2s, 3s",
        ),
        (
            &["detector=timeout,phi", "timeout=2s,3s", "threshold=2,8"],
            "timeout: timeout 2s, timeout 3s; phi: threshold 2, threshold 8",
        ),
    ] {
        let report = sweep(axes);
        let Drawing::Curves { x, curves, .. } = chart(&report, "False positives against") else {
            panic!("no curves")
        };
        let described = |curve: &Curve| {
            let labels = Vec::from_iter(curve.marks.iter().map(|mark| &*mark.label));
            format!("{}: {}", curve.name, labels.join(", "))
        };
        assert!(x.label.starts_with("mean detection time"));
        assert_eq!(Vec::from_iter(curves.iter().map(described)).join("; "), expected);
    }
}

#[test]
fn beyond_four_curves_only_the_tooltip_names_the_timeout() {
    let report = sweep(&["timeout=2s,3s", "interval=100ms,200ms,400ms,500ms,1s"]);
    let curves = curves(&report, "False positives against");
    assert_eq!(curves.len(), 5);
    for mark in curves.iter().flat_map(|curve| &curve.marks) {
        assert!(mark.label.is_empty() && mark.tooltip.contains("timeout "), "{mark:?}");
    }
}

#[test]
fn of_too_many_curves_the_first_and_the_last_are_drawn_and_the_title_says_so() {
    let report = sweep(&["timeout=2s,3s", "interval='100ms..1400ms step 100ms'"]);
    let curves = curves(&report, "False positives against");
    assert_eq!([&curves[0].name, &curves[11].name], ["100ms", "1.4s"]);
    assert!(chart_titles(&report)[0].ends_with("(24 of 28 settings)"));
}
