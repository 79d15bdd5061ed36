//! The lines that hbsim and the program of a protocol exchange. Times are in seconds.
//!
//! ```text
//! program: Greeting      once, when it starts
//! hbsim:   Configure     program: Configured
//! hbsim:   EventOfNode   program: a list of Action      for each event of the run
//! ```

use hbsim_engine::protocol::{ElectionRole, Opinion};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

/// The first line of a program.
#[derive(Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Greeting {
    pub name: String,
    pub version: String,
    /// The keys of `[topology]`, with their defaults.
    pub settings: toml::Table,
    #[serde(default)]
    pub elects_leader: bool,
}

/// The first line of hbsim.
#[derive(Serialize)]
#[serde(tag = "event", rename = "configure")]
pub(crate) struct Configure<'a> {
    pub settings: &'a toml::Table,
    pub nodes: u32,
}

/// The answer to [`Configure`]: who detects failures, or why the settings are invalid. The first
/// three variants stand for those of `Detection`.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub(crate) enum Configured {
    ByPeers(u32),
    ByMonitors(u32),
    ByProtocol { timeout: f64 },
    Error(String),
}

/// Each further line of hbsim.
#[derive(Serialize)]
pub(crate) struct EventOfNode<'a> {
    #[serde(flatten)]
    pub event: Event<'a>,
    pub node: u32,
    pub now: f64,
}

/// What happens to a node. Each variant stands for a method of `Node`.
#[derive(Serialize)]
#[serde(tag = "event", rename_all = "snake_case")]
pub(crate) enum Event<'a> {
    /// `random` is a number from 0 to 1 that follows from the seed of the run. `stored` is what the
    /// node has kept with [`Action::Store`] before a restart.
    Start {
        random: f64,
        stored: Option<Box<RawValue>>,
    },
    Timer {
        timer: Box<RawValue>,
    },
    Packet {
        from: u32,
        packet: &'a RawValue,
    },
    Opinion {
        subject: u32,
        opinion: Opinion,
    },
    Leave,
}

/// What a node does in answer to an event. Each variant stands for a method of `Host`.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub(crate) enum Action {
    Send { to: u32, packet: Box<RawValue>, bytes: Option<u32> },
    SetTimer { delay: f64, timer: Box<RawValue> },
    Watch(u32),
    Unwatch(u32),
    Heartbeat(u32),
    Report { subject: u32, opinion: Opinion },
    SetRole(ElectionRole),
    Store(Box<RawValue>),
}
