//! Every typo and every misplaced key leads to the right name, and all advice can be followed.

use std::collections::BTreeSet;

use hbsim_base::config::{Document, without_item_numbers};
use hbsim_base::error::{Diagnostic, MisfitCause};
use hbsim_test_support::typos::{assert_nearly_all_corrected, typos_of};

use super::advice_on_foreign_word;
use super::foreign_words::FOREIGN_WORDS;
use crate::scenario::editing::keys::tests::{documents, errors_with, paths_in};
use crate::scenario::editing::keys::{ALL_KEYS, DeclaredKey};

const PLAIN: &str = "cluster.nodes = 9\ntopology.kind = 'centralized'\ndetector.kind = 'misses'";

fn parse(text: &str) -> Document {
    Document::parse("a.toml", text).expect("it is TOML")
}

/// The first line of help for a changed key; empty if it causes no error.
fn suggestion(document: &Document, path: &str, value: &str) -> String {
    let mut errors = errors_with(document, path, value).into_iter();
    errors.find_map(|error| error.suggestion.or(error.help)).unwrap_or_default()
}

fn suggests_key(line: &str, name: &str) -> bool {
    line == format!("did you mean `{name}`?") || line.contains(&format!("can have `{name} = "))
}

/// Each key of each kind once, in a valid scenario that has it.
fn written_keys() -> Vec<(Document, String)> {
    let mut seen = BTreeSet::new();
    let mut keys = Vec::new();
    for document in documents() {
        for path in paths_in(document.root(), "") {
            let (table, name) = path.rsplit_once('.').unwrap_or(("", &path));
            let kind = document.text_at(&format!("{table}.kind")).map(str::to_owned);
            let declared = without_item_numbers(&path);
            let is_key = name == "kind" || ALL_KEYS.iter().any(|key| key.path() == declared);
            if is_key && seen.insert((declared, kind)) {
                keys.push((document.clone(), path));
            }
        }
    }
    keys
}

#[test]
fn typos_of_keys_and_kinds_in_a_file_are_corrected() {
    let mut of_keys = Vec::new();
    let mut of_kinds = Vec::new();
    for (mut document, path) in written_keys() {
        let name = path.rsplit('.').next().expect("a name");
        if name == "kind" {
            let kind = document.text_at(&path).expect("a text");
            for typo in typos_of(kind) {
                let line = suggestion(&document, &path, &format!("'{typo}'"));
                of_kinds.push((line.starts_with(&format!("did you mean \"{kind}\"?")), line));
            }
        } else {
            document.remove(&path);
            for typo in typos_of(name) {
                let misspelt = format!("{}{typo}", path.trim_end_matches(name));
                let line = suggestion(&document, &misspelt, "1");
                of_keys.push((suggests_key(&line, name), format!("{misspelt}: {line}")));
            }
        }
    }
    assert_nearly_all_corrected("keys", &of_keys);
    assert_nearly_all_corrected("kinds", &of_kinds);
}

/// `--set stagger=1s` names a key without its table, so a typo of it lands at the top.
#[test]
fn typos_of_short_names_are_corrected() {
    let document = parse(PLAIN);
    let keys = ALL_KEYS.iter().filter(|key| !key.is_rare());
    let mut outcomes = Vec::new();
    for name in BTreeSet::from_iter(keys.map(|key| key.declaration.name)) {
        for typo in typos_of(name) {
            let line = suggestion(&document, &typo, "1");
            outcomes.push((suggests_key(&line, name), format!("{typo}: {line}")));
        }
    }
    assert_nearly_all_corrected("short names", &outcomes);
}

