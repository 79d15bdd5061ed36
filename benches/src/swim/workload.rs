//! The logic of W3 without an engine: probes, responses and suspicions.
//!
//! All peers in Rust use this code, so that only the engines differ.

use rand::RngExt;
use rand::rngs::SmallRng;
use serde_json::{Value, json};

use crate::comparison::Size;
use crate::plan::Plan;
use crate::random::{Latency, SECOND, generator, pick};

/// How long a node waits for an ack before it asks helpers.
pub const PROBE_TIMEOUT: u64 = SECOND / 2;
pub const HELPERS: usize = 3;
pub const LOSS: f64 = 0.01;

/// There are no crashes.
pub fn plan(size: Size) -> Plan {
    Plan::draw(size, 0, 0..1)
}

/// Sixteen bytes. Each message contains what the response needs, so helpers need no state.
#[derive(Clone, Copy, Debug)]
pub enum Message {
    Ping { round: u16, from: u32, to: u32 },
    Ack { round: u16, to: u32 },
    PingRequest { round: u16, from: u32, helper: u32, target: u32 },
    HelpersPing { round: u16, from: u32, helper: u32, target: u32 },
    HelpersAck { round: u16, from: u32, helper: u32 },
    Relay { round: u16, from: u32 },
}

impl Message {
    pub fn receiver(&self) -> u32 {
        match *self {
            Self::Ping { to, .. } | Self::Ack { to, .. } => to,
            Self::PingRequest { helper, .. } | Self::HelpersAck { helper, .. } => helper,
            Self::HelpersPing { target, .. } => target,
            Self::Relay { from, .. } => from,
        }
    }
}

/// The state of a node: the target of the present round, and whether it has answered.
#[derive(Clone)]
pub struct Node {
    number: u32,
    round: u16,
    target: u32,
    answered: bool,
}

impl Node {
    pub fn all(plan: &Plan) -> Vec<Self> {
        // Start as if a previous round had been successful.
        (0..plan.nodes() as u32)
            .map(|number| Self { number, round: 0, target: number, answered: true })
            .collect()
    }

    /// Ends a round and starts the next with a ping.
    pub fn start_round(&mut self, network: &mut Network) -> Message {
        if !self.answered {
            network.outcome.suspicions += 1;
        }
        network.outcome.probes += 1;
        let [target] = pick(&mut network.rng, network.nodes, &[self.number]);
        *self = Self { number: self.number, round: self.round + 1, target, answered: false };
        Message::Ping { round: self.round, from: self.number, to: target }
    }

    /// Without an ack after the timeout, asks helpers.
    pub fn on_probe_timeout(&self, network: &mut Network) -> Option<[Message; HELPERS]> {
        if self.answered {
            return None;
        }
        network.outcome.indirect_rounds += 1;
        let Self { round, number: from, target, .. } = *self;
        let helpers = pick(&mut network.rng, network.nodes, &[from, target]);
        Some(helpers.map(|helper| Message::PingRequest { round, from, helper, target }))
    }

    /// Receives a message and returns the response.
    pub fn receive(&mut self, message: Message) -> Option<Message> {
        match message {
            Message::Ping { round, from, .. } => Some(Message::Ack { round, to: from }),
            Message::PingRequest { round, from, helper, target } => {
                Some(Message::HelpersPing { round, from, helper, target })
            }
            Message::HelpersPing { round, from, helper, .. } => {
                Some(Message::HelpersAck { round, from, helper })
            }
            Message::HelpersAck { round, from, .. } => Some(Message::Relay { round, from }),
            Message::Ack { round, .. } | Message::Relay { round, .. } => {
                // Acks of earlier rounds are too late.
                self.answered |= round == self.round;
                None
            }
        }
    }
}

/// The network between the nodes: loses or delays messages, and counts them.
pub struct Network {
    nodes: u32,
    rng: SmallRng,
    latency: Latency,
    outcome: Outcome,
}

/// The results of a run.
#[derive(Default)]
struct Outcome {
    messages: u64,
    probes: u64,
    indirect_rounds: u64,
    suspicions: u64,
}

impl Network {
    pub fn new(plan: &Plan) -> Self {
        Self {
            nodes: plan.nodes() as u32,
            rng: generator(),
            latency: Latency::default(),
            outcome: Outcome::default(),
        }
    }

    /// The latency of a message, or `None` if it is lost.
    pub fn transmit(&mut self) -> Option<u64> {
        self.outcome.messages += 1;
        (!self.rng.random_bool(LOSS)).then(|| self.latency.sample())
    }

    pub fn figures(&self) -> Value {
        json!({
            "messages": self.outcome.messages,
            "probes": self.outcome.probes,
            "indirect_rounds": self.outcome.indirect_rounds,
            "suspicions": self.outcome.suspicions,
        })
    }
}
