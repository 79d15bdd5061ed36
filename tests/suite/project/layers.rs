//! Within each crate, imports point down, in the order of the diagram in
//! `docs/internals/architecture.md`. Cargo checks the imports between crates.

use std::collections::BTreeMap;
use std::fs;

use hbsim_test_support::{files_in, project};

const PROGRAM: &str = "hbsim";
/// The files that only connect the others.
const ROOTS: [&str; 2] = ["lib", "main"];

/// The row of each module of a crate, from the top.
struct Diagram(BTreeMap<String, usize>);

impl Diagram {
    fn of(crate_name: &str) -> Diagram {
        let page = fs::read_to_string(project().join("docs/internals/architecture.md"))
            .expect("the document");
        let mut rows = BTreeMap::new();
        let mut current_crate = "";
        for (row, line) in page.lines().enumerate() {
            let cells: Vec<&str> = line.split('│').map(str::trim).collect();
            let [_, next_crate, modules, _] = cells[..] else { continue };
            if !next_crate.is_empty() {
                current_crate = next_crate;
            }
            if current_crate == crate_name {
                rows.extend(modules.split_whitespace().map(|module| (module.to_owned(), row)));
            }
        }
        Diagram(rows)
    }

    /// The module that contains a path such as `faults/pause`, and its row.
    fn module_of(&self, path: &str) -> (&str, usize) {
        let folder_and_part = path.split('/').take(2).collect::<Vec<_>>().join("/");
        let found =
            self.0.get_key_value(&folder_and_part).or(self.0.get_key_value(folder_of(path)));
        let (module, row) = found.unwrap_or_else(|| panic!("the diagram lacks `{path}`"));
        (module, *row)
    }
}

fn folder_of(path: &str) -> &str {
    path.split('/').next().expect("a name")
}

/// The name and the code of each source file, without tests and comments.
fn sources(crate_name: &str) -> Vec<(String, String)> {
    let folder = match crate_name {
        PROGRAM => project().join("src"),
        library => project().join(format!("crates/{library}/src")),
    };
    let names = files_in(&folder, "rs", "").into_iter();
    let with_code = |name: String| {
        let text = fs::read_to_string(folder.join(format!("{name}.rs"))).expect("a source");
        let lines = text.lines().take_while(|line| *line != "mod tests {");
        (
            name,
            lines
                .filter(|line| !line.trim_start().starts_with("//"))
                .collect::<Vec<_>>()
                .join("\n"),
        )
    };
    names
        .filter(|name| !name.contains("tests") && !ROOTS.contains(&name.as_str()))
        .map(with_code)
        .collect()
}

/// The names that follow `prefix` in some code.
fn names_after<'a>(code: &'a str, prefix: &str) -> Vec<&'a str> {
    let name = |rest: &'a str| rest.split(|c: char| !c.is_alphanumeric() && c != '_').next();
    code.split(prefix).skip(1).filter_map(name).collect()
}

/// What a file names outside itself, as paths such as `faults/pause`.
fn paths_used(file: &str, code: &str) -> Vec<String> {
    // `pub(in crate::faults)` uses nothing, and a macro is used where it is called.
    let code = code.replace("(in crate::", "(").replace("$crate::", "");
    let paths_after = |prefix: &str| -> Vec<String> {
        let path = |rest: &str| {
            let end = rest
                .find(|c: char| !c.is_alphanumeric() && !"_:".contains(c))
                .unwrap_or(rest.len());
            rest[..end].replace("::", "/")
        };
        code.split(prefix).skip(1).map(path).collect()
    };
    let depth = file.split('/').count();
    let mut paths = [paths_after("crate::"), paths_after(&"super::".repeat(depth))].concat();
    if depth > 1 {
        let in_folder = paths_after(&"super::".repeat(depth - 1)).into_iter();
        paths.extend(in_folder.map(|path| format!("{}/{path}", folder_of(file))));
    }
    paths
}

#[test]
fn a_module_only_uses_modules_below_it() {
    for crate_name in [PROGRAM, "sim", "engine", "base"] {
        let diagram = Diagram::of(crate_name);
        for (file, code) in sources(crate_name) {
            for path in paths_used(&file, &code) {
                let (module, row) = diagram.module_of(&file);
                let (used, used_row) = diagram.module_of(&path);
                assert!(
                    used_row > row || used == module,
                    "{file}.rs of {crate_name} uses `{used}`, which is not below it"
                );
            }
        }
    }
}

#[test]
fn only_its_command_imports_tune() {
    let mut importers = Vec::new();
    for (file, code) in sources(PROGRAM) {
        let imports = paths_used(&file, &code).iter().any(|path| folder_of(path) == "tune");
        if imports && folder_of(&file) != "tune" {
            importers.push(file);
        }
    }
    assert_eq!(importers, ["commands/tune"]);
}

#[test]
fn the_files_of_the_command_line_have_no_cycle() {
    let sources = sources(PROGRAM);
    // In a subfolder, `super` is another module.
    let uses = sources.iter().filter(|(file, _)| file.matches('/').count() == 1).filter_map(
        |(file, code)| Some((file.strip_prefix("cli/")?, names_after(code, "super::"))),
    );
    let mut uses: BTreeMap<&str, Vec<&str>> = uses.collect();
    while let Some((&leaf, _)) = uses.iter().find(|(_, used)| used.is_empty()) {
        uses.remove(leaf);
        uses.values_mut().for_each(|used| used.retain(|name| *name != leaf));
    }
    assert!(uses.is_empty(), "{uses:#?}");
}

#[test]
fn each_layer_keeps_to_its_job() {
    let sources = sources(PROGRAM);
    for (module, forbidden) in [
        // An answer describes results. It never simulates.
        ("answers", &["sim::runner", "sim::cost", "sim::single_run", "sim::simulate"][..]),
        // Nor does it work out again what a run did.
        ("answers", &["plan_all", "FaultEvent", "Random"]),
        ("commands", &["std::fs", "File::", "Instant", "SystemTime", "stdout", "stderr"]),
        // The command line shows reports, and only commands make them.
        ("cli", &["Runner", "Plan", "sim::single_run", "crate::answers"]),
    ] {
        for (file, code) in sources
            .iter()
            .filter(|(file, _)| folder_of(file) == module && !file.starts_with("cli/storage"))
        {
            assert_eq!(forbidden.iter().find(|name| code.contains(*name)), None, "src/{file}.rs");
        }
    }
}
