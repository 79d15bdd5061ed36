//! Short names for keys: `interval` stands for `topology.interval`. The settings of a real system
//! have several spellings, too: `session_timeout_ms` stands for `session.timeout.ms`.

use super::cluster_size::{NODES_KEY, set_cluster_size};
use super::{Scenario, own_protocol};
use crate::base::config::{Document, TableDeclaration, Value, ValueKind};
use crate::base::error::SourceLocation;

/// Every scenario has the keys of these tables, even if it does not write them. Those of other
/// tables need their table.
const USUAL_TABLES: [&str; 4] = ["cluster", "topology", "verdict", "network"];

/// A word in the place of one of these tables is its kind.
const WITH_KINDS: [&str; 2] = ["topology", "detector"];
/// The keys whose short names also work for a real system.
const SAME_IN_ALL_SYSTEMS: [&str; 5] =
    ["cluster.nodes", "topology.interval", "detector.timeout", "network.loss", "network.latency"];

/// The path that `topology=gossip` stands for. Any other stays as it is.
pub(crate) fn with_kind(mut steps: Vec<String>, value: &Value) -> Vec<String> {
    if WITH_KINDS.contains(&&*steps.join(".")) && matches!(value.kind, ValueKind::Text(_)) {
        steps.push("kind".to_owned());
    }
    steps
}

/// Sets a value for an option or a sweep, which is at `origin`.
pub(crate) fn set_key(
    document: &mut Document,
    steps: &[String],
    value: Value,
    origin: &SourceLocation,
) -> Result<(), String> {
    match &*steps.join(".") {
        NODES_KEY => return set_cluster_size(document, value, origin),
        // The two keys are alternatives, and an option cannot remove one.
        "cluster.regions" if !document.is_given(NODES_KEY) => drop(document.remove(NODES_KEY)),
        _ => (),
    }
    document.insert(&with_kind(steps.to_vec(), &value), value, origin)
}

/// The path for which a key of the command line or of a sweep stands. Any other than a short name
/// stays as it is. The error says why a short name is ambiguous.
pub(crate) fn full_path(document: &Document, key: &str) -> Result<String, String> {
    let (scenario, root) = (Scenario::declaration(), document.root());
    let tables = scenario.all_keys();
    let settings = settings_of_system(root);
    let is_path = tables.iter().any(|table| key.split('.').next() == Some(table.name));
    if is_path || settings.iter().any(|setting| setting.name == key) {
        return Ok(key.to_owned());
    }
    if own_protocol(document).is_some_and(|protocol| protocol.keys.contains(&key)) {
        return Ok(format!("topology.{key}"));
    }
    let mut paths: Vec<String> = tables
        .iter()
        .filter(|table| match root.get(&[table.name.to_owned()]) {
            Some(written @ Value { kind: ValueKind::Table(_), .. }) => table
                .value_type
                .table()
                .is_some_and(|keys| has_key(&keys, text_at(written, "kind"), key)),
            _ => {
                USUAL_TABLES.contains(&table.name)
                    && table.value_type.table().is_some_and(|keys| has_key(&keys, None, key))
            }
        })
        .map(|table| format!("{}.{key}", table.name))
        .collect();
    // A real system can mean something else by the name of an inner key, as HAProxy by `retries`.
    paths.retain(|path| settings.is_empty() || SAME_IN_ALL_SYSTEMS.contains(&path.as_str()));
    let mut paths = if paths.is_empty() { other_spellings(&settings, key) } else { paths };
    // It may be meant for a kind that another option sets. For a real system, a later error lists
    // its own settings.
    if paths.is_empty() && (settings.is_empty() || document.at("detector").is_none()) {
        for table in tables.iter().filter(|table| WITH_KINDS.contains(&table.name)) {
            if table.value_type.table().is_some_and(|keys| has_key(&keys, None, key)) {
                paths.push(format!("{}.{key}", table.name));
            }
        }
    }
    if paths.is_empty() && document.added_kinds.iter().any(|kind| kind.keys.contains(&key)) {
        paths.push(format!("topology.{key}"));
    }
    match &paths[..] {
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

/// A setting of a real system.
struct SystemSetting<'a> {
    name: &'a str,
    /// Its line in a configuration, and where that belongs.
    context: String,
}

fn settings_of_system(root: &Value) -> Vec<SystemSetting<'_>> {
    let context_of =
        |one: &Value| ["place", "line"].map(|key| text_at(one, key).unwrap_or_default()).concat();
    let parameters = items_at(root, "parameters").filter_map(|one| {
        Some(SystemSetting { name: text_at(one, "name")?, context: context_of(one) })
    });
    // These have no line, but stand beside the parameters.
    let others =
        items_at(root, "not_simulated").flat_map(|one| items_at(one, "names")).filter_map(|name| {
            let ValueKind::Text(name) = &name.kind else { return None };
            Some(SystemSetting {
                name,
                context: items_at(root, "parameters").map(context_of).collect(),
            })
        });
    parameters.chain(others).collect()
}

/// The settings that a key can mean. Clients differ in case and separators, and configurations in
/// what they write before a name: `livenessProbe.periodSeconds`, `RenewDeadline`.
fn other_spellings(settings: &[SystemSetting<'_>], key: &str) -> Vec<String> {
    let letters = |text: &str| text.replace(|c: char| !c.is_alphanumeric(), "").to_lowercase();
    let key = letters(key);
    let is_whole = |setting: &&SystemSetting<'_>| {
        key.strip_suffix(&letters(setting.name))
            .is_some_and(|before| letters(&setting.context).contains(before))
    };
    let is_end = |setting: &&SystemSetting<'_>| {
        let mut separators = setting.name.match_indices(['.', '-']);
        // A single word says too little.
        separators.any(|(at, _)| {
            letters(&setting.name[at..]) == key && setting.name[at + 1..].contains(['.', '-', '_'])
        })
    };
    let whole = settings.iter().filter(is_whole).max_by_key(|setting| setting.name.len());
    let found =
        whole.map_or_else(|| settings.iter().filter(is_end).collect(), |setting| vec![setting]);
    found.into_iter().map(|setting| setting.name.to_owned()).collect()
}

fn items_at<'a>(table: &'a Value, key: &str) -> std::slice::Iter<'a, Value> {
    match table.get(&[key.to_owned()]).map(|list| &list.kind) {
        Some(ValueKind::List(items)) => items.iter(),
        _ => [].iter(),
    }
}

fn text_at<'a>(table: &'a Value, key: &str) -> Option<&'a str> {
    match &table.get(&[key.to_owned()])?.kind {
        ValueKind::Text(text) => Some(text),
        _ => None,
    }
}
