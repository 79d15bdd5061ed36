//! Leader election: when the first follower detects a crashed leader, and when an isolated leader
//! steps down.
//!
//! In the formulas, η is the interval, T the shortest election timeout, L the latency, and U the
//! time from the last heartbeat to the crash.

use hbsim_engine::metrics::RunRecord;
use hbsim_engine::outcome::Leadership;

use super::answer_table::AnswerTable;
use super::experiment::Distribution::{Constant, Uniform};
use super::experiment::{Experiment, between, crash, runs, s, timeout_detector};

/// A leader, with election timeouts between these two. The detector is used for wrong opinions
/// only.
fn experiment(
    seed: u64,
    interval: f64,
    (min, max): (f64, f64),
    latency: f64,
    more: &str,
) -> Experiment {
    let topology = format!("kind = 'leader', election_timeout = [{}, {}]{more}", s(min), s(max));
    let detector = timeout_detector(100.0 * min);
    let latency = Constant(latency);
    Experiment { seed, interval, topology, detector, latency, loss: 0.0 }
}

/// The times until the first follower detected the crash of its leader.
fn first_detections(records: &[RunRecord]) -> Vec<f64> {
    let crashes = records.iter().flat_map(|record| &record.outcome.crashes);
    crashes.filter_map(|crash| Some(crash.detection(crash.first_detected)?.seconds())).collect()
}

#[derive(Clone, Copy)]
struct CrashCase {
    interval: f64,
    /// The shortest election timeout. The longest is twice as long.
    timeout: f64,
    followers: u32,
    latency: f64,
}

const FIRST_FOLLOWER: [CrashCase; 5] = [
    CrashCase { interval: 0.05, timeout: 0.15, followers: 4, latency: 0.01 },
    CrashCase { interval: 0.1, timeout: 1.0, followers: 2, latency: 0.02 },
    CrashCase { interval: 0.1, timeout: 1.0, followers: 4, latency: 0.02 },
    CrashCase { interval: 0.05, timeout: 0.15, followers: 2, latency: 0.001 },
    CrashCase { interval: 0.5, timeout: 2.0, followers: 9, latency: 0.05 },
];

/// The n followers draw their timeouts uniformly from T to 2T. Time to the first detection = L −
/// U + T (1 + min of n uniform numbers): mean L − η/2 + T (1 + 1/(n + 1)), variance η²/12 + T² n /
/// ((n + 1)² (n + 2)).
#[test]
#[ignore = "long: run by .ci/all"]
fn the_first_of_several_followers_detects_the_crash() {
    const CRASHES: u32 = 100;
    const RUNS: u32 = 80;
    let mut answers = AnswerTable::new("leader-detection");
    for (seed, row) in (1301..).zip(FIRST_FOLLOWER) {
        let CrashCase { interval, timeout, followers, latency } = row;
        // Enough for an election, for the restart of the old leader, and for all to follow the new
        // one. Each crash affects another leader, whose heartbeats have another phase.
        let every = 14.0 * timeout;
        let crashes = format!(
            "{}every = {}\nfor = {}",
            crash("leader", &between(every, every + 4.0 * interval)),
            s(every),
            s(6.0 * timeout)
        );
        let experiment = experiment(seed, interval, (timeout, 2.0 * timeout), latency, "");
        let lines = runs(RUNS, 0.0, f64::from(CRASHES + 1) * every) + &crashes;
        let times = first_detections(&experiment.run(followers + 1, &lines));
        assert!(times.len() >= (RUNS * (CRASHES - 1)) as usize, "{} crashes", times.len());

        let n = f64::from(followers);
        let mean = latency - interval / 2.0 + timeout * (1.0 + 1.0 / (n + 1.0));
        let variance = interval * interval / 12.0
            + timeout * timeout * n / ((n + 1.0) * (n + 1.0) * (n + 2.0));

        answers.case(parameters!(interval, timeout, followers, latency));
        answers.mean("mean time to the first detection (s)", mean, variance.sqrt(), &times);
        let squares: Vec<f64> = times.iter().map(|time| (time - mean) * (time - mean)).collect();
        answers.sample_mean("variance (s²)", variance, &squares);
    }
    answers.close();
}

#[derive(Clone, Copy)]
struct IsolationCase {
    interval: f64,
    /// The shortest election timeout. The longest is twice as long.
    timeout: f64,
    latency: f64,
}

const CHECK_QUORUM: [IsolationCase; 3] = [
    IsolationCase { interval: 0.1, timeout: 1.0, latency: 0.02 },
    IsolationCase { interval: 1.0, timeout: 3.0, latency: 0.05 },
    IsolationCase { interval: 0.05, timeout: 0.15, latency: 0.001 },
];

