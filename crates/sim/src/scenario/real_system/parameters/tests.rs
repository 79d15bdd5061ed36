//! The parameters of the built-in systems.

mod contradictions;

use hbsim_base::config::Document;
use hbsim_test_support::built_in;

use crate::scenario::real_system::not_simulated::NotSimulated;
use crate::scenario::{Scenario, full_path};

/// A system with these arguments of `--set`, separated by spaces. Names can have any of their
/// spellings.
fn read(system: &str, sets: &str) -> Result<Scenario, String> {
    let system = built_in::find(system).expect(system);
    let mut document = Document::parse(system.path, system.text)?;
    for (key, value) in sets.split_whitespace().filter_map(|set| set.split_once('=')) {
        document.set(&format!("{}={value}", full_path(&document, key)?))?;
    }
    Ok(Scenario::read(&document)?)
}

#[test]
fn every_parameter_agrees_with_the_keys_of_its_system() {
    for system in built_in::systems() {
        // The plain check of HAProxy refuses a timeout for replies.
        let base = if system.name() == "haproxy" { "option=httpchk " } else { "" };
        let unchanged = read(system.path, base.trim()).expect(system.path);
        for parameter in unchanged.real_system.parameters.iter().filter(|one| one.words.is_empty())
        {
            let name = &parameter.name;
            let default = parameter.default;
            let with = |value: f64| {
                read(system.path, &format!("{base}{}={value}", parameter.name_in_formulas()))
                    .expect(name)
            };
            assert_eq!(with(default).to_resolved_toml(), unchanged.to_resolved_toml(), "{name}");
            // Twice as much would break a rule of the system.
            let is_limited =
                ["leader-elect-renew-deadline", "loop_wait", "retry_timeout", "quorum"]
                    .contains(&&**name)
                    || name.ends_with(".probe_timeout");
            let value = match default {
                0.0 => 1000.0,
                ..1.0 => default - parameter.step,
                _ if is_limited => default / 2.0,
                _ => default * 2.0,
            };
            let change =
                format!("{name}: {} → {}", parameter.format(default), parameter.format(value));
            let mut changed = with(value).real_system.changed_parameters();
            changed.retain(|one| !unchanged.real_system.changed_parameters().contains(one));
            assert_eq!(changed[0], change);
        }
    }
}

#[test]
fn a_parameter_sets_the_keys_that_depend_on_it() {
    for (system, parameters, keys) in [
        ("kafka-consumer", "session.timeout.ms=20s", "detector.timeout=20s"),
        (
            "kafka-consumer",
            "session.timeout.ms=20000 topology.interval=2s",
            "detector.timeout=20s topology.interval=2s",
        ),
        (
            "haproxy",
            "option=httpchk inter=1s",
            "cluster.heartbeats_by=application topology.interval=1s topology.probe_timeout=1s",
        ),
        (
            "haproxy",
            "option=httpchk timeout_check=5s inter=1s",
            "cluster.heartbeats_by=application topology.interval=1s topology.probe_timeout=5s \
             topology.connect_within=1s",
        ),
        ("hdfs-datanode", "dfs.heartbeat.interval=1", "topology.interval=1s detector.timeout=610s"),
        (
            "zookeeper-session",
            "sessionTimeout=45s",
            "detector.timeout=45s topology.interval=15s network.reconnect_after=15s \
             network.connect_timeout=15s",
        ),
        (
            "etcd-raft",
            "heartbeat-interval=300 election-timeout=2s",
            "topology.interval=300ms topology.election_timeout=['1.5s','3.3s'] \
             detector.timeout=3.3s topology.tick=300ms network.connect_timeout=2.8s",
        ),
    ] {
        let resolved = |sets| read(system, sets).expect(sets).to_resolved_toml();
        assert_eq!(resolved(parameters), resolved(keys));
    }

    for (system, both) in [
        ("kafka-consumer", "session.timeout.ms=20000 detector.timeout=9s"),
        // This value switches the key off.
        ("haproxy", "fastinter=0 topology.retry_interval=500ms"),
    ] {
        assert!(
            read(system, both).is_err_and(|error| error.contains("also set directly")),
            "{both}"
        );
    }
}

