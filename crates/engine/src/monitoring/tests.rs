//! Tests a detector with one observer and one subject.

mod causes;

use super::*;
use crate::clocks::Clocks;
use crate::outcome::run_outcome::{Cause, Outcome, WrongOpinionEnd};
use crate::protocol::{Cluster, EntrySet, FaultEffect, FaultEvent, FaultTarget, Watches};
use crate::truth::{Kill, StopReason};

/// Each heartbeat sets the deadline itself.
#[derive(Clone)]
struct RequestedDeadline;

impl Detector for RequestedDeadline {
    type History = Time;

    fn start(&self, now: Time) -> Time {
        now + s(10)
    }

    /// In these tests, `exchange_started` of a heartbeat is the deadline that it requests.
    fn heartbeat_received(&self, deadline: &mut Time, arrival: HeartbeatArrival) {
        *deadline = arrival.exchange_started;
    }

    fn reply_missed(&self, deadline: &mut Time, MissedReply { since, .. }: MissedReply) {
        *deadline = since;
    }

    fn deadline(&self, deadline: &Time) -> Time {
        *deadline
    }

    fn silent_since(&self, deadline: &Time) -> Time {
        *deadline
    }
}

fn s(seconds: u64) -> Span {
    Span::from_secs(seconds)
}

fn at(seconds: u64) -> Time {
    Time::ZERO + s(seconds)
}

const ONE: Cluster = Cluster::monitored(1, 1);
const PAIR: IndexPair = IndexPair { observer: NodeIndex(1), subject: NodeIndex(0) };

/// The simplest policy with this detector.
pub(super) fn policy_with<D>(detector: D) -> MonitoringPolicy<D> {
    MonitoringPolicy {
        detector,
        check: CheckSchedule::Timer,
        at_deadline: AtDeadline::InTime,
        timestamp: HeartbeatTimestamp::Arrival,
        max_latency: Span::LONGEST,
        usual_timeout: Span::ZERO,
        accepts_late_replies: false,
        verdict: VerdictPolicy::IMMEDIATE,
    }
}

fn policy() -> MonitoringPolicy<RequestedDeadline> {
    policy_with(RequestedDeadline)
}

fn failure_detector<D: Detector>(
    policy: &MonitoringPolicy<D>,
    cluster: Cluster,
    watches: Watches,
    channels: u8,
) -> FailureDetector<D> {
    let properties = Properties { watches, reacts_to_opinions: true, ..Properties::default() };
    FailureDetector::new(
        policy,
        RunFacts::plain(cluster),
        &properties,
        channels,
        1,
        RandomStreams::new(1, 0),
        ScoreOptions { lists_wrong_opinions: true, ..ScoreOptions::default() },
    )
}

/// A node crashes, and starts again.
fn restart(detector: &mut FailureDetector<impl Detector>, node: NodeId, down: Time, up: Time) {
    let truth = detector.observers.facts.truth.clone();
    let mut pass_on_change = |now| {
        let change = truth.borrow_mut().next_change(now).expect("the node has changed");
        detector.condition_changed(change, now);
    };
    truth.borrow_mut().kill(
        node,
        Kill { refuses_connections: false, reason: StopReason::Failure, is_final: false },
    );
    pass_on_change(down);
    truth.borrow_mut().start_again(node);
    pass_on_change(up);
}

/// A detector and its pending checks, as the event queue would hold them.
struct DetectorTest {
    detector: FailureDetector<RequestedDeadline>,
    pending: Vec<Time>,
    checks: u32,
}

impl DetectorTest {
    fn new(policy: &MonitoringPolicy<RequestedDeadline>) -> DetectorTest {
        let detector = failure_detector(policy, ONE, Watches::group(1..2, 0..1), 1);
        let mut test = DetectorTest { detector, pending: Vec::new(), checks: 0 };
        test.detector.observer_started(PAIR.observer, 0, Time::ZERO);
        let check = test.detector.watch(PAIR, Time::ZERO);
        test.pending.extend(check);
        test
    }

    /// Runs all checks that are due until `now`.
    fn run_until(&mut self, now: Time) {
        while let Some(slot) = (0..self.pending.len())
            .filter(|i| self.pending[*i] <= now)
            .min_by_key(|i| self.pending[*i])
        {
            let due = self.pending.swap_remove(slot);
            self.checks += 1;
            let check = self.detector.check_deadline(PAIR, due);
            self.pending.extend(check);
        }
    }

