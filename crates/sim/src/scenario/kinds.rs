//! Changes the kind of the topology or of the detector, in the same way for every command.
//!
//! Suppose that a file has a centralized topology with 3 monitors, an interval of 2 s, and a
//! detector that counts 6 misses. `--set topology=swim` alone would make it invalid, because SWIM
//! has no monitors and counts no misses. So [`change_kinds`] adapts the other keys:
//!
//! - It *drops* `topology.monitors` and `detector.misses`. It finds such *misfits* by reading the
//!   scenario and looking at which keys are refused, so it needs no list of them.
//! - It *chooses* `detector.kind=timeout` and `detector.timeout=12s`, so that the cluster waits as
//!   long as before. These rules go by the names of keys. If a new kind needs a value for another
//!   key, add a rule to `complete_topology` or `complete_detector`.
//!
//! A key is *given* if it comes from an option or a sweep. The user has asked for such a key, so it
//! is only dropped if it is meant for another of the [`TriedKinds`]. A misfit that is not dropped
//! becomes an error when the scenario is read.
//!
//! Three versions of the document take part. With `--set topology=swim --set seed=7`, they are:
//!
//! | document             | topology    | `seed=7` | `monitors` | tells                      |
//! |----------------------|-------------|----------|------------|----------------------------|
//! | `Request::written`   | centralized | no       | yes        | the old kinds              |
//! | `Request::requested` | swim        | yes      | yes        | the new kinds, given keys  |
//! | `Draft::document`    | swim        | yes      | dropped    | the result, as it is built |
//!
//! `Request::old` is not a fourth version, but a few facts about how the scenario ran with the old
//! kinds, such as its interval and its timeout. The chosen times are derived from them.
//!
//! [`Request::new`] compares `written` with `requested`. That decides what happens to the keys of
//! the file:
//!
//! | table    | change            | drops misfits   | chooses                                    |
//! |----------|-------------------|-----------------|--------------------------------------------|
//! | topology | `NewKind`         | in any table    | monitors, election times, a plain timeout  |
//! | topology | `NewTable`        | in any table    | a plain timeout                            |
//! | detector | `NewKind`         | in `[detector]` | `timeout`, `misses` or `margin`            |
//! | detector | `ForcedToTimeout` | in `[detector]` | `kind = "timeout"`                         |
//! | detector | `NewTable`        | none            | `timeout` or `margin`, for another kind    |
//!
//! A plain timeout is only chosen if the new topology refuses the detector, or if the old topology
//! had none. In all cases but the last, a preset also stops being its real system.
//!
//! # The example, step by step
//!
//! 1. `OldSettings::read` finds an interval of 2 s and a timeout of 6 × 2 s = 12 s.
//! 2. `Request::new` finds `NewKind` for the topology and `Same` for the detector.
//! 3. `fit` copies `requested` into the draft. `complete_topology` has nothing to carry over,
//!    because SWIM has neither `globals` nor an election.
//! 4. `fit` then repairs the draft in passes. Each calls `complete_detector`, reads the draft as a
//!    scenario, and repairs the first misfit:
//!
//!    | pass | `complete_detector`   | first misfit        | repair            |
//!    |------|-----------------------|---------------------|-------------------|
//!    | 1    | nothing               | `topology.monitors` | dropped           |
//!    | 2    | nothing               | `detector.kind`     | chooses `timeout` |
//!    | 3    | chooses `timeout=12s` | `detector.misses`   | dropped           |
//!    | 4    | nothing               | none                |                   |
//!
//! 5. `note` tells the user: "for swim: dropped topology.monitors, detector.misses; chose
//!    detector.kind=timeout, detector.timeout=12s".
//! 6. `leave_out_absent_roles` drops the faults of monitors, if the file has any.

mod old_settings;

use std::sync::LazyLock;

use hbsim_base::config::{
    Assignment, DefaultValue, Document, InputFiles, KeyDeclaration, Table, TableDeclaration,
};
use hbsim_base::error::Error;
use hbsim_base::units::Span;
use hbsim_engine::detectors::{DetectorConfig, HeartbeatTiming};
use hbsim_engine::topologies::TopologyConfig;

use super::absent_roles::leave_out_absent_roles;
use super::{Scenario, own_protocol, parameters};
use old_settings::OldSettings;

/// The key that chooses the topology.
pub const TOPOLOGY_KIND: &str = "topology.kind";
/// The key that chooses the detector.
pub const DETECTOR_KIND: &str = "detector.kind";
pub(super) const TIMEOUT_KEY: &str = "detector.timeout";

