//! The faults that `tune` tries.

use hbsim_base::units::Span;
use hbsim_sim::model::{FaultEffect, PauseScope};
use hbsim_sim::scenario::{Affected, Scenario};

/// What can happen to one node: the rows of a review.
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
    pub(crate) const ALL: [NodeFault; 7] = [
        NodeFault::Kill,
        NodeFault::DeadMachine,
        NodeFault::Pause,
        NodeFault::Stall,
        NodeFault::Outage,
        NodeFault::Slow,
        NodeFault::Start,
    ];

    /// Whether a node can survive it.
    pub(crate) fn is_survivable(self) -> bool {
        !matches!(self, NodeFault::Kill | NodeFault::DeadMachine)
    }

    /// Whether a node that has it for ever should be declared dead.
    pub(crate) fn needs_detection(self) -> bool {
        !matches!(self, NodeFault::Slow | NodeFault::Start)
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
            NodeFault::Kill => scenario.note_on(Affected::Kill),
            NodeFault::Outage => scenario.note_on(Affected::Outage),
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
