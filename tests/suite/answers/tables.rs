//! Tables hide nothing, and do not judge.

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{command, hbsim_ok, run, scratch, utf8};
use crate::helpers::small_scenario::{check, folder_with_scenario};

const TOPOLOGIES: &str =
    "sweep game --replications 3 --sweep topology=centralized,gossip --sweep timeout=2s,20s";

fn words(line: &str) -> Vec<&str> {
    line.split_whitespace().collect()
}

fn text(line: &str) -> String {
    hbsim_ok(&words(line)).stdout
}

/// Both outputs of a command with these environment variables.
fn with_variables(line: &str, variables: &[(&str, &str)]) -> String {
    let output = run(command(&words(line)).env_remove("NO_COLOR").envs(variables.iter().copied()));
    output.stdout + &output.stderr
}

#[test]
fn a_table_has_the_same_cells_at_any_width() {
    let cells = |width: usize| {
        // With so many rows, it is not turned on its side.
        let line = format!("{TOPOLOGIES},21s,22s,23s --all");
        let text = with_variables(&line, &[("COLUMNS", &width.to_string())]);
        let rows = Vec::from_iter(text.lines().filter(|line| line.starts_with("gossip ")));
        // The main columns stay together at any width.
        assert!(rows[1..].iter().all(|row| row.chars().count() <= width), "{text}");
        // Only the first row of a topology has its name. A table of costs needs no timeout.
        let results =
            |row| words(row).into_iter().skip_while(|word| ["gossip", "2s"].contains(word));
        let tables = Vec::from_iter(rows.into_iter().map(|row| Vec::from_iter(results(row))));
        let mut cells = tables.concat();
        cells.sort_unstable();
        (tables.len(), cells.join(" "))
    };
    let [(many, narrow), (some, usual), (few, wide)] = [50, 80, 5000].map(cells);
    assert!(many > some && some > few && few == 2, "{many}, {some} and {few} tables");
    assert!(narrow == usual && usual == wide, "{narrow}\n{usual}\n{wide}");
}

#[test]
fn a_note_is_shown_once_at_any_width() {
    let line = format!("{TOPOLOGIES} --set faults.0.nodes=m0");
    for width in ["70", "80", "200"] {
        let text = with_variables(&line, &[("COLUMNS", width)]);
        assert_eq!(words(&text).join(" ").matches("left out (pause of m0)").count(), 1, "{text}");
    }
}

#[test]
fn none_is_a_plain_zero_and_a_count_on_which_all_runs_agree_has_no_interval() {
    let pause = "faults=[{kind='pause',nodes='n1',at='30s',for='9s'}]";
    let line = format!(
        "sweep game --replications 10 --set loss=0 --set {pause} --sweep timeout=3s,20s --show \
         false_positives_per_run"
    );
    let text = text(&line);
    let rows = Vec::from_iter(text.lines().map(words));
    assert!(
        rows.contains(&vec!["3s", "1", "pauses"]) && rows.contains(&vec!["20s", "0"]),
        "{text}"
    );
    // No event in ten runs: 3 / 10.
    assert_eq!(text.matches("fewer than 0.3 false positives in").count(), 1, "{text}");

    let table = CsvTable::parse(&self::text(&format!("{line} --format csv")));
    assert!(table.first().number("false_positives_per_run_high") > Some(1.5));
}

#[test]
fn show_chooses_the_columns_and_the_charts() {
    let page = scratch("show").join("report.html");
    for start in [TOPOLOGIES, "compare game refused", "compare game --topologies pull", "run game"]
    {
        let options = vec!["--show", "flaps,bytes,bytes_per_s", "--report", utf8(&page)];
        let text = hbsim_ok(&[words(start), options].concat()).stdout;
        assert!(text.contains("flaps") && text.contains("bytes"), "{text}");
        assert!(!text.contains("busiest node:"), "{text}");
        let page = std::fs::read_to_string(&page).expect("a report");
        assert!(
            page.contains(">bytes per s</t") && page.contains("--show flaps_per_run,bytes_per_s<")
        );
    }
}

#[test]
fn show_gives_false_positives_and_wrong_opinions_the_usual_unit_unless_their_name_has_one() {
    let single_incident = "--set faults=[{kind='pause',nodes='n1',at='30s',for='9s'}]";
    let recurring = "--set faults=[]";
    for (faults, name, heading) in [
        (recurring, "false_positives", "false positives per day"),
        (recurring, "false_positives,false_positives_per_day", "false positives per day"),
        (recurring, "false_positives_per_run", "false positives in 60 s"),
        (recurring, "false-positives-per-run", "false positives in 60 s"),
        (recurring, "wrong_opinions", "wrong opinions per day"),
        (recurring, "wrong_opinions_per_run", "wrong opinions in 60 s"),
        (single_incident, "false_positives", "false positives in 60 s"),
        (single_incident, "false_positives_per_day", "false positives per day"),
        (single_incident, "wrong_opinions", "wrong opinions in 60 s"),
    ] {
        let table = text(&format!(
            "sweep game {faults} --sweep loss=0,0.5 --show {name} --format markdown"
        ));
        let headings = table.lines().find(|line| line.starts_with('|')).expect("a table");
        let cells = headings.split('|').map(str::trim);
        let shown = cells.filter(|cell| !["", "loss", "main cause"].contains(cell));
        assert_eq!(Vec::from_iter(shown), [heading], "{faults} --show {name}");
    }
}

