//! The commands keep their promises for random scenarios, too.

mod stored_results;
mod topologies;
