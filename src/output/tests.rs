//! Tests of the report pages of small scenarios.

use std::path::Path;

use super::*;
use crate::config::Document;
use crate::engine::simulation::RunControl;
use crate::metrics::RunRecord;
use crate::output::{CellRow, ComparedScenario, NotesStatus, Summary};
use crate::output::{Page, Section};
use crate::report::chart::{Chart, Drawing, ScatterPoint};
use crate::runner::{RunSink, ScenarioRunner};
use crate::scenario::Scenario;
use crate::sweep::Sweep;
use crate::theory::Prediction;

const TEXT: &str = "name = 'small'\nabout = 'Is it?'\nnotice = 'It is.'\nduration = '10m'\nreplications = 12\n\
                    cluster.nodes = 12\ntopology = { kind = 'centralized', interval = '1s' }\n\
                    detector = { kind = 'timeout', timeout = '2500ms' }\n\
                    network = { loss = 0.1, latency = { kind = 'constant', value = '20ms' } }\n\
                    faults = [{ kind = 'crash', nodes = 'random:3', at = { between = ['2m', '9m'] } }]\n";

fn scenario(changes: &[&str]) -> Scenario {
    let mut document = Document::parse("small.toml", TEXT).expect("TOML");
    for change in changes {
        document.set(change).unwrap_or_else(|page| panic!("{page}"));
    }
    Scenario::read(&document, Path::new("")).unwrap_or_else(|page| panic!("{page}"))
}

fn runs(scenario: &Scenario) -> (Vec<RunRecord>, ChartData) {
    let mut chart_data = ChartData::of(scenario);
    let simulation = ScenarioRunner { scenario, by_second: true };
    let run = |number| {
        let record = simulation.run(number, &RunControl::default()).expect("the run is not stopped");
        chart_data.add(&record).expect("it cannot fail");
        record
    };
    ((0..scenario.replications).map(run).collect(), chart_data)
}

fn page(changes: &[&str]) -> Page {
    let scenario = scenario(changes);
    let (records, chart_data) = runs(&scenario);
    let summary = Summary::of(&scenario, &records);
    let notes_and_command = (NotesStatus::Current, "hbsim run small".to_owned());
    RunPage::new(&scenario, (&summary, &records), &chart_data, notes_and_command, ExampleRun::TooLong).page()
}

fn section<'a>(page: &'a Page, title: &str) -> &'a Section {
    page.sections.iter().find(|section| section.title == title).unwrap_or_else(|| panic!("{title}"))
}

fn charts(page: &Page) -> impl Iterator<Item = &Chart> {
    page.sections.iter().flat_map(|section| &section.charts)
}

#[test]
fn detection_chart_includes_theory() {
    let changed = ["network.loss=0"];
    let page = page(&changed);
    let chart = &section(&page, "Detection time").charts[0];
    let Drawing::Curves { curves, vertical_lines, .. } = &chart.drawing else { panic!("curves") };
    let Prediction { earliest, mean, latest, .. } = Prediction::of(&scenario(&changed));
    assert_eq!(vertical_lines.len(), 3);
    for (line, expected) in vertical_lines.iter().zip([earliest, mean, latest]) {
        let expected = expected.number().expect("it is known");
        assert!((line.at - expected).abs() < 1e-4 * expected, "{}", line.label);
    }
    let simulated = &curves[0];
    assert_eq!(simulated.points.last().map(|[_, share]| *share), Some(1.0));
    assert!(simulated.stepped && !simulated.band.is_empty());
    for [position, low, high] in &simulated.band {
        assert!(low <= high, "at {position}");
    }
}

#[test]
fn chart_and_table_count_all_wrong_opinions() {
    let page = page(&[]);
    let wrong = section(&page, "Wrong opinions");
    let Drawing::StackedBars { bars, categories, .. } = &wrong.charts[0].drawing else {
        panic!("stacked bars")
    };
    let total: f64 = bars.iter().flat_map(|bar| &bar.heights).sum();
    let (records, _) = runs(&scenario(&[]));
    let wrong_opinions: u64 = records.iter().map(|run| run.outcome.wrong_opinions_total()).sum();
    assert!(wrong_opinions > 0 && total == wrong_opinions as f64, "{total} of {wrong_opinions}");
    assert_eq!(categories, &["because heartbeats were lost"]);
    assert!(bars.iter().all(|bar| bar.heights.len() == categories.len() && bar.from < bar.until));
    let table = wrong.table.as_ref().expect("a table");
    assert_eq!(table.rows[0][1], wrong_opinions.to_string());
}

