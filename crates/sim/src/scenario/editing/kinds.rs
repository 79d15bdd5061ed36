//! Changes the kind of the topology or of the detector, in the same way for every command.
//!
//! Suppose that a file has a centralized topology with 3 monitors, an interval of 2 s, and a
//! detector that counts 6 misses. `--set topology=swim` alone would make it invalid, because SWIM
//! has no monitors and counts no misses. So [`change_kinds`] adapts the other keys, and tells the
//! user:
//!
//! ```text
//! for swim: dropped topology.monitors, detector.misses; chose detector.kind=timeout,
//! detector.timeout=12s
//! ```
//!
//! No list says which keys go with which kind. We read the scenario, and see which keys it refuses.
//! These are its *misfits*.
//!
//! A key is *given* if it comes from an option or a sweep, and not from the file. The user has
//! asked for such a key, so it is only dropped if it is meant for another of the [`TriedKinds`].

mod draft;
mod old_settings;

use hbsim_base::config::{Assignment, Document};
use hbsim_base::error::Error;

use super::absent_roles::leave_out_absent_roles;
use crate::scenario::Scenario;
use draft::{adapt, needs_timeout_detector};
use old_settings::OldSettings;

/// The key that chooses the topology.
pub const TOPOLOGY_KIND: &str = "topology.kind";
/// The key that chooses the detector.
pub const DETECTOR_KIND: &str = "detector.kind";
pub(super) const TIMEOUT_KEY: &str = "detector.timeout";

/// The tables with keys that can depend on a kind. An error in one can cause false errors in the
/// later ones, so misfits are dropped in this order.
const DEPENDENT_TABLES: [&str; 5] = ["topology", "detector", "verdict", "network", "clients"];

/// A document whose keys fit its kinds.
pub struct KindChange {
    /// The scenario after the change.
    pub document: Document,
    /// The paths of the keys that no longer apply.
    pub dropped_keys: Vec<String>,
    /// The paths of the faults for which the new topology has no nodes, such as `faults.0`.
    pub dropped_faults: Vec<String>,
    has_new_topology: bool,
}

impl KindChange {
    /// Leaves out the faults of nodes that a new topology lacks. Its nodes are only known if the
    /// rest of the scenario is valid, so this must be repeated after a refused key is removed.
    pub(crate) fn fit_faults(&mut self) {
        if self.has_new_topology {
            self.dropped_faults.extend(leave_out_absent_roles(&mut self.document));
        }
    }
}

/// Makes the keys of a document fit the kinds that it was given. What cannot fit stays, and is
/// reported when the scenario is read.
pub fn change_kinds(document: Document, tried: &TriedKinds) -> Result<KindChange, Error> {
    let sets_kind = document.is_given(TOPOLOGY_KIND) || document.is_given(DETECTOR_KIND);
    let tries_kinds = !tried.topologies.is_empty() || !tried.detectors.is_empty();
    if !sets_kind && !tries_kinds && !needs_timeout_detector(&document) {
        return Ok(KindChange {
            document,
            dropped_keys: Vec::new(),
            dropped_faults: Vec::new(),
            has_new_topology: false,
        });
    }

    let old = OldSettings::read(&document)?;
    let is_for_other_kind =
        |path: &str| !tried.sweeps(path) && tried.any_uses(path, &document, &old);
    let draft = adapt(&document, &old, is_for_other_kind)?;
    Ok(draft.finish(&tried.swept))
}

/// Removes a key, and all keys that the scenario refuses without it. Returns their paths.
pub fn drop_key(document: &mut Document, path: &str) -> Vec<String> {
    let mut dropped = Vec::new();
    let mut next = Some(path.to_owned());
    while let Some(path) = next {
        document.remove(&path);
        dropped.push(path);
        next = misfits(document).into_iter().next();
    }
    dropped
}

/// The kinds that a sweep or a comparison tries. A key of an option needs to fit only one of them:
/// with `--set fanout=2 --sweep topology=gossip,pull`, the key is meant for gossip, and pull drops
/// it.
#[derive(Clone, Debug, Default)]
pub struct TriedKinds {
    /// The values of `topology.kind`.
    pub topologies: Vec<String>,
    /// The values of `detector.kind`.
    pub detectors: Vec<String>,
    /// The paths that a sweep varies. They are never dropped here, because the row would show a
    /// value that was not used.
    pub swept: Vec<String>,
}

impl TriedKinds {
    /// Whether the sweep varies this key, a key inside it, or a table that contains it.
    fn sweeps(&self, path: &str) -> bool {
        self.swept.iter().any(|swept| is_within(swept, path) || is_within(path, swept))
    }

    /// Whether any combination of these kinds makes a valid scenario that uses the key at `path`.
    fn any_uses(&self, path: &str, document: &Document, old: &OldSettings) -> bool {
        for with_topology in with_each_kind(document, TOPOLOGY_KIND, &self.topologies) {
            for combination in with_each_kind(&with_topology, DETECTOR_KIND, &self.detectors) {
                // All misfits may be dropped here, so the keys that remain are in use.
                let may_drop_any = |_: &str| true;
                let Ok(draft) = adapt(&combination, old, may_drop_any) else { continue };
                let adapted = draft.finish(&self.swept).document;
                if adapted.at(path).is_some() && Scenario::read(&adapted).is_ok() {
                    return true;
                }
            }
        }
        false
    }
}

/// The document as it is, and a copy for each of these `kinds`, which is set at `path`.
fn with_each_kind(document: &Document, path: &str, kinds: &[String]) -> Vec<Document> {
    let mut documents = vec![document.clone()];
    for kind in kinds {
        let mut copy = document.clone();
        set(&mut copy, path, kind);
        documents.push(copy);
    }
    documents
}

/// Whether a path is this one, or lies in its table.
pub fn is_within(path: &str, outer: &str) -> bool {
    path.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

/// The paths of the keys that are refused when the document is read, except for `topology.kind`.
fn misfits(document: &Document) -> Vec<String> {
    let mut paths = Vec::new();
    let Err(error) = Scenario::read(document) else { return paths };
    for table in DEPENDENT_TABLES {
        for path in error.misfits().map(|misfit| misfit.path.as_str()) {
            let is_in_table = path.rsplit_once('.').is_some_and(|(parent, _)| parent == table);
            if is_in_table && path != TOPOLOGY_KIND && document.at(path).is_some() {
                paths.push(path.to_owned());
            }
        }
    }
    paths
}

/// Sets a key as `--set` does, so `value` is written as TOML, or as a text without quotes.
fn set(document: &mut Document, path: &str, value: impl ToString) {
    // This fails if the parent of the key is not a table. Reading the scenario reports that.
    let _ = document.set(&Assignment::new(path, value).to_string());
}
