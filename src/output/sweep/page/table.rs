//! The table of all cells.

use super::{SweepCell, SweepPage};
use crate::numbers::{format_number, format_seconds};
use crate::output::Section;
use crate::output::charts::{format_estimate, section, table};

/// The table of all cells.
pub(super) fn measures_table(page: &SweepPage) -> Section {
    let mut columns: Vec<String> = Vec::new();
    for key in &page.keys {
        columns.push(if key.is_ordered { format!("#{}", key.path) } else { key.path.clone() });
    }
    columns.extend(
        [
            "#crashes detected",
            "#detection time, mean",
            "#detection time, p99",
            "#false positives per node and day",
            "#messages per second",
        ]
        .map(str::to_owned),
    );
    let row = |cell: &SweepCell| {
        let keys = page.keys.iter().zip(&cell.values);
        let mut row: Vec<String> = keys.map(|(key, value)| key.values[*value].clone()).collect();
        let time = |estimate| {
            Option::map_or(estimate, "-".to_owned(), |estimate| format_estimate(estimate, format_seconds))
        };
        row.push(format!("{}/{}", format_number(cell.detected), format_number(cell.crashes)));
        row.extend([time(cell.detection_mean), time(cell.detection_p99), cell.false_positives_text()]);
        row.push(cell.messages.map_or("-".to_owned(), |messages| format_estimate(messages, format_number)));
        row
    };
    let names: Vec<&str> = columns.iter().map(String::as_str).collect();
    let all = table(&names, page.cells.iter().map(row).collect());
    let text = "95 % intervals are in brackets. The file summary.csv has all measures of all cells; --out writes it.";
    section("All settings", vec![text.to_owned()]).with_table(all.collapsed(), "cells are in summary.csv")
}
