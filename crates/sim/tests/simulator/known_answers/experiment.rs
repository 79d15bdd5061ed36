//! Scenarios that are built from numbers.

use std::fmt;

use hbsim_engine::metrics::RunRecord;
use hbsim_sim::scenario::Scenario;
use hbsim_test_support::runs::{all_runs, read};

/// A distribution of latencies or pauses, in seconds.
#[derive(Clone, Copy, Debug)]
pub(super) enum Distribution {
    Constant(f64),
    /// Minimum and maximum.
    Uniform(f64, f64),
    /// The mean.
    Exponential(f64),
    /// Mean and standard deviation.
    LogNormal(f64, f64),
    /// Written as in a scenario file.
    Toml(&'static str),
}
use Distribution::{Constant, Exponential, LogNormal, Toml, Uniform};

impl fmt::Display for Distribution {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Constant(value) => write!(f, "{{ kind = 'constant', value = {} }}", s(value)),
            Uniform(min, max) => {
                write!(f, "{{ kind = 'uniform', min = {}, max = {} }}", s(min), s(max))
            }
            Exponential(mean) => write!(f, "{{ kind = 'exponential', mean = {} }}", s(mean)),
            LogNormal(mean, deviation) => {
                write!(
                    f,
                    "{{ kind = 'log-normal', mean = {}, deviation = {} }}",
                    s(mean),
                    s(deviation)
                )
            }
            Toml(text) => f.write_str(text),
        }
    }
}

/// A scenario with one link type. Times are in seconds.
#[derive(Clone, Debug)]
pub(super) struct Experiment {
    pub seed: u64,
    /// The time between two heartbeats or two probes.
    pub interval: f64,
    /// The other keys of `[topology]`.
    pub topology: String,
    /// The keys of `[detector]`. Empty if the topology has its own detector.
    pub detector: String,
    pub latency: Distribution,
    pub loss: f64,
}

impl Default for Experiment {
    /// Heartbeats to one monitor every second, without latency or packet loss.
    fn default() -> Experiment {
        let topology = push();
        let detector = timeout_detector(3.0);
        Experiment { seed: 1, interval: 1.0, topology, detector, latency: Constant(0.0), loss: 0.0 }
    }
}

impl Experiment {
    /// The scenario with this number of nodes and more lines, such as `[[faults]]`.
    pub(super) fn scenario(&self, nodes: u32, lines: &str) -> Scenario {
        let Experiment { seed, interval, topology, detector, latency, loss } = self;
        let detector =
            if detector.is_empty() { "" } else { &format!("detector = {{ {detector} }}") };
        read(&format!(
            "seed = {seed}\ncluster.nodes = {nodes}\ntopology = {{ interval = {}, {topology} }}\n\
             {detector}\n\
             network.latency = {latency}\nnetwork.loss = {loss:?}\n{lines}",
            s(*interval)
        ))
    }

    /// Simulates that scenario.
    pub(super) fn run(&self, nodes: u32, lines: &str) -> Vec<RunRecord> {
        all_runs(&self.scenario(nodes, lines))
    }
}

/// Seconds as a duration in a scenario file.
pub(super) fn s(seconds: f64) -> String {
    format!("'{}ns'", (seconds * 1e9).round() as u64)
}

/// Lines for this number of runs, each `horizon` seconds long after a warm-up.
pub(super) fn runs(replications: u32, warmup: f64, horizon: f64) -> String {
    format!(
        "replications = {replications}\nwarmup = {}\nduration = {}\n",
        s(warmup),
        s(warmup + horizon)
    )
}

/// `[[faults]]`: these nodes crash at this time. More keys may follow.
pub(super) fn crash(nodes: &str, at: &str) -> String {
    format!("[[faults]]\nkind = 'crash'\nnodes = '{nodes}'\nat = {at}\n")
}

/// A random time between `from` and `to`.
pub(super) fn between(from: f64, to: f64) -> String {
    format!("{{ between = [{}, {}] }}", s(from), s(to))
}

/// The detection times of all crashes, in seconds.
pub(super) fn detection_times(records: &[RunRecord]) -> Vec<f64> {
    let crashes = records.iter().flat_map(|run| &run.outcome.crashes);
    crashes
        .map(|crash| crash.detection(crash.declared).expect("every crash is detected").seconds())
        .collect()
}

/// `[topology]`: nodes send heartbeats to a monitor, each with a random phase.
pub(super) fn push() -> String {
    "kind = 'centralized'".to_owned()
}

/// `[topology]`: nodes send heartbeats to a monitor, all at the same time.
pub(super) fn push_aligned() -> String {
    "kind = 'centralized', phase = 'aligned'".to_owned()
}

/// `[topology]`: nodes send heartbeats to a monitor, which acknowledges them.
pub(super) fn push_acknowledged() -> String {
    "kind = 'centralized', acknowledge = true".to_owned()
}

/// `[topology]`: a monitor probes each node, with a random phase.
pub(super) fn pull(probe_timeout: f64) -> String {
    format!("kind = 'pull', probe_timeout = {}", s(probe_timeout))
}

/// `[detector]`: a fixed timeout.
pub(super) fn timeout_detector(seconds: f64) -> String {
    format!("kind = 'timeout', timeout = {}", s(seconds))
}

/// `[detector]`: a number of misses in a row.
pub(super) fn misses_detector(misses: u32) -> String {
    format!("kind = 'misses', misses = {misses}")
}
