//! Partitions: which messages they block, which wrong opinions they cause, and how long both sides
//! act against each other.

use hbsim_base::units::{Span, Time};
use hbsim_engine::metrics::RunRecord;

use super::answer_table::AnswerTable;
use super::experiment::Distribution::Constant;
use super::experiment::{Experiment, runs, s, timeout_detector};

/// A detector acts one nanosecond after a deadline.
const NANOSECOND: f64 = 1e-9;

/// A full mesh, in which all nodes observe each other. A partition divides it into groups.
#[derive(Clone, Copy, Debug)]
struct Mesh {
    groups: &'static [u32],
    interval: f64,
    timeout: f64,
    latency: f64,
}

impl Mesh {
    /// Runs with more keys in `[topology]` and a partition that starts at `at` and lasts `length`
    /// seconds.
    fn run(
        self,
        seed: u64,
        topology: &str,
        lines: &str,
        (at, length): (f64, f64),
    ) -> Vec<RunRecord> {
        let topology = format!("kind = 'peers', observers = 'all'{topology}");
        let detector = timeout_detector(self.timeout);
        let latency = Constant(self.latency);
        let experiment =
            Experiment { seed, interval: self.interval, topology, detector, latency, loss: 0.0 };
        let mut end = 0;
        let range = |size: &u32| {
            end += size;
            format!("'n{}..n{}'", end - size, end - 1)
        };
        let groups = self.groups.iter().map(range).collect::<Vec<_>>().join(", ");
        let partition = format!(
            "[[faults]]\nkind = 'partition'\ngroups = [{groups}]\nat = {}\nfor = {}",
            s(at),
            s(length)
        );
        experiment.run(self.nodes(), &format!("{lines}{partition}"))
    }

    fn nodes(self) -> u32 {
        self.groups.iter().sum()
    }

    /// Ordered pairs of nodes in different groups.
    fn separated_pairs(self) -> f64 {
        let pairs: u32 = self.groups.iter().map(|size| size * (self.nodes() - size)).sum();
        f64::from(pairs)
    }
}

fn count(run: &RunRecord) -> f64 {
    run.outcome.wrong_opinions_total() as f64
}

const GROUPS: [&[u32]; 6] = [&[3, 2], &[250, 250], &[300, 200], &[1, 9], &[4, 3, 3], &[64, 64]];

/// A partition of N nodes into groups of gᵢ separates N² − Σ gᵢ² ordered pairs, each of which sends
/// one heartbeat per interval. With a majority as quorum, only a group of more than half of all
/// nodes declares others dead.
#[test]
fn pairs_that_a_partition_separates() {
    let mut answers = AnswerTable::new("partitions");
    for (seed, groups) in (5401..).zip(GROUPS) {
        let mesh = Mesh { groups, interval: 1.0, timeout: 3.0, latency: 0.0 };
        answers.case(parameters!(groups));
        let run = &mesh.run(seed, "", &runs(1, 0.0, 3.0), (1.3, 1.0))[0];
        let blocked = run.traffic.blocked[0] as f64;
        answers.exact("messages blocked in an interval", mesh.separated_pairs(), blocked);
        if mesh.nodes() <= 128 {
            let run = &mesh.run(seed, "", &runs(1, 0.0, 6.0), (1.3, 10.0))[0];
            answers.exact(
                "wrong opinions during a long partition",
                mesh.separated_pairs(),
                count(run),
            );
        }
        if mesh.nodes() <= 10 {
            let majority = mesh.nodes() / 2 + 1;
            let quorum = format!(", quorum = {majority}");
            let run = &mesh.run(seed, &quorum, &runs(1, 0.0, 20.0), (1.3, 30.0))[0];
            let has_majority = groups.iter().any(|size| *size >= majority);
            assert_eq!(run.outcome.false_downtime_nanos > 0, has_majority, "{groups:?}");
        }
    }
    answers.close();
}

#[derive(Clone, Copy)]
struct Case {
    groups: &'static [u32],
    interval: f64,
    timeout: f64,
    /// How long the partition lasts.
    length: f64,
    wrong_opinions: f64,
    /// The mean duration of a wrong opinion.
    duration: f64,
    replications: u32,
}

#[rustfmt::skip]
const SHORT_PARTITIONS: [Case; 5] = [
    Case {
        groups: &[3, 2], interval: 1.0, timeout: 3.0, length: 2.4,
        wrong_opinions: 4.8, duration: 1.0, replications: 2000,
    },
    Case {
        groups: &[3, 2], interval: 1.0, timeout: 3.0, length: 10.0,
        wrong_opinions: 12.0, duration: 8.0, replications: 200,
    },
    Case {
        groups: &[3, 2], interval: 1.0, timeout: 2.5, length: 2.2,
        wrong_opinions: 12.0, duration: 0.7, replications: 2000,
    },
    Case {
        groups: &[10, 10], interval: 2.0, timeout: 6.0, length: 5.0,
        wrong_opinions: 100.0, duration: 2.0, replications: 200,
    },
    Case {
        groups: &[250, 250], interval: 1.0, timeout: 3.0, length: 2.5,
        wrong_opinions: 62_500.0, duration: 1.0, replications: 3,
    },
];

