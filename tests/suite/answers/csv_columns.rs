//! CSV tables can be plotted as they are.

use std::fs;

use hbsim_sim::results::{Metric, MetricFormula, Statistic};

use crate::helpers::csv_table::{CsvTable, Row};
use crate::helpers::program::{hbsim, hbsim_for_results, hbsim_ok, scratch, utf8};

const SMALL: [&str; 4] = ["--nodes", "50", "--replications", "2"];

/// The table that a command prints. Its arguments are separated by spaces.
fn table(command: &str) -> CsvTable {
    let arguments: Vec<&str> = command.split(' ').chain(SMALL).chain(["--format", "csv"]).collect();
    CsvTable::parse(&hbsim_for_results(&arguments).stdout)
}

const CORE_COLUMNS: &str = "scenario,topology,nodes,interval_s,timeout_s,seed,replications,\
    measured_s,crashes,detection_s_mean,detection_s_mean_low,detection_s_mean_high,\
    false_positives,false_positives_per_run,false_positives_per_run_low,\
    false_positives_per_run_high,false_positives_per_day,false_positives_per_day_low,\
    false_positives_per_day_high,messages_per_s,messages_per_s_low,messages_per_s_high,\
    bytes_per_s,busiest_node_messages_per_s,finding";
/// With a single incident, these core columns are only written on request.
const PER_DAY: &str =
    "false_positives_per_day,false_positives_per_day_low,false_positives_per_day_high,";

/// With few events, a quantile or the time between events has no upper limit. The empty column of
/// that end then comes with the lower one.
fn can_lack_upper_limit(metric: &str) -> bool {
    matches!(
        Metric::from_name(metric).map(Metric::formula),
        Some(
            MetricFormula::DetectionTime(_, Statistic::Quantile(_)) | MetricFormula::Recurrence(_)
        )
    )
}

#[test]
fn all_commands_have_the_core_columns_after_the_swept_keys_and_then_what_their_table_shows() {
    let quantiles = "detection_s_p50,detection_s_p99,detection_s_max";
    let opinions = "wrong_opinions_per_run";
    let downtime = "false_downtime_s_per_run";
    let split_brain = "split_brain_s_per_run";
    let leader = "leaderless_s_per_run,two_leaders_s_per_run,elections_per_run,\
        unnecessary_elections_per_run";
    for (command, keys, further) in [
        ("run first", "", &[quantiles][..]),
        ("run gc-pauses", "", &["main_cause", quantiles, downtime]),
        ("run split-brain --set sweep={}", "", &["main_cause", opinions, downtime, split_brain]),
        ("run split-brain", "case,", &["main_cause", opinions, split_brain]),
        ("run first --set faults=[]", "", &[]),
        ("run leader", "", &[quantiles, "wrong_opinions_per_day", downtime, leader]),
        ("compare first pull", "", &[]),
        ("sweep first --sweep detector.misses=2,3", "misses,", &[]),
        ("sweep first --sweep interval=2s,3s --sweep seed=1,2", "", &[]),
    ] {
        let [main, all] = [table(command), table(&format!("{command} --all-columns"))];
        let has_single_incident = command.contains("split-brain");
        let core = CORE_COLUMNS.replace(PER_DAY, if has_single_incident { "" } else { PER_DAY });
        assert_eq!(
            main.columns.join(","),
            keys.to_owned() + &[&[&core[..]], further].concat().join(","),
            "{command}"
        );
        assert!(all.columns.join(",").starts_with(&format!("{keys}{CORE_COLUMNS}")), "{command}");
        assert!(all.columns.len() > 60, "{command}");
        for name in &main.columns {
            assert_eq!(main.column(name), all.column(name), "{command}: {name}");
        }
        for name in all.columns.iter().filter(|name| !main.columns.contains(name)) {
            let with_values = match name.strip_suffix("_high") {
                Some(metric) if can_lack_upper_limit(metric) => format!("{metric}_low"),
                _ => name.clone(),
            };
            assert!(
                !name.contains('.') && !all.column(&with_values).concat().is_empty(),
                "{command}: {name}"
            );
        }
    }
}

