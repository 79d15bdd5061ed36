//! `interval` stands for `topology.interval`.

use std::collections::BTreeSet;

use hbsim::{Assignment, Request, ScenarioInput, Session};

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{hbsim, hbsim_ok, hbsim_with_input, json_of, shows};

#[test]
fn a_short_name_does_the_same_as_its_path() {
    for (command, option, short, path, value) in [
        ("run first --nodes 30", "--set", "interval", "topology.interval", "2s"),
        ("run first --nodes 30", "--set", "misses", "detector.misses", "5"),
        ("run first --nodes 30", "--set", "loss", "network.loss", "0.2"),
        ("run first", "--set", "nodes", "cluster.nodes", "30"),
        ("run game --set clients.rate=1/s", "--set", "timeout", "detector.timeout", "9s"),
        ("run gc-pauses --nodes 9", "--set", "for", "faults.0.for", "3s"),
        ("run gc-pauses --nodes 9", "--set", "for.mean", "faults.0.for.mean", "3s"),
        ("run gc-pauses --nodes 9", "--set", "mean", "faults.0.for.mean", "3s"),
        ("run gc-pauses --nodes 9", "--set", "scope", "faults.0.scope", "application"),
        ("run gc-pauses --nodes 9", "--set", "pause.nodes", "faults.0.nodes", "n3"),
        ("run gc-pauses --nodes 9", "--set", "faults.mtbf", "faults.0.mtbf", "1m"),
        ("run hierarchical", "--set", "between_regions.loss", "network.between_regions.loss", "1"),
        ("sweep one-way", "--sweep", "partition.direction", "faults.0.direction", "in,out"),
        (
            "sweep game --sweep topology=pull,hierarchical",
            "--sweep",
            "groups",
            "topology.groups",
            "2,3",
        ),
        ("run swim --nodes 30", "--set", "suspicion_mult", "topology.suspicion_mult", "2"),
        ("sweep first --nodes 30", "--sweep", "interval", "topology.interval", "1s,2s"),
        ("sweep first", "--sweep", "nodes", "cluster.nodes", "30,40"),
        ("sweep interval-timeout --nodes 30", "--sweep", "timeout", "detector.timeout", "9s,20s"),
    ] {
        let [short, path] = [short, path].map(|key| {
            let line = format!("{command} {option} {key}={value} --replications 2 --format csv");
            hbsim_ok(&line.split(' ').collect::<Vec<_>>()).stdout
        });
        assert_eq!(short, path, "{command} {option}");
    }
}

#[test]
fn a_natural_guess_does_the_same_as_what_it_stands_for() {
    for (command, guess, meant) in [
        ("run first --set ?", "latency=90ms", "latency={kind='constant',value='90ms'}"),
        ("run first --set ?", "faults.0.kind=none", "faults.0={kind='none'}"),
        ("run first --set ?", "loss=5%", "loss=0.05"),
        ("run first --set latency={kind='normal',mean='9ms',?='2ms'}", "stddev", "deviation"),
        ("run first --set ?", "timeout=9s", "detector={kind='timeout',timeout='9s'}"),
        ("run leader --set ?", "election_timeout=1s", "election_timeout=['1s','2s']"),
        ("sweep first --set sweep.cases.a={'?'='2s'}", "interval", "topology.interval"),
        ("sweep first --sweep interval=1s,2s,3s --where ?>1s", "interval", "topology.interval"),
        ("run first --set ?", "topology=pull", "topology.kind=pull"),
        ("run first --set ?", "regions={a=1,b=2}", "cluster={regions={a=1,b=2}}"),
        ("sweep first --sweep ?", "loss=0.7%,5%", "loss=0.007,0.05"),
        ("sweep first --sweep ?", "loss=1%..2%step1%", "loss=0.01,0.02"),
        ("sweep first --sweep ?=timeout,phi", "detector", "detector.kind"),
        (
            "sweep first --sweep detector=?",
            "{kind='phi'},{kind='misses'}",
            "[{kind='phi'},{kind='misses'}]",
        ),
        ("? first pull", "run", "compare"),
    ] {
        let [guessed, expected] = [guess, meant].map(|words| {
            let line = command.replace('?', words)
                + " --nodes 50 --replications 1 --format csv --all-columns";
            hbsim_ok(&line.split(' ').collect::<Vec<_>>()).stdout
        });
        assert_eq!(guessed, expected, "{guess}");
    }
}

