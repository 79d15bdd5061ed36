//! Changes the kind of the topology or of the detector, in the same way for every command.
//!
//! A file describes its own kinds. Its keys stay if the readers of the new kinds accept them, and
//! are dropped otherwise. So a new topology or detector needs no code here.
//!
//! A key is *given* if an option or a sweep has set it, and a *misfit* if a reader refuses it.

use std::sync::LazyLock;

use hbsim_base::config::{
    Assignment, DefaultValue, Document, InputFiles, Table, TableDeclaration, ValueKind,
};
use hbsim_base::error::Error;
use hbsim_base::units::Span;
use hbsim_engine::detectors::{DetectorConfig, HeartbeatTiming, rounded_up};
use hbsim_engine::topologies::TopologyConfig;

use super::absent_roles::leave_out_absent_roles;
use super::{Scenario, own_protocol, parameters};

/// The key that chooses the topology.
pub const TOPOLOGY_KIND: &str = "topology.kind";
/// The key that chooses the detector.
pub const DETECTOR_KIND: &str = "detector.kind";
pub(super) const TIMEOUT_KEY: &str = "detector.timeout";

/// The tables with keys that can depend on a kind. An error in one can cause false errors in the
/// later ones. Nodes never change.
const DEPENDENT_TABLES: [&str; 5] = ["topology", "detector", "verdict", "network", "clients"];

/// With another kind, a preset no longer is its real system.
const OF_REAL_SYSTEM: [&str; 4] = ["parameters", "rules", "not_simulated", "evidence"];

/// Both keys count the machines that decide for the cluster.
const MONITOR_COUNTS: [[&str; 2]; 2] = [["monitors", "globals"], ["globals", "monitors"]];

/// Several topologies have this key, but their entries hold different things.
const ENTRY_BYTES: &str = "topology.entry_bytes";

/// A follower must be able to miss a heartbeat or two.
const MIN_ELECTION_INTERVALS: u64 = 3;

static TOPOLOGIES: LazyLock<TableDeclaration> = LazyLock::new(TopologyConfig::table);
static DETECTORS: LazyLock<TableDeclaration> =
    LazyLock::new(<DetectorConfig as Table<HeartbeatTiming>>::declaration);

/// The kinds that a sweep or a comparison tries. A key of an option needs to fit only one of them.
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

/// Whether a path is this one, or lies in its table.
pub(crate) fn is_within(path: &str, outer: &str) -> bool {
    path.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

/// A document whose keys fit its kinds.
pub struct KindChange {
    /// The scenario after the change.
    pub document: Document,
    /// What no longer applies, mostly as paths of keys.
    pub dropped: Vec<String>,
    /// The values that the new kinds need.
    pub(crate) chosen: Vec<Assignment>,
}

/// A document after options or a sweep have set its kinds.
struct Request<'a> {
    document: &'a Document,
    /// The document as it is written, without options.
    written: &'a Document,
    files: &'a InputFiles,
    /// The scenario with the kinds of the file. A file with a sweep may be too incomplete for that.
    original: Option<&'a Scenario>,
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
        return Ok(KindChange::of(document));
    }

    let mut written = document.as_written();
    written.remove("sweep");
    let original = with_original_kinds(&document, &written, files)?;
    let request =
        Request { document: &document, written: &written, files, original: original.as_ref() };

    // A key that an option has set is only dropped if another of the tried kinds uses it.
    let is_swept = |path: &str| {
        tried.swept.iter().any(|swept| is_within(swept, path) || is_within(path, swept))
    };
    let mut change = request.fit(&|given| !is_swept(given) && request.fits_any(given, tried))?;

    // Tell the user what was changed.
    let is_about_topology = request.changes(TOPOLOGY_KIND) || !document.is_given(DETECTOR_KIND);
    let kind_key = if is_about_topology { TOPOLOGY_KIND } else { DETECTOR_KIND };
    if needs_timeout_detector(&document) && !request.changes(TOPOLOGY_KIND) {
        change.document.notes.push(format!(
            "the detector \"{}\" has no timeout, so it was changed to a fixed timeout",
            document.text_at(DETECTOR_KIND).unwrap_or_default()
        ));
    } else if let Some(kind) = document.text_at(kind_key)
        && let Some(text) = change.text(&tried.swept)
    {
        change.document.notes.push(format!("for {kind}: {text}"));
    }

    if request.changes(TOPOLOGY_KIND) {
        change.dropped.extend(leave_out_absent_roles(&mut change.document, files));
    }
    Ok(change)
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

