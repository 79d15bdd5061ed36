//! What the tests of hbsim need beyond the public API. It can change in any version.

pub use crate::clients::{ClientOutcome, FailureCause};
pub use crate::commands::Experiment;
pub use crate::config::{Document, FileLoader};
pub use crate::detectors::DetectorKind;
pub use crate::engine::cluster::NodeId;
pub use crate::engine::control::RunControl;
pub use crate::engine::history::{History, Status};
pub use crate::engine::outcome::run_outcome::{
    Cause, CrashRecord, Leadership, MissingCounts, WrongOpinion, WrongOpinionEnd,
};
pub use crate::engine::rng::{Random, RandomPurpose, RandomStreams, mix};
pub use crate::engine::simulation::EngineOutput;
pub use crate::engine::traits::Latency;
pub use crate::faults::FaultConfig;
pub use crate::latencies::DistributionKind;
pub use crate::metrics::{Estimates, IntervalMethod, LongTermRate, RunRecord};
pub use crate::output::ComparedScenario;
pub use crate::report::chart::{
    AxisUnit, BandPoint, CategoryAxis, Chart, ConditionPeriod, Curve, Drawing, ErrorBar, HeatmapCell, Lane,
    NodeCondition, NumberAxis, OpinionPeriod, ScatterPoint, StackedBar, VerticalLine,
};
pub use crate::report::{Block, ReportTable, Section};
pub use crate::runner::{Journal, ScenarioRunner, encode_block, is_plausible, run_together, sample_together};
pub use crate::scenario::{Scenario, built_in};
pub use crate::statistics::Bounds;
pub use crate::statistics::ComparisonEstimate;
pub use crate::statistics::special::clopper_pearson;
pub use crate::storage::StoredResults;
pub use crate::sweep::Sweep;
pub use crate::theory::{PredictedValue, Prediction, wrong_opinions_per_pair_day};
pub use crate::topologies::TopologyConfig;
pub use crate::units::numbers::{round_to_two_digits, short_number};
pub use crate::units::range::MinMax;
