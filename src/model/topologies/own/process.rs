//! Hides the types of a protocol from the engine.

use std::fmt;

use super::node::HostState;
use super::{Detection, Host, Node, Own};
use crate::base::units::Time;
use crate::engine::protocol::{Context, NodeId, Opinion, PayloadId};

/// A protocol with its settings.
pub(super) struct Protocol<N: Node>(pub N::Settings);

pub(super) trait AnyProtocol: Send + Sync {
    fn detection(&self, nodes: u32) -> Detection;
    fn start(&self, context: &mut dyn Context<Own>, detection: Detection) -> Box<dyn AnyProcess>;
}

/// A running node.
struct Process<N: Node> {
    node: N,
    detection: Detection,
    state: HostState<N::Timer>,
}

pub(crate) trait AnyProcess {
    fn handle(&mut self, context: &mut dyn Context<Own>, event: Event);
}

pub(crate) enum Event {
    Timer(u32),
    Packet { from: NodeId, sent: Time, payload_id: PayloadId },
    Opinion(NodeId, Opinion),
    Leave,
}

impl<N: Node> AnyProtocol for Protocol<N> {
    fn detection(&self, nodes: u32) -> Detection {
        N::detection(&self.0, nodes)
    }

    fn start(&self, context: &mut dyn Context<Own>, detection: Detection) -> Box<dyn AnyProcess> {
        let mut state = HostState::new(context);
        let mut host = Host { context, detection, state: &mut state, packet_sent: None };
        Box::new(Process { node: N::start(&self.0, &mut host), detection, state })
    }
}

impl<N: Node> AnyProcess for Process<N> {
    fn handle(&mut self, context: &mut dyn Context<Own>, event: Event) {
        let Process { node, detection, state } = self;
        state.advance(context);
        let host = &mut Host { context, detection: *detection, state, packet_sent: None };
        match event {
            Event::Timer(position) => {
                let timer = host.state.take_timer(position);
                node.on_timer(host, timer);
            }
            Event::Packet { from, sent, payload_id } => {
                if sent == host.context.now() {
                    host.count_step_without_delay("gets packets without latency");
                }
                host.packet_sent = Some(sent);
                if let Detection::ByProtocol { .. } = detection {
                    host.state.last_heard.insert(from, sent);
                }
                // The node can store further payloads while it reads this one.
                let packet = host.context.payload(payload_id).to_vec();
                node.on_packet(host, from.0, &packet);
            }
            Event::Opinion(subject, opinion) => node.on_opinion(host, subject.0, opinion),
            Event::Leave => node.on_leave(host),
        }
    }
}

impl fmt::Debug for dyn AnyProtocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Protocol")
    }
}
