//! Rates, counts and sums of rare events, which can come in bursts.
//!
//! Wrong decisions of a failure detector are rare: most runs have none, so the variance between
//! runs says little. The Poisson interval needs only the total number of events, and is valid even
//! for zero. But it assumes that events come singly, while one pause of a monitor can evict all
//! nodes. So the variance comes from the runs if that is larger, and the upper limit allows for one
//! more burst of the largest size (M. P. Fay and E. J. Feuer, "Confidence intervals for directly
//! standardized rates", Statistics in Medicine 16, 1997). For single events, that is the exact
//! Poisson interval.
//!
//! The *exposure* of a run is how much it has observed, such as node-days. The *dispersion* is the
//! variance of the total divided by the total. For example, 100 single events have a dispersion of
//! 1, and an interval from 81 to 122. In bursts of 10, they have a dispersion of 10, and say only
//! as much as 10 events: the interval is from 48 to 184.

use super::special::inverse_regularised_gamma;
use super::{Estimate, Interval, TAIL, mean, ratio};

/// Fewer runs can agree by chance, so their variance does not show how large the bursts are.
const RUNS_TO_SEE_BURSTS: f64 = 5.0;

/// Among fewer events, two in the same run are mostly chance, unless bursts are known to be
/// possible.
const EVENTS_TO_SEE_BURSTS: f64 = 10.0;

/// Incidents that can cause many events at once, whether or not the runs contained any.
#[derive(Clone, Copy, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct Bursts {
    /// The most events that one incident can cause.
    largest: f64,
    /// All incidents together cause at most so many events in an average run.
    most_per_run: f64,
    /// Replays of a log turn one real incident into so many events in each run.
    copies_per_run: f64,
}

impl Bursts {
    /// Events come singly, as far as is known.
    pub const NONE: Bursts = Bursts { largest: 0.0, most_per_run: 0.0, copies_per_run: 0.0 };

    /// Adds a kind of incident that occurs `per_run` times on average, and can cause `size` events.
    pub fn add(&mut self, size: f64, per_run: f64) {
        if size > 1.0 && per_run > 0.0 {
            self.largest = self.largest.max(size);
            self.most_per_run += size * per_run;
        }
    }

    /// Adds a log that is replayed `per_run` times, and whose incidents can cause `size` events.
    pub fn add_log(&mut self, size: f64, per_run: f64) {
        self.copies_per_run = self.copies_per_run.max(size * per_run);
    }

    /// The same with only the logs.
    pub fn of_logs(self) -> Bursts {
        Bursts { copies_per_run: self.copies_per_run, ..Bursts::NONE }
    }
}

/// The rate of events per unit of exposure, usually time. Each run is given as `(count, exposure)`.
///
/// `None` if the total exposure is zero or infinite. Exposures must not be negative.
pub fn rate(events: &[(u64, f64)], bursts: Bursts) -> Option<Estimate> {
    let runs = Runs::of_counts(events, bursts)?;
    let Interval { low, high } = runs.interval(bursts);
    Some(Estimate {
        value: runs.total / runs.exposure,
        interval: Some(Interval { low: low / runs.exposure, high: high / runs.exposure }),
    })
}

/// The total number of events, where all runs have equal exposure. The interval is that of the
/// total expected from as many runs.
///
/// The interval is `None` only without runs.
pub fn count(counts: &[u64], bursts: Bursts) -> Estimate {
    let events: Vec<(u64, f64)> = counts.iter().map(|&count| (count, 1.0)).collect();
    match Runs::of_counts(&events, bursts) {
        Some(runs) => Estimate { value: runs.total, interval: Some(runs.interval(bursts)) },
        None => Estimate { value: 0.0, interval: None },
    }
}

