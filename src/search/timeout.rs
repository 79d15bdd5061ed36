//! The one search for a timeout, for `tune` and `why`.
//!
//! Suppose that the goal is a detection time of 20 s. A trial with a timeout of 50 s takes 53 s, so
//! its *excess* is 33 s. The next trial has a timeout of 50 s − 33 s = 17 s, and meets the goal.

use hbsim_base::error::Error;

/// After this many trials, the search stops aiming and only halves. Halving alone would have got
/// through 500 timeouts by then. Most searches need two trials.
const MAX_AIMED_TRIALS: usize = 10;

/// Finds the position of the first of these ascending values that is large enough. If none is, the
/// result is `values.len()`.
///
/// `excess_at` tries the value at a position, and says by how much its result lies above the goal.
/// An excess of zero ends the search. Trials are expensive, so each aims at the point where the
/// line through the last two results meets the goal (the secant method). Where that is impossible,
/// the search halves the remaining values.
pub(crate) fn first_large_enough(
    values: &[f64],
    first_guess: f64,
    mut excess_at: impl FnMut(usize) -> Result<f64, Error>,
) -> Result<usize, Error> {
    let mut remaining = 0..values.len();
    let mut position = nearest(values, first_guess);
    let mut tried = Vec::new();
    // Each trial removes at least its own position from the remaining ones.
    while !remaining.is_empty() {
        let value = values[position];
        let excess = excess_at(position)?;
        if excess == 0.0 {
            return Ok(position);
        }
        if excess < 0.0 {
            remaining.start = position + 1;
        } else {
            remaining.end = position;
        }

        // Until two results say otherwise, a second more of timeout costs a second.
        let slope = match tried.last() {
            Some((last_value, last_excess)) => (excess - last_excess) / (value - last_value),
            None => 1.0,
        };
        let can_aim = slope > 0.0 && slope.is_finite() && tried.len() < MAX_AIMED_TRIALS;
        let guess = value - excess / slope;
        position = if can_aim && guess.is_finite() {
            remaining.start + nearest(&values[remaining.clone()], guess)
        } else {
            // Long timeouts take long to simulate, so such a step at most doubles the value.
            let middle = remaining.start.midpoint(remaining.end);
            values.partition_point(|other| *other < 2.0 * value).clamp(remaining.start, middle)
        };
        tried.push((value, excess));
    }
    Ok(remaining.start)
}

/// The same for a test without a number, by bisection.
pub(crate) fn position_of_first(
    values: &[f64],
    mut is_enough: impl FnMut(usize) -> Result<bool, Error>,
) -> Result<usize, Error> {
    let first_guess = 0.0;
    first_large_enough(values, first_guess, |position| {
        // An infinite excess gives the search nothing to aim at.
        Ok(if is_enough(position)? { f64::INFINITY } else { f64::NEG_INFINITY })
    })
}

/// The same with a guess that is usually right. Then its neighbour confirms it, so two trials do.
pub(crate) fn position_of_first_near(
    values: &[f64],
    guess: f64,
    mut is_enough: impl FnMut(usize) -> Result<bool, Error>,
) -> Result<usize, Error> {
    /// With so small an excess, the search aims at the neighbour next.
    const BARELY: f64 = 1e-9;
    first_large_enough(values, guess, |position| {
        Ok(if is_enough(position)? { BARELY } else { -BARELY })
    })
}

/// The position of the value that is nearest to a guess. The values must ascend.
fn nearest(values: &[f64], guess: f64) -> usize {
    values.array_windows().take_while(|[low, high]| low.midpoint(*high) < guess).count()
}

#[cfg(test)]
mod tests {
    use super::*;

    type Time = fn(f64) -> f64;

    #[test]
    fn a_right_guess_needs_two_trials_and_a_wrong_one_finds_the_same() {
        let values = Vec::from_iter((1..=100).map(f64::from));
        for (guess, most_trials) in [(40.0, 2), (39.0, 2), (1.0, 12), (100.0, 12)] {
            let mut trials = 0;
            let found = position_of_first_near(&values, guess, |position| {
                trials += 1;
                Ok(values[position] >= 40.0)
            });
            assert_eq!(found, Ok(39), "{guess}");
            assert!(trials <= most_trials, "{guess}: {trials} trials");
        }
    }

    #[test]
    fn it_finds_the_first_timeout_with_a_time_of_20_s_in_few_steps() {
        let cases: [(&str, Time, usize); 7] = [
            ("the guess is right", |timeout| timeout - 30.0, 1),
            ("an offset", |timeout| timeout + 3.0, 2),
            ("another slope", |timeout| 4.0 * timeout, 3),
            ("always too slow", |timeout| timeout + 30.0, 2),
            ("always too fast", |timeout| timeout / 10.0, 3),
            ("in steps", |timeout| 7.0 * (timeout / 7.0).ceil(), MAX_AIMED_TRIALS),
            ("never detected", |timeout| if timeout > 30.0 { f64::INFINITY } else { timeout }, 5),
        ];
        let timeouts = Vec::from_iter((1..=100).map(f64::from));
        for (name, time, max_steps) in cases {
            let mut steps = 0;
            let found = first_large_enough(&timeouts, 50.0, |position| {
                steps += 1;
                Ok(time(timeouts[position]) - 20.0)
            });
            assert_eq!(found, Ok(timeouts.partition_point(|one| time(*one) < 20.0)), "{name}");
            assert!(steps <= max_steps, "{name}: {steps} steps");
        }
    }
}
