//! The logic of W2 without an engine: tables, messages and failure detection.
//!
//! All peers in Rust use this code, so that only the engines differ.

use std::collections::BTreeMap;
use std::rc::Rc;

use rand::rngs::SmallRng;
use serde_json::{Value, json};

use crate::comparison::Size;
use crate::plan::Plan;
use crate::random::{Latency, SECOND, generator, in_seconds, pick};

pub const TIMEOUT: u64 = 10 * SECOND;
/// The number of nodes that receive a table in each round.
pub const FANOUT: usize = 3;
pub const CRASHES: u32 = 5;
/// The period of the crashes, in seconds: late enough for all counters to have increased
/// everywhere, and early enough for all nodes to detect the last crash.
pub const CRASHES_FROM_S: u64 = 20;
pub const CRASHES_UNTIL_S: u64 = 100;

pub fn plan(size: Size) -> Plan {
    Plan::draw(size, CRASHES, CRASHES_FROM_S * SECOND..CRASHES_UNTIL_S * SECOND)
}

/// The state of a node: the highest known heartbeat counter of each node, and when it last
/// increased.
pub struct Node {
    number: u32,
    counters: Vec<u32>,
    increased_at: Vec<u64>,
    declared_dead: Vec<bool>,
}

impl Node {
    pub fn all(plan: &Plan) -> Vec<Self> {
        let nodes = plan.nodes();
        (0..nodes as u32)
            .map(|number| Self {
                number,
                counters: vec![0; nodes],
                increased_at: vec![0; nodes],
                declared_dead: vec![false; nodes],
            })
            .collect()
    }

    /// Increments its own counter and returns the table to send.
    pub fn heartbeat(&mut self, now: u64) -> Rc<[u32]> {
        self.counters[self.number as usize] += 1;
        self.increased_at[self.number as usize] = now;
        Rc::from(&self.counters[..])
    }

    /// Merges by maximum, with a plain loop.
    pub fn merge(&mut self, table: &[u32], now: u64) {
        for ((mine, increased_at), &theirs) in
            self.counters.iter_mut().zip(&mut self.increased_at).zip(table)
        {
            if *mine < theirs {
                *mine = theirs;
                *increased_at = now;
            }
        }
    }

    /// Merges by maximum, in a form that the compiler can vectorise: it always stores the values.
    pub fn merge_vectorised(&mut self, table: &[u32], now: u64) {
        for ((mine, increased_at), &theirs) in
            self.counters.iter_mut().zip(&mut self.increased_at).zip(table)
        {
            *increased_at = if *mine < theirs { now } else { *increased_at };
            *mine = theirs.max(*mine);
        }
    }

    /// Checks all nodes and returns the time of the next check, which is the earliest deadline. One
    /// pending check is enough, because deadlines never become earlier.
    pub fn check(&mut self, now: u64, scorer: &mut Scorer) -> u64 {
        let mut next = now + TIMEOUT;
        for (subject, (increased_at, declared_dead)) in
            (0..).zip(self.increased_at.iter().zip(&mut self.declared_dead))
        {
            let deadline = increased_at + TIMEOUT;
            if now < deadline {
                *declared_dead = false;
                next = next.min(deadline);
            } else if !*declared_dead {
                *declared_dead = true;
                scorer.declare(self.number, subject, now);
            }
        }
        next
    }
}

/// The network between the nodes: chooses receivers, draws latencies and counts messages.
pub struct Network {
    nodes: u32,
    rng: SmallRng,
    latency: Latency,
    pub messages: u64,
}

impl Network {
    pub fn new(plan: &Plan) -> Self {
        Self {
            nodes: plan.nodes() as u32,
            rng: generator(),
            latency: Latency::default(),
            messages: 0,
        }
    }

    /// The receivers of a table with their latencies.
    pub fn send(&mut self, from: u32) -> [(u32, u64); FANOUT] {
        self.messages += FANOUT as u64;
        pick::<FANOUT>(&mut self.rng, self.nodes, &[from]).map(|to| (to, self.latency.sample()))
    }
}

/// Compares verdicts with the real state of the nodes.
pub struct Scorer {
    crashed_at: Vec<Option<u64>>,
    /// The time of the last correct verdict, by subject and observer.
    verdicts: BTreeMap<(u32, u32), u64>,
    false_positives: u64,
}

impl Scorer {
    pub fn new(plan: &Plan) -> Self {
        Self { crashed_at: plan.crashed_at(), verdicts: BTreeMap::new(), false_positives: 0 }
    }

    fn declare(&mut self, observer: u32, subject: u32, now: u64) {
        match self.crashed_at[subject as usize] {
            Some(crash) if crash <= now => {
                self.verdicts.insert((subject, observer), now);
            }
            _ => self.false_positives += 1,
        }
    }

    /// The figures to compare. Observers that crash do not count.
    pub fn figures(&self, messages: u64) -> Value {
        let mut detections = 0;
        let (mut first_s, mut all_s) = (Vec::new(), Vec::new());
        for (subject, crash) in (0..).zip(&self.crashed_at) {
            let Some(crash) = crash else { continue };
            let times: Vec<u64> = self
                .verdicts
                .range((subject, 0)..=(subject, u32::MAX))
                .filter(|((_, observer), _)| self.crashed_at[*observer as usize].is_none())
                .map(|(_, at)| at - crash)
                .collect();
            detections += times.len();
            first_s.extend(times.iter().min().map(|&time| in_seconds(time)));
            all_s.extend(times.iter().max().map(|&time| in_seconds(time)));
        }
        json!({
            "messages": messages,
            "detections": detections,
            "detection_first_s_mean": mean(&first_s),
            "detection_all_s_mean": mean(&all_s),
            "false_positives": self.false_positives,
        })
    }
}

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len() as f64
}
