//! A sum that can be printed as a formula, in words and in numbers.
//!
//! `Sum::of("timeout", 3.0).minus("interval", 1.0)` has the formula "timeout − interval", and the
//! value 2.

use hbsim_base::units::format_seconds;

/// A sum of durations in seconds. Terms that are zero are left out.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Sum {
    /// The formula in words.
    pub(super) formula: String,
    /// The formula with its numbers.
    pub(super) numbers: String,
    pub(super) value: f64,
}

impl Sum {
    /// A sum with one term.
    pub(super) fn of(words: &str, value: f64) -> Sum {
        Sum::default().plus(words, value)
    }

    /// Adds a term. The formula shows a negative one as subtracted.
    pub(super) fn plus(mut self, words: &str, value: f64) -> Sum {
        if value == 0.0 {
            return self;
        }
        let is_first_term = self.formula.is_empty();
        let operator = match (is_first_term, value < 0.0) {
            (true, false) => "",
            (true, true) => "−",
            (false, false) => " + ",
            (false, true) => " − ",
        };
        self.formula += &format!("{operator}{words}");
        self.numbers += &format!("{operator}{}", format_seconds(value.abs()));
        self.value += value;
        self
    }

    /// Subtracts a term.
    pub(super) fn minus(self, words: &str, value: f64) -> Sum {
        self.plus(words, -value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn terms_are_printed_in_order() {
        let sum =
            Sum::of("timeout", 15.0).plus("latency", 0.1).plus("check", 0.0).minus("interval", 5.0);
        assert_eq!(
            (&*sum.formula, &*sum.numbers),
            ("timeout + latency − interval", "15 s + 100 ms − 5 s")
        );
        assert!((sum.value - 10.1).abs() < 1e-12);
    }
}
