//! Quantiles of observations from all runs, with intervals from order statistics.
//!
//! Observations are times: they must not be negative, and may be infinite.
//!
//! An *order statistic* is the observation at a certain *rank* in ascending order. For example, the
//! median of 100 independent observations is the 50th, and its interval reaches from about the 40th
//! to the 61st. If the observations of a run resemble each other, 100 may be worth only 25
//! independent ones. The *design effect* is then 4, and the interval covers about twice the ranks.

use super::means::ratio_variance;
use super::special::order_ranks;
use super::{ENOUGH_RUNS, Estimate, Interval, TAIL};

/// The observations of all runs, sorted once for several quantiles.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PooledSamples {
    /// All observations in ascending order.
    pooled: Vec<f64>,
    /// The observations of each run in ascending order.
    runs: Vec<Vec<f64>>,
}

impl PooledSamples {
    /// Collects the observations of each run, in any order. Runs without observations must be
    /// included, too.
    pub fn new(runs: impl IntoIterator<Item = Vec<f64>>) -> Self {
        let mut runs: Vec<Vec<f64>> = runs.into_iter().collect();
        for run in &mut runs {
            run.sort_unstable_by(f64::total_cmp);
        }
        let mut pooled = runs.concat();
        pooled.sort_unstable_by(f64::total_cmp);
        Self { pooled, runs }
    }

    /// The number of infinite observations.
    pub fn count_infinite(&self) -> usize {
        self.pooled.len() - self.pooled.partition_point(|observation| observation.is_finite())
    }

    /// The quantile at `level` (0.5 is the median, 1.0 the maximum) and its 95 % confidence interval; `None`
    /// without observations.
    ///
    /// The value is the `⌈n·level⌉`-th smallest observation. The limits are observations, too, at
    /// ranks given by the binomial distribution, so no distribution is assumed. Correlated
    /// observations count as fewer independent ones (the effective sample size: L. Kish, "Survey
    /// Sampling", section 8.2). With fewer than 10 runs, the correlation is unknown, and
    /// observations are treated as independent.
    ///
    /// If there are too few observations, `high` is infinite or `low` is 0. The limits of the
    /// maximum are always the observed maximum and infinity.
    pub fn quantile(&self, level: f64) -> Option<Estimate> {
        if self.pooled.is_empty() || level.is_nan() {
            return None;
        }
        let level = level.clamp(0.0, 1.0);
        let size = self.pooled.len() as f64;
        // The product is reduced a little, so that 100 · 0.55 = 55.000000000000007 is still 55.
        let rank = (size * level * (1.0 - 4.0 * f64::EPSILON)).ceil() as usize;
        let value = self.pooled[rank.max(1) - 1];

        let interval = if level >= 1.0 {
            Interval { low: value, high: f64::INFINITY }
        } else if level <= 0.0 {
            Interval { low: 0.0, high: value }
        } else {
            self.interval(level, size / self.design_effect(value))
        };
        Some(Estimate { value, interval: Some(interval) })
    }

    /// The observations that enclose the quantile at `level`, if there were `effective_size`
    /// independent ones.
    ///
    /// Each effective observation stands for several real ones. The low limit takes the first of
    /// them, the high limit the last. For example, if 100 are worth 25, the effective rank 3 stands
    /// for the real ranks 9 to 12.
    fn interval(&self, level: f64, effective_size: f64) -> Interval {
        let ranks = order_ranks(effective_size, level, TAIL);
        let real_per_effective = self.pooled.len() as f64 / effective_size;
        let low = if ranks.low < 1.0 {
            0.0
        } else {
            let before = ((ranks.low - 1.0) * real_per_effective).floor() as usize;
            self.pooled.get(before).copied().unwrap_or(0.0)
        };
        let high = if ranks.high > effective_size {
            f64::INFINITY
        } else {
            let rank = (ranks.high * real_per_effective).ceil() as usize;
            self.pooled.get(rank.max(1) - 1).copied().unwrap_or(f64::INFINITY)
        };
        Interval { low, high }
    }

    /// How many observations count as one independent observation at `value`: the variance between
    /// runs of the share of observations up to `value`, relative to that of independent
    /// observations (Kish, section 8.2). At least 1.
    ///
    /// If many observations equal `value`, the share below `value` shows the variance better, so
    /// the larger of the two is used.
    fn design_effect(&self, value: f64) -> f64 {
        if self.runs.len() < ENOUGH_RUNS {
            return 1.0;
        }
        let up_to = self.design_effect_of_share(|&observation| observation <= value);
        let below = self.design_effect_of_share(|&observation| observation < value);
        up_to.max(below).max(1.0)
    }

    /// The variance between runs of the share of observations for which `is_below` is true,
    /// relative to `p(1 - p)/n`. 1 if this is true for all or none.
    fn design_effect_of_share(&self, is_below: impl Fn(&f64) -> bool) -> f64 {
        let size = self.pooled.len() as f64;
        let below = self.pooled.partition_point(&is_below);
        if below == 0 || below == self.pooled.len() {
            return 1.0;
        }
        let share = below as f64 / size;
        let pairs: Vec<(f64, f64)> = self
            .runs
            .iter()
            .map(|run| (run.partition_point(&is_below) as f64, run.len() as f64))
            .collect();
        ratio_variance(&pairs, share) * size / (share * (1.0 - share))
    }
}

/// The number of independent observations that the quantile at `level` needs for a finite upper
/// limit. All `n` observations lie below the quantile with a probability of `levelⁿ`, which must
/// not exceed 2.5 %. So the 99th percentile needs 368.
pub fn observations_to_bound(level: f64) -> u64 {
    (libm::log(TAIL) / libm::log(level)).ceil().max(1.0) as u64
}

/// The quantile at `level`, with one group of observations per run. For several levels, use
/// [`PooledSamples`].
pub fn quantile(runs: &[Vec<f64>], level: f64) -> Option<Estimate> {
    PooledSamples::new(runs.iter().cloned()).quantile(level)
}

#[cfg(test)]
mod tests;
