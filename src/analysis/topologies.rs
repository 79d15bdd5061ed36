//! Compares topologies in one scenario, on equal terms.
//!
//! The same timeout would not be fair: gossip needs time to spread, and SWIM needs a failed probe
//! first. So each topology is simulated with several timeouts of its own, and then judged by the
//! fastest that has no more false positives than the scenario itself.
//!
//! `variant` gives the scenario another topology, and `curve` chooses its timeouts.

mod curve;
mod variant;

use crate::analysis::cost::RunCost;
use crate::base::config::Assignment;
use crate::base::error::Error;
use crate::base::statistics::Bounds;
use crate::model::metrics::{Estimates, Metric, RunRecord};
use crate::model::scenario::Scenario;
pub(crate) use curve::{Curve, Point};
pub(crate) use variant::Variant;

/// The classic designs. The others elect a leader or watch only a few nodes, so they solve another
/// problem.
pub(crate) const USUAL_TOPOLOGIES: [&str; 5] =
    ["centralized", "pull", "gossip", "hierarchical", "swim"];
/// After the first round, each one extends a curve or refines it.
const MAX_ROUNDS: usize = 4;
/// The crash of the busiest node gets as many runs as fit into these seconds. Its effect is plain
/// in few of them.
const SECONDS_FOR_BUSIEST: f64 = 0.5;

/// Simulates scenarios, and returns the runs of each.
pub(crate) trait Simulator {
    /// With `samples_faults`, the runs include the rate of rare faults.
    fn runs(
        &mut self,
        scenarios: Vec<Scenario>,
        samples_faults: bool,
    ) -> Result<Vec<Vec<RunRecord>>, Error>;
}

/// The result of a comparison.
pub(crate) struct TopologyComparison {
    /// The scenario with its own topology and timeout.
    pub reference: Scenario,
    pub target: Target,
    pub topologies: Vec<ComparedTopology>,
}

/// The false positives of the reference.
#[derive(Clone, Copy)]
pub(crate) struct Target {
    /// Per run, or per month if rare faults are sampled.
    pub metric: Metric,
    pub value: f64,
}

/// One topology with its results.
pub(crate) struct ComparedTopology {
    pub curve: Curve,
    /// The name of the node with the most messages.
    pub busiest_node: String,
    /// The runs in which that node is down from the start of the measured time.
    pub without_busiest: Vec<RunRecord>,
}

impl Target {
    fn of(runs: &[RunRecord]) -> Target {
        let estimates = Estimates::of(runs);
        let is_sampled = estimates.get(Metric::FalsePositivesPerMonth).is_some();
        let metric =
            if is_sampled { Metric::FalsePositivesPerMonth } else { Metric::FalsePositivesPerRun };
        Target { metric, value: Bounds::from(estimates.get(metric)).value }
    }
}

/// A rough estimate of the processor time of a comparison.
pub(crate) fn estimated_seconds(variants: &[Variant]) -> f64 {
    let for_busiest = |variant: &Variant| {
        RunCost::of(&variant.settings.current).seconds(1, 1).max(SECONDS_FOR_BUSIEST)
    };
    variants.iter().map(|variant| Curve::estimated_seconds(variant) + for_busiest(variant)).sum()
}

/// Finds the curve of each variant, and crashes its busiest node.
pub(crate) fn compare_topologies(
    reference: &Scenario,
    variants: &[Variant],
    simulator: &mut impl Simulator,
) -> Result<TopologyComparison, Error> {
    let runs = simulator.runs(vec![reference.clone()], true)?.concat();
    if runs.iter().all(|run| run.outcome.crashes.is_empty()) {
        let help = "add faults = [{ kind = \"crash\", nodes = \"random:1\", at = \"1m\" }], or use \
            sweep --sweep topology=centralized,gossip";
        return Err(Error::invalid(
            "without a crash of a node, there is no detection time to compare",
        )
        .with_help(help));
    }
    let (timeout, target) = (reference.time_scale().timeout, Target::of(&runs));
    let mut curves: Vec<Curve> = variants.iter().cloned().map(Curve::new).collect();
    for _ in 0..MAX_ROUNDS {
        let next: Vec<_> = curves
            .iter()
            .map(|curve| curve.next_settings(timeout, target))
            .collect::<Result<_, _>>()?;
        let unknown: Vec<Scenario> =
            next.iter().flatten().map(|(_, scenario)| scenario.clone()).collect();
        if unknown.is_empty() {
            break;
        }
        let mut runs = simulator.runs(unknown, true)?.into_iter();
        for (curve, settings) in curves.iter_mut().zip(next) {
            curve.add(settings.into_iter().zip(&mut runs));
        }
    }
    let (names, scenarios): (Vec<_>, Vec<_>) =
        curves.iter().map(|curve| without_busiest_node(curve, target)).collect::<Result<_, _>>()?;
    let results = names.into_iter().zip(simulator.runs(scenarios, false)?);
    let compared = |(curve, (busiest_node, without_busiest))| ComparedTopology {
        curve,
        busiest_node,
        without_busiest,
    };
    let topologies = curves.into_iter().zip(results).map(compared).collect();
    Ok(TopologyComparison { reference: reference.clone(), target, topologies })
}

/// The name of the busiest node, and the scenario in which it is down.
fn without_busiest_node(curve: &Curve, target: Target) -> Result<(String, Scenario), Error> {
    let Point { scenario, assignments, runs, .. } = curve.shown_point(target);
    let name =
        runs[0].traffic.busiest_node.map_or("n0".to_owned(), |node| scenario.node_name(node));
    let crash = format!("{{kind='crash',nodes='{name}',at='{}'}}", scenario.warmup);
    let fault = match scenario.own_faults().len() {
        0 => Assignment::new("faults", format!("[{crash}]")),
        count => Assignment::new(&format!("faults.{count}"), crash),
    };
    let mut scenario =
        curve.variant.settings.with(&[&assignments[..], &[fault.to_string()]].concat())?;
    let affordable = SECONDS_FOR_BUSIEST / RunCost::of(&scenario).seconds(1, 1);
    scenario.replications = (affordable as u32).clamp(1, scenario.replications);
    Ok((name, scenario))
}
