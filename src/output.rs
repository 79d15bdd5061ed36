//! What results say: one [`Report`](crate::report::Report) for each kind of result, and the files of `--out`.
//! Nothing here simulates.

mod alternatives;
mod charts;
mod clients;
mod comparison;
mod conditions;
mod expectations;
mod explanation;
mod long_term;
mod pareto;
mod portable_scenario;
mod predictions;
mod run;
mod setup;
mod summary;
mod sweep;
#[cfg(test)]
mod tests;
mod timeline;
mod trace;
mod tuning;
mod why;

pub use comparison::ComparedScenario;
pub(crate) use comparison::{comparison_report, differences_table};
pub(crate) use conditions::{RateChange, conditions_notes};
pub(crate) use expectations::check_expectation;
pub(crate) use explanation::Explanation;
pub(crate) use portable_scenario::write_scenario;
pub(crate) use predictions::{SystemPrediction, predicted_detection, predictions_report};
pub(crate) use run::RunReport;
pub(crate) use run::chart_data::ChartData;
pub(crate) use run::files::RunFiles;
pub(crate) use setup::few_runs_remark;
pub use summary::Summary;
pub(crate) use summary::{CsvColumns, write_runs_csv};
pub(crate) use sweep::{CellColumns, CellRow, SweepReport};
pub(crate) use timeline::{Replay, Timeline};
pub(crate) use trace::Trace;
pub(crate) use tuning::{tuning_report, write_tuning};
pub(crate) use why::{ALARM_MARGIN_SECONDS, Clock, Incident, IncidentKind, IncidentReport, Reproduction};
