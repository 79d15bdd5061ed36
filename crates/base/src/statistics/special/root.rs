//! The root finder that all inverse functions use.

/// The root of an increasing function inside `bracket`: Newton's method, with bisection as a
/// fallback.
///
/// `value_and_slope` returns the value of the function (negative left of the root) and its
/// derivative. A Newton step is used only if it stays inside the bracket and is at most half the
/// previous step, so the search always terminates (`rtsafe` in Press et al., "Numerical Recipes",
/// section 9.4).
pub(crate) fn rising_root(
    bracket: (f64, f64),
    start: f64,
    value_and_slope: impl Fn(f64) -> (f64, f64),
) -> f64 {
    const MAX_STEPS: u32 = 200;
    const TOLERANCE: f64 = 1e-14;

    let (mut low, mut high) = bracket;
    let starts_inside = start > low && start < high;
    let mut guess = if starts_inside { start } else { f64::midpoint(low, high) };
    let mut last_step = high - low;
    for _ in 0..MAX_STEPS {
        let (value, slope) = value_and_slope(guess);
        if value == 0.0 || value.is_nan() {
            break;
        }
        if value < 0.0 {
            low = guess;
        } else {
            high = guess;
        }

        let newton = guess - value / slope;
        let converges_fast = (newton - guess).abs() <= 0.5 * last_step;
        let next = if newton > low && newton < high && converges_fast {
            newton
        } else {
            f64::midpoint(low, high)
        };

        last_step = (next - guess).abs();
        guess = next;
        if last_step <= TOLERANCE * guess.abs().max(1.0) {
            break;
        }
    }
    guess
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_root_from_anywhere() {
        for start in [-9.0, -1.0, 0.0, 2.0, 9.0, f64::NAN, 1e300] {
            let root = rising_root((-10.0, 10.0), start, |x| (x * x * x - 8.0, 3.0 * x * x));
            assert!((root - 2.0).abs() < 1e-12, "from {start}: {root}");
        }
    }

    #[test]
    fn stays_in_the_bracket_without_a_root_or_a_slope() {
        let none = rising_root((0.0, 1.0), 0.5, |_| (-1.0, 0.0));
        assert!((none - 1.0).abs() < 1e-12);
        let broken = rising_root((0.0, 1.0), 0.5, |_| (f64::NAN, f64::NAN));
        assert!((0.0..=1.0).contains(&broken));
    }
}
