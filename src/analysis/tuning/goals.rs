//! The goals of a search.

use std::fmt;

use crate::base::config::{closest_match, written_as_text};
use crate::base::error::{Error, printable};
use crate::base::units::time::Span;
use crate::model::metrics::{DetectedBy, Disturbance, Statistic};

/// All goals. Each can be missing.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Goals {
    /// The limit for the detection time.
    pub detection: Option<DetectionGoal>,
    /// The limit for false positives.
    pub false_positives: Option<FalsePositivesGoal>,
    /// What must cause no false positive.
    pub survival: Option<SurvivalGoal>,
    /// The limit for messages.
    pub messages: Option<MessagesGoal>,
    /// How far a recommendation should stay from the goals for times.
    pub margin: Margin,
}

/// How much a real system may differ from its scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Margin {
    /// The scenario was compared with the running software.
    Small,
    /// It was not. Such scenarios detected a crash up to 11 % too soon with the defaults of their
    /// system, and 18 to 29 % with short timeouts.
    Large,
}

impl Margin {
    pub(crate) fn share(self) -> f64 {
        match self {
            Margin::Small => 0.05,
            Margin::Large => 0.2,
        }
    }
}

/// What a goal is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum GoalKind {
    Detection,
    FalsePositives,
    Survival,
    Messages,
}

impl GoalKind {
    pub(crate) const ALL: [GoalKind; 4] =
        [GoalKind::Detection, GoalKind::FalsePositives, GoalKind::Survival, GoalKind::Messages];
}

impl Goals {
    /// How many goals there are.
    pub(crate) fn count(&self) -> usize {
        let given = [
            self.detection.is_some(),
            self.false_positives.is_some(),
            self.survival.is_some(),
            self.messages.is_some(),
        ];
        given.into_iter().filter(|is_given| *is_given).count()
    }

    /// Returns an error if the goals make no sense. `limits_search` says whether the user has
    /// limited the values to try.
    pub(crate) fn check(&self, limits_search: bool) -> Result<(), Error> {
        if limits_search && self.count() == 0 {
            let help = "add a goal such as --detect 30s, or review one setting with --set";
            return Err(
                Error::invalid("--keep and --over have no effect without a goal").with_help(help)
            );
        }
        Ok(())
    }

    /// The seconds for detection that a recommendation may use, unless only the margin meets the
    /// other goals.
    pub(crate) fn detection_limit_with_margin(&self) -> f64 {
        (1.0 - self.margin.share()) * self.detection_or_default().limit.seconds()
    }

    /// What a recommendation should survive. A survived length is rounded down already, which is a
    /// small margin.
    pub(super) fn survival_with_margin(&self) -> Option<SurvivalGoal> {
        let factor = if self.margin == Margin::Large { 1.0 + self.margin.share() } else { 1.0 };
        self.survival.map(|goal| SurvivalGoal { length: goal.length.scaled(factor), ..goal })
    }

    /// Says which statistic of the detection time is shown.
    pub(crate) fn detection_or_default(&self) -> DetectionGoal {
        self.detection.unwrap_or(DetectionGoal::NONE)
    }

    /// Says in which unit false positives are shown.
    pub(crate) fn rate_or_default(&self) -> FalsePositivesGoal {
        self.false_positives.unwrap_or(FalsePositivesGoal::NONE)
    }
}

/// A fault of one node that must cause no false positive. It is parsed from a text such as `60s`,
/// which stands for all kinds, or `stall 7m`, `pause 30s` and `outage 10s`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SurvivalGoal {
    pub(crate) disturbance: Option<Disturbance>,
    pub(crate) length: Span,
}

/// A limit for the messages of the whole cluster. It is parsed from a text such as `< 100/s`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct MessagesGoal {
    pub(crate) per_s: f64,
}

/// A limit for the detection time. It is parsed from a text such as `< 30s` (in 99 % of the cases),
/// `mean < 5s` or `never later than 1m`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct DetectionGoal {
    /// Who must have detected the crash.
    pub(crate) detected_by: DetectedBy,
    /// The statistic over all crashes.
    pub(crate) statistic: Statistic,
    /// It must be below this.
    pub(crate) limit: Span,
}

/// A limit for the rate of false positives. It is parsed from a text such as `< 1/month` for the
/// whole cluster, or `< 0.1/node-year`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct FalsePositivesGoal {
    /// The rate must be below this number per period.
    pub(crate) limit: f64,
    /// Whether it is the rate of one node instead of the whole cluster.
    is_per_node: bool,
    period_days: f64,
}

