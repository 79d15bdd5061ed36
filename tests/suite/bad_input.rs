//! Invalid scenarios and arguments are rejected with exit code 2. Each error message names the
//! place and the reason. Rejecting takes little time and memory, and never panics.
//!
//! # How to add a case
//!
//! The files `tests/data/bad/*.toml` contain the cases. Each table has a `base`: a scenario with
//! the placeholder `{case}`. Every other key is the name of a case, and its value replaces the
//! placeholder.
//!
//! ```toml
//! [misses]
//! base = '''
//! cluster.nodes = 20
//! topology.kind = "centralized"
//!
//! [detector]
//! kind = "misses"
//! {case}
//! '''
//! misses-is-zero = 'misses = 0 # wrong: expected a whole number from 1 to'
//! ```
//!
//! A comment `# wrong: WORDS` expects one message about this line that contains these words. A line
//! `# missing: WORDS` expects one about the whole file. Any other message is a failure. If the
//! scenario has a `[sweep]`, the error may be in only one of its combinations.
//!
//! `tests/data/bad/messages.txt` contains complete messages, each below the name of its case. To
//! add one, write `== NAME` at the end of the file and run the tests with `SNAPSHOTS=overwrite`.

mod command_line;
mod control_characters;
mod generated;
mod mutations;

use std::collections::BTreeMap;
use std::fs;

use cpu_time::ThreadTime;
use hbsim_base::config::Document;
use hbsim_sim::scenario::Scenario;
use hbsim_sim::sweep::Sweep;
use hbsim_test_support::project;
use hbsim_test_support::snapshots::{difference, must_all_agree};

use crate::helpers::program::{CPU_LIMIT_S, ProgramOutput, run, scratch, utf8, with_limits};

/// The folder of the cases.
const FOLDER: &str = "tests/data/bad";

/// A message: its line and column, if it is about a place in the file, and its text.
type Message = (Option<(usize, usize)>, String);

/// All scenarios of `tests/data/bad` by the names of their cases.
fn cases() -> BTreeMap<String, String> {
    let mut cases = BTreeMap::new();
    for entry in fs::read_dir(project().join(FOLDER)).expect("the folder can be read") {
        let path = entry.expect("the folder can be read").path();
        if path.extension().is_none_or(|extension| extension != "toml") {
            continue;
        }
        let text = fs::read_to_string(&path).expect("the file can be read");
        let tables: toml::Table =
            text.parse().unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        for (table, entries) in &tables {
            let text_of = |key: &str| entries.get(key).and_then(toml::Value::as_str);
            let base = text_of("base").unwrap_or_else(|| panic!("[{table}] needs a base"));
            assert_eq!(base.matches("{case}").count(), 1, "the base of [{table}] has one {{case}}");
            for name in entries.as_table().expect("a table").keys().filter(|key| *key != "base") {
                let lines = text_of(name).unwrap_or_else(|| panic!("{name} is a string"));
                let scenario = base.replace("{case}", lines.trim_end_matches('\n'));
                assert!(
                    cases.insert(name.clone(), scenario).is_none(),
                    "two cases have the name {name}"
                );
            }
        }
    }
    cases
}

/// The error messages for a scenario, or for all combinations of a sweep.
fn errors_of(name: &str, text: &str) -> String {
    let result = Document::parse(&format!("{name}.toml"), text).and_then(|mut document| {
        if document.root().get(&["sweep".to_owned()]).is_none() {
            return Scenario::read(&document).map(drop);
        }
        let sweep = Sweep::extract(&mut document, &[], &[])?;
        sweep.cells(&document).try_for_each(|cell| cell.map(drop))
    });
    format!("error: {}\n", result.err().unwrap_or_else(|| panic!("{name} is accepted")))
}

/// Runs hbsim with invalid input. It must exit with 2, quickly, with a readable message and no
/// other output.
fn assert_rejected(name: &str, arguments: &[&str]) -> ProgramOutput {
    let output = run(&mut with_limits(arguments));
    assert_eq!(output.code, Some(2), "{name}\n{}{}", output.stdout, output.stderr);
    assert_eq!(output.stdout, "", "{name}");
    for words in ["internal error:", "panicked"] {
        assert!(!output.stderr.contains(words), "{name}\n{}", output.stderr);
    }
    assert_readable(name, &output.stderr);
    output
}

/// Error messages are short and contain no control characters, which could change the terminal.
fn assert_readable(name: &str, stderr: &str) {
    assert!(stderr.chars().all(|c| c == '\n' || !c.is_control()), "{name}\n{stderr:?}");
    assert!(stderr.len() < 50_000, "{name}: {} bytes of messages", stderr.len());
}