/// The tables with keys that can depend on a kind. An error in one can cause false errors in the
/// later ones, so misfits are dropped in this order.
const DEPENDENT_TABLES: [&str; 5] = ["topology", "detector", "verdict", "network", "clients"];

/// The keys with which a preset describes a real system. They no longer hold with another kind.
const REAL_SYSTEM_KEYS: [&str; 4] = ["parameters", "rules", "not_simulated", "evidence"];

/// Pairs of an old key and the new key that takes its value. Both count the machines that decide
/// for the cluster.
const MONITOR_COUNTS: [[&str; 2]; 2] = [["monitors", "globals"], ["globals", "monitors"]];

/// Several topologies have this key, but their entries hold different things.
const ENTRY_BYTES: &str = "topology.entry_bytes";

/// A follower must be able to miss a heartbeat or two.
const MIN_ELECTION_INTERVALS: u64 = 3;

static TOPOLOGIES: LazyLock<TableDeclaration> = LazyLock::new(TopologyConfig::table);
static DETECTORS: LazyLock<TableDeclaration> =
    LazyLock::new(<DetectorConfig as Table<HeartbeatTiming>>::declaration);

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
}

/// Whether a path is this one, or lies in its table.
pub(crate) fn is_within(path: &str, outer: &str) -> bool {
    path.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

/// A document whose keys fit its kinds.
pub struct KindChange {
    /// The scenario after the change.
    pub document: Document,
    /// The paths of the keys that no longer apply.
    pub dropped_keys: Vec<String>,
    /// The paths of the faults for which the new topology has no nodes, such as `faults.0`.
    pub dropped_faults: Vec<String>,
}

/// The inputs of a change. They stay as they are: all edits go to a [`Draft`].
struct Request<'a> {
    /// The file alone. It has the old kinds.
    written: &'a Document,
    /// The file with the given keys. It has the new kinds.
    requested: &'a Document,
    files: &'a InputFiles,
    /// `None` if the scenario is invalid with the old kinds, as can happen in a file with a sweep.
    old: Option<&'a OldSettings>,
    topology: TopologyChange,
    detector: DetectorChange,
}

/// How the requested topology differs from the written one.
#[derive(Clone, Copy, PartialEq)]
enum TopologyChange {
    /// The kind is the same.
    Same,
    /// Another kind, with the keys of the file: `--set topology=swim`.
    NewKind,
    /// Another kind, in a table that has all that the user wants: `--set 'topology={kind="swim"}'`.
    NewTable,
}

/// How the requested detector differs from the written one.
#[derive(Clone, Copy, PartialEq)]
enum DetectorChange {
    /// The kind is the same, and so is the table, except for single keys.
    Same,
    /// Another kind, with the keys of the file: `--set detector=phi`.
    NewKind,
    /// The whole table is given, with any kind, so it has no keys of the file.
    NewTable,
    /// A timeout is given, but the detector of the file has none: `--set timeout=5s` with phi.
    ForcedToTimeout,
}

/// A document that is being changed, and what has been done to it so far.
struct Draft {
    document: Document,
    /// Whether any of the [`REAL_SYSTEM_KEYS`] was removed.
    has_dropped_real_system: bool,
    dropped_keys: Vec<String>,
    /// The values that the new kinds need. They do not count as given, because only
    /// `Request::requested` is asked about that.
    chosen: Vec<Assignment>,
}

/// Makes the keys of a document fit the kinds that it was given. What cannot fit stays, and is
/// reported when the scenario is read.
pub fn change_kinds(
    document: Document,
    files: &InputFiles,
    tried: &TriedKinds,
) -> Result<KindChange, Error> {
    let sets_kind = document.is_given(TOPOLOGY_KIND) || document.is_given(DETECTOR_KIND);
    let tries_kinds = !tried.topologies.is_empty() || !tried.detectors.is_empty();
    if !sets_kind && !tries_kinds && !needs_timeout_detector(&document) {
        return Ok(KindChange { document, dropped_keys: Vec::new(), dropped_faults: Vec::new() });
    }

    let mut written = document.as_written();
    written.remove("sweep");
    let old = OldSettings::read(&written, &document, files)?;
    let request = Request::new(&written, &document, files, old.as_ref());

    let is_for_other_kind = |path: &str| !tried.sweeps(path) && request.is_used_by_any(path, tried);
    let draft = request.fit(is_for_other_kind)?;
    let note = request.note(&draft, &tried.swept);

    let Draft { mut document, dropped_keys, .. } = draft;
    document.notes.extend(note);
    let mut dropped_faults = Vec::new();
    if request.has_new_topology() {
        dropped_faults = leave_out_absent_roles(&mut document, files);
    }
    Ok(KindChange { document, dropped_keys, dropped_faults })
}

