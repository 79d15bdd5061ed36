//! Short names for keys: `interval` stands for `topology.interval`. The settings of a real system
//! have several spellings, too: `session_timeout_ms` stands for `session.timeout.ms`.
//!
//! [`full_path`] finds the path for such a name:
//!
//! | name            | in a scenario with     | stands for            |
//! |-----------------|------------------------|-----------------------|
//! | `latency.p99`   |                        | `network.latency.p99` |
//! | `monitors`      | a centralized topology | `topology.monitors`   |
//! | `pause.for`     | a crash, then a pause  | `faults.1.for`        |
//! | `pause.for`     | two pauses with `for`  | an error: ambiguous   |

use hbsim_base::config::{Document, Value, ValueKind, parse_path};
use hbsim_base::error::{Error, SourceLocation, printable};

use super::cluster_size::{NODES_KEY, set_cluster_size};
use super::keys::ALL_KEYS;
use super::kinds::TIMEOUT_KEY;
use crate::scenario::{TOPOLOGY_KIND, own_protocol};

/// Every scenario has the keys of these tables, even if it does not write them.
const USUAL_TABLES: [&str; 4] = ["cluster", "topology", "verdict", "network"];
const OPTIONAL_TABLES: [&str; 3] = ["detector", "actions", "clients"];

/// The "table" of the keys that are in no table.
const TOP_LEVEL: &str = "";
const ANY_KIND: Option<&str> = None;

/// A word in the place of one of these tables is its kind.
const WITH_KINDS: [&str; 2] = ["topology", "detector"];

/// Their names always mean these keys, although clients have a timeout, too, and faults have nodes.
const MAIN_KEYS: [&str; 5] =
    [NODES_KEY, "topology.interval", TIMEOUT_KEY, "network.loss", "network.latency"];

/// Turns the path of `topology=gossip` into `topology.kind`. Other paths stay as they are.
pub(crate) fn with_kind(steps: Vec<String>, value: &Value) -> Vec<String> {
    if matches!(value.kind, ValueKind::Text(_)) { path_of_word(steps) } else { steps }
}

/// The key that a word at this path is the value of: `topology.kind` for `topology`.
pub(crate) fn path_of_word(mut steps: Vec<String>) -> Vec<String> {
    if WITH_KINDS.contains(&&*steps.join(".")) {
        steps.push("kind".to_owned());
    }
    steps
}

/// Does what `--set KEY=TEXT` does. An error names `source` as its place.
pub fn set_from_argument(
    document: &mut Document,
    source: &str,
    key: &str,
    text: &str,
) -> Result<(), Error> {
    let to_error = |reason| Error::in_argument(source, reason);
    let origin = SourceLocation::Argument(source.into());
    let steps = full_path(document, key).and_then(|path| parse_path(&path)).map_err(to_error)?;
    let value = Value::from_argument(text, &origin).map_err(to_error)?;
    set_key(document, &steps, value, &origin).map_err(to_error)
}

/// Sets a value for an option or a sweep, which is at `origin`.
pub fn set_key(
    document: &mut Document,
    steps: &[String],
    value: Value,
    origin: &SourceLocation,
) -> Result<(), String> {
    match &*steps.join(".") {
        NODES_KEY => return set_cluster_size(document, value, origin),
        // `regions` and `nodes` exclude each other, so new regions replace the `nodes` of the file.
        "cluster.regions" if !document.is_given(NODES_KEY) => drop(document.remove(NODES_KEY)),
        _ => (),
    }
    if let [table, number, key] = steps
        && table == "faults"
        && key == "kind"
        && matches!(&value.kind, ValueKind::Text(kind) if kind == "none")
    {
        remove_keys_of_fault(document, &format!("faults.{number}"));
    }
    document.insert(&with_kind(steps.to_vec(), &value), value, origin)
}

