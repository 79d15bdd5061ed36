//! Results computed by hand, and coverage by simulation.

use super::*;
use crate::base::statistics::special::{normal_quantile, student_quantile};
use crate::base::statistics::{TAIL, mean};

fn near(actual: f64, expected: f64) -> bool {
    (actual - expected).abs() <= 1e-12 * expected.abs().max(1.0)
}

fn assert_estimate(
    estimate: ComparisonEstimate,
    value: f64,
    variance: f64,
    degrees: f64,
    variance_ratio: Option<f64>,
) {
    let Interval { low, high } = estimate.estimate.interval.expect("an interval");
    let half = student_quantile(1.0 - TAIL, degrees) * variance.sqrt();
    assert!(near(estimate.estimate.value, value), "{estimate:?}");
    assert!(near(low, value - half) && near(high, value + half), "{estimate:?} {half}");
    match (estimate.variance_ratio, variance_ratio) {
        (Some(actual), Some(expected)) => assert!(near(actual, expected), "{estimate:?}"),
        (actual, expected) => assert_eq!(actual, expected, "{estimate:?}"),
    }
}

/// Samples of a mean.
fn values<const R: usize>(values: [f64; R]) -> [(f64, f64); R] {
    values.map(|value| (value, 1.0))
}

#[test]
fn means_give_the_paired_t_test() {
    let (first, second) = ([3.0, 8.0, 4.0, 9.0], [5.0, 9.0, 7.0, 11.0]);
    let comparison = compare_paired(&values(first), &values(second)).expect("values");
    // Differences 2, 1, 3, 2: variance 2/3 / 4. Separately: 26/3 / 4 and 20/3 / 4.
    assert_estimate(comparison.difference, 2.0, 1.0 / 6.0, 3.0, Some(46.0 / 2.0));
    let differences: Vec<f64> =
        first.iter().zip(second).map(|(first, second)| second - first).collect();
    let interval = mean(&differences).and_then(|mean| mean.interval).expect("values");
    let Interval { low, high } = comparison.difference.estimate.interval.expect("values");
    assert!(near(low, interval.low) && near(high, interval.high));
}

#[test]
fn ratios_agree_with_a_calculation_by_hand() {
    // First: 6/4, leaving one out 4/3 and 2. Second: 10/4, leaving one out 2 and 3.
    let comparison =
        compare_paired(&[(2.0, 1.0), (4.0, 3.0)], &[(6.0, 2.0), (4.0, 2.0)]).expect("units");
    // Differences 2/3 and 1: variance (1/3)²/4. Separately: (2/3)²/4 and 1/4.
    assert_estimate(comparison.difference, 1.0, 1.0 / 36.0, 1.0, Some((4.0 / 9.0 + 1.0) * 9.0));
    // Ratios 3/2 and 3/2: no variance.
    let ratio = comparison.ratio.expect("both are positive");
    let value = 5.0 / 3.0;
    assert_eq!(
        ratio.estimate,
        Estimate { value, interval: Some(Interval { low: value, high: value }) }
    );
    assert_eq!(ratio.variance_ratio, None);
}

#[test]
fn the_interval_of_a_ratio_is_computed_on_logarithms() {
    // Leaving one out: 4 and 1 in the first, 2 and 8 in the second; ratios 1/2 and 8, whose
    // logarithms differ by ln 16.
    let comparison = compare_paired(&values([1.0, 4.0]), &values([8.0, 2.0])).expect("values");
    let ratio = comparison.ratio.expect("both are positive");
    let Interval { low, high } = ratio.estimate.interval.expect("two replications");
    let half = student_quantile(1.0 - TAIL, 1.0) * libm::log(16.0) / 2.0;
    assert!(near(ratio.estimate.value, 2.0));
    assert!(
        near(libm::log(low), libm::log(2.0) - half) && near(libm::log(high), libm::log(2.0) + half)
    );
    // 2 (ln 4)² / (ln 16)²: without pairing the variance would be lower.
    assert!(near(ratio.variance_ratio.expect("a spread"), 0.5));
}

