//! The answers of the program hold for random scenarios, too.

mod conclusions;
mod presets;
mod promises;
mod regions;
mod stored_results;
mod topologies;
