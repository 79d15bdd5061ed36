//! False positives case by case, and the table of all scenarios in all cases.

use super::FALSE_POSITIVES_LABEL;
use super::side_by_side::MAX_SCENARIOS;
use crate::numbers::{format_number, format_seconds};
use crate::output::Section;
use crate::output::charts::{
    error_bar, format_estimate, left_out_note, logarithmic, number_axis, section, table,
};
use crate::output::comparison::COLUMN_EXPLANATIONS;
use crate::output::{CaseComparison, ComparedScenario};
use crate::report::chart::{Chart, Drawing, ErrorBar};

/// The false positives of all scenarios, with one colour for each case.
pub(super) fn false_positives(cases: &CaseComparison<'_>) -> Section {
    let mut bars: Vec<ErrorBar> = Vec::new();
    for scenario_cases in cases.scenarios.iter().take(MAX_SCENARIOS) {
        for (name, one) in cases.names.iter().zip(&scenario_cases.cases) {
            let estimate = one.estimate("false_positives_per_node_day");
            bars.extend(estimate.map(|estimate| error_bar(&one.summary.name, *name, estimate)));
        }
    }
    let mut notes = vec![COLUMN_EXPLANATIONS[1].to_owned()];
    if cases.scenarios.len() > MAX_SCENARIOS {
        notes.push(left_out_note(cases.scenarios.len() - MAX_SCENARIOS, "scenarios are only in the table"));
    }
    let summary = format!(
        "The chart shows the false positives of {} scenarios in each case.",
        format_number(cases.scenarios.len() as f64)
    );
    let x = logarithmic(number_axis(FALSE_POSITIVES_LABEL));
    let title = "False positives per node and day, by case".to_owned();
    let charts = vec![Chart { title, summary, drawing: Drawing::ErrorBars { x, bars } }];
    let text = "The cluster declared these living nodes dead, per node and day. The bars are 95 % intervals; where no \
    false positive was seen, only the upper limit is drawn.";
    Section { charts, notes, ..section("False positives in each case", vec![text.to_owned()]) }
}

/// The table of all scenarios in all cases.
pub(super) fn measures_table(cases: &CaseComparison<'_>) -> Section {
    let columns = [
        "scenario",
        "case",
        "#crashes detected",
        "#detection by first observer",
        "#detection time, mean",
        "#detection by all observers",
        "#messages per second",
        "#false positives per node and day",
    ];
    let row = |(elects_leader, case, one): (bool, &str, &ComparedScenario)| {
        let cell = |name: &str, format: fn(f64) -> String| {
            one.estimate(name).map_or("-".to_owned(), |estimate| format_estimate(estimate, format))
        };
        vec![
            format!("{}{}", one.summary.name, if elects_leader { " *" } else { "" }),
            case.to_owned(),
            format!("{}/{}", cell("detected", format_number), cell("crashes", format_number)),
            cell("detection_first_s_mean", format_seconds),
            cell("detection_s_mean", format_seconds),
            cell("detection_all_s_mean", format_seconds),
            cell("messages_per_s", format_number),
            cell("false_positives_per_node_day", format_number),
        ]
    };
    let rows = cases.scenarios.iter().flat_map(|scenario_cases| {
        let named = cases.names.iter().zip(&scenario_cases.cases);
        named.map(|(name, one)| row((scenario_cases.elects_leader, name, one)))
    });
    let all = table(&columns, rows.collect());
    let mut section = section("All measures", vec!["95 % intervals are in brackets.".to_owned()]);
    section.notes = COLUMN_EXPLANATIONS.map(str::to_owned).to_vec();
    section.with_table(all.collapsed(), "rows are in summary.csv")
}
