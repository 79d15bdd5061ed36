//! Tests how often an interval exceeds the timeout, if intervals are independent and follow the
//! assumed distribution.

use rand_distr::{Distribution, StandardNormal};

use super::*;
use crate::protocol::{Random, RandomPurpose, RandomStreams};

/// The distribution of intervals, in seconds.
#[derive(Clone, Copy, Debug)]
enum IntervalDistribution {
    /// The mean and the standard deviation.
    Normal(f64, f64),
    /// The mean.
    Exponential(f64),
}
use IntervalDistribution::{Exponential, Normal};

impl IntervalDistribution {
    fn draw(self, stream: &mut Random) -> f64 {
        match self {
            Normal(mean, deviation) => {
                let z: f64 = StandardNormal.sample(stream);
                mean + deviation * z
            }
            Exponential(mean) => -mean * libm::log1p(-stream.fraction()),
        }
    }

    /// A detector that assumes this distribution.
    fn detector(self, keys: &str) -> Phi {
        let model = match self {
            Normal(..) => "'normal'\nmin_deviation = '0s'",
            Exponential(_) => "'exponential'",
        };
        phi(&format!("distribution = {model}\n{keys}"))
    }
}

/// Asserts that `found` is within four standard errors of `expected`.
fn assert_close(found: f64, expected: f64, error: f64, what: &str) {
    assert!((found - expected).abs() <= 4.0 * error, "{what}: {found} ± {error}, not {expected}");
}

/// What to expect if the detector is told the true mean and standard deviation.
struct ExactCase {
    distribution: IntervalDistribution,
    threshold: f64,
    /// The share of intervals that exceed the timeout.
    share: f64,
    /// The seconds between two such intervals.
    recurrence: f64,
    /// By how many seconds they exceed it on average.
    excess: f64,
}

const EXACT_CASES: [ExactCase; 6] = [
    ExactCase {
        distribution: Normal(1.0, 0.1),
        threshold: 1.0,
        share: 0.1,
        recurrence: 10.0,
        excess: 0.047_343_18,
    },
    ExactCase {
        distribution: Normal(1.0, 0.1),
        threshold: 2.0,
        share: 0.01,
        recurrence: 100.0,
        excess: 0.033_886_63,
    },
    ExactCase {
        distribution: Normal(1.0, 0.1),
        threshold: 3.0,
        share: 0.001,
        recurrence: 1000.0,
        excess: 0.027_685_78,
    },
    ExactCase {
        distribution: Exponential(1.0),
        threshold: 1.0,
        share: 0.1,
        recurrence: 10.0,
        excess: 1.0,
    },
    ExactCase {
        distribution: Exponential(1.0),
        threshold: 2.0,
        share: 0.01,
        recurrence: 100.0,
        excess: 1.0,
    },
    ExactCase {
        distribution: Exponential(2.0),
        threshold: 3.0,
        share: 0.001,
        recurrence: 2000.0,
        excess: 2.0,
    },
];

#[test]
fn the_threshold_is_the_probability_if_mean_and_deviation_are_known() {
    const INTERVALS: u32 = 2_000_000;
    for (row, case) in (0..).zip(EXACT_CASES) {
        let ExactCase { distribution, threshold, share, recurrence, excess } = case;
        let (mean, deviation) = match distribution {
            Normal(mean, deviation) => (mean, deviation),
            Exponential(mean) => (mean, 0.0),
        };
        let silence_timeout = distribution
            .detector(&format!("threshold = {threshold:?}"))
            .timeout_after(mean, deviation)
            .seconds();

        let mut stream = RandomStreams::new(4, 0).of(RandomPurpose::Latency).at(row, 0);
        let mut time = 0.0;
        let mut count = 0.0;
        let mut sum = 0.0;
        let mut squares = 0.0;
        for _ in 0..INTERVALS {
            let interval = distribution.draw(&mut stream);
            time += interval;
            if interval > silence_timeout {
                count += 1.0;
                sum += interval - silence_timeout;
                squares += (interval - silence_timeout) * (interval - silence_timeout);
            }
        }

        let all = f64::from(INTERVALS);
        let what = format!("{distribution:?} at {threshold}");
        assert_close(count / all, share, (share / all).sqrt(), &what);
        assert_close(time / count, recurrence, recurrence / (share * all).sqrt(), &what);
        let mean_excess: f64 = sum / count;
        let variance: f64 = squares / count - mean_excess * mean_excess;
        assert_close(mean_excess, excess, (variance / count).sqrt(), &what);
    }
}

