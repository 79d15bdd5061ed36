//! Converts between the true time and the *local* time that the clock of one node shows.
//!
//! For example, a clock that runs twice as fast from 10 s to 12 s shows 14 s then, and stays 2 s
//! ahead.

use hbsim_base::units::Time;

/// The clock of a node. The default is exact.
#[derive(Clone, Default)]
pub(crate) struct LocalClock {
    changes: Vec<RateChange>,
}

#[derive(Clone, Copy)]
struct RateChange {
    at: Time,
    local: Time,
    rate: f64,
}

impl LocalClock {
    pub(crate) fn has_drifted(&self) -> bool {
        !self.changes.is_empty()
    }

    /// Its present speed; 1 is exact.
    #[inline]
    pub(crate) fn rate(&self) -> f64 {
        self.changes.last().map_or(1.0, |change| change.rate)
    }

    pub(crate) fn set_rate(&mut self, rate: f64, now: Time) {
        if rate != self.rate() {
            self.changes.push(RateChange { at: now, local: self.local_time(now), rate });
        }
    }

    /// What it shows at a true time.
    pub(crate) fn local_time(&self, time: Time) -> Time {
        let earlier = self.changes.partition_point(|change| change.at <= time);
        let Some(change) = self.changes[..earlier].last() else { return time };
        change.local.saturating_add((time - change.at).at_rate(1.0 / change.rate))
    }

    /// When it shows a local time, unless its rate changes again.
    pub(crate) fn true_time(&self, local: Time) -> Time {
        let earlier = self.changes.partition_point(|change| change.local <= local);
        let Some(change) = self.changes[..earlier].last() else { return local };
        change.at.saturating_add((local - change.local).at_rate(change.rate))
    }
}

#[cfg(test)]
mod tests {
    use hbsim_base::units::Span;

    use super::*;

    #[test]
    fn a_rate_only_applies_while_it_lasts() {
        let at = |seconds| Time::ZERO + Span::from_secs(seconds);
        let mut clock = LocalClock::default();
        clock.set_rate(2.0, at(10));
        clock.set_rate(1.0, at(12));
        for (time, local) in [(5, 5), (11, 12), (12, 14), (20, 22)] {
            assert_eq!(clock.local_time(at(time)), at(local));
            assert_eq!(clock.true_time(at(local)), at(time));
        }
    }
}
