//! What a fault must provide.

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
    /// The position of the fault in the scenario. It selects the random numbers, so that the plan
    /// does not depend on the rest of the scenario.
    pub(crate) fault_index: u64,
    /// All nodes.
    pub(crate) cluster: Cluster,
    /// The end of the run.
    pub(crate) end: Time,
    /// The source of random numbers.
    pub(crate) random_streams: RandomStreams,
}

impl FaultContext {
    /// The id of the random streams that this fault uses for a target.
    pub(crate) fn entity(&self, target: FaultTarget) -> u64 {
        let FaultTarget::Node(mut node) = target else { return self.shared_entity() };

        // A global monitor gets the faults that a monitor has in another topology.
        let mut cluster = self.cluster;
        if cluster.role(node) == NodeRole::Global {
            node = cluster.monitor(cluster.number(node));
            cluster = Cluster::monitored(cluster.members, cluster.globals);
        }
        self.fault_index << 32 | cluster.random_stream_id(node)
    }

    /// The id of an occurrence of this fault. Occurrences are numbered from 0, across all targets.
    pub(crate) fn fault_id(&self, number: usize) -> u64 {
        self.fault_index << 32 | number as u64
    }

    /// The random stream id for nodes that are affected together, for the leader, and for the
    /// network.
    pub(crate) fn shared_entity(&self) -> u64 {
        self.fault_index << 32 | u64::from(u32::MAX)
    }

    pub(crate) fn random(&self, purpose: RandomPurpose, entity: u64, occurrence: u64) -> Random {
        self.random_streams.of(purpose).at(entity, occurrence)
    }

    /// A random number in [0, 1) that decides when an occurrence starts.
    pub(crate) fn start_fraction(&self, entity: u64, occurrence: u64) -> f64 {
        self.random(RandomPurpose::FaultTime, entity, occurrence).fraction()
    }
}
