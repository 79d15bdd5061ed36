//! Writes the events of one run as JSON lines or for Perfetto. The same run gives the same bytes on every platform.

mod json_lines;
mod perfetto;

use std::ops::Range;

use serde::Serialize;

use crate::base::units::range::TimeRange;
use crate::base::units::time::Time;
use crate::engine::ENGINE_REVISION;
use crate::engine::event_log::{MessageInfo, RecordedEvents};
use crate::engine::protocol::cluster::NodeId;
use crate::model::scenario::Scenario;

/// The events of a run, and where they come from.
pub(crate) struct Trace<'a> {
    /// The scenario.
    pub scenario: &'a Scenario,
    /// The number of the run.
    pub run: u32,
    /// The start and the end of the traced time.
    pub window: TimeRange<Time>,
    /// The traced nodes as given by the user; `None` for all nodes.
    pub nodes: Option<&'a str>,
    /// The recorded events.
    pub event_log: &'a RecordedEvents,
}

/// Describes a trace.
#[derive(Serialize)]
#[serde(tag = "event", rename = "trace")]
struct Metadata<'a> {
    scenario: &'a str,
    seed: u64,
    run: u32,
    engine: u32,
    from_s: Time,
    until_s: Time,
    #[serde(skip_serializing_if = "Option::is_none")]
    nodes: Option<&'a str>,
    /// How many events are missing at the end because of the limit.
    #[serde(skip_serializing_if = "is_zero")]
    omitted_events: u64,
    /// How many events are missing in the state at the start.
    #[serde(skip_serializing_if = "is_zero")]
    omitted_earlier_events: u64,
}

fn is_zero(count: &u64) -> bool {
    *count == 0
}

impl Trace<'_> {
    fn metadata(&self) -> Metadata<'_> {
        Metadata {
            scenario: &self.scenario.name,
            seed: self.scenario.seed,
            run: self.run,
            engine: ENGINE_REVISION,
            from_s: self.window.from,
            until_s: self.complete_until(),
            nodes: self.nodes,
            omitted_events: self.event_log.omitted,
            omitted_earlier_events: self.event_log.omitted_before,
        }
    }

    /// The time up to which no event is missing.
    pub(crate) fn complete_until(&self) -> Time {
        let last = self.event_log.events.last().filter(|_| self.event_log.omitted > 0);
        last.map_or(self.window.until, |last| last.at)
    }

    fn name(&self, node: NodeId) -> String {
        self.scenario.node_name(node)
    }

    /// Consecutive nodes: `n3`, or `n0..n9`.
    fn names(&self, range: &Range<u32>) -> String {
        let [first, last] = [range.start, range.end.saturating_sub(1)].map(|node| self.name(NodeId(node)));
        if first == last { first } else { format!("{first}..{last}") }
    }

    /// The name of the channel of a message, if there are several channels.
    fn channel(&self, message: &MessageInfo) -> Option<&str> {
        let channels = &self.scenario.network.channels;
        let channel = channels.get(usize::from(message.channel)).filter(|_| channels.len() > 1);
        channel.map(|channel| channel.name.as_str())
    }
}

#[cfg(test)]
mod tests;