/// Whether an option sets a timeout, although the detector of the file has no such key.
fn needs_timeout_detector(document: &Document) -> bool {
    let lacks_timeout = |kind| DETECTORS.keys_of_kind(kind).iter().all(|key| key.name != "timeout");
    // With another detector, a preset would no longer be its real system.
    let is_real_system = document.at("parameters").is_some() && !document.is_given(TOPOLOGY_KIND);
    document.is_given(TIMEOUT_KEY)
        && !document.is_given(DETECTOR_KIND)
        && !is_real_system
        && document.text_at(DETECTOR_KIND).is_some_and(lacks_timeout)
}

/// The paths of the keys that are refused when the document is read, except for `topology.kind`.
fn misfits(document: &Document, files: &InputFiles) -> Vec<String> {
    let mut paths = Vec::new();
    let Err(error) = Scenario::read(document, files.clone()) else { return paths };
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

/// Whether the topology takes no `[detector]` at all, as a protocol of the user's own may do.
fn refuses_detector(document: &Document, files: &InputFiles) -> bool {
    own_protocol(document).is_some()
        && Scenario::read(document, files.clone())
            .is_err_and(|error| error.misfits().any(|misfit| misfit.path == "detector"))
}

/// Sets a key as `--set` does, so `value` is written as TOML, or as a text without quotes.
fn set(document: &mut Document, path: &str, value: impl ToString) {
    // This fails if the parent of the key is not a table. Reading the scenario reports that.
    let _ = document.set(&Assignment::new(path, value).to_string());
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

impl<'a> Request<'a> {
    fn new(
        written: &'a Document,
        requested: &'a Document,
        files: &'a InputFiles,
        old: Option<&'a OldSettings>,
    ) -> Request<'a> {
        let is_same = |kind| requested.text_at(kind) == written.text_at(kind);

        let topology = if is_same(TOPOLOGY_KIND) {
            TopologyChange::Same
        } else if requested.is_given("topology") {
            TopologyChange::NewTable
        } else {
            TopologyChange::NewKind
        };

        let detector = if needs_timeout_detector(requested) {
            DetectorChange::ForcedToTimeout
        } else if requested.is_given("detector") {
            DetectorChange::NewTable
        } else if is_same(DETECTOR_KIND) {
            DetectorChange::Same
        } else {
            DetectorChange::NewKind
        };

        Request { written, requested, files, old, topology, detector }
    }

    fn has_new_topology(&self) -> bool {
        self.topology != TopologyChange::Same
    }

    /// Whether `[detector]` has keys that the file wrote for another kind of detector.
    fn has_keys_of_old_detector(&self) -> bool {
        matches!(self.detector, DetectorChange::NewKind | DetectorChange::ForcedToTimeout)
    }

    /// Drops and chooses keys until they fit the new kinds. `may_drop_given` decides about the
    /// misfits that are given.
    ///
    /// In `change_kinds`, that closure calls `is_used_by_any`, which calls `fit` again for a dry
    /// run. The recursion stops there, because the closure of a dry run just returns true.
    fn fit(&self, may_drop_given: impl Fn(&str) -> bool) -> Result<Draft, Error> {
        let mut draft = Draft {
            document: self.requested.clone(),
            has_dropped_real_system: false,
            dropped_keys: Vec::new(),
            chosen: Vec::new(),
        };

        // A preset becomes an ordinary scenario: its parameters are turned into keys.
        if self.has_new_topology() || self.has_keys_of_old_detector() {
            draft.document = parameters::resolve(self.requested)?.into_owned();
            for key in REAL_SYSTEM_KEYS {
                draft.has_dropped_real_system |= draft.document.remove(key).is_some();
            }
        }

        if self.topology == TopologyChange::NewKind {
            self.complete_topology(&mut draft);
        }
        if self.detector == DetectorChange::ForcedToTimeout {
            draft.choose(DETECTOR_KIND, "timeout");
        }

        let may_repair = |path: &str| {
            if self.requested.is_given(path) {
                // A detector that the user has asked for is never replaced.
                return path != DETECTOR_KIND && may_drop_given(path);
            }
            // A new topology can affect every table of the file, a new detector only its own.
            self.has_new_topology()
                || (self.has_keys_of_old_detector() && path.starts_with("detector."))
        };

        // Only the reader of scenarios knows which keys fit, so each pass reads the draft anew. It
        // repairs just one misfit, because the others may only follow from that one. All other
        // errors are left for the caller to find when it reads the result.
        //
        // The loop ends, because each pass drops or chooses a key, and never repairs a key that was
        // chosen. The top of this file has an example.
        loop {
            self.complete_detector(&mut draft);
            let misfit = misfits(&draft.document, self.files)
                .into_iter()
                .find(|path| !draft.has_chosen(path) && may_repair(path));
            match misfit {
                // Every built-in topology takes a plain timeout.
                Some(path) if path == DETECTOR_KIND => draft.choose(&path, "timeout"),
                Some(path) => draft.drop_key(&path),
                None => break,
            }
        }

        if self.has_new_topology() && refuses_detector(&draft.document, self.files) {
            draft.chosen.retain(|chosen| !chosen.key.starts_with("detector."));
            draft.drop_key("detector");
        }
        Ok(draft)
    }

    /// Whether any combination of the requested and the tried kinds gives a valid scenario that
    /// still has this key.
    ///
    /// With `--set fanout=2 --sweep topology=gossip,pull`, the fanout is a given misfit in the row
    /// of pull. The dry run with gossip keeps it, so pull may drop it. Without the sweep, no kind
    /// would use it, and the user would get an error.
    fn is_used_by_any(&self, path: &str, tried: &TriedKinds) -> bool {
        for with_topology in with_each_kind(self.requested, TOPOLOGY_KIND, &tried.topologies) {
            for requested in with_each_kind(&with_topology, DETECTOR_KIND, &tried.detectors) {
                // This dry run may drop all given misfits, so the keys that remain are in use.
                let dry_run = Request::new(self.written, &requested, self.files, self.old);
                let Ok(Draft { mut document, .. }) = dry_run.fit(|_| true) else { continue };
                leave_out_absent_roles(&mut document, self.files);

                let has_key = document.at(path).is_some();
                if has_key && Scenario::read(&document, self.files.clone()).is_ok() {
                    return true;
                }
            }
        }
        false
    }

    /// Tells the user what was changed, such as "for swim: dropped topology.monitors".
    fn note(&self, draft: &Draft, swept: &[String]) -> Option<String> {
        let path_of_kind = match (self.topology, self.detector) {
            (TopologyChange::Same, DetectorChange::ForcedToTimeout) => {
                return Some(format!(
                    "the detector \"{}\" has no timeout, so it was changed to a fixed timeout",
                    self.requested.text_at(DETECTOR_KIND).unwrap_or_default()
                ));
            }
            (TopologyChange::Same, _) if self.requested.is_given(DETECTOR_KIND) => DETECTOR_KIND,
            _ => TOPOLOGY_KIND,
        };
        let kind = self.requested.text_at(path_of_kind)?;
        Some(format!("for {kind}: {}", draft.changes_in_words(swept)?))
    }

    fn given_timeout(&self) -> Option<Span> {
        if !self.requested.is_given(TIMEOUT_KEY) {
            return None;
        }
        self.requested.text_at(TIMEOUT_KEY)?.parse().ok()
    }

    /// Carries the number of monitors and the timing of the file over to the new topology.
    fn complete_topology(&self, draft: &mut Draft) {
        let has_key = |document: &Document, name: &str| {
            let kind = document.text_at(TOPOLOGY_KIND).unwrap_or_default();
            TOPOLOGIES.keys_of_kind(kind).iter().any(|key| key.name == name)
        };

        // The old key is renamed, even if it is given, and is not listed as dropped. If the new key
        // is already there, it keeps its value.
        for [old, new] in MONITOR_COUNTS {
            if has_key(self.requested, new)
                && has_key(self.written, old)
                && let Some(entry) = draft.document.remove(&format!("topology.{old}"))
            {
                draft.choose_if_missing(&format!("topology.{new}"), entry.value.kind);
            }
        }

        if !self.requested.is_given(ENTRY_BYTES) {
            draft.drop_key(ENTRY_BYTES);
        }

        // The defaults of an election are much shorter than those of all other topologies. So a
        // change to or from an election must state the old times.
        let Some(&OldSettings { interval, timeout, .. }) = self.old else { return };
        let had_election = has_key(self.written, "election_timeout");
        let has_election = has_key(self.requested, "election_timeout");
        if had_election || has_election {
            draft.choose_if_missing("topology.interval", interval);
        }
        if has_election {
            // As in Raft, the longest timeout is twice the shortest.
            let usual = timeout.max(interval.times(MIN_ELECTION_INTERVALS));
            let shortest = self.given_timeout().unwrap_or(usual);
            draft.choose_if_missing(
                "topology.election_timeout",
                format!("[\"{shortest}\",\"{}\"]", shortest.times(2)),
            );
        }
    }

    /// Gives the new detector the keys with which it waits about as long as the old one. A timeout
    /// of 12 s at an interval of 2 s becomes `timeout = "12s"`, `misses = 6` or `margin = "10s"`.
    /// It runs again after each repair, which may have replaced the detector.
    fn complete_detector(&self, draft: &mut Draft) {
        let Some(old) = self.old else { return };
        let OldSettings { interval, timeout, .. } = *old;

        // If the old topology had no detector, another one may need one: start with a timeout.
        //
        // "Another" refers to `old` here, whereas `has_new_topology` refers to the file. They
        // differ if the file names no topology: `old` was then read with the requested one.
        let has_left_old_topology =
            self.requested.text_at(TOPOLOGY_KIND) != Some(&old.topology_kind);
        if !old.has_detector && has_left_old_topology {
            draft.choose_if_missing(DETECTOR_KIND, "timeout");
        }

        // `self.detector` says what the user asked for, and `is_new_kind` what has become of the
        // detector so far. With `--set topology=swim`, the first stays `Same`, but the second turns
        // true once `fit` has replaced "misses" with "timeout".
        let old_kind = self.written.text_at(DETECTOR_KIND).unwrap_or_default();
        let new_kind = draft.document.text_at(DETECTOR_KIND).unwrap_or_default().to_owned();
        let is_new_kind = old_kind != new_kind;

        // With the same kind and nothing dropped, a missing key is the user's mistake, and choosing
        // a value would hide it. A drop in any table counts, not only one in `[detector]`.
        let has_dropped_anything = draft.has_dropped_real_system || !draft.dropped_keys.is_empty();
        if !is_new_kind && !has_dropped_anything {
            return;
        }

        for key in DETECTORS.keys_of_kind(&new_kind) {
            let path = format!("detector.{}", key.name);
            let is_from_file = !self.requested.is_given(&path) && !draft.has_chosen(&path);
            if is_new_kind && is_from_file && had_other_meaning(key, old_kind) {
                draft.drop_key(&path);
            }

            match (key.name, &key.default) {
                ("timeout", DefaultValue::Required) => draft.choose_if_missing(&path, timeout),
                // The default of `misses` would not keep the old timeout, so it is overridden,
                // unless the user has given the whole table.
                ("misses", _) if is_new_kind && self.detector != DetectorChange::NewTable => {
                    draft.choose_if_missing(&path, timeout.nanos().div_ceil(interval.nanos()))
                }
                // A margin begins when the next heartbeat is due, one interval after the last.
                ("margin", DefaultValue::Required) => {
                    draft.choose_if_missing(&path, (timeout - interval).max(interval))
                }
                _ => (),
            }
        }
    }
}

/// Whether a key of the new detector meant something else to the old detector.
fn had_other_meaning(key: &KeyDeclaration, old_kind: &str) -> bool {
    // This detector's timeout starts with the first probe without a reply, not the last heartbeat.
    if old_kind == "unanswered" {
        return true;
    }
    // For example, a `window` can be a number of heartbeats or a duration.
    DETECTORS
        .keys_of_kind(old_kind)
        .iter()
        .any(|old| old.name == key.name && old.value_type.to_string() != key.value_type.to_string())
}

impl Draft {
    fn drop_key(&mut self, path: &str) {
        if self.document.remove(path).is_some() {
            self.dropped_keys.push(path.to_owned());
        }
    }

    fn choose(&mut self, path: &str, value: impl ToString) {
        let assignment = Assignment::new(path, value);
        set(&mut self.document, path, &assignment.value);
        self.chosen.push(assignment);
    }

    fn choose_if_missing(&mut self, path: &str, value: impl ToString) {
        if self.document.at(path).is_none() {
            self.choose(path, value);
        }
    }

    fn has_chosen(&self, path: &str) -> bool {
        self.chosen.iter().any(|assignment| assignment.key == path)
    }

    /// A text such as "dropped detector.misses; chose detector.margin=5s". It leaves out swept keys
    /// that were dropped, because their empty columns in the results already show that.
    fn changes_in_words(&self, swept: &[String]) -> Option<String> {
        let mut dropped = self.dropped_keys.clone();
        dropped.retain(|path| !swept.contains(path));
        if self.has_dropped_real_system {
            dropped.insert(0, "the names and rules of the real system".to_owned());
        }
        let chosen = Vec::from_iter(self.chosen.iter().map(Assignment::to_string));

        let mut parts = Vec::new();
        for (verb, keys) in [("dropped", dropped), ("chose", chosen)] {
            if !keys.is_empty() {
                parts.push(format!("{verb} {}", keys.join(", ")));
            }
        }
        (!parts.is_empty()).then(|| parts.join("; "))
    }
}
