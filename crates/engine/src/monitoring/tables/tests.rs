//! Compares a table with a detector that stores each pair separately. Both must find the same.

use super::*;
use crate::monitoring::tests::policy_with;
use crate::monitoring::verdict_policy::{MassFailureAlarm, VerdictLimit, VerdictRate};
use crate::monitoring::{AtDeadline, CheckSchedule, MonitoringPolicy, Notification, VerdictPolicy};
use crate::outcome::ScoreOptions;
use crate::outcome::run_outcome::Outcome;
use crate::protocol::properties::Heartbeats;
use crate::protocol::{Cluster, Properties, Random, RandomPurpose, RandomStreams, Watches};
use crate::run_facts::RunFacts;

/// A timeout of ten seconds. If `can_shorten`, the send time of a heartbeat shortens it, so that
/// deadlines can move earlier.
#[derive(Clone, Debug)]
struct VariableTimeout {
    can_shorten: bool,
}

impl Detector for VariableTimeout {
    /// The last heartbeat and the deadline.
    type History = (Time, Time);

    fn start(&self, now: Time) -> (Time, Time) {
        (now, now + Span::from_secs(10))
    }

    fn heartbeat_received(&self, history: &mut (Time, Time), arrival: HeartbeatArrival) {
        let reduction = if self.can_shorten { arrival.sent.nanos() % 8 } else { 0 };
        *history = (arrival.counts_from, arrival.counts_from + Span::from_secs(10 - reduction));
    }

    fn deadline(&self, history: &(Time, Time)) -> Time {
        history.1
    }

    fn silent_since(&self, history: &(Time, Time)) -> Time {
        history.0
    }

    fn has_fixed_timeout(&self) -> bool {
        !self.can_shorten
    }
}

const CLUSTER: Cluster = Cluster::of_peers(4);

/// A detector and its pending events.
struct TableTest {
    detector: FailureDetector<VariableTimeout>,
    checks: Vec<(Time, IndexPair)>,
    table_checks: Vec<(Time, NodeIndex)>,
    verdicts: Vec<(Time, NodeIndex)>,
}

impl TableTest {
    fn new(policy: &MonitoringPolicy<VariableTimeout>, watches: Watches) -> TableTest {
        let properties = Properties {
            watches,
            heartbeats: Heartbeats { are_relayed: true, ..Heartbeats::default() },
            ..Properties::default()
        };
        let random_streams = RandomStreams::new(1, 0);
        let detector = FailureDetector::new(
            policy,
            RunFacts::plain(CLUSTER),
            &properties,
            1,
            1,
            random_streams,
            ScoreOptions { lists_wrong_opinions: true, ..ScoreOptions::default() },
        );
        TableTest { detector, checks: Vec::new(), table_checks: Vec::new(), verdicts: Vec::new() }
    }

    /// Runs all events that are due until `now`.
    fn run_until(&mut self, now: Time) {
        loop {
            for notification in self.detector.observers.notifications.drain(..) {
                if let Notification::DeclareDeaths { observer, time } = notification {
                    self.verdicts.push((time, observer));
                }
            }

            let (check, check_at) = earliest(&self.checks);
            let (table_check, table_check_at) = earliest(&self.table_checks);
            let (verdict, verdict_at) = earliest(&self.verdicts);
            let due = check_at.min(table_check_at).min(verdict_at);
            if due > now {
                return;
            }

            if check_at == due {
                let (_, pair) = self.checks.swap_remove(check);
                if let Some(again) = self.detector.check_deadline(pair, due) {
                    self.checks.push((again, pair));
                }
            } else if table_check_at == due {
                let (_, observer) = self.table_checks.swap_remove(table_check);
                let FailureDetector { tables, observers, .. } = &mut self.detector;
                if let Some(again) = tables.check(observers, observer, due) {
                    self.table_checks.push((again, observer));
                }
            } else {
                let (_, observer) = self.verdicts.remove(verdict);
                self.detector.declare_deaths(observer, due);
            }
        }
    }

    fn finish(mut self, end: Time) -> Outcome {
        self.run_until(end);
        let mut outcome = self.detector.observers.consequences.finish(end);
        outcome.wrong_opinions.sort_by_key(|wrong_opinion| {
            (wrong_opinion.start, wrong_opinion.pair.observer, wrong_opinion.pair.subject)
        });
        // A table knows when a heartbeat arrived, but not when it was sent.
        for wrong_opinion in &mut outcome.wrong_opinions {
            wrong_opinion.last_heartbeat = None;
        }
        outcome
    }
}

/// The position and the time of the earliest event. The time is `NEVER` if there is none.
fn earliest<T>(events: &[(Time, T)]) -> (usize, Time) {
    let times = events.iter().map(|(time, _)| *time);
    times.enumerate().min_by_key(|(_, time)| *time).unwrap_or((0, Time::NEVER))
}

