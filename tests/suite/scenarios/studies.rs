//! The published results in `results/` are up to date: running their commands gives the same files.
//!
//! `results/README.md` contains the commands of the studies.
//!
//! If a change is intended, run `SNAPSHOTS=overwrite cargo test --release studies --
//! --include-ignored` and read the diff.

use std::fs;
use std::path::{Path, PathBuf};

use hbsim_test_support::project;
use hbsim_test_support::slice::is_exhaustive;
use hbsim_test_support::snapshots::{difference, is_rewriting};

use crate::helpers::program::{hbsim_ok, scratch, utf8};

/// Results that are not published, because they differ from run to run or are large.
const UNPUBLISHED: [&str; 4] = ["manifest.toml", "records.bin", "runs.csv", "scenarios"];

/// These take ten times as long as all others together, so only an exhaustive check repeats them.
const LARGE: [&str; 2] = ["cluster-size", "topologies"];

/// The folders of the studies with their commands.
fn studies() -> Vec<(String, String)> {
    let page = fs::read_to_string(project().join("results/README.md")).expect("the document");
    let page = page.replace("\\\n", "");
    let code = page.lines().filter(|line| line.starts_with("hbsim "));
    let study = |command: &str| {
        let (_, folder) = command.split_once("--out results/")?;
        Some((folder.split_whitespace().next()?.to_owned(), command.to_owned()))
    };
    code.filter_map(study).collect()
}

/// The words of a command. A text in quotes is one word.
fn words(command: &str) -> Vec<&str> {
    let mut words = Vec::new();
    for (position, part) in command.split('"').enumerate() {
        let is_quoted = position % 2 == 1;
        if is_quoted {
            words.push(part);
        } else {
            words.extend(part.split_whitespace());
        }
    }
    words
}

/// The folders in a folder.
fn folders_in(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).expect("the folder can be read");
    let paths = entries.map(|entry| entry.expect("the folder can be read").path());
    let mut folders: Vec<PathBuf> = paths.filter(|path| path.is_dir()).collect();
    folders.sort_unstable();
    folders
}

/// The published files in a folder and its subfolders.
fn files_in(folder: &Path) -> Vec<String> {
    let mut names = Vec::new();
    let mut folders = vec![folder.to_owned()];
    while let Some(inner) = folders.pop() {
        for entry in fs::read_dir(&inner).expect("the folder can be read") {
            let path = entry.expect("the folder can be read").path();
            match path.is_dir() {
                true => folders.push(path),
                false => {
                    names.push(utf8(path.strip_prefix(folder).expect("the folder")).to_owned())
                }
            }
        }
    }
    names.retain(|name| {
        !UNPUBLISHED.iter().any(|unpublished| Path::new(name).starts_with(unpublished))
    });
    names.sort_unstable();
    names
}

/// How a published file differs from a new one.
fn difference_of_files(published: &Path, current: &Path) -> Option<String> {
    difference(published, &fs::read_to_string(current).unwrap_or_default())
}

#[track_caller]
fn assert_none_outdated(outdated: &[String]) {
    assert!(
        outdated.is_empty(),
        "{}\nTo accept the changes: SNAPSHOTS=overwrite cargo test --release studies -- \
         --include-ignored. Then run results/plot.py, and check whether the texts in results/ are \
         still correct",
        outdated.join("\n")
    );
}

#[test]
#[ignore = "long: run by .ci/all"]
fn studies_are_up_to_date() {
    let studies = studies();
    assert!(studies.len() >= 3, "only {} studies were found", studies.len());
    let scratch = scratch("studies");
    let mut outdated = Vec::new();
    for (name, command) in studies {
        if LARGE.contains(&name.as_str()) && !is_exhaustive() && !is_rewriting() {
            continue;
        }

        let published = project().join("results").join(&name);
        let current = scratch.join(&name);
        let arguments = command.replace(&format!("results/{name}"), utf8(&current));
        hbsim_ok(&[&words(&arguments)[1..], &["--quiet"]].concat());
        let files = files_in(&current);
        if is_rewriting() {
            fs::create_dir_all(&published).expect("the folder can be created");
            for file in files_in(&published) {
                fs::remove_file(published.join(file)).expect("the file can be removed");
            }
        }
        outdated.extend(
            files
                .iter()
                .filter_map(|file| difference_of_files(&published.join(file), &current.join(file))),
        );
        if command.contains("--report") {
            let [published, current] = [&published, &current].map(|one| one.with_extension("svg"));
            outdated.extend(difference_of_files(&published, &current));
        }
        let deleted = files_in(&published).into_iter().filter(|file| !files.contains(file));
        outdated.extend(deleted.map(|file| format!("`{command}` does not write {file}")));
    }
    assert_none_outdated(&outdated);
}

#[test]
fn each_folder_of_results_has_a_command() {
    if is_rewriting() {
        // The other test creates folders.
        return;
    }
    let mut documented: Vec<String> = studies().into_iter().map(|(name, _)| name).collect();
    documented.sort_unstable();
    let folders = folders_in(&project().join("results"));
    let names: Vec<&str> =
        folders.iter().map(|path| utf8(path.file_name().expect("a name").as_ref())).collect();
    assert_eq!(names, documented, "results/README.md names each folder once");
}
