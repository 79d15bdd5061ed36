//! Compares topologies in one scenario, at the same median detection time.
//!
//! The same timeout would not be fair: gossip needs time to spread, and SWIM needs a failed probe
//! first. The same false positives would be a threshold on a noisy count.
//!
//! `variant` gives the scenario another topology. Short runs with many crashes then find its
//! timeout cheaply. Plain runs give the results, and correct the timeout if they disagree. The
//! timeouts of a topology share one simulation of its messages, so all searches advance together.

mod variant;

use hbsim_base::config::Assignment;
use hbsim_base::error::Error;
use hbsim_sim::cell::CellResult;
use hbsim_sim::model::{FaultConfig, NodeRole};
use hbsim_sim::results::{Estimates, Metric};
use hbsim_sim::scenario::Scenario;
use hbsim_sim::short_runs::short_runs;

use super::search::Search;
pub(crate) use variant::Variant;

/// The classic designs. The others elect a leader or watch only a few nodes, so they solve another
/// problem. SWIM is only compared on request, because each of its timeouts needs a simulation of
/// its own, whose time grows with the square of the nodes.
pub(crate) const USUAL_TOPOLOGIES: [&str; 4] = ["centralized", "pull", "gossip", "hierarchical"];

/// The detection times of the table, as multiples of that of the scenario.
const TABLE_FACTORS: [f64; 2] = [1.0, 2.0];
/// With these, the points of a curve are about evenly spaced on a logarithmic axis.
const CURVE_FACTORS: [f64; 3] = [0.7, 1.4, 3.0];

/// Detection times that differ by less than this share count as the same.
const TOLERANCE: f64 = 0.05;
/// The short runs aim closer, which leaves room for the noise of the plain runs.
const SHORT_RUN_TOLERANCE: f64 = 0.02;

/// If short runs cannot get closer than this, plain runs would only confirm that at a high price.
const OUT_OF_REACH: f64 = 0.1;
/// A search with short runs usually needs this many steps.
const USUAL_STEPS: usize = 3;

/// Without a node, short runs last this many times as long, so that a slow detection does not count
/// as none.
const LONGER_WITH_DEAD_NODE: f64 = 2.0;

/// Simulates the runs of scenarios.
pub(crate) trait Simulator {
    fn runs_of_all(&mut self, scenarios: Vec<Scenario>) -> Result<Vec<CellResult>, Error>;

    /// The same for one scenario.
    fn runs(&mut self, scenario: Scenario) -> Result<CellResult, Error> {
        Ok(self.runs_of_all(vec![scenario])?.remove(0))
    }
}

/// The result of a comparison.
pub(crate) struct TopologyComparison {
    /// The median detection time of the scenario, in seconds.
    pub median: f64,
    /// The scenario itself, and then all topologies at each detection time.
    pub rows: Vec<ComparedSetting>,
    /// The further points of the curves, if they were asked for.
    pub further: Vec<ComparedSetting>,
}

/// A topology with one timeout.
pub(crate) struct ComparedSetting {
    /// Its goal, as a multiple of the median of the scenario; `None` for the scenario itself.
    pub factor: Option<f64>,
    pub fit: Fit,
    /// The values for `--set` with which `hbsim run` has the same result.
    pub changes: Vec<Assignment>,
    pub result: CellResult,
    /// Only rows with the detection time of the scenario have it.
    pub worst_dead_node: Option<DeadNode>,
}

impl ComparedSetting {
    /// The row of a topology whose messages UDP cannot carry. It has no runs.
    fn too_large(variant: &Variant, factor: f64) -> ComparedSetting {
        ComparedSetting {
            factor: Some(factor),
            fit: Fit::Matched,
            changes: variant.changes.clone(),
            result: CellResult { scenario: variant.scenario().clone(), records: Vec::new() },
            worst_dead_node: None,
        }
    }
}

/// Whether a setting has the detection time that it should have.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fit {
    Matched,
    /// No timeout matches, as with rare checks, or if closed connections reveal a crash.
    Nearest,
}

/// What happens while one node is dead.
pub(crate) struct DeadNode {
    pub node: String,
    pub role: NodeRole,
    /// The share of the other crashes that are not detected.
    pub undetected: f64,
}

