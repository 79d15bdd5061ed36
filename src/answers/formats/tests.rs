use sha2::{Digest, Sha256};

use super::assets::{self, SCRIPTS, STYLE};
use super::chart::{AxisUnit, Chart, Curve, Drawing, NumberAxis, VerticalLine};
use super::html::to_html;
use super::{Block, Report, ReportTable, Section, chart_json};

/// The maximum size of a page in bytes.
const LIMIT: usize = 1_500_000;

/// Texts that would be dangerous without escaping.
const HOSTILE: [&str; 6] = [
    "</script><script>alert(1)</script>",
    "<img src=x onerror=alert(1)>",
    "\"'><svg onload=alert(1)>",
    "]]></style><!--<script>",
    "\0\u{7}\u{1b}[31m\r\u{7f}\u{85}",
    "\u{2028}\u{2029}&lt;script&gt;&#60;",
];

fn base64(bytes: &[u8]) -> String {
    const DIGITS: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    let mut out = String::new();
    for three in bytes.chunks(3) {
        let bits = three.iter().fold(0_u32, |bits, &byte| bits << 8 | u32::from(byte))
            << (8 * (3 - three.len()));
        for position in 0..4 {
            let digit = DIGITS[(bits >> (18 - 6 * position) & 63) as usize] as char;
            out.push(if position <= three.len() { digit } else { '=' });
        }
    }
    out
}

fn checksum(text: &str) -> String {
    base64(&Sha256::digest(text))
}

fn curves(name: &str, points: Vec<[f64; 2]>) -> Drawing {
    let axis = NumberAxis { label: name.to_owned(), unit: AxisUnit::Seconds, logarithmic: false };
    let curve = Curve { name: name.to_owned(), stepped: true, points, ..Curve::default() };
    let vertical_lines = vec![VerticalLine { at: 1.0, label: name.to_owned() }];
    Drawing::Curves { x: axis.clone(), y: axis, curves: vec![curve], vertical_lines }
}

/// A page with `text` in every place.
fn page_of(text: &str) -> Report {
    let name = || text.to_owned();
    let chart = Chart { title: name(), summary: name(), drawing: curves(text, vec![[0.0, 1.0]]) };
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
        footer: vec![name()],
        command: name(),
        ..Report::default()
    }
}

