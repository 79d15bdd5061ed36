//! Compares results with stored files. `SNAPSHOTS=overwrite` replaces those files.

use std::path::Path;

use snapbox::assert::{Action, DEFAULT_ACTION_ENV};
use snapbox::{Assert, Data};

fn snapshots() -> Assert {
    Assert::new().action_env(DEFAULT_ACTION_ENV)
}

/// Whether stored results are replaced instead of compared.
pub fn is_rewriting() -> bool {
    snapshots().selected_action() == Action::Overwrite
}

/// The difference between `text` and the stored file `path`, if any. With `SNAPSHOTS=overwrite`,
/// `text` is stored instead.
pub fn difference(path: &Path, text: &str) -> Option<String> {
    let stored = Data::read_from(path, None).raw();
    snapshots().try_eq(Some(&"now"), text.into(), stored).err().map(|error| error.to_string())
}

/// Fails unless a stored file has this text.
pub fn assert_stored(path: &Path, text: &str) {
    must_all_agree(difference(path, text).as_slice());
}

/// Fails if there are differences, and says how to accept them.
pub fn must_all_agree(differences: &[String]) {
    assert!(
        differences.is_empty(),
        "{}\n{} stored file(s) differ. To accept the changes: SNAPSHOTS=overwrite cargo test \
         --release NAME -- --include-ignored",
        differences.join("\n"),
        differences.len()
    );
}
