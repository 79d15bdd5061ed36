//! A lesson shows its contrast, and a sweep shows what was asked.

use std::fs;
use std::path::{Path, PathBuf};

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{self, ProgramOutput, hbsim, hbsim_ok, hbsim_with_input, scratch};

fn run(command: &str) -> ProgramOutput {
    let output = hbsim(&Vec::from_iter(command.split(' ').chain(["--replications=4"])));
    assert_eq!(output.code, Some(0), "{command}: {}", output.stderr);
    output
}

fn csv(command: &str) -> CsvTable {
    CsvTable::parse(&run(&format!("{command} --format csv")).stdout)
}

#[test]
fn a_lesson_shows_both_sides_without_any_option() {
    // The last number is the row that has at least twice as much.
    for (lesson, column, higher) in [
        ("split-brain", "split_brain_s_per_run", 0),
        ("fencing", "conflicting_writes_per_run", 1),
        ("three-channels", "false_positives", 1),
        ("tcp", "false_positives", 1),
        ("adaptive", "detection_s_mean", 0),
        ("memcache-pool", "false_positives", 1),
        ("peers", "messages_per_s", 1),
        ("github-2018", "conflicting_writes_per_run", 0),
    ] {
        let table = csv(&format!("run {lesson}"));
        let values = Vec::from_iter(table.rows().map(|row| row.number(column).expect(column)));
        assert!(values[higher] > 2.0 * values[1 - higher], "{lesson}: {values:?}");
    }
}

#[test]
fn only_an_unchanged_lesson_says_what_to_notice() {
    for (command, teaches) in [
        ("run gc-pauses", true),
        ("run split-brain --seed 7", true),
        ("run gc-pauses --set timeout=9s", false),
        ("sweep split-brain --sweep timeout=3s,4s", false),
    ] {
        let text = run(command).stdout;
        assert_eq!([text.contains("Notice: "), text.contains("Try: ")], [teaches; 2], "{text}");
    }
}

#[test]
fn a_key_of_the_cases_replaces_them_and_any_other_key_applies_to_all() {
    for (command, rows) in [
        ("run split-brain --set quorum=2", 1),
        ("run split-brain --set sweep={}", 1),
        ("run split-brain --set timeout=5s", 2),
        ("run split-brain --set topology=peers", 2),
        ("run split-brain --set observers=2", 2),
        ("run three-channels --nodes 12 --in rack", 1),
        ("sweep split-brain --sweep quorum=1,2,3", 3),
        ("sweep split-brain --sweep timeout=3s,4s,5s", 6),
    ] {
        assert_eq!(csv(command).rows().len(), rows, "{command}");
    }
}

#[test]
fn a_command_for_one_scenario_takes_the_first_case_and_says_so() {
    for command in ["why", "tune", "show --resolved", "run --trace=-"] {
        let output = hbsim(&Vec::from_iter(command.split(' ').chain(["split-brain"])));
        assert_eq!(output.code, Some(0), "{}", output.stderr);
        assert!((output.stdout + &output.stderr).contains("\"no quorum\""), "{command}");
    }
}

#[test]
fn a_run_fails_if_any_case_misses_a_goal() {
    for (limit, code) in [(1, 1), (25_000, 0)] {
        let goal = format!("expect=[{{metric='false_downtime_s_per_run',below={limit}}}]");
        assert_eq!(hbsim(&["run", "split-brain", "--set", &goal]).code, Some(code), "{limit}");
    }
}

#[test]
fn the_csv_of_a_sweep_has_the_main_cause() {
    assert_eq!(csv("sweep gc-pauses --sweep timeout=2s,1m").column("main_cause"), ["pauses", ""]);
}

