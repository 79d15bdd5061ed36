//! Writes the events of one run as JSON lines: one object for each event, ordered by time.
//!
//! The first line describes the trace. Then come the earlier events that still last when the traced
//! time begins, such as a partition, and then the events within that time.

use std::collections::BTreeMap;
use std::ops::Range;

use hbsim_base::units::{Time, TimeRange};
use hbsim_engine::ENGINE_REVISION;
use hbsim_engine::event_log::{Event, RecordedEvents, TimedEvent};
use hbsim_engine::protocol::{DegradedLinks, FaultEffect};
use serde::Serialize;
use serde_json::Value;
use serde_json::value::{RawValue, to_raw_value};

use crate::scenario::Scenario;

/// The events of a run, and where they come from.
pub struct Trace<'a> {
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
    /// How many events are missing at the end because the event log was full.
    #[serde(skip_serializing_if = "is_zero")]
    omitted_events: u64,
    /// How many events are missing in the state at the start.
    #[serde(skip_serializing_if = "is_zero")]
    omitted_earlier_events: u64,
}

fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// An event with the names of everything that takes part in it.
#[derive(Serialize)]
struct JsonLine<'a> {
    t_s: Time,
    /// By role, such as `observer`, `subject` or `channel`.
    #[serde(flatten)]
    names: BTreeMap<&'static str, Value>,
    #[serde(flatten)]
    event: &'a Event,
    #[serde(skip_serializing_if = "Option::is_none")]
    packet: Option<Box<RawValue>>,
    /// Whether it is an earlier event that still lasts when the trace begins.
    #[serde(rename = "before", skip_serializing_if = "std::ops::Not::not")]
    is_earlier: bool,
}

/// The packet of a message event. A packet that is JSON stays JSON, so that tools can select its
/// fields. Any other packet becomes a string.
fn packet_in(event: &Event) -> Option<Box<RawValue>> {
    let Event::Message { packet: Some(text), .. } = event else { return None };
    serde_json::from_str(text).or_else(|_| to_raw_value(text)).ok()
}

impl Trace<'_> {
    /// The trace as JSON lines. The first one describes the trace.
    pub fn to_json_lines(&self) -> serde_json::Result<String> {
        let metadata = Metadata {
            scenario: &self.scenario.name,
            seed: self.scenario.seed,
            run: self.run,
            engine: ENGINE_REVISION,
            from_s: self.window.from,
            until_s: self.complete_until(),
            nodes: self.nodes,
            omitted_events: self.event_log.omitted,
            omitted_earlier_events: self.event_log.omitted_before,
        };
        let mut lines = serde_json::to_string(&metadata)?;

        for (logged_events, is_earlier) in
            [(&self.event_log.active_before, true), (&self.event_log.events, false)]
        {
            for TimedEvent { at, event } in logged_events {
                let line = JsonLine {
                    t_s: *at,
                    names: self.names_in(event),
                    event,
                    packet: packet_in(event),
                    is_earlier,
                };
                lines.push('\n');
                lines.push_str(&serde_json::to_string(&line)?);
            }
        }
        lines.push('\n');
        Ok(lines)
    }

    /// The names of the nodes and the channel of an event, by their keys in JSON.
    fn names_in(&self, event: &Event) -> BTreeMap<&'static str, Value> {
        let mut names: BTreeMap<&'static str, Value> = event
            .nodes()
            .map(|(role, node)| (role, self.scenario.node_name(node).into()))
            .collect();
        let range_names = |ranges: &Vec<Range<u32>>| -> Value {
            ranges.iter().map(|range| self.scenario.range_name(range)).collect()
        };

        let mut channel_number = None;
        match event {
            Event::Message { message, .. } => channel_number = Some(message.channel),
            Event::OpinionChanged(change) => {
                if let Some(node) = change.reported_by {
                    names.insert("reported_by", self.scenario.node_name(node).into());
                }
            }
            Event::FaultStarted(fault) | Event::FaultEnded(fault) => {
                channel_number = fault.effect.channel();
                match &fault.effect {
                    FaultEffect::Partition(partition) if !partition.sides.is_empty() => {
                        names.insert("sides", partition.sides.iter().map(range_names).collect());
                    }
                    FaultEffect::Degradation(degradation) => match &degradation.links {
                        DegradedLinks::ToAndFrom(nodes) if nodes.is_empty() => (),
                        DegradedLinks::ToAndFrom(nodes) => {
                            names.insert("nodes", range_names(nodes));
                        }
                        DegradedLinks::Between(from, to) => {
                            names.insert("from", range_names(from));
                            names.insert("to", range_names(to));
                        }
                    },
                    _ => (),
                }
            }
            _ => (),
        }

        // The channel is only worth naming if there are several.
        let channels = &self.scenario.network.channels;
        if channels.len() > 1
            && let Some(number) = channel_number
            && let Some(channel) = channels.get(usize::from(number))
        {
            names.insert("channel", channel.name.as_str().into());
        }
        names
    }

    /// The time up to which no event is missing.
    pub fn complete_until(&self) -> Time {
        match self.event_log.events.last() {
            Some(last) if self.event_log.omitted > 0 => last.at,
            _ => self.window.until,
        }
    }
}

#[cfg(test)]
mod tests;
