//! Joins the events of each message to one account of what became of it.
//!
//! Each *step* of a message is an event: for example, it is sent, waits in a queue, and is
//! received. A [`Packet`] only keeps the last step.

use std::collections::BTreeMap;

use hbsim_base::error::truncated;
use hbsim_base::units::Time;
use hbsim_sim::events::{Event, MessageInfo, MessageStep, TimedEvent};
use hbsim_sim::scenario::Scenario;

use super::event_lines::{kind_text, step_text};
use super::format_duration;

/// A packet or a printed line is cut to this length, which fills two lines of a terminal.
pub(super) const SHOWN_CHARS: usize = 120;
/// This much fits beside an arrow.
const LABEL_CHARS: usize = 13;
const END_OF_JSON_KEY: &str = "\":";

/// A message, and the last that is known of it.
pub(super) struct Packet {
    pub message: MessageInfo,
    /// What it says, or only its kind in a built-in topology.
    pub contents: String,
    pub step: MessageStep,
    /// The time of that step, and its position among the events.
    pub at: Time,
    pub position: usize,
}

/// The messages of these events, in the order of their last steps.
pub(super) fn packets_in<'a>(events: impl Iterator<Item = &'a TimedEvent>) -> Vec<Packet> {
    let mut by_message = BTreeMap::new();
    for (position, logged) in events.enumerate() {
        let Event::Message { message, step, packet: ref payload } = logged.event else { continue };
        // A refusal only tells the sender of a loss that is already known.
        if step == MessageStep::ConnectionRefused {
            continue;
        }
        let contents = match payload.as_deref() {
            Some("") => "(empty)".to_owned(),
            Some(text) => text.to_owned(),
            None => kind_text(message.kind),
        };
        // A later step of the same message replaces the earlier one.
        by_message.insert(message, Packet { message, contents, step, at: logged.at, position });
    }

    let mut packets = Vec::from_iter(by_message.into_values());
    packets.sort_by_key(|packet| packet.position);
    packets
}

impl Packet {
    /// `n1 → n2 "alive" arrives after 12 ms`
    pub(super) fn text(&self, scenario: &Scenario) -> String {
        let from = scenario.node_name(self.message.from);
        let to = scenario.node_name(self.message.to);
        let fate = match self.step {
            MessageStep::Received => {
                format!("arrives after {}", format_duration(self.at - self.message.sent))
            }
            MessageStep::Sent | MessageStep::SentAgain => {
                "is sent, and still on its way".to_owned()
            }
            step => step_text(step, &to),
        };
        format!("{from} → {to} {} {fate}", truncated(&self.contents, SHOWN_CHARS))
    }

    /// The contents without the keys and the punctuation of JSON. For example,
    /// `{"type":"grant","term":7}` becomes `grant 7`.
    pub(super) fn label(&self) -> String {
        let values =
            self.contents.split(',').filter_map(|field| field.rsplit(END_OF_JSON_KEY).next());
        let label = Vec::from_iter(values).join(" ").replace(['"', '{', '}'], "");
        truncated(&label, LABEL_CHARS)
    }
}
