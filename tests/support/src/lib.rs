//! What the tests of the simulator and those of the program share. It does not depend on the
//! program, so a changed sentence repeats no test of the simulator.

pub mod built_in;
pub mod generated;
pub mod runs;
pub mod slice;
pub mod snapshots;
pub mod typos;

use std::fs;
use std::path::Path;

/// The top folder of the repository.
pub fn project() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("this is in tests/support")
}

/// The names of all files with an extension in a folder and its subfolders.
pub fn files_in(folder: &Path, extension: &str, prefix: &str) -> Vec<String> {
    let mut names = Vec::new();
    for entry in fs::read_dir(folder).expect("the folder can be read") {
        let path = entry.expect("the folder can be read").path();
        let name = format!("{prefix}{}", path.file_stem().expect("a name").to_string_lossy());
        if path.is_dir() {
            names.extend(files_in(&path, extension, &format!("{name}/")));
        } else if path.extension().is_some_and(|found| found == extension) {
            names.push(name);
        }
    }
    names
}
