//! Reads TOML files and reports all errors at once, each with its line, its reason and what to write instead.
//!
//! Serde stops at the first error and loses line numbers inside `kind = …` tables. Instead, a [`Document`] remembers the
//! location of every value, and each table declares its keys with [`table!`](crate::table).

mod declaration;
mod diagnostic;
mod document;
mod family;
pub(crate) mod formula;
mod inline;
mod loader;
pub mod schema;
mod spelling;
mod table;
mod value_type;
mod values;

pub use declaration::{
    DefaultValue, Key, KeyDeclaration, KeySets, KeysOf, NotAKey, Table, TableDeclaration, default, keys_of,
    optional, required,
};
pub use diagnostic::{Diagnostic, Diagnostics, SourceFile, SourceLocation, printable};
pub use document::{Document, TableEntry, Value, ValueKind, parse_path};
pub use inline::kind_first;
pub use loader::{FileError, FileLoader, InputFile, InputFiles};
pub use spelling::closest_match;
pub use table::{TableReader, ValuePosition, defaults, read_document, read_table};
pub use value_type::{Bounds, UNBOUNDED, ValueType};
pub use values::{FromValue, Keyword, MAX_COUNT};
