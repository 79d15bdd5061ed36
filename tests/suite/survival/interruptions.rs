//! A sweep that receives SIGINT or SIGTERM stops and can be resumed.
#![cfg(unix)]

use std::fs;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::thread::sleep;
use std::time::Duration;

use super::{RESUME, Random, SWEEP, TestFolder, assert_same_files};
use crate::helpers::program::wait;

pub(super) fn send_signal(name: &str, process: &Child) {
    let status = Command::new("kill").args([format!("-{name}"), process.id().to_string()]).status();
    assert!(status.expect("kill can be started").success());
}

#[test]
fn finished_runs_are_kept_and_the_message_says_how_to_continue() {
    let run = SWEEP.replace("replications = 3", "replications = 50");
    let run = run.split("[sweep]").next().unwrap_or_default();
    for (signal, scenario, arguments, journal) in [
        ("INT", SWEEP, "sweep small.toml --out out --threads 1", "out.journal"),
        ("TERM", SWEEP, "sweep small.toml --out out", "out.journal"),
        ("INT", SWEEP, "sweep small.toml --shard 1/1 --out parts", "parts/1-of-1.part"),
        ("INT", run, "run small.toml --out out", "out.journal"),
        ("TERM", run, "compare small.toml small.toml --set duration=8m --out out", "out.journal"),
        (
            "INT",
            run,
            "tune small.toml --set faults.0.for=1m --detect mean<4s --out out",
            "out.journal",
        ),
    ] {
        let folder = TestFolder::with_scenario("interruptions", scenario);
        let is_shard = journal.starts_with("parts");
        let finish = || {
            folder.hbsim_ok(&format!("{arguments} --resume --quiet"));
            if is_shard {
                folder.hbsim_ok("merge parts --quiet --out out");
            }
            folder.results("out")
        };
        let expected = finish();
        // On a busy machine, the command may end before the signal arrives. Then it is repeated.
        loop {
            folder.clear();
            let child = folder.start(arguments);
            while folder.runs(journal) < 3 && !folder.path("out").exists() {
                sleep(Duration::from_millis(1));
            }
            send_signal(signal, &child);
            let output = wait(child);
            if output.code != Some(0) {
                let kept = folder.runs(journal);
                assert_eq!(output.code, Some(130), "{}", output.stderr);
                let message = format!(
                    "interrupted; {kept} finished runs are saved in {journal}: continue with \
                     --resume\n"
                );
                assert!(output.stderr.ends_with(&message), "{}", output.stderr);
                assert!(kept > 0 && !folder.path("out").exists());
                break;
            }
        }
        assert_same_files(&finish(), &expected, arguments);
    }
}

#[test]
fn an_interruption_while_results_are_written_leaves_no_incomplete_folder() {
    let (folder, expected) = TestFolder::with_results("interruptions-late");
    let mut random = Random(3);
    // The delay adapts to the machine, until enough signals have arrived at the right time.
    let mut interrupted = 0;
    let mut delay = Duration::from_millis(10);
    while interrupted < 10 {
        folder.clear();
        // All runs are finished, so only the results are written.
        fs::write(folder.path("out.journal"), &expected["records.bin"])
            .expect("the journal can be written");
        let child = folder.start(RESUME);
        sleep(delay.mul_f64(0.5 + random.fraction()));
        send_signal("TERM", &child);
        let output = wait(child);
        match output.code {
            Some(0) => {
                assert_eq!(folder.names(), ["out", "small.toml"]);
                delay /= 2;
            }
            // The program was not yet ready to handle signals.
            None => {
                assert!(!folder.path("out").exists());
                delay = delay.mul_f64(1.5);
            }
            Some(code) => {
                assert_eq!(code, 130, "{}", output.stderr);
                let message = "are saved in out.journal: continue with --resume\n";
                assert!(output.stderr.ends_with(message), "{}", output.stderr);
                assert_eq!(folder.names(), ["out.journal", "small.toml"]);
                interrupted += 1;
            }
        }
        folder.hbsim_ok(RESUME);
        assert_same_files(&folder.results("out"), &expected, "resumed");
    }
}

