//! An observer watches up to five subjects with a timeout of ten seconds.

use hbsim_base::units::Span;

use super::*;
use crate::detectors::timeout::Timeout;
use crate::monitoring::verdict_policy::{MassFailureAlarm, VerdictRate};
use crate::monitoring::{
    AtDeadline, CheckSchedule, FailureDetector, HeartbeatTimestamp, MonitoringPolicy, Notification,
    PauseGuard, VerdictPolicy,
};
use crate::node_order::{IndexPair, NodeIndex};
use crate::outcome::ScoreOptions;
use crate::protocol::{Cluster, Opinion, Properties, RandomStreams, Watches};
use crate::run_facts::RunFacts;

const CLUSTER: Cluster = Cluster::monitored(5, 1);
const OBSERVER: NodeIndex = NodeIndex(5);

#[derive(Clone, Copy)]
enum PendingEvent {
    CheckDeadline(IndexPair),
    DeclareDeaths,
}

/// A detector and its pending events, in the order in which they were scheduled.
struct RateLimitTest {
    detector: FailureDetector<Timeout>,
    pending: Vec<(Time, PendingEvent)>,
    deaths: Vec<(u32, u64)>,
}

fn at(seconds: u64) -> Time {
    Time::ZERO + Span::from_secs(seconds)
}

fn index_pair(subject: u32) -> IndexPair {
    IndexPair { observer: OBSERVER, subject: NodeIndex(subject) }
}

impl RateLimitTest {
    /// The observer starts to watch the first `watched` subjects.
    fn new(verdict: VerdictPolicy, watched: u32) -> RateLimitTest {
        let policy = MonitoringPolicy {
            detector: Timeout { timeout: Span::from_secs(10) },
            check: CheckSchedule::Timer,
            at_deadline: AtDeadline::Late,
            timestamp: HeartbeatTimestamp::Arrival,
            max_latency: Span::LONGEST,
            usual_timeout: Span::ZERO,
            accepts_late_replies: false,
            verdict,
        };
        let watches = Watches::group(5..6, 0..5);
        let properties = Properties { watches, reacts_to_opinions: true, ..Properties::default() };
        let random_streams = RandomStreams::new(1, 0);
        let detector = FailureDetector::new(
            &policy,
            RunFacts::plain(CLUSTER),
            &properties,
            1,
            1,
            random_streams,
            ScoreOptions { lists_wrong_opinions: true, ..ScoreOptions::default() },
        );
        let mut test = RateLimitTest { detector, pending: Vec::new(), deaths: Vec::new() };
        (0..watched).for_each(|subject| test.watch(subject, at(0)));
        test
    }

    fn watch(&mut self, subject: u32, now: Time) {
        let check = self.detector.watch(index_pair(subject), now);
        self.schedule_check(check, index_pair(subject), now);
    }

    /// Runs all events that are due until `now`.
    fn run_until(&mut self, now: Time) {
        while let Some(slot) = (0..self.pending.len())
            .filter(|i| self.pending[*i].0 <= now)
            .min_by_key(|i| self.pending[*i].0)
        {
            let (due, event) = self.pending.remove(slot);
            match event {
                PendingEvent::CheckDeadline(pair) => {
                    let check = self.detector.check_deadline(pair, due);
                    self.schedule_check(check, pair, due);
                }
                PendingEvent::DeclareDeaths => {
                    self.detector.declare_deaths(OBSERVER, due);
                    self.schedule_check(None, index_pair(0), due);
                }
            }
        }
    }

    fn heartbeat_received(&mut self, subject: u32, now: Time) {
        self.run_until(now);
        let check = self.detector.heartbeat_received(index_pair(subject), 0, now, now, now);
        self.schedule_check(check, index_pair(subject), now);
    }

    fn schedule_check(&mut self, check: Option<Time>, at: IndexPair, now: Time) {
        self.pending.extend(check.map(|check| (check, PendingEvent::CheckDeadline(at))));
        for notification in self.detector.observers.notifications.drain(..) {
            match notification {
                Notification::StartTimedOut(_) => unreachable!("no node starts"),
                Notification::DeclareDeaths { observer, time } => {
                    assert_eq!(observer, OBSERVER);
                    self.pending.push((time, PendingEvent::DeclareDeaths));
                }
                Notification::OpinionChanged(pair, Opinion::Dead) => {
                    self.deaths
                        .push((pair.subject.0, (now - Time::ZERO).nanos() / Span::SECOND.nanos()));
                }
                Notification::OpinionChanged(..) => (),
            }
        }
    }
}

fn steady(rate: &str, burst: u32) -> Option<VerdictRate> {
    Some(VerdictRate { rate: rate.parse().expect("a rate"), burst })
}

fn alarm(share: f64, min_count: u32, rate: &str) -> Option<MassFailureAlarm> {
    Some(MassFailureAlarm { share, min_count, rate: rate.parse().expect("a rate") })
}

fn limited(steady_rate: Option<VerdictRate>, alarm: Option<MassFailureAlarm>) -> VerdictPolicy {
    VerdictPolicy { limit: Some(VerdictLimit { steady_rate, alarm }), ..VerdictPolicy::IMMEDIATE }
}

/// Pairs of a subject and the second at which it sends a heartbeat or is declared dead.
type Seconds = &'static [(u32, u64)];

struct Case {
    name: &'static str,
    verdict: VerdictPolicy,
    heartbeats: Seconds,
    deaths: Seconds,
}