/// A fault that is switched off has no keys. Those with an option or an axis of their own stay, so
/// that the user learns that they have no effect.
fn remove_keys_of_fault(document: &mut Document, fault: &str) {
    let Some(Value { kind: ValueKind::Table(keys), .. }) = document.at(fault).cloned() else {
        return;
    };
    for key in keys.keys() {
        let path = format!("{fault}.{key}");
        if document.is_given(fault) || !document.is_given(&path) {
            document.remove(&path);
        }
    }
}

/// The path for which a key of the command line or of a sweep stands. Any other than a short name
/// stays as it is. The error says what to write instead of a name that is ambiguous or misleading.
pub fn full_path(document: &Document, key: &str) -> Result<String, String> {
    match &candidates(document, key)?[..] {
        [] if key.contains('[') => {
            Err("a path has no brackets: write a number between dots, as in faults.2.for".into())
        }
        [] => Ok(key.to_owned()),
        [path] => Ok(path.clone()),
        paths => {
            let choices = Vec::from_iter(paths.iter().map(|path| describe_choice(path, document)));
            Err(format!("`{}` is ambiguous: write {}", printable(key), choices.join(" or ")))
        }
    }
}

/// The paths that a key can mean. The first of six steps that finds any decides.
fn candidates(document: &Document, key: &str) -> Result<Vec<String>, String> {
    let settings = settings_of_system(document.root());
    let is_real_system = !settings.is_empty();
    // Only the first word can be a short name. `latency.p99` is split into `latency` and `.p99`.
    let (name, rest) = key.split_at(key.find('.').unwrap_or(key.len()));

    // 1. The exact name of a setting of the real system, or a key of the user's own protocol.
    if settings.iter().any(|setting| setting.name == key) {
        return Ok(vec![key.to_owned()]);
    }
    if own_protocol(document).is_some_and(|protocol| protocol.keys.contains(&name)) {
        return Ok(vec![format!("topology.{key}")]);
    }

    // 2. A main key, such as `interval`.
    if let Some(path) = main_key(name) {
        return match advice_to_use_own_name(name, path, document) {
            Some(help) => Err(help),
            None => Ok(vec![format!("{path}{rest}")]),
        };
    }

    // 3. A key of a fault that is named without its number: `pause.for` or `faults.for`.
    if let Some(key_of_fault) = key.split('.').nth(1) {
        let mut faults = tables_of(document);
        faults.retain(|table| table.is_fault() && (name == "faults" || table.kind() == Some(name)));
        prefer_faults_that_write(key_of_fault, &mut faults);
        faults.retain(|fault| fault.accepts(key_of_fault));
        if !faults.is_empty() {
            return Ok(faults.into_iter().map(|fault| fault.path + rest).collect());
        }
    }

    // 4. A key at the top of the file, such as `seed`.
    if declares(TOP_LEVEL, ANY_KIND, name) {
        return Ok(vec![key.to_owned()]);
    }

    // 5. A key in a table. But a real system can mean something else by the name of such a key, as
    // HAProxy does by `retries`.
    let paths = if is_real_system {
        other_spellings(&settings, key)
    } else {
        in_tables(document, name).iter().map(|path| format!("{path}{rest}")).collect()
    };
    if !paths.is_empty() {
        return Ok(paths);
    }

    // 6. A key of another kind of topology or detector, such as `fanout`, because another option
    // may set that kind. But for a real system with a detector, an error that lists the settings of
    // the system helps more.
    if is_real_system && document.at("detector").is_some() {
        return Ok(Vec::new());
    }
    Ok(in_other_kinds(document, name).map(|table| format!("{table}.{key}")).collect())
}

/// A path for a list of choices. A path in a fault is followed by its kind: `faults.1.for (pause)`.
fn describe_choice(path: &str, document: &Document) -> String {
    let number = path.strip_prefix("faults.").and_then(|rest| rest.split('.').next());
    let kind = number.and_then(|number| document.text_at(&format!("faults.{number}.kind")));
    kind.map_or(path.to_owned(), |kind| format!("{path} ({})", printable(kind)))
}

/// The path for a name such as `interval`, whatever a real system calls it.
pub fn main_key(name: &str) -> Option<&'static str> {
    MAIN_KEYS.into_iter().find(|path| path.ends_with(&format!(".{name}")))
}