#[test]
fn settings_are_accepted_as_configurations_write_them() {
    for (system, written, meant) in [
        ("kafka-consumer", "max_poll_interval_ms=600000", "topology.stall_limit=10m"),
        ("kubernetes-liveness", "livenessProbe.timeoutSeconds=15", "topology.probe_timeout=15s"),
        ("kubernetes-leader-election", "LeaseDuration=1m30s", "detector.timeout=90s"),
        ("kubernetes-leader-election", "retryPeriod=500ms", "leader-elect-retry-period=0.5"),
        ("akka-cluster", "akka.cluster.failure-detector.threshold=12", "detector.threshold=12.0"),
        ("eureka", "eureka.instance.lease-renewal-interval-in-seconds=10", "topology.interval=10s"),
        ("memberlist-lan", "SuspicionMult=6", "topology.suspicion_mult=6"),
        (
            "kubernetes-liveness",
            "livenessProbe.initialDelaySeconds=30",
            "verdict.initial_delay=30s",
        ),
        ("consul-check", "failures_before_critical=0", ""),
    ] {
        let resolved = |sets| read(system, sets).expect(sets).to_resolved_toml();
        assert_eq!(resolved(written), resolved(meant), "{written}");
    }
}

#[test]
fn a_setting_that_is_not_simulated_gets_a_note_and_changes_nothing() {
    for system in built_in::systems() {
        let unchanged = read(system.path, "").expect(system.path);
        assert_eq!(unchanged.real_system.notes_on_ignored_settings(|_| true).next(), None);
        for name in unchanged.real_system.not_simulated.iter().flat_map(NotSimulated::names) {
            let scenario = read(system.path, &format!("{}=7", name.replace(' ', "_"))).expect(name);
            assert_eq!(scenario.to_resolved_toml(), unchanged.to_resolved_toml(), "{name}");
            let note = format!("{name} is not simulated: ");
            assert!(scenario.warnings().iter().any(|warning| warning.starts_with(&note)), "{name}");
        }
    }
}

#[test]
fn what_the_system_refuses_is_an_error() {
    for (system, sets, error) in [
        ("cassandra", "phi_convict_threshold=17", "must be at most 16"),
        ("cassandra", "phi_convict_threshold=8s", "must be a number"),
        ("cassandra", "phi=9", "use phi_convict_threshold"),
        ("cassandra", "detector={kind='misses'} phi_convict_threshold=9", "has no effect"),
        ("kubernetes-liveness", "periodSeconds=1500ms", "must be a multiple of 1"),
        (
            "kubernetes-liveness",
            "readinessProbe.periodSeconds=5",
            "is not a parameter of this system",
        ),
        ("kafka-consumer", "session.timeout=20s", "did you mean `session.timeout.ms`?"),
        ("etcd-raft", "heartbeat-interval=300", "at least 5 times heartbeat-interval"),
        ("cassandra", "phi_convict_threshold=9 parameters=[{name='a'}]", "equals"),
        ("etcd-raft", "rules.0.when=timeout<1s", "this is not a parameter"),
        // In a suggested command, cmd.exe would expand the variable to a quote, and write the file.
        ("cassandra", "parameters.0.name=%CMDCMDLINE:*exe=%>victim.txt", "is not a valid name"),
        ("cassandra", "parameters.0.name=''", "is not a valid name"),
        ("haproxy", "parameters.3.words.0.names=['a>b']", "`a>b` is not a valid name"),
    ] {
        let text = read(system, sets).expect_err(sets);
        assert!(text.contains(error), "{text}");
    }
}

