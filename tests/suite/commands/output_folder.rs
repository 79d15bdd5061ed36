//! `--out`: a results folder is complete or does not exist, and files of the user are never
//! replaced.

use std::fs;
use std::path::Path;

use hbsim::Session;
use hbsim::cli::StoredResults;

use crate::helpers::program::{ProgramOutput, hbsim, hbsim_ok, scratch, utf8};

fn run_into(folder: &Path, options: &[&str]) -> ProgramOutput {
    hbsim(
        &[&["run", "first", "--replications", "2", "--quiet", "--out", utf8(folder)], options]
            .concat(),
    )
}

/// The names of all files in a folder, including hidden ones.
fn names_in(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).expect("the folder can be read");
    let mut names: Vec<String> = entries
        .map(|entry| entry.expect("an entry").file_name().to_string_lossy().into_owned())
        .collect();
    names.sort_unstable();
    names
}

fn read(path: &Path) -> String {
    String::from_utf8_lossy(&fs::read(path).expect("the file can be read")).into_owned()
}

const FILES: [&str; 8] = [
    "detections.csv",
    "manifest.toml",
    "messages.csv",
    "records.bin",
    "runs.csv",
    "scenario.toml",
    "summary.csv",
    "wrong_opinions.csv",
];

#[test]
fn two_runs_give_the_same_files_except_for_the_manifest() {
    let folder = scratch("output-twice");
    let one = folder.join("one");
    let two = folder.join("two");
    for target in [&one, &two] {
        assert_eq!(run_into(target, &[]).code, Some(0));
        assert_eq!(names_in(target), FILES);
    }
    for file in FILES {
        let [first, second] =
            [&one, &two].map(|folder| fs::read(folder.join(file)).expect("the file"));
        assert!(!first.is_empty(), "{file}");
        assert!(first == second || file == "manifest.toml", "{file} differs");
    }
    let manifest = read(&one.join("manifest.toml"));
    for key in [
        "version",
        "engine_revision",
        "command",
        "seed",
        "replications",
        "digest",
        "wall_s",
        "threads",
    ] {
        assert!(
            manifest.lines().any(|line| line.starts_with(&format!("{key} = "))),
            "{key}\n{manifest}"
        );
    }
    assert_eq!(names_in(&folder), ["one", "two"], "no hidden files are left");
    let again = hbsim_ok(&["run", utf8(&one.join("scenario.toml")), "--format", "csv"]).stdout;
    assert_eq!(again, read(&one.join("summary.csv")), "the stored scenario gives the same results");
}

#[test]
fn the_stored_records_are_enough_to_compute_the_summary() {
    let folder = scratch("output-records");
    for (name, set) in [("measured-network", "network.loss=0.1"), ("isolated-leader", "seed=9")] {
        let out = folder.join(name);
        hbsim_ok(&[
            "run",
            name,
            "--set",
            set,
            "--replications",
            "3",
            "--all-columns",
            "--out",
            utf8(&out),
        ]);
        let summary = read(&out.join("summary.csv"));
        let report = StoredResults::open(&out, &Session::new())
            .and_then(|results| results.report(&Session::new()));
        assert_eq!(report.expect("a report").to_csv(true), summary, "{name}");
    }
}

#[test]
fn a_folder_has_all_measured_latencies_and_does_not_replace_the_scenario_that_is_read() {
    let folder = scratch("output-files");
    let run = |scenario: &Path, out: &Path| {
        hbsim(&["run", utf8(scenario), "--replications=2", "--quiet", "--out", utf8(out)])
    };
    let out = folder.join("out");
    let again = folder.join("again");
    assert_eq!(run(Path::new("measured-network"), &out).code, Some(0));

    let stored = out.join("scenario.toml");
    assert_eq!(run(&stored, &again).code, Some(0), "the folder needs no other files");
    assert_eq!(read(&again.join("summary.csv")), read(&out.join("summary.csv")));

    let output = run(&stored, &out);
    assert_eq!(output.code, Some(3));
    assert!(output.stderr.contains("scenario.toml, which is being read"), "{}", output.stderr);
    assert!(stored.is_file());
}