/// Gives each variant the detection time of `own`, which has the runs of the scenario itself.
pub(crate) fn compare_topologies(
    own: CellResult,
    variants: &[Variant],
    with_curves: bool,
    simulator: &mut impl Simulator,
) -> Result<TopologyComparison, Error> {
    let plain = median(&own);
    if plain == 0.0 || plain.is_infinite() {
        let reason = if plain == 0.0 {
            "all nodes are marked down before they crash"
        } else {
            "most crashes are never detected"
        };
        let reason = format!("there is no detection time to match, because {reason}");
        let help = "hbsim run shows why; to compare at the same timeout, use hbsim sweep \
            --sweep topology=centralized,gossip";
        return Err(Error::invalid(reason).with_help(help));
    }
    let short = median(&simulator.runs(short_runs(&own.scenario, 1.0))?);
    let goal = Goal { plain, short: if short.is_finite() { short } else { plain } };

    let mut rows = vec![ComparedSetting {
        factor: None,
        fit: Fit::Matched,
        changes: Vec::new(),
        result: own,
        worst_dead_node: None,
    }];
    rows.extend(goal.match_all(variants, &TABLE_FACTORS, simulator)?);
    for row in &mut rows[..=variants.len()] {
        if !row.result.records.is_empty() {
            row.worst_dead_node = worst_dead_node(&row.result.scenario, simulator)?;
        }
    }

    // They come last, so that stored runs have the same numbers with and without them.
    let further =
        goal.match_all(variants, if with_curves { &CURVE_FACTORS } else { &[] }, simulator)?;
    Ok(TopologyComparison { median: plain, rows, further })
}

/// The median detection time of the scenario, in both kinds of runs.
struct Goal {
    plain: f64,
    short: f64,
}

impl Goal {
    /// Each variant at each of these multiples of the goal.
    fn match_all(
        &self,
        variants: &[Variant],
        factors: &[f64],
        simulator: &mut impl Simulator,
    ) -> Result<Vec<ComparedSetting>, Error> {
        let mut rows = Vec::new();
        for factor in factors.iter().copied() {
            for variant in variants {
                let can_run = variant.scenario().too_large_message().is_none();
                rows.push(match can_run {
                    true => Row::Open(self.propose(variant, factor, simulator)?),
                    false => Row::Done(ComparedSetting::too_large(variant, factor)),
                });
            }
        }

        // Each search asks for one more timeout, or is done.
        loop {
            let mut wanted = Vec::new();
            for row in &mut rows {
                let Row::Open(proposal) = row else { continue };
                match self.next_step(proposal)? {
                    Step::Try(timeout) => wanted.push(proposal.variant.with_timeout(timeout)?.0),
                    Step::Done(setting) => *row = Row::Done(setting),
                }
            }
            if wanted.is_empty() {
                return Ok(rows.into_iter().filter_map(Row::into_done).collect());
            }

            let mut results = simulator.runs_of_all(wanted)?.into_iter();
            for row in &mut rows {
                if let Row::Open(proposal) = row {
                    proposal.results.extend(results.next());
                }
            }
        }
    }

