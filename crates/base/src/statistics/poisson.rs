//! Rates and counts of rare events, with exact Poisson intervals.
//!
//! Wrong decisions of a failure detector are rare: most runs have none, so the variance between
//! runs says little. The Poisson interval needs only the total number of events, and is valid even
//! for zero. If events come in bursts, and there are enough of them to see it, the interval is
//! widened.

use super::special::poisson_limits;
use super::{ENOUGH_EVENTS, ENOUGH_RUNS, Estimate, Interval, TAIL};

/// How often something happens per unit of exposure (usually time).
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct RateEstimate {
    /// The number of events in all runs.
    pub(crate) count: u64,
    /// The total exposure of all runs.
    pub(crate) exposure: f64,
    /// Events per unit of exposure.
    pub value: f64,
    /// The 95 % interval of `value`. Without events it runs from 0 to the one-sided 95 % limit.
    pub interval: Interval,
    /// How much more the runs differ than independent events would. 1 if they do not, or if there
    /// are too few events to tell.
    pub(crate) dispersion: f64,
}

/// The rate of events; each run is given as `(count, exposure)`.
///
/// `None` if the total exposure is zero or infinite. Exposures must not be negative.
#[must_use]
pub fn rate(events: &[(u64, f64)]) -> Option<RateEstimate> {
    let count = total_count(events);
    let exposure = events.iter().fold(0.0, |sum, &(_, time)| sum + time);
    if !(exposure > 0.0 && exposure.is_finite()) {
        return None;
    }
    let dispersion = dispersion(events, count, exposure);
    let expected = total_interval(count, dispersion, TAIL);
    Some(RateEstimate {
        count,
        exposure,
        value: count as f64 / exposure,
        interval: Interval { low: expected.low / exposure, high: expected.high / exposure },
        dispersion,
    })
}

/// The total number of events, where all runs have equal exposure. The interval is that of the
/// total expected from as many runs.
///
/// The interval is `None` only without runs.
#[must_use]
pub fn count(counts: &[u64]) -> Estimate {
    let events: Vec<(u64, f64)> = counts.iter().map(|&count| (count, 1.0)).collect();
    let count = total_count(&events);
    let dispersion = dispersion(&events, count, events.len() as f64);
    Estimate {
        value: count as f64,
        interval: (!events.is_empty()).then(|| total_interval(count, dispersion, TAIL)),
    }
}

/// The interval of the expected total number of events that leaves out `tail` on each side. Each
/// run is given as `(count, exposure)`.
///
/// `None` if the total exposure is zero.
#[must_use]
pub fn expected_total_interval(events: &[(u64, f64)], tail: f64) -> Option<Interval> {
    let count = total_count(events);
    let exposure = events.iter().fold(0.0, |sum, &(_, time)| sum + time);
    let has_exposure = exposure > 0.0 && exposure.is_finite();
    has_exposure.then(|| total_interval(count, dispersion(events, count, exposure), tail))
}

pub(super) fn total_count(events: &[(u64, f64)]) -> u64 {
    events.iter().fold(0, |sum, &(count, _)| sum.saturating_add(count))
}

/// The index of dispersion: Pearson's χ² of the counts per degree of freedom, at least 1 (P.
/// McCullagh and J. A. Nelder, "Generalized Linear Models", on over-dispersion).
///
/// 1 if there are too few runs or events.
pub(super) fn dispersion(events: &[(u64, f64)], count: u64, exposure: f64) -> f64 {
    let exposed = events.iter().filter(|(_, time)| *time > 0.0);
    let replications = exposed.clone().count();
    if replications < ENOUGH_RUNS || count < ENOUGH_EVENTS {
        return 1.0;
    }
    let per_unit = count as f64 / exposure;
    let chi_square = exposed.fold(0.0, |sum, &(count, time)| {
        let expected = per_unit * time;
        let difference = count as f64 - expected;
        sum + difference / expected * difference
    });
    let index = chi_square / (replications - 1) as f64;
    if index.is_finite() { index.max(1.0) } else { 1.0 }
}

/// The interval of the expected total after `count` events with this dispersion.
/// `count / dispersion` events count as independent (quasi-Poisson scaling, as McCullagh and
/// Nelder).
///
/// Without events the upper limit is one-sided: `-ln 0.05` for 95 % (the "rule of three": Hanley
/// and Lippman-Hand, JAMA 249, 1983).
fn total_interval(count: u64, dispersion: f64, tail: f64) -> Interval {
    if count == 0 {
        return Interval { low: 0.0, high: -libm::log(2.0 * tail) };
    }
    let limits = poisson_limits(count as f64 / dispersion, tail);
    Interval { low: limits.low * dispersion, high: limits.high * dispersion }
}

#[cfg(test)]
mod tests {
    use super::*;

    type Events = &'static [(u64, f64)];

    fn near(actual: f64, expected: f64) -> bool {
        (actual - expected).abs() <= 1e-9 * expected.abs()
    }

    #[test]
    fn without_exposure_there_is_no_rate() {
        let table: [Events; 4] = [&[], &[(0, 0.0)], &[(3, 0.0)], &[(1, f64::INFINITY)]];
        for events in table {
            assert_eq!(rate(events), None, "{events:?}");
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
            let rate = rate(events).expect("exposure");
            assert!(near(rate.value, value), "{rate:?}");
            assert!(near(rate.interval.low, low), "{rate:?}");
            assert!(near(rate.interval.high, high), "{rate:?}");
            assert_eq!(rate.dispersion, 1.0);
        }
    }

    #[test]
    fn bursts_widen_the_interval() {
        // One run in ten has all 20 events: χ² = 180 with 9 degrees of freedom, so they count as
        // one event.
        let mut events = [(0, 5.0); 10];
        events[3].0 = 20;
        let rate = rate(&events).expect("exposure");
        assert!(near(rate.dispersion, 20.0), "{rate:?}");
        assert!(near(rate.interval.low, 0.025_317_807_984_289_9 * 20.0 / 50.0));
        assert!(near(rate.interval.high, 5.571_643_390_938_89 * 20.0 / 50.0));
    }

    #[test]
    fn few_events_show_no_bursts() {
        let few_runs = [(20, 1.0), (0, 1.0), (0, 1.0)];
        let mut few_events = [(0, 1.0); 20];
        few_events[0].0 = 9;
        let even = [(2, 1.0); 10];
        for events in [&few_runs[..], &few_events, &even] {
            assert_eq!(rate(events).expect("exposure").dispersion, 1.0);
        }
    }

    #[test]
    fn counts_have_the_interval_of_the_total() {
        let ten = count(&[4, 6]);
        let interval = ten.interval.expect("two replications");
        assert_eq!(ten.value, 10.0);
        assert!(near(interval.low, 4.795_388_70) && near(interval.high, 18.390_356_04));
        assert_eq!(count(&[]), Estimate { value: 0.0, interval: None });
        let largest = count(&[u64::MAX, u64::MAX]).interval.expect("two replications");
        assert!(largest.low < largest.high && largest.high.is_finite());
    }
}
