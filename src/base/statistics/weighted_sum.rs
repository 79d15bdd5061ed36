//! The sum of several means with known weights: the estimate of stratified sampling.

use super::special::poisson_limits;
use super::{Bounds, TAIL};

/// Independent observations of one part of a sum.
pub(crate) struct WeightedSamples<'a> {
    /// The factor of their mean.
    pub weight: f64,
    /// At least two observations.
    pub values: &'a [f64],
    /// What one more event would have added to their mean. A few equal observations do not show
    /// that all are equal.
    pub one_more: f64,
}

impl WeightedSamples<'_> {
    /// Its part of the sum.
    pub(crate) fn value(&self) -> f64 {
        self.weight * self.values.iter().sum::<f64>() / self.values.len() as f64
    }

    fn variance(&self) -> f64 {
        let (value, count) = (self.value(), self.values.len() as f64);
        let deviations = self.values.iter().map(|one| self.weight * one - value);
        deviations.map(|deviation| deviation * deviation).sum::<f64>() / (count * (count - 1.0))
    }

    fn step(&self) -> f64 {
        self.weight * self.one_more
    }

    /// About what it adds to the square of the width of the interval.
    pub(crate) fn doubt(&self) -> f64 {
        self.variance() + 4.0 * self.step() * self.step()
    }
}

/// The sum, which is not negative, with its 95 % interval.
///
/// The limits are quantiles of gamma distributions, and the upper one includes one more event of
/// the largest weight (M. P. Fay and E. J. Feuer, Statistics in Medicine 16, 1997). So they also
/// hold for few events, and for none.
pub(crate) fn weighted_sum(parts: &[WeightedSamples<'_>]) -> Bounds {
    /// With more events, the limits take long to calculate and hardly differ.
    const MAX_EVENTS: f64 = 1e6;
    let value = parts.iter().map(WeightedSamples::value).fold(0.0, |sum, part| sum + part).max(0.0);
    let step = parts.iter().map(WeightedSamples::step).fold(0.0, f64::max);
    let variance: f64 = parts.iter().map(|part| part.variance() + part.step() * part.step()).sum();
    if variance == 0.0 {
        return Bounds { low: value, value, high: value };
    }
    // As many events of equal weight have the same mean and the same variance.
    let events = |mean: f64| (mean * mean / variance).min(MAX_EVENTS);
    let upper_mean = (value + step).max(variance.sqrt());
    let (lower, upper) = (events(value), events(upper_mean));
    Bounds {
        low: if lower < 0.1 { 0.0 } else { poisson_limits(lower, TAIL).low * value / lower },
        value,
        high: poisson_limits(upper - 1.0, TAIL).high * upper_mean / upper,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rare_events_of_one_weight_have_about_the_poisson_interval() {
        for (events, low, high) in [(0, 0.0, 3.69), (10, 4.8, 18.39), (100, 81.4, 121.6)] {
            let values: Vec<f64> = (0..10_000).map(|number| f64::from(number < events)).collect();
            let sum =
                weighted_sum(&[WeightedSamples { weight: 1e4, values: &values, one_more: 1e-4 }]);
            assert_eq!(sum.value, f64::from(events));
            assert!((sum.low - low).abs() < 0.25 && (sum.high - high).abs() < 0.15, "{sum:?}");
        }
    }
}
