//! What a fault must provide.

use hbsim_base::units::{Span, Time};

use super::FaultEvent;
use super::cluster::Cluster;
use super::rng::RandomStreams;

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
