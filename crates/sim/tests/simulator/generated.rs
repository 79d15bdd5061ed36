//! In random scenarios, the engine keeps its invariants, and every shortcut answers to the plain
//! engine.

mod crash_loops;
mod definitions;
mod invariants;
mod judge;
mod keys;
mod laws;
mod same_world;
mod shortcuts;

use hbsim_test_support::generated::PAST_FAILURES;
use hbsim_test_support::{files_in, project};

/// Otherwise, renaming a module would silently drop its cases.
#[test]
fn each_past_failure_is_in_the_folder_of_a_module() {
    let folders = ["crates/sim/tests", "tests/suite"];
    let modules = folders.map(|folder| files_in(&project().join(folder), "rs", "/")).concat();
    for file in files_in(&project().join(PAST_FAILURES), "toml", "") {
        let (folder, _) = file.split_once('/').expect(&file);
        assert!(modules.iter().any(|module| module.ends_with(&format!("/{folder}"))), "{file}");
    }
}