    /// At `now`, a heartbeat arrives that moves the deadline to `deadline`.
    fn heartbeat_received(&mut self, now: u64, deadline: u64) {
        self.run_until(at(now));
        let check = self.detector.heartbeat_received(PAIR, 0, at(deadline), at(now), at(now));
        self.pending.extend(check);
    }

    fn opinion(&self) -> Opinion {
        self.detector.subjects[0].opinion
    }

    fn finish(mut self, end: u64) -> Outcome {
        self.run_until(at(end));
        self.detector.observers.consequences.finish(at(end))
    }
}

/// The timeout is one second per heartbeat received; with `resets`, only heartbeats since the last
/// restart count.
#[derive(Clone)]
struct GrowingTimeout {
    resets: bool,
}

impl Detector for GrowingTimeout {
    type History = (Time, u64);

    fn start(&self, now: Time) -> (Time, u64) {
        (now, 0)
    }

    fn heartbeat_received(&self, history: &mut (Time, u64), arrival: HeartbeatArrival) {
        *history = (arrival.counts_from, history.1 + 1);
    }

    fn resets_after_restart(&self) -> bool {
        self.resets
    }

    fn deadline(&self, (last, heartbeats): &(Time, u64)) -> Time {
        last.saturating_add(s(*heartbeats))
    }

    fn silent_since(&self, history: &(Time, u64)) -> Time {
        history.0
    }
}

/// Five heartbeats from before the restart, the last of which arrives after it, and two from after
/// the restart.
#[test]
fn a_detector_can_reset_its_history_after_a_restart() {
    for (resets, watches, channels) in [
        (false, Watches::group(0..3, 0..3), 1),
        (true, Watches::group(0..3, 0..3), 1),
        (false, Watches::group(0..3, 0..3), 2),
        (true, Watches::group(0..3, 0..3), 2),
        (false, Watches::AllMembers, 1),
        (true, Watches::AllMembers, 1),
    ] {
        let policy = policy_with(GrowingTimeout { resets });
        let cluster = Cluster::of_peers(3);
        let mut detector = failure_detector(&policy, cluster, watches.clone(), channels);
        let is_table = watches == Watches::AllMembers;
        let mut check = if is_table {
            detector.tables.watch_all(&mut detector.observers, PAIR.observer, at(0))
        } else {
            detector.watch(PAIR, at(0))
        };

        for (sent, now) in [(1, 1), (2, 2), (3, 3), (4, 4), (5, 8), (9, 9), (10, 10)] {
            if now == 8 {
                restart(&mut detector, NodeId(0), at(6), at(7));
            }
            let again = if is_table {
                let n0 = EntrySet::of(3, [0]);
                detector.tables.heartbeats_received(
                    &mut detector.observers,
                    PAIR.observer,
                    &n0,
                    at(sent),
                    at(now),
                )
            } else {
                detector.heartbeat_received(PAIR, 0, at(sent), at(sent), at(now))
            };
            check = again.or(check);
        }

        // Tables know only when a heartbeat arrived, so the late one from before the restart counts
        // too.
        let silence_timeout = if !resets {
            7
        } else if is_table {
            3
        } else {
            2
        };

        let mut suspected = None;
        while suspected.is_none()
            && let Some(now) = check
        {
            check = if is_table {
                detector.tables.check(&mut detector.observers, PAIR.observer, now)
            } else {
                detector.check_deadline(PAIR, now)
            };
            for notification in &detector.observers.notifications {
                if let Notification::OpinionChanged(pair, _) = notification
                    && pair.subject == NodeId(0)
                {
                    suspected = Some(now);
                }
            }
        }
        assert_eq!(
            suspected,
            Some(at(10 + silence_timeout).just_after()),
            "{resets} {watches:?} {channels}"
        );
    }
}