const PERIODS: [(&str, f64); 6] = [
    ("hour", 1.0 / 24.0),
    ("day", 1.0),
    ("week", 7.0),
    ("month", 30.0),
    ("quarter", 90.0),
    ("year", 365.0),
];
const OBSERVERS: [(&str, DetectedBy); 3] =
    [("first", DetectedBy::First), ("majority", DetectedBy::Majority), ("all", DetectedBy::All)];
const DISTURBANCES: [(&str, Disturbance); 3] =
    [("stall", Disturbance::Stall), ("pause", Disturbance::Pause), ("outage", Disturbance::Outage)];
const STATISTICS: [(&str, Statistic); 6] = [
    ("mean", Statistic::Mean),
    ("p50", Statistic::Quantile(0.5)),
    ("p90", Statistic::Quantile(0.9)),
    ("p99", Statistic::Quantile(0.99)),
    ("p999", Statistic::Quantile(0.999)),
    ("max", Statistic::Quantile(1.0)),
];

impl DetectionGoal {
    /// What is shown if there is no goal.
    const NONE: DetectionGoal = DetectionGoal {
        detected_by: DetectedBy::Authority,
        statistic: Statistic::Quantile(0.99),
        limit: Span::LONGEST,
    };

    /// Parses `< 30s`, `never later than 1m` or `majority mean < 5s`.
    fn read(text: &str) -> Result<DetectionGoal, String> {
        let example = "write it like \"< 30s\", \"mean < 5s\" or \"never later than 1m\"";
        let text = text.replace("never later than", "max <");
        let (left, right) = split_comparison(&text);
        let mut goal = DetectionGoal::NONE;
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

impl FalsePositivesGoal {
    /// What is shown if there is no goal.
    const NONE: FalsePositivesGoal =
        FalsePositivesGoal { limit: f64::INFINITY, is_per_node: false, period_days: 30.0 };

    /// Parses `< 1/month` or `< 0.1/node-year`.
    fn read(text: &str) -> Result<FalsePositivesGoal, String> {
        let example = "write it like \"< 1/month\" for the whole cluster, or \"< 0.1/node-year\" \
            for each node";
        let (left, right) = split_comparison(text);
        if !left.is_empty() {
            return Err(format!("`{}` does not belong before `<`; {example}", printable(left)));
        }
        let parts = ["/", " per ", " a "].iter().find_map(|separator| right.split_once(separator));
        let (number, unit) = parts.ok_or_else(|| format!("the period is missing; {example}"))?;
        let limit = number.trim().parse::<f64>().ok().filter(|limit| limit.is_finite());
        let limit = limit
            .ok_or_else(|| format!("`{}` is not a number; {example}", printable(number.trim())))?;
        if limit <= 0.0 {
            return Err(format!(
                "the limit must be greater than 0, because no timeout rules out all false \
                 positives; {example}"
            ));
        }
        let per_node = unit.trim().strip_prefix("node-");
        let period_days = look_up(per_node.unwrap_or(unit.trim()), &PERIODS, "a period")?;
        Ok(FalsePositivesGoal { limit, is_per_node: per_node.is_some(), period_days })
    }

    /// Converts false positives per second in a cluster of this size to the unit of the goal.
    pub(crate) fn unit_factor(&self, members: u32) -> f64 {
        86_400.0 * self.period_days / if self.is_per_node { f64::from(members) } else { 1.0 }
    }

    /// The unit: `month`, `node-year`.
    pub(crate) fn unit(&self) -> String {
        format!(
            "{}{}",
            if self.is_per_node { "node-" } else { "" },
            word_for(self.period_days, &PERIODS)
        )
    }
}

impl SurvivalGoal {
    /// Parses `60s` or `stall 7m`.
    fn read(text: &str) -> Result<SurvivalGoal, String> {
        let example =
            "write it like 60s, or name the fault: \"stall 7m\", \"pause 30s\", \"outage 10s\"";
        let (word, length) = text.split_at(text.find(|c: char| c.is_ascii_digit()).unwrap_or(0));
        let disturbance = match word.trim_matches([' ', '=', ':']) {
            "" => None,
            word => Some(look_up(word, &DISTURBANCES, "a fault")?),
        };
        match length.parse().map_err(|error| format!("{error}; {example}"))? {
            Span::ZERO => Err(format!("the length must be greater than 0s; {example}")),
            length => Ok(SurvivalGoal { disturbance, length }),
        }
    }

    /// The same length for a stall alone.
    pub(super) fn of_stall(self) -> SurvivalGoal {
        SurvivalGoal { disturbance: Some(Disturbance::Stall), ..self }
    }
}

written_as_text!(SurvivalGoal);

impl fmt::Display for SurvivalGoal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.disturbance {
            Some(disturbance) => {
                write!(f, "{} {}", word_for(disturbance, &DISTURBANCES), self.length)
            }
            None => write!(f, "{}", self.length),
        }
    }
}

