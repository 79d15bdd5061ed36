//! Finds the timeout at which a measured time comes closest to a goal.

use crate::base::error::Error;

/// Halving alone gets through 500 timeouts in this many steps. Most searches need two.
const MAX_STEPS: usize = 10;

/// A search for a time that grows with the timeout. All times are in seconds.
pub(crate) struct Search<'a> {
    /// At least one timeout, in ascending order.
    pub timeouts: &'a [f64],
    pub goal: f64,
    /// The share of the goal by which a result may miss it.
    pub tolerance: f64,
}

/// A timeout with what was measured there.
pub(crate) struct Found<T> {
    pub timeout: f64,
    pub is_within_tolerance: bool,
    pub result: T,
}

impl Search<'_> {
    /// The first timeout that was tried and is as close as any other, within the tolerance.
    /// `measure` returns the time, which can be infinite, and whatever the caller wants to keep.
    pub(crate) fn run<T>(
        &self,
        mut guess: f64,
        mut measure: impl FnMut(f64) -> Result<(f64, T), Error>,
    ) -> Result<Found<T>, Error> {
        let mut open = self.timeouts;
        let mut tried: Vec<(f64, Found<T>)> = Vec::new();
        while !open.is_empty() && tried.len() < MAX_STEPS {
            let position = nearest(open, guess);
            let timeout = open[position];
            let (time, result) = measure(timeout)?;
            let excess = time - self.goal;
            let found = Found {
                timeout,
                is_within_tolerance: excess.abs() <= self.tolerance * self.goal,
                result,
            };
            if found.is_within_tolerance {
                return Ok(found);
            }

            // Until two results say otherwise, a second more of timeout costs a second.
            let slope = tried
                .last()
                .map_or(1.0, |(before, last)| (excess - before) / (timeout - last.timeout));
            guess =
                if slope > 0.0 && slope.is_finite() { timeout - excess / slope } else { f64::NAN };
            open = if excess < 0.0 { &open[position + 1..] } else { &open[..position] };
            tried.push((excess, found));
        }

        // Otherwise noise would choose among timeouts that have about the same time.
        let closest = tried.iter().map(|(excess, _)| excess.abs()).fold(f64::INFINITY, f64::min);
        tried.retain(|(excess, _)| excess.abs() <= closest + self.tolerance * self.goal);
        Ok(tried.remove(0).1)
    }
}

/// The position of the timeout next to a guess. Without a usable guess, it is the middle.
fn nearest(timeouts: &[f64], guess: f64) -> usize {
    if !guess.is_finite() {
        return timeouts.len() / 2;
    }
    timeouts.windows(2).take_while(|pair| pair[0].midpoint(pair[1]) < guess).count()
}

#[cfg(test)]
mod tests {
    use super::*;

    type Time = fn(f64) -> f64;

    #[test]
    fn it_finds_the_closest_timeout_in_few_steps() {
        let cases: [(&str, Time, f64, bool, usize); 8] = [
            ("the guess is right", |timeout| timeout - 30.0, 20.0, true, 1),
            ("an offset", |timeout| timeout + 3.0, 20.0, true, 2),
            ("another slope", |timeout| 4.0 * timeout, 20.0, true, 3),
            ("always too slow", |timeout| timeout + 30.0, 31.0, false, 2),
            ("always too fast", |timeout| timeout / 10.0, 10.0, false, 3),
            ("hardly any effect", |timeout| 30.0 + timeout / 400.0, 30.125, false, 3),
            ("in steps", |timeout| 7.0 * (timeout / 7.0).ceil(), 21.0, false, MAX_STEPS),
            (
                "never detected",
                |timeout| if timeout > 30.0 { f64::INFINITY } else { timeout },
                20.0,
                true,
                5,
            ),
        ];
        let timeouts = Vec::from_iter((1..=100).map(f64::from));
        for (name, time, closest, is_within_tolerance, max_steps) in cases {
            let mut steps = 0;
            let measure = |timeout| {
                steps += 1;
                Ok((time(timeout), ()))
            };
            let found = Search { timeouts: &timeouts, goal: 20.0, tolerance: 0.01 }
                .run(50.0, measure)
                .expect("no error");
            assert_eq!(
                (time(found.timeout), found.is_within_tolerance),
                (closest, is_within_tolerance),
                "{name}"
            );
            assert!(steps <= max_steps, "{name}: {steps} steps");
        }
    }
}