#[test]
fn a_short_name_that_is_ambiguous_or_does_not_fit_is_an_error_that_says_what_to_write() {
    for (line, words) in [
        ("run first --set kind=pull", "write topology.kind or detector.kind"),
        ("sweep first --sweep kind=pull,peers", "write topology.kind or detector.kind"),
        ("run first --set detector=phi --set timeout=3s", "set detector.kind to \"timeout\""),
        ("sweep kafka-consumer --sweep timeout=9s,20s", "write session.timeout.ms"),
        ("run kafka-consumer --set interval=1s", "write heartbeat.interval.ms"),
        ("sweep leader --sweep timeout=1s,2s", "write election_timeout"),
        ("run one-way --set direction=in", "write topology.direction or faults.0.direction"),
        ("run cassandra --set interval=2s", "no setting for the interval"),
        (
            "run game --set for=2s",
            "faults.0.for (pause) or faults.2.for (pause) or faults.3.for (partition)",
        ),
        ("run first --set timeout=9s --set misses=2", "it was changed to a fixed timeout"),
        ("run swim --set indirect=2", "[topology] can have `indirect_probes = 3`"),
        ("run first --set timout=9s", "[detector] can have `timeout = "),
        ("run first --set retries=2", "[clients] can have `retries = "),
    ] {
        let output = hbsim(&line.split(' ').collect::<Vec<_>>());
        assert!(
            output.code == Some(2) && shows(&output.stderr, words),
            "{line}: {}",
            output.stderr
        );
    }
}

#[test]
fn every_scenario_that_is_no_preset_can_be_swept_by_interval_and_timeout() {
    let session = Session::new();
    let list =
        CsvTable::parse(&session.answer(&Request::ListBuiltIn).expect("a list").to_csv(false));
    let scenarios = Vec::from_iter(list.rows().filter(|row| row.text("kind") == "scenario"));
    assert!(scenarios.len() > 50, "{}", scenarios.len());

    for name in scenarios.iter().map(|row| row.text("name")) {
        let describe = |axes| -> serde_json::Value {
            let scenario = ScenarioInput::built_in(name).expect("it is built in");
            let form = session.answer(&Request::Describe { scenario, axes }).expect(name);
            serde_json::from_str(&form.to_json()).expect("JSON")
        };
        let form = describe(Vec::new());
        let own = |key: &str| form["numbers"][key].as_f64();
        let interval = own("topology.interval").expect("an interval");
        let timeout = own("detector.timeout").unwrap_or(4.0 * interval);

        let is_leader =
            form["resolved"].as_str().is_some_and(|text| text.contains("election_timeout"));
        let timeout_key = if is_leader { "election_timeout" } else { "timeout" };
        let axis = |key, seconds: f64| Assignment::new(key, format!("{:.0}us", 1e6 * seconds));

        // Each cell is a sweep of its own, so that an impossible one is an error.
        let mut cells = BTreeSet::new();
        for interval in [interval, 1.1 * interval] {
            for timeout in [timeout, 1.1 * timeout] {
                let cell = describe(vec![axis("interval", interval), axis(timeout_key, timeout)]);
                cells.insert(cell["resolved"].to_string());
            }
        }
        assert_eq!(cells.len(), 4, "{name}");
    }
}

#[test]
fn every_way_to_change_the_size_keeps_the_regions() {
    let messages = |arguments: &[&str]| {
        let table = CsvTable::parse(
            &hbsim_ok(&[arguments, &["--replications", "2", "--format", "csv"]].concat()).stdout,
        );
        table.first().text("messages_per_s").to_owned()
    };
    let expected = messages(&["run", "hierarchical", "--nodes", "30"]);
    assert_ne!(messages(&["run", "hierarchical", "--nodes", "40"]), expected);
    assert_eq!(messages(&["run", "hierarchical", "--set", "nodes=30"]), expected);
    assert_eq!(messages(&["sweep", "hierarchical", "--sweep", "nodes=30,40"]), expected);
}

