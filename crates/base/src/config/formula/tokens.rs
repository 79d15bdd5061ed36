//! Splits a formula into tokens.
//!
//! For example, `detector.timeout >= 1m 30s` has three tokens: a path, an operator and a value.

use std::ops::Range;

use super::value::FormulaValue;
use super::{FUNCTIONS, FormulaError};
use crate::error::printable;
use crate::units::Span;

/// A token of a formula.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Token {
    Value(FormulaValue),
    Path(String),
    /// A symbol, a function, or one of `and`, `or`, `not`.
    Operator(&'static str),
}

/// All symbols. Longer ones come first, so that `<=` is not read as `<`.
const SYMBOLS: [&str; 13] = ["<=", ">=", "==", "!=", "<", ">", "+", "-", "*", "/", "(", ")", ","];

/// Operators of other languages, and the right ones.
const FOREIGN_OPERATORS: [(&str, &str); 8] = [
    ("&&", "and"),
    ("||", "or"),
    ("=", "=="),
    ("!", "not"),
    ("≤", "<="),
    ("≥", ">="),
    ("≠", "!="),
    ("×", "*"),
];

/// The maximum number of tokens.
const MAX_TOKENS: usize = 1000;

/// The tokens of `text` with their positions.
pub(super) fn tokenize(text: &str) -> Result<Vec<(Token, Range<usize>)>, FormulaError> {
    let mut tokens = Vec::new();
    let mut at = 0;
    while let Some(spaces) = text[at..].find(|c: char| !c.is_whitespace()) {
        let start = at + spaces;
        if tokens.len() == MAX_TOKENS {
            return Err(FormulaError::new(start..text.len(), "the condition is too long"));
        }
        let (token, length) = next_token(&text[start..]).map_err(|error| {
            let span = start + error.span.start..start + error.span.end;
            FormulaError { span, ..error }
        })?;
        at = start + length;
        tokens.push((token, start..at));
    }
    Ok(tokens)
}

/// The first token of `rest` and its length in bytes. The span of an error is within `rest`.
fn next_token(rest: &str) -> Result<(Token, usize), FormulaError> {
    let first = rest.chars().next().unwrap_or_default();
    match first {
        '0'..='9' => number_or_duration(rest),
        '\'' | '"' => match rest[1..].split_once(first) {
            Some((text, after)) => {
                Ok((Token::Value(FormulaValue::from_text(text)), rest.len() - after.len()))
            }
            None => Err(FormulaError::new(0..rest.len(), "this text has no closing quote")
                .with_help("add the closing quote")),
        },
        _ if first.is_alphabetic() || first == '_' => {
            let length = path_length(rest);
            Ok((keyword_or_path(&rest[..length]), length))
        }
        _ => symbol(rest, first),
    }
}

fn keyword_or_path(word: &str) -> Token {
    if let Ok(truth) = word.parse::<bool>() {
        return Token::Value(FormulaValue::Bool(truth));
    }
    match ["and", "or", "not"].into_iter().chain(FUNCTIONS).find(|name| *name == word) {
        Some(operator) => Token::Operator(operator),
        None => Token::Path(word.to_owned()),
    }
}

/// Parses one of the `SYMBOLS`. `first` is the first character of `rest`.
fn symbol(rest: &str, first: char) -> Result<(Token, usize), FormulaError> {
    for operator in SYMBOLS {
        if rest.starts_with(operator) {
            return Ok((Token::Operator(operator), operator.len()));
        }
    }

    let invalid = |text: &str| {
        FormulaError::new(0..text.len(), format!("`{}` is not a valid operator", printable(text)))
    };
    for (foreign, operator) in FOREIGN_OPERATORS {
        if rest.starts_with(foreign) {
            return Err(invalid(foreign).with_help(format!("write {operator}")));
        }
    }
    Err(invalid(&rest[..first.len_utf8()]))
}

/// The length of a path: names and numbers with dots between them. A dash belongs to a name if a
/// letter follows, as in the names of regions. Otherwise it is a minus.
fn path_length(rest: &str) -> usize {
    let mut chars = rest.char_indices().peekable();
    while let Some((at, c)) = chars.next() {
        let next = chars.peek().map(|(_, c)| *c);
        let is_part_of_path = match c {
            '-' => next.is_some_and(char::is_alphabetic),
            '.' => next.is_some_and(|next| next.is_alphanumeric() || next == '_'),
            c => c.is_alphanumeric() || c == '_',
        };
        if !is_part_of_path {
            return at;
        }
    }
    rest.len()
}

/// Parses a number such as `0.5`, `5%` or `6/m`, or a duration such as `5s` or `1m 30s`.
fn number_or_duration(rest: &str) -> Result<(Token, usize), FormulaError> {
    let number_end = number_length(rest);
    let unit = rest[number_end..].trim_prefix(['%', '/']);
    let with_unit = rest.len() - unit.len() + path_length(unit);
    // `6/min(a, b)` is a division, and no rate.
    let is_call = rest[with_unit..].trim_start().starts_with('(');
    if !is_call
        && let number @ FormulaValue::Number(_) = FormulaValue::from_text(&rest[..with_unit])
    {
        return Ok((Token::Value(number), with_unit));
    }

    let exponent_bytes = exponent_length(&rest[number_end..]);
    let has_unit = exponent_bytes == 0 && rest[number_end..].starts_with(char::is_alphabetic);
    if has_unit {
        let length = duration_length(rest);
        let duration = rest[..length]
            .parse::<Span>()
            .map_err(|error| FormulaError::new(0..length, error.to_string()))?;
        return Ok((Token::Value(FormulaValue::Duration(duration.nanos() as f64)), length));
    }

    let length = number_end + exponent_bytes;
    match rest[..length].parse::<f64>() {
        Ok(number) if number.is_finite() => {
            Ok((Token::Value(FormulaValue::Number(number)), length))
        }
        _ => Err(FormulaError::new(
            0..length,
            format!("`{}` is not a number", printable(&rest[..length])),
        )),
    }
}

/// The length of the digits and points at the start of a text.
fn number_length(text: &str) -> usize {
    text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len())
}

/// The length of an exponent such as `e-3` at the start of a text, or 0 without one.
fn exponent_length(text: &str) -> usize {
    let Some(signed) = text.strip_prefix(['e', 'E']) else { return 0 };
    let power = signed.trim_prefix(['-', '+']);
    let rest = power.trim_start_matches(|c: char| c.is_ascii_digit());
    let has_digits = rest != power;
    if has_digits { text.len() - rest.len() } else { 0 }
}

/// The length of a duration: numbers with units, with or without spaces between them.
fn duration_length(text: &str) -> usize {
    let mut rest = text;
    loop {
        let part = rest.trim_start();
        let (number, unit) = part.split_at(number_length(part));
        if number.is_empty() || !unit.starts_with(char::is_alphabetic) {
            return text.len() - rest.len();
        }
        rest = unit.trim_start_matches(char::is_alphabetic);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn min_after_a_slash_is_a_minute_unless_it_has_arguments() {
        for (text, number) in [("6/min", 0.1), ("6/min(2, 3)", 6.0)] {
            let (first, _) = next_token(text).expect(text);
            assert_eq!(first, Token::Value(FormulaValue::Number(number)));
        }
    }
}
