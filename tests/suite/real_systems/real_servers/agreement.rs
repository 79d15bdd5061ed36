//! When a simulated value agrees with the samples of a real server.
//!
//! Hundreds of rows are compared, and none should fail by chance. So this test is lenient: it finds
//! regressions and the largest differences, but does not say how accurate hbsim is.

/// Real servers need time to react and to write their log.
const SLACK_S: f64 = 0.05;
const SLACK_SHARE: f64 = 0.02;
/// Failed requests may differ by this share. Where hbsim has none, a request that was in flight can
/// still fail.
const REQUESTS_TOLERANCE: f64 = 0.2;
const SLACK_REQUESTS: f64 = 0.05;
/// A count is plausible if one at least as extreme has this probability.
const PLAUSIBLE: f64 = 0.001;

/// What real servers did.
pub(super) enum Measured {
    /// Times whose mean is compared.
    Mean(Vec<f64>),
    /// Times whose p99 is compared.
    Tail(Vec<f64>),
    /// The trials with a false positive, and all trials.
    Share(usize, usize),
    /// The failed requests of each trial.
    Requests(Vec<f64>),
}

/// A mean, a p99 or a share.
#[derive(Clone, Copy)]
pub(super) struct Estimate {
    pub(super) value: f64,
    /// Only that of a mean counts.
    pub(super) standard_error: f64,
}

impl Estimate {
    pub(super) fn exactly(value: f64) -> Estimate {
        Estimate { value, standard_error: 0.0 }
    }

    pub(super) fn mean(times: &[f64]) -> Estimate {
        let count = times.len() as f64;
        let value = times.iter().sum::<f64>() / count;
        let squares: f64 = times.iter().map(|time| (time - value) * (time - value)).sum();
        Estimate { value, standard_error: (squares / (count - 1.0) / count).sqrt() }
    }

    pub(super) fn p99(times: &[f64]) -> Estimate {
        Estimate::exactly(
            *times.to_vec().select_nth_unstable_by(times.len() * 99 / 100, f64::total_cmp).1,
        )
    }
}

impl Measured {
    pub(super) fn value(&self) -> f64 {
        match self {
            Measured::Mean(values) | Measured::Requests(values) => Estimate::mean(values).value,
            Measured::Tail(times) => Estimate::p99(times).value,
            Measured::Share(count, trials) => *count as f64 / *trials as f64,
        }
    }

    /// Means may differ by three standard errors. The number of times above a p99 must be plausible
    /// for 1 %, and the number of false positives for their share.
    pub(super) fn agrees_with(&self, simulated: Estimate) -> bool {
        match self {
            Measured::Mean(times) => {
                let real = Estimate::mean(times);
                let error = libm::hypot(real.standard_error, simulated.standard_error);
                (real.value - simulated.value).abs() <= 3.0 * error + SLACK_S
            }
            Measured::Tail(times) => {
                let later = times.iter().filter(|time| **time > simulated.value + SLACK_S).count();
                at_least(later, times.len(), 0.01) >= PLAUSIBLE
            }
            Measured::Requests(_) => {
                (self.value() - simulated.value).abs()
                    <= (REQUESTS_TOLERANCE * self.value()).max(SLACK_REQUESTS)
            }
            &Measured::Share(count, trials) => {
                at_least(count, trials, simulated.value + SLACK_SHARE) >= PLAUSIBLE
                    && at_least(trials - count, trials, 1.0 - simulated.value + SLACK_SHARE)
                        >= PLAUSIBLE
            }
        }
    }
}

/// The upper tail of the binomial distribution.
fn at_least(count: usize, trials: usize, chance: f64) -> f64 {
    if chance >= 1.0 {
        return 1.0;
    }
    (count..=trials).map(|count| exactly(count, trials, chance)).sum()
}

/// The binomial distribution.
pub(super) fn exactly(count: usize, trials: usize, chance: f64) -> f64 {
    let hits = count as f64;
    let misses = (trials - count) as f64;
    let ways =
        libm::lgamma(hits + misses + 1.0) - libm::lgamma(hits + 1.0) - libm::lgamma(misses + 1.0);
    libm::exp(ways + hits * libm::log(chance) + misses * libm::log(1.0 - chance))
}
