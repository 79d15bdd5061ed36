//! What observers do when a subject leaves as planned, or starts again.
//!
//! A subject that has left counts as dead, and `rejoins` remembers that it is awaited. For example,
//! take an `initial_delay` of 10 s and a timeout of 3 s. If the new process starts at 60 s, its
//! heartbeats are ignored until 70 s. If an action restarts or fences nodes, `restart_timeouts`
//! then gives it until 73 s to be heard.
//!
//! What an observer knows of a subject is in one of two places: usually in the *slot* of the pair,
//! and in gossip in an *entry* of the observer's table.

use std::collections::BTreeSet;

use hbsim_base::units::Time;

use super::{Check, FailureDetector};
use crate::node_order::{IndexPair, NodeIndex};
use crate::protocol::{Detector, Opinion};

/// An observer learns of a planned leave, and declares the subject dead. That needs no
/// confirmation, and no rate limit delays it.
pub(crate) fn subject_left(
    detector: &mut FailureDetector<impl Detector>,
    pair: IndexPair,
    now: Time,
) {
    let before = opinion_if_watched(detector, pair);
    if let None | Some(Opinion::Dead) = before {
        return;
    }

    if let Some(slot) = detector.slot(pair) {
        detector.subjects[slot].cancel_check();
    }
    detector.observers.update_rate_limit(
        pair.ids(&detector.node_order),
        before,
        Some(Opinion::Dead),
    );
    detector.declare(pair, now);
}

/// The `initial_delay` after the start of a subject is over. Observers that consider it dead give
/// it one timeout to answer. Returns the checks that the event loop must schedule.
pub(crate) fn restart_timeouts(
    detector: &mut FailureDetector<impl Detector>,
    subject: NodeIndex,
    now: Time,
) -> Vec<(Check, Time)> {
    if detector.observers.rejoins.is_awaited(subject, now) {
        return Vec::new(); // It has left or started again in the meantime.
    }

    let mut waiting_observers = BTreeSet::new();
    let mut checks = Vec::new();
    for observer in (0..detector.observers.cluster.nodes()).map(NodeIndex) {
        let pair = IndexPair { observer, subject };
        if opinion_if_watched(detector, pair) != Some(Opinion::Dead)
            || detector.observers.facts.truth().of(detector.node_order.node_at(observer)).is_down()
        {
            continue;
        }
        waiting_observers.insert(observer);

        if let Some(slot) = detector.slot(pair) {
            // With an empty history, the deadline is one timeout from now.
            detector.subjects[slot].history = detector.observers.new_history(observer, now);
            if let Some(channels) = &mut detector.channels {
                channels.start(|| detector.observers.new_history(observer, now), slot, now);
            }
            if let Some(time) = detector.schedule_check(pair, slot, now) {
                checks.push((Check::Pair(pair), time));
            }
        } else if let Some(entry) = detector.tables.entry_of(&detector.observers, pair)
            && let Some(time) =
                detector.tables.restart_timeout(&detector.observers, observer, entry, now)
        {
            checks.push((Check::Table(observer), time));
        }
    }

    detector.observers.rejoins.begin_startup_timeouts(subject, waiting_observers);
    checks
}

fn opinion_if_watched(
    detector: &FailureDetector<impl Detector>,
    pair: IndexPair,
) -> Option<Opinion> {
    if let Some(slot) = detector.slot(pair) {
        return detector.subjects[slot].opinion_if_watched();
    }
    let entry = detector.tables.entry_of(&detector.observers, pair)?;
    Some(detector.tables.opinion(pair.observer, entry))
}
