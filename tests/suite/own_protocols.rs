//! A protocol of the user's own works like a built-in topology, and its mistakes get clear errors.

#[cfg(unix)]
mod programs;
mod protocols;

use std::fs;

use hbsim::{Assignment, Error, Metric, Report, Request, ScenarioInput, Session, Summary};
use hbsim_test_support::generated::Generated;
use hbsim_test_support::project;
use serde_json::json;

use crate::helpers::csv_table::CsvTable;
use protocols::{Central, Everybody, Faulty, Successor};

const SMALL: &str = "duration = '3m'\nreplications = 4\ncluster.nodes = 8\nnetwork.loss = 0.2\n\
    topology.kind = 'central'\ndetector = { kind = 'timeout', timeout = '3500ms' }\n\
    faults = [{ kind = 'crash', nodes = 'n0', at = { between = ['1m', '2m'] } }]\n";

fn session() -> Session {
    Session::new()
        .protocol::<Central>("central", "1")
        .protocol::<Everybody>("everybody", "1")
        .protocol::<Successor>("successor", "1")
        .protocol::<Faulty>("faulty", "1")
}

fn small(changes: &[&str]) -> ScenarioInput {
    let mut scenario = ScenarioInput::new("small.toml", SMALL);
    for change in changes {
        let (key, value) = change.split_once('=').expect("a key and a value");
        scenario = scenario.set(key, value);
    }
    scenario
}

fn summary(scenario: &ScenarioInput, session: &Session) -> Summary {
    session.simulate(scenario).unwrap_or_else(|error| panic!("{error}"))
}

/// The answer to a command with further fields of its request.
fn answer(command: &str, mut fields: serde_json::Value, changes: &[&str]) -> Result<Report, Error> {
    fields["scenario"] = json!(small(changes));
    session().answer(&serde_json::from_value(json!({ command: fields })).expect("a request"))
}

#[test]
fn a_copy_of_centralized_has_its_results_in_every_world() {
    let with_crash = |fault: &str| format!("faults.1={{{fault}}}");
    for world in [
        "network.latency={kind='log-normal',median='100ms',p99='3s'}".to_owned(),
        "network.transport=tcp".to_owned(),
        "network.bursts={mean_good='41s',mean_bad='2.8s'}".to_owned(),
        "detector={kind='phi',threshold=3}".to_owned(),
        "cluster.capacity={per_message='100ms'}".to_owned(),
        "actions.restart={takes='5s'}".to_owned(),
        with_crash("kind='pause',nodes='each',mtbf='1m',for={kind='exponential',mean='2s'}"),
        with_crash("kind='pause',nodes='m0',every='40s',for='5s'"),
        with_crash("kind='partition',isolate='n1..n3',at='30s',for='3s'"),
        with_crash("kind='clock',nodes='n1..n3',at='0s',drift=-400000"),
        with_crash("kind='crash',nodes='n1..n3',at='30s',for='10s'"),
    ] {
        let [own, built_in] = ["{kind='central'}", "{kind='centralized'}"].map(|topology| {
            let topology = format!("topology={topology}");
            summary(&small(&[&topology, &world, "replications=40"]), &session())
        });

        for metric in [
            Metric::DetectedMean,
            Metric::FalsePositivesPerRun,
            Metric::MessagesPerSecond,
            Metric::BytesPerSecond,
        ] {
            let [own, built_in] = [&own, &built_in]
                .map(|one| one.estimate(metric).and_then(|one| one.interval).expect("an interval"));
            let overlap = own.low <= built_in.high && built_in.low <= own.high;
            assert!(overlap, "{world}, {metric:?}: {own:?} and {built_in:?}");
        }
    }
}

#[test]
fn the_digest_does_not_depend_on_the_threads() {
    for kind in ["central", "everybody", "successor"] {
        let scenario = small(&[&format!("topology={kind}")]);
        let [one, two] = [1, 2].map(|count| summary(&scenario, &session().threads(count)).digest());
        assert_eq!(one, two);
    }
}

