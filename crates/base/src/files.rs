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
//! writes `out` deletes both temporary names. But if the third step has not begun, it first renames
//! `.out.17.earlier` back. On Windows, neither happens to folders, which have no lock there.
//!
//! The folder around a target may come from a stranger. So a link is only followed at a name that
//! the user has written, and never at one that hbsim makes up, such as `out.journal`.

mod permissions;

use std::collections::BTreeSet;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::ErrorKind::{AlreadyExists, CrossesDevices, NotFound, ResourceBusy};
use std::io::{self, BufWriter, Read, Write};
use std::path::{Path, PathBuf, is_separator};

use crate::error::{printable, without_control_chars};
use permissions::copy_permissions;

/// Facts about one execution, in the file `manifest.toml`.
pub type Manifest = toml::Table;

/// The file that identifies a folder of results. It lists all other files with their checksums.
const MANIFEST: &str = "manifest.toml";
const MANIFEST_COMMENT: &str =
    "# Facts about this execution. Only this file differs between executions.\n";

/// What to use instead of a folder that must stay.
const OTHER_FOLDER: &str = "choose an empty folder or a new one";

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
    /// Any file, but not through a link, which could lead anywhere.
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
            Replaces::Anything if path.is_symlink() => Some("it is a link to another file"),
            Replaces::Signed(_) | Replaces::Anything => None,
        })
    }
}

