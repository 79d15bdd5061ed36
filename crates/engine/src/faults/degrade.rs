//! Some links lose more messages, or are slower: a damaged cable, a detour through another
//! continent.

use std::sync::Arc;

use hbsim_base::config::{TableReader, default, optional};
use hbsim_base::units::{Span, Time};

use super::{
    Channel, EVENTS_PER_OCCURRENCE, FaultReadContext, FaultTiming, NodeSet, Target, all_nodes,
};
use crate::protocol::{
    Cluster, Degradation, DegradedLinks, Fault, FaultContext, FaultEffect, FaultEvent,
};

hbsim_base::table! {
    /// Links have more latency or loss, but messages still pass.
    pub struct Degrade(context: FaultReadContext<'_>) {
        /// The nodes whose links are affected, in both directions.
        pub(super) nodes: Option<Target> = optional().such_as("n3"),
        /// The affected links in one direction.
        pub(super) links: Option<Links> = optional().such_as("{ from = \"n0..n4\", to = \"m0\" }"),
        /// Limits the fault to one channel of the network. Without `nodes` and `links`, all links
        /// of that channel are affected.
        pub(super) channel: Option<Channel> = optional().such_as("backup").or("all channels"),
        /// The probability that a message is lost, in addition to the loss in `[network]`.
        pub(super) loss: f64 = default(0.0).between(0, 1).such_as("0.2"),
        /// The factor by which the latency grows.
        pub latency_factor: f64 = default(1.0).above(0).at_most(1e6).such_as("10"),
        /// The time that is added to the latency, in each direction.
        pub added_latency: Span = default(Span::ZERO).such_as("600ms"),
        #[serde(flatten)]
        pub(super) timing: FaultTiming,
    }
    one_of [nodes] or [links] or [channel] or [nodes channel] or [links channel];
    one_of [loss] or [latency_factor] or [added_latency] or [loss latency_factor]
        or [loss added_latency] or [latency_factor added_latency]
        or [loss latency_factor added_latency];
    check Degrade::check;
}

hbsim_base::table! {
    /// The links from some nodes to others, in one direction.
    pub(crate) struct Links(context: FaultReadContext<'_>) {
        /// The nodes at the sending end of the links.
        pub from: NodeSet = optional::<NodeSet>().such_as("n0").or("all machines")
            => NodeSet::end_of_links(from, context.cluster),
        /// The nodes at the receiving end of the links.
        pub to: NodeSet = optional::<NodeSet>().such_as("m0").or("all machines")
            => NodeSet::end_of_links(to, context.cluster),
    }
}

impl Degrade {
    fn check(&mut self, table: &TableReader<'_>, context: &FaultReadContext<'_>) {
        self.timing.fit_to_nodes(self.nodes.as_ref(), table, context);
    }

    /// The sets of nodes that `nodes` and `links` name. There are none if only `channel` is given.
    fn targets(&self) -> Vec<&Target> {
        let mut targets = Vec::from_iter(&self.nodes);
        if let Some(links) = &self.links {
            targets.extend([&links.from.0, &links.to.0]);
        }
        targets
    }
}

impl Fault for Degrade {
    fn plan(&self, context: &FaultContext) -> Vec<(Time, FaultEvent)> {
        // A message passes a shared switch once, and not at both of its ends.
        let are_one_group =
            |nodes: &Target| self.timing.hits_together(nodes) || nodes.is_all_at_once();
        let nodes_hit_separately = self.nodes.as_ref().filter(|nodes| !are_one_group(nodes));
        let links = if nodes_hit_separately.is_some() {
            DegradedLinks::AROUND_TARGET
        } else if let Some(nodes) = &self.nodes {
            DegradedLinks::ToAndFrom(nodes.candidates(context.cluster))
        } else if let Some(Links { from, to }) = &self.links {
            DegradedLinks::Between(from.ranges(), to.ranges())
        } else {
            DegradedLinks::ToAndFrom(all_nodes(context.cluster))
        };

        let degradation = Degradation {
            links,
            loss: self.loss,
            latency_factor: self.latency_factor,
            added_latency: self.added_latency,
            channel: self.channel.as_ref().map(|channel| channel.number),
            affects_replies: false,
        };
        self.timing.plan(
            nodes_hit_separately,
            &FaultEffect::Degradation(Arc::new(degradation)),
            context,
        )
    }

    /// An upper limit, which assumes that each node is affected separately. A channel counts once.
    fn expected_events(&self, cluster: &Cluster, duration: Span) -> f64 {
        let node_count: f64 =
            self.targets().into_iter().map(|target| f64::from(target.size(cluster))).sum();
        EVENTS_PER_OCCURRENCE * node_count.max(1.0) * self.timing.expected_occurrences(duration)
    }

    fn affects_observers(&self, cluster: &Cluster) -> bool {
        self.targets().into_iter().any(|target| target.includes_observer(cluster))
    }
}
