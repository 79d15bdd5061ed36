//! Regions: `regions = { us = 400, eu = 200 }` gives names to ranges of members.

use std::ops::{Bound, Range};

use hbsim_base::config::{FromValue, MAX_COUNT, Value, ValueKind, ValuePosition, ValueType};
use hbsim_base::error::printable;
use serde::{Serialize, Serializer};

/// The members of each region. They are numbered in the alphabetical order of the regions, so in
/// the example eu has `0..200` and us has `200..600`.
#[derive(Clone, Debug)]
pub(super) struct Regions(pub(super) Vec<(String, Range<u32>)>);

impl<C> FromValue<C> for Regions {
    fn value_type() -> ValueType {
        let at_least_one = (Bound::Included(1.0), Bound::Unbounded);
        let count = <u32 as FromValue>::value_type().with_bounds(at_least_one);
        ValueType::Map { pattern: NAME_PATTERN, item: Box::new(count), size: at_least_one }
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, context: &C) -> Option<Regions> {
        let help = "write regions = { us = 400, eu = 200 }";
        let ValueKind::Table(entries) = &value.kind else {
            let reason = format!("expected a table of regions, found {}", value.kind.describe());
            return position.report_with_help(value, reason, help);
        };
        if entries.is_empty() {
            return position.report_with_help(value, "`regions` is empty", help);
        }

        let mut regions = Vec::new();
        let mut total = 0u32;
        for (name, entry) in entries {
            // This reports an invalid count, even if the name is invalid, too.
            let count = position.read(&entry.value, context);
            if !is_name(name) {
                let reason = format!("`{}` is not a valid region name", printable(name));
                let help = Some("use letters, digits, - and _".to_owned());
                position.diagnostics().add(&entry.key, reason, help);
            } else if let Some(count) = count {
                let first = total;
                total = total.saturating_add(count);
                regions.push((name.clone(), first..total));
            }
        }

        let has_invalid_region = regions.len() < entries.len();
        if has_invalid_region {
            return None;
        }
        if total > MAX_COUNT {
            let reason = format!("all regions together have more than {MAX_COUNT} nodes");
            return position.report_invalid(value, reason);
        }
        Some(Regions(regions))
    }
}

impl Serialize for Regions {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serialize_regions(&self.0, serializer)
    }
}

/// The name of a region, or a list of them.
#[derive(Serialize)]
pub(super) struct RegionNames(pub(super) Vec<String>);

impl<C> FromValue<C> for RegionNames {
    fn value_type() -> ValueType {
        let name = ValueType::Text { noun: "name", pattern: Some(NAME_PATTERN) };
        ValueType::AnyOf(vec![name.clone(), name.list(1)])
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, context: &C) -> Option<RegionNames> {
        match &value.kind {
            ValueKind::Text(name) => Some(RegionNames(vec![name.clone()])),
            ValueKind::List(names) if !names.is_empty() => {
                position.read(value, context).map(RegionNames)
            }
            _ => position.mismatch(value, <RegionNames as FromValue>::value_type()),
        }
    }
}

/// Whether this is a valid name for a region or a channel. Both appear in column names, regions
/// also in selectors.
pub(crate) fn is_name(name: &str) -> bool {
    (1..=64).contains(&name.len())
        && name.chars().all(|c| c.is_alphanumeric() || c == '-' || c == '_')
}

/// [`is_name`] as a regular expression for the JSON schema. To allow the letters of all scripts,
/// it lists what is forbidden: all of ASCII except for letters, digits, `-` and `_`.
pub(super) const NAME_PATTERN: &str = r"^[^\x00-,./:-@\[-^`{-\x7f]{1,64}$";

/// Writes regions as they appear in a file: each name with its number of members.
pub(super) fn serialize_regions<S: Serializer>(
    regions: &[(String, Range<u32>)],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_map(regions.iter().map(|(name, members)| (name, members.len())))
}