struct SmallWindow {
    distribution: IntervalDistribution,
    window: u32,
    threshold: f64,
    /// The share of intervals that exceed the timeout.
    share: f64,
    /// How many intervals the test draws.
    intervals: u32,
}

/// The share is higher than 10^−threshold, because mean and standard deviation are only estimates.
/// With a normal distribution, the next interval follows Student's t distribution (Hahn, "Factors
/// for calculating two-sided prediction intervals", 1969).
const SMALL_WINDOWS: [SmallWindow; 7] = [
    SmallWindow {
        distribution: Normal(1.0, 0.1),
        window: 10,
        threshold: 2.0,
        share: 0.032_334_76,
        intervals: 300_000,
    },
    SmallWindow {
        distribution: Normal(1.0, 0.1),
        window: 10,
        threshold: 3.0,
        share: 0.010_437_51,
        intervals: 300_000,
    },
    SmallWindow {
        distribution: Normal(1.0, 0.1),
        window: 100,
        threshold: 3.0,
        share: 0.001_426_432,
        intervals: 1_000_000,
    },
    SmallWindow {
        distribution: Normal(1.0, 0.1),
        window: 1000,
        threshold: 3.0,
        share: 0.001_038_314,
        intervals: 1_000_000,
    },
    SmallWindow {
        distribution: Exponential(1.0),
        window: 10,
        threshold: 3.0,
        share: 0.005_237_698,
        intervals: 300_000,
    },
    SmallWindow {
        distribution: Exponential(1.0),
        window: 100,
        threshold: 3.0,
        share: 0.001_256_258,
        intervals: 1_000_000,
    },
    SmallWindow {
        distribution: Exponential(1.0),
        window: 1000,
        threshold: 3.0,
        share: 0.001_024_033,
        intervals: 1_000_000,
    },
];

/// Windows overlap, so intervals above the timeout are correlated. The error is therefore estimated
/// from batches.
#[test]
fn a_small_window_causes_more_false_positives() {
    const BATCHES: u32 = 50;
    for (row, case) in (0..).zip(SMALL_WINDOWS) {
        let SmallWindow { distribution, window, threshold, share, intervals } = case;
        let detector =
            distribution.detector(&format!("window = {window}\nthreshold = {threshold:?}"));
        let mut stream = RandomStreams::new(5, 0).of(RandomPurpose::Latency).at(row, 0);
        let mut history = detector.start(Time::ZERO);
        let mut now = Time::ZERO;
        let mut heartbeat = || {
            now += Span::from_seconds(distribution.draw(&mut stream));
            let too_late = now > detector.deadline(&history);
            detector.heartbeat_received(
                &mut history,
                HeartbeatArrival {
                    sent: now,
                    arrived: now,
                    counts_from: now,
                    exchange_started: now,
                },
            );
            too_late
        };

        // The initial estimates leave the window.
        for _ in 0..window + 2 {
            heartbeat();
        }
        let per_batch = intervals / BATCHES;
        let shares: Vec<f64> = (0..BATCHES)
            .map(|_| (0..per_batch).filter(|_| heartbeat()).count() as f64 / f64::from(per_batch))
            .collect();

        let batches = f64::from(BATCHES);
        let mean = shares.iter().sum::<f64>() / batches;
        let variance = shares.iter().map(|share| (share - mean) * (share - mean)).sum::<f64>()
            / (batches - 1.0);
        let what = format!("{distribution:?} {window} {threshold}");
        assert_close(mean, share, (variance / batches).sqrt(), &what);
    }
}
