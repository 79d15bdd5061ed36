//! Sessions of ZooKeeper in Java processes whose garbage collection was real.

use serde::Deserialize;

use super::{file, read_rows};
use crate::helpers::results::metric;

/// How often the sessions with one timeout expired in one process.
#[derive(Deserialize)]
struct Row {
    test: String,
    collector: String,
    timeout_ms: u32,
    expiries: f64,
}

#[test]
fn a_replay_of_the_same_period_lets_about_as_many_sessions_expire() {
    /// Each replays the log in another phase.
    const NODES: f64 = 20.0;

    let rows: Vec<Row> = read_rows(&file("gc/expiries.csv"));
    for (name, minutes) in [("first", 30), ("second", 15)] {
        let mut real = 0.0;
        let mut simulated = 0.0;
        for Row { collector, timeout_ms, expiries, .. } in
            rows.iter().filter(|row| row.test == name)
        {
            let scenario = format!(
                "zookeeper-session --nodes {NODES} --set tickTime=500 --set sessionTimeout={timeout_ms} \
                 --set faults=[] --set warmup=0s --set duration={minutes}m --in quiet \
                 --gc validation/real-servers/gc/{name}-{collector}.log.gz"
            );
            real += expiries;
            simulated += metric("false_positives", &scenario) / NODES;
        }
        assert!((simulated / real - 1.0).abs() < 0.3, "{name}: {simulated} instead of {real}");
    }
}
