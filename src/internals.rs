//! What the tests of hbsim need beyond the public API. It can change in any version.

pub use crate::analysis::runner::{Journal, encode_block, is_plausible};
pub use crate::analysis::single_run::{run_alone, run_in_detail, run_together, simulate_scenarios};
pub use crate::analysis::theory::{PredictedValue, Prediction, wrong_opinions_per_pair_day};
pub use crate::base::config::{Document, FileLoader};
pub use crate::base::statistics::Bounds;
pub use crate::base::statistics::special::clopper_pearson;
pub use crate::base::units::numbers::short_number;
pub use crate::base::units::range::MinMax;
#[cfg(feature = "cli")]
pub use crate::cli::storage::StoredResults;
pub use crate::commands::Experiment;
pub use crate::engine::control::RunControl;
pub use crate::engine::outcome::history::{History, Status, StopReason};
pub use crate::engine::outcome::run_outcome::{
    Cause, CrashRecord, Durations, Leadership, LeavesAndJoins, MissingCounts, WrongOpinion,
    WrongOpinionEnd,
};
pub use crate::engine::protocol::Latency;
pub use crate::engine::protocol::cluster::NodeId;
pub use crate::engine::protocol::observers::Authority;
pub use crate::engine::protocol::rng::{Random, RandomPurpose, RandomStreams, mix};
pub use crate::engine::simulation::{EngineOutput, RunDetails};
pub use crate::model::clients::{ClientOutcome, Collapse, FailureCause};
pub use crate::model::detectors::DetectorKind;
pub use crate::model::faults::FaultConfig;
pub use crate::model::latencies::DistributionKind;
pub use crate::model::metrics::{Estimates, RunRecord};
pub use crate::model::scenario::{Scenario, built_in};
pub use crate::model::sweep::Sweep;
pub use crate::model::topologies::TopologyConfig;
