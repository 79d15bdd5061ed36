//! A protocol of one's own: each node sends heartbeats to the next ones in a ring. This program is
//! the whole command line of hbsim, with the further topology `ring`:
//!
//! ```sh
//! cargo run --release --example ring -- sweep lossy-network --set topology=ring --sweep observers=1,2
//! ```

use std::process::ExitCode;

use hbsim::{Detection, Host, Node, Session, Span};
use serde::{Deserialize, Serialize};

/// The keys of `[topology]`.
#[derive(Clone, Serialize, Deserialize)]
struct Settings {
    interval: Span,
    /// How many nodes watch each node.
    observers: u32,
}

impl Default for Settings {
    fn default() -> Settings {
        Settings { interval: Span::from_secs(1), observers: 1 }
    }
}

struct Ring {
    settings: Settings,
}

impl Node for Ring {
    type Settings = Settings;
    type Timer = ();

    fn detection(settings: &Settings, _nodes: u32) -> Detection {
        Detection::ByPeers(settings.observers)
    }

    fn start(settings: &Settings, host: &mut Host<Ring>) -> Ring {
        let me = host.me();
        let nodes = host.nodes();
        for places in 1..=settings.observers.min(nodes - 1) {
            host.watch((me + nodes - places) % nodes);
        }

        // Real nodes do not all start at the same moment.
        let first = settings.interval.scaled(host.random().fraction());
        host.set_timer(first, ());
        Ring { settings: settings.clone() }
    }

    fn on_timer(&mut self, host: &mut Host<Ring>, _timer: ()) {
        let me = host.me();
        let nodes = host.nodes();
        for places in 1..=self.settings.observers.min(nodes - 1) {
            host.send((me + places) % nodes, b"alive");
        }
        host.set_timer(self.settings.interval, ());
    }

    fn on_packet(&mut self, host: &mut Host<Ring>, from: u32, _packet: &[u8]) {
        host.heartbeat(from);
    }
}

fn main() -> ExitCode {
    hbsim::cli::main(Session::new().protocol::<Ring>("ring", "1"))
}
