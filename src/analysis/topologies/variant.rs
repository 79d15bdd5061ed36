//! The scenario with one of the compared topologies, as `--set topology=…` gives it.
//!
//! The user's *own* variant keeps its topology and its detector. Each other variant gets a plain
//! timeout, which the comparison chooses so that the detection times match.

use hbsim_base::config::{Assignment, Document, InputFiles, closest_match};
use hbsim_base::error::{Error, printable};
use hbsim_sim::model::TopologyConfig;
use hbsim_sim::scenario::{
    DETECTOR_KIND, KindChange, Scenario, TOPOLOGY_KIND, TriedKinds, change_kinds,
};

use crate::analysis::search::nearest;
use crate::analysis::settings::Settings;

/// The scenario with one of the topologies.
pub(crate) struct Variant {
    /// What tables call it.
    pub name: &'static str,
    /// Whether it got TCP, because its messages are too large for UDP.
    pub needs_tcp: bool,
    /// The values for `--set` with which `hbsim run` has the same scenario.
    changes: Vec<Assignment>,
    settings: Settings,
    /// The timeouts that the topology accepts, in ascending order. The scenario itself has none.
    timeouts: Vec<f64>,
}

impl Variant {
    /// The scenario in `document`, with TCP if it needs that, and with a timeout that stays as it
    /// is. `changes` have led to this document, so the user's own variant has none.
    pub(crate) fn new(
        mut document: Document,
        files: &InputFiles,
        mut changes: Vec<Assignment>,
    ) -> Result<Variant, Error> {
        let needs_tcp = Scenario::read(&document, files.clone())?.too_large_message().is_some();
        if needs_tcp {
            let tcp = Assignment::new("network.transport", "tcp");
            document.set(&tcp.to_string())?;
            changes.push(tcp);
        }
        let settings = Settings::of(document, files.clone())?;
        let name = settings.current.topology.kind();
        Ok(Variant { name, needs_tcp, changes, settings, timeouts: Vec::new() })
    }

    /// Gives a scenario this topology, and a plain timeout that can be varied.
    pub(crate) fn with_topology(
        kind: &str,
        base: &Document,
        files: &InputFiles,
        tried: &TriedKinds,
    ) -> Result<Variant, Error> {
        let kind = known_kind(kind, base)?;
        let mut changes = vec![Assignment::new(TOPOLOGY_KIND, kind)];
        if base.text_at(DETECTOR_KIND) != Some("timeout") {
            changes.push(Assignment::new(DETECTOR_KIND, "timeout"));
        }
        let mut document = base.clone();

        // A fault cannot select the leader in a topology that has none.
        let has_leader = ["leader", "lease"].contains(&kind);
        if !has_leader {
            for path in faults_of_leader(base) {
                document.notes.push(format!("without a leader, {path} is a random node"));
                changes.push(Assignment::new(&path, "random:1"));
            }
        }
        for change in &changes {
            document.set(&change.to_string())?;
        }
        let KindChange { document, dropped_keys, dropped_faults } =
            change_kinds(document, files, tried)?;

        // The new topology has dropped the keys that it does not know. If the user has set one of
        // them with an option, `hbsim run` would refuse that. So a further change replaces the
        // whole table by the keys that remain.
        for path in dropped_keys.iter().chain(&dropped_faults) {
            if base.is_given(path)
                && let Some((table, _)) = path.split_once('.')
            {
                let remaining =
                    document.at(table).map_or("{}".to_owned(), |keys| keys.kind.to_string());
                changes.push(Assignment::new(table, remaining));
            }
        }

        let context = format!(
            "So the scenario cannot have the topology {kind}. Replace that part with --set, or \
             list other topologies after --topologies."
        );
        let mut variant =
            Variant::new(document, files, changes).map_err(|error| error.with_context(context))?;

        let settings = &mut variant.settings;
        if settings.current.topology.own_timeout().is_some() {
            let help = format!(
                "make {kind} the topology of the scenario, and list only the others after \
                 --topologies"
            );
            let reason =
                format!("{kind} has its own failure detector, whose timeout hbsim cannot vary");
            return Err(Error::invalid(reason).with_help(help));
        }

        settings.adapt_to_override(DETECTOR_KIND);
        // Round values would be too far apart to match a detection time.
        settings.round = |seconds| seconds;
        let timeouts = valid_timeouts(settings);
        if timeouts.is_empty() {
            let reason = format!(
                "runs of {} are too short for the timeouts of {kind}",
                settings.current.duration
            );
            return Err(
                Error::invalid(reason).with_help("increase duration, or shorten topology.interval")
            );
        }
        Ok(Variant { timeouts, ..variant })
    }

    /// The scenario before its timeout is chosen.
    pub(crate) fn scenario(&self) -> &Scenario {
        &self.settings.current
    }

    /// Whether this is the user's scenario, which alone has no timeouts to choose from.
    pub(crate) fn is_own(&self) -> bool {
        self.timeouts.is_empty()
    }

    /// The valid timeout that is closest to these seconds; `None` for the scenario itself.
    pub(super) fn timeout_near(&self, seconds: f64) -> Option<f64> {
        self.timeouts.get(nearest(&self.timeouts, seconds)).copied()
    }

    /// The scenario with a timeout or with its own, and the values for `--set` that give it.
    pub(crate) fn with_timeout(
        &self,
        timeout: Option<f64>,
    ) -> Result<(Scenario, Vec<Assignment>), Error> {
        let Some(timeout) = timeout else {
            return Ok((self.scenario().clone(), self.changes.clone()));
        };
        let assignments = self.settings.with_timeout(timeout)?.assignments;
        let mut changes = self.changes.clone();
        for assignment in &assignments {
            changes.push(Assignment::parse("--set", assignment)?);
        }
        Ok((self.settings.scenario_with(&assignments)?, changes))
    }
}

/// The timeouts that fit into a run, and are not too short for the topology. An election timeout,
/// for example, must be longer than the interval.
fn valid_timeouts(settings: &Settings) -> Vec<f64> {
    let mut timeouts = settings.timeouts.values.clone();
    timeouts.retain(|timeout| *timeout < settings.current.duration.seconds());
    let first_valid = timeouts.partition_point(|timeout| settings.with_timeout(*timeout).is_err());
    timeouts.split_off(first_valid)
}

/// The paths of the keys by which faults select the leader.
fn faults_of_leader(document: &Document) -> impl Iterator<Item = String> {
    let faults = (0..)
        .map(|number| format!("faults.{number}"))
        .take_while(|fault| document.at(fault).is_some());
    faults
        .flat_map(|fault| ["nodes", "isolate"].map(|key| format!("{fault}.{key}")))
        .filter(|path| document.text_at(path) == Some("leader"))
}

fn known_kind(kind: &str, document: &Document) -> Result<&'static str, Error> {
    let added = document.added_kinds.iter().map(|kind| kind.name);
    let kinds = Vec::from_iter(TopologyConfig::KINDS.iter().copied().chain(added));
    kinds.iter().copied().find(|known| *known == kind).ok_or_else(|| {
        let help = match closest_match(kind, kinds.iter().copied()) {
            Some(meant) => format!("did you mean {meant}?"),
            None => format!("list some of {}", kinds.join(",")),
        };
        Error::invalid(format!("there is no topology {}", printable(kind))).with_help(help)
    })
}
