//! Journals that are incomplete, damaged or from another experiment. Unit tests change every byte;
//! these tests run the whole program.

use std::fs;

use hbsim::cli::Experiment;
use hbsim_sim::runner::Journal;

use super::{RESUME, RUNS, Random, SWEEP, TestFolder, assert_same_files};

/// The length of the header of a journal: a first line, the length of a block, its checksum and its
/// content.
fn head_length(records: &[u8]) -> usize {
    let line = records.iter().position(|byte| *byte == b'\n').expect("a line") + 1;
    let length = [0, 1, 2, 3].map(|position| records[line + position]);
    line + 8 + u32::from_le_bytes(length) as usize
}

#[test]
#[ignore = "long: run by .ci/all"]
fn damaged_runs_are_repeated_with_a_note() {
    let (folder, expected) = TestFolder::with_results("damage");
    let records = &expected["records.bin"];
    let head = head_length(records);
    let mut random = Random(4);
    for round in 0..40 {
        let mut bytes = records.clone();
        let position = head + random.below(records.len() - head);
        let is_truncated = round % 2 == 0;
        if is_truncated {
            bytes.truncate(position);
        } else {
            bytes[position] ^= 1 << random.below(8);
        }
        fs::write(folder.path("out.journal"), &bytes).expect("the journal can be written");
        let stored = Journal::read::<Experiment>(&folder.path("out.journal"))
            .expect("a journal")
            .expect("a complete header");
        let note = match stored.journal.lost_bytes() {
            0 => String::new(),
            lost => format!(
                "note: the last {lost} bytes of out.journal are incomplete or damaged; their runs \
                 are repeated\n"
            ),
        };
        assert!(is_truncated || !note.is_empty());
        assert_eq!(folder.hbsim_ok(RESUME).stderr, note);
        assert_same_files(&folder.results("out"), &expected, &format!("byte {position}"));
        folder.clear();
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn an_incomplete_head_is_written_again_and_a_changed_head_is_an_error() {
    let (folder, expected) = TestFolder::with_results("damage-head");
    let records = &expected["records.bin"];
    let path = folder.path("out.journal");
    let mut random = Random(5);
    for round in 0..40 {
        let position = if round < 2 { round } else { random.below(head_length(records)) };
        fs::write(&path, &records[..position]).expect("the journal can be written");
        folder.hbsim_ok(RESUME);
        assert_same_files(
            &folder.results("out"),
            &expected,
            &format!("{position} bytes of the head"),
        );
        folder.clear();

        let mut bytes = records.clone();
        bytes[position] ^= 1 << random.below(8);
        fs::write(&path, &bytes).expect("the journal can be written");
        let output = folder.hbsim(RESUME);
        assert_eq!(output.code, Some(2), "byte {position}: {}", output.stderr);
        let reasons =
            ["has a damaged header", "is not a part file of hbsim", "does not have format"];
        assert!(reasons.iter().any(|reason| output.stderr.contains(reason)), "{}", output.stderr);
        assert!(output.stderr.starts_with("error: out.journal "), "{}", output.stderr);
        assert!(fs::read(&path).expect("the journal") == bytes, "the journal is not changed");
        folder.clear();
    }
}

#[test]
fn the_journal_of_another_experiment_is_rejected_with_the_difference() {
    let (folder, expected) = TestFolder::with_results("damage-other");
    let path = folder.path("out.journal");
    fs::write(&path, &expected["records.bin"]).expect("the journal can be written");
    let assert_rejected = |options: &str, difference: &str| {
        let before = fs::read(&path).expect("the journal");
        let output = folder.hbsim(&format!("{RESUME} {options}"));
        assert_eq!(output.code, Some(2), "{options}: {}", output.stderr);
        let help = "  = use another folder, or delete the file to start again";
        assert_eq!(
            output.stderr,
            format!("error: cannot resume out.journal, because it {difference}\n{help}\n")
        );
        assert!(fs::read(&path).expect("the journal") == before, "the journal is not changed");
    };
    for (options, difference) in [
        ("--seed 7", "--seed not given there, 7 here"),
        ("--seed 7 --print-request", "--seed not given there, 7 here"),
        ("--replications 4", "--replications not given there, 4 here"),
        ("--set verdict.successes=2", "--set not given there, verdict.successes=2 here"),
        ("--sweep cluster.nodes=5,6", "--sweep not given there, cluster.nodes=5,6 here"),
    ] {
        assert_rejected(options, &format!("belongs to another experiment: {difference}"));
    }
    fs::write(folder.path("small.toml"), SWEEP.replace("4m", "5m"))
        .expect("the scenario can be written");
    let line = "line 3 of the scenario: duration = \"4m\" there, duration = \"5m\" here";
    assert_rejected("", &format!("belongs to another experiment: {line}"));
}

#[test]
fn a_journal_is_not_used_without_resume() {
    let (folder, expected) = TestFolder::with_results("damage-without-resume");
    let records = &expected["records.bin"];
    let path = folder.path("out.journal");
    fs::write(&path, &records[..records.len() / 2]).expect("the journal can be written");
    let output = folder.hbsim("sweep small.toml --quiet --out out");
    assert_eq!(output.code, Some(2));
    assert_eq!(
        output.stderr,
        "error: out.journal is left from an interrupted command\n  = use --resume to continue, or \
         delete the file to start again\n"
    );
    assert!(fs::read(&path).expect("the journal") == records[..records.len() / 2]);
    assert!(folder.runs("out.journal") < RUNS && !folder.path("out").exists());
    folder.hbsim_ok(RESUME);
    assert_same_files(&folder.results("out"), &expected, "resumed");
}
