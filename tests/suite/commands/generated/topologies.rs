//! A comparison of topologies either says why it is impossible, or has rows that plain runs and
//! sweeps repeat.

use std::fs;

use hbsim_test_support::built_in;
use hbsim_test_support::generated::{Generated, for_each_scenario};
use hbsim_test_support::slice::{is_exhaustive, slice};

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{hbsim, hbsim_ok, hbsim_with_input, shell_words, utf8};

const AS_TABLE: [&str; 3] = ["--format", "csv", "--all-columns"];

#[test]
#[ignore = "long: run by .ci/all"]
fn plain_runs_repeat_each_row() {
    assert_many_were_compared(&for_each_scenario(0..20, Generated::anywhere, compare));
}

#[test]
#[ignore = "long: run by .ci/all"]
fn plain_runs_repeat_each_row_in_many_more_scenarios() {
    let were_compared = for_each_scenario(slice(6, 20..200), Generated::anywhere, compare);
    assert!(were_compared.contains(&true));
    if is_exhaustive() {
        assert_many_were_compared(&were_compared);
    }
}

fn assert_many_were_compared(were_compared: &[bool]) {
    let compared = were_compared.iter().filter(|was_compared| **was_compared).count();
    assert!(
        5 * compared >= were_compared.len(),
        "only {compared} of {} were compared",
        were_compared.len()
    );
}

/// Returns whether the scenario could be compared.
fn compare(generated: &Generated) -> bool {
    let text = generated.text();
    let output =
        hbsim_with_input(&text, &[&["compare", "-", "--topologies"][..], &AS_TABLE].concat());
    if output.code == Some(2) {
        assert!(output.stderr.contains("cannot have the topology"), "{}", output.stderr);
        return false;
    }
    assert_eq!(output.code, Some(0), "{}", output.stderr);
    for row in CsvTable::parse(&output.stdout).rows() {
        let words = shell_words(row.text("command"));
        let arguments: Vec<&str> =
            words.iter().skip(1).map(String::as_str).chain(AS_TABLE).collect();
        let alone = hbsim_with_input(&text, &arguments);
        assert_eq!(
            CsvTable::parse(&alone.stdout).first().text("digest"),
            row.text("digest"),
            "{arguments:?}"
        );

        let axis = format!("topology={}", row.text("topology"));
        let mut sweep = vec!["sweep", "-", "--sweep", &axis];
        // Unlike a comparison, a sweep would let the scenario's own topology keep `acknowledge`.
        let is_own = row.text("topology") == generated.scenario.topology.kind();
        let is_needed = |word: &&String| {
            word.starts_with("faults")
                || word.starts_with("network")
                || is_own && word.starts_with("topology")
        };
        sweep.extend(words.iter().filter(is_needed).flat_map(|change| ["--set", change]));
        sweep.extend(AS_TABLE);
        let swept = hbsim_with_input(&text, &sweep);
        assert_eq!(
            CsvTable::parse(&swept.stdout).first().text("digest"),
            row.text("digest"),
            "{sweep:?}"
        );
    }

    let acknowledges = text.contains("acknowledge = true");
    if !generated.scenario.topology_properties().elects_leader && !acknowledges {
        assert_suggested_sweep_is_valid(&text, &[]);
    }
    true
}

#[test]
#[ignore = "long: run by .ci/all"]
fn each_command_gives_the_keys_of_its_column_for_all_systems_and_their_settings() {
    for system in built_in::systems() {
        let name = system.name();
        assert_commands_give_keys_of_columns(name, &[]);

        for parameter in built_in::read(name, &[]).real_system.parameters {
            // The system can refuse a value, or need another setting beside it.
            let values = [2.0 * parameter.default, 0.5 * parameter.default, 1.0];
            let settings = values.map(|value| {
                let text = parameter.format(value);
                format!("{}={}", parameter.name, text.split(" or ").next().unwrap_or_default())
            });
            let is_valid = |setting: &&String| {
                hbsim(&["check", name, "--nodes=5", "--set", setting]).code == Some(0)
            };
            if let Some(setting) = settings.iter().find(is_valid) {
                assert_commands_give_keys_of_columns(name, &[setting]);
            }
        }
    }
}

