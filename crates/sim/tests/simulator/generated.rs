//! In random scenarios, the engine keeps its invariants, and every shortcut answers to the plain
//! engine.

mod definitions;
mod invariants;
mod judge;
mod same_world;
mod shortcuts;
