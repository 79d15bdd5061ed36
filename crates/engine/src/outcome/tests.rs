//! Short histories with known results.

mod verdicts;

use super::*;
use crate::outcome::run_outcome::{Cause, CrashOutcome};
use crate::protocol::Watches;

const CLUSTER: Cluster = Cluster::monitored(2, 3);

fn at(seconds: u64) -> Time {
    Time::ZERO + Span::from_secs(seconds)
}

fn nanos(seconds: u64) -> u128 {
    u128::from(Span::from_secs(seconds).nanos())
}

fn pair(monitor: u32, member: u32) -> Pair {
    Pair { observer: CLUSTER.monitor(monitor), subject: NodeId(member) }
}

const N0: NodeId = NodeId(0);

/// A scorer for members that are watched by all monitors.
fn scorer(count_from: u64) -> Scorer {
    scorer_with_authority(Authority::FirstObserver, count_from)
}

fn scorer_with_authority(authority: Authority, count_from: u64) -> Scorer {
    let properties =
        Properties { authority, watches: Watches::group(2..5, 0..2), ..Properties::default() };
    let mut scorer = Scorer::new(CLUSTER, &properties, Default::default(), at(count_from));
    for member in CLUSTER.all_members() {
        let watch = |_observer| scorer.watching_started(member, Time::ZERO);
        CLUSTER.all_monitors().for_each(watch);
    }
    scorer
}

/// The last heartbeat was received at this second.
fn evidence(second: Option<u64>) -> SilenceEvidence {
    SilenceEvidence { last_heartbeat: second.map(at), ..SilenceEvidence::default() }
}

/// A monitor crashes and stops watching all members.
fn crash_of_monitor(scorer: &mut Scorer, monitor: u32, now: u64) {
    scorer.node_crashed(CLUSTER.monitor(monitor), 0, at(now));
    CLUSTER.all_members().for_each(|member| scorer.watching_ended(member, at(now)));
}

fn finish(scorer: Scorer, end: u64) -> Outcome {
    let monitors: Vec<NodeId> = CLUSTER.all_monitors().collect();
    finish_with_observers(scorer, end, &monitors)
}

/// These observers count for every failure that is still open.
fn finish_with_observers(scorer: Scorer, end: u64, observers: &[NodeId]) -> Outcome {
    let with_observers = |node| (node, observers.to_vec());
    let failed_nodes = Vec::from_iter(scorer.open_failures().into_iter().map(with_observers));
    scorer.finish(at(end), &failed_nodes)
}

/// A scorer for three members that watch each other without a detector.
fn scorer_of_peers() -> Scorer {
    let properties =
        Properties { relays_opinions: true, elects_leader: true, ..Properties::default() };
    Scorer::new(Cluster::of_peers(3), &properties, Default::default(), at(0))
}

fn peers(observer: u32, subject: u32) -> Pair {
    Pair { observer: NodeId(observer), subject: NodeId(subject) }
}

#[test]
fn a_crash_is_detected_by_the_first_the_majority_and_all_observers() {
    let mut scorer = scorer(0);
    scorer.node_crashed(N0, 0, at(10));
    for (monitor, declared) in [(2, 14), (0, 17), (1, 21)] {
        scorer.declare(pair(monitor, 0), at(declared), &evidence(Some(9)));
    }
    let outcome = finish(scorer, 100);
    let crash = outcome.crashes[0];
    assert_eq!(
        (crash.first_detected, crash.majority_detected, crash.all_detected),
        (Some(at(14)), Some(at(17)), Some(at(21)))
    );
    assert_eq!(crash.declared, crash.first_detected, "the first observer has the authority");
    assert_eq!(outcome.undetected_downtime_nanos, nanos(4));
    assert_eq!(outcome.wrong_opinions_total(), 0);
}

#[test]
fn a_detection_that_is_withdrawn_during_the_crash_does_not_count() {
    let mut scorer = scorer(0);
    scorer.node_crashed(N0, 0, at(10));
    scorer.declare(pair(0, 0), at(12), &evidence(None));
    scorer.trust(pair(0, 0), at(13)); // A late heartbeat.
    scorer.declare(pair(0, 0), at(20), &evidence(None));
    let outcome = finish(scorer, 100);
    assert_eq!(outcome.crashes[0].first_detected, Some(at(20)));
    assert_eq!(outcome.crashes[0].all_detected, None, "the other observers never detected it");
    assert_eq!(outcome.flaps, 1);
}