/// The scenario with all changes that fit the kinds of the file. It is an error if the file has a
/// key that does not fit them.
fn with_original_kinds(
    document: &Document,
    written: &Document,
    files: &InputFiles,
) -> Result<Option<Scenario>, Error> {
    let mut original = document.clone();
    for path in [TOPOLOGY_KIND, DETECTOR_KIND] {
        if let Some(kind) = written.text_at(path) {
            set(&mut original, path, ValueKind::Text(kind.to_owned()));
        }
    }
    while let Some(given) = first_misfit(&original, files, &|path| document.is_given(path)) {
        original.remove(&given);
    }

    let error = match Scenario::read(&original, files.clone()) {
        Ok(scenario) => return Ok(Some(scenario)),
        Err(error) => error,
    };
    match Scenario::read(written, files.clone()) {
        // The changes need the new kinds, as a fault of a new role does.
        Ok(scenario) => Ok(Some(scenario)),
        Err(of_file) => {
            // Only what is refused with and without the options is a mistake in the file.
            let mut misfits = of_file.diagnostics().to_vec();
            misfits.retain(|one| one.misfit.is_some() && error.diagnostics().contains(one));
            if misfits.is_empty() {
                Ok(None)
            } else {
                Err(Error::in_document(&written.file().name, misfits))
            }
        }
    }
}

/// The first key that a reader refuses and that may be dropped.
fn first_misfit(
    document: &Document,
    files: &InputFiles,
    may_drop: &dyn Fn(&str) -> bool,
) -> Option<String> {
    let error = Scenario::read(document, files.clone()).err()?;
    for table in DEPENDENT_TABLES {
        for path in error.misfits().map(|misfit| misfit.path.as_str()) {
            let is_in_table = path.rsplit_once('.').is_some_and(|(parent, _)| parent == table);
            if is_in_table && path != TOPOLOGY_KIND && document.at(path).is_some() && may_drop(path)
            {
                return Some(path.to_owned());
            }
        }
    }
    None
}

/// Whether the topology takes no `[detector]` at all, as a protocol of the user's own may do.
fn refuses_detector(document: &Document, files: &InputFiles) -> bool {
    own_protocol(document).is_some()
        && Scenario::read(document, files.clone())
            .is_err_and(|error| error.misfits().any(|misfit| misfit.path == "detector"))
}

fn set(document: &mut Document, path: &str, value: impl ToString) {
    // This fails if the parent of the key is not a table. Reading the scenario reports that.
    let _ = document.set(&Assignment::new(path, value).to_string());
}

