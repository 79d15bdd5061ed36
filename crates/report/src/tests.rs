use super::chart::{AxisUnit, Chart, Curve, Drawing, NumberAxis, VerticalLine};
use super::html::to_html;
use super::{Block, Report, ReportTable, STYLE_SHEET, Section};

/// Texts that would be dangerous without escaping.
pub(crate) const HOSTILE: [&str; 7] = [
    "</script><script>alert(1)</script>",
    "<img src=x onerror=alert(1)>",
    "\"'><svg onload=alert(1)>",
    "]]></style><!--<script>",
    "\0\u{7}\u{1b}[31m\r\u{7f}\u{85}",
    "\u{2028}\u{2029}&lt;script&gt;&#60;",
    "\" onload=\"alert(1)",
];

fn curves(name: &str, points: Vec<[f64; 2]>) -> Drawing {
    let axis = NumberAxis { label: name.to_owned(), unit: AxisUnit::Seconds, logarithmic: false };
    let curve = Curve { name: name.to_owned(), stepped: true, points, ..Curve::default() };
    let vertical_lines = vec![VerticalLine { until: None, at: 1.0, label: name.to_owned() }];
    Drawing::Curves { x: axis.clone(), y: axis, curves: vec![curve], vertical_lines }
}

/// A page with `text` in every place.
fn page_of(text: &str) -> Report {
    let name = || text.to_owned();
    let chart = Chart::new(text, text, text, curves(text, vec![[0.0, 1.0]]));
    let table = ReportTable::new(&[format!("#{text}")], vec![vec![name()], vec![name()]]);
    let details = [
        Block::Paragraph(name()),
        Block::Note(name()),
        Block::Code(name()),
        Block::Table(table.clone().collapsed()),
    ];
    Report {
        title: name(),
        question: name(),
        answer: name(),
        setup: name(),
        overview: vec![
            Block::Facts(vec![(name(), name())]),
            Block::Table(table),
            Block::Chart(chart),
        ],
        details: vec![Section::new(text, details)],
        digest: Some(name()),
        command: name(),
        ..Report::default()
    }
}

#[test]
fn text_begins_with_the_answer_and_has_details_only_on_request() {
    let rows = vec![vec!["gossip".to_owned(), "9 s".to_owned()]];
    let table = ReportTable::new(&["name", "#detection p99"], rows);
    let report = Report {
        overview: vec![Block::Facts(vec![("cost".to_owned(), "low".to_owned())])],
        details: vec![Section::new("Empty", []), Section::new("More", [Block::Table(table)])],
        answer: "Yes.".to_owned(),
        ..Report::default()
    };
    assert_eq!(report.to_text(false), "Yes.\n\ncost   low\n");
    let details = "\nMore\n----\n\n        detection\nname          p99\ngossip        9 s\n";
    assert_eq!(report.to_text(true), report.to_text(false) + details);
}

/// The tags of a page, without its pictures and without the text between them. The length of a
/// text changes the layout of a picture, which has tests of its own.
fn tags(page: &str) -> Vec<&str> {
    let lines = page.lines().filter(|line| !line.contains("<svg class=\"plot\""));
    lines.flat_map(|line| line.split('<').skip(1).filter_map(|tag| tag.split('>').next())).collect()
}

#[test]
fn html_escapes_all_texts() {
    let expected = to_html(&page_of("a name"));
    for text in HOSTILE {
        let page = to_html(&page_of(text));
        assert_eq!(tags(&page), tags(&expected), "{text:?}");
        assert!(page.chars().all(|c| !c.is_control() || c == '\n'), "{text:?}");
    }
    assert!(
        to_html(&page_of(HOSTILE[0]))
            .contains("<h1>&lt;/script&gt;&lt;script&gt;alert(1)&lt;/script&gt;</h1>")
    );
    assert!(
        to_html(&page_of(HOSTILE[4]))
            .contains("<h1>\u{2400}\u{2407}\u{241b}[31m\u{240d}\u{2421}\u{fffd}</h1>")
    );
}

#[test]
fn a_page_has_no_script_and_loads_nothing() {
    let page = to_html(&page_of("a name"));
    for load in ["<script", " src", "href", "://", "@import", "<link", "<iframe", "<img", " on"] {
        assert!(!page.replace(STYLE_SHEET, "").contains(load), "{load}");
    }
    assert!(!STYLE_SHEET.contains("url(") && !STYLE_SHEET.contains("@import"));
    assert!(page.contains("default-src 'none'") && !page.contains("script-src"));
}

#[test]
fn tables_and_charts_are_accessible() {
    let page = to_html(&page_of("a name"));
    assert!(page.contains("<th scope=\"col\">a name</th>"));
    assert!(page.contains("<details>\n<summary>Table with 2 rows</summary>"));
    assert_eq!(page.matches("tabindex=\"0\" role=\"group\"").count(), 2);
    // The style sheet shows one of the two widths.
    assert_eq!(page.matches("role=\"img\" aria-label=\"a name\"").count(), 2);
}

fn small_sweep() -> Report {
    let rows = [
        ["1s", "3s", "44.4 (41–48)", "194"],
        ["1s", "2*3s", "0.15 (0–1)", "194"],
        ["2s", "3s", "1760", "97.1"],
    ];
    let rows = rows.map(|row| row.map(str::to_owned).to_vec()).to_vec();
    let mut table = ReportTable::new(&["#interval", "#timeout", "#count", "#cost"], rows);
    table.key_columns = 2;
    table.columns[3].omits_repeats = true;
    Report::of_blocks(vec![Block::Table(table)])
}

#[test]
fn a_table_aligns_decimal_points_and_says_a_shared_value_once() {
    let expected = [
        "interval  timeout    count           cost",
        "      1s       3s    44.4  (41–48)  194",
        "             2*3s     0.15 (0–1)",
        "      2s       3s  1760              97.1",
    ];
    assert_eq!(Vec::from_iter(small_sweep().to_text(false).lines()), expected);
}

#[test]
fn a_text_in_markdown_becomes_no_heading_no_tag_no_code_and_no_other_character() {
    for (text, expected) in [
        ("# text", r"\# text"),
        ("www.example.org/<h1>", "www.example.org/&lt;h1>"),
        ("~~~", r"\~\~\~"),
        ("&rlm;text", "&amp;rlm;text"),
        ("www.example.org/&rlm;", "www.example.org/&amp;rlm;"),
        ("# &#x202e;text", r"\# &amp;\#x202e;text"),
    ] {
        let report = Report::of_blocks(vec![Block::Paragraph(text.to_owned())]);
        assert_eq!(report.to_markdown(false).trim_end(), expected);
    }
}

#[test]
fn a_table_in_markdown_has_all_cells_and_no_accidental_markup() {
    let expected = [
        "| interval | timeout | count | cost |",
        "| ---: | ---: | ---: | ---: |",
        "| 1s | 3s | 44.4 (41–48) | 194 |",
        r"| 1s | 2\*3s | 0.15 (0–1) | 194 |",
        "| 2s | 3s | 1760 | 97.1 |",
    ];
    assert_eq!(Vec::from_iter(small_sweep().to_markdown(false).lines()), expected);
}