impl OutputFile {
    /// Prepares to write `path`. `help` says what to use instead.
    pub fn create(path: &Path, replaces: Replaces, help: &str) -> io::Result<OutputFile> {
        let refuse = |reason, help| Err(refuse_file(path, reason, help));
        if path.file_name().is_none() || path.to_string_lossy().ends_with(is_separator) {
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

        let failed = |error| file_error("write", path, &error);
        let created = Partial::create(path, |partial, target| {
            permissions::create_file(partial, /* is_private */ target.exists()).map(Some)
        });
        let partial = created.map_err(failed)?;
        // Cleaning up may have restored a folder of this name.
        if partial.target.is_dir() {
            return refuse("it exists and is not a file", help);
        }
        if partial.is_target_a_mounted_file() {
            return refuse("it is mounted, so it cannot be replaced", "mount its folder instead");
        }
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
        let failed = |error| file_error("write", user_path, &error);
        handle.as_ref().map_or(Ok(()), File::sync_all).map_err(failed)?;
        copy_permissions(target, path);
        fs::rename(path, target).map_err(failed)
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

/// Says why the earlier results in a folder must stay; `None` if they may be replaced.
pub type Objection<'a> = &'a dyn Fn(&Path) -> Option<String>;

/// A folder of results that appears when it is complete.
pub struct ResultsFolder {
    partial: Partial,
}

impl ResultsFolder {
    /// Whether there are results in the folder `path`.
    pub fn contains_results(path: &Path) -> bool {
        path.join(MANIFEST).is_file()
    }

    /// Prepares to write to `target`. `inputs` are the files and folders that are being read; the
    /// target must not contain them.
    pub fn create(target: &Path, inputs: &[PathBuf]) -> io::Result<ResultsFolder> {
        Self::prepare(target, inputs)
            .map_err(|error| file_error("write results to", target, &error))
    }

    fn prepare(target: &Path, inputs: &[PathBuf]) -> io::Result<ResultsFolder> {
        if target.file_name().is_none() {
            return Err(refusal(
                "it has no name of its own, so it cannot be replaced",
                "use the name of a new folder",
            ));
        }
        let partial = Partial::create(target, |path, target| {
            permissions::create_folder(path, target)?;
            // Windows cannot open a folder in this way.
            Ok(File::open(path).ok())
        })?;

        if partial.target.is_symlink() {
            return Err(refusal("it is a link to a missing folder", OTHER_FOLDER));
        }
        let Ok(folder) = partial.target.canonicalize() else {
            return Ok(ResultsFolder { partial });
        };
        match folder.metadata() {
            Ok(found) if !found.is_dir() => {
                return Err(refusal("it is not a folder", OTHER_FOLDER));
            }
            Ok(found) if found.permissions().readonly() => {
                return Err(refusal("it is write-protected", OTHER_FOLDER));
            }
            _ => (),
        }

        let holds = |path: &Path| path.canonicalize().is_ok_and(|path| path.starts_with(&folder));
        if let Some(input) = inputs.iter().find(|input| holds(input)) {
            let reason = format!("it holds {}, which is being read", shown(input));
            return Err(refusal(&reason, OTHER_FOLDER));
        }
        // The user's shell would be left in a deleted folder.
        if holds(Path::new(".")) {
            return Err(refusal(
                "the command runs in it, but it is replaced as a whole",
                OTHER_FOLDER,
            ));
        }
        Ok(ResultsFolder { partial })
    }

    /// Checks before the simulation that [`Self::finish`] will be able to replace the target.
    pub fn check_replaceable(&self, objection: Objection<'_>) -> io::Result<()> {
        let Partial { target, user_path, .. } = &self.partial;
        let failed = |error| file_error("write results to", user_path, &error);
        if target.exists() {
            check_may_replace(target, objection).map_err(failed)?;
        }
        self.partial.check_target_can_move().map_err(failed)
    }

    /// Creates a file in the folder, or in a subfolder.
    pub fn file(&self, name: &str) -> io::Result<ResultFile> {
        let path = self.partial.path.join(name);
        let user_path = self.partial.user_path.join(name);
        let made = fs::create_dir_all(parent_folder(&path)).and_then(|()| File::create_new(&path));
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
    pub fn finish(self, mut manifest: Manifest, objection: Objection<'_>) -> io::Result<()> {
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
        let written = File::create_new(&file).and_then(|mut file| {
            file.write_all(text.as_bytes())?;
            file.sync_all()
        });
        written.map_err(|error| file_error("write", &user_path.join(MANIFEST), &error))?;

        self.move_to_target(objection).map_err(failed)
    }

    /// Renames the temporary folder, and deletes the earlier results that it replaces.
    fn move_to_target(&self, objection: Objection<'_>) -> io::Result<()> {
        let Partial { path, target, .. } = &self.partial;

        // Earlier results are only moved aside, so that they can be restored after an error.
        let earlier = path.with_extension(EARLIER);
        let has_earlier_results = target.exists();
        if has_earlier_results {
            // The folder may have changed during the simulation.
            check_may_replace(target, objection)?;
            // Folders come after their files, because others may then write to them.
            let names = files_in(path)?;
            let parts =
                BTreeSet::from_iter(names.iter().flat_map(|name| Path::new(name).ancestors()));
            for part in parts.into_iter().rev() {
                copy_permissions(&target.join(part), &path.join(part));
            }
            fs::rename(target, &earlier)?;
        }

        let made = fs::create_dir_all(parent_folder(target));
        if let Err(error) = made.and_then(|()| fs::rename(path, target)) {
            if has_earlier_results && fs::rename(&earlier, target).is_err() {
                return Err(not_restored(&error, &earlier));
            }
            return Err(error);
        }

        if let Ok(above) = File::open(parent_folder(target)) {
            // Not every system can sync a folder. Its name then reaches the disk a little later.
            let _ = above.sync_all();
        }
        remove(&earlier);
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

/// The names of all files in a folder and its subfolders, in order. Links and empty subfolders count
/// as files.
fn files_in(folder: &Path) -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        let inner = if entry.file_type()?.is_dir() { files_in(&entry.path())? } else { Vec::new() };
        names.extend(inner.iter().map(|inner| format!("{name}/{inner}")));
        if inner.is_empty() {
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
    let mut file = open_own(path)?;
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

/// The one rule for replacing a folder: it is empty, or it holds only unchanged files of hbsim, and
/// there is no objection to losing these.
fn check_may_replace(folder: &Path, objection: Objection<'_>) -> io::Result<()> {
    let names = files_in(folder)?;
    if names.is_empty() {
        return Ok(());
    }

    let manifest =
        open_own(&folder.join(MANIFEST)).and_then(io::read_to_string).unwrap_or_default();
    let checksums = checksums_in(&manifest).unwrap_or_default();
    for name in names {
        // A manifest does not list itself. But one that lists nothing is not ours.
        if name == MANIFEST && !checksums.is_empty() {
            continue;
        }
        let file = folder.join(&name);
        let flaw = match checksums.get(&name).and_then(toml::Value::as_str) {
            None => "does not belong to earlier results",
            Some(listed) if is_plain_file(&file) && listed == checksum(&file)? => continue,
            Some(_) => "was changed after hbsim wrote it",
        };
        let reason = format!("it holds {}, which {flaw}", printable(&name));
        return Err(refusal(&reason, &format!("move that away, or {OTHER_FOLDER}")));
    }

    match objection(folder) {
        Some(reason) => Err(refusal(&reason, "use another folder, or --replace")),
        None => Ok(()),
    }
}

/// The checksums in a manifest, by the names of their files; `None` if hbsim did not write it.
fn checksums_in(manifest: &str) -> Option<toml::Table> {
    let mut manifest: Manifest = manifest.strip_prefix(MANIFEST_COMMENT)?.parse().ok()?;
    manifest.remove("files")?.try_into().ok()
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
        create_and_open: fn(path: &Path, target: &Path) -> io::Result<Option<File>>,
    ) -> io::Result<Partial> {
        // This drops a final slash, which would hide that the path is a link.
        let mut target = PathBuf::from_iter(user_path.components());
        if target.is_symlink()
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
            let created = match path.with_extension(EARLIER).symlink_metadata() {
                Ok(_) => Err(AlreadyExists.into()),
                Err(_) => create_and_open(&path, &target),
            };
            let handle = match created {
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

    /// Nothing can be renamed to a mounted file. It is recognised because it allows no second name.
    fn is_target_a_mounted_file(&self) -> bool {
        let second_name = self.path.with_extension(EARLIER);
        let linked = fs::hard_link(&self.target, &second_name);
        remove(&second_name);
        linked.is_err_and(|error| error.kind() == CrossesDevices)
    }

    /// Moves an existing folder aside and back. Only trying shows whether it can be replaced: it
    /// may be a mount point, lie in a lower layer of a container, or belong to another user.
    fn check_target_can_move(&self) -> io::Result<()> {
        if !self.target.exists() {
            return Ok(());
        }
        let earlier = self.path.with_extension(EARLIER);
        match fs::rename(&self.target, &earlier) {
            Ok(()) => {
                let Err(error) = fs::rename(&earlier, &self.target) else { return Ok(()) };
                // The failure may have passed, and a mere check must not leave the results hidden.
                match fs::rename(&earlier, &self.target) {
                    Ok(()) => Err(error),
                    Err(_) => Err(not_restored(&error, &earlier)),
                }
            }
            Err(error) if matches!(error.kind(), ResourceBusy | CrossesDevices) => Err(refusal(
                "it is mounted, so it cannot be replaced as a whole",
                "use a new name inside a mounted folder",
            )),
            Err(error) => Err(error),
        }
    }
}

/// The error if a target cannot be moved back. The next command with this target restores it.
fn not_restored(error: &io::Error, earlier: &Path) -> io::Error {
    io::Error::new(error.kind(), format!("{error}; the earlier results are in {}", shown(earlier)))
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
        if is_link_or_special(&partial) || is_link_or_special(&earlier) {
            continue;
        }

        // A process that is still running holds the lock on `partial`. If there is only `earlier`,
        // its lock keeps two commands from cleaning up at once.
        let to_lock = if partial.exists() { &partial } else { &earlier };
        let Ok(file) = File::open(to_lock) else { continue };
        if file.try_lock().is_err() {
            continue;
        }

        // While `partial` exists, nothing has replaced the earlier results. They can only be those
        // of this target if they lie beside it.
        let is_only_copy =
            ResultsFolder::contains_results(&earlier) && (partial.exists() || !target.exists());
        if is_only_copy {
            let are_results =
                folder == parent_folder(target) && check_may_replace(&earlier, &|_| None).is_ok();
            if !are_results || fs::rename(&earlier, target).is_err() {
                continue;
            }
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
    without_control_chars(&path.to_string_lossy())
}

/// Creates a file for the user to edit. An existing file is never changed.
pub fn create_new(path: &Path, text: &str) -> io::Result<()> {
    OutputFile::create(path, Replaces::Nothing, "use another name")?.write(text)
}

/// Whether the content of a file is none of the business of whoever has made a link in `folder`.
/// That is so if the file is outside of that folder, or if it is hidden, like `.env`.
pub fn is_private(file: &Path, folder: &Path) -> bool {
    let Ok(file) = file.canonicalize() else { return true };
    let Ok(folder) = Path::new(".").join(folder).canonicalize() else { return true };
    // Everything lies below the root, where the commands in a container often run.
    if folder.parent().is_none() && file.parent() != Some(&folder) {
        return true;
    }
    let Ok(within) = file.strip_prefix(folder) else { return true };
    within.iter().any(|part| part.as_encoded_bytes().starts_with(b"."))
}

/// Whether there is a link, a pipe or a device at this path. hbsim creates none of these.
fn is_link_or_special(path: &Path) -> bool {
    path.symlink_metadata().is_ok_and(|found| !found.is_file() && !found.is_dir())
}

fn is_plain_file(path: &Path) -> bool {
    path.symlink_metadata().is_ok_and(|found| found.is_file())
}

/// Refuses a link at a name that hbsim has made up. It refuses a pipe, too, which would block.
pub fn check_own_name(path: &Path) -> io::Result<()> {
    if is_link_or_special(path) {
        let reason = "it is a link or a special file, and hbsim only uses a plain file there";
        return Err(refusal(reason, "move it away, or put a copy of the file in its place"));
    }
    Ok(())
}

/// Opens a file whose name hbsim has made up, to read it.
pub fn open_own(path: &Path) -> io::Result<File> {
    check_own_name(path)?;
    File::open(path)
}

/// Whether a process that is still running has this file from [`open_growing`].
pub fn is_being_written(path: &Path) -> bool {
    open_own(path).is_ok_and(|file| matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock)))
}

/// Creates an empty file that only those can read who can read `model`. Nothing happens if the file
/// exists, or if `model` does not.
pub fn create_as_private_as(model: &Path, path: &Path) -> io::Result<()> {
    if !model.exists() {
        return Ok(());
    }
    match permissions::create_file(path, /* is_private */ true) {
        Ok(_) => copy_permissions(model, path),
        Err(error) if error.kind() == AlreadyExists => (),
        Err(error) => return Err(file_error("create", path, &error)),
    }
    Ok(())
}

/// Opens a file that grows during the simulation, and locks it. `None` if another process is
/// writing it.
pub fn open_growing(path: &Path) -> io::Result<Option<File>> {
    let folder = parent_folder(path);
    fs::create_dir_all(folder).map_err(|error| file_error("create the folder of", path, &error))?;

    // Unlike `create`, `create_new` never follows a link.
    let failed = |error| file_error("open", path, &error);
    let file = match File::create_new(path) {
        Err(error) if error.kind() == AlreadyExists => {
            check_own_name(path).map_err(failed)?;
            match OpenOptions::new().read(true).write(true).open(path) {
                // Its process has just finished.
                Err(error) if error.kind() == NotFound => return Ok(None),
                opened => opened.map_err(failed)?,
            }
        }
        created => created.map_err(failed)?,
    };
    match file.try_lock() {
        Err(TryLockError::WouldBlock) => Ok(None),
        // Other errors mean that the file system has no locks. Another process may have deleted
        // the file before it was locked, or have put a link in its place.
        _ => Ok(is_same_file(&file, path).then_some(file)),
    }
}

/// Whether `path` still refers to the open file.
fn is_same_file(file: &File, path: &Path) -> bool {
    #[cfg(unix)]
    if let (Ok(ours), Ok(there)) = (file.metadata(), path.symlink_metadata()) {
        use std::os::unix::fs::MetadataExt;
        return (ours.dev(), ours.ino()) == (there.dev(), there.ino());
    }
    path.exists() && file.metadata().is_ok()
}

/// Deletes an open file, unless its name now belongs to another file. If that fails, it stays.
pub fn delete(file: &File, path: &Path) {
    if is_same_file(file, path) {
        let _ = fs::remove_file(path);
    }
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
