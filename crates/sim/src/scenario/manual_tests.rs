//! The tables of keys in `docs/reference/scenario.md` and `docs/reference/scenario/` follow from
//! the declarations.
//!
//! A comment such as `<!-- keys: Chen -->` names the declared types whose keys the table below it
//! lists. To update all tables, run `SNAPSHOTS=overwrite cargo test --lib manual`.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};

use hbsim_base::config::{DefaultValue, KeyDeclaration, TableDeclaration, ValueType};
use hbsim_test_support::project;

use super::Scenario;

/// The links to the headings below which the tables are, by the names of the declared types.
type Anchors<'a> = BTreeMap<&'a str, String>;

/// The lines of a table of keys.
fn rows(table: &TableDeclaration, anchors: &Anchors<'_>) -> String {
    let row = |key: &KeyDeclaration| {
        let default = match &key.default {
            DefaultValue::Required => "required".to_owned(),
            DefaultValue::None => "none".to_owned(),
            DefaultValue::Value(value) if value == "" || value == &serde_json::json!([]) => {
                "none".to_owned()
            }
            DefaultValue::Value(value) => format!("`{value}`"),
            DefaultValue::Computed(text) => (*text).to_owned(),
        };
        let needs = key.needs.map_or_default(|other| format!(" Only with `{other}`."));
        let value_type = type_cell(&key.value_type, anchors);
        format!("| `{}` | {value_type} | {default} | {}{needs} |\n", key.name, key.about)
    };
    table.keys.iter().map(row).collect()
}

fn type_cell(value_type: &ValueType, anchors: &Anchors<'_>) -> String {
    match value_type {
        ValueType::OneOf(words) if words.len() < 12 => format!("`\"{}\"`", words.join("\"`, `\"")),
        ValueType::OneOf(_) => "name".to_owned(),
        ValueType::Boolean => "`true`, `false`".to_owned(),
        ValueType::AnyOf(types) => {
            types.iter().map(|each| type_cell(each, anchors)).collect::<Vec<_>>().join(", ")
        }
        other => {
            let text = other.to_string().replace(" to 100000000", "");
            let text = text.trim_prefix("a ");
            let names = other
                .table()
                .map(|table| [table.name, table.parts.first().map_or("", |part| part.name)]);
            match names.into_iter().flatten().find_map(|name| anchors.get(name)) {
                Some(anchor) => format!("[{text}]({anchor})"),
                None => text.to_owned(),
            }
        }
    }
}

/// Adds this table and all tables below it, by the names of their types.
fn collect(table: &TableDeclaration, found: &mut BTreeMap<&str, TableDeclaration>) {
    if found.insert(table.name, table.clone()).is_none() {
        for nested in table.keys.iter().filter_map(|key| key.value_type.table()) {
            collect(&nested, found);
        }
        for part in &table.parts {
            collect(part, found);
        }
        for (_, kind) in &table.kinds {
            collect(kind, found);
        }
    }
}

/// The names in a comment above a table of keys.
fn names_in(line: &str) -> Option<impl Iterator<Item = &str>> {
    Some(line.strip_prefix("<!-- keys: ")?.strip_suffix(" -->")?.split(' '))
}

/// A page of the manual.
struct Page {
    /// Relative to the folder of the reference.
    path: PathBuf,
    text: String,
}

fn reference_folder() -> PathBuf {
    project().join("docs/reference")
}

/// The overview, and one page for each table.
fn pages() -> Vec<Page> {
    let entries =
        fs::read_dir(reference_folder().join("scenario")).expect("the folder can be read");
    let mut paths: Vec<PathBuf> = entries
        .map(|entry| Path::new("scenario").join(entry.expect("an entry").file_name()))
        .collect();
    paths.sort_unstable();
    paths.insert(0, "scenario.md".into());
    let read = |path: PathBuf| Page {
        text: fs::read_to_string(reference_folder().join(&path)).expect("a page"),
        path,
    };
    paths.into_iter().map(read).collect()
}

impl Page {
    /// How this page links to another.
    fn link_to(&self, other: &Page) -> String {
        let name = other.path.file_name().expect("a name").to_string_lossy();
        match [self, other].map(|page| page.path.starts_with("scenario")) {
            _ if self.path == other.path => String::new(),
            [false, true] => format!("scenario/{name}"),
            [true, false] => format!("../{name}"),
            _ => name.into_owned(),
        }
    }

