//! Durations that follow from other keys, such as `timeout = "3 * interval + 500ms"`.
//!
//! They are replaced by their results before the scenario is read. So a formula still holds after
//! an option or a sweep has changed the interval.

use std::borrow::Cow;

use hbsim_base::config::formula::{Formula, FormulaError, FormulaValue};
use hbsim_base::config::{Document, Value, ValueKind, ValueType};
use hbsim_base::error::{Diagnostics, Error, Misfit, MisfitCause, printable};

use crate::scenario::editing::keys::ALL_KEYS;
use crate::scenario::main_key;

/// Faults and the network have no formulas, because all protocols must get the same ones.
const TABLES_WITH_FORMULAS: [&str; 3] = ["topology", "detector", "verdict"];

/// A text without any of these is taken for a plain duration, whose errors say more.
const SIGNS_OF_A_FORMULA: [&str; 5] = ["*", "s+", " + ", "interval", "timeout"];

const EXAMPLE: &str = "write a formula such as \"3 * interval + 500ms\"";

/// The paths of the durations that are written as formulas.
pub fn keys_with_formulas(document: &Document) -> Vec<String> {
    let mut paths = Vec::new();
    for table in TABLES_WITH_FORMULAS {
        let Some(Value { kind: ValueKind::Table(entries), .. }) = document.at(table) else {
            continue;
        };
        for (name, entry) in entries {
            if name != "kind"
                && let ValueKind::Text(text) = &entry.value.kind
                && SIGNS_OF_A_FORMULA.iter().any(|sign| text.contains(sign))
                && is_duration(table, name)
            {
                paths.push(format!("{table}.{name}"));
            }
        }
    }
    paths
}

fn is_duration(table: &str, name: &str) -> bool {
    let mut keys = ALL_KEYS.iter().filter(|key| key.table == table && key.declaration.name == name);
    keys.any(|key| matches!(key.declaration.value_type, ValueType::Duration(_)))
}