/// The total of an amount that is never negative, such as downtime. `None` without runs.
///
/// Student's interval is too narrow at its upper end if a few incidents make up most of the total,
/// so that end is also calculated as for a count. A total of zero has no interval, because nothing
/// is known about the size of single events.
pub fn sum(amounts: &[f64], bursts: Bursts) -> Option<Estimate> {
    let Estimate { value, interval } = mean(amounts)?.scaled(amounts.len() as f64);
    let Interval { low, mut high } = match interval {
        Some(interval) if value > 0.0 => interval,
        _ => return Some(Estimate { value, interval: None }),
    };

    /// Runs that agree to about four digits have no incidents to speak of.
    const SMALLEST_RELATIVE_VARIANCE: f64 = 1e-8;
    let runs = Runs::of(&Vec::from_iter(amounts.iter().map(|&amount| (amount, 1.0))))?;
    if runs.dispersion > SMALLEST_RELATIVE_VARIANCE * runs.total {
        high = high.max(runs.interval_of_runs(bursts).high);
    }
    let interval = runs.with_error_of_logs(Interval { low: low.max(0.0), high }, bursts);
    Some(Estimate { value, interval: Some(interval) })
}

/// A ratio of sums whose numerators are amounts, such as failed requests. Its interval allows for how
/// few incidents a log contains.
pub fn share(parts: &[(f64, f64)], bursts: Bursts) -> Option<Estimate> {
    let estimate = ratio(parts)?;
    let runs = Runs::of(parts)?;
    let of_total = estimate.scaled(runs.exposure);
    let interval = of_total.interval.map(|ends| runs.with_error_of_logs(ends, bursts));
    let widened = Estimate { interval, ..of_total }.scaled(1.0 / runs.exposure);
    Some(Estimate { interval: widened.interval, ..estimate })
}

/// What the intervals need to know about the runs.
struct Runs {
    /// How many runs have any exposure.
    count: f64,
    /// The events or amounts of all runs together.
    total: f64,
    exposure: f64,
    most_in_one_run: f64,
    /// The variance of the total, divided by the total. It is 1 for independent events, and about
    /// the size of a burst otherwise.
    dispersion: f64,
}

impl Runs {
    /// Counts vary at least as much as independent events do.
    fn of_counts(events: &[(u64, f64)], bursts: Bursts) -> Option<Runs> {
        let amounts = events.iter().map(|&(amount, exposure)| (amount as f64, exposure));
        let runs = Runs::of(&Vec::from_iter(amounts))?;
        let come_singly = bursts.largest == 0.0 && runs.total < EVENTS_TO_SEE_BURSTS;
        let dispersion = if come_singly { 1.0 } else { runs.dispersion.max(1.0) };
        Some(Runs { dispersion, ..runs })
    }

    /// Each run is given as `(amount, exposure)`. `None` if the exposure is zero or infinite.
    fn of(runs: &[(f64, f64)]) -> Option<Runs> {
        let mut total: f64 = 0.0;
        let mut exposure: f64 = 0.0;
        let mut most_in_one_run = 0.0;
        for (amount, run_exposure) in runs {
            total += amount;
            exposure += run_exposure;
            most_in_one_run = amount.max(most_in_one_run);
        }
        if !(exposure > 0.0 && exposure.is_finite()) {
            return None;
        }

        // The dispersion is Pearson's χ² per degree of freedom (P. McCullagh and J. A. Nelder,
        // "Generalized Linear Models", on over-dispersion).
        let mut count = 0.0;
        let mut chi_square = 0.0;
        for &(amount, run_exposure) in runs.iter().filter(|(_, run_exposure)| *run_exposure > 0.0) {
            let expected = total / exposure * run_exposure;
            count += 1.0;
            chi_square += (amount - expected) / expected * (amount - expected);
        }
        // With a single run or without events, this is not finite, and counts as 0.
        let dispersion = chi_square / (count - 1.0);

        Some(Runs {
            count,
            total,
            exposure,
            most_in_one_run,
            dispersion: if dispersion.is_finite() { dispersion } else { 0.0 },
        })
    }

