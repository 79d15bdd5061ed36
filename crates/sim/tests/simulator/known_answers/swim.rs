//! SWIM: when a crashed member is first probed and declared dead, and false suspicions and messages
//! with packet loss.
//!
//! All tests use the protocol of the SWIM paper: without Lifeguard, gossip messages and push-pull.
//! A probe fails one interval after it began.

use hbsim_engine::metrics::RunRecord;
use hbsim_engine::outcome::Cause;

use super::answer_table::AnswerTable;
use super::calculations::swim_probes::Order::{Random, Shuffled};
use super::calculations::swim_probes::{
    FirstProbe, Order, false_suspicion, messages, min_suspicion,
};
use super::experiment::Distribution::Constant;
use super::experiment::{Experiment, crash, runs, s};

/// The time of crashes in intervals, when the start no longer matters.
const CRASH: f64 = 2.5;

#[derive(Clone, Copy, Debug)]
struct Group {
    seed: u64,
    members: usize,
    interval: f64,
    order: Order,
    aligned: bool,
    indirect_probes: u32,
    suspicion_mult: u32,
    loss: f64,
}

impl Default for Group {
    /// No packet loss, no suspicion period, random phases.
    fn default() -> Group {
        Group {
            seed: 1,
            members: 100,
            interval: 1.0,
            order: Random,
            aligned: false,
            indirect_probes: 3,
            suspicion_mult: 0,
            loss: 0.0,
        }
    }
}

impl Group {
    fn run(&self, lines: &str) -> Vec<RunRecord> {
        let Group { seed, interval, indirect_probes, suspicion_mult, loss, .. } = *self;
        let order = if self.order == Random { "random" } else { "shuffled" };
        let phase = if self.aligned { "aligned" } else { "random" };
        let topology = format!(
            "kind = 'swim', verdict_by = 'first', probe_timeout = {}, order = '{order}', phase = \
             '{phase}', indirect_probes = {indirect_probes}, suspicion_mult = {suspicion_mult}, \
             lifeguard = false, gossip_interval = '0s', push_pull_interval = '0s'",
            s(interval / 2.0)
        );
        let detector = String::new();
        let latency = Constant(0.0001);
        Experiment { seed, interval, topology, detector, latency, loss }
            .run(self.members as u32, lines)
    }

    /// The duration of a suspicion in seconds.
    fn suspicion(&self) -> f64 {
        min_suspicion(self.members, self.suspicion_mult, self.interval)
    }

    /// The first probe of one of `crashes` members that crash at the same time.
    fn first_probe(&self, crashes: usize) -> FirstProbe {
        FirstProbe { members: self.members, probers: self.members - crashes, order: self.order }
    }

    /// The times in seconds from the crash of `crashes` members `at` this time to the first verdict
    /// of each.
    fn first_verdicts(&self, replications: u32, crashes: usize, at: f64) -> Vec<f64> {
        // A crashed member is probed within 14 intervals, except in one case of a million, if all
        // others probe. With fewer probers it takes longer in proportion.
        let wait = 15.0 * self.members as f64 / (self.members - crashes) as f64 + 1.0;
        let duration = at + wait * self.interval + self.suspicion();
        let records = self.run(
            &(runs(replications, 0.0, duration) + &crash(&format!("random:{crashes}"), &s(at))),
        );
        let crashes = records.iter().flat_map(|run| &run.outcome.crashes);
        let first = crashes
            .map(|crash| crash.detection(crash.first_detected).expect("the run is long enough"));
        first.map(|time| time.seconds()).collect()
    }
}

/// members, order, runs
const ALIGNED: [(usize, Order, u32); 8] = [
    (4, Random, 3_000),
    (4, Shuffled, 3_000),
    (8, Random, 2_500),
    (8, Shuffled, 2_500),
    (32, Random, 1_500),
    (32, Shuffled, 1_500),
    (128, Random, 400),
    (128, Shuffled, 400),
];

