//! What the tests of several subjects share. What the simulator's tests need, too, is in
//! `tests/support`.

pub(crate) mod csv_table;
pub(crate) mod program;
pub(crate) mod results;
pub(crate) mod small_scenario;
pub(crate) mod standard_input;
