//! The times of crashes and pauses depend on the faults, the seed and the node only, not on
//! topology and detector.

use hbsim_base::units::Time;
use hbsim_engine::metrics::RunRecord;
use hbsim_engine::protocol::NodeId;
use hbsim_test_support::runs::{all_runs, read};

use super::experiment::{crash, s};

/// The topologies except `lease`, each with a detector that it supports.
const DESIGNS: [(&str, &str); 12] = [
    ("kind = 'centralized'", TIMEOUT),
    ("kind = 'centralized', monitors = 3, quorum = 2, phase = 'aligned'", TICKS),
    ("kind = 'centralized', monitors = 2, redundancy = 'standby'", MISSES),
    ("kind = 'pull'", MISSES),
    ("kind = 'peers'", TIMEOUT),
    ("kind = 'peers', direction = 'pull', quorum = 2", MISSES),
    ("kind = 'pairs'", TIMEOUT),
    ("kind = 'gossip'", TIMEOUT),
    ("kind = 'swim'", ""),
    ("kind = 'swim', lifeguard = false, suspicion_mult = 0", ""),
    ("kind = 'hierarchical', coordinators = 2, globals = 2", TIMEOUT),
    ("kind = 'leader', election_timeout = ['3s', '6s']", TIMEOUT),
];
const TIMEOUT: &str = "detector = { kind = 'timeout', timeout = '2.5s' }";
const MISSES: &str = "detector = { kind = 'misses', misses = 3 }";
const TICKS: &str = "detector = { kind = 'misses', misses = 2, count_by = 'ticks' }";

const CRASHES: &str = "
[[faults]]
kind = 'crash'
nodes = 'each'
mtbf = '2m'
for = { kind = 'log-normal', median = '8s', p99 = '60s' }
[[faults]]
kind = 'crash'
nodes = 'random:4'
at = { between = ['30s', '90s'] }
every = '2m'
for = '20s'
";

const PAUSES: &str = "
[[faults]]
kind = 'pause'
nodes = 'each'
mtbf = '30s'
for = { kind = 'exponential', mean = '3s' }
";

const OTHERS: &str = "
[[faults]]
kind = 'partition'
isolate = 'random:5'
mtbf = '60s'
for = '9s'
[[faults]]
kind = 'clock'
nodes = 'n3..n7'
at = '20s'
drift = -20000
";

fn run((topology, detector): (&str, &str), network: &str, faults: &str) -> Vec<RunRecord> {
    all_runs(&read(&format!(
        "seed = 6101\nduration = '10m'\nreplications = 3\ncluster.nodes = 24\n\
         topology = {{ interval = '1s', {topology} }}\n{detector}\nnetwork = {{ {network} }}\n\
         {faults}"
    )))
}

/// `[[faults]]`: these nodes are paused from 60 to 75 s.
fn pause(nodes: &str) -> String {
    format!("[[faults]]\nkind = 'pause'\nnodes = '{nodes}'\nat = '60s'\nfor = '15s'\n")
}

#[test]
fn crashes_do_not_depend_on_topology_and_detector() {
    let crashes = |design, network, faults: &str| -> Vec<Vec<(NodeId, Time, Option<Time>)>> {
        let of_run = |run: &RunRecord| {
            let crashes = run.outcome.crashes.iter();
            let mut crashes: Vec<_> =
                crashes.map(|crash| (crash.node, crash.at, crash.restarted)).collect();
            crashes.sort_unstable();
            crashes
        };
        run(design, network, faults).iter().map(of_run).collect()
    };
    let known = crashes(DESIGNS[0], "loss = 0.0", CRASHES);
    let faults = [CRASHES, PAUSES, OTHERS].concat();
    for design in DESIGNS {
        assert_eq!(crashes(design, "loss = 0.1", &faults), known, "{design:?}");
    }
}

/// A wrong opinion ends when the paused node resumes and sends a heartbeat. With a longer timeout
/// there are fewer wrong opinions.
#[test]
fn pauses_do_not_depend_on_the_topology() {
    let resumed = |topology, timeout: &str| -> Vec<Vec<Time>> {
        let of_run = |run: &RunRecord| {
            let wrong =
                run.outcome.wrong_opinions.iter().filter(|wrong| wrong.pair.subject == NodeId(0));
            let mut ends: Vec<Time> = wrong.map(|wrong| wrong.end).collect();
            ends.sort_unstable();
            ends
        };
        let detector = TIMEOUT.replace("2.5s", timeout);
        let faults = PAUSES.replace("each", "n0").replace("mean = '3s'", "mean = '4s'");
        run((topology, &detector), "", &faults).iter().map(of_run).collect()
    };
    let known = resumed("kind = 'centralized'", "3s");
    for topology in ["kind = 'centralized'", "kind = 'peers', observers = 1", "kind = 'pairs'"] {
        assert_eq!(resumed(topology, "3s"), known, "{topology}");
        for (known, found) in known.iter().zip(resumed(topology, "6s")) {
            assert!(
                found.iter().all(|end| known.contains(end)),
                "{topology}: {found:?}, not in {known:?}"
            );
        }
    }
}

#[test]
fn nodes_that_were_paused_detect_later_crashes() {
    for design in DESIGNS {
        let mut faults = pause("all") + &crash("n5", &s(300.0));
        if ["kind = 'centralized'", "kind = 'pull'"].iter().any(|kind| design.0.starts_with(kind)) {
            faults += &pause("monitors");
        }
        if design.0.contains("hierarchical") {
            faults += &(pause("coordinators") + &pause("globals"));
        }
        if design.0.contains("leader") {
            faults += &crash("leader", &s(240.0));
        }
        for run in run(design, "", &faults) {
            let crashes = run.outcome.crashes.len() as u64;
            assert!(
                crashes > 0 && run.detected() == crashes,
                "{design:?}: {:?}",
                run.outcome.crashes
            );
        }
    }
}

#[test]
fn a_leader_that_was_paused_steps_down_when_it_is_isolated_later() {
    let topology =
        "kind = 'leader', election_timeout = ['3s', '6s'], check_quorum = true, pre_vote = true";
    let partition = "[[faults]]\nkind = 'partition'\nisolate = 'leader'\nat = '3m'\nfor = '2m'\n";
    for run in run((topology, TIMEOUT), "", &(pause("all") + partition)) {
        let leadership = run.leadership();
        assert!(leadership.elections >= 2 && leadership.two_leaders_nanos == 0, "{leadership:?}");
    }
}
