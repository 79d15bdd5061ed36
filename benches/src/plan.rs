//! The random plan of a run: the phase of each node, and the crashes.

use std::ops::Range;

use rand::{RngExt, seq};

use crate::comparison::Size;
use crate::random::{INTERVAL, SECOND, generator};

pub struct Plan {
    pub horizon: u64,
    /// When each node acts for the first time.
    pub phases: Vec<u64>,
    pub crashes: Vec<Crash>,
}

pub struct Crash {
    pub node: u32,
    pub at: u64,
}

impl Plan {
    /// Draws phases within an interval, and crashes of distinct nodes at random times within
    /// `when`.
    pub fn draw(size: Size, crashes: u32, when: Range<u64>) -> Self {
        let mut rng = generator();
        let phases = (0..size.nodes).map(|_| rng.random_range(0..INTERVAL)).collect();
        let crashing = seq::index::sample(&mut rng, size.nodes as usize, crashes as usize);
        let crashes = crashing
            .into_iter()
            .map(|node| Crash { node: node as u32, at: rng.random_range(when.clone()) })
            .collect();
        Self { horizon: size.seconds * SECOND, phases, crashes }
    }

    pub fn nodes(&self) -> usize {
        self.phases.len()
    }

    /// The time at which each node crashes, if it does.
    pub fn crashed_at(&self) -> Vec<Option<u64>> {
        let mut crashed_at = vec![None; self.nodes()];
        for crash in &self.crashes {
            crashed_at[crash.node as usize] = Some(crash.at);
        }
        crashed_at
    }
}
