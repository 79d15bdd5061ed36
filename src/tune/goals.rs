//! The goals of `hbsim tune`, and how they are read from `--detect` and `--survive`.
//!
//! For example, `--detect 30s --survive "pause 10s"` asks for a setting that detects a crash within
//! 30 s, and declares no node dead that pauses for 10 s.

use std::fmt;

use hbsim_base::config::closest_match;
use hbsim_base::error::printable;
use hbsim_base::logs::ReplayKind;
use hbsim_base::units::Span;
use hbsim_base::written_as_text;
use hbsim_sim::model::FaultConfig;
use hbsim_sim::results::{DetectedBy, Statistic};
use hbsim_sim::scenario::Scenario;

use super::evidence;
use super::node_fault::NodeFault;

/// All goals. Each can be missing.
#[derive(Clone, Default)]
pub(crate) struct Goals {
    /// The limit for the detection time.
    pub detection: Option<DetectionGoal>,
    /// What must cause no false positive.
    pub survival: Option<SurvivalGoal>,
    /// Goals that `tune` adds itself: the longest pause and the longest outage in the user's logs.
    pub logged: Vec<SurvivalGoal>,
    /// The highest latency in those logs. It is no goal, because it can be over within one heartbeat.
    pub logged_latency: Span,
    /// How long a node of the scenario needs to start. It must always survive that.
    pub startup: Span,
    pub counts_stall_as_pause: bool,
    /// The share by which a recommendation should beat the goals for detection and survival. With
    /// 0.2, it should detect a crash within 24 s if the goal is 30 s.
    pub margin: f64,
}

/// The margin for a scenario that was compared with the running software.
const SMALL_MARGIN: f64 = 0.05;
/// The margin for all other scenarios. Such models detected a crash up to 11 % too soon with the
/// defaults of their system, and 18 to 29 % with short timeouts.
const LARGE_MARGIN: f64 = 0.2;

/// A log is only a sample, so its longest fault gets this factor instead of a margin. Of 35 public
/// GC logs, 19 had a longer pause in their second half, but only 6 had one that was twice as long.
pub(super) const LOG_FACTOR: f64 = 2.0;

/// How much a setting is to beat the goals.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Margin {
    Full,
    ExceptForLogs,
    None,
}

impl Goals {
    /// How many goals the user has given.
    pub(crate) fn count(&self) -> usize {
        usize::from(self.detection.is_some()) + usize::from(self.survival.is_some())
    }

    /// Completes the user's goals with what follows from the scenario.
    pub(super) fn adapt_to(&mut self, scenario: &Scenario) {
        self.startup = scenario.members.startup;
        self.counts_stall_as_pause = evidence::counts_stall_as_pause(scenario);
        self.margin = if scenario.real_system.is_measured() { SMALL_MARGIN } else { LARGE_MARGIN };

        // A timeout that a real fault has already exceeded is no good advice. But a review without
        // goals gets none from the logs either.
        if self.count() == 0 {
            return;
        }
        for fault in &scenario.faults {
            if let FaultConfig::Replay(log) = fault {
                self.logged_latency =
                    self.logged_latency.max(log.highest_latency().unwrap_or_default());
            }
        }
        for (kind, fault) in
            [(ReplayKind::Pause, NodeFault::Pause), (ReplayKind::Outage, NodeFault::Outage)]
        {
            if fault.unsimulated_in(scenario).is_some() {
                continue;
            }
            let longest = scenario.faults.iter().filter_map(|one| one.longest_replayed(kind)).max();
            if let Some(length) = longest {
                self.logged.push(SurvivalGoal { fault: Some(fault), length });
            }
        }
    }

    /// Whether the user's goal for survival names this fault.
    pub(super) fn names_fault(&self, fault: NodeFault) -> bool {
        self.survival.is_some_and(|goal| goal.fault == Some(fault))
    }

    /// The faults that the user has named, and those of the logs.
    pub(super) fn to_survive(&self) -> impl Iterator<Item = SurvivalGoal> {
        self.survival.into_iter().chain(self.logged.iter().copied())
    }

    /// The fault whose trials stand for this one.
    pub(super) fn tried_as(&self, fault: NodeFault) -> NodeFault {
        if fault == NodeFault::Stall && self.counts_stall_as_pause {
            NodeFault::Pause
        } else {
            fault
        }
    }

