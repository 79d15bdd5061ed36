//! Sweeps survive signals, full disks and damaged files. No finished run is lost, and a resumed
//! sweep gives the same files as an uninterrupted one.

#![allow(
    clippy::print_stdout,
    reason = "some tests print how often and when the program was killed"
)]

mod chaos;
mod concurrent_processes;
mod damage;
mod failing_disk;
mod interruptions;
mod kills;
mod memory;
mod merging;
mod ownership;
mod same_results;
mod strangers;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use hbsim::cli::Experiment;
use hbsim_engine::protocol::mix;
use hbsim_sim::runner::Journal;

use crate::helpers::program::{ProgramOutput, command, run, scratch};

/// Three runs of 24 combinations, so the journal has 72 runs.
const SWEEP: &str = r#"
name = "small"
duration = "4m"
replications = 3
cluster = { nodes = 20 }
topology = { kind = "centralized", interval = "1s" }
detector = { kind = "timeout", timeout = "5s" }
network = { loss = 0.05 }
faults = [{ kind = "crash", nodes = "n1", at = "1m" }]

[sweep]
topology.interval = ["1s", "2s", "3s", "4s"]
network.loss = [0.01, 0.05, 0.1]
detector.timeout = ["5s", "9s"]
"#;

/// A single scenario that takes no time.
#[cfg(unix)]
const SINGLE: &str = "duration = '1m'
cluster.nodes = 3
topology = { kind = 'centralized', interval = '1s' }
detector = { kind = 'timeout', timeout = '3s' }
";

/// The number of runs in the journal of the whole sweep.
const RUNS: usize = 72;

/// Continues the sweep, or starts it.
const RESUME: &str = "sweep small.toml --quiet --out out --resume";

/// A folder with the scenario `small.toml`, in which `hbsim` runs.
struct TestFolder(PathBuf);

impl TestFolder {
    /// A folder with [`SWEEP`].
    fn new(test: &str) -> TestFolder {
        TestFolder::with_scenario(test, SWEEP)
    }

    fn with_scenario(test: &str, scenario: &str) -> TestFolder {
        let folder = scratch(&format!("survival-{test}"));
        fs::write(folder.join("small.toml"), scenario).expect("the scenario can be written");
        TestFolder(folder)
    }

    /// A folder with [`SWEEP`], and the results of the sweep.
    fn with_results(test: &str) -> (TestFolder, Files) {
        let folder = TestFolder::new(test);
        folder.hbsim_ok("sweep small.toml --quiet --out out");
        let results = folder.results("out");
        folder.clear();
        (folder, results)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.join(name)
    }

    /// The command `hbsim` with arguments that are separated by spaces.
    fn command(&self, arguments: &str) -> Command {
        let mut command = command(&arguments.split_whitespace().collect::<Vec<_>>());
        command.current_dir(&self.0).stdout(Stdio::null()).stderr(Stdio::piped());
        command
    }

    fn start(&self, arguments: &str) -> Child {
        self.command(arguments).spawn().expect("hbsim can be started")
    }

    fn hbsim(&self, arguments: &str) -> ProgramOutput {
        run(&mut self.command(arguments))
    }

    /// Runs `hbsim`, which must exit with 0.
    fn hbsim_ok(&self, arguments: &str) -> ProgramOutput {
        let output = self.hbsim(arguments);
        assert_eq!(output.code, Some(0), "{arguments}: {}", output.stderr);
        output
    }

    /// Runs a script of the shell, which can call `hbsim`.
    #[cfg(unix)]
    fn shell(&self, script: &str) -> ProgramOutput {
        let script = format!("hbsim() {{ \"$0\" \"$@\"; }}\n{script}");
        let mut shell = Command::new("sh");
        shell.args(["-ec", &script, env!("CARGO_BIN_EXE_hbsim")]).env("NO_COLOR", "1");
        run(shell.current_dir(&self.0).stdin(Stdio::null()))
    }

    /// The names of all files and folders, including hidden ones.
    fn names(&self) -> Vec<String> {
        names_in(&self.0)
    }

    /// The files of a results folder, without the manifest.
    fn results(&self, name: &str) -> Files {
        results_in(&self.path(name))
    }

    /// The number of undamaged runs in a journal, or 0 if it does not exist.
    fn runs(&self, journal: &str) -> usize {
        let stored = Journal::read::<Experiment>(&self.path(journal)).ok().flatten();
        stored.map_or(0, |stored| stored.journal.runs().len())
    }

    /// Deletes everything but the scenario.
    fn clear(&self) {
        for name in self.names().into_iter().filter(|name| name != "small.toml") {
            let path = self.path(&name);
            let result =
                if path.is_dir() { fs::remove_dir_all(&path) } else { fs::remove_file(&path) };
            result.unwrap_or_else(|error| panic!("{name}: {error}"));
        }
    }
}

/// The content of files by their paths in a folder.
type Files = BTreeMap<String, Vec<u8>>;

/// The files of a results folder, without the manifest, which contains the date.
fn results_in(folder: &Path) -> Files {
    let mut files = files_in(folder);
    assert!(files.remove("manifest.toml").is_some(), "{}: {:?}", folder.display(), files.keys());
    files
}

fn files_in(folder: &Path) -> Files {
    let mut files = Files::new();
    for name in names_in(folder) {
        let path = folder.join(&name);
        if path.is_dir() {
            let inner = files_in(&path).into_iter();
            files.extend(inner.map(|(inner, bytes)| (format!("{name}/{inner}"), bytes)));
        } else {
            files.insert(name, fs::read(&path).expect("the file can be read"));
        }
    }
    files
}

fn names_in(folder: &Path) -> Vec<String> {
    let entries =
        fs::read_dir(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let mut names: Vec<String> = entries
        .map(|entry| entry.expect("an entry").file_name().to_string_lossy().into_owned())
        .collect();
    names.sort_unstable();
    names
}

#[track_caller]
fn assert_same_files(files: &Files, expected: &Files, context: &str) {
    assert!(files.keys().eq(expected.keys()), "{context}: {:?}", files.keys());
    for (name, bytes) in files {
        assert!(*bytes == expected[name], "{context}: {name} differs");
    }
}

/// Pseudo-random numbers that are the same in each run.
struct Random(u64);

impl Random {
    /// A number from 0 to `bound` - 1.
    fn below(&mut self, bound: usize) -> usize {
        self.0 += 1;
        (mix(self.0 << 20) % bound as u64) as usize
    }

    /// A number from 0 to 1.
    fn fraction(&mut self) -> f64 {
        self.below(1 << 20) as f64 / f64::from(1 << 20)
    }
}
