//! `hbsim tune`: its options, its answers, and whether its promises hold.

mod answers;
mod command;
mod false_positives;
mod generated;
mod plain_runs;
mod recommendations;
