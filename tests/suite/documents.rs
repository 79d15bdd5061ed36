//! The commands in the documentation work, and print what the documentation shows.
//!
//! All `*.md` files are tested, except for the changelog. These are commands:
//!
//! - **A session** is a code block without a language. Each command follows `$ `, and its output
//!   follows the command, including standard error. A line `…` stands for any number of omitted
//!   lines, and ` …` at the end of a line for the rest of the line. `\` continues a command on the
//!   next line. The exit code must be 0, unless the output contains `error: ` or a missed goal.
//! - **A list of commands** is a code block with the language `sh` and one command on each line.
//!   The exit code must be 0, or the one in a comment: `# exits with 2`. To save time, simulations
//!   have only one run.
//! - **In the text**, code that starts with `hbsim ` is a command. In a table, so is the code in a
//!   column `run`, where `hbsim run` is omitted. A word in capitals or `…` is a placeholder. For
//!   such a command, only the options are tested. If only a command name is given, it must exist.
//!
//! Drawings have the language `text`.
//!
//! A shell runs each command, and `cargo run --release -- …` is `hbsim …`. Each code block has its
//! own folder, see `command_folder.rs`. `NOT_RUN` lists commands that are not run.
//!
//! `SNAPSHOTS=overwrite cargo test --release documents::commands -- --ignored` writes the current
//! output into the documents, and omits what was omitted before. If a command has no output yet,
//! all of it is written.

mod code_block;
mod command_folder;
mod expected_output;
mod links;
#[cfg(unix)]
mod transcripts;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

use hbsim_test_support::project;
use hbsim_test_support::snapshots::is_rewriting;

use crate::helpers::program::hbsim;
use code_block::{CodeBlock, Command, Page};
use command_folder::{CommandFolder, OutputCache};

/// The start of each command that is not run, and the reason.
const NOT_RUN: [(&str, &str); 16] = [
    ("packages/web/", "a step of .ci/web"),
    ("HBSIM_PLAYGROUND=", "needs the page, which .ci/web builds"),
    (".ci/", "runs this test, or takes many minutes"),
    ("python3 notebooks/start.py", "a step of .ci/notebooks"),
    ("rsvg-convert", "needs librsvg, with which .ci/web tests the charts"),
    ("cargo install", "changes the machine"),
    ("pip install", "a step of .ci/python"),
    ("hbsim run peers --set \"topology={kind='ring'", "contributing.rs runs it"),
    ("hbsim run first --set \"detector={kind='startup'", "contributing.rs runs it"),
    (
        "hbsim run first --set topology.kind=pull --set \"faults=[{kind='deaf'",
        "contributing.rs runs it",
    ),
    ("hbsim run first --set \"network.latency={kind='detour'", "contributing.rs runs it"),
    ("cargo test", "runs this test"),
    ("SNAPSHOTS=", "changes stored results"),
    ("cargo run --release --manifest-path benches/", "takes minutes; a step of .ci/all"),
    ("cargo run --release --package hbsim-plain", "is not hbsim, and has tests of its own"),
    ("results/", "studies.rs runs the commands that write there"),
];

/// The start of each command that takes more than a few seconds, or needs Python.
const LONG: [&str; 11] = [
    "hbsim compare web.toml",
    "hbsim sweep kafka-broker-kraft",
    "hbsim run 9-heartbeats.toml",
    "hbsim check ring.toml",
    "hbsim sweep ring.toml",
    "hbsim sweep adaptive.toml",
    "hbsim compare cluster.toml",
    "hbsim compare which-topology",
    "hbsim compare systems",
    "hbsim run kubernetes-node --set node-monitor",
    "hbsim tune kafka-consumer --nodes",
];

/// Folders with documents, besides the project folder.
const FOLDERS: [&str; 6] =
    ["docs", "packages/python", "results", "examples", "benches", "notebooks"];

/// All documents.
fn pages() -> Vec<Page> {
    let entries = |folder: &Path| -> Vec<PathBuf> {
        let Ok(entries) = fs::read_dir(folder) else { return Vec::new() };
        entries.map(|entry| entry.expect("the folder can be read").path()).collect()
    };
    let mut files = entries(project());
    files.retain(|path| path.is_file() && !path.ends_with("CHANGELOG.md"));
    let mut folders: Vec<PathBuf> = FOLDERS.map(|folder| project().join(folder)).into();
    while let Some(folder) = folders.pop() {
        // Build folders and Python environments contain documents of other projects.
        let inner = entries(&folder).into_iter().filter(|path| {
            let name = path.file_name().expect("a name").to_string_lossy();
            !name.starts_with('.') && name != "target" && !path.join("pyvenv.cfg").exists()
        });
        let (inner_folders, inner_files): (Vec<_>, Vec<_>) = inner.partition(|path| path.is_dir());
        folders.extend(inner_folders);
        files.extend(inner_files);
    }
    files.retain(|path| path.extension().is_some_and(|extension| extension == "md"));
    files.sort_unstable();
    files.iter().map(|path| Page::read(path)).collect()
}

