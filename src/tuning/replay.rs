//! Replays a log in time. Events that belong together, as on a flapping link, coincide far more often than by chance.

use super::watch::Watch;
use crate::faults::replay::{Replay, ReplayEvent};
use crate::logs::ReplayKind;

/// The heartbeats are replayed in this many phases.
const PHASES: f64 = 32.0;
/// A series is combined with at most this many single losses.
const MAX_LOSSES: usize = 3;

/// The rate of wrong verdicts by events that follow each other closely, per second. All other heartbeats are lost
/// with the probability `loss`.
pub(super) fn rate_of_series(log: &Replay, watch: &Watch, loss: f64) -> f64 {
    let mut silences = 0.0;
    let mut rest = &log.events[..];
    while let Some(first) = rest.first() {
        // A heartbeat arrives between two series.
        let mut until = end(first);
        let continues = |event: &&ReplayEvent| {
            let is_close = event.at.seconds() < until + watch.retry_gap;
            if is_close {
                until = until.max(end(event));
            }
            is_close
        };
        let series;
        (series, rest) = rest.split_at(rest.iter().take_while(continues).count());
        // A node that sends a heartbeat after each pause is never silent for several of them.
        let can_add_up = !watch.catches_up || series.iter().any(|event| event.kind != ReplayKind::Pause);
        if series.len() > 1 && can_add_up {
            let times =
                (0_u32..).map(|step| first.at.seconds() + watch.gap * (f64::from(step) / PHASES - 2.0));
            silences += times
                .take_while(|time| *time < until)
                .map(|time| silence_after(series, watch, time, loss))
                .sum::<f64>();
        }
    }
    silences / PHASES / log.period.seconds()
}

/// The probability that the heartbeat that is due at this time arrives, but no other one before the deadline.
fn silence_after(series: &[ReplayEvent], watch: &Watch, due: f64, loss: f64) -> f64 {
    let Some(arrived) = arrival(series, watch, due) else { return 0.0 };
    let deadline = watch.deadline() + if watch.starts_on_arrival { arrived } else { due };
    let later = (0_u32..).map(|number| due + watch.gap + f64::from(number) * watch.retry_gap);
    let arrivals = later.take_while(|due| *due <= deadline).filter_map(|due| arrival(series, watch, due));
    match arrivals.filter(|time| *time <= deadline).take(MAX_LOSSES + 1).count() {
        in_time @ ..=MAX_LOSSES => libm::pow((watch.trips * loss).min(1.0), in_time as f64),
        _ => 0.0,
    }
}

/// When a heartbeat arrives, without the ordinary latency; `None` if it is lost.
fn arrival(series: &[ReplayEvent], watch: &Watch, due: f64) -> Option<f64> {
    /// More events than this hardly ever start during another one.
    const MAX_OVERLAPPING: usize = 16;
    let during = |kind, time: f64| {
        let started = &series[..series.partition_point(|event| event.at.seconds() <= time)];
        started
            .iter()
            .rev()
            .take(MAX_OVERLAPPING)
            .find(|event| event.kind == kind)
            .filter(|event| time < end(event))
    };
    let sent = during(ReplayKind::Pause, due).map_or(due, end);
    let arrived = sent
        + during(ReplayKind::Latency, sent).and_then(|event| event.latency).unwrap_or_default().seconds();
    let is_in_time = watch.probe_timeout.is_none_or(|timeout| arrived - due <= timeout);
    (is_in_time && during(ReplayKind::Outage, sent).is_none()).then_some(arrived)
}

fn end(event: &ReplayEvent) -> f64 {
    (event.at + event.r#for).seconds()
}
