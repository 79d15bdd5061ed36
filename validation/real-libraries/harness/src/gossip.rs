//! The server tasks of chitchat on the paused clock of tokio. chitchat seeds its own random
//! numbers, so runs cannot be repeated exactly.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use chitchat::transport::{ChannelTransport, RecvOutcome, SendOutcome, Socket, Transport};
use chitchat::{
    ChitchatConfig, ChitchatEnvelope, ChitchatHandle, ChitchatId, FailureDetectorConfig,
    ProtocolVersion, spawn_chitchat,
};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::time::{Instant, sleep_until};

use crate::{HEADER_BYTES, LATENCY_MS, Plan, time_of};

/// That of Quickwit.
const GOSSIP_INTERVAL_MS: u64 = 1000;
/// Longer than any run, so it has no effect.
const DELETION_GRACE_PERIOD: Duration = Duration::from_secs(900);
const MAX_UDP_PAYLOAD_BYTES: usize = 65_507;
/// To serialise a message is slow, so only one in so many is weighed.
const WEIGHED_ONE_IN: u64 = 20;

/// A message with the time of its arrival.
type Packet = (Instant, RecvOutcome);

struct Network {
    plan: Plan,
    start: Instant,
    inboxes: Mutex<Vec<Option<UnboundedSender<Packet>>>>,
    messages: AtomicU64,
    bytes: AtomicU64,
}

impl Network {
    fn now_ms(&self) -> u64 {
        self.start.elapsed().as_millis() as u64
    }

    async fn wait_until(&self, time_ms: u64) {
        sleep_until(self.start + Duration::from_millis(time_ms)).await;
    }
}

struct Port {
    network: &'static Network,
    me: SocketAddr,
    inbox: UnboundedReceiver<Packet>,
    /// Stays here if chitchat stops waiting for it.
    next: Option<Packet>,
    /// The library's own transport, which is the only public way to learn the size of a message.
    scales: Box<dyn Socket>,
}

fn address(node: usize) -> SocketAddr {
    (Ipv4Addr::LOCALHOST, node as u16 + 1).into()
}

fn number(address: SocketAddr) -> usize {
    usize::from(address.port()) - 1
}

#[async_trait::async_trait]
impl Transport for &'static Network {
    async fn open(&self, me: SocketAddr) -> anyhow::Result<Box<dyn Socket>> {
        let (sender, inbox) = unbounded_channel();
        self.inboxes.lock().expect("no task panics")[number(me)] = Some(sender);
        let scales = ChannelTransport::with_mtu(MAX_UDP_PAYLOAD_BYTES).open(me).await?;
        Ok(Box::new(Port { network: self, me, inbox, next: None, scales }))
    }
}

#[async_trait::async_trait]
impl Socket for Port {
    fn local_addr(&self) -> anyhow::Result<SocketAddr> {
        Ok(self.me)
    }

    async fn send(
        &mut self,
        to: SocketAddr,
        mut envelope: ChitchatEnvelope,
    ) -> anyhow::Result<SendOutcome> {
        let Network { plan, inboxes, messages, bytes, .. } = self.network;
        let (now, sent) = (self.network.now_ms(), Ok(SendOutcome { num_bytes_sent: 0 }));
        // This is the errand that begins a pause.
        if number(to) == plan.nodes {
            return sent;
        }

        let weight = u64::from(now >= plan.warmup);
        messages.fetch_add(weight, Relaxed);
        if rand::random_range(0..WEIGHED_ONE_IN) == 0 {
            let size = self.scales.send(self.me, envelope).await?.num_bytes_sent as u64;
            bytes.fetch_add(weight * WEIGHED_ONE_IN * (size + HEADER_BYTES), Relaxed);
            envelope = self.scales.recv().await?.envelope;
        }

        if plan.delivers(number(self.me), number(to), now, &mut rand::rng())
            && let Some(inbox) = &inboxes.lock().expect("no task panics")[number(to)]
        {
            let message = RecvOutcome { from_addr: self.me, envelope, num_bytes_received: 0 };
            // A crashed node has closed its inbox.
            let _ = inbox.send((Instant::now() + Duration::from_millis(LATENCY_MS), message));
        }
        // Lets the watcher see each round, also when several follow a pause at once.
        tokio::task::yield_now().await;
        sent
    }

