//! A process hangs: it still sends and answers heartbeats, but does no work.
//!
//! Unlike a pause of the application, this is a failure. An observer that declares the node dead is
//! right.

use hbsim_base::config::TableReader;
use hbsim_base::units::{Span, Time};

use super::{FaultReadContext, FaultSchedule};
use crate::protocol::{Cluster, Fault, FaultContext, FaultEffect, FaultEvent};

hbsim_base::table! {
    /// The process still sends and answers heartbeats, but does no work. It counts as a crash.
    pub struct Hang(context: FaultReadContext<'_>) {
        #[serde(flatten)]
        pub(super) schedule: FaultSchedule,
    }
    check Hang::check;
}

impl Hang {
    fn check(&mut self, table: &TableReader<'_>, context: &FaultReadContext<'_>) {
        context.restrict_to_applications(&mut self.schedule.nodes, table);
        self.schedule.timing.spread_over(&self.schedule.nodes, context);
    }
}

impl Fault for Hang {
    fn plan(&self, context: &FaultContext) -> Vec<(Time, FaultEvent)> {
        self.schedule.plan(&FaultEffect::Hang, context)
    }

    fn expected_events(&self, cluster: &Cluster, duration: Span) -> f64 {
        self.schedule.expected_events(cluster, duration)
    }

    fn affects_observers(&self, cluster: &Cluster) -> bool {
        self.schedule.affects_observers(cluster)
    }
}
