//! Which observers count for the detection times of a failure, and when each has detected it.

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
    for (observer, detection) in detections(scorer, failure, observers) {
        times.started.push(detection.watched_since);
        let Some(detected) = detection.at else { continue };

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
/// since, and those of `observers` that are up.
fn detections(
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

    // `forgotten` has the final detections of observers that have trusted the node since. If
    // such an observer has detected the crash again, the earlier detection replaces the later.
    let mut by_observer = BTreeMap::from_iter(detections);
    by_observer.extend(&failure.forgotten);
    by_observer
}
