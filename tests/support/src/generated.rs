//! Random scenarios from one generator, and those among them that once failed.
//!
//! A failure prints the path of a file that `hbsim run` accepts. To keep that case, copy the file to
//! `tests/data/past-failures/MODULE/`, where `MODULE.rs` is the file of the test. Its seed would not
//! do, because a seed gets another scenario whenever the generator changes.
//!
//! `HBSIM_SEEDS=5000..6000` tries other seeds than the usual ones.

mod generator;

use std::collections::BTreeMap;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, Location, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::{fs, thread};

use crate::{files_in, project};
pub use generator::Generated;

/// The seeds of `cargo test`.
pub const FEW: Range<u64> = 0..200;
/// The seeds of which the long tests take a slice.
pub const MANY: Range<u64> = 200..20_000;

/// It has a folder for each module of tests that has found a failure.
pub const PAST_FAILURES: &str = "tests/data/past-failures";

/// Runs a check for the past failures of the calling module, and for the scenario of each seed.
/// Returns the results of the seeds, in their order. The check fails with a panic.
#[track_caller]
pub fn for_each_scenario<T: Send>(
    usual: impl IntoIterator<Item = u64>,
    generate: fn(u64) -> Generated,
    check: impl Fn(&Generated) -> T + Sync,
) -> Vec<T> {
    for_each_past_failure(&check);
    for_each_seed(usual, generate, check)
}

/// The first half of [`for_each_scenario`], for a check that is too slow to repeat it in each test.
#[track_caller]
pub fn for_each_past_failure<T: Send>(check: impl Fn(&Generated) -> T + Sync) -> Vec<T> {
    let folder = project().join(PAST_FAILURES).join(calling_module());
    if !folder.exists() {
        return Vec::new();
    }
    let mut names = files_in(&folder, "toml", "");
    names.sort_unstable();

    let results = on_all_cores(names, |name| {
        let file = folder.join(format!("{name}.toml"));
        catch_unwind(AssertUnwindSafe(|| check(&Generated::from_file(&file))))
            .map_err(|_| file.display().to_string())
    });
    results.unwrap_or_else(|files| panic!("these fail again, for the reasons above:\n{files}"))
}

/// The second half of [`for_each_scenario`].
#[track_caller]
pub fn for_each_seed<T: Send>(
    usual: impl IntoIterator<Item = u64>,
    generate: fn(u64) -> Generated,
    check: impl Fn(&Generated) -> T + Sync,
) -> Vec<T> {
    let module = calling_module();
    let seeds = chosen_seeds().map_or_else(|| Vec::from_iter(usual), Vec::from_iter);

    let results = on_all_cores(seeds, |seed| {
        let generated = generate(seed);
        // It is written first, because a run that never ends reports nothing.
        let file = write_scenario(&generated);
        let Ok(result) = catch_unwind(AssertUnwindSafe(|| check(&generated))) else {
            return Err(file.display().to_string());
        };
        fs::remove_file(&file).expect("the file can be removed");
        Ok(result)
    });
    results.unwrap_or_else(|files| {
        panic!(
            "these scenarios fail, for the reasons above:\n{files}\
             To keep one as a test, copy it to {PAST_FAILURES}/{module}/"
        )
    })
}

#[track_caller]
fn calling_module() -> String {
    let file = Path::new(Location::caller().file());
    file.file_stem().expect("a name").to_string_lossy().into_owned()
}

/// Returns the results in the order of the cases, or a line for each case that fails.
pub fn on_all_cores<Case: Send, T: Send>(
    cases: Vec<Case>,
    check: impl Fn(Case) -> Result<T, String> + Sync,
) -> Result<Vec<T>, String> {
    let cases = Mutex::new(cases.into_iter().enumerate());
    let next = || cases.lock().expect("taking a case cannot panic").next();
    let outcomes = Mutex::new(BTreeMap::new());
    run_workers(&|| {
        while let Some((position, case)) = next() {
            let outcome = check(case);
            outcomes.lock().expect("panics are caught").insert(position, outcome);
        }
    });

    let mut results = Vec::new();
    let mut failures = String::new();
    for outcome in outcomes.into_inner().expect("panics are caught").into_values() {
        match outcome {
            Ok(result) => results.push(result),
            Err(line) => failures += &format!("{line}\n"),
        }
    }
    if failures.is_empty() { Ok(results) } else { Err(failures) }
}

fn run_workers(work: &(dyn Fn() + Sync)) {
    thread::scope(|scope| {
        for _ in 0..thread::available_parallelism().map_or(1, usize::from) {
            thread::Builder::new().name(test_name()).spawn_scoped(scope, work).expect("a thread");
        }
    });
}

fn test_name() -> String {
    thread::current().name().unwrap_or_default().replace("::", "-")
}

/// Returns the path of its file.
pub fn write_scenario(generated: &Generated) -> PathBuf {
    let folder = project().join("target/tmp/generated").join(test_name());
    fs::create_dir_all(&folder).expect("the folder can be created");
    let file = folder.join(format!("seed-{}.toml", generated.seed()));
    generated.write_to(&file);
    file
}

fn chosen_seeds() -> Option<Range<u64>> {
    let text = std::env::var("HBSIM_SEEDS").ok()?;
    let range =
        text.split_once("..").and_then(|(from, to)| Some(from.parse().ok()?..to.parse().ok()?));
    Some(range.expect("HBSIM_SEEDS is a range such as 5000..6000"))
}
