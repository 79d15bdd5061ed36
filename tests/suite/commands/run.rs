//! `hbsim run`

use std::fs;

use hbsim_test_support::project;

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{command, hbsim, hbsim_ok, hbsim_with_input, run, scratch, utf8};
use crate::helpers::small_scenario::{folder_with_scenario, hbsim_in};

/// Runs `first` with two runs, which must succeed.
fn run_first(options: &[&str]) -> crate::helpers::program::ProgramOutput {
    hbsim_ok(&[&["run", "first", "--replications", "2"], options].concat())
}

#[test]
fn all_formats_contain_the_same_result() {
    let [table, csv, json] =
        ["table", "csv", "json"].map(|format| run_first(&["--format", format, "--all-columns"]));
    assert_eq!(run_first(&[]).stdout, table.stdout, "a table is the default");
    let summary = CsvTable::parse(&csv.stdout);
    assert_eq!(summary.rows().len(), 1);
    let digest = summary.first().text("digest");
    assert_eq!(digest.len(), 32, "{}", csv.stdout);
    let details = run_first(&["--all"]).stdout;
    assert!(details.contains(&format!("\ndigest {digest}\n")), "{details}");
    assert!(json.stdout.contains(&format!("\"digest\": \"{digest}\"")), "{}", json.stdout);
    assert!(
        json.stdout.starts_with("[\n  {\n") && json.stdout.ends_with("\n  }\n]\n"),
        "{}",
        json.stdout
    );
    for column in &summary.columns {
        assert!(
            json.stdout.contains(&format!("\"{column}\": ")),
            "{column} is missing in the JSON"
        );
    }
    // The table has this note in its last sentence.
    assert_eq!(table.stderr, "");
    for output in [&csv, &json] {
        assert!(output.stderr.contains("Use --replications 10 or more"), "{}", output.stderr);
    }
}

#[test]
fn warnings_go_to_standard_error_and_quiet_hides_them() {
    let sets = [
        "--set",
        "detector={ kind = \"timeout\", timeout = \"1s\" }",
        "--set",
        "duration=2m",
        "--nodes",
        "10",
        "--set",
        "warmup=0s",
        "--set",
        "faults=[{kind='surge',factor=2,at='1m'}]",
        "--set",
        "cluster.startup=1s",
    ];
    let output = run_first(&sets);
    for warning in ["warning: a surge overloads no node", "warning: the time to start"] {
        assert!(output.stderr.contains(warning), "{}", output.stderr);
    }
    for quiet in ["--quiet", "-q"] {
        let quiet = run_first(&[&sets[..], &[quiet]].concat());
        assert_eq!((quiet.stderr.as_str(), &quiet.stdout), ("", &output.stdout));
    }
}

#[test]
fn set_and_seed_change_the_result() {
    let csv = |options: &[&str]| {
        run_first(&[options, &["--format", "csv", "--all-columns"]].concat()).stdout
    };
    let cell = |csv: &str, column: &str| CsvTable::parse(csv).first().text(column).to_owned();
    let unchanged = csv(&[]);
    assert_eq!((&cell(&unchanged, "replications")[..], &cell(&unchanged, "seed")[..]), ("2", "1"));
    let seed_5 = csv(&["--seed", "5"]);
    assert_eq!(cell(&seed_5, "seed"), "5");
    for change in [
        "topology.interval=2s",
        "detector.misses=2",
        "cluster={ nodes = 50 }",
        "faults.0.nodes=random:2",
        "network.latency={ kind = \"exponential\", mean = \"1s\" }",
        "verdict.confirm_after=1s",
    ] {
        let digest = cell(&csv(&["--set", change]), "digest");
        assert_ne!(digest, cell(&unchanged, "digest"), "--set {change} changes the result");
    }
    for (one, other, reason) in [
        (&["--set", "seed=5"][..], &["--seed", "5"][..], "--seed is short for --set seed"),
        (&["--set", "seed=4", "--seed", "5"], &["--seed", "5"], "--seed comes after --set"),
        (
            &["--set", "topology.interval=2s"],
            &["--set", "topology.interval=\"2s\""],
            "quotes are optional",
        ),
        (
            &["--set", "detector.misses=2", "--set", "detector.misses=3"],
            &[],
            "the last --set counts",
        ),
    ] {
        assert_eq!(csv(one), csv(other), "{reason}");
    }
}

