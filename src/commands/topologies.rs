//! `compare --topologies`: simulates one scenario with several topologies.
//!
//! A *variant* is the scenario with one of the topologies. A comparison is fair if all variants
//! detect a crash equally fast. So *short runs* first measure the detection time of the scenario
//! itself, which is the *goal*. More short runs *calibrate* each variant: they find the timeout
//! with which it reaches that goal. The results come from plain runs with these timeouts.
//!
//! The same code also shows stored results, and makes the answer so far of a job that is not
//! finished. In both cases, the [`Workspace`] simulates nothing, and only reads its journal.

use hbsim_base::config::Assignment;
use hbsim_base::error::Error;
use hbsim_base::units::sort_by_number;
use hbsim_report::Report;
use hbsim_sim::cost::RunCost;
use hbsim_sim::runner::{Plan, RunId, Runner};
use hbsim_sim::scenario::{DETECTOR_KIND, Scenario, TOPOLOGY_KIND, TriedKinds, change_kinds};
use hbsim_sim::short_runs::short_runs;

use super::command_line::command_about;
use super::{ScenarioInput, Workspace};
use crate::analysis::topologies::{
    Calibration, ComparedTopology, DeadNode, Goal, USUAL_TOPOLOGIES, Variant, preview,
};
use crate::answers::{TopologiesReport, write_compared_scenarios};

/// The results of short runs are stored under a number that no plain run has.
const CALIBRATION_RUN_NUMBER: u32 = u32::MAX;
/// Where the detection time is stored that all topologies should reach.
const GOAL_ID: RunId = RunId { combination: u32::MAX, run: CALIBRATION_RUN_NUMBER };

pub(super) struct TopologiesCommand {
    /// With full paths in `set`, so that the changes of a variant can replace them.
    input: ScenarioInput,
    /// The first is the scenario itself.
    variants: Vec<Variant>,
    has_added_crash: bool,
}

/// A variant whose timeout is known.
struct Calibrated<'a> {
    variant: &'a Variant,
    /// The scenario with that timeout, and the values for `--set` that lead to it.
    scenario: Scenario,
    changes: Vec<Assignment>,
    worst_node: Option<DeadNode>,
}

impl TopologiesCommand {
    /// Reads the scenario with each topology, and fills `input.files` with the files that it names.
    pub(super) fn prepare(
        input: &mut ScenarioInput,
        kinds: &[String],
    ) -> Result<TopologiesCommand, Error> {
        let command = TopologiesCommand::read(input.clone(), kinds)?;
        let own = command.own_scenario();
        input.files.clone_from(&own.files);
        if has_crashes(own) {
            return Ok(command);
        }
        // Without a crash, the plain runs would have no detection time.
        let changed = TopologiesCommand::read(with_crash(input.clone(), own), kinds)?;
        Ok(TopologiesCommand { has_added_crash: true, ..changed })
    }

    fn read(input: ScenarioInput, kinds: &[String]) -> Result<TopologiesCommand, Error> {
        let document = input.document_before_kind_changes()?;
        let files = input.input_files();
        let kinds = if kinds.is_empty() { &USUAL_TOPOLOGIES.map(str::to_owned)[..] } else { kinds };

        // The scenario's own kinds are simulated, too, as the reference.
        let [topology, detector] =
            [TOPOLOGY_KIND, DETECTOR_KIND].map(|path| document.text_at(path).map(str::to_owned));
        let tried = TriedKinds {
            topologies: [kinds, topology.as_slice()].concat(),
            detectors: Vec::from_iter(detector),
            swept: Vec::new(),
        };
        let own_document = change_kinds(document.clone(), &files, &tried)?.document;
        let mut own = Variant::new(own_document, &files, Vec::new())?;
        // The compared topologies get a fixed timeout. If the scenario has another detector, its
        // topology can therefore appear twice: as it is under the name "yours", and with a timeout.
        let has_other_detector = tried.detectors.iter().any(|kind| kind != "timeout");
        if has_other_detector && kinds.iter().any(|kind| kind == own.name) {
            own.name = "yours";
        }

        let mut variants = vec![own];
        for kind in kinds {
            if variants.iter().all(|variant| variant.name != kind) {
                variants.push(Variant::with_topology(kind, &document, &files, &tried)?);
            }
        }
        let input = input.with_full_paths(&document);
        Ok(TopologiesCommand { input, variants, has_added_crash: false })
    }

    /// The scenario with the user's own topology.
    fn own_scenario(&self) -> &Scenario {
        self.variants[0].scenario()
    }

    /// What will be simulated, except that the timeouts are not known yet.
    pub(super) fn expected_plan(&self) -> Plan {
        /// All short runs of a topology take about as long as one set that allows this many times
        /// the usual time for each detection.
        const SHORT_RUNS_LONGER_BY: f64 = 3.0;
        let mut scenarios = Vec::new();
        for variant in &self.variants {
            let short = short_runs(variant.scenario(), SHORT_RUNS_LONGER_BY);
            scenarios
                .push(Scenario { name: variant.name.to_owned(), ..variant.scenario().clone() });
            scenarios.push(Scenario { name: "  its short runs".to_owned(), ..short });
        }
        Plan::of_scenarios(scenarios)
    }

    pub(super) fn warnings(&self) -> Vec<String> {
        let mut warnings = self.own_scenario().warnings();
        for note in self.variants.iter().map(Variant::scenario).flat_map(Scenario::notes) {
            if !warnings.contains(&note) {
                warnings.push(note);
            }
        }
        warnings
    }

