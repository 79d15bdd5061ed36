//! A [`Detector`] of your own, or a whole protocol as a [`Node`].

pub use hbsim_engine::detectors::{AnyDetector, DynDetector};
pub use hbsim_engine::protocol::{Detector, HeartbeatArrival, MissedReply};
pub use hbsim_engine::topologies::own::{Detection, Host, Node, ProtocolFailure};