#[test]
fn a_deadline_that_moves_earlier_is_checked_earlier() {
    let policy = policy();
    let mut test = DetectorTest::new(&policy);
    test.heartbeat_received(1, 100); // The check at 10 s is scheduled again for 100 s.
    test.run_until(at(50));
    test.heartbeat_received(51, 60); // Now the deadline is earlier than the pending check.
    test.run_until(at(60));
    assert_eq!(test.opinion(), Opinion::Trusted, "the deadline itself is in time");
    test.run_until(at(60).just_after());
    assert_eq!(test.opinion(), Opinion::Dead);
    test.heartbeat_received(70, 200);
    test.run_until(at(150)); // The outdated check at 100 s must do nothing.
    assert_eq!(test.opinion(), Opinion::Trusted);
    let outcome = test.finish(199);
    assert_eq!(outcome.wrong_opinions.len(), 1);
    assert_eq!(
        (outcome.wrong_opinions[0].start, outcome.wrong_opinions[0].end),
        (at(60).just_after(), at(70))
    );
}

#[test]
fn there_is_one_check_per_deadline_not_per_heartbeat() {
    let policy = policy();
    let mut test = DetectorTest::new(&policy);
    for second in 1..1_000 {
        test.heartbeat_received(second, second + 10);
        assert_eq!(test.pending.len(), 1, "one pending check");
    }
    assert!(
        (90..=112).contains(&test.checks),
        "about one check in ten seconds, not one per heartbeat: {}",
        test.checks
    );
    assert_eq!(test.opinion(), Opinion::Trusted);
}

#[test]
fn a_heartbeat_ends_a_suspicion_before_it_is_confirmed() {
    let mut policy = policy();
    policy.verdict.confirm_after = s(5);
    let mut test = DetectorTest::new(&policy);
    test.run_until(at(11));
    assert_eq!(test.opinion(), Opinion::Suspected);
    test.heartbeat_received(12, 20);
    assert_eq!(test.opinion(), Opinion::Trusted);
    test.run_until(at(24));
    assert_eq!(test.opinion(), Opinion::Suspected, "the first suspicion is not confirmed any more");
    test.run_until(at(26));
    assert_eq!(test.opinion(), Opinion::Dead);
    let outcome = test.finish(30);
    assert_eq!(outcome.wrong_opinions.len(), 1);
    assert_eq!(outcome.wrong_opinions[0].start, at(25).just_after());
    assert_eq!(outcome.wrong_opinions[0].ending, WrongOpinionEnd::RunEnded);
}

#[test]
fn after_a_suspicion_deadlines_are_checked_by_scans_again() {
    let mut policy = policy();
    policy.check = CheckSchedule::Scan { interval: s(5), phase: Some(s(0)) };
    policy.verdict.confirm_after = s(4);
    let mut test = DetectorTest::new(&policy);
    test.run_until(at(16)); // Suspected by the scan at 15 s, to be confirmed at 19 s.
    test.heartbeat_received(16, 18);
    test.run_until(at(19));
    assert_eq!(test.opinion(), Opinion::Trusted, "there is no scan at 19");
    test.run_until(at(20));
    assert_eq!(test.opinion(), Opinion::Suspected);
    test.run_until(at(24));
    assert_eq!(test.opinion(), Opinion::Dead);
}

#[test]
fn recovery_takes_enough_heartbeats_and_enough_time() {
    struct Case {
        successes: u32,
        probation: u64,
        heartbeats: Vec<u64>,
        back_at: Option<u64>,
    }

    for Case { successes, probation, heartbeats, back_at } in [
        Case { successes: 1, probation: 0, heartbeats: vec![30], back_at: Some(30) },
        Case { successes: 3, probation: 0, heartbeats: vec![30, 31, 32], back_at: Some(32) },
        Case { successes: 3, probation: 0, heartbeats: vec![30, 31], back_at: None },
        Case { successes: 1, probation: 10, heartbeats: vec![30, 35, 39, 40], back_at: Some(40) },
        // Recovery starts again after the silence until 50 s.
        Case { successes: 2, probation: 10, heartbeats: vec![30, 50, 51, 61], back_at: Some(61) },
    ] {
        let mut policy = policy();
        policy.verdict = VerdictPolicy { successes, probation: s(probation), ..policy.verdict };
        let mut test = DetectorTest::new(&policy);
        let mut back = None;
        for second in &heartbeats {
            test.heartbeat_received(*second, second + 12);
            if back.is_none() && test.opinion() == Opinion::Trusted {
                back = Some(*second);
            }
        }
        assert_eq!(
            back, back_at,
            "{successes} successes, {probation} s, heartbeats at {heartbeats:?}"
        );
    }
}

