//! Loads the files that a scenario names, such as measured latencies.
//!
//! [`InputFiles`] finds and caches files for all scenarios of a request. Each scenario has its own
//! [`FileLoader`], which records the files that this scenario has used.
//!
//! A scenario may come from a stranger, and name any file of the user. So a file outside the
//! scenario's folder is *private*: errors do not quote it, and results only keep an *extract* with
//! the durations that were read. An extract has a line for each format in which the file was read:
//!
//! ```text
//! # hbsim has only kept the durations that it read from this file.
//! csv, column 3, in ms: 3ms,1.5s
//! ```

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::files::is_private;
use crate::units::Span;

/// The first line of an extract.
const EXTRACT_HEADING: &str = "# hbsim has only kept the durations that it read from this file.\n";

/// Loads the files of one scenario and remembers them, so that they can be stored with the results.
#[derive(Debug, Default)]
pub struct FileLoader {
    input_files: InputFiles,
    loaded: RefCell<Vec<InputFile>>,
}

/// Where to find the files that scenarios name. Many scenarios can share it.
#[derive(Clone, Debug, Default)]
pub struct InputFiles {
    /// Files in memory. They take precedence.
    in_memory: Arc<[InputFile]>,
    /// Where all other files are. Without it, the disk is never read.
    folder: Option<PathBuf>,
    /// Whether even the files in that folder are private.
    are_all_private: bool,
    /// The files that were asked for. The scenarios of a sweep name the same files again and again.
    cache: Arc<Mutex<BTreeMap<String, CachedFile>>>,
}

#[derive(Clone, Debug)]
struct CachedFile {
    text: Arc<str>,
    is_private: bool,
    /// What results may keep: the text, or its extract if it is private.
    kept: Arc<str>,
}

/// A text with the name of its file: a log, conditions, or a file that a scenario names.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct InputFile {
    /// Its name.
    pub name: String,
    /// Its content.
    pub text: Arc<str>,
}

impl InputFile {
    /// A file with this name and content.
    pub fn new(name: &str, text: &str) -> InputFile {
        InputFile { name: name.to_owned(), text: text.into() }
    }
}

/// Why a file cannot be loaded.
#[derive(Clone, Debug)]
pub struct FileError {
    /// What is wrong.
    pub reason: String,
    /// What to do about it.
    pub help: String,
    /// The key of the scenario that the error points to.
    pub key: &'static str,
    /// The line of the file that is wrong, counted from 1.
    pub line: Option<usize>,
}

impl FileError {
    /// An error that points to the key `file`.
    pub fn new(reason: String, help: impl Into<String>) -> FileError {
        FileError { reason, help: help.into(), key: "file", line: None }
    }

    /// The same error about this line.
    pub fn at_line(self, line: usize) -> FileError {
        FileError { line: Some(line), ..self }
    }

    /// The error without anything of the file's content, except for the number of the line.
    fn for_private_file(self, name: &str, format: &str) -> FileError {
        let line = self.line.map_or(String::new(), |line| format!("line {line} of "));
        FileError {
            reason: format!("{line}{} does not fit its format ({format})", name.escape_debug()),
            help: "check `format`, `column` and `unit`; for details, put the file beside the \
                scenario, because hidden files and those in other folders are never quoted"
                .to_owned(),
            ..self
        }
    }
}

/// The maximum size of a file.
const MAX_FILE_BYTES: u64 = 64 << 20;

impl<S: Into<InputFiles>> From<S> for FileLoader {
    fn from(input_files: S) -> FileLoader {
        FileLoader { input_files: input_files.into(), ..FileLoader::default() }
    }
}

impl From<&Path> for InputFiles {
    /// Searches for files in this folder.
    fn from(folder: &Path) -> InputFiles {
        InputFiles::new(Vec::new(), Some(folder.to_path_buf()))
    }
}

impl InputFiles {
    /// These files, and those in a folder.
    pub fn new(in_memory: Vec<InputFile>, folder: Option<PathBuf>) -> InputFiles {
        InputFiles { in_memory: in_memory.into(), folder, ..InputFiles::default() }
    }

    /// Treats all files on the disk as private, because a file from elsewhere can name them.
    pub fn all_private(self) -> InputFiles {
        InputFiles { are_all_private: true, ..self }
    }

    /// Only these files.
    pub fn from_files(files: Vec<InputFile>) -> InputFiles {
        InputFiles::new(files, None)
    }

    /// What results may keep of all files that any scenario has asked for.
    pub fn used(&self) -> Vec<InputFile> {
        let mut files = Vec::new();
        for (name, file) in self.cache().iter() {
            files.push(InputFile { name: name.clone(), text: Arc::clone(&file.kept) });
        }
        files
    }

    fn cache(&self) -> MutexGuard<'_, BTreeMap<String, CachedFile>> {
        self.cache.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The file `name`. Each file is read only once.
    fn find(&self, name: &str) -> Result<CachedFile, FileError> {
        let mut cache = self.cache();
        if let Some(file) = cache.get(name) {
            return Ok(file.clone());
        }

        let in_memory = self.in_memory.iter().find(|file| file.name == name);
        let (text, is_private) = match (in_memory, &self.folder) {
            (Some(file), _) => (Arc::clone(&file.text), false),
            (None, Some(folder)) => (
                read(name, folder)?.into(),
                self.are_all_private || is_private(&folder.join(name), folder),
            ),
            (None, None) => {
                let reason = format!("there is no file {}", name.escape_debug());
                return Err(FileError::new(reason, "add it to the files of the request"));
            }
        };
        let kept = if is_private { EXTRACT_HEADING.into() } else { Arc::clone(&text) };
        let file = CachedFile { text, is_private, kept };
        cache.insert(name.to_owned(), file.clone());
        Ok(file)
    }

