//! Writes unusual reports for the browser test: empty charts, very large ones, and hostile texts.
//! All figures are invented. Run it with `cargo run --example gallery FOLDER`.

use std::path::PathBuf;

use hbsim::Report;
use hbsim::internals::{
    AxisUnit, BandPoint, Block, CategoryAxis, Chart, ConditionPeriod, Curve, Drawing, ErrorBar,
    HeatmapCell, Lane, MinMax, NodeCondition, NumberAxis, OpinionPeriod, ReportTable, ScatterPoint,
    Section, StackedBar, VerticalLine,
};

fn main() -> std::io::Result<()> {
    let folder =
        PathBuf::from(std::env::args().nth(1).unwrap_or_else(|| "target/gallery".to_owned()));
    std::fs::create_dir_all(&folder)?;
    for (name, report) in [("empty", empty()), ("hostile", hostile()), ("huge", huge())] {
        std::fs::write(folder.join(format!("{name}.html")), report.to_html())?;
    }
    Ok(())
}

/// A small random number generator that returns the same numbers between 0 and 1 each time.
struct Random(u64);

impl Random {
    fn next(&mut self) -> f64 {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as f64 / (1_u64 << 31) as f64
    }
}

/// How many elements each kind of chart has.
struct ChartSizes {
    curves: usize,
    curve_points: usize,
    categories: usize,
    stacked_bars: usize,
    lanes: usize,
    opinions: usize,
    error_bars: usize,
    grid_size: usize,
    points: usize,
}

/// One chart of every kind. `name` makes the texts in it.
fn drawings(
    amount: &ChartSizes,
    mut name: impl FnMut() -> String,
    logarithmic: bool,
) -> Vec<(&'static str, Drawing)> {
    let mut random = Random(1);
    let mut next = || random.next();
    let x = |name: String| NumberAxis { label: name, unit: AxisUnit::Seconds, logarithmic: false };
    let y = |name: String| NumberAxis { label: name, unit: AxisUnit::Number, logarithmic };
    let curves = (0..amount.curves).map(|number| Curve {
        name: name(),
        stepped: number % 2 == 0,
        points: (0..amount.curve_points)
            .map(|position| [position as f64, next() * (number + 1) as f64])
            .collect(),
        ..Curve::default()
    });
    let curves = curves.collect();
    let vertical_lines =
        (0..amount.curves).map(|line| VerticalLine { at: line as f64, label: name() }).collect();
    let categories: Vec<String> = (0..amount.categories).map(|_| name()).collect();
    let stacked_bars = (0..amount.stacked_bars).map(|position| StackedBar {
        from: position as f64,
        until: (position + 1) as f64,
        heights: (0..amount.categories).map(|_| (next() * 9.0).floor()).collect(),
    });
    let stacked_bars = stacked_bars.collect();
    let lanes = (0..amount.lanes).map(|_| {
        let at = next() * 3000.0;
        let what = [
            NodeCondition::Crashed,
            NodeCondition::Paused,
            NodeCondition::Partitioned,
            NodeCondition::Degraded,
        ][(next() * 4.0) as usize % 4];
        let opinions = (0..amount.opinions).map(|_| {
            let from = at + next() * 400.0;
            OpinionPeriod {
                observer: name(),
                from,
                until: from + next() * 300.0,
                dead: next() < 0.5,
                wrong: next() < 0.5,
            }
        });
        let opinions = opinions.collect();
        Lane {
            name: name(),
            states: vec![ConditionPeriod {
                from: at,
                until: at + 200.0,
                condition: what,
                by_action: false,
                note: name(),
            }],
            opinions,
            group: name(),
            heartbeats: vec![at],
        }
    });
    let lanes = lanes.collect();
    let error_bars = (0..amount.error_bars).map(|number| {
        let value = 1.0 + 1000.0 * next();
        ErrorBar {
            panel: String::new(),
            name: name(),
            group: name(),
            value: (number % 3 > 0).then_some(value),
            low: Some(value * 0.5),
            high: Some(value * 2.0),
        }
    });
    let error_bars = error_bars.collect();
    let category_axis = |label: String, name: &mut dyn FnMut() -> String| CategoryAxis {
        label,
        categories: (0..amount.grid_size).map(|_| name()).collect(),
    };
    let (columns, rows) = (category_axis(name(), &mut name), category_axis(name(), &mut name));
    let cells = (0..amount.grid_size * amount.grid_size).map(|cell| HeatmapCell {
        column: cell % amount.grid_size,
        row: cell / amount.grid_size,
        value: 1000.0 * next() + 0.01,
        text: name(),
        is_bound: next() < 0.2,
        tooltip: name(),
    });
    let cells = cells.collect();
    let points = (0..amount.points).map(|point| ScatterPoint {
        x: 1.0 + 1000.0 * next(),
        x_range: Some(MinMax { min: 1.0, max: 1000.0 }),
        y: next(),
        y_range: Some(MinMax { min: 0.0, max: 1.0 }),
        is_bound: point % 7 == 0,
        group: name(),
        tooltip: name(),
        panel: String::new(),
        is_on_line: false,
        has_problem: point % 50 == 0,
        label: if point % 100 == 0 { name() } else { String::new() },
    });
    let points = points.collect();
    vec![
        ("Curves", Drawing::Curves { x: x(name()), y: y(name()), curves, vertical_lines }),
        (
            "Stacked bars",
            Drawing::StackedBars {
                x: x(name()),
                y: y(name()),
                categories,
                bars: stacked_bars,
                vertical_lines: Vec::new(),
            },
        ),
        ("Lanes", Drawing::Lanes { x: x(name()), lanes, from: 0.0, until: 3600.0 }),
        ("Error bars", Drawing::ErrorBars { x: y(name()), bars: error_bars }),
        ("Heatmap", Drawing::Heatmap { x: columns, y: rows, colour: y(name()), cells }),
        ("Points", Drawing::Points { x: x(name()), y: y(name()), points }),
    ]
}

