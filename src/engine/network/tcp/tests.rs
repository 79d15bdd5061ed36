use std::collections::BTreeMap;

use super::*;
use crate::engine::rng::{RandomPurpose, RandomStreams};
use crate::units::time::Time;

const LINK: Link = Link { from: 3, to: 9 };
const RTO: Span = Span::from_millis(200);

/// All messages that are settled now. `receiver` is the receiver's generation.
fn settled(
    connections: &mut TcpConnections<u32>,
    segment_id: SegmentId,
    receiver: Option<u32>,
) -> Vec<Settled<u32>> {
    std::iter::from_fn(|| connections.next_settled(segment_id, receiver)).collect()
}

fn sent(connections: &mut TcpConnections<u32>, messages: std::ops::Range<u32>) -> Vec<SegmentId> {
    messages.map(|message| connections.send(LINK, 0, 0, message)).collect()
}

#[test]
fn messages_are_delivered_in_order() {
    let mut connections = TcpConnections::new();
    let segment_ids = sent(&mut connections, 0..4);
    connections.arrived(segment_ids[2], 0);
    assert_eq!(settled(&mut connections, segment_ids[2], Some(0)), []);
    connections.arrived(segment_ids[0], 0);
    assert_eq!(settled(&mut connections, segment_ids[0], Some(0)), [Settled::Delivered(0)]);
    connections.arrived(segment_ids[1], 0);
    assert_eq!(
        settled(&mut connections, segment_ids[1], Some(0)),
        [Settled::Delivered(1), Settled::Delivered(2)]
    );
    connections.arrived(segment_ids[3], 0);
    assert_eq!(settled(&mut connections, segment_ids[3], Some(0)), [Settled::Delivered(3)]);
}

#[test]
fn links_channels_and_generations_do_not_block_each_other() {
    let mut connections = TcpConnections::new();
    connections.send(LINK, 0, 0, 1);
    let back = Link { from: LINK.to, to: LINK.from };
    for (link, channel, generation) in [(back, 0, 0), (LINK, 1, 0), (LINK, 0, 1), (LINK, 1, 1)] {
        let segment_id = connections.send(link, channel, generation, 2);
        connections.arrived(segment_id, 0);
        assert_eq!(settled(&mut connections, segment_id, Some(0)), [Settled::Delivered(2)]);
    }
}

#[test]
fn the_retransmission_timeout_doubles() {
    let mut connections = TcpConnections::new();
    let segment_id = connections.send(LINK, 0, 0, 1);
    let (mut wait, mut since) = (RTO, Span::ZERO);
    for attempt in 1..20 {
        since += wait;
        wait = wait.times(2);
        assert_eq!(connections.retransmit_after(segment_id, RTO), since, "attempt {attempt}");
        assert_eq!(connections.retransmit(segment_id, Some(0)), Some((1, attempt)));
    }
    for _ in 0..300 {
        assert!(connections.retransmit_after(segment_id, RTO) <= Span::LONGEST);
    }
}

#[test]
fn a_refused_message_does_not_block_later_ones() {
    let mut connections = TcpConnections::new();
    let segment_ids = sent(&mut connections, 0..3);
    assert_eq!(connections.refused(segment_ids[1]), Some(1));
    assert_eq!(connections.refused(segment_ids[1]), None, "only the first refusal counts");
    connections.arrived(segment_ids[2], 1);
    assert_eq!(settled(&mut connections, segment_ids[2], Some(1)), []);
    connections.arrived(segment_ids[0], 1);
    assert_eq!(
        settled(&mut connections, segment_ids[0], Some(1)),
        [Settled::Delivered(0), Settled::Delivered(2)]
    );
}

#[test]
fn messages_that_wait_in_a_receiver_are_lost_when_it_crashes() {
    let mut connections = TcpConnections::new();
    for receiver in [None, Some(1)] {
        let segment_ids = sent(&mut connections, 0..3);
        connections.arrived(segment_ids[1], 0);
        assert_eq!(settled(&mut connections, segment_ids[1], Some(0)), []);
        match receiver {
            None => assert_eq!(connections.refused(segment_ids[0]), Some(0)),
            Some(generation) => connections.arrived(segment_ids[0], generation),
        }
        let result = settled(&mut connections, segment_ids[0], receiver);
        let expected = [Settled::Delivered(0), Settled::Lost(1)];
        assert_eq!(result, expected[usize::from(receiver.is_none())..]);
        connections.arrived(segment_ids[2], 1);
        assert_eq!(settled(&mut connections, segment_ids[2], Some(1)), [Settled::Delivered(2)]);
    }
}

