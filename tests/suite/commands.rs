//! What each command and option does, on the command line and in the library. `tune` has a folder
//! of its own.

mod cluster_size;
mod compare;
mod conditions;
mod differences;
mod exit_codes;
mod generated;
mod kinds;
mod library;
mod other_commands;
mod output_folder;
mod play;
mod replay;
mod resolved_scenario;
mod run;
mod short_names;
mod sweep;
mod sweep_combinations;
mod topologies;
mod trace;
mod why;
mod wrong_names;