#[test]
fn handwritten_text_replaces_generated_text_unless_all_is_asked_for() {
    for (command, generated) in [
        ("run memcache-pool", "live nodes are marked down for most of a run"),
        ("run memcache-pool", "False downtime is the time"),
        ("run fencing", "writes that its successor lacks"),
        ("run gc-pauses", "digest"),
        ("run gc-pauses", "How long did detections take?"),
        ("run 6-split-brain --set=quorum=4", "false downtime"),
    ] {
        let [short, all] = ["", " --all"].map(|option| {
            let output = hbsim(&Vec::from_iter(format!("{command}{option}").split(' ')));
            Vec::from_iter(output.stdout.split_whitespace()).join(" ")
        });
        assert!(!short.contains(generated), "{command}: {short}");
        assert!(all.contains(generated), "{command}: {all}");
    }
}

#[test]
fn an_exercise_is_not_solved_by_making_it_easier() {
    const REFUSAL: &str = "This does not solve the exercise";
    for (exercise, option, is_allowed) in [
        ("1-packet-loss", "--set=loss=0", false),
        ("1-packet-loss", "--set=faults=[]", false),
        ("1-packet-loss", "--in=quiet", false),
        ("1-packet-loss", "--set=notice=x", false),
        ("1-packet-loss", "--set=sweep.cases.easy.loss=0", false),
        ("1-packet-loss", "--set=duration=3600s", true),
        ("3-flapping", "--replications=3", false),
        ("1-packet-loss", "--set=misses=5", true),
        ("1-packet-loss", "--seed=7", true),
    ] {
        let output = hbsim(&["run", exercise, option]);
        assert_eq!(output.code, Some(1), "{option}: {}", output.stderr);
        assert_eq!(output.stdout.contains(REFUSAL), !is_allowed, "{option}: {}", output.stdout);
    }

    let edited = hbsim(&["show", "1-packet-loss"]).stdout.replace("loss = 0.1", "loss = 0.0");
    assert!(hbsim_with_input(&edited, &["run", "-"]).stdout.contains(REFUSAL));
}

#[test]
fn check_reads_all_cases() {
    let text = hbsim(&["show", "split-brain"]).stdout + "loss = 7";
    assert_eq!(hbsim_with_input(&text, &["check", "-"]).code, Some(2));
}

const TINY: &str = "duration = '1m'
replications = 2
cluster.nodes = 4
topology = { kind = 'centralized', interval = '1s' }
detector = { kind = 'timeout', timeout = '3s' }
";
const CASES: &str = "sweep.cases = { lossy = { loss = 0.5 }, clean = { loss = 0 } }";

/// A folder with variants of a tiny scenario. `lossy.toml` is the first case of `cases.toml`.
fn tiny_scenarios(test: &str) -> PathBuf {
    const GOAL: &str = "expect = [{ metric = 'messages_per_s', below = 5 }]";
    const TASK: &str = "try = 'You may change `topology.interval`; nothing else.'";
    const SIZES: &str = "sweep.cases = { small = {}, large = { nodes = 8 } }";

    let folder = scratch(&format!("lessons/{test}"));
    for (name, lines) in [
        ("lossy", vec!["network.loss = 0.5"]),
        ("cases", vec![CASES]),
        ("exercise", vec![GOAL, TASK]),
        ("sizes", vec![GOAL, SIZES]),
        ("sizes-exercise", vec![GOAL, TASK, SIZES]),
        ("impossible", vec!["[sweep.cases.a]", "[sweep.cases.b]", "quorum = 5", GOAL]),
    ] {
        let text = TINY.to_owned() + &lines.join("\n");
        fs::write(folder.join(format!("{name}.toml")), text).expect("it can be written");
    }
    folder
}

fn hbsim_in(folder: &Path, line: &str) -> ProgramOutput {
    program::run(program::command(&Vec::from_iter(line.split(' '))).current_dir(folder))
}

