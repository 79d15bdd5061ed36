//! All keys of all tables in one list, to find a key by its name.

use std::sync::LazyLock;

use hbsim_base::config::{
    Document, KeyDeclaration, TableDeclaration, ValueType, closest_match, without_item_numbers,
};
use hbsim_base::error::{Diagnostic, MisfitCause};

use super::Scenario;

/// A key in one table. A key that several tables or kinds have is listed once for each.
pub struct DeclaredKey {
    /// The path of its table, without numbers of items: `network.latency`, `faults`.
    pub table: String,
    /// How a file begins that table: `[network.latency]`, `[[faults]]`. Empty at the top.
    pub heading: String,
    /// The `kind` that the table must have for this key; `None` if all kinds have the key.
    pub kind: Option<&'static str>,
    /// Its name, type, default and description.
    pub declaration: KeyDeclaration,
}

/// These tables mostly repeat the keys of others, or are for the authors of presets.
const RARELY_MEANT: [&str; 5] = ["samples", "conditions", "parameters", "rules", "not_simulated"];

/// All keys of a scenario. Those that people usually mean come first.
pub static ALL_KEYS: LazyLock<Vec<DeclaredKey>> = LazyLock::new(|| {
    let mut keys = Vec::new();
    collect(&Scenario::declaration(), "", "", &[], &mut keys);
    keys.sort_by_cached_key(DeclaredKey::remoteness);
    keys
});

/// Adds the keys of a table and of the tables in it. `outer` names the tables around it. For the
/// top of the file, `table` and `heading` are empty.
fn collect(
    declaration: &TableDeclaration,
    table: &str,
    heading: &str,
    outer: &[&str],
    keys: &mut Vec<DeclaredKey>,
) {
    // A mixture of distributions can contain itself.
    if outer.contains(&declaration.name) {
        return;
    }
    let outer = &[outer, &[declaration.name]].concat();

    let kinds = declaration.all_kinds().iter().map(|(kind, of_kind)| (Some(*kind), of_kind));
    // First the keys that all kinds share, then those of each kind.
    for (kind, part) in [(None, declaration)].into_iter().chain(kinds) {
        for key_declaration in part.all_keys() {
            let table = table.to_owned();
            let heading = heading.to_owned();
            let key = DeclaredKey { table, heading, kind, declaration: key_declaration.clone() };
            if let Some(inner) = key.declaration.value_type.table() {
                let inner_heading = match key.declaration.value_type {
                    ValueType::List(..) => format!("[[{}]]", key.path()),
                    _ => format!("[{}]", key.path()),
                };
                collect(&inner, &key.path(), &inner_heading, outer, keys);
            }
            keys.push(key);
        }
    }
}

impl DeclaredKey {
    /// Its full name, such as `topology.interval`.
    pub fn path(&self) -> String {
        format!("{}.{}", self.table, self.declaration.name).trim_start_matches('.').to_owned()
    }

    /// A sort key that is lower for keys that are more likely meant: whether the table is rarely
    /// meant, and how deeply it is nested. Keys at the top of a file rank like those of the main
    /// tables.
    fn remoteness(&self) -> (bool, usize) {
        let is_rare = RARELY_MEANT.iter().any(|rare| self.table.starts_with(rare));
        (is_rare, self.table.matches('.').count())
    }
}

/// Of the keys for which `is_meant` holds, those that are most likely meant. For example,
/// `network.loss` is preferred to `conditions.loss`.
pub fn nearest_keys(is_meant: impl Fn(&DeclaredKey) -> bool) -> Vec<&'static DeclaredKey> {
    let mut keys = Vec::from_iter(ALL_KEYS.iter().filter(|key| is_meant(key)));
    let nearest = keys.first().map(|key| key.remoteness());
    keys.retain(|key| Some(key.remoteness()) == nearest);
    keys
}

/// Improves the help for an unknown key. The reader of a table only knows its own keys, but not
/// those of other kinds and tables. A key of another kind also gets the cause `Unused`.
pub(super) fn explain_unknown_key(error: &mut Diagnostic, document: &Document) {
    let Some(misfit) = &mut error.misfit else { return };
    if misfit.cause != MisfitCause::Unknown {
        return;
    }
    let (table, name) = misfit.path.rsplit_once('.').unwrap_or(("", &misfit.path));
    let is_at_top = table.is_empty();
    let declared_table = without_item_numbers(table);

    // The key may belong to another kind of the same table.
    let in_this_table =
        nearest_keys(|key| key.table == declared_table && key.declaration.name == name);
    let mut kinds = Vec::new();
    // A table such as `for` is declared once for each kind of fault that has it.
    for kind in in_this_table.iter().filter_map(|key| key.kind) {
        if !kinds.contains(&kind) {
            kinds.push(kind);
        }
    }
    if table == "topology" {
        for protocol in &document.added_kinds {
            if protocol.keys.contains(&name) {
                kinds.push(protocol.name);
            }
        }
    }
    if !kinds.is_empty() {
        error.help =
            Some(format!("delete it, or set {table}.kind to \"{}\"", kinds.join("\" or \"")));
    }
    if !kinds.is_empty() || !in_this_table.is_empty() {
        misfit.cause = MisfitCause::Unused;
        return;
    }

    // Or it may belong to another table.
    if let Some(places) = places_of(name) {
        // The key in the other table often means something else, so the help about this table
        // comes first.
        let original_help = error.help.take().unwrap_or_default();
        let elsewhere = format!("There is a key `{name}` {places}");
        let suggests_spelling = original_help.ends_with('?');
        error.help = Some(if suggests_spelling {
            format!("{original_help} {elsewhere}")
        } else if is_at_top {
            // A key at the top of the file most likely just lacks its table.
            let keys = nearest_keys(|key| key.declaration.name == name);
            let fits_kind = |key: &&DeclaredKey| {
                let kind = document.text_at(&format!("{}.kind", key.table));
                key.kind.is_none() || kind.is_none() || key.kind == kind
            };
            let condition = if keys.iter().any(fits_kind) { "" } else { ", with another `kind`" };
            format!("it belongs {places}{condition}; see hbsim help {name}")
        } else {
            format!("{original_help}. {elsewhere}")
        });
    } else if is_at_top {
        // An option can name a key without its table, so look for a similar key in all tables.
        error.help = suggest_similar_key(name).or(error.help.take());
    }
}

/// Where a file can have a key of this name: `in [detector] and in [clients]`.
fn places_of(name: &str) -> Option<String> {
    let keys = nearest_keys(|key| key.declaration.name == name);
    let mut places = Vec::from_iter(keys.iter().map(|key| match key.heading.as_str() {
        "" => "at the top, before the first table".to_owned(),
        heading => format!("in {heading}"),
    }));
    places.dedup();
    (!places.is_empty()).then(|| places.join(" and "))
}

fn suggest_similar_key(name: &str) -> Option<String> {
    let names = || ALL_KEYS.iter().map(|key| key.declaration.name);
    let has_word = |key: &&str| key.split('_').any(|word| word == name);
    let meant = names().find(has_word).or_else(|| closest_match(name, names()))?;
    Some(format!("did you mean `{meant}`?"))
}

#[cfg(test)]
mod tests;
