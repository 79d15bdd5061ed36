//! `compare --topologies`: simulates one scenario with several topologies.

use super::command_line::command_line;
use super::{Request, ScenarioInput, Workspace};
use crate::analysis::runner::{Plan, Runner};
use crate::analysis::topologies::{
    Point, Simulator, USUAL_TOPOLOGIES, Variant, compare_topologies, estimated_seconds,
};
use crate::answers::TopologiesReport;
use crate::answers::formats::Report;
use crate::base::config::Assignment;
use crate::base::error::Error;
use crate::base::units::numbers::rough_duration;
use crate::model::metrics::RunRecord;
use crate::model::scenario::{
    DETECTOR_KIND, Scenario, TOPOLOGY_KIND, TriedKinds, change_kinds, full_path,
};

/// Users are told beforehand if a comparison takes more seconds than this.
const LONG: f64 = 60.0;

pub(super) struct TopologiesCommand {
    /// With full paths in `set`, so that the changes of a variant can replace them.
    input: ScenarioInput,
    reference: Scenario,
    variants: Vec<Variant>,
}

impl TopologiesCommand {
    pub(super) fn prepare(
        input: &mut ScenarioInput,
        kinds: &[String],
    ) -> Result<TopologiesCommand, Error> {
        let (document, files) = (input.base_document()?, input.input_files());
        let kinds = if kinds.is_empty() { &USUAL_TOPOLOGIES.map(str::to_owned)[..] } else { kinds };

        // The scenario's own kinds are simulated, too, as the reference.
        let [topology, detector] =
            [TOPOLOGY_KIND, DETECTOR_KIND].map(|path| document.text_at(path).map(str::to_owned));
        let tried = TriedKinds {
            topologies: [kinds, topology.as_slice()].concat(),
            detectors: Vec::from_iter(detector),
        };
        let own = change_kinds(document.clone(), &files, &tried)?.document;
        let reference = Scenario::read(&own, files.clone())?;
        input.files.clone_from(&reference.files);

        let mut variants: Vec<Variant> = Vec::new();
        for kind in kinds {
            if variants.iter().all(|variant| variant.kind != kind) {
                variants.push(Variant::of(kind, &document, &files, &tried)?);
            }
        }

        let mut input = input.clone();
        for set in &mut input.set {
            set.key = full_path(&document, &set.key).unwrap_or_else(|_| set.key.clone());
        }
        Ok(TopologiesCommand { input, reference, variants })
    }

    pub(super) fn warnings(&self) -> Vec<String> {
        let seconds = estimated_seconds(&self.variants);
        let long = (seconds > LONG).then(|| {
            format!(
                "this takes {} of processor time; fewer --replications or --topologies take less",
                rough_duration(seconds)
            )
        });
        let mut warnings = self.reference.warnings();
        for scenario in self.variants.iter().map(|variant| &variant.settings.current) {
            // The report says what was replaced.
            for note in scenario.notes() {
                if !warnings.contains(&note) && !scenario.replaced.contains(&note) {
                    warnings.push(note);
                }
            }
        }
        warnings.extend(long);
        warnings
    }

    pub(super) fn execute(&self, workspace: &mut Workspace) -> Result<Report, Error> {
        let comparison = compare_topologies(
            &self.reference,
            &self.variants,
            &mut Rounds { workspace, scenarios: 0 },
        )?;
        let answer =
            TopologiesReport::new(&comparison, &|variant, point| self.command_for(variant, point));
        let report = answer.report();
        if let Some(folder) = &workspace.folder {
            report.write_data(workspace.csv, folder.file("summary.csv")?)?;
            answer.curves_table().write(workspace.csv, folder.file("curves.csv")?)?;
        }
        Ok(report)
    }

    /// The `hbsim run` that repeats a point.
    fn command_for(&self, variant: &Variant, point: &Point) -> String {
        let mut scenario = self.input.clone();
        let timeouts =
            point.assignments.iter().filter_map(|set| Assignment::parse("--set", set).ok());
        for change in variant.changes.iter().cloned().chain(timeouts) {
            // What it overwrites would only confuse.
            scenario.set.retain(|earlier| {
                earlier.key != change.key && !earlier.key.starts_with(&format!("{}.", change.key))
            });
            scenario.set.push(change);
        }
        command_line(&Request::Run { scenario, traffic: false }).unwrap_or_default()
    }
}

/// Simulates the rounds of the search. All scenarios are numbered, so that it can be resumed.
struct Rounds<'a> {
    workspace: &'a mut Workspace,
    scenarios: u32,
}

impl Simulator for Rounds<'_> {
    fn runs(
        &mut self,
        scenarios: Vec<Scenario>,
        samples_faults: bool,
    ) -> Result<Vec<Vec<RunRecord>>, Error> {
        let plan = Plan::of_step(self.scenarios, scenarios);
        self.scenarios += plan.cells();
        self.workspace.simulate(Runner { samples_faults, ..Runner::new(&plan) }, &mut [])?;
        (0..plan.cells()).map(|cell| Ok(self.workspace.result(&plan, cell)?.records)).collect()
    }
}
