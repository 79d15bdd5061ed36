//! The table of metrics: name, estimate and 95 % interval.

use super::{RunReport, WRONG_OPINION_CAUSES};
use crate::metrics::{Metric, find_metric};
use crate::output::charts::interval_text;
use crate::report::ReportTable;
use crate::units::numbers::{format_number, format_seconds};

/// The labels and the metrics. Indented rows are details, which are left out if they are zero or repeat the row that they
/// belong to.
const ROWS: [(&str, &str); 33] = [
    ("crashes", "crashes"),
    ("  detected", "detected"),
    ("  ended before detection", "missed"),
    ("  not detected by the end", "pending"),
    ("detection time, mean", "detection_s_mean"),
    ("  of detected crashes", "detected_s_mean"),
    ("  by the first observer", "detection_first_s_mean"),
    ("  by the majority", "detection_majority_s_mean"),
    ("  by all observers", "detection_all_s_mean"),
    ("detection time, p50", "detection_s_p50"),
    ("detection time, p99", "detection_s_p99"),
    ("detection time, max", "detection_s_max"),
    ("undetected downtime", "undetected_downtime_s"),
    ("unmonitored node time", "unmonitored_s"),
    ("false positives", "false_positives"),
    ("false positives per node and day", "false_positives_per_node_day"),
    ("false downtime", "false_downtime_s"),
    ("wrong opinions", "wrong_opinions"),
    ("  mean duration", "wrong_opinion_s_mean"),
    ("flaps", "flaps"),
    ("split brain", "split_brain_s"),
    ("time without a leader", "leaderless_s"),
    ("time with several leaders", "two_leaders_s"),
    ("elections", "elections"),
    ("unnecessary elections", "unnecessary_elections"),
    ("messages per second", "messages_per_s"),
    ("  busiest node, busiest second", "messages_peak_per_s"),
    ("bytes per second", "bytes_per_s"),
    ("load of busiest / average node", "load_imbalance"),
    ("messages blocked by a partition", "messages_blocked"),
    ("messages dropped by full queues", "messages_dropped"),
    ("queue wait, mean", "queue_wait_s_mean"),
    ("queue wait, max", "queue_wait_s_max"),
];

impl RunReport<'_> {
    /// The metrics that apply to this scenario.
    pub(super) fn metrics(&self) -> ReportTable {
        let (mut rows, mut above) = (Vec::new(), 0.0);
        for (label, name) in ROWS {
            let value = self.value(name);
            if !label.starts_with(' ') {
                above = value;
            } else if value == 0.0 || value == above {
                continue;
            }
            rows.extend(self.row(label, name));
            match name {
                "wrong_opinions" => rows.extend(self.causes()),
                "messages_per_s" => rows.extend(self.message_kinds()),
                _ => (),
            }
        }
        ReportTable::new(&["", "#estimate", "95 % interval"], rows)
    }

    fn row(&self, label: &str, name: &str) -> Option<Vec<String>> {
        let estimate = self.summary.estimate(name)?;
        let format =
            if find_metric(name).is_some_and(Metric::is_duration) { format_seconds } else { format_number };
        let value = if estimate.value.is_finite() { format(estimate.value) } else { "never".to_owned() };
        Some(vec![label.to_owned(), value, interval_text(estimate, format)])
    }

    fn causes(&self) -> impl Iterator<Item = Vec<String>> {
        let causes = WRONG_OPINION_CAUSES.into_iter().filter(|(_, name)| self.value(name) > 0.0);
        causes.filter_map(|(cause, name)| self.row(&format!("  because of {cause}"), name))
    }

    /// The messages per second of each kind, if there are several.
    fn message_kinds(&self) -> Vec<Vec<String>> {
        let row = |(kind, name): (usize, &&str)| {
            let rate = self.total(|run| run.traffic.sent[kind] as f64) / self.total(|run| run.counted_s);
            (rate > 0.0).then(|| {
                vec![format!("  of kind {}", name.replace('_', " ")), format_number(rate), String::new()]
            })
        };
        let rows: Vec<_> =
            self.scenario.topology.message_kinds().iter().enumerate().filter_map(row).collect();
        if rows.len() > 1 { rows } else { Vec::new() }
    }
}
