//! Which nodes a fault affects, when and for how long: the keys that most faults share.

use hbsim_base::config::{TableReader, required};
use hbsim_base::units::{Span, Time};

use super::{EVENTS_PER_OCCURRENCE, FaultReadContext, FaultTiming, Target};
use crate::protocol::{Cluster, FaultContext, FaultEffect, FaultEvent};

hbsim_base::table! {
    /// Which nodes a fault affects, when and for how long.
    pub struct FaultSchedule(context: FaultReadContext<'_>) {
        /// The affected nodes.
        pub(super) nodes: Target = required("n3"),
        #[serde(flatten)]
        pub(super) timing: FaultTiming,
    }
    check FaultSchedule::check;
}

impl FaultSchedule {
    fn check(&mut self, table: &TableReader<'_>, context: &FaultReadContext<'_>) {
        self.timing.fit_to_nodes(Some(&self.nodes), table, context);
    }

    /// All events of a fault that has this effect on each affected node.
    pub(crate) fn plan(
        &self,
        effect: &FaultEffect,
        context: &FaultContext,
    ) -> Vec<(Time, FaultEvent)> {
        self.timing.plan(Some(&self.nodes), effect, context)
    }

    /// About how many events the plan has for a run of this duration.
    pub(crate) fn expected_events(&self, cluster: &Cluster, duration: Span) -> f64 {
        EVENTS_PER_OCCURRENCE
            * f64::from(self.nodes.size(cluster))
            * self.timing.expected_occurrences(duration)
    }

    /// When, and for how long.
    pub fn timing(&self) -> &FaultTiming {
        &self.timing
    }

    /// Whether it affects a monitor or another non-member.
    pub(crate) fn affects_observers(&self, cluster: &Cluster) -> bool {
        self.nodes.includes_observer(cluster)
    }
}
