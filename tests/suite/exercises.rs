//! Each exercise fails as it is given, and only a considered answer meets its goals. The answers
//! are those of the page for lecturers.

use std::fs;

use hbsim::internals::built_in;

use crate::program::{hbsim, project, run, with_limits};

const SOLUTIONS: &str = "docs/guides/solutions.md";

/// A very low and a very high value of each number that an exercise lets students change.
const EXTREMES: [(&str, &[&str]); 10] = [
    ("topology.interval", &["100ms", "15s"]),
    ("detector.misses", &["1", "50"]),
    ("detector.timeout", &["500ms", "1m"]),
    ("verdict.probation", &["0s", "20m"]),
    ("verdict.local_pause_guard", &["1ms", "1m"]),
    ("topology.monitors", &["50"]),
    ("topology.quorum", &["1", "6"]),
    ("topology.coordinators", &["1", "20"]),
    ("topology.globals", &["1", "20"]),
    ("topology.uplink.detector.timeout", &["3s", "2m"]),
];

struct Exercise {
    name: &'static str,
    /// The keys that its task names.
    keys: Vec<String>,
    solution: Vec<String>,
    tempting: Vec<String>,
}

fn exercises() -> Vec<Exercise> {
    let page = fs::read_to_string(project().join(SOLUTIONS)).expect(SOLUTIONS);
    let mut exercises = Vec::new();
    for file in built_in::all_scenarios().filter(|one| one.path.starts_with("exercises/")) {
        let name = file.name();
        let answer = |is_wrong: bool| {
            let mut commands = page.lines().filter(|line| line.contains(&format!("run {name} ")));
            let command = commands.find(|line| line.ends_with("exits with 1") == is_wrong);
            let words = command.expect(name).split(' ');
            words.filter(|word| word.contains('=')).map(str::to_owned).collect()
        };

        let table: toml::Table = file.text.parse().expect("it is TOML");
        let words = table["try"].as_str().expect("a task").split_whitespace();
        let words = words.map(|word| word.trim_end_matches([',', '.', ':']).to_owned());
        let keys = words.filter(|word| word.contains('.')).collect();
        exercises.push(Exercise { name, keys, solution: answer(false), tempting: answer(true) });
    }
    assert_eq!(exercises.len(), 8);
    exercises
}

fn arguments<'a>(name: &'a str, changes: &'a [String]) -> Vec<&'a str> {
    let sets = changes.iter().flat_map(|change| ["--set", change]);
    ["run", name].into_iter().chain(sets).collect()
}

#[test]
fn answers_only_change_the_keys_that_the_task_names() {
    for Exercise { name, keys, solution, tempting } in exercises() {
        for change in [solution, tempting].concat() {
            let (key, _) = change.split_once('=').expect("an assignment");
            assert!(keys.iter().any(|named| named == key), "{name}: {key}");
        }
    }
}

#[test]
fn a_run_begins_with_its_grade_and_shows_the_task_until_it_is_solved() {
    for (quorum, grade, has_task) in [
        ("quorum=1", "The scenario misses 1 of 2 goals.\n", true),
        ("quorum=4", "All goals are met.\n", false),
    ] {
        let text = hbsim(&["run", "6-split-brain", "--set", quorum]).stdout;
        assert!(text.starts_with(grade), "{text}");
        assert_eq!(text.contains("topology.quorum,"), has_task, "{text}");
    }
}

#[test]
fn the_full_report_has_the_task_once() {
    let text = hbsim(&["run", "6-split-brain", "--all"]).stdout;
    assert_eq!(text.matches("topology.quorum,").count(), 1, "{text}");
}

#[test]
#[ignore = "long: run by .ci/all"]
fn with_ten_seeds_only_the_solution_passes_and_each_answer_takes_at_most_five_seconds() {
    for Exercise { name, solution, tempting, .. } in exercises() {
        for (changes, code) in [(Vec::new(), 1), (solution, 0), (tempting, 1)] {
            for seed in 1..=10 {
                let mut command = with_limits(&arguments(name, &changes));
                let output = run(command.args(["--threads=1", &format!("--seed={seed}")]));
                assert_eq!(output.code, Some(code), "{name} {changes:?} {seed}\n{}", output.stderr);
            }
        }
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn an_extreme_value_spoils_each_solution() {
    let mut not_failed = Vec::new();
    for Exercise { name, keys, solution, .. } in exercises() {
        for (key, values) in EXTREMES.iter().filter(|(key, _)| keys.contains(&key.to_string())) {
            for value in *values {
                let changes = [solution.clone(), vec![format!("{key}={value}")]].concat();
                let output = hbsim(&arguments(name, &changes));
                if output.code != Some(1) {
                    not_failed.push(format!("{name} {key}={value}\n{}", output.stderr));
                }
            }
        }
    }
    assert!(not_failed.is_empty(), "{}", not_failed.join("\n"));
}