/// Replaces each formula by its result.
pub(crate) fn resolve(mut document: Cow<'_, Document>) -> Result<Cow<'_, Document>, Error> {
    // A formula can use the result of another, so errors only count in a round without progress.
    // A round with progress replaces at least one formula, so the loop ends.
    loop {
        let unresolved = keys_with_formulas(&document);
        if unresolved.is_empty() {
            return Ok(document);
        }

        let diagnostics = Diagnostics::default();
        let mut has_progress = false;
        for path in unresolved {
            let value = document.at(&path).expect("it has a formula").clone();
            let duration = match evaluate(&value, &document) {
                Ok(duration) => duration,
                Err(FormulaError { span, reason, help }) => {
                    let help = help.or(Some(EXAMPLE.into()));
                    diagnostics.add(&value.location_of(&span), reason, help);
                    continue;
                }
            };

            match duration.into_toml() {
                Ok(as_toml) => {
                    let result = Value { kind: as_toml, origin: value.origin.clone() };
                    let inserted =
                        document.to_mut().insert(&steps_of(&path), result, &value.origin);
                    has_progress |= inserted.is_ok();
                }
                // The duration cannot be written, for example because it is negative. That counts
                // as a conflict between keys, which only rules out one row of a sweep, and not all.
                Err(reason) => {
                    let misfit = Misfit { path, cause: MisfitCause::Conflict };
                    diagnostics.add_misfit(&value.origin, reason, EXAMPLE, misfit);
                }
            }
        }
        if !has_progress {
            return Err(document.error(diagnostics));
        }
    }
}

/// The result of a formula, which is a duration.
fn evaluate(value: &Value, document: &Document) -> Result<FormulaValue, FormulaError> {
    let ValueKind::Text(text) = &value.kind else { unreachable!("a formula is a text") };
    // The parser's help is about conditions, and would mislead here.
    let mut formula =
        Formula::parse(value, text).map_err(|error| FormulaError { help: None, ..error })?;

    // Expand short names such as `interval`, and make sure that each key has a value by now.
    for path in &mut formula.paths {
        let name = path.steps.join(".");
        let key = main_key(&name).unwrap_or(&name);
        path.steps = steps_of(key);

        let error = |reason: String, help: &str| FormulaError {
            span: path.span.clone(),
            reason,
            help: Some(help.to_owned()),
        };
        if document.at(key).is_none() {
            return Err(error(
                format!("the scenario has no value at the path `{}`", printable(key)),
                "set that key, and write its whole path, such as topology.fanout; interval, timeout \
                 and nodes need no path",
            ));
        }
        if keys_with_formulas(document).iter().any(|unresolved| unresolved == key) {
            return Err(error(
                format!("`{name}` is a formula without a result"),
                "formulas cannot depend on each other in a circle: write a duration for one",
            ));
        }
    }

    match formula.evaluate(document.root())? {
        Some(duration @ FormulaValue::Duration(_)) => Ok(duration),
        _ => Err(FormulaError {
            span: 0..text.len(),
            reason: "the result of this formula is not a duration".to_owned(),
            help: None,
        }),
    }
}

fn steps_of(path: &str) -> Vec<String> {
    path.split('.').map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use hbsim_base::units::Span;

    use super::*;
    use crate::scenario::Scenario;

    fn resolved(changes: &[&str]) -> Result<String, Error> {
        let text = "cluster.nodes = 10\ntopology = { kind = 'centralized', interval = '2s' }\n\
            detector = { kind = 'timeout', timeout = '3*interval+500ms' }";
        let mut document = Document::parse("a.toml", text)?;
        for change in changes {
            document.set(change)?;
        }
        Scenario::read(&document)?.to_resolved_toml()
    }

    #[test]
    fn a_formula_is_replaced_by_its_result() {
        for (changes, line) in [
            (&[][..], r#"timeout = "6.5s""#),
            (&["topology.interval=1s"], r#"timeout = "3.5s""#),
            (&["detector.timeout=9s", "topology.interval=timeout/3"], r#"interval = "3s""#),
            (&["detector.timeout=max(3s, nodes * 1s)"], r#"timeout = "10s""#),
            (&["verdict.probation=2*timeout"], r#"probation = "13s""#),
            (&["verdict.probation=interval"], r#"probation = "2s""#),
            (&["detector.timeout=round_up(1.1*3s, 100ms)"], r#"timeout = "3.3s""#),
            (&["detector.timeout=round_down(4.1*1s, 100ms)"], r#"timeout = "4.1s""#),
            (&["detector.timeout=4.1*1s"], r#"timeout = "4.1s""#),
            (&["name=3*interval"], r#"name = "3*interval""#),
        ] {
            let text = resolved(changes).expect("it is valid");
            assert!(text.contains(line), "{changes:?}: {text}");
        }
    }

    #[test]
    fn the_parts_of_a_timeout_are_never_longer_than_the_whole() {
        for seconds in [1, 4, 5, 20, 100, 3_601, 86_401] {
            for parts in 2..=12 {
                let timeout = Span::from_secs(seconds);
                let text = resolved(&[
                    &format!("detector.timeout={timeout}"),
                    &format!("topology.interval=timeout/{parts}"),
                ]);
                let interval = Span::from_nanos(timeout.nanos() / parts);
                let line = format!("interval = \"{interval}\"");
                assert!(text.expect("it is valid").contains(&line), "{timeout} / {parts}");
            }
        }
    }

    #[test]
    fn a_formula_without_a_result_is_an_error() {
        for (change, words) in [
            ("detector.timeout=3*intervl", "no value at the path `intervl`"),
            ("detector.timeout=3*kind", "write its whole path"),
            ("detector.timeout=3*interval+500", "write durations with a unit"),
            ("detector.timeout=3 intervals", "write a formula such as"),
            ("detector.timeout=3*4", "is not a duration"),
            ("detector.timeout=interval-5s", "below zero"),
            ("detector.timeout=round_up(interval, 0s)", "a multiple of zero"),
            ("detector.timeout=2*timeout", "in a circle"),
            ("topology.interval=timeout/3", "in a circle"),
        ] {
            let error = resolved(&[change]).expect_err(change).to_string();
            assert!(error.contains(words), "{change}: {error}");
        }
    }
}