/// All N members probe at the same time, each a random other one. Mean rounds until a crashed
/// member is probed = 1 / (1 − (1 − 1/(N − 1))^(N − 1)), which approaches 1.58. With shuffled lists
/// it is nearly the same.
#[test]
#[ignore = "long: run by .ci/all"]
fn first_probe_with_aligned_phases() {
    let mut answers = AnswerTable::new("swim-aligned");
    for (seed, (members, order, replications)) in (3101..).zip(ALIGNED) {
        let group = Group { seed, members, order, aligned: true, ..Group::default() };
        // The crash is just before all others probe.
        let times = group.first_verdicts(replications, 1, 2.0 - 1e-9);
        let rounds: Vec<f64> = times.iter().map(|time| (time - 1e-9).round()).collect();
        let (mean, sd, in_first) = group.first_probe(1).rounds();
        answers.case(parameters!(members, order));
        answers.mean("mean rounds until the first probe", mean, sd, &rounds);
        let hits = rounds.iter().filter(|rounds| **rounds < 1.5).count();
        answers.share("share probed in the first round", in_first, hits, rounds.len());
    }
    answers.close();
}

#[derive(Clone, Copy)]
struct Case {
    members: usize,
    /// How many members crash at the same time.
    crashes: usize,
    interval: f64,
    suspicion_mult: u32,
    order: Order,
    runs: u32,
}

/// Where several members crash, a long suspicion keeps all of them in the lists until they were
/// probed.
#[rustfmt::skip]
const RANDOM_PHASES: [Case; 20] = [
    Case {
        members: 4, crashes: 1, interval: 1.0, suspicion_mult: 0, order: Random, runs: 6_000,
    },
    Case {
        members: 4, crashes: 1, interval: 1.0, suspicion_mult: 0, order: Shuffled, runs: 6_000,
    },
    Case {
        members: 8, crashes: 1, interval: 1.0, suspicion_mult: 0, order: Random, runs: 5_000,
    },
    Case {
        members: 8, crashes: 1, interval: 1.0, suspicion_mult: 0, order: Shuffled, runs: 5_000,
    },
    Case {
        members: 5, crashes: 1, interval: 3.0, suspicion_mult: 3, order: Shuffled, runs: 2_000,
    },
    Case {
        members: 20, crashes: 7, interval: 0.5, suspicion_mult: 12, order: Random, runs: 300,
    },
    Case {
        members: 20, crashes: 7, interval: 0.5, suspicion_mult: 12, order: Shuffled, runs: 300,
    },
    Case {
        members: 32, crashes: 1, interval: 1.0, suspicion_mult: 0, order: Random, runs: 3_000,
    },
    Case {
        members: 32, crashes: 1, interval: 1.0, suspicion_mult: 0, order: Shuffled, runs: 2_500,
    },
    Case {
        members: 32, crashes: 1, interval: 2.0, suspicion_mult: 2, order: Shuffled, runs: 2_500,
    },
    Case {
        members: 10, crashes: 5, interval: 1.0, suspicion_mult: 26, order: Random, runs: 800,
    },
    Case {
        members: 50, crashes: 25, interval: 1.0, suspicion_mult: 10, order: Shuffled, runs: 60,
    },
    Case {
        members: 64, crashes: 1, interval: 1.0, suspicion_mult: 3, order: Random, runs: 1_500,
    },
    Case {
        members: 128, crashes: 1, interval: 1.0, suspicion_mult: 0, order: Random, runs: 600,
    },
    Case {
        members: 128, crashes: 1, interval: 1.0, suspicion_mult: 0, order: Shuffled, runs: 500,
    },
    Case {
        members: 128, crashes: 1, interval: 1.0, suspicion_mult: 5, order: Random, runs: 500,
    },
    Case {
        members: 128, crashes: 1, interval: 1.0, suspicion_mult: 5, order: Shuffled, runs: 500,
    },
    Case {
        members: 128, crashes: 4, interval: 1.0, suspicion_mult: 8, order: Random, runs: 300,
    },
    Case {
        members: 128, crashes: 32, interval: 1.0, suspicion_mult: 8, order: Random, runs: 80,
    },
    Case {
        members: 500, crashes: 1, interval: 1.0, suspicion_mult: 0, order: Random, runs: 150,
    },
];

