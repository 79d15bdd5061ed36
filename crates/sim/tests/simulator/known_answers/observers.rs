//! Members that observe one another: crashed members that nobody is left to observe.

use hbsim_sim::results::{CrashOutcome, RunRecord};

use super::answer_table::AnswerTable;
use super::experiment::Distribution::Constant;
use super::experiment::{Experiment, crash, runs, s, timeout_detector};

#[derive(Clone, Copy)]
struct Case {
    nodes: u32,
    /// How many observers each node has.
    observers: u32,
    /// How many nodes crash at the same time.
    crashes: u32,
    replications: u32,
}

const CRASHES: [Case; 5] = [
    Case { nodes: 20, observers: 1, crashes: 4, replications: 1_000 },
    Case { nodes: 100, observers: 2, crashes: 10, replications: 2_000 },
    Case { nodes: 100, observers: 2, crashes: 5, replications: 8_000 },
    Case { nodes: 100, observers: 3, crashes: 10, replications: 8_000 },
    Case { nodes: 500, observers: 2, crashes: 50, replications: 400 },
];

/// With c of N members crashed and r observers of each: c C(c − 1, r) / C(N − 1, r) crashed members
/// have no live observer and are never declared dead.
#[test]
#[ignore = "long: run by .ci/all"]
fn crashed_members_without_a_live_observer() {
    let mut answers = AnswerTable::new("observers");
    for (seed, row) in (2301..).zip(CRASHES) {
        let Case { nodes, observers, crashes, replications } = row;
        for observer_choice in ["ring", "random"] {
            let topology = format!(
                "kind = 'peers', observers = {observers}, observer_choice = '{observer_choice}'"
            );
            let detector = timeout_detector(3.5);
            let latency = Constant(0.001);
            let experiment =
                Experiment { seed, interval: 1.0, topology, detector, latency, loss: 0.0 };
            let lines =
                runs(replications, 0.0, 10.0) + &crash(&format!("random:{crashes}"), &s(5.0));
            let unobserved: Vec<f64> =
                experiment.run(nodes, &lines).iter().map(unobserved_crashes).collect();

            // The probability that an observer has crashed, too, if all before it have.
            let crashed =
                |observer: u32| f64::from(crashes - 1 - observer) / f64::from(nodes - 1 - observer);
            let known = f64::from(crashes) * (0..observers).map(crashed).product::<f64>();
            answers.case(parameters!(nodes, observers, crashes, observer_choice));
            answers.sample_mean("crashed members without a live observer", known, &unobserved);
        }
    }
    answers.close();
}

fn unobserved_crashes(run: &RunRecord) -> f64 {
    let crashes = run.outcome.crashes.iter();
    crashes.filter(|crash| run.outcome_of(crash) == CrashOutcome::Unobserved).count() as f64
}
