//! The simulation does the same in random scenarios.

mod regions;
