//! The options of `hbsim tune`, and the parts of its answer.

use std::assert_matches;
use std::fs;

use hbsim_test_support::slice::slice;
use serde_json::{Value, json};

use crate::helpers::program::{ProgramOutput, hbsim, hbsim_ok, scratch, utf8};

fn tune(arguments: &str) -> ProgramOutput {
    hbsim(&format!("tune {arguments}").split(' ').collect::<Vec<_>>())
}

/// The result as JSON. With goals, the exit code must be 0 exactly if it has a recommendation.
fn result(arguments: &str) -> Value {
    result_with(arguments, &[])
}

/// The same with further arguments that can contain spaces, as a path can.
fn result_with(arguments: &str, further: &[&str]) -> Value {
    let line = format!("tune {arguments} --format json");
    let output = hbsim(&[&Vec::from_iter(line.split(' ')), further].concat());
    let result: Value = serde_json::from_str(&output.stdout).expect(&output.stderr);
    let is_missed = result["verdict"].is_string() && result["recommendation"].is_null();
    assert_eq!(output.code, Some(is_missed.into()), "{arguments}");
    result
}

#[test]
fn a_recommendation_has_settings_to_paste_and_limits_that_meet_the_goals() {
    let result = result("kafka-consumer --nodes 20 --detect 40s --survive pause=20s");
    assert_eq!(result["conditions"], "in a cloud zone");
    let recommendation = &result["recommendation"];
    assert_eq!([&recommendation["interval"], &recommendation["timeout"]], ["3s", "35s"]);
    assert!(recommendation["settings"].to_string().contains("session.timeout.ms=35000"));

    let detection = &recommendation["detection"];
    let [low, value, high] = ["low", "value", "high"].map(|key| detection[key].as_f64());
    assert!([Some(0.0), low, value, high, Some(40.0)].is_sorted(), "{recommendation}");
    assert_eq!((&detection["goal"], &detection["met"]), (&json!("p99 < 40s"), &json!(true)));
    assert!(recommendation["survives_pause_s"].as_f64() >= Some(20.0), "{recommendation}");
}

/// A search along such a key would leave the other keys of its setting behind.
#[test]
fn with_a_goal_a_system_takes_no_interval_no_timeout_and_no_key_of_a_setting_directly() {
    const TOPOLOGY: &str = "topology={kind='centralized',interval='10s',acknowledge=true}";
    for (system, change, key) in [
        ("zookeeper-session", "detector.timeout=30s", "detector.timeout"),
        ("zookeeper-session", "topology.interval=10s", "topology.interval"),
        ("zookeeper-session", "detector={kind='timeout',timeout='30s'}", "detector.timeout"),
        ("zookeeper-session", TOPOLOGY, "topology.interval"),
        ("yarn", "detector={kind='timeout',timeout='600s'}", "detector.timeout"),
        ("hdfs-datanode", "detector.check.every=30s", "detector.check.every"),
        ("mongodb", "topology.election_timeout.0=4s", "topology.election_timeout.0"),
        ("etcd-raft", "detector.timeout=3s", "detector.timeout"),
        ("kafka-consumer", "detector.timeout=30s", "detector.timeout"),
        ("mongodb", "detector={kind='timeout',timeout='12s'}", "detector.timeout"),
        ("vrrp", "detector={kind='timeout',timeout='9s'}", "detector.timeout"),
        ("cassandra", "detector.threshold=12", "detector.threshold"),
        ("cassandra", "detector={kind='timeout',timeout='9s'}", "detector.timeout"),
        ("zookeeper-session", "network.reconnect_after=5s", "network.reconnect_after"),
    ] {
        for goal in ["--survive 30s", "--detect 20s"] {
            let output = tune(&format!("{system} --nodes 3 --set {change} {goal}"));
            assert_eq!(output.code, Some(2), "{system} {change} {goal}");
            assert!(output.stderr.contains(&format!("{key} is set directly")), "{}", output.stderr);
        }
    }
}