    /// The links from this page to all tables. A table on the same page is preferred.
    fn anchors<'a>(&'a self, pages: &'a [Page]) -> Anchors<'a> {
        let mut anchors = Anchors::new();
        let mut anchor = String::new();
        for page in [self].into_iter().chain(pages) {
            for line in page.text.lines() {
                if line.starts_with('#')
                    && let Some((_, heading)) = line.split_once("# ")
                {
                    let is_kept = |c: &char| c.is_alphanumeric() || "-_ ".contains(*c);
                    anchor = heading
                        .to_lowercase()
                        .chars()
                        .filter(is_kept)
                        .collect::<String>()
                        .replace(' ', "-");
                }
                for name in names_in(line).into_iter().flatten() {
                    anchors.entry(name).or_insert(format!("{}#{anchor}", self.link_to(page)));
                }
            }
        }
        anchors
    }

    /// Its text with current tables.
    fn updated(&self, tables: &BTreeMap<&str, TableDeclaration>, anchors: &Anchors<'_>) -> String {
        let mut updated = String::new();
        let mut lines = self.text.lines().peekable();
        while let Some(line) = lines.next() {
            let _ = writeln!(updated, "{line}");
            let Some(names) = names_in(line) else { continue };
            // Skip the old table.
            while lines.next_if(|line| line.starts_with('|') || line.is_empty()).is_some() {}
            updated.push_str("\n| key | type | default | meaning |\n|---|---|---|---|\n");
            for name in names {
                let table =
                    tables.get(name).unwrap_or_else(|| panic!("no table is declared as {name}"));
                updated.push_str(&rows(table, anchors));
            }
            updated.push('\n');
        }
        format!("{}\n", updated.trim_end())
    }
}

#[test]
fn the_tables_of_the_manual_are_complete_and_up_to_date() {
    let mut tables = BTreeMap::new();
    let pages = pages();
    collect(&Scenario::declaration(), &mut tables);
    tables.retain(|_, table| !table.keys.is_empty());
    for page in &pages {
        let anchors = page.anchors(&pages);
        let missing: Vec<&str> =
            tables.keys().copied().filter(|name| !anchors.contains_key(name)).collect();
        assert_eq!(
            missing, [""; 0],
            "docs/reference/scenario/ needs <!-- keys: … --> for these tables"
        );
        let stored = snapbox::Data::read_from(&reference_folder().join(&page.path), None).raw();
        snapbox::assert_data_eq!(page.updated(&tables, &anchors), stored);
    }
}

/// Everything that follows from the declaration of a detector.
mod a_new_key_needs_only_its_declaration {
    use hbsim_base::config::{Document, Table, default, read_table, required, schema};
    use hbsim_base::error::Diagnostics;
    use hbsim_base::units::Span;

    use super::{Anchors, rows};

    hbsim_base::table! {
        /// A detector.
        struct Example {
            /// The timeout.
            timeout: Span = required("3s").above(0),
            /// A new key.
            patience: u32 = default(5).between(1, 10),
        }
    }

    fn read(text: &str) -> Result<Example, String> {
        let document = Document::parse("a.toml", text)?;
        let diagnostics = Diagnostics::default();
        let read = read_table(document.root(), "detector", &diagnostics, |table| {
            Example::read(table, &())
        });
        read.filter(|_| diagnostics.count() == 0).ok_or_else(|| document.error(diagnostics).into())
    }

    #[test]
    fn reader_schema_and_manual_know_a_new_key() {
        assert_eq!(read("timeout = '1s'").map(|example| example.patience), Ok(5));
        assert_eq!(read("timeout = '1s'\npatience = 7").map(|example| example.patience), Ok(7));
        for (keys, error) in [
            ("patience = 11", "expected a whole number from 1 to 10, found 11\n"),
            ("patience = '7'", "expected a whole number from 1 to 10, found the text \"7\"\n"),
            ("patence = 7", "`patence` is not a key of [detector]\n"),
            ("patence = 7", "did you mean `patience`?\n"),
        ] {
            let page = read(&format!("timeout = '1s'\n{keys}")).expect_err(keys);
            assert!(page.contains(error) && page.contains("1 error in"), "{page}");
        }
        let declaration = <Example as Table>::declaration();
        let property = &schema::allowed_keys(&declaration)["properties"]["patience"];
        assert_eq!(
            [&property["minimum"], &property["maximum"], &property["default"]],
            [&1, &10, &5]
        );
        assert_eq!(
            property["description"],
            "A new key.\n\nA whole number from 1 to 10. Default: `5`."
        );
        let rows = rows(&declaration, &Anchors::new());
        assert!(
            rows.ends_with("| `patience` | whole number from 1 to 10 | `5` | A new key. |\n"),
            "{rows}"
        );
    }
}
