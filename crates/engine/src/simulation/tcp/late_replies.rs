//! Clients that give up on a late reply (`gives_up_on_late_reply`), and must then connect again:
//!
//! ```text
//! heartbeat ──▶ no reply in time ──▶ reconnect_delay ──▶ handshake ──▶ greeting ──▶ heartbeat
//!                      ▲                                                  │
//!                      └─────────────── the same deadline ────────────────┘
//! ```
//!
//! The *greeting* is one round trip between the applications. It has the same deadline as a reply,
//! so no heartbeat gets through while a round trip takes longer than that.
//!
//! The deadline counts from `unanswered_since` of the connection. That time stays set while the
//! client connects again, so together with the phase it says what is [`Awaited`]:
//!
//! | from           | when                                        | to             |
//! |----------------|---------------------------------------------|----------------|
//! | `Nothing`      | a request is sent                           | `Reply`        |
//! | `Reply`        | a reply is delivered                        | `Nothing`      |
//! | `Reply`        | the client gives up                         | `Reconnection` |
//! | `Reconnection` | the greeting is complete                    | `Nothing`      |
//! | any            | a refusal, or `discard_all`                 | `Nothing`      |

use super::{Tcp, discovery};
use crate::network::tcp::{Connection, ConnectionId, ConnectionPhase};
use crate::protocol::{Detector, FullTopology};

/// What the client of a connection waits for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Awaited {
    /// Also the constant state of a client that does not give up on late replies.
    Nothing,
    /// The connection is open, and a request is unanswered.
    Reply,
    /// The client has given up on a reply, and has not completed a greeting since.
    Reconnection,
}

impl Awaited {
    pub(super) fn on<M>(connection: &Connection<M>) -> Awaited {
        match (connection.unanswered_since, connection.phase) {
            (None, _) => Awaited::Nothing,
            (Some(_), ConnectionPhase::Open) => Awaited::Reply,
            (Some(_), _) => Awaited::Reconnection,
        }
    }
}

/// The client sends a request or a greeting. Its deadline counts from the first without a reply.
pub(super) fn await_reply(
    tcp: &mut Tcp<'_, '_, impl FullTopology, impl Detector>,
    id: ConnectionId,
) {
    tcp.connections.get(id).unanswered_since.get_or_insert(tcp.state.now);
    tcp.plan_to_give_up(id);
}

/// A client that is refused waits for no deadline.
pub(super) fn stop_waiting_after_refusal(
    tcp: &mut Tcp<'_, '_, impl FullTopology, impl Detector>,
    id: ConnectionId,
) {
    let connection = tcp.connections.get(id);
    let key = connection.key;
    if Awaited::on(connection) != Awaited::Nothing {
        connection.unanswered_since = None;
        discovery::redirect_after_refusal(tcp.connections, tcp.state, key);
    }
}
