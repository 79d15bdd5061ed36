//! The project's own rules: its layers, its platforms, its schema, and its recipes for
//! contributors.

#[cfg(unix)]
mod contributing;
mod layers;
mod portability;
mod schema;