#[test]
fn a_crashed_sender_stops_retransmitting_but_messages_in_transit_arrive() {
    for sender in [None, Some(1)] {
        let mut connections = TcpConnections::new();
        let segment_ids = sent(&mut connections, 0..5);
        connections.retransmit_after(segment_ids[1], RTO);
        connections.retransmit_after(segment_ids[3], RTO);
        connections.arrived(segment_ids[2], 0);
        assert_eq!(connections.retransmit(segment_ids[1], sender), None);
        assert_eq!(
            settled(&mut connections, segment_ids[1], Some(0)),
            [],
            "the first message is still in transit"
        );
        connections.arrived(segment_ids[0], 0);
        let lost = (1..5).map(Settled::Lost);
        let expected: Vec<Settled<u32>> = std::iter::once(Settled::Delivered(0)).chain(lost).collect();
        assert_eq!(settled(&mut connections, segment_ids[0], Some(0)), expected, "the gap is never filled");
        connections.arrived(segment_ids[4], 0);
        assert_eq!(settled(&mut connections, segment_ids[4], Some(0)), [], "it is already settled");
        assert_eq!(connections.retransmit(segment_ids[3], Some(0)), None);
        assert_eq!(connections.message(segment_ids[3]), None);
    }
}

#[test]
fn segments_are_reused() {
    let mut connections = TcpConnections::new();
    for round in 0..100 {
        let segment_ids: Vec<SegmentId> =
            (0..10).map(|link| connections.send(Link { from: link, to: 1 }, 0, 0, round)).collect();
        for segment_id in segment_ids {
            connections.arrived(segment_id, 0);
            assert_eq!(settled(&mut connections, segment_id, Some(0)), [Settled::Delivered(round)]);
        }
    }
    assert_eq!((connections.segments.len(), connections.connections.len()), (10, 10));
}

/// A message is delivered when it and all earlier messages have arrived. Each arrives with its first attempt
/// that is not lost.
#[test]
fn delivery_times_match_the_definition() {
    const MESSAGES: u32 = 2000;
    let source = RandomStreams::new(5, 0).of(RandomPurpose::Loss);
    let delivery = |message: u32, attempt: u8| {
        let mut random = source.at(u64::from(message), u64::from(attempt));
        let latency = Span::from_millis(u64::from(random.below(500)));
        (!random.chance(0.4)).then_some(latency)
    };
    let start = |message: u32| Time::ZERO + Span::from_millis(100 * u64::from(message));
    let mut connections = TcpConnections::new();
    // By time and message: the segment, and whether it arrives or must be sent again.
    let mut events: BTreeMap<(Time, u32), (Option<SegmentId>, bool)> =
        (0..MESSAGES).map(|message| ((start(message), message), (None, false))).collect();
    let mut delivered = Vec::new();
    while let Some(((now, message), (segment_id, arrives))) = events.pop_first() {
        let (segment_id, attempt) = match segment_id {
            None => (connections.send(LINK, 0, 0, message), 0),
            Some(segment_id) if arrives => {
                connections.arrived(segment_id, 0);
                let result = settled(&mut connections, segment_id, Some(0));
                delivered.extend(result.into_iter().map(|result| (now, result)));
                continue;
            }
            Some(segment_id) => {
                (segment_id, connections.retransmit(segment_id, Some(0)).expect("the sender is up").1)
            }
        };
        match delivery(message, attempt) {
            Some(latency) => events.insert((now + latency, message), (Some(segment_id), true)),
            None => events.insert(
                (start(message) + connections.retransmit_after(segment_id, RTO), message),
                (Some(segment_id), false),
            ),
        };
    }
    let mut latest = Time::ZERO;
    let expected: Vec<(Time, Settled<u32>)> = (0..MESSAGES)
        .map(|message| {
            let attempt =
                (0..60).find(|attempt| delivery(message, *attempt).is_some()).expect("it arrives eventually");
            let latency = delivery(message, attempt).expect("this attempt arrives");
            latest = latest.max(start(message) + RTO.times((1 << attempt) - 1) + latency);
            (latest, Settled::Delivered(message))
        })
        .collect();
    assert_eq!(delivered, expected);
}
