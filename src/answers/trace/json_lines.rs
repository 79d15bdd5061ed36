//! Writes a trace as JSON lines: one object for each event, ordered by time.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::Serialize;
use serde_json::Value;

use super::Trace;
use crate::base::units::time::Time;
use crate::engine::event_log::{Event, TimedEvent};
use crate::engine::protocol::{DegradedLinks, FaultEffect};

/// An event with the names of everything that takes part in it.
#[derive(Serialize)]
struct JsonLine<'a> {
    t_s: Time,
    /// By role, such as `observer`, `subject` or `channel`.
    #[serde(flatten)]
    names: BTreeMap<&'static str, Value>,
    #[serde(flatten)]
    event: &'a Event,
    /// Whether it is an earlier event that still lasts when the trace begins.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    before: bool,
}

impl Trace<'_> {
    /// The trace as JSON lines. The first one describes the trace.
    pub(crate) fn to_json_lines(&self) -> serde_json::Result<String> {
        let mut lines = serde_json::to_string(&self.metadata())?;
        for (logged_events, before) in
            [(&self.event_log.active_before, true), (&self.event_log.events, false)]
        {
            for TimedEvent { at, event } in logged_events {
                let line = JsonLine { t_s: *at, names: self.names_in(event), event, before };
                lines.push('\n');
                lines.push_str(&serde_json::to_string(&line)?);
            }
        }
        lines.push('\n');
        Ok(lines)
    }

    fn names_in(&self, event: &Event) -> BTreeMap<&'static str, Value> {
        let mut names: BTreeMap<&'static str, Value> =
            event.nodes().map(|(role, node)| (role, self.name(node).into())).collect();
        let list =
            |ranges: &Vec<Range<u32>>| -> Value { ranges.iter().map(|range| self.names(range)).collect() };
        match event {
            Event::Message { message, .. } => {
                names.extend(self.channel(message).map(|channel| ("channel", channel.into())));
            }
            Event::OpinionChanged(change) => {
                names.extend(change.reported_by.map(|node| ("reported_by", self.name(node).into())));
            }
            Event::FaultStarted(fault) | Event::FaultEnded(fault) => match &fault.effect {
                FaultEffect::Partition(partition) if !partition.sides.is_empty() => {
                    names.insert("sides", partition.sides.iter().map(list).collect());
                }
                FaultEffect::Degradation(degradation) => match &degradation.links {
                    DegradedLinks::ToAndFrom(nodes) if nodes.is_empty() => (),
                    DegradedLinks::ToAndFrom(nodes) => _ = names.insert("nodes", list(nodes)),
                    DegradedLinks::Between(from, to) => {
                        names.extend([("from", list(from)), ("to", list(to))])
                    }
                },
                _ => (),
            },
            _ => (),
        }
        names
    }
}