#[test]
fn the_timeout_is_that_of_the_detector_or_what_its_keys_amount_to() {
    for (changes, timeout) in [
        ("misses=3", "15"),
        ("detector=timeout --set timeout=7s --set verdict.confirm_after=2s", "7"),
        ("topology=swim --set detector.timeout=7s", "7"),
        ("topology=leader --set election_timeout=['20s','40s']", "20"),
        ("detector=phi", ""),
    ] {
        assert_eq!(table(&format!("run first --set {changes}")).column("timeout_s"), [timeout]);
    }
}

#[test]
fn means_of_runs_and_of_detections_equal_the_summary() {
    for (command, keys) in [
        ("run gossip", &[][..]),
        ("run 4-monitor-dies --set expect=[]", &[]),
        ("compare gossip --topologies pull", &["topology"]),
        ("compare first first restarting-nodes", &["scenario"]),
        ("sweep first --sweep topology=pull,gossip --sweep loss=0,0.2", &["topology_kind", "loss"]),
    ] {
        let out = scratch("csv-means").join("out");
        hbsim_for_results(&Vec::from_iter(command.split(' ').chain(SMALL).chain([
            "--detections",
            "--all-columns",
            "--out",
            utf8(&out),
        ])));
        let [summary, runs, crashes] =
            ["summary.csv", "runs.csv", "detections.csv"].map(|name| CsvTable::read(&out, name));

        for setting in summary.rows() {
            let belongs = |row: &Row<'_>| keys.iter().all(|key| row.text(key) == setting.text(key));
            assert_eq!(
                Some(crashes.rows().filter(belongs).count() as f64),
                setting.number("crashes"),
                "{command}"
            );
            for (table, column, weight, of_summary) in [
                (&crashes, "detection_s", None, "detected_s_mean"),
                (&runs, "detected_s_mean", Some("detected"), "detected_s_mean"),
                (&runs, "false_positives", None, "false_positives_per_run"),
                (&runs, "messages_per_s", None, "messages_per_s"),
            ] {
                let counts =
                    |row: &Row<'_>| column != "detection_s" || row.text("already_dead") == "false";
                let found = mean(table.rows().filter(belongs).filter(counts), column, weight);
                let expected = setting.number(of_summary).expect("a mean");
                assert!((found - expected).abs() <= 1e-7 * expected, "{command}: {column} {found}");
            }
        }
    }
}

/// The mean of the cells that are not empty.
fn mean<'a>(rows: impl Iterator<Item = Row<'a>>, column: &str, weight: Option<&str>) -> f64 {
    let mut sum = 0.0;
    let mut weights = 0.0;
    for row in rows {
        let Some(value) = row.number(column) else { continue };
        let weight = weight.and_then(|name| row.number(name)).unwrap_or(1.0);
        sum += weight * value;
        weights += weight;
    }
    sum / weights
}

#[test]
fn swept_values_have_plain_names_and_durations_are_in_seconds() {
    for (axes, column, cells) in [
        ("topology.interval=2500ms,1m", "interval_s", ["2.5", "60"]),
        ("network.loss=0,0.1", "loss", ["0", "0.1"]),
        ("faults.0.for=1m,2m", "faults_0_for_s", ["60", "120"]),
        ("topology.kind=centralized,pull", "topology_kind", ["centralized", "pull"]),
        ("seed=7,8", "seed", ["7", "8"]),
        (
            "detector.phase=1s,2s --sweep topology.phase=aligned --set detector.count_by=ticks",
            "detector_phase_s",
            ["1", "2"],
        ),
    ] {
        assert_eq!(table(&format!("sweep first --sweep {axes}")).column(column), cells, "{axes}");
    }
}

#[test]
fn undetected_crashes_and_stuck_nodes_show_in_the_main_columns() {
    let undetected = table("run 4-monitor-dies --set expect=[]");
    assert_eq!(undetected.column("detection_s_mean"), ["inf"]);
    assert!(undetected.sum("undetected") > 0.0 && undetected.sum("detected_s_mean") < 15.1);
    assert_eq!(table("run first --set network.loss=1.0").column("finding"), ["stuck down"]);
}

