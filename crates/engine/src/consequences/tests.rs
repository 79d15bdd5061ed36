//! Short histories with known results.

mod verdicts;

use hbsim_base::units::Span;

use super::*;
use crate::outcome::{
    Cause, CrashOutcome, Digest, MessageCounts, MissingCounts, Outcome, WrongOpinionEnd,
};
use crate::protocol::{Authority, Cluster, FaultEffect, FaultId, Watches};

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

/// Takes the place of the event loop and the detector. Times are in seconds.
struct Run {
    facts: RunFacts,
    consequences: Consequences,
}

impl Run {
    fn new(cluster: Cluster, properties: &Properties, warmup: u64) -> Run {
        let facts = RunFacts::plain(cluster);
        let options = ScoreOptions {
            count_from: at(warmup),
            lists_wrong_opinions: true,
            ..ScoreOptions::default()
        };
        let mut run = Run { consequences: Consequences::new(&facts, properties, options), facts };
        cluster.all_monitors().for_each(|monitor| run.start_watching(monitor, 0));
        run
    }

    /// All monitors watch all members.
    fn monitored(warmup: u64) -> Run {
        Run::with_authority(Authority::FirstObserver, warmup)
    }

    fn with_authority(authority: Authority, warmup: u64) -> Run {
        let watches = Watches::group(2..5, 0..2);
        Run::new(CLUSTER, &Properties { authority, watches, ..Properties::default() }, warmup)
    }

    /// Three members watch each other without a detector.
    fn of_peers() -> Run {
        Run::new(
            Cluster::of_peers(3),
            &Properties { relays_opinions: true, ..Properties::default() },
            0,
        )
    }

    fn subjects_of(&self, node: NodeId) -> Vec<NodeId> {
        let cluster = self.facts.node_order.cluster();
        if cluster.is_member(node) { Vec::new() } else { cluster.all_members().collect() }
    }

    fn start_watching(&mut self, observer: NodeId, now: u64) {
        for subject in self.subjects_of(observer) {
            self.consequences.watching_changed(Pair { observer, subject }, false, true, at(now));
        }
    }

    fn crash(&mut self, node: NodeId, now: u64) {
        let crash = FaultEffect::Crash { refuses_connections: false };
        self.facts.truth.borrow_mut().begin_fault(node, FaultId(0), &crash, true);
        self.pass_on_change(&self.subjects_of(node), now);
    }

    fn restart(&mut self, node: NodeId, now: u64) {
        self.facts.truth.borrow_mut().end_fault(node, FaultId(0));
        self.pass_on_change(&[], now);
        self.start_watching(node, now);
    }

    fn pass_on_change(&mut self, watched: &[NodeId], now: u64) {
        let change = self.facts.truth.borrow_mut().next_change(at(now)).expect("a change");
        self.consequences.condition_changed(change, watched, at(now));
        self.consequences.settle(at(now));
    }

    fn set_leader(&mut self, leader: Option<NodeId>, now: u64) {
        self.consequences.set_leaders(leader, leader.as_slice(), at(now));
        self.consequences.settle(at(now));
    }

    fn consider_dead(&mut self, pair: Pair, now: u64, evidence: &SilenceEvidence) {
        self.consequences.consider_dead(pair, evidence, at(now));
    }

    fn trust(&mut self, pair: Pair, now: u64) {
        self.consequences.trust(pair, at(now));
    }

    fn watch_anew(&mut self, pair: Pair, now: u64) {
        self.consequences.watching_changed(pair, true, true, at(now));
    }

    fn declare_dead(&mut self, pair: Pair, now: u64) {
        self.consequences.vote(pair, true, at(now));
    }

    fn declare_alive(&mut self, pair: Pair, now: u64) {
        self.consequences.vote(pair, false, at(now));
    }

    fn finish(self, end: u64) -> Outcome {
        self.consequences.finish(at(end))
    }
}

/// The last heartbeat was received at this second.
fn evidence(second: Option<u64>) -> SilenceEvidence {
    SilenceEvidence { last_heartbeat: second.map(at), ..SilenceEvidence::default() }
}

fn peers(observer: u32, subject: u32) -> Pair {
    Pair { observer: NodeId(observer), subject: NodeId(subject) }
}

