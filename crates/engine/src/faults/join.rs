//! A node becomes a member during the run, as when a cluster grows.
//!
//! A simulation has a fixed number of nodes, so the new member exists from the start. It is away
//! until it joins, and all other nodes know that.

use hbsim_base::config::{TableReader, optional, required};
use hbsim_base::units::{Span, Time};

use super::timing::{StartTime, fault_events};
use super::{EVENTS_PER_OCCURRENCE, FaultReadContext, FaultTiming, Target};
use crate::protocol::{Cluster, Fault, FaultContext, FaultEffect, FaultEvent};

hbsim_base::table! {
    /// A node joins the cluster during the run. It is one of the nodes in `[cluster]`.
    pub struct Join(context: FaultReadContext<'_>) {
        /// The nodes that join.
        pub(super) nodes: Target = required("n3"),
        /// When the nodes join: a fixed time, or a random time in a range.
        at: StartTime = required("2m"),
        /// The nodes join one by one, this far apart.
        stagger: Option<Span> = optional().above(0).or("all at once"),
        #[serde(skip)]
        pub(super) timing: FaultTiming => FaultTiming::once(at, stagger),
    }
    check Join::check;
}

impl Join {
    fn check(&mut self, table: &TableReader<'_>, context: &FaultReadContext<'_>) {
        context.restrict_to_members(&mut self.nodes, table);
        self.timing.check(table, context);
        self.timing.fit_to_nodes(Some(&self.nodes), table, context);
    }
}

impl Fault for Join {
    fn plan(&self, context: &FaultContext) -> Vec<(Time, FaultEvent)> {
        // Joins after the run are planned, too, because such a node is away all the time.
        let endless = FaultContext { end: Time::AFTER_ANY_RUN, ..*context };
        let mut absences = self.timing.occurrences(Some(&self.nodes), &endless);

        // The fault is the absence from the start of the run until the join. A join at time zero is
        // moved to just after it, because otherwise the node would not announce that it joins.
        for absence in &mut absences {
            let joins_at = absence.start;
            absence.end = Some(joins_at.max(Time::ZERO.just_after()));
            absence.start = Time::ZERO;
        }
        fault_events(absences, &FaultEffect::NotJoined, context)
    }

    fn expected_events(&self, cluster: &Cluster, _: Span) -> f64 {
        EVENTS_PER_OCCURRENCE * f64::from(self.nodes.size(cluster))
    }

    fn affects_observers(&self, _: &Cluster) -> bool {
        false
    }
}