    /// Zero if no goal is about this fault.
    pub(super) fn length_to_survive(&self, fault: NodeFault, margin: Margin) -> Span {
        let is_about_it = |goal: &&SurvivalGoal| {
            goal.faults().iter().any(|one| self.tried_as(*one) == self.tried_as(fault))
        };
        let [mut given, logged] = [self.survival.as_slice(), &self.logged]
            .map(|goals| goals.iter().find(is_about_it).map_or(Span::ZERO, |goal| goal.length));
        if fault == NodeFault::Start {
            given = given.max(self.startup);
        }
        match margin {
            Margin::Full => given.scaled(1.0 + self.margin).max(logged.scaled(LOG_FACTOR)),
            Margin::ExceptForLogs => given.scaled(1.0 + self.margin).max(logged),
            Margin::None => given.max(logged),
        }
    }

    /// The seconds within which a failure must be detected, if there is such a goal.
    pub(super) fn time_to_detect(&self, margin: Margin) -> Option<f64> {
        let share = if margin == Margin::None { 1.0 } else { 1.0 - self.margin };
        Some(share * self.detection?.limit.seconds())
    }

    /// The length of the longest fault that must be survived.
    pub(super) fn longest_fault(&self) -> Option<Span> {
        self.to_survive().map(|goal| goal.length).max()
    }

    /// The goal for the detection time, or else one without a limit. Either way, it says which
    /// statistic the answer shows.
    pub(crate) fn detection_or_default(&self) -> DetectionGoal {
        self.detection.unwrap_or(DetectionGoal::UNLIMITED)
    }
}

/// A limit for the detection time. It is parsed from a text such as `< 30s` (in 99 % of the cases),
/// `mean < 5s` or `p999 < 1m`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct DetectionGoal {
    /// Who must have detected the crash.
    pub(crate) detected_by: DetectedBy,
    /// The statistic over all crashes.
    pub(crate) statistic: Statistic,
    /// The statistic must be below this time.
    pub(crate) limit: Span,
}

const OBSERVERS: [(&str, DetectedBy); 3] =
    [("first", DetectedBy::First), ("majority", DetectedBy::Majority), ("all", DetectedBy::All)];
const STATISTICS: [(&str, Statistic); 5] = [
    ("mean", Statistic::Mean),
    ("p50", Statistic::Quantile(0.5)),
    ("p90", Statistic::Quantile(0.9)),
    ("p99", Statistic::Quantile(0.99)),
    ("p999", Statistic::Quantile(0.999)),
];

impl DetectionGoal {
    /// What is shown if there is no goal.
    const UNLIMITED: DetectionGoal = DetectionGoal {
        detected_by: DetectedBy::Authority,
        statistic: Statistic::Quantile(0.99),
        limit: Span::LONGEST,
    };

    /// Parses `< 30s`, `p999 < 1m` or `majority mean < 5s`.
    fn read(text: &str) -> Result<DetectionGoal, String> {
        let example = "write it like \"< 30s\", \"mean < 5s\" or \"p999 < 1m\"";
        let (left, right) = split_comparison(text);
        let mut goal = DetectionGoal::UNLIMITED;

        // The last word before `<` is the statistic, and the one before that names the observers.
        let mut words = left.split_whitespace().rev();
        if let Some(word) = words.next() {
            goal.statistic = look_up(word, &STATISTICS, "a statistic")?;
        }
        if let Some(word) = words.next() {
            goal.detected_by = look_up(word, &OBSERVERS, "a group of observers")?;
        }
        if words.next().is_some() {
            return Err(format!("`{}` has too many words; {example}", printable(left)));
        }

        goal.limit = right.parse().map_err(|error| format!("{error}; {example}"))?;
        if goal.limit == Span::ZERO {
            return Err(format!("the limit must be greater than 0s; {example}"));
        }
        Ok(goal)
    }

    /// What is limited, as the user writes it: `p99`, `majority mean`.
    pub(crate) fn label(&self) -> String {
        let words = [word_for(self.detected_by, &OBSERVERS), word_for(self.statistic, &STATISTICS)];
        words.join(" ").trim_start().to_owned()
    }
}

written_as_text!(DetectionGoal);

impl fmt::Display for DetectionGoal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} < {}", self.label(), self.limit)
    }
}

/// A fault of one node that must cause no false positive. It is parsed from a text such as `60s`,
/// which stands for any silence, or `stall 7m`, `pause 30s`, `outage 10s` and `slow 3s`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SurvivalGoal {
    /// `None` stands for any silence: an outage, a pause and a stall.
    pub(crate) fault: Option<NodeFault>,
    pub(crate) length: Span,
}

