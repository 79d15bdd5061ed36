use hbsim_base::units::{Span, Time};

use super::*;
use crate::latencies::LatencyDistribution;
use crate::network::{BurstLoss, LinkOverride};
use crate::protocol::{DegradedLinks, Latency, Random};

/// Each sample is different.
#[derive(Debug)]
struct RandomLatency;

impl Sampler for RandomLatency {
    fn latency(&self, mut random: Random) -> Span {
        self.sample(&mut random)
    }
}

impl Latency for RandomLatency {
    fn sample(&self, random: &mut Random) -> Span {
        Span::from_nanos(random.bits() >> 20)
    }

    fn sampler(&self) -> &dyn Sampler {
        self
    }

    fn cdf(&self, _seconds: f64) -> f64 {
        0.0
    }

    fn quantile(&self, _level: f64) -> f64 {
        0.0
    }

    fn mean(&self) -> f64 {
        0.0
    }
}

const LOSSY: LinkModel<'static> =
    LinkModel { latency: &RandomLatency, loss: 0.3, bursts: None, transport: Transport::Udp };
const BURSTS: BurstLoss = BurstLoss {
    mean_good: Span::from_nanos(9),
    mean_bad: Span::from_nanos(3),
    loss_good: 0.0,
    loss_bad: 1.0,
};

fn network_state<'a>(network: &'a Network<'a>) -> NetworkState<'a> {
    NetworkState::new(network, RandomStreams::new(3, 0))
}

fn first_attempt(ends: [NodeId; 2], link: Link, channel: u8) -> SendAttempt {
    SendAttempt { ends, link, channel, previous_attempts: 0, bytes: 0 }
}

fn message_key(second: u64) -> MessageKey {
    MessageKey { time: Time::ZERO + Span::from_secs(second), kind: 0, position: 0 }
}

fn link(from: u32, to: u32) -> Link {
    Link { from: u64::from(from), to: u64::from(to) }
}

/// What happens to one message per second on a link.
fn deliveries(network_state: &NetworkState<'_>, from: u32, to: u32, channel: u8) -> Vec<Delivery> {
    let ends = [NodeId(from), NodeId(to)];
    let link = link(from, to);
    (0..1000)
        .map(|second| {
            network_state.attempt(first_attempt(ends, link, channel), message_key(second))
        })
        .collect()
}

fn share(deliveries: &[Delivery], matches: impl Fn(&Delivery) -> bool) -> f64 {
    deliveries.iter().filter(|delivery| matches(delivery)).count() as f64 / deliveries.len() as f64
}

fn is_lost(delivery: &Delivery) -> bool {
    *delivery == Delivery::Lost
}

/// Whether the share in 1000 samples is within four standard errors.
fn is_near(share: f64, expected: f64) -> bool {
    (share - expected).abs() <= 4.0 * f64::sqrt(expected * (1.0 - expected) / 1000.0)
}

#[test]
fn overrides_and_degradations_of_other_links_change_nothing() {
    let plain = Network::uniform(LOSSY);
    let expected: Vec<Delivery> = (0..1000)
        .map(|second| network_state(&plain).deliver(link(1, 2), message_key(second), 0))
        .collect();
    let one = |node: u32| std::iter::once(node..node + 1).collect::<Vec<_>>();
    let exception = LinkOverride {
        from: one(2),
        to: one(1),
        link: LinkModel { loss: 1.0, bursts: Some(BURSTS), ..LOSSY },
    };
    let mut network = Network::uniform(LOSSY);
    network.overrides.push(exception);
    let mut network_state = network_state(&network);
    let degradation = Degradation {
        channel: None,
        links: DegradedLinks::ToAndFrom(one(3)),
        loss: 1.0,
        latency_factor: 2.0,
        added_latency: Span::ZERO,
        affects_replies: false,
    };
    network_state.start_degradation(FaultId(1), &Arc::new(degradation), None);
    assert!(!network_state.is_plain());
    assert_eq!(deliveries(&network_state, 1, 2, 0), expected);
    assert_eq!(share(&deliveries(&network_state, 2, 1, 0), is_lost), 1.0);
    assert_eq!(share(&deliveries(&network_state, 1, 3, 0), is_lost), 1.0);
}

#[test]
fn a_network_with_only_latency_and_independent_loss_is_plain() {
    assert!(network_state(&Network::uniform(LOSSY)).is_plain());
    for link_model in [
        LinkModel { bursts: Some(BURSTS), ..LOSSY },
        LinkModel { transport: Transport::Tcp { rto: None, usual_latency: Span::ZERO }, ..LOSSY },
    ] {
        assert!(!network_state(&Network::uniform(link_model)).is_plain(), "{link_model:?}");
    }
    let mut with_channels = Network::uniform(LOSSY);
    with_channels.channels = vec![LOSSY; 2];
    assert!(!network_state(&with_channels).is_plain());
    assert_eq!(network_state(&with_channels).channel_count(), 2);
    let network = Network::uniform(LOSSY);
    let mut network_state = network_state(&network);
    assert_eq!(network_state.channel_count(), 1);
    let degradation = Degradation {
        channel: None,
        links: DegradedLinks::ToAndFrom(Vec::new()),
        loss: 0.5,
        latency_factor: 1.0,
        added_latency: Span::ZERO,
        affects_replies: false,
    };
    network_state.start_degradation(FaultId(7), &Arc::new(degradation), Some(NodeId(1)));
    assert!(!network_state.is_plain());
    network_state.end_degradation(FaultId(7), Some(NodeId(1)));
    assert!(network_state.is_plain());
}

