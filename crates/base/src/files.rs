//! The only module that creates, replaces and deletes files.
//!
//! A result appears complete or not at all: it is written under a temporary name, and renamed at
//! the end. The temporary file lies beside its target, or further up if the folder of the target
//! does not exist yet. It is created before the simulation starts, so that a target that cannot be
//! written is noticed early. hbsim replaces only files that it wrote itself. Errors name the file.
//!
//! For example, process 17 writes the folder `out` in these steps:
//!
//! 1. It creates and locks `.out.17.partial`, and writes all files there.
//! 2. It renames an existing `out` to `.out.17.earlier`.
//! 3. It renames `.out.17.partial` to `out`, and deletes `.out.17.earlier`.
//!
//! A single file needs no second step. If the process is killed on the way, the next command that
//! writes `out` deletes both temporary names. But if `out` is missing, it first renames
//! `.out.17.earlier` back.

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::ErrorKind::AlreadyExists;
use std::io::{self, BufWriter, Read, Write};
use std::path::{Path, PathBuf};

use crate::error::printable;

/// Facts about one execution, in the file `manifest.toml`.
pub type Manifest = toml::Table;

/// The file that identifies a folder of results. It lists all other files with their checksums.
const MANIFEST: &str = "manifest.toml";
const MANIFEST_COMMENT: &str =
    "# Facts about this execution. Only this file differs between executions.\n";

/// The suffix of temporary files and folders.
const PARTIAL: &str = "partial";
/// The suffix of results while they are being replaced.
const EARLIER: &str = "earlier";

/// A file that appears when it is complete.
pub struct OutputFile {
    partial: Partial,
    replaces: Replaces,
}

/// Which existing file an [`OutputFile`] may replace.
#[derive(Clone, Copy)]
pub enum Replaces {
    /// No file.
    Nothing,
    /// One with this text near its beginning, because then hbsim wrote it.
    Signed(&'static str),
    /// Any file.
    Anything,
}

impl Replaces {
    /// Why this existing file must stay.
    fn objection(self, path: &Path) -> io::Result<Option<&'static str>> {
        Ok(match self {
            Replaces::Nothing => Some("this file exists"),
            Replaces::Signed(signature) if !has_signature(path, signature)? => {
                Some("this file exists and was not written by hbsim as such a file")
            }
            Replaces::Signed(_) | Replaces::Anything => None,
        })
    }
}

impl OutputFile {
    /// Prepares to write `path`. `help` says what to use instead.
    pub fn create(path: &Path, replaces: Replaces, help: &str) -> io::Result<OutputFile> {
        let refuse = |reason, help| Err(refuse_file(path, reason, help));
        if path.file_name().is_none() {
            return refuse("this is not the name of a file", help);
        }
        if path.is_file() {
            if let Some(reason) = replaces.objection(path)? {
                return refuse(reason, help);
            }
        } else if path.exists() {
            return refuse("it exists and is not a file", help);
        } else if path.is_symlink() {
            return refuse("it is a link to a missing file", help);
        }
        if !parent_folder(path).is_dir() {
            return refuse("the folder does not exist", "create it, or use another one");
        }

        let created = Partial::create(path, |partial| File::create_new(partial).map(Some));
        let partial = created.map_err(|error| file_error("write", path, &error))?;
        Ok(OutputFile { partial, replaces })
    }

    /// Writes the whole text and puts the file in its place.
    pub fn write(self, text: &str) -> io::Result<()> {
        let mut content = self.content()?;
        content.write_all(text.as_bytes())?;
        content.flush()?;
        self.finish()
    }

    /// For content that is too large for memory. It must be flushed before [`OutputFile::finish`].
    pub fn content(&self) -> io::Result<ResultFile> {
        let Partial { user_path, handle, .. } = &self.partial;
        let file = handle.as_ref().expect("only folders have no handle").try_clone();
        let file = file.map_err(|error| file_error("write", user_path, &error))?;
        Ok(ResultFile { file: BufWriter::new(file), user_path: user_path.clone() })
    }

    /// Puts the file in its place.
    pub fn finish(self) -> io::Result<()> {
        let Partial { path, target, user_path, handle } = &self.partial;
        if target.exists() && self.replaces.objection(target)?.is_some() {
            let reason = "another program has written it meanwhile";
            return Err(refuse_file(user_path, reason, "use another name"));
        }
        let written = handle.as_ref().map_or(Ok(()), File::sync_all);
        let moved = written.and_then(|()| fs::rename(path, target));
        moved.map_err(|error| file_error("write", user_path, &error))
    }
}