    /// The interval of the total that is expected from as many runs.
    fn interval(&self, bursts: Bursts) -> Interval {
        self.with_error_of_logs(self.interval_of_runs(bursts), bursts)
    }

    /// A log is a sample, and replaying it adds no evidence. If 2000 events come from 1000 replays,
    /// the log has shown only two. So the interval is at least 1000 times that of a count of two.
    fn with_error_of_logs(&self, interval: Interval, bursts: Bursts) -> Interval {
        let copies = bursts.copies_per_run * self.count;
        if copies == 0.0 {
            return interval;
        }
        let of_log = gamma_interval(self.total, copies, copies, self.tail_as_seen());
        Interval { low: interval.low.min(of_log.low), high: interval.high.max(of_log.high) }
    }

    /// Without events, the upper limit is one-sided: `-ln 0.05` for 95 % (the "rule of three":
    /// Hanley and Lippman-Hand, JAMA 249, 1983).
    fn tail_as_seen(&self) -> f64 {
        if self.total == 0.0 { 2.0 * TAIL } else { TAIL }
    }

    fn interval_of_runs(&self, bursts: Bursts) -> Interval {
        // This interval only knows the bursts that the runs show, whose size is the dispersion.
        let as_seen =
            gamma_interval(self.total, self.dispersion, self.dispersion, self.tail_as_seen());
        if bursts.largest == 0.0 {
            return as_seen;
        }

        // With few runs, all events of one run may have come from a single burst. That is ignored
        // if the expected number of bursts is below the probability that the interval leaves out.
        let most_from_bursts = bursts.most_per_run * self.count;
        let expected_bursts = most_from_bursts / bursts.largest;
        let may_contain_burst = expected_bursts >= TAIL;
        let mut dispersion = self.dispersion;
        if self.count < RUNS_TO_SEE_BURSTS && may_contain_burst {
            dispersion = dispersion.max(bursts.largest.min(self.most_in_one_run));
        }

        // The upper limit allows for one more burst of the largest size. But if bursts are rare, it
        // rises by no more than `most_from_bursts`, an upper bound on their expected events.
        let Interval { low, high } = gamma_interval(self.total, dispersion, bursts.largest, TAIL);
        Interval { low, high: high.min(as_seen.high + most_from_bursts) }
    }
}

