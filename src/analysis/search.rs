//! The one search for a timeout, for `tune`, `why` and `compare --topologies`.

use hbsim_base::error::Error;

/// Halving alone gets through 500 timeouts in this many steps. Most searches need two.
const MAX_STEPS: usize = 10;

/// The position of the first of these ascending values that is large enough; their number if none
/// is. `excess_at` says by how much a result lies above its goal. An excess of zero ends the
/// search.
pub(crate) fn boundary(
    values: &[f64],
    mut guess: f64,
    mut excess_at: impl FnMut(usize) -> Result<f64, Error>,
) -> Result<usize, Error> {
    let (mut open, mut tried) = (0..values.len(), Vec::new());
    while !open.is_empty() {
        let mut position = open.start + nearest(&values[open.clone()], guess);
        if let (Some((last, _)), false) = (tried.last(), guess.is_finite()) {
            // Long timeouts take long to simulate, so a blind step at most doubles the value.
            position =
                position.min(values.partition_point(|value| *value < 2.0 * last)).max(open.start);
        }

        let (value, excess) = (values[position], excess_at(position)?);
        if excess == 0.0 {
            return Ok(position);
        }
        open = if excess < 0.0 { position + 1..open.end } else { open.start..position };

        // Until two results say otherwise, a second more of timeout costs a second.
        let slope = tried.last().map_or(1.0, |(last, before)| (excess - before) / (value - last));
        let can_aim = slope > 0.0 && slope.is_finite() && tried.len() < MAX_STEPS;
        guess = if can_aim { value - excess / slope } else { f64::NAN };
        tried.push((value, excess));
    }
    Ok(open.start)
}

/// The excess of a trial that only says whether a value is large enough.
pub(crate) fn side(is_enough: bool) -> f64 {
    if is_enough { f64::INFINITY } else { f64::NEG_INFINITY }
}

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
        guess: f64,
        mut measure: impl FnMut(f64) -> Result<(f64, T), Error>,
    ) -> Result<Found<T>, Error> {
        let mut tried: Vec<(f64, Found<T>)> = Vec::new();
        boundary(self.timeouts, guess, |position| {
            let timeout = self.timeouts[position];
            let (time, result) = measure(timeout)?;
            let excess = time - self.goal;
            let is_within_tolerance = excess.abs() <= self.tolerance * self.goal;
            if is_within_tolerance {
                tried.clear();
            }
            tried.push((excess, Found { timeout, is_within_tolerance, result }));
            Ok(if is_within_tolerance || tried.len() == MAX_STEPS { 0.0 } else { excess })
        })?;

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
