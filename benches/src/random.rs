//! Random numbers that all workloads share: the latency of messages and the choice of nodes.

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use rand_distr::{Distribution, LogNormal};

/// Times are in nanoseconds.
pub const SECOND: u64 = 1_000_000_000;
/// Every node acts once per interval.
pub const INTERVAL: u64 = SECOND;
pub const MEDIAN_LATENCY: u64 = SECOND / 20;
pub const SIGMA: f64 = 0.4;

const SEED: u64 = 1;

/// The random number generator of a workload.
pub fn generator() -> SmallRng {
    SmallRng::seed_from_u64(SEED)
}

/// The one-way latency of a message.
pub struct Latency {
    distribution: LogNormal<f64>,
    rng: SmallRng,
}

impl Latency {
    pub fn seeded(seed: u64) -> Self {
        let distribution =
            LogNormal::new(0.0, SIGMA).expect("the deviation is finite and positive");
        Self { distribution, rng: SmallRng::seed_from_u64(seed) }
    }

    pub fn sample(&mut self) -> u64 {
        (self.distribution.sample(&mut self.rng) * MEDIAN_LATENCY as f64) as u64
    }

    /// The mean in seconds: the median times exp(σ²/2).
    pub fn mean_s() -> f64 {
        in_seconds(MEDIAN_LATENCY) * libm::exp(SIGMA * SIGMA / 2.0)
    }
}

impl Default for Latency {
    fn default() -> Self {
        Self::seeded(SEED)
    }
}

/// Picks `COUNT` distinct nodes that are not in `excluded`. There must be enough of them.
pub fn pick<const COUNT: usize>(rng: &mut SmallRng, nodes: u32, excluded: &[u32]) -> [u32; COUNT] {
    let mut picked = [0; COUNT];
    for index in 0..COUNT {
        // Only few of many nodes are picked, so drawing again is cheap.
        picked[index] = loop {
            let node = rng.random_range(0..nodes);
            if !excluded.contains(&node) && !picked[..index].contains(&node) {
                break node;
            }
        };
    }
    picked
}

pub fn in_seconds(nanoseconds: u64) -> f64 {
    nanoseconds as f64 / SECOND as f64
}
