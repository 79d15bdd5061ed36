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
//! is only dropped under the rule of [`GivenMisfits`].

use std::sync::LazyLock;

use hbsim_base::config::{
    Assignment, DefaultValue, Document, InputFiles, KeyDeclaration, Table, TableDeclaration,
    ValueKind,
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

/// The inputs of a change. They stay as they are: all edits go to a [`KindChange`].
struct Request<'a> {
    /// The file alone. It has the old kinds.
    written: &'a Document,
    /// The file with the given keys. It has the new kinds.
    requested: &'a Document,
    files: &'a InputFiles,
    /// `None` if the file is no valid scenario by itself, as can happen in a file with a sweep.
    old: Option<&'a OldSettings>,
}

/// What the new kinds need to know in order to behave like the old ones.
struct OldSettings {
    topology_kind: String,
    /// False if the topology detects failures itself, as SWIM does.
    has_detector: bool,
    interval: Span,
    timeout: Span,
}

impl OldSettings {
    fn of(scenario: Scenario) -> OldSettings {
        let interval = scenario.heartbeat_timing().interval;
        // The wait for a confirmation has a key of its own.
        let confirmation =
            scenario.verdict.policy.map_or(0.0, |policy| policy.confirm_after.seconds());
        let timeout = rounded_up(Span::from_seconds(scenario.time_scale().timeout - confirmation));
        OldSettings {
            topology_kind: scenario.topology.kind().to_owned(),
            has_detector: !scenario.detector.is_disabled(),
            interval,
            timeout: timeout.max(interval),
        }
    }
}

