//! A rate that falls exponentially with a position, from counts at several positions: a Poisson
//! regression.

use super::Bounds;
use super::special::rising_root;

/// Events that were counted at one position.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CountAt {
    /// Between 0 and 1.
    pub position: f64,
    pub count: f64,
    /// How long they were counted.
    pub time: f64,
}

/// The line through the logarithms of the rates.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Trend {
    /// The mean position of all events. There, the errors of the rate and of the slope are
    /// independent.
    center: f64,
    /// The likeliest line, and the flattest one of the 95 % interval.
    likeliest: Line,
    flattest: Line,
    /// How much higher the logarithm can be at the center.
    margin: f64,
}

#[derive(Clone, Copy, Debug)]
struct Line {
    /// At the center.
    log_rate: f64,
    /// By how much it falls from position 0 to 1.
    fall: f64,
}

/// A 95 % interval reaches this many standard errors to each side.
const STANDARD_ERRORS: f64 = 1.96;
/// A steeper fall would make all rates but one zero in floating-point numbers.
const MAX_FALL: f64 = 700.0;

impl Trend {
    /// `None` without events.
    pub(crate) fn of(counts: &[CountAt]) -> Option<Trend> {
        let events =
            Some(counts.iter().map(|one| one.count).sum::<f64>()).filter(|events| *events > 0.0)?;
        let center = counts.iter().map(|one| one.count * one.position).sum::<f64>() / events;
        let weight =
            |one: &CountAt, fall: f64| one.time * libm::exp(fall * (center - one.position));
        let moment = |fall: f64, order: f64| -> f64 {
            counts
                .iter()
                .map(|one| weight(one, fall) * libm::pow(center - one.position, order))
                .sum()
        };
        let line = |fall: f64| Line { log_rate: libm::log(events / moment(fall, 0.0)), fall };
        // The likeliest line expects its events at the same mean position as they were counted.
        let likeliest =
            line(rising_root((0.0, MAX_FALL), 1.0, |fall| (moment(fall, 1.0), moment(fall, 2.0))));
        // Events that come in bursts say less than their number, and so does a line that fits
        // badly.
        let miss =
            |one: &CountAt| one.count - libm::exp(likeliest.log_rate) * weight(one, likeliest.fall);
        let dispersion =
            (counts.iter().map(|one| miss(one) * miss(one)).sum::<f64>() / events).max(1.0);
        let margin = STANDARD_ERRORS * (dispersion / events).sqrt();
        // The likelihood of a line is its rate at the center, to the power of the events. Unlike a
        // standard error, this also gives a limit if there are events at only one position.
        let flattest = line(rising_root((0.0, likeliest.fall), 0.0, |fall| {
            let excess = line(fall).log_rate - likeliest.log_rate + margin * margin / 2.0;
            (excess, -moment(fall, 1.0) / moment(fall, 0.0))
        }));
        Some(Trend { center, likeliest, flattest, margin })
    }

    /// The rate at a position beyond the center. It has no lower limit.
    pub(crate) fn rate_at(&self, position: f64) -> Bounds {
        let distance = position - self.center;
        let log_rate = self.likeliest.log_rate - self.likeliest.fall * distance;
        let error = libm::hypot(self.margin, (self.likeliest.fall - self.flattest.fall) * distance);
        Bounds { low: 0.0, value: libm::exp(log_rate), high: libm::exp(log_rate + error) }
    }

    /// By how much the logarithm falls at least, from position 0 to 1.
    pub(crate) fn least_fall(&self) -> f64 {
        self.flattest.fall
    }

    /// About where the rate is this one. Without events beyond a position, the likeliest line would
    /// never get there.
    pub(crate) fn position_of(&self, rate: f64) -> f64 {
        /// The line that is used is at most this much steeper than the flattest one.
        const STEEPER: f64 = 1.5;
        let fall = self.likeliest.fall.min(STEEPER * self.flattest.fall);
        self.center + (self.likeliest.log_rate - libm::log(rate)) / fall
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn trend(counts: [f64; 2]) -> Trend {
        let first = CountAt { position: 0.2, count: counts[0], time: 1.0 };
        Trend::of(&[first, CountAt { position: 0.4, count: counts[1], time: 25.0 }])
            .expect("there are events")
    }

    #[test]
    fn the_line_through_two_counts_has_their_rates_and_about_their_errors() {
        let trend = trend([400.0, 100.0]);
        // The last error is that of 4 × the logarithm of the second count, minus 3 × that of the
        // first.
        for (position, rate, error) in [(0.4, 4.0, 0.1), (1.0, 4e-6, 0.1825_f64.sqrt())] {
            let found = trend.rate_at(position);
            assert!((found.value / rate - 1.0).abs() < 1e-9, "{position}: {found:?}");
            let errors = libm::log(found.high / rate) / error;
            assert!((errors / STANDARD_ERRORS - 1.0).abs() < 0.03, "{position}: {found:?}");
            assert!((trend.position_of(rate) - position).abs() < 1e-9);
        }
    }

    #[test]
    fn a_position_without_events_gives_an_upper_limit() {
        let found = trend([400.0, 0.0]).rate_at(0.4).times(25.0);
        assert!(found.value < 1e-6 && (1.9..2.0).contains(&found.high), "{found:?}");
    }
}