/// The limits of a total, as quantiles of a gamma distribution with its mean and variance. The
/// upper limit assumes one further incident, with `next_burst` events.
fn gamma_interval(total: f64, dispersion: f64, next_burst: f64, tail: f64) -> Interval {
    /// A smaller total has a lower limit of less than a thousandth of itself.
    const SMALLEST_SHARE_OF_BURST: f64 = 0.5;
    if total == 0.0 {
        return Interval { low: 0.0, high: -libm::log(tail) * next_burst };
    }
    let quantile = |mean: f64, variance: f64, share: f64| {
        let scale = variance / mean;
        scale * inverse_regularised_gamma(mean / scale, share)
    };
    let variance = dispersion * total;
    Interval {
        low: if total < SMALLEST_SHARE_OF_BURST * dispersion {
            0.0
        } else {
            quantile(total, variance, tail)
        },
        high: quantile(total + next_burst, variance + next_burst * next_burst, 1.0 - tail),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    type Events = &'static [(u64, f64)];

    fn near(actual: f64, expected: f64) -> bool {
        (actual - expected).abs() <= 1e-9 * expected.abs()
    }

    fn limits(estimate: Estimate) -> [f64; 2] {
        let Interval { low, high } = estimate.interval.expect("there are runs");
        [low, high]
    }

    fn bursts(size: f64, per_run: f64) -> Bursts {
        let mut bursts = Bursts::NONE;
        bursts.add(size, per_run);
        bursts
    }

    #[test]
    fn without_exposure_there_is_no_rate() {
        let table: [Events; 4] = [&[], &[(0, 0.0)], &[(3, 0.0)], &[(1, f64::INFINITY)]];
        for events in table {
            assert_eq!(rate(events, Bursts::NONE), None, "{events:?}");
        }
    }

    #[test]
    fn exact_intervals_of_few_events() {
        let table: [(Events, f64, f64, f64); 4] = [
            (&[(0, 2.0), (0, 3.0)], 0.0, 0.0, 2.995_732_273_553_991 / 5.0),
            (&[(1, 1.0)], 1.0, 0.025_317_807_984_289_9, 5.571_643_390_938_89),
            (&[(4, 2.0), (6, 2.0)], 2.5, 4.795_388_70 / 4.0, 18.390_356_04 / 4.0),
            (&[(9, 1.0), (1, 0.0)], 10.0, 4.795_388_70, 18.390_356_04),
        ];
        for (events, value, low, high) in table {
            let rate = rate(events, Bursts::NONE).expect("exposure");
            assert!(near(rate.value, value), "{rate:?}");
            assert!(near(limits(rate)[0], low) && near(limits(rate)[1], high), "{rate:?}");
        }
    }

    #[test]
    fn a_burst_that_was_seen_counts_as_one_event() {
        for runs in [2, 3, 10] {
            let mut counts = vec![0; runs];
            counts[1] = 20;
            let [low, high] = limits(count(&counts, Bursts::NONE));
            assert!(near(low, 0.025_317_807_984_289_9 * 20.0), "{runs} runs: {low}");
            assert!(near(high, 5.571_643_390_938_89 * 20.0), "{runs} runs: {high}");
        }
    }

    #[test]
    fn a_few_events_in_one_run_are_no_sign_of_bursts() {
        assert_eq!(count(&[3, 0, 0, 0], Bursts::NONE), count(&[1, 1, 1, 0], Bursts::NONE));
    }

    #[test]
    fn a_burst_that_was_not_seen_adds_no_more_than_its_rate_allows() {
        const RULE_OF_THREE: f64 = 2.995_732_273_553_991;
        for (per_run, expected) in [
            (0.0, RULE_OF_THREE),
            (0.000_1, RULE_OF_THREE + 1.0),
            (0.1, RULE_OF_THREE + 1000.0),
            (50.0, 3.688_879_454_113_935 * 1000.0),
        ] {
            let [_, high] = limits(count(&[0; 10], bursts(1000.0, per_run)));
            assert!(near(high, expected), "{per_run} per run: {high}");
        }
    }

    #[test]
    fn two_runs_that_agree_may_each_have_had_one_burst() {
        let [low, _] = limits(count(&[20, 20], bursts(20.0, 1.0)));
        assert!(near(low, 0.242_209_278_5 * 20.0), "{low}");
    }

    #[test]
    fn counts_have_the_interval_of_the_total() {
        let ten = count(&[4, 6], Bursts::NONE);
        assert_eq!(ten.value, 10.0);
        assert!(near(limits(ten)[0], 4.795_388_70) && near(limits(ten)[1], 18.390_356_04));
        assert_eq!(count(&[], Bursts::NONE), Estimate { value: 0.0, interval: None });
        let [low, high] = limits(count(&[u64::MAX, u64::MAX], Bursts::NONE));
        assert!(low < high && high.is_finite());
    }

    #[test]
    fn a_sum_from_one_incident_has_the_upper_limit_of_one_event() {
        let sum_of = |amounts: &[f64]| sum(amounts, Bursts::NONE).expect("there are runs");
        let [low, high] = limits(sum_of(&[0.0, 7.0, 0.0, 0.0, 0.0, 0.0]));
        assert!(low == 0.0 && near(high, 5.571_643_390_938_89 * 7.0), "{low} to {high}");
        assert_eq!(limits(sum_of(&[7.0; 4])), [28.0, 28.0]);
        assert_eq!(sum_of(&[0.0; 4]).interval, None);
    }
}
