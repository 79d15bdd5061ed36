//! What the tests of several subjects share. What the simulator's tests need, too, is in
//! `tests/support`.

pub(crate) mod csv_table;
pub(crate) mod program;
