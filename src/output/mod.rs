//! Writes results as text, tables, files and report pages.

mod charts;
mod comparison;
mod expectations;
mod explanation;
mod histogram;
mod page;
mod pareto;
mod portable_scenario;
mod predictions;
mod run;
mod sparkline;
mod summary;
mod sweep;
#[cfg(test)]
mod tests;
mod timeline;
mod trace;
mod tuning;
mod why;

use crate::numbers;
pub use crate::numbers::{format_number, format_seconds, precise_number};
pub use comparison::page::{ComparisonPageTexts, comparison_page};
pub use comparison::{
    ComparedScenario, comparison_text, write_comparison, write_differences_csv, write_differences_json,
};
pub use expectations::{ExpectationResult, check_expectation};
pub use explanation::Explanation;
pub use page::{Page, Section};
pub use portable_scenario::write_scenario;
pub use predictions::{SystemPrediction, prediction_rows, predictions_table};
pub use run::chart_data::ChartData;
pub use run::files::RunFiles;
pub use run::over_time::EventsOverTime;
pub use run::page::{ExampleRun, RunPage};
pub use run::{NotesStatus, author_notes, author_notes_text, predicted_detection, run_report};
pub use summary::{Summary, write_rows_csv, write_summaries_csv};
pub use summary::{write_rows_json, write_summaries_json};
pub use sweep::page::{SweepPage, SweepPageTexts};
pub use sweep::{CellColumns, CellRow, CellTable, align_columns};
pub use timeline::{ShownNodes, Timeline};
pub use trace::Trace;
pub use tuning::page::{TuningPageTexts, tuning_page, tuning_page_from_csv, tuning_verdict};
pub use tuning::{tuning_text, write_front_csv, write_front_json, write_tuning};
pub use why::{Incident, IncidentKind, IncidentReport};
