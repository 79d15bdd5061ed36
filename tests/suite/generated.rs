//! Random scenarios from one generator: the engine keeps its invariants, and every shortcut answers to the plain engine.
//!
//! A failure prints the seed of its scenario, and the path of a file that `hbsim run` accepts. `HBSIM_SEEDS=5000..6000`
//! tries other seeds than the usual ones.

mod generator;
mod invariants;
mod keys;
mod promises;
mod rates;
mod shortcuts;
mod theory;

use std::fs;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;

pub(crate) use generator::Generated;

/// The seeds of `cargo test`, and those of the nightly checks.
const FEW: Range<u64> = 0..200;
const MANY: Range<u64> = 200..20_000;

/// Runs a check for the scenario of each seed, and returns its results. The check fails with a panic.
fn for_each_scenario<T>(
    usual: Range<u64>,
    generate: fn(u64) -> Generated,
    check: impl Fn(&Generated) -> T,
) -> Vec<T> {
    let (mut results, mut failures) = (Vec::new(), Vec::new());
    for seed in chosen_seeds().unwrap_or(usual) {
        let generated = generate(seed);
        // It is written first, because a run that never ends reports nothing.
        let name = format!(
            "generated-{seed}-{}.toml",
            std::thread::current().name().unwrap_or_default().replace("::", "-")
        );
        let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
        fs::write(&file, generated.text()).expect("the file can be written");
        match catch_unwind(AssertUnwindSafe(|| check(&generated))) {
            Ok(result) => {
                fs::remove_file(file).expect("the file can be removed");
                results.push(result);
            }
            Err(_) => failures.push(format!("seed {seed}: {}", file.display())),
        }
    }
    assert!(failures.is_empty(), "these scenarios fail, for the reasons above:\n{}", failures.join("\n"));
    results
}

fn chosen_seeds() -> Option<Range<u64>> {
    let text = std::env::var("HBSIM_SEEDS").ok()?;
    let range = text.split_once("..").and_then(|(from, to)| Some(from.parse().ok()?..to.parse().ok()?));
    Some(range.expect("HBSIM_SEEDS is a range such as 5000..6000"))
}
