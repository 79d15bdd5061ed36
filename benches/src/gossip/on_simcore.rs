//! W2 on simcore: one component for each node, callbacks, and the ordered events of the framework for heartbeats, whose
//! times never decrease.

use std::cell::RefCell;
use std::rc::Rc;

use serde::Serialize;
use serde_json::Value;
use simcore::{Event, EventHandler, Id, Simulation, SimulationContext, cast};

use super::workload::{Network, Node, Scorer, TIMEOUT};
use crate::engines::seconds::{in_nanoseconds, in_seconds};
use crate::plan::Plan;
use crate::random::INTERVAL;

#[derive(Clone, Serialize)]
struct Heartbeat {}

#[derive(Clone, Serialize)]
struct Arrival {
    // The table is needed only in event logs.
    #[serde(skip)]
    table: Rc<[u32]>,
}

#[derive(Clone, Serialize)]
struct Check {}

#[derive(Clone, Serialize)]
struct Crash {}

/// The state that all nodes share.
struct Cluster {
    components: Vec<Id>,
    network: RefCell<Network>,
    scorer: RefCell<Scorer>,
}

struct Component {
    number: u32,
    alive: bool,
    node: Node,
    cluster: Rc<Cluster>,
    ctx: SimulationContext,
}

impl Component {
    fn on_heartbeat(&mut self, now: u64) {
        let table = self.node.heartbeat(now);
        for (to, latency) in self.cluster.network.borrow_mut().send(self.number) {
            let to = self.cluster.components[to as usize];
            self.ctx.emit(Arrival { table: table.clone() }, to, in_seconds(latency));
        }
        self.ctx.emit_ordered_self(Heartbeat {}, in_seconds(INTERVAL));
    }

    fn on_check(&mut self, now: u64) {
        let next = self.node.check(now, &mut self.cluster.scorer.borrow_mut());
        self.ctx.emit_self(Check {}, in_seconds(next - now));
    }
}

impl EventHandler for Component {
    fn on(&mut self, event: Event) {
        if !self.alive {
            return;
        }
        let now = in_nanoseconds(event.time);
        cast!(match event.data {
            Heartbeat {} => {
                self.on_heartbeat(now);
            }
            Arrival { table } => {
                self.node.merge(&table, now);
            }
            Check {} => {
                self.on_check(now);
            }
            Crash {} => {
                self.alive = false;
            }
        })
    }
}

pub fn run(plan: &Plan) -> Value {
    let mut sim = Simulation::new(1);
    let names: Vec<String> = (0..plan.nodes()).map(|number| format!("node{number}")).collect();
    let contexts: Vec<_> = names.iter().map(|name| sim.create_context(name)).collect();
    let cluster = Rc::new(Cluster {
        components: contexts.iter().map(SimulationContext::id).collect(),
        network: RefCell::new(Network::new(plan)),
        scorer: RefCell::new(Scorer::new(plan)),
    });
    let mut components = Vec::with_capacity(plan.nodes());
    for (((number, name), ctx), node) in (0..).zip(names).zip(contexts).zip(Node::all(plan)) {
        let component = Component { number, alive: true, node, cluster: cluster.clone(), ctx };
        let component = Rc::new(RefCell::new(component));
        sim.add_handler(name, component.clone());
        components.push(component);
    }

    for (number, phase) in plan.by_phase() {
        let component = components[number as usize].borrow();
        component.ctx.emit_ordered_self(Heartbeat {}, in_seconds(phase));
        component.ctx.emit_self(Check {}, in_seconds(TIMEOUT));
    }
    for crash in &plan.crashes {
        components[crash.node as usize].borrow().ctx.emit_self(Crash {}, in_seconds(crash.at));
    }

    sim.step_until_time(in_seconds(plan.horizon));
    let messages = cluster.network.borrow().messages;
    cluster.scorer.borrow().figures(messages)
}
