//! The whole answers to tiny scenarios, which the pages in `tests/transcripts/` store.
//!
//! Their sessions omit nothing, so `…` only stands for itself. The last line of an output is
//! `[exit code N]`, unless the code is 0. All commands of a page run in one folder. A TOML block
//! whose first line is `# NAME.toml` is a file in that folder. `$PROJECT` is the project folder.
//!
//! `SNAPSHOTS=overwrite cargo test transcripts` stores the current answers. Read the diff.

use std::fs;
use std::path::Path;

use hbsim_test_support::project;
use hbsim_test_support::snapshots::is_rewriting;

use super::code_block::{CodeBlock, Page};
use super::command_folder::run_in_shell;
use crate::helpers::program::scratch;

const FOLDER: &str = "tests/transcripts";

/// Declares a test for each page.
macro_rules! pages {
    ($($name:ident,)*) => {
        const PAGES: &[&str] = &[$(stringify!($name)),*];
        $(
            #[test]
            fn $name() {
                test_page(stringify!($name));
            }
        )*
    };
}

pages! {
    check,
    compare,
    conclusions,
    conditions,
    errors,
    findings,
    goals,
    help,
    mechanisms,
    options,
    overlapping_faults,
    presets,
    protocols,
    run,
    run_details,
    sweep_tables,
    sweep_values,
    topologies,
    trace,
    tune,
    why,
}

#[test]
fn every_page_has_a_test() {
    for entry in fs::read_dir(project().join(FOLDER)).expect("the folder can be read") {
        let path = entry.expect("the folder can be read").path();
        let is_page = path.extension().is_some_and(|extension| extension == "md");
        let has_test = PAGES.iter().any(|name| path.ends_with(format!("{name}.md")));
        assert!(has_test || !is_page, "add {} to the pages in {}", path.display(), file!());
    }
}

fn test_page(name: &str) {
    let page = Page::read(&project().join(format!("{FOLDER}/{name}.md")));
    assert!(page.errors.is_empty(), "{}", page.errors.join("\n"));
    let sessions: Vec<&CodeBlock> = page.blocks.iter().filter(|block| block.is_session()).collect();
    assert!(!sessions.is_empty(), "{} has no session", page.name);

    let folder = scratch(&format!("transcripts/{name}"));
    write_scenarios(&page, &folder);
    let current: Vec<_> = sessions.iter().map(|block| run_session(&page, block, &folder)).collect();
    if is_rewriting() {
        page.rewrite(sessions.into_iter().zip(&current));
    }
}

fn write_scenarios(page: &Page, folder: &Path) {
    let text = page.lines.join("\n");
    for block in text.split("```").filter_map(|block| block.strip_prefix("toml\n")) {
        let name = block.lines().next().and_then(|line| line.strip_prefix("# "));
        let path = folder.join(name.expect("a TOML block starts with `# NAME.toml`"));
        assert!(!path.exists(), "{} defines {} twice", page.name, path.display());
        fs::write(path, block).expect("the scenario can be written");
    }
}

/// Compares each answer with the stored one. Returns the session with the current answers.
fn run_session(page: &Page, session: &CodeBlock, folder: &Path) -> Vec<String> {
    let mut current = Vec::new();
    for command in &session.commands {
        let place = format!("{}:{}: {}", page.name, command.line, command.text);
        let output = run_in_shell(&with_exit_code_of_hbsim(&command.text), folder);
        assert!(!output.stdout.contains("NaN"), "{place}\n{}", output.stdout);
        let mut answer: Vec<String> =
            output.stdout.trim_end().lines().map(|line| line.trim_end().to_owned()).collect();
        match output.code {
            Some(0) => {}
            Some(code) => answer.push(format!("[exit code {code}]")),
            None => panic!("{place}\nA signal ended the command."),
        }
        assert!(
            is_rewriting() || answer == command.output,
            "{place}\n{}\nTo accept the current answer: SNAPSHOTS=overwrite cargo test transcripts",
            difference(&command.output, &answer)
        );
        current.extend(command.written.iter().cloned().chain(answer));
    }
    current
}

/// A pipe has the exit code of its last command, so `hbsim … | grep …` would hide a failure.
fn with_exit_code_of_hbsim(command: &str) -> String {
    format!(
        r#"file=$PWD.exit-code; echo 0 >"$file"
hbsim() {{ command hbsim "$@"; code=$?; echo $code >"$file"; return $code; }}
{command}
code=$?; [ $code != 0 ] || read code <"$file"; exit $code"#
    )
}

fn difference(stored: &[String], current: &[String]) -> String {
    let [stored, current] =
        [stored, current].map(|lines| snapbox::Data::text(lines.join("\n") + "\n"));
    let mut text = String::new();
    let palette = snapbox::report::Palette::plain();
    snapbox::report::write_diff(&mut text, &stored, &current, None, None, palette)
        .expect("a string can be written");
    text
}
