//! `hbsim why`: the explanation of a wrong opinion or a crash, and settings that would have
//! prevented it.

use std::collections::BTreeSet;
use std::path::Path;

use hbsim_test_support::project;
use hbsim_test_support::snapshots::{difference, must_all_agree};

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{hbsim, hbsim_ok, scratch, utf8};
use crate::helpers::small_scenario::check;

#[test]
fn explanations_are_as_stored_in_tests_why() {
    let mut differences = Vec::new();
    for (name, arguments) in [
        ("latency", &["heavy-tail", "--wrong-opinion", "2"][..]),
        ("loss", &["lossy-network"]),
        ("start-up", &["restarting-nodes"]),
        (
            "overload",
            &[
                "tests/data/why/overload.toml",
                "--set=duration=150s",
                "--set=faults.0.at=140s",
                "--wrong-opinion",
                "3",
            ],
        ),
        ("relay", &["swim", "--set", "network.loss=0.3"]),
        ("pause", &["tests/data/why/pause.toml"]),
        ("observer-pause", &["tests/data/why/observer-pause.toml"]),
        ("partition", &["tests/data/why/partition.toml", "--wrong-opinion", "2"]),
        ("partition-quorum", &["split-brain", "--set", "sweep={}"]),
        ("partition-leader", &["isolated-leader"]),
        (
            "partition-outvoted",
            &["one-way", "--set", "faults.0.direction=in", "--set", "topology.quorum=2"],
        ),
        ("crash-without-monitor", &["4-monitor-dies", "--crash", "40"]),
        (
            "crash-before-restart-of-monitor",
            &["4-monitor-dies", "--set", "faults.0.for=5s", "--crash", "1"],
        ),
        ("tcp", &["tests/data/why/tcp.toml"]),
        ("fast-clock", &["tests/data/why/fast-clock.toml"]),
        ("standby", &["tests/data/why/standby.toml"]),
        ("channels", &["tests/data/why/channels.toml"]),
        ("phi", &["tests/data/why/phi.toml", "--wrong-opinion", "20"]),
        ("crash-phi", &["tests/data/why/phi.toml", "--crash", "1"]),
        ("no-suggestions", &["tests/data/why/no-suggestions.toml"]),
        ("crash", &["first", "--run", "3", "--crash", "2"]),
        ("crash-pull", &["pull"]),
        ("crash-periodic-check", &["scan"]),
        ("crash-gossip", &["gossip"]),
        ("crash-leader", &["leader"]),
        ("crash-receive-queue", &["tests/data/why/crash-receive-queue.toml", "--crash", "5"]),
        ("crash-during-pause", &["tests/data/why/crash-during-pause.toml", "--crash", "1"]),
        (
            "crash-reported-twice",
            &["tests/data/why/crash-reported-twice.toml", "--crash", "1", "--run", "1"],
        ),
        (
            "crash-after-wrong-opinion",
            &["tests/data/why/crash-reported-twice.toml", "--crash", "1"],
        ),
    ] {
        let output = hbsim_ok(&[&["why"], arguments].concat());
        assert_eq!(output.stderr, "", "{name}");
        let lines: Vec<&str> = output.stdout.lines().collect();
        // Options to paste stay in one line, because the shells differ in how they continue one.
        let fits = |line: &&str| line.chars().count() <= 80 || line.starts_with(" or: --set ");
        assert!(lines.iter().all(fits), "{name}\n{}", output.stdout);
        assert!(lines.len() <= 150, "{name} has {} lines", lines.len());
        differences.extend(difference(
            &project().join(format!("tests/data/why/{name}.txt")),
            &output.stdout,
        ));
    }
    must_all_agree(&differences);
}

/// The wrong opinions of the first run, each as observer, subject and start.
fn wrong_opinions(out: &Path, arguments: &[&str]) -> Vec<[String; 3]> {
    let options = ["--replications", "1", "--quiet", "--out", utf8(out)];
    hbsim_ok(&[&["run"], arguments, &options].concat());
    let table = CsvTable::read(out, "wrong_opinions.csv");
    table
        .rows()
        .map(|row| ["observer", "subject", "start_s"].map(|name| row.text(name).to_owned()))
        .collect()
}

