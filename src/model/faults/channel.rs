//! The one of several redundant networks that a fault hits.

use serde::Serialize;

use super::FaultReadContext;
use crate::base::config::{FromValue, Value, ValuePosition, ValueType};
use crate::base::error::printable;

/// One of the `[[network.channels]]`.
#[derive(Clone, Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Channel {
    name: String,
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
        let name: String = position.read(value, context)?;
        let channels = context.channels?;
        if let Some(number) = channels.iter().position(|known| *known == name) {
            return Some(Channel { name, number: number as u8 });
        }

        let help = match channels {
            [] => "add [[network.channels]] with this name, or delete channel".to_owned(),
            names => format!("write channel = \"{}\"", names.join("\" or \"")),
        };
        position.report_with_help(
            value,
            format!("there is no channel `{}`", printable(&name)),
            help,
        )
    }
}
