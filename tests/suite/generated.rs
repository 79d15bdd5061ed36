//! The answers of the program hold for random scenarios, too.

mod keys;
mod presets;
mod promises;
mod regions;
mod theory;
mod topologies;
