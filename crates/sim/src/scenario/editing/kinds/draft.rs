//! The rules by which a scenario is adapted to a new kind of topology or detector.
//!
//! [`adapt`] *drops* the keys that the new kinds refuse, and *chooses* values for those that they
//! need, so that the cluster waits about as long as before. If a new kind needs a value for another
//! key, add a rule to `complete_topology` or `complete_detector`.
//!
//! A key is *given* if it comes from an option or a sweep, and not from the file. A *misfit* is a
//! key that is refused when the scenario is read.

use std::sync::LazyLock;

use hbsim_base::config::{
    Assignment, DefaultValue, Document, KeyDeclaration, Table, TableDeclaration,
};
use hbsim_base::error::Error;
use hbsim_base::units::Span;
use hbsim_engine::detectors::{DetectorConfig, HeartbeatTiming};
use hbsim_engine::topologies::TopologyConfig;

use super::old_settings::{OldSettings, Timing};
use super::{DETECTOR_KIND, KindChange, TIMEOUT_KEY, TOPOLOGY_KIND, misfits, set};
use crate::scenario::{Scenario, own_protocol, resolve_parameters};

/// The keys with which a preset describes a real system. They no longer hold with another kind.
const REAL_SYSTEM_KEYS: [&str; 5] = ["parameters", "rules", "not_simulated", "evidence", "samples"];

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

/// Adapts `requested`, which is the file with the keys that options or a sweep have given.
/// `may_drop_given` says whether such a key may be dropped if the new kinds refuse it.
pub(super) fn adapt<'a>(
    requested: &'a Document,
    old: &OldSettings,
    may_drop_given: impl Fn(&str) -> bool,
) -> Result<Draft<'a>, Error> {
    let topology = requested.text_at(TOPOLOGY_KIND).unwrap_or_default();
    let has_new_topology = topology != old.topology;
    let mut draft = Draft {
        requested,
        has_new_topology,
        document: requested.clone(),
        has_dropped_real_system: false,
        dropped_keys: Vec::new(),
        chosen: Vec::new(),
    };

    // A table that is given as a whole, as in `--set 'detector={kind="phi"}'`, has no old keys.
    let has_old_topology_keys = has_new_topology && !requested.is_given("topology");
    let has_new_detector = needs_timeout_detector(requested)
        || requested.text_at(DETECTOR_KIND).unwrap_or_default() != old.detector;
    let has_old_detector_keys = has_new_detector && !requested.is_given("detector");

    // A preset becomes an ordinary scenario: its parameters are turned into keys.
    if has_new_topology || has_old_detector_keys {
        draft.document = resolve_parameters(requested)?.into_owned();
        for key in REAL_SYSTEM_KEYS {
            draft.has_dropped_real_system |= draft.document.remove(key).is_some();
        }
    }

    // Choose what the new kinds need.
    if has_old_topology_keys {
        draft.complete_topology(old);
    }
    if needs_timeout_detector(requested) {
        draft.choose(DETECTOR_KIND, "timeout");
    }
    if old.topology_without_detector.is_some_and(|kind| kind != topology) {
        draft.choose_if_missing(DETECTOR_KIND, "timeout");
    }
    draft.complete_detector(old);

    // Drop what they refuse. A new topology can affect every table, a new detector only its own.
    let may_drop = |path: &str| {
        if requested.is_given(path) {
            return may_drop_given(path);
        }
        has_new_topology || (has_old_detector_keys && path.starts_with("detector."))
    };
    let has_plain_timeout = draft.document.text_at(DETECTOR_KIND) == Some("timeout");
    if has_new_topology && !has_plain_timeout && !requested.is_given(DETECTOR_KIND) {
        // The new topology may refuse the file's detector, but only says so once it is valid
        // itself. Every built-in topology takes a plain timeout instead.
        draft.drop_misfits(|path| path.starts_with("topology.") && may_drop(path));
        if draft.refuses(DETECTOR_KIND) {
            draft.choose(DETECTOR_KIND, "timeout");
            draft.complete_detector(old);
        }
    }
    draft.drop_misfits(|path| path != DETECTOR_KIND && may_drop(path));

    // A detector that keeps its kind can lack a key, too. If nothing was dropped, that is the
    // user's mistake, which a chosen value would hide.
    if draft.has_dropped_real_system || !draft.dropped_keys.is_empty() {
        draft.choose_required_detector_keys(old);
    }

    // A protocol of the user's own may take no detector at all.
    if has_new_topology && own_protocol(requested).is_some() && draft.refuses("detector") {
        draft.chosen.retain(|chosen| !chosen.key.starts_with("detector."));
        draft.drop_key("detector");
    }
    Ok(draft)
}

/// Whether an option sets a timeout, although the detector of the file has no such key.
pub(super) fn needs_timeout_detector(document: &Document) -> bool {
    // With another detector, a preset would no longer be its real system.
    let is_real_system = document.at("parameters").is_some() && !document.is_given(TOPOLOGY_KIND);
    document.is_given(TIMEOUT_KEY)
        && !document.is_given(DETECTOR_KIND)
        && !is_real_system
        && document.text_at(DETECTOR_KIND).is_some_and(|kind| !has_key(&DETECTORS, kind, "timeout"))
}

/// A document that is being adapted, and what has been done to it so far.
pub(super) struct Draft<'a> {
    /// The document before any edit. It tells which keys the user has given.
    requested: &'a Document,
    has_new_topology: bool,
    document: Document,
    /// Whether any of the [`REAL_SYSTEM_KEYS`] was removed.
    has_dropped_real_system: bool,
    dropped_keys: Vec<String>,
    chosen: Vec<Assignment>,
}

