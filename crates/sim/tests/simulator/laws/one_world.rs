//! The network and its faults do not depend on the protocol that is measured on them.

use hbsim_engine::metrics::Metric::*;

use super::{assert_within, five_nodes};

const BURSTS: &str = "network.bursts={mean_good='90s',mean_bad='3s'}";

/// Five links have 32 bursts in ten minutes, and 19 % of them last more than 5 s.
#[test]
fn more_heartbeats_do_not_shorten_a_burst() {
    for interval in ["topology.interval=200ms", "topology.interval=20ms"] {
        assert_within(&five_nodes("", &[BURSTS, interval]), FalsePositivesPerRun, 4.5..=8.0);
    }
}

#[test]
fn the_backoff_of_tcp_does_not_prolong_a_burst() {
    let results = five_nodes("", &[BURSTS, "network.transport=tcp", "detector.timeout=60s"]);
    assert_within(&results, FalsePositives, 0.0..=0.0);
}