#[test]
fn the_first_case_has_the_results_of_a_file_with_its_values() {
    let folder = tiny_scenarios("first-case");
    for command in ["compare --topologies=pull", "tune --in=rack"] {
        let [of_cases, plain] = ["cases", "lossy"]
            .map(|name| hbsim_in(&folder, &format!("{command} {name}.toml --set=name=same")));
        // Further down are commands, which name the file.
        let [answer, expected] =
            [&of_cases, &plain].map(|output| output.stdout.split("hbsim ").next());
        assert_eq!(answer, expected, "{command}");
        assert!(of_cases.stderr.contains("\"lossy\""), "{command}: {}", of_cases.stderr);
    }
}

#[test]
fn an_impossible_first_case_is_not_replaced_by_the_next() {
    let folder = tiny_scenarios("impossible-first-case");
    let cases = "sweep.cases={a={quorum=5},b={}}";
    let output = hbsim_in(&folder, &format!("compare lossy.toml --topologies=pull --set={cases}"));
    assert_eq!(output.code, Some(2));
    assert!(output.stderr.contains("cannot reach a quorum of 5"), "{}", output.stderr);
}

#[test]
fn no_form_of_run_passes_what_a_plain_run_would_fail() {
    let folder = tiny_scenarios("grades");
    for (arguments, code, words) in [
        ("exercise.toml lossy.toml --set=interval=2s", 0, "meet the goals"),
        ("exercise.toml lossy.toml --nodes=2", 1, "exercise.toml does not solve the exercise"),
        ("exercise.toml --set=expect=[]", 1, "expect must not change"),
        ("exercise.toml --set=timeout=9s", 1, "detector.timeout must not change"),
        ("sizes.toml lossy.toml", 2, "run it alone"),
        ("sizes.toml --out=stored", 1, "1 of 2 cases"),
        ("stored lossy.toml", 2, "run it alone"),
        ("sizes.toml --traffic --out=traffic", 2, "would not be checked"),
        ("impossible.toml", 1, "impossible"),
        ("sizes-exercise.toml", 1, "1 of 2 cases"),
        ("sizes-exercise.toml --set=interval=2s", 0, "2 of 2 cases"),
    ] {
        let output = hbsim_in(&folder, &format!("run {arguments}"));
        let text = output.stdout + &output.stderr;
        assert_eq!(output.code, Some(code), "{arguments}: {text}");
        assert!(text.contains(words), "{arguments}: {text}");
    }
}

#[test]
fn stored_cases_are_compared_by_the_first_one() {
    let folder = tiny_scenarios("stored-cases");
    for name in ["cases", "lossy"] {
        hbsim_in(&folder, &format!("run {name}.toml --set=name=same --out={name}"));
    }

    for command in ["report", "compare --format=csv"] {
        let output = hbsim_in(&folder, &format!("{command} cases lossy"));
        assert_eq!(output.code, Some(0), "{}", output.stderr);
        assert!(output.stderr.contains("cases: this is only the first case"), "{}", output.stderr);
        assert_eq!(output.stdout, hbsim_in(&folder, &format!("{command} lossy lossy")).stdout);
    }
}

#[test]
fn a_run_of_cases_writes_the_details_of_the_first_one() {
    let folder = tiny_scenarios("details");
    hbsim_in(&folder, "run lossy.toml --out=plain");

    // Cases that only differ in their timeout share a simulation.
    for scenario in ["cases.toml", "lossy.toml --set=sweep.cases={lossy={},slow={timeout='4s'}}"] {
        for option in ["--replace", "--resume"] {
            let output = hbsim_in(&folder, &format!("run {scenario} --out=cases {option}"));
            assert!(output.stderr.contains("only have the case \"lossy\""), "{}", output.stderr);
            for file in ["wrong_opinions.csv", "messages.csv"] {
                let read = |name| fs::read_to_string(folder.join(name).join(file)).expect(file);
                assert_eq!(read("cases"), read("plain"), "{scenario} {option}");
            }
        }
    }
}

