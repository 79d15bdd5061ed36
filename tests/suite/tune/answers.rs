//! The answers of `tune` where a detail of the system decides.

use crate::helpers::program::{hbsim_with_input, json_of};

/// This scenario does not say who answers the probes.
const CHECK: &str = "cluster.nodes = 1
    topology = { kind = 'pull', interval = '5s', probe_timeout = '2s' }
    detector = { kind = 'misses', misses = 20 }";
/// No quorum helps, because nobody hears the node.
const CUT: &str = "cluster.nodes = 20
    duration = '3d'
    topology = { kind = 'peers', interval = '1s' }
    detector = { kind = 'timeout', timeout = '5s' }
    faults = [{ kind = 'partition', isolate = 'n1', direction = 'out', at = '30s', for = '20s' }]";

/// Checks the exit code of a command, and that its output contains `expected`. The command reads
/// `scenario` as `-`.
#[track_caller]
fn assert_answer(scenario: &str, command: &str, code: i32, expected: &str) {
    let output = hbsim_with_input(scenario, &Vec::from_iter(command.split(' ')));
    let text = output.stdout + &output.stderr;
    let words = Vec::from_iter(text.split_whitespace()).join(" ");
    assert_eq!(output.code, Some(code), "{command}\n{text}");
    assert!(words.contains(expected), "{command}\nshould say: {expected}\n{text}");
}

#[test]
#[ignore = "long: run by .ci/all"]
fn a_slow_start_needs_a_limit_of_its_own() {
    assert_answer(
        "",
        "tune kubernetes-liveness --nodes 1 --set cluster.startup=45s",
        1,
        "restarts loop",
    );
    assert_answer(
        "",
        "tune kubernetes-liveness --nodes 1 --set cluster.startup=45s --detect 1m",
        0,
        "Use startupProbe.failureThreshold=7.",
    );
    assert_answer(
        "",
        "tune kubernetes-liveness --nodes 1 --survive start=45s",
        0,
        "Use startupProbe.failureThreshold=7.",
    );
    assert_answer(
        "",
        "tune kubernetes-liveness --nodes 1 --set cluster.startup=25s --set \
         startupProbe.failureThreshold=2",
        1,
        "restarts loop",
    );
    assert_answer(
        "",
        "tune docker-healthcheck --nodes 1 --survive start=4m",
        0,
        "Use start_period=300s.",
    );
    assert_answer(
        "",
        "tune kubernetes-liveness --nodes 1 --set startupProbe.failureThreshold=60",
        0,
        "a start of 5",
    );
    // The first of five probes can come at once.
    assert_answer(
        "",
        "tune kubernetes-liveness --nodes 5 --set periodSeconds=5 --set failureThreshold=5",
        0,
        "a start of 19 s",
    );
    // A closed port fails a TCP check, and fails every check without its timeout.
    assert_answer(
        "",
        "tune kubernetes-liveness --nodes 3 --set probe=tcpSocket --survive start=90s",
        0,
        "Use startupProbe.failureThreshold=",
    );
    assert_answer(
        "",
        "tune docker-healthcheck --nodes 1 --survive start=150s",
        0,
        "Use start_period=",
    );
    assert_answer(
        "",
        "run kubernetes-liveness --nodes 5 --set cluster.startup=33s",
        0,
        "A restart loop",
    );
    assert_answer("", "tune restart-loop", 1, "restarts loop");
}

#[test]
#[ignore = "long: run by .ci/all"]
fn a_check_that_cannot_see_a_pause_gets_a_warning() {
    assert_answer(
        "",
        "tune haproxy --nodes 4 --survive pause=30s",
        0,
        "cannot see a frozen process",
    );
}

#[test]
#[ignore = "long: run by .ci/all"]
fn a_stall_stops_the_heartbeats_unless_the_scenario_says_otherwise() {
    assert_answer(CHECK, "tune - --survive stall=3m", 0, "Use detector.misses=");
    assert_answer(CHECK, "tune - --survive stall=1m", 0, "A stall counts as a pause");
}