#[test]
fn a_program_can_read_the_progress_and_the_simulation_stops_when_it_ends() {
    let folder = TestFolder::new("progress-lines");
    let mut endless = folder.command("run swim --set duration=1d --replications 1000");
    let mut child =
        endless.env("HBSIM_PROGRESS_LINES", "1").stderr(Stdio::piped()).spawn().expect("it starts");
    let mut lines = BufReader::new(child.stderr.take().expect("a pipe")).lines();
    let first = lines.next().expect("a line").expect("it is text");
    assert!(first.starts_with("progress: 0."), "{first}");
    drop(lines);
    assert_eq!(child.wait().expect("it ends").code(), Some(130));
}

#[test]
fn a_printed_sweep_can_be_simulated_without_its_file() {
    let (folder, expected) = TestFolder::with_results("printed-sweep");
    let request = fs::File::create(folder.path("request.json")).expect("it can be created");
    let status = folder.command("sweep small.toml --print-request").stdout(request).status();
    assert!(status.expect("it starts").success());
    fs::remove_file(folder.path("small.toml")).expect("it can be deleted");
    for shard in ["1/2", "2/2"] {
        let request = fs::File::open(folder.path("request.json")).expect("it can be read");
        let status = folder.command(&format!("shard {shard} --out parts")).stdin(request).status();
        assert!(status.expect("it starts").success());
    }
    folder.hbsim_ok("merge parts --out out");
    assert_same_files(&folder.results("out"), &expected, "merged");
}

#[test]
fn a_pipe_gets_the_answer_so_far_with_the_option_that_repeats_it() {
    let folder = TestFolder::new("answer-so-far");
    let start = |options| {
        let mut command = folder.command(&format!("sweep small.toml {options}"));
        command.stdout(Stdio::piped()).spawn().expect("hbsim can be started")
    };
    let child = start("--replications 10000 --threads 1 --out out --report page.html");
    while folder.runs("out.journal") < super::RUNS {
        sleep(Duration::from_millis(1));
    }
    send_signal("INT", &child);
    let output = wait(child);

    assert!(
        output.stderr.contains("note: out and page.html were not written\n"),
        "{}",
        output.stderr
    );
    let (mark, answer) = output.stdout.split_once("\n\n").expect("two parts");
    assert!(output.code == Some(130) && mark.starts_with("Interrupted after "), "{mark}");
    let (_, option) =
        mark.trim_end_matches(" repeats these numbers.").split_once("; ").expect(mark);
    assert_eq!(answer, wait(start(option)).stdout);
}

#[test]
fn the_answer_so_far_refuses_an_exercise_that_was_made_easier() {
    let folder = TestFolder::new("exercise-so-far");
    let mut command = folder.command(
        "run 1-packet-loss 2-gc-pauses --set loss=0 --replications 100000 --threads 1 --out out",
    );
    let child = command.stdout(Stdio::piped()).spawn().expect("hbsim can be started");
    while folder.runs("out.journal") < super::RUNS {
        sleep(Duration::from_millis(1));
    }
    send_signal("INT", &child);

    let output = wait(child);
    assert_eq!(output.code, Some(130), "{}", output.stderr);
    assert!(output.stdout.contains("does not solve the exercise"), "{}", output.stdout);
}

#[test]
fn under_nohup_a_sweep_goes_on_after_a_hangup() {
    let folder = TestFolder::new("nohup");
    let mut nohup = Command::new("nohup");
    nohup.arg(env!("CARGO_BIN_EXE_hbsim")).args(RESUME.split(' ')).arg("--replications=10000");
    let mut child = nohup
        .current_dir(&folder.0)
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .expect("it starts");

    for _ in 0..3 {
        let goal = folder.runs("out.journal") + super::RUNS;
        while folder.runs("out.journal") < goal {
            assert_eq!(child.try_wait().expect("its state"), None, "the sweep has ended");
            sleep(Duration::from_millis(1));
        }
        send_signal("HUP", &child);
    }
    send_signal("TERM", &child);
    assert_eq!(wait(child).code, Some(130));
}