#[test]
fn a_crash_without_a_verdict_is_unnoticed_if_the_node_restarts_and_pending_if_the_run_ends() {
    for (restart, expected) in [(Some(30), CrashOutcome::Unnoticed), (None, CrashOutcome::Pending)]
    {
        let mut scorer = scorer(0);
        scorer.node_crashed(N0, 0, at(10));
        if let Some(restart) = restart {
            scorer.node_restarted(N0, 0, &[], at(restart));
        }
        let crash = finish(scorer, 40).crashes[0];
        assert_eq!(crash.outcome(), expected);
    }
}

#[test]
fn a_crash_of_a_node_that_is_already_marked_down_is_already_dead() {
    let mut scorer = scorer(0);
    scorer.declare(pair(0, 0), at(5), &evidence(Some(1)));
    scorer.node_crashed(N0, 0, at(10));
    let outcome = finish(scorer, 40);
    let crash = outcome.crashes[0];
    assert!(crash.already_declared);
    assert_eq!(crash.detection(crash.first_detected), Some(Span::ZERO));
    assert_eq!(
        (outcome.wrong_opinions[0].ending, outcome.wrong_opinions[0].end),
        (WrongOpinionEnd::SubjectCrashed, at(10))
    );
    assert_eq!(outcome.false_downtime_nanos, nanos(5));
}

#[test]
fn the_first_cause_in_the_list_counts() {
    let none = MissingCounts::default();
    let lost = MissingCounts { lost: 2, ..none };
    let queued = MissingCounts { queued: 1, ..lost };
    let observer_paused = MissingCounts { receiver_paused: 1, observer_paused: true, ..queued };
    let not_sent = MissingCounts { not_sent: 3, ..observer_paused };
    let blocked = MissingCounts { blocked: 1, ..not_sent };
    for (second, missing, reported_by_other, cause) in [
        (None, blocked, true, Cause::ReportedByOther),
        (Some(2), none, true, Cause::ReportedByOther),
        (Some(2), blocked, false, Cause::Partition),
        (None, blocked, false, Cause::Partition),
        (Some(2), not_sent, false, Cause::Pause),
        (None, MissingCounts { not_sent: 1, ..none }, false, Cause::Pause),
        (Some(2), observer_paused, false, Cause::ObserverPause),
        (None, MissingCounts { observer_paused: true, ..none }, false, Cause::ObserverPause),
        (Some(2), queued, false, Cause::Overload),
        (None, queued, false, Cause::Overload),
        (Some(2), lost, false, Cause::Loss),
        (None, lost, false, Cause::Loss),
        (None, none, false, Cause::StartUp),
        (Some(3), none, false, Cause::Latency),
    ] {
        let mut scorer = scorer(0);
        let evidence = SilenceEvidence { missing, reported_by_other, ..evidence(second) };
        scorer.suspect(pair(0, 0), at(5), &evidence);
        scorer.declare(pair(0, 0), at(5), &evidence);
        let outcome = finish(scorer, 9);
        assert_eq!(outcome.wrong_opinions[0].cause, cause, "{second:?} {missing:?}");
        assert_eq!(outcome.wrong_opinions[0].missing, missing);
        let by_cause = outcome.wrong_opinions_by_cause;
        assert_eq!((by_cause[cause as usize], by_cause.iter().sum::<u64>()), (1, 1));
    }
}

#[test]
fn all_causes_are_listed_in_order() {
    assert!(Cause::ALL.is_sorted());
    for (position, cause) in Cause::ALL.into_iter().enumerate() {
        assert_eq!(cause as usize, position);
    }
}

#[test]
fn the_first_heartbeat_sent_before_the_verdict_says_how_late_it_is() {
    for (heartbeats, late) in [
        (&[(9, 14)][..], Some(4)),
        (&[(11, 14), (9, 15)], Some(5)),
        (&[(8, 14), (9, 15)], Some(4)),
        (&[(10, 14)], None),
    ] {
        let mut scorer = scorer(0);
        scorer.declare(pair(0, 0), at(10), &evidence(Some(1)));
        for (sent, arrived) in heartbeats {
            scorer.heartbeat_from_dead(pair(0, 0), at(*sent), at(*arrived));
        }
        scorer.heartbeat_from_dead(pair(1, 0), at(1), at(16)); // This observer trusts the node.
        assert_eq!(
            finish(scorer, 20).wrong_opinions[0].late,
            late.map(Span::from_secs),
            "{heartbeats:?}"
        );
    }
}

