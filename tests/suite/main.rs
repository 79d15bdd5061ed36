//! Tests of the program and its documents, by subject. The first comment of each module says what
//! belongs there.

mod answers;
mod bad_input;
mod commands;
#[cfg(unix)]
mod documents;
mod helpers;
mod own_protocols;
mod project;
mod real_systems;
mod scenarios;
mod simulation;
mod survival;
mod tune;
