//! How the engine learns of the requests that wait at a node, because heartbeats can wait behind
//! them. `clients` calculates these backlogs.

use hbsim_base::units::Time;

use super::history::History;
use crate::protocol::NodeId;

/// Clients whose requests can pile up at the nodes.
pub trait Load {
    /// The backlogs at the beginning of a run.
    fn empty_backlogs(&self) -> Box<dyn Backlogs>;
}

/// The requests that wait at all nodes.
///
/// The backlogs are calculated from the history of the run, and have no events of their own. The
/// engine asks for the backlog of a node whenever it needs to know.
pub trait Backlogs {
    /// How far a node is with its work. `now` must not be earlier than in the previous call.
    fn work(&mut self, history: &History, node: NodeId, now: Time) -> Work;
}

/// Requests, measured in the seconds that a node needs for them.
#[derive(Clone, Copy, Debug)]
pub struct Work {
    /// The requests that wait.
    pub waiting: f64,
    /// The requests that have left the backlog. Only the difference between two times matters.
    pub(crate) done: f64,
}
