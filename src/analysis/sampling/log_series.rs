//! The classes of a log. Events that follow each other closely stay together, because a flapping
//! link is worse than chance.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::FaultSampler;
use super::classes::{Content, FaultClass, Members, Results};
use super::trials::{RunKey, Trial, TrialEvent};
use crate::base::error::Error;
use crate::base::units::numbers::sort_by_number;
use crate::engine::protocol::cluster::{Cluster, NodeId, NodeRole};
use crate::engine::rng::RandomStreams;
use crate::model::faults::replay::{Replay, ReplayEvent};
use crate::model::logs::ReplayKind;
use crate::model::metrics::Disturbance;

/// Events that go on for more reaction times than this are divided, so that a trial stays short.
const LONGEST_SERIES: f64 = 8.0;

/// Series of events whose worst ones are similar, and the nodes that experience them.
#[derive(Clone)]
pub(super) struct LogSeries {
    /// Each starts at time zero.
    series: Rc<[Vec<ReplayEvent>]>,
    nodes: Rc<[NodeId]>,
    cluster: Cluster,
    /// No silence lasts longer.
    longest: f64,
}

impl LogSeries {
    pub(super) fn count(&self) -> usize {
        self.series.len()
    }

    pub(super) fn nodes(&self) -> usize {
        self.nodes.len()
    }

    /// The series at this level between 0 and 1, on one of the nodes.
    pub(super) fn trial(&self, node: usize, level: f64) -> Trial {
        let event = |event: &ReplayEvent| {
            let (target, effect) = event.effect_on(self.nodes[node % self.nodes()], self.cluster);
            // Each second of packet loss or latency is another chance for a false positive.
            let is_silence = matches!(event.kind, ReplayKind::Pause | ReplayKind::Outage);
            let length =
                event.r#for.seconds().min(if is_silence { self.longest } else { f64::INFINITY });
            TrialEvent { start: event.at.seconds(), length, target, effect }
        };
        self.series[((level * self.count() as f64) as usize).min(self.count() - 1)]
            .iter()
            .map(event)
            .collect()
    }
}

impl FaultSampler<'_> {
    pub(super) fn log_classes(
        &mut self,
        fault: usize,
        log: &Replay,
    ) -> Result<Vec<FaultClass>, Error> {
        let cluster = self.scenario.cluster();
        let nodes: Rc<[_]> = log.nodes(cluster, RandomStreams::new(self.scenario.seed, 0)).into();
        let only_members = nodes.iter().all(|node| cluster.is_member(*node));
        let roles: fn(NodeRole) -> bool =
            if only_members { |role| role == NodeRole::Member } else { |_| true };
        let pause = self.sure_share() * self.survived_by(Disturbance::Pause, roles)?;
        let outage = self.sure_share() * self.survived_by(Disturbance::Outage, roles)?;
        // An event is survived if this is at most 1.
        let severity = |event: &ReplayEvent| match event.kind {
            ReplayKind::Pause => event.length() / pause,
            ReplayKind::Outage => event.length() / outage,
            ReplayKind::Latency => event.length() / if pause.is_finite() { pause } else { outage },
            ReplayKind::Loss => event.loss.unwrap_or_default(),
        };
        let worst = |series: &[ReplayEvent]| {
            let worst =
                series.iter().max_by(|one, other| severity(one).total_cmp(&severity(other)));
            worst.expect("a series has events").clone()
        };
        let mut similar: BTreeMap<_, Vec<Vec<ReplayEvent>>> = BTreeMap::new();
        for series in series_of(
            log,
            self.scenario.time_scale().timeout,
            LONGEST_SERIES * self.trials.spacing.reaction,
        ) {
            let event = worst(&series);
            let size = libm::log2(event.length()).ceil() as i32;
            similar
                .entry((event.kind.word(), size, severity(&event) <= 1.0))
                .or_default()
                .push(series);
        }
        let rate = nodes.len() as f64 / log.period.seconds();
        let mut classes = Vec::new();
        for ((.., is_survived), mut series) in similar {
            sort_by_number(&mut series, |series| -worst(series).length());
            let example = worst(&series[0]).describe();
            let mut key = RunKey::COMMON.with(fault as u64).with(classes.len() as u64);
            key.is_common = false;
            classes.push(FaultClass {
                name: if series.len() == 1 { example } else { format!("events such as {example}") },
                rate: rate * series.len() as f64,
                key,
                is_survived,
                content: Content::Faults {
                    fault,
                    members: Members::Logged(LogSeries {
                        series: series.into(),
                        nodes: nodes.clone(),
                        cluster,
                        longest: self.longest_trial(),
                    }),
                },
                results: Results::default(),
            });
        }
        Ok(classes)
    }
}

/// Divides a log where it is quiet for longer than `timeout`. Parts above `longest` are divided at
/// their longest quiet time.
fn series_of(log: &Replay, timeout: f64, longest: f64) -> Vec<Vec<ReplayEvent>> {
    let mut events = log.events.clone();
    events.sort_by_key(|event| event.at);
    let (mut series, mut undivided) = (Vec::new(), vec![&events[..]]);
    while let Some(part @ [first, ..]) = undivided.pop() {
        let (mut end, mut quietest) = (first.end(), (0.0, 0));
        for (position, event) in part.iter().enumerate().skip(1) {
            if event.at.seconds() - end > quietest.0 {
                quietest = (event.at.seconds() - end, position);
            }
            end = end.max(event.end());
        }
        let (quiet, position) = quietest;
        if quiet > timeout || position > 0 && end - first.at.seconds() > longest {
            undivided.extend([&part[position..], &part[..position]]);
        } else {
            series.push(
                part.iter()
                    .map(|event| ReplayEvent { at: event.at - first.at, ..event.clone() })
                    .collect(),
            );
        }
    }
    series
}
