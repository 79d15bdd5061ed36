//! Suggests a command that would work, if the folder of `--out` cannot be used.

use std::path::{MAIN_SEPARATOR, Path, PathBuf};
use std::{env, io};

use hbsim_base::error::Error;
use hbsim_base::files::ResultsFolder;
use hbsim_base::shell::quote_for_shell;

/// The name of a suggested folder, where the user's own name does not fit.
const USUAL_NAME: &str = "results";
/// Whoever has so many numbered folders needs no suggestion.
const MAX_NUMBER: u32 = 100;

/// Adds the user's command, with a folder that works, to an error about the folder `out`.
pub(super) fn with_usable_folder(error: io::Error, out: &Path) -> Error {
    // Another name does not help on a full disk.
    if error.kind() != io::ErrorKind::StorageFull
        && let Some(folder) = usable_folder(out)
    {
        let help = format!("  = this would work: {}", command_with(&folder));
        return Error::from(error).with_context(help);
    }
    error.into()
}

/// A new folder inside `out`, or else beside it, or else in the current folder.
fn usable_folder(out: &Path) -> Option<PathBuf> {
    let mut places = vec![out.to_path_buf(), PathBuf::from(USUAL_NAME)];
    if out.is_dir() && !ResultsFolder::contains_results(out) {
        places.insert(0, out.join(USUAL_NAME));
    }
    let mut new_folders = places.iter().filter_map(|place| unused_name(place));
    new_folders.find(|folder| ResultsFolder::create(folder, &[]).is_ok())
}

/// The first of `out`, `out-2`, `out-3` and so on that has neither results nor a journal.
fn unused_name(path: &Path) -> Option<PathBuf> {
    let name = path.file_name()?.to_string_lossy();
    let is_free = |name: &str| path.with_file_name(name).symlink_metadata().is_err();
    for number in 1..=MAX_NUMBER {
        let name = if number == 1 { name.to_string() } else { format!("{name}-{number}") };
        if is_free(&name) && is_free(&format!("{name}.journal")) {
            return Some(path.with_file_name(name));
        }
    }
    None
}

/// The command of this process with another `--out`.
fn command_with(out: &Path) -> String {
    let mut words = vec!["hbsim".to_owned()];
    let mut arguments = env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned());
    while let Some(word) = arguments.next() {
        if word == "--out" {
            arguments.next();
        } else if !word.starts_with("--out=") {
            words.push(quote_for_shell(&word));
        }
    }
    // Windows takes `/` as well, which needs no quotes.
    let out = out.to_string_lossy().replace(MAIN_SEPARATOR, "/");
    format!("{} --out {}", words.join(" "), quote_for_shell(&out))
}
