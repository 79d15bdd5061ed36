//! W2 on the binary heap of the standard library, without a framework.

use std::rc::Rc;

use serde_json::Value;

use super::workload::{Network, Node, Scorer, TIMEOUT};
use crate::engines::heap_queue::HeapQueue;
use crate::plan::Plan;
use crate::random::INTERVAL;

enum Event {
    Heartbeat(u32),
    Arrival { to: u32, table: Rc<[u32]> },
    Check(u32),
    Crash(u32),
}

pub fn run(plan: &Plan) -> Value {
    let mut queue = HeapQueue::new();
    for (node, &phase) in (0..).zip(&plan.phases) {
        queue.push(phase, Event::Heartbeat(node));
        queue.push(TIMEOUT, Event::Check(node));
    }
    for crash in &plan.crashes {
        queue.push(crash.at, Event::Crash(crash.node));
    }

    let mut alive = vec![true; plan.nodes()];
    let mut nodes = Node::all(plan);
    let mut network = Network::new(plan);
    let mut scorer = Scorer::new(plan);
    while let Some((now, event)) = queue.take_before(plan.horizon) {
        match event {
            Event::Heartbeat(node) if alive[node as usize] => {
                let table = nodes[node as usize].heartbeat(now);
                for (to, latency) in network.send(node) {
                    queue.push(now + latency, Event::Arrival { to, table: table.clone() });
                }
                queue.push(now + INTERVAL, Event::Heartbeat(node));
            }
            Event::Arrival { to, table } if alive[to as usize] => {
                nodes[to as usize].merge(&table, now)
            }
            Event::Check(node) if alive[node as usize] => {
                let next = nodes[node as usize].check(now, &mut scorer);
                queue.push(next, Event::Check(node));
            }
            Event::Crash(node) => alive[node as usize] = false,
            Event::Heartbeat(_) | Event::Arrival { .. } | Event::Check(_) => {}
        }
    }
    scorer.figures(network.messages)
}
