//! Writes the data of charts as JSON that is safe inside an HTML file: no text can end the
//! surrounding element.

use std::io::{self, Write};

use serde::Serialize;
use serde_json::Serializer;
use serde_json::ser::Formatter;

use super::chart::Drawing;
use crate::base::units::numbers;

/// Formats a drawing as JSON.
pub(super) fn drawing_json(drawing: &Drawing) -> String {
    let mut bytes = Vec::new();
    let written = drawing.serialize(&mut Serializer::with_formatter(&mut bytes, HtmlSafeFormatter));
    // Writing to a vector never fails, and all keys are strings.
    debug_assert!(written.is_ok(), "{written:?}");
    String::from_utf8(bytes).unwrap_or_default()
}

/// Writes numbers as in result files, and escapes all characters that have a meaning in HTML or in
/// old scripts.
struct HtmlSafeFormatter;

impl Formatter for HtmlSafeFormatter {
    fn write_f64<W: ?Sized + Write>(&mut self, to: &mut W, value: f64) -> io::Result<()> {
        to.write_all(numbers::precise_number(value).as_bytes())
    }

    fn write_string_fragment<W: ?Sized + Write>(
        &mut self,
        to: &mut W,
        fragment: &str,
    ) -> io::Result<()> {
        let mut rest = fragment;
        while let Some(position) = rest.find(needs_escape) {
            let (before, from) = rest.split_at(position);
            to.write_all(before.as_bytes())?;
            let mut after = from.chars();
            if let Some(c) = after.next() {
                write!(to, "\\u{:04x}", c as u32)?;
            }
            rest = after.as_str();
        }
        to.write_all(rest.as_bytes())
    }
}

fn needs_escape(c: char) -> bool {
    matches!(c, '<' | '>' | '&' | '\'' | '\u{7f}'..='\u{9f}' | '\u{2028}' | '\u{2029}')
}
