//! The files in a folder of `--out` are enough to repeat its experiment elsewhere.

use std::fs;
use std::path::Path;

use hbsim_engine::protocol::mix;
use hbsim_test_support::generated::{Generated, MANY, for_each_scenario};
use hbsim_test_support::slice::{choose, slice};

use crate::helpers::program::{ProgramOutput, command, run, scratch};

/// The files that the options name.
const FILES: [(&str, &str); 2] = [
    ("lab/office.toml", "name = 'office'\nloss = 0.2\nlatency = '40ms'"),
    ("lab/ping.log", "64 bytes from a: seq=1 time=12 ms\n64 bytes from a: seq=2 time=9 ms"),
];

const OPTIONS: [&str; 12] = [
    "--nodes=9",
    "--seed=7",
    "--replications=2",
    "--in=office.toml",
    "--ping=ping.log",
    "--set=network.transport=tcp",
    "--set=loss=0.3",
    "--set=timeout=3*interval+100ms",
    "--set=topology=pull",
    "--set=detector=phi",
    "--set=cluster.regions={west=4,east=5}",
    "--set=latency={kind='empirical',values=['300ms','900ms']}",
];

/// Each command, and the one that repeats it in the folder of its results.
const COMMANDS: [(&str, &str); 9] = [
    ("run s.toml", "run scenario.toml"),
    ("compare s.toml s.toml", "compare scenarios"),
    ("sweep s.toml", "sweep scenario.toml"),
    ("sweep s.toml --sweep=nodes=8..10 --where=nodes!=9", "sweep scenario.toml"),
    ("sweep s.toml --sweep=interval=400ms,1s", "sweep scenario.toml"),
    ("sweep s.toml --sweep=topology=pull,gossip --set=fanout=2", "sweep scenario.toml"),
    ("sweep s.toml --sweep=detector=misses,phi --set=threshold=2", "sweep scenario.toml"),
    ("sweep s.toml --set=sweep.cases={b={warmup='5s'},a={}}", "sweep scenario.toml"),
    (
        "sweep s.toml --sweep=latency={kind='empirical'} \
         --sweep=latency.values=['1ms','2ms'],['5ms','700ms']",
        "sweep scenario.toml",
    ),
];

fn hbsim_in(folder: &Path, line: &str) -> ProgramOutput {
    let arguments = Vec::from_iter(line.split(' '));
    run(command(&arguments).current_dir(folder))
}

/// The answer of a command, and that of `again` in its moved results, with the originals deleted.
/// An empty `again` stands for the command in the first line of the stored scenario. The result is
/// `None` if the options do not fit the scenario.
fn answers(test: &str, scenario: &str, line: &str, again: &str) -> Option<[String; 2]> {
    let folder = scratch(&format!("stored-results/{test}"));
    let lab = folder.join("lab");
    fs::create_dir_all(&lab).expect("it can be created");
    for (name, text) in FILES.into_iter().chain([("lab/s.toml", scenario)]) {
        fs::write(folder.join(name), text).expect("it can be written");
    }
    let first = hbsim_in(&lab, &format!("{line} --out=out --all"));
    if first.code == Some(2) && first.stdout.is_empty() {
        return None;
    }

    let moved = folder.join("moved");
    fs::rename(lab.join("out"), &moved).unwrap_or_else(|_| panic!("{line}: {}", first.stderr));
    fs::remove_dir_all(lab).expect("it can be deleted");
    let stored = fs::read_to_string(moved.join("scenario.toml")).unwrap_or_default();
    let in_comment = stored.lines().next().unwrap_or_default().trim_start_matches("# hbsim ");
    let second = match again {
        "" => hbsim_in(&moved, &format!("{in_comment} --format=csv")),
        _ => hbsim_in(&moved, &format!("{again} --all")),
    };
    assert_eq!(second.code, first.code, "{line}: {}", second.stderr);
    Some([first.stdout, second.stdout])
}

fn digest(answer: &str) -> &str {
    answer.lines().find(|line| line.starts_with("digest ")).expect(answer)
}

fn check_generated(seeds: Vec<u64>) {
    let trials = for_each_scenario(seeds, Generated::new, |generated| {
        let seed = generated.seed();
        let (command, again) = COMMANDS[seed as usize % COMMANDS.len()];
        let parts = [vec![command], choose(seed, mix(seed) as usize % 4, OPTIONS)].concat();
        let line = parts.join(" ");
        let [first, second] = answers(&seed.to_string(), &generated.text(), &line, again)?;
        assert_eq!(digest(&first), digest(&second), "{line}");
        Some(parts)
    });

    let valid = Vec::from_iter(trials.iter().flatten());
    assert!(2 * valid.len() > trials.len(), "only {} of {} are valid", valid.len(), trials.len());
    // What the program always refuses would test nothing.
    for part in COMMANDS.map(|(command, _)| command).iter().chain(&OPTIONS) {
        assert!(valid.iter().any(|parts| parts.contains(part)), "{part} is never valid");
    }
}

#[test]
fn stored_scenarios_give_the_stored_digest() {
    check_generated((0..27).collect());
}

#[test]
#[ignore = "long: run by .ci/all"]
fn many_stored_scenarios_give_the_stored_digest() {
    check_generated(slice(400, MANY));
}

const SMALL: &str = "duration = '1m'\ncluster.nodes = 4
    topology = { kind = 'centralized', interval = '1s' }
    detector = { kind = 'timeout', timeout = '3s' }";

#[test]
fn real_systems_and_compared_topologies_can_be_repeated() {
    for (line, again) in [
        ("run redis-cluster --set=topology.quorum=1", "run scenario.toml"),
        ("sweep erlang --set=detector.misses=3 --sweep=net_ticktime=8,20", "sweep scenario.toml"),
        ("sweep erlang --set=net_ticktime=8 --sweep=detector.misses=3,5", "sweep scenario.toml"),
        ("compare s.toml --topologies=pull --in=office.toml", "compare scenarios"),
    ] {
        let line = format!("{line} --replications=1");
        let [first, second] = answers("others", SMALL, &line, again).expect(&line);
        assert_eq!(digest(&first), digest(&second), "{line}");
    }
}

#[test]
fn the_command_that_tune_stores_for_a_real_system_gives_the_same_answer() {
    for question in [
        "zookeeper-session --set=detector=timeout --survive=30s",
        "zookeeper-session --set=topology.interval=5s",
        "kubernetes-liveness --set=actions.restart.after=5s",
        "kafka-consumer --set=loss=0.05 --in=zone",
    ] {
        let line = format!("tune {question} --nodes=2 --format=csv");
        let [first, second] = answers("tune-system", SMALL, &line, "").expect(&line);
        assert_eq!(first, second, "{line}");
    }
}

#[test]
fn the_stored_scenario_of_tune_begins_with_the_command_that_repeats_it() {
    for options in ["--in=quiet", "--ping=ping.log --nodes=2 --set=topology=pull"] {
        let line = format!("tune s.toml {options} --format=csv");
        let [first, second] = answers("tune", SMALL, &line, "").expect(&line);
        assert_eq!(first, second, "{line}");
    }
}
