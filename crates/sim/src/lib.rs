//! Simulates heartbeats and failure detection: a scenario in TOML goes in, and numbers and events
//! come out. The crate `hbsim` adds sentences, charts, advice and the command line.
//!
//! Here, 50 nodes send a heartbeat to a monitor every second, and one of them crashes:
//!
//! ```
//! use hbsim_sim::{Metric, Scenario, simulate};
//!
//! let scenario = Scenario::from_toml(
//!     r#"
//!     duration = "2m"
//!     replications = 10
//!     cluster.nodes = 50
//!     topology = { kind = "centralized", interval = "1s" }
//!     detector = { kind = "timeout", timeout = "3s" }
//!     faults = [{ kind = "crash", nodes = "n7", at = "1m" }]
//!     "#,
//! )?;
//!
//! let estimates = simulate(&scenario)?;
//!
//! let seconds = estimates.get(Metric::DetectionMean).expect("a node has crashed");
//! assert!((2.0..3.0).contains(&seconds.value));
//! let interval = seconds.interval.expect("there are several runs");
//! println!("{:.2} s ({:.2} to {:.2})", seconds.value, interval.low, interval.high);
//! # Ok::<(), hbsim_sim::Error>(())
//! ```
//!
//! [`Metric`] lists all that is measured, such as false positives and messages.
//!
//! - [`scenario`] reads and checks a file, and [`sweep`] varies it. Neither simulates, so both are
//!   quick.
//! - [`single_run`] is the only module that starts the engine, and [`cost`] estimates what that
//!   will take.
//! - [`runner`] simulates many runs on several cores, and can continue after an interruption.
//! - [`results`] and [`events`] are what comes out. [`run_files`] and [`trace`] write them for
//!   other programs.
//! - [`theory`] has formulas, which explain results and check the engine.

pub mod cell;
pub mod cost;
pub mod events;
pub mod model;
pub mod own;
pub mod repeatability;
pub mod results;
pub mod run_files;
pub mod runner;
pub mod scenario;
pub mod short_runs;
pub mod single_run;
pub mod sweep;
pub mod theory;
pub mod trace;

pub use hbsim_base::error::Error;
pub use hbsim_base::statistics::{Estimate, Interval};
pub use hbsim_base::units::{Span, Time};
pub use hbsim_engine::ENGINE_REVISION;

use cell::CellResult;
pub use results::{Estimates, Metric};
use runner::{Journal, Plan, RunControl, Runner};
pub use scenario::Scenario;

/// Simulates all runs of a scenario on this thread, and estimates each metric with its 95 %
/// interval. The numbers are those of `hbsim run`.
pub fn simulate(scenario: &Scenario) -> Result<Estimates, Error> {
    let plan = Plan::of_scenarios(vec![scenario.clone()]);
    let mut journal = Journal::in_memory();
    Runner::new(&plan).run(&mut journal, &RunControl::default(), &mut [])?;

    let result = CellResult::read(&plan, 0, &mut journal)?;
    Ok(Estimates::of(&result.records))
}