/// First verdict = first probe + one interval + suspicion. P(no member has probed the crashed one
/// within j + x intervals) = ((1 − q)ʲ (1 − qx))ᴹ, with q = 1/(N − 1), M live members and 0 ≤ x
/// < 1. The mean is near 1 interval. For shuffled lists see [`FirstProbe`].
#[test]
#[ignore = "long: run by .ci/all"]
fn first_verdict_with_random_phases() {
    let mut answers = AnswerTable::new("swim");
    for (seed, row) in (3201..).zip(RANDOM_PHASES) {
        let Case { members, crashes, interval, suspicion_mult, order, runs: replications } = row;
        let group = Group { seed, members, interval, order, suspicion_mult, ..Group::default() };
        let mut times = group.first_verdicts(replications, crashes, CRASH * interval);
        times.sort_unstable_by(f64::total_cmp);
        let first = group.first_probe(crashes);
        let declared = |probed: f64| (probed + 1.0) * interval + group.suspicion();
        let (mean, sd) = first.wait();
        answers.case(parameters!(members, crashes, interval, suspicion_mult, order));
        answers.mean("mean detection time (s)", declared(mean), sd * interval, &times);
        for level in [0.5, 0.99] {
            answers.quantile(level, declared(first.quantile(level)), &times);
        }
    }
    answers.close();
}

/// loss, indirect probes
const PACKET_LOSS: [(f64, u32); 9] =
    [(0.01, 3), (0.05, 3), (0.1, 3), (0.2, 3), (0.05, 1), (0.05, 0), (0.3, 3), (0.1, 5), (0.0, 3)];

/// The formulas are those of [`false_suspicion`] and [`messages`]. A thousand members probe at the
/// same time, and the run ends with the results, so no suspicion comes from gossip.
#[test]
#[ignore = "long: run by .ci/all"]
fn false_suspicions_and_messages_of_one_round() {
    const MEMBERS: usize = 1000;
    const RUNS: u32 = 250;
    const PROBES: usize = MEMBERS * RUNS as usize;
    let mut answers = AnswerTable::new("swim-packet-loss");
    for (seed, (loss, indirect_probes)) in (3401..).zip(PACKET_LOSS) {
        let group = Group {
            seed,
            members: MEMBERS,
            loss,
            indirect_probes,
            aligned: true,
            ..Group::default()
        };
        // A run leaves out its last instant, so it must end just after the round.
        let records = group.run(&runs(RUNS, 0.0, 1.000_001));
        let sum = |of: fn(&RunRecord) -> u64| records.iter().map(of).sum::<u64>() as usize;
        let reported_by_others =
            sum(|run| run.outcome.wrong_opinions_by_cause[Cause::ReportedByOther as usize]);
        assert_eq!(reported_by_others, 0, "no suspicion has spread yet");
        answers.case(parameters!(loss, indirect_probes));
        let known = false_suspicion(loss, indirect_probes);
        let failed = sum(|run| run.outcome.wrong_opinions_total());
        answers.share("share of probes that fail", known, failed, PROBES);
        // Each of the others probes this member with probability 1 / others.
        let others = (MEMBERS - 1) as f64;
        let by_anyone = -libm::expm1(others * libm::log1p(-known / others));
        let suspected = sum(|run| run.outcome.false_positives);
        answers.share("share of members that are suspected", by_anyone, suspected, PROBES);
        // At the end of the run, the next round of pings has been sent.
        let (mean, sd) = messages(loss, indirect_probes);
        let found = (sum(RunRecord::sent) - PROBES) as f64 / PROBES as f64;
        answers.estimate("messages of a probe", mean, found, sd, PROBES);
    }
    answers.close();
}