#[test]
fn a_bar_says_none_or_all_only_if_that_is_exact() {
    let folder = tiny_scenarios("shares");
    let line = "run lossy.toml --set=sweep.cases={all={loss=1},few={loss=0.05}} --set=warmup=10s \
        --set=duration=1h --show=query_accuracy --report=bars.svg";

    let text = hbsim_in(&folder, line).stdout;

    assert!(text.contains(" 0 %") && text.contains(" 99.9"), "{text}");
    let chart = fs::read_to_string(folder.join("bars.svg")).expect("a chart");
    assert!(chart.contains(">0 %<") && chart.contains(">99.9"));
}

#[test]
fn options_overrule_the_seed_and_the_runs_of_a_case() {
    let text = format!("{TINY}sweep.cases = {{ a = {{ seed = 5, replications = 3 }}, b = {{}} }}");
    for (option, line) in [("--seed=9", "seed = 9"), ("--replications=20", "replications = 20")] {
        let shown = hbsim_with_input(&text, &["show", "-", "--resolved", option]).stdout;
        assert!(shown.contains(line), "{shown}");
    }
}

#[test]
fn a_copy_of_an_exercise_is_known_by_the_name_of_its_file() {
    let folder = tiny_scenarios("copy");
    fs::write(folder.join("1-packet-loss.toml"), TINY).expect("it can be written");
    assert!(hbsim_in(&folder, "run 1-packet-loss.toml").stdout.contains("does not solve"));
}

#[test]
fn a_stored_solution_is_still_a_solution() {
    let folder = tiny_scenarios("stored-solution");
    for line in ["run 6-split-brain --set=quorum=4 --out=out", "run out/scenario.toml"] {
        assert_eq!(hbsim_in(&folder, line).code, Some(0), "{line}");
    }
}

#[test]
fn a_narrow_table_keeps_the_harm_that_a_lesson_is_about() {
    let axes = "--sweep=timeout=2s,3s --sweep=interval=1s,500ms --sweep=loss=0,0.1";
    let text = run(&format!("sweep split-brain --set=duration=4m {axes}")).stdout;
    assert!(text.lines().any(|line| line.contains("  brain")), "{text}");
}

#[test]
fn a_chart_that_is_asked_for_by_name_has_its_own_labels() {
    let folder = tiny_scenarios("named-charts");
    for (line, right, wrong) in [
        ("run split-brain --replications=1 --chart=partition", "declared dead", "quorum of 3"),
        (
            "sweep lossy.toml --sweep=loss=0,1 --sweep=timeout=2s,3s --set=warmup=10s \
             --show=query_accuracy --chart=heat-map",
            ">0 %<",
            "none observed",
        ),
    ] {
        assert_eq!(hbsim_in(&folder, &format!("{line} --report=c.svg")).code, Some(0), "{line}");
        let chart = fs::read_to_string(folder.join("c.svg")).expect("a chart");
        assert!(chart.contains(right) && !chart.contains(wrong), "{line}");
    }
}

#[test]
fn a_sweep_does_not_advise_setting_a_value_that_it_sweeps() {
    let output = hbsim_ok(&["sweep", "layers"]);
    assert!(output.stdout.contains("heartbeats_by"), "{}", output.stdout);
    assert_eq!(output.stderr, "");

    let others = hbsim_ok(&["sweep", "layers", "--sweep=cluster.heartbeats_by=machine,process"]);
    assert!(others.stderr.contains("\"application\""), "{}", others.stderr);

    let hang = "--set=faults.0.kind=hang";
    let output = hbsim_ok(&["sweep", "pull", hang, "--sweep=seed=1,2", "--replications=1"]);
    assert!(output.stderr.contains("write cluster.heartbeats_by"), "{}", output.stderr);
}

#[test]
fn a_suggestion_that_prevents_conflicting_writes_shows_that_there_are_none() {
    for (lesson, change) in
        [("fencing", "clients.fencing_tokens=true"), ("github-2018", "detector.timeout=45s")]
    {
        let answer = hbsim_ok(&["run", lesson, "--set", change]).stdout;
        assert!(answer.contains("conflicting writes"), "{answer}");
    }
}