/// The entry of `NOT_RUN` for a command.
fn reason_not_to_run(command: &str) -> Option<usize> {
    NOT_RUN.iter().position(|(start, _)| {
        command.starts_with(start) || command.contains(&format!(" --out {start}"))
    })
}

/// The commands that a test runs.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Selection {
    Short,
    Long,
}

impl Selection {
    fn contains(self, command: &str) -> bool {
        let is_long = LONG.iter().any(|start| command.starts_with(start));
        // One test must rewrite all outputs of a document.
        let is_selected = is_rewriting() || is_long == (self == Selection::Long);
        is_selected && reason_not_to_run(command).is_none()
    }
}

/// Tests the commands of a block without output, and returns the errors.
fn test_commands(
    page: &Page,
    block: &CodeBlock,
    folder: &CommandFolder,
    selection: Selection,
    in_sessions: &BTreeSet<String>,
) -> Vec<String> {
    let is_tested = |command: &&Command| {
        selection.contains(&command.text) && !in_sessions.contains(&command.text)
    };
    let error = |command: &Command| {
        let error = match has_placeholder(command) {
            true => test_options(&command.text),
            false => test_exit_code(command, folder),
        };
        error.map(|error| format!("{}:{}: {}\n{error}", page.name, command.line, command.text))
    };
    block.commands.iter().filter(is_tested).filter_map(error).collect()
}

/// Whether the reader replaces a word of the command, or only a command name is given.
fn has_placeholder(command: &Command) -> bool {
    let mut words = command.text.split_whitespace();
    let is_placeholder = |part: &str| part == "…" || part.chars().all(|c| c.is_ascii_uppercase());
    let is_only_a_name = words.clone().count() == 2 && command.is_in_text;
    is_only_a_name
        || words.any(|word| word.split('/').any(|part| !part.is_empty() && is_placeholder(part)))
}

/// Checks that the help of `hbsim` contains the options of a command.
fn test_options(command: &str) -> Option<String> {
    let mut words = command.split_whitespace();
    let (Some("hbsim"), Some(name)) = (words.next(), words.next()) else {
        return Some(
            "is not a command of hbsim: see NOT_RUN in tests/suite/documents.rs".to_owned(),
        );
    };
    let help = hbsim(&[name, "--help"]);
    if help.code != Some(0) {
        return Some(help.stderr);
    }
    let mut options = words.filter(|word| word.starts_with("--"));
    let unknown =
        options.find(|option| !help.stdout.split([' ', '\n']).any(|word| word == *option));
    unknown.map(|option| format!("{name} has no option {option}"))
}

/// Runs a command without output, and checks its exit code.
fn test_exit_code(command: &Command, folder: &CommandFolder) -> Option<String> {
    let name = command.text.split_whitespace().nth(1).unwrap_or_default();
    let is_shortened = ["run", "compare", "sweep", "tune"].contains(&name)
        && !command.text.contains("--replications");
    let output = match is_shortened {
        true => folder.run(&command.text.replacen(name, &format!("{name} --replications 1"), 1)),
        false => folder.run(&command.text),
    };
    // One run may not be enough to meet an expectation.
    let has_grade = [
        "The scenario misses ",
        "Not all goals are shown to be met",
        "because replications must not change",
    ]
    .iter()
    .any(|words| output.stdout.contains(words));
    let is_unmet_expectation = is_shortened && output.code == Some(1) && has_grade;
    let is_expected = output.code == Some(command.exit_code) || is_unmet_expectation;
    (!is_expected).then(|| format!("exits with {:?}\n{}", output.code, output.stdout))
}

