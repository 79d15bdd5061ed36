//! `--protocol` runs the program of a protocol, and survives whatever that program does.

use std::fs::{self, File};
use std::io::read_to_string;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use hbsim_test_support::project;

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{ProgramOutput, command, scratch, wait};

const SCENARIO: &str = "duration = '1m'\nreplications = 3\nseed = 7\ncluster.nodes = 2\n\
    topology.kind = 'pair'\ndetector = { kind = 'timeout', timeout = '3500ms' }\n\
    faults = [{ kind = 'crash', nodes = 'n0', at = { between = ['20s', '40s'] } }]\n";

/// A folder with the scenario and the program.
fn folder(test: &str) -> PathBuf {
    let folder = scratch(&format!("programs-{test}"));
    fs::write(folder.join("pair.toml"), SCENARIO).expect("it can be written");
    fs::copy(project().join("tests/data/protocol.sh"), folder.join("pair.sh")).expect("it exists");
    folder
}

/// Starts hbsim with the program, which gets the arguments of `mistake`.
fn start(folder: &Path, line: &str, mistake: &str) -> Child {
    let mut hbsim = command(&Vec::from_iter(line.split(' ')));
    hbsim.args(["--protocol", format!("sh pair.sh {mistake}").trim()]).current_dir(folder);
    hbsim.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("hbsim can be started")
}

fn hbsim_in(folder: &Path, line: &str, mistake: &str) -> ProgramOutput {
    wait(start(folder, line, mistake))
}

/// Runs a command up to the mistake of its program, and then `meanwhile`. Asserts that nothing
/// outlives hbsim which the program has started.
fn without_leftovers(line: &str, mistake: &str, meanwhile: fn(&Child)) -> ProgramOutput {
    let folder = folder(&format!("{mistake}-{}", line.replace(' ', "-")));
    let pipe = folder.join("pipe");
    assert!(Command::new("mkfifo").arg(&pipe).status().expect("it exists").success());

    let hbsim = start(&folder, line, &format!("{mistake} pipe"));
    let pipe = File::open(pipe).expect("the program opens its other end");
    meanwhile(&hbsim);

    assert_eq!(read_to_string(pipe).expect("it can be read"), "");
    wait(hbsim)
}

#[test]
fn its_settings_can_be_swept_with_any_number_of_threads() {
    let folder = folder("sweep");
    let line = "sweep pair.toml --format csv --set faults=[]";
    let [one, two] = [1, 2].map(|threads| {
        let axes = "--sweep interval=500ms,2s --sweep bytes=2,22";
        hbsim_in(&folder, &format!("{line} {axes} --threads {threads}"), "").stdout
    });

    assert_eq!(one, two);
    let table = CsvTable::parse(&one);
    let rates = table.column("bytes_per_s").into_iter().map(|rate| rate.parse::<f64>());
    for (rate, expected) in rates.zip([4.0 * 30.0, 4.0 * 50.0, 30.0, 50.0]) {
        assert!((rate.expect("a number") / expected - 1.0).abs() < 0.05, "{one}");
    }
}

#[test]
fn a_program_that_fails_gets_an_error_with_the_seed_the_node_the_time_and_its_last_words() {
    const LAST_WORDS: &str = "its last words were:\n    about to go wrong";
    for (mistake, texts) in [
        ("exits", &["it has ended (exit status: 3)", LAST_WORDS][..]),
        ("prints", &["it wrote `debugging`, which is not valid here", LAST_WORDS]),
        ("unknown-action", &["unknown variant `sned`, expected one of `send`", LAST_WORDS]),
        ("answers-twice", &["it wrote `[]`, and then a further line", LAST_WORDS]),
        ("unknown-receiver", &["it sends a packet to node 2, but the numbers go from 0 to 1"]),
        ("negative-delay", &["negative delay of -1 s; for a time that has passed, use"]),
        ("claims-a-role", &["does not state `elects_leader`"]),
    ] {
        let output = without_leftovers("run pair.toml --threads 1", mistake, |_| ());

        assert_eq!(output.code, Some(2), "{mistake}");
        let place = "the protocol pair has failed on n1 at 1s, in run 0 with seed 7: ";
        for text in texts.iter().chain([&place]) {
            assert!(output.stderr.contains(text), "{mistake}: {}", output.stderr);
        }
    }
}