/// A partition of P seconds causes a wrong opinion of a separated pair with probability (P + η −
/// ⌊T/η⌋ η) / η, at least 0 and at most 1. It lasts η ⌈(U + P)/η⌉ − T. Messages on their way are
/// blocked, too, so a latency L has the same effect as a partition that is longer by L.
#[test]
#[ignore = "long: run by .ci/all"]
fn wrong_opinions_during_a_partition() {
    let mut answers = AnswerTable::new("partitions-wrong-opinions");
    for (seed, row) in (5501..).zip(SHORT_PARTITIONS) {
        let Case {
            groups,
            interval,
            timeout,
            length,
            wrong_opinions: number,
            duration,
            replications,
        } = row;
        for latency in [0.0, 0.2] {
            let mesh = Mesh { groups, interval, timeout, latency };
            if latency > 0.0 && mesh.nodes() > 20 {
                continue;
            }
            let from = 3.0 * interval + latency;
            let partition = length - latency;
            let lines = runs(replications, 0.0, from + length + timeout + 2.0 * interval);
            let records = mesh.run(seed, "", &lines, (from, partition));
            answers.case(parameters!(groups, interval, timeout, partition, latency));
            // All pairs with the same sender are wrong together.
            let chance = number / mesh.separated_pairs();
            let squares =
                groups.iter().map(|size| size * (mesh.nodes() - size) * (mesh.nodes() - size));
            let variance = f64::from(squares.sum::<u32>()) * chance * (1.0 - chance);
            let counts: Vec<f64> = records.iter().map(count).collect();
            answers.mean("wrong opinions", number, variance.sqrt(), &counts);
            let sums = |run: &RunRecord| {
                assert_eq!(run.outcome.wrong_opinions_ended, run.outcome.wrong_opinions_total());
                (run.wrong_s(), run.outcome.wrong_opinions_ended as f64)
            };
            answers.ratio("duration (s)", duration, &records, sums);
        }
    }
    answers.close();
}

/// Five nodes, separated into three and two from 10.5 to 30.5 s.
const FIVE: Mesh = Mesh { groups: &[3, 2], interval: 1.0, timeout: 3.0, latency: 0.1 };
const PARTITION: (f64, f64) = (10.5, 20.0);

/// All nodes send at whole seconds. The last heartbeats before the partition were sent at 10 s, the
/// first after it at 31 s.
#[test]
fn both_sides_act_without_quorum_and_only_the_majority_with_it() {
    let mut answers = AnswerTable::new("split-brain");
    let declared = 10.0 + FIVE.latency + FIVE.timeout + NANOSECOND;
    let trusted_again = 31.0 + FIVE.latency;
    // With a quorum, the nodes of a side first exchange their votes.
    let alone = trusted_again - declared;
    let with_quorum = trusted_again - declared - FIVE.latency;
    for (quorum, false_downtime, split_brain) in
        [("", 5.0 * alone, alone), (", quorum = 3", 2.0 * with_quorum, 0.0)]
    {
        let topology = format!(", phase = 'aligned'{quorum}");
        let run = &FIVE.run(1, &topology, &runs(1, 0.0, 40.0), PARTITION)[0];
        answers.case(format!("groups=[3, 2]{quorum}"));
        answers.exact("wrong opinions", 12.0, count(run));
        answers.exact("split brain (s)", split_brain, run.split_brain_s());
        answers.exact(
            "false downtime (s)",
            false_downtime,
            run.outcome.false_downtime_nanos as f64 / 1e9,
        );
    }
    answers.close();
}

/// Each node has its own phase. Split brain lasts from when both sides have declared a node of the
/// other side dead until one side trusts all nodes of the other again. The known answer follows
/// from the last heartbeat of each pair.
#[test]
fn split_brain_lasts_while_both_sides_have_declared_a_node_of_the_other_dead() {
    let span = |seconds: f64| Span::from_nanos((seconds * 1e9).round() as u64);
    for run in FIVE.run(2, "", &runs(20, 0.0, 40.0), PARTITION) {
        let mut sides = [(Time::AFTER_ANY_RUN, Time::ZERO); 2];
        for wrong in &run.outcome.wrong_opinions {
            let sent = wrong.last_heartbeat.expect("there was a heartbeat before");
            let declared = sent + span(FIVE.latency + FIVE.timeout + NANOSECOND);
            let mut next = sent;
            while next < Time::ZERO + span(PARTITION.0 + PARTITION.1) {
                next += span(FIVE.interval);
            }
            let side = &mut sides[usize::from(wrong.pair.subject.0 >= FIVE.groups[0])];
            *side = (side.0.min(declared), side.1.max(next + span(FIVE.latency)));
        }
        let [(since, until), (since_other, until_other)] = sides;
        let known = until.min(until_other) - since.max(since_other);
        assert_eq!(
            run.outcome.split_brain_nanos,
            Some(u128::from(known.nanos())),
            "run {}",
            run.number
        );
    }
}
