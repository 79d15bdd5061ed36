//! Links between the documents lead to files and headings that exist, and tables are whole.

use std::fs;
use std::path::Path;

use hbsim_test_support::project;

use super::pages;

/// The text of a document without its code blocks.
fn prose(path: &Path) -> String {
    fs::read_to_string(path).expect("the document can be read").split("```").step_by(2).collect()
}

/// The anchor that GitHub gives to a heading.
fn anchor(line: &str) -> Option<String> {
    let heading = line.strip_prefix('#')?.trim_start_matches('#').trim().to_lowercase();
    Some(
        heading
            .chars()
            .filter(|c| c.is_alphanumeric() || "-_ ".contains(*c))
            .collect::<String>()
            .replace(' ', "-"),
    )
}

#[test]
fn every_link_has_a_target() {
    let mut count = 0;
    let mut broken = Vec::new();
    for page in pages() {
        let path = project().join(&page.name);
        let text = prose(&path);
        let links = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
        for link in links.filter(|link| !link.contains("://")) {
            let (file, heading) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() { path.clone() } else { path.with_file_name(file) };
            let has_heading =
                || prose(&target).lines().filter_map(anchor).any(|found| found == heading);
            if !target.exists() || !heading.is_empty() && !has_heading() {
                broken.push(format!("{}: {link}", page.name));
            }
            count += 1;
        }
    }
    assert!(count > 100, "only {count} links were found");
    assert!(broken.is_empty(), "{broken:#?}");
}

/// A script that replaces a row by its first cell can hit the wrong table.
#[test]
fn all_rows_of_a_table_have_the_same_number_of_cells() {
    let bars = |row: &str| row.replace("\\|", "").matches('|').count();
    for page in pages() {
        let text = prose(&project().join(&page.name));
        for (row, next) in text.lines().zip(text.lines().skip(1)) {
            if row.starts_with('|') && next.starts_with('|') {
                assert_eq!(bars(row), bars(next), "{}: {next}", page.name);
            }
        }
    }
}