/// All followers crash at once. The newest heartbeat that they acknowledged has the age L + U, so
/// the leader steps down T + L − U after the crash: T + L − η/2 on average, and always within an
/// interval.
#[test]
fn an_isolated_leader_steps_down_after_the_election_timeout() {
    let mut answers = AnswerTable::new("leader-check-quorum");
    for (seed, row) in (1351..).zip(CHECK_QUORUM) {
        let IsolationCase { interval, timeout, latency } = row;
        let experiment =
            experiment(seed, interval, (timeout, 2.0 * timeout), latency, ", check_quorum = true");
        let warmup = 20.0 * timeout;
        let horizon = 20.0 * timeout;

        let mut steps_down = Vec::new();
        // Any of the three nodes may lead.
        for others in ["'n1', 'n2'", "'n0', 'n2'", "'n0', 'n1'"] {
            let at = between(warmup, warmup + 4.0 * interval);
            let crash = format!("[[faults]]\nkind = 'crash'\nnodes = [{others}]\nat = {at}");
            let records = experiment.run(3, &(runs(1500, warmup, horizon) + &crash));
            steps_down.extend(records.iter().filter_map(|run| {
                let leaderless = run.leadership().leaderless_nanos as f64 / 1e9;
                let led = warmup + horizon - run.outcome.crashes[0].at.seconds() - leaderless;
                // If the leader crashed itself, there is no leader from then on.
                (led > 1e-6).then_some(led)
            }));
        }

        assert!(steps_down.len() > 1200, "one of three leads: {}", steps_down.len());
        answers.case(parameters!(interval, timeout, latency));
        let quantity = "time until the leader steps down (s)";
        let max = timeout + latency;
        answers.mean(
            &format!("mean {quantity}"),
            max - interval / 2.0,
            interval / 12f64.sqrt(),
            &steps_down,
        );
        answers.bounds(quantity, (max - interval, max), &steps_down);
    }
    answers.close();
}

#[test]
fn without_faults_there_is_one_election() {
    for pre_vote in [false, true] {
        let more = format!(", pre_vote = {pre_vote}, check_quorum = true");
        let experiment = Experiment {
            latency: Uniform(0.001, 0.02),
            ..experiment(1390, 0.05, (0.15, 0.3), 0.0, &more)
        };
        for run in experiment.run(5, &runs(20, 0.0, 600.0)) {
            let leadership = run.leadership();
            // Votes may be split, which takes another election.
            assert!((1..=6).contains(&leadership.elections), "{leadership:?}");
            assert!(leadership.leaderless_nanos < 2_000_000_000, "{leadership:?}");
            assert_eq!(run.outcome.wrong_opinions_total(), 0);
        }
        for run in experiment.run(5, &runs(20, 3.0, 597.0)) {
            assert_eq!(run.leadership(), Leadership::default());
        }
    }
}

/// All nodes send heartbeats to all others. A follower waits for its election timeout since the
/// leader's last reply. The mean of the first detection follows by integration.
#[test]
fn followers_count_only_replies_of_the_leader() {
    const INTERVAL: f64 = 2.0;
    const TIMEOUT: (f64, f64) = (10.0, 11.5);
    const STEPS: u32 = 150;
    /// The mean of a function over an interval.
    fn mean(from: f64, to: f64, f: impl Fn(f64) -> f64) -> f64 {
        let at = |step| from + (to - from) * (f64::from(step) + 0.5) / f64::from(STEPS);
        (0..STEPS).map(|step| f(at(step))).sum::<f64>() / f64::from(STEPS)
    }

    let (min, max) = TIMEOUT;
    // The probability that one follower still waits at this time after the crash.
    let waits = |time: f64| {
        mean(0.0, INTERVAL, |reply_age| ((max - time - reply_age) / (max - min)).clamp(0.0, 1.0))
    };

    let mut answers = AnswerTable::new("leader-heartbeats-of-all");
    for (seed, nodes) in [(4901, 3), (4902, 7)] {
        let all_wait = |time: f64| libm::pow(waits(time), f64::from(nodes - 1));
        let first = min - INTERVAL;
        let known = first + (max - first) * mean(first, max, all_wait);
        let more = ", heartbeats = 'all', pre_vote = true, check_quorum = true";
        let experiment = experiment(seed, INTERVAL, TIMEOUT, 0.0001, more);
        let lines = runs(2000, 0.0, 60.0) + &crash("leader", &between(40.0, 42.0));
        let times = first_detections(&experiment.run(nodes, &lines));
        answers.case(parameters!(nodes));
        answers.sample_mean("mean time to the first detection (s)", known, &times);
    }
    answers.close();
}
