//! `hbsim sweep`: the values that it chooses itself, and what it says about each row.

use hbsim::built_in;

use super::run::answer;
use crate::csv_table::CsvTable;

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
fn a_goal_on_the_mean_detection_time_has_a_column_beside_a_goal_on_a_quantile() {
    let goals = "{metric='detection_s_mean',below='4s'},{metric='detection_s_p99',below='9s'}";
    let crash = "--set faults=[{kind='crash',nodes='n1',at='30s'}] --set loss=0";
    let text = answer(&format!("sweep - --set expect=[{goals}] {crash} --sweep timeout=3s,5s"));
    let table = text.split("\n\n").nth(1).expect("a table");
    assert!(table.contains("p99 of") && table.contains("mean"), "{text}");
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
