//! Gives a scenario another topology. Its size, network and faults stay.
//!
//! The changes are values for `--set`, so that each result can be repeated with `hbsim run`.
//! Whether a topology has a key is found out by trying it. So a new topology usually needs no code
//! here.

use crate::analysis::tuning::Settings;
use crate::base::config::{Assignment, Document, InputFiles, ValueKind, closest_match};
use crate::base::error::{Error, printable};
use crate::base::units::numbers::counted;
use crate::engine::protocol::Authority;
use crate::model::scenario::{Scenario, remove_empty_tables, resolve_parameters};
use crate::model::topologies::{DetectionModel, TopologyConfig};

/// With √N regions, coordinators and the global monitor have about the same load. More than 20
/// would make the printed commands hard to read.
const MAX_REGIONS: u32 = 20;
/// The longest election timeout is twice the shortest, as in Raft.
const ELECTION_INTERVALS: [u64; 2] = [3, 6];
/// These tables would differ in their effect between the topologies, or some cannot have them.
const LEFT_OUT_TABLES: [&str; 3] = ["verdict", "actions", "clients"];
/// The settings of a real system belong to its own topology. Their values are part of the keys by
/// now.
const LISTS_OF_SYSTEM: [&str; 2] = ["parameters", "rules"];

/// The scenario with one of the topologies.
#[derive(Clone)]
pub(crate) struct Variant {
    pub kind: &'static str,
    /// The changes to the scenario.
    pub changes: Vec<Assignment>,
    /// What was chosen for it, in words.
    pub chosen: Vec<String>,
    /// The keys and tables of the scenario that it does not have.
    pub left_out: Vec<String>,
    /// The changed scenario, with its possible timeouts.
    pub settings: Settings,
}

/// A scenario that is changed step by step.
#[derive(Clone)]
struct Draft<'a> {
    document: Document,
    files: &'a InputFiles,
    /// The keys of `[topology]`, with their values.
    topology: Vec<Assignment>,
    other_changes: Vec<Assignment>,
    chosen: Vec<String>,
    left_out: Vec<String>,
}

impl Variant {
    /// The scenario itself, except that the majority decides if nothing else does.
    pub(crate) fn reference(document: &Document, files: &InputFiles) -> Result<Scenario, Error> {
        let mut draft = Draft::of(document, files)?;
        draft.topology = keys_of(&draft.document, "topology");
        draft.let_majority_decide()?;
        draft.read()
    }

    /// The scenario `own`, which was read from `document`, with a topology of this kind.
    pub(crate) fn of(
        kind: &str,
        own: &Scenario,
        document: &Document,
        files: &InputFiles,
    ) -> Result<Variant, Error> {
        let kind = known_kind(kind)?;
        let variant = || {
            let mut draft = Draft::of(document, files)?;
            draft.leave_out_tables();
            draft.choose_topology(kind, own);
            draft.choose_regions(own)?;
            draft.let_majority_decide()?;
            let settings = Settings::of(draft.changed_document()?, files.clone())?;
            Ok(Variant {
                kind,
                changes: draft.changes(),
                chosen: draft.chosen,
                left_out: draft.left_out,
                settings,
            })
        };
        variant().map_err(|error: Error| {
            error.with_context(format!(
                "So the scenario cannot have the topology {kind}. Replace that part with --set, or \
                 list other topologies after --topologies."
            ))
        })
    }
}

