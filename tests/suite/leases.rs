//! How a leader or a monitor loses its role when it is cut off.

use crate::program::json_of;

const MONITOR: &str = "topology = { kind = 'centralized', interval = '1s' }\n\
    detector = { kind = 'timeout', timeout = '5s' }";

#[test]
fn a_lease_changes_hands_once_even_if_messages_take_no_time() {
    let scenario = "cluster.nodes = 4\ntopology = { kind = 'lease', interval = '1s' }\n\
        detector = { kind = 'timeout', timeout = '3s' }\n\
        network.latency = { kind = 'constant', value = '0s' }\n\
        faults = [{ kind = 'partition', isolate = 'leader', at = '20s', for = '10s' }]";
    let run = json_of(scenario, "run - --replications 1 --all-columns");
    assert_eq!(run[0]["two_leaders_s"], 0.0, "{run}");
}

/// The monitor is isolated for 8 s. It would declare all nodes dead after 5 s, and is only replaced
/// after 10 s.
#[test]
fn a_monitor_exits_even_if_it_could_be_replaced_later() {
    let scenario = format!(
        "cluster.nodes = 4\n{MONITOR}\n\
         faults = [{{ kind = 'partition', isolate = 'm0', at = '1m', for = '8s' }}]"
    );
    let false_positives = |options: &str| {
        let command = format!("run - --replications 1 --set topology.replaced_after=10s {options}");
        json_of(&scenario, &command)[0]["false_positives"].as_f64().expect("a count")
    };
    assert_eq!([false_positives(""), false_positives("--set topology.exits_after=3s")], [4.0, 0.0]);
}
