//! Starts the event loop with the type of a topology.
//!
//! The loop is generic, and a generic function is compiled in the crate that names its types. That
//! must happen here, because no other crate is fully optimised.
//!
//! A closure cannot be generic over that type, so each call goes through a `TopologyVisitor`.

use crate::control::RunControl;
use crate::detectors::AnyDetector;
use crate::monitoring::MonitoringPolicy;
use crate::protocol::{FullTopology, Properties};
use crate::simulation::{EngineOutput, Footprint, RunSetup, footprint, simulate_run};
use crate::topologies::{TopologyConfig, TopologyVisitor};

/// Simulates one run. Returns one output for each detector, or `None` if the run was stopped.
pub fn simulate(
    topology: &TopologyConfig,
    properties: Properties,
    setup: &RunSetup<'_>,
    detectors: &[MonitoringPolicy<AnyDetector<'_>>],
    control: &RunControl,
) -> Option<Vec<EngineOutput>> {
    let visitor = EngineVisitor { properties, setup, detectors, control };
    match topology.own() {
        // The user's own protocol is built anew, so that runs cannot share state through it.
        Some(own) => visitor.visit(&own.for_one_run()),
        None => topology.visit(visitor),
    }
}

/// The memory that one node, pair, event and so on needs.
pub fn footprint_of(
    topology: &TopologyConfig,
    policy: &MonitoringPolicy<AnyDetector<'_>>,
) -> Footprint {
    topology.visit(FootprintVisitor(policy))
}

/// Calls [`simulate_run`] with the type of the topology.
struct EngineVisitor<'a> {
    properties: Properties,
    setup: &'a RunSetup<'a>,
    detectors: &'a [MonitoringPolicy<AnyDetector<'a>>],
    control: &'a RunControl,
}

impl TopologyVisitor for EngineVisitor<'_> {
    type Output = Option<Vec<EngineOutput>>;

    fn visit<T: FullTopology>(self, topology: &T) -> Self::Output {
        simulate_run(topology, self.properties, self.setup, self.detectors, self.control)
    }
}

/// Calls [`footprint`] with the type of the topology.
struct FootprintVisitor<'a>(&'a MonitoringPolicy<AnyDetector<'a>>);

impl TopologyVisitor for FootprintVisitor<'_> {
    type Output = Footprint;

    fn visit<T: FullTopology>(self, _topology: &T) -> Footprint {
        footprint::<T, _>(self.0)
    }
}
