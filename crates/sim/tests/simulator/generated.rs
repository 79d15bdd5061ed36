//! In random scenarios, the engine keeps its invariants, and every shortcut answers to the plain
//! engine.

mod invariants;
mod shortcuts;