/// Whether a file begins like an HTML page or a JSON trace, with `signature` in its first 1000
/// bytes.
fn has_signature(path: &Path, signature: &str) -> io::Result<bool> {
    let mut bytes = Vec::new();
    let read = File::open(path).and_then(|file| file.take(1000).read_to_end(&mut bytes));
    read.map_err(|error| file_error("read", path, &error))?;
    let start = String::from_utf8_lossy(&bytes);
    Ok(start.starts_with(['<', '{']) && start.contains(signature))
}

/// A folder of results that appears when it is complete.
pub struct ResultsFolder {
    partial: Partial,
}

impl ResultsFolder {
    /// Whether there are results in the folder `path`.
    pub fn contains_results(path: &Path) -> bool {
        path.join(MANIFEST).is_file()
    }

    /// Prepares to write to `target`, which must not exist, be empty, or hold only earlier results.
    /// `inputs` are the files and folders that are being read; the target must not contain them.
    pub fn create(target: &Path, inputs: &[PathBuf]) -> io::Result<ResultsFolder> {
        Self::prepare(target, inputs)
            .map_err(|error| file_error("write results to", target, &error))
    }

    fn prepare(target: &Path, inputs: &[PathBuf]) -> io::Result<ResultsFolder> {
        if target.file_name().is_none() {
            return Err(refusal("it has no name", "use the name of a new folder"));
        }
        let partial = Partial::create(target, |path| {
            fs::create_dir(path)?;
            // Windows cannot open a folder in this way.
            Ok(File::open(path).ok())
        })?;

        if partial.target.exists() {
            let help = "choose an empty folder or a new one";
            let folder = partial.target.canonicalize()?;
            for input in inputs {
                if input.canonicalize().is_ok_and(|input| input.starts_with(&folder)) {
                    let reason = format!("it holds {}, which is being read", shown(input));
                    return Err(refusal(&reason, help));
                }
            }
            check_holds_only_results(&partial.target, help)?;
        }
        Ok(ResultsFolder { partial })
    }

    /// Creates a file in the folder, or in a subfolder.
    pub fn file(&self, name: &str) -> io::Result<ResultFile> {
        let path = self.partial.path.join(name);
        let user_path = self.partial.user_path.join(name);
        let made = fs::create_dir_all(parent_folder(&path)).and_then(|()| File::create(&path));
        let file = made.map_err(|error| file_error("write", &user_path, &error))?;
        Ok(ResultFile { file: BufWriter::new(file), user_path })
    }

    /// Writes a whole file.
    pub fn write(&self, name: &str, text: &str) -> io::Result<()> {
        let mut file = self.file(name)?;
        file.write_all(text.as_bytes()).and_then(|()| file.flush())
    }

    /// Adds the manifest and moves the folder to its place, where it replaces earlier results.
    /// Everything is on the disk afterwards, so the data from which it was made may be deleted.
    pub fn finish(self, mut manifest: Manifest) -> io::Result<()> {
        let Partial { path, user_path, .. } = &self.partial;
        let failed = |error| file_error("write results to", user_path, &error);

        let mut checksums = toml::Table::new();
        for name in files_in(path).map_err(failed)? {
            let file = path.join(&name);
            sync(&file).map_err(failed)?;
            checksums.insert(name, checksum(&file).map_err(failed)?.into());
        }
        manifest.insert("files".to_owned(), checksums.into());

        // Texts and numbers can always be written as TOML.
        let text = MANIFEST_COMMENT.to_owned() + &toml::to_string(&manifest).unwrap_or_default();
        let file = path.join(MANIFEST);
        let written = fs::write(&file, text).and_then(|()| sync(&file));
        written.map_err(|error| file_error("write", &user_path.join(MANIFEST), &error))?;

        self.move_to_target().map_err(failed)
    }

    /// Renames the temporary folder, and deletes the earlier results that it replaces.
    fn move_to_target(&self) -> io::Result<()> {
        let Partial { path, target, .. } = &self.partial;

        // Earlier results are only moved aside, so that they can be restored after an error.
        let earlier = path.with_extension(EARLIER);
        let has_earlier_results = target.exists();
        if has_earlier_results {
            // Something may have been added during the simulation.
            check_holds_only_results(target, "choose another folder")?;
            fs::rename(target, &earlier)?;
        }

        let made = fs::create_dir_all(parent_folder(target));
        if let Err(error) = made.and_then(|()| fs::rename(path, target)) {
            if has_earlier_results && fs::rename(&earlier, target).is_err() {
                // The next command with this target restores them.
                let text = format!("{error}; the earlier results are in {}", shown(&earlier));
                return Err(io::Error::other(text));
            }
            return Err(error);
        }

        if let Ok(above) = File::open(parent_folder(target)) {
            // Not every system can sync a folder. Its name then reaches the disk a little later.
            let _ = above.sync_all();
        }
        // Only delete what was moved aside above. A process with the same id may have left results
        // under this name that could not be restored.
        if has_earlier_results {
            remove(&earlier);
        }
        Ok(())
    }
}

