//! Outages, pauses and delays from a log, in the order and at the intervals at which they were
//! measured.
//!
//! For example, a log with a `period` of 60 min has a pause at minute 10. A node that starts at an
//! `offset` of 45 min into the log is paused at minutes 25, 85, 145 and so on of the run.

use std::ops::Range;
use std::sync::Arc;

use hbsim_base::config::{TableReader, default, optional, required};
use hbsim_base::logs::ReplayKind;
use hbsim_base::units::{Span, Time};

use super::{EVENTS_PER_OCCURRENCE, FaultReadContext, Incidents, Target};
use crate::latencies::LatencyDistribution;
use crate::protocol::{
    Cluster, Degradation, DegradedLinks, Fault, FaultContext, FaultEffect, FaultEvent, FaultTarget,
    NodeId, PauseScope,
};

hbsim_base::table! {
    /// Each affected node experiences the events of a log, again and again. `hbsim show` writes
    /// such faults.
    pub struct Replay(context: FaultReadContext<'_>) {
        /// The affected nodes.
        pub(super) nodes: Target = required("each"),
        /// The length of the log. After this time, the replay starts again.
        pub(crate) period: Span = required("12h").at_least(1),
        /// The time in the log at which the run starts.
        pub(super) offset: Option<Span> = optional().or("random for each node"),
        /// The events in the log, such as pauses and outages.
        pub(crate) events: Vec<ReplayEvent> = required("[{ kind = \"pause\", at = \"1m\", for = \"3s\" \
            }]"),
    }
    check Replay::check;
}

hbsim_base::table! {
    /// An event in a log.
    pub struct ReplayEvent {
        /// What happens to the node: it is cut off from all others, its process is paused, the
        /// messages that it sends are late, or its links lose messages.
        pub(crate) kind: ReplayKind = required("pause"),
        /// When the event starts in the log.
        pub(crate) at: Span = required("1m"),
        /// How long the event lasts.
        pub(crate) r#for: Span = required("3s").above(0),
        /// The additional latency. Only with `"latency"`, which requires it.
        pub(crate) latency: Option<Span> = optional(),
        /// The additional packet loss. Only with `"loss"`, which requires it.
        pub(crate) loss: Option<f64> = optional().between(0, 1),
        /// Where to find the event in the original log.
        #[serde(skip_serializing_if = "String::is_empty")]
        pub(crate) source: String = default(String::new()) => source.replace(char::is_control, " "),
    }
    check ReplayEvent::check;
}

impl ReplayEvent {
    fn check<C>(&mut self, table: &TableReader<'_>, _: &C) {
        for kind in [ReplayKind::Latency, ReplayKind::Loss] {
            let key = kind.word();
            if table.has(key) != (self.kind == kind) {
                table.report(
                    key,
                    format!("`{key}` and kind \"{key}\" belong together"),
                    "write both, or neither",
                );
            }
        }
    }

    /// The target and the effect of the fault that replays this event for one node.
    pub(crate) fn effect_on(&self, node: NodeId, cluster: Cluster) -> (FaultTarget, FaultEffect) {
        self.effect_on_target(FaultTarget::Node(node), cluster)
    }

    fn effect_on_target(
        &self,
        target: FaultTarget,
        cluster: Cluster,
    ) -> (FaultTarget, FaultEffect) {
        let degradation = |links, loss, added_latency| {
            FaultEffect::Degradation(Arc::new(Degradation {
                links,
                loss,
                latency_factor: 1.0,
                added_latency,
                channel: None,
                affects_replies: self.kind == ReplayKind::Latency,
            }))
        };

        match self.kind {
            ReplayKind::Outage => (target, FaultEffect::outage()),
            ReplayKind::Pause => (target, FaultEffect::pause(PauseScope::Process)),
            ReplayKind::Loss => {
                let loss = self.loss.unwrap_or_default();
                (target, degradation(DegradedLinks::AROUND_TARGET, loss, Span::ZERO))
            }
            ReplayKind::Latency => {
                let sender = match target {
                    FaultTarget::Node(node) => node.0..node.0 + 1,
                    // Links are fixed before the run, and any member can lead by then.
                    _ => 0..cluster.members,
                };
                let receivers = 0..cluster.nodes();
                let links = DegradedLinks::Between(vec![sender], vec![receivers]);
                (FaultTarget::Network, degradation(links, 0.0, self.latency.unwrap_or_default()))
            }
        }
    }
}