const FAULTS: [(&str, NodeFault); 7] = [
    ("stall", NodeFault::Stall),
    ("pause", NodeFault::Pause),
    ("outage", NodeFault::Outage),
    ("slow", NodeFault::Slow),
    ("start", NodeFault::Start),
    // The table has this word.
    ("delay", NodeFault::Slow),
    // A scenario has this one.
    ("partition", NodeFault::Outage),
];

impl SurvivalGoal {
    /// Parses `60s` or `stall 7m`.
    fn read(text: &str) -> Result<SurvivalGoal, String> {
        let example = "write it like 60s, or name the fault: \"stall 7m\", \"pause 30s\", \"outage \
            10s\", \"slow 3s\", \"start 45s\"";
        let (word, length) = text.split_at(text.find(|c: char| c.is_ascii_digit()).unwrap_or(0));
        let fault = match word.trim_matches([' ', '=', ':']) {
            "" => None,
            word => Some(look_up(word, &FAULTS, "a fault")?),
        };
        match length.parse().map_err(|error| format!("{error}; {example}"))? {
            Span::ZERO => Err(format!("the length must be greater than 0s; {example}")),
            length => Ok(SurvivalGoal { fault, length }),
        }
    }

    /// The faults that it is about. A slow node and a start only count if they are named.
    pub(super) fn faults(self) -> Vec<NodeFault> {
        match self.fault {
            Some(fault) => vec![fault],
            None => vec![NodeFault::Outage, NodeFault::Pause, NodeFault::Stall],
        }
    }
}

written_as_text!(SurvivalGoal);

impl fmt::Display for SurvivalGoal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.fault {
            Some(fault) => {
                write!(f, "{} {}", word_for(fault, &FAULTS), self.length)
            }
            None => write!(f, "{}", self.length),
        }
    }
}

/// The texts on both sides of `<`, which may be left out before a limit.
fn split_comparison(text: &str) -> (&str, &str) {
    let (left, right) = text.split_once('<').unwrap_or(("", text));
    (left.trim(), right.trim_start_matches('=').trim())
}

fn look_up<T: Copy>(word: &str, known: &[(&'static str, T)], what: &str) -> Result<T, String> {
    if let Some((_, value)) = known.iter().find(|(name, _)| *name == word) {
        return Ok(*value);
    }

    let names: Vec<&str> = known.iter().map(|(name, _)| *name).collect();
    let help = match closest_match(word, names.iter().copied()) {
        Some(meant) => format!("did you mean {meant}?"),
        None => format!("it can be {}", names.join(", ")),
    };
    Err(format!("`{}` is not {what}; {help}", printable(word)))
}

/// The word for a value; empty if it has none, like the default observers.
fn word_for<T: Copy + PartialEq>(value: T, known: &[(&'static str, T)]) -> &'static str {
    known.iter().find(|(_, candidate)| *candidate == value).map_or("", |(name, _)| name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn goals_are_read_in_the_words_of_people() {
        for (text, meaning) in [
            ("< 30s", "p99 < 30s"),
            ("30s", "p99 < 30s"),
            ("mean<=500ms", "mean < 500ms"),
            (" majority   p90 <  5s ", "majority p90 < 5s"),
        ] {
            assert_eq!(DetectionGoal::read(text).expect(text).to_string(), meaning);
            assert_eq!(DetectionGoal::read(meaning), DetectionGoal::read(text));
        }
        for (text, meaning) in
            [("60s", "1m"), ("stall 7m", "stall 7m"), ("pause=1m30s", "pause 1m 30s")]
        {
            assert_eq!(SurvivalGoal::read(text).expect(text).to_string(), meaning);
        }
    }

    #[test]
    fn invalid_goals_are_rejected_with_an_example() {
        let detection = |text| DetectionGoal::read(text).expect_err(text);
        for (error, message) in [
            (detection("p98 < 10s"), "`p98` is not a statistic; did you mean p9"),
            (detection("leader p99 < 10s"), "`leader` is not a group of observers"),
            (detection("the first p99 < 10s"), "too many words"),
            (detection("p99 < 10"), "write it like \"< 30s\""),
            (detection("< 0s"), "the limit must be greater than 0s"),
            (SurvivalGoal::read("stal 7m").expect_err("it is misspelt"), "did you mean stall?"),
            (SurvivalGoal::read("stall").expect_err("it has no length"), "write it like 60s"),
        ] {
            assert!(error.contains(message), "{error}");
        }
    }
}
