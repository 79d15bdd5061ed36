//! The logic of W1 without an engine: heartbeats, crashes and the monitor.
//!
//! All peers in Rust use this code, so that only the engines differ.

use serde_json::{Value, json};

use crate::comparison::Size;
use crate::plan::Plan;
use crate::random::{SECOND, in_seconds};

pub const TIMEOUT: u64 = 3 * SECOND;
/// One of this many nodes crashes.
const NODES_PER_CRASH: u32 = 100;

pub fn crashes(size: Size) -> u32 {
    size.nodes / NODES_PER_CRASH
}

/// Crashes can happen at any time.
pub fn plan(size: Size) -> Plan {
    Plan::draw(size, crashes(size), 0..size.seconds * SECOND)
}

/// The result of a deadline check.
pub enum CheckResult {
    /// A heartbeat has arrived since: check again at this time.
    Again(u64),
    /// The deadline has passed. No further check is scheduled.
    Dead,
}

/// Replaces the time of the last arrival if a node is declared dead.
const DECLARED_DEAD: u64 = u64::MAX;

/// The monitor: the last arrival from each node, and the results.
#[derive(Default)]
pub struct Monitor {
    last_arrival: Vec<u64>,
    crashed_at: Vec<Option<u64>>,
    outcome: Outcome,
}

impl Monitor {
    pub fn new(plan: &Plan) -> Self {
        Self {
            last_arrival: vec![0; plan.nodes()],
            crashed_at: plan.crashed_at(),
            outcome: Outcome::default(),
        }
    }

    /// Records a heartbeat. If the node was declared dead, returns the time of its next check.
    pub fn heartbeat_received(&mut self, node: u32, now: u64) -> Option<u64> {
        let before = std::mem::replace(&mut self.last_arrival[node as usize], now);
        (before == DECLARED_DEAD).then_some(now + TIMEOUT)
    }

    /// Checks whether a node was silent for the whole timeout.
    pub fn check(&mut self, node: u32, now: u64) -> CheckResult {
        let last = &mut self.last_arrival[node as usize];
        let deadline = *last + TIMEOUT;
        if now < deadline {
            return CheckResult::Again(deadline);
        }
        *last = DECLARED_DEAD;
        match self.crashed_at[node as usize] {
            Some(crash) if crash <= now => {
                self.outcome.detections += 1;
                self.outcome.detection_sum_s += in_seconds(now - crash);
            }
            _ => self.outcome.false_positives += 1,
        }
        CheckResult::Dead
    }

    pub fn outcome(&self, heartbeats: u64) -> Outcome {
        Outcome { heartbeats, ..self.outcome }
    }
}

/// The results of a run.
#[derive(Clone, Copy, Default)]
pub struct Outcome {
    pub heartbeats: u64,
    pub detections: u64,
    pub detection_sum_s: f64,
    pub false_positives: u64,
}

impl Outcome {
    pub fn figures(self) -> Value {
        json!({
            "heartbeats": self.heartbeats,
            "detections": self.detections,
            "detection_mean_s": self.detection_sum_s / self.detections as f64,
            "false_positives": self.false_positives,
        })
    }
}
