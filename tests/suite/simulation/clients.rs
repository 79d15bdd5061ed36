//! What the program says about clients, health checks and actions.

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{hbsim, hbsim_ok, shows};

#[test]
fn fewer_requests_fail_if_a_node_that_loses_most_packets_is_removed() {
    let fault = "faults=[{kind='degrade',nodes='n0',loss=0.9,at='2m'}]";
    let command = format!(
        "sweep pull --nodes 10 --set clients.rate=100/s --set {fault} --sweep misses=3,1000 --format csv"
    );
    let table = CsvTable::parse(&hbsim_ok(&Vec::from_iter(command.split(' '))).stdout);
    let failed = Vec::from_iter(
        table.rows().map(|row| row.number("failed_requests_per_run").expect("a number")),
    );
    assert!(10.0 * failed[0] < failed[1], "{failed:?}");
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_built_in_sweep_shows_large_numbers_of_failed_requests() {
    let text = hbsim_ok(&["sweep", "failed-requests"]).stdout;
    assert!(text.contains(" 7670 ") && text.contains(" 33,100 "), "{text}");
}

#[test]
fn settings_that_make_no_sense_together_get_an_error_that_says_what_to_write() {
    for (scenario, change, help) in [
        ("first", "actions.remove.after=1s", "add [clients] with rate"),
        ("first", "actions.fail_over.after=1s", "or delete fail_over"),
        ("first", "clients.timeout=1s", "rate = \"100/s\""),
        ("hung-node", "clients.rate=0/s", "write a rate above zero"),
        ("hung-node", "clients.target=leader", "use the topology \"leader\" or \"lease\""),
        ("hung-node", "clients.capacity=10/s", "write at least \"20/s\""),
        ("hung-node", "clients.fencing_tokens=true", "delete fencing_tokens"),
        ("hung-node", "clients.local_share=0.5", "delete local_share"),
        ("fencing", "clients.capacity=500/s", "delete capacity"),
        ("restart-loop", "clients.learn_after=1s", "write remove = {} in [actions]"),
        ("restart-loop", "actions.fence.after=1s", "delete restart"),
        ("restart-loop", "actions.restart.again_after=1ms", "write at least \"100ms\""),
        ("fencing", "actions.remove.after=1s", "delete remove, or delete fail_over"),
        ("fencing", "clients.breaker.open_for=5s", "delete breaker"),
        ("paused-lease-holder", "actions.fail_over.after=1s", "delete fail_over in [actions]"),
        ("paused-lease-holder", "clients.capacity=500/s", "delete capacity"),
        ("paused-lease-holder", "topology.poll_every=['2s','1s']", "write the shorter one first"),
        ("etcd-raft", "clients.fencing_tokens=true", "delete fencing_tokens"),
        ("patroni", "clients.fencing_tokens=true", "write async_replication = false"),
    ] {
        let output = hbsim(&["check", scenario, "--set", change]);
        assert!(
            output.code == Some(2) && shows(&output.stderr, help),
            "{scenario} {change}: {}",
            output.stderr
        );
    }
}

#[test]
fn why_and_warnings_name_shallow_checks_actions_and_unsafe_leases() {
    for (command, expected) in [
        ("why hung-node", "heartbeats of n0 continue while it hangs"),
        ("why restart-loop", "waits until n0 reads it"),
        (
            "run kubernetes-liveness --set cluster.startup=2m --set initialDelaySeconds=60",
            "A restart loop",
        ),
        ("why fencing", "Then an action killed n0."),
        ("run fencing --trace -", "\"by_action\":true"),
        ("check paused-lease-holder --set topology.renew_deadline=1m", "there can be two leaders"),
        (
            "check paused-lease-holder --set topology.renew_deadline=1ms",
            "no node can keep the lease",
        ),
        (
            "check paused-lease-holder --set verdict.successes=2",
            "`probation` and `successes` have no effect",
        ),
    ] {
        let output = hbsim_ok(&command.split(' ').collect::<Vec<_>>());
        let text = (output.stdout + &output.stderr).replace('\n', " ");
        assert!(shows(&text, expected), "{command}: {text}");
    }
}

/// The first probe comes after 1 s on average, and the third 4 s later. Unless it is refused, it
/// fails after 1 s.
#[test]
fn each_layer_of_checks_finds_one_more_kind_of_failure() {
    let table = hbsim_ok(&["sweep", "layers", "--format", "csv", "--replications", "200"]).stdout;
    let rows = CsvTable::parse(&table);
    let never = f64::INFINITY;
    // A dead machine, a crashed process and a hang; each with a check of the machine, the process
    // and the service.
    let known = [6.0, 6.0, 6.0, never, 5.0, 5.0, never, never, 6.0];
    let found: Vec<f64> =
        rows.rows().map(|row| row.number("detection_s_mean").unwrap_or(never)).collect();
    assert!(found.len() == known.len(), "{table}");
    assert!(
        found
            .iter()
            .zip(known)
            .all(|(found, known)| *found == known || (found - known).abs() < 0.05),
        "{table}"
    );
}
