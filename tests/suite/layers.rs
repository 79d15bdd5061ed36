//! Imports point down, in the order of the diagram in `docs/architecture.md`.

use std::collections::BTreeMap;
use std::fs;

use crate::golden::files_in;
use crate::program::project;

/// The files in `src` that only connect the others.
const ROOTS: [&str; 3] = ["lib", "main", "internals"];
/// The macros of `config`, which are used as `crate::table!`.
const MACROS: [&str; 3] = ["table", "family", "kinds"];

/// The row of each module in the diagram, from the top.
fn rows() -> BTreeMap<String, usize> {
    let page = fs::read_to_string(project().join("docs/architecture.md")).expect("the document");
    let rows = page.lines().filter_map(|line| line.split('│').nth(1)).enumerate();
    rows.flat_map(|(row, names)| names.split_whitespace().map(move |name| (name.to_owned(), row))).collect()
}

/// The name and the code of each source file, without tests and comments.
fn sources() -> Vec<(String, String)> {
    let names = files_in(&project().join("src"), "rs", "").into_iter();
    let with_code = |name: String| {
        let text = fs::read_to_string(project().join(format!("src/{name}.rs"))).expect("a source");
        let lines = text.lines().take_while(|line| *line != "mod tests {");
        (name, lines.filter(|line| !line.trim_start().starts_with("//")).collect::<Vec<_>>().join("\n"))
    };
    names.filter(|name| !name.contains("tests") && !ROOTS.contains(&name.as_str())).map(with_code).collect()
}

/// The names that follow `prefix` in some code.
fn names_after<'a>(code: &'a str, prefix: &str) -> Vec<&'a str> {
    let name = |rest: &'a str| rest.split(|c: char| !c.is_alphanumeric() && c != '_').next();
    code.split(prefix).skip(1).filter_map(name).collect()
}

#[test]
fn a_module_only_uses_modules_below_it() {
    let rows = rows();
    let row = |module: &str| *rows.get(module).unwrap_or_else(|| panic!("the diagram lacks `{module}`"));
    for (file, code) in sources() {
        let module = file.split('/').next().expect("a name");
        let to_root = "super::".repeat(file.split('/').count());
        for used in [names_after(&code, "crate::"), names_after(&code, &to_root)].concat() {
            let used = if MACROS.contains(&used) { "config" } else { used };
            assert!(
                row(used) > row(module) || used == module,
                "src/{file}.rs uses `{used}`, which is not below it"
            );
        }
    }
}

#[test]
fn the_files_of_the_command_line_have_no_cycle() {
    let sources = sources();
    let uses = sources
        .iter()
        .filter_map(|(file, code)| Some((file.strip_prefix("cli/")?, names_after(code, "super::"))));
    let mut uses: BTreeMap<&str, Vec<&str>> = uses.collect();
    while let Some((&leaf, _)) = uses.iter().find(|(_, used)| used.is_empty()) {
        uses.remove(leaf);
        uses.values_mut().for_each(|used| used.retain(|name| *name != leaf));
    }
    assert!(uses.is_empty(), "{uses:#?}");
}

#[test]
fn each_layer_keeps_to_its_job() {
    for (module, forbidden) in [
        ("output", &["engine::simulation"][..]),
        ("commands", &["std::fs", "File::", "Instant", "SystemTime", "stdout", "stderr"]),
        ("cli", &["Runner", "Plan", "engine::simulation", "crate::output"]),
    ] {
        for (file, code) in sources().iter().filter(|(file, _)| file.split('/').next() == Some(module)) {
            assert_eq!(forbidden.iter().find(|name| code.contains(*name)), None, "src/{file}.rs");
        }
    }
}
