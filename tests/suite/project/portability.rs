//! What users of Windows need: commands that each usual shell takes, and a package without links.

use std::fs;

use hbsim_test_support::{files_in, project};

use crate::helpers::program::{command, run, scratch, shell_words};

/// cmd.exe knows no single quotes around a word, and neither it nor PowerShell continues a line
/// after `\`.
fn is_only_for_unix(line: &str) -> bool {
    let mut outside_double_quotes = line.split('"').step_by(2);
    let has_quoted_value = outside_double_quotes.any(|part| {
        let words = Vec::from_iter(part.split(' '));
        words
            .array_windows()
            .any(|[option, value]| option.contains("--") && value.starts_with('\''))
    });
    has_quoted_value || line.contains("hbsim ") && line.ends_with('\\')
}

#[test]
fn no_hint_document_or_answer_has_a_command_that_is_only_for_unix() {
    let read = |path: &str| fs::read_to_string(project().join(path)).expect(path);
    let pages_in = |folder: &str| files_in(&project().join(folder), "md", &format!("{folder}/"));

    let mut texts = Vec::new();
    for path in files_in(&project().join("scenarios"), "toml", "scenarios/") {
        texts.push(read(&format!("{path}.toml")));
    }
    let others = ["README", "CONTRIBUTING", "results/README"].map(str::to_owned);
    for page in pages_in("docs").iter().chain(&others) {
        texts.push(read(&format!("{page}.md")));
    }
    // The commands of the transcripts are for `sh`. Only the answers to them are for users.
    for page in pages_in("tests/transcripts") {
        let text = read(&format!("{page}.md"));
        let mut is_command = false;
        for line in text.lines() {
            is_command |= line.starts_with("$ ");
            if !is_command {
                texts.push(line.to_owned());
            }
            is_command &= line.ends_with('\\');
        }
    }

    let mut lines = Vec::from_iter(texts.iter().flat_map(|text| text.lines()));
    lines.retain(|line| is_only_for_unix(line));
    assert!(lines.is_empty(), "{lines:#?}");
    assert!(is_only_for_unix("hbsim run a --set 'b={}'") && is_only_for_unix("hbsim run a \\"));
}

#[test]
fn a_suggested_command_continues_a_sweep_that_was_begun_with_other_quotes() {
    let folder = scratch("other-quotes");
    let hbsim = |arguments: &[&str]| run(command(arguments).current_dir(&folder));
    let sweep = ["sweep", "game", "--replications=2", "--shard=1/2", "--out=my parts"];
    let changes = [r#"--set=check={every="1s"}"#, r#"--sweep=timeout="3s","5s""#];
    assert_eq!(hbsim(&[&sweep[..], &changes].concat()).code, Some(0));

    let merge = ["merge", "my parts", "--out=out"];
    let advice = hbsim(&merge).stderr;
    let (_, line) = advice.trim_end().rsplit_once("hbsim ").expect(&advice);
    assert!(line.contains(r#" --set "check={every='1s'}" "#), "{line}");
    let words = shell_words(line);
    assert_eq!(hbsim(&Vec::from_iter(words.iter().map(String::as_str))).code, Some(0), "{line}");
    let merged = hbsim(&merge);
    assert_eq!(merged.code, Some(0), "{}", merged.stderr);
}

#[test]
fn a_path_in_a_suggested_command_is_one_word_for_every_shell() {
    let folder = scratch("suggested-paths");
    let hbsim = |arguments: &[&str]| run(command(arguments).current_dir(&folder));
    hbsim(&["show", "interval-timeout", "--out=my sweep.toml"]);
    hbsim(&["sweep", "game", "--sweep=seed=1,2", "--replications=1", "--out=my results"]);
    fs::create_dir_all(folder.join("full/notes")).expect("it can be created");

    for (arguments, suggested) in [
        (&["why", "my sweep.toml"][..], r#"hbsim sweep "my sweep.toml""#),
        (&["run", "my results"], r#"hbsim report "my results""#),
        (&["compare", "my results", "game"], r#"hbsim report "my results""#),
        (&["run", "game", "--out", "full"], "hbsim run game --out full/results"),
    ] {
        let errors = hbsim(arguments).stderr;
        assert!(errors.contains(suggested), "{arguments:?}: {errors}");
    }
}

/// Git for Windows turns a link into a file that only holds a path, and pip would install that.
#[test]
fn the_python_package_has_copies_instead_of_links() {
    for (original, copy) in [
        ("examples/python/hbsim_protocol.py", "packages/python/python/hbsim_protocol.py"),
        ("LICENSE-APACHE", "packages/python/LICENSE-APACHE"),
        ("LICENSE-MIT", "packages/python/LICENSE-MIT"),
    ] {
        let read = |path| fs::read(project().join(path)).expect(path);
        let is_copy = !project().join(copy).is_symlink() && read(copy) == read(original);
        assert!(is_copy, "copy {original} to {copy}");
    }
}
