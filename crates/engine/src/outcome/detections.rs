//! Which observers count for the detection times of a failure, and when each has detected it.
//!
//! Suppose that a node with the observers A, B and C crashes. A detects that and then crashes
//! itself, B crashes before it notices anything, and C is up but still trusts the node. Then A
//! counts with its time, B does not count, and C counts as an observer that has yet to detect it.

use std::collections::BTreeMap;

use super::Scorer;
use super::dissemination::{Dissemination, ObserverTimes};
use super::failures::{Detection, OpenFailure};
use crate::protocol::{NodeId, Pair};

/// How the news of a failure spread among its observers.
pub(super) fn dissemination(
    scorer: &Scorer,
    failure: &OpenFailure,
    observers: &[NodeId],
) -> Dissemination {
    let mut times = ObserverTimes::default();
    for (observer, detection) in detections_by_observer(scorer, failure, observers) {
        times.started.push(detection.watched_since);
        let Some(detected) = detection.at else { continue };

        // An observer that considered the node dead even before has a detection time of zero.
        let detected = detected.max(failure.record.at);
        times.detected.push(detected);
        if let Some(own_crash) = scorer.open_failures.get(observer)
            && scorer.uptime.is_down(observer)
        {
            times.crashed.push(own_crash.record.at.max(detected));
        }
    }
    Dissemination::of(times)
}

/// The observers that count for a failure: those that have detected it, even if they have crashed
/// since, and those of `observers` that are neither down nor frozen by a hang.
fn detections_by_observer(
    scorer: &Scorer,
    failure: &OpenFailure,
    observers: &[NodeId],
) -> BTreeMap<NodeId, Detection> {
    let subject = failure.record.node;
    let detection_by = |observer| {
        let pair = Pair { observer, subject };
        Detection {
            watched_since: scorer.watched_since(pair),
            at: scorer.considered_dead_since(pair),
        }
    };

    let mut detections = Vec::new();
    for observer in scorer.opinions.observers_of(subject) {
        let detection = detection_by(observer);
        if detection.at.is_some() {
            detections.push((observer, detection));
        }
    }
    for &observer in observers {
        if !scorer.uptime.is_down(observer) && !scorer.frozen.contains(&observer) {
            detections.push((observer, detection_by(observer)));
        }
    }

    // An observer may have detected the failure and forgotten it, for example in a restart. That
    // first detection replaces a later one.
    let mut by_observer = BTreeMap::from_iter(detections);
    by_observer.extend(&failure.forgotten);
    by_observer
}
