//! Reads TOML files and reports all errors at once, each with its line, its reason and what to
//! write instead.
//!
//! Serde stops at the first error and loses line numbers inside `kind = …` tables. Instead, a
//! [`Document`] remembers the location of every value, and each table declares its keys with
//! [`table!`](crate::table).

mod added_kind;
mod assignment;
mod declaration;
mod document;
mod example;
mod families;
pub(crate) mod formula;
mod inline;
mod loader;
pub(crate) mod schema;
mod spelling;
mod table_reader;
mod text_value;
mod value_type;
mod values;

pub(crate) use added_kind::AddedKind;
pub use assignment::Assignment;
pub(crate) use declaration::table;
pub(crate) use declaration::{
    DefaultValue, Key, KeyDeclaration, NotAKey, Table, TableDeclaration, default, keys_of,
    optional, required,
};
pub use document::Document;
pub(crate) use document::{TableEntry, Value, ValueKind, parse_path};
pub(crate) use families::{family, kinds};
pub(crate) use inline::kind_first;
pub use loader::FileLoader;
pub use loader::InputFile;
pub(crate) use loader::{FileError, InputFiles};
pub(crate) use spelling::closest_match;
pub(crate) use table_reader::{
    TableReader, ValuePosition, defaults, read_document, read_table, without_item_numbers,
};
pub(crate) use text_value::written_as_text;
pub(crate) use value_type::ValueType;
pub(crate) use values::{FromValue, Keyword, MAX_COUNT};
