//! W1 on desque: one event type for each kind of event, and a shared state.
//!
//! There are two versions, because the type of the clock matters. The examples wrap a float.
//! Integers are faster in small clusters and slower in large ones, where correct branch prediction
//! hides the latency of memory.

use desque::SimState;
use desque::serial::{OkEvent, Simulation};

use super::workload::{CheckResult, Monitor, Outcome, TIMEOUT};
use crate::engines::clock::{Clock, Float, schedule};
use crate::plan::Plan;
use crate::random::{INTERVAL, Latency};

struct Cluster {
    horizon: u64,
    alive: Vec<bool>,
    latency: Latency,
    monitor: Monitor,
    heartbeats: u64,
}

impl<T: Clock> SimState<T> for Cluster {
    fn is_complete(&self, now: &T) -> bool {
        now.nanos() >= self.horizon
    }
}

#[derive(Debug)]
struct Heartbeat(u32);

#[derive(Debug)]
struct Arrival(u32);

#[derive(Debug)]
struct Check(u32);

#[derive(Debug)]
struct Crash(u32);

impl<T: Clock> OkEvent<Cluster, T> for Heartbeat {
    fn execute(&mut self, sim: &mut Simulation<Cluster, T>) {
        let now = sim.current_time().nanos();
        let cluster = sim.state_mut();
        if cluster.alive[self.0 as usize] {
            cluster.heartbeats += 1;
            let latency = cluster.latency.sample();
            schedule(sim, Arrival(self.0), now + latency);
            schedule(sim, Heartbeat(self.0), now + INTERVAL);
        }
    }
}

impl<T: Clock> OkEvent<Cluster, T> for Arrival {
    fn execute(&mut self, sim: &mut Simulation<Cluster, T>) {
        let now = sim.current_time().nanos();
        if let Some(deadline) = sim.state_mut().monitor.heartbeat_received(self.0, now) {
            schedule(sim, Check(self.0), deadline);
        }
    }
}

impl<T: Clock> OkEvent<Cluster, T> for Check {
    fn execute(&mut self, sim: &mut Simulation<Cluster, T>) {
        let now = sim.current_time().nanos();
        if let CheckResult::Again(deadline) = sim.state_mut().monitor.check(self.0, now) {
            schedule(sim, Check(self.0), deadline);
        }
    }
}

impl<T: Clock> OkEvent<Cluster, T> for Crash {
    fn execute(&mut self, sim: &mut Simulation<Cluster, T>) {
        sim.state_mut().alive[self.0 as usize] = false;
    }
}

pub fn run(plan: &Plan) -> Outcome {
    simulate::<Float>(plan)
}

pub fn run_on_integers(plan: &Plan) -> Outcome {
    simulate::<u64>(plan)
}

fn simulate<T: Clock>(plan: &Plan) -> Outcome {
    let cluster = Cluster {
        horizon: plan.horizon,
        alive: vec![true; plan.nodes()],
        latency: Latency::default(),
        monitor: Monitor::new(plan),
        heartbeats: 0,
    };
    let mut sim = Simulation::new(cluster, T::from_nanos(0));
    for (node, &phase) in (0..).zip(&plan.phases) {
        schedule(&mut sim, Heartbeat(node), phase);
        schedule(&mut sim, Check(node), TIMEOUT);
    }
    for crash in &plan.crashes {
        schedule(&mut sim, Crash(crash.node), crash.at);
    }
    sim.run().expect("no event fails");
    let cluster = sim.state();
    cluster.monitor.outcome(cluster.heartbeats)
}
