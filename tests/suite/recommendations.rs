//! The recommendations of `hbsim tune` hold when they are simulated.
//!
//! With `SNAPSHOTS=overwrite`, the long tests write the table in
//! `docs/guides/recommendations.md`.

use std::fs;
use std::sync::Mutex;

use hbsim::internals::{Bounds, built_in, round_to_two_digits, short_number};
use hbsim::{ConditionsInput, InputFile, Metric, ScenarioInput, Span};
use serde_json::Value;

use crate::golden::assert_stored;
use crate::library::summary_with;
use crate::program::{hbsim, hbsim_with_input, project};
use crate::slice::slice;

const MONTH_S: f64 = 30.0 * 86_400.0;

fn number(value: &Value) -> f64 {
    value.as_f64().expect("a number")
}

/// Simulates a system in conditions with changes, and returns a metric.
fn simulate(system: &str, conditions: &str, changes: &[String], metric: Metric) -> Bounds {
    let mut scenario = ScenarioInput::built_in(system).expect("a system");
    scenario.conditions = Some(ConditionsInput::File(InputFile::new("conditions", conditions)));
    summary_with(scenario, changes).estimate(metric).into()
}

/// The false positives of a system in ten runs of this length.
fn false_positives(system: &str, conditions: &str, changes: &[String], seconds: f64) -> Bounds {
    let run = [
        "faults=[]",
        "replications=10",
        "warmup=300s",
        &format!("duration={:.0}s", seconds + 300.0),
    ]
    .map(str::to_owned);
    simulate(system, conditions, &[changes, &run].concat(), Metric::FalsePositives)
}

/// Questions of operators: a system, its nodes, the conditions and two goals. Then the changes that
/// `tune` recommends.
const QUESTIONS: [(&str, Option<&str>); 20] = [
    ("kafka-consumer 100 zone 40s 1/quarter", None),
    ("kafka-consumer 30 zone 60s 1/month", KEEP),
    ("kubernetes-node 100 zone 60s 1/month", None),
    ("kubernetes-liveness 20 zone 60s 1/month", KEEP),
    ("kafka-broker-kraft 6 zone 15s 1/month", KEEP),
    ("elasticsearch 12 zone 45s 1/month", KEEP),
    ("etcd-raft 3 rack 5s 1/month", KEEP),
    ("hdfs-datanode 200 rack 10m 1/year", Some("dfs.namenode.heartbeat.recheck-interval=150s")),
    ("haproxy 10 rack 10s 1/month", Some("inter=1s fall=4")),
    ("consul-check 30 zone 60s 1/month", KEEP),
    (
        "aws-target 12 zone 60s 1/month",
        Some("HealthCheckIntervalSeconds=15s UnhealthyThresholdCount=2"),
    ),
    ("docker-swarm 20 rack 30s 1/month", KEEP),
    ("memberlist-lan 50 rack 30s 1/week", KEEP),
    ("ceph-osd 36 rack 30s 1/month", KEEP),
    ("zookeeper-session 20 rack 40s 1/month", KEEP),
    ("redis-sentinel 3 zone 15s 1/quarter", Some("down-after-milliseconds=13s")),
    ("mongodb 3 zone 15s 1/month", KEEP),
    ("cassandra 12 zone 30s 1/month", KEEP),
    ("bfd 8 rack 1s 2/month", None),
    ("akka-cluster 9 zone 20s 1/week", Some("acceptable-heartbeat-pause=16s")),
];
const KEEP: Option<&str> = Some("");

fn texts(list: &Value) -> Vec<&str> {
    list.as_array().expect("a list").iter().map(|text| text.as_str().expect("a text")).collect()
}

