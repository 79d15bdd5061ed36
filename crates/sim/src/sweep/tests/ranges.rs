//! Tests of ranges.

use hbsim_base::config::ValueKind;

use super::RandomText;
use crate::sweep::ranges::RangeError;
use crate::sweep::{Sweep, ranges};

/// The values of a range in a sweep.
fn values(text: &str) -> Result<Vec<ValueKind>, RangeError> {
    ranges::range_values(text)
}

/// The values as TOML, separated by spaces.
fn listed(range: &str) -> String {
    let kinds = values(range).unwrap_or_else(|error| panic!("{range}: {error:?}"));
    let texts: Vec<String> = kinds.iter().map(ValueKind::to_string).collect();
    texts.join(" ").replace('"', "")
}

#[test]
fn ranges_are_expanded_to_values() {
    for (range, values) in [
        ("1..5", "1 2 3 4 5"),
        (" 1 .. 5 step 2 ", "1 3 5"),
        ("-3..3 step 3", "-3 0 3"),
        ("1s..4s step 1s", "1s 2s 3s 4s"),
        ("1s..1.5s step 250ms", "1s 1.25s 1.5s"),
        ("0s..2m step 45s", "0s 45s 1m 30s"),
        // The end is included only if a step reaches it.
        ("1s..10s step 4s", "1s 5s 9s"),
        ("0..1 step 2", "0"),
        // Decimal steps are exact.
        ("0.1..0.5 step 0.1", "0.1 0.2 0.3 0.4 0.5"),
        ("0.01..0.1 step 0.03", "0.01 0.04 0.07 0.1"),
        ("0..1 step 0.25", "0.0 0.25 0.5 0.75 1.0"),
        ("-0.1..0.1 step 1e-1", "-0.1 0.0 0.1"),
        ("1e-6..3e-6 step 1e-6", "1e-6 2e-6 3e-6"),
        ("1.0..3 step 1", "1.0 2.0 3.0"),
        // Logarithmic values are rounded, except for the ends.
        ("1s..100s log 3", "1s 10s 1m 40s"),
        ("100ms..10s log 5", "100ms 316ms 1s 3.16s 10s"),
        ("100ms..10s log 9", "100ms 178ms 316ms 562ms 1s 1.78s 3.16s 5.62s 10s"),
        ("0.001..1 log 4", "0.001 0.01 0.1 1.0"),
        ("1..100.0 log 3", "1.0 10.0 100.0"),
        ("1e-9..1e-7 log 2", "1e-9 1e-7"),
        ("1.2345s..9.8765s log 3", "1.2345s 3.49s 9.8765s"),
        // Whole numbers stay whole, without duplicates.
        ("1..16 log 5", "1 2 4 8 16"),
        ("1..10 log 9", "1 2 3 4 6 7 10"),
        ("1..10000 log 6", "1 6 40 251 1580 10000"),
        ("3ns..9ns log 12", "3ns 4ns 5ns 6ns 7ns 8ns 9ns"),
        // More digits are used if three would give duplicates.
        ("1s..1.01s log 4", "1s 1.003s 1.007s 1.01s"),
        ("0.9999..1 log 3", "0.9999 0.99995 1.0"),
    ] {
        assert_eq!(listed(range), values, "{range}");
    }
}