impl Request<'_> {
    /// Whether this key names another kind than in the file.
    fn changes(&self, kind: &str) -> bool {
        self.document.text_at(kind) != self.written.text_at(kind)
    }

    /// Drops and chooses keys until they fit the kinds. `may_drop_given` decides about the keys
    /// that an option or a sweep has set.
    fn fit(&self, may_drop_given: &dyn Fn(&str) -> bool) -> Result<KindChange, Error> {
        let mut change = KindChange::of(self.document.clone());
        // An option that replaces a whole table says all that the user wants there.
        let has_new_detector = self.changes(DETECTOR_KIND) && !self.document.is_given("detector")
            || needs_timeout_detector(self.document);
        if self.changes(TOPOLOGY_KIND) || has_new_detector {
            change.document = parameters::resolve(self.document)?.into_owned();
            let mut was_real_system = false;
            for key in OF_REAL_SYSTEM {
                was_real_system |= change.document.remove(key).is_some();
            }
            if was_real_system {
                change.dropped.push("the names and rules of the real system".to_owned());
            }
        }
        if self.changes(TOPOLOGY_KIND) && !self.document.is_given("topology") {
            self.complete_topology(&mut change);
        }
        if needs_timeout_detector(self.document) {
            change.choose(DETECTOR_KIND, "timeout");
        }

        // Read the scenario again and again, each time without one more key that was refused.
        loop {
            self.complete_detector(&mut change);
            let may_drop = |path: &str| {
                if change.has_chosen(path) {
                    return false;
                }
                if self.document.is_given(path) {
                    return path != DETECTOR_KIND && may_drop_given(path);
                }
                self.changes(TOPOLOGY_KIND) || (has_new_detector && path.starts_with("detector."))
            };
            match first_misfit(&change.document, self.files, &may_drop) {
                // Every topology takes a plain timeout.
                Some(path) if path == DETECTOR_KIND => change.choose(&path, "timeout"),
                Some(path) => change.drop_key(&path),
                None => break,
            }
        }

        if self.changes(TOPOLOGY_KIND) && refuses_detector(&change.document, self.files) {
            change.chosen.retain(|chosen| !chosen.key.starts_with("detector."));
            change.drop_key("detector");
        }
        Ok(change)
    }

    /// Whether a key stays with one of the kinds that are tried.
    fn fits_any(&self, path: &str, tried: &TriedKinds) -> bool {
        // One document for each combination of a topology and a detector.
        let mut documents = vec![self.document.clone()];
        for (key, kinds) in [(TOPOLOGY_KIND, &tried.topologies), (DETECTOR_KIND, &tried.detectors)]
        {
            for mut document in documents.clone() {
                for kind in kinds {
                    set(&mut document, key, kind);
                    documents.push(document.clone());
                }
            }
        }

        documents.iter().any(|document| {
            let Ok(KindChange { mut document, .. }) = Request { document, ..*self }.fit(&|_| true)
            else {
                return false;
            };
            leave_out_absent_roles(&mut document, self.files);
            document.at(path).is_some() && Scenario::read(&document, self.files.clone()).is_ok()
        })
    }

    /// The interval and the timeout that the new kinds should have.
    fn timing(&self) -> Option<(Span, Span)> {
        let original = self.original?;
        let interval = original.heartbeat_timing().interval;
        // The wait for a confirmation has a key of its own.
        let confirmation =
            original.verdict.policy.map_or(0.0, |policy| policy.confirm_after.seconds());
        let timeout = rounded_up(Span::from_seconds(original.time_scale().timeout - confirmation));
        Some((interval, timeout.max(interval)))
    }

    fn given_timeout(&self) -> Option<Span> {
        if !self.document.is_given(TIMEOUT_KEY) {
            return None;
        }
        self.document.text_at(TIMEOUT_KEY)?.parse().ok()
    }

    /// Carries the number of monitors and the timing of the file over to the new topology.
    fn complete_topology(&self, change: &mut KindChange) {
        let has_key = |document: &Document, name: &str| {
            let kind = document.text_at(TOPOLOGY_KIND).unwrap_or_default();
            TOPOLOGIES.keys_of_kind(kind).iter().any(|key| key.name == name)
        };
        for [old, new] in MONITOR_COUNTS {
            if has_key(self.document, new)
                && has_key(self.written, old)
                && let Some(entry) = change.document.remove(&format!("topology.{old}"))
            {
                change.choose_if_missing(&format!("topology.{new}"), entry.value.kind);
            }
        }

        if !self.document.is_given(ENTRY_BYTES) {
            change.drop_key(ENTRY_BYTES);
        }

        // The defaults of an election are much shorter than those of all other topologies.
        let Some((interval, timeout)) = self.timing() else { return };
        let had_election = has_key(self.written, "election_timeout");
        let has_election = has_key(self.document, "election_timeout");
        if had_election || has_election {
            change.choose_if_missing("topology.interval", interval);
        }
        if has_election {
            // As in Raft, the longest timeout is twice the shortest.
            let usual = timeout.max(interval.times(MIN_ELECTION_INTERVALS));
            let shortest = self.given_timeout().unwrap_or(usual);
            change.choose_if_missing(
                "topology.election_timeout",
                format!("[\"{shortest}\",\"{}\"]", shortest.times(2)),
            );
        }
    }

    /// Gives the new detector the keys with which it waits about as long as the old one.
    fn complete_detector(&self, change: &mut KindChange) {
        let Some(original) = self.original else { return };
        let Some((interval, timeout)) = self.timing() else { return };
        if original.detector.is_disabled()
            && self.document.text_at(TOPOLOGY_KIND) != Some(original.topology.kind())
        {
            change.choose_if_missing(DETECTOR_KIND, "timeout");
        }
        let [old, new] = [self.written, &change.document]
            .map(|document| document.text_at(DETECTOR_KIND).unwrap_or_default().to_owned());

        if old == new && change.dropped.is_empty() {
            return;
        }

        for key in DETECTORS.keys_of_kind(&new) {
            let path = format!("detector.{}", key.name);
            // The same name can have another meaning: a window counts heartbeats or seconds, and a
            // timeout starts with the last heartbeat or with the first probe that has no reply.
            let has_other_type = DETECTORS.keys_of_kind(&old).iter().any(|other| {
                other.name == key.name && other.value_type.to_string() != key.value_type.to_string()
            });
            if old != new
                && (has_other_type || old == "unanswered")
                && !self.document.is_given(&path)
                && !change.has_chosen(&path)
            {
                change.drop_key(&path);
            }

            match (key.name, &key.default) {
                ("timeout", DefaultValue::Required) => change.choose_if_missing(&path, timeout),
                ("misses", _) if old != new && !self.document.is_given("detector") => {
                    change.choose_if_missing(&path, timeout.nanos().div_ceil(interval.nanos()))
                }
                ("margin", DefaultValue::Required) => {
                    change.choose_if_missing(&path, (timeout - interval).max(interval))
                }
                _ => (),
            }
        }
    }
}

impl KindChange {
    fn of(document: Document) -> KindChange {
        KindChange { document, dropped: Vec::new(), chosen: Vec::new() }
    }

    fn drop_key(&mut self, path: &str) {
        if self.document.remove(path).is_some() {
            self.dropped.push(path.to_owned());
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

    /// What was dropped and chosen, if anything. For a swept key, its empty column says so.
    fn text(&self, swept: &[String]) -> Option<String> {
        let dropped =
            Vec::from_iter(self.dropped.iter().filter(|path| !swept.contains(path)).cloned());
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