#[test]
#[ignore = "long: run by .ci/all"]
fn trials_begin_after_the_first_push_pull() {
    // After the first push-pull, plain runs need 34 s. Before it, they need 28 s.
    assert_answer(
        "",
        "tune memberlist-wan --nodes 5 --set gossip_wan.probe_interval=3s --set \
         gossip_wan.suspicion_mult=5 --set gossip_wan.retransmit_mult=3 --set \
         conditions={name='calm'} --detect 31s",
        0,
        "Use gossip_wan.",
    );
    // Plain runs need 243 s. Trials took 227 s before the first push-pull, and 260 s with four
    // crashes at once.
    let review = json_of(
        "",
        "tune memberlist-wan --nodes 40 --set gossip_wan.probe_interval=3s --set \
         gossip_wan.suspicion_mult=38 --set gossip_wan.retransmit_mult=3 --set \
         conditions={name='calm'}",
    );
    assert_eq!(review["current"]["detects_kill_s"].as_f64().map(f64::round), Some(242.0));
    // A push-pull also spreads a refutation. With a pause of 3 s, 3000 plain runs have 18 false
    // positives before the first push-pull, and one after it. Early trials missed the goal.
    assert_answer(
        "",
        "tune memberlist-lan --nodes 8 --set gossip_lan.suspicion_mult=40 --survive 3s",
        0,
        "With your settings, a node survives",
    );
    // With a pause of 9 s, 1000 plain runs have two false positives. Trials only survived 5.2 s
    // when the pauses of one run were spread over a push-pull interval.
    assert_answer(
        "",
        "tune memberlist-lan --nodes 20 --set gossip_lan.suspicion_mult=7",
        0,
        "survives a pause of 9.4 s",
    );
}

#[test]
fn a_parameter_without_an_effect_is_named() {
    assert_answer("", "tune haproxy --nodes 2 --set retries=2", 0, "retries is not simulated");
}

#[test]
#[ignore = "long: run by .ci/all"]
fn why_leaves_a_long_outage_to_tune() {
    assert_answer(CUT, "why -", 0, "ask hbsim tune. Try: --set detector.timeout=22s");
}

#[test]
#[ignore = "long: run by .ci/all"]
fn answers_agree_with_the_real_servers() {
    // With 3800 ms, real OpenSearch removed the node in half of the outages.
    assert_answer(
        "",
        "tune elasticsearch --nodes 4 --in rack --detect 15s --survive 10s",
        0,
        "timeout=4500ms",
    );
    // Real HAProxy marked a paused server down after 2.3 to 4.2 s.
    assert_answer(
        "",
        "tune haproxy --nodes 3 --set option=tcp-check --set inter=3s --set fall=1 --set \
         timeout_check=2s",
        0,
        "a pause of 1.9 s",
    );
    // There a frozen process took 47 to 48 s.
    assert_answer(
        "",
        "tune haproxy --nodes 3 --set option=httpchk --set inter=3s --set fastinter=1s --set \
         timeout_check=15s --detect 20s",
        0,
        "instead of 50",
    );
}

#[test]
#[ignore = "long: run by .ci/all"]
fn settings_are_only_changed_if_that_is_needed_and_helps() {
    assert_answer(
        "",
        "tune rabbitmq --nodes 10 --survive outage=20s",
        0,
        "With your settings, a node survives",
    );
    assert_answer(
        "",
        "tune etcd-raft --nodes 2 --survive 60s",
        1,
        "were still undetected when their trial ended",
    );
    assert_answer(
        "",
        "tune consul-check --nodes 10 --in rack --detect 10s",
        0,
        "That meets the goal",
    );
    assert_answer("", "tune cascade --in quiet --survive 10s", 0, "Use detector.misses=");
    assert_answer(
        "",
        "tune rolling-restart --in quiet --detect 10s",
        0,
        "Your settings meet the goal",
    );
}

/// Plain runs detect a crash after 2 s while the watchdogs tick together, and after 2.29 s once
/// restarts have spread them.
#[test]
fn trials_allow_for_watchdogs_that_tick_at_different_times() {
    const THREE_VOTES: &str = "cluster.nodes = 4\n\
        topology = { kind = 'peers', interval = '1s', quorum = 3 }\n\
        detector = { kind = 'misses', misses = 2, count_by = 'ticks' }";
    assert_answer(THREE_VOTES, "tune - --in quiet --detect mean<2.15s", 0, "Use ");
}

/// The series once mixed the defaults with the user's values, and pasted `inter 45ms` with `fall 1`.
#[test]
#[ignore = "long: run by .ci/all"]
fn the_series_begins_at_the_values_of_the_user() {
    const HAPROXY: &str = "tune haproxy --nodes 3 --set option=httpchk";
    const LIVENESS: &str = "tune kubernetes-liveness --nodes 3";
    for (preset, options, expected) in [
        (HAPROXY, "--set timeout_check=5s --detect 10s", "inter=1400ms and timeout check=1400ms."),
        (HAPROXY, "--set timeout_check=2s --detect 6s", "inter=900ms and timeout check=900ms."),
        (
            HAPROXY,
            "--set timeout_check=1s --survive slow=3s",
            "inter=3400ms and timeout check=3400ms.",
        ),
        (HAPROXY, "--set inter=10s --survive pause=60s", "Use fall="),
        (
            LIVENESS,
            "--set periodSeconds=30 --set timeoutSeconds=10 --detect 30s",
            "periodSeconds=6 and timeoutSeconds=6.",
        ),
        (
            LIVENESS,
            "--set periodSeconds=60 --set timeoutSeconds=60 --survive stall=420s",
            "Use failureThreshold=",
        ),
    ] {
        assert_answer("", &format!("{preset} {options}"), 0, expected);
    }
}

