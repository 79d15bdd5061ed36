//! The texts `notice` and `try` of the built-in scenarios are true.

use hbsim::built_in;
use hbsim_base::config::Document;
use hbsim_engine::control::RunControl;
use hbsim_engine::protocol::NodeId;
use hbsim_sim::scenario::Scenario;
use hbsim_sim::single_run::run_alone;

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{hbsim_for_results, hbsim_ok};

/// The values of some columns for a built-in scenario with changes.
fn measure<const N: usize>(scenario: &str, sets: &[&str], columns: [&str; N]) -> [f64; N] {
    let mut arguments =
        vec!["run", scenario, "--format", "csv", "--replications", "4", "--quiet", "--all-columns"];
    arguments.extend(sets.iter().flat_map(|set| ["--set", set]));
    let table = CsvTable::parse(&hbsim_for_results(&arguments).stdout);
    columns.map(|column| table.first().number(column).expect("a number"))
}

#[test]
fn probation_reduces_flapping_and_increases_false_downtime() {
    let columns = ["flaps_per_run", "false_downtime_s_per_run", "undetected_downtime_s_per_run"];
    let [flaps, false_downtime, undetected] = measure("3-flapping", &["expect=[]"], columns);
    let with_probation = measure("3-flapping", &["expect=[]", "verdict.probation=60s"], columns);
    assert!(flaps > 250.0 && with_probation[0] * 8.0 < flaps, "{flaps} {with_probation:?}");
    assert!(with_probation[1] > 20.0 * false_downtime, "{false_downtime} {with_probation:?}");
    assert!(with_probation[2] * 4.0 < undetected, "{undetected} {with_probation:?}");
}

#[test]
fn a_monitor_is_right_after_a_pause_if_it_reads_messages_first_or_has_a_guard() {
    let columns = ["wrong_opinions_per_run", "wrong_opinions_observer_pause_per_run"];
    let [all, after_pause] = measure("paused-monitor", &[], columns);
    assert!(all > 200.0 && after_pause == all, "{after_pause} of {all}");
    for set in ["faults.0.on_resume=messages", "verdict.local_pause_guard=2s"] {
        assert_eq!(measure("paused-monitor", &[set], columns), [0.0, 0.0], "{set}");
    }
}

#[test]
fn with_a_quorum_the_smaller_side_of_a_partition_declares_nobody_dead() {
    let columns = ["wrong_opinions_per_run", "false_downtime_s_per_run", "split_brain_s_per_run"];
    let [opinions, false_downtime, split_brain] = measure("split-brain", &[], columns);
    let with_quorum = measure("split-brain", &["topology.quorum=3"], columns);
    assert_eq!([opinions, with_quorum[0]], [12.0; 2], "the opinions of the observers are the same");
    // Without a quorum, five and two nodes are declared dead. With a quorum, only the two.
    assert!(
        (false_downtime / with_quorum[1] - 2.5).abs() < 0.01,
        "{false_downtime} s {with_quorum:?}"
    );
    assert!(split_brain > 55.0 && with_quorum[2] < 1.0, "{split_brain} s {with_quorum:?}");
}

#[test]
fn bursts_of_packet_loss_cause_many_more_wrong_opinions_than_independent_loss() {
    let [bursts] = measure("bursts", &[], ["wrong_opinions_per_run"]);
    let [independent] = measure("bursts", &["network={loss=0.0323}"], ["wrong_opinions_per_run"]);
    assert!(bursts > 50.0 * independent, "{bursts} and {independent}");
}

#[test]
fn a_quorum_of_two_ignores_a_member_that_receives_nothing() {
    let columns = ["false_downtime_s_per_run", "wrong_opinions_per_run"];
    let [false_downtime, _] = measure("one-way", &["faults.0.direction=in"], columns);
    assert!(false_downtime > 1000.0, "{false_downtime} s");
    assert_eq!(
        measure("one-way", &["faults.0.direction=in", "topology.quorum=2"], columns),
        [0.0, 19.0]
    );
}

#[test]
fn heartbeats_from_a_process_that_is_not_paused_cause_no_false_positives() {
    let [paused, separate] = [&[][..], &["faults.0.scope=application"]]
        .map(|sets| measure("gc-pauses", sets, ["false_positives"])[0]);
    assert!(paused > 100.0 && separate == 0.0, "{paused} and {separate}");
}