#[test]
fn mechanisms_that_cannot_work_in_a_system_are_errors() {
    for (system, sets, error) in [
        ("vrrp", "network.reconnect_after=1s", "has no effect with transport"),
        ("vrrp", "topology.expiry_is_final=true", "cannot refuse a heartbeat"),
        ("haproxy", "network.connect_timeout=1s", "has no effect with connection"),
        ("cassandra", "network.connection=per-request", "only use lasting connections"),
        ("elasticsearch", "network.on_disconnect=probe", "fixed-rate"),
        ("elasticsearch", "topology.replaced_after=5s", "cannot be combined"),
        ("etcd-raft", "network.connect_timeout=1ns", "nothing but connect"),
        ("etcd-raft", "network.reconnect_delay=['2s','1s']", "the shorter one first"),
        ("etcd-raft", "topology.tick=1h", "longer than the election timeout"),
        ("etcd-raft", "topology.election_delay=5s", "before the votes are requested"),
        ("zookeeper-quorum", "topology.pre_vote=false", "without pre-votes"),
    ] {
        let text = read(system, sets).expect_err(sets);
        assert!(text.contains(error), "{text}");
    }
}

#[test]
fn a_needed_line_is_printed_below_its_own_place() {
    let scenario = read("zookeeper-session", "sessionTimeout=58s").expect("it is valid");
    assert_eq!(
        scenario.real_system.lines_to_paste()[1..],
        ["sessionTimeout=58000", "# zoo.cfg", "maxSessionTimeout=58000"]
    );
}

#[test]
fn traps_and_lines_to_paste_do_not_depend_on_how_a_value_was_set() {
    for sets in ["node-monitor-grace-period=30s", "detector.timeout=30s"] {
        let scenario = read("kubernetes-node", sets).expect(sets);
        assert!(scenario.warnings()[0].contains("one dead HTTP/2 connection"));
        assert_eq!(
            scenario.real_system.lines_to_paste()[2..],
            ["# kube-controller-manager", "--node-monitor-grace-period=30s"]
        );
    }
    assert!(
        read("kubernetes-node", "node-monitor-grace-period=60")
            .expect("valid")
            .real_system
            .traps()
            .is_empty()
    );
}

#[test]
fn keys_that_depend_on_the_size_of_the_cluster_follow_it() {
    for (sets, interval, quorum) in [
        ("cluster.nodes=3", "2s", 2),
        ("cluster.nodes=6", "5s", 4),
        ("cluster.nodes=20", "7.5s", 11),
        ("cluster.nodes=6 cluster-node-timeout=4000", "2s", 4),
        ("cluster.nodes=6 topology.quorum=2", "5s", 2),
    ] {
        let text = read("redis-cluster", sets).expect(sets).to_resolved_toml().expect(sets);
        let keys = [format!("\ninterval = \"{interval}\"\n"), format!("\nquorum = {quorum}\n")];
        assert!(keys.iter().all(|key| text.contains(key)), "{sets}\n{text}");
    }
}

#[test]
fn a_parameter_can_follow_one_with_a_space_in_its_name() {
    let text = built_in::find("worker-ttl").expect("a preset").text;
    let following = |name: &str| {
        let renamed =
            text.replace("ttl", "my_ttl").replace("name = \"my_ttl\"", &format!("name = '{name}'"));
        let scenario = Scenario::from_toml(&renamed).expect("it is valid");
        let followers = scenario.real_system.following_parameters(&[(name, 2.0)]);
        format!("{:?}", Vec::from_iter(followers.iter().map(|(one, value)| (&one.name, value))))
    };
    assert_eq!(["my_ttl", "my ttl"].map(following), [r#"[("scan_every", 1.0)]"#; 2]);
}

#[test]
fn the_size_of_a_system_is_the_sum_of_its_regions() {
    let detection = |sets| read("redis-cluster", sets).expect(sets).topology_model().detection;
    assert_eq!(detection("cluster={regions={a=15,b=15}}"), detection("cluster.nodes=30"));
}
