//! What users of this crate see: a scenario that is always valid, and what can be done with it.

use std::fmt::{self, Display};
use std::fs;
use std::path::Path;

use hbsim_base::config::{Assignment, Document};
use hbsim_base::error::Error;
use hbsim_base::files::file_error;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::cell::CellResult;
use crate::own::{AnyDetector, Detector, DynDetector, Node, add_kind, kind_of};
use crate::results::Estimates;
use crate::runner::{Journal, Plan, Resources, Row, RunControl, Runner};
use crate::scenario::{
    Scenario as Settings, TOPOLOGY_KIND, TriedKinds, change_kinds, remove_empty_tables,
    set_from_argument,
};
use crate::sweep::{Sweep, take_first_case};

/// A cluster, its protocol and its faults. It is always valid.
///
/// Its settings depend on each other: three missed heartbeats take longer with another interval. So
/// they can only be changed through [`with`](Self::with), which checks the whole scenario again.
///
/// ```compile_fail,E0609
/// fn mix(mut scenario: hbsim_sim::Scenario, other: hbsim_sim::Scenario) {
///     scenario.topology = other.topology;
/// }
/// ```
///
/// ```compile_fail,E0609
/// fn wait(mut scenario: hbsim_sim::Scenario) {
///     scenario.warmup = hbsim_sim::Span::from_secs(500);
/// }
/// ```
#[derive(Clone)]
pub struct Scenario {
    /// The text with all changes. Its keys are not yet fitted to a changed topology or detector, so
    /// that the order of the changes does not matter.
    document: Document,
    settings: Settings,
}

/// One combination of values in a [sweep](Scenario::sweep).
#[derive(Debug)]
pub struct SweepRow {
    /// The value of each swept key, in their order. A key that does not apply here has `""`.
    pub values: Vec<String>,
    /// The results, or why this combination cannot be simulated.
    pub estimates: Result<Estimates, Error>,
}

impl Scenario {
    /// Reads the text of a scenario.
    pub fn from_toml(text: &str) -> Result<Scenario, Error> {
        Scenario::checked(Document::parse("scenario", text)?)
    }

    /// Reads a scenario file.
    pub fn from_file(path: impl AsRef<Path>) -> Result<Scenario, Error> {
        let path = path.as_ref();
        let text = fs::read_to_string(path).map_err(|error| file_error("read", path, &error))?;
        let document = Document::parse(&path.to_string_lossy(), &text)?;
        Scenario::checked(document)
    }

    /// A copy with another value, as with `hbsim run --set KEY=VALUE`.
    ///
    /// The key is a path such as `faults.0.at`, or a short name such as `timeout`, `nodes` or
    /// `topology`. The value is TOML, but a string needs no quotes.
    pub fn with(&self, key: &str, value: impl Display) -> Result<Scenario, Error> {
        self.with_all(&[(key, &value.to_string())])
    }

    /// A copy with several other values, which need only be valid together.
    pub fn with_all(&self, changes: &[(&str, &str)]) -> Result<Scenario, Error> {
        let mut document = self.document.clone();
        for (key, value) in changes {
            set_from_argument(&mut document, &format!("{key}={value}"), key, value)?;
        }
        Scenario::checked(document)
    }

    /// A copy whose nodes run your protocol. `name` becomes its `topology`, and each field of its
    /// settings a key that can be changed or swept.
    pub fn with_protocol<N: Node>(&self, name: &'static str) -> Result<Scenario, Error>
    where
        N::Settings: Default + Serialize + DeserializeOwned,
    {
        /// A version only matters for runs that are stored.
        const VERSION: &str = "1";

        let mut scenario = self.clone();
        add_kind(&mut scenario.document.added_kinds, kind_of::<N>(name, VERSION))
            .map_err(Error::invalid)?;
        scenario.with(TOPOLOGY_KIND, name)
    }

    /// Simulates all runs, on all cores. The numbers are those of `hbsim run`.
    pub fn run(&self) -> Result<Estimates, Error> {
        self.run_detector(None)
    }

    /// Simulates all runs with your detector. All other settings still apply.
    pub fn run_with(&self, detector: &impl Detector) -> Result<Estimates, Error> {
        if self.settings.detector.is_disabled() {
            let kind = self.settings.topology.kind();
            let reason = format!("topology kind \"{kind}\" has its own failure detector");
            return Err(Error::invalid(reason).with_help("try your detector with another topology"));
        }
        self.run_detector(Some(detector.as_any_detector()))
    }

    /// Simulates each combination of values, as with `hbsim sweep --sweep KEY=VALUES`.
    ///
    /// The values of a key are a list such as `1s,2s,5s`, or a range such as `1s..10s log 5`. The
    /// last key changes fastest. All rows get the same crashes and pauses.
    ///
    /// A misspelled key or value fails the whole sweep. Values that only contradict other settings
    /// fail their row.
    pub fn sweep(&self, axes: &[(&str, &str)]) -> Result<Vec<SweepRow>, Error> {
        let axes = Vec::from_iter(axes.iter().map(|(key, values)| Assignment::new(key, values)));
        let mut document = self.document.clone();
        let sweep = Sweep::extract(&mut document, &axes, &[])?;
        let plan = Plan::of_sweep(document, sweep)?;
        if plan.labels(0).len() < axes.len() {
            return Err(Error::invalid("a key is swept twice")
                .with_help("list all its values together, as in \"2s,5s\""));
        }
        let mut journal = simulate(&plan, None)?;

        let mut rows = Vec::new();
        for (values, row) in plan.rows() {
            let estimates = match row {
                Row::Cell(cell) => estimates_of(&plan, cell, &mut journal),
                Row::Impossible(reason) => Err(Error::invalid(reason)),
            };
            rows.push(SweepRow { values, estimates });
        }
        Ok(rows)
    }

    /// What is doubtful about the scenario, and what a change has altered besides its own key.
    pub fn warnings(&self) -> Vec<String> {
        self.settings.warnings()
    }

    /// The scenario with all changes and all defaults.
    pub fn to_toml(&self) -> Result<String, Error> {
        self.settings.to_resolved_toml()
    }

    fn checked(mut document: Document) -> Result<Scenario, Error> {
        take_first_case(&mut document)?;
        remove_empty_tables(&mut document);
        let fitted = change_kinds(document.clone(), &TriedKinds::default())?.document;
        let settings = Settings::read(&fitted)?;
        Ok(Scenario { document, settings })
    }

    fn run_detector(&self, detector: Option<AnyDetector<'_>>) -> Result<Estimates, Error> {
        let plan = Plan::of_scenarios(vec![self.settings.clone()]);
        estimates_of(&plan, 0, &mut simulate(&plan, detector)?)
    }
}

impl fmt::Debug for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.settings.fmt(f)
    }
}

fn simulate(plan: &Plan, detector: Option<AnyDetector<'_>>) -> Result<Journal, Error> {
    let keeps_runs = true;
    let threads = Resources::default().admit(plan, keeps_runs)?;
    let runner = Runner { threads, detector, ..Runner::new(plan) };
    let mut journal = Journal::in_memory();
    runner.run(&mut journal, &RunControl::default(), &mut [])?;
    Ok(journal)
}

fn estimates_of(plan: &Plan, cell: u32, journal: &mut Journal) -> Result<Estimates, Error> {
    let CellResult { records, .. } = CellResult::read(plan, cell, journal)?;
    if records.is_empty() {
        let error = Error::invalid("a message is too large for UDP");
        return Err(error.with_help("set network.transport to \"tcp\""));
    }
    Ok(Estimates::of(&records))
}