/// What to write instead of `interval` or `timeout`, if the scenario has its own name for that.
fn advice_to_use_own_name(name: &str, path: &str, document: &Document) -> Option<String> {
    let mut parameters = items_at(document.root(), "parameters").peekable();
    if ["interval", "timeout"].contains(&name) && parameters.peek().is_some() {
        let own = parameters.find(|one| text_at(one, "role") == Some(name));
        return Some(match own.and_then(|own| text_at(own, "name")).map(printable) {
            Some(own) => format!("this system has its own setting for the {name}: write {own}"),
            None => format!(
                "this system has no setting for the {name}: to change it anyway, write {path}"
            ),
        });
    }
    if name == "timeout" && document.text_at(TOPOLOGY_KIND) == Some("leader") {
        let advice =
            "an election decides when a leader is dead: write election_timeout instead of timeout";
        return Some(advice.to_owned());
    }
    None
}

/// Removes the faults that do not write this key, unless no table would be left. All faults accept
/// the keys for their times, but the one that has such a key is meant.
fn prefer_faults_that_write(name: &str, tables: &mut Vec<DocumentTable<'_>>) {
    let is_likely = |table: &DocumentTable<'_>| !table.is_fault() || table.writes(name);
    if tables.iter().any(is_likely) {
        tables.retain(is_likely);
    }
}

/// The paths of the keys with this name in the tables of a scenario.
fn in_tables(document: &Document, name: &str) -> Vec<String> {
    let mut tables = tables_of(document);
    tables.retain(|table| table.accepts(name));
    prefer_faults_that_write(name, &mut tables);
    let mut paths = Vec::from_iter(tables.iter().map(|table| format!("{}.{name}", table.path)));

    // No table has such a key itself, so look inside the values that are written.
    if paths.is_empty() {
        for table in tables_of(document) {
            if let Some(value) = &table.value {
                find_written(value, &table.path, name, &mut paths);
            }
        }
    }
    paths
}

/// Adds the paths of the keys with this name at any depth, such as the `p99` of a latency.
fn find_written(value: &Value, path: &str, name: &str, paths: &mut Vec<String>) {
    let ValueKind::Table(entries) = &value.kind else { return };
    for (key, entry) in entries {
        let path = format!("{path}.{key}");
        find_written(&entry.value, &path, name, paths);
        if key == name {
            paths.push(path);
        }
    }
}

/// The tables that have a key of this name with any of their kinds.
fn in_other_kinds(document: &Document, name: &str) -> impl Iterator<Item = &'static str> {
    let is_added = document.added_kinds.iter().any(|kind| kind.keys.contains(&name));
    WITH_KINDS
        .into_iter()
        .filter(move |table| declares(table, ANY_KIND, name) || (is_added && *table == "topology"))
}

/// Whether a table of this kind can have a key of this name. Without a `kind`, the keys of all
/// kinds count.
fn declares(table: &str, kind: Option<&str>, name: &str) -> bool {
    let is_of_kind =
        |declared: Option<&str>| kind.is_none() || declared.is_none() || kind == declared;
    ALL_KEYS
        .iter()
        .any(|key| key.table == table && key.declaration.name == name && is_of_kind(key.kind))
}

/// A table whose keys have short names.
struct DocumentTable<'a> {
    /// Such as `faults.0`.
    path: String,
    /// Such as `faults`.
    declared_as: &'static str,
    /// `None` if it only has defaults.
    value: Option<&'a Value>,
}

fn tables_of(document: &Document) -> Vec<DocumentTable<'_>> {
    let mut tables = Vec::new();
    for name in USUAL_TABLES.into_iter().chain(OPTIONAL_TABLES) {
        let value = document.at(name);
        if value.is_some() || USUAL_TABLES.contains(&name) {
            tables.push(DocumentTable { path: name.to_owned(), declared_as: name, value });
        }
    }
    for (number, fault) in items_at(document.root(), "faults").enumerate() {
        let path = format!("faults.{number}");
        tables.push(DocumentTable { path, declared_as: "faults", value: Some(fault) });
    }
    tables
}

