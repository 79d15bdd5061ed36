//! W3 on desque: one event type for each kind of event, a shared state, and the clock of the
//! examples.

use desque::SimState;
use desque::serial::{OkEvent, Simulation};
use serde_json::Value;

use super::workload::{Message, Network, Node, PROBE_TIMEOUT};
use crate::engines::clock::{Clock, Float, schedule};
use crate::plan::Plan;
use crate::random::INTERVAL;

struct Cluster {
    horizon: u64,
    nodes: Vec<Node>,
    network: Network,
}

impl SimState<Float> for Cluster {
    fn is_complete(&self, now: &Float) -> bool {
        now.nanos() >= self.horizon
    }
}

#[derive(Debug)]
struct Round(u32);

#[derive(Debug)]
struct ProbeTimeout(u32);

#[derive(Debug)]
struct Arrival(Message);

impl OkEvent<Cluster, Float> for Round {
    fn execute(&mut self, sim: &mut Simulation<Cluster, Float>) {
        let now = sim.current_time().nanos();
        let cluster = sim.state_mut();
        let ping = cluster.nodes[self.0 as usize].start_round(&mut cluster.network);
        send(sim, ping, now);
        schedule(sim, ProbeTimeout(self.0), now + PROBE_TIMEOUT);
        schedule(sim, Round(self.0), now + INTERVAL);
    }
}

impl OkEvent<Cluster, Float> for ProbeTimeout {
    fn execute(&mut self, sim: &mut Simulation<Cluster, Float>) {
        let now = sim.current_time().nanos();
        let cluster = sim.state_mut();
        let requests = cluster.nodes[self.0 as usize].on_probe_timeout(&mut cluster.network);
        for request in requests.into_iter().flatten() {
            send(sim, request, now);
        }
    }
}

impl OkEvent<Cluster, Float> for Arrival {
    fn execute(&mut self, sim: &mut Simulation<Cluster, Float>) {
        let now = sim.current_time().nanos();
        let nodes = &mut sim.state_mut().nodes;
        if let Some(response) = nodes[self.0.receiver() as usize].receive(self.0) {
            send(sim, response, now);
        }
    }
}

fn send(sim: &mut Simulation<Cluster, Float>, message: Message, now: u64) {
    if let Some(latency) = sim.state_mut().network.transmit() {
        schedule(sim, Arrival(message), now + latency);
    }
}

pub fn run(plan: &Plan) -> Value {
    let cluster =
        Cluster { horizon: plan.horizon, nodes: Node::all(plan), network: Network::new(plan) };
    let mut sim = Simulation::new(cluster, Float::from_nanos(0));
    for (node, &phase) in (0..).zip(&plan.phases) {
        schedule(&mut sim, Round(node), phase);
    }
    sim.run().expect("no event fails");
    sim.state().network.figures()
}
