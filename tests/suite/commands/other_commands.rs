//! The commands `check`, `show`, `list`, `new` and `generate`.

use std::fs;
use std::path::Path;

use hbsim::{Request, ScenarioInput, Session};
use hbsim_test_support::built_in::{scenarios, short_name, sweeps};
use hbsim_test_support::project;

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{ProgramOutput, command, hbsim, hbsim_ok, run, scratch, utf8};

/// Runs `hbsim` in another folder than that of the project.
fn hbsim_in(folder: &Path, arguments: &[&str]) -> ProgramOutput {
    run(command(arguments).current_dir(folder))
}

#[test]
fn nodes_changes_the_size_and_keeps_the_proportions_of_regions() {
    let resolved =
        |arguments: &[&str]| hbsim_ok(&[&["show", "--resolved"], arguments].concat()).stdout;
    let expected = resolved(&["first", "--set", "cluster.nodes=70"]);
    assert_eq!(resolved(&["first", "--nodes", "70"]), expected);
    assert_eq!(resolved(&["first", "--set", "cluster.nodes=5", "--nodes", "70"]), expected);
    let regions = resolved(&["hierarchical", "--nodes", "100"]);
    for line in ["asia = 33", "europe = 40", "us = 27"] {
        assert!(regions.lines().any(|found| found == line), "{line}\n{regions}");
    }
    let sweep = |option: &str, value: &str| {
        let axes = [
            "sweep",
            "first",
            option,
            value,
            "--sweep",
            "topology.interval=1s,2s",
            "--format",
            "csv",
        ];
        let short =
            ["--set", "faults=[]", "--set", "duration=90s", "--replications", "1", "--quiet"];
        hbsim_ok(&[&axes[..], &short].concat()).stdout
    };
    assert_eq!(sweep("--nodes", "70"), sweep("--set", "cluster.nodes=70"));
    let out = scratch("nodes").join("out");
    hbsim_ok(&[
        "run",
        "first",
        "--nodes",
        "70",
        "--replications",
        "1",
        "--out",
        utf8(&out),
        "--quiet",
    ]);
    let manifest = fs::read_to_string(out.join("manifest.toml")).expect("the manifest");
    assert!(manifest.contains("hbsim run first --nodes 70 "), "{manifest}");
}

#[test]
fn show_prints_the_original_file() {
    for name in scenarios() {
        let file = format!("scenarios/{name}.toml");
        let text = fs::read_to_string(project().join(&file)).expect("the scenario");
        assert_eq!(hbsim_ok(&["show", &file]).stdout, text, "{name}");
        assert_eq!(hbsim_ok(&["show", short_name(&name)]).stdout, text, "{name}");
    }
}

#[test]
fn a_copy_of_a_built_in_scenario_with_measurements_gives_the_same_results() {
    let folder = scratch("measured-copy");
    let run =
        |name: &str| hbsim_in(&folder, &["run", name, "--replications", "1", "--format", "csv"]);
    let expected = run("measured-network");
    assert_eq!(expected.code, Some(0));
    let copy = hbsim_in(&folder, &["show", "measured-network"]).stdout;
    fs::write(folder.join("mine.toml"), copy).expect("the file can be written");
    assert_eq!(run("mine.toml").stdout, expected.stdout);
}

#[test]
fn list_contains_every_scenario_and_sweep() {
    let list = hbsim_ok(&["list", "--all"]).stdout;
    let line_of = |name: &str| {
        let mut lines = list.lines().filter(|line| line.split_whitespace().next() == Some(name));
        lines.next().unwrap_or_else(|| panic!("{name} is missing in\n{list}"))
    };
    let (systems, others): (Vec<String>, Vec<String>) =
        scenarios().into_iter().partition(|name| name.starts_with("systems/"));
    for name in systems.iter().filter_map(|name| name.strip_prefix("systems/")) {
        assert!(list.split_whitespace().any(|word| word == name), "{name} is missing in\n{list}");
    }
    for name in others.iter().map(|path| short_name(path)) {
        assert!(line_of(name).split_whitespace().count() > 3, "{name} has a description");
    }
    let sweeps = sweeps();
    for path in &sweeps {
        let name = short_name(path);
        assert!(line_of(name).split_whitespace().count() > 3, "{name} has a description");
        let text = fs::read_to_string(project().join(format!("scenarios/{path}.toml")))
            .expect("the sweep");
        let sweep = &text.parse::<toml::Table>().expect("it is TOML")["sweep"];
        let has_only_cases = sweep.as_table().is_some_and(|table| table.keys().eq(["cases"]));
        assert_eq!(
            (hbsim_ok(&["show", name]).stdout, hbsim_ok(&["show", path]).stdout),
            (text.clone(), text)
        );
        let scenario = ScenarioInput::built_in(name).expect("it is built in");
        Session::new().answer(&Request::Describe { scenario, axes: Vec::new() }).expect(name);
        assert!(
            has_only_cases
                || hbsim(&["run", name]).stderr.contains(&format!("use hbsim sweep {name}")),
            "{name}"
        );
    }
    let described =
        |list: &str| list.lines().filter(|line| line.trim_start().contains("  ")).count();
    assert_eq!(described(&list), others.len() + sweeps.len(), "{list}");
    assert_eq!(described(&hbsim_ok(&["list", "scenarios"]).stdout), others.len());
    assert!(list.lines().all(|line| line.chars().count() <= 80), "{list}");
    assert_eq!(hbsim_ok(&["list", "sweeps"]).stdout.lines().count(), sweeps.len());
}