impl Draft<'_> {
    /// Carries the number of monitors and the timing of the file over to the new topology.
    fn complete_topology(&mut self, old: &OldSettings) {
        let new_kind = self.requested.text_at(TOPOLOGY_KIND).unwrap_or_default();

        for [old_key, new_key] in MONITOR_COUNTS {
            let new_path = format!("topology.{new_key}");
            if has_key(&TOPOLOGIES, &old.topology, old_key)
                && has_key(&TOPOLOGIES, new_kind, new_key)
                && self.document.at(&new_path).is_none()
                && let Some(entry) = self.document.remove(&format!("topology.{old_key}"))
            {
                self.choose(&new_path, entry.value.kind);
            }
        }

        if !self.requested.is_given(ENTRY_BYTES) {
            self.drop_key(ENTRY_BYTES);
        }

        // The defaults of an election are much shorter than those of all other topologies. So a
        // change to or from an election must state the old times.
        let Some(Timing { interval, timeout }) = old.timing else { return };
        let had_election = has_key(&TOPOLOGIES, &old.topology, "election_timeout");
        let has_election = has_key(&TOPOLOGIES, new_kind, "election_timeout");
        if had_election || has_election {
            self.choose_if_missing("topology.interval", interval);
        }
        if has_election {
            // As in Raft, the longest timeout is twice the shortest.
            let usual = timeout.max(interval.times(MIN_ELECTION_INTERVALS));
            let shortest = given_timeout(self.requested).unwrap_or(usual);
            self.choose_if_missing(
                "topology.election_timeout",
                format!("[\"{shortest}\",\"{}\"]", shortest.times(2)),
            );
        }
    }

    /// Gives a new detector the keys with which it waits about as long as the old one. A timeout
    /// of 12 s at an interval of 2 s becomes `timeout = "12s"`, `misses = 6` or `margin = "10s"`.
    fn complete_detector(&mut self, old: &OldSettings) {
        let Some(Timing { interval, timeout }) = old.timing else { return };
        let new_kind = self.document.text_at(DETECTOR_KIND).unwrap_or_default().to_owned();
        if new_kind == old.detector {
            return;
        }

        for key in DETECTORS.keys_of_kind(&new_kind) {
            let path = format!("detector.{}", key.name);
            if !self.requested.is_given(&path) && had_other_meaning(key, &old.detector) {
                self.drop_key(&path);
            }

            // The default of `misses` would not keep the old timeout, so it is overridden, unless
            // the user has given the whole table.
            if key.name == "misses" && !self.requested.is_given("detector") {
                self.choose_if_missing(&path, timeout.nanos().div_ceil(interval.nanos()));
            }
        }
        self.choose_required_detector_keys(old);
    }

    fn choose_required_detector_keys(&mut self, old: &OldSettings) {
        let Some(Timing { interval, timeout }) = old.timing else { return };
        let kind = self.document.text_at(DETECTOR_KIND).unwrap_or_default();
        for key in DETECTORS.keys_of_kind(kind) {
            match (key.name, &key.default) {
                ("timeout", DefaultValue::Required) => self.choose_if_missing(TIMEOUT_KEY, timeout),
                // A margin begins when the next heartbeat is due, one interval after the last.
                ("margin", DefaultValue::Required) => {
                    self.choose_if_missing("detector.margin", (timeout - interval).max(interval))
                }
                _ => (),
            }
        }
    }

    /// Drops the keys that the scenario refuses. It reads the scenario anew after each, because the
    /// other errors may only have followed from that key.
    fn drop_misfits(&mut self, may_drop: impl Fn(&str) -> bool) {
        while let Some(path) = misfits(&self.document)
            .into_iter()
            .find(|path| !self.has_chosen(path) && may_drop(path))
        {
            self.drop_key(&path);
        }
    }

    fn refuses(&self, path: &str) -> bool {
        Scenario::read(&self.document)
            .is_err_and(|error| error.misfits().any(|misfit| misfit.path == path))
    }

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

    /// Notes the changes for the user, and leaves out the faults of nodes that no longer exist.
    pub(super) fn finish(mut self, swept: &[String]) -> KindChange {
        self.document.notes.extend(self.note(swept));

        let mut change = KindChange {
            document: self.document,
            dropped_keys: self.dropped_keys,
            dropped_faults: Vec::new(),
            has_new_topology: self.has_new_topology,
        };
        change.fit_faults();
        change
    }

    /// A text such as "for chen: dropped detector.misses; chose detector.margin=5s".
    fn note(&self, swept: &[String]) -> Option<String> {
        if !self.has_new_topology && needs_timeout_detector(self.requested) {
            return Some(format!(
                "the detector \"{}\" has no timeout, so it was changed to a fixed timeout",
                self.requested.text_at(DETECTOR_KIND)?
            ));
        }

        // The empty column of a swept key already shows that it was dropped.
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
        if parts.is_empty() {
            return None;
        }

        let mut new_kinds = Vec::new();
        let has_given_detector = self.requested.is_given(DETECTOR_KIND);
        if self.has_new_topology || !has_given_detector {
            new_kinds.push(self.requested.text_at(TOPOLOGY_KIND)?);
        }
        if has_given_detector {
            new_kinds.push(self.requested.text_at(DETECTOR_KIND)?);
        }
        Some(format!("for {}: {}", new_kinds.join(" with "), parts.join("; ")))
    }
}

fn has_key(table: &TableDeclaration, kind: &str, name: &str) -> bool {
    table.keys_of_kind(kind).iter().any(|key| key.name == name)
}

fn given_timeout(document: &Document) -> Option<Span> {
    if !document.is_given(TIMEOUT_KEY) {
        return None;
    }
    document.text_at(TIMEOUT_KEY)?.parse().ok()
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
