//! The question that a scenario asks, and its answer in a few sentences.

use hbsim_base::units::{counted, format_number, how_often, percent, short_duration, short_number};
use hbsim_sim::model::{Authority, FaultConfig, SilentRegion};
use hbsim_sim::results::Metric;
use hbsim_sim::theory::Prediction;

use super::{CAUSES, RunReport};
use crate::answers::findings::failure_noun;
use crate::answers::uncertainty::NOTABLE_SHARE;

/// What a scenario is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Question {
    Leader,
    Partition,
    Undetected,
    FalsePositives,
    Spread,
    Detection,
    Membership,
}

impl Question {
    pub(super) fn text(self) -> &'static str {
        match self {
            Question::Leader => "Who leads, and when?",
            Question::Partition => "Who is declared dead in a partition?",
            Question::Undetected => "Is every crash detected?",
            Question::FalsePositives => "How often is a living node declared dead?",
            Question::Spread => "Who knows of a crash, and when?",
            Question::Detection => "How soon is a crash detected?",
            Question::Membership => "How soon does the cluster know of a leave or a join?",
        }
    }
}

impl RunReport<'_> {
    /// The question follows from the topology, the faults, and what went wrong most often.
    pub(super) fn question(&self) -> Question {
        let properties = self.scenario.topology_properties();
        let false_positives = self.total(Metric::FalsePositives);
        let only_partitions_matter =
            false_positives == 0.0 || self.share_of_cause(Metric::FalsePositivesPartition) > 0.5;
        let spreads = properties.heartbeats.are_relayed
            || (properties.relays_opinions && self.scenario.cluster().globals == 0);
        if properties.elects_leader {
            Question::Leader
        } else if self.has_only_partitions() && only_partitions_matter {
            Question::Partition
        } else if self.total(Metric::Undetected) > false_positives {
            Question::Undetected
        } else if self.has_leaves_or_joins() && false_positives + self.total(Metric::Crashes) == 0.0
        {
            Question::Membership
        } else if 10.0 * false_positives >= self.total(Metric::Crashes) {
            Question::FalsePositives
        } else if spreads && self.spread_sentence().is_some() {
            Question::Spread
        } else {
            Question::Detection
        }
    }

    pub(super) fn answer(&self, question: Question) -> String {
        let (detection, false_positives) =
            (self.detection_sentence(), Some(self.false_positive_sentence()));
        let sentences = match question {
            Question::Leader | Question::Partition if self.is_about_clients() => {
                vec![detection, false_positives]
            }
            Question::Leader
                if !self.has_only_partitions()
                    && self.total(Metric::UnnecessaryElections)
                        > 0.5 * self.total(Metric::Elections) =>
            {
                vec![self.elections_sentence(), self.two_leaders_sentence(), detection]
            }
            Question::Leader => {
                vec![self.two_leaders_sentence(), detection, self.elections_sentence()]
            }
            Question::Partition => vec![Some(self.partition_sentence()), false_positives],
            Question::FalsePositives => vec![false_positives, detection],
            Question::Spread => vec![self.spread_sentence(), false_positives],
            Question::Undetected | Question::Detection | Question::Membership => {
                vec![detection, false_positives]
            }
        };
        let mut sentences: Vec<String> = sentences.into_iter().flatten().collect();
        // What clients experience says more, and the figures below the answer have these times.
        if !self.is_about_clients() {
            let position = if question == Question::Membership { 0 } else { sentences.len() };
            sentences.splice(position..position, self.membership_sentences());
        }
        let position = if self.is_about_clients() { 0 } else { sentences.len() };
        sentences.splice(position..position, self.client_sentences());
        let findings = self.summary.findings.iter().map(|finding| finding.sentence());
        let alarms = [
            self.no_collapse_sentence(),
            self.killed_sentence(),
            // Crashes that are never detected say the same more directly.
            self.unwatched_sentence().filter(|_| question != Question::Undetected),
            self.no_majority_sentence(),
            self.silence_sentence(),
        ];
        sentences.splice(..0, findings.chain(alarms.into_iter().flatten()));
        sentences.extend(self.unnoticed_sentence());
        sentences.extend(self.already_dead_sentence());
        sentences.extend(self.too_short_sentence());
        sentences.extend(self.summary.burst.clone());
        sentences.join(" ")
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

        let longest = self.value(Metric::DetectedMax)?;
        let (mean, max) =
            (short_duration(self.value(Metric::DetectedMean)?), short_duration(longest));
        // The longest time that was seen is a limit only if theory confirms it. It has none for an
        // election.
        let limit = Prediction::of(self.scenario)
            .latest
            .number()
            .filter(|_| !self.scenario.topology_properties().elects_leader);
        let limit = limit.filter(|limit| (longest..=1.05 * longest).contains(limit));
        let are_some_left_out =
            self.total(Metric::Undetected) + self.total(Metric::Unnoticed) > 0.0;
        Some(if are_some_left_out {
            format!("If a {crash} is detected, that takes {mean} on average.")
        } else if self.total(Metric::Detected) == 1.0 {
            format!("The only {crash} is detected after {mean}.")
        } else if mean == max {
            format!("A {crash} is detected after {mean}.")
        } else if let Some(limit) = limit {
            let limit = short_duration(limit);
            format!("A {crash} is detected after {mean} on average, after {limit} at most.")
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

    /// When the first and the last node know of a crash, if these times differ.
    fn spread_sentence(&self) -> Option<String> {
        let (first, all) =
            (self.value(Metric::DetectionFirstMean)?, self.value(Metric::DetectionAllMean)?);
        if self.total(Metric::Undetected) > 0.0 || first >= all {
            return None;
        }
        let (who, known) = match self.is_by_majority() {
            true => ("Most nodes detect", self.value(Metric::DetectionMean)?),
            false => ("The first node detects", first),
        };
        let start = format!(
            "{who} a {} after {} on average",
            failure_noun(self.scenario),
            short_duration(known)
        );
        Some(match all.is_finite() {
            true => {
                format!("{start}, the last one {} later.", short_duration((all - known).max(0.0)))
            }
            false => format!("{start}. Some crashes never become known to all nodes."),
        })
    }

    pub(super) fn is_by_majority(&self) -> bool {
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
        let cause = match self.main_cause() {
            // A global monitor does not know why a region is silent.
            _ if self.reaction_to_silence() == Some(SilentRegion::Dead) => String::new(),
            Some((cause, 1.0)) => format!(", because of {cause}"),
            Some((cause, _)) => format!(", mostly because of {cause}"),
            None => ", for several reasons".to_owned(),
        };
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

    /// The cause of more than half of the false positives, and its share.
    fn main_cause(&self) -> Option<(&'static str, f64)> {
        let mut causes =
            CAUSES.into_iter().filter(|(_, count, _)| *count != Metric::FalsePositivesRelay);
        let (cause, count, _) = causes.find(|(_, count, _)| self.share_of_cause(*count) > 0.5)?;
        let is_slow_gossip = count == Metric::FalsePositivesLatency
            && self.scenario.topology_properties().has_tables();
        let cause = if is_slow_gossip { "heartbeats that spread too slowly" } else { cause };
        Some((cause, self.share_of_cause(count)))
    }

    /// The share of the recurring false positives that a metric counts. Reports of others only pass
    /// a cause on.
    fn share_of_cause(&self, count: Metric) -> f64 {
        let at_start = match count {
            Metric::FalsePositivesStartUp => self.total(Metric::FalsePositivesAtStart),
            _ => 0.0,
        };
        (self.total(count) - at_start)
            / (self.recurring_false_positives() - self.total(Metric::FalsePositivesRelay))
    }

    fn partition_sentence(&self) -> String {
        if self.total(Metric::WrongOpinions) == 0.0 {
            return "No observer considers a node dead during a partition.".to_owned();
        }
        if self.total(Metric::FalsePositives) == 0.0 {
            return "Individual observers consider living nodes dead, but the cluster does not act."
                .to_owned();
        }
        // When a partition ends, two nodes can mark each other down for a moment even with a
        // quorum.
        let brief =
            self.value(Metric::WrongOpinionMean).map_or(0.0, |mean| 0.1 * mean * self.partitions());
        let is_split = self.total(Metric::SplitBrain) > brief;
        match is_split {
            true => format!(
                "The two sides mark each other down for {}: a split brain.",
                self.time_per_fault(self.total(Metric::SplitBrain))
            ),
            false => "One side of the partition marks the other down, with no lasting split brain."
                .to_owned(),
        }
    }

    fn two_leaders_sentence(&self) -> Option<String> {
        match self.total(Metric::TwoLeaders) {
            0.0 => self.has_only_partitions().then(|| "There are never two leaders.".to_owned()),
            _ => Some(format!(
                "Two nodes lead at once for {}.",
                self.time_per_fault(self.total(Metric::TwoLeaders))
            )),
        }
    }

    fn elections_sentence(&self) -> Option<String> {
        let leaderless = match self.leaderless_by_faults() {
            // An isolated leader still counts as a leader, although the others cannot reach it.
            0.0 if self.has_only_partitions() => return None,
            0.0 if self.total(Metric::Leaderless) > 0.0 => {
                "After the first election, the cluster always has a leader.".to_owned()
            }
            0.0 => "The cluster always has a leader.".to_owned(),
            _ if self.is_leaderless_until_detection() => {
                "Until then, the cluster has no leader.".to_owned()
            }
            total => format!("The cluster has no leader for {}.", self.time_per_fault(total)),
        };
        Some(match self.total(Metric::UnnecessaryElections) {
            _ if self.has_only_partitions() => leaderless,
            // That would be no comfort if the elections fail.
            0.0 if 2.0 * self.total(Metric::Leaderless)
                > self.sum_over_runs(|run| run.counted_s) =>
            {
                leaderless
            }
            0.0 => format!("{leaderless} No election is unnecessary."),
            count => format!(
                "{} of the elections start although the leader is alive. {leaderless}",
                percent(count / self.total(Metric::Elections))
            ),
        })
    }

    /// The time without a leader. If only crashes can cause it, the first election is left out: it
    /// belongs to none.
    fn leaderless_by_faults(&self) -> f64 {
        self.sum_over_runs(|run| {
            let leadership = run.leadership();
            let at_start =
                if self.only_crashes_matter() { leadership.first_election_nanos } else { 0 };
            leadership.leaderless_nanos.saturating_sub(at_start) as f64 / 1e9
        })
    }

    /// Whether the cluster has no leader only until a crash is detected, within the three digits
    /// that are shown.
    fn is_leaderless_until_detection(&self) -> bool {
        let per_crash = self.leaderless_by_faults() / self.total(Metric::Crashes);
        let is_same = |detection: f64| (per_crash - detection).abs() <= 0.001 * per_crash;
        self.only_crashes_matter() && self.value(Metric::DetectionMean).is_some_and(is_same)
    }

    fn only_crashes_matter(&self) -> bool {
        self.total(Metric::Crashes) > 0.0 && self.total(Metric::WrongOpinions) == 0.0
    }

    /// A total time per partition or crash if nothing else can cause it, and otherwise as a share
    /// of all time.
    pub(super) fn time_per_fault(&self, total: f64) -> String {
        /// A smaller share has too many zeros to be read.
        const SMALLEST_SHARE: f64 = 1e-5;
        let (crashes, share) =
            (self.total(Metric::Crashes), total / self.sum_over_runs(|run| run.counted_s));
        if self.has_only_partitions()
            && self.partitions() > 0.0
            && !self.scenario.network.can_lose_messages()
        {
            format!("{} per partition", short_duration(total / self.partitions()))
        } else if self.only_crashes_matter() {
            format!("{} per crash", short_duration(total / crashes))
        } else if share < SMALLEST_SHARE {
            format!("{} per run", short_duration(total / self.sum_over_runs(|_| 1.0)))
        } else {
            format!("{} of the time", percent(share))
        }
    }

    /// Whether there are faults, and all are partitions.
    pub(super) fn has_only_partitions(&self) -> bool {
        let faults = &self.scenario.faults;
        !faults.is_empty() && faults.iter().map(FaultConfig::kind).all(|kind| kind == "partition")
    }

    /// The number of partitions that began after the warm-up, in all runs.
    fn partitions(&self) -> f64 {
        self.sum_over_runs(|run| run.outcome.partitions as f64)
    }
}
