//! The promises of `tune` hold for random scenarios and settings, too.

mod presets;
mod promises;
