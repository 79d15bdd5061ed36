//! Stores a scenario with all files that it names, so that its folder of results can be moved and
//! run again.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use hbsim_base::config::{Document, InputFile, Value, ValueKind};
use hbsim_base::error::{Error, SourceLocation};
use hbsim_base::files::ResultsFolder;

/// Writes a scenario to the file `name`, and the files that it names to the subfolder `files`.
pub(crate) fn write_scenario(
    folder: &ResultsFolder,
    name: &str,
    text: &str,
    files: &[InputFile],
) -> io::Result<()> {
    let stored = stored_names(files);
    let text = replace_file_names(text, files, &stored).map_err(io::Error::other)?;
    files.iter().zip(&stored).try_for_each(|(file, stored)| folder.write(stored, &file.text))?;
    folder.write(name, &text)
}

/// The path of each file in the folder of results. Files with the same name get a number.
fn stored_names(files: &[InputFile]) -> Vec<String> {
    let mut paths: Vec<String> = Vec::new();
    // Some file systems ignore the case of letters.
    let mut used = BTreeSet::new();
    for file in files {
        let name =
            Path::new(&file.name).file_name().map_or("file".into(), |name| name.to_string_lossy());
        let numbered = (2..).map(|number| format!("{number}-{name}"));
        let free = std::iter::once(name.to_string())
            .chain(numbered)
            .find(|name| used.insert(name.to_lowercase()));
        paths.push(format!("files/{}", free.unwrap_or_default()));
    }
    paths
}

/// Repaths the name of each file in the text of a scenario.
fn replace_file_names(text: &str, files: &[InputFile], paths: &[String]) -> Result<String, Error> {
    let mut moved = text.to_owned();
    if files.is_empty() {
        return Ok(moved);
    }
    // Replacing from the end keeps the earlier positions valid.
    for (name, start, end) in file_names_in(text)?.into_iter().rev() {
        if let Some(found) = files.iter().position(|file| file.name == name) {
            moved.replace_range(start..end, &toml::Value::from(paths[found].as_str()).to_string());
        }
    }
    Ok(moved)
}

/// The files that a scenario names, with the start and end of each name in the text.
fn file_names_in(text: &str) -> Result<Vec<(String, usize, usize)>, Error> {
    let document = Document::parse("scenario.toml", text)?;
    let mut names = Vec::new();
    collect_file_names(document.root(), &mut names);
    names.sort_by_key(|(_, start, _)| *start);
    Ok(names)
}

/// Adds the names of files in `value`: the key `file` of each empirical distribution.
fn collect_file_names(value: &Value, names: &mut Vec<(String, usize, usize)>) {
    match &value.kind {
        ValueKind::Table(entries) => {
            let text = |key: &str| match entries
                .get(key)
                .map(|entry| (&entry.value.kind, &entry.value.origin))
            {
                Some((ValueKind::Text(text), SourceLocation::File { start, end, .. })) => {
                    Some((text, *start, *end))
                }
                _ => None,
            };
            if text("kind").is_some_and(|(kind, ..)| kind == "empirical") {
                names.extend(text("file").map(|(name, start, end)| (name.clone(), start, end)));
            }
            entries.values().for_each(|entry| collect_file_names(&entry.value, names));
        }
        ValueKind::List(items) => items.iter().for_each(|item| collect_file_names(item, names)),
        _ => {}
    }
}
