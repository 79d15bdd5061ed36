//! Runs one replication of a scenario. Here the topology and the detector get their static types.

use crate::detectors::{DetectorKind, DetectorVisitor};
use crate::engine::cluster::NodeId;
use crate::engine::event_log::EventFilter;
use crate::engine::monitoring::{DeclarationPolicy, MonitoringPolicy};
use crate::engine::rng::RandomStreams;
use crate::engine::simulation::{
    DetectionSettings, Footprint, Run, RunControl, RunResult, footprint, simulate,
};
use crate::engine::time::{Span, Time};
use crate::engine::traits::{Detector, Topology};
use crate::faults::{ReplayKind, plan_all};
use crate::metrics::{PossibleEvents, RunRecord};
use crate::scenario::Scenario;
use crate::topologies::TopologyVisitor;

/// A scenario, ready to be simulated any number of times.
#[derive(Clone, Copy)]
pub struct ScenarioRunner<'a> {
    /// The scenario.
    pub scenario: &'a Scenario,
    /// Whether to count messages for each second.
    pub by_second: bool,
}

impl ScenarioRunner<'_> {
    /// Runs replication `replication`; `None` if it was stopped.
    pub fn run(&self, replication: u32, control: &RunControl) -> Option<RunRecord> {
        run_together(&[self.scenario], self.by_second, replication, control)?.pop()
    }

    /// Simulates replication `replication` and logs the events that `event_filter` selects.
    pub fn simulate(
        &self,
        replication: u32,
        event_filter: Option<EventFilter>,
        control: &RunControl,
    ) -> Option<RunResult> {
        simulate_together(&[self.scenario], self.by_second, (replication, event_filter), control)?.pop()
    }

    /// Like [`run`](Self::run), but with another detector than that of the scenario.
    pub fn run_with_detector<D: Detector>(
        &self,
        detector: &D,
        replication: u32,
        control: &RunControl,
    ) -> Option<RunRecord> {
        let scenarios = &[self.scenario];
        let results = with_run(scenarios, self.by_second, (replication, None), control, |with| {
            self.scenario.topology.visit(WithOwnDetector { detector, with })
        })?;
        Some(to_record(self.scenario, replication, results.into_iter().next()?))
    }

    /// The number of observers whose opinion of a member counts; `None` if these are its current observers.
    pub fn observers(&self) -> Option<f64> {
        let cluster = self.scenario.cluster();
        let observers = self.scenario.topology_properties().counted_observers(cluster, NodeId(0))?;
        Some(observers.iter().map(|range| range.len() as f64).sum())
    }

    /// The memory that one node, pair, event and so on needs.
    pub fn footprint(&self) -> Footprint {
        self.scenario.topology.visit(FootprintWithTopology(self.scenario))
    }
}

/// The maximum number of scenarios for [`run_together`]. More would save little time and need more memory, because all
/// detectors keep their state at once.
pub const MAX_TOGETHER: usize = 64;

/// Runs replication `replication` of scenarios that [share their traffic](Scenario::shares_traffic_with) in one
/// simulation. Returns one record for each scenario, the same as if it ran alone; `None` if it was stopped. `by_second`
/// says whether to count messages for each second.
pub fn run_together(
    scenarios: &[&Scenario],
    by_second: bool,
    replication: u32,
    control: &RunControl,
) -> Option<Vec<RunRecord>> {
    let results = simulate_together(scenarios, by_second, (replication, None), control)?;
    let records = scenarios.iter().zip(results);
    Some(records.map(|(scenario, result)| to_record(scenario, replication, result)).collect())
}

fn simulate_together(
    scenarios: &[&Scenario],
    counts_by_second: bool,
    replication: (u32, Option<EventFilter>),
    control: &RunControl,
) -> Option<Vec<RunResult>> {
    let topology = &scenarios.first()?.topology;
    with_run(scenarios, counts_by_second, replication, control, |with| topology.visit(with))
}

/// Prepares a replication and passes it to `simulate`.
fn with_run(
    scenarios: &[&Scenario],
    counts_by_second: bool,
    (replication, event_filter): (u32, Option<EventFilter>),
    control: &RunControl,
    simulate: impl FnOnce(WithTopology) -> Option<Vec<RunResult>>,
) -> Option<Vec<RunResult>> {
    let scenario = scenarios.first()?; // The others differ only in failure detection.
    let cluster = scenario.cluster();
    let random_streams = RandomStreams::new(scenario.seed, u64::from(replication));
    let end = Time::ZERO + scenario.duration;
    let run = Run {
        cluster,
        network: &scenario.network.to_network(),
        faults: &plan_all(&scenario.faults, &cluster, end, random_streams),
        random_streams,
        count_from: Time::ZERO + scenario.warmup,
        end,
        counts_by_second,
        event_filter,
    };
    simulate(WithTopology { scenarios, run: &run, control })
}

