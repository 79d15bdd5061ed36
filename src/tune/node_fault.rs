//! The faults that `tune` tries.

use hbsim_base::units::Span;
use hbsim_sim::model::{FaultEffect, PauseScope};
use hbsim_sim::scenario::{Affected, Scenario};

/// What can happen to one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum NodeFault {
    /// The process is gone, and its host refuses connections.
    Kill,
    /// Nothing answers.
    DeadMachine,
    /// The whole process is frozen.
    Pause,
    /// The application does no work, but the process runs.
    Stall,
    /// The node is cut off from all others.
    Outage,
    /// All its messages are late. The length of this fault is what it adds to a round trip.
    Slow,
    /// The process was killed, and its application starts again.
    Start,
}

impl NodeFault {
    pub(crate) const SURVIVABLE: [NodeFault; 5] =
        [NodeFault::Pause, NodeFault::Stall, NodeFault::Outage, NodeFault::Slow, NodeFault::Start];

    /// What a sentence calls it.
    pub(crate) fn noun(self) -> &'static str {
        match self {
            NodeFault::Kill | NodeFault::DeadMachine => "crash",
            NodeFault::Pause => "pause",
            NodeFault::Stall => "stall",
            NodeFault::Outage => "outage",
            NodeFault::Slow => "delay",
            NodeFault::Start => "start",
        }
    }

    pub(crate) fn with_article(self) -> String {
        let article = if self == NodeFault::Outage { "an" } else { "a" };
        format!("{article} {}", self.noun())
    }

    /// A separate limit that the scenario has for this fault besides its timeout: how long a stall,
    /// a round trip or a start may take. `None` if there is no such limit.
    pub(crate) fn own_limit_in(self, scenario: &Scenario) -> Option<Span> {
        match self {
            NodeFault::Stall => scenario.topology_properties().process.stall_limit,
            NodeFault::Slow => scenario.round_trip_limit(),
            NodeFault::Start => scenario.start_limit(),
            _ => None,
        }
    }

    /// What the real system does, if its preset is known not to simulate this fault.
    pub(crate) fn unsimulated_in(self, scenario: &Scenario) -> Option<&str> {
        match self {
            NodeFault::Kill => scenario.real_system.note_on(Affected::Kill),
            NodeFault::Outage => scenario.real_system.note_on(Affected::Outage),
            _ => None,
        }
    }

    /// What the engine does to the node. Only `Slow` uses `length`, in seconds: each direction of a
    /// round trip gets half of it.
    pub(crate) fn effect(self, length: f64) -> FaultEffect {
        match self {
            NodeFault::Kill | NodeFault::Start => FaultEffect::Crash { refuses_connections: true },
            NodeFault::DeadMachine => FaultEffect::Crash { refuses_connections: false },
            NodeFault::Pause => FaultEffect::pause(PauseScope::Process),
            NodeFault::Stall => FaultEffect::pause(PauseScope::Application),
            NodeFault::Outage => FaultEffect::outage(),
            NodeFault::Slow => FaultEffect::delay(Span::from_seconds(length / 2.0)),
        }
    }
}