#[test]
fn the_error_is_that_of_the_first_trial_even_if_a_later_trial_fails_sooner() {
    let folder = folder("trials");
    let [one, two] = [1, 2].map(|threads| {
        let line = format!("tune pair.toml --threads {threads}");
        let stderr = hbsim_in(&folder, &line, "exits-late-if-repeated").stderr;
        stderr.split_once("in a trial").expect(&stderr).1.to_owned()
    });

    assert_eq!(one, two);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn a_program_that_hangs_is_ended() {
    for (mistake, reason) in [
        ("hangs", "it has written no line"),
        ("trickles", "it has written no line"),
        ("stops-reading", "it has not read its input"),
    ] {
        let error = without_leftovers("run pair.toml --threads 1", mistake, |_| ()).stderr;

        assert!(error.contains(&format!("at 1s, in run 0 with seed 7: {reason}")), "{error}");
    }
}

#[test]
fn ctrl_c_ends_a_program_that_hangs() {
    for line in ["run pair.toml --threads 1", "check pair.toml", "why pair.toml"] {
        let output = without_leftovers(line, "hangs", |hbsim| {
            let kill = format!("kill -INT {}", hbsim.id());
            assert!(Command::new("sh").args(["-c", &kill]).status().expect("it exists").success());
        });

        assert_eq!(output.code, Some(130), "{line}: {}", output.stderr);
    }
}

#[test]
fn finished_runs_stay_and_only_the_same_version_and_command_continue_them() {
    let folder = folder("resume");
    let line = "run pair.toml --threads 1 --out results --resume";
    let failed = hbsim_in(&folder, line, "second-run count").stderr;
    assert!(failed.contains("in run 1 ") && failed.contains("1 finished run"), "{failed}");
    assert!(failed.contains("delete it if you change the protocol"), "{failed}");

    let other = hbsim_in(&folder, line, "other-version").stderr;
    assert!(other.contains("pair version 1 there, pair version 2 here"), "{other}");

    let other = hbsim_in(&folder, line, "").stderr;
    assert!(other.contains("sh pair.sh second-run count there, sh pair.sh here"), "{other}");

    let resumed = hbsim_in(&folder, &format!("{line} --all"), "second-run count");
    let digest =
        |text: &str| text.lines().find(|line| line.starts_with("digest")).expect(text).to_owned();
    assert_eq!(
        digest(&resumed.stdout),
        digest(&hbsim_in(&folder, "run pair.toml --all", "").stdout)
    );
}

#[test]
fn each_command_that_repeats_a_run_notices_a_program_that_is_not_deterministic() {
    let folder = folder("check");
    for command in ["check", "why", "run --all"] {
        let line = format!("{command} pair.toml --set faults.0.nodes=n1");
        let ProgramOutput { stdout, stderr, .. } = hbsim_in(&folder, &line, "uses-its-id");

        let output = (stdout + &stderr).replace('\n', " ");
        assert!(output.contains("the protocol pair is not deterministic"), "{line}: {output}");
    }
}

#[test]
fn why_notices_packets_that_differ_although_the_results_are_the_same() {
    let output = hbsim_in(&folder("contents"), "why pair.toml", "sends-its-id");

    assert!(output.stderr.contains("is not deterministic"), "{}{}", output.stdout, output.stderr);
}

#[test]
fn a_line_is_printed_once_although_its_run_is_repeated() {
    let folder = folder("prints");

    let run = hbsim_in(&folder, "run pair.toml --replications 1 --all", "shows-hash-seed");
    assert_eq!(run.stderr.matches("hash seed 0").count(), 1, "{}", run.stderr);

    let why = hbsim_in(&folder, "why pair.toml", "shows-hash-seed");
    assert!(why.stdout.contains("1.000 s  n1 prints: hash seed 0"), "{}", why.stdout);
    assert_eq!(why.stderr, "");
}

#[test]
fn a_failure_prints_the_command_that_shows_it() {
    let folder = folder("failure");
    let with_sweep = format!("{SCENARIO}sweep.topology.interval = ['2s']");
    fs::write(folder.join("sweep.toml"), with_sweep).expect("it can be written");
    for (line, time) in [
        ("run pair.toml", "1.000 s"),
        ("run pair.toml --trace -", "1.000 s"),
        ("sweep pair.toml --sweep interval=500ms", "0.500 s"),
        ("sweep sweep.toml", "2.000 s"),
    ] {
        let error = hbsim_in(&folder, &format!("{line} --threads 3"), "exits").stderr;

        let why = error.lines().find_map(|line| line.strip_prefix("hbsim why")).expect(&error);
        let arguments = ["-c", &format!("\"$0\" why {why}"), env!("CARGO_BIN_EXE_hbsim")];
        let output =
            crate::helpers::program::run(Command::new("sh").args(arguments).current_dir(&folder));
        let answer = format!("At {time} in run 0, the protocol failed on n1");
        assert!(output.stdout.starts_with(&answer), "{why}: {}{}", output.stdout, output.stderr);
    }
}

#[test]
fn no_result_names_a_cause() {
    let folder = folder("causes");
    let line = "run pair.toml --set loss=0.6 --all --all-columns --out results";
    let output = hbsim_in(&folder, line, "").stdout;
    let read = |name| fs::read_to_string(folder.join("results").join(name)).expect("it exists");

    assert!(!output.contains("because of") && !output.contains("(packet loss)"), "{output}");
    assert!(!read("summary.csv").contains("_loss"));
    let opinions = CsvTable::parse(&read("wrong_opinions.csv"));
    let causes = opinions.column("cause");
    assert!(!causes.is_empty() && causes.concat().is_empty(), "{causes:?}");
}