/// A standby monitor takes over from the one that had detected the crash.
#[test]
fn an_observer_that_starts_to_watch_a_crashed_node_does_not_delay_the_detection_by_all() {
    let mut scorer = scorer(0);
    for monitor in 1..3 {
        crash_of_monitor(&mut scorer, monitor, 1);
    }
    scorer.node_crashed(N0, 0, at(10));
    scorer.declare(pair(0, 0), at(13), &evidence(Some(9)));
    crash_of_monitor(&mut scorer, 0, 20);
    scorer.node_restarted(CLUSTER.monitor(1), 0, &[], at(26));
    scorer.reset_opinion(pair(1, 0), at(26)); // It starts to watch.
    scorer.declare(pair(1, 0), at(29), &evidence(None));
    let outcome = finish(scorer, 40);
    assert_eq!(
        (outcome.crashes[0].first_detected, outcome.crashes[0].all_detected),
        (Some(at(13)), Some(at(13)))
    );
}

#[test]
fn a_member_is_unmonitored_while_no_observer_that_is_up_watches_it() {
    let mut scorer = scorer(0);
    for (monitor, second) in [(0, 10), (1, 12), (2, 15)] {
        crash_of_monitor(&mut scorer, monitor, second);
    }
    scorer.watching_started(NodeId(0), at(19));
    assert_eq!(finish(scorer, 30).unmonitored_nanos, Some(nanos(4 + 15)));
}

#[test]
fn the_cause_is_start_up_until_the_first_heartbeat_after_a_restart() {
    for (second, cause) in [(9, Cause::StartUp), (21, Cause::Latency)] {
        let mut scorer = scorer(0);
        scorer.node_crashed(N0, 0, at(10));
        scorer.node_restarted(N0, 0, &[], at(20));
        scorer.declare(pair(0, 0), at(25), &evidence(Some(second)));
        assert_eq!(finish(scorer, 30).wrong_opinions[0].cause, cause);
    }
}

#[test]
fn overlapping_wrong_opinions_are_one_false_positive() {
    let mut scorer = scorer(0);
    scorer.declare(pair(0, 0), at(10), &evidence(Some(1)));
    scorer.declare(pair(1, 0), at(11), &evidence(Some(1)));
    scorer.trust(pair(0, 0), at(12));
    scorer.trust(pair(1, 0), at(13));
    scorer.declare(pair(0, 0), at(20), &evidence(Some(1)));
    let outcome = finish(scorer, 30);
    assert_eq!((outcome.false_positives, outcome.wrong_opinions_total()), (2, 3));
    assert_eq!(outcome.wrong_opinions_ended, 2);
    assert_eq!(
        outcome.wrong_opinion_nanos,
        nanos(2 + 2 + 10),
        "the opinion that lasts until the end counts, too"
    );
}

#[test]
fn nothing_counts_before_the_end_of_the_warm_up() {
    let mut scorer = scorer(100);
    scorer.suspect(pair(0, 0), at(10), &evidence(Some(1)));
    scorer.declare(pair(0, 0), at(10), &evidence(Some(1)));
    scorer.node_crashed(NodeId(1), 0, at(20));
    scorer.node_restarted(NodeId(1), 0, &[], at(40));
    scorer.trust(pair(0, 0), at(103));
    let outcome = finish(scorer, 200);
    assert_eq!((outcome.crashes.len(), outcome.wrong_opinions_total()), (0, 0));
    assert_eq!(
        outcome.wrong_opinion_nanos,
        nanos(3),
        "the opinion was still wrong after the warm-up"
    );
    assert_eq!((outcome.node_nanos, outcome.pair_nanos), (nanos(2 * 100), nanos(6 * 100)));
}

#[test]
fn time_counts_only_while_both_nodes_are_up() {
    let mut scorer = scorer(0);
    scorer.node_crashed(N0, 0, at(10)); // 10 s with 2 members and 3 monitors
    crash_of_monitor(&mut scorer, 0, 15); // 5 s with 1 and 3
    scorer.node_restarted(N0, 0, &[], at(20)); // 5 s with 1 and 2
    let outcome = finish(scorer, 30); // 10 s with 2 and 2
    assert_eq!(outcome.node_nanos, nanos(20 + 5 + 5 + 20));
    assert_eq!(outcome.pair_nanos, nanos(60 + 15 + 10 + 40));
}

