//! All keys of all tables in one list, to find a key by its name.

use std::sync::LazyLock;

use hbsim_base::config::{KeyDeclaration, TableDeclaration, ValueType};

use crate::scenario::Scenario;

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

/// The top of a file, and the tables that almost every scenario uses.
const USUAL: [&str; 6] = ["", "cluster", "topology", "detector", "verdict", "network"];
/// These tables mostly repeat the keys of others, or are for the authors of presets and logs.
const RARELY_MEANT: [&str; 6] =
    ["samples", "conditions", "parameters", "rules", "not_simulated", "faults.events"];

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

    /// Whether it is at the top of a file, or directly in a table that almost every scenario uses.
    pub fn is_usual(&self) -> bool {
        USUAL.contains(&self.table.as_str())
    }

    /// Whether its table is one that people rarely mean.
    pub(super) fn is_rare(&self) -> bool {
        RARELY_MEANT.iter().any(|rare| self.table.starts_with(rare))
    }

    /// A sort key that is lower for keys that are more likely meant: whether the table is rarely
    /// meant, and how deeply it is nested. Keys at the top of a file rank like those of the main
    /// tables.
    fn remoteness(&self) -> (bool, usize) {
        (self.is_rare(), self.table.matches('.').count())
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

#[cfg(test)]
pub(super) mod tests;