#[test]
fn zero_false_positives_are_reported_with_an_upper_limit() {
    let page = page(&["network.loss=0"]);
    let wrong = section(&page, "Wrong opinions");
    assert!(wrong.charts.is_empty());
    assert!(
        wrong.text[0].starts_with("The cluster declared no living node dead. At 95 % confidence"),
        "{:?}",
        wrong.text
    );
}

#[test]
fn run_page_has_author_notes_and_complete_tables() {
    let page = page(&[]);
    assert_eq!(section(&page, "Notes of the author").text, ["Notice: It is."]);
    assert!(page.headline.starts_with("The cluster detects a crash after"), "{}", page.headline);
    for section in &page.sections {
        let Some(table) = &section.table else { continue };
        assert!(table.rows.iter().all(|row| row.len() == table.columns.len()), "{}", section.title);
        assert!(!table.rows.is_empty(), "{}", section.title);
    }
    for chart in charts(&page) {
        assert!(!chart.title.is_empty() && !chart.summary.is_empty());
    }
}

/// The page of a sweep over these axes.
fn sweep_page(axes: &[&str]) -> (Page, usize) {
    let mut document = Document::parse("small.toml", TEXT).expect("TOML");
    document.set("replications=2").expect("a value");
    document.set("duration=\"3m\"").expect("a value");
    document.set("faults=[{ kind = 'crash', nodes = 'n1', at = '2m' }]").expect("a value");
    let axes: Vec<String> = axes.iter().map(|axis| (*axis).to_owned()).collect();
    let sweep = Sweep::extract(&mut document, &axes, &[]).unwrap_or_else(|page| panic!("{page}"));
    let mut page = SweepPage::new(sweep.axes());
    for position in 0..sweep.combinations() {
        let document = sweep.document(&document, position).unwrap_or_else(|page| panic!("{page}"));
        let scenario = Scenario::read(&document, Path::new("")).unwrap_or_else(|page| panic!("{page}"));
        let (records, _) = runs(&scenario);
        page.add(&CellRow::of(position as u32, sweep.labels(position), &scenario, &records));
    }
    let texts = SweepPageTexts {
        name: "small".to_owned(),
        about: String::new(),
        author_notes: Vec::new(),
        command: "hbsim sweep small".to_owned(),
    };
    (page.page(texts), sweep.combinations() as usize)
}

#[test]
fn two_swept_keys_give_a_heatmap() {
    let (page, cells) = sweep_page(&["topology.interval=500ms,1s,2s", "detector.timeout=2500ms,9s"]);
    let maps: Vec<_> = charts(&page)
        .filter_map(|chart| match &chart.drawing {
            Drawing::Heatmap { x, y, cells, colour } => Some((x, y, cells, colour)),
            _ => None,
        })
        .collect();
    assert_eq!(maps.len(), 2, "false positives and detection time");
    let (x, y, map_cells, colour) = maps[0];
    assert_eq!(
        (&x.categories[..], &y.categories[..]),
        (&["2500ms".to_owned(), "9s".to_owned()][..], &["500ms", "1s", "2s"].map(str::to_owned)[..])
    );
    assert!(map_cells.len() == cells && colour.logarithmic);
    for cell in map_cells {
        assert!(cell.value > 0.0, "a cell without false positives is coloured by its upper limit");
        assert_eq!(cell.is_bound, cell.text.starts_with('<'), "{}", cell.text);
    }
    assert!(map_cells.iter().any(|cell| cell.is_bound) && map_cells.iter().any(|cell| !cell.is_bound));
}