#[test]
fn traffic_adds_a_table_to_the_output_folder() {
    let out = scratch("run-traffic").join("out");
    let without_folder = hbsim(&["run", "first", "--traffic"]);
    assert_eq!(without_folder.code, Some(2));
    assert!(without_folder.stderr.contains("--out"), "{}", without_folder.stderr);
    let report = run_first(&["--traffic", "--out", utf8(&out)]).stdout;
    assert_eq!(report, run_first(&[]).stdout, "the report does not change");
    let traffic = CsvTable::read(&out, "traffic.csv");
    let columns =
        ["heartbeat", "reply", "vote", "role", "role_request"].map(|kind| format!("{kind}_sent"));
    assert_eq!(traffic.columns, [&["run".to_owned(), "second".to_owned()], &columns[..]].concat());
    // The run lasts 1800 s.
    assert_eq!(traffic.rows().filter(|row| row.text("run") == "0").count(), 1800);
}

#[test]
fn the_message_counts_of_all_tables_agree_for_every_topology() {
    let folder = scratch("run-messages");
    for kind in hbsim_engine::topologies::TopologyConfig::KINDS {
        let out = folder.join(kind);
        let detector =
            if *kind == "swim" { "" } else { "detector = { kind = 'timeout', timeout = '10s' }\n" };
        let scenario = format!(
            "duration = '1m'\nwarmup = '5500ms'\nreplications = 2\n\
             cluster = {{ regions = {{ a = 10, b = 10 }} }}\n\
             topology = {{ kind = '{kind}' }}\n{detector}network = {{ latency = {{ kind = \
             'constant', value = '10ms' }}, loss = 0.1 }}\n\
             faults = [{{ kind = 'crash', nodes = 'random:2', at = '20s' }}]\n"
        );
        let output = hbsim_with_input(
            &scenario,
            &["run", "-", "--all-columns", "--traffic", "--out", utf8(&out)],
        );
        assert_eq!(output.code, Some(0), "{kind}\n{}", output.stderr);
        let [runs, messages, traffic] =
            ["runs.csv", "messages.csv", "traffic.csv"].map(|name| CsvTable::read(&out, name));
        for column in ["messages_sent", "messages_delivered", "messages_lost"] {
            let of_runs = runs.sum(&format!("{column}_per_run"));
            assert!(of_runs > 0.0, "{kind}: {column}");
            assert_eq!(messages.sum(column), of_runs, "{kind}: {column}");
        }
        let sent = traffic
            .columns
            .iter()
            .filter(|name| name.ends_with("_sent"))
            .map(|name| traffic.sum(name));
        assert_eq!(sent.sum::<f64>(), runs.sum("messages_sent_per_run"), "{kind}");
    }
}

#[test]
fn a_scenario_is_a_file_a_built_in_name_or_standard_input() {
    let folder = scratch("run-sources");
    let expected = run_first(&[]).stdout;
    let text = fs::read_to_string(project().join("scenarios/first.toml")).expect("the scenario");
    assert_eq!(hbsim_with_input(&text, &["run", "-", "--replications", "2"]).stdout, expected);
    let run_in_folder = |name: &str| {
        run(command(&["run", name, "--replications", "2"]).current_dir(&folder)).stdout
    };
    assert_eq!(run_in_folder("first"), expected, "a built-in name works in any folder");
    fs::create_dir(folder.join("first")).expect("the folder can be created");
    assert_eq!(run_in_folder("first"), expected, "a folder with the same name does not matter");
    fs::write(folder.join("mine.toml"), text.replace("name = \"first\"\n", ""))
        .expect("the file can be written");
    let report = hbsim_ok(&[
        "run",
        utf8(&folder.join("mine.toml")),
        "--replications",
        "2",
        "--format",
        "csv",
    ])
    .stdout;
    assert!(report.contains("\nmine,"), "the file name is the default name: {report}");
}

#[test]
fn a_built_in_scenario_wins_over_results_of_the_same_name() {
    let folder = folder_with_scenario("same-name");
    let answer = || hbsim_in(&folder, "run game b.toml --replications=1 --format=csv").stdout;
    let before = answer();
    hbsim_in(&folder, "run b.toml --out=game");
    assert_eq!(answer(), before);
}
