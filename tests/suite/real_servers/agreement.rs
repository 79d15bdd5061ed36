//! When a simulated value agrees with the samples of a real server.

/// Real servers need time to react and to write their log.
const SLACK_S: f64 = 0.05;
const SLACK_SHARE: f64 = 0.02;
/// A count is plausible if one at least as extreme has this probability.
const PLAUSIBLE: f64 = 0.001;

pub(super) struct Comparison {
    pub(super) real: f64,
    pub(super) simulated: f64,
    pub(super) agrees: bool,
}

/// The means may differ by three standard errors.
pub(super) fn means(real: &[f64], simulated: &[f64]) -> Comparison {
    let [(real, real_variance), (simulated, simulated_variance)] = [real, simulated].map(|times| {
        let count = times.len() as f64;
        let mean = times.iter().sum::<f64>() / count;
        (mean, times.iter().map(|time| (time - mean) * (time - mean)).sum::<f64>() / (count - 1.0) / count)
    });
    let agrees = (real - simulated).abs() <= 3.0 * (real_variance + simulated_variance).sqrt() + SLACK_S;
    Comparison { real, simulated, agrees }
}

/// The number of real times above the simulated p99 must be plausible for 1 %.
pub(super) fn tails(mut real: Vec<f64>, mut simulated: Vec<f64>) -> Comparison {
    let p99 = |times: &mut [f64]| *times.select_nth_unstable_by(times.len() * 99 / 100, f64::total_cmp).1;
    let simulated = p99(&mut simulated);
    let later = real.iter().filter(|time| **time > simulated + SLACK_S).count();
    Comparison { real: p99(&mut real), simulated, agrees: at_least(later, real.len(), 0.01) >= PLAUSIBLE }
}

/// The number of trials with a false positive must be plausible for the simulated share.
pub(super) fn shares(count: usize, trials: usize, simulated: f64) -> Comparison {
    let agrees = at_least(count, trials, simulated + SLACK_SHARE) >= PLAUSIBLE
        && at_least(trials - count, trials, 1.0 - simulated + SLACK_SHARE) >= PLAUSIBLE;
    Comparison { real: count as f64 / trials as f64, simulated, agrees }
}

/// The upper tail of the binomial distribution.
fn at_least(count: usize, trials: usize, chance: f64) -> f64 {
    if chance >= 1.0 {
        return 1.0;
    }
    let exactly = |count: usize| {
        let (hits, misses) = (count as f64, (trials - count) as f64);
        let ways = libm::lgamma(hits + misses + 1.0) - libm::lgamma(hits + 1.0) - libm::lgamma(misses + 1.0);
        libm::exp(ways + hits * libm::log(chance) + misses * libm::log(1.0 - chance))
    };
    (count..=trials).map(exactly).sum()
}
