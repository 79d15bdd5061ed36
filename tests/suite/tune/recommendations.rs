//! The recommendations of `hbsim tune` for real systems hold when they are simulated.

use hbsim::{ConditionsInput, Metric, ScenarioInput};
use hbsim_base::statistics::Bounds;
use hbsim_test_support::slice::slice;
use serde_json::Value;

use crate::helpers::program::hbsim;
use crate::helpers::results::summary_with;

#[derive(Clone, Copy)]
struct Question {
    system: &'static str,
    nodes: u32,
    conditions: &'static str,
    /// The seconds within which a crash must be detected.
    limit: f64,
    /// The changes that `tune` recommends.
    expected: &'static str,
}

#[rustfmt::skip]
const QUESTIONS: [Question; 25] = [
    Question {
        system: "kafka-consumer", nodes: 100, conditions: "zone", limit: 40.0,
        expected: "session.timeout.ms=35s",
    },
    Question {
        system: "kafka-consumer", nodes: 30, conditions: "zone", limit: 60.0,
        expected: KEEP,
    },
    Question {
        system: "kafka-consumer", nodes: 30, conditions: "rack", limit: 15.0,
        expected: "session.timeout.ms=14s",
    },
    Question {
        system: "kubernetes-node", nodes: 100, conditions: "zone", limit: 60.0,
        expected: KEEP,
    },
    Question {
        system: "kubernetes-liveness", nodes: 20, conditions: "zone", limit: 60.0,
        expected: KEEP,
    },
    Question {
        system: "kubernetes-liveness", nodes: 20, conditions: "busy", limit: 30.0,
        expected: "periodSeconds=7s",
    },
    Question {
        system: "kafka-broker-kraft", nodes: 6, conditions: "zone", limit: 15.0,
        expected: KEEP,
    },
    Question {
        system: "elasticsearch", nodes: 12, conditions: "zone", limit: 45.0,
        expected: KEEP,
    },
    Question {
        system: "etcd-raft", nodes: 3, conditions: "rack", limit: 5.0,
        expected: KEEP,
    },
    Question {
        system: "etcd-raft", nodes: 5, conditions: "wan", limit: 5.0,
        expected: KEEP,
    },
    Question {
        system: "hdfs-datanode", nodes: 200, conditions: "rack", limit: 600.0,
        expected: "dfs.namenode.heartbeat.recheck-interval=180s",
    },
    Question {
        system: "haproxy", nodes: 10, conditions: "rack", limit: 10.0,
        expected: "inter=1.4s",
    },
    Question {
        system: "consul-check", nodes: 30, conditions: "zone", limit: 60.0,
        expected: KEEP,
    },
    Question {
        system: "aws-target", nodes: 12, conditions: "zone", limit: 60.0,
        expected: "HealthCheckIntervalSeconds=20s",
    },
    Question {
        system: "docker-swarm", nodes: 20, conditions: "rack", limit: 30.0,
        expected: KEEP,
    },
    Question {
        system: "memberlist-lan", nodes: 50, conditions: "rack", limit: 30.0,
        expected: KEEP,
    },
    Question {
        system: "ceph-osd", nodes: 36, conditions: "rack", limit: 30.0,
        expected: KEEP,
    },
    Question {
        system: "zookeeper-session", nodes: 20, conditions: "rack", limit: 40.0,
        expected: KEEP,
    },
    Question {
        system: "zookeeper-session", nodes: 20, conditions: "wan", limit: 20.0,
        expected: "sessionTimeout=16s",
    },
    Question {
        system: "redis-sentinel", nodes: 3, conditions: "zone", limit: 15.0,
        expected: "down-after-milliseconds=12s",
    },
    Question {
        system: "redis-sentinel", nodes: 6, conditions: "busy", limit: 5.0,
        expected: "down-after-milliseconds=3.5s",
    },
    Question {
        system: "mongodb", nodes: 3, conditions: "zone", limit: 15.0,
        expected: KEEP,
    },
    Question {
        system: "cassandra", nodes: 6, conditions: "wan", limit: 18.0,
        expected: "phi_convict_threshold=6",
    },
    Question {
        system: "bfd", nodes: 8, conditions: "rack", limit: 1.0,
        expected: KEEP,
    },
    Question {
        system: "akka-cluster", nodes: 9, conditions: "zone", limit: 20.0,
        expected: KEEP,
    },
];
const KEEP: &str = "";

#[test]
#[ignore = "long: run by .ci/all"]
fn answers_to_operators_change_only_what_misses_a_goal_and_hold_in_plain_runs() {
    for row in slice(8, QUESTIONS) {
        let Question { system, nodes, conditions, limit, expected } = row;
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
