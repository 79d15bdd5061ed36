//! Simulates one run of a scenario.

use crate::base::units::time::{Span, Time};
use crate::engine::control::RunControl;
use crate::engine::event_log::EventFilter;
use crate::engine::monitoring::{MonitoringPolicy, VerdictPolicy};
use crate::engine::protocol::cluster::NodeId;
use crate::engine::protocol::{FaultEvent, Topology};
use crate::engine::rng::RandomStreams;
use crate::engine::simulation::{EngineOutput, Footprint, Run, footprint, simulate};
use crate::model::detectors::AnyDetector;
use crate::model::faults::{apply_monitor_lease, plan_all};
use crate::model::logs::ReplayKind;
use crate::model::metrics::{PossibleEvents, RunRecord};
use crate::model::scenario::Scenario;
use crate::model::topologies::TopologyVisitor;

/// A scenario, ready to be simulated any number of times.
#[derive(Clone, Copy)]
pub struct ScenarioRunner<'a> {
    /// The scenario.
    pub scenario: &'a Scenario,
    /// Whether to count messages for each second.
    pub by_second: bool,
}

impl ScenarioRunner<'_> {
    /// Simulates one run; `None` if it was stopped.
    pub fn run(&self, run: u32, control: &RunControl) -> Option<RunRecord> {
        run_together(&[self.scenario], None, self.by_second, run, control)?.pop()
    }

    /// Simulates one run and logs the events that `event_filter` selects.
    pub fn simulate(
        &self,
        run: u32,
        event_filter: Option<EventFilter>,
        control: &RunControl,
    ) -> Option<EngineOutput> {
        let detectors = [monitoring_policy(self.scenario, self.scenario.detector.kind.detector())];
        self.simulate_with(&detectors, self.scenario.clients.is_some(), run, event_filter, control)?.pop()
    }

    /// Simulates a run, and returns the result of each detector.
    fn simulate_with(
        &self,
        detectors: &[MonitoringPolicy<AnyDetector<'_>>],
        keeps_history: bool,
        run: u32,
        event_filter: Option<EventFilter>,
        control: &RunControl,
    ) -> Option<Vec<EngineOutput>> {
        if control.must_stop() {
            return None;
        }
        let scenario = self.scenario;
        let cluster = scenario.cluster();
        let random_streams = RandomStreams::new(scenario.seed, u64::from(run));
        let end = Time::ZERO + scenario.duration;
        let faults = with_monitor_lease(plan_all(&scenario.faults, &cluster, end, random_streams), scenario);
        let setup = Run {
            cluster,
            network: &scenario.network.to_network(),
            faults: &faults,
            random_streams,
            count_from: Time::ZERO + scenario.warmup,
            end,
            counts_by_second: self.by_second,
            event_filter,
            keeps_history,
            restart: scenario.restart_policy(),
        };
        scenario.topology.visit(Simulate { run: &setup, detectors, control })
    }

    /// The number of observers whose opinion of a member counts; `None` if these are its current observers.
    pub(crate) fn observers(&self) -> Option<f64> {
        let cluster = self.scenario.cluster();
        let observers = self.scenario.topology_properties().counted_observers(cluster, NodeId(0))?;
        Some(observers.iter().map(|range| range.len() as f64).sum())
    }

    /// The memory that one node, pair, event and so on needs.
    pub(crate) fn footprint(&self) -> Footprint {
        self.scenario.topology.visit(MeasureFootprint(self.scenario.detector.kind.detector()))
    }
}

/// The maximum number of scenarios for [`run_together`]. More would save little time and need more memory, because all
/// detectors keep their state at once.
pub(crate) const MAX_TOGETHER: usize = 64;

/// Simulates one run of scenarios that [share their traffic](Scenario::shares_traffic_with) in one
/// simulation. Returns one record for each scenario, the same as if it ran alone; `None` if it was stopped. `by_second`
/// says whether to count messages for each second, and `detector` replaces those of the scenarios.
pub fn run_together(
    scenarios: &[&Scenario],
    detector: Option<AnyDetector<'_>>,
    by_second: bool,
    run: u32,
    control: &RunControl,
) -> Option<Vec<RunRecord>> {
    let runner = ScenarioRunner { scenario: scenarios.first()?, by_second };
    let detectors: Vec<_> = scenarios
        .iter()
        .map(|scenario| monitoring_policy(scenario, detector.unwrap_or(scenario.detector.kind.detector())))
        .collect();
    let has_clients = scenarios.iter().any(|scenario| scenario.clients.is_some());
    let results = runner.simulate_with(&detectors, has_clients, run, None, control)?;
    let records = scenarios.iter().zip(results);
    Some(records.map(|(scenario, result)| to_record(scenario, run, result)).collect())
}