    pub(super) fn execute(&self, workspace: &mut Workspace) -> Result<Report, Error> {
        // What needs too much memory is refused before the user has waited for the others.
        if !workspace.is_read_only {
            for variant in &self.variants {
                workspace.session.admit_trials(variant.scenario())?;
            }
        }

        let calibrated = self.calibrate_all(workspace)?;
        let answer = TopologiesReport {
            rows: &self.results(calibrated, workspace)?,
            has_added_crash: self.has_added_crash,
            shown: &workspace.shown_metrics,
            command_for: &|changes| self.command_for(changes),
        };
        let report = answer.report();
        workspace.write_tables(&report.data, answer.settings(), workspace.lists_detections)?;
        if let Some(folder) = &workspace.folder {
            let mut scenarios = Vec::new();
            for ComparedTopology { variant, result, .. } in answer.rows {
                scenarios
                    .push(Scenario { name: variant.name.to_owned(), ..result.scenario.clone() });
            }
            write_compared_scenarios(folder, &scenarios)?;
        }
        Ok(report)
    }

    /// Gives each variant the timeout with which it is as fast as the scenario itself.
    ///
    /// The cheapest variant comes first. The position of a variant in the result is its *cell*, the
    /// number under which the journal has its calibration and its runs. So the order must stay as
    /// it is, or [`Self::results`] would take the runs of a preview for those of another variant.
    fn calibrate_all(&self, workspace: &mut Workspace) -> Result<Vec<Calibrated<'_>>, Error> {
        let own = self.own_scenario();
        let goal = workspace.trials(GOAL_ID, own, |workers| Goal::of(own, workers))?;

        let mut cheapest_first = Vec::from_iter(&self.variants);
        sort_by_number(&mut cheapest_first, |variant| RunCost::of(variant.scenario()).messages);
        let mut calibrated = Vec::new();
        for (cell, &variant) in (0..).zip(&cheapest_first) {
            // Calibrating this variant can take a while. So first simulate one run of each cheaper
            // variant, which gives the user something to look at.
            workspace.finish_runs(preview(&plan_of(&calibrated), 1), &mut [])?;

            // An answer so far ends at the first variant whose timeout is not stored yet.
            let id = RunId { combination: cell, run: CALIBRATION_RUN_NUMBER };
            if let Some(unfinished) = &mut workspace.unfinished
                && !workspace.journal.contains(id)
            {
                let left_out = &cheapest_first[calibrated.len()..];
                unfinished.extend(left_out.iter().map(|variant| variant.name.to_owned()));
                break;
            }

            let Calibration { timeout, worst_node } =
                workspace
                    .trials(id, variant.scenario(), |workers| goal.calibrate(variant, workers))?;
            let (scenario, changes) = variant.with_timeout(timeout)?;
            calibrated.push(Calibrated { variant, scenario, changes, worst_node });
        }
        Ok(calibrated)
    }

    /// Simulates the plain runs that no preview has made. The rows are in the order of `variants`.
    fn results<'a>(
        &self,
        calibrated: Vec<Calibrated<'a>>,
        workspace: &mut Workspace,
    ) -> Result<Vec<ComparedTopology<'a>>, Error> {
        let plan = plan_of(&calibrated);
        workspace.finish_runs(Runner::new(&plan), &mut [])?;

        let mut rows = Vec::new();
        for (cell, Calibrated { variant, changes, worst_node, .. }) in (0..).zip(calibrated) {
            if !workspace.skip_if_unfinished(&plan, cell, || variant.name.to_owned()) {
                let result = workspace.result(&plan, cell)?;
                rows.push(ComparedTopology { variant, changes, result, worst_node });
            }
        }
        rows.sort_by_key(|row| self.variants.iter().position(|one| one.name == row.variant.name));
        Ok(rows)
    }

    /// The `hbsim run` that repeats a row.
    fn command_for(&self, changes: &[Assignment]) -> String {
        let mut scenario = self.input.clone();
        for change in changes.iter().cloned() {
            scenario.overwrite(change);
        }
        command_about("run", &scenario)
    }
}

/// A cell for each variant, in the same order.
fn plan_of(calibrated: &[Calibrated<'_>]) -> Plan {
    Plan::of_scenarios(calibrated.iter().map(|one| one.scenario.clone()).collect())
}

/// Whether a member fails in most runs. The answer must not depend on the number of runs.
fn has_crashes(scenario: &Scenario) -> bool {
    let cluster = scenario.cluster();
    let crashes =
        scenario.faults.iter().filter(|fault| fault.stops_nodes() && !fault.changes_members());
    crashes.map(|fault| fault.implementation()).any(|crash| {
        !crash.affects_observers(&cluster)
            && crash.expected_events(&cluster, scenario.duration) >= 1.0
    })
}

/// Adds one crash to each run. Half of the measured time is left to detect it.
fn with_crash(input: ScenarioInput, scenario: &Scenario) -> ScenarioInput {
    let Scenario { warmup, duration, .. } = *scenario;
    let [from, until] = [0.25, 0.5].map(|share| warmup + (duration - warmup).scaled(share));
    let node = if scenario.topology_properties().elects_leader { "leader" } else { "random:1" };
    let crash = format!(r#"{{kind="crash",nodes="{node}",at={{between=["{from}","{until}"]}}}}"#);

    // Append it to the list of faults, or begin that list. Its tables with `kind = "none"` are no
    // faults, but have positions in it, too.
    match scenario.own_faults().len() + scenario.empty_faults.len() {
        0 => input.set("faults", format!("[{crash}]")),
        count => input.set(&format!("faults.{count}"), crash),
    }
}