#[test]
fn a_missed_reply_restarts_the_recovery() {
    let mut policy = policy();
    policy.verdict.successes = 2;
    let mut test = DetectorTest::new(&policy);
    test.heartbeat_received(30, 100);
    test.detector.reply_missed(PAIR, MissedReply { requested_at: at(30), since: at(31) }, at(31));
    test.heartbeat_received(32, 100);
    assert_eq!(test.opinion(), Opinion::Dead);
    test.heartbeat_received(33, 100);
    assert_eq!(test.opinion(), Opinion::Trusted);
}

#[test]
fn a_missed_reply_can_cause_suspicion_immediately() {
    let policy = policy();
    let mut test = DetectorTest::new(&policy);
    test.heartbeat_received(1, 100);
    test.pending.extend(test.detector.reply_missed(
        PAIR,
        MissedReply { requested_at: at(4), since: at(5) },
        at(6),
    ));
    test.run_until(at(6));
    assert_eq!(test.opinion(), Opinion::Dead);
}

#[test]
fn each_check_schedule_has_its_own_check_times() {
    for (check, expected) in [
        (CheckSchedule::Timer, at(10).just_after()),
        (CheckSchedule::Scan { interval: s(4), phase: Some(s(1)) }, at(13)),
        (CheckSchedule::Scan { interval: s(5), phase: Some(s(0)) }, at(15)), // Not at 10 s.
        (CheckSchedule::Bucket(s(10)), at(20)),
        (CheckSchedule::Bucket(s(3)), at(12)),
    ] {
        let policy = MonitoringPolicy { check, ..policy() };
        let outcome = DetectorTest::new(&policy).finish(40);
        assert_eq!(outcome.wrong_opinions[0].start, expected, "{check:?}");
        assert_eq!(outcome.wrong_opinions[0].cause, Cause::StartUp);
    }
}

#[test]
fn an_exclusive_deadline_is_one_nanosecond_earlier() {
    for (check, timestamp, expected) in [
        (CheckSchedule::Timer, HeartbeatTimestamp::Arrival, at(10)),
        (
            CheckSchedule::Scan { interval: s(4), phase: Some(s(1)) },
            HeartbeatTimestamp::Arrival,
            at(13),
        ),
        (
            CheckSchedule::Scan { interval: s(5), phase: Some(s(0)) },
            HeartbeatTimestamp::Arrival,
            at(10),
        ),
        (
            CheckSchedule::Scan { interval: s(5), phase: Some(s(0)) },
            HeartbeatTimestamp::Noticed,
            at(10),
        ),
        (CheckSchedule::Bucket(s(10)), HeartbeatTimestamp::Arrival, at(10)),
        (CheckSchedule::Bucket(s(3)), HeartbeatTimestamp::Arrival, at(12)),
    ] {
        let policy =
            MonitoringPolicy { check, timestamp, at_deadline: AtDeadline::Late, ..policy() };
        let outcome = DetectorTest::new(&policy).finish(40);
        assert_eq!(outcome.wrong_opinions[0].start, expected, "{check:?}");
    }

    // Heartbeats still move the deadline, and one whose deadline is now is too old.
    let policy = MonitoringPolicy { at_deadline: AtDeadline::Late, ..policy() };
    let mut test = DetectorTest::new(&policy);
    test.heartbeat_received(1, 30);
    test.run_until(Time::from_nanos(at(30).nanos() - 1));
    assert_eq!(test.opinion(), Opinion::Trusted);
    test.run_until(at(30));
    assert_eq!(test.opinion(), Opinion::Dead);
    test.heartbeat_received(35, 35);
    assert_eq!(test.opinion(), Opinion::Dead, "its deadline is now");
    test.heartbeat_received(36, 40);
    assert_eq!(test.opinion(), Opinion::Trusted);
}

