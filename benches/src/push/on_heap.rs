//! W1 on the binary heap of the standard library, without a framework.

use super::workload::{CheckResult, Monitor, Outcome, TIMEOUT};
use crate::engines::heap_queue::HeapQueue;
use crate::plan::Plan;
use crate::random::{INTERVAL, Latency};

/// Eight bytes, or 16 with the time.
enum Event {
    Heartbeat(u32),
    Arrival(u32),
    Check(u32),
    Crash(u32),
}

pub fn run(plan: &Plan) -> Outcome {
    let mut queue = HeapQueue::new();
    for (node, &phase) in (0..).zip(&plan.phases) {
        queue.push(phase, Event::Heartbeat(node));
        queue.push(TIMEOUT, Event::Check(node));
    }
    for crash in &plan.crashes {
        queue.push(crash.at, Event::Crash(crash.node));
    }

    let mut alive = vec![true; plan.nodes()];
    let mut monitor = Monitor::new(plan);
    let mut latency = Latency::default();
    let mut heartbeats = 0;
    while let Some((now, event)) = queue.take_before(plan.horizon) {
        match event {
            Event::Heartbeat(node) if alive[node as usize] => {
                heartbeats += 1;
                queue.push(now + latency.sample(), Event::Arrival(node));
                queue.push(now + INTERVAL, Event::Heartbeat(node));
            }
            Event::Heartbeat(_) => {}
            Event::Arrival(node) => {
                if let Some(deadline) = monitor.heartbeat_received(node, now) {
                    queue.push(deadline, Event::Check(node));
                }
            }
            Event::Check(node) => {
                if let CheckResult::Again(deadline) = monitor.check(node, now) {
                    queue.push(deadline, Event::Check(node));
                }
            }
            Event::Crash(node) => alive[node as usize] = false,
        }
    }
    monitor.outcome(heartbeats)
}