    /// The timeout that meets the goal in short runs.
    fn propose<'a>(
        &self,
        variant: &'a Variant,
        factor: f64,
        simulator: &mut impl Simulator,
    ) -> Result<Proposal<'a>, Error> {
        let search = Search {
            timeouts: variant.timeouts_for(factor * self.plain),
            goal: factor * self.short,
            tolerance: SHORT_RUN_TOLERANCE,
        };
        let found = search.run(variant.own_timeout() + search.goal - self.short, |timeout| {
            let (scenario, _) = variant.with_timeout(timeout)?;
            let time = median(&simulator.runs(short_runs(&scenario, 1.0))?);
            Ok((time, time))
        })?;
        let is_out_of_reach = (found.result / search.goal - 1.0).abs() > OUT_OF_REACH;
        Ok(Proposal {
            variant,
            factor,
            timeout: found.timeout,
            is_out_of_reach,
            results: Vec::new(),
        })
    }

    /// Searches on with plain runs, if those of a proposal miss the goal. The search is repeated
    /// from its beginning with the results so far, until it needs one that is missing.
    fn next_step(&self, proposal: &mut Proposal<'_>) -> Result<Step, Error> {
        let Proposal { variant, factor, timeout, is_out_of_reach, .. } = *proposal;
        let goal = factor * self.plain;
        let timeouts = if is_out_of_reach { &[timeout][..] } else { variant.timeouts_for(goal) };

        let (mut known, mut missing) = (proposal.results.iter().enumerate(), None);
        let found = Search { timeouts, goal, tolerance: TOLERANCE }.run(timeout, |timeout| {
            let Some((step, result)) = known.next() else {
                missing = Some(timeout);
                // A time that meets the goal ends the search.
                return Ok((goal, proposal.results.len()));
            };
            Ok((median(result), step))
        })?;
        if let Some(timeout) = missing {
            return Ok(Step::Try(timeout));
        }

        Ok(Step::Done(ComparedSetting {
            factor: Some(factor),
            fit: if found.is_within_tolerance { Fit::Matched } else { Fit::Nearest },
            changes: variant.with_timeout(found.timeout)?.1,
            result: proposal.results.swap_remove(found.result),
            worst_dead_node: None,
        }))
    }
}

/// The timeout that short runs have found for a multiple of the goal.
struct Proposal<'a> {
    variant: &'a Variant,
    factor: f64,
    timeout: f64,
    is_out_of_reach: bool,
    /// The plain runs of each step so far.
    results: Vec<CellResult>,
}

#[expect(clippy::large_enum_variant, reason = "there are only a few")]
enum Row<'a> {
    Open(Proposal<'a>),
    Done(ComparedSetting),
}

impl Row<'_> {
    fn into_done(self) -> Option<ComparedSetting> {
        match self {
            Row::Open(_) => None,
            Row::Done(setting) => Some(setting),
        }
    }
}

#[expect(clippy::large_enum_variant, reason = "there is only one at a time")]
enum Step {
    Try(f64),
    Done(ComparedSetting),
}

/// What the comparison of one topology will probably simulate: the scenarios of each step.
pub(crate) fn expected_steps(
    variant: &Variant,
    with_curves: bool,
) -> Result<Vec<Vec<Scenario>>, Error> {
    let mut steps = Vec::new();
    if variant.scenario().too_large_message().is_some() {
        return Ok(steps);
    }
    for factors in [&TABLE_FACTORS[..], if with_curves { &CURVE_FACTORS } else { &[] }] {
        let mut scenarios = Vec::new();
        for factor in factors {
            let scenario = variant.with_timeout(variant.timeout_near(*factor))?.0;
            steps.extend(vec![vec![short_runs(&scenario, 1.0)]; USUAL_STEPS]);
            scenarios.push(scenario);
        }
        steps.push(scenarios);
    }
    Ok(steps)
}

/// The median detection time. It is zero if all nodes were marked down before they crashed, so that
/// a search turns to longer timeouts.
fn median(result: &CellResult) -> f64 {
    let results = Estimates::of(&result.records);
    let otherwise = if results.total(Metric::AlreadyDead) > 0.0 { 0.0 } else { f64::INFINITY };
    results.value(Metric::DetectionP50).unwrap_or(otherwise)
}

/// Crashes the first node of each role, each in runs of its own.
fn worst_dead_node(
    scenario: &Scenario,
    simulator: &mut impl Simulator,
) -> Result<Option<DeadNode>, Error> {
    let mut dead_nodes = Vec::new();
    for role in NodeRole::ALL {
        let Some(node) = scenario.cluster().nodes_with_role(role).next() else { continue };
        let mut without = short_runs(scenario, LONGER_WITH_DEAD_NODE);
        without.faults.push(FaultConfig::dead_for(
            node,
            scenario.node_name(node),
            without.duration,
        ));

        let results = Estimates::of(&simulator.runs(without)?.records);
        let crashes = results.total(Metric::Crashes);
        if crashes > 0.0 {
            dead_nodes.push(DeadNode {
                node: scenario.node_name(node),
                role,
                undetected: results.total(Metric::Undetected) / crashes,
            });
        }
    }
    Ok(dead_nodes.into_iter().max_by(|one, other| one.undetected.total_cmp(&other.undetected)))
}
