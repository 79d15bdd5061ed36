//! The first sentences of `hbsim run`: findings, detection time and false positives, in this order.

use hbsim_base::units::{counted, format_number, how_often, percent, short_duration, short_number};
use hbsim_sim::model::{Authority, FaultConfig, SilentRegion};
use hbsim_sim::results::Metric;

use super::RunReport;
use crate::answers::causes::{CAUSES, main_causes};
use crate::answers::findings::failure_noun;
use crate::answers::rare_faults::too_short_sentence;
use crate::answers::setup::list_text;
use crate::answers::uncertainty::NOTABLE_SHARE;

/// When a partition ends, two nodes can mark each other down for a moment, even with a quorum. A
/// split brain lasts for more than this share of a wrong opinion.
const LASTING_SPLIT: f64 = 0.1;

impl RunReport<'_> {
    pub(super) fn answer(&self) -> String {
        let findings = self.summary.findings.iter().map(|finding| finding.sentence());
        let others = [
            // These findings put no mark on a row of a sweep.
            self.killed_sentence(),
            self.unwatched_sentence(),
            self.no_majority_sentence(),
            self.split_brain_sentence(),
            self.silence_sentence(),
            // The detection time, and what it leaves out.
            self.detection_sentence(),
            self.unnoticed_sentence(),
            self.already_dead_sentence(),
            // The false positives, and what they leave out.
            Some(self.false_positive_sentence()),
            too_short_sentence(&self.summary.rare_faults),
            self.summary.burst.clone(),
        ];
        Vec::from_iter(
            findings.chain(self.summary.omission_sentences()).chain(others.into_iter().flatten()),
        )
        .join(" ")
    }

    fn split_brain_sentence(&self) -> Option<String> {
        if let Some(total) = self.value(Metric::TwoLeaders) {
            return (total > 0.0)
                .then(|| format!("Two nodes lead at once for {}.", self.time_per_fault(total)));
        }

        let total = self.total(Metric::SplitBrain);
        let wrong_opinion = self.value(Metric::WrongOpinionMean).unwrap_or(0.0);
        let is_lasting = total > LASTING_SPLIT * wrong_opinion * self.partitions();
        (is_lasting && self.total(Metric::FalsePositivesPartition) > 0.0).then(|| {
            format!(
                "The two sides mark each other down for {}: a split brain.",
                self.time_per_fault(total)
            )
        })
    }

    /// The share of the time of all nodes that a metric in node-seconds has, if it is most of it.
    /// The other sentences then describe only a small part of what happens.
    fn most_of_node_time(&self, metric: Metric) -> Option<String> {
        let all =
            f64::from(self.scenario.watched_nodes()) * self.sum_over_runs(|run| run.counted_s);
        let share = self.total(metric) / all;
        (share > 0.5).then(|| percent(share))
    }

    fn unwatched_sentence(&self) -> Option<String> {
        // Only the holder of a lease is watched.
        let share = self
            .most_of_node_time(Metric::Unmonitored)
            .filter(|_| !self.scenario.topology_properties().elects_leader)?;
        Some(format!("Nobody watches the nodes for {share} of the time."))
    }

    fn killed_sentence(&self) -> Option<String> {
        let share = self.most_of_node_time(Metric::RestartDowntime)?;
        let sentence = format!("Restarts or fencing keep the nodes down for {share} of the time.");
        match self.scenario.actions.and_then(|actions| actions.fail_over) {
            None => Some(sentence),
            // The nodes that a monitor watches are old leaders, which are meant to stay down.
            Some(_) if self.scenario.cluster().non_members() > 0 => None,
            Some(_) => Some(format!(
                "{sentence} The figures for clients assume standbys that are not among them."
            )),
        }
    }

    fn no_majority_sentence(&self) -> Option<String> {
        let members = self.scenario.cluster().members;
        let splits_evenly = |fault: &FaultConfig| match fault {
            FaultConfig::Partition(partition) => partition.leaves_no_majority(members),
            _ => false,
        };
        // Links that lose everything are no fault. But a majority would keep its own nodes up.
        let are_most_stuck = 2.0 * self.total(Metric::StuckDown) / self.runs() > f64::from(members);
        let has_none = are_most_stuck
            && self.scenario.network.deliveries().any(|link| link.loss >= 1.0)
            || self.scenario.faults.iter().any(splits_evenly);
        (has_none && self.is_by_majority() && self.total(Metric::SplitBrain) > 0.0).then(|| {
            "The cluster is split, and no side has a majority: the others outvote each.".to_owned()
        })
    }

    fn detection_sentence(&self) -> Option<String> {
        let crash = failure_noun(self.scenario);
        if self.total(Metric::Detected) == 0.0 {
            let already_dead = self.total(Metric::AlreadyDead);
            let are_all_dead = already_dead > 0.0 && already_dead == self.total(Metric::Crashes);
            return are_all_dead.then(|| "Each node that fails is already marked down.".to_owned());
        }

        let mean = short_duration(self.value(Metric::DetectedMean)?);
        let max = short_duration(self.value(Metric::DetectedMax)?);
        let are_some_left_out =
            self.total(Metric::Undetected) + self.total(Metric::Unnoticed) > 0.0;
        Some(if are_some_left_out {
            format!("If a {crash} is detected, that takes {mean} on average.")
        } else if self.total(Metric::Detected) == 1.0 {
            format!("The only {crash} is detected after {mean}.")
        } else if mean == max {
            format!("A {crash} is detected after {mean}.")
        } else {
            format!("A {crash} is detected after {mean} on average; the slowest took {max}.")
        })
    }

    /// Names the crashes that have no detection time because they were over too soon.
    fn unnoticed_sentence(&self) -> Option<String> {
        let longest = short_duration(self.value(Metric::UnnoticedMax)?);
        let unnoticed = self.total(Metric::Unnoticed);
        Some(format!(
            "The detection time leaves out {} of {}, because the node is back before the cluster \
             notices, after at most {longest}.",
            format_number(unnoticed),
            counted(self.total(Metric::Crashes), failure_noun(self.scenario))
        ))
    }

    /// Says so if the detection time leaves out many crashes, but not all.
    fn already_dead_sentence(&self) -> Option<String> {
        let (left_out, all) = (self.total(Metric::AlreadyDead), self.total(Metric::Crashes));
        (left_out > NOTABLE_SHARE * all && self.total(Metric::Detected) > 0.0).then(|| {
            format!(
                "The detection time leaves out {} of {}, because the node is already marked down.",
                format_number(left_out),
                counted(all, failure_noun(self.scenario))
            )
        })
    }

    fn is_by_majority(&self) -> bool {
        self.scenario.topology_properties().authority == Authority::Majority
    }

    /// The start of a run happens once, so its false positives must not become a rate.
    fn false_positive_sentence(&self) -> String {
        let nodes = match self.total(Metric::FalsePositivesAtStart) / self.runs() {
            0.0 => return self.recurring_false_positives_sentence(),
            1.0 => "a living node".to_owned(),
            nodes => format!("{} living nodes", short_number(nodes)),
        };
        let at_start = format!(
            "At the start of a run, the cluster marks {nodes} down, because the first heartbeat \
             comes too late."
        );
        if self.recurring_false_positives() == 0.0 {
            return format!("{at_start} After that, there are no false positives.");
        }
        let later = self.recurring_false_positives_sentence();
        let (first_letter, rest) = later.split_at(1);
        format!("{at_start} After that, {}{rest}", first_letter.to_lowercase())
    }

    fn recurring_false_positives_sentence(&self) -> String {
        let count = self.recurring_false_positives();
        if count == 0.0 {
            return match self.scenario.conditions {
                Some(_) => {
                    format!(
                        "No false positives in {} {}.",
                        self.node_days(),
                        self.scenario.conditions_text()
                    )
                }
                None => "No false positives.".to_owned(),
            };
        }
        let cause = self.cause_clause();
        match (self.false_positive_rate(), count / self.runs()) {
            // A few events say little about a rate.
            (Some(_), _) if count < 10.0 => {
                format!(
                    "{} occurred in {}{cause}.",
                    counted(count, "false positive"),
                    self.node_days()
                )
            }
            (Some(rate), _) => {
                format!("A false positive occurs {} per node{cause}.", how_often(rate.value))
            }
            (None, 1.0) => format!("A living node is declared dead once per run{cause}."),
            (None, times) => {
                format!(
                    "Living nodes are declared dead {} times per run{cause}.",
                    short_number(times)
                )
            }
        }
    }

    /// The end of the sentence on false positives, which names their main causes.
    fn cause_clause(&self) -> String {
        // A global monitor does not know why a region is silent.
        if self.reaction_to_silence() == Some(SilentRegion::Dead) || !self.scenario.knows_causes() {
            return String::new();
        }

        let is_gossip = self.scenario.topology_properties().has_tables();
        let counts = CAUSES.map(|(cause, metric, _)| match metric {
            Metric::FalsePositivesStartUp => {
                (cause, self.total(metric) - self.total(Metric::FalsePositivesAtStart))
            }
            Metric::FalsePositivesLatency if is_gossip => {
                ("heartbeats that spread too slowly", self.total(metric))
            }
            _ => (cause, self.total(metric)),
        });
        let causes = main_causes(counts);
        let has_others = counts.iter().filter(|(_, count)| *count > 0.0).count() > causes.len();
        format!(", {}because of {}", if has_others { "mostly " } else { "" }, list_text(&causes))
    }
}
