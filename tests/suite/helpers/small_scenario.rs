//! Runs commands in a folder with the small scenario `b.toml`.

use std::assert_matches;
use std::fs;
use std::path::{Path, PathBuf};

use super::program::{ProgramOutput, command, run, scratch};

pub(crate) const SCENARIO: &str = "duration = '2m'
replications = 10
cluster.nodes = 5
topology = { kind = 'centralized', interval = '1s' }
detector = { kind = 'timeout', timeout = '3s' }
";

pub(crate) fn folder_with_scenario(test: &str) -> PathBuf {
    let folder = scratch(&format!("small-scenario/{test}"));
    fs::write(folder.join("b.toml"), SCENARIO).expect("it can be written");
    folder
}

pub(crate) fn hbsim_in(folder: &Path, line: &str) -> ProgramOutput {
    let output = run(command(&Vec::from_iter(line.split_whitespace())).current_dir(folder));
    assert_matches!(output.code, Some(0 | 1), "{line}: {}", output.stderr);
    output
}

/// Each row has a command, words that its chart or answer must have, and any that it must not have.
pub(crate) fn check(test: &str, rows: &[(&str, &str, &str)]) {
    for (line, right, wrong) in rows {
        let folder = folder_with_scenario(test);
        let answer = hbsim_in(&folder, line).stdout;
        let text = fs::read_to_string(folder.join("c.svg")).unwrap_or(answer);
        let words = Vec::from_iter(text.split_whitespace()).join(" ");
        assert!(words.contains(right), "{line}\n{text}");
        assert!(wrong.is_empty() || !words.contains(wrong), "{line}\n{text}");
    }
}
