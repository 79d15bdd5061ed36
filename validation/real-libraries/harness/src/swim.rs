//! foca on an event queue, which counts microseconds. After a pause, expired timers come first.

use std::collections::BTreeMap;
use std::io::{BufWriter, Write, stdout};
use std::ops::Range;

use foca::{
    AccumulatingRuntime, Config, Foca, Identity, Member, OwnedNotification, PostcardCodec, Timer,
};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use crate::{Fault, HEADER_BYTES, LATENCY_MS, Plan, time_of};

const MILLISECOND: u64 = 1000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
struct Id {
    node: u16,
    life: u16,
    /// Makes it about as long as an IPv4 address with a port.
    padding: [u8; 6],
}

impl Id {
    fn first_life(node: usize) -> Id {
        Id { node: node as u16, life: 0, padding: Default::default() }
    }
}

impl Identity for Id {
    type Addr = u16;

    fn renew(&self) -> Option<Id> {
        Some(Id { life: self.life + 1, ..*self })
    }

    fn addr(&self) -> u16 {
        self.node
    }

    fn win_addr_conflict(&self, other: &Id) -> bool {
        self.life > other.life
    }
}

enum Event {
    Start,
    Timer(Timer<Id>),
    Packet(Vec<u8>),
}

/// Events by their time, and then in the order in which they were added.
#[derive(Default)]
struct Queue {
    events: BTreeMap<(u64, u64), (usize, Event)>,
    added: u64,
}

impl Queue {
    fn push(&mut self, time: u64, node: usize, event: Event) {
        self.added += 1;
        self.events.insert((time, self.added), (node, event));
    }
}

/// When each node has one of these faults.
fn by_node(faults: &[Fault], nodes: usize) -> Vec<Range<u64>> {
    let times = (0..nodes).map(|node| time_of(faults, node).unwrap_or_default());
    times.map(|time| time.start * MILLISECOND..time.end * MILLISECOND).collect()
}

pub fn run(plan: &Plan) -> anyhow::Result<()> {
    let mut random = SmallRng::seed_from_u64(plan.seed);
    let config = Config::new_lan(u32::try_from(plan.nodes)?.try_into()?);
    let (mut members, mut queue) = (Vec::new(), Queue::default());
    for node in 0..plan.nodes {
        let random = SmallRng::from_rng(&mut random);
        members.push(Foca::new(Id::first_life(node), config.clone(), random, PostcardCodec));
        queue.push(0, node, Event::Start);
    }

    let (crashes, pauses) = (by_node(&plan.crash, plan.nodes), by_node(&plan.pause, plan.nodes));
    let (mut output, mut runtime) = (BufWriter::new(stdout()), AccumulatingRuntime::new());
    let (mut messages, mut bytes) = (0_u64, 0);
    while let Some(((now, _), (node, event))) = queue.events.pop_first()
        && now < plan.end * MILLISECOND
    {
        if crashes[node].contains(&now) {
            continue;
        }
        if pauses[node].contains(&now) {
            let after_timers = u64::from(matches!(event, Event::Packet(_)));
            queue.push(pauses[node].end + after_timers, node, event);
            continue;
        }

        // foca returns errors for stale timers and packets. A real program would only log them.
        let (member, is_starting) = (&mut members[node], matches!(event, Event::Start));
        let _ = match event {
            Event::Start => {
                let all = (0..plan.nodes).map(Id::first_life).map(Member::alive);
                member.apply_many(all, false, &mut runtime)
            }
            Event::Timer(timer) => member.handle_timer(timer, &mut runtime),
            Event::Packet(packet) => member.handle_data(&packet, &mut runtime),
        };

        while let Some((delay, timer)) = runtime.to_schedule() {
            let delay = delay.as_micros() as u64;
            // Each member gets a phase of its own.
            let delay = if is_starting { random.random_range(1..=delay) } else { delay };
            queue.push(now + delay, node, Event::Timer(timer));
        }

        let now_ms = now / MILLISECOND;
        while let Some((to, packet)) = runtime.to_send() {
            if now_ms >= plan.warmup {
                messages += 1;
                bytes += packet.len() as u64 + HEADER_BYTES;
            }
            if plan.delivers(node, to.node.into(), now_ms, &mut random) {
                let arrival = now + LATENCY_MS * MILLISECOND;
                queue.push(arrival, to.node.into(), Event::Packet(packet.to_vec()));
            }
        }

        while let Some(notification) = runtime.to_notify() {
            let (opinion, subject) = match notification {
                OwnedNotification::MemberDown(subject) => ("dead", subject),
                OwnedNotification::MemberUp(subject) if !is_starting => ("alive", subject),
                _ => continue,
            };
            writeln!(output, "{opinion} {now_ms} {node} {}", subject.node)?;
        }
    }
    Ok(writeln!(output, "traffic {messages} {bytes}")?)
}
