//! One fault does not change how another is counted.

use crate::observers::assert_metric;

#[test]
fn a_slow_start_long_ago_does_not_make_a_restart_a_repeated_one() {
    let scenario = "cluster = { nodes = 1, startup = '10s', heartbeats_by = 'application' }
        verdict.initial_delay = '15s'
        actions.restart.takes = '2s'
        faults = [{ kind = 'crash', nodes = 'n0', at = '10s', for = '1s' },
            { kind = 'crash', nodes = 'n0', at = '70s' }]";
    assert_metric(scenario, &[], "restarts", 1.0);
    assert_metric(scenario, &[], "repeated_restarts", 0.0);
}
