//! The section about wrong opinions: when they began, why, and how long they lasted.

use super::distribution::weighted_cumulative_steps;
use super::page::RunPage;
use crate::engine::outcome::run_outcome::Cause;
use crate::metrics;
use crate::numbers::{format_number, format_seconds};
use crate::output::Section;
use crate::output::charts::{
    format_estimate, number_axis, round_for_chart, section, share_axis, table, time_axis,
};
use crate::output::run::WRONG_OPINION_CAUSES;
use crate::report::chart::{Chart, Curve, Drawing, StackedBar};

/// The section about wrong opinions.
pub(in crate::output) fn wrong_opinions(page: &RunPage<'_>) -> Section {
    let count = page.report.value("wrong_opinions").unwrap_or(0.0);
    if count == 0.0 {
        let texts = page.report.false_positive_sentence();
        return section("Wrong opinions", vec![texts.trim().to_owned()]);
    }
    let seen = page.chart_data.wrong_opinion_count() as f64;
    let mut notes = Vec::new();
    if seen < count {
        notes.push(format!(
            "The charts show the first {} of {} wrong opinions, because only a limited number per run is stored.",
            format_number(seen),
            format_number(count)
        ));
    }
    let text = vec![page.report.false_positive_sentence().trim().to_owned()];
    let charts = over_time(page).into_iter().chain(durations(page)).collect();
    let rows = WRONG_OPINION_CAUSES
        .into_iter()
        .filter_map(|(why, name)| cause_row(page, why, name, count))
        .collect();
    Section {
        charts,
        table: Some(table(&["cause", "#wrong opinions", "#share", "95 % interval"], rows)),
        notes,
        ..section("Wrong opinions", text)
    }
}

/// A row of the table of causes; `None` if there were none.
fn cause_row(page: &RunPage<'_>, why: &str, name: &str, all: f64) -> Option<Vec<String>> {
    let estimate = page.report.estimate(name).filter(|estimate| estimate.value > 0.0)?;
    let share = format!("{} %", format_number(100.0 * estimate.value / all));
    Some(vec![
        why.to_owned(),
        format_number(estimate.value),
        share,
        crate::output::run::confidence_text(name, estimate, format_number),
    ])
}

/// The number of wrong opinions over time, by cause.
fn over_time(page: &RunPage<'_>) -> Option<Chart> {
    let chart_data = page.chart_data;
    let causes: Vec<usize> = (0..Cause::ALL.len())
        .filter(|cause| chart_data.wrong_opinions.iter().any(|bin| bin[*cause] > 0))
        .collect();
    if causes.is_empty() {
        return None;
    }
    let bar = |(number, [from, until]): (usize, [f64; 2])| {
        let heights = causes.iter().map(|cause| chart_data.wrong_opinions[number][*cause] as f64).collect();
        StackedBar { from, until, heights }
    };
    let bars: Vec<StackedBar> = chart_data.bins().map(bar).collect();
    let runs = page.report.records.len();
    let in_all =
        if runs == 1 { String::new() } else { format!(", in all {} runs", format_number(runs as f64)) };
    let busiest = bars.iter().max_by(|one, other| {
        let height = |bar: &StackedBar| bar.heights.iter().sum::<f64>();
        // Takes the first of equal ones.
        height(one).total_cmp(&height(other)).then(other.from.total_cmp(&one.from))
    })?;
    let summary = format!(
        "Most wrong opinions began between {} and {}: {}.",
        format_seconds(busiest.from),
        format_seconds(busiest.until),
        format_number(busiest.heights.iter().sum())
    );
    let drawing = Drawing::StackedBars {
        x: time_axis("time in the run"),
        y: number_axis(format!("wrong opinions per {}", chart_data.bin_width)),
        categories: causes.iter().map(|cause| WRONG_OPINION_CAUSES[*cause].0.to_owned()).collect(),
        bars,
    };
    Some(Chart { title: format!("Start of wrong opinions{in_all}"), summary, drawing })
}

/// The distribution of the durations.
fn durations(page: &RunPage<'_>) -> Option<Chart> {
    let lengths = page.chart_data.lengths();
    let (longest, _) = *lengths.last()?;
    let ended: u64 = lengths.iter().map(|(_, count)| count).sum();
    let curve = Curve {
        name: "simulated".to_owned(),
        stepped: true,
        points: weighted_cumulative_steps(&lengths),
        band: Vec::new(),
    };
    let mean = metrics::find_estimate(&page.report.summary.estimates, "wrong_opinion_s_mean");
    let mean = mean
        .map_or_else(String::new, |mean| format!(" The mean is {}.", format_estimate(mean, format_seconds)));
    let without_end = page.chart_data.without_end;
    let omitted = match without_end {
        0 => String::new(),
        count => format!(" {} that did not end within the run are left out.", format_number(count as f64)),
    };
    let drawing = Drawing::Curves {
        x: time_axis("duration"),
        y: share_axis("share of wrong opinions"),
        curves: vec![curve],
        vertical_lines: Vec::new(),
    };
    Some(Chart {
        title: format!("Duration of {} wrong opinions", format_number(ended as f64)),
        summary: format!("The longest lasted {}.{mean}{omitted}", format_seconds(round_for_chart(longest))),
        drawing,
    })
}