const WITH_PAUSES: &str = "cluster.nodes = 5\ntopology.kind = 'centralized'
    detector = { kind = 'timeout', timeout = '20s' }
    faults = [{ kind = 'pause', nodes = 'n0', every = '2m', for = '8s' }]";

#[test]
fn false_positives_are_named_but_never_change_the_advice() {
    let both_counts = "the new settings had 4 false positives, and yours had none.";
    assert_answer(WITH_PAUSES, "tune - --detect 6s", 0, both_counts);
    let own_count = "your settings had 4 false positives. Your settings meet the goal";
    assert_answer(WITH_PAUSES, "tune - --detect 10s --set timeout=5s", 0, own_count);
}

#[test]
fn a_met_goal_for_the_detection_is_said_to_be_for_a_single_failure() {
    const LIMIT: &str = "is only checked for a single failure; to see the effect of other faults";
    for (options, is_said) in [
        ("--detect 30s", true),
        ("--detect 10s", true),
        ("--detect 30s --survive 5s", true),
        ("--detect 30s --set faults=[]", true),
        ("--detect 30s --set topology=peers --set faults.0.nodes=n0..n2", true),
        // No goal for the detection is met here.
        ("--detect 5s --survive 1m", false),
        ("--survive 5s", false),
    ] {
        let command = format!("tune - {options}");
        let output = hbsim_with_input(WITH_PAUSES, &Vec::from_iter(command.split(' '))).stdout;
        let words = Vec::from_iter(output.split_whitespace()).join(" ");
        assert_eq!(words.contains(LIMIT), is_said, "{command}\n{output}");
        assert!(words.contains("other faults can delay a detection"), "{command}\n{output}");
    }
}

/// In the first batch of trials, a split vote gives this scenario a limit of 423 ms.
#[test]
fn the_upper_limit_of_the_detection_time_is_near_its_estimate() {
    let answer = json_of("", "tune raft-paper");
    let [value, high] = ["value", "high"]
        .map(|field| answer["current"]["detection"][field].as_f64().expect("it is a number"));
    assert!(high <= 1.25 * value, "{value} s has the upper limit {high} s");
}

#[test]
#[ignore = "long: run by .ci/all"]
fn a_count_from_a_sample_says_that_it_is_an_estimate() {
    let command = "tune - --detect 12s --nodes 50 --set topology=gossip --set follow=sample";
    assert_answer(
        WITH_PAUSES,
        command,
        0,
        "false positives (estimated from a sample of the nodes)",
    );
}

#[test]
#[ignore = "long: run by .ci/all"]
fn promises_that_real_servers_have_refuted_are_gone() {
    let mongodb = json_of("", "tune mongodb --nodes 3 --set electionTimeoutMillis=4500");
    assert!(mongodb["current"]["detection"]["high"].as_f64() >= Some(5.175), "{mongodb}");
    let keepalived = json_of("", "tune vrrp --nodes 2 --set advert_int=10");
    assert!(keepalived["current"]["survives_pause_s"].as_f64() < Some(20.7), "{keepalived}");
}

#[test]
#[ignore = "long: run by .ci/all"]
fn advice_for_keepalived_names_the_version_for_which_it_holds() {
    let from_version_3 = "tune vrrp --nodes 2 --set advert_int=0.5 --survive 10s --detect 20s";
    assert_answer("", from_version_3, 0, "advert_int 6 version 2");
    let from_version_2 = "tune vrrp --nodes 2 --set advert_int=10 --set version=2 --detect 40s";
    assert_answer("", from_version_2, 0, "meet the goal");
}

#[test]
#[ignore = "long: run by .ci/all"]
fn only_settings_that_stay_are_said_to_need_a_further_line() {
    let output =
        hbsim_with_input("", &["tune", "zookeeper-session", "--nodes", "3", "--survive", "40s"]);
    assert!(output.stdout.contains("maxSessionTimeout") && !output.stdout.contains("only take"));
}

#[test]
#[ignore = "long: run by .ci/all"]
fn pasted_lines_can_be_given_back() {
    let [follower, leader] = ["follower", "leader"]
        .map(|role| format!("--set cluster.fault_detection.{role}_check.timeout"));
    let tune = format!("tune elasticsearch --nodes 3 --detect 15s {follower}=3500ms {leader}");
    assert_answer("", &format!("{tune}=3500ms"), 0, "Your settings meet the goal");
    assert_answer("", &format!("{tune}=9s"), 1, "cannot tell");
}

/// In the first few trials, this setting seems too slow. Its row in the table meets both goals.
#[test]
#[ignore = "long: run by .ci/all"]
fn a_setting_that_meets_the_goals_in_its_review_is_advised() {
    let command = "tune memberlist-lan --nodes 4 --survive pause=20s --detect 35s";
    assert_answer("", command, 0, "Use gossip_lan.probe_interval=4500ms");
}
