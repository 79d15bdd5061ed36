//! A clock that runs too fast or too slow, and with it all timers of the node.

use hbsim_base::config::{TableReader, required};
use hbsim_base::units::{Span, Time};

use super::{FaultReadContext, FaultSchedule};
use crate::protocol::{Cluster, Fault, FaultContext, FaultEffect, FaultEvent};

hbsim_base::table! {
    /// The clock of a node runs fast or slow, and with it all its timers.
    pub struct ClockDrift(context: FaultReadContext<'_>) {
        #[serde(flatten)]
        pub(super) schedule: FaultSchedule,
        /// The clock drift in parts per million: 200 gains 0.2 ms per second, -200 loses as much.
        /// Cheap hardware drifts by up to 100, a bad virtual machine by 1000.
        drift: f64 = required("200").between(-900_000, 9_000_000),
    }
    check ClockDrift::check;
}

impl ClockDrift {
    fn check(&mut self, table: &TableReader<'_>, _: &FaultReadContext<'_>) {
        if self.schedule.nodes.is_leader() {
            let reason = "a clock belongs to a machine, and who leads is only decided in the run";
            table.report("nodes", reason, "name the nodes, as in nodes = \"n0\", or write \"all\"");
        }
    }
}

impl Fault for ClockDrift {
    fn plan(&self, context: &FaultContext) -> Vec<(Time, FaultEvent)> {
        self.schedule.plan(&FaultEffect::ClockDrift { ppm: self.drift }, context)
    }

    fn expected_events(&self, cluster: &Cluster, duration: Span) -> f64 {
        self.schedule.expected_events(cluster, duration)
    }

    fn affects_observers(&self, cluster: &Cluster) -> bool {
        self.schedule.affects_observers(cluster)
    }
}
