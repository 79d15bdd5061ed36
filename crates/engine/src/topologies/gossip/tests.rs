//! What a member sends and merges in each round.

use hbsim_base::units::Span;

use super::*;
use crate::protocol::Traffic;
use crate::topologies::HeartbeatSchedule;
use crate::topologies::recorder::Recorder;
use crate::topologies::shared::verdict_by::VerdictBy;

const CLUSTER: Cluster = Cluster::of_peers(4);
const ME: NodeId = NodeId(1);

fn config(exchange: ExchangeMode) -> Gossip {
    Gossip {
        has_leaves: false,
        verdict_by: VerdictBy::First,
        heartbeat_schedule: HeartbeatSchedule::aligned(Span::SECOND),
        fanout: 2,
        exchange,
        counts_messages: false,
        entry_bytes: 8,
        seeds: 0,
        avoid: ExcludedPartners::Nobody,
        follow: Follow::All,
        members: 4,
    }
}

/// A member that knows these counters.
fn with_counters(config: &Gossip, counters: [u32; 4]) -> (Recorder<u16>, Member) {
    let mut member = Recorder::new(CLUSTER, ME);
    let mut state = config.start(&mut member);
    (0..).zip(counters).for_each(|(number, counter)| state.counters.set(number, counter));
    member.take_output();
    (member, state)
}

#[test]
fn a_member_watches_all_others_and_starts_its_rounds() {
    let mut member = Recorder::<u16>::new(CLUSTER, ME);
    let state = config(ExchangeMode::Push).start(&mut member);
    let expected = "watch all others\nwake at 0s and every 1s for RoundTimer(DueTime(Time(0)))";
    assert_eq!(member.take_output(), expected);
    assert_eq!(state.counters.words(), [0; 4]);
}

#[test]
fn in_each_round_a_member_increments_its_counter_and_contacts_different_partners() {
    for (exchange, message) in [
        (ExchangeMode::Push, "Table(PayloadId(0)) with [7, 4, 5, 6]"),
        (ExchangeMode::PushPull, "TableExchange(PayloadId(0)) with [7, 4, 5, 6]"),
        (ExchangeMode::Pull, "TableRequest"),
    ] {
        let config = config(exchange);
        let (mut member, mut state) = with_counters(&config, [7, 3, 5, 6]);
        config.on_timer(&mut state, member.at(3_000), RoundTimer(DueTime(Time::ZERO)));
        let output = member.take_output();
        let lines: Vec<&str> = output.lines().collect();
        assert_eq!(lines.len(), 2);
        assert_ne!(lines[0], lines[1], "two different partners");
        assert!(
            lines.iter().all(|line| line.ends_with(message) && !line.contains("n1")),
            "{output}"
        );
    }
}

#[test]
fn higher_counters_are_merged_and_count_as_heartbeats() {
    let config = config(ExchangeMode::Push);
    let (mut member, mut state) = with_counters(&config, [7, 3, 5, 6]);
    let payload_id = member.payload_id(&[8, 2, 5, 9]);
    config.on_message(&mut state, member.at(50), NodeId(0), Time::ZERO, Message::Table(payload_id));
    assert_eq!(member.take_output(), "heartbeats from n0 n3, sent 0s");
    assert_eq!(state.counters.words(), [8, 3, 5, 9]);
}

#[test]
fn a_table_exchange_and_a_request_are_answered_with_the_merged_table() {
    let config = config(ExchangeMode::PushPull);
    let (mut member, mut state) = with_counters(&config, [7, 3, 5, 6]);
    let payload_id = member.payload_id(&[8, 2, 4, 6]);
    config.on_message(
        &mut state,
        member.at(50),
        NodeId(0),
        Time::ZERO,
        Message::TableExchange(payload_id),
    );
    let expected = "heartbeats from n0, sent 0s\nto n0: Table(PayloadId(1)) with [8, 3, 5, 6]";
    assert_eq!(member.take_output(), expected);
    config.on_message(&mut state, member.at(60), NodeId(3), Time::ZERO, Message::TableRequest);
    assert_eq!(member.take_output(), "to n3: Table(PayloadId(2)) with [8, 3, 5, 6]");
}

#[test]
fn after_a_restart_the_counter_continues_from_the_clock() {
    let mut member = Recorder::<u16>::new(CLUSTER, ME);
    let state = config(ExchangeMode::Push).start(member.at(42_500));
    assert_eq!(state.counters.words(), [0, 42, 0, 0]);
}