impl DocumentTable<'_> {
    fn is_fault(&self) -> bool {
        self.declared_as == "faults"
    }

    fn kind(&self) -> Option<&str> {
        text_at(self.value?, "kind")
    }

    fn writes(&self, name: &str) -> bool {
        self.value.is_some_and(|value| value.get(&[name.to_owned()]).is_some())
    }

    fn accepts(&self, name: &str) -> bool {
        (name == "kind" && self.writes(name)) || declares(self.declared_as, self.kind(), name)
    }
}

/// A setting of a real system.
struct SystemSetting<'a> {
    name: &'a str,
    /// Its `place` and its `line`, written one after the other. It is only searched for the words
    /// that a user may write before the name.
    context: String,
}

impl SystemSetting<'_> {
    /// Whether `key` has the letters of the whole name: `session_timeout_ms` for
    /// `session.timeout.ms`. Usually nothing precedes them. What does must occur in `context`, so
    /// `livenessProbe.periodSeconds` means `periodSeconds`, if that belongs in a `livenessProbe`.
    fn is_named_in_full_by(&self, key: &str) -> bool {
        letters(key)
            .strip_suffix(&letters(self.name))
            .is_some_and(|before| letters(&self.context).contains(before))
    }

    /// Whether `key` has the letters of the last words of the name: `RenewDeadline` for
    /// `leader-elect-renew-deadline`. A single word says too little.
    fn is_abbreviated_by(&self, key: &str) -> bool {
        let mut ends = self.name.match_indices(['.', '-']).map(|(at, _)| &self.name[at + 1..]);
        ends.any(|end| letters(end) == letters(key) && end.contains(['.', '-', '_']))
    }
}

/// The letters and digits of a text, in lower case.
fn letters(text: &str) -> String {
    text.replace(|c: char| !c.is_alphanumeric(), "").to_lowercase()
}

fn settings_of_system(root: &Value) -> Vec<SystemSetting<'_>> {
    let mut settings = Vec::new();
    let mut all_contexts = String::new();
    for parameter in items_at(root, "parameters") {
        let context =
            ["place", "line"].map(|key| text_at(parameter, key).unwrap_or_default()).concat();
        all_contexts += &context;
        if let Some(name) = text_at(parameter, "name") {
            settings.push(SystemSetting { name, context });
        }
    }

    // Settings that are not simulated have no line, but stand beside the parameters.
    for entry in items_at(root, "not_simulated") {
        for name in items_at(entry, "names") {
            if let ValueKind::Text(name) = &name.kind {
                settings.push(SystemSetting { name, context: all_contexts.clone() });
            }
        }
    }
    settings
}

/// The settings that a key can mean. Clients differ in case and separators, and configurations in
/// what they write before a name: `livenessProbe.periodSeconds`, `RenewDeadline`.
fn other_spellings(settings: &[SystemSetting<'_>], key: &str) -> Vec<String> {
    let named_in_full = settings.iter().filter(|setting| setting.is_named_in_full_by(key));
    if let Some(longest) = named_in_full.max_by_key(|setting| setting.name.len()) {
        return vec![longest.name.to_owned()];
    }
    let abbreviated = settings.iter().filter(|setting| setting.is_abbreviated_by(key));
    abbreviated.map(|setting| setting.name.to_owned()).collect()
}

/// The items of the list at `key`; none if there is no such list.
pub(crate) fn items_at<'a>(table: &'a Value, key: &str) -> std::slice::Iter<'a, Value> {
    match table.get(&[key.to_owned()]).map(|list| &list.kind) {
        Some(ValueKind::List(items)) => items.iter(),
        _ => [].iter(),
    }
}

pub(crate) fn text_at<'a>(table: &'a Value, key: &str) -> Option<&'a str> {
    match &table.get(&[key.to_owned()])?.kind {
        ValueKind::Text(text) => Some(text),
        _ => None,
    }
}
