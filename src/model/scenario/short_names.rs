//! Short names for keys: `interval` stands for `topology.interval`.

use super::Scenario;
use crate::base::config::{Document, Table, TableDeclaration, Value, ValueKind};
use crate::model::detectors::{DetectorConfig, HeartbeatTiming};

/// Every scenario has the keys of these tables, even if it does not write them. Those of other tables need their table.
const USUAL_TABLES: [&str; 4] = ["cluster", "topology", "verdict", "network"];

/// The path for which a key of the command line or of a sweep stands. Any other than a short name stays as it is. The error
/// says why a short name is ambiguous, or does not fit this scenario.
pub(crate) fn full_path(document: &Document, key: &str) -> Result<String, String> {
    let (scenario, root) = (Scenario::declaration(), document.root());
    let tables = scenario.all_keys();
    if key.contains('.') || tables.iter().any(|table| table.name == key) || is_parameter(root, key) {
        return Ok(key.to_owned());
    }
    let paths: Vec<String> = tables
        .iter()
        .filter(|table| match root.get(&[table.name.to_owned()]) {
            Some(written @ Value { kind: ValueKind::Table(_), .. }) => {
                table.value_type.table().is_some_and(|keys| has_key(&keys, text_at(written, "kind"), key))
            }
            _ => {
                USUAL_TABLES.contains(&table.name)
                    && table.value_type.table().is_some_and(|keys| has_key(&keys, None, key))
            }
        })
        .map(|table| format!("{}.{key}", table.name))
        .collect();
    let is_detector_key = || has_key(&<DetectorConfig as Table<HeartbeatTiming>>::declaration(), None, key);
    match &paths[..] {
        [] if is_detector_key() => {
            Err(format!("this scenario has no detector with `{key}`; hbsim show lists its keys"))
        }
        [] => Ok(key.to_owned()),
        [path] => Ok(path.clone()),
        _ => Err(format!("`{key}` is ambiguous: write {}", paths.join(" or "))),
    }
}

/// Without a `kind`, the keys of all kinds count.
fn has_key(table: &TableDeclaration, kind: Option<&str>, key: &str) -> bool {
    let kinds = table.all_kinds().iter().filter(|(name, _)| kind.is_none_or(|kind| kind == *name));
    let mut keys = table.all_keys().into_iter().chain(kinds.flat_map(|(_, keys)| keys.all_keys()));
    keys.any(|declared| declared.name == key) || key == "kind" && !table.all_kinds().is_empty()
}

/// Whether a real system has a setting of this name.
fn is_parameter(root: &Value, key: &str) -> bool {
    let parameters = root.get(&["parameters".to_owned()]).map(|list| &list.kind);
    matches!(parameters, Some(ValueKind::List(all)) if all.iter().any(|one| text_at(one, "name") == Some(key)))
}

fn text_at<'a>(table: &'a Value, key: &str) -> Option<&'a str> {
    match &table.get(&[key.to_owned()])?.kind {
        ValueKind::Text(text) => Some(text),
        _ => None,
    }
}
