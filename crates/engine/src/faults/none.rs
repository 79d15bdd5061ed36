//! A fault that is left out. It keeps its place, because the place of a fault selects its random
//! numbers.

use hbsim_base::units::{Span, Time};

use super::FaultReadContext;
use crate::protocol::{Cluster, Fault, FaultContext, FaultEvent};

hbsim_base::table! {
    /// Nothing happens. Unlike deleting a fault, this leaves the later faults as they were.
    pub struct NoFault(context: FaultReadContext<'_>) {}
}

impl Fault for NoFault {
    fn plan(&self, _: &FaultContext) -> Vec<(Time, FaultEvent)> {
        Vec::new()
    }

    fn expected_events(&self, _: &Cluster, _: Span) -> f64 {
        0.0
    }

    fn affects_observers(&self, _: &Cluster) -> bool {
        false
    }
}