impl MessagesGoal {
    fn read(text: &str) -> Result<MessagesGoal, String> {
        let (left, right) = split_comparison(text);
        match right.strip_suffix("/s").and_then(|number| number.trim().parse::<f64>().ok()) {
            Some(per_s) if left.is_empty() && per_s > 0.0 && per_s.is_finite() => {
                Ok(MessagesGoal { per_s })
            }
            _ => Err(format!(
                "`{}` is not a rate of messages; write it like \"< 100/s\"",
                printable(text)
            )),
        }
    }

    /// Whether a simulated rate is below it. A few replies are missing in any simulation with
    /// packet loss.
    pub(crate) fn allows(&self, per_s: f64) -> bool {
        1.005 * per_s < self.per_s
    }
}

written_as_text!(MessagesGoal);

impl fmt::Display for MessagesGoal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "< {}/s", self.per_s)
    }
}

written_as_text!(DetectionGoal);

impl fmt::Display for DetectionGoal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} < {}", self.label(), self.limit)
    }
}

written_as_text!(FalsePositivesGoal);

impl fmt::Display for FalsePositivesGoal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "< {}/{}", self.limit, self.unit())
    }
}

/// The texts on both sides of `<`, which may be left out before a limit.
fn split_comparison(text: &str) -> (&str, &str) {
    let (left, right) = text.split_once('<').unwrap_or(("", text));
    (left.trim(), right.trim_start_matches('=').trim())
}

fn look_up<T: Copy>(word: &str, known: &[(&'static str, T)], what: &str) -> Result<T, String> {
    known.iter().find(|(name, _)| *name == word).map(|(_, value)| *value).ok_or_else(|| {
        let names: Vec<&str> = known.iter().map(|(name, _)| *name).collect();
        let help = match closest_match(word, names.iter().copied()) {
            Some(meant) => format!("did you mean {meant}?"),
            None => format!("it can be {}", names.join(", ")),
        };
        format!("`{}` is not {what}; {help}", printable(word))
    })
}

fn word_for<T: Copy + PartialEq>(value: T, known: &[(&'static str, T)]) -> &'static str {
    known.iter().find(|(_, known)| *known == value).map_or("", |(name, _)| name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn goals_are_read_in_the_words_of_people() {
        for (text, meaning) in [
            ("< 30s", "p99 < 30s"),
            ("30s", "p99 < 30s"),
            ("never later than 1m", "max < 1m"),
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
        for (text, meaning, days_of_200_nodes) in [
            ("< 1/month", "< 1/month", 30.0),
            ("2 per quarter", "< 2/quarter", 90.0),
            ("< 3 / week", "< 3/week", 7.0),
            ("0.5/node-year", "< 0.5/node-year", 1.825),
        ] {
            let goal = FalsePositivesGoal::read(text).expect(text);
            assert_eq!(
                (&*goal.to_string(), goal.unit_factor(200) / 86_400.0),
                (meaning, days_of_200_nodes)
            );
        }
    }

    #[test]
    fn invalid_goals_are_rejected_with_an_example() {
        let detection = |text| DetectionGoal::read(text).expect_err(text);
        let rate = |text| FalsePositivesGoal::read(text).expect_err(text);
        for (error, message) in [
            (detection("p98 < 10s"), "`p98` is not a statistic; did you mean p9"),
            (detection("leader p99 < 10s"), "`leader` is not a group of observers"),
            (detection("the first p99 < 10s"), "too many words"),
            (detection("p99 < 10"), "write it like \"< 30s\""),
            (detection("< 0s"), "the limit must be greater than 0s"),
            (SurvivalGoal::read("stal 7m").expect_err("it is misspelt"), "did you mean stall?"),
            (SurvivalGoal::read("stall").expect_err("it has no length"), "write it like 60s"),
            (rate("< 1"), "the period is missing"),
            (rate("fp < 1/day"), "`fp` does not belong before `<`"),
            (rate("< x/day"), "`x` is not a number"),
            (rate("< 0/day"), "the limit must be greater than 0"),
            (rate("< 1/dya"), "did you mean day?"),
            (rate("< 1/fortnight"), "it can be hour, day, week, month, quarter, year"),
        ] {
            assert!(error.contains(message), "{error}");
        }
    }
}
