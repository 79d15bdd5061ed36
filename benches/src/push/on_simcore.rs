//! W1 on simcore: one component for each node and one for the monitor, callbacks, and the ordered events of the framework
//! for heartbeats, whose times never decrease.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use serde::Serialize;
use simcore::{Event, EventHandler, Id, Simulation, SimulationContext, cast};

use super::workload::{CheckResult, Monitor, Outcome, TIMEOUT};
use crate::engines::seconds::{in_nanoseconds, in_seconds};
use crate::plan::Plan;
use crate::random::{INTERVAL, Latency};

#[derive(Clone, Serialize)]
struct Heartbeat {}

#[derive(Clone, Serialize)]
struct Arrival {
    node: u32,
}

#[derive(Clone, Serialize)]
struct Check {
    node: u32,
}

#[derive(Clone, Serialize)]
struct Crash {}

/// The state that all nodes share.
struct Network {
    latency: RefCell<Latency>,
    heartbeats: Cell<u64>,
}

struct Node {
    number: u32,
    alive: bool,
    monitor: Id,
    network: Rc<Network>,
    ctx: SimulationContext,
}

impl Node {
    fn on_heartbeat(&self) {
        if !self.alive {
            return;
        }
        self.network.heartbeats.set(self.network.heartbeats.get() + 1);
        let latency = self.network.latency.borrow_mut().sample();
        self.ctx.emit(Arrival { node: self.number }, self.monitor, in_seconds(latency));
        self.ctx.emit_ordered_self(Heartbeat {}, in_seconds(INTERVAL));
    }
}

impl EventHandler for Node {
    fn on(&mut self, event: Event) {
        cast!(match event.data {
            Heartbeat {} => {
                self.on_heartbeat();
            }
            Crash {} => {
                self.alive = false;
            }
        })
    }
}

struct MonitorComponent {
    monitor: Monitor,
    ctx: SimulationContext,
}

impl MonitorComponent {
    fn schedule_check(&self, node: u32, now: u64, deadline: u64) {
        self.ctx.emit_self(Check { node }, in_seconds(deadline - now));
    }
}

impl EventHandler for MonitorComponent {
    fn on(&mut self, event: Event) {
        let now = in_nanoseconds(event.time);
        cast!(match event.data {
            Arrival { node } => {
                if let Some(deadline) = self.monitor.heartbeat_received(node, now) {
                    self.schedule_check(node, now, deadline);
                }
            }
            Check { node } => {
                if let CheckResult::Again(deadline) = self.monitor.check(node, now) {
                    self.schedule_check(node, now, deadline);
                }
            }
        })
    }
}

pub fn run(plan: &Plan) -> Outcome {
    let mut sim = Simulation::new(1);
    let ctx = sim.create_context("monitor");
    let monitor = Rc::new(RefCell::new(MonitorComponent { monitor: Monitor::new(plan), ctx }));
    let monitor_id = sim.add_handler("monitor", monitor.clone());

    let network = Rc::new(Network { latency: RefCell::default(), heartbeats: Cell::new(0) });
    let mut nodes = Vec::with_capacity(plan.nodes());
    for number in 0..plan.nodes() as u32 {
        let name = format!("node{number}");
        let ctx = sim.create_context(&name);
        let node = Node { number, alive: true, monitor: monitor_id, network: network.clone(), ctx };
        let node = Rc::new(RefCell::new(node));
        sim.add_handler(name, node.clone());
        nodes.push(node);
    }

    for (number, phase) in plan.by_phase() {
        nodes[number as usize].borrow().ctx.emit_ordered_self(Heartbeat {}, in_seconds(phase));
        monitor.borrow().schedule_check(number, 0, TIMEOUT);
    }
    for crash in &plan.crashes {
        nodes[crash.node as usize].borrow().ctx.emit_self(Crash {}, in_seconds(crash.at));
    }

    sim.step_until_time(in_seconds(plan.horizon));
    monitor.borrow().monitor.outcome(network.heartbeats.get())
}
