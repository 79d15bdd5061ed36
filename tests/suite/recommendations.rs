//! The recommendations of `hbsim tune` for real systems hold when they are simulated.

use hbsim::{ConditionsInput, Metric, ScenarioInput};
use hbsim_base::statistics::Bounds;
use hbsim_test_support::slice::slice;
use serde_json::Value;

use crate::library::summary_with;
use crate::program::hbsim;

/// A system, its nodes, its conditions, and the seconds within which a crash must be detected. Then
/// the changes that `tune` recommends.
const QUESTIONS: [(&str, u32, &str, f64, &str); 25] = [
    ("kafka-consumer", 100, "zone", 40.0, "session.timeout.ms=38s"),
    ("kafka-consumer", 30, "zone", 60.0, KEEP),
    ("kafka-consumer", 30, "rack", 15.0, "session.timeout.ms=14s"),
    ("kubernetes-node", 100, "zone", 60.0, KEEP),
    ("kubernetes-liveness", 20, "zone", 60.0, KEEP),
    ("kubernetes-liveness", 20, "busy", 30.0, "periodSeconds=5s failureThreshold=4"),
    ("kafka-broker-kraft", 6, "zone", 15.0, KEEP),
    ("elasticsearch", 12, "zone", 45.0, KEEP),
    ("etcd-raft", 3, "rack", 5.0, KEEP),
    ("etcd-raft", 5, "wan", 5.0, KEEP),
    ("hdfs-datanode", 200, "rack", 600.0, "dfs.namenode.heartbeat.recheck-interval=180s"),
    ("haproxy", 10, "rack", 10.0, "inter=1s fall=4"),
    ("consul-check", 30, "zone", 60.0, KEEP),
    ("aws-target", 12, "zone", 60.0, "HealthCheckIntervalSeconds=15s UnhealthyThresholdCount=2"),
    ("docker-swarm", 20, "rack", 30.0, KEEP),
    ("memberlist-lan", 50, "rack", 30.0, KEEP),
    ("ceph-osd", 36, "rack", 30.0, KEEP),
    ("zookeeper-session", 20, "rack", 40.0, KEEP),
    ("zookeeper-session", 20, "wan", 20.0, "sessionTimeout=17s"),
    ("redis-sentinel", 3, "zone", 15.0, "down-after-milliseconds=13s"),
    ("redis-sentinel", 6, "busy", 5.0, "down-after-milliseconds=3.6s"),
    ("mongodb", 3, "zone", 15.0, KEEP),
    ("cassandra", 6, "wan", 18.0, "phi_convict_threshold=6"),
    ("bfd", 8, "rack", 1.0, KEEP),
    ("akka-cluster", 9, "zone", 20.0, KEEP),
];
const KEEP: &str = "";

#[test]
#[ignore = "long: run by .ci/all"]
fn answers_to_operators_change_only_what_misses_a_goal_and_hold_in_plain_runs() {
    for (system, nodes, conditions, limit, expected) in slice(8, QUESTIONS) {
        let cluster = format!("{system} --nodes {nodes} --in {conditions}");
        let command = format!("tune {cluster} --detect {limit}s --format json");
        let output = hbsim(&Vec::from_iter(command.split(' ')));
        assert_eq!(output.code, Some(0), "{command}\n{}", output.stderr);

        let result: Value = serde_json::from_str(&output.stdout).expect("JSON");
        let current = &result["current"];
        let recommendation = &result["recommendation"];
        let changes = texts(&recommendation["set"]);
        assert_eq!(changes.join(" "), expected, "{command}");
        assert_eq!(texts(&current["misses"]).is_empty(), changes.is_empty(), "{command}");
        assert_eq!(current == recommendation, changes.is_empty(), "{command}");

        let margin = if changes.is_empty() { 1.0 } else { 0.95 };
        let promised = recommendation["detection"]["high"].as_f64().expect("a time");
        assert!(promised < margin * limit, "{command}");
        assert!(texts(&recommendation["warnings"]).is_empty(), "{command}");
        assert_eq!(warnings(&cluster, &changes), warnings(&cluster, &[]), "{command}");

        let mut scenario = ScenarioInput::built_in(system).expect("a system");
        scenario.conditions = Some(ConditionsInput::BuiltIn(conditions.to_owned()));
        let simulated = p99_of_500_crashes(scenario, nodes, &changes, limit);
        assert!(simulated.low < limit, "{command}: {simulated:?}");
    }
}

fn texts(list: &Value) -> Vec<&str> {
    list.as_array().expect("a list").iter().map(|text| text.as_str().expect("a text")).collect()
}

/// What `check` says about a cluster with these changes.
fn warnings(cluster: &str, changes: &[&str]) -> String {
    let mut arguments = vec!["check"];
    arguments.extend(cluster.split(' '));
    arguments.extend(changes.iter().flat_map(|change| ["--set", change]));
    hbsim(&arguments).stderr
}

/// The crashes are far enough apart for a cluster that detects them within `limit` seconds.
fn p99_of_500_crashes(scenario: ScenarioInput, nodes: u32, changes: &[&str], limit: f64) -> Bounds {
    let has_leader = ["etcd-raft", "mongodb"].contains(&&*scenario.name);
    let crashed = if has_leader { "leader" } else { "random:1" };
    // An observer of Akka waits longer after its own start, until it has learned the intervals.
    let (start, distance) =
        if scenario.name == "akka-cluster" { (100.0 * limit, 16.0137) } else { (600.0, 4.0137) };
    let every = distance * limit;
    let length = 2.0 * limit;
    let latest = start + limit;

    let mut changes = Vec::from_iter(changes.iter().map(ToString::to_string));
    changes.extend([
        format!(
            "faults=[{{kind='crash',nodes='{crashed}',at={{between=['{start}s','{latest}s']}},\
             every='{every:.3}s',for='{length}s'}}]"
        ),
        format!("duration={:.0}s", start - 1.0 + 50.0 * every),
        format!("cluster.nodes={nodes}"),
        "replications=10".to_owned(),
        "seed=2".to_owned(),
    ]);
    summary_with(scenario, &changes).estimate(Metric::DetectionP99).into()
}