#[test]
fn a_crash_of_an_observer_ends_its_wrong_opinions_but_not_its_detections() {
    let mut scorer = scorer(0);
    scorer.declare(pair(0, 0), at(5), &evidence(Some(1)));
    scorer.node_crashed(NodeId(1), 0, at(6));
    scorer.declare(pair(0, 1), at(8), &evidence(Some(1)));
    crash_of_monitor(&mut scorer, 0, 10);
    let outcome = finish(scorer, 30);
    assert_eq!(outcome.wrong_opinions[0].ending, WrongOpinionEnd::ObserverCrashed);
    assert_eq!(outcome.wrong_opinions_ended, 0, "the full duration is unknown");
    assert_eq!(outcome.crashes[0].first_detected, Some(at(8)));
}

#[test]
fn the_digest_depends_on_all_results() {
    let history = |declared: u64| {
        let mut scorer = scorer(0);
        scorer.node_crashed(N0, 0, at(10));
        scorer.declare(pair(0, 0), at(declared), &evidence(None));
        Digest::of_run(&finish(scorer, 30), &MessageCounts::default())
    };
    assert_eq!(history(12), history(12));
    assert_ne!(history(12), history(13));
}

const ALL_PEERS: [NodeId; 3] = [NodeId(0), NodeId(1), NodeId(2)];

#[test]
fn an_observer_that_restarts_later_does_not_delay_the_detection_by_all() {
    let mut scorer = scorer_of_peers();
    scorer.node_crashed(NodeId(2), 4, at(5));
    scorer.node_crashed(N0, 2, at(10));
    scorer.declare(peers(1, 0), at(14), &evidence(Some(9)));
    scorer.node_restarted(NodeId(2), 2, &ALL_PEERS[..2], at(30));
    scorer.declare(peers(2, 0), at(33), &evidence(None));
    let observers = ALL_PEERS[1..].to_vec();
    let crash = scorer
        .finish(at(40), &[(N0, observers)])
        .crashes
        .into_iter()
        .find(|crash| crash.node == N0);
    let crash = crash.expect("n0 crashed");
    assert_eq!(
        (crash.first_detected, crash.majority_detected, crash.all_detected),
        (Some(at(14)), Some(at(14)), Some(at(14)))
    );
}

#[test]
fn the_first_detection_counts_if_a_monitor_restarts_and_detects_a_crash_again() {
    let mut scorer = scorer(0);
    for monitor in 1..3 {
        crash_of_monitor(&mut scorer, monitor, 1);
    }
    scorer.node_crashed(N0, 0, at(10));
    scorer.declare(pair(0, 0), at(12), &evidence(Some(9)));
    crash_of_monitor(&mut scorer, 0, 20);
    scorer.node_restarted(CLUSTER.monitor(0), 0, &[], at(25));
    scorer.declare(pair(0, 0), at(28), &evidence(None));
    let crash = finish(scorer, 40).crashes[0];
    assert_eq!(
        (crash.first_detected, crash.majority_detected, crash.all_detected),
        (Some(at(12)), Some(at(12)), Some(at(12)))
    );
}

#[test]
fn the_majority_is_more_than_half_of_the_observers_that_are_up() {
    for (crashed, declared, majority) in [
        (0, &[14, 17, 21][..], Some(17)),
        (1, &[14, 17], Some(17)), // One of two is not a majority.
        (2, &[14], Some(14)),
        (0, &[14], None),
    ] {
        let mut scorer = scorer(0);
        (0..crashed).for_each(|monitor| crash_of_monitor(&mut scorer, 2 - monitor, 5));
        scorer.node_crashed(N0, 0, at(10));
        for (monitor, second) in declared.iter().enumerate() {
            scorer.declare(pair(monitor as u32, 0), at(*second), &evidence(Some(9)));
        }
        assert_eq!(
            finish(scorer, 40).crashes[0].majority_detected,
            majority.map(at),
            "{crashed} {declared:?}"
        );
    }
}

#[test]
fn a_false_positive_lasts_while_any_observer_that_is_up_is_wrong() {
    let mut scorer = scorer(0);
    scorer.declare(pair(0, 0), at(10), &evidence(Some(1)));
    crash_of_monitor(&mut scorer, 0, 12);
    scorer.declare(pair(1, 0), at(14), &evidence(Some(1)));
    let outcome = finish(scorer, 30);
    assert_eq!((outcome.false_positives, outcome.wrong_opinions_total()), (2, 2));
    // Two pairs fewer from 12 s on.
    assert_eq!(outcome.pair_nanos, nanos(6 * 12 + 4 * 18));
    assert_eq!(outcome.wrong_opinion_nanos, nanos(2 + 16));
}
