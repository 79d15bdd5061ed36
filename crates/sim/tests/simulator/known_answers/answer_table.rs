//! One table of known answers and simulated values.

use hbsim_base::statistics::special::clopper_pearson;
use hbsim_test_support::project;
use hbsim_test_support::snapshots::assert_stored;

use super::calculations::random::mean_and_error;

/// Known answers are given with seven digits.
const DIGITS: f64 = 1e-6;
/// How many standard errors an estimate may be away from the known answer.
const ERRORS: f64 = 4.0;
/// The probability of a deviation by more than four standard errors, on each side.
pub(super) const TAIL: f64 = 3.167e-5;

/// The comparisons of one table. They are checked together, so that one failure shows all
/// disagreements.
#[derive(Debug)]
pub(super) struct AnswerTable {
    table: &'static str,
    parameters: String,
    lines: String,
    disagreements: Vec<String>,
}

impl AnswerTable {
    /// An empty table of answers, for `tests/data/known-answers/<table>.csv`.
    pub(super) fn new(table: &'static str) -> AnswerTable {
        let lines = "parameters,quantity,known,simulated,low,high,observations\n".to_owned();
        AnswerTable { table, parameters: String::new(), lines, disagreements: Vec::new() }
    }

    /// The following comparisons are for these parameters.
    pub(super) fn case(&mut self, parameters: impl Into<String>) {
        self.parameters = parameters.into();
    }

    /// Compares one value: the known answer must be in the range that the simulation supports.
    pub(super) fn within(
        &mut self,
        quantity: &str,
        known: f64,
        simulated: f64,
        (low, high): (f64, f64),
        observations: usize,
    ) {
        let [parameters, quantity] = [&self.parameters, quantity].map(cell);
        let figures = [known, simulated, low, high].map(seven_digits).join(",");
        let line = format!("{parameters},{quantity},{figures},{observations}\n");
        // NaN must count as a disagreement.
        let agrees = low <= known && known <= high && simulated.is_finite();
        if !agrees {
            self.disagreements.push(line.clone());
        }
        self.lines += &line;
    }

    /// Compares the mean of `count` observations with standard deviation `sd`.
    pub(super) fn estimate(
        &mut self,
        quantity: &str,
        known: f64,
        simulated: f64,
        sd: f64,
        count: usize,
    ) {
        let allowed = ERRORS * sd / (count as f64).sqrt() + DIGITS * known.abs();
        self.within(quantity, known, simulated, (simulated - allowed, simulated + allowed), count);
    }

    /// Compares the mean of observations whose standard deviation is known.
    pub(super) fn mean(&mut self, quantity: &str, known: f64, sd: f64, observations: &[f64]) {
        self.estimate(quantity, known, mean_and_error(observations).0, sd, observations.len());
    }

    /// Compares the mean of observations with their own standard deviation.
    pub(super) fn sample_mean(&mut self, quantity: &str, known: f64, observations: &[f64]) {
        self.two_means(quantity, (known, 0.0), observations);
    }

    /// The same if the known answer has a standard error, too.
    pub(super) fn two_means(
        &mut self,
        quantity: &str,
        (known, error): (f64, f64),
        observations: &[f64],
    ) {
        let (simulated, own_error) = mean_and_error(observations);
        let sd = libm::hypot(error, own_error) * (observations.len() as f64).sqrt();
        self.estimate(quantity, known, simulated, sd, observations.len());
    }

    /// Compares a rate for which `events` independent events were counted.
    pub(super) fn rate(&mut self, quantity: &str, known: f64, simulated: f64, events: usize) {
        self.estimate(quantity, known, simulated, simulated, events);
    }

    /// Compares a share: `hits` of `count` independent observations. Small counts get exact
    /// binomial limits.
    pub(super) fn share(&mut self, quantity: &str, known: f64, hits: usize, count: usize) {
        let all = count as f64;
        let simulated = hits as f64 / count as f64;
        if all * known.min(1.0 - known) >= 25.0 {
            return self.estimate(
                quantity,
                known,
                simulated,
                (known * (1.0 - known)).sqrt(),
                count,
            );
        }
        let limits = clopper_pearson(hits as f64, all, TAIL);
        self.within(quantity, known, simulated, (limits.low, limits.high), count);
    }

