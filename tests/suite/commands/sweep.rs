//! `hbsim sweep`: the values that it chooses itself.

use hbsim::built_in;

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::hbsim_for_results;

fn answer(command: &str) -> String {
    hbsim_for_results(&Vec::from_iter(command.split_whitespace())).stdout
}

#[test]
fn the_command_that_names_the_chosen_values_gives_the_same_table() {
    for options in ["", "--set count_by=ticks", "--set detector=phi"] {
        let command =
            format!("sweep first --nodes 2 --set faults.0.nodes=n1 --replications 2 {options}");
        let text = answer(&command);
        let named = text.lines().find_map(|line| line.strip_prefix("hbsim ")).expect(&text);
        assert_eq!(named.matches("--sweep").count(), 2, "{named}");
        let [table, again] = [&command, named].map(|line| answer(&format!("{line} --format csv")));
        assert_eq!(table, again);
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_sweep_of_any_built_in_scenario_marks_a_row_with_its_own_results() {
    for name in built_in::all_scenarios().map(|scenario| scenario.name()) {
        let options = format!("{name} --replications 1 --set expect=[] --set sweep={{}}");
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