/// Otherwise `sessionTimeout=40000` would seem to survive 27 s, although it only survives 26 s.
#[test]
fn with_a_goal_a_copy_of_a_system_must_have_the_keys_that_its_settings_give() {
    let preset = include_str!("../../../scenarios/systems/zookeeper-session.toml");
    let file = scratch("tune-edited-copy").join("copy.toml");
    for (line, edited, is_refused) in [
        ("timeout = \"30s\"", "timeout = \"40s\"", true),
        ("interval = \"10s\"", "interval = \"5s\"", true),
        ("replications = 20", "replications = 10", false),
    ] {
        assert!(preset.contains(line), "{line}");
        fs::write(&file, preset.replace(line, edited)).expect("the copy can be written");

        let output = hbsim(&["tune", utf8(&file), "--nodes=2", "--survive=27s"]);
        assert_eq!(output.code, Some(if is_refused { 2 } else { 0 }), "{edited}");
        assert_eq!(output.stderr.contains("by setting sessionTimeout"), is_refused, "{edited}");

        // Without a goal, neither the table nor the next steps name the setting.
        let review = hbsim_ok(&["tune", utf8(&file), "--nodes=2", "--all"]).stdout;
        assert_eq!(review.contains("interval  timeout"), is_refused, "{review}");
        assert_eq!(review.contains("--sweep sessionTimeout"), !is_refused, "{review}");
        assert_eq!(review.contains("add a goal"), !is_refused, "{review}");
    }
}

#[test]
fn a_key_can_be_set_directly_without_a_goal_or_if_it_belongs_to_no_setting() {
    for question in [
        "zookeeper-session --set detector.timeout=30s",
        "zookeeper-session --set detector=misses --set detector.misses=3 --detect 1m",
        "kafka-consumer --set detector.timeout=30s",
        "kafka-consumer --set network.loss=0.001 --detect 1m",
    ] {
        let output = tune(&format!("{question} --nodes 2"));
        assert_eq!(output.code, Some(0), "{question}: {}", output.stderr);
    }
}

