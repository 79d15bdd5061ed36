//! A placeholder for a fault that is left out. The position of a fault in `[[faults]]` selects its
//! random numbers, so deleting one would change when the later faults occur.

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
