//! How updates spread in SWIM: in gossip messages, on probes and replies, and with the defaults of
//! memberlist.

use super::answer_table::AnswerTable;
use super::calculations::piggyback_reference::Piggyback;
use super::calculations::push_rounds::PushRounds;
use super::calculations::random::{SplitMix, binomial, mean_and_error};
use super::calculations::swim_probes::min_suspicion;
use super::experiment::Distribution::{Constant, Uniform};
use super::experiment::{Distribution, Experiment, crash, runs, s};

/// Without suspicion, Lifeguard, push-pull and indirect probes, which would also spread updates.
const BARE: &str = "order = 'random', phase = 'aligned', suspicion_mult = 0, lifeguard = false, \
    indirect_probes = 0, push_pull_interval = '0s'";

/// `kind = "swim"` with more keys.
fn experiment(seed: u64, interval: f64, topology: &str, latency: Distribution) -> Experiment {
    let topology = format!("kind = 'swim', verdict_by = 'first'{topology}");
    let detector = String::new();
    Experiment { seed, interval, topology, detector, latency, loss: 0.0 }
}

/// For each run: the seconds from a crash to the first verdict, and from there until half and until
/// all of the others have declared the member dead.
struct Verdicts {
    first: Vec<f64>,
    half: Vec<f64>,
    all: Vec<f64>,
}

impl Verdicts {
    /// Runs from the start until `end`, in which one member crashes `at` this time.
    fn of(
        experiment: &Experiment,
        members: usize,
        replications: u32,
        at: f64,
        end: f64,
    ) -> Verdicts {
        let lines = runs(replications, 0.0, end) + &crash("random:1", &s(at));
        let mut verdicts = Verdicts { first: Vec::new(), half: Vec::new(), all: Vec::new() };
        for run in experiment.run(members as u32, &lines) {
            let crash = run.outcome.crashes[0];
            let [first, half, all] =
                [crash.first_detected, crash.majority_detected, crash.all_detected]
                    .map(|time| crash.detection(time).expect("the run is long enough").seconds());
            verdicts.first.push(first);
            verdicts.half.push(half - first);
            verdicts.all.push(all - first);
        }
        verdicts
    }
}

/// members, fanout, runs
const GOSSIP: [(usize, usize, u32); 5] =
    [(8, 1, 1_500), (32, 1, 800), (32, 3, 1_200), (100, 3, 600), (128, 2, 400)];

/// The number of members that know an update is a Markov chain, see [`PushRounds`].
///
/// A probe lasts a thousand gossip rounds, and the next one begins that long after its end. So
/// members probe once more, shortly after the first verdict, and those that reach an informed
/// member learn the update. Then no probe follows until all know.
#[test]
#[ignore = "long: run by .ci/all"]
fn updates_in_gossip_messages() {
    const INTERVAL: f64 = 1000.0;
    let mut answers = AnswerTable::new("swim-gossip");
    for (seed, &(members, fanout, replications)) in (3601..).zip(&GOSSIP) {
        let topology = format!(
            ", probe_timeout = '500ms', schedule = 'fixed-delay', gossip_interval = '1s', \
             gossip_fanout = {fanout}, retransmit_mult = {}, {BARE}",
            25 * fanout
        );
        let experiment = experiment(seed, INTERVAL, &topology, Constant(0.001));
        let crash = INTERVAL / 2.0;
        let end = 16.0 * INTERVAL;
        let found = Verdicts::of(&experiment, members, replications, crash, end);
        let others = members - 1;
        let share = |count: usize| count as f64 / others as f64;
        // How many members probe the crashed one in the first round in which any does.
        let detect = binomial(others, share(1));
        let mut informed = vec![0.0; members];
        for (detected, probability) in detect.iter().enumerate().skip(1) {
            let probability = probability / (1.0 - detect[0]);
            for (more, chance) in
                binomial(others - detected, share(detected)).into_iter().enumerate()
            {
                informed[detected + more] += probability * chance;
            }
        }
        let rounds = PushRounds { members, fanout, loss: 0.0 };
        answers.case(parameters!(members, fanout));
        for (times, enough) in [(&found.half, others / 2 + 1), (&found.all, others)] {
            let (mean, sd) = rounds.rounds_until(&informed, enough);
            let found: Vec<f64> = times.iter().map(|time| time.round()).collect();
            answers.mean(&format!("mean rounds until {enough} have declared"), mean, sd, &found);
        }
    }
    answers.close();
}

