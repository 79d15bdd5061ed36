//! Compares a table with a detector that stores each pair separately. Both must find the same.

use super::*;
use crate::monitoring::verdict_policy::{MassFailureAlarm, VerdictLimit, VerdictRate};
use crate::monitoring::{
    AtDeadline, CheckSchedule, HeartbeatTimestamp, MonitoringPolicy, Notification, VerdictPolicy,
};
use crate::node_order::NodeOrder;
use crate::outcome::Scorer;
use crate::outcome::run_outcome::Outcome;
use crate::protocol::properties::Heartbeats;
use crate::protocol::{Cluster, Properties, Random, RandomPurpose, RandomStreams, Watches};
use crate::run_facts::RunFacts;

/// A timeout of ten seconds. If `can_shorten`, the send time of a heartbeat shortens it, so that
/// deadlines can move earlier.
#[derive(Clone)]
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
        let scorer = Scorer::new(CLUSTER, &properties, Default::default(), Time::ZERO);
        let random_streams = RandomStreams::new(1, 0);
        let detector = FailureDetector::new(
            policy,
            RunFacts::new(NodeOrder::new(CLUSTER, |_| 0)),
            &properties,
            (1, 1),
            random_streams,
            scorer,
        );
        TableTest { detector, checks: Vec::new(), table_checks: Vec::new(), verdicts: Vec::new() }
    }

    /// Runs all events that are due until `now`.
    fn run_until(&mut self, now: Time) {
        loop {
            self.verdicts.extend(self.detector.observers.notifications.drain(..).filter_map(
                |notification| match notification {
                    Notification::DeclareDeaths { observer, time, .. } => Some((time, observer)),
                    Notification::OpinionChanged(..) => None,
                },
            ));
            let check = (0..self.checks.len()).min_by_key(|i| self.checks[*i].0);
            let table_check = (0..self.table_checks.len()).min_by_key(|i| self.table_checks[*i].0);
            let check_at = check.map_or(Time::NEVER, |i| self.checks[i].0);
            let table_check_at = table_check.map_or(Time::NEVER, |i| self.table_checks[i].0);
            let verdict = (0..self.verdicts.len()).min_by_key(|i| self.verdicts[*i].0);
            let verdict_at = verdict.map_or(Time::NEVER, |i| self.verdicts[i].0);
            if check_at.min(table_check_at).min(verdict_at) > now {
                return;
            }
            if let Some(slot) = verdict.filter(|_| verdict_at < check_at.min(table_check_at)) {
                let (due, node_index) = self.verdicts.remove(slot);
                self.detector.declare_deaths(node_index, due);
            } else if let Some(slot) = check.filter(|_| check_at <= table_check_at) {
                let (due, pair) = self.checks.swap_remove(slot);
                let again = self.detector.check_deadline(pair, due);
                self.checks.extend(again.map(|time| (time, pair)));
            } else if let Some(slot) = table_check {
                let (due, node_index) = self.table_checks.swap_remove(slot);
                let again =
                    self.detector.tables.check(&mut self.detector.observers, node_index, due);
                self.table_checks.extend(again.map(|time| (time, node_index)));
            }
        }
    }

    fn finish(mut self, end: Time) -> Outcome {
        self.run_until(end);
        let mut outcome = self.detector.observers.scorer.finish(end, &[]);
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
            (sent, now),
        );
        table_checks.extend(again.map(|time| (time, observer)));
        pairwise.run_until(now);
        for subject in subjects.iter().map(|entry| NodeIndex(entry as u32)) {
            let pair = IndexPair { observer, subject };
            let check = pairwise.detector.heartbeat_received(pair, 0, (sent, sent), now);
            pairwise.checks.extend(check.map(|time| (time, pair)));
        }
    }
    let end = now + Span::SECOND;
    [table.finish(end), pairwise.finish(end)]
}

#[test]
fn a_table_finds_the_same_as_watching_each_pair() {
    let (s, verdict) = (Span::from_secs, VerdictPolicy::IMMEDIATE);
    let scan = CheckSchedule::Scan { interval: s(2), phase: Some(Span::from_millis(700)) };
    let mut wrong_opinions = 0;
    let rate = |text: &str| text.parse().expect("a rate");
    let steady_rate = Some(VerdictRate { rate: rate("10/m"), burst: 2 });
    let alarm = Some(MassFailureAlarm { share: 0.6, min_count: 2, rate: rate("3/m") });
    let limited = |steady_rate, alarm| VerdictPolicy {
        limit: Some(VerdictLimit { steady_rate, alarm }),
        ..verdict
    };
    for (can_shorten, check, at_deadline, verdict) in [
        (false, CheckSchedule::Timer, AtDeadline::Late, verdict),
        (true, scan, AtDeadline::Late, verdict),
    ]
    .into_iter()
    .chain(
        [
            (false, CheckSchedule::Timer, verdict),
            (true, CheckSchedule::Timer, verdict),
            (false, scan, verdict),
            (true, CheckSchedule::Grid(s(3)), verdict),
            (true, CheckSchedule::Timer, VerdictPolicy { confirm_after: s(2), ..verdict }),
            (false, CheckSchedule::Timer, VerdictPolicy { successes: 2, ..verdict }),
            (false, CheckSchedule::Timer, VerdictPolicy { probation: s(12), ..verdict }),
            (false, scan, VerdictPolicy { confirm_after: s(3), ..verdict }),
            (false, CheckSchedule::Timer, limited(steady_rate, None)),
            (
                true,
                CheckSchedule::Timer,
                VerdictPolicy { successes: 2, ..limited(steady_rate, alarm) },
            ),
            (
                true,
                CheckSchedule::Timer,
                limited(None, alarm.map(|alarm| MassFailureAlarm { rate: rate("0/s"), ..alarm })),
            ),
            (true, scan, VerdictPolicy { probation: s(4), confirm_after: s(1), ..verdict }),
        ]
        .map(|(can_shorten, check, verdict)| (can_shorten, check, AtDeadline::InTime, verdict)),
    ) {
        let detector = VariableTimeout { can_shorten };
        let policy = MonitoringPolicy {
            detector,
            check,
            at_deadline,
            timestamp: HeartbeatTimestamp::Arrival,
            max_latency: Span::LONGEST,
            verdict,
        };
        for seed in 0..30 {
            let [table, pairwise] = run_both(&policy, seed);
            assert_eq!(
                table.wrong_opinions, pairwise.wrong_opinions,
                "{can_shorten} {check:?} {at_deadline:?} {verdict:?} seed {seed}"
            );
            assert_eq!(table.false_suspicions_total(), pairwise.false_suspicions_total());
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
