//! A valid scenario gets a warning if it will not do what its author expects.

use crate::program::hbsim_with_input;

#[test]
fn a_key_that_other_settings_make_useless_gets_a_warning() {
    let lease = "cluster.nodes = 3\ntopology.kind = 'lease'\n\
        detector = { kind = 'timeout', timeout = '5s' }";
    for (keys, key) in [
        (
            "network = { transport = 'tcp', on_disconnect = 'suspect' }",
            "`on_disconnect` has no effect",
        ),
        (
            "clients = { rate = '1/s', async_replication = true }",
            "`async_replication` has no effect",
        ),
        ("verdict.successes = 2", "`successes` have no effect"),
    ] {
        let output = hbsim_with_input(&format!("{lease}\n{keys}"), &["check", "-"]);
        assert!(output.stderr.contains(key), "{}", output.stderr);
    }
}

#[test]
fn a_partition_from_which_swim_does_not_heal_gets_a_warning() {
    for (keys, length, is_warned) in
        [("", "2m", true), ("", "20s", false), (", reconnect_interval = '30s'", "2m", false)]
    {
        let scenario = format!(
            "cluster.nodes = 6\ntopology = {{ kind = 'swim', verdict_by = 'first'{keys} }}\n\
             faults = [{{ kind = 'partition', isolate = 'n0..n2', at = '1m', for = '{length}' }}]"
        );
        let output = hbsim_with_input(&scenario, &["check", "-"]);
        assert_eq!(
            output.stderr.contains("stay split for good"),
            is_warned,
            "{scenario}\n{}",
            output.stderr
        );
    }
}