/// A file that is being written. Its errors name the file.
pub struct ResultFile {
    file: BufWriter<File>,
    user_path: PathBuf,
}

impl Write for ResultFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.file.write(bytes).map_err(|error| file_error("write", &self.user_path, &error))
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush().map_err(|error| file_error("write", &self.user_path, &error))
    }
}

/// The names of all files in a folder and its subfolders, in order.
fn files_in(folder: &Path) -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.file_type()?.is_dir() {
            for inner in files_in(&entry.path())? {
                names.push(format!("{name}/{inner}"));
            }
        } else {
            names.push(name);
        }
    }
    names.sort_unstable();
    Ok(names)
}

/// Waits until a file is on the disk.
fn sync(path: &Path) -> io::Result<()> {
    OpenOptions::new().write(true).open(path)?.sync_all()
}

/// The checksum of a file, as it stands in the manifest.
fn checksum(path: &Path) -> io::Result<String> {
    let mut file = File::open(path)?;
    let mut hasher = crc32fast::Hasher::new();
    let mut buffer = vec![0; 1 << 16];
    loop {
        match file.read(&mut buffer)? {
            0 => break,
            length => hasher.update(&buffer[..length]),
        }
    }
    Ok(format!("{:08x}", hasher.finalize()))
}

/// Refuses a folder with a file that hbsim did not write, or that was changed since.
fn check_holds_only_results(folder: &Path, help: &str) -> io::Result<()> {
    let names = files_in(folder)?;
    let manifest = fs::read_to_string(folder.join(MANIFEST)).unwrap_or_default();
    let mut manifest: Manifest = manifest.parse().unwrap_or_default();
    let checksums: toml::Table =
        manifest.remove("files").and_then(|files| files.try_into().ok()).unwrap_or_default();

    for name in names {
        // A manifest does not list itself. But one that lists nothing is not ours.
        if name == MANIFEST && !checksums.is_empty() {
            continue;
        }
        let objection = match checksums.get(&name).and_then(toml::Value::as_str) {
            None => "does not belong to earlier results",
            Some(listed) if listed == checksum(&folder.join(&name))? => continue,
            Some(_) => "was changed after hbsim wrote it",
        };
        let reason = format!("it holds {}, which {objection}", printable(&name));
        return Err(refusal(&reason, help));
    }
    Ok(())
}

/// A file or folder under a temporary name. It is deleted when it is dropped, unless it was moved
/// to its target.
struct Partial {
    /// The temporary name, such as `.out.17.partial`.
    path: PathBuf,
    /// The target behind symbolic links.
    target: PathBuf,
    /// The target as the user wrote it, for error messages.
    user_path: PathBuf,
    /// The open file or folder. Its lock shows other processes that this one is still running. On
    /// Windows, a locked file can only be written through this handle, and a folder has none.
    handle: Option<File>,
}

/// Processes in different containers may have the same id and write to the same target. At most
/// this many can.
const MAX_SAME_PROCESS_ID: u32 = 1_000;

impl Partial {
    /// Creates a temporary file or folder in the nearest existing folder above the target, after
    /// cleaning up the leftovers there.
    fn create(
        user_path: &Path,
        create_and_open: fn(&Path) -> io::Result<Option<File>>,
    ) -> io::Result<Partial> {
        let mut target = user_path.to_path_buf();
        if user_path.is_symlink()
            && let Ok(behind_link) = user_path.canonicalize()
        {
            target = behind_link;
        }
        let name = target.file_name().unwrap_or_default().to_string_lossy();
        let folder =
            target.ancestors().skip(1).find(|above| above.exists()).unwrap_or(Path::new("."));
        remove_leftovers(folder, &name, &target);

        // The name is `.out.17.partial`, or if that is taken `.out.17-1.partial`, and so on.
        let process = std::process::id();
        let mut taken = 0;
        loop {
            let number =
                if taken == 0 { process.to_string() } else { format!("{process}-{taken}") };
            let path = folder.join(format!(".{name}.{number}.{PARTIAL}"));
            let handle = match create_and_open(&path) {
                Err(error) if error.kind() == AlreadyExists && taken < MAX_SAME_PROCESS_ID => {
                    taken += 1;
                    continue;
                }
                created => created?,
            };

            // Not every file system has locks.
            let _ = handle.as_ref().map(File::lock);
            // Until it was locked, another process could take it for a leftover, and delete it.
            if path.exists() {
                return Ok(Partial { path, target, user_path: user_path.to_path_buf(), handle });
            }
        }
    }
}

impl Drop for Partial {
    fn drop(&mut self) {
        remove(&self.path);
    }
}

/// Deletes a temporary file or folder. If that fails, the next command with the same target tries
/// again.
fn remove(path: &Path) {
    let _ = if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) };
}

