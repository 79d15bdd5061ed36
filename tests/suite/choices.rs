//! Random choices for generated scenarios.

use hbsim::internals::{Random, RandomPurpose, RandomStreams};

/// The choices for one scenario.
pub(crate) struct Choices(Random);

impl Choices {
    pub(crate) fn new(seed: u64) -> Choices {
        Choices(RandomStreams::new(seed, 0).of(RandomPurpose::PeerChoice).at(1, 1))
    }

    pub(crate) fn below(&mut self, bound: usize) -> usize {
        (self.0.fraction() * bound as f64) as usize
    }

    pub(crate) fn happens(&mut self, probability: f64) -> bool {
        self.0.fraction() < probability
    }

    pub(crate) fn pick(&mut self, items: &[&'static str]) -> &'static str {
        items[self.below(items.len())]
    }
}
