//! How the last heartbeat of a crashed member spreads by gossip.
//!
//! An observer declares a member dead one timeout after it received its last heartbeat. So the time
//! of the verdict less the timeout shows when that heartbeat arrived: at half of the observers and
//! at all.

use hbsim_engine::metrics::RunRecord;
use hbsim_test_support::runs::{first_run, read};

use super::answer_table::AnswerTable;
use super::calculations::gossip_reference::Gossip;
use super::calculations::push_rounds::PushRounds;
use super::calculations::random::{SplitMix, mean_and_error};
use super::experiment::Distribution::Constant;
use super::experiment::{Experiment, between, crash, runs, s, timeout_detector};

/// Longer than any heartbeat takes to spread.
const TIMEOUT: f64 = 30.0;
/// The time of the last round before the crash, when the start no longer matters.
const LAST_ROUND: f64 = 20.0;
const LATENCY: f64 = 0.01;

fn experiment(seed: u64, topology: &str, latency: f64, loss: f64) -> Experiment {
    let topology = format!("kind = 'gossip', verdict_by = 'first', {topology}");
    let detector = timeout_detector(TIMEOUT);
    let latency = Constant(latency);
    Experiment { seed, interval: 1.0, topology, detector, latency, loss }
}

/// For each run in which a member crashes `at` this time: when half and when all of the others had
/// received its last heartbeat, in seconds after the crash.
fn received(experiment: &Experiment, members: usize, replications: u32, at: &str) -> Vec<[f64; 2]> {
    let lines = runs(replications, 0.0, LAST_ROUND + 2.0 * TIMEOUT + 1.0) + &crash("random:1", at);
    let times = |run: &RunRecord| {
        let crash = run.outcome.crashes[0];
        [crash.majority_detected, crash.all_detected]
            .map(|time| crash.detection(time).expect("the run is long enough").seconds() - TIMEOUT)
    };
    experiment.run(members as u32, &lines).iter().map(times).collect()
}

/// members, fanout, loss
const ALIGNED: [(usize, usize, f64); 9] = [
    (4, 1, 0.0),
    (16, 1, 0.0),
    (32, 3, 0.0),
    (64, 1, 0.0),
    (64, 4, 0.0),
    (100, 2, 0.0),
    (100, 3, 0.0),
    (100, 3, 0.1),
    (128, 1, 0.0),
];

/// All nodes gossip at whole seconds, and the member crashes half a second after its last round.
/// The number of nodes that have received its last heartbeat is a Markov chain, see [`PushRounds`].
#[test]
#[ignore = "long: run by .ci/all"]
fn gossip_with_aligned_rounds() {
    let mut answers = AnswerTable::new("gossip");
    for (seed, &(members, fanout, loss)) in (2101..).zip(&ALIGNED) {
        let topology = format!("fanout = {fanout}, phase = 'aligned'");
        let experiment = experiment(seed, &topology, LATENCY, loss);
        let times = received(&experiment, members, 600, &s(LAST_ROUND + 0.5));
        // An update of round k arrives k − 1 seconds and a latency after the last round.
        let rounds = |time: f64| (time + 0.5 - LATENCY + 1.0).round();
        let chain = PushRounds { members, fanout, loss };
        let others = members - 1;
        let last_round = chain.informed_by_one(others);
        answers.case(parameters!(members, fanout, loss));
        for (which, enough) in [(0, others / 2 + 1), (1, others)] {
            let (mean, sd) = chain.rounds_until(&last_round, enough);
            let found: Vec<f64> = times.iter().map(|times| rounds(times[which])).collect();
            answers.mean(
                &format!("mean rounds until {enough} have received it"),
                mean + 1.0,
                sd,
                &found,
            );
        }
    }
    answers.close();
}

#[derive(Clone, Copy)]
struct Case {
    members: usize,
    exchange: &'static str,
    fanout: usize,
    latency: f64,
}

const RANDOM_PHASES: [Case; 5] = [
    Case { members: 10, exchange: "push", fanout: 1, latency: 0.02 },
    Case { members: 32, exchange: "push", fanout: 1, latency: 0.005 },
    Case { members: 32, exchange: "push-pull", fanout: 1, latency: 0.02 },
    Case { members: 64, exchange: "push", fanout: 3, latency: 0.1 },
    Case { members: 100, exchange: "push", fanout: 1, latency: 0.02 },
];

/// No formula is known for random phases, so the times are compared with a reference simulation.
#[test]
#[ignore = "long: run by .ci/all"]
fn gossip_with_random_phases() {
    let mut answers = AnswerTable::new("gossip-random-phases");
    for (seed, row) in (2201..).zip(RANDOM_PHASES) {
        let Case { members, exchange, fanout, latency } = row;
        let topology = format!("exchange = '{exchange}', fanout = {fanout}");
        let experiment = experiment(seed, &topology, latency, 0.0);
        let times = received(&experiment, members, 1000, &between(LAST_ROUND, LAST_ROUND + 1.0));
        let found: Vec<f64> = times.iter().map(|[_, all]| *all).collect();
        let reference = Gossip { members, fanout, push_pull: exchange == "push-pull", latency };
        let mut random = SplitMix(seed);
        let known: Vec<f64> = (0..4000).map(|_| reference.time_until_all(&mut random)).collect();
        answers.case(parameters!(members, exchange, fanout, latency));
        answers.two_means(
            "mean time until all have received it (s)",
            mean_and_error(&known),
            &found,
        );
    }
    answers.close();
}

/// Tables store 16 bits of each counter and of each arrival's number. Both run out after 65,536
/// rounds.
#[test]
fn crashes_are_detected_as_fast_after_many_rounds() {
    for exchange in ["push", "digests"] {
        let text = format!(
            "duration = '70100s'\ncluster.nodes = 4\n\
             detector = {{ kind = 'timeout', timeout = '5s' }}\n\
             topology = {{ kind = 'gossip', verdict_by = 'first', exchange = '{exchange}' }}\n\
             faults = [{{ kind = 'crash', nodes = 'n0', at = '70000s', for = '10s' }}, {{ kind = \
             'crash', nodes = 'n1', at = '70020s' }}]"
        );
        let run = first_run(&read(&text));
        let times = super::experiment::detection_times(std::slice::from_ref(&run));
        assert!(
            times.len() == 2 && times.iter().all(|time| (4.0..5.1).contains(time)),
            "{exchange}: {times:?}"
        );
        assert_eq!(run.outcome.wrong_opinions_total(), 0, "{exchange}");
    }
}
