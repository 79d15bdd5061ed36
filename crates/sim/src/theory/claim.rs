//! Claims: what theory says about a scenario, and what it can be compared with.

use hbsim_engine::metrics::{DetectedBy, Metric};

use super::sum::Sum;

/// A statement of theory about a scenario.
#[derive(Clone, Debug, PartialEq)]
pub struct TheoryClaim {
    /// The topic.
    pub topic: ClaimTopic,
    /// What is claimed, in a few words.
    pub description: String,
    /// The formula in words.
    pub formula: String,
    /// The formula with its numbers.
    pub numbers: String,
    /// The result.
    pub value: PredictedValue,
    /// The unit of the result.
    pub unit: ValueUnit,
    /// What a simulation measures for it.
    pub observable: Option<Observable>,
    /// Why the measured value can neither confirm nor refute the claim, if that is so.
    pub not_comparable: Option<String>,
    /// How far a measured value may differ because a run has a start and an end.
    pub tolerance: f64,
}

/// The topic of a claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClaimTopic {
    /// The number and size of messages.
    Messages,
    /// The detection time of crashes.
    Detection,
    /// Live nodes that are considered dead.
    FalsePositives,
    /// The load of observers.
    Capacity,
}

/// The result of a formula.
#[derive(Clone, Debug, PartialEq)]
pub enum PredictedValue {
    /// The exact value, or the exact mean.
    Exactly(f64),
    /// A lower limit.
    AtLeast(f64),
    /// An upper limit.
    AtMost(f64),
    /// No formula is known, with the reason.
    Unknown(String),
}

/// The unit of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ValueUnit {
    /// A number without a unit.
    Number,
    /// Seconds.
    Seconds,
    /// A share of one, shown in percent.
    Share,
}

/// A value that a simulation measures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Observable {
    /// A metric of the summary.
    Metric(Metric),
    /// The shortest detection time of all crashes.
    ShortestDetection(DetectedBy),
    /// The longest detection time of all crashes.
    LongestDetection(DetectedBy),
}

impl ClaimTopic {
    /// All topics, in the order of the report.
    pub const ALL: [ClaimTopic; 4] = [
        ClaimTopic::Messages,
        ClaimTopic::Detection,
        ClaimTopic::FalsePositives,
        ClaimTopic::Capacity,
    ];

    /// The name of the topic.
    pub fn word(self) -> &'static str {
        match self {
            ClaimTopic::Messages => "messages",
            ClaimTopic::Detection => "detection of a crash",
            ClaimTopic::FalsePositives => "false positives",
            ClaimTopic::Capacity => "capacity of an observer",
        }
    }
}

impl TheoryClaim {
    /// A claim without a value.
    pub(super) fn of(topic: ClaimTopic, description: &str, unit: ValueUnit) -> TheoryClaim {
        TheoryClaim {
            topic,
            description: description.to_owned(),
            formula: String::new(),
            numbers: String::new(),
            value: PredictedValue::Unknown(String::new()),
            unit,
            observable: None,
            not_comparable: None,
            tolerance: 0.0,
        }
    }

    /// Sets the formula, its numbers and the result.
    pub(super) fn with_value(
        self,
        formula: impl Into<String>,
        numbers: impl Into<String>,
        value: PredictedValue,
    ) -> TheoryClaim {
        TheoryClaim { formula: formula.into(), numbers: numbers.into(), value, ..self }
    }

    /// Sets a sum of times as the result, or zero if the sum is negative. `exact_or_limit` is a
    /// variant such as `PredictedValue::AtMost`.
    pub(super) fn with_sum(
        self,
        sum: Sum,
        exact_or_limit: fn(f64) -> PredictedValue,
    ) -> TheoryClaim {
        if sum.value < 0.0 {
            return self.with_value(
                format!("max(0, {})", sum.formula),
                format!("max(0, {})", sum.numbers),
                exact_or_limit(0.0),
            );
        }
        self.with_value(sum.formula, sum.numbers, exact_or_limit(sum.value))
    }

    /// States why no formula is known.
    pub(super) fn unknown(self, why: impl Into<String>) -> TheoryClaim {
        TheoryClaim { value: PredictedValue::Unknown(why.into()), ..self }
    }

    /// Sets what a simulation measures for it.
    pub(super) fn measured_by(self, observable: Observable) -> TheoryClaim {
        TheoryClaim { observable: Some(observable), ..self }
    }
}

impl PredictedValue {
    /// The number, if there is one.
    pub fn number(&self) -> Option<f64> {
        match self {
            PredictedValue::Exactly(value)
            | PredictedValue::AtLeast(value)
            | PredictedValue::AtMost(value) => Some(*value),
            PredictedValue::Unknown(_) => None,
        }
    }
}