/// Converts the result of a replication to the record that is kept.
fn to_record(scenario: &Scenario, replication: u32, result: RunResult) -> RunRecord {
    let counted_time = scenario.duration - scenario.warmup;
    let has_fault =
        |kind, replayed| scenario.faults.iter().any(|fault| fault.kind() == kind || fault.replays(replayed));
    let possible = PossibleEvents {
        relayed_opinions: scenario.topology_properties().relays_opinions,
        dissemination: !scenario.topology_model().has_single_observer,
        partitions: has_fault("partition", ReplayKind::Outage),
        pauses: has_fault("pause", ReplayKind::Pause),
        one_off_fault: scenario.has_one_off_fault(),
    };
    RunRecord::new(replication, result, counted_time, scenario.cluster().nodes(), possible)
}

/// The detection settings of a scenario with its detector.
fn detection_settings<D: Detector>(scenario: &Scenario, detector: &D) -> DetectionSettings<D> {
    let policy = MonitoringPolicy {
        detector: detector.clone(),
        check: scenario.detector.check,
        at_deadline: scenario.detector.at_deadline,
        timestamp: scenario.detector.timestamp,
        counts_late_heartbeats: scenario.detector.counts_late_heartbeats(),
        max_delay: scenario.detector.cutoff.unwrap_or(Span::LONGEST),
        declaration: scenario.verdict.policy.unwrap_or(DeclarationPolicy::IMMEDIATE),
    };
    DetectionSettings { policy, flap_within: scenario.verdict.flap_within }
}

struct WithTopology<'a> {
    scenarios: &'a [&'a Scenario],
    run: &'a Run<'a>,
    control: &'a RunControl,
}

impl TopologyVisitor for WithTopology<'_> {
    type Output = Option<Vec<RunResult>>;

    fn visit<T: Topology>(self, topology: &T) -> Self::Output {
        let detectors: Vec<&DetectorKind> =
            self.scenarios.iter().map(|scenario| &scenario.detector.kind).collect();
        DetectorKind::visit_all(&detectors, WithDetectors { topology, with: self })
    }
}

struct WithOwnDetector<'a, D> {
    detector: &'a D,
    with: WithTopology<'a>,
}

impl<D: Detector> TopologyVisitor for WithOwnDetector<'_, D> {
    type Output = Option<Vec<RunResult>>;

    fn visit<T: Topology>(self, topology: &T) -> Self::Output {
        WithDetectors { topology, with: self.with }.visit(std::slice::from_ref(self.detector))
    }
}

struct WithDetectors<'a, T> {
    topology: &'a T,
    with: WithTopology<'a>,
}

impl<T: Topology> DetectorVisitor for WithDetectors<'_, T> {
    type Output = Option<Vec<RunResult>>;

    fn visit<D: Detector>(self, detectors: &[D]) -> Self::Output {
        let WithTopology { scenarios, run, control } = self.with;
        let settings: Vec<DetectionSettings<D>> = scenarios
            .iter()
            .zip(detectors)
            .map(|(scenario, detector)| detection_settings(scenario, detector))
            .collect();
        simulate(self.topology, run, &settings, control)
    }
}

/// Measures the memory that a scenario needs with its topology and detector.
struct FootprintWithTopology<'a>(&'a Scenario);

impl TopologyVisitor for FootprintWithTopology<'_> {
    type Output = Footprint;

    fn visit<T: Topology>(self, _topology: &T) -> Footprint {
        let visitor = FootprintWithDetector::<T>(std::marker::PhantomData);
        DetectorKind::visit_all(&[&self.0.detector.kind], visitor)
    }
}

struct FootprintWithDetector<T>(std::marker::PhantomData<T>);

impl<T: Topology> DetectorVisitor for FootprintWithDetector<T> {
    type Output = Footprint;

    fn visit<D: Detector>(self, detectors: &[D]) -> Footprint {
        footprint::<T, D>(&detectors[0])
    }
}

#[cfg(test)]
mod tests;