    /// Compares a quantile of observations in ascending order. The limits are the observations
    /// whose ranks are four standard errors of a binomial count away.
    pub(super) fn quantile(&mut self, level: f64, known: f64, ascending: &[f64]) {
        let count = ascending.len() as f64;
        let rank = count * level;
        let allowed = ERRORS * (count * level * (1.0 - level)).sqrt();
        let at = |rank: f64| ascending[rank.ceil().clamp(1.0, count) as usize - 1];
        let limits = (at((rank - allowed).floor()), at(rank + allowed + 1.0));
        self.within(
            &format!("{}% quantile (s)", level * 100.0),
            known,
            at(rank),
            limits,
            ascending.len(),
        );
    }

    /// Compares a ratio of two sums over independent runs. Its error follows from how much the runs
    /// differ.
    pub(super) fn ratio<T>(
        &mut self,
        quantity: &str,
        known: f64,
        runs: &[T],
        parts: impl Fn(&T) -> (f64, f64),
    ) {
        let parts: Vec<(f64, f64)> = runs.iter().map(parts).collect();
        let (above, below) =
            parts.iter().fold((0.0, 0.0), |(a, b), (above, below)| (a + above, b + below));
        let value = above / below;
        let count = parts.len() as f64;
        let squares: f64 = parts.iter().map(|(a, b)| (a - value * b) * (a - value * b)).sum();
        let sd = (squares / (count - 1.0)).sqrt() / (below / count);
        self.estimate(quantity, known, value, sd, runs.len());
    }

    /// Compares a value that involves no random numbers. Only the rounding of a double is allowed.
    pub(super) fn exact(&mut self, quantity: &str, known: f64, simulated: f64) {
        let allowed = 1e-12 * known.abs();
        self.within(quantity, known, simulated, (simulated - allowed, simulated + allowed), 1);
    }

    /// Compares the minimum and the maximum of observations with bounds that none may exceed. A
    /// detector acts one nanosecond after a deadline.
    pub(super) fn bounds(&mut self, quantity: &str, (min, max): (f64, f64), observations: &[f64]) {
        const ROUNDING: f64 = 2e-9;
        let count = observations.len();
        let smallest = observations.iter().copied().fold(f64::INFINITY, f64::min);
        let limits = (f64::NEG_INFINITY, smallest + ROUNDING);
        self.within(&format!("min {quantity}"), min, smallest, limits, count);
        if max < f64::INFINITY {
            let largest = observations.iter().copied().fold(f64::NEG_INFINITY, f64::max);
            let limits = (largest - ROUNDING, f64::INFINITY);
            self.within(&format!("max {quantity}"), max, largest, limits, count);
        }
    }

    /// Fails if a known answer is out of range, or if the committed table has other figures.
    /// `SNAPSHOTS=overwrite` writes the table.
    pub(super) fn close(self) {
        self.must_agree();
        assert_stored(
            &project().join(format!("tests/data/known-answers/{}.csv", self.table)),
            &self.lines,
        );
    }

    fn must_agree(&self) {
        let wrong = self.disagreements.concat();
        assert!(
            wrong.is_empty(),
            "{}: the known answer is not between low and high:\n{wrong}",
            self.table
        );
    }
}

/// A text as a CSV cell.
fn cell(text: &str) -> String {
    let text = text.replace('"', "");
    if text.contains(',') { format!("\"{text}\"") } else { text }
}

/// Whole numbers in full, others with seven digits. Empty if there is no bound.
fn seven_digits(value: f64) -> String {
    if value.is_infinite() {
        String::new()
    } else if value.fract() == 0.0 {
        value.to_string()
    } else {
        format!("{value:.6e}").parse::<f64>().expect("it was a number").to_string()
    }
}