    async fn recv(&mut self) -> anyhow::Result<RecvOutcome> {
        if self.next.is_none() {
            self.next = self.inbox.recv().await;
        }
        let (arrival, _) = self.next.as_ref().expect("the network keeps the inbox open");
        if *arrival > Instant::now() {
            sleep_until(*arrival).await;
        }
        Ok(self.next.take().expect("it has just arrived").1)
    }
}

fn config(plan: &Plan, node: usize) -> ChitchatConfig {
    ChitchatConfig {
        chitchat_id: ChitchatId::new(format!("node-{node:04}"), 0, address(node)),
        cluster_id: "test".into(),
        gossip_interval: Duration::from_millis(GOSSIP_INTERVAL_MS),
        listen_addr: address(node),
        seed_nodes: vec![address(0).to_string(), address(1).to_string()],
        failure_detector_config: FailureDetectorConfig {
            sampling_window_size: plan.window,
            initial_interval: Duration::from_millis(plan.first_estimate),
            ..Default::default()
        },
        marked_for_deletion_grace_period: DELETION_GRACE_PERIOD,
        catchup_callback: None,
        extra_liveness_predicate: None,
        protocol_version: ProtocolVersion::V0,
    }
}

/// Prints each change of a node's opinions, except that it first gets to know another node.
async fn print_opinions(network: &'static Network, node: usize, server: &ChitchatHandle) {
    let mut watcher = server.chitchat().lock().await.live_nodes_watcher();
    tokio::spawn(async move {
        let nodes = network.plan.nodes;
        let (mut was_alive, mut is_known) = (vec![false; nodes], vec![false; nodes]);
        while watcher.changed().await.is_ok() {
            let mut is_alive = vec![false; nodes];
            for id in watcher.borrow().keys() {
                is_alive[number(id.gossip_advertise_addr)] = true;
            }
            for other in (0..nodes).filter(|other| is_alive[*other] != was_alive[*other]) {
                if is_known[other] {
                    let opinion = if is_alive[other] { "alive" } else { "dead" };
                    println!("{opinion} {} {node} {other}", network.now_ms());
                }
                is_known[other] = true;
            }
            was_alive = is_alive;
        }
    });
}

async fn run_node(network: &'static Network, node: usize) {
    let plan = &network.plan;
    network.wait_until(rand::random_range(0..GOSSIP_INTERVAL_MS)).await;
    let server = spawn_chitchat(config(plan, node), vec![], &network).await.expect("it starts");
    print_opinions(network, node, &server).await;

    if let Some(pause) = time_of(&plan.pause, node) {
        network.wait_until(pause.start).await;
        // An errand to nowhere makes the server wait for this lock. So it takes no timer and no
        // message meanwhile.
        let state = server.chitchat();
        let _lock = state.lock().await;
        server.gossip(address(plan.nodes)).expect("the server runs");
        network.wait_until(pause.end).await;
    }

    match time_of(&plan.crash, node) {
        Some(crash) => network.wait_until(crash.start).await,
        None => std::future::pending().await,
    }
    server.abort();
}

#[tokio::main(flavor = "current_thread", start_paused = true)]
pub async fn run(plan: Plan) -> anyhow::Result<()> {
    let network = &*Box::leak(Box::new(Network {
        inboxes: Mutex::new(vec![None; plan.nodes]),
        plan,
        start: Instant::now(),
        messages: AtomicU64::default(),
        bytes: AtomicU64::default(),
    }));
    for node in 0..network.plan.nodes {
        tokio::spawn(run_node(network, node));
    }

    network.wait_until(network.plan.end).await;
    println!("traffic {} {}", network.messages.load(Relaxed), network.bytes.load(Relaxed));
    Ok(())
}
