//! W4, hold: measures only the event queue. The earliest event is removed and inserted again after an exponentially
//! distributed time.

mod table;

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use rand::SeedableRng;
use rand::rngs::SmallRng;
use rand_distr::{Distribution, Exp1};
use serde_json::json;

use crate::engine::event_queue::Queue;
use crate::measure;
use crate::units::time::Time;
pub use table::compare;

/// The mean time until an event is due, in nanoseconds.
const MEAN_LATENCY: f64 = 1e9;

/// Performs `holds` operations on a queue with `pending` events and returns the nanoseconds per operation.
type Hold = fn(pending: u32, holds: u64) -> f64;

/// The queues, by the name of the command that measures them.
pub const QUEUES: [(&str, Hold); 2] = [("w4-heap", on_heap), ("w4-hbsim", on_hbsim)];

/// Measures one queue and prints the result as a line of JSON.
pub fn run_queue(name: &str, hold: Hold, pending: u32, holds: u64) {
    println!("{}", json!({ "program": name, "pending": pending, "ns_per_hold": hold(pending, holds) }));
}

/// The heap of the standard library with entries of 16 bytes: time and number.
fn on_heap(pending: u32, holds: u64) -> f64 {
    let mut ahead = DurationSampler::new();
    let mut queue: BinaryHeap<Reverse<(u64, u32)>> =
        (0..pending).map(|event| Reverse((ahead.draw(), event))).collect();
    time_holds(pending, holds, || {
        if let Some(Reverse((time, event))) = queue.pop() {
            queue.push(Reverse((time + ahead.draw(), event)));
        }
    })
}

fn on_hbsim(pending: u32, holds: u64) -> f64 {
    let mut ahead = DurationSampler::new();
    let mut queue = Queue::new();
    for event in 0..pending {
        queue.push(Time::from_nanos(ahead.draw()), event);
    }
    time_holds(pending, holds, || {
        if let Some((time, event)) = queue.pop_before(Time::NEVER, |_| ()) {
            queue.push(Time::from_nanos(time.nanos() + ahead.draw()), event);
        }
    })
}

/// Performs one operation per pending event first, so that the queue has reached its steady state.
fn time_holds(pending: u32, holds: u64, mut hold: impl FnMut()) -> f64 {
    for _ in 0..pending {
        hold();
    }
    let start = measure::own_user_seconds();
    for _ in 0..holds {
        hold();
    }
    (measure::own_user_seconds() - start) * 1e9 / holds as f64
}

/// Draws the times until events are due.
struct DurationSampler {
    rng: SmallRng,
}

impl DurationSampler {
    fn new() -> Self {
        Self { rng: SmallRng::seed_from_u64(1) }
    }

    fn draw(&mut self) -> u64 {
        let unit: f64 = Exp1.sample(&mut self.rng);
        (unit * MEAN_LATENCY) as u64
    }
}