/// No formula is known, so the rounds are compared with a reference simulation.
#[test]
#[ignore = "long: run by .ci/all"]
fn updates_on_probes_and_replies() {
    let mut answers = AnswerTable::new("swim-piggyback");
    for (seed, (members, replications)) in (3651..).zip([(8, 2_500), (32, 1_200), (100, 400)]) {
        let topology = format!(", gossip_interval = '0s', retransmit_mult = 250, {BARE}");
        let experiment = experiment(seed, 1.0, &topology, Uniform(0.1, 0.2));
        let found = Verdicts::of(&experiment, members, replications, 2.5, 28.5);
        let mut random = SplitMix(seed);
        let reference = Piggyback { members, latency: (0.1, 0.2) };
        let (half, all): (Vec<f64>, Vec<f64>) =
            (0..3000).map(|_| reference.rounds(&mut random).into()).unzip();
        answers.case(parameters!(members));
        for (who, known, times) in [("half", half, found.half), ("all", all, found.all)] {
            let found: Vec<f64> = times.iter().map(|time| time.ceil()).collect();
            answers.two_means(
                &format!("mean rounds until {who} have declared"),
                mean_and_error(&known),
                &found,
            );
        }
    }
    answers.close();
}

/// members; mean time to the first verdict in another simulation of memberlist; runs
const MEMBERLIST: [(usize, f64, u32); 3] = [(10, 5.9, 2_000), (100, 10.1, 500), (1000, 14.0, 200)];

/// The defaults of memberlist. The first verdict takes at least one interval and the minimum
/// suspicion. The mean of the other simulation is known to one decimal and without its number of
/// runs. So it may differ by half of the last digit and by four standard errors of two samples of
/// the size used here. There, all members know the update after another 0.3 to 0.7 s. Ten members
/// are faster, because their own suspicions began at nearly the same time.
#[test]
#[ignore = "long: run by .ci/all"]
fn memberlist_with_10_to_1000_members() {
    const ROUNDING: f64 = 0.05;
    const CRASH: f64 = 3.5;
    const LATENCY: f64 = 0.001;
    let mut answers = AnswerTable::new("memberlist");
    for (seed, &(members, mean, replications)) in (3701..).zip(&MEMBERLIST) {
        let experiment = experiment(seed, 1.0, "", Constant(LATENCY));
        let times = Verdicts::of(&experiment, members, replications, CRASH, CRASH + 3.0 * mean);
        answers.case(parameters!(members));
        // The ping that fails may have been on its way at the crash.
        let min = 1.0 - LATENCY + min_suspicion(members, 4, 1.0);
        answers.bounds("time to the first verdict (s)", (min, f64::INFINITY), &times.first);
        let (found, error) = mean_and_error(&times.first);
        let allowed = ROUNDING + 4.0 * error * f64::sqrt(2.0);
        let limits = (found - allowed, found + allowed);
        answers.within(
            "mean time to the first verdict (s)",
            mean,
            found,
            limits,
            times.first.len(),
        );
        let (until_all, _) = mean_and_error(&times.all);
        let min = if members < 100 { 0.0 } else { 0.3 - ROUNDING };
        assert!(
            (min..0.7 + ROUNDING).contains(&until_all),
            "{members} members: {until_all} s until all know"
        );
    }
    answers.close();
}
