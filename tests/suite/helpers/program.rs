//! Runs the `hbsim` program.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};

use hbsim_test_support::project;

/// What a program printed, and its exit code.
#[derive(Clone)]
pub(crate) struct ProgramOutput {
    pub(crate) stdout: String,
    pub(crate) stderr: String,
    /// `None` if a signal ended the program.
    pub(crate) code: Option<i32>,
}

impl From<Output> for ProgramOutput {
    fn from(output: Output) -> ProgramOutput {
        ProgramOutput {
            stdout: without_time_left(&output.stdout),
            stderr: without_time_left(&output.stderr),
            code: output.status.code(),
        }
    }
}

/// The output without the note about the remaining time, which any command can print on a busy
/// machine.
fn without_time_left(output: &[u8]) -> String {
    let is_note = |line: &str| line.starts_with("note: about ") && line.ends_with(" left\n");
    String::from_utf8_lossy(output).split_inclusive('\n').filter(|line| !is_note(line)).collect()
}

/// Runs `hbsim` in the project folder.
pub(crate) fn hbsim(arguments: &[&str]) -> ProgramOutput {
    run(&mut command(arguments))
}

/// Runs `hbsim`, which must exit with 0.
pub(crate) fn hbsim_ok(arguments: &[&str]) -> ProgramOutput {
    let output = hbsim(arguments);
    assert_eq!(output.code, Some(0), "{arguments:?}\n{}{}", output.stdout, output.stderr);
    output
}

/// The same for a test that only needs the results. A changed exercise has them, but exits with 1.
pub(crate) fn hbsim_for_results(arguments: &[&str]) -> ProgramOutput {
    let output = hbsim(arguments);
    let text = format!("{}{}", output.stdout, output.stderr);
    let expected = i32::from(text.contains("does not solve the exercise"));
    assert_eq!(output.code, Some(expected), "{arguments:?}\n{text}");
    output
}

/// Runs `hbsim` with `text` on standard input.
pub(crate) fn hbsim_with_input(text: &str, arguments: &[&str]) -> ProgramOutput {
    let mut command = command(arguments);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("hbsim can be started");
    child.stdin.take().expect("a pipe").write_all(text.as_bytes()).expect("hbsim reads its input");
    wait(child)
}

/// The JSON of a command for a scenario on standard input.
pub(crate) fn json_of(scenario: &str, command: &str) -> serde_json::Value {
    let output = hbsim_with_input(
        scenario,
        &format!("{command} --format json").split_whitespace().collect::<Vec<_>>(),
    );
    serde_json::from_str(&output.stdout)
        .unwrap_or_else(|_| panic!("{command}\n{scenario}\n{}", output.stderr))
}

/// The command `hbsim` with these arguments in the project folder, not yet started.
pub(crate) fn command(arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_hbsim"));
    command.args(arguments).current_dir(project()).stdin(Stdio::null());
    command.env_remove("COLUMNS").env_remove("CLICOLOR_FORCE");
    command
}

/// Runs a command to its end.
pub(crate) fn run(command: &mut Command) -> ProgramOutput {
    command.output().expect("the program can be started").into()
}

/// Waits for a process whose output is piped.
pub(crate) fn wait(child: Child) -> ProgramOutput {
    child.wait_with_output().expect("the program ends").into()
}

/// Whether the output shows an error, written as `FILE:LINE:COLUMN: REASON`, or contains another
/// text.
pub(crate) fn shows(stderr: &str, error: &str) -> bool {
    error.splitn(2, ": ").all(|part| stderr.contains(part))
}

/// A new, empty folder for the files of one test.
pub(crate) fn scratch(test: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(test);
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder).expect("the folder can be created");
    folder
}

/// A path as an argument.
pub(crate) fn utf8(path: &Path) -> &str {
    path.to_str().expect("the path is valid UTF-8")
}

/// The processor time in which invalid input must be rejected. The largest cases need about one
/// second, and an algorithm that is quadratic in their size would need minutes. Unlike time by the
/// clock, it does not grow on a busy machine.
pub(crate) const CPU_LIMIT_S: u64 = 5;

/// The command `hbsim` with at most 256 MB of address space and [`CPU_LIMIT_S`]. A signal ends it
/// if it needs more.
#[cfg(target_os = "linux")]
pub(crate) fn with_limits(arguments: &[&str]) -> Command {
    let mut command = Command::new("sh");
    let script = format!("ulimit -v 262144 && ulimit -t {CPU_LIMIT_S} && exec \"$0\" \"$@\"");
    command.args(["-c", &script, env!("CARGO_BIN_EXE_hbsim")]).args(arguments);
    command.current_dir(project()).stdin(Stdio::null());
    command
}

/// The command `hbsim`. Only Linux has reliable limits.
#[cfg(not(target_os = "linux"))]
pub(crate) fn with_limits(arguments: &[&str]) -> Command {
    command(arguments)
}

/// Splits a command that hbsim suggests into its words, as a shell does.
pub(crate) fn shell_words(command: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut open_quote = None;
    for character in command.chars() {
        match (open_quote, character) {
            (None, '"' | '\'') => open_quote = Some(character),
            (Some(quote), _) if quote == character => open_quote = None,
            (None, ' ') => words.push(String::new()),
            _ => words.last_mut().expect("there is a word").push(character),
        }
    }
    words
}
