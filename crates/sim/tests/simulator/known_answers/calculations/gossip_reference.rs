//! A reference simulation of gossip with random phases: how long the last heartbeat of a crashed
//! member takes to reach all others.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use super::random::SplitMix;

/// Each member acts once per interval and sends to `fanout` different others. Times are in
/// intervals.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Gossip {
    pub members: usize,
    pub fanout: usize,
    /// Whether a member that does not know the heartbeat asks for it.
    pub push_pull: bool,
    pub latency: f64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Event {
    Round { member: usize },
    Request { from: usize, to: usize },
    Heartbeat { to: usize },
}

/// The member that crashes.
const SOURCE: usize = 0;
/// An interval in ticks of the simulated clock.
const INTERVAL: f64 = (1_u64 << 32) as f64;
/// The time of the source's last round. Requests that were sent before may arrive after it.
const LAST_ROUND: f64 = 2.0;

impl Gossip {
    /// The time from the crash until all others have received the last heartbeat. The crash is at a
    /// random time in the interval after the source's last round.
    pub(crate) fn time_until_all(&self, random: &mut SplitMix) -> f64 {
        let crash = LAST_ROUND + random.unit();
        let mut events = BinaryHeap::new();
        let add = |events: &mut BinaryHeap<_>, time: f64, event| {
            events.push(Reverse(((time * INTERVAL) as u64, event)));
        };
        for member in 0..self.members {
            let phase = if member == SOURCE { LAST_ROUND } else { random.unit() };
            add(&mut events, phase, Event::Round { member });
        }
        let mut knows = vec![false; self.members];
        let mut uninformed = self.members - 1;
        while let Some(Reverse((ticks, event))) = events.pop() {
            let now = ticks as f64 / INTERVAL;
            knows[SOURCE] = (LAST_ROUND..crash).contains(&now);
            let arrival = now + self.latency;
            match event {
                Event::Round { member } => {
                    if member != SOURCE {
                        add(&mut events, now + 1.0, event);
                    }
                    for to in random.others(self.fanout, self.members, member) {
                        if knows[member] {
                            add(&mut events, arrival, Event::Heartbeat { to });
                        } else if self.push_pull {
                            add(&mut events, arrival, Event::Request { from: member, to });
                        }
                    }
                }
                Event::Request { from, to } if knows[to] => {
                    add(&mut events, arrival, Event::Heartbeat { to: from });
                }
                Event::Heartbeat { to } if to != SOURCE && !knows[to] => {
                    knows[to] = true;
                    uninformed -= 1;
                    if uninformed == 0 {
                        return now - crash;
                    }
                }
                Event::Request { .. } | Event::Heartbeat { .. } => {}
            }
        }
        unreachable!("rounds do not end")
    }
}
