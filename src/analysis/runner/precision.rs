//! The precision goal of a sweep: adds runs in rounds until the results are precise enough.

use std::fmt;

use crate::base::config::{closest_match, written_as_text};
use crate::model::metrics::{Estimates, Metric, RunRecord};

/// How precise the results of each cell must be. It is parsed from a text such as `5%` or
/// `5%, at most 200 runs`.
///
/// Runs are added in rounds, and each round doubles their number. Whether a cell needs another
/// round depends only on its own results.
#[derive(Clone, Copy)]
pub struct PrecisionGoal {
    /// The maximum half-width of the 95 % interval, in percent of the estimate.
    percent: f64,
    /// The metric that must be precise. By default the mean detection time or, without crashes, the
    /// number of wrong opinions.
    metric: Option<Metric>,
    /// The maximum number of runs of a cell.
    max_runs: u32,
}

impl PrecisionGoal {
    /// The maximum number of runs unless the user sets one.
    const DEFAULT_MAX_RUNS: u32 = 1000;

    /// Reads `5%`, `5% of wrong_opinions_per_pair_day` or `5%, at most 200 runs`.
    fn read(text: &str) -> Result<PrecisionGoal, String> {
        let wrong = || {
            format!(
                "`{text}` is not a precision; write 5%, 5% of wrong_opinions_per_pair_day, or 5%, \
                 at most 200 runs"
            )
        };
        let (goal, max_runs) = match text.split_once(',') {
            Some((goal, max)) => {
                let max =
                    max.trim().strip_prefix("at most ").map(|max| max.trim_end_matches(" runs"));
                let max = max.and_then(|max| max.trim().parse().ok()).filter(|max: &u32| *max > 0);
                (goal, max.ok_or_else(wrong)?)
            }
            None => (text, PrecisionGoal::DEFAULT_MAX_RUNS),
        };
        let (share, metric) = match goal.split_once("of ") {
            Some((share, metric)) => (share, Some(metric.trim())),
            None => (goal, None),
        };
        let percent =
            share.trim().strip_suffix('%').and_then(|number| number.trim().parse::<f64>().ok());
        let percent =
            percent.filter(|percent| *percent > 0.0 && *percent < 100.0).ok_or_else(wrong)?;
        let metric = metric.map(estimated_metric).transpose()?;
        Ok(PrecisionGoal { percent, metric, max_runs })
    }

    /// The number of runs after the next round, unless the maximum is reached.
    pub(super) fn next_round(&self, done: u32) -> Option<u32> {
        (done < self.max_runs).then(|| done.saturating_mul(2).min(self.max_runs))
    }

    /// Whether these runs are precise enough. An estimate of zero or infinity always is: no number
    /// of runs makes its interval relatively small. Neither do runs change a rate from fault
    /// sampling.
    pub(crate) fn is_met(&self, records: &[RunRecord]) -> bool {
        let crashes = records.iter().any(|record| !record.outcome.crashes.is_empty());
        let default = if crashes { Metric::DetectedMean } else { Metric::WrongOpinions };

        let metric = self.metric.unwrap_or(default);
        let Some(estimate) = Estimates::of(records).get(metric) else { return true };
        if metric.sampled(records).is_some()
            || estimate.value == 0.0
            || estimate.value.is_infinite()
        {
            return true;
        }
        estimate.interval.is_some_and(|interval| {
            (interval.high - interval.low) / 2.0 <= self.percent / 100.0 * estimate.value.abs()
        })
    }
}

fn estimated_metric(name: &str) -> Result<Metric, String> {
    let found = Metric::from_name(name).filter(|metric| metric.formula().is_estimate());
    found.ok_or_else(|| {
        let help = match closest_match(name, Metric::names()) {
            Some(meant) => format!("; did you mean {meant}?"),
            None => "; use a column of summary.csv that has a 95 % interval".to_owned(),
        };
        format!("there is no estimated metric {name}{help}")
    })
}

impl fmt::Debug for PrecisionGoal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

written_as_text!(PrecisionGoal);

impl fmt::Display for PrecisionGoal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}%", self.percent)?;
        if let Some(metric) = self.metric {
            write!(f, " of {}", metric.name())?;
        }
        write!(f, ", at most {} runs", self.max_runs)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn precision_goals_are_read_and_displayed() {
        for (text, expected) in [
            ("5%", "5%, at most 1000 runs"),
            (" 2.5 %", "2.5%, at most 1000 runs"),
            ("5%, at most 200", "5%, at most 200 runs"),
            (
                "10% of wrong_opinions_per_pair_day, at most 50 runs",
                "10% of wrong_opinions_per_pair_day, at most 50 runs",
            ),
        ] {
            let precision = PrecisionGoal::read(text).map(|precision| precision.to_string());
            assert_eq!(precision.as_deref(), Ok(expected));
            assert_eq!(
                PrecisionGoal::read(expected).map(|goal| goal.to_string()).as_deref(),
                Ok(expected)
            );
        }
        for (text, message) in [
            ("5", "is not a precision"),
            ("0%", "is not a precision"),
            ("100%", "is not a precision"),
            ("5%, at least 3 runs", "is not a precision"),
            ("5%, at most 0 runs", "is not a precision"),
            ("5% of wrong_opinion", "did you mean wrong_opinions?"),
            ("5% of crashes", "there is no estimated metric crashes"),
        ] {
            let error = PrecisionGoal::read(text).err().unwrap_or_default();
            assert!(error.contains(message), "{text}: {error}");
        }
    }

    #[test]
    fn rounds_double_up_to_the_maximum() {
        let precision = PrecisionGoal::read("5%, at most 50").expect("it is valid");
        let mut rounds = vec![10];
        while let Some(next) = precision.next_round(rounds[rounds.len() - 1]) {
            rounds.push(next);
        }
        assert_eq!(rounds, [10, 20, 40, 50]);
    }
}
