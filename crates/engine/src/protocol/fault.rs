//! What a fault must provide, and the random numbers with which it is planned.
//!
//! Random numbers are drawn for an *entity* (see `rng.rs`), which here is one fault together with
//! one of its targets. So the crashes of n7 are independent of those of n8, and of its own pauses.

use hbsim_base::units::{Span, Time};

use super::cluster::{Cluster, NodeRole};
use super::rng::{Random, RandomPurpose, RandomStreams};
use super::{FaultEvent, FaultTarget};

/// Something that goes wrong. All faults are planned before the run.
///
/// A fault could also be a process that draws its next occurrence during the run. But a plan cannot
/// depend on what the protocol does, so all designs meet the same faults. It also tells the fast
/// path for how long nothing will happen.
///
/// The price is that a fault cannot react. A target such as "the leader" is looked up by the engine
/// when the fault starts, and restarts after a verdict are events of the engine.
pub trait Fault {
    /// Everything that starts or ends during the run.
    fn plan(&self, context: &FaultContext) -> Vec<(Time, FaultEvent)>;

    /// The expected length of the plan. A plan that is too large for the machine is rejected before
    /// it is made.
    fn expected_events(&self, cluster: &Cluster, duration: Span) -> f64;

    /// Whether it can affect nodes that are not members.
    fn affects_observers(&self, cluster: &Cluster) -> bool;
}

/// The run for which a fault is planned.
#[derive(Clone, Copy, Debug)]
pub struct FaultContext {
    /// The number of the fault, such as 2 for `faults.2`. It selects the random numbers, so that
    /// the plan does not depend on the rest of the scenario.
    pub(crate) fault_number: u64,
    /// All nodes.
    pub(crate) cluster: Cluster,
    /// The end of the run.
    pub(crate) end: Time,
    /// The source of random numbers.
    pub(crate) random_streams: RandomStreams,
}

impl FaultContext {
    /// The entity for which this fault draws the random numbers of a target.
    pub(crate) fn entity(&self, target: FaultTarget) -> u64 {
        let FaultTarget::Node(node) = target else { return self.shared_entity() };

        let cluster = self.cluster;
        if cluster.role(node) == NodeRole::Global {
            // For a fair comparison, g0 gets the faults that m0 has in a topology with monitors.
            let with_monitors = Cluster::monitored(cluster.members, cluster.globals);
            let monitor = with_monitors.monitor(cluster.number(node));
            return self.with_fault_number(with_monitors.random_stream_id(monitor));
        }
        self.with_fault_number(cluster.random_stream_id(node))
    }

    /// The id of an occurrence of this fault. Occurrences are numbered from 0, across all targets.
    pub(crate) fn fault_id(&self, occurrence: usize) -> u64 {
        self.with_fault_number(occurrence as u64)
    }

    /// The number of the fault to which an occurrence belongs.
    pub(crate) fn fault_number_of(fault_id: u64) -> u64 {
        fault_id >> 32
    }

    /// The entity for nodes that are affected together, for the leader, and for the network.
    pub(crate) fn shared_entity(&self) -> u64 {
        const NO_NODE: u32 = u32::MAX;
        self.with_fault_number(NO_NODE.into())
    }

    /// Makes an id of 32 bits unique among all faults of the scenario.
    fn with_fault_number(&self, id: u64) -> u64 {
        self.fault_number << 32 | id
    }

    pub(crate) fn random(&self, purpose: RandomPurpose, entity: u64, occurrence: u64) -> Random {
        self.random_streams.of(purpose).at(entity, occurrence)
    }

    /// A random number in [0, 1) that decides when an occurrence starts.
    pub(crate) fn start_fraction(&self, entity: u64, occurrence: u64) -> f64 {
        self.random(RandomPurpose::FaultTime, entity, occurrence).fraction()
    }
}