const SMALL: &str = "duration = '1m'
    cluster.nodes = 4
    topology = { kind = 'centralized', interval = '1s' }
    detector = { kind = 'timeout', timeout = '3s' }
    network.loss = 0.3
    faults = [{ kind = 'partition', groups = ['n0', 'm0'], at = '9s', for = '9s' }]\n";

/// The digests of the rows of a command, which has the scenario on standard input.
fn digests(scenario: &str, arguments: &[&str]) -> Vec<String> {
    let output =
        hbsim_with_input(scenario, &[arguments, &["--format=csv", "--all-columns"]].concat());
    assert_eq!(output.code, Some(0), "{arguments:?}: {}", output.stderr);
    let mut table = csv::Reader::from_reader(output.stdout.as_bytes());
    let rows = table.deserialize::<std::collections::BTreeMap<String, String>>();
    rows.map(|row| row.expect("a row")["digest"].clone()).collect()
}

#[test]
fn set_and_both_kinds_of_sweep_read_a_key_and_its_values_alike() {
    let preset = &ScenarioInput::built_in("zookeeper-session").expect("a preset").text[..];
    for (scenario, (fixed_key, fixed_value), key, values) in [
        (SMALL, ("topology.interval", "'2s'"), "groups", ["['n1','m0']", "['n2','m0']"]),
        (SMALL, ("seed", "2"), "latency", ["'100ms'", "{kind='exponential',mean='1s'}"]),
        (SMALL, ("seed", "2"), "timeout", ["'max(2s, interval)'", "'4s'"]),
        (SMALL, ("seed", "2"), "detector", ["'phi'", "{kind='misses',misses=2}"]),
        (SMALL, ("seed", "2"), "faults.0.kind", ["'none'", "'partition'"]),
        (preset, ("detector.timeout", "'9s'"), "topology.interval", ["'1s'", "'2s'"]),
        (preset, ("sessionTimeout", "9000"), "tickTime", ["1000", "3000"]),
        (preset, ("tickTime", "1000"), "topology.interval", ["'1s'", "'2s'"]),
    ] {
        let with = |scenario: &str, command: &str, option: &str, value: &str| {
            let fixed = format!("{option}={fixed_key}={fixed_value}");
            let varied = format!("{option}={key}={value}");
            digests(scenario, &[command, "-", "--replications=1", &fixed, &varied])
        };
        let by_set = values.map(|value| with(scenario, "run", "--set", value)).concat();
        assert_ne!(by_set[0], by_set[1], "{key}");

        let list = values.join(",");
        assert_eq!(with(scenario, "sweep", "--sweep", &list), by_set, "{key}");
        let file = format!("{scenario}[sweep]\n{fixed_key} = [{fixed_value}]\n{key} = [{list}]");
        assert_eq!(digests(&file, &["sweep", "-", "--replications=1"]), by_set, "{key}");
    }
}

#[test]
fn any_formula_for_the_timeout_can_be_swept_without_options() {
    for formula in ["max(3s, 3*interval)", "4 * interval - interval"] {
        let scenario = SMALL.replace("3s", formula);
        assert_eq!(digests(&scenario, &["sweep", "-"]).len(), 9, "{formula}");
    }
}

#[test]
fn a_key_of_a_table_from_set_can_be_swept() {
    for detector in ["{kind='chen',margin='2s'}", "{kind='misses',misses=3,margin='500ms'}"] {
        let rows = digests(SMALL, &["sweep", "-", &format!("--set=detector={detector}")]);
        assert!(rows.len() >= 9, "{detector}: {rows:?}");
    }
}

#[test]
fn the_name_of_a_case_stays_a_text_in_json() {
    let rows = json_of(&format!("{SMALL}[sweep.cases.1e3]\n[sweep.cases.true]"), "sweep -");
    assert_eq!([&rows[0]["case"], &rows[1]["case"]], ["1e3", "true"]);
}
