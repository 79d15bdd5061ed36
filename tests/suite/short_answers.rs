//! Answers fit on one screen, and show what to change.

use hbsim::built_in;

use crate::csv_table::CsvTable;
use crate::program::hbsim_with_input;

/// The third heartbeat races the deadline, so two losses are enough for a false positive.
const EDGE: &str = "duration = '10m'\nreplications = 10\ncluster.nodes = 100
    topology = { kind = 'centralized', interval = '1s' }
    detector = { kind = 'misses', misses = 3 }
    network = { loss = 0.02, latency = { kind = 'uniform', min = '1ms', max = '1.1ms' } }";

/// `which-topology` is the README's file.
const SWEEP_OF_README: &str =
    "sweep which-topology --sweep interval=500ms,1s,2s --sweep timeout=3s,5s,8s,12s";

/// The answer of a command, for which `-` is [`EDGE`].
fn answer(command: &str) -> String {
    let arguments = Vec::from_iter(command.split_whitespace());
    let output = hbsim_with_input(if arguments[1] == "-" { EDGE } else { "" }, &arguments);
    assert_eq!(output.code, Some(0), "{command}: {}", output.stderr);
    output.stdout
}

#[test]
fn the_answers_of_the_readme_fit_on_one_screen() {
    for command in ["run lossy-network", "run which-topology", SWEEP_OF_README, "tune etcd-raft"] {
        let text = answer(command);
        assert!(text.lines().count() <= 24, "{text}");
        assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
    }
}

#[test]
fn a_slightly_longer_timeout_is_suggested_only_where_it_helps() {
    let pause_of_monitor = "--set loss=0 --set faults=[{kind='pause',nodes='m0',at='1m',for='9s'}]";
    for (options, helps) in
        [("", true), ("--set misses=2 --set margin=300ms", false), (pause_of_monitor, false)]
    {
        let text = answer(&format!("run - {options}"));
        assert_eq!(text.contains("Raise detector.margin"), helps, "{text}");

        let [before, after] = ["", "--set margin=500ms"].map(|longer| {
            let table = CsvTable::parse(&answer(&format!("run - {options} {longer} --format csv")));
            table.first().number("false_positives").expect("a count")
        });
        assert!(before > 0.0 && (after < before / 2.0) == helps, "{options}: {before}, {after}");
    }
}

#[test]
fn a_row_of_a_sweep_names_its_main_causes() {
    let text = answer("sweep which-topology --sweep timeout=3s,5s,8s");
    let causes = text.lines().filter_map(|line| Some(line.split_once(")  ")?.1.trim()));
    assert_eq!(Vec::from_iter(causes), ["pauses, loss", "partitions", "pauses"]);
    assert!(text.contains("6 s partitions") && text.matches(" 194 ").count() == 1, "{text}");
}

#[test]
fn a_sweep_without_options_tries_values_around_those_of_the_file() {
    for (options, swept) in [
        ("", "--sweep interval=500ms,1s,2s --sweep timeout=2.5s,3s,3.5s,6s"),
        ("--set count_by=ticks", "--sweep interval=500ms,1s,2s --sweep misses=2,3,4,6"),
        ("--set detector=phi", "--sweep interval=500ms,1s,2s --sweep threshold=6,8,10,15"),
    ] {
        let command = format!("sweep - {options} --replications 2");
        let text = answer(&command);
        assert!(text.contains(&format!("{swept}\n")), "{text}");
        let [table, again] =
            ["", swept].map(|swept| answer(&format!("{command} {swept} --format csv")));
        assert_eq!(table, again);
    }
}

#[test]
fn a_value_from_an_option_is_the_centre_of_such_a_sweep() {
    for (option, own, swept) in [
        ("timeout=10s", "10s", "timeout=8s,10s,12s,20s"),
        ("interval=2s", "6s", "interval=1s,2s,4s"),
        ("timeout=3*interval", "3*interval", "timeout=3*interval,3*interval+interval/2,"),
    ] {
        let text = answer(&format!("sweep - --set {option} --replications 2"));
        assert!(text.contains(swept) && text.contains(&format!("▸ {own} ")), "{text}");
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_sweep_of_any_built_in_scenario_marks_a_row_with_its_own_results() {
    for name in built_in::all_scenarios().map(|scenario| scenario.name()) {
        let options = format!("{name} --replications 1 --set expect=[]");
        let text = answer(&format!("sweep {options} --format markdown"));
        let rows = Vec::from_iter(text.lines().filter(|line| line.starts_with('|')).skip(2));
        assert!(rows.len() > 1 && !text.contains("impossible"), "{text}");

        let marked = rows.iter().position(|row| row.contains('▸')).expect(&text);
        let [sweep, run] = ["sweep", "run"].map(|command| {
            CsvTable::parse(&answer(&format!("{command} {options} --format csv --all-columns")))
        });
        assert_eq!(sweep.column("digest")[marked], run.first().text("digest"), "{text}");
    }
}

#[test]
fn each_row_of_a_sweep_says_whether_it_meets_the_goals() {
    let goal =
        "--set expect=[{metric='false_positives_per_run',below=0.5},{metric='flaps',below=9}]";
    let command = format!("sweep - {goal} --sweep timeout=3s,3500ms,9s");
    let table = CsvTable::parse(&answer(&format!("{command} --format csv")));
    assert_eq!(table.column("goals"), ["missed", "not shown", "met"]);

    let text = answer(&command);
    assert!(text.starts_with("1 of 3 settings is shown to meet the goals"), "{text}");
    let table = text.split("\n\n").nth(1).expect("a table");
    assert!(
        ["3s  ✗", "3500ms  ?", "9s  ✓", "flaps"].iter().all(|part| table.contains(part)),
        "{text}"
    );
}