#[test]
fn deaths_are_declared_in_order_and_within_the_limits() {
    let in_alarm = |rate| limited(None, alarm(0.55, 3, rate));
    let table: &[Case] = &[
        Case {
            name: "no limit",
            verdict: VerdictPolicy::IMMEDIATE,
            heartbeats: &[],
            deaths: &[(0, 10), (1, 10), (2, 10), (3, 10), (4, 10)],
        },
        Case {
            name: "one by one",
            verdict: limited(steady("6/m", 1), None),
            heartbeats: &[(1, 1)],
            deaths: &[(0, 10), (2, 20), (3, 30), (4, 40), (1, 50)],
        },
        Case {
            name: "a few at once",
            verdict: limited(steady("6/m", 3), None),
            heartbeats: &[],
            deaths: &[(0, 10), (1, 10), (2, 10), (3, 20), (4, 30)],
        },
        Case {
            name: "the allowance refills up to the burst",
            verdict: limited(steady("6/m", 2), None),
            heartbeats: &[(4, 80), (3, 80), (2, 80)],
            deaths: &[(0, 10), (1, 10), (2, 20), (3, 30), (4, 40), (2, 90), (3, 90), (4, 100)],
        },
        Case {
            name: "a heartbeat removes a subject from the queue",
            verdict: limited(steady("6/m", 1), None),
            heartbeats: &[(1, 15), (1, 24), (1, 33), (1, 42)],
            deaths: &[(0, 10), (2, 20), (3, 30), (4, 40), (1, 52)],
        },
        Case {
            name: "mass failure: no death is declared",
            verdict: in_alarm("0/s"),
            heartbeats: &[],
            deaths: &[],
        },
        Case {
            name: "too few for the alarm",
            verdict: in_alarm("0/s"),
            heartbeats: &[(2, 9), (3, 9), (4, 9)],
            deaths: &[(0, 10), (1, 10)],
        },
        Case {
            name: "the alarm ends when enough subjects are trusted again",
            verdict: in_alarm("0/s"),
            heartbeats: &[(0, 17), (1, 18), (2, 18), (0, 25), (1, 25), (2, 25)],
            deaths: &[(3, 18), (4, 18)],
        },
        Case {
            name: "slower during an alarm",
            verdict: in_alarm("1/m"),
            heartbeats: &[],
            deaths: &[(0, 10), (1, 70), (2, 130), (3, 190), (4, 250)],
        },
        Case {
            name: "from the steady rate to the alarm rate",
            verdict: limited(steady("12/m", 1), alarm(0.6, 3, "1/m")),
            heartbeats: &[(2, 1), (3, 8), (4, 12)],
            // Two subjects are silent at first. The third one raises the alarm before the second is
            // declared.
            deaths: &[(0, 10), (1, 70), (2, 130), (3, 190), (4, 250)],
        },
    ];
    for Case { name, verdict, heartbeats, deaths } in table {
        let mut test = RateLimitTest::new(*verdict, 5);
        for &(subject, second) in *heartbeats {
            test.heartbeat_received(subject, at(second));
        }
        test.run_until(at(300));
        assert_eq!(test.deaths, *deaths, "{name}");
    }
}

#[test]
fn the_alarm_depends_on_the_number_of_watched_subjects() {
    let verdict = limited(None, alarm(0.75, 3, "0/s"));
    let mut test = RateLimitTest::new(verdict, 4);
    test.heartbeat_received(3, at(9));
    test.run_until(at(12));
    assert_eq!(test.deaths, [], "three of four");
    test.watch(4, at(13));
    test.run_until(at(14));
    assert_eq!(test.deaths, [(0, 13), (1, 13), (2, 13)], "three of five");
    test.detector.unwatch(index_pair(4), at(15));
    test.run_until(at(60));
    assert_eq!(test.deaths.len(), 3, "three of four, then four of four");
    // Subjects that are watched again are trusted at first.
    test.watch(0, at(60));
    test.watch(1, at(60));
    test.run_until(at(61));
    assert_eq!(test.deaths[3..], [(3, 60)]);
}

#[test]
fn a_restarted_observer_has_its_full_burst_and_an_empty_queue() {
    let mut test = RateLimitTest::new(limited(steady("1/m", 1), None), 5);
    test.run_until(at(20));
    assert_eq!(test.deaths, [(0, 10)]);
    test.detector.observer_crashed(OBSERVER);
    (0..5).for_each(|subject| test.watch(subject, at(25)));
    test.run_until(at(100));
    assert_eq!(test.deaths[1..], [(0, 35), (1, 95)]);
}

#[test]
fn an_observer_declares_no_deaths_while_its_pause_guard_is_active() {
    let over = Span::from_secs(1);
    let hold = Span::from_secs(20);
    let guarded = VerdictPolicy {
        local_pause_guard: Some(PauseGuard { over, hold }),
        ..limited(steady("6/m", 1), None)
    };
    let mut test = RateLimitTest::new(guarded, 5);
    test.run_until(at(12));
    test.detector.observers.pause_guards.observer_resumed(OBSERVER, at(12), at(15));
    test.run_until(at(60));
    assert_eq!(test.deaths, [(0, 10), (1, 35), (2, 45), (3, 55)]);
}

#[test]
fn a_suspicion_is_confirmed_before_it_is_queued() {
    let verdict =
        VerdictPolicy { confirm_after: Span::from_secs(3), ..limited(steady("6/m", 1), None) };
    let mut test = RateLimitTest::new(verdict, 2);
    test.run_until(at(14));
    assert_eq!(test.deaths, [(0, 13)]);
    test.heartbeat_received(1, at(20));
    test.run_until(at(60));
    assert_eq!(
        test.deaths[1..],
        [(1, 33)],
        "the second suspicion is confirmed after the same time"
    );
}