#[test]
#[ignore = "long: run by .ci/all"]
fn each_suggested_setting_prevents_the_wrong_opinion() {
    let folder = scratch("why-suggestions");
    for (case, scenario, set) in [
        ("latency", "heavy-tail", "seed=1"),
        ("loss", "lossy-network", "seed=1"),
        ("misses", "lossy-network", "detector={kind=\"misses\",misses=3}"),
        ("periodic-checks", "lossy-network", "detector.check={every=\"700ms\"}"),
        ("timestamp-sent", "heavy-tail", "detector.timestamp=\"sent\""),
        ("confirm-after", "lossy-network", "verdict.confirm_after=\"300ms\""),
        ("pause", "tests/data/why/pause.toml", "seed=1"),
        ("observer-pause", "tests/data/why/observer-pause.toml", "seed=1"),
        ("partition", "tests/data/why/partition.toml", "seed=1"),
        ("tcp", "tests/data/why/tcp.toml", "seed=3"),
        ("chen", "lossy-network", "detector={kind=\"chen\",margin=\"1s\"}"),
        ("bertier", "heavy-tail", "detector={kind=\"bertier\"}"),
        (
            "percentile",
            "lossy-network",
            "detector={kind=\"percentile\",timeout=\"4s\",min=\"2s\",hold=\"30s\"}",
        ),
        ("phi", "tests/data/why/phi.toml", "seed=1"),
        ("phi-skip", "tests/data/why/phi.toml", "detector.outages=\"skip\""),
        (
            "phi-exponential",
            "heavy-tail",
            "detector={kind=\"phi\",distribution=\"exponential\",threshold=0.6,outages=\"skip\"}",
        ),
    ] {
        let before = wrong_opinions(&folder.join(case), &[scenario, "--set", set]);
        let mut count = 0;
        for number in BTreeSet::from([1, before.len().div_ceil(2), before.len()]) {
            let opinion = &before[number - 1];
            let why = ["why", scenario, "--set", set, "--wrong-opinion", &number.to_string()];
            let report = hbsim_ok(&why).stdout;
            let suggestions: Vec<&str> =
                report.lines().filter_map(|line| Some(line.split_once(": --set ")?.1)).collect();
            count += suggestions.len();
            for (position, suggestion) in suggestions.into_iter().enumerate() {
                let out = folder.join(format!("{case}-{number}-{position}"));
                let mut arguments = vec![scenario, "--set", set];
                arguments.extend(suggestion.split(" --set ").flat_map(|change| ["--set", change]));
                let after = wrong_opinions(&out, &arguments);
                assert!(
                    !after.contains(opinion),
                    "{case}: {suggestion} does not prevent {opinion:?}\n{report}"
                );
            }
        }
        assert!(count > 0, "{case}: no suggestions");
    }
}

#[test]
fn the_number_of_a_wrong_opinion_is_its_row_in_the_table() {
    let rows = wrong_opinions(&scratch("why-rows").join("out"), &["lossy-network"]);
    for number in [1, rows.len()] {
        let report =
            hbsim_ok(&["why", "lossy-network", "--wrong-opinion", &number.to_string()]).stdout;
        let title = report.lines().next().expect("the answer");
        let [observer, subject, _] = &rows[number - 1];
        assert!(
            title.starts_with(&format!("{observer} ")) && title.contains(&format!(" {subject} ")),
            "{title}"
        );
    }
}

#[test]
fn a_missed_goal_prints_the_command_that_shows_its_first_case() {
    for (scenario, goal) in [
        ("lossy-network", "metric='false_positives_per_run',below=0.1"),
        ("split-brain", "metric='false_downtime_s_per_run',below='1ms'"),
        ("isolated-leader", "metric='two_leaders_s_per_run',below='1ms'"),
        ("4-monitor-dies", "metric='undetected',below=1"),
    ] {
        let goal = format!("--set=expect=[{{{goal}}}]");
        let output = hbsim(&["run", scenario, "--replications=3", "--set=sweep={}", &goal]).stdout;

        let (_, case) = output.split_once(" is in run ").expect(&output);
        let (_, case) = case.split_once(", at ").expect("a time");
        let (time, rest) = case.split_once(":\n").expect("a command");
        let command = rest.split("\n\n").next().expect("a paragraph").split_whitespace();
        let mut arguments = vec!["why", scenario];
        arguments.extend(command.skip_while(|word| *word != "--run"));
        let why = hbsim_ok(&arguments).stdout;
        assert!(why.contains(time), "{scenario} at {time}: {why}");
    }
}

