//! A node leaves as planned, as in a deployment. It tells its observers, finishes its work, and
//! stops.
//!
//! That is neither a crash nor a false positive. If the news is lost, only the timeout finds out
//! that the node is gone.

use hbsim_base::config::{TableReader, default};
use hbsim_base::units::{Span, Time};

use super::{FaultReadContext, FaultSchedule};
use crate::protocol::{Cluster, Fault, FaultContext, FaultEffect, FaultEvent, Latency};

hbsim_base::table! {
    /// The node tells its observers that it leaves, and stops. After `for` it joins again, with
    /// empty memory.
    pub struct Leave(context: FaultReadContext<'_>) {
        #[serde(flatten)]
        pub(super) schedule: FaultSchedule,
        /// How long a leaving node still serves requests before it stops. This time is part of
        /// `for`.
        drain: Span = default(Span::ZERO),
    }
    check Leave::check;
}

impl Leave {
    fn check(&mut self, table: &TableReader<'_>, context: &FaultReadContext<'_>) {
        context.restrict_to_members(&mut self.schedule.nodes, table);
        self.schedule.timing.spread_over(&self.schedule.nodes, context);

        let drain = self.drain;
        if drain > Span::ZERO
            && let Some(absence) = self.schedule.timing().duration()
            && let longest_absence_s = absence.quantile(1.0)
            && longest_absence_s <= drain.seconds()
        {
            let reason = format!(
                "`for` includes the drain of {drain}, so the node would be back before it stops"
            );
            table.report("drain", reason, "make `for` longer than drain");
        }
    }
}

impl Fault for Leave {
    fn plan(&self, context: &FaultContext) -> Vec<(Time, FaultEvent)> {
        self.schedule.plan(&FaultEffect::Leave { drain: self.drain }, context)
    }

    fn expected_events(&self, cluster: &Cluster, duration: Span) -> f64 {
        self.schedule.expected_events(cluster, duration)
    }

    fn affects_observers(&self, _: &Cluster) -> bool {
        false
    }
}