    /// Adds a line to the extract of a private file, unless it has one for this format. Returns the
    /// whole extract.
    fn add_to_extract(&self, name: &str, format: &str, durations: &[Span]) -> Arc<str> {
        let mut cache = self.cache();
        let extract = &mut cache.get_mut(name).expect("the file was found").kept;
        if line_of_extract(extract, format).is_none() {
            let values = Vec::from_iter(durations.iter().map(Span::to_string)).join(",");
            let new_line = format!("{format}: {values}");
            // The lines are sorted, because several threads read the cells of a sweep.
            let mut lines = Vec::from_iter(extract.lines().skip(1).chain([new_line.as_str()]));
            lines.sort_unstable();
            *extract = format!("{EXTRACT_HEADING}{}\n", lines.join("\n")).into();
        }
        Arc::clone(extract)
    }
}

/// The values that an extract has for a format.
fn line_of_extract<'a>(extract: &'a str, format: &str) -> Option<&'a str> {
    let mut lines = extract.lines().filter_map(|line| line.rsplit_once(": "));
    lines.find(|(found, _)| *found == format).map(|(_, values)| values)
}

fn read_extract(name: &str, extract: &str, format: &str) -> Result<Vec<Span>, FileError> {
    let values = line_of_extract(extract, format).unwrap_or_default();
    values.split(',').map(str::parse).collect::<Result<_, _>>().map_err(|_| {
        let name = name.escape_debug();
        let reason = format!("{name} is only an extract, and lacks this format ({format})");
        FileError::new(reason, "use the original file")
    })
}

impl FileLoader {
    /// The durations in the file that the scenario calls `name`. `parse` finds them in its text,
    /// and `format` says in one line how it does that.
    pub fn durations(
        &self,
        name: &str,
        format: &str,
        parse: &dyn Fn(&str) -> Result<Vec<Span>, FileError>,
    ) -> Result<Vec<Span>, FileError> {
        let CachedFile { text, is_private, mut kept } = self.input_files.find(name)?;
        let is_extract = text.starts_with(EXTRACT_HEADING.trim_end());
        let parsed = if is_extract { read_extract(name, &text, format) } else { parse(&text) };
        let durations = match parsed {
            Err(error) if is_private => return Err(error.for_private_file(name, format)),
            parsed => parsed?,
        };
        if is_private {
            kept = self.input_files.add_to_extract(name, format, &durations);
        }

        let mut loaded = self.loaded.borrow_mut();
        match loaded.iter_mut().find(|file| file.name == name) {
            Some(file) => file.text = kept,
            None => loaded.push(InputFile { name: name.to_owned(), text: kept }),
        }
        Ok(durations)
    }

    /// What results may keep of the files that were loaded, in the order of first use.
    pub fn into_loaded(self) -> Vec<InputFile> {
        self.loaded.into_inner()
    }
}

/// Reads the file `name` in `folder`.
fn read(name: &str, folder: &Path) -> Result<String, FileError> {
    let path = folder.join(name);
    let name = name.escape_debug();
    let failed = |reason, help: &str| Err(FileError::new(reason, help));
    let unreadable = |error| {
        failed(format!("{name} cannot be read: {error}"), "check the path and its permissions")
    };

    // Checked before the file is opened, because opening a pipe would block.
    let size = match path.metadata() {
        Ok(metadata) if metadata.is_file() => metadata.len(),
        Ok(_) => {
            return failed(format!("{name} is not a file"), "name a file with measured values");
        }
        Err(error) if error.kind() == ErrorKind::NotFound => {
            let folder = folder.to_string_lossy();
            let folder = if folder.is_empty() { ".".into() } else { folder };
            let help = format!(
                "files are searched in the folder of the scenario: {}",
                folder.escape_debug()
            );
            return failed(format!("there is no file {name}"), &help);
        }
        Err(error) => return unreadable(error),
    };

    let too_large =
        || failed(format!("{name} is larger than 64 MiB"), "keep a random sample of its lines");
    if size > MAX_FILE_BYTES {
        return too_large();
    }

    // The file can have grown since its size was checked. One byte beyond the limit shows that.
    let mut bytes = Vec::new();
    match File::open(&path).and_then(|file| file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes)) {
        Ok(length) if length as u64 > MAX_FILE_BYTES => too_large(),
        Ok(_) => decode(&name.to_string(), bytes),
        Err(error) => unreadable(error),
    }
}

/// The content of the file `name` as text.
fn decode(name: &str, bytes: Vec<u8>) -> Result<String, FileError> {
    if bytes.starts_with(b"\xff\xfe") {
        let help = "save it as UTF-8; in PowerShell: … | Out-File -Encoding utf8 FILE";
        return Err(FileError::new(
            format!("{name} is encoded in UTF-16, as PowerShell writes it"),
            help,
        ));
    }
    String::from_utf8(bytes).map_err(|error| {
        let before = error.utf8_error().valid_up_to();
        let line = error.as_bytes()[..before].iter().filter(|byte| **byte == b'\n').count() + 1;
        FileError::new(
            format!("line {line} of {name} is not UTF-8"),
            "save it as plain text in UTF-8",
        )
    })
}
