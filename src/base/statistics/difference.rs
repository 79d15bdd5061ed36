//! Differences between two estimates, or between two numbers of rare events, where runs are not
//! compared in pairs.
//!
//! Both sides are assumed to be independent. Common random numbers usually make them more similar,
//! so these intervals are rather too wide than too narrow.

use super::paired_difference::{ComparisonEstimate, SampleComparison};
use super::poisson::{dispersion, total_count};
use super::special::{clopper_pearson, poisson_limits};
use super::{Estimate, Interval, TAIL};

/// The difference `other` − `reference`, from their intervals (G. Y. Zou and A. Donner,
/// "Construction of confidence limits about effect measures", Statistics in Medicine 27, 2008).
///
/// No interval if one of the two has none, or has an infinite limit that matters.
#[must_use]
pub(crate) fn interval_difference(reference: Estimate, other: Estimate) -> Estimate {
    let value = other.value - reference.value;
    let interval = reference.interval.zip(other.interval).map(|(first, second)| Interval {
        low: value - hypotenuse(other.value - second.low, first.high - reference.value),
        high: value + hypotenuse(second.high - other.value, reference.value - first.low),
    });
    let is_bounded = |limits: &Interval| limits.low.is_finite() && limits.high.is_finite();
    Estimate { value, interval: interval.filter(is_bounded) }
}

/// The ratio `other` / `reference` of two positive estimates: the same method on logarithms.
#[must_use]
pub(crate) fn interval_ratio(reference: Estimate, other: Estimate) -> Option<Estimate> {
    if !(reference.value > 0.0 && other.value > 0.0) {
        return None;
    }
    let logarithm = |estimate: Estimate| Estimate {
        value: libm::log(estimate.value),
        interval: estimate
            .interval
            .filter(|limits| limits.low > 0.0)
            .map(|limits| Interval { low: libm::log(limits.low), high: libm::log(limits.high) }),
    };
    let interval = interval_difference(logarithm(reference), logarithm(other)).interval;
    let interval = interval
        .map(|limits| Interval { low: libm::exp(limits.low), high: libm::exp(limits.high) });
    Some(Estimate { value: other.value / reference.value, interval })
}

fn hypotenuse(a: f64, b: f64) -> f64 {
    (a * a + b * b).sqrt()
}

/// How the rate of rare events in `other` differs from that in `reference`. Each run is given as
/// `(count, exposure)`.
///
/// Ratio: given the total number of events, the number in `other` is binomial (J. Przyborowski and
/// H. Wilenski, Biometrika 31, 1940), which gives exact Clopper–Pearson limits. If events come in
/// bursts, they count for less; see [`rate`](super::rate()). If one side has no events, the
/// interval is one-sided.
///
/// Difference: [`interval_difference`] of the two exact Poisson intervals.
///
/// `None` without exposure. There is no ratio if neither side has events.
#[must_use]
pub(crate) fn rare_event_comparison(
    reference: &[(u64, f64)],
    other: &[(u64, f64)],
) -> Option<SampleComparison> {
    let (reference_events, other_events) = (RareEvents::of(reference)?, RareEvents::of(other)?);
    let difference = interval_difference(reference_events.estimate(), other_events.estimate());
    Some(SampleComparison {
        difference: ComparisonEstimate::unpaired(difference),
        ratio: reference_events.ratio(&other_events).map(ComparisonEstimate::unpaired),
    })
}

/// The events of one scenario.
struct RareEvents {
    count: f64,
    exposure: f64,
    dispersion: f64,
}

impl RareEvents {
    fn of(events: &[(u64, f64)]) -> Option<RareEvents> {
        let (count, exposure) =
            (total_count(events), events.iter().fold(0.0, |sum, (_, time)| sum + time));
        let has_exposure = exposure > 0.0 && exposure.is_finite();
        has_exposure.then(|| RareEvents {
            count: count as f64,
            exposure,
            dispersion: dispersion(events, count, exposure),
        })
    }

    /// The rate, with a two-sided interval even if there are no events.
    fn estimate(&self) -> Estimate {
        let limits = poisson_limits(self.count / self.dispersion, TAIL);
        let scale = self.dispersion / self.exposure;
        let interval = Some(Interval { low: limits.low * scale, high: limits.high * scale });
        Estimate { value: self.count / self.exposure, interval }
    }