#[test]
fn list_systems_gives_the_settings_of_each_preset() {
    let systems = scenarios().iter().filter(|name| name.starts_with("systems/")).count();
    let report = hbsim_ok(&["list", "systems"]).stdout;
    assert!(report.lines().all(|line| line.chars().count() <= 100), "{report}");
    let table = CsvTable::parse(&hbsim_ok(&["list", "systems", "--format", "csv"]).stdout);
    assert_eq!(table.rows().len(), systems);
    for row in table.rows() {
        let name = row.text("scenario");
        assert!(project().join(format!("scenarios/systems/{name}.toml")).exists(), "{name}");
        assert!(
            report.lines().any(|line| line.split_whitespace().next() == Some(name)),
            "{name}\n{report}"
        );
        assert!(
            row.number("interval_s") > Some(0.0) && row.number("nodes") >= Some(2.0),
            "{row:?}"
        );
    }
    let json = hbsim_ok(&["list", "systems", "--format", "json"]).stdout;
    assert_eq!(json.matches("\"interval_s\": ").count(), systems);
}

#[test]
fn every_command_finds_a_real_system_by_its_short_name() {
    let folder = scratch("short-names");
    let short = ["--set", "duration=3m", "--replications", "1"];
    let crash = ["--set", "faults=[{kind='crash',nodes='n3',at='2m'}]"];
    for (command, options) in [
        ("run", &[][..]),
        ("why", &[]),
        ("check", &[]),
        ("show", &["--resolved"]),
        ("compare", &[]),
        ("sweep", &["--sweep", "topology.interval=1s,2s", "--dry-run"]),
    ] {
        for name in ["haproxy", "systems/haproxy"] {
            let output =
                hbsim_in(&folder, &[&[command, name], &short[..], &crash, options].concat());
            assert_eq!(output.code, Some(0), "{command} {name}: {}", output.stderr);
        }
    }
}

#[test]
fn new_writes_a_valid_scenario_and_replaces_no_file() {
    let folder = scratch("new");
    let new = |arguments: &[&str]| hbsim_in(&folder, &[&["new"], arguments].concat());
    let first = new(&[]);
    assert_eq!((first.code, first.stdout.as_str()), (Some(0), ""), "{}", first.stderr);
    assert!(first.stderr.contains("hbsim run scenario.toml"), "{}", first.stderr);
    let read = || fs::read_to_string(folder.join("scenario.toml")).expect("the scenario");
    assert_eq!(new(&["-"]).stdout, read(), "- is standard output");
    let run = hbsim_in(&folder, &["run", "scenario.toml"]);
    assert_eq!((run.code, run.stderr.as_str()), (Some(0), ""));
    assert!(run.stdout.contains("A crash is detected after "), "{}", run.stdout);

    fs::write(folder.join("scenario.toml"), "mine").expect("the file can be written");
    let second = new(&["scenario.toml"]);
    assert!(
        second.code == Some(2) && second.stderr.contains("already exists"),
        "{}",
        second.stderr
    );
    assert_eq!(read(), "mine");
    assert_eq!(new(&["no-such-folder/a.toml"]).code, Some(3));
}

#[test]
fn help_and_version_go_to_standard_output() {
    for arguments in [
        &["--help"][..],
        &["run", "--help"],
        &["compare", "--help"],
        &["check", "--help"],
        &["--version"],
    ] {
        let output = hbsim_ok(arguments);
        assert!(!output.stdout.is_empty() && output.stderr.is_empty(), "{arguments:?}");
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_help_begins_with_examples_that_work() {
    let help = hbsim_ok(&["--help"]).stdout;
    let [_, _, examples, ..] = help.split("\n\n").collect::<Vec<_>>()[..] else { panic!("{help}") };
    assert!(examples.starts_with("Examples:\n  hbsim run lossy-network\n"), "{help}");
    for example in examples.lines().skip(1) {
        hbsim_ok(&example.split_whitespace().skip(1).collect::<Vec<_>>());
    }
}

#[test]
fn more_details_are_only_offered_if_there_are_some() {
    for [command, scenario] in [["run", "game"], ["tune", "mqtt"]] {
        let text = hbsim_ok(&[command, scenario, "--nodes=6"]).stdout;
        assert!(hbsim_ok(&[command, scenario, "--nodes=6", "--all"]).stdout.len() > text.len());
        let last_line = "More with --all, charts with --report FILE.html.";
        assert_eq!(text.lines().last(), Some(last_line));
    }
}