#[test]
fn two_of_three_channels_outvote_a_broken_one() {
    let cut = |channel| format!("kind='partition',channel='{channel}'");
    let lossy = |channel| format!("kind='degrade',loss=1,channel='{channel}'");
    for (faults, required_channels, false_positives_per_run) in [
        (vec![cut("front")], 2, 0.0),
        (vec![lossy("radio")], 2, 0.0),
        (vec![cut("front")], 3, 100.0),
        (vec![lossy("radio")], 3, 100.0),
        (vec![cut("front"), lossy("back")], 2, 100.0),
        (vec![cut("front"), lossy("back")], 1, 0.0),
        (vec![cut("front"), lossy("front")], 2, 0.0),
        (vec![cut("front") + ",isolate='n0..n9'", lossy("back") + ",nodes='n5..n19'"], 2, 5.0),
    ] {
        let faults =
            Vec::from_iter(faults.iter().map(|keys| format!("{{{keys},at='2m',for='30s'}}")));
        let faults = format!("faults=[{}]", faults.join(","));
        let required = format!("required_channels={required_channels}");
        let sets = ["loss=0", "duration=3m", &required, &faults];
        let [found] = measure("three-channels", &sets, ["false_positives_per_run"]);
        assert_eq!(found, false_positives_per_run, "{required} {faults}");
    }
}

#[test]
fn more_groups_in_a_hierarchy_move_the_load_from_coordinators_to_the_global_monitor() {
    // Each of 1,000 nodes and each coordinator sends one message per second.
    for (groups, at_busiest_node) in [(2, 501.0), (20, 51.0), (500, 500.0)] {
        let groups = format!("groups={groups}");
        let sets = ["topology=hierarchical", "interval=1s", "duration=90s", "faults=[]", &groups];
        let [found] = measure("first", &sets, ["busiest_node_messages_per_s"]);
        assert!((found / at_busiest_node - 1.0).abs() < 0.02, "{groups}: {found}");
    }
}

#[test]
fn bad_hour_has_wrong_opinions_of_every_cause() {
    let by_cause = [
        "wrong_opinions_partition_per_run",
        "wrong_opinions_pause_per_run",
        "wrong_opinions_observer_pause_per_run",
        "wrong_opinions_overload_per_run",
        "wrong_opinions_loss_per_run",
        "wrong_opinions_start_up_per_run",
        "wrong_opinions_latency_per_run",
    ];
    let counts = measure("bad-hour", &[], by_cause);
    let [all] = measure("bad-hour", &[], ["wrong_opinions_per_run"]);
    assert!(counts.iter().all(|count| *count > 0.0), "{counts:?}");
    assert_eq!(counts.iter().sum::<f64>(), all, "{counts:?}");
}

#[test]
fn phi_learns_to_wait_longer_where_more_heartbeats_are_lost() {
    let columns = ["wrong_opinions_per_run", "detection_s_mean"];
    let [opinions, detection] = measure("phi-learns", &[], columns);
    let [with_loss, later] = measure("phi-learns", &["network.loss=0.1"], columns);
    assert!(
        with_loss * 4.0 < opinions && later > detection + 1.0,
        "{opinions} {with_loss} {detection} {later}"
    );
    let [with_pause, _] = measure("phi-learns", &["detector.acceptable_pause=1s"], columns);
    assert!(with_pause * 30.0 < opinions, "{opinions} and {with_pause}");
}

#[test]
fn phi_adapts_to_latencies_that_vary_but_not_to_a_sudden_pause() {
    let results = |sets: &[&str]| {
        let command = [&["run", "phi-adapts", "--format", "csv"], sets].concat();
        let table = CsvTable::parse(&hbsim_ok(&command).stdout);
        ["false_positives", "detection_s_mean"]
            .map(|column| Vec::from_iter(table.rows().map(|row| row.number(column).expect(column))))
    };

    // The rows are the timeout and phi with steady latencies, and then both with varying ones.
    let [counts, times] = results(&[]);
    assert!(counts[2] > 1000.0 && counts[0] + counts[1] + counts[3] == 0.0, "{counts:?}");
    assert!((times[1] - times[0]).abs() < 0.1 && times[3] > times[1] + 1.0, "{times:?}");

    // A timeout that is safe on the varying network is slow on the steady one.
    let [_, steady] = results(&["--set", "timeout=3s"]);
    let [varying, _] = results(&["--set", "timeout=3s", "--set", "latency.deviation=250ms"]);
    assert!(varying == [0.0] && steady[0] > times[1] + 1.0, "{varying:?} {steady:?}");

    let [counts, _] =
        results(&["--set", "faults.1={kind='pause',nodes='each',mtbf='10m',for='4s'}"]);
    assert!(
        counts[0] > 100.0 && counts[1] > 0.95 * counts[0] && counts[3] > 0.9 * counts[0],
        "{counts:?}"
    );
}

