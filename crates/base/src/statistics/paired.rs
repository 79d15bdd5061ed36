//! The ratio of two means, from runs that come in pairs.
//!
//! Two designs with the same seed get the same faults. A bad run is then bad for both, so the
//! difference within each pair says far more than two intervals that overlap.
//!
//! For example, three runs give 10, 20 and 30 s with one design, and 11, 22 and 33 s with the
//! other. Both means are very uncertain, but every pair has the ratio 1.1.

use super::special::student_quantile;
use super::{Bounds, Estimate, Interval, TAIL, ratio};

/// Fewer runs can have the same difference by chance, and would then seem certain.
pub const RUNS_TO_COMPARE: usize = 5;

/// So many halvings find a limit to all the digits that are shown.
const BISECTIONS: u32 = 50;

/// What one design has measured.
pub struct Measured {
    /// An amount and its units for each run, as for [`ratio`]: for a mean detection time, the sum
    /// of all detection times and the number of detected crashes.
    pub runs: Vec<(f64, f64)>,
    /// The amount per unit, with an interval that allows for bursts.
    pub estimate: Estimate,
}

impl Measured {
    /// How much farther the interval reaches up than down. That part stands for rare events which
    /// the runs may have missed, so no variance between the runs can show it.
    fn allowance_for_unseen_events(&self) -> f64 {
        let Estimate { value, interval } = self.estimate;
        interval.map_or(0.0, |Interval { low, high }| (high - value - (value - low)).max(0.0))
    }

    fn runs_with_units(&self) -> usize {
        self.runs.iter().filter(|(_, units)| *units > 0.0).count()
    }

    /// What each run adds to the error of the mean.
    fn errors(&self, mean: f64) -> Vec<f64> {
        let all_units: f64 = self.runs.iter().map(|(_, units)| units).sum();
        self.runs.iter().map(|(amount, units)| (amount - mean * units) / all_units).collect()
    }
}

/// The mean of `other` divided by that of `first`; `None` with too few runs. Both have the same
/// number of runs. If so many `questions` are asked of these runs, all their intervals hold
/// together in 95 % of the cases (Bonferroni).
///
/// The interval has each ratio `r` for which a paired t-test accepts `other - r * first = 0` (E. C.
/// Fieller, "Some problems in interval estimation", 1954), with room for unseen events.
pub fn paired_ratio(first: &Measured, other: &Measured, questions: usize) -> Option<Bounds> {
    let runs = first.runs_with_units().min(other.runs_with_units());
    if runs < RUNS_TO_COMPARE {
        return None;
    }
    let first_mean = ratio(&first.runs)?.value;
    let other_mean = ratio(&other.runs)?.value;
    // If both means are zero, any ratio is possible.
    if first_mean + other_mean == 0.0 {
        return Some(Bounds { low: 0.0, value: 1.0, high: f64::INFINITY });
    }

    let degrees_of_freedom = runs as f64 - 1.0;
    let quantile = student_quantile(1.0 - TAIL / questions as f64, degrees_of_freedom);
    let errors = Vec::from_iter(first.errors(first_mean).into_iter().zip(other.errors(other_mean)));

    // The search is for `share = r / (1 + r)`, which maps all ratios from 0 to infinity to the
    // range from 0 to 1. The hypothesis `other - r * first = 0` then becomes
    // `(1 - share) * other - share * first = 0`.
    let is_accepted = |share: f64| {
        let rest = 1.0 - share;
        let differences = errors
            .iter()
            .map(|(first_error, other_error)| rest * other_error - share * first_error);
        let squares: f64 = differences.map(|difference| difference * difference).sum();
        let standard_error = (squares * runs as f64 / degrees_of_freedom).sqrt();
        let noise = quantile * standard_error;
        // Unseen events of `other` make the difference too low, and those of `first` too high.
        let lowest = -noise - rest * other.allowance_for_unseen_events();
        let highest = noise + share * first.allowance_for_unseen_events();
        (lowest..=highest).contains(&(rest * other_mean - share * first_mean))
    };

    // Bisects between the estimate and an end of the range, and turns the share back into a ratio.
    let limit_towards = |mut rejected: f64| {
        let mut accepted = other_mean / (first_mean + other_mean);
        for _ in 0..BISECTIONS {
            let middle = accepted.midpoint(rejected);
            if is_accepted(middle) {
                accepted = middle;
            } else {
                rejected = middle;
            }
        }
        rejected / (1.0 - rejected)
    };
    Some(Bounds {
        low: limit_towards(0.0),
        value: other_mean / first_mean,
        high: limit_towards(1.0),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn measured(amounts: &[f64]) -> Measured {
        let runs = Vec::from_iter(amounts.iter().map(|amount| (*amount, 1.0)));
        Measured { estimate: ratio(&runs).expect("there are runs"), runs }
    }

    #[test]
    fn known_ratios() {
        // Student's t with four degrees of freedom, times the standard error of 3, 4, 5, 6 and 7.
        let margin = 2.776_445_105 * 0.5_f64.sqrt();
        let noisy = [10.0, 30.0, 20.0, 50.0, 40.0];
        for (first, other, expected) in [
            ([1.0; 5], [3.0, 4.0, 5.0, 6.0, 7.0], [5.0 - margin, 5.0, 5.0 + margin]),
            (noisy, noisy, [1.0; 3]),
            (noisy, noisy.map(|amount| 0.9 * amount), [0.9; 3]),
            ([0.0; 5], [0.0; 5], [0.0, 1.0, f64::INFINITY]),
            ([0.0; 5], [0.0, 0.0, 0.0, 0.0, 9.0], [0.0, f64::INFINITY, f64::INFINITY]),
        ] {
            let found = paired_ratio(&measured(&first), &measured(&other), 1).expect("five runs");
            for (found, expected) in [found.low, found.value, found.high].into_iter().zip(expected)
            {
                assert!(found == expected || (found - expected).abs() < 1e-6, "{other:?}: {found}");
            }
        }
    }

    #[test]
    fn a_few_runs_that_agree_show_nothing() {
        assert_eq!(paired_ratio(&measured(&[1.0; 4]), &measured(&[2.0; 4]), 1), None);
    }
}
