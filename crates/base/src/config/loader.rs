//! Loads the files that a scenario names, such as measured latencies.
//!
//! [`InputFiles`] finds and caches files for all scenarios of a request. Each scenario has its own
//! [`FileLoader`], which records the files that this scenario has used.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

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
    /// Files read from the folder. The scenarios of a sweep name the same files again and again.
    cache: Arc<Mutex<BTreeMap<String, Arc<str>>>>,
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
}

impl FileError {
    pub(crate) fn new(reason: String, help: &str) -> FileError {
        FileError { reason, help: help.to_owned() }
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
        InputFiles { in_memory: in_memory.into(), folder, cache: Arc::default() }
    }

    /// Only these files.
    pub fn from_files(files: Vec<InputFile>) -> InputFiles {
        InputFiles::new(files, None)
    }

    /// The content of the file `name`. Each file is read only once.
    fn text_of(&self, name: &str) -> Result<Arc<str>, FileError> {
        if let Some(file) = self.in_memory.iter().find(|file| file.name == name) {
            return Ok(Arc::clone(&file.text));
        }
        let Some(folder) = &self.folder else {
            let reason = format!("there is no file {}", name.escape_debug());
            return Err(FileError::new(reason, "add it to the files of the request"));
        };

        let mut cache = self.cache.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(text) = cache.get(name) {
            return Ok(Arc::clone(text));
        }
        let text: Arc<str> = read(name, folder)?.into();
        cache.insert(name.to_owned(), Arc::clone(&text));
        Ok(text)
    }
}

impl FileLoader {
    /// The content of the file that the scenario calls `name`.
    pub fn load(&self, name: &str) -> Result<Arc<str>, FileError> {
        let text = self.input_files.text_of(name)?;
        let mut loaded = self.loaded.borrow_mut();
        if !loaded.iter().any(|file| file.name == name) {
            loaded.push(InputFile { name: name.to_owned(), text: Arc::clone(&text) });
        }
        Ok(text)
    }

    /// All files that were loaded, in the order of first use.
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
