//! `[[expect]]`: a goal for the result, such as `metric = "detection_s_p99"` with `below = "20s"`.

use hbsim_base::config::{
    FromValue, TableReader, Value, ValueKind, ValuePosition, ValueType, optional, required,
};
use hbsim_base::units::Span;
use hbsim_engine::metrics::Metric;
use serde::Serialize;

// `cluster.rs` explains the syntax of `table!`.
hbsim_base::table! {
    /// A goal: a metric must stay below or above a limit. The unfavourable end of its 95 %
    /// confidence interval counts.
    #[derive(PartialEq)]
    pub struct Expectation {
        /// The metric that the goal limits: the name of a column of summary.csv.
        pub metric: Metric = required("detection_s_p99"),
        /// The upper limit for the metric. A duration is converted to seconds.
        pub below: Option<ExpectationLimit> = optional().such_as("20s"),
        /// The lower limit for the metric. A duration is converted to seconds.
        pub above: Option<ExpectationLimit> = optional().such_as("1s"),
    }
    one_of [below] or [above] or [below above];
    check Expectation::check;
}

/// A number, or a duration, which is converted to seconds.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[serde(untagged)]
pub enum ExpectationLimit {
    /// A duration.
    Duration(Span),
    /// A plain number.
    Number(f64),
}

impl ExpectationLimit {
    /// The number to compare with.
    pub fn as_number(self) -> f64 {
        match self {
            ExpectationLimit::Duration(span) => span.seconds(),
            ExpectationLimit::Number(number) => number,
        }
    }
}

impl Expectation {
    fn check<C>(&mut self, table: &TableReader<'_>, _: &C) {
        // No metric is negative, so without `above` the lower limit is 0.
        if let Some(below) = self.below.map(ExpectationLimit::as_number)
            && below <= self.above.map_or(0.0, ExpectationLimit::as_number)
        {
            match self.above {
                Some(above) => {
                    let reason =
                        format!("no number is above {} and below {below}", above.as_number());
                    table.report("below", reason, "increase below");
                }
                None => table.report(
                    "below",
                    format!("no metric can be below {below}"),
                    "runs cannot show that something never happens, so write the most that you \
                     accept; a count of 0 meets below = 3",
                ),
            }
        }

        for (key, limit) in [("below", self.below), ("above", self.above)] {
            if let Some(ExpectationLimit::Duration(_)) = limit
                && !self.metric.is_duration()
            {
                let reason = format!("{} is a number, not a duration", self.metric.name());
                table.report(key, reason, format!("write a number: {key} = 3"));
            }
        }
    }
}

impl<C> FromValue<C> for ExpectationLimit {
    fn value_type() -> ValueType {
        ValueType::AnyOf(vec![<f64 as FromValue>::value_type(), <Span as FromValue>::value_type()])
    }

    fn from_value(
        value: &Value,
        position: &ValuePosition<'_>,
        context: &C,
    ) -> Option<ExpectationLimit> {
        match value.kind {
            ValueKind::Text(_) => position.read(value, context).map(ExpectationLimit::Duration),
            _ => position.read(value, context).map(ExpectationLimit::Number),
        }
    }
}