#[test]
fn the_diagram_shows_the_messages_the_timeout_and_the_verdict_in_each_topology() {
    let file = scratch("why-diagram").join("why.svg");
    let faults = "--set=faults=[{kind='pause',nodes='n1',at='1m',for='20s'},\
                  {kind='crash',nodes='n2',at='2m'}]";
    for topology in ["centralized", "pull", "gossip", "hierarchical"] {
        for (incident, marks) in [
            ("--first=false-positive", ["n1 → ", "n1 paused", "n1 declared dead while alive"]),
            ("--crash=1", ["n2 → ", "n2 crashed", "n2 declared dead\n"]),
        ] {
            let topology = format!("--set=topology={topology}");
            let world = ["--nodes=20", "--set=loss=0", "--set=duration=3m", "--set=timeout=8s"];
            let command =
                ["why", "lossy-network", &topology, faults, incident, "--report", utf8(&file)];
            hbsim_ok(&[&command[..], &world].concat());

            let picture = std::fs::read_to_string(&file).expect("it was written");
            for mark in marks.into_iter().chain(["timeout of 8 s"]) {
                assert!(picture.contains(mark), "{topology} {incident}: {mark}");
            }
        }
    }
}

#[test]
fn the_tutorial_shows_the_diagram_of_its_scenario() {
    let tutorial = std::fs::read_to_string(project().join("docs/tutorial.md")).expect("it exists");
    let (before, _) = tutorial.split_once("$ hbsim why").expect("it asks why");
    let blocks = before.split("```").filter_map(|block| block.strip_prefix("toml\n"));
    let folder = scratch("why-tutorial");
    let [scenario, picture] = ["web.toml", "why.svg"].map(|name| folder.join(name));
    std::fs::write(&scenario, String::from_iter(blocks)).expect("it can be written");

    hbsim_ok(&["why", utf8(&scenario), "--report", utf8(&picture)]);

    let drawn = std::fs::read_to_string(picture).expect("it was written");
    must_all_agree(difference(&project().join("docs/pictures/why.svg"), &drawn).as_slice());
}

#[test]
fn an_explanation_allows_for_a_second_circumstance() {
    for (scenario, faults, words) in [
        (
            "split-brain --nodes=4",
            "{kind='partition',groups=['n0..n1','n2..n3'],at='1m',for='1m'}",
            "--set topology.quorum=3",
        ),
        (
            "etcd-raft --crash=1",
            "{kind='crash',nodes='n1',at='1m'},{kind='partition',isolate='n2..n3',at='1m',for='70s'}",
            "69.13 s until it was declared dead for the cluster",
        ),
        (
            "which-topology --nodes=9 --set=topology=hierarchical --set=silent_region=dead \
             --set=transport=tcp --set=on_disconnect=suspect",
            "{kind='crash',nodes='coordinators',connections='refused',at='1m',for='20s'}",
            "closed the uplink",
        ),
        ("paused-lease-holder", "{kind='crash',nodes='n1',at='1m'}", "n1 did not lead"),
        (
            "gc-pauses --nodes=1 --set=timeout=3s",
            "{kind='pause',nodes='n0',at='90s',for='1.5s'},{kind='pause',nodes='m0',at='91s',for='9s'}",
            "n0 was paused, too",
        ),
    ] {
        let command = format!("why {scenario} --set=faults=[{faults}]");
        let text = hbsim_ok(&Vec::from_iter(command.split(' '))).stdout.replace('\n', " ");
        assert!(text.contains(words), "{text}");
    }
}