#[test]
fn an_adaptive_timeout_becomes_long_in_a_noisy_network() {
    let [default, long_window, limited] = [&[][..], &["detector.window=30m"], &["detector.max=6s"]]
        .map(|sets| measure("adaptive", sets, ["detection_s_mean"])[0]);
    assert!(
        default > 20.0 && long_window < 15.0 && limited < 5.0,
        "{default} s {long_window} s {limited} s"
    );
}

/// Otherwise the slowest detector would look best.
#[test]
fn the_detectors_with_the_same_heartbeats_are_equally_fast() {
    let compare = ["compare", "same-heartbeats", "--replications", "3", "--format", "csv"];
    let table = CsvTable::parse(&hbsim_ok(&compare).stdout);
    assert_eq!(table.rows().len(), 8);
    for row in table.rows() {
        let time = row.number("detection_s_mean").expect("a time");
        assert!((2.35..2.65).contains(&time), "{}: {time}", row.text("scenario"));
        assert_eq!(row.text("messages_per_s"), table.first().text("messages_per_s"));
    }
}

/// The documentation corrects other numbers that are often quoted for these systems.
#[test]
#[ignore = "long: run by .ci/all"]
fn detection_times_and_message_counts_of_well_known_systems() {
    let cassandra = ["cluster.nodes=3", "detector.threshold=10"];
    let [detection] = measure("cassandra", &cassandra, ["detection_first_s_mean"]);
    assert!((22.0..24.5).contains(&detection), "{detection} s");
    for (scenario, sets, messages) in [
        ("first", &["cluster.nodes=100", "topology.interval=100ms"][..], 1000.0..=1000.0),
        (
            "peers",
            &["cluster.nodes=500", "topology.observers=all", "topology.interval=2s"],
            124_750.0..=124_750.0,
        ),
        ("hierarchical", &["cluster.regions={ap=166,eu=167,us=167}"], 250.0..=251.0),
    ] {
        let short = ["duration=14s", "warmup=4s", "faults=[]"];
        let [found] = measure(scenario, &[&short, sets].concat(), ["messages_per_s"]);
        assert!(messages.contains(&found), "{scenario}: {found} messages per second");
    }
}

#[test]
fn a_shorter_interval_with_the_same_timeout_makes_detection_slower() {
    let [slow, fast] = [&[][..], &["topology.interval=1s"]]
        .map(|sets| measure("kafka-broker-kraft-3", sets, ["detection_s_mean"])[0]);
    assert!((fast - slow - 0.5).abs() < 0.2, "{slow} s and {fast} s");
}

#[test]
fn a_heartbeat_thread_hides_a_paused_application_but_not_a_paused_process() {
    let wrong_opinions =
        |sets: &[&str]| measure("kafka-consumer", sets, ["wrong_opinions_per_run"])[0];
    assert_eq!(wrong_opinions(&[]), 0.0);
    assert!(wrong_opinions(&["faults.1.scope=process"]) > 25.0);
}

#[test]
fn each_longer_timeout_of_the_game_is_slower_and_less_often_wrong() {
    for (timeout, false_positives, detection) in
        [("1.5s", 10.0, 0.8), ("2.5s", 3.0, 1.8), ("12s", 0.0, 11.3)]
    {
        let set = format!("detector.timeout={timeout}");
        let table = CsvTable::parse(
            &hbsim_ok(&["run", "game", "--format", "csv", "--all-columns", "--set", &set]).stdout,
        );
        let [count, mean] = ["false_positives", "detection_s_mean"]
            .map(|column| table.first().number(column).expect(column));
        assert_eq!(
            (count, (mean * 10.0).round() / 10.0),
            (false_positives, detection),
            "{timeout}"
        );
    }
}

