//! Changes each valid scenario in one place: removes a key, adds an unknown one, or replaces a value by one of another
//! type. The schema and hbsim must both accept or both reject the result.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use hbsim::internals::{Document, Scenario};
use toml::{Table, Value};

use super::{files_in, not_in_schema, schema, table_of};
use crate::program::project;

/// A description of the change, without the positions in lists, and the changed value.
type Change = (String, Value);

/// Whether hbsim accepts a scenario.
fn is_accepted(folder: &Path, document: &Value) -> bool {
    let text = toml::to_string(document).expect("the scenario can be written");
    Document::parse("changed.toml", &text).is_ok_and(|document| Scenario::read(&document, folder).is_ok())
}

/// Adds all changes of a value. Each gives a complete new value.
fn changes(value: &Value, path: &str, all: &mut Vec<Change>) {
    match value {
        Value::Table(table) => {
            for key in table.keys() {
                let mut without = table.clone();
                without.remove(key);
                all.push((format!("without {path}{key}"), Value::Table(without)));
            }
            let mut with_more = table.clone();
            with_more.insert("unknown_key".to_owned(), Value::Integer(1));
            all.push((format!("with another key in {path}"), Value::Table(with_more)));
            for (key, inner) in table {
                let mut deeper = Vec::new();
                changes(inner, &format!("{path}{key}."), &mut deeper);
                replace(inner, &format!("{path}{key}"), &mut deeper);
                all.extend(deeper.into_iter().map(|(change, new)| {
                    let mut changed = table.clone();
                    changed.insert(key.clone(), new);
                    (change, Value::Table(changed))
                }));
            }
        }
        Value::Array(items) => {
            for (number, item) in items.iter().enumerate() {
                let mut deeper = Vec::new();
                changes(item, path, &mut deeper);
                replace(item, &format!("{path}item"), &mut deeper);
                all.extend(deeper.into_iter().map(|(change, new)| {
                    let mut changed = items.clone();
                    changed[number] = new;
                    (change, Value::Array(changed))
                }));
            }
        }
        _ => {}
    }
}

/// Adds values of all other types.
fn replace(value: &Value, path: &str, all: &mut Vec<Change>) {
    let others: [Value; 6] = [
        Value::Boolean(true),
        Value::Integer(-7),
        Value::Float(-0.5),
        Value::String("#".to_owned()),
        Value::Array(Vec::new()),
        Value::Table(Table::new()),
    ];
    for other in others {
        let both_numbers = matches!(
            (&other, value),
            (Value::Integer(_) | Value::Float(_), Value::Integer(_) | Value::Float(_))
        );
        if !other.same_type(value) && !both_numbers {
            all.push((format!("{} for {path}", other.type_str()), other));
        }
    }
}

#[test]
#[ignore = "long: run by .ci/nightly"]
fn the_schema_and_hbsim_agree_about_changed_scenarios() {
    let folders = ["scenarios", "tests/data/all-keys"];
    let files = folders.iter().flat_map(|folder| files_in(&project().join(folder)));
    // Real systems use no other keys than those in tests/data/all-keys.
    let is_tested = |path: &PathBuf| !path.iter().any(|folder| folder == "conditions" || folder == "systems");
    let (mut count, mut rejected_by_hbsim, mut rejected_by_schema) = (0, BTreeSet::new(), BTreeSet::new());
    for path in files.filter(is_tested) {
        let table = table_of(&path);
        if table.contains_key("sweep") {
            continue;
        }
        let folder = path.parent().expect("a file is in a folder");
        let mut all = Vec::new();
        changes(&Value::Table(table), "", &mut all);
        count += all.len();
        for (change, document) in all {
            match (schema().allows(&document), is_accepted(folder, &document)) {
                (true, false) => _ = rejected_by_hbsim.insert(change),
                (false, true) => _ = rejected_by_schema.insert(change),
                _ => {}
            }
        }
    }
    assert!(count > 5_000, "there are {count} changes");
    assert!(rejected_by_schema.is_empty(), "only the schema rejects {rejected_by_schema:#?}");
    not_in_schema::assert_listed(not_in_schema::CHANGES, rejected_by_hbsim);
}