#[test]
fn a_reply_to_a_digest_contains_newer_entries_and_requests_the_others() {
    let config = config(ExchangeMode::Digests);
    let (mut member, mut state) = with_counters(&config, [7, 3, 5, 6]);
    config.on_timer(&mut state, member.at(3_000), RoundTimer(DueTime(Time::ZERO)));
    let output = member.take_output();
    assert!(
        output.lines().all(|line| line.ends_with("Digest(PayloadId(0)) with [7, 4, 5, 6]")),
        "{output}"
    );
    let digest = member.payload_id(&[8, 2, 5, 9]);
    config.on_message(&mut state, member.at(3_050), NodeId(3), Time::ZERO, Message::Digest(digest));
    // It requests n0 and n3, and sends its own newer entry. No heartbeat has been received yet.
    let expected =
        "to n3: DigestReply(EntryCount([3, 0, 0]), PayloadId(2)) with [1, 2, 0, 1, 0, 4, 0, 0]";
    assert_eq!(member.take_output(), expected);
    assert_eq!(state.counters.words(), [7, 4, 5, 6]);
}

#[test]
fn newer_entries_of_a_reply_are_merged_and_requested_ones_are_sent() {
    let config = config(ExchangeMode::Digests);
    let (mut member, mut state) = with_counters(&config, [7, 3, 5, 6]);
    let reply = member.payload_id(&[2, 1, 1, 2, 9, 0, 0, 8]);
    let message = Message::DigestReply(EntryCount::new(4), reply);
    config.on_message(&mut state, member.at(50), NodeId(3), Time::ZERO, message);
    let expected = "heartbeats from n0 n3, sent 0s\n\
        to n3: Delta(EntryCount([2, 0, 0]), PayloadId(1)) with [0, 3, 5, 0]";
    assert_eq!(member.take_output(), expected);
    assert_eq!(state.counters.words(), [9, 3, 5, 8]);
    // Without a request there is no delta.
    let reply = member.payload_id(&[0, 0, 2, 0, 0, 0, 6, 0]);
    let message = Message::DigestReply(EntryCount::new(1), reply);
    config.on_message(&mut state, member.at(60), NodeId(3), Time::ZERO, message);
    assert_eq!(member.take_output(), "heartbeats from n2, sent 0s");
}

#[test]
fn a_delta_ends_the_exchange() {
    let config = config(ExchangeMode::Digests);
    let (mut member, mut state) = with_counters(&config, [7, 3, 5, 6]);
    // n1 is the member itself. A higher counter from before a restart is no heartbeat, but it
    // continues from there.
    let delta = member.payload_id(&[9, 12, 4, 0]);
    let message = Message::Delta(EntryCount::new(3), delta);
    config.on_message(&mut state, member.at(50), NodeId(3), Time::ZERO, message);
    assert_eq!(member.take_output(), "heartbeats from n0, sent 0s");
    assert_eq!(state.counters.words(), [9, 12, 5, 6]);
}

#[test]
fn messages_with_digests_have_the_size_of_their_entries() {
    let config = config(ExchangeMode::Digests);
    let entries = EntryCount::new;
    for (message, bytes) in [
        (Message::Digest(PayloadId(0)), 4 * 8),
        (Message::DigestReply(entries(3), PayloadId(0)), 3 * 8),
        (Message::Delta(entries(0), PayloadId(0)), 0),
    ] {
        assert_eq!(config.extra_bytes(&message), bytes, "{message:?}");
    }
    assert_eq!(size_of::<Message>(), 8, "as small as without digests");
}

#[test]
fn a_member_that_avoids_dead_members_contacts_the_trusted_ones() {
    let config = Gossip { avoid: ExcludedPartners::Dead, ..config(ExchangeMode::Push) };
    assert!(config.properties(Cluster::of_peers(4)).reacts_to_opinions);
    let (mut member, mut state) = with_counters(&config, [0; 4]);
    config.on_opinion(&mut state, &mut member, NodeId(0), Opinion::Dead);
    config.on_opinion(&mut state, &mut member, NodeId(2), Opinion::Suspected);
    for millis in 0..20 {
        config.on_timer(&mut state, member.at(millis), RoundTimer(DueTime(Time::ZERO)));
        let output = member.take_output();
        // Two members are trusted and one is dead: it is contacted with probability 1 / (2 + 1).
        let to = |name: &str| output.lines().filter(|line| line.starts_with(name)).count();
        assert_eq!((to("to n2"), to("to n3")), (1, 1), "{output}");
        assert!(to("to n0") <= 1, "{output}");
    }
    config.on_opinion(&mut state, &mut member, NodeId(0), Opinion::Trusted);
    let output: String = (20..40)
        .map(|millis| {
            config.on_timer(&mut state, member.at(millis), RoundTimer(DueTime(Time::ZERO)));
            member.take_output()
        })
        .collect();
    assert!(["to n0", "to n2", "to n3"].iter().all(|name| output.contains(name)));
}
