//! Nodes that are busy or far away, and so answer late.

use serde_json::Value;

use crate::helpers::program::{hbsim, hbsim_ok};
use crate::helpers::results::metric;

/// The output of a command whose arguments have no spaces.
fn output(command: &str) -> String {
    hbsim_ok(&Vec::from_iter(command.split_whitespace())).stdout
}

fn delay(round_trip_s: f64) -> String {
    let latency = round_trip_s / 2.0;
    format!("--set faults=[{{kind='degrade',nodes='n0',added_latency='{latency}s',at='2m'}}]")
}

#[test]
fn every_topology_evicts_busy_nodes_unless_a_separate_thread_has_the_heartbeats() {
    // Without a limit, pull gets a late reply every few seconds, and evicts nobody.
    let pull = "pull --set probe_timeout=1s";
    for kind in ["centralized", pull, "gossip", "hierarchical", "peers", "swim"] {
        let scenario = format!("surge --set topology.kind={kind}");
        assert!(metric("false_positives_overload", &scenario) > 0.0, "{kind}");
        let cured = format!("{scenario} --set heartbeats_by=process");
        assert_eq!(metric("false_positives", &cured), 0.0, "{kind}");
        assert_eq!(metric("failed_requests_per_run", &cured), 0.0, "{kind}");
    }
}

/// The heartbeat of 120 s arrives at 123 s, and is acknowledged at 126 s. Over TCP, the next one
/// waits for that, and arrives at 129 s. Later ones are only shifted.
#[test]
fn tcp_falls_silent_for_one_round_trip_when_a_delay_begins() {
    for (transport, timeout, false_positives) in
        [("udp", "5.5s", 0.0), ("tcp", "5.5s", 1.0), ("tcp", "6.5s", 0.0)]
    {
        let scenario =
            format!("surge --set transport={transport} --set timeout={timeout} {}", delay(6.0));
        assert_eq!(metric("false_positives", &scenario), false_positives, "{scenario}");
    }
}

/// From 10 s to 40 s, the node gets 1.6 s of work per second. So a heartbeat that is due at `t` waits
/// for 0.6 × (t − 10). The next one is due at the first whole second after that. After the surge, the
/// backlog of 18 s shrinks by 0.6 s per second.
#[test]
fn the_heartbeats_of_one_node_are_as_late_as_its_backlog_is_long() {
    let trace = output(
        "run surge --nodes 1 --replications 1 --set duration=65s --set timeout=1m --set phase=aligned
        --set clients.rate=40/s --set faults.0.at=10s --set faults.0.for=30s --trace -",
    );
    let events = trace.lines().map(|line| serde_json::from_str::<Value>(line).expect("JSON"));
    let sent = events.filter(|event| event["step"] == "sent");
    let times = Vec::from_iter(sent.filter_map(|event| event["sent_s"].as_f64()).skip(10));

    let by_hand = [10.0, 11.6, 13.2, 16.4, 21.2, 29.2, 42.0, 59.2];
    assert_eq!(times.len(), by_hand.len(), "{times:?}");
    assert!(
        times.iter().zip(by_hand).all(|(time, known)| (time - known).abs() < 0.002),
        "{times:?}"
    );
}

#[test]
fn a_surge_fails_the_requests_that_find_no_room() {
    // For 60 s, 2400 requests per second meet a capacity of 1200.
    for (clients, failed) in [
        ("", 0.0),
        (",capacity='100/s'", 72_000.0),
        (",capacity='100/s',backlog=1000", 72_000.0 - 12.0 * 1000.0),
    ] {
        let scenario = format!(
            "surge --set heartbeats_by=process --set clients={{rate='600/s',timeout='1m'{clients}}}"
        );
        assert!((metric("failed_requests_per_run", &scenario) - failed).abs() < 1.0, "{clients}");
        let requests = 600.0 * 540.0 + 2400.0 * 60.0;
        assert!((metric("availability", &scenario) - (1.0 - failed / requests)).abs() < 1e-5);
    }
}

#[test]
fn the_usual_network_fails_as_many_requests_as_a_degradation_of_all_nodes() {
    for clients in [
        "",
        "--set clients.retries=2",
        "--set clients.retries=2 --set clients.capacity=100/s --set clients.backlog=10",
        "--set actions.fail_over={}",
    ] {
        for (usual, degraded) in
            [("loss=0.5", "loss=0.5"), ("latency=601ms", "added_latency='600ms'")]
        {
            let scenario =
                format!("surge --set timeout=5m --set clients={{rate='10/s'}} {clients}");
            let fault = format!("faults=[{{kind='degrade',nodes='all',at='0s',{degraded}}}]");
            let expected = metric("failed_requests_per_run", &format!("{scenario} --set {fault}"));
            let found = metric(
                "failed_requests_per_run",
                &format!("{scenario} --set faults=[] --set {usual}"),
            );
            assert!(
                expected > 0.0 && (found / expected - 1.0).abs() < 0.01,
                "{clients} {usual}: {found}, {expected}"
            );
        }
    }
}

