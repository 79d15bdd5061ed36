//! What all file formats share: values and errors.

use hbsim_base::config::FileError;
use hbsim_base::units::{ParseSpanError, Span};

use super::Unit;

/// Begins an error with its line, counted from 1.
pub(super) fn in_line(error: FileError, file: &str, line: usize) -> FileError {
    let reason = format!("line {line} of {}: {}", file.escape_debug(), error.reason);
    FileError { reason, ..error }.at_line(line)
}

/// The first 40 characters, escaped and in backticks.
pub(super) fn quoted(text: &str) -> String {
    let quoted_text: String = text.chars().take(40).flat_map(char::escape_debug).collect();
    format!("`{quoted_text}`")
}

/// Parses a duration, or a number if `unit` is given. Errors call the text an `item`, which is
/// `line` or `cell`.
pub(super) fn parse_duration(
    text: &str,
    unit: Option<Unit>,
    item: &str,
) -> Result<Span, FileError> {
    let quoted_text = quoted(text);

    match (text.parse::<f64>(), unit) {
        (Ok(number), Some(unit)) => {
            let seconds = number * unit.seconds();
            if (0.0..=Span::LONGEST.seconds()).contains(&seconds) {
                return Ok(Span::from_seconds(seconds));
            }
            let help = "a duration is between 0 and ten years";
            Err(FileError::new(format!("{quoted_text} is not a valid duration"), help))
        }
        (Ok(_), None) => {
            let help = "add the unit of all values: unit = \"ms\" (or ns, us, s)";
            Err(FileError::new(format!("{quoted_text} is a number without a unit"), help))
        }
        (Err(_), None) => text.parse().map_err(|why| {
            let reason = match why {
                ParseSpanError::TooPrecise(_) | ParseSpanError::TooLong => why.to_string(),
                _ => format!("{quoted_text} is not a duration"),
            };
            let help = format!(
                "write one duration per {item}, such as 12.3ms; put # before headings and comments"
            );
            FileError::new(reason, help)
        }),
        (Err(_), Some(_)) => {
            let help = if text.parse::<Span>().is_ok() {
                format!("the {item}s contain units: leave out unit")
            } else {
                format!(
                    "write one number per {item}, such as 12.3; put # before headings and comments"
                )
            };
            Err(FileError::new(format!("{quoted_text} is not a number"), help))
        }
    }
}
