//! The built-in scenarios and the published studies show what their texts say.

mod exercises;
mod golden;
mod lessons;
mod notes;
mod outages;
mod studies;