#[test]
fn no_cell_is_a_formula_for_a_spreadsheet() {
    for (name, cell) in
        [("=1+1", "'=1+1"), ("@SUM(A1)", "'@SUM(A1)"), ("-A1", "'-A1"), ("-2.5", "-2.5")]
    {
        let out = scratch("csv-formulas").join("out");
        let setting = format!("name='{name}'");
        hbsim_ok(&[&["run", "first", "--set", &setting, "--out", utf8(&out)], &SMALL[..]].concat());
        for file in ["summary.csv", "runs.csv"] {
            assert_eq!(CsvTable::read(&out, file).first().text("scenario"), cell, "{file}");
        }
    }
}

#[test]
fn out_with_the_name_of_a_csv_file_writes_only_that_and_replaces_it_only_on_request() {
    for command in ["run first", "sweep first --sweep misses=2,3", "compare first pull"] {
        let folder = scratch("csv-single-file");
        let file = folder.join("results.csv");
        let write = |more: &[&str]| {
            hbsim(
                &[
                    &Vec::from_iter(command.split(' ')),
                    &SMALL[..],
                    &["--format", "csv", "--out", utf8(&file)],
                    more,
                ]
                .concat(),
            )
        };
        let content = || fs::read_to_string(&file).expect("the file exists");

        let table = write(&[]).stdout;
        assert_eq!(content(), table, "{command}");

        fs::write(&file, "mine").expect("the file can be written");
        for (options, error) in [
            (&[][..], "or --replace"),
            (&["--resume"], "or --replace"),
            (&["--replace", "--detections"], "needs a folder"),
        ] {
            assert!(write(options).stderr.contains(error), "{command} {options:?}");
            assert_eq!(content(), "mine", "{command} {options:?}");
        }

        assert_eq!((write(&["--replace"]).code, content()), (Some(0), table), "{command}");
        assert_eq!(fs::read_dir(&folder).expect("a folder").count(), 1, "{command}");
    }
}

#[test]
fn a_row_names_the_problem_that_was_observed() {
    for (arguments, problem) in [
        ("fencing --set sweep={}", ""),
        ("fencing --set actions={fail_over={after='1s'}}", "conflicting writes"),
        ("cascade", "collapse"),
        ("kubernetes-liveness --nodes 5 --set cluster.startup=45s", "restart loop"),
    ] {
        let command = format!("run {arguments} --replications 2 --format csv");
        let rows = CsvTable::parse(&hbsim_ok(&Vec::from_iter(command.split(' '))).stdout);
        assert_eq!(rows.column("finding"), [problem], "{arguments}");
    }
}

#[test]
fn a_swept_parameter_does_not_take_the_name_of_a_core_column() {
    let rows = table("sweep consul-check --sweep timeout=2s,3s");
    assert_eq!(rows.column("swept_timeout_s"), ["2", "3"]);
    assert_eq!(rows.column("timeout_s"), ["12", "13"]);
}

#[test]
fn a_table_never_replaces_the_scenario() {
    let file = scratch("csv-input").join("mine.csv");
    let scenario = hbsim_ok(&["show", "first"]).stdout;
    fs::write(&file, &scenario).expect("the file can be written");
    let output = hbsim(&["run", utf8(&file), "--out", utf8(&file), "--replace"]);
    assert!(output.stderr.contains("the command reads it"), "{}", output.stderr);
    assert_eq!(fs::read_to_string(&file).expect("the file exists"), scenario);
}

#[test]
fn a_swept_rate_is_a_number() {
    let sweep = "sweep first --nodes 50 --sweep clients.rate=10/s,120/m --replications 1";
    let rows = crate::helpers::program::json_of("", sweep);
    assert_eq!([&rows[0]["clients_rate_per_s"], &rows[1]["clients_rate_per_s"]], [10, 2]);
}

#[test]
fn a_table_begins_with_the_three_results_and_says_each_note_once() {
    let sweep = "sweep gossip --nodes 20 --replications 1 --sweep timeout=2s,3s";
    let answer = |options: &str| {
        let command = format!("{sweep} --all --format markdown{options}");
        crate::helpers::program::hbsim_ok(&Vec::from_iter(command.split(' '))).stdout
    };
    let usual = answer("");
    let heading = usual.lines().find(|line| line.starts_with('|')).expect("a table");
    assert!(heading.find("messages per s") < heading.find("wrong opinions"), "{heading}");

    let both = answer(" --show wrong_opinions_per_run,wrong_opinions_per_day");
    assert_eq!(both.matches("A wrong opinion is the mistake").count(), 1, "{both}");
}
