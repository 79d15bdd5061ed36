//! A reference simulation of SWIM updates that travel on probes and replies.
//!
//! In each round every live member probes another one. Its updates go with the probe, and those of
//! the other one come back with the reply. That includes what another probe brought just before, so
//! an update can travel further within a round than in a Markov chain of rounds. A member that
//! probes the dead one detects the crash itself, at the end of the round.

use super::random::SplitMix;

/// A group in which one member has just crashed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Piggyback {
    pub members: usize,
    /// Minimum and maximum latency in rounds. Probe and reply take less than a round.
    pub latency: (f64, f64),
}

const DEAD: usize = 0;

#[derive(Clone, Copy)]
struct Message {
    arrival: f64,
    from: usize,
    to: usize,
    is_reply: bool,
    has_update: bool,
}

impl Piggyback {
    /// The rounds from the first verdict until more than half of the others have declared the
    /// member dead, and until all have.
    pub(crate) fn rounds(&self, random: &mut SplitMix) -> [f64; 2] {
        let mut knows = vec![false; self.members];
        let mut since_first = 0.0;
        let mut until_half = None;
        loop {
            let count = knows.iter().filter(|knows| **knows).count();
            if 2 * count >= self.members {
                until_half.get_or_insert(since_first);
            }
            if count == self.members - 1 {
                return [until_half.unwrap_or(since_first), since_first];
            }
            if count > 0 {
                since_first += 1.0;
            }
            self.round(&mut knows, random);
        }
    }

    fn round(&self, knows: &mut [bool], random: &mut SplitMix) {
        let (min, max) = self.latency;
        let mut messages = Vec::new();
        let mut detected_by = Vec::new();
        for (from, has_update) in knows.iter().copied().enumerate().skip(1) {
            let mut to = random.other(self.members, from);
            while has_update && to == DEAD {
                to = random.other(self.members, from);
            }
            if to == DEAD {
                detected_by.push(from);
            } else {
                let arrival = min + (max - min) * random.unit();
                messages.push(Message { arrival, from, to, is_reply: false, has_update });
            }
        }
        let earliest = |messages: &[Message]| {
            let by_arrival =
                |a: &usize, b: &usize| messages[*a].arrival.total_cmp(&messages[*b].arrival);
            (0..messages.len()).min_by(by_arrival)
        };
        while let Some(next) = earliest(&messages) {
            let Message { arrival, from, to, is_reply, has_update } = messages.swap_remove(next);
            knows[to] |= has_update;
            if !is_reply {
                let arrival = arrival + min + (max - min) * random.unit();
                messages.push(Message {
                    arrival,
                    from: to,
                    to: from,
                    is_reply: true,
                    has_update: knows[to],
                });
            }
        }
        detected_by.into_iter().for_each(|member| knows[member] = true);
    }
}