/// The messages about the file `name`.
fn messages(name: &str, stderr: &str) -> Vec<Message> {
    let mut messages = Vec::new();
    let mut lines = stderr.lines();
    while let Some(line) = lines.next() {
        let Some(reason) = line.strip_prefix("error: ") else { continue };
        let place = lines.next().and_then(|line| line.trim_start().strip_prefix("--> "));
        let place = place.and_then(|place| place.strip_prefix(name));
        let place = place.unwrap_or_else(|| panic!("{name} is not named\n{stderr}"));
        let numbers: Vec<usize> =
            place.split(':').filter_map(|number| number.parse().ok()).collect();
        let place = <[usize; 2]>::try_from(numbers).ok().map(|[line, column]| (line, column));
        messages.push((place, reason.to_owned()));
    }
    messages
}

/// The messages that the comments of a scenario expect: the line, if there is one, and words of the
/// message.
fn expected_messages(text: &str) -> Vec<(Option<usize>, &str)> {
    let mut expected = Vec::new();
    for (index, line) in text.lines().enumerate() {
        expected.extend(line.split(" # wrong: ").skip(1).map(|words| (Some(index + 1), words)));
        expected.extend(line.strip_prefix("# missing: ").map(|words| (None, words)));
    }
    expected
}

/// The first difference between the expected messages and the real ones.
fn first_difference(text: &str, messages: &[Message]) -> Option<String> {
    let mut others: Vec<&Message> = messages.iter().collect();
    let expected = expected_messages(text);
    if expected.is_empty() {
        return Some("no comment says what is wrong".to_owned());
    }
    for (line, words) in expected {
        let matches = |message: &&Message| {
            message.0.map(|(line, _)| line) == line && message.1.contains(words)
        };
        match others.iter().position(matches) {
            Some(found) => drop(others.remove(found)),
            None => return Some(format!("no message contains `{words}` about line {line:?}")),
        }
    }
    if let Some((place, reason)) = others.first() {
        return Some(format!("unexpected message `{reason}` at {place:?}"));
    }
    let widths: Vec<usize> = text.lines().map(|line| line.chars().count()).collect();
    let mut places = messages.iter().filter_map(|(place, _)| *place);
    let outside = places.find(|(line, column)| *column > widths[line - 1] + 1);
    outside.map(|place| format!("the file has no such place: {place:?}"))
}

#[test]
fn each_error_gives_one_message_with_its_place() {
    let cases = cases();
    let mut failures = Vec::new();
    for (name, text) in &cases {
        let start = ThreadTime::now();
        let errors = errors_of(name, text);
        assert!(start.elapsed().as_secs() < CPU_LIMIT_S, "{name} needs too much processor time");
        assert_readable(name, &errors);
        if let Some(difference) =
            first_difference(text, &messages(&format!("{name}.toml"), &errors))
        {
            failures.push(format!("{name}: {difference}\n{errors}"));
        }
    }
    assert!(cases.len() > 600, "there are only {} cases", cases.len());
    assert!(
        failures.is_empty(),
        "{}\n{} of {} cases",
        failures.join("\n"),
        failures.len(),
        cases.len()
    );
}

/// The text of `tests/data/bad/messages.txt`, and the names of the cases in it.
fn stored_messages() -> (String, Vec<String>) {
    let stored =
        fs::read_to_string(project().join(FOLDER).join("messages.txt")).expect("the messages");
    let names =
        stored.lines().filter_map(|line| line.strip_prefix("== ")).map(str::to_owned).collect();
    (stored, names)
}

#[test]
fn some_messages_are_stored_word_for_word() {
    let cases = cases();
    let (stored, names) = stored_messages();
    let of_case = |name: &String| {
        let text = cases.get(name).unwrap_or_else(|| panic!("there is no case {name}"));
        format!("== {name}\n{}\n", errors_of(name, text))
    };
    let current: Vec<String> = names.iter().map(of_case).collect();
    if difference(&project().join(FOLDER).join("messages.txt"), &current.concat()).is_some() {
        let changed: Vec<String> =
            current.into_iter().filter(|message| !stored.contains(message)).collect();
        must_all_agree(&changed);
        panic!("messages.txt contains text that is not a message");
    }
}

#[test]
fn the_program_prints_these_messages_and_exits_with_2() {
    let cases = cases();
    let (_, names) = stored_messages();
    let folder = scratch("bad-input");
    let mut count = 0;
    for name in &names {
        let text = &cases[name];
        // `run` does not accept sweeps.
        if text.contains("[sweep") {
            continue;
        }
        let path = folder.join(format!("{name}.toml"));
        fs::write(&path, text).expect("the file can be written");
        let stderr = assert_rejected(name, &["run", utf8(&path)]).stderr;
        assert_eq!(stderr.replace(utf8(&path), &format!("{name}.toml")), errors_of(name, text));
        count += 1;
    }
    assert!(count > 30, "only {count} cases were run");
}