    fn ratio(&self, other: &RareEvents) -> Option<Estimate> {
        let total = self.count + other.count;
        if total == 0.0 {
            return None;
        }
        let dispersion = self.dispersion.max(other.dispersion);
        let tail = if self.count == 0.0 || other.count == 0.0 { 2.0 * TAIL } else { TAIL };
        let share = clopper_pearson(other.count / dispersion, total / dispersion, tail);
        let rate_ratio = |share: f64| share / (1.0 - share) * (self.exposure / other.exposure);
        let interval = Interval {
            low: if other.count == 0.0 { 0.0 } else { rate_ratio(share.low) },
            high: if self.count == 0.0 { f64::INFINITY } else { rate_ratio(share.high) },
        };
        let value = other.count / self.count * (self.exposure / other.exposure);
        Some(Estimate { value, interval: Some(interval) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn near(actual: f64, expected: f64) -> bool {
        (actual - expected).abs() <= 1e-9 * expected.abs().max(1.0)
    }

    fn estimate(low: f64, value: f64, high: f64) -> Estimate {
        Estimate { value, interval: Some(Interval { low, high }) }
    }

    #[test]
    fn the_limits_of_a_difference_are_combined_as_squares() {
        // 3 and 4 below, 5 and 12 above.
        let difference =
            interval_difference(estimate(-2.0, 10.0, 14.0), estimate(27.0, 30.0, 35.0));
        assert_eq!(difference, estimate(15.0, 20.0, 33.0));
        let certain = estimate(10.0, 10.0, 10.0);
        assert_eq!(interval_difference(certain, certain), estimate(0.0, 0.0, 0.0));
    }

    #[test]
    fn infinite_limits_give_no_interval() {
        let open = estimate(1.0, 2.0, f64::INFINITY);
        let closed = estimate(1.0, 2.0, 3.0);
        let none = Estimate { value: 2.0, interval: None };
        for (first, second) in [(open, closed), (closed, open), (none, closed), (closed, none)] {
            assert_eq!(interval_difference(first, second), Estimate { value: 0.0, interval: None });
            assert_eq!(
                interval_ratio(first, second),
                Some(Estimate { value: 1.0, interval: None })
            );
        }
        assert_eq!(interval_ratio(estimate(0.0, 0.0, 1.0), closed), None);
    }

    #[test]
    fn a_ratio_is_a_difference_of_logarithms() {
        // Both intervals are a factor of 2 wide on each side, so the ratio has a factor of 2^√2.
        let difference = interval_ratio(estimate(5.0, 10.0, 20.0), estimate(15.0, 30.0, 60.0))
            .expect("both are positive");
        let limits = difference.interval.expect("both have an interval");
        let factor = libm::pow(2.0, core::f64::consts::SQRT_2);
        assert!(
            near(difference.value, 3.0)
                && near(limits.low, 3.0 / factor)
                && near(limits.high, 3.0 * factor)
        );
    }

    #[test]
    fn few_events_have_clopper_pearson_limits() {
        // 1 and 9 of 10, watched twice as long: scipy's Clopper–Pearson of 9 in 10.
        let (reference, other) = ([(1, 4.0)], [(9, 8.0)]);
        let ratio = rare_event_comparison(&reference, &other)
            .and_then(|comparison| comparison.ratio)
            .expect("events")
            .estimate;
        let limits = ratio.interval.expect("events");
        let rate_ratio = |share: f64| share / (1.0 - share) / 2.0;
        assert!(near(ratio.value, 4.5));
        assert!(near(limits.low, rate_ratio(1.0 - 0.445_016_117_028_195_4)), "{limits:?}");
        assert!(
            (limits.high / rate_ratio(1.0 - 0.002_528_578_544_461_784_8) - 1.0).abs() < 1e-7,
            "{limits:?}"
        );
    }

    #[test]
    fn without_events_on_one_side_the_interval_is_one_sided() {
        let (none, twelve) = ([(0, 1.0); 3], [(4, 1.0); 3]);
        // With probability 5 %, all twelve events would be on one side if this were the share of
        // that side.
        let share = libm::pow(0.05, 1.0 / 12.0);
        let rate_ratio = share / (1.0 - share);
        let more = rare_event_comparison(&none, &twelve)
            .and_then(|comparison| comparison.ratio)
            .expect("events")
            .estimate;
        let limits = more.interval.expect("events");
        assert_eq!((more.value, limits.high), (f64::INFINITY, f64::INFINITY));
        assert!(near(limits.low, rate_ratio), "{limits:?} {rate_ratio}");
        let fewer = rare_event_comparison(&twelve, &none)
            .and_then(|comparison| comparison.ratio)
            .expect("events")
            .estimate;
        let limits = fewer.interval.expect("events");
        assert_eq!((fewer.value, limits.low), (0.0, 0.0));
        assert!(near(limits.high, 1.0 / rate_ratio), "{limits:?}");
    }

    #[test]
    fn bursts_widen_the_interval() {
        // One run in ten has all twenty events: they count as one.
        let even = [(2, 1.0); 10];
        let mut burst = [(0, 1.0); 10];
        burst[3].0 = 20;
        let limits = |reference: &[(u64, f64)], other: &[(u64, f64)]| {
            rare_event_comparison(reference, other)
                .and_then(|comparison| comparison.ratio?.estimate.interval)
                .expect("events")
        };
        let (narrow, wide) = (limits(&even, &even), limits(&even, &burst));
        let one_of_two = clopper_pearson(1.0, 2.0, TAIL);
        assert!(near(wide.low, one_of_two.low / (1.0 - one_of_two.low)), "{wide:?}");
        assert!(narrow.low > 0.5 && wide.low < 0.1 && narrow.high < 2.0 && wide.high > 10.0);
    }

    #[test]
    fn without_any_events_only_the_difference_has_an_interval() {
        let none = rare_event_comparison(&[(0, 2.0)], &[(0, 2.0)]).expect("there is exposure");
        assert_eq!(none.ratio, None);
        let limits = none.difference.estimate.interval.expect("both are bounded");
        assert!(near(limits.high, 3.688_879_454_113_935_4 / 2.0) && near(limits.low, -limits.high));
        assert_eq!(rare_event_comparison(&[(0, 0.0)], &[(1, 1.0)]), None);
    }
}
