//! The section about messages: by kind, by node, and over time.

use super::page::RunPage;
use crate::numbers::{format_number, format_seconds};
use crate::output::Section;
use crate::output::charts::{
    error_bar, format_estimate, interval_ends, number_axis, round_for_chart, section, table, time_axis,
};
use crate::report::chart::{Chart, Curve, Drawing, ErrorBar};
use crate::statistics::{self, Estimate};

/// A number of messages per second.
struct MessageRate {
    name: String,
    group: &'static str,
    estimate: Estimate,
}

/// The section about messages.
pub(in crate::output) fn traffic_section(page: &RunPage<'_>) -> Section {
    let rates = message_rates(page);
    let bars: Vec<ErrorBar> =
        rates.iter().map(|rate| error_bar(rate.name.clone(), rate.group, rate.estimate)).collect();
    let all = page.report.value("messages_per_s").unwrap_or(0.0);
    let summary = format!("The cluster sends {} messages per second.", format_number(all));
    let drawing = Drawing::ErrorBars { x: number_axis("messages per second"), bars };
    let mut charts = vec![Chart { title: "Messages per second".to_owned(), summary, drawing }];
    charts.extend(over_time(page));
    let rows = rates
        .iter()
        .map(|rate| {
            vec![rate.group.to_owned(), rate.name.clone(), format_estimate(rate.estimate, format_number)]
        })
        .collect();
    let text = "\"Sent\" counts all messages of the cluster. \"One node\" counts what a node sends and receives, so each \
    message counts for two nodes. The bars are 95 % intervals.";
    Section {
        charts,
        table: Some(table(&["", "messages", "#per second"], rows)),
        ..section("Message load", vec![text.to_owned()])
    }
}

fn message_rates(page: &RunPage<'_>) -> Vec<MessageRate> {
    let records = page.report.records;
    let Some(first) = records.first() else { return Vec::new() };
    let mut rates = Vec::new();
    let mut add = |name: String, group, estimate: Option<Estimate>| {
        rates.extend(estimate.map(|estimate| MessageRate { name, group, estimate }));
    };
    let kinds = first.traffic.kinds;
    if kinds.len() > 1 {
        for (kind, name) in kinds.iter().enumerate() {
            let parts: Vec<(f64, f64)> =
                records.iter().map(|run| (run.traffic.sent[kind] as f64, run.counted_s)).collect();
            let is_sent = parts.iter().any(|(sent, _)| *sent > 0.0);
            add(name.replace('_', " "), "sent", statistics::ratio(&parts).filter(|_| is_sent));
        }
    }
    add("all kinds".to_owned(), "sent", page.report.estimate("messages_per_s"));
    let loads: Vec<(f64, f64)> =
        records.iter().map(|run| (run.traffic.handled_messages as f64, run.counted_s * run.nodes)).collect();
    add("the average node".to_owned(), "one node", statistics::ratio(&loads));
    let busiest: Vec<f64> =
        records.iter().map(|run| run.traffic.busiest_node_messages as f64 / run.counted_s).collect();
    add("the busiest node".to_owned(), "one node", statistics::mean(&busiest));
    let peak = page.report.estimate("messages_peak_per_s");
    add("the busiest node, busiest second".to_owned(), "one node", peak);
    rates
}

/// The messages over time, if they were counted per second.
fn over_time(page: &RunPage<'_>) -> Option<Chart> {
    let chart_data = page.chart_data;
    let kinds = page.report.records.first()?.traffic.kinds;
    if chart_data.messages.is_empty() {
        return None;
    }
    let curve = |(kind, name): (usize, &&str)| {
        let mut curve =
            Curve { name: name.replace('_', " "), stepped: false, points: Vec::new(), band: Vec::new() };
        for (bin, [from, until]) in chart_data.bins() {
            let (middle, length) = (f64::midpoint(from, until), until - from);
            let counts: Vec<f64> =
                chart_data.messages.iter().map(|run| run[kind][bin] as f64 / length).collect();
            let Some(estimate) = statistics::mean(&counts) else { continue };
            curve.points.push([round_for_chart(middle), round_for_chart(estimate.value)]);
            if let [Some(low), Some(high)] = interval_ends(estimate.interval) {
                curve.band.push([round_for_chart(middle), low.max(0.0), high]);
            }
        }
        curve
    };
    let curves: Vec<Curve> = kinds.iter().enumerate().map(curve).collect();
    let curves: Vec<Curve> =
        curves.into_iter().filter(|curve| curve.points.iter().any(|[_, rate]| *rate > 0.0)).collect();
    let summary = format!(
        "The curves are means over all runs, in steps of {}.",
        format_seconds(chart_data.bin_width.seconds())
    );
    let drawing = Drawing::Curves {
        x: time_axis("time in the run"),
        y: number_axis("messages per second"),
        curves,
        vertical_lines: Vec::new(),
    };
    Some(Chart { title: "Messages over time".to_owned(), summary, drawing })
}
