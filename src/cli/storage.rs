//! Keeps experiments on the disk: the folder of `--out`, the journal for `--resume`, and the parts
//! of a sweep.

mod parts;
mod results;
mod store;
mod usable_folder;

pub(crate) use parts::Parts;
pub use results::StoredResults;
pub(crate) use store::{Store, is_csv_file};

/// The file with all runs in a folder of results.
const RECORDS: &str = "records.bin";