#[test]
fn a_late_reply_counts_as_long_as_the_real_system_waits_for_it() {
    for (preset, harmless_s, harmful_s) in [
        ("redis-sentinel", 14.0, 16.0),
        ("akka-cluster", 3.0, 5.0),
        ("akka-remote", 10.0, 13.0),
        ("nats", 230.0, 250.0),
        ("haproxy", 1.9, 2.1),
        ("zookeeper-session", 9.5, 10.5),
        // A heartbeat arrives every 2 × (interval + round trip), as long as the broker can connect.
        ("kafka-broker-kraft", 2.4, 2.7),
        ("kafka-broker-kraft --set broker.session.timeout.ms=60000", 9.5, 10.5),
        ("kafka-broker-kraft-3", 4.4, 4.6),
    ] {
        let evictions = |seconds| {
            metric(
                "false_positives",
                &format!("{preset} --nodes 3 --set warmup=0s {}", delay(seconds)),
            )
        };
        assert!(evictions(harmless_s) == 0.0 && evictions(harmful_s) > 0.0, "{preset}");
    }
}

/// A real controller exits if replies take 6 s, but not with 4 s, or with a deadline of 20 s.
#[test]
fn a_request_for_a_kubernetes_lease_has_half_of_the_renew_deadline() {
    let longer = "--set leader-elect-lease-duration=30s --set leader-elect-renew-deadline=20s";
    for (round_trip_s, changes, exits) in [(4.0, "", false), (6.0, "", true), (6.0, longer, false)]
    {
        let slow = delay(round_trip_s).replace("n0", "leader");
        let count =
            metric("false_positives", &format!("kubernetes-leader-election {slow} {changes}"));
        assert_eq!(count > 0.0, exits, "{round_trip_s} {changes}");
    }
}

/// A round takes 30 s of grace, 10 s to start, and three failed probes: 70 s from 1.5 min on.
#[test]
fn a_pod_that_stays_slow_is_restarted_again_and_again() {
    let scenario = "kubernetes-liveness --nodes 1 --set duration=1h
        --set faults=[{kind='slow',nodes='n0',added_delay='3s',at='1m'}]";
    assert_eq!(metric("restarts_per_run", scenario), 50.0);
    assert_eq!(metric("restarts_per_run", &format!("{scenario} --set timeoutSeconds=4")), 0.0);
}

#[test]
fn tune_changes_the_setting_that_helps_a_slow_node() {
    for (preset, setting) in [
        ("kubernetes-liveness", "timeoutSeconds"),
        ("haproxy", "inter"),
        ("kafka-broker-kraft", "broker.session.timeout.ms"),
        ("pull --set probe_timeout=1s", "topology.probe_timeout"),
    ] {
        let scenario = format!("{preset} --nodes 3 --set faults=[]");
        let answer = output(&format!("tune {scenario} --survive slow=3s --format json"));
        let answer: Value = serde_json::from_str(&answer).expect("JSON");
        let changes = answer["recommendation"]["set"].as_array().expect(preset).iter();
        let changes =
            String::from_iter(changes.filter_map(|set| Some(format!(" --set {}", set.as_str()?))));
        assert!(changes.contains(&format!(" {setting}=")), "{preset}:{changes}");

        let slow = format!("{preset} --nodes 3 --set loss=0 {}", delay(3.0));
        assert!(metric("false_positives", &slow) > 0.0, "{preset}");
        assert_eq!(metric("false_positives", &format!("{slow}{changes}")), 0.0, "{preset}");
    }
}

#[test]
fn tune_lengthens_a_probe_timeout_that_is_too_short_for_the_network() {
    let answer = output(
        "tune pull --nodes 3 --set faults=[] --set probe_timeout=300ms --set latency=200ms --detect 5s",
    );
    assert!(answer.contains("--set topology.probe_timeout=0.45s"), "{answer}");
}

#[test]
fn tune_recommends_nothing_that_makes_the_loss_of_the_monitor_more_harmful() {
    for goal in ["5s", "8s"] {
        let output =
            hbsim(&["tune", "kafka-broker-kraft", "--nodes=5", "--format=json", "--detect", goal]);
        let answer: Value = serde_json::from_str(&output.stdout).expect("JSON");
        let [old, new] = ["current", "risky"].map(|row| answer[row]["harmful_takeovers"].as_f64());
        let headline = answer["answer"].as_str().expect("a text");

        assert!(output.code == Some(1) && new > old, "{answer}");
        assert!(headline.contains("real controller outages fenced"), "{headline}");
    }
}