fn section(kind: &str, drawing: Drawing) -> Section {
    Section::new(
        kind,
        [Block::Chart(Chart { title: kind.to_owned(), summary: kind.to_owned(), drawing })],
    )
}

/// Charts without data, and charts with values that are not numbers.
fn empty() -> Report {
    let none = ChartSizes {
        curves: 0,
        curve_points: 0,
        categories: 0,
        stacked_bars: 0,
        lanes: 0,
        opinions: 0,
        error_bars: 0,
        grid_size: 0,
        points: 0,
    };
    let one = ChartSizes {
        curves: 1,
        curve_points: 1,
        categories: 1,
        stacked_bars: 1,
        lanes: 1,
        opinions: 1,
        error_bars: 2,
        grid_size: 1,
        points: 1,
    };
    let mut sections: Vec<Section> = drawings(&none, String::new, false)
        .into_iter()
        .map(|(kind, drawing)| section(kind, drawing))
        .collect();
    for logarithmic in [false, true] {
        let kinds = drawings(&one, || "one".to_owned(), logarithmic);
        sections.extend(kinds.into_iter().map(|(kind, drawing)| section(kind, drawing)));
    }
    let odd = Curve {
        panel: String::new(),
        problems: Vec::new(),
        name: "not a number".into(),
        stepped: false,
        points: vec![[0.0, f64::NAN], [1.0, 0.0], [2.0, f64::INFINITY], [3.0, 1.0]],
        band: vec![BandPoint { x: 0.0, low: f64::NEG_INFINITY, high: f64::NAN }],
        upper_limits: vec![[4.0, 0.5], [5.0, f64::NAN]],
    };
    let axis = |logarithmic| NumberAxis { label: "odd".into(), unit: AxisUnit::Share, logarithmic };
    let curves = Drawing::Curves {
        x: axis(false),
        y: axis(true),
        curves: vec![odd],
        vertical_lines: Vec::new(),
    };
    sections.push(section("Curves", curves));
    Report { title: "Empty".into(), details: sections, ..Report::default() }
}

/// Texts that would be dangerous if they ever became markup or script.
const HOSTILE: [&str; 9] = [
    "</script><script>alert('hostile')</script>",
    "<img src=x onerror=alert('hostile')>",
    "\"><svg onload=alert('hostile')><title>",
    "'\"`--><!--<script>alert('hostile')//",
    "]]></style><iframe src=//hostile.example></iframe>",
    "&lt;b&gt;&#60;script&#62; \u{2028}\u{2029} \u{0}\u{7}\u{1b}[31m\r",
    "\u{202e}desrever \\u003cscript\\u003e ${alert('hostile')} \
     {{constructor.constructor('alert(1)')()}}",
    "javascript:alert('hostile')",
    "url(https://hostile.example/x.png) var(--ink) __proto__ constructor toString",
];

/// Hostile texts in every place of a page.
fn hostile() -> Report {
    let mut counter = 0;
    let mut name = || {
        counter += 1;
        format!("{} {counter}", HOSTILE[counter % HOSTILE.len()])
    };
    let amount = ChartSizes {
        curves: 9,
        curve_points: 20,
        categories: 9,
        stacked_bars: 12,
        lanes: 9,
        opinions: 3,
        error_bars: 9,
        grid_size: 9,
        points: 201,
    };
    let details = drawings(&amount, &mut name, false)
        .into_iter()
        .map(|(_, drawing)| section(&name(), drawing))
        .collect();
    let table = ReportTable::new(&HOSTILE, vec![HOSTILE.map(str::to_owned).to_vec(); 3]);
    Report {
        title: name(),
        question: name(),
        answer: name(),
        setup: name(),
        overview: vec![
            Block::Paragraph(name()),
            Block::Note(name()),
            Block::Code(name()),
            Block::Facts(HOSTILE.map(|text| (text.to_owned(), text.to_owned())).to_vec()),
            Block::Table(table.clone()),
            Block::Table(table.collapsed()),
        ],
        details,
        footer: HOSTILE.map(str::to_owned).to_vec(),
        command: name(),
        ..Report::default()
    }
}

/// Very large charts.
fn huge() -> Report {
    let amount = ChartSizes {
        curves: 10,
        curve_points: 2500,
        categories: 10,
        stacked_bars: 240,
        lanes: 60,
        opinions: 8,
        error_bars: 80,
        grid_size: 40,
        points: 1200,
    };
    let mut counter = 0;
    let name = move || {
        counter += 1;
        format!("name {}", counter % 17)
    };
    let sections = drawings(&amount, name, true)
        .into_iter()
        .map(|(kind, drawing)| section(kind, drawing))
        .collect();
    Report { title: "Huge".into(), details: sections, ..Report::default() }
}