#[test]
fn equal_differences_have_no_variance() {
    let samples = [0.1, 0.7, 0.3, 1.9].map(|value| (value, 3.7));
    let same = compare_paired(&samples, &samples).expect("values");
    assert_eq!(
        same.difference.estimate,
        Estimate { value: 0.0, interval: Some(Interval { low: 0.0, high: 0.0 }) }
    );
    let tripled = compare_paired(&samples, &samples.map(|(x, n)| (3.0 * x, n)))
        .and_then(|comparison| comparison.ratio);
    let interval = tripled.and_then(|estimate| estimate.estimate.interval).expect("values");
    assert!(interval.low == interval.high && near(interval.low, 3.0), "{interval:?}");
    let shifted = compare_paired(&samples, &samples.map(|(x, n)| (x + 2.0 * n, n)))
        .expect("values")
        .difference;
    let interval = shifted.estimate.interval.expect("values");
    assert!(
        interval.low == interval.high && near(interval.low, 2.0),
        "rounding errors are no variance: {interval:?}"
    );
}

#[test]
fn missing_data_gives_no_interval() {
    let (one, two) = (values([1.0]), values([1.0, 3.0]));
    let interval = |comparison: Option<SampleComparison>| {
        comparison.and_then(|comparison| comparison.difference.estimate.interval)
    };
    assert_eq!(compare_paired(&one, &two), None, "not the same number of replications");
    assert_eq!(compare_paired(&[], &[]), None);
    assert_eq!(compare_paired(&two, &[(0.0, 0.0), (0.0, 0.0)]), None, "no units");
    let alone = compare_paired(&one, &values([4.0])).expect("values");
    assert_eq!((alone.difference.estimate.value, interval(Some(alone))), (3.0, None), "one run");
    assert_eq!(interval(compare_unpaired(&one, &two)), None, "one run has no variance of its own");
    let single = [(5.0, 2.0), (0.0, 0.0)];
    assert_eq!(interval(compare_paired(&single, &two)), None, "only one run has values");
    let none = compare_paired(&values([0.0, 0.0]), &two).expect("values");
    assert!(none.ratio.is_none() && interval(Some(none)).is_some(), "there is no ratio to zero");
    let rare = compare_paired(&values([0.0, 3.0]), &two)
        .and_then(|comparison| comparison.ratio)
        .expect("both are positive");
    assert_eq!(rare.estimate.interval, None, "only one run is not zero");
}

#[test]
fn unpaired_samples_agree_with_welch_by_hand() {
    // Means 2 and 10, variances 1/3 and 4: Welch's degrees of freedom are (13/3)² / (1/18 + 16).
    let comparison =
        compare_unpaired(&values([1.0, 2.0, 3.0]), &values([8.0, 12.0])).expect("values");
    let degrees = (13.0_f64 / 3.0) * (13.0 / 3.0) / (1.0 / 18.0 + 16.0);
    assert_estimate(comparison.difference, 8.0, 13.0 / 3.0, degrees, None);
    let certain =
        compare_unpaired(&values([1.0, 1.0]), &values([3.0, 3.0, 3.0])).expect("values").difference;
    assert_eq!(certain.estimate.interval, Some(Interval { low: 2.0, high: 2.0 }));
}

#[test]
fn few_events_are_compared_by_their_totals() {
    let few = [(1, 1.0), (2, 1.0), (0, 1.0)];
    let many = [(9, 1.0), (12, 1.0), (15, 1.0)];
    let source = |first: &[(u64, f64)], second: &[(u64, f64)]| {
        compare_rates(first, second, true).map(|comparison| comparison.1)
    };
    assert_eq!(source(&few, &many), Some(IntervalSource::Totals));
    assert_eq!(source(&many, &many), Some(IntervalSource::Runs));
    assert_eq!(
        source(&many[..1], &many[..1]),
        Some(IntervalSource::Totals),
        "one run has no spread"
    );
    assert_eq!(
        source(&[(20, 1.0), (0, 1.0)], &many[..2]),
        Some(IntervalSource::Totals),
        "only one run has events"
    );
    assert_eq!(source(&[(0, 0.0)], &many[..1]), None, "no exposure");
}

/// SplitMix64, so that the results below never change.
struct Random(u64);