#[test]
fn why_blames_what_has_delayed_or_prevented_a_detection() {
    let rows = [
        (
            "why b.toml --crash=1 --set=confirm_after=2s \
             --set=faults=[{kind='crash',nodes='n1',at='20s'}] \
             --set=faults.1={kind='pause',nodes='m0',at='23.5s',for='30s'}",
            "30 s while m0 was paused",
            "32 s while it was only suspected",
        ),
        (
            "why b.toml --crash=1 --set=confirm_after=9s \
             --set=faults=[{kind='crash',nodes='n1',at='20s'}]",
            "9 s while it was only suspected",
            "",
        ),
        (
            "why b.toml --crash=1 \
             --set=faults=[{kind='hang',nodes='n1',at='20s'}] \
             --set=faults.1={kind='crash',nodes='n1',at='80s'}",
            "then 3 s until the timeout expired",
            "passed until the timeout expired",
        ),
        (
            "why b.toml --crash=2 \
             --set=faults=[{kind='crash',nodes='n1',at='20s',for='6s'}] \
             --set=faults.1={kind='crash',nodes='n1',at='28s'}",
            "passed until the timeout expired",
            "",
        ),
        (
            "why b.toml --crash=1 --nodes=12 --set=topology=gossip --set=timeout=5s \
             --set=faults=[{kind='crash',nodes='n1',at='20s',for='10s'}]",
            "passed until the timeout expired",
            "longest gap",
        ),
        (
            "why b.toml --crash=1 --set=timeout=30s \
             --set=faults=[{kind='crash',nodes='n1',at='20s'}] \
             --set=faults.1={kind='crash',nodes='m0',at='5s',for='20s'} \
             --set=faults.2={kind='crash',nodes='m0',at='40s'}",
            "m0 crashed at 40.000 s",
            "",
        ),
        (
            "why b.toml --crash=1 --set=monitors=2 --set=quorum=2 \
             --set=faults=[{kind='crash',nodes='n1',at='20s'}] \
             --set=faults.1={kind='crash',nodes='m1',at='21s',for='4s'} \
             --set=faults.2={kind='crash',nodes='m0',at='24s'}",
            "m0 has been down since 24.000 s",
            "m1 has been down",
        ),
        // The first coordinator watches n0, and the second crashed last.
        (
            "why b.toml --crash=1 --set=topology=hierarchical \
             --set=faults=[{kind='crash',nodes='n0',at='1m'}] \
             --set=faults.1={kind='crash',nodes='c-0-0',at='10s'} \
             --set=faults.2={kind='crash',nodes='c-1-0',at='20s'}",
            "c-0-0 crashed at 10.000 s",
            "c-1-0",
        ),
    ];
    check("why-crash", &rows);
}

#[test]
fn why_names_the_faults_and_the_observer_behind_a_wrong_opinion() {
    let rows = [
        // The event only has the time at which the other node sent its table.
        (
            "why b.toml --nodes=10 --set=topology=gossip --set=timeout=5s \
             --set=faults=[{kind='partition',isolate='n3..n4',at='30s',for='12s'}]",
            "through another node",
            "was alive at",
        ),
        (
            "why b.toml --wrong-opinion=1 --nodes=1 \
             --set=faults=[{kind='pause',nodes='n0',at='29s',for='0.01s'}] \
             --set=faults.1={kind='pause',nodes='m0',at='31s',for='10s'}",
            "m0 itself was paused for 10 s",
            "paused, too",
        ),
        // Neither pause alone is long enough.
        (
            "why b.toml --wrong-opinion=1 --nodes=1 --set=timeout=4.5s \
             --set=faults=[{kind='pause',nodes='n0',at='29s',for='2.9s'}] \
             --set=faults.1={kind='pause',nodes='m0',at='31.8s',for='1.8s'}",
            "m0 itself was paused for 1.8 s",
            "",
        ),
        (
            "why b.toml --wrong-opinion=1 --set=heartbeats_by=application \
             --set=faults=[{kind='pause',nodes='n1',at='20s',for='10s'}] \
             --set=faults.1={kind='pause',nodes='n1',at='22s',for='1s',scope='application'}",
            "it was paused for 10 s",
            "stalled",
        ),
        (
            "why b.toml --wrong-opinion=1 \
             --set=faults=[{kind='partition',isolate='n1',at='20s',for='2s'}] \
             --set=faults.1={kind='partition',isolate='n1',at='22s',for='20s'}",
            "A partition separated m0 and n1",
            "",
        ),
        (
            "why b.toml --wrong-opinion=1 \
             --set=faults=[{kind='partition',isolate='n1',at='20s',for='20s'}] \
             --set=faults.1={kind='hang',nodes='n1',at='30s'}",
            "Then n1 began to hang",
            "",
        ),
        (
            "why b.toml --wrong-opinion=1 \
             --set=faults=[{kind='partition',isolate='n1',at='20s',for='20s'}] \
             --set=faults.1={kind='leave',nodes='n1',at='30s'}",
            "Then n1 left as planned",
            "",
        ),
        (
            "why b.toml --wrong-opinion=1 --nodes=16 --set=topology=swim \
             --set=faults=[{kind='pause',nodes='n1',at='20s',for='40s'}]",
            "earlier wrong opinion was that of n11",
            "",
        ),
        (
            "why etcd-raft --set=election-timeout=50000",
            "had not been heard since it came back",
            "only just",
        ),
    ];
    check("why-opinion", &rows);
}