/// The same for a run with its own faults and its own duration.
pub(super) fn run_planned(
    scenarios: &[&Scenario],
    run: &Run<'_>,
    control: &RunControl,
) -> Option<Vec<RunRecord>> {
    let topology = &scenarios.first().filter(|_| !control.must_stop())?.topology;
    let detectors: Vec<_> = scenarios
        .iter()
        .map(|scenario| monitoring_policy(scenario, scenario.detector.kind.detector()))
        .collect();
    let results = topology.visit(Simulate { run, detectors: &detectors, control })?;
    let record = |result| {
        RunRecord::new(0, result, run.end - run.count_from, run.cluster.nodes(), PossibleEvents::default())
    };
    Some(results.into_iter().map(record).collect())
}

/// Lets monitors lose their role in long faults, if the topology says so.
pub(super) fn with_monitor_lease(
    mut faults: Vec<(Time, FaultEvent)>,
    scenario: &Scenario,
) -> Vec<(Time, FaultEvent)> {
    if let Some(lease) = scenario.topology_properties().monitor_lease {
        apply_monitor_lease(&mut faults, lease, scenario.cluster());
    }
    faults
}

/// Converts the result of a run to the record that is kept.
fn to_record(scenario: &Scenario, run: u32, result: EngineOutput) -> RunRecord {
    let counted_time = scenario.duration - scenario.warmup;
    let has_fault =
        |kind, replayed| scenario.faults.iter().any(|fault| fault.kind() == kind || fault.replays(replayed));
    let possible = PossibleEvents {
        relayed_opinions: scenario.topology_properties().relays_opinions,
        dissemination: !scenario.topology_model().has_single_observer,
        partitions: has_fault("partition", ReplayKind::Outage),
        pauses: has_fault("pause", ReplayKind::Pause),
        one_off_fault: scenario.has_one_off_fault(),
        stands_for_long_term: scenario.clients.is_some() && scenario.shows_long_term(),
    };
    let measured = Time::ZERO + scenario.warmup..Time::ZERO + scenario.duration;
    let clients = scenario.clients.zip(result.history.as_ref());
    let clients = clients.map(|(clients, history)| Box::new(clients.outcome(history, measured)));
    RunRecord { clients, ..RunRecord::new(run, result, counted_time, scenario.cluster().nodes(), possible) }
}

/// The detection settings of a scenario with its detector.
fn monitoring_policy<'a>(
    scenario: &Scenario,
    detector: AnyDetector<'a>,
) -> MonitoringPolicy<AnyDetector<'a>> {
    MonitoringPolicy {
        detector,
        check: scenario.detector.check,
        at_deadline: scenario.detector.at_deadline,
        timestamp: scenario.detector.timestamp,
        counts_late_heartbeats: scenario.detector.counts_late_heartbeats(),
        max_latency: scenario.detector.cutoff.unwrap_or(Span::LONGEST),
        verdict: scenario.verdict.policy.unwrap_or(VerdictPolicy::IMMEDIATE),
    }
}

/// Calls [`simulate`] with the type of the topology.
struct Simulate<'a> {
    run: &'a Run<'a>,
    detectors: &'a [MonitoringPolicy<AnyDetector<'a>>],
    control: &'a RunControl,
}

impl TopologyVisitor for Simulate<'_> {
    type Output = Option<Vec<EngineOutput>>;

    fn visit<T: Topology>(self, topology: &T) -> Self::Output {
        simulate(topology, self.run, self.detectors, self.control)
    }
}

/// Calls [`footprint`] with the type of the topology.
struct MeasureFootprint<'a>(AnyDetector<'a>);

impl TopologyVisitor for MeasureFootprint<'_> {
    type Output = Footprint;

    fn visit<T: Topology>(self, _topology: &T) -> Footprint {
        footprint::<T, _>(&self.0)
    }
}

#[cfg(test)]
mod tests;
