//! Known answers: results that follow from a formula or an independent calculation, compared with
//! simulations.
//!
//! Each test compares the rows of one table. The formula is in the comment of the test, the figures
//! are in `tests/data/known-answers/`, and `docs/reference/validation.md` gives an overview.
//! `SNAPSHOTS=overwrite` writes the files again.
//!
//! An estimate may differ from the known answer by four of its standard errors. By chance, one of
//! 16,000 correct comparisons differs more. Results that involve no random numbers must be exact.
//!
//! Symbols in the formulas, with times in seconds:
//!
//! - η: interval between two heartbeats or probes
//! - T: timeout
//! - D: latency of a message, drawn for each one; L: a constant latency
//! - p: probability that a message is lost
//! - U: age of the newest heartbeat at the time of a crash, uniform from 0 to η
//! - E X, Var X, P(…): mean, variance, probability

/// `name=value` for each of these variables.
macro_rules! parameters {
    ($($name:ident),+) => {
        [$(format!("{}={:?}", stringify!($name), $name)),+].join(" ")
    };
}

mod adaptive;
mod answer_table;
mod bursts;
mod calculations;
mod channels;
mod clock_drift;
mod closed_connections;
mod crashes;
mod experiment;
mod freshness;
mod gossip;
mod health_checks;
mod hierarchy;
mod latency;
mod leader_election;
mod messages;
mod mistake_rates;
mod monitor_lease;
mod monitors;
mod observers;
mod packet_loss;
mod partitions;
mod pauses;
mod periodic_checks;
mod phi;
mod probes;
mod queues;
mod same_faults;
mod short_runs;
mod swim;
mod swim_tcp_fallback;
mod swim_updates;
mod tcp;
mod timeout;
mod wrong_opinions;
