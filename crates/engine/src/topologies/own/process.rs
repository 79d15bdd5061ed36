//! Hides the types of a protocol from the engine.
//!
//! [`Protocol`] and [`Process`] are generic over the user's [`Node`]. The engine only sees them as
//! the trait objects [`AnyProtocol`] and [`AnyProcess`].

use std::fmt;

use hbsim_base::units::Time;

use super::node::HostState;
use super::{Detection, Host, Node, Own};
use crate::protocol::{Context, NodeId, Opinion, PayloadId};

/// A protocol with its settings.
pub(super) struct Protocol<N: Node> {
    pub settings: N::Settings,
}

/// The functions of [`Node`] that need only the settings.
pub(super) trait AnyProtocol: Send + Sync {
    fn detection(&self, nodes: u32) -> Detection;
    fn elects_leader(&self) -> bool;
    fn start(&self, own: &Own, context: &mut dyn Context<Own>) -> Box<dyn AnyProcess>;
}

/// A running node.
struct Process<N: Node> {
    node: N,
    state: HostState<N::Timer>,
}

pub(crate) trait AnyProcess {
    fn handle(&mut self, own: &Own, context: &mut dyn Context<Own>, event: Event);
}

/// Which handler of the [`Node`] must run. A timer is given by its slot in the [`HostState`].
pub(crate) enum Event {
    Timer(u32),
    Packet { from: NodeId, sent: Time, payload_id: PayloadId },
    Opinion(NodeId, Opinion),
    Leave,
}

impl<N: Node> AnyProtocol for Protocol<N> {
    fn detection(&self, nodes: u32) -> Detection {
        N::detection(&self.settings, nodes)
    }

    fn elects_leader(&self) -> bool {
        N::elects_leader(&self.settings)
    }

    fn start(&self, own: &Own, context: &mut dyn Context<Own>) -> Box<dyn AnyProcess> {
        let mut state = HostState::new(context);
        let mut host = Host { context, own, state: &mut state, packet_sent: None };
        Box::new(Process { node: N::start(&self.settings, &mut host), state })
    }
}

impl<N: Node> AnyProcess for Process<N> {
    fn handle(&mut self, own: &Own, context: &mut dyn Context<Own>, event: Event) {
        let Process { node, state } = self;
        state.advance_clock(context);
        let host = &mut Host { context, own, state, packet_sent: None };
        match event {
            Event::Timer(slot) => {
                let timer = host.state.take_timer(slot);
                node.on_timer(host, timer);
            }
            Event::Packet { from, sent, payload_id } => {
                host.packet_sent = Some(sent);
                // A packet can show that a replaced leader is alive or back: see `leadership.rs`.
                if own.elects_leader {
                    let me = host.context.me();
                    let acting = host.context.acting_leader();
                    let succession = host.context.succession();
                    succession.packet_arrived(from, me, sent);
                    succession.look_for_return(from, me, acting);
                }
                // The node gets a copy, because sending a packet changes the store of payloads.
                let packet = host.context.payload(payload_id).to_vec();
                node.on_packet(host, from.0, &packet);
            }
            Event::Opinion(subject, opinion) => node.on_opinion(host, subject.0, opinion),
            Event::Leave => node.on_leave(host),
        }

        if own.elects_leader {
            host.state.leadership.follow_succession(own, host.context);
        }
    }
}

impl fmt::Debug for dyn AnyProtocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Protocol")
    }
}
