//! The folder in which the commands of a code block run. It contains the files that they name.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex, OnceLock};

use hbsim_test_support::project;

use crate::helpers::program::{ProgramOutput, run, scratch};

/// Where a file comes from.
enum Source {
    /// A command creates it.
    Command(&'static str),
    /// It is a file or folder of the project.
    Project(&'static str),
    /// It consists of the TOML blocks of a document. For a command in that document, they are those
    /// above it, so that a tutorial can add to its file.
    Page(&'static str),
}

/// The protocols need their binding beside them.
const COPY_PYTHON: &str = concat!("cp '", env!("CARGO_MANIFEST_DIR"), "'/examples/python/*.py .");

/// Files that the commands in the documentation name and readers have.
const FILES: [(&str, Source); 21] = [
    ("election.toml", Source::Project("examples/python/election.toml")),
    ("election.py", Source::Command(COPY_PYTHON)),
    ("9-heartbeats.toml", Source::Project("examples/python/9-heartbeats.toml")),
    ("9-heartbeats.py", Source::Command(COPY_PYTHON)),
    ("ring.toml", Source::Project("examples/ring.toml")),
    ("adaptive.toml", Source::Project("examples/python/adaptive.toml")),
    ("ring.py", Source::Command(COPY_PYTHON)),
    ("adaptive.py", Source::Command(COPY_PYTHON)),
    ("broker.toml", Source::Page("docs/guides/your-system.md")),
    ("cluster.toml", Source::Page("README.md")),
    ("web.toml", Source::Page("docs/tutorial.md")),
    ("my.toml", Source::Command("hbsim new my.toml")),
    ("other.toml", Source::Command("hbsim show ties > other.toml")),
    ("mine.toml", Source::Command("hbsim show kubernetes-node > mine.toml")),
    ("folder", Source::Command("mkdir folder && hbsim show ties > folder/ties.toml")),
    ("quiet", Source::Command("hbsim run --replications 3 ties --out quiet")),
    (
        "lossy",
        Source::Command("hbsim run --replications 3 ties --set network.loss=0.1 --out lossy"),
    ),
    ("results", Source::Command("hbsim run --replications 3 ties --out results")),
    ("gc.log", Source::Project("scenarios/measured/gc.log")),
    ("ping.log", Source::Project("scenarios/measured/ping.log")),
    ("scenarios", Source::Project("scenarios")),
];

/// The output of commands that use no files. Each of them runs only once.
#[derive(Default)]
pub(super) struct OutputCache(Mutex<BTreeMap<String, Arc<OnceLock<ProgramOutput>>>>);

/// The folder of one code block.
pub(super) struct CommandFolder<'a> {
    folder: PathBuf,
    cache: &'a OutputCache,
    /// The name of the document, and the line at which the block begins.
    place: (&'a str, usize),
}

impl<'a> CommandFolder<'a> {
    /// Creates an empty folder.
    pub(super) fn new(
        name: &str,
        cache: &'a OutputCache,
        place: (&'a str, usize),
    ) -> CommandFolder<'a> {
        CommandFolder { folder: scratch(name), cache, place }
    }

    /// Runs a command. `stdout` also contains standard error.
    pub(super) fn run(&self, command: &str) -> ProgramOutput {
        let names = FILES.map(|(name, _)| name);
        let uses_files = words(command)
            .any(|word| word.contains(['>', '.', '/']) || names.contains(&word) || word == "--out");
        if uses_files {
            self.add_files(command);
            return run_in_shell(command, &self.folder);
        }
        let mut cache = self.cache.0.lock().expect("no thread panics");
        let output = Arc::clone(cache.entry(command.to_owned()).or_default());
        drop(cache);
        output.get_or_init(|| run_in_shell(command, &self.folder)).clone()
    }

    /// Adds the files that a command reads and that do not exist yet.
    fn add_files(&self, command: &str) {
        for (name, source) in &FILES {
            let mut previous = "";
            let mut is_read = false;
            for word in words(command) {
                let is_name = word
                    .strip_prefix(name)
                    .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
                is_read |= is_name && !["new", ">", "--out", "-o", "--report"].contains(&previous);
                previous = word;
            }
            let target = self.folder.join(name);
            if !is_read || target.exists() {
                continue;
            }
            match source {
                Source::Command(command) => {
                    let output = run_in_shell(command, &self.folder);
                    assert_eq!(output.code, Some(0), "{command}: {}", output.stdout);
                }
                Source::Project(path) => copy(&project().join(path), &target),
                Source::Page(path) => {
                    let page = fs::read_to_string(project().join(path)).expect("it can be read");
                    let lines = if self.place.0 == *path { self.place.1 } else { usize::MAX };
                    let page: String = page.split_inclusive('\n').take(lines).collect();
                    let scenario: String = page
                        .split("```")
                        .filter_map(|block| block.strip_prefix("toml\n"))
                        .collect();
                    fs::write(target, scenario).expect("it can be written");
                }
            }
        }
    }
}

/// Runs a command in a folder. `stdout` also contains standard error.
pub(super) fn run_in_shell(command: &str, folder: &Path) -> ProgramOutput {
    let program =
        Path::new(env!("CARGO_BIN_EXE_hbsim")).parent().expect("the folder of the program");
    let path = format!("{}:{}", program.display(), std::env::var("PATH").unwrap_or_default());
    let mut shell = Command::new("sh");
    shell
        .args(["-c", &format!("exec 2>&1\n{command}")])
        .env("PATH", path)
        .env("PROJECT", project())
        .env_remove("COLUMNS")
        .env_remove("HBSIM_PROGRESS_LINES")
        .env_remove("CLICOLOR_FORCE");
    run(shell.current_dir(folder).stdin(Stdio::null()))
}

/// The words of a command. The key and value of a setting are separate words.
fn words(command: &str) -> impl Iterator<Item = &str> {
    command.split([' ', '=', '"', '\'']).filter(|word| !word.is_empty())
}

/// Copies a file or a folder.
fn copy(from: &Path, to: &Path) {
    if !from.is_dir() {
        fs::copy(from, to).expect("the file can be copied");
        return;
    }
    fs::create_dir_all(to).expect("the folder can be created");
    for entry in fs::read_dir(from).expect("the folder can be read") {
        let path = entry.expect("the folder can be read").path();
        copy(&path, &to.join(path.file_name().expect("a name")));
    }
}