/// Simulates two minutes, in which each observer receives random heartbeats every few seconds.
fn run_both(policy: &MonitoringPolicy<VariableTimeout>, seed: u64) -> [Outcome; 2] {
    let mut table = TableTest::new(policy, Watches::AllMembers);
    let mut pairwise =
        TableTest::new(policy, Watches::group(0..CLUSTER.members, 0..CLUSTER.members));
    for observer in (0..CLUSTER.members).map(NodeIndex) {
        let check =
            table.detector.tables.watch_all(&mut table.detector.observers, observer, Time::ZERO);
        table.table_checks.extend(check.map(|time| (time, observer)));
        for subject in (0..CLUSTER.members).map(NodeIndex).filter(|subject| *subject != observer) {
            let pair = IndexPair { observer, subject };
            let check = pairwise.detector.watch(pair, Time::ZERO);
            pairwise.checks.extend(check.map(|time| (time, pair)));
        }
    }

    let mut random: Random = RandomStreams::new(seed, 0).of(RandomPurpose::PeerChoice).at(0, 0);
    let mut now = Time::ZERO;
    while now < Time::ZERO + Span::from_secs(120) {
        now += Span::from_millis(u64::from(random.below(1_500)));
        let observer = NodeIndex(random.below(CLUSTER.members));
        // Rarely enough that many deadlines pass.
        let members = CLUSTER.members as usize;
        let is_included = |entry: &usize| *entry != observer.as_usize() && random.chance(0.15);
        let subjects = EntrySet::of(members, (0..members).filter(is_included));
        let sent = Time::from_nanos(now.nanos() - u64::from(random.below(8)).min(now.nanos()));

        table.run_until(now);
        let TableTest { detector, table_checks, .. } = &mut table;
        let again = detector.tables.heartbeats_received(
            &mut detector.observers,
            observer,
            &subjects,
            sent,
            now,
        );
        table_checks.extend(again.map(|time| (time, observer)));

        pairwise.run_until(now);
        for subject in subjects.iter().map(|entry| NodeIndex(entry as u32)) {
            let pair = IndexPair { observer, subject };
            let check = pairwise.detector.heartbeat_received(pair, 0, sent, sent, now);
            pairwise.checks.extend(check.map(|time| (time, pair)));
        }
    }

    let end = now + Span::SECOND;
    [table.finish(end), pairwise.finish(end)]
}

#[test]
fn a_table_finds_the_same_as_watching_each_pair() {
    let s = Span::from_secs;
    let verdict = VerdictPolicy::IMMEDIATE;
    let scan = CheckSchedule::Scan { interval: s(2), phase: Some(Span::from_millis(700)) };
    let mut wrong_opinions = 0;
    let rate = |text: &str| text.parse().expect("a rate");
    let steady_rate = Some(VerdictRate { rate: rate("10/m"), burst: 2 });
    let alarm = Some(MassFailureAlarm { share: 0.6, min_count: 2, rate: rate("3/m") });
    let limited = |steady_rate, alarm| VerdictPolicy {
        limit: Some(VerdictLimit { steady_rate, alarm }),
        ..verdict
    };
    let confirm = |seconds| VerdictPolicy { confirm_after: s(seconds), ..verdict };
    let stopping_alarm = alarm.map(|alarm| MassFailureAlarm { rate: rate("0/s"), ..alarm });
    let fixed = || policy_with(VariableTimeout { can_shorten: false });
    let variable = || policy_with(VariableTimeout { can_shorten: true });

    for policy in [
        fixed(),
        variable(),
        MonitoringPolicy { at_deadline: AtDeadline::Late, ..fixed() },
        MonitoringPolicy { check: scan, at_deadline: AtDeadline::Late, ..variable() },
        MonitoringPolicy { check: scan, ..fixed() },
        MonitoringPolicy { check: CheckSchedule::Bucket(s(3)), ..variable() },
        MonitoringPolicy { verdict: confirm(2), ..variable() },
        MonitoringPolicy { verdict: VerdictPolicy { successes: 2, ..verdict }, ..fixed() },
        MonitoringPolicy { verdict: VerdictPolicy { probation: s(12), ..verdict }, ..fixed() },
        MonitoringPolicy { check: scan, verdict: confirm(3), ..fixed() },
        MonitoringPolicy { verdict: limited(steady_rate, None), ..fixed() },
        MonitoringPolicy {
            verdict: VerdictPolicy { successes: 2, ..limited(steady_rate, alarm) },
            ..variable()
        },
        MonitoringPolicy { verdict: limited(None, stopping_alarm), ..variable() },
        MonitoringPolicy {
            check: scan,
            verdict: VerdictPolicy { probation: s(4), ..confirm(1) },
            ..variable()
        },
    ] {
        for seed in 0..30 {
            let [table, pairwise] = run_both(&policy, seed);
            assert_eq!(table.wrong_opinions, pairwise.wrong_opinions, "{policy:?} seed {seed}");
            assert_eq!(
                (table.flaps, table.wrong_opinion_nanos),
                (pairwise.flaps, pairwise.wrong_opinion_nanos)
            );
            wrong_opinions += table.wrong_opinions.len();
        }
    }
    assert!(
        wrong_opinions > 1_000,
        "only {wrong_opinions} wrong opinions: the test proves nothing"
    );
}