#[test]
fn invalid_ranges_are_rejected_with_help() {
    for (range, words, help) in [
        ("", "`` is not a range", ""),
        ("10s", "`10s` is not a range", "write [\"10s\"]"),
        ("n0..n9", "`n0` is neither a number nor a duration", "write it as a list: [\"n0..n9\"]"),
        ("1s..", "the range is incomplete", "1s..10s step 1s"),
        ("..5", "the range is incomplete", ""),
        ("1s..10s", "the range has no step", "\"1s..10s step …\""),
        ("0.1..0.5", "the range has no step", "log 5"),
        ("1s..10 step 1s", "mixes a duration and a number", "write both ends with a unit"),
        ("1..10s", "mixes a duration and a number", ""),
        ("5..1", "1 is not above 5", "smaller value first"),
        ("10s..1s step 1s", "1s is not above 10s", ""),
        ("1s..1000ms step 1s", "1s is not above 1s", ""),
        ("1..5 step 0", "must be above zero, found 0", "larger step"),
        ("1..5 step -1", "must be above zero, found -1", ""),
        ("1s..5s step 0s", "must be above zero, found 0s", ""),
        ("1s..5s step 1", "the step must be a duration", "step 1s"),
        ("1..5 step 1s", "the step must be a number", "without a unit"),
        ("1..5 step", "incomplete", ""),
        ("1s..5s step 1 parsec", "`parsec` is not a unit of time", ""),
        ("1s..5S step 1s", "`S` is not a unit of time", ""),
        ("1s..10s log", "expected a number of values", "log 5"),
        ("1s..10s log 1", "expected a number of values from 2 to 100000 after log, found `1`", ""),
        ("1s..10s log 2.5", "expected a number of values", ""),
        ("1s..10s log 100001", "expected a number of values", ""),
        ("0s..10s log 3", "must start above zero, found 0s", "start above zero"),
        ("-1..10 log 3", "must start above zero, found -1", ""),
        ("0..100000", "100001 values are more than the limit of 100000", "larger step"),
        ("0s..3650d step 1ns", "values are more than the limit of 100000", ""),
        ("1..1000000000000000000000", "neither a number nor a duration", ""),
        ("1..1e300", "neither a number nor a duration", ""),
        ("1..inf", "`inf` is neither", ""),
        ("1..nan", "`nan` is neither", ""),
        ("1..5..9", "`5..9`", ""),
        ("\u{1b}..9", "`\u{fffd}` is neither", ""),
    ] {
        let RangeError { reason, help: message } = values(range).expect_err(range);
        assert!(reason.contains(words) && message.contains(help), "{range}: {reason} = {message}");
    }
}

#[test]
fn random_ranges_ascend_from_start_to_end() {
    let mut random = RandomText(7);
    for _ in 0..60 {
        let low = 1 + random.below(100_000);
        let more = 1 + random.below(100_000_000);
        let count = 2 + random.below(300);
        for unit in ["", "ms", ".0"] {
            let range = format!("{low}{unit}..{}{unit} log {count}", low + more);
            let kinds = values(&range).expect(&range);
            assert!((2..=count).contains(&kinds.len()), "{range}");
            assert!(unit.is_empty() || kinds.len() == count, "{range}: all {count} values");

            let first = kinds[0].to_string().replace('"', "");
            let last = kinds[kinds.len() - 1].to_string().replace('"', "");
            assert!(listed(&range).starts_with(&first));
            let only_ends = format!("{low}{unit}..{}{unit} log 2", low + more);
            assert_eq!(listed(&only_ends), format!("{first} {last}"));
        }

        let range = format!("{low}..{} step {}", low + more, 1 + more / count);
        let kinds = values(&range).expect(&range);
        let numbers = kinds.iter().map(|kind| match kind {
            ValueKind::Integer(Some(number)) => number,
            other => panic!("{range}: {other:?}"),
        });
        assert!(
            numbers.clone().zip(numbers.skip(1)).all(|(a, b)| b - a == (1 + more / count) as i64)
        );
    }
}

#[test]
fn ranges_with_the_maximum_length_are_accepted() {
    assert_eq!(values("1..100000").map(|kinds| kinds.len()), Ok(Sweep::MAX_VALUES));
    assert_eq!(values("1ms..1h log 100000").map(|kinds| kinds.len()), Ok(Sweep::MAX_VALUES));
}

#[test]
fn random_texts_do_not_cause_panics() {
    let pieces = [
        "1",
        "2",
        "9",
        "30",
        ".",
        "s",
        "ms",
        "0",
        "-",
        "+",
        "..",
        "e",
        "E",
        "d",
        " ",
        "step",
        " step ",
        " log ",
        "log",
        "ä",
        "\u{202e}",
        "999999999999999999",
        "1e18",
        "1e-18",
        "0.000000000000000001",
        "3650d",
        "inf",
        "\0",
    ];
    let mut random = RandomText(3);
    let mut read = 0;
    for case in 0..20_000 {
        let text = match case % 2 {
            0 => random.text(&pieces, 10),
            _ => {
                let mut part = || random.text(&pieces[..10], 4);
                let first = part();
                let last = part();
                let step = part();
                format!("{first}..{last}{}{step}", ["", " step ", " log "][case / 2 % 3])
            }
        };
        match values(&text) {
            Ok(kinds) => {
                read += 1;
                assert!((1..=Sweep::MAX_VALUES).contains(&kinds.len()), "{text}");
                assert!(
                    kinds.iter().all(|kind| !matches!(kind, ValueKind::Integer(None))),
                    "{text}"
                );
            }
            Err(RangeError { reason, help }) => {
                assert!(!reason.is_empty() && !help.is_empty(), "{text}")
            }
        }
    }
    assert!(read > 50, "only {read} valid ranges");
}
