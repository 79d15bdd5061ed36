//! The main figures of a scenario: how fast, how often wrong, at what cost.

use super::RunReport;
use crate::engine::outcome::FLAP_WITHIN;
use crate::output::charts::{format_estimate, upper_bound, with_margin};
use crate::output::setup::conditions_text;
use crate::theory::{PredictedValue, Prediction};
use crate::units::numbers::{
    byte_rate, counted, format_number, how_often, how_often_at_most, percent, short_duration, short_number,
};

impl RunReport<'_> {
    /// The figures that apply to this scenario, with their names.
    pub(super) fn facts(&self) -> Vec<(String, String)> {
        let if_any = |name: &str, text: &dyn Fn(f64) -> String| {
            Some(self.value(name)).filter(|value| *value > 0.0).map(text)
        };
        let per_run = |total: f64| short_number(total / self.runs());
        let scenario = self.scenario;
        let duration = short_duration(scenario.duration.seconds());
        let reason = if self.value("false_positives") == 0.0 && self.value("crashes") > 0.0 {
            ", until restarted nodes are marked up"
        } else {
            ""
        };
        let facts = [
            ("detection time", Some(self.detection_fact())),
            ("undetected", if_any("undetected", &|count| self.undetected_fact(count))),
            ("false positives", Some(self.false_positive_fact())),
            ("calculated", self.calculated_fact()),
            (
                "false downtime",
                if_any("false_downtime_s", &|total| {
                    format!("{} node-seconds per run{reason}", per_run(total))
                }),
            ),
            (
                "split brain",
                if_any("split_brain_s", &|_| self.time_per_fault("split_brain_s"))
                    .filter(|_| !scenario.topology_properties().elects_leader),
            ),
            ("elections", if_any("elections", &|total| format!("{} per run", per_run(total)))),
            (
                "unmonitored",
                if_any("unmonitored_s", &|total| {
                    format!("{} node-seconds per run without an observer", per_run(total))
                }),
            ),
            ("flaps", self.flaps_fact()),
            (
                "overload",
                if_any("messages_dropped", &|total| {
                    format!(
                        "full queues drop {} of the messages",
                        percent(total / self.value("messages_sent"))
                    )
                }),
            ),
            ("cost", Some(self.cost_fact())),
            (
                "simulated",
                Some(format!("{} of {duration} {}", counted(self.runs(), "run"), conditions_text(scenario))),
            ),
            ("changed", self.changes()),
        ];
        facts.into_iter().filter_map(|(name, text)| Some((name.to_owned(), text?))).collect()
    }

    fn detection_fact(&self) -> String {
        let Some(mean) = self.summary.estimate("detection_s_mean") else {
            return "no crash to detect".to_owned();
        };
        let mut parts = Vec::new();
        if mean.value.is_finite() {
            parts.push(format!("mean {}", with_margin(mean, short_duration)));
        }
        for quantile in ["p50", "p99", "max"] {
            parts.push(format!(
                "{quantile} {}",
                short_duration(self.value(&format!("detection_s_{quantile}")))
            ));
        }
        match self.value("already_dead") {
            0.0 => parts.join(", "),
            count => format!(
                "{}; the node was already marked down in {}",
                parts.join(", "),
                counted(count, "crash")
            ),
        }
    }

    fn undetected_fact(&self, undetected: f64) -> String {
        let missed = self.value("missed");
        let reasons = [
            (missed, "ended with a restart before detection"),
            (undetected - missed, "lasted until the end of the run"),
        ];
        let reasons = reasons.into_iter().filter(|(count, _)| *count > 0.0);
        reasons
            .map(|(count, reason)| format!("{} {reason}", counted(count, "crash")))
            .collect::<Vec<_>>()
            .join(", ")
    }

    fn false_positive_fact(&self) -> String {
        let count = self.value("false_positives");
        let Some(rate) = self.false_positive_rate() else {
            let runs = counted(self.runs(), "run");
            return match self.summary.estimate("false_positives_per_run").filter(|_| count > 0.0) {
                Some(per_run)
                    if self.records.iter().all(|run| run.outcome.false_positives as f64 == per_run.value) =>
                {
                    format!("{} in every run", format_number(per_run.value))
                }
                Some(per_run) => format!(
                    "{} in {runs}: {} per run",
                    format_number(count),
                    format_estimate(per_run, short_number)
                ),
                None => format!("none in {runs}"),
            };
        };
        let watched = self.node_days();
        if count == 0.0 {
            return format!("none in {watched}: {} per node", how_often_at_most(upper_bound(rate)));
        }
        let per_node = format!(
            "{} in {watched}: {} per node-day",
            format_number(count),
            format_estimate(rate, short_number)
        );
        // Where many occur at once, a rate for the cluster would suggest that they are evenly spread.
        if self.has_only_partitions() || self.wrong_opinions_over_time().is_some() {
            return per_node;
        }
        format!(
            "{per_node}; in the whole cluster {}",
            how_often(count / self.total(|run| run.counted_s) * 86_400.0)
        )
    }

    /// The time in which false positives could occur.
    pub(super) fn node_days(&self) -> String {
        format!("{} node-days", short_number(self.total(|run| run.watched_node_s()) / 86_400.0))
    }

    /// The rate that theory gives, where the simulation is too short to show it.
    fn calculated_fact(&self) -> Option<String> {
        let is_useful =
            self.scenario.topology_model().has_single_observer && self.value("false_positives") < 10.0;
        let rate = self.summary.calculated.filter(|rate| is_useful && *rate > 0.0)?;
        let how_often =
            if rate < 1e-9 { "less than once in a million years".to_owned() } else { how_often(rate) };
        Some(format!("a false positive {how_often} per node"))
    }

    /// The flaps, if they are due to crashes. Otherwise they only repeat the false positives.
    fn flaps_fact(&self) -> Option<String> {
        let (flaps, within) = (self.value("flaps"), short_duration(FLAP_WITHIN.seconds()));
        (flaps > self.value("wrong_opinions") && self.value("elections") == 0.0).then(|| {
            format!(
                "{} per run: an observer marks a node down again within {within}",
                short_number(flaps / self.runs())
            )
        })
    }

    fn cost_fact(&self) -> String {
        let messages = self.value("messages_per_s");
        let all_up = match Prediction::of(self.scenario).messages_per_s {
            PredictedValue::Exactly(all_up) if all_up > 1.05 * messages && self.value("crashes") > 0.0 => {
                format!(" ({} while all nodes are up)", short_number(all_up))
            }
            _ => String::new(),
        };
        let busiest =
            self.total(|run| run.traffic.busiest_node_messages as f64) / self.total(|run| run.counted_s);
        let busiest = match self.scenario.cluster().monitors {
            1 => "all through one monitor".to_owned(),
            _ => format!("busiest node {} messages/s", short_number(busiest)),
        };
        format!(
            "{} messages/s{all_up}, {}, {busiest}",
            short_number(messages),
            byte_rate(self.value("bytes_per_s"))
        )
    }

    fn changes(&self) -> Option<String> {
        let is_shown_elsewhere = |set: &str| {
            let key = set.split('=').next().unwrap_or_default().trim();
            key == "replications" || self.scenario.parameters.iter().any(|parameter| parameter.name == key)
        };
        let mut changes = self.scenario.changed_parameters();
        changes.extend(
            self.experiment.values("--set").filter(|set| !is_shown_elsewhere(set)).map(str::to_owned),
        );
        (!changes.is_empty()).then(|| changes.join(", "))
    }
}