#[test]
fn a_command_that_replaces_a_table_gives_the_keys_of_its_column() {
    for (system, changes) in [
        ("mqtt", &["keepalive=120"][..]),
        // This setting also sets a key that needs acknowledgements.
        ("kubernetes-node", &["nodeLeaseDurationSeconds=20"]),
        // The new detector and the election choose their keys by the old timeout.
        ("mqtt", &["keepalive=120", "detector=misses"]),
        ("zookeeper-session", &["sessionTimeout=5000", "network.reconnect_on=late-reply"]),
    ] {
        assert_commands_give_keys_of_columns(system, changes);
    }
}

fn assert_commands_give_keys_of_columns(system: &str, changes: &[&str]) {
    // Some systems have clients or actions that do not fit an election.
    let can_elect = hbsim(&["check", system, "--set=topology=leader"]).code == Some(0);
    let topologies =
        if can_elect { "centralized,pull,swim,leader" } else { "centralized,pull,swim" };

    let folder = tempfile::tempdir().expect("a folder");
    let out = folder.path().join("out");
    let mut compare = vec!["compare", system, "--topologies", topologies];
    compare.extend(["--nodes=5", "--replications=1"]);
    compare.extend(changes.iter().flat_map(|change| ["--set", change]));
    compare.extend(["--out", utf8(&out)]);
    compare.extend(AS_TABLE);
    let table = CsvTable::parse(&hbsim_ok(&compare).stdout);

    for (number, row) in (1..).zip(table.rows()) {
        let topology = row.text("topology");
        let stored = fs::read_to_string(out.join(format!("scenarios/{number}-{topology}.toml")));

        // A stored scenario has the name of its column.
        let name = format!("--set=name={topology}");
        let words = shell_words(row.text("command"));
        let mut show = vec!["show", "--resolved"];
        show.extend(words.iter().skip(2).map(String::as_str));
        show.push(&name);
        assert_eq!(hbsim_ok(&show).stdout, stored.expect("it is stored"), "{show:?}");
    }
}

#[test]
fn the_suggested_sweep_replaces_the_settings_of_a_system_that_set_the_timeout() {
    let bfd = built_in::find("bfd").expect("a preset").text;
    let changes = ["detect-multiplier=2", "cluster.nodes=4", "replications=2", "network.loss=0.2"];
    assert!(assert_suggested_sweep_is_valid(bfd, &changes));
}

#[test]
fn the_suggested_sweep_replaces_the_options_that_it_sweeps() {
    let text = "duration = '1m'\ncluster.nodes = 4\ntopology.kind = 'centralized'
        detector = { kind = 'timeout', timeout = '5s' }
        faults = [{ kind = 'pause', nodes = 'n0', at = '5s', for = '15s' }]";
    for changes in [
        &["topology=gossip"][..],
        &["topology={kind=\"gossip\",fanout=2}"],
        &["timeout=3s"],
        &["detector={kind=\"timeout\",timeout=\"3s\"}"],
        &["detector=phi", "threshold=5"],
        &["detector={kind=\"misses\",misses=3}"],
    ] {
        assert!(assert_suggested_sweep_is_valid(text, changes), "{changes:?}");
    }
}

/// Returns whether a sweep is suggested.
fn assert_suggested_sweep_is_valid(text: &str, changes: &[&str]) -> bool {
    let mut compare = vec!["compare", "-", "--topologies", "pull"];
    compare.extend(changes.iter().flat_map(|change| ["--set", change]));
    let answer = hbsim_with_input(text, &compare).stdout;
    let Some(line) = answer.lines().find_map(|line| line.trim().strip_prefix("hbsim ")) else {
        // Without a detected crash or a false positive, the sweep may have no curves.
        compare.extend(AS_TABLE);
        let table = CsvTable::parse(&hbsim_with_input(text, &compare).stdout);
        let has_none = |column| table.column(column).iter().all(|count| *count == "0");
        assert!(has_none("detected") || has_none("false_positives"), "{answer}");
        return false;
    };

    let folder = tempfile::tempdir().expect("a folder");
    let figure = folder.path().join("curves.svg");
    let words = shell_words(line);
    let mut sweep = Vec::new();
    for word in words.iter().filter(|word| !word.is_empty()) {
        sweep.push(if word == "curves.svg" { utf8(&figure) } else { word });
    }
    let output = hbsim_with_input(text, &sweep);
    assert_eq!(output.code, Some(0), "{sweep:?}: {}", output.stderr);
    let svg = fs::read_to_string(&figure).expect("a figure");
    // Only the points of curves have tooltips. The title is also there if the figure is empty.
    assert!(svg.contains("class=\"tip\""), "{sweep:?}");
    true
}
