//! Whether a majority that forms now only continues the last one.
//!
//! The start and the end of a silence reach the observers one after the other. So some already
//! trust the subject again while others only begin to miss it, and the votes can cross one half
//! several times. Here are five voters, of which three are a majority:
//!
//! ```text
//! second   10   11   12     13   14     15
//! voters   A    AB   ABC    BC   BCD    CD
//! verdict  up   up   down   up   down   up
//! ```
//!
//! The verdict at 14 s is a *flicker*: it continues the episode that began at 12 s, because the
//! votes of B and C have stood since then. For that, the subject must have been marked up within
//! the time that news needs to spread.
//!
//! An observer that is cut off never withdraws its vote, and would hide all later episodes. So a
//! single standing vote is only enough while it is *recent*: until both the start and the end of a
//! silence had time to spread. *Old* ones count if they make up most of the majority, as at the end
//! of a long partition.

use std::ops::Range;

use hbsim_base::units::Time;

use super::measurement::Measurement;
use super::opinions::Opinions;
use crate::protocol::{Authority, NodeId, Pair};
use crate::verdicts::Verdicts;

/// A subject is marked down. Returns whether that continues its last `episode`.
#[inline]
pub(super) fn is_flicker(
    subject: NodeId,
    episode: Range<Time>,
    measurement: &Measurement,
    opinions: &Opinions,
    verdicts: &Verdicts,
    now: Time,
) -> bool {
    if measurement.properties.authority != Authority::Majority
        || episode.end < measurement.spreading_since(now)
    {
        return false;
    }

    // Twice the time to spread: once for the start of a silence, and once for its end.
    let recent_from = measurement.spreading_since(measurement.spreading_since(now));
    let mut old_votes = 0;
    for observer in verdicts.votes.iter_voters(subject) {
        if let Some(voted) = opinions.dead_since(Pair { observer, subject })
            && voted <= episode.start
        {
            if voted >= recent_from {
                return true;
            }
            old_votes += 1;
        }
    }
    2 * old_votes > verdicts.votes.count(subject)
}
