//! Tests of the program and its documents. Each module tests one promise to users.

mod bad_input;
mod cascades;
mod causes;
mod caveats;
mod clients;
mod command_line;
#[cfg(unix)]
mod contributing;
mod counting;
mod csv_table;
mod determinism;
mod differences;
#[cfg(unix)]
mod documents;
mod drawings;
mod exercises;
mod features;
mod findings;
mod followed_nodes;
mod generated;
mod golden;
mod layers;
mod library;
mod message_sizes;
mod metrics;
mod omissions;
mod one_event;
mod outages;
mod own_protocols;
mod portability;
mod program;
mod real_servers;
mod recommendations;
mod replay;
mod reports;
mod scenario_notes;
mod schema;
mod slow_nodes;
mod studies;
mod survival;
mod sweeps;
mod trace;
mod true_statements;
mod tuning;
