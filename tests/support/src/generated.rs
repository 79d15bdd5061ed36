//! Random scenarios from one generator.
//!
//! A failure prints the seed of its scenario, and the path of a file that `hbsim run` accepts.
//! `HBSIM_SEEDS=5000..6000` tries other seeds than the usual ones.

mod generator;

use std::collections::BTreeMap;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::Mutex;
use std::{fs, iter, thread};

use crate::project;
pub use generator::Generated;

/// The seeds of `cargo test`.
pub const FEW: Range<u64> = 0..200;
/// The seeds of which the long tests take a slice.
pub const MANY: Range<u64> = 200..20_000;

/// Runs a check for the scenario of each seed, on all cores, and returns its results in the order
/// of the seeds. The check fails with a panic.
pub fn for_each_scenario<T: Send>(
    usual: impl IntoIterator<Item = u64>,
    generate: fn(u64) -> Generated,
    check: impl Fn(&Generated) -> T + Sync,
) -> Vec<T> {
    let seeds = chosen_seeds().map_or_else(|| Vec::from_iter(usual), Vec::from_iter);
    let outcomes = Mutex::new(BTreeMap::new());
    on_all_cores(seeds, &|seed| {
        let generated = generate(seed);
        // It is written first, because a run that never ends reports nothing.
        let file = write_scenario(&generated);
        let result = catch_unwind(AssertUnwindSafe(|| check(&generated))).ok();
        if result.is_some() {
            fs::remove_file(&file).expect("the file can be removed");
        }
        outcomes.lock().expect("panics are caught").insert(seed, result.ok_or(file));
    });

    let mut results = Vec::new();
    let mut failures = String::new();
    for (seed, outcome) in outcomes.into_inner().expect("panics are caught") {
        match outcome {
            Ok(result) => results.push(result),
            Err(file) => failures += &format!("\nseed {seed}: {}", file.display()),
        }
    }
    assert!(failures.is_empty(), "these scenarios fail, for the reasons above:{failures}");
    results
}

fn on_all_cores(seeds: Vec<u64>, work: &(dyn Fn(u64) + Sync)) {
    let seeds = Mutex::new(seeds.into_iter());
    let next = || seeds.lock().expect("taking a seed cannot panic").next();
    thread::scope(|scope| {
        for _ in 0..thread::available_parallelism().map_or(1, usize::from) {
            let worker = thread::Builder::new().name(test_name());
            worker.spawn_scoped(scope, || iter::from_fn(next).for_each(work)).expect("a thread");
        }
    });
}

fn test_name() -> String {
    thread::current().name().unwrap_or_default().replace("::", "-")
}

/// Returns the path of its file.
fn write_scenario(generated: &Generated) -> PathBuf {
    let test = test_name();
    let folder = project().join("target/tmp");
    fs::create_dir_all(&folder).expect("the folder can be created");
    let file = folder.join(format!("{test}-{}.toml", generated.seed()));
    fs::write(&file, generated.text()).expect("the file can be written");
    file
}

/// Whether at most this share of the cases is bad. Prints them, each with the file of its scenario.
#[expect(clippy::print_stdout, reason = "the figures for the documents")]
pub fn are_rare(what: &str, bad: &[(u64, String)], among: usize, max_share: f64) -> bool {
    println!("{what}: {} of {among}", bad.len());
    for (seed, details) in bad {
        println!(
            "  seed {seed}: {details}; {}",
            write_scenario(&Generated::for_tuning(*seed)).display()
        );
    }
    among > 0 && bad.len() as f64 <= max_share * among as f64
}

fn chosen_seeds() -> Option<Range<u64>> {
    let text = std::env::var("HBSIM_SEEDS").ok()?;
    let range =
        text.split_once("..").and_then(|(from, to)| Some(from.parse().ok()?..to.parse().ok()?));
    Some(range.expect("HBSIM_SEEDS is a range such as 5000..6000"))
}