#[test]
fn a_key_in_the_wrong_table_names_the_right_one() {
    let document = parse(PLAIN);
    let tables = ["", "cluster", "topology", "detector", "verdict", "network"];
    for key in ALL_KEYS.iter().filter(|key| !key.is_rare()) {
        let name = key.declaration.name;
        let namesakes = Vec::from_iter(ALL_KEYS.iter().filter(|key| key.declaration.name == name));
        for wrong in tables {
            let kind = document.text_at(&format!("{wrong}.kind")).unwrap_or("top");
            let places = if wrong.is_empty() { vec!["top"] } else { vec![wrong, kind] };
            let is_right = namesakes.iter().any(|key| key.table == wrong);
            if is_right || advice_on_foreign_word(name, &places).is_some() {
                continue;
            }

            let path = format!("{wrong}.{name}");
            let errors = errors_with(&document, path.trim_start_matches('.'), "1");
            let [Diagnostic { suggestion: Some(help), misfit: Some(misfit), .. }] = &errors[..]
            else {
                panic!("{path}: {errors:?}")
            };
            assert_eq!(misfit.cause, MisfitCause::Unknown);
            let is_named = |key: &&DeclaredKey| {
                let place = if key.table.is_empty() { "the top of the file" } else { &key.heading };
                help.starts_with(&format!("{place} can have `{name} = "))
            };
            assert!(namesakes.iter().any(is_named), "{path}: {help}");
        }
    }
}

/// Whether a table of this kind, in one of the scenarios with all keys, accepts `key = value`. A
/// bare key only has to exist. An empty `kind` stands for any.
fn is_accepted(table: &str, kind: &str, line: &str) -> bool {
    let Some((name, value)) = line.split_once(" = ") else {
        let has_kind =
            |key: &DeclaredKey| kind.is_empty() || key.kind.is_none_or(|own| own == kind);
        let mut keys = ALL_KEYS.iter().filter(|key| key.table == table && has_kind(key));
        return keys.any(|key| key.declaration.name == line);
    };

    for document in documents() {
        // The tables in a list are named by their numbers.
        let places = (0..20).map(|number| format!("{table}.{number}")).chain([table.to_owned()]);
        for place in places.filter(|place| place.is_empty() || document.at(place).is_some()) {
            let written_kind = document.text_at(&format!("{place}.kind"));
            let is_list = document.at(&format!("{place}.0")).is_some();
            if is_list || !kind.is_empty() && written_kind != Some(kind) {
                continue;
            }
            let path = format!("{place}.{name}");
            if errors_with(&document, path.trim_start_matches('.'), value).is_empty() {
                return true;
            }
        }
    }
    false
}

/// Follows advice that was given in a table of this kind, and returns what is refused.
fn refused_parts<'a>(advice: &'a str, mut table: &'a str, mut kind: &'a str) -> Vec<&'a str> {
    let mut refused = Vec::new();
    for (position, part) in advice.split('`').enumerate() {
        let is_code = position % 2 == 1;
        if is_code {
            if let Some(named) = part.strip_prefix("kind = ") {
                kind = named.trim_matches('"');
            }
            if !is_accepted(table, kind, part) {
                refused.push(part);
            }
        } else if let Some((_, heading)) = part.rsplit_once('[') {
            table = heading.split(']').next().expect("a name");
            kind = "";
        }
    }
    refused
}

#[test]
fn all_advice_on_foreign_words_is_accepted_where_it_says() {
    for row in FOREIGN_WORDS {
        for place in row.places {
            let of_kind = ALL_KEYS.iter().find(|key| key.kind == Some(place));
            let (table, kind) = match (*place, of_kind) {
                ("top" | "command line", _) => ("", ""),
                (kind, Some(key)) => (key.table.as_str(), kind),
                (table, None) => (table.trim_end_matches(".kind"), ""),
            };
            let is_table = table.is_empty() || ALL_KEYS.iter().any(|key| key.table == table);
            assert!(is_table, "{place}");
            assert_eq!(refused_parts(row.advice, table, kind), [""; 0], "{place}: {}", row.advice);
        }
    }
}

#[test]
fn stale_advice_is_noticed() {
    for (advice, table, kind) in [
        ("write `for = \"30s\"`", "faults", "join"),
        ("write `kind = \"restart\"`", "faults", ""),
        ("in [network], write `loss = 7`", "", ""),
        ("in [detector], `kind = \"misses\"` has a `timeout`", "", ""),
    ] {
        assert_eq!(refused_parts(advice, table, kind).len(), 1, "{advice}");
    }
}
