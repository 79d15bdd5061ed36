//! W1 on nexosim: one model for each node and one for the monitor, connected by ports, on the single-threaded executor.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use nexosim::model::{Context, Model, schedulable};
use nexosim::ports::{EventSinkReader, EventSource, Output, SinkState, event_slot};
use nexosim::simulation::{EventKey, Mailbox, SimInit, SimulationError};
use nexosim::time::MonotonicTime;
use serde::{Deserialize, Serialize};

use super::workload::{CheckResult, Monitor, Outcome};
use crate::plan::Plan;
use crate::random::{INTERVAL, Latency};

#[derive(Default, Serialize, Deserialize)]
struct Node {
    heartbeat: Output<u32>,
    number: u32,
    first_heartbeat: u64,
    crash_at: Option<u64>,
    periodic_heartbeat: Option<EventKey>,
    #[serde(skip)]
    latency: Latency,
    #[serde(skip)]
    heartbeats: Arc<AtomicU64>,
}

#[Model]
impl Node {
    #[nexosim(init)]
    async fn init(&mut self, cx: &Context<Self>) {
        let interval = Duration::from_nanos(INTERVAL);
        let key = cx
            .schedule_keyed_periodic_event(
                after(cx, self.first_heartbeat),
                interval,
                schedulable!(Self::send),
                (),
            )
            .expect("the first heartbeat is in the future");
        self.periodic_heartbeat = Some(key);
        if let Some(crash) = self.crash_at {
            cx.schedule_event(after(cx, crash), schedulable!(Self::crash), ())
                .expect("the crash is in the future");
        }
    }

    #[nexosim(schedulable)]
    fn send(&mut self, _: (), cx: &Context<Self>) {
        self.heartbeats.fetch_add(1, Ordering::Relaxed);
        let latency = Duration::from_nanos(self.latency.sample());
        cx.schedule_event(latency, schedulable!(Self::deliver), ()).expect("a latency is positive");
    }

    #[nexosim(schedulable)]
    async fn deliver(&mut self) {
        self.heartbeat.send(self.number).await;
    }

    #[nexosim(schedulable)]
    fn crash(&mut self) {
        if let Some(key) = self.periodic_heartbeat.take() {
            key.cancel();
        }
    }
}

#[derive(Default, Serialize, Deserialize)]
struct MonitorModel {
    outcome: Output<Outcome>,
    nodes: u32,
    monitor: Monitor,
}

#[Model]
impl MonitorModel {
    #[nexosim(init)]
    async fn init(&mut self, cx: &Context<Self>) {
        for node in 0..self.nodes {
            self.check(node, cx);
        }
    }

    fn heartbeat_received(&mut self, node: u32, cx: &Context<Self>) {
        if let Some(deadline) = self.monitor.heartbeat_received(node, now(cx)) {
            schedule_check(cx, node, deadline);
        }
    }

    #[nexosim(schedulable)]
    fn check(&mut self, node: u32, cx: &Context<Self>) {
        if let CheckResult::Again(deadline) = self.monitor.check(node, now(cx)) {
            schedule_check(cx, node, deadline);
        }
    }

    async fn report(&mut self) {
        self.outcome.send(self.monitor.outcome(0)).await;
    }
}

fn schedule_check(cx: &Context<MonitorModel>, node: u32, deadline: u64) {
    cx.schedule_event(after(cx, deadline - now(cx)), schedulable!(MonitorModel::check), node)
        .expect("a deadline is in the future");
}

fn now<M: Model>(cx: &Context<M>) -> u64 {
    cx.time().duration_since(MonotonicTime::EPOCH).as_nanos() as u64
}

/// The time `nanoseconds` from now, but at least one, because events cannot be scheduled for the present time.
fn after<M: Model>(cx: &Context<M>, nanoseconds: u64) -> MonotonicTime {
    cx.time() + Duration::from_nanos(nanoseconds.max(1))
}

pub fn run(plan: &Plan) -> Outcome {
    simulate(plan).expect("no model fails")
}

fn simulate(plan: &Plan) -> Result<Outcome, SimulationError> {
    // Processor time is measured, so more threads would have no advantage.
    let mut bench = SimInit::with_num_threads(1);
    let mut monitor =
        MonitorModel { nodes: plan.nodes() as u32, monitor: Monitor::new(plan), ..Default::default() };
    let monitor_mailbox = Mailbox::new();
    let report = EventSource::new().connect(MonitorModel::report, &monitor_mailbox).register(&mut bench);
    let (sink, mut reported) = event_slot(SinkState::Enabled);
    monitor.outcome.connect_sink(sink);

    let crash_at = plan.crashed_at();
    let heartbeats = Arc::new(AtomicU64::new(0));
    for (number, &first_heartbeat) in (0..).zip(&plan.phases) {
        let mut node = Node {
            number,
            first_heartbeat,
            crash_at: crash_at[number as usize],
            latency: Latency::seeded(number.into()),
            heartbeats: heartbeats.clone(),
            ..Default::default()
        };
        node.heartbeat.connect(MonitorModel::heartbeat_received, &monitor_mailbox);
        bench = bench.add_model(node, Mailbox::new(), &format!("node{number}"));
    }

    let mut sim = bench.add_model(monitor, monitor_mailbox, "monitor").init(MonotonicTime::EPOCH)?;
    sim.step_until(Duration::from_nanos(plan.horizon))?;
    sim.process_event(&report, ())?;
    let outcome = reported.try_read().expect("the monitor has reported");
    Ok(Outcome { heartbeats: heartbeats.load(Ordering::Relaxed), ..outcome })
}
