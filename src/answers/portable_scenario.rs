//! Stores a scenario with all files that it names, so that its folder of results can be moved and
//! run again. For example, `file = "../logs/ping.txt"` becomes `file = "files/ping.txt"`.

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
    let paths = stored_paths(files);
    let text = replace_file_names(text, files, &paths).map_err(io::Error::other)?;
    for (file, path) in files.iter().zip(&paths) {
        folder.write(path, &file.text)?;
    }
    folder.write(name, &text)
}

/// The path of each file in the folder of results. Files with the same name get a number:
/// `files/ping.txt`, `files/2-ping.txt`.
fn stored_paths(files: &[InputFile]) -> Vec<String> {
    let mut paths: Vec<String> = Vec::new();
    // Some file systems ignore the case of letters.
    let mut used = BTreeSet::new();
    for file in files {
        let name =
            Path::new(&file.name).file_name().map_or("file".into(), |name| name.to_string_lossy());
        let mut unique = name.to_string();
        let mut number = 1;
        while !used.insert(unique.to_lowercase()) {
            number += 1;
            unique = format!("{number}-{name}");
        }
        paths.push(format!("files/{unique}"));
    }
    paths
}

/// Replaces the name of each file in the text of a scenario by its new path.
fn replace_file_names(text: &str, files: &[InputFile], paths: &[String]) -> Result<String, Error> {
    let mut new_text = text.to_owned();
    if files.is_empty() {
        return Ok(new_text);
    }

    let mut names = Vec::new();
    collect_file_names(Document::parse("scenario.toml", text)?.root(), &mut names);
    names.sort_by_key(|name| name.start);

    // Replacing from the end keeps the earlier positions valid.
    for FileName { name, start, end } in names.into_iter().rev() {
        if let Some(found) = files.iter().position(|file| file.name == name) {
            new_text
                .replace_range(start..end, &toml::Value::from(paths[found].as_str()).to_string());
        }
    }
    Ok(new_text)
}

/// The name of a file, and where it stands in the text of a scenario.
struct FileName {
    name: String,
    start: usize,
    end: usize,
}

/// Adds the names of files in `value`: the key `file` of each empirical distribution.
fn collect_file_names(value: &Value, names: &mut Vec<FileName>) {
    match &value.kind {
        ValueKind::Table(entries) => {
            if let Some(kind) = entries.get("kind")
                && matches!(&kind.value.kind, ValueKind::Text(kind) if kind == "empirical")
                && let Some(file) = entries.get("file")
                && let ValueKind::Text(name) = &file.value.kind
                && let SourceLocation::File { start, end, .. } = file.value.origin
            {
                names.push(FileName { name: name.clone(), start, end });
            }
            entries.values().for_each(|entry| collect_file_names(&entry.value, names));
        }
        ValueKind::List(items) => items.iter().for_each(|item| collect_file_names(item, names)),
        _ => {}
    }
}
