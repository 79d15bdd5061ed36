//! hbsim simulates how a cluster detects that a node has crashed.
//!
//! It answers questions such as: How long does detection take? How often is a living node declared dead? How many
//! messages does it cost?
//!
//! # Concepts
//!
//! A **scenario** describes a cluster and what happens to it. It has five parts:
//!
//! - A [**topology**](topologies) says which node sends what to which other node, and which nodes watch each other:
//!   a central monitor, gossip, SWIM and so on.
//! - A [**detector**](detectors) decides how long a node may be silent before it is suspected: a fixed timeout, phi
//!   accrual and so on.
//! - [**Faults**](faults) are what goes wrong: crashes, pauses, network partitions.
//! - A [**latency distribution**](latencies) says how long messages travel.
//! - The remaining settings are the size of the cluster, the duration, and what the results are expected to be.
//!
//! A scenario is simulated as many independent **runs**. In each run, *observers* watch *subjects*. The simulator knows
//! which nodes are really up and compares this with what the observers believe. This gives the results: detection
//! times, false positives, messages.
//!
//! Runs are deterministic. The same scenario and seed give the same results on every machine, with any number of
//! threads: random numbers depend on what they are for, not on the order of events ([`engine::rng`]), each run uses one
//! thread, and results are combined in the order of the runs. Time is an integer, simultaneous events have a fixed order,
//! and maths functions come from `libm`. `clippy.toml` bans hash maps and the wall clock.
//!
//! # Map of the source
//!
//! | module | contents |
//! |---|---|
//! | [`engine::traits`] | **start here**: what a topology, a detector, a fault and a latency distribution must provide |
//! | [`topologies`], [`detectors`], [`faults`], [`latencies`] | the implementations, one module each |
//! | [`engine`] | the simulator: [event loop](engine::simulation), [network](engine::network), [failure detection](engine::monitoring), [results of a run](engine::outcome) |
//! | [`config`], [`scenario`], [`sweep`] | read a scenario file and report errors with their position |
//! | [`logs`] | reads `ping` and garbage collection logs, and turns them into conditions |
//! | [`runner`] | simulates many runs on all cores, and can resume after an interruption |
//! | [`metrics`], [`statistics`], [`theory`] | what is measured, how certain it is, and what formulas predict |
//! | [`tuning`] | searches for settings that meet given goals |
//! | [`output`], [`report`], [`cli`] | tables, files and charts; the command line |
//!
//! # Example
//!
//! All nodes send a heartbeat to a monitor every 5 seconds. One of them crashes. The monitor declares it dead when 3
//! heartbeats are missing, which takes 10 to 15 seconds.
//!
//! ```
//! use std::path::Path;
//!
//! use hbsim::Simulation;
//! use hbsim::config::Document;
//! use hbsim::scenario::Scenario;
//!
//! let text = r#"
//!     duration = "10m"
//!     replications = 10
//!     cluster = { nodes = 50 }
//!     topology = { kind = "centralized", interval = "5s" }
//!     detector = { kind = "misses", misses = 3 }
//!
//!     [[faults]]
//!     kind = "crash"
//!     nodes = "n7"
//!     at = "5m"
//! "#;
//! let document = Document::parse("example.toml", text)?;
//! let scenario = Scenario::read(&document, Path::new("."))?;
//!
//! let summary = Simulation::new(&scenario).run();
//!
//! let detection_time = summary.estimate(hbsim::metrics::Metric::DetectionMean).expect("the crash is detected");
//! assert!((10.0..15.1).contains(&detection_time.value));
//! # Ok::<(), String>(())
//! ```
//!
//! [`Simulation::with_detector`] tries a detector of your own.

#[cfg(feature = "cli")]
pub mod cli;
pub mod config;
pub mod detectors;
pub mod engine;
pub mod faults;
pub mod files;
pub mod latencies;
pub mod logs;
pub mod metrics;
pub mod output;
pub mod report;
pub mod runner;
pub mod scenario;
mod simulation;
pub mod statistics;
pub mod sweep;
pub mod theory;
pub mod topologies;
pub mod tuning;
pub mod units;

pub use simulation::Simulation;