#[test]
fn scatter_plot_marks_the_pareto_front() {
    let (page, cells) = sweep_page(&["detector.timeout=2s,2500ms,3s,4s,6s,9s", "network.loss=0.05,0.2"]);
    let points = charts(&page).find_map(|chart| match &chart.drawing {
        Drawing::Points { points, .. } => Some(points),
        _ => None,
    });
    let points = points.expect("a scatter");
    assert_eq!(points.len(), cells);
    for point in points {
        // The upper limits are compared, so that a setting without false positives is not always better than others.
        let upper_limit = |one: &ScatterPoint| one.y_range.map_or(one.y, |[_, high]| high);
        let is_dominated = points.iter().any(|other| {
            other.x <= point.x
                && upper_limit(other) <= upper_limit(point)
                && (other.x < point.x || upper_limit(other) < upper_limit(point))
        });
        assert_eq!(point.on_front, !is_dominated, "{}", point.tooltip);
        assert!(!point.is_bound || point.y_range.is_none());
    }
}

#[test]
fn large_sweeps_are_thinned_with_a_note() {
    let (page, cells) = sweep_page(&["detector.timeout='2s..8.4s step 100ms'", "network.loss=0,0.1,0.2"]);
    assert_eq!(cells, 195);
    let notes: Vec<&String> = page.sections.iter().flat_map(|section| &section.notes).collect();
    assert!(notes.iter().any(|note| note.contains("24 of 65 values of timeout are shown.")), "{notes:?}");
    let table = section(&page, "All settings").table.as_ref().expect("a table");
    assert_eq!(table.rows.len(), 195);
    assert!(crate::report::to_html(&page.clone().into()).len() < 1_500_000);
}

#[test]
fn long_tables_are_truncated_with_a_note() {
    let rows = (0..1000).map(|number| vec![number.to_string()]).collect();
    let truncated =
        charts::section("a", Vec::new()).with_table(charts::table(&["n"], rows), "rows are in a.csv");
    assert_eq!(truncated.table.map(|table| table.rows.len()), Some(charts::MAX_ROWS));
    assert_eq!(truncated.notes, ["700 more rows are in a.csv."]);
}

#[test]
fn comparison_page_describes_differences_from_the_first_scenario() {
    let scenarios = [scenario(&[]), scenario(&["name='slow'", "detector.timeout='6s'"])];
    let compared: Vec<ComparedScenario> =
        scenarios.iter().map(|scenario| ComparedScenario::of(scenario, &runs(scenario).0)).collect();
    let texts = ComparisonPageTexts { command: "hbsim compare".to_owned() };
    let page = comparison_page(&compared, texts);
    assert!(page.headline.starts_with("small detects crashes fastest"), "{}", page.headline);
    let differences = section(&page, "Comparison with small");
    assert!(
        differences.text[1].starts_with("slow detects crashes 3.499 s later (3.497 … 3.501 s; pairing"),
        "{:?}",
        differences.text
    );
    let Drawing::ErrorBars { bars, .. } = &differences.charts[0].drawing else { panic!("error bars") };
    let later = bars[0].value.expect("a value");
    assert!((3.0..4.0).contains(&later), "{later}");
    assert!(bars[0].low.expect("an end") <= later && later <= bars[0].high.expect("an end"));
    assert!(
        page.facts.iter().any(|(_, fact)| fact.starts_with("All scenarios have the same 36 crashes")),
        "{:?}",
        page.facts
    );
}

#[test]
fn example_run_has_a_wrong_opinion_or_a_crash() {
    let of = |changes: &[&str]| ExampleRun::choose(&runs(&scenario(changes)).0);
    assert_eq!(of(&["network.loss=0"]), 0, "all have crashes");
    assert_eq!(of(&["network.loss=0", "faults=[]"]), 0);
    let rare = scenario(&["network.loss=0.01"]);
    let (records, _) = runs(&rare);
    let first = records.iter().position(|run| run.outcome.wrong_opinions_total() > 0);
    assert!(first.is_some_and(|first| first > 0), "{first:?}: the first run must have no wrong opinion");
    assert_eq!(Some(ExampleRun::choose(&records) as usize), first);
}
