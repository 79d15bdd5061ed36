//! A failover of Redis Sentinel needs a majority, and the answer says so.

use crate::helpers::program::hbsim;
use crate::helpers::results::metric;

#[test]
fn a_failover_of_sentinel_needs_a_majority_of_all_sentinels() {
    const CRASH: &str = "kind='crash',nodes=['n0','m0','m1']";
    for (sentinels, fault, failovers) in [
        (4, CRASH, 0.0),
        (5, CRASH, 1.0),
        (5, "kind='partition',isolate=['n0','m0..m2']", 0.0),
        (5, "kind='partition',isolate=['n0','m0..m1']", 1.0),
        (5, "kind='partition',isolate='m0..m1',for='1m'", 0.0),
        (5, "kind='degrade',loss=1,nodes=['n0','m0..m2'],stagger='1ms'", 0.0),
        (5, "kind='degrade',loss=1,nodes=['n0','m0..m1'],stagger='1ms'", 1.0),
    ] {
        let scenario = format!(
            "redis-sentinel --nodes 1 --set topology.monitors={sentinels}
            --set faults=[{{{fault},at='1m'}}]"
        );
        assert_eq!(metric("failovers_per_run", &scenario), failovers, "{scenario}");
        let command = format!("run {scenario}");
        let text = hbsim(&Vec::from_iter(command.split_whitespace())).stdout.replace('\n', " ");
        assert_eq!(text.contains("needs a majority"), failovers == 0.0, "{text}");
    }
}