impl<'a> Draft<'a> {
    /// The settings of a real system are replaced by the keys that they stand for.
    fn of(original: &Document, files: &'a InputFiles) -> Result<Draft<'a>, Error> {
        let document = resolve_parameters(original)?.into_owned();
        let text_of = |document: &Document, key: &str| {
            document.root().get(&[key.to_owned()]).map(|value| value.kind.to_string())
        };
        let lists = LISTS_OF_SYSTEM.into_iter().filter(|list| text_of(&document, list).is_some());
        let mut other_changes: Vec<Assignment> =
            lists.map(|list| Assignment::new(list, "[]")).collect();
        for key in Scenario::declaration()
            .all_keys()
            .into_iter()
            .map(|key| key.name)
            .filter(|key| *key != "topology")
        {
            let changed = text_of(&document, key)
                .filter(|text| Some(text) != text_of(original, key).as_ref());
            other_changes.extend(changed.map(|text| Assignment::new(key, text)));
        }
        Ok(Draft {
            document,
            files,
            topology: Vec::new(),
            other_changes,
            chosen: Vec::new(),
            left_out: Vec::new(),
        })
    }

    fn leave_out_tables(&mut self) {
        for table in
            LEFT_OUT_TABLES.into_iter().filter(|table| !keys_of(&self.document, table).is_empty())
        {
            self.other_changes.push(Assignment::new(table, "{}"));
            self.left_out.push(format!("[{table}]"));
        }
    }

    /// Keeps as many keys of the scenario's topology as this one accepts. Its detector is a plain
    /// timeout, if it needs one.
    fn choose_topology(&mut self, kind: &str, own: &Scenario) {
        let mut keys = keys_of(&self.document, "topology");
        keys.retain(|written| !["kind", "interval"].contains(&&*written.key));
        let interval = own.heartbeat_timing().interval;
        self.topology = vec![
            Assignment::new("kind", quoted(kind)),
            Assignment::new("interval", quoted(interval)),
        ];
        // The default of a leader only fits its own short interval. Any valid one will do, because
        // it is varied.
        let [min, max] = ELECTION_INTERVALS.map(|intervals| quoted(interval.times(intervals)));
        let mut with_election = self.clone();
        with_election.set_key(Assignment::new("election_timeout", format!("[{min},{max}]")));
        // All are invalid if something else does not fit. Then the error must only be about that.
        let errors =
            |draft: &Draft<'_>| draft.read().err().map_or(0, |error| error.diagnostics().len());
        let drafts = [self.with_detectors(own), with_election.with_detectors(own)];
        *self = drafts.into_iter().flatten().min_by_key(errors).expect("there are four");
        let mut with_all = self.clone();
        keys.iter().for_each(|key| with_all.set_key(key.clone()));
        if with_all.read().is_ok() {
            return *self = with_all;
        }
        for key in keys {
            if !self.try_key(key.clone()) {
                self.left_out.push(format!("topology.{}", key.key));
            }
        }
    }

    /// Itself without a detector, and with a plain timeout.
    fn with_detectors(&self, own: &Scenario) -> [Draft<'a>; 2] {
        let written = keys_of(&self.document, "detector");
        let is_plain_timeout = !written.is_empty()
            && written.iter().all(|key| ["kind", "timeout"].contains(&&*key.key));
        let [mut without, mut with_timeout] = [self.clone(), self.clone()];
        if !written.is_empty() {
            without.other_changes.push(Assignment::new("detector", "{}"));
            without.left_out.push("[detector]".to_owned());
        }
        if !is_plain_timeout || own.detector.kind.kind() != "timeout" {
            // Any valid timeout will do, because it is varied.
            let changes = [
                Assignment::new("detector", "{kind=\"timeout\"}"),
                Assignment::new("detector.timeout", own.duration),
            ];
            with_timeout.other_changes.extend(changes);
            with_timeout.chosen.push("a plain timeout as the detector".to_owned());
        }
        [without, with_timeout]
    }

    /// Divides the nodes if the topology has coordinators, and the scenario has no regions.
    fn choose_regions(&mut self, own: &Scenario) -> Result<(), Error> {
        let members = own.cluster().members;
        if self.read()?.cluster().coordinators == 0 || !own.members.regions.is_empty() {
            return Ok(());
        }
        let count = (libm::sqrt(members.into()).round() as u32).min(MAX_REGIONS);
        let region = |(number, name): (u32, char)| {
            format!("{name}={}", (members + count - 1 - number) / count)
        };
        let regions: Vec<String> = (0..count).zip('a'..).map(region).collect();
        self.other_changes
            .push(Assignment::new("cluster", format!("{{regions={{{}}}}}", regions.join(","))));
        self.chosen.push(counted(count.into(), "region"));
        Ok(())
    }

    /// Otherwise a single member that is cut off would declare all that it watches dead.
    fn let_majority_decide(&mut self) -> Result<(), Error> {
        let scenario = self.read()?;
        if scenario.topology_properties().authority != Authority::FirstObserver
            || scenario.cluster().non_members() > 0
        {
            return Ok(());
        }
        let key = match scenario.topology_model().detection {
            DetectionModel::Observers { observers: ..=1, .. } => return Ok(()),
            DetectionModel::Observers { observers, .. } => {
                Assignment::new("quorum", observers / 2 + 1)
            }
            _ => Assignment::new("verdict_by", quoted("majority")),
        };
        if self.try_key(key.clone()) {
            self.chosen.push(format!("topology.{key}"));
        }
        Ok(())
    }

    fn set_key(&mut self, key: Assignment) {
        self.topology.retain(|other| other.key != key.key);
        self.topology.push(key);
    }

    /// Sets a key of `[topology]`, if the scenario is valid with it.
    fn try_key(&mut self, key: Assignment) -> bool {
        let mut changed = self.clone();
        changed.set_key(key);
        changed.read().map(|_| *self = changed).is_ok()
    }

    fn changes(&self) -> Vec<Assignment> {
        let keys: Vec<String> = self.topology.iter().map(Assignment::to_string).collect();
        [&[Assignment::new("topology", format!("{{{}}}", keys.join(",")))], &self.other_changes[..]]
            .concat()
    }

    fn changed_document(&self) -> Result<Document, Error> {
        let mut document = self.document.clone();
        self.changes().iter().try_for_each(|change| document.set(&change.to_string()))?;
        remove_empty_tables(&mut document);
        Ok(document)
    }

    fn read(&self) -> Result<Scenario, Error> {
        Scenario::read(&self.changed_document()?, self.files.clone())
    }
}

/// The keys that are written in a table, with their values as TOML.
fn keys_of(document: &Document, table: &str) -> Vec<Assignment> {
    match document.root().get(&[table.to_owned()]).map(|value| &value.kind) {
        Some(ValueKind::Table(keys)) => {
            keys.iter().map(|(key, entry)| Assignment::new(key, &entry.value.kind)).collect()
        }
        _ => Vec::new(),
    }
}

fn quoted(text: impl ToString) -> String {
    ValueKind::Text(text.to_string()).to_string()
}

fn known_kind(kind: &str) -> Result<&'static str, Error> {
    let kinds = TopologyConfig::KINDS;
    kinds.iter().copied().find(|known| *known == kind).ok_or_else(|| {
        let help = match closest_match(kind, kinds.iter().copied()) {
            Some(meant) => format!("did you mean {meant}?"),
            None => format!("list some of {}", kinds.join(",")),
        };
        Error::invalid(format!("there is no topology {}", printable(kind))).with_help(help)
    })
}
