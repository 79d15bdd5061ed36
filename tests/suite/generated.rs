//! Random scenarios from one generator: the engine keeps its invariants, and every shortcut answers
//! to the plain engine.
//!
//! A failure prints the seed of its scenario, and the path of a file that `hbsim run` accepts.
//! `HBSIM_SEEDS=5000..6000` tries other seeds than the usual ones.

mod generator;
mod invariants;
mod keys;
mod presets;
mod promises;
mod rates;
mod shortcuts;
mod theory;
mod topologies;

use std::fs;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};

pub(crate) use generator::Generated;

/// The seeds of `cargo test`, and those of the nightly checks.
const FEW: Range<u64> = 0..200;
const MANY: Range<u64> = 200..20_000;

/// Runs a check for the scenario of each seed, and returns its results. The check fails with a
/// panic.
fn for_each_scenario<T>(
    usual: Range<u64>,
    generate: fn(u64) -> Generated,
    check: impl Fn(&Generated) -> T,
) -> Vec<T> {
    let (mut results, mut failures) = (Vec::new(), Vec::new());
    for seed in chosen_seeds().unwrap_or(usual) {
        let generated = generate(seed);
        // It is written first, because a run that never ends reports nothing.
        let file = write_scenario(&generated);
        match catch_unwind(AssertUnwindSafe(|| check(&generated))) {
            Ok(result) => {
                fs::remove_file(file).expect("the file can be removed");
                results.push(result);
            }
            Err(_) => failures.push(format!("seed {seed}: {}", file.display())),
        }
    }
    assert!(
        failures.is_empty(),
        "these scenarios fail, for the reasons above:\n{}",
        failures.join("\n")
    );
    results
}

/// Returns the path of its file.
fn write_scenario(generated: &Generated) -> PathBuf {
    let test = std::thread::current().name().unwrap_or_default().replace("::", "-");
    let file =
        Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{test}-{}.toml", generated.seed()));
    fs::write(&file, generated.text()).expect("the file can be written");
    file
}

/// Whether at most this share of the cases is bad. Prints them, each with the file of its scenario.
#[expect(clippy::print_stdout, reason = "the figures for the documents")]
fn are_rare(what: &str, bad: &[(u64, String)], among: usize, max_share: f64) -> bool {
    println!("{what}: {} of {among}", bad.len());
    for (seed, details) in bad {
        println!(
            "  seed {seed}: {details}; {}",
            write_scenario(&Generated::for_long_term(*seed)).display()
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
