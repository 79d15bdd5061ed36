//! W3 on the binary heap of the standard library, without a framework.

use serde_json::Value;

use super::workload::{Message, Network, Node, PROBE_TIMEOUT};
use crate::engines::heap_queue::HeapQueue;
use crate::plan::Plan;
use crate::random::INTERVAL;

enum Event {
    Round(u32),
    ProbeTimeout(u32),
    Arrival(Message),
}

pub fn run(plan: &Plan) -> Value {
    let mut queue = HeapQueue::new();
    for (node, &phase) in (0..).zip(&plan.phases) {
        queue.push(phase, Event::Round(node));
    }

    let mut nodes = Node::all(plan);
    let mut network = Network::new(plan);
    while let Some((now, event)) = queue.take_before(plan.horizon) {
        match event {
            Event::Round(node) => {
                let ping = nodes[node as usize].start_round(&mut network);
                send(ping, now, &mut network, &mut queue);
                queue.push(now + PROBE_TIMEOUT, Event::ProbeTimeout(node));
                queue.push(now + INTERVAL, Event::Round(node));
            }
            Event::ProbeTimeout(node) => {
                for request in
                    nodes[node as usize].on_probe_timeout(&mut network).into_iter().flatten()
                {
                    send(request, now, &mut network, &mut queue);
                }
            }
            Event::Arrival(message) => {
                if let Some(response) = nodes[message.receiver() as usize].receive(message) {
                    send(response, now, &mut network, &mut queue);
                }
            }
        }
    }
    network.figures()
}

fn send(message: Message, now: u64, network: &mut Network, queue: &mut HeapQueue<Event>) {
    if let Some(latency) = network.transmit() {
        queue.push(now + latency, Event::Arrival(message));
    }
}