#[test]
fn packets_of_simultaneous_events_are_lost_independently() {
    // A false positive is a round without a heartbeat, after one with a heartbeat.
    for (mistake, loss_of_round) in [("none", 0.2), ("sends-twice", 0.2 * 0.2)] {
        let mistake = format!("mistake={mistake}");
        let scenario = small(&["topology=faulty", &mistake, "timeout=1500ms", "faults=[]"]);

        let count = summary(&scenario, &session()).estimate(Metric::FalsePositivesPerRun);

        let expected = 8.0 * 179.0 * loss_of_round * (1.0 - loss_of_round);
        assert!((count.expect("it is counted").value / expected - 1.0).abs() < 0.2, "{count:?}");
    }
}

/// The engine asserts its invariants while it runs.
#[test]
fn protocols_run_in_generated_worlds() {
    let mut simulated = 0;
    for seed in 0..120 {
        // To sample the rare faults of conditions would take minutes.
        let generated = Generated::anywhere(seed);
        let Some(generated) = generated.changed(&["conditions"], "") else { continue };
        let text = generated.text();
        for kind in ["central", "everybody", "faulty", "successor"] {
            let scenario = ScenarioInput::new("generated.toml", &text).set("topology", kind);

            match session().simulate(&scenario) {
                Ok(_) => simulated += 1,
                // Its faults can name nodes that the protocol does not have, such as a leader.
                Err(error) => assert!(!error.to_string().contains("has failed"), "{seed}: {error}"),
            }
        }
    }
    assert!(simulated > 320, "{simulated}");
}

#[test]
fn a_protocol_that_decides_itself_detects_after_its_timeout() {
    let slow_clocks = "faults.1={kind='clock',nodes='all',at='0s',drift=-500000}";
    // The last heartbeat is half an interval before the crash, and a check half an interval late.
    for (changes, seconds) in [
        (&["patience=5s"][..], 5.0),
        (&["patience=9s"], 9.0),
        (&["patience=5s", slow_clocks], 10.0),
    ] {
        let scenario = small(&[&["topology=everybody", "network.loss=0"], changes].concat());

        let detection = summary(&scenario, &session()).estimate(Metric::DetectionMean);

        let detection = detection.expect("there are crashes").value;
        assert!((detection / seconds - 1.0).abs() < 0.15, "{changes:?}: {detection}");
    }
}

#[test]
fn nodes_can_announce_a_leave_and_watch_other_nodes_after_a_verdict() {
    let leave = "faults=[{kind='leave',nodes='n0',at='1m'}]";
    let left = summary(&small(&["topology=everybody", "network.loss=0", leave]), &session());
    assert!(left.estimate(Metric::LeaveMean).is_some_and(|known| known.value < 0.01));

    // The only observer of n1 is n0. It can only detect n2 after it has given up n1.
    let crashes = "faults=[{kind='crash',nodes='n1..n2',at='1m'}]";
    let changes = ["topology=faulty", "mistake=moves-on", "network.loss=0", crashes];
    let trace = answer("why", json!({ "crash": 2 }), &changes).expect("there are two crashes");
    assert!(trace.to_string().contains("n0 declares n2 dead"), "{trace}");
}

/// n0 leads from 3 s on, with a heartbeat at each whole second. n1 takes over in the first whole
/// second after 5 s of silence.
#[test]
fn the_metrics_of_leaders_follow_from_the_reported_roles() {
    use Metric::{
        DetectionMean, Elections, FalseDowntime, FalsePositivesPerRun, Leaderless, TwoLeaders,
    };
    let crash = "{kind='crash',nodes='leader',at='20.5s'}";
    let outage = "{kind='partition',isolate='leader',at='20.5s',for='10s'}";
    let short_outage = "{kind='partition',isolate='leader',at='20.5s',for='2s'}";
    let two_crashes = format!("{crash},{{kind='crash',nodes='leader',at='40.5s'}}");
    // With its term from the disk, n1 is not deposed by the heartbeats of an earlier one.
    let restart = "{kind='partition',isolate='n0',at='20.5s',for='10s'},\
        {kind='crash',nodes='n1..n7',at='29.5s',for='400ms'}";
    for (faults, metric, expected) in [
        (crash, DetectionMean, 5.5),
        (crash, Leaderless, 5.5),
        (crash, Elections, 1.0),
        (crash, FalsePositivesPerRun, 0.0),
        (&two_crashes, Metric::UndetectedDowntime, 5.5 + 7.5),
        (outage, TwoLeaders, 5.0),
        (outage, FalsePositivesPerRun, 1.0),
        (outage, FalseDowntime, 5.0),
        (short_outage, FalsePositivesPerRun, 0.0),
        (restart, Elections, 2.0),
    ] {
        let faults = format!("faults=[{faults}]");
        let changes = [
            "topology=successor",
            "network={latency='1ms'}",
            "warmup=10s",
            "replications=1",
            &faults,
        ];

        let value =
            summary(&small(&changes), &session()).estimate(metric).expect("it exists").value;

        assert!((value - expected).abs() < 0.01, "{faults}, {metric:?}: {value}");
    }
}

