//! The presets behave like the real systems that they stand for.

mod real_servers;
mod sentinel;
