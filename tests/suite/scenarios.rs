//! The built-in scenarios and the published studies show what their texts say.

mod exercises;
mod golden;
mod lessons;
mod notice_and_try;
mod outages;
mod studies;