/// With a clock that runs twice as fast, a timeout of four seconds takes two.
#[test]
fn an_exclusive_deadline_works_with_clock_drift() {
    for (at_deadline, expected) in
        [(AtDeadline::InTime, at(6).just_after()), (AtDeadline::Late, at(6))]
    {
        let policy =
            MonitoringPolicy { at_deadline, ..policy_with(GrowingTimeout { resets: false }) };
        let mut detector = failure_detector(&policy, ONE, Watches::group(1..2, 0..1), 1);
        let drift = FaultEvent::Begin {
            fault_id: 0,
            target: FaultTarget::Node(NodeId(1)),
            effect: FaultEffect::ClockDrift { ppm: 1e6 },
        };
        detector.observers.facts.clocks = Clocks::of(&[(at(0), drift)], &detector.node_order);
        detector.observers.has_plain_deadlines = false;
        let mut check = detector.watch(PAIR, at(0));
        for second in 1..=4 {
            check =
                detector.heartbeat_received(PAIR, 0, at(second), at(second), at(second)).or(check);
        }
        let mut last = None;
        while let Some(now) = check {
            last = Some(now);
            check = detector.check_deadline(PAIR, now);
        }
        assert_eq!(last, Some(expected), "{at_deadline:?}");
    }
}

#[test]
fn the_pause_guard_delays_suspicion_after_a_long_pause() {
    struct Case {
        over: u64,
        hold: u64,
        paused: u64,
        expected: Time,
    }

    // The observer resumes at 12 s, after the deadline at 10 s.
    for Case { over, hold, paused, expected } in [
        Case { over: 2, hold: 30, paused: 3, expected: at(42) },
        Case { over: 2, hold: 30, paused: 2, expected: at(12) },
        Case { over: 4, hold: 30, paused: 3, expected: at(12) },
        Case { over: 4, hold: 1, paused: 5, expected: at(13) },
        Case { over: 5, hold: 5, paused: 6, expected: at(17) },
    ] {
        let mut policy = policy();
        policy.verdict.local_pause_guard = Some(PauseGuard { over: s(over), hold: s(hold) });
        let mut test = DetectorTest::new(&policy);
        test.detector.observers.pause_guards.observer_resumed(
            PAIR.observer,
            at(12 - paused),
            at(12),
        );
        let overdue = std::mem::take(&mut test.pending);
        test.pending.extend(overdue.into_iter().map(|_| at(12)));
        let outcome = test.finish(60);
        assert_eq!(
            outcome.wrong_opinions[0].start, expected,
            "over {over} s, hold {hold} s: {paused} s"
        );
    }
}

#[test]
fn a_heartbeat_can_count_from_the_next_scan() {
    let check = CheckSchedule::Scan { interval: s(4), phase: Some(s(1)) };
    let policy = MonitoringPolicy { check, timestamp: HeartbeatTimestamp::Noticed, ..policy() };
    let test = DetectorTest::new(&policy);
    for (arrival, noticed) in [(0, 1), (1, 1), (2, 5), (5, 5), (6, 9)] {
        assert_eq!(
            test.detector.observers.check_times.scan_at_or_after(PAIR.observer, at(arrival)),
            at(noticed)
        );
    }
}

#[test]
fn a_heartbeat_that_was_overtaken_is_ignored() {
    let mut test = DetectorTest::new(&policy());
    test.heartbeat_received(2, 100);
    let sent = at(1);
    let deadline = at(50);
    let check = test.detector.heartbeat_received(PAIR, 0, deadline, sent, at(3));
    test.pending.extend(check);
    test.run_until(at(60));
    assert_eq!(test.opinion(), Opinion::Trusted);
}

#[test]
fn a_restarted_observer_trusts_all_subjects() {
    let policy = policy();
    let mut test = DetectorTest::new(&policy);
    test.run_until(at(11));
    assert_eq!(test.opinion(), Opinion::Dead);
    test.detector.observer_crashed(NodeIndex(1));
    let check = test.detector.watch(PAIR, at(20));
    test.pending.extend(check);
    assert_eq!((test.opinion(), check), (Opinion::Trusted, Some(at(30).just_after())));
}

#[test]
fn times_are_rounded_up_to_the_grid() {
    for (phase, width, time, rounded) in
        [(0, 5, 0, 0), (0, 5, 1, 5), (0, 5, 5, 5), (2, 5, 1, 2), (2, 5, 3, 7), (2, 5, 12, 12)]
    {
        assert_eq!(grid_at_or_after(s(phase), s(width), at(time)), at(rounded));
    }
    assert_eq!(grid_at_or_after(s(1), s(5), Time::NEVER), Time::NEVER);
}
