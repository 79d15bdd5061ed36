//! The key `channel` of a fault, which limits the fault to one of several redundant networks.

use hbsim_base::config::{FromValue, Value, ValueKind, ValuePosition, ValueType};
use hbsim_base::error::{MisfitCause, printable};
use serde::Serialize;

use super::FaultReadContext;

/// One of the `[[network.channels]]`.
#[derive(Clone, Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Channel {
    name: String,
    /// Its index among the channels.
    #[serde(skip)]
    pub(super) number: u8,
}

impl FromValue<FaultReadContext<'_>> for Channel {
    fn value_type() -> ValueType {
        ValueType::Text { noun: "name", pattern: None }
    }

    fn from_value(
        value: &Value,
        position: &ValuePosition<'_>,
        context: &FaultReadContext<'_>,
    ) -> Option<Channel> {
        // If the network has an error, its channels are unknown, and that error is enough.
        let channels = context.channels?;
        let is_named = |name: &String| matches!(&value.kind, ValueKind::Text(text) if text == name);
        if let Some(number) = channels.iter().position(is_named) {
            return Some(Channel { name: channels[number].clone(), number: number as u8 });
        }

        let written = value.kind.to_string();
        let reason = format!("there is no channel {}", printable(&written));
        if channels.is_empty() {
            let help = "add [[network.channels]] with this name, or delete channel";
            return position.report_misfit(value, MisfitCause::Conflict, reason, help);
        }
        let help = format!("write channel = \"{}\"", channels.join("\" or \""));
        position.report_with_help(value, reason, help)
    }
}