#[test]
fn channels_and_attempts_have_their_own_random_numbers() {
    let mut network = Network::uniform(LOSSY);
    network.channels = vec![LOSSY; 3];
    let network_state = network_state(&network);
    let by_channel: Vec<Vec<Delivery>> =
        (0..3).map(|channel| deliveries(&network_state, 1, 2, channel)).collect();
    let second_attempts: Vec<Delivery> = (0..1000)
        .map(|second| {
            let ends = [NodeId(1), NodeId(2)];
            network_state.attempt(
                SendAttempt { ends, link: link(1, 2), channel: 0, previous_attempts: 1, bytes: 0 },
                message_key(second),
            )
        })
        .collect();
    let all: Vec<&Vec<Delivery>> = by_channel.iter().chain([&second_attempts]).collect();
    for (number, one) in all.iter().enumerate() {
        assert!(is_near(share(one, is_lost), 0.3), "{}", share(one, is_lost));
        for other in &all[..number] {
            let both: Vec<Delivery> = one
                .iter()
                .zip(*other)
                .map(|(one, other)| if is_lost(one) { *other } else { *one })
                .collect();
            assert!(is_near(share(&both, is_lost), 0.09), "losses are independent");
            assert!(one.iter().zip(*other).all(|(one, other)| one != other || is_lost(one)));
        }
    }
    let without_channels = deliveries(&self::network_state(&Network::uniform(LOSSY)), 1, 2, 0);
    assert_eq!(
        by_channel[0], without_channels,
        "the first channel behaves like a link without channels"
    );
}

#[test]
fn all_kinds_of_loss_are_independent() {
    let network = Network::uniform(LinkModel { bursts: Some(BURSTS), ..LOSSY });
    let mut network_state = network_state(&network);
    let degradation = |loss| {
        Arc::new(Degradation {
            channel: None,
            links: DegradedLinks::ToAndFrom(Vec::new()),
            loss,
            latency_factor: 1.0,
            added_latency: Span::ZERO,
            affects_replies: false,
        })
    };
    network_state.start_degradation(FaultId(1), &degradation(0.2), Some(NodeId(1)));
    network_state.start_degradation(FaultId(2), &degradation(0.5), Some(NodeId(2)));
    // Average over many links, because a link can stay bad for a long time.
    let mut lost = 0.0;
    for to in 100..200 {
        lost += share(&deliveries(&network_state, 1, to, 0), is_lost) / 100.0;
    }
    let expected = 1.0 - 0.7 * 0.75 * 0.8;
    assert!((lost - expected).abs() < 0.008, "{lost}, not {expected}");
}

#[test]
fn degradation_multiplies_latency() {
    let distribution = LatencyDistribution::constant(Span::from_millis(10));
    let network = Network::uniform(LinkModel::lossless(&distribution));
    let mut network_state = network_state(&network);
    let degradation = Degradation {
        channel: None,
        links: DegradedLinks::ToAndFrom(Vec::new()),
        loss: 0.0,
        latency_factor: 2.5,
        added_latency: Span::ZERO,
        affects_replies: false,
    };
    network_state.start_degradation(FaultId(1), &Arc::new(degradation), Some(NodeId(1)));
    let delivery =
        network_state.attempt(first_attempt([NodeId(1), NodeId(2)], link(1, 2), 0), message_key(1));
    assert_eq!(delivery, Delivery::Arrives(Span::from_millis(25)));
    network_state.end_degradation(FaultId(1), Some(NodeId(1)));
    let delivery =
        network_state.attempt(first_attempt([NodeId(1), NodeId(2)], link(1, 2), 0), message_key(2));
    assert_eq!(delivery, Delivery::Arrives(Span::from_millis(10)));
}

#[test]
fn each_link_and_channel_has_its_transport() {
    let tcp = Transport::Tcp { rto: None, usual_latency: Span::ZERO };
    let mut network = Network::uniform(LOSSY);
    let one = |node: u32| std::iter::once(node..node + 1).collect::<Vec<_>>();
    network.overrides.push(LinkOverride {
        from: one(1),
        to: one(2),
        link: LinkModel { transport: tcp, ..LOSSY },
    });
    assert_eq!(network_state(&network).transport([NodeId(1), NodeId(2)], 0), tcp);
    assert_eq!(network_state(&network).transport([NodeId(2), NodeId(1)], 0), Transport::Udp);
    let mut network = Network::uniform(LOSSY);
    network.channels = vec![LOSSY, LinkModel { transport: tcp, ..LOSSY }];
    assert_eq!(network_state(&network).transport([NodeId(1), NodeId(2)], 0), Transport::Udp);
    assert_eq!(network_state(&network).transport([NodeId(1), NodeId(2)], 1), tcp);
}
