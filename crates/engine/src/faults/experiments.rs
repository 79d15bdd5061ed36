//! The faults of an experiment that hbsim plans itself.

use hbsim_base::units::{MinMax, Span};

use super::{Crash, FaultConfig, FaultSchedule, FaultTiming, Pause, Target};
use crate::protocol::NodeId;

impl FaultConfig {
    /// A pause of one member that starts within this range.
    pub fn single_pause(member: NodeId, start: MinMax<Span>, length: Span) -> FaultConfig {
        let timing = FaultTiming::within(start, None, length);
        FaultConfig::Pause(Pause::of_process(FaultSchedule {
            nodes: Target::member(member),
            timing,
        }))
    }

    /// A machine of any role that is down from the start.
    pub fn dead_for(node: NodeId, name: String, length: Span) -> FaultConfig {
        let timing = FaultTiming::within(MinMax { min: Span::ZERO, max: Span::ZERO }, None, length);
        FaultConfig::Crash(Crash::of_machine(FaultSchedule {
            nodes: Target::node(node, name),
            timing,
        }))
    }

    /// A crash that lasts for `length`. Each of the nodes has its own time within `first`, and a
    /// new one after `every`.
    pub fn repeated_crash(
        nodes: Target,
        first: MinMax<Span>,
        every: Span,
        length: Span,
    ) -> FaultConfig {
        let schedule =
            FaultSchedule { nodes, timing: FaultTiming::within(first, Some(every), length) };
        FaultConfig::Crash(Crash::of_machine(schedule))
    }
}