impl Random {
    fn uniform(&mut self) -> f64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut word = self.0;
        word = (word ^ (word >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        word = (word ^ (word >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        word ^= word >> 31;
        ((word >> 11) as f64 + 0.5) / (1_u64 << 53) as f64
    }

    fn normal(&mut self) -> f64 {
        normal_quantile(self.uniform())
    }

    fn poisson(&mut self, mean: f64) -> u64 {
        let (mut count, mut product) = (0, libm::exp(-mean));
        loop {
            product /= self.uniform();
            if product >= 1.0 {
                return count;
            }
            count += 1;
        }
    }
}

const STUDIES: u32 = 1000;

/// How many of 1000 studies have an interval that contains the true value, and the mean variance
/// ratio.
fn coverage(
    truth: f64,
    mut study: impl FnMut(&mut Random) -> Option<ComparisonEstimate>,
) -> (u32, f64) {
    let mut random = Random(0x5eed);
    let (mut coverage, mut variance_ratios) = (0, 0.0);
    for _ in 0..STUDIES {
        let estimate = study(&mut random).expect("a study");
        let interval = estimate.estimate.interval.expect("an interval");
        coverage += u32::from((interval.low..=interval.high).contains(&truth));
        variance_ratios += estimate.variance_ratio.unwrap_or(0.0);
    }
    (coverage, variance_ratios / f64::from(STUDIES))
}

/// 950 of 1000, plus or minus four standard errors.
const EXPECTED_COVERAGE: std::ops::RangeInclusive<u32> = 922..=978;

#[test]
fn intervals_of_differences_cover_95_percent() {
    // Means that differ by 2, over 12 runs. Nine tenths of the variance is common to both.
    let mut study = |random: &mut Random| {
        let pairs = (0..12).map(|_| {
            let (common, units) = (random.normal(), 1.0 + (5.0 * random.uniform()).floor());
            let mut of = |mean: f64| {
                let value = (mean + 3.0 * common + random.normal()) * units;
                (value, units)
            };
            (of(20.0), of(22.0))
        });
        let (first, second): (Vec<_>, Vec<_>) = pairs.unzip();
        compare_paired(&first, &second).map(|comparison| comparison.difference)
    };
    let (coverage, variance_ratio) = coverage(2.0, &mut study);
    assert!(EXPECTED_COVERAGE.contains(&coverage), "{coverage}");
    // The variances are 10 + 10 against 2. The mean of the estimated ratio is slightly larger.
    assert!((10.0..14.0).contains(&variance_ratio), "{variance_ratio}");
}

#[test]
fn intervals_of_rate_ratios_cover_95_percent() {
    for (mean, replications, source) in [
        (4.0, 20, IntervalSource::Runs),
        (1.5, 20, IntervalSource::Runs),
        (100.0, 5, IntervalSource::Runs),
    ] {
        let mut study = |random: &mut Random| {
            let pairs = (0..replications).map(|_| {
                let common = random.poisson(mean / 2.0);
                let time = 1.0 + random.uniform();
                (
                    (common + random.poisson(mean / 2.0), time),
                    (common + random.poisson(2.5 * mean), time),
                )
            });
            let (first, second): (Vec<_>, Vec<_>) = pairs.unzip();
            let (comparison, by) = compare_rates(&first, &second, true)?;
            assert_eq!(by, source);
            comparison.ratio
        };
        let (coverage, variance_ratio) = coverage(3.0, &mut study);
        assert!(EXPECTED_COVERAGE.contains(&coverage), "{coverage} with a mean of {mean}");
        assert!(variance_ratio > 1.0, "{variance_ratio}");
    }
}

#[test]
fn intervals_of_few_events_cover_at_least_95_percent() {
    // More than 95 %, because common random numbers make both sides similar, and because counts are
    // discrete.
    for common_share in [0.0, 0.5] {
        let mut study = |random: &mut Random| {
            let pairs = (0..5).map(|_| {
                let common = random.poisson(common_share);
                let mut of = |mean: f64| (common + random.poisson(mean - common_share), 1.0);
                (of(1.0), of(2.0))
            });
            let (first, second): (Vec<_>, Vec<_>) = pairs.unzip();
            let none = ComparisonEstimate::unpaired(Estimate {
                value: f64::NAN,
                interval: Some(Interval { low: 0.0, high: f64::INFINITY }),
            });
            let comparison = rare_event_comparison(&first, &second)?;
            Some(comparison.ratio.unwrap_or(none))
        };
        let (coverage, _) = coverage(2.0, &mut study);
        assert!(coverage >= *EXPECTED_COVERAGE.start(), "{coverage}");
    }
}

#[test]
fn intervals_of_unpaired_samples_cover_95_percent() {
    let mut study = |random: &mut Random| {
        let mut list = |count: usize, mean: f64, spread: f64| -> Vec<(f64, f64)> {
            (0..count).map(|_| (mean + spread * random.normal(), 1.0)).collect()
        };
        let (first, second) = (list(8, 5.0, 1.0), list(15, 8.0, 4.0));
        compare_unpaired(&first, &second).map(|comparison| comparison.difference)
    };
    let (coverage, _) = coverage(3.0, &mut study);
    assert!(EXPECTED_COVERAGE.contains(&coverage), "{coverage}");
}