#[test]
fn earlier_results_are_replaced_but_no_other_files() {
    let folder = scratch("output-replaced");
    let out = folder.join("out");
    assert_eq!(run_into(&out, &["--traffic"]).code, Some(0));
    let before = read(&out.join("summary.csv"));
    assert_eq!(
        run_into(&out, &["--traffic"]).code,
        Some(0),
        "results of the same experiment are replaced"
    );
    let other = run_into(&out, &[]);
    assert_eq!(other.code, Some(3));
    let words = "it holds those of another experiment: --traffic given there, not given here";
    assert!(other.stderr.contains(words), "{}", other.stderr);
    assert_eq!(read(&out.join("summary.csv")), before);
    assert_eq!(run_into(&out, &["--seed", "2", "--replace"]).code, Some(0));
    assert_ne!(read(&out.join("summary.csv")), before);
    assert_eq!(names_in(&out), FILES, "no file of the earlier results is left");

    let empty = folder.join("empty");
    fs::create_dir(&empty).expect("the folder can be created");
    assert_eq!(run_into(&empty, &[]).code, Some(0), "an empty folder can be used");

    for (name, files) in [
        ("notes", &["notes.txt"][..]),
        ("manifest-and-notes", &["manifest.toml", "notes.txt"]),
        ("summary", &["summary.csv"]),
    ] {
        let other = folder.join(name);
        fs::create_dir(&other).expect("the folder can be created");
        files
            .iter()
            .for_each(|file| fs::write(other.join(file), "mine").expect("the file can be written"));
        let output = run_into(&other, &[]);
        assert_eq!((output.code, output.stdout.as_str()), (Some(3), ""), "{name}");
        assert!(output.stderr.contains("choose an empty folder or a new one"), "{}", output.stderr);
        assert!(files.iter().all(|file| read(&other.join(file)) == "mine"), "{name}");
        assert_eq!(names_in(&other).len(), files.len());
    }
    fs::write(out.join("mine.txt"), "mine").expect("the file can be written");
    let run_again = || run_into(&out, &["--seed", "2", "--replace"]);
    assert_eq!(run_again().code, Some(3), "results with a file of the user are not replaced");
    fs::remove_file(out.join("mine.txt")).expect("the file can be removed");
    fs::write(out.join("scenario.toml"), "mine").expect("the file can be written");
    let changed = run_again();
    assert!(
        changed.stderr.contains("scenario.toml, which was changed after hbsim wrote it"),
        "{}",
        changed.stderr
    );
    assert_eq!(names_in(&folder), ["empty", "manifest-and-notes", "notes", "out", "summary"]);
}

#[test]
fn files_that_hbsim_did_not_write_are_never_replaced() {
    let folder = scratch("output-foreign");
    let [scenario, notes] = ["s.toml", "notes.md"].map(|name| folder.join(name));
    hbsim_ok(&["new", utf8(&scenario)]);
    fs::write(&notes, "mine").expect("the file can be written");
    // On Windows, not every user may create a link.
    #[cfg(unix)]
    let link = folder.join("link.html");
    #[cfg(unix)]
    std::os::unix::fs::symlink(&notes, &link).expect("the link can be created");
    let out = folder.join("out");
    hbsim_ok(&["run", utf8(&scenario), "--replications", "1", "--quiet", "--out", utf8(&out)]);
    let before = [read(&scenario), read(&notes), read(&out.join("summary.csv"))];
    for arguments in [
        &["run", utf8(&scenario), "--report", utf8(&scenario)][..],
        #[cfg(unix)]
        &["run", utf8(&scenario), "--report", utf8(&link)],
        &["run", utf8(&scenario), "--trace", utf8(&scenario)],
        &["report", utf8(&out), "--report", utf8(&notes)],
        &["report", utf8(&out), "--report", utf8(&out.join("summary.csv"))],
        &["sweep", utf8(&scenario), "--sweep", "seed=1,2", "--out", utf8(&out)],
        &["run", utf8(&out.join("scenario.toml")), "--replace", "--out", utf8(&out)],
    ] {
        let output = hbsim(arguments);
        assert_eq!(
            (output.code, &output.stdout[..]),
            (Some(3), ""),
            "{arguments:?}: {}",
            output.stderr
        );
        assert!(output.stderr.contains("\n  = "), "it says what to do instead: {}", output.stderr);
        assert_eq!(
            [read(&scenario), read(&notes), read(&out.join("summary.csv"))],
            before,
            "{arguments:?}"
        );
    }
    assert_eq!(names_in(&folder).len(), if cfg!(unix) { 4 } else { 3 }, "{:?}", names_in(&folder));
}

#[test]
fn missing_parent_folders_are_created() {
    let folder = scratch("output-parents");
    assert_eq!(run_into(&folder.join("a/b/c"), &[]).code, Some(0));
    assert_eq!(names_in(&folder.join("a/b/c")), FILES);
    assert_eq!(
        (names_in(&folder), names_in(&folder.join("a"))),
        (vec!["a".to_owned()], vec!["b".to_owned()])
    );
}

#[test]
fn a_folder_that_cannot_be_written_gives_code_3_and_no_files() {
    let folder = scratch("output-unwritable");
    fs::write(folder.join("file"), "mine").expect("the file can be written");
    for path in ["file", "file/below", "file/far/below", ".."] {
        let output = run_into(&folder.join(path), &[]);
        assert_eq!(
            (output.code, output.stdout.as_str()),
            (Some(3), ""),
            "{path}: {}",
            output.stderr
        );
        assert!(output.stderr.starts_with("error: cannot write results to "), "{}", output.stderr);
        assert_eq!(names_in(&folder), ["file"]);
        assert_eq!(read(&folder.join("file")), "mine");
    }
}

#[test]
fn an_invalid_scenario_creates_no_folder() {
    let folder = scratch("output-invalid");
    for options in [&["--set", "network.loss=2"][..], &["--memory", "1MB"]] {
        assert_eq!(run_into(&folder.join("out"), options).code, Some(2));
        assert_eq!(names_in(&folder), [""; 0]);
    }
}