/// The same number of messages per member and interval while updates spread, because these use the
/// same messages.
#[test]
#[ignore = "long: run by .ci/all"]
fn messages_while_updates_spread() {
    const MEMBERS: usize = 100;
    const INTERVALS: usize = 100;
    const RUNS: u32 = 4;
    const PROBES: usize = MEMBERS * INTERVALS * RUNS as usize;
    let mut answers = AnswerTable::new("swim-messages");
    for (seed, (loss, indirect_probes)) in (3501..).zip(PACKET_LOSS) {
        let order = Shuffled;
        let group =
            Group { seed, order, loss, indirect_probes, suspicion_mult: 4, ..Group::default() };
        let records = group.run(&runs(RUNS, 10.0, INTERVALS as f64));
        let sent: u64 = records.iter().map(RunRecord::sent).sum();
        let (mean, sd) = messages(loss, indirect_probes);
        answers.case(parameters!(loss, indirect_probes));
        let found = sent as f64 / PROBES as f64;
        answers.estimate("messages per member and interval", mean, found, sd, PROBES);
    }
    answers.close();
}

/// After a crash, one member probes the crashed one on average. That takes 1 + 2k messages with k
/// indirect probes.
#[test]
fn messages_after_a_crash() {
    const RUNS: u32 = 1000;
    let mut answers = AnswerTable::new("swim-messages-crash");
    for (seed, (members, indirect_probes)) in (3551..).zip([(8, 3), (20, 1), (20, 0), (20, 5)]) {
        let group = Group { seed, members, indirect_probes, aligned: true, ..Group::default() };
        let records = group.run(&(runs(RUNS, 0.95, 1.0) + &crash("random:1", &s(0.95))));
        let sent: Vec<f64> = records.iter().map(|run| run.sent() as f64).collect();
        let others = (members - 1) as f64;
        let failed_probe = f64::from(1 + 2 * indirect_probes);
        let sd = (failed_probe - 2.0).abs() * (1.0 - 1.0 / others).sqrt();
        answers.case(parameters!(members, indirect_probes));
        answers.mean(
            "messages of all in an interval",
            2.0 * (others - 1.0) + failed_probe,
            sd,
            &sent,
        );
    }
    answers.close();
}

#[derive(Clone, Copy)]
struct RestartCase {
    members: usize,
    /// How many members crash at the same time.
    crashes: usize,
    suspicion_mult: u32,
    downtime: f64,
    runs: u32,
}

const RESTARTS: [RestartCase; 7] = [
    RestartCase { members: 128, crashes: 1, suspicion_mult: 5, downtime: 8.192, runs: 100 },
    RestartCase { members: 128, crashes: 1, suspicion_mult: 5, downtime: 12.0, runs: 400 },
    RestartCase { members: 128, crashes: 1, suspicion_mult: 5, downtime: 13.0, runs: 400 },
    RestartCase { members: 128, crashes: 1, suspicion_mult: 5, downtime: 16.384, runs: 400 },
    RestartCase { members: 128, crashes: 32, suspicion_mult: 5, downtime: 13.0, runs: 40 },
    RestartCase { members: 128, crashes: 32, suspicion_mult: 5, downtime: 16.384, runs: 40 },
    RestartCase { members: 128, crashes: 16, suspicion_mult: 2, downtime: 8.192, runs: 80 },
];

/// A member that is down for a while is declared dead with probability 1 − S(downtime − interval −
/// suspicion), where S(t) is the probability that no member has probed it within t.
#[test]
#[ignore = "long: run by .ci/all"]
fn members_that_restart_before_they_are_declared_dead() {
    let mut answers = AnswerTable::new("swim-restarts");
    for (seed, row) in (3901..).zip(RESTARTS) {
        let RestartCase { members, crashes, suspicion_mult, downtime, runs: replications } = row;
        let group = Group { seed, members, suspicion_mult, ..Group::default() };
        let crash =
            crash(&format!("random:{crashes}"), &s(CRASH)) + &format!("for = {}", s(downtime));
        let records = group.run(&(runs(replications, 0.0, CRASH + downtime + 0.01) + &crash));
        let declared: u64 = records.iter().map(RunRecord::detected).sum();
        let known = 1.0 - group.first_probe(crashes).not_probed(downtime - 1.0 - group.suspicion());
        answers.case(parameters!(members, crashes, suspicion_mult, downtime));
        answers.share(
            "share declared dead",
            known,
            declared as usize,
            replications as usize * crashes,
        );
    }
    answers.close();
}