#[test]
fn repeating_the_detector_of_a_system_does_not_change_the_advice() {
    for (question, detector) in [
        ("zookeeper-session --nodes 2 --survive pause=30s", "timeout"),
        ("mongodb --nodes 3 --detect 8s", "timeout"),
    ] {
        let [plain, repeated] = [question, &format!("{question} --set detector={detector}")]
            .map(|question| result(question)["recommendation"].clone());
        assert!(plain.is_object(), "{question}");
        assert_eq!(repeated, plain, "{question}");
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn without_a_recommendation_the_missed_goal_and_a_way_out_are_named() {
    let tune = |detect: f64| {
        result(&format!("kafka-consumer --nodes 60 --detect {detect}s --survive pause=30s"))
    };
    let impossible = tune(25.0);
    assert_eq!(impossible["quick"]["misses"], json!(["survival"]));
    let slower = impossible["tolerant"]["detection"]["high"].as_f64().expect("a slower setting");
    assert!(tune(slower.ceil())["recommendation"].is_object());
}

#[test]
#[ignore = "long: run by .ci/all"]
fn goals_that_are_not_shown_are_not_met() {
    assert_not_met(&[
        ("kubernetes-node --nodes 20 --detect 30s --survive pause=10s", "HTTP/2"),
        ("patroni --detect 3s", "accepts no ttl below 20"),
        ("kubernetes-node --nodes 20 --detect 2s", "shorter times are risky or do not help"),
    ]);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn no_goal_is_met_if_heartbeats_do_not_get_through() {
    assert_not_met(&[(
        "first --nodes 30 --detect 10s --set network.loss=1.0",
        "a node was marked down for",
    )]);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn an_overloaded_monitor_gets_an_interval_that_leaves_it_idle_time() {
    let found = &result("first --survive 1s --set cluster.capacity.per_message=1s --nodes 30")["recommendation"];
    assert!(found["messages_per_s"].as_f64().is_some_and(|load| load < 0.99), "{found}");
}

/// Each row has the arguments, and words of the reason.
fn assert_not_met(rows: &[(&str, &str)]) {
    for (arguments, reason) in rows {
        let output = tune(arguments);
        let text = output.stdout.replace('\n', " ");
        assert!(
            output.code == Some(1)
                && text.starts_with("hbsim has found no ")
                && text.contains(reason),
            "{arguments}\n{text}{}",
            output.stderr
        );
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_series_of_an_own_scenario_scales_the_timeout_and_if_necessary_the_interval() {
    for (rule, options, interval, timeout) in [
        ("settings that meet the goals stay", "--detect 20s --survive 2s", "5s", "15s"),
        ("the interval stays, and 20 % are a margin", "--detect 80s --survive 30s", "5s", "60s"),
        ("the timeout covers three heartbeats", "--detect 10s", "2.5s", "8s"),
        ("without a goal for speed, the timeout is just long enough", "--survive 18s", "5s", "35s"),
        (
            "settings of --set that meet the goals stay",
            "--detect 10s --set topology.interval=4s --set detector.misses=2",
            "4s",
            "8s",
        ),
        (
            "unless the timeout is only one interval",
            "--detect 10s --set topology.interval=4s --set detector.misses=1",
            "2.5s",
            "8s",
        ),
        ("otherwise they change", "--detect 10s --set detector.misses=4", "2.5s", "8s"),
        ("near goals need more heartbeats", "--detect 10s --survive 6s", "1.5s", "10s"),
    ] {
        let found = &result(&format!("first --nodes 30 --in zone {options}"))["recommendation"];
        assert_eq!([&found["interval"], &found["timeout"]], [interval, timeout], "{rule}");
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn recommended_values_are_round() {
    for question in slice(
        3,
        [
            "leader --nodes 3 --set interval=500ms \
         --set election_timeout=['3.1s','5.397s'] --survive 6s",
            "leader --nodes 3 --set interval=500ms \
         --set election_timeout=['3.1s','5.397s'] --detect 4s",
            "leader --nodes 3 --set interval=500ms --set election_timeout=['2s','2s'] --survive 3.7s",
            "first --nodes 30 --set interval=1500ms --survive 7.77s",
            "first --nodes 30 --detect 7.77s",
            "cassandra --nodes 3 --survive 23.4s",
            "worker-ttl --nodes 3 --detect 17.3s",
            "patroni --survive 43.21s",
        ],
    ) {
        let changes = result(question)["recommendation"]["set"].to_string();
        let numbers = changes.split(|letter: char| !letter.is_ascii_digit() && letter != '.');
        let digits = numbers.map(|number| number.replace('.', "").trim_matches('0').len());
        assert_matches!(digits.max(), Some(1..=2), "{question}: {changes}");
    }
}

/// Seven questions from public threads.
#[test]
#[ignore = "long: run by .ci/all"]
fn questions_of_operators_get_the_change_that_solved_their_problem() {
    let worker = "first --nodes 30 --set interval=20s --set \
        detector={kind='timeout',timeout='60s',check={every='30s'}}";
    for (thread, question, answer) in [
        (
            "mitodl/ol-infrastructure#5449",
            "kubernetes-readiness --nodes 3 --survive stall=37s",
            "Use failureThreshold=5.",
        ),
        (
            "Mellanox/network-operator#3256",
            "kubernetes-leader-election --survive outage=60s",
            "Use leader-elect-lease-duration=90s and leader-elect-renew-deadline=85s.",
        ),
        (
            "docling-project/docling-jobkit#102",
            worker,
            "With your settings, a single crash is detected within 8",
        ),
        (
            "aio-libs/aiokafka#848",
            "kafka-consumer --nodes 2 --survive stall=7m --set max_poll_records=500 --set \
             request_timeout_ms=40000",
            "Use max.poll.interval.ms=500000.",
        ),
        (
            "openstack-k8s-operators/openstack-operator#1545",
            "kubernetes-eviction --nodes 6 --detect 180s",
            "Use tolerationSeconds=80.",
        ),
        (
            "daydreamlive/DEMON#248",
            "websocket --nodes 10 --survive stall=60s",
            "Use ping_timeout=70.",
        ),
        ("pika/pika#930", "rabbitmq --nodes 3 --survive stall=10m", "Use heartbeat=450."),
    ] {
        let ProgramOutput { code, stdout, stderr } = tune(question);
        let is_expected =
            code == Some(0) && stdout.starts_with(answer) && stdout.lines().count() <= 36;
        assert!(is_expected, "{thread}\n{stdout}{stderr}");
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn a_stall_and_a_pause_each_get_the_setting_that_helps() {
    let poll = "max.poll.interval.ms=500s";
    let session = "session.timeout.ms=500s";
    for (goals, changes) in [
        ("--survive 7m", json!([session, poll])),
        ("--survive 60s", json!(["session.timeout.ms=80s"])),
        ("--survive stall=7m", json!([poll])),
        // Some clients refuse a session that is longer than the limit for polls.
        ("--survive outage=7m", json!([session, poll])),
        ("--survive stall=7m --detect 20s", json!(["session.timeout.ms=18s", poll])),
    ] {
        let result = result(&format!("kafka-consumer --nodes 2 --in quiet {goals}"));
        assert_eq!(result["recommendation"]["set"], changes, "{goals}");
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_headline_and_the_lines_to_paste_name_exactly_what_must_change() {
    let lease = "--set leaseDuration=137s --set renewDeadline=107s --set retryPeriod=26s";
    for (question, changes, line) in slice(
        5,
        [
            (
                "kubernetes-liveness --nodes 3 --survive stall=21s",
                "failureThreshold=4",
                "failureThreshold: 4",
            ),
            (
                "kubernetes-liveness --nodes 3 --set timeoutSeconds=5 --set periodSeconds=3 --survive \
             30s",
                "failureThreshold=8",
                "failureThreshold: 8",
            ),
            (
                "kubernetes-eviction --nodes 6 --survive 10m",
                "tolerationSeconds=700",
                "tolerationSeconds: 700",
            ),
            (
                "consul-check --nodes 3 --survive 25s",
                "failures_before_critical=2",
                "failures_before_critical = 2",
            ),
            ("haproxy --set option=httpchk --nodes 4 --survive stall=20s", "fall=6", "fall 6"),
            (
                "kafka-consumer --nodes 6 --set session.timeout.ms=10000 --survive pause=20s",
                "session.timeout.ms=25000",
                "session.timeout.ms=25000",
            ),
            (
                &format!("kubernetes-leader-election {lease} --survive 120s"),
                "leader-elect-retry-period=20s, leader-elect-lease-duration=180s and \
                 leader-elect-renew-deadline=157s",
                "--leader-elect-renew-deadline=157s",
            ),
            ("rabbitmq --nodes 3 --survive stall=15m", "heartbeat=700", "heartbeat=700"),
            (
                "aws-target --nodes 3 --survive 10m",
                "HealthCheckIntervalSeconds=90 and UnhealthyThresholdCount=10",
                "90",
            ),
        ],
    ) {
        let result = result(question);
        let answer = result["answer"].as_str().expect("a text");
        assert!(answer.starts_with(&format!("Use {changes}. ")), "{question}: {answer}");
        let lines = result["recommendation"]["settings"].as_array().expect("a list").iter();
        let lines: Vec<&str> =
            lines.filter_map(Value::as_str).filter(|line| !line.starts_with('#')).collect();
        assert_eq!(lines.len(), changes.matches('=').count(), "{question}: {lines:?}");
        assert!(lines.iter().any(|own| own.contains(line)), "{question}: {lines:?}");
    }
}

/// A heartbeat every 5 s and a timeout of 15 s survive anything below 10 s.
#[test]
fn without_goals_the_current_settings_are_reviewed() {
    let result = result("first --nodes 30");
    assert!(result["verdict"].is_null() && result["recommendation"].is_null());
    for key in ["survives_pause_s", "survives_outage_s"] {
        assert!((9.0..10.0).contains(&result["current"][key].as_f64().expect(key)), "{result}");
    }
    let answer = result["answer"].as_str().expect("a text");
    for part in ["within 15", "survives a pause of 9", "an outage of 9"] {
        assert!(answer.contains(part), "{answer}");
    }
}

/// After an outage of 1.7 s, TCP sends again only 3.3 s after its start. The followers then often
/// elect another leader.
#[test]
#[ignore = "long: run by .ci/all"]
fn an_outage_that_causes_an_election_is_not_survived() {
    let outage = &result("etcd-raft --set election-timeout=3400")["current"]["survives_outage_s"];
    assert!(outage.as_f64().is_some_and(|seconds| (1.0..1.7).contains(&seconds)), "{outage}");
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_answer_says_what_it_rests_on() {
    let log = "--gc scenarios/measured/gc.log";
    for (arguments, code, part) in [
        (format!("kafka-consumer --nodes 30 {log}"), 0, "rare faults of zone"),
        (format!("kafka-consumer --nodes 30 {log} --in quiet"), 0, "gc.log alone (17.1 min)"),
        (
            "split-brain --detect 1m".to_owned(),
            0,
            "leaves out the partition in faults.0, which occurs only once",
        ),
        ("bfd --nodes 2 --survive stall=1m".to_owned(), 0, "A stall counts as a pause"),
        ("cockroachdb --nodes 3 --detect 5s".to_owned(), 0, "meets the goal in the model."),
        ("cockroachdb --nodes 3 --detect 6.5s".to_owned(), 0, "a margin below 20 %"),
        (
            "patroni --set failsafe_mode=true --detect 1m".to_owned(),
            1,
            "failsafe_mode is not simulated",
        ),
        (
            "kafka-consumer --nodes 2 --set request.timeout.ms=5000 --survive slow=9s".to_owned(),
            1,
            "hbsim cannot tell",
        ),
        ("haproxy --nodes 2 --set downinter=500ms".to_owned(), 0, "downinter is not simulated"),
        ("haproxy --nodes 2 --detect 1s".to_owned(), 1, "no advisable setting"),
    ] {
        let output = tune(&arguments);
        let answer = output.stdout.replace('\n', " ");
        assert!(
            output.code == Some(code) && answer.contains(part),
            "{arguments}\n{answer}{}",
            output.stderr
        );
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_recommended_scenario_can_be_run() {
    let out = scratch("tune-out").join("found");
    let output = hbsim_ok(&[
        "tune",
        "kafka-consumer",
        "--detect",
        "40s",
        "--format",
        "json",
        "--out",
        utf8(&out),
    ]);
    assert_eq!(fs::read_to_string(out.join("result.json")).expect("the result"), output.stdout);
    let goal = "expect=[{metric='detection_s_p50',above='30s',below='38s'}]";
    hbsim_ok(&["run", utf8(&out.join("recommended.toml")), "--set", goal]);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn simulated_results_do_not_depend_on_the_threads() {
    for question in slice(
        1,
        ["cassandra --nodes 3 --detect 30s", "etcd-raft --nodes 3 --survive 1s", "cascade"],
    ) {
        let [one, five] = [1, 5].map(|threads| result(&format!("{question} --threads {threads}")));
        assert_eq!(one, five, "{question}");
    }
}

#[test]
fn startup_probes_allow_a_start_until_the_last_one() {
    for (period, allowed) in [(5, 45.0), (20, 180.0)] {
        let result = result(&format!(
            "kubernetes-liveness --nodes 1 --set \
            startupProbe.failureThreshold=10 --set startupProbe.periodSeconds={period}"
        ));
        let survived = result["current"]["survives_start_s"].as_f64().expect("a length");
        assert!((0.9 * allowed..=allowed).contains(&survived), "{period}: {survived}");
    }
}

/// Each log has a silence of 12 s or more.
#[test]
#[ignore = "long: run by .ci/all"]
fn a_silence_in_a_log_rules_out_a_shorter_timeout() {
    let reply =
        |number: u32| format!("64 bytes from 10.0.0.2: icmp_seq={number} ttl=62 time=0.4 ms\n");
    let frozen = |number| {
        format!("[{}.000000] {}", 1_793_672_045 + number + 60 * (number / 1800), reply(number))
    };
    let pause = |second| format!("[{second}.000s][info][gc] GC(1) Pause Mark Start 0.015ms\n");
    let stall = "[3600.000s][info][gc] Allocation Stall (heartbeat) 12000.123ms\n";
    let file = scratch("tune-silences").join("log");
    for (option, log, cause) in [
        (
            "--ping",
            (1..3600).chain(36_600..40_000).map(reply).collect::<String>(),
            "an outage of 33,001 s",
        ),
        ("--ping", (1..3600).map(frozen).collect(), "a pause of 61 s"),
        ("--gc", (0..3590).step_by(10).map(pause).collect::<String>() + stall, "a pause of 12 s"),
    ] {
        fs::write(&file, log).expect("the log can be written");
        let question = "kafka-consumer --nodes 5 --in quiet --detect 10s";
        let result = result_with(question, &[option, utf8(&file)]);
        assert_eq!(result["quick"]["misses"], json!(["survival"]), "{result}");
        assert!(result["answer"].as_str().is_some_and(|text| text.contains(cause)), "{result}");
    }
}

/// The log has a pause of 12 s.
#[test]
fn with_any_goal_the_longest_logged_pause_must_be_survived() {
    let file = scratch("tune-logged-pause").join("gc.log");
    let pause =
        |(second, length)| format!("[{second}.000s][info][gc] GC(1) Pause Full {length}.0ms\n");
    let log = [(60, 20), (600, 12_000), (3600, 300)].map(pause).concat();
    fs::write(&file, log).expect("the log can be written");

    for (goal, timeout, words) in [
        ("--seed 1", Value::Null, "do not survive a replay"),
        ("--survive outage=5s", json!("30s"), "and 2.1 times their longest pause (12 s)"),
        ("--survive pause=5s", json!("30s"), "and 2.1 times"),
        ("--survive pause=30s", json!("40s"), "and 3 times"),
        ("--detect 22s", json!("20s"), "and only 1.3 times"),
    ] {
        let cluster = "kafka-consumer --nodes 4 --set session.timeout.ms=6000 --in quiet";
        let result = result_with(&format!("{cluster} {goal}"), &["--gc", utf8(&file)]);
        let answer = result["answer"].as_str().expect("a text");
        assert!(
            result["recommendation"]["timeout"] == timeout && answer.contains(words),
            "{goal}: {answer}"
        );
    }
}

#[test]
fn only_a_recommendation_is_written_as_a_scenario() {
    for (options, verdict, is_written) in [
        ("--survive stall=7m", json!("met"), true),
        ("--survive stall=7m --set group.instance.id=a", json!("unknown"), false),
        ("--survive 20s --detect 10s", json!("not_met"), false),
        ("--seed 1", Value::Null, false),
    ] {
        let out = scratch("tune-written").join("out");
        let question = format!("kafka-consumer --nodes 4 {options}");
        let result = result_with(&question, &["--out", utf8(&out)]);
        assert_eq!(result["verdict"], verdict, "{options}");
        assert_eq!(out.join("recommended.toml").exists(), is_written, "{options}");
    }
}

/// A late heartbeat delays a detection by up to 3 s, so the p99 is hard to estimate.
#[test]
fn a_quick_enough_setting_is_found_in_spite_of_heavy_jitter() {
    let reply = |number: u32| {
        // The golden ratio spreads the shares evenly. The tail is that of a Pareto distribution.
        let milliseconds = (20.0 / (f64::from(number) * 0.618_033_988_7).fract()).min(3000.0);
        format!("64 bytes from 10.0.0.2: icmp_seq={number} ttl=62 time={milliseconds:.1} ms\n")
    };
    let file = scratch("tune-jitter").join("log");
    fs::write(&file, (1..=3600).map(reply).collect::<String>()).expect("the log can be written");
    let question = "measured-network --nodes 20 --in quiet --detect 3s";
    let result = result_with(question, &["--ping", utf8(&file)]);
    assert_eq!(result["recommendation"]["detection"]["met"], true, "{result}");
    assert_eq!(result["recommendation"]["misses"], json!([]), "{result}");
}

#[test]
fn the_series_has_an_answer_wherever_it_starts() {
    const OWN: &str = "gc-pauses --nodes 2 --set faults=[] --in quiet";
    for (command, words) in [
        (
            "haproxy --nodes 1 --set inter=10s --set fall=5 --survive slow=5s --detect 40s",
            "meets both goals",
        ),
        ("kafka-consumer --nodes 1 --survive stall=3h", "Use max.poll.interval.ms=12000000."),
        (&format!("{OWN} --set timeout=0.5s --detect 60s"), "a timeout of 45 s"),
        (&format!("{OWN} --set timeout=3s --set interval=3s --detect 2s"), "an interval of 500 ms"),
        ("zookeeper-session --nodes 1 --set sessionTimeout=60000", "with maxSessionTimeout=60000"),
    ] {
        let answer = result(command)["answer"].to_string();
        assert!(answer.contains(words), "{command}: {answer}");
    }
}

#[test]
fn a_setting_that_survives_a_log_has_no_false_positive_in_a_plain_run() {
    const OWN: &str = "gc-pauses --nodes 2 --survive 1s";
    const PROBE: &str = "kubernetes-liveness --nodes 1 --detect 60s";
    for (command, event) in [
        (OWN, "kind='latency',for='40s',latency='12s'"),
        (OWN, "kind='loss',for='6s',loss=1"),
        (PROBE, "kind='latency',for='40s',latency='4s'"),
    ] {
        let log = format!("kind='replay',nodes='each',period='5m',events=[{{at='10s',{event}}}]");
        let result = result(&format!("{command} --in quiet --set faults=[{{{log}}}]"));
        assert_eq!(result["recommendation"]["false_positives"], 0, "{result}");
        assert!(!result["answer"].to_string().contains("still undetected"), "{result}");
    }
}

/// With a short history, phi would learn enough from the first pause to survive a longer one.
#[test]
fn a_log_is_replayed_when_the_window_of_phi_is_full() {
    let phi = "gc-pauses --nodes 2 --in quiet --set detector={kind='phi',acceptable_pause='3s'}";
    for (second, is_survived) in [("3400ms", true), ("4s", false)] {
        let events = format!(
            "{{at='10s',kind='pause',for='3400ms'}},{{at='30s',kind='pause',for='{second}'}}"
        );
        let log = format!("kind='replay',nodes='each',period='1h',events=[{events}]");
        let answer = tune(&format!("{phi} --set faults=[{{{log}}}]")).stdout;
        assert_eq!(!answer.contains("do not survive a replay"), is_survived, "{answer}");
    }
}
