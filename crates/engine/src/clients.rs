//! What clients experience: failed requests, failover time and conflicting writes.
//!
//! Requests are rates, not events. They are computed after a run from its [`History`], so the rate
//! costs no time.
//!
//! - `config` and `actions`: the tables `[clients]` and `[actions]`.
//! - `periods` and `timeline`: when a node cannot serve requests, and why.
//! - `links`: the share of attempts that fail on their way through the network.
//! - `balanced`: clients that spread their requests over all nodes in service.
//! - `backlog`: balanced clients whose requests queue up at overloaded nodes.
//! - `leaders`: clients that need one certain node, a leader or a node with a standby.
//! - `majority`: when an elected leader cannot store writes, or a monitor cannot fail over.

mod actions;
mod backlog;
mod balanced;
mod config;
mod leaders;
mod links;
mod majority;
mod outcome;
mod periods;
mod timeline;

use std::ops::Range;

use hbsim_base::units::Time;

use crate::latencies::LatencyDistribution;
use crate::outcome::history::History;
pub use actions::Actions;
pub use backlog::Collapse;
use config::Target;
pub use config::{Clients, ClientsReadContext};
pub use links::Links;
pub use outcome::{ClientOutcome, FailureCause};
use timeline::NodeTimeline;

/// Where clients send their requests.
#[derive(serde::Serialize)]
pub struct Routing {
    to_leader: bool,
    /// Whether a standby gets the requests of a node that is marked down.
    has_standbys: bool,
    /// The seconds from a verdict until clients avoid its node; `None` if they never do.
    follow_verdicts_after: Option<f64>,
}

impl Clients {
    /// How a request finds its node.
    pub fn routing(&self) -> Routing {
        Routing {
            to_leader: self.target == Target::Leader,
            has_standbys: self.actions.fail_over.is_some(),
            follow_verdicts_after: self
                .actions
                .takeover_delay()
                .map(|delay| (delay + self.learn_after).seconds()),
        }
    }

    /// The links of these clients in a network with this latency and packet loss.
    pub fn links(&self, latency: &LatencyDistribution, loss: f64) -> Links {
        Links::new(latency, loss, self.timeout)
    }

    /// What these clients experience in the `measured` part of a run.
    pub fn outcome(
        &self,
        history: &History,
        mut links: Links,
        measured: Range<Time>,
    ) -> ClientOutcome {
        let mut shares_by_node = links.shares_by_node(history);
        let mut timelines = Vec::new();
        for (node, periods) in history.nodes().filter(|(node, _)| node.0 < self.members) {
            let shares = shares_by_node.remove(&node).unwrap_or_default();
            timelines.push(NodeTimeline::of(node, periods, &shares));
        }

        let mut tally =
            outcome::Tally::new(self.rate.per_second(), &history.load_factors, measured);
        match (self.target, self.actions.fail_over) {
            (Target::Leader, _) => {
                leaders::add_elected(self, history, &timelines, links.usual, &mut tally)
            }
            (Target::All, Some(_)) => {
                leaders::add_standbys(self, history, &timelines, links.usual, &mut tally)
            }
            (Target::All, None) => balanced::add(self, &timelines, links.usual, &mut tally),
        }

        // With backlogs, the failover times from above hold, but the requests are counted anew.
        if self.backlog.is_some() {
            tally.outcome.failed = Default::default();
            tally.outcome.retried = 0.0;
            backlog::add(self, history, links, &mut tally);
        }
        tally.outcome
    }
}