#[test]
fn nodes_that_stay_marked_down_only_change_the_unit_if_all_rows_are_equally_long() {
    let stuck_down = "--set faults=[] --set loss=1";
    let single_incident = "--set faults=[{kind='pause',nodes='n1',at='30s',for='9s'}]";
    for (world, axis, heading) in [
        (stuck_down, "seed=1,2", "false positives in 60 s"),
        (stuck_down, "duration=1m,2m", "false positives per day"),
        (stuck_down, "warmup=0s,1s", "false positives per day"),
        (single_incident, "duration=1m,2m", "false positives per run"),
    ] {
        let table = text(&format!("sweep game {world} --sweep {axis} --format markdown"));
        let headings = table.lines().find(|line| line.starts_with('|')).expect("a table");
        assert!(headings.contains(heading), "{world} --sweep {axis}: {headings}");
    }
}

#[test]
fn show_leaves_the_core_columns_of_the_csv_as_they_are() {
    let [usual, chosen] = ["", "--show flaps,bytes_per_s,crashes"].map(|options| {
        let csv = text(&format!("{TOPOLOGIES} --format csv {options}"));
        csv.lines().next().expect("a header").to_owned()
    });
    let (core, further) = chosen.split_once(",main_cause,").expect("the last core column");
    assert!(usual.starts_with(core), "{usual}");
    assert_eq!(
        further,
        "flaps_per_run,flaps_per_run_low,flaps_per_run_high,bytes_per_s_low,bytes_per_s_high"
    );
}

#[test]
fn colour_changes_no_character_and_is_only_for_terminals() {
    let without_styles = |text: &str| -> String {
        let mut pieces = text.split('\u{1b}');
        let start = pieces.next().unwrap_or_default();
        let others = pieces.map(|piece| piece.split_once('m').expect("the end of a style").1);
        [start].into_iter().chain(others).collect()
    };
    for line in [
        "run game --set timeout=500ms",
        TOPOLOGIES,
        "compare game refused",
        "run game --set timeout=soon",
        "help probation",
    ] {
        let plain = with_variables(line, &[]);
        let coloured = with_variables(line, &[("CLICOLOR_FORCE", "1")]);
        assert!(!plain.contains('\u{1b}') && coloured.contains('\u{1b}'), "{line}");
        assert_eq!(without_styles(&coloured), plain);
        assert_eq!(with_variables(line, &[("CLICOLOR_FORCE", "1"), ("NO_COLOR", "1")]), plain);
    }
    let csv = with_variables("run game --format csv -q", &[("CLICOLOR_FORCE", "1")]);
    assert!(!csv.contains('\u{1b}'), "{csv}");
}

#[test]
fn rows_beyond_the_end_of_a_table_do_not_change_its_columns() {
    let command = "sweep lossy-network --replications 1 --sweep nodes=100,101 --sweep seed=1..101";
    assert!(hbsim_ok(&Vec::from_iter(command.split(' '))).stdout.contains("per day"));
}

#[test]
fn a_narrow_window_drops_intervals_first_and_then_words_but_never_a_number() {
    let line = "sweep gc-pauses --replications 4 --sweep timeout=2s,3s --sweep interval=500ms,1s";
    for (width, intervals, has_cause) in
        [("100", 2, true), ("72", 1, true), ("62", 0, true), ("52", 0, false)]
    {
        let text = with_variables(line, &[("COLUMNS", width)]);
        let row = text.lines().find(|line| line.trim_start().starts_with("2s ")).expect("a row");
        let numbers =
            words(row).into_iter().filter(|word| word.replace(',', "").parse::<f64>().is_ok());
        assert_eq!(numbers.count(), 3, "{text}");
        assert_eq!(
            (row.matches('–').count(), row.contains("pauses")),
            (intervals, has_cause),
            "{text}"
        );
        assert_eq!(text.contains("Parentheses"), intervals > 0, "{text}");
    }
}