/// n0 never steps down. A node that is cut off from it elects itself, until it hears n0 again.
#[test]
fn a_leader_that_outlasts_its_successor_counts_again() {
    let outage = |node| format!("{{kind='partition',isolate='{node}',at='20.5s',for='10s'}}");
    let crash = |node, at| format!("{{kind='crash',nodes='{node}',at='{at}'}}");
    for (faults, metric, at_most) in [
        ([outage("n1"), crash("leader", "60.5s")].join(","), Metric::DetectionMean, 5.6),
        ([outage("n2"), crash("leader", "60.5s")].join(","), Metric::FalsePositivesPerRun, 1.0),
        ([outage("n0"), crash("n1", "29.5s")].join(","), Metric::FalseDowntime, 6.1),
        // From the outage until the second heartbeat after it.
        (outage("n0"), Metric::FailedRequests, 11.6),
    ] {
        let faults = format!("faults=[{faults}]");
        let world = ["network={latency='1ms'}", "warmup=10s", "replications=1", "clients.rate=1/s"];
        let changes = [&["topology=successor", "lowest_wins=true", &faults], &world[..]].concat();

        let value =
            summary(&small(&changes), &session()).estimate(metric).expect("it exists").value;

        assert!(0.0 < value && value <= at_most, "{faults}, {metric:?}: {value}");
    }
}

#[test]
fn all_commands_take_a_protocol() {
    let everybody = &["topology=everybody"][..];
    let three_nodes = &["topology=everybody", "nodes=3"][..];
    let elections = &["topology=successor", "network.loss=0", "nodes=3"][..];
    for (command, fields, changes, text) in [
        ("run", json!({}), &[][..], "8 nodes run the protocol central, with one monitor."),
        ("run", json!({}), everybody, "declared dead by the protocol if most nodes agree"),
        ("why", json!({}), &[], "was declared dead although it was alive"),
        ("why", json!({ "wrong_opinion": 1 }), everybody, "wrongly considered"),
        ("why", json!({ "wrong_opinion": 1 }), everybody, "is lost"),
        ("check", json!({}), everybody, "the same events twice"),
        ("compare_topologies", json!({ "topologies": ["central", "pull"] }), everybody, "central"),
        (
            "tune",
            json!({ "survive": "10s" }),
            &["network.loss=0", "nodes=3"],
            "--set detector.timeout=",
        ),
        ("compare_topologies", json!({ "topologies": ["everybody", "pull"] }), everybody, "pull"),
        ("tune", json!({}), three_nodes, "patience"),
        (
            "run",
            json!({}),
            elections,
            "A leader is declared dead when another node takes its place",
        ),
        ("why", json!({}), elections, "n1 declares n0 dead"),
        ("tune", json!({}), elections, "a single crash of the leader is detected within"),
        ("tune", json!({ "survive": "10s" }), three_nodes, "so it only reviews them"),
    ] {
        let report = answer(command, fields, changes).unwrap_or_else(|error| panic!("{error}"));

        assert!(report.to_text(true).contains(text), "{command}, {changes:?}:\n{report}");
        assert!(report.to_html().contains("</html>"));
    }
}

#[test]
fn why_shows_the_one_unusual_packet_among_hundreds_escaped_and_shortened() {
    let changes = ["topology=faulty", "mistake=fails-later", "nodes=40", "loss=0"];

    let text = answer("why", json!({}), &changes).expect("a failure is shown").to_string();

    for part in ["At 25.000 s", "Only 50 of", r"n3 prints: red: \x1b[31m", r"\xff\xff…"] {
        assert!(text.contains(part), "{part}: {text}");
    }
}