#[test]
fn lifeguard_keeps_starved_nodes_from_evicting_healthy_ones() {
    let [with, without] = [true, false].map(|lifeguard| {
        let preset = built_in::find("swim-lifeguard").expect("it is built in");
        let mut document = Document::parse(preset.path, preset.text).expect("it is TOML");
        document.set(&format!("topology.lifeguard={lifeguard}")).expect("it is a key");
        let scenario = Scenario::read(&document).expect("it is valid");
        let runs = (0..10).filter_map(|run| run_alone(&scenario, run, &RunControl::default()));
        let opinions = runs.flat_map(|run| run.outcome.wrong_opinions);
        opinions.filter(|opinion| opinion.pair.subject > NodeId(3)).count()
    });
    assert!(without > 10 * with.max(1), "{with} and {without}");
}

/// Each fault hits one node once, in any phase. The figure is the share of runs with a false
/// positive, derived by hand.
#[test]
fn connections_survive_what_their_rules_allow() {
    const STALL: &str = "kind='pause',scope='application'";
    struct Case {
        preset: &'static str,
        change: &'static str,
        fault: &'static str,
        seconds: f64,
        share: f64,
    }

    let cases = [
        // A reply after the probe_timeout of 1 s counts. So the ping must come in the first 10 s of
        // the fault.
        Case { preset: "websocket", change: "seed=1", fault: STALL, seconds: 19.0, share: 0.0 },
        Case { preset: "websocket", change: "seed=1", fault: STALL, seconds: 30.0, share: 0.5 },
        Case { preset: "redis-cluster", change: "seed=1", fault: STALL, seconds: 14.0, share: 0.0 },
        Case { preset: "redis-cluster", change: "seed=1", fault: STALL, seconds: 19.0, share: 1.0 },
        Case {
            preset: "redis-cluster",
            change: "cluster.heartbeats_by=process",
            fault: STALL,
            seconds: 19.0,
            share: 0.0,
        },
        Case {
            preset: "grpc-keepalive",
            change: "seed=1",
            fault: STALL,
            seconds: 400.0,
            share: 0.0,
        },
        Case { preset: "worker-ttl", change: "seed=1", fault: STALL, seconds: 46.0, share: 1.0 },
        Case {
            preset: "worker-ttl",
            change: "cluster.heartbeats_by=process",
            fault: STALL,
            seconds: 46.0,
            share: 0.0,
        },
        // After a stall, pika reads first. After a pause, 80 to 110 s without a message can hold
        // two checks 65 s apart.
        Case { preset: "rabbitmq", change: "seed=1", fault: STALL, seconds: 80.0, share: 0.0 },
        Case {
            preset: "rabbitmq",
            change: "seed=1",
            fault: "kind='pause'",
            seconds: 80.0,
            share: 30.0 / 65.0,
        },
        Case {
            preset: "rabbitmq",
            change: "topology.on_resume=messages",
            fault: "kind='pause'",
            seconds: 80.0,
            share: 0.0,
        },
    ];
    for Case { preset, change, fault, seconds, share } in cases {
        const RUNS: u32 = 400;
        let built_in = built_in::find(preset).expect("a preset");
        let mut document = Document::parse(preset, built_in.text).expect("it is TOML");
        let fault = format!(
            "faults=[{{{fault},nodes='n0',at={{between=['11m','24m']}},for='{seconds}s'}}]"
        );
        for set in ["cluster.nodes=3", "duration=35m", change, &fault] {
            document.set(set).expect(set);
        }
        let scenario = Scenario::read(&document).expect("it is valid");
        let is_harmed = |run: &u32| {
            run_alone(&scenario, *run, &RunControl::default())
                .expect("nothing stops it")
                .outcome
                .false_positives
                > 0
        };
        let found = (0..RUNS).filter(is_harmed).count() as f64 / f64::from(RUNS);
        let four_standard_errors = 4.0 * (share * (1.0 - share) / f64::from(RUNS)).sqrt();
        assert!(
            (found - share).abs() <= four_standard_errors,
            "{preset} {change} {fault}: {found}"
        );
    }
}
