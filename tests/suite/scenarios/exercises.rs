//! Each exercise fails as it is given, and only a considered answer meets its goals. The answers
//! are those of the page for lecturers.

use std::fs;

use hbsim::built_in;
use hbsim_test_support::project;
use hbsim_test_support::slice::slice;

use crate::helpers::program::{hbsim, run, scratch, utf8, with_limits};

const SOLUTIONS: &str = "docs/guides/solutions.md";

/// From this exercise on, the task only names the goals and what may not change.
const FIRST_WITHOUT_HINTS: usize = 5;

/// The exercises in Python. Replacing one text of the solution gives the tempting wrong answer.
const IN_PYTHON: [(&str, &str, &str); 3] = [
    ("9-heartbeats", "self.interval * host.phase", "self.interval"),
    ("10-ring", "sender in self.subjects", "sender == self.subjects[-1]"),
    ("11-broken-link", "helpers = 3", "helpers = 0"),
];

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
    /// The keys and the tables that its task names.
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
        let words = words.map(|word| word.trim_end_matches([',', '.', ':']));
        let keys = words.filter(|word| word.contains(['.', '[']));
        let keys = keys.map(|key| key.trim_matches(['[', ']']).to_owned()).collect();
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
            assert!(keys.iter().any(|named| key.starts_with(named)), "{name}: {key}");
        }
    }
}

#[test]
fn each_lesson_names_the_next_exercise() {
    let lessons =
        fs::read_to_string(project().join("scenarios/exercises/lessons.md")).expect("lessons");
    let names = Vec::from_iter(
        exercises().iter().map(|one| one.name).chain(IN_PYTHON.map(|(name, ..)| name)),
    );
    let sections = Vec::from_iter(lessons.split("\n## ").skip(1));
    assert_eq!(sections.len(), names.len());
    for (position, section) in sections.iter().enumerate() {
        let next = names
            .get(position + 1)
            .map_or("hbsim run github-2018".to_owned(), |next| format!("hbsim run {next}"));
        assert!(section.starts_with(names[position]) && section.contains(&next), "{section}");
    }
}

#[test]
fn the_later_exercises_do_not_name_the_keys_of_their_solutions() {
    for Exercise { name, solution, .. } in &exercises()[FIRST_WITHOUT_HINTS - 1..] {
        let given =
            hbsim(&["run", name, "--replications=2"]).stdout + &hbsim(&["show", name]).stdout;
        for change in solution {
            let (path, value) = change.split_once('=').expect("an assignment");
            // A kind or a timeout must be in the file, but with another value.
            let hint = match path.rsplit('.').next() {
                Some("kind" | "timeout") | None => value,
                Some(key) => key,
            };
            assert!(!given.contains(hint), "{name} gives away {hint}");
        }
    }
}

/// Each skeleton fails, the program on the page for lecturers passes, and one wrong line spoils it.
#[test]
#[ignore = "long: run by .ci/all"]
fn only_the_solution_passes_an_exercise_in_python() {
    let page = fs::read_to_string(project().join(SOLUTIONS)).expect(SOLUTIONS);
    let solutions =
        Vec::from_iter(page.split("```").filter_map(|block| block.strip_prefix("python\n")));
    assert_eq!(solutions.len(), IN_PYTHON.len());

    let examples = project().join("examples/python");
    let folder = scratch("python-exercises");
    fs::copy(examples.join("hbsim_protocol.py"), folder.join("hbsim_protocol.py")).expect("a copy");
    let program = folder.join("answer.py");
    let protocol = format!("--protocol=python3 '{}'", utf8(&program));

    for ((name, right, tempting), solution) in IN_PYTHON.into_iter().zip(solutions) {
        let skeleton = fs::read_to_string(examples.join(format!("{name}.py"))).expect(name);
        let scenario = examples.join(format!("{name}.toml"));
        for (answer, code) in
            [(&*skeleton, 1), (solution, 0), (&solution.replace(right, tempting), 1)]
        {
            fs::write(&program, answer).expect("it can be written");
            for seed in slice(1, 1..=10) {
                let output = hbsim(&["run", utf8(&scenario), &protocol, &format!("--seed={seed}")]);
                assert_eq!(
                    output.code,
                    Some(code),
                    "{name} {seed}\n{answer}{}{}",
                    output.stdout,
                    output.stderr
                );
            }
        }
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn with_ten_seeds_only_the_solution_passes_and_each_answer_takes_at_most_five_seconds() {
    for Exercise { name, solution, tempting, .. } in exercises() {
        for (changes, code) in [(Vec::new(), 1), (solution, 0), (tempting, 1)] {
            for seed in slice(3, 1..=10) {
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
    for Exercise { name, keys, solution, tempting } in exercises() {
        let answers = [keys, solution.clone(), tempting].concat();
        let is_used = |key: &str| answers.iter().any(|named| named.split('=').next() == Some(key));
        for (key, values) in EXTREMES.iter().filter(|(key, _)| is_used(key)) {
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

#[test]
#[ignore = "long: run by .ci/all"]
fn nodes_in_python_cannot_pass_by_sharing_their_memory() {
    const PROGRAM: &str = "
from hbsim_protocol import *
last_seen = {}
class Probes(Node):
    interval = Seconds(1)
    ATTRIBUTE
    def detection(self, nodes):
        return ByProtocol(2)
    def start(self, host):
        host.set_timer(host.phase)
    def on_timer(self, host, timer):
        last_seen[host.me] = host.now
        for node, seen in last_seen.items():
            if host.now - seen > 2:
                host.report(node, 'dead')
        host.set_timer(1)
run(Probes, 'probes')";

    let examples = project().join("examples/python");
    let folder = scratch("python-sharing");
    fs::copy(examples.join("hbsim_protocol.py"), folder.join("hbsim_protocol.py")).expect("a copy");
    let program = folder.join("answer.py");
    let protocol = format!("--protocol=python3 '{}'", utf8(&program));

    for (attribute, text) in [
        ("seen = {}", "create it in start(): self.seen ="),
        ("KINDS = ['ping']", "If it is a constant, make it a tuple"),
        ("_pair = (1, set())", "share the set in Probes._pair"),
        ("KINDS = ('ping',)", "✗  messages per s"),
    ] {
        fs::write(&program, PROGRAM.replace("ATTRIBUTE", attribute)).expect("it can be written");
        let output = hbsim(&["run", utf8(&examples.join("11-broken-link.toml")), &protocol]);

        let output = output.stdout + &output.stderr;
        assert!(output.contains(text), "{attribute}: {output}");
    }
}