#[test]
fn without_a_crash_the_answer_shows_an_option_that_adds_one() {
    for start in [
        "run gc-pauses --set faults=[]",
        "sweep gc-pauses --set faults.1.kind=none --sweep timeout=3s,5s",
    ] {
        let without = text(start);
        assert!(without.contains("no crash"), "{without}");

        let option = without.lines().find(|line| line.starts_with("--set ")).expect(&without);
        let value = option.trim_start_matches("--set ").trim_matches('"');
        let with = hbsim_ok(&[words(start), vec!["--set", value]].concat()).stdout;
        assert!(!with.contains("no crash") && !with.contains("add a crash"), "{with}");
    }
}

#[test]
fn a_swept_duration_is_a_number_in_the_csv() {
    for (options, column, values) in [
        ("--sweep timeout=3s,12s", "timeout_s", ["3", "12"]),
        ("--sweep timeout=3*interval,12s", "timeout_s", ["3", "12"]),
        ("--sweep confirm_after=500ms,2s", "confirm_after_s", ["0.5", "2"]),
        // Without the sweep, this column would have the timeout of the elections.
        (
            "--set topology=leader --nodes 5 --sweep detector.timeout=3s,12s",
            "timeout_s",
            ["3", "12"],
        ),
    ] {
        let csv = text(&format!("sweep gc-pauses --replications 1 --format csv {options}"));
        let table = CsvTable::parse(&csv);
        assert_eq!(table.column(column), values, "{options}");
        let has_texts = table.columns.iter().any(|name| column.strip_suffix("_s") == Some(name));
        assert_eq!(has_texts, options.contains('*'), "{options}");
    }
}

#[test]
fn no_false_positives_never_stands_alone_beside_wrong_opinions() {
    for (line, sentences) in [
        (
            "run gossip --nodes 50 --set fanout=1 --set timeout=8s --replications 2",
            ["No false positives in ", " a day. But single observers consider a live node dead "],
        ),
        (
            "run gossip --nodes 50 --set fanout=1 --set timeout=2s --replications 2",
            ["Live nodes are declared dead ", " a day, by single observers"],
        ),
        (
            "run lossy-network --set monitors=3 --set quorum=3 --replications 2",
            ["No false positives in ", "But single observers consider a live node dead "],
        ),
    ] {
        let answer = words(&text(line)).join(" ");
        assert!(sentences.iter().all(|sentence| answer.contains(sentence)), "{answer}");
    }
}

#[test]
fn the_ends_of_an_interval_and_the_notes_of_a_long_table_are_complete() {
    let rows = [
        (
            "run b.toml --set=faults=[{kind='crash',nodes='n1',at='20s'}] --format=csv --all-columns",
            "detection_s_p99_low,detection_s_p99_high",
            "",
        ),
        // Every node is silent for 3 s at the start.
        (
            "sweep b.toml --set=latency=4s --set=duration=20s --replications=1 --sweep=seed=1..210",
            ". False positives before the first heartbeat",
            "In 200 settings",
        ),
        (
            "tune haproxy --nodes=2 --set=downinter=500ms",
            "downinter is not simulated",
            "Your settings are the defaults",
        ),
        ("tune mqtt --nodes=2 --set=detector.timeout=120s", "With your settings", "the defaults"),
    ];
    check("complete", &rows);
}

#[test]
fn a_long_list_is_shortened_for_people_but_not_in_the_csv() {
    let list_in = |unit: &str| {
        let values = Vec::from_iter((1..=100).map(|number| format!("'{number}{unit}'")));
        format!("[{}]", values.join(","))
    };
    let [slow, fast] = ["ms", "us"].map(list_in);
    let set = format!("--set=latency={{kind='empirical',values={fast}}}");
    let sweep = format!("sweep b.toml {set} --sweep=latency.values={slow}");
    let rows: [(&str, _, _); _] = [
        (&format!("run b.toml {set}"), "latency={kind='empirical',values=[100 values]}", "77us"),
        (&format!("run b.toml {set} --all"), "values = [100 values]", "77us"),
        (&format!("{sweep},{fast}"), "[100 values] #2", "77ms"),
        (&format!("{sweep},['1ms']"), "[100 values]", "#1"),
        (&format!("sweep b.toml {set} --sweep=latency.values=[{slow}]"), "[100 values].", "77ms"),
        (&format!("{sweep},{fast} --dry-run"), "[100 values]", "77ms"),
        (&format!("{sweep},{fast} --format=csv"), "77ms", "100 values"),
    ];
    check("long-list", &rows);

    // A warning and an error that name a cell.
    let folder = folder_with_scenario("long-list");
    for options in ["--sweep=timeout=500ms,5s --dry-run", "--sweep=loss=0,2"] {
        let line = format!("{sweep},{fast} {options}");
        let output = run(command(&Vec::from_iter(line.split(' '))).current_dir(&folder));
        assert!(output.stderr.contains("[100 values]"), "{options}: {}", output.stderr);
    }
}