#[test]
fn why_begins_with_two_leaders_and_lists_the_faults_and_roles_before() {
    let outage = "faults=[{kind='partition',isolate='leader',at='20.5s',for='10s'}]";
    let changes = ["topology=successor", "network={latency='1ms'}", "nodes=3", outage];

    let text = answer("why", json!({}), &changes).expect("it is valid").to_string();

    for part in [
        "At 26.000 s in run 0, both n0 and n1 were the leader.",
        " 3.000 s  n0 becomes leader",
        "20.500 s  a partition between n0 and the others starts",
        r"21.000 s  n0 → n1 \x01\x00\x00\x00 is blocked by a partition",
        "26.000 s  n1 becomes leader",
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
    assert!(!text.contains("because") && !text.contains("would have"), "{text}");
}

#[test]
fn a_sweep_varies_its_settings_and_its_kind() {
    let axes = [("topology", "everybody,centralized"), ("patience", "4s,8s")];
    let axes = Vec::from(axes.map(|(key, values)| Assignment::new(key, values)));
    let request = Request::Sweep { scenario: small(&["loss=0"]), axes, filters: Vec::new() };

    let table = CsvTable::parse(&session().answer(&request).expect("it is valid").to_csv(false));

    assert_eq!(table.column("topology"), ["everybody", "everybody", "centralized"]);
    assert_eq!(table.column("timeout_s"), ["4", "8", "3.5"]);
}

#[test]
fn a_packet_beyond_udp_only_marks_its_row() {
    let axes = json!([Assignment::new("mistake", "none,too-large")]);
    let report = answer("sweep", json!({ "axes": axes }), &["topology=faulty", "loss=0"]);

    let table = CsvTable::parse(&report.expect("one row works").to_csv(false));
    assert_eq!(table.column("finding"), ["", "too large"]);
}

#[test]
fn mistakes_in_its_code_are_named_with_the_seed_the_node_and_the_time() {
    for (mistake, text) in [
        ("panic", "index out of bounds"),
        ("unknown-receiver", "it sends a packet to node 8, but the numbers go from 0 to 7"),
        ("endless-timers", "it causes a storm"),
        ("endless-packets", "it causes a storm"),
        ("endless-watches", "it causes a storm"),
        ("watches-too-many", "it watches node 5, which ByPeers(1) does not allow"),
        ("reports-opinion", "it reports an opinion, but with ByPeers(1) the detector does"),
    ] {
        let changes =
            ["topology=faulty", &format!("mistake={mistake}"), "network={latency='0s'}", "seed=7"];
        let scenario = small(&changes);

        let error = session().threads(1).simulate(&scenario).expect_err(mistake);

        let start = "the protocol faulty has failed on n3 at 20s, in run 0 with seed 7: ";
        assert!(error.to_string().starts_with(&format!("{start}{text}")), "{error}");
    }
}

#[test]
fn what_cannot_work_is_refused_with_its_reason() {
    let own = "topology={kind='everybody'}";
    for (command, fields, changes, text) in [
        ("run", json!({}), &["topology=centrl"][..], "did you mean \"central\"?"),
        ("run", json!({}), &[own, "topology.patiense=1s"], "did you mean `patience`?"),
        ("run", json!({}), &[own, "patience=5"], "such as its default: patience = \"3s\""),
        ("run", json!({}), &["interval=0s"], "central needs an interval"),
        ("run", json!({}), &["topology.jitter=[0,0.1]"], "`jitter` is not a key"),
        ("run", json!({}), &["topology=faulty", "mistake=in-detection"], "faulty cannot run with"),
        ("run", json!({}), &["topology=faulty", "mistake=too-large"], "UDP carries at most"),
        ("run", json!({}), &["topology=faulty", "mistake=tiny-delays"], "it causes a storm"),
        ("check", json!({}), &["topology=faulty", "mistake=global-state"], "is not deterministic"),
    ] {
        let error = answer(command, fields, changes).expect_err(text).to_string();
        assert!(error.contains(text), "{changes:?}: {error}");
    }
}

#[test]
fn a_protocol_with_its_own_detector_keeps_it_in_a_comparison() {
    let report = answer("compare_topologies", json!({ "topologies": ["everybody"] }), &[]);
    assert!(report.expect("it can be compared").to_text(false).contains("its own"));
}

#[test]
fn the_guide_shows_the_code_of_the_example() {
    let read = |name| fs::read_to_string(project().join(name)).expect("it exists");
    let example = read("examples/ring.rs");
    let code = &example[example.find("use std").expect("it has imports")..];
    assert!(read("docs/guides/rust-protocol.md").contains(code));
}
