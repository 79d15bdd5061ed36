//! The main figures of a scenario: how fast, how often wrong, at what cost.

use hbsim_base::units::{
    byte_rate, counted, format_number, how_often_at_most, percent, short_duration, short_number,
};
use hbsim_sim::results::{FLAP_WITHIN, Metric};

use super::RunReport;
use crate::answers::charts::{differ, upper_bound};
use crate::answers::setup::{message_size_text, runs_text};
use crate::answers::uncertainty::format_estimate;

impl RunReport<'_> {
    /// The figures that apply to this scenario, with their names.
    pub(super) fn facts(&self) -> Vec<(String, String)> {
        let scenario = self.scenario;
        let if_any = |metric| Some(self.total(metric)).filter(|total| *total > 0.0);
        let per_run = |metric| if_any(metric).map(|total| short_number(total / self.runs()));
        let dropped = if_any(Metric::MessagesDropped)
            .map(|total| percent(total / self.total(Metric::MessagesSent)));

        // Without a false positive, a living node is only marked down between its restart and its
        // first heartbeat.
        let has_restarts =
            self.total(Metric::Crashes) + self.total(Metric::Leaves) + self.total(Metric::Joins)
                > 0.0;
        let reason = if self.total(Metric::FalsePositives) == 0.0 && has_restarts {
            ", until restarted nodes are marked up"
        } else {
            ""
        };

        // With elections, another row tells of two leaders.
        let split_brain =
            if_any(Metric::SplitBrain).filter(|_| !scenario.topology_properties().elects_leader);
        let at_least = if self.is_sample() { "at least " } else { "" };

        let facts = [
            ("detection time", Some(self.detection_fact())),
            ("observers", self.observers_fact()),
            (
                "already down",
                if_any(Metric::AlreadyDead).map(|count| {
                    format!("{} of a node that was marked down before", counted(count, "crash"))
                }),
            ),
            ("false positives", Some(self.false_positive_fact())),
            ("wrong opinions", self.wrong_opinions_fact()),
            (
                "false downtime",
                per_run(Metric::FalseDowntime)
                    .map(|time| format!("{time} node-seconds per run{reason}")),
            ),
            (
                "split brain",
                split_brain.map(|total| format!("{at_least}{}", self.time_per_fault(total))),
            ),
            ("leader", self.leaders_fact()),
            ("elections", self.elections_fact()),
            ("leaves", self.leaves_fact()),
            ("joins", self.membership_fact(Metric::Joins, Metric::JoinMean)),
            ("restarts", self.restarts_fact()),
            ("failover time", self.failover_fact()),
            ("failed requests", self.failed_requests_fact()),
            ("writes", self.writes_fact()),
            ("collapse", self.collapse_fact()),
            (
                "unmonitored",
                per_run(Metric::Unmonitored)
                    .map(|time| format!("{time} node-seconds per run without an observer")),
            ),
            ("silent regions", self.silence_fact()),
            ("flaps", self.flaps_fact()),
            ("overload", dropped.map(|share| format!("full queues drop {share} of the messages"))),
            ("cost", self.cost_fact()),
            ("message size", message_size_text(scenario)),
            ("between regions", self.regions_fact()),
            ("simulated", Some(runs_text(scenario, self.summary.replications))),
            ("followed", self.followed_fact()),
            ("changed", self.changes()),
        ];
        facts.into_iter().filter_map(|(name, text)| Some((name.to_owned(), text?))).collect()
    }

    fn detection_fact(&self) -> String {
        let Some(mean) = self.summary.estimate(Metric::DetectionMean) else {
            let reason = if self.total(Metric::Unnoticed) > 0.0 {
                "none, because no crash was noticed"
            } else if self.total(Metric::AlreadyDead) > 0.0 {
                "none, because no node that crashed was still trusted"
            } else {
                "no crash to detect"
            };
            return reason.to_owned();
        };

        if self.total(Metric::Pending) == self.total(Metric::Crashes) {
            return "unknown, because each run ends before a detection".to_owned();
        }

        let mut parts = Vec::new();
        if mean.value.is_finite() {
            parts.push(format!("mean {}", format_estimate(mean, short_duration)));
        }
        for (quantile, metric) in [
            ("p50", Metric::DetectionP50),
            ("p99", Metric::DetectionP99),
            ("max", Metric::DetectionMax),
        ] {
            parts.extend(
                self.value(metric).map(|time| format!("{quantile} {}", short_duration(time))),
            );
        }
        parts.join(", ")
    }

    fn false_positive_fact(&self) -> String {
        let count = self.total(Metric::FalsePositives);
        let (runs, rate) = (counted(self.runs(), "run"), self.false_positive_rate());
        let Some(per_run) =
            self.summary.shown(Metric::FalsePositivesPerRun).filter(|_| count > 0.0)
        else {
            return rate.map_or(format!("0 in {runs}"), |rate| {
                let limit = how_often_at_most(upper_bound(rate));
                format!("0 in {}: {limit} per node", self.node_days())
            });
        };
        let per_run = match per_run.interval {
            None => format!("{} in every run", format_number(per_run.value)),
            Some(_) if self.records.len() == 1 => {
                format!("{} in 1 run", format_estimate(per_run, format_number))
            }
            Some(_) => format!("{} per run", format_estimate(per_run, short_number)),
        };
        let (at_start, count) =
            (self.total(Metric::FalsePositivesAtStart), self.recurring_false_positives());
        let per_run = match at_start {
            0.0 => per_run,
            _ if count == 0.0 => return format!("{per_run}, all at the start"),
            _ => format!(
                "{per_run}, {} of them at the start",
                percent(at_start / (at_start + count))
            ),
        };
        let Some(rate) = rate else { return per_run };
        let others = if at_start > 0.0 { "the others " } else { "" };
        format!("{per_run}, {others}{} per node-day", short_number(rate.value))
    }

    /// When the first and the last observer know of a crash, if these times differ.
    fn observers_fact(&self) -> Option<String> {
        let first = self.value(Metric::DetectionFirstMean)?;
        let all = self.value(Metric::DetectionAllMean)?;
        if !differ(first, all) || self.scenario.topology_properties().elects_leader {
            return None;
        }
        let last = match all {
            f64::INFINITY => "some crashes never become known to all".to_owned(),
            _ => format!("the last after {}", short_duration(all)),
        };
        Some(format!("the first knows after {} on average, {last}", short_duration(first)))
    }

    fn leaves_fact(&self) -> Option<String> {
        let mut text = self.membership_fact(Metric::Leaves, Metric::LeaveMean)?;
        let unnoticed = self.per_run(Metric::UnnoticedLeaves);
        if unnoticed > 0.0 {
            text += &format!("; the cluster does not notice {} of them", short_number(unnoticed));
        }
        Some(text)
    }

    /// How many leaves or joins a run has, and how soon the cluster knows of one.
    fn membership_fact(&self, count: Metric, time: Metric) -> Option<String> {
        let mut text = format!("{} per run", short_number(self.per_run(count)));
        if let Some(time) = self.summary.estimate(time) {
            text += &format!(", known after {}", format_estimate(time, short_duration));
        }
        (self.total(count) > 0.0).then_some(text)
    }

    /// Single observers may act on their opinions, even if the cluster does not.
    fn wrong_opinions_fact(&self) -> Option<String> {
        let per_run = self.per_run(Metric::WrongOpinions);
        (per_run > self.per_run(Metric::FalsePositives)).then(|| {
            format!("{} per run: one observer considers a living node dead", short_number(per_run))
        })
    }

    /// The time in which false positives could occur.
    pub(super) fn node_days(&self) -> String {
        format!(
            "{} node-days",
            short_number(self.sum_over_runs(|run| run.watched_node_s()) / 86_400.0)
        )
    }

    /// How many nodes stood for all, if the tables only had a sample.
    fn followed_fact(&self) -> Option<String> {
        let nodes = self.summary.estimate(Metric::FollowedNodes)?.value.round();
        Some(format!(
            "{nodes} of {} nodes per run: all that crash, and a sample for the false positives; \
             --set topology.follow=all follows all",
            self.scenario.cluster().members
        ))
    }

    /// The flaps, if they are due to crashes. Otherwise they only repeat the false positives.
    fn flaps_fact(&self) -> Option<String> {
        let (flaps, within) = (self.total(Metric::Flaps), short_duration(FLAP_WITHIN.seconds()));
        (flaps > self.total(Metric::WrongOpinions) && self.total(Metric::Elections) == 0.0).then(
            || {
                format!(
                    "{} per run: an observer marks a node down again within {within}",
                    short_number(flaps / self.runs())
                )
            },
        )
    }

    fn cost_fact(&self) -> Option<String> {
        let messages = self.value(Metric::MessagesPerSecond)?;
        let busiest = self.value(Metric::BusiestNodeMessagesPerSecond)?;
        let busiest = match self.scenario.cluster().monitors {
            1 => "all through one monitor".to_owned(),
            _ => format!("busiest node {} messages/s", short_number(busiest)),
        };
        Some(format!(
            "{} messages/s, {}, {busiest}",
            short_number(messages),
            byte_rate(self.value(Metric::BytesPerSecond)?)
        ))
    }

    fn changes(&self) -> Option<String> {
        let is_shown_elsewhere = |key: &str| {
            key == "replications"
                || self.scenario.parameters.iter().any(|parameter| parameter.name == key)
        };
        let mut changes = self.scenario.changed_parameters();
        changes.extend(
            self.assignments
                .iter()
                .filter(|set| !is_shown_elsewhere(&set.key))
                .map(ToString::to_string),
        );
        (!changes.is_empty()).then(|| changes.join(", "))
    }
}
