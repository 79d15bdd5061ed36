//! Compares the results of a program with theory, to check that it has simulated the workload.

/// The allowed number of standard deviations. With six, fewer than one correct run in a million is
/// rejected.
const DEVIATIONS: f64 = 6.0;

/// The expected value of a figure.
pub struct Expected {
    pub mean: f64,
    tolerance: f64,
}

impl Expected {
    /// A random figure with this standard deviation. `slack` is an additional tolerance for
    /// rounding and approximations.
    pub fn about(mean: f64, deviation: f64, slack: f64) -> Self {
        Self { mean, tolerance: DEVIATIONS * deviation + slack }
    }

    pub fn exactly(mean: f64) -> Self {
        Self { mean, tolerance: 0.0 }
    }

    /// Whether a figure agrees, with an additional tolerance relative to the mean. NaN never
    /// agrees.
    pub fn agrees(&self, figure: f64, slack: f64) -> bool {
        (figure - self.mean).abs() <= self.tolerance + slack * self.mean
    }
}
