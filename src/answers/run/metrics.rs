//! The table of metrics: name, estimate and 95 % interval.

use hbsim_base::units::{format_number, format_seconds};
use hbsim_report::{Block, ReportTable};
use hbsim_sim::results::Metric;

use super::RunReport;
use crate::answers::uncertainty::format_estimate;

impl RunReport<'_> {
    /// The metrics of this scenario, with the names that `--show`, goals and the CSV have for them.
    pub(super) fn metrics(&self) -> Vec<Block> {
        let mut rows = Vec::new();
        for metric in Metric::ALL.iter().copied() {
            let Some(estimate) = self.summary.shown(metric) else { continue };
            let format = if metric.is_duration() { format_seconds } else { format_number };
            let value = match estimate.value {
                0.0 => continue,
                f64::INFINITY => "never".to_owned(),
                _ => format_estimate(estimate, format),
            };
            rows.push(vec![metric.name().to_owned(), value]);
            if metric == Metric::MessagesPerSecond {
                rows.extend(self.message_kinds());
            }
        }
        vec![
            Block::Table(ReportTable::new(&["", "#estimate (95 % interval)"], rows)),
            Block::Note(
                "Metrics that are 0 are left out. hbsim help NAME explains each.".to_owned(),
            ),
        ]
    }

    /// The messages per second of each kind, if there are several.
    fn message_kinds(&self) -> Vec<Vec<String>> {
        let row = |(kind, name): (usize, &&str)| {
            let rate = self.sum_over_runs(|run| run.traffic.sent[kind] as f64)
                / self.sum_over_runs(|run| run.counted_s);
            (rate > 0.0)
                .then(|| vec![format!("  of kind {}", name.replace('_', " ")), format_number(rate)])
        };
        let rows: Vec<_> =
            self.scenario.topology.message_kinds().iter().enumerate().filter_map(row).collect();
        if rows.len() > 1 { rows } else { Vec::new() }
    }
}
