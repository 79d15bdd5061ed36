//! What results say: one [`Report`](crate::report::Report) for each kind of result, and the files of `--out`.

mod alternatives;
mod charts;
mod comparison;
mod conditions;
mod expectations;
mod explanation;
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

pub use comparison::{ComparedScenario, comparison_report, write_comparison};
pub use conditions::conditions_notes;
pub use expectations::{ExpectationResult, check_expectation};
pub use explanation::Explanation;
pub use portable_scenario::write_scenario;
pub use predictions::{SystemPrediction, predicted_detection, prediction_rows, predictions_table};
pub use run::RunReport;
pub use run::chart_data::ChartData;
pub use run::files::RunFiles;
pub use summary::{CsvColumns, Summary, write_csv, write_runs_csv};
pub use sweep::{CellColumns, CellRow, SweepReport};
pub use timeline::Timeline;
pub use trace::Trace;
pub use tuning::{tuning_report, write_tuning, write_tuning_json};
pub use why::{Clock, Incident, IncidentKind, IncidentReport};