#[test]
fn text_begins_with_the_answer_and_has_details_only_on_request() {
    let rows = vec![vec!["gossip".to_owned(), "9 s".to_owned()]];
    let table = ReportTable::new(&["name", "#detection\np99"], rows);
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

/// The HTML of a page without its scripts and styles.
fn html_without_assets(page: &Report) -> String {
    let mut text = to_html(page);
    for asset in SCRIPTS.iter().chain([&STYLE]) {
        assert_eq!(text.matches(asset.text).count(), 1);
        text = text.replace(asset.text, "").replace(asset.licence, "");
    }
    text
}

/// The tags of a page, without the text between them.
fn tags(text: &str) -> Vec<&str> {
    text.split('<').skip(1).map(|tag| tag.split('>').next().unwrap_or_default()).collect()
}

#[test]
fn html_escapes_all_texts() {
    let expected = html_without_assets(&page_of("a name"));
    for text in HOSTILE {
        let page = html_without_assets(&page_of(text));
        assert_eq!(tags(&page), tags(&expected), "{text:?}");
        assert!(page.chars().all(|c| !c.is_control() || c == '\n'), "{text:?}");
        assert!(!page.contains(['\u{2028}', '\u{2029}']) || text.contains('\u{2028}'));
    }
    assert!(
        html_without_assets(&page_of(HOSTILE[0]))
            .contains("<h1>&lt;/script&gt;&lt;script&gt;alert(1)&lt;/script&gt;</h1>")
    );
    assert!(
        html_without_assets(&page_of(HOSTILE[4]))
            .contains("<h1>\u{2400}\u{2407}\u{241b}[31m\u{240d}\u{2421}\u{fffd}</h1>")
    );
}

#[test]
fn chart_json_is_html_safe() {
    for text in HOSTILE {
        let written = chart_json::drawing_json(&curves(text, vec![[0.0, 1.0]]));
        assert!(!written.contains(['<', '>', '&', '\u{2028}', '\u{2029}']), "{written}");
        let read: serde_json::Value = serde_json::from_str(&written).expect("it is JSON");
        assert_eq!(read["curves"][0]["name"], text);
        assert_eq!(read["vertical_lines"][0]["label"], text);
    }
}

#[test]
fn chart_json_shortens_numbers_and_writes_null() {
    let points = vec![[0.1 + 0.2, f64::NAN], [f64::INFINITY, 1e-9], [1.0 / 3.0, -0.0]];
    let written = chart_json::drawing_json(&curves("", points));
    assert!(
        written.contains("\"points\":[[0.3,null],[null,0.000000001],[0.333333333,0]]"),
        "{written}"
    );
    assert!(written.starts_with(
        "{\"kind\":\"curves\",\"x\":{\"label\":\"\",\"unit\":\"seconds\",\"logarithmic\":false}"
    ));
}

#[test]
fn html_page_is_self_contained() {
    let page = html_without_assets(&page_of("a name"));
    for load in [
        " src", "http:", "https:", "url(", "@import", "<link", "<iframe", "<img", " style=",
        " onclick",
    ] {
        assert!(!page.contains(load), "{load}");
    }
    assert_eq!(
        page.matches("href=\"").count(),
        page.matches("href=\"#").count(),
        "all links stay on the page"
    );
    assert!(page.contains("default-src 'none'"));
    assert!(!assets::content_security_policy().contains("unsafe"));
}

#[test]
fn html_page_is_small() {
    assert!(to_html(&page_of("a name")).len() < LIMIT / 2);
}

#[test]
fn content_security_policy_has_current_checksums() {
    for asset in SCRIPTS.iter().chain([&STYLE]) {
        assert_eq!(asset.checksum, checksum(asset.text), "of {:?}…", &asset.text[..60]);
        assert!(assets::content_security_policy().contains(asset.checksum));
    }
}

#[test]
fn bundled_libraries_are_unmodified() {
    let [d3, plot, _] = SCRIPTS;
    assert!(d3.text.starts_with("// https://d3js.org v7.9.0 "));
    assert!(plot.text.starts_with("// @observablehq/plot v0.6.17 "));
    assert_eq!([d3.text.len(), plot.text.len()], [279_706, 209_183]);
    let readme = include_str!("assets/README.md");
    for script in [&d3, &plot] {
        let sum: String =
            Sha256::digest(script.text).iter().map(|byte| format!("{byte:02x}")).collect();
        assert!(readme.contains(&sum), "assets/README.md must contain {sum}");
        assert!(
            to_html(&Report::default()).contains(script.licence),
            "the page contains the licence"
        );
    }
}

#[test]
fn assets_can_be_embedded_in_html() {
    for asset in SCRIPTS.iter().chain([&STYLE]) {
        for end in ["</script", "</style", "<!--", "\r"] {
            assert!(!asset.text.to_lowercase().contains(end), "{end:?}");
        }
        assert!(!asset.licence.contains("--"), "the licence is written in an HTML comment");
    }
    let [_, _, own_script] = SCRIPTS;
    for danger in [
        "innerHTML",
        "outerHTML",
        "insertAdjacent",
        "document.write",
        "eval(",
        "Function(",
        "fetch(",
        "localStorage",
    ] {
        assert!(!own_script.text.contains(danger), "{danger}");
    }
}

#[test]
fn html_tables_are_accessible() {
    let page = html_without_assets(&page_of("a name"));
    assert!(page.contains("<th scope=\"col\" class=\"numeric\">a name</th>"));
    assert!(page.contains("<details>\n<summary>Table with 2 rows</summary>"));
    assert_eq!(page.matches("tabindex=\"0\" role=\"group\"").count(), 2);
    assert_eq!(page.matches("role=\"img\"").count(), 1);
    assert!(page.contains("<noscript>"));
}
