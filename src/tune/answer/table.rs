//! The table of `hbsim tune`, with a row for each setting, and the same rows as a chart.

use hbsim_base::units::short_duration;
use hbsim_report::ReportTable;
use hbsim_report::chart::{Chart, Drawing, ErrorBar};
use hbsim_sim::scenario::Scenario;

use super::Advice;
use super::changes::{changed_values, values_of};
use super::figure::Figure;
use crate::answers::charts::{TRADE_OFF, time_axis};
use crate::tune::evidence::is_unmeasured;
use crate::tune::node_fault::NodeFault;

/// Figures that differ by less than this share only do so by chance.
const NOISE: f64 = 0.02;

pub(super) fn table(advice: &Advice) -> ReportTable {
    let tuning = &advice.tuning;
    let rows = tuning.rows();
    let figures = shown_figures(advice);

    // The values that tell the rows apart. A single row has its interval and its timeout.
    let changed =
        Vec::from_iter(rows.iter().flat_map(|(_, row)| changed_values(&tuning.current, row)));
    let mut shown = values_of(&tuning.current);
    if changed.is_empty() {
        shown.retain(|value| value.is_main);
    } else {
        shown.retain(|value| changed.iter().any(|one| one.name == value.name));
    }
    let names = Vec::from_iter(shown.into_iter().map(|value| value.name));

    let mut headings = vec![String::new()];
    for name in &names {
        headings.push(format!("#{}", short_name(name, &advice.scenario)));
    }
    for figure in &figures {
        let mark = if lacks_samples(advice, *figure) { "*" } else { "" };
        headings.push(format!("#{}{mark}", figure.heading(&advice.goals)));
    }

    let mut cells = Vec::new();
    for (name, review) in rows {
        let mut row = vec![name.to_owned()];
        let values = values_of(review);
        for name in &names {
            let value = values.iter().find(|value| value.name == *name);
            row.push(value.map_or_default(|value| value.text.clone()));
        }
        row.extend(figures.iter().map(|figure| figure.cell(review)));
        cells.push(row);
    }

    ReportTable { key_columns: 1, ..ReportTable::new(&headings, cells) }
}

/// Leaves out the columns that would say nothing, or the same as another one.
pub(super) fn shown_figures(advice: &Advice) -> Vec<Figure> {
    let rows = advice.tuning.rows();
    let current = &advice.tuning.current;
    let is_shown = |figure: &Figure| {
        let mut values = rows.iter().filter_map(|(_, row)| figure.of(row));
        let differs = |row| (figure.loss(current, row) - 1.0).abs() > NOISE;
        match figure {
            Figure::Survived(NodeFault::Stall) => {
                advice.scenario.stall_noticed_after().is_some()
                    || advice.goals.names_fault(NodeFault::Stall)
            }
            Figure::DetectionOfHang => rows.iter().any(|(_, row)| differs(row)),
            Figure::LostMonitor => values.any(|share| share > 0.0),
            Figure::Messages => rows.len() == 1 || rows.iter().any(|(_, row)| differs(row)),
            _ => values.next().is_some(),
        }
    };
    Figure::ALL.into_iter().filter(is_shown).collect()
}

pub(super) fn lacks_samples(advice: &Advice, figure: Figure) -> bool {
    figure.fault().is_some_and(|fault| is_unmeasured(&advice.scenario, fault))
}

/// The last part of a name such as `broker.session.timeout.ms`, unless another one has that word.
fn short_name<'a>(name: &'a str, scenario: &Scenario) -> &'a str {
    let last_part = name.trim_end_matches(".ms").rsplit('.').next().unwrap_or(name);
    let mut main = scenario.real_system.parameters.iter().filter(|one| one.role.is_some());
    if main.any(|other| other.name != name && other.name.contains(last_part)) {
        name
    } else {
        last_part
    }
}

/// The times of the table as bars. `None` if the cluster works with no setting.
pub(super) fn chart(advice: &Advice) -> Option<Chart> {
    let mut rows = advice.tuning.rows();
    // A cluster that does not work can seem fast, and safe from further harm.
    rows.retain(|(_, row)| row.breakdown.is_none());

    let mut bars = Vec::new();
    for figure in shown_figures(advice) {
        let mut name = match figure {
            Figure::Detection => "detects a failure".to_owned(),
            // The limit for stalls can be so long that it would dwarf all other bars.
            Figure::Survived(NodeFault::Stall) if !advice.goals.names_fault(NodeFault::Stall) => {
                continue;
            }
            Figure::Survived(fault) => format!("survives {}", fault.with_article()),
            _ => continue,
        };
        if lacks_samples(advice, figure) {
            name += " (model)";
        }
        for (group, row) in &rows {
            if let Some(value) = figure.of(row).filter(|value| value.is_finite()) {
                bars.push(ErrorBar {
                    name: name.clone(),
                    group: (*group).to_owned(),
                    value: Some(value),
                    text: short_duration(value),
                    ..ErrorBar::default()
                });
            }
        }
    }
    if bars.is_empty() {
        return None;
    }
    Some(Chart::new(
        TRADE_OFF,
        "How soon is a failure detected, and which faults are survived?",
        "The detection time and the longest harmless faults of each setting.",
        Drawing::ErrorBars { x: time_axis("time"), bars },
    ))
}
