//! Stores a scenario with all files that it names, so that its folder of results can be moved and
//! run again. For example, `file = "../logs/ping.txt"` becomes `file = "files/ping.txt"`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use hbsim_base::config::{Document, InputFile, Value, ValueKind};
use hbsim_base::error::{Error, SourceLocation};
use hbsim_base::files::ResultsFolder;
use hbsim_sim::scenario::Scenario;

/// With a number before it, a name of so many characters still fits into the usual 255 bytes.
const MAX_NAME_CHARS: usize = 60;

/// Writes a scenario to the file `name`, and the files that it names to the subfolder `files`.
pub(crate) fn write_scenario(
    folder: &ResultsFolder,
    name: &str,
    text: &str,
    files: &[InputFile],
) -> Result<(), Error> {
    let copies = FileCopies::new(files, "files");
    copies.write(folder, "")?;
    Ok(folder.write(name, &copies.rename_in(text)?)?)
}

/// Writes the rows of a comparison to the subfolder `scenarios`, which `hbsim compare` can repeat.
/// That reads the files in the order of their names, so they are numbered.
pub(crate) fn write_compared_scenarios(
    folder: &ResultsFolder,
    scenarios: &[Scenario],
) -> Result<(), Error> {
    let digits = scenarios.len().to_string().len();
    for (number, scenario) in (1..).zip(scenarios) {
        let name = format!("{number:0digits$}-{}", plain_name(&scenario.name));
        let copies = FileCopies::new(&scenario.files, &format!("files/{name}"));
        copies.write(folder, "scenarios/")?;
        let text = copies.rename_in(&scenario.to_resolved_toml()?)?;
        folder.write(&format!("scenarios/{name}.toml"), &text)?;
    }
    Ok(())
}

/// The files of a scenario with their new paths, by their original names.
pub(crate) struct FileCopies(BTreeMap<String, InputFile>);

impl FileCopies {
    /// Files with the same name get a number: `files/ping.txt`, `files/2-ping.txt`.
    pub(crate) fn new(files: &[InputFile], subfolder: &str) -> FileCopies {
        let mut copies = BTreeMap::new();
        // Some file systems ignore the case of letters.
        let mut used = BTreeSet::new();
        for file in files {
            let name = Path::new(&file.name).file_name().unwrap_or("file".as_ref());
            let name = plain_name(&name.to_string_lossy());
            let mut unique = name.clone();
            let mut number = 1;
            while !used.insert(unique.to_lowercase()) {
                number += 1;
                unique = format!("{number}-{name}");
            }
            let copy = InputFile { name: format!("{subfolder}/{unique}"), ..file.clone() };
            copies.insert(file.name.clone(), copy);
        }
        FileCopies(copies)
    }

    pub(crate) fn files(&self) -> Vec<InputFile> {
        self.0.values().cloned().collect()
    }

    /// `prefix` is the subfolder of the scenario, to which the paths are relative.
    pub(crate) fn write(&self, folder: &ResultsFolder, prefix: &str) -> Result<(), Error> {
        for InputFile { name, text } in self.0.values() {
            folder.write(&format!("{prefix}{name}"), text)?;
        }
        Ok(())
    }

    /// Replaces the name of each file in the text of a scenario by its new path.
    pub(crate) fn rename_in(&self, text: &str) -> Result<String, Error> {
        let mut new_text = text.to_owned();
        if self.0.is_empty() {
            return Ok(new_text);
        }

        let mut names = Vec::new();
        collect_file_names("", Document::parse("scenario.toml", text)?.root(), &mut names);
        names.sort_by_key(|name| name.start);

        // Replacing from the end keeps the earlier positions valid.
        for FileName { name, start, end } in names.into_iter().rev() {
            if let Some(copy) = self.0.get(&name) {
                new_text.replace_range(start..end, &ValueKind::Text(copy.name.clone()).to_string());
            }
        }
        Ok(new_text)
    }
}

/// A name that every file system accepts, and that does not hide its file.
fn plain_name(name: &str) -> String {
    let mut plain = String::new();
    for c in name.chars().take(MAX_NAME_CHARS) {
        let is_plain = c.is_alphanumeric() || ("-.".contains(c) && !plain.is_empty());
        plain.push(if is_plain { c } else { '_' });
    }
    plain
}

/// The name of a file, and where it stands in the text of a scenario.
struct FileName {
    name: String,
    start: usize,
    end: usize,
}

/// Adds the names of files in the value of `key`. They are at the key `file`, or in a sweep also at
/// a path such as `latency.file`.
fn collect_file_names(key: &str, value: &Value, names: &mut Vec<FileName>) {
    match &value.kind {
        ValueKind::Table(entries) => {
            for (key, entry) in entries {
                collect_file_names(key, &entry.value, names);
            }
        }
        ValueKind::List(items) => {
            for item in items {
                collect_file_names(key, item, names);
            }
        }
        ValueKind::Text(name) if key == "file" || key.ends_with(".file") => {
            if let SourceLocation::File { start, end, .. } = value.origin {
                names.push(FileName { name: name.clone(), start, end });
            }
        }
        _ => {}
    }
}
