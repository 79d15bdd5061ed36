//! `compare --topologies`: simulates one scenario with several topologies.

use hbsim_base::config::Assignment;
use hbsim_base::error::Error;
use hbsim_base::units::rough_duration;
use hbsim_report::Report;
use hbsim_sim::cell::CellResult;
use hbsim_sim::runner::{Plan, work_of};
use hbsim_sim::scenario::{DETECTOR_KIND, Scenario, TOPOLOGY_KIND, TriedKinds, change_kinds};

use super::command_line::command_line;
use super::steps::NumberedSteps;
use super::{Request, ScenarioInput, Workspace};
use crate::analysis::topologies::{
    Simulator, USUAL_TOPOLOGIES, Variant, compare_topologies, expected_steps,
};
use crate::answers::TopologiesReport;

/// Users are told beforehand if a comparison takes more seconds than this.
const LONG: f64 = 60.0;

pub(super) struct TopologiesCommand {
    /// With full paths in `set`, so that the changes of a variant can replace them.
    input: ScenarioInput,
    reference: Scenario,
    variants: Vec<Variant>,
    with_curves: bool,
}

impl TopologiesCommand {
    pub(super) fn prepare(
        input: &mut ScenarioInput,
        kinds: &[String],
        with_curves: bool,
    ) -> Result<TopologiesCommand, Error> {
        let (document, files) = (input.base_document()?, input.input_files());
        let kinds = if kinds.is_empty() { &USUAL_TOPOLOGIES.map(str::to_owned)[..] } else { kinds };

        // The scenario's own kinds are simulated, too, as the reference.
        let [topology, detector] =
            [TOPOLOGY_KIND, DETECTOR_KIND].map(|path| document.text_at(path).map(str::to_owned));
        let tried = TriedKinds {
            topologies: [kinds, topology.as_slice()].concat(),
            detectors: Vec::from_iter(detector),
            swept: Vec::new(),
        };
        let own = change_kinds(document.clone(), &files, &tried)?.document;
        let reference = Scenario::read(&own, files.clone())?;
        input.files.clone_from(&reference.files);

        let mut variants: Vec<Variant> = Vec::new();
        for kind in kinds {
            // A timeout that cannot be varied only has the row of the scenario itself.
            let topology = &reference.topology;
            let is_shown = topology.kind() == kind && topology.own_timeout().is_some();
            if !is_shown && variants.iter().all(|variant| variant.kind != kind) {
                variants.push(Variant::of(kind, &document, &files, &tried)?);
            }
        }

        let input = input.clone().with_full_paths(&document);
        Ok(TopologiesCommand { input, reference, variants, with_curves })
    }

    /// What will probably be simulated, for the scenario itself and for each topology.
    pub(super) fn expected_parts(&self) -> Result<Vec<(String, Vec<Plan>)>, Error> {
        let own = Plan::of_scenarios(vec![self.reference.clone()]);
        let mut parts = vec![("your scenario".to_owned(), vec![own])];
        for variant in &self.variants {
            let steps = expected_steps(variant, self.with_curves)?.into_iter();
            parts.push((variant.kind.to_owned(), steps.map(Plan::of_scenarios).collect()));
        }
        Ok(parts)
    }

    fn expected_seconds(&self) -> Result<f64, Error> {
        let parts = self.expected_parts()?;
        Ok(parts.iter().flat_map(|(_, plans)| plans).map(Plan::total_seconds).sum())
    }

    pub(super) fn warnings(&self) -> Vec<String> {
        let seconds = self.expected_seconds().unwrap_or_default();
        let long = (seconds > LONG).then(|| {
            format!(
                "this takes {} of processor time; fewer --replications or --topologies take less",
                rough_duration(seconds)
            )
        });
        let mut warnings = self.reference.warnings();
        for note in self.variants.iter().map(Variant::scenario).flat_map(Scenario::notes) {
            if !warnings.contains(&note) {
                warnings.push(note);
            }
        }
        warnings.extend(long);
        warnings
    }

    pub(super) fn execute(&self, workspace: &mut Workspace) -> Result<Report, Error> {
        workspace.control.expect(work_of(self.expected_seconds()?));
        let mut steps = NumberedSteps::new(workspace);
        let own = steps.runs(self.reference.clone())?;
        // Only the runs can tell: a crash may be rare, or hit a node that nobody watches.
        if own.records.iter().any(|run| !run.outcome.crashes.is_empty()) {
            return self.compare(own, false, steps);
        }

        let with_crash = self.with_crash()?;
        with_crash.compare(steps.runs(with_crash.reference.clone())?, true, steps)
    }

    /// The same command with one crash in each run. Half of the measured time is left to detect it.
    fn with_crash(&self) -> Result<TopologiesCommand, Error> {
        let Scenario { warmup, duration, .. } = self.reference;
        let [from, until] = [0.25, 0.5].map(|share| warmup + (duration - warmup).scaled(share));
        let node =
            if self.reference.topology_properties().elects_leader { "leader" } else { "random:1" };
        let crash =
            format!(r#"{{kind="crash",nodes="{node}",at={{between=["{from}","{until}"]}}}}"#);
        let mut input = match self.reference.own_faults().len() + self.reference.empty_faults.len()
        {
            0 => self.input.clone().set("faults", format!("[{crash}]")),
            count => self.input.clone().set(&format!("faults.{count}"), crash),
        };
        let kinds = Vec::from_iter(self.variants.iter().map(|variant| variant.kind.to_owned()));
        TopologiesCommand::prepare(&mut input, &kinds, self.with_curves)
    }

    fn compare(
        &self,
        own: CellResult,
        has_added_crash: bool,
        mut steps: NumberedSteps<'_>,
    ) -> Result<Report, Error> {
        // The scenario itself works, so there is something to show.
        steps.marks_too_large = true;
        let comparison = &compare_topologies(own, &self.variants, self.with_curves, &mut steps)?;
        let answer = TopologiesReport {
            comparison,
            has_added_crash,
            shown: &steps.workspace.shown.clone(),
            command_for: &|changes| self.command_for(changes),
        };
        let report = answer.report();

        let workspace = steps.workspace;
        workspace.write_tables(&report.data, answer.settings())?;
        if let Some(folder) = workspace.folder.as_ref().filter(|_| self.with_curves) {
            answer.curves_table().write(workspace.csv, folder.file("curves.csv")?)?;
        }
        Ok(report)
    }

    /// The `hbsim run` that repeats a row.
    fn command_for(&self, changes: &[Assignment]) -> String {
        let mut scenario = self.input.clone();
        for change in changes.iter().cloned() {
            scenario.overwrite(change);
        }
        command_line(&Request::Run { scenario, traffic: false }).unwrap_or_default()
    }
}