#[test]
fn a_crash_is_detected_by_the_first_the_majority_and_all_observers() {
    let mut run = Run::monitored(0);
    run.crash(N0, 10);
    for (monitor, declared) in [(2, 14), (0, 17), (1, 21)] {
        run.consider_dead(pair(monitor, 0), declared, &evidence(Some(9)));
    }
    let outcome = run.finish(100);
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
fn the_first_verdict_counts_even_if_a_late_heartbeat_withdraws_it() {
    let mut run = Run::monitored(0);
    run.crash(N0, 10);
    run.consider_dead(pair(0, 0), 12, &evidence(None));
    run.trust(pair(0, 0), 13); // A late heartbeat.
    run.consider_dead(pair(0, 0), 20, &evidence(None));
    let outcome = run.finish(100);
    assert_eq!(outcome.crashes[0].declared, Some(at(12)));
    assert_eq!(outcome.undetected_downtime_nanos, nanos(2 + 7));
    assert_eq!(outcome.longest_overlooked, Span::from_secs(7));
    assert_eq!(outcome.crashes[0].all_detected, None, "the other observers never detected it");
    assert_eq!(outcome.flaps, 1);
}

#[test]
fn a_crash_without_a_verdict_is_unnoticed_if_the_node_restarts_and_pending_if_the_run_ends() {
    for (restart, expected) in [(Some(30), CrashOutcome::Unnoticed), (None, CrashOutcome::Pending)]
    {
        let mut run = Run::monitored(0);
        run.crash(N0, 10);
        if let Some(restart) = restart {
            run.restart(N0, restart);
        }
        let crash = run.finish(40).crashes[0];
        assert_eq!(crash.outcome(Span::ZERO), expected);
    }
}

#[test]
fn a_crash_of_a_node_that_is_already_marked_down_is_already_dead() {
    let mut run = Run::monitored(0);
    run.consider_dead(pair(0, 0), 5, &evidence(Some(1)));
    run.crash(N0, 10);
    let outcome = run.finish(40);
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
fn the_cause_of_a_wrong_opinion_follows_from_its_evidence() {
    let missing = MissingCounts { lost: 2, ..MissingCounts::default() };
    for (second, main_cause, reported_by_other, cause) in [
        (None, Some(Cause::Partition), true, Cause::ReportedByOther),
        (Some(2), None, true, Cause::ReportedByOther),
        (Some(2), Some(Cause::Partition), false, Cause::Partition),
        (None, Some(Cause::Loss), false, Cause::Loss),
        (None, None, false, Cause::StartUp),
        (Some(3), None, false, Cause::Latency),
    ] {
        let mut run = Run::monitored(0);
        let evidence =
            SilenceEvidence { missing, cause: main_cause, reported_by_other, ..evidence(second) };
        run.consider_dead(pair(0, 0), 5, &evidence);
        let outcome = run.finish(9);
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
        let mut run = Run::monitored(0);
        run.consider_dead(pair(0, 0), 10, &evidence(Some(1)));
        for (sent, arrived) in heartbeats {
            run.consequences.scorer.heartbeat_from_dead(pair(0, 0), at(*sent), at(*arrived));
        }
        // This observer trusts the node.
        run.consequences.scorer.heartbeat_from_dead(pair(1, 0), at(1), at(16));
        assert_eq!(
            run.finish(20).wrong_opinions[0].late,
            late.map(Span::from_secs),
            "{heartbeats:?}"
        );
    }
}

/// A standby monitor takes over from the one that had detected the crash.
#[test]
fn an_observer_that_starts_to_watch_a_crashed_node_does_not_delay_the_detection_by_all() {
    let mut run = Run::monitored(0);
    for monitor in 1..3 {
        run.crash(CLUSTER.monitor(monitor), 1);
    }
    run.crash(N0, 10);
    run.consider_dead(pair(0, 0), 13, &evidence(Some(9)));
    run.crash(CLUSTER.monitor(0), 20);
    run.restart(CLUSTER.monitor(1), 26);
    run.consider_dead(pair(1, 0), 29, &evidence(None));
    let outcome = run.finish(40);
    assert_eq!(
        (outcome.crashes[0].first_detected, outcome.crashes[0].all_detected),
        (Some(at(13)), Some(at(13)))
    );
}

#[test]
fn a_member_is_unmonitored_while_no_observer_that_is_up_watches_it() {
    let mut run = Run::monitored(0);
    for (monitor, second) in [(0, 10), (1, 12), (2, 15)] {
        run.crash(CLUSTER.monitor(monitor), second);
    }
    run.restart(CLUSTER.monitor(0), 19);
    assert_eq!(run.finish(30).unmonitored_nanos, Some(nanos(2 * 4)));
}

#[test]
fn the_cause_is_start_up_until_the_first_heartbeat_after_a_restart() {
    for (second, cause) in [(9, Cause::StartUp), (21, Cause::Latency)] {
        let mut run = Run::monitored(0);
        run.crash(N0, 10);
        run.restart(N0, 20);
        run.consider_dead(pair(0, 0), 25, &evidence(Some(second)));
        assert_eq!(run.finish(30).wrong_opinions[0].cause, cause);
    }
}

#[test]
fn overlapping_wrong_opinions_are_one_false_positive() {
    let mut run = Run::monitored(0);
    run.consider_dead(pair(0, 0), 10, &evidence(Some(1)));
    run.consider_dead(pair(1, 0), 11, &evidence(Some(1)));
    run.trust(pair(0, 0), 12);
    run.trust(pair(1, 0), 13);
    run.consider_dead(pair(0, 0), 20, &evidence(Some(1)));
    let outcome = run.finish(30);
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
    let mut run = Run::monitored(100);
    run.consider_dead(pair(0, 0), 10, &evidence(Some(1)));
    run.crash(NodeId(1), 20);
    run.restart(NodeId(1), 40);
    run.trust(pair(0, 0), 103);
    let outcome = run.finish(200);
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
    let mut run = Run::monitored(0);
    run.crash(N0, 10); // 10 s with 2 members and 3 monitors
    run.crash(CLUSTER.monitor(0), 15); // 5 s with 1 and 3
    run.restart(N0, 20); // 5 s with 1 and 2
    let outcome = run.finish(30); // 10 s with 2 and 2
    assert_eq!(outcome.node_nanos, nanos(20 + 5 + 5 + 20));
    assert_eq!(outcome.pair_nanos, nanos(60 + 15 + 10 + 40));
}

#[test]
fn a_crash_of_an_observer_ends_its_wrong_opinions_but_not_its_detections() {
    let mut run = Run::monitored(0);
    run.consider_dead(pair(0, 0), 5, &evidence(Some(1)));
    run.crash(NodeId(1), 6);
    run.consider_dead(pair(0, 1), 8, &evidence(Some(1)));
    run.crash(CLUSTER.monitor(0), 10);
    let outcome = run.finish(30);
    assert_eq!(outcome.wrong_opinions[0].ending, WrongOpinionEnd::ObserverCrashed);
    assert_eq!(outcome.wrong_opinions_ended, 0, "the full duration is unknown");
    assert_eq!(outcome.crashes[0].first_detected, Some(at(8)));
}

#[test]
fn the_digest_depends_on_all_results() {
    let history = |declared: u64| {
        let mut run = Run::monitored(0);
        run.crash(N0, 10);
        run.consider_dead(pair(0, 0), declared, &evidence(None));
        Digest::of_run(&run.finish(30), &MessageCounts::default())
    };
    assert_eq!(history(12), history(12));
    assert_ne!(history(12), history(13));
}

#[test]
fn an_observer_that_restarts_later_does_not_delay_the_detection_by_all() {
    let mut run = Run::of_peers();
    run.crash(NodeId(2), 5);
    run.crash(N0, 10);
    run.consider_dead(peers(1, 0), 14, &evidence(Some(9)));
    run.restart(NodeId(2), 30);
    run.consider_dead(peers(2, 0), 33, &evidence(None));
    let crash = run.finish(40).crashes.into_iter().find(|crash| crash.node == N0);
    let crash = crash.expect("n0 crashed");
    assert_eq!(
        (crash.first_detected, crash.majority_detected, crash.all_detected),
        (Some(at(14)), Some(at(14)), Some(at(14)))
    );
}

#[test]
fn the_first_detection_counts_if_a_monitor_restarts_and_detects_a_crash_again() {
    let mut run = Run::monitored(0);
    for monitor in 1..3 {
        run.crash(CLUSTER.monitor(monitor), 1);
    }
    run.crash(N0, 10);
    run.consider_dead(pair(0, 0), 12, &evidence(Some(9)));
    run.crash(CLUSTER.monitor(0), 20);
    run.restart(CLUSTER.monitor(0), 25);
    run.consider_dead(pair(0, 0), 28, &evidence(None));
    let crash = run.finish(40).crashes[0];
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
        let mut run = Run::monitored(0);
        (0..crashed).for_each(|monitor| run.crash(CLUSTER.monitor(2 - monitor), 5));
        run.crash(N0, 10);
        for (monitor, second) in declared.iter().enumerate() {
            run.consider_dead(pair(monitor as u32, 0), *second, &evidence(Some(9)));
        }
        assert_eq!(
            run.finish(40).crashes[0].majority_detected,
            majority.map(at),
            "{crashed} {declared:?}"
        );
    }
}

#[test]
fn a_false_positive_lasts_while_any_observer_that_is_up_is_wrong() {
    let mut run = Run::monitored(0);
    run.consider_dead(pair(0, 0), 10, &evidence(Some(1)));
    run.crash(CLUSTER.monitor(0), 12);
    run.consider_dead(pair(1, 0), 14, &evidence(Some(1)));
    let outcome = run.finish(30);
    assert_eq!((outcome.false_positives, outcome.wrong_opinions_total()), (2, 2));
    // Two pairs fewer from 12 s on.
    assert_eq!(outcome.pair_nanos, nanos(6 * 12 + 4 * 18));
    assert_eq!(outcome.wrong_opinion_nanos, nanos(2 + 16));
}