/// The quickest questions whose answers are to keep the settings, to change them, and that there
/// are none.
#[test]
#[ignore = "long: run by .ci/all"]
fn answers_to_operators_change_only_what_misses_a_goal_and_do_not_contradict_themselves() {
    check_answers(|system| ["zookeeper-session", "haproxy", "bfd"].contains(&system));
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_answers_to_all_operators_do_the_same() {
    check_answers(|_| true);
}

fn check_answers(is_asked: fn(&str) -> bool) {
    for (question, expected) in QUESTIONS {
        let words: Vec<&str> = question.split(' ').collect();
        let [system, nodes, conditions, detect, rate] = words[..] else { panic!("{question}") };
        if !is_asked(system) {
            continue;
        }
        let cluster = [system, "--nodes", nodes, "--in", conditions];
        let goals = ["--detect", detect, "--false-positives", rate, "--format", "json"];
        let output = hbsim(&[&["tune"], &cluster[..], &goals].concat());
        let result: Value = serde_json::from_str(&output.stdout).expect(&output.stderr);
        let (current, recommendation) = (&result["current"], &result["recommendation"]);
        assert_eq!(texts(&current["misses"]).is_empty(), expected == KEEP, "{question}");
        assert_eq!(output.code, Some(expected.is_none().into()), "{question}");
        let Some(expected) = expected else { continue };
        let changes = texts(&recommendation["set"]);
        assert_eq!(changes.join(" "), expected, "{question}");
        assert_eq!(current == recommendation, changes.is_empty(), "{question}");

        let seconds = |text: &str| text.parse::<Span>().expect("a duration").seconds();
        let margin = if changes.is_empty() { 1.0 } else { 0.95 };
        let limit: f64 =
            rate.split('/').next().and_then(|limit| limit.parse().ok()).expect("a number");
        assert!(
            number(&recommendation["detection"]["high"]) < margin * seconds(detect),
            "{question}"
        );
        assert!(number(&recommendation["false_positives"]["high"]) < limit, "{question}");
        assert!(texts(&recommendation["warnings"]).is_empty(), "{question}");
        let warnings = |changes: &[&str]| {
            let options: Vec<&str> = changes.iter().flat_map(|change| ["--set", change]).collect();
            hbsim(&[&["check"], &cluster[..], &options].concat()).stderr
        };
        assert_eq!(warnings(&changes), warnings(&[]), "{question}");
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_upper_limits_of_vrrp_are_close_to_counted_false_positives_and_never_lower() {
    check_upper_limits(|system| system == "vrrp");
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_upper_limits_of_other_presets_are_close_to_counted_false_positives_and_never_lower() {
    check_upper_limits(|system| system != "vrrp");
}

/// Here false positives are frequent enough to count, also those by coincidences.
fn check_upper_limits(is_checked: fn(&str) -> bool) {
    let outages = |mtbf, length| {
        format!(
            "[[faults]]\nname='a'\nkind='partition'\nisolate='each'\nmtbf='{mtbf}'\n\
             for='{length}'\n"
        )
    };
    let pauses = |nodes, mtbf, length| {
        format!(
            "[[faults]]\nname='b'\nkind='pause'\nnodes='{nodes}'\nmtbf='{mtbf}'\nfor='{length}'\n"
        )
    };
    let mut wrong = Vec::new();
    for (system, loss, faults, hours) in [
        ("vrrp", 0.08, String::new(), 2.0),
        ("vrrp", 0.0, outages("10m", "2.5s"), 1.0),
        ("vrrp", 0.0, pauses("everybody", "10m", "3s"), 1.0),
        ("vrrp", 0.03, outages("2m", "1.8s"), 2.0),
        ("vrrp", 0.03, pauses("each", "2m", "2.4s"), 2.0),
        ("vrrp", 0.0, outages("1m", "1.4s") + &pauses("each", "1m", "2s"), 2.0),
        ("kubernetes-node", 0.0, pauses("everybody", "1h", "47s"), 10.0),
        ("haproxy network={}", 0.02, outages("10m", "7s"), 2.0),
        ("haproxy", 0.02, outages("10m", "7s"), 2.0),
        ("kubernetes-node", 0.0, outages("1h", "27s") + &outages("2h", "60s"), 10.0),
        ("etcd-lease", 0.15, String::new(), 2.0),
        ("kubernetes-liveness", 0.0, pauses("everybody", "1h", "25s"), 10.0),
        ("elasticsearch", 0.0, outages("1h", "28s"), 1.0),
        ("redis-sentinel", 0.0, outages("1h", "40s"), 1.0),
        ("akka-cluster", 0.0, outages("30m", "8s") + &pauses("each", "30m", "8s"), 0.5),
        ("etcd-raft", 0.0, outages("5m", "3s") + &pauses("each", "5m", "1.5s"), 0.2),
        ("cassandra", 0.0, outages("1h", "40s"), 1.0),
        // Otherwise an outage can split the cluster for the rest of a run.
        (
            "memberlist-lan topology.gossip_to_dead=1h",
            0.0,
            outages("1h", "60s") + &pauses("each", "1h", "8s"),
            1.0,
        ),
    ] {
        let (system, change) = system.split_once(' ').unwrap_or((system, "seed=1"));
        if !is_checked(system) {
            continue;
        }
        let conditions = format!("name='test'\nloss={loss}\n{faults}");
        let arguments = [
            "tune",
            system,
            "--set",
            change,
            "--nodes",
            "10",
            "--in",
            "-",
            "--false-positives",
            "1e6/hour",
            "--format",
            "json",
        ];
        let output = hbsim_with_input(&conditions, &arguments);
        let result: Value = serde_json::from_str(&output.stdout).expect(&output.stderr);
        let upper_limit = 10.0 * hours * number(&result["current"]["false_positives"]["high"]);
        let counted = false_positives(
            system,
            &conditions,
            &["cluster.nodes=10", change].map(str::to_owned),
            3600.0 * hours,
        );
        if !(0.95 * counted.low..1.2 * counted.high).contains(&upper_limit) {
            wrong.push((system, conditions, upper_limit, counted));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_rates_of_presets_are_precise() {
    let systems = built_in::all_scenarios().filter(|one| one.path.starts_with("systems/"));
    for system in systems.filter(|one| one.name() != "etcd-raft") {
        assert_precise_rate(system.name());
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_rate_of_etcd_is_precise() {
    assert_precise_rate("etcd-raft");
}

/// The false positives are known within 20 %, or they are less than one a year.
fn assert_precise_rate(system: &str) {
    let output = hbsim(&["run", system, "--in", "zone", "--replications", "1", "--format", "json"]);
    let rows: Value = serde_json::from_str(&output.stdout).expect(&output.stderr);
    let per_year = |end| number(&rows[0][format!("false_positives_per_month{end}")]) * 365.0 / 30.0;
    let [low, rate, high] = ["_low", "", "_high"].map(per_year);
    assert!(
        high < 1.0 || low >= 0.8 * rate && high <= 1.2 * rate,
        "{system}: not within 20 %: {rate} ({low} to {high}) a year"
    );
}

/// The built-in conditions with faults that last a third longer.
fn with_longer_faults(conditions: &str) -> String {
    let longer = |word: &str| {
        word.parse::<Span>().map_or(word.to_owned(), |span| span.scaled(4.0 / 3.0).to_string())
    };
    let line = |line: &str| match line.starts_with("for = ") {
        true => line.split('"').map(longer).collect::<Vec<_>>().join("\""),
        false => line.to_owned(),
    };
    conditions.lines().map(line).collect::<Vec<_>>().join("\n")
}

#[test]
fn the_rate_of_a_timeout_just_above_a_host_update_does_not_hang_on_its_length() {
    check_sensitivity([("kafka-consumer --set session.timeout.ms=38000".to_owned(), "zone")]);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn no_rate_of_a_preset_or_a_recommendation_hangs_on_the_length_of_a_fault() {
    let systems = built_in::all_scenarios().filter(|one| one.path.starts_with("systems/"));
    let presets = systems
        .flat_map(|one| ["rack", "zone", "busy", "wan"].map(|name| (one.name().to_owned(), name)));
    let recommended = QUESTIONS.iter().filter_map(|(question, changes)| {
        let words: Vec<&str> = question.split(' ').collect();
        let changes: String =
            changes.as_ref()?.split_whitespace().flat_map(|change| [" --set ", change]).collect();
        Some((format!("{} --nodes {}{changes}", words[0], words[1]), words[2]))
    });
    check_sensitivity(slice(12, presets.chain(recommended)));
}

/// Each case has the arguments for a cluster, and its conditions.
fn check_sensitivity(cases: impl IntoIterator<Item = (String, &'static str)>) {
    const ONCE_IN_TEN_YEARS: f64 = 1.0 / 122.0;
    let mut cliffs = Vec::new();
    for (cluster, conditions) in cases {
        let usual = built_in::find_conditions(conditions).expect("conditions").text;
        let [usual, longer] = [usual, &with_longer_faults(usual)].map(|conditions| {
            let command =
                format!("run {cluster} --in - --set faults=[] --replications 1 --format json");
            let output = hbsim_with_input(conditions, &command.split(' ').collect::<Vec<_>>());
            let rows: Value = serde_json::from_str(&output.stdout).expect(&output.stderr);
            number(&rows[0]["false_positives_per_month"])
        });
        if usual.max(longer) >= ONCE_IN_TEN_YEARS && usual.max(longer) > 10.0 * usual.min(longer) {
            cliffs.push((cluster, conditions, usual, longer));
        }
    }
    assert!(cliffs.is_empty(), "{cliffs:#?}");
}

/// The built-in conditions with faults that are so much more frequent that a month takes this many
/// seconds.
fn compressed(conditions: &str, month_s: f64) -> String {
    let line =
        |line: &str| match line.strip_prefix("mtbf = ").and_then(|rest| rest.split('"').nth(1)) {
            Some(mtbf) => {
                format!(
                    "mtbf = '{}'\n",
                    mtbf.parse::<Span>().expect("a duration").scaled(month_s / MONTH_S)
                )
            }
            None => format!("{line}\n"),
        };
    conditions.lines().map(line).collect()
}

/// Tunes a system, and simulates the recommendation, which must meet the goals. Returns a row of
/// the table.
fn check(system: &str, nodes: u32, conditions: &str, (detect, per_month): (f64, f64)) -> String {
    const MONTHS: f64 = 100.0;
    let command = format!(
        "tune {system} --nodes {nodes} --in {conditions} --detect {detect}s --false-positives \
         {per_month}/month --format json"
    );
    let output = hbsim(&command.split(' ').collect::<Vec<_>>());
    let result: Value = serde_json::from_str(&output.stdout).expect(&output.stderr);
    assert_eq!(output.code, Some(0), "no setting was found: {command}");
    let recommendation = &result["recommendation"];
    let text = |value: &Value| value.as_str().expect("a text").to_owned();
    let mut changes: Vec<String> =
        recommendation["set"].as_array().expect("a list").iter().map(text).collect();
    changes.extend([format!("cluster.nodes={nodes}"), "seed=2".to_owned()]);

    let file = built_in::find_conditions(conditions).expect("conditions").text;
    // Faults must stay far enough apart not to overlap. Those of `wan` last for minutes.
    let month_s = (100.0 * detect).max(if conditions == "wan" { 7200.0 } else { 1200.0 });
    let rate =
        false_positives(system, &compressed(file, month_s), &changes, MONTHS / 10.0 * month_s)
            .times(1.0 / MONTHS);

    let crashed = if nodes <= 5 { "leader" } else { "random:1" };
    // An observer of Akka waits longer after its own start, until it has learned the intervals.
    let (start, distance) =
        if system == "akka-cluster" { (100.0 * detect, 16.0137) } else { (600.0, 4.0137) };
    let (every, length, latest) = (distance * detect, 2.0 * detect, start + detect);
    changes.extend([
        format!("faults=[{{kind='crash',nodes='{crashed}',at={{between=['{start}s','{latest}s']}},every='{every:.3}s',for='{length}s'}}]"),
        format!("duration={:.0}s", start - 1.0 + 50.0 * every),
        "replications=10".to_owned(),
    ]);
    let detection = simulate(system, file, &changes, Metric::DetectionP99);

    let sampled = (number(&recommendation["false_positives"]["value"]) * 100.0).round() / 100.0;
    let [sampled, value, low, high] =
        [sampled, rate.value, rate.low, rate.high].map(round_to_two_digits);
    let row = format!(
        "| {system} ({nodes}) | {conditions} | {detect} s, {per_month} | {}, {} | {} s | \
         {sampled} | {value} ({low}–{high}) |\n",
        text(&recommendation["interval"]),
        text(&recommendation["timeout"]),
        short_number(detection.value),
    );
    assert!(detection.low < detect && rate.low < per_month, "the goals are missed: {row}");
    row
}

/// Seconds until detection, and false positives a month.
type Goals = (f64, f64);

/// Systems, their nodes, and the goals in quiet and rack, zone, busy and wan.
const GOALS: [(&str, u32, [Goals; 4]); 10] = [
    ("kubernetes-node", 50, [(60.0, 1.0), (60.0, 1.0), (90.0, 1.0), (300.0, 5.0)]),
    ("kubernetes-liveness", 20, [(30.0, 1.0), (40.0, 1.0), (60.0, 1.0), (120.0, 4.0)]),
    ("kafka-consumer", 30, [(15.0, 1.0), (45.0, 1.0), (60.0, 1.0), (120.0, 5.0)]),
    ("zookeeper-session", 20, [(20.0, 1.0), (30.0, 3.0), (40.0, 3.0), (40.0, 10.0)]),
    ("haproxy", 10, [(10.0, 1.0), (20.0, 1.0), (30.0, 2.0), (60.0, 3.0)]),
    ("redis-sentinel", 6, [(5.0, 1.0), (15.0, 1.0), (30.0, 1.0), (60.0, 2.0)]),
    ("etcd-raft", 5, [(5.0, 2.0), (20.0, 2.0), (30.0, 3.0), (60.0, 5.0)]),
    ("akka-cluster", 10, [(20.0, 2.0), (45.0, 3.0), (90.0, 1.0), (120.0, 20.0)]),
    ("cassandra", 6, [(20.0, 1.0), (30.0, 1.0), (45.0, 1.0), (60.0, 10.0)]),
    ("memberlist-lan", 20, [(20.0, 1.0), (30.0, 2.0), (60.0, 2.0), (120.0, 60.0)]),
];

/// Where `tune` once lost its answer. Each has a test of its own.
const ONCE_LOST: [(&str, &str); 4] = [
    ("akka-cluster", "zone"),
    ("akka-cluster", "busy"),
    ("akka-cluster", "wan"),
    ("cassandra", "wan"),
];

#[test]
#[ignore = "long: run by .ci/all"]
fn recommendations_meet_their_goals_in_all_built_in_conditions() {
    let all = GOALS.iter().flat_map(|(system, ..)| {
        ["quiet", "rack", "zone", "busy", "wan"].map(|name| (*system, name))
    });
    for (system, conditions) in all.filter(|case| !ONCE_LOST.contains(case)) {
        check_row(system, conditions);
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn akka_gets_a_recommendation_in_zone() {
    check_row("akka-cluster", "zone");
}

/// A node that wakes from a long host update declares all nine others dead.
#[test]
#[ignore = "long: run by .ci/all"]
fn akka_cannot_detect_within_45_seconds_with_one_false_positive_a_month_in_zone() {
    let (months, month_s) = (300.0, 1500.0);
    let zone = compressed(built_in::find_conditions("zone").expect("conditions").text, month_s);
    let slowest = ["cluster.nodes=10", "acceptable-heartbeat-pause=43.5s"].map(str::to_owned);
    let counted = false_positives("akka-cluster", &zone, &slowest, months / 10.0 * month_s);
    assert!(counted.low > months, "{counted:?}");
}

#[test]
#[ignore = "long: run by .ci/all"]
fn akka_gets_a_recommendation_in_busy() {
    check_row("akka-cluster", "busy");
}

#[test]
#[ignore = "long: run by .ci/all"]
fn akka_gets_a_recommendation_in_wan() {
    check_row("akka-cluster", "wan");
}

#[test]
#[ignore = "long: run by .ci/all"]
fn cassandra_gets_a_recommendation_in_wan() {
    check_row("cassandra", "wan");
}

/// Checks a recommendation, and compares it with its row in the guide.
fn check_row(system: &str, conditions: &str) {
    let (_, nodes, [rack, zone, busy, wan]) =
        GOALS.into_iter().find(|(name, ..)| *name == system).expect("it has goals");
    let goals = match conditions {
        "zone" => zone,
        "busy" => busy,
        "wan" => wan,
        _ => rack,
    };
    let row = check(system, nodes, conditions, goals);

    // Several tests can rewrite the guide.
    static GUIDE: Mutex<()> = Mutex::new(());
    let _only_writer = GUIDE.lock();
    let path = project().join("docs/guides/recommendations.md");
    let page = fs::read_to_string(&path).expect("the document");
    let start = format!("| {system} ({nodes}) | {conditions} |");
    let stored = page.lines().find(|line| line.starts_with(&start)).expect("the table has the row");
    assert_stored(&path, &page.replace(stored, row.trim_end()));
}
