//! The CSV and JSON tables of a search: a row for each setting, with all searched keys and estimates.

use std::io::{self, Write};

use crate::numbers::precise_number;
use crate::report::DataWriter;
use crate::statistics::Interval;
use crate::tuning::{FalsePositivesGoal, GoalResult, GoalStatus, Goals, Trial, TuningResult};

/// The status of a goal in the tables.
pub(super) fn status_word(status: Option<GoalStatus>) -> &'static str {
    match status {
        None => "",
        Some(GoalStatus::Met) => "met",
        Some(GoalStatus::Undecided) => "open",
        Some(GoalStatus::Missed) => "missed",
    }
}

/// The names of the columns.
fn columns(found: &TuningResult, goals: &Goals) -> Vec<String> {
    let detection = goals.detection.as_ref().map_or("detection_s_p99", |goal| goal.metric.name);
    let unit = goals.false_positives.unwrap_or(FalsePositivesGoal::NONE).unit().replace('-', "_");
    let rate_name = format!("false_positives_per_{unit}");
    let mut columns = found.columns.clone();
    columns.extend(["replications", "crashes", "detected", "missed", "messages_per_s"].map(str::to_owned));
    for measure in [detection, &rate_name] {
        columns.extend(["", "_low", "_high"].map(|end| format!("{measure}{end}")));
    }
    columns.push(format!("{rate_name}_calculated"));
    columns.extend(["detection_goal", "false_positives_goal", "front", "knee", "chosen"].map(str::to_owned));
    columns
}

/// The row of the setting with this index.
fn cells(found: &TuningResult, position: usize) -> Vec<String> {
    let trial = &found.trials[position];
    let mut cells = trial.labels.clone();
    cells.push(trial.replications.to_string());
    cells.extend(["crashes", "detected", "missed"].map(|name| precise_number(trial.value(name))));
    cells.push(precise_number(trial.messages));
    trial.goal_results().iter().for_each(|result| cells.extend(estimate_cells(result)));
    cells.push(trial.false_positives.calculated.map_or(String::new(), precise_number));
    cells.extend(trial.goal_results().map(|result| status_word(result.status).to_owned()));
    let is_one_of = |one: Option<usize>| (one == Some(position)).to_string();
    cells.extend([
        found.front.contains(&position).to_string(),
        is_one_of(found.knee),
        is_one_of(found.chosen),
    ]);
    cells
}

fn estimate_cells(result: &GoalResult) -> [String; 3] {
    let Interval { low, high } = result.interval.unwrap_or(Interval { low: f64::NAN, high: f64::NAN });
    [result.value, low, high].map(precise_number)
}

/// The Pareto front, the cheapest setting first, together with the chosen setting.
pub(super) fn front_with_chosen(found: &TuningResult) -> Vec<usize> {
    let mut shown = found.front.clone();
    if let Some(chosen) = found.chosen.filter(|chosen| !shown.contains(chosen)) {
        let key = |trial: &Trial| (trial.messages, trial.detection.best_estimate());
        let chosen_key = key(&found.trials[chosen]);
        let before = |position: &usize| key(&found.trials[*position]) < chosen_key;
        let at = shown.iter().position(|position| !before(position)).unwrap_or(shown.len());
        shown.insert(at, chosen);
    }
    shown
}

/// Writes the front as CSV.
pub fn write_front_csv(found: &TuningResult, goals: &Goals, to: impl Write) -> io::Result<()> {
    write_selected_csv(found, goals, front_with_chosen(found), to)
}

/// Writes all simulated settings as CSV.
pub(in crate::output) fn write_settings_csv(
    found: &TuningResult,
    goals: &Goals,
    to: impl Write,
) -> io::Result<()> {
    write_selected_csv(found, goals, (0..found.trials.len()).collect(), to)
}

fn write_selected_csv(
    found: &TuningResult,
    goals: &Goals,
    positions: Vec<usize>,
    to: impl Write,
) -> io::Result<()> {
    let mut table = csv::Writer::from_writer(to);
    table.write_record(columns(found, goals))?;
    for position in positions {
        table.write_record(cells(found, position))?;
    }
    table.flush()
}

/// Writes the front as an array of objects.
pub fn write_front_json(found: &TuningResult, goals: &Goals, to: impl Write) -> io::Result<()> {
    let rows = front_with_chosen(found).into_iter().map(|position| cells(found, position));
    DataWriter::json(columns(found, goals), to)?.write_all(rows)
}