/// Deletes the temporary files of processes that have ended, and restores earlier results that they
/// had moved away.
fn remove_leftovers(folder: &Path, name: &str, target: &Path) {
    let Ok(entries) = fs::read_dir(folder) else { return };
    for entry in entries.flatten() {
        let path = entry.path();
        if suffix_of(&path, name).is_none() {
            continue;
        }
        // `path` is one of these two, which belong to the same process.
        let partial = path.with_extension(PARTIAL);
        let earlier = path.with_extension(EARLIER);

        // A process that is still running holds the lock on `partial`. If there is only `earlier`,
        // its lock keeps two commands from cleaning up at once.
        let to_lock = if partial.exists() { &partial } else { &earlier };
        let Ok(file) = File::open(to_lock) else { continue };
        if file.try_lock().is_err() {
            continue;
        }

        let is_only_copy = earlier.exists() && !target.exists();
        if is_only_copy && fs::rename(&earlier, target).is_err() {
            continue;
        }
        remove(&earlier);
        remove(&partial);
    }
}

/// The suffix of a temporary file for the target `name`, such as `.name.17.partial`; `None` for any
/// other path.
fn suffix_of(path: &Path, name: &str) -> Option<&'static str> {
    let rest = path.file_name()?.to_str()?.strip_prefix(&format!(".{name}."))?;
    let (number, suffix) = rest.split_once('.')?;
    if number.is_empty() || !number.bytes().all(|byte| byte.is_ascii_digit() || byte == b'-') {
        return None;
    }
    [PARTIAL, EARLIER].into_iter().find(|known| *known == suffix)
}

/// The error for a file, as a sentence: `cannot write out/summary.csv: No space left on device`.
pub fn file_error(action: &str, path: &Path, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("cannot {action} {}: {error}", shown(path)))
}

/// The error for a file that must not be written. `help` says what to use instead.
fn refuse_file(path: &Path, reason: &str, help: &str) -> io::Error {
    file_error("write", path, &refusal(reason, help))
}

/// An error with a line of help, which [`file_error`] completes with the name of the file.
fn refusal(reason: &str, help: &str) -> io::Error {
    io::Error::other(format!("{reason}\n  = {help}"))
}

/// A path as text that is safe to print.
pub fn shown(path: &Path) -> String {
    printable(&path.to_string_lossy())
}

/// Creates a file for the user to edit. An existing file is never changed.
pub fn create_new(path: &Path, text: &str) -> io::Result<()> {
    let written = File::create_new(path).and_then(|mut file| file.write_all(text.as_bytes()));
    written.map_err(|error| file_error("write", path, &error))
}

/// Opens a file that grows during the simulation, and locks it. `None` if another process is
/// writing it.
pub fn open_growing(path: &Path) -> io::Result<Option<File>> {
    let folder = parent_folder(path);
    fs::create_dir_all(folder).map_err(|error| file_error("create the folder of", path, &error))?;
    let file = OpenOptions::new().read(true).write(true).create(true).truncate(false).open(path);
    let file = file.map_err(|error| file_error("open", path, &error))?;
    match file.try_lock() {
        Err(TryLockError::WouldBlock) => Ok(None),
        // Another process may have deleted the file before it could be locked.
        Ok(()) => Ok(is_same_file(&file, path).then_some(file)),
        // The file system does not support locks.
        Err(TryLockError::Error(_)) => Ok(Some(file)),
    }
}

/// Whether `path` still refers to the open file.
fn is_same_file(file: &File, path: &Path) -> bool {
    #[cfg(unix)]
    if let (Ok(ours), Ok(there)) = (file.metadata(), fs::metadata(path)) {
        use std::os::unix::fs::MetadataExt;
        return (ours.dev(), ours.ino()) == (there.dev(), there.ino());
    }
    path.exists() && file.metadata().is_ok()
}

/// Deletes a file that is no longer needed. If that fails, it stays.
pub fn delete(path: &Path) {
    let _ = fs::remove_file(path);
}

/// The folder of a file.
fn parent_folder(path: &Path) -> &Path {
    path.parent().filter(|folder| *folder != Path::new("")).unwrap_or(Path::new("."))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_temporary_files_of_this_target_are_recognized() {
        for (name, suffix) in [
            (".out.17.partial", Some(PARTIAL)),
            (".out.17-2.partial", Some(PARTIAL)),
            (".out.17.earlier", Some(EARLIER)),
            (".out.1.17.partial", None),
            (".out.partial", None),
            (".out..partial", None),
            (".out.mine.partial", None),
            (".out.17.part", None),
            ("out.17.partial", None),
            (".other.17.partial", None),
        ] {
            assert_eq!(suffix_of(Path::new(name), "out"), suffix, "{name}");
        }
    }
}
