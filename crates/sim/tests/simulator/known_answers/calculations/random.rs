//! Random numbers, distributions of counts, and the mean of a sample.

/// The generator `SplitMix64`. It has nothing in common with the generators of the simulator.
#[derive(Clone, Debug)]
pub(crate) struct SplitMix(pub u64);

impl SplitMix {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        mixed ^ (mixed >> 31)
    }

    /// A number from 0 to 1, without 1.
    pub(crate) fn unit(&mut self) -> f64 {
        (self.next() >> 11) as f64 / (1_u64 << 53) as f64
    }

    /// A number below `bound` that is not `except`.
    pub(crate) fn other(&mut self, bound: usize, except: usize) -> usize {
        let other = (self.unit() * (bound - 1) as f64) as usize;
        if other < except { other } else { other + 1 }
    }

    /// `count` different numbers below `bound`, none of them `except`.
    pub(crate) fn others(&mut self, count: usize, bound: usize, except: usize) -> Vec<usize> {
        let mut chosen = Vec::with_capacity(count);
        while chosen.len() < count {
            let other = self.other(bound, except);
            if !chosen.contains(&other) {
                chosen.push(other);
            }
        }
        chosen
    }
}

/// `base` to the power `exponent`.
pub(crate) fn power(base: f64, exponent: usize) -> f64 {
    libm::pow(base, exponent as f64)
}

/// The probabilities of 0, 1, … successes in independent trials.
pub(crate) fn binomial(trials: usize, success: f64) -> Vec<f64> {
    let mut distribution = vec![0.0; trials + 1];
    distribution[0] = 1.0;
    for trial in 1..=trials {
        for hits in (0..=trial).rev() {
            let one_less = if hits == 0 { 0.0 } else { distribution[hits - 1] };
            distribution[hits] = distribution[hits] * (1.0 - success) + one_less * success;
        }
    }
    distribution
}

/// The mean of independent observations and its standard error.
pub(crate) fn mean_and_error(observations: &[f64]) -> (f64, f64) {
    let count = observations.len() as f64;
    let mean = observations.iter().sum::<f64>() / count;
    let squares: f64 = observations.iter().map(|one| (one - mean) * (one - mean)).sum();
    (mean, (squares / (count - 1.0) / count).sqrt())
}