impl Replay {
    /// How often per second each event of the log occurs in the whole cluster; `None` if the log
    /// has no events.
    pub fn rate_of_each_event(&self, cluster: &Cluster) -> Option<f64> {
        let nodes = f64::from(self.nodes.size(cluster));
        (!self.events.is_empty()).then(|| nodes / self.period.seconds())
    }

    /// The events of the log as faults of one node, except for the loss of only some packets.
    pub fn silences_and_delays(
        &self,
        node: FaultTarget,
        cluster: Cluster,
    ) -> Vec<(Range<Span>, FaultTarget, FaultEffect)> {
        let mut faults = Vec::new();
        for event in self.events.iter().filter(|event| event.loss.is_none_or(|loss| loss == 1.0)) {
            let (target, effect) = event.effect_on_target(node, cluster);
            faults.push((event.at..event.at + event.r#for, target, effect));
        }
        faults
    }

    /// The longest time by which the log delays a message.
    pub fn highest_latency(&self) -> Option<Span> {
        self.events.iter().filter_map(|event| event.latency).max()
    }

    /// The replays of the whole log, as if each were one incident.
    pub fn passes(&self, cluster: Cluster) -> Vec<Incidents> {
        Incidents::of_silence(LatencyDistribution::constant(self.period), self.period)
            .by_role(&self.nodes, cluster)
    }

    fn check(&mut self, table: &TableReader<'_>, _: &FaultReadContext<'_>) {
        if self.nodes.is_leader() {
            table.report(
                "nodes",
                "a log belongs to a node, but the leader changes",
                "write nodes = \"each\"",
            );
        }
        if self.nodes.is_all_at_once() {
            table.report(
                "nodes",
                "each node replays a log on its own",
                "write nodes = \"everybody\"",
            );
        }

        let latest = self.events.iter().map(|event| event.at).chain(self.offset).max();
        if let Some(latest) = latest
            && latest > self.period
        {
            table.report(
                "period",
                format!("{latest} lies after the end of the log"),
                "choose a longer period",
            );
        }
    }
}

impl Fault for Replay {
    fn plan(&self, context: &FaultContext) -> Vec<(Time, FaultEvent)> {
        // The nodes and their offsets are drawn only once, not for each repetition of the log.
        let round = 0;
        let mut planned = Vec::new();
        let mut occurrences = 0;
        for affected in self.nodes.affected_by(round, context) {
            let FaultTarget::Node(node) = affected else { continue };
            let phase = context.start_fraction(context.entity(affected), round);
            let offset = self.offset.unwrap_or(self.period.fraction(phase));

            for event in &self.events {
                // The log is a loop: an event before the offset comes in its next repetition.
                let shifted = event.at + self.period - offset;
                let mut start = Time::from_nanos(shifted.nanos() % self.period.nanos());
                let mut periods = Vec::new();
                // The previous repetition may still be under way when the run begins.
                let rest = (start + event.r#for).nanos().saturating_sub(self.period.nanos());
                if rest > 0 {
                    periods.push(Time::ZERO..Time::from_nanos(rest));
                }
                while start < context.end {
                    periods.push(start..start + event.r#for);
                    start += self.period;
                }

                for Range { start, end } in periods {
                    let fault_id = context.fault_id(occurrences);
                    let (target, effect) = event.effect_on(node, context.cluster);
                    planned.push((start, FaultEvent::Begin { fault_id, target, effect }));
                    planned.push((end, FaultEvent::End { fault_id }));
                    occurrences += 1;
                }
            }
        }
        planned
    }

    fn expected_events(&self, cluster: &Cluster, duration: Span) -> f64 {
        let repetitions = duration.seconds() / self.period.seconds();
        EVENTS_PER_OCCURRENCE
            * f64::from(self.nodes.size(cluster))
            * self.events.len() as f64
            * repetitions
    }

    fn affects_observers(&self, cluster: &Cluster) -> bool {
        self.nodes.includes_observer(cluster)
    }
}