/// What happens to a given key that the new kinds refuse.
#[derive(Clone, Copy)]
enum GivenMisfits<'a> {
    /// With `--set fanout=2 --sweep topology=gossip,pull`, the key is meant for gossip, so pull
    /// drops it. A key that none of the tried kinds uses stays, and so becomes an error.
    DropIfUsedBy(&'a TriedKinds),
    /// For the dry runs that find out whether another kind uses a key. Under this rule, a dry run
    /// never starts a further one.
    Drop,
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
    let old = read_with_old_kinds(&document, &written, files)?.map(OldSettings::of);
    let request = Request { written: &written, requested: &document, files, old: old.as_ref() };
    let mut change = request.fit(GivenMisfits::DropIfUsedBy(tried))?;

    // Tell the user what was changed. A note such as "for swim: dropped topology.monitors" names
    // the topology, unless a detector was given and the topology stays the same.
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

/// Reads the scenario with the kinds of the file, and with the given keys that fit those kinds.
///
/// It is an error if a key of the file does not fit the file's own kinds, because dropping that key
/// would hide a mistake. The result is `None` if the scenario is invalid for another reason.
fn read_with_old_kinds(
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
    // Given keys may be meant for the new kinds. Remove those that the old kinds refuse.
    while let Some(given) =
        misfits(&original, files).into_iter().find(|path| document.is_given(path))
    {
        original.remove(&given);
    }

    let with_options = match Scenario::read(&original, files.clone()) {
        Ok(scenario) => return Ok(Some(scenario)),
        Err(error) => error,
    };
    match Scenario::read(written, files.clone()) {
        // The given keys only work with the new kinds, such as a crash of a coordinator. So use the
        // file alone.
        Ok(scenario) => Ok(Some(scenario)),
        Err(of_file) => {
            // Only what is refused with and without the options is a mistake in the file.
            let mut mistakes = of_file.diagnostics().to_vec();
            mistakes.retain(|one| one.misfit.is_some() && with_options.diagnostics().contains(one));
            if mistakes.is_empty() {
                Ok(None)
            } else {
                Err(Error::in_document(&written.file().name, mistakes))
            }
        }
    }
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

fn set(document: &mut Document, path: &str, value: impl ToString) {
    // This fails if the parent of the key is not a table. Reading the scenario reports that.
    let _ = document.set(&Assignment::new(path, value).to_string());
}

impl Request<'_> {
    /// Whether this key names another kind than in the file.
    fn changes(&self, kind: &str) -> bool {
        self.requested.text_at(kind) != self.written.text_at(kind)
    }

    /// Whether the file's detector keys were written for another kind of detector.
    fn has_new_detector(&self) -> bool {
        // An option that replaces the whole table leaves none of the file's keys.
        let keeps_table = !self.requested.is_given("detector");
        (self.changes(DETECTOR_KIND) && keeps_table) || needs_timeout_detector(self.requested)
    }

    /// Drops and chooses keys until they fit the new kinds.
    fn fit(&self, rule: GivenMisfits<'_>) -> Result<KindChange, Error> {
        let mut change = KindChange::of(self.requested.clone());

        // A preset becomes an ordinary scenario: its parameters are turned into keys.
        if self.changes(TOPOLOGY_KIND) || self.has_new_detector() {
            change.document = parameters::resolve(self.requested)?.into_owned();
            let mut was_real_system = false;
            for key in REAL_SYSTEM_KEYS {
                was_real_system |= change.document.remove(key).is_some();
            }
            if was_real_system {
                change.dropped.push("the names and rules of the real system".to_owned());
            }
        }

        // An option that replaces the whole table says all that the user wants there.
        if self.changes(TOPOLOGY_KIND) && !self.requested.is_given("topology") {
            self.complete_topology(&mut change);
        }
        if needs_timeout_detector(self.requested) {
            change.choose(DETECTOR_KIND, "timeout");
        }

        // Repair one misfit at a time, because the others may only follow from it. The loop ends,
        // because each pass drops or chooses a key, and never drops a key that was chosen.
        loop {
            // The previous pass may have replaced the detector.
            self.complete_detector(&mut change);
            let misfit = misfits(&change.document, self.files)
                .into_iter()
                .find(|path| !change.has_chosen(path) && self.may_drop(path, rule));
            match misfit {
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

    /// Whether a misfit may be dropped. If not, the user gets an error about it later.
    fn may_drop(&self, path: &str, rule: GivenMisfits<'_>) -> bool {
        if !self.requested.is_given(path) {
            // A new topology can affect every table of the file, a new detector only its own.
            return self.changes(TOPOLOGY_KIND)
                || (self.has_new_detector() && path.starts_with("detector."));
        }
        if path == DETECTOR_KIND {
            // A detector that the user has asked for is never replaced.
            return false;
        }
        match rule {
            GivenMisfits::Drop => true,
            GivenMisfits::DropIfUsedBy(tried) => {
                let is_swept = tried
                    .swept
                    .iter()
                    .any(|swept| is_within(swept, path) || is_within(path, swept));
                !is_swept && self.is_used_by_any(path, tried)
            }
        }
    }

    /// Whether a dry run with one of the tried kinds gives a valid scenario that still has the key.
    fn is_used_by_any(&self, path: &str, tried: &TriedKinds) -> bool {
        // One document for each combination of a topology and a detector, the requested ones
        // included. Each pass adds a copy of all documents so far for each tried kind.
        let mut documents = vec![self.requested.clone()];
        for (key, kinds) in [(TOPOLOGY_KIND, &tried.topologies), (DETECTOR_KIND, &tried.detectors)]
        {
            for mut document in documents.clone() {
                for kind in kinds {
                    set(&mut document, key, kind);
                    documents.push(document.clone());
                }
            }
        }

        for requested in &documents {
            let dry_run = Request { requested, ..*self }.fit(GivenMisfits::Drop);
            let Ok(KindChange { mut document, .. }) = dry_run else { continue };
            leave_out_absent_roles(&mut document, self.files);
            if document.at(path).is_some() && Scenario::read(&document, self.files.clone()).is_ok()
            {
                return true;
            }
        }
        false
    }

    fn given_timeout(&self) -> Option<Span> {
        if !self.requested.is_given(TIMEOUT_KEY) {
            return None;
        }
        self.requested.text_at(TIMEOUT_KEY)?.parse().ok()
    }

    /// Carries the number of monitors and the timing of the file over to the new topology.
    fn complete_topology(&self, change: &mut KindChange) {
        let has_key = |document: &Document, name: &str| {
            let kind = document.text_at(TOPOLOGY_KIND).unwrap_or_default();
            TOPOLOGIES.keys_of_kind(kind).iter().any(|key| key.name == name)
        };
        for [old, new] in MONITOR_COUNTS {
            if has_key(self.requested, new)
                && has_key(self.written, old)
                && let Some(entry) = change.document.remove(&format!("topology.{old}"))
            {
                change.choose_if_missing(&format!("topology.{new}"), entry.value.kind);
            }
        }

        if !self.requested.is_given(ENTRY_BYTES) {
            change.drop_key(ENTRY_BYTES);
        }

        // The defaults of an election are much shorter than those of all other topologies. So a
        // change to or from an election must state the old times.
        let Some(&OldSettings { interval, timeout, .. }) = self.old else { return };
        let had_election = has_key(self.written, "election_timeout");
        let has_election = has_key(self.requested, "election_timeout");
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

    /// Gives the new detector the keys with which it waits about as long as the old one. A timeout
    /// of 12 s at an interval of 2 s becomes `timeout = "12s"`, `misses = 6` or `margin = "10s"`.
    fn complete_detector(&self, change: &mut KindChange) {
        let Some(old) = self.old else { return };
        let OldSettings { interval, timeout, .. } = *old;

        // The old topology needed no detector, but the new one may.
        if !old.has_detector && self.requested.text_at(TOPOLOGY_KIND) != Some(&old.topology_kind) {
            change.choose_if_missing(DETECTOR_KIND, "timeout");
        }

        let old_kind = self.written.text_at(DETECTOR_KIND).unwrap_or_default();
        let new_kind = change.document.text_at(DETECTOR_KIND).unwrap_or_default().to_owned();
        let is_new_kind = old_kind != new_kind;
        if !is_new_kind && change.dropped.is_empty() {
            // The detector is still that of the file. If it lacks a key, that is a mistake in the
            // file, and choosing a value would hide it.
            return;
        }

        for key in DETECTORS.keys_of_kind(&new_kind) {
            let path = format!("detector.{}", key.name);
            let is_from_file = !self.requested.is_given(&path) && !change.has_chosen(&path);
            if is_new_kind && is_from_file && had_other_meaning(key, old_kind) {
                change.drop_key(&path);
            }

            match (key.name, &key.default) {
                ("timeout", DefaultValue::Required) => change.choose_if_missing(&path, timeout),
                // The default of `misses` would not keep the old timeout. It only applies if an
                // option has replaced the whole table.
                ("misses", _) if is_new_kind && !self.requested.is_given("detector") => {
                    change.choose_if_missing(&path, timeout.nanos().div_ceil(interval.nanos()))
                }
                // A margin begins when the next heartbeat is due, one interval after the last.
                ("margin", DefaultValue::Required) => {
                    change.choose_if_missing(&path, (timeout - interval).max(interval))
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

    /// A note such as "dropped detector.misses; chose detector.margin=5s". It leaves out swept keys
    /// that were dropped, because their empty columns in the results already show that.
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