/// Runs the commands of a session. Returns the errors, and the session with the current output.
fn test_session(
    page: &Page,
    block: &CodeBlock,
    folder: &CommandFolder,
    selection: Selection,
) -> (Vec<String>, Vec<String>) {
    let mut errors = Vec::new();
    let mut current = Vec::new();
    for command in &block.commands {
        current.extend(command.written.iter().cloned());
        if !selection.contains(&command.text) {
            current.extend(command.output.iter().cloned());
            continue;
        }
        let output = folder.run(&command.text);
        let place = format!("{}:{}: {}", page.name, command.line, command.text);
        let shows_failure =
            |line: &String| line.starts_with("error: ") || line.starts_with(['✗', '?']);
        if output.code != Some(0) && !command.output.iter().any(shows_failure) {
            errors.push(format!("{place}\nexits with {:?}\n{}", output.code, output.stdout));
        }
        let lines: Vec<&str> = output.stdout.trim_end().lines().map(str::trim_end).collect();
        match expected_output::first_difference(&command.output, &lines) {
            None => current.extend(command.output.iter().cloned()),
            Some(difference) => {
                let updated = expected_output::update(&command.output, &lines);
                if !is_rewriting() {
                    errors.push(format!(
                        "{place}\n{difference}\nIt should be\n{}",
                        updated.join("\n")
                    ));
                }
                current.extend(updated);
            }
        }
    }
    (errors, current)
}

/// Processes all items on several threads, and returns the results in order.
fn in_parallel<T: Sync, R: Send>(items: &[T], process: impl Fn(usize, &T) -> R + Sync) -> Vec<R> {
    let next = AtomicUsize::new(0);
    let results = Mutex::new(Vec::new());
    let threads = std::thread::available_parallelism().map_or(2, usize::from).min(8);
    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                loop {
                    let index = next.fetch_add(1, Ordering::Relaxed);
                    let Some(item) = items.get(index) else { return };
                    let result = process(index, item);
                    results.lock().expect("no thread panics").push((index, result));
                }
            });
        }
    });
    let mut results = results.into_inner().expect("no thread panics");
    results.sort_unstable_by_key(|(index, _)| *index);
    results.into_iter().map(|(_, result)| result).collect()
}

fn test_documentation(selection: Selection) {
    let pages = pages();
    let blocks: Vec<(&Page, &CodeBlock)> =
        pages.iter().flat_map(|page| page.blocks.iter().map(move |block| (page, block))).collect();
    let commands = || {
        blocks
            .iter()
            .flat_map(|(_, block)| block.commands.iter().map(move |command| (block, command)))
    };
    assert!(commands().count() > 100, "only {} commands were found", commands().count());
    // A command of a session is not run again elsewhere.
    let in_sessions: BTreeSet<String> = commands()
        .filter(|(block, _)| block.is_session())
        .map(|(_, command)| command.text.clone())
        .collect();
    let cache = OutputCache::default();
    let results = in_parallel(&blocks, |number, (page, block)| {
        let place = (page.name.as_str(), block.commands.first().map_or(0, |first| first.line));
        let folder = CommandFolder::new(&format!("pages-{selection:?}/{number}"), &cache, place);
        match block.is_session() {
            true => test_session(page, block, &folder, selection),
            false => (test_commands(page, block, &folder, selection, &in_sessions), Vec::new()),
        }
    });
    if is_rewriting() {
        for page in &pages {
            let sessions = blocks
                .iter()
                .zip(&results)
                .filter(|((other, block), _)| other.name == page.name && block.is_session());
            page.rewrite(sessions.map(|((_, block), (_, current))| (*block, current)));
        }
    }
    let unclear = pages.iter().flat_map(|page| page.errors.iter().cloned());
    let errors: Vec<String> =
        unclear.chain(results.into_iter().flat_map(|(errors, _)| errors)).collect();
    assert!(
        errors.is_empty(),
        "{}\n{} command(s) do not work as the documentation shows. To accept the current output: \
         SNAPSHOTS=overwrite cargo test --release documents::commands -- --ignored",
        errors.join("\n\n"),
        errors.len()
    );
}

#[test]
#[ignore = "long: run by .ci/all"]
fn commands_in_the_documentation_work_as_shown() {
    test_documentation(Selection::Short);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn long_commands_in_the_documentation_work_as_shown() {
    if !is_rewriting() {
        test_documentation(Selection::Long);
    }
}

#[test]
fn the_list_of_commands_that_are_not_run_has_no_unused_entries() {
    let pages = pages();
    let commands = pages.iter().flat_map(|page| &page.blocks).flat_map(|block| &block.commands);
    let used: BTreeSet<usize> =
        commands.filter_map(|command| reason_not_to_run(&command.text)).collect();
    for (index, (start, _)) in NOT_RUN.iter().enumerate() {
        assert!(used.contains(&index), "no document contains `{start}`: delete it from NOT_RUN");
    }
}
