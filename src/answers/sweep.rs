//! What a sweep says, and the columns of its keys.

use super::Summary;
use super::alternatives::{Alternative, Alternatives, Key};
use super::conditions_notes;
use super::formats::{Block, Report, column_name};
use super::setup::{author_notes, places_text};
use crate::base::units::numbers::exact_seconds;
use crate::model::metrics::Metric;
use crate::model::scenario::{NODES_KEY, Scenario};
use crate::model::sweep::SweepAxis;

/// The core columns of the same name have the values of these keys.
const CORE_KEYS: [&str; 4] = [NODES_KEY, "topology.interval", "detector.timeout", "seed"];

/// The report of a sweep. Its cells have a label for each column of each axis. `first` is the
/// scenario of the first, and `is_changed` says whether the request has changed the file.
pub(crate) fn sweep_report(
    mut cells: Vec<Alternative>,
    axes: &[SweepAxis],
    first: &Scenario,
    is_changed: bool,
) -> Report {
    // A swept table has several columns, which become one label: `phi 8 normal`.
    for cell in &mut cells {
        let mut labels = std::mem::take(&mut cell.labels).into_iter();
        for axis in axes {
            let of_axis =
                labels.by_ref().take(axis.column_count()).filter(|label| !label.is_empty());
            cell.labels.push(Vec::from_iter(of_axis).join(" "));
        }
    }

    let paths = Vec::from_iter(axes.iter().map(|axis| axis.path.clone()));
    let mut keys = Vec::new();
    for (position, path) in paths.iter().enumerate() {
        keys.push(Key::new(unique_name(path, &paths).trim_end_matches(".kind"), position, &cells));
    }
    let (keys, constant): (Vec<Key>, Vec<Key>) =
        keys.into_iter().partition(|key| key.values.len() > 1);

    let settings = Alternatives { noun: "setting", keys, all: cells };
    let mut report = settings.report();
    for Key { name, values, .. } in constant {
        report.overview.push(Block::Note(format!("All settings have {name} {}.", values[0])));
    }
    if paths.iter().any(|path| path == NODES_KEY)
        && first.load().is_none()
        && settings.all.iter().all(|one| one.estimate(Metric::QueueWaitMean).is_none())
    {
        report.overview.push(Block::Note(
            "Overload is not simulated, because there is no cluster.capacity.".to_owned(),
        ));
    }
    report.overview.extend(
        places_text(first).map(|places| Block::Note(format!("In the first setting, {places}."))),
    );
    report.overview.extend(conditions_notes(first));
    report.details.insert(0, author_notes(first, is_changed));
    Report { title: first.name.clone(), ..report }
}

/// The columns of the swept keys, with which all tables of a sweep begin.
pub(crate) struct CellColumns {
    swept: Vec<SweptColumn>,
}

struct SweptColumn {
    name: String,
    /// The position of its key.
    key: usize,
    /// Whether it has durations as numbers of seconds, instead of values as they were written.
    in_seconds: bool,
}

impl CellColumns {
    /// The columns for a sweep over `keys`. `labels` has their values in each cell.
    pub(crate) fn new(keys: &[String], labels: impl Iterator<Item = Vec<String>>) -> CellColumns {
        let mut has_duration = vec![false; keys.len()];
        for (key, label) in labels.flat_map(|labels| labels.into_iter().enumerate()) {
            has_duration[key] |= seconds(&label).is_some();
        }

        let taken = Summary::empty_table(&[]).names();
        let mut swept = Vec::new();
        for (key, path) in keys.iter().enumerate() {
            let mut name = column_name(unique_name(path, keys));
            // A real system can mean something else by `timeout`.
            if !CORE_KEYS.contains(&path.as_str())
                && (taken.contains(&name) || taken.contains(&format!("{name}_s")))
            {
                name.insert_str(0, "swept_");
            }
            swept.push(SweptColumn { name: name.clone(), key, in_seconds: false });
            if has_duration[key] {
                swept.push(SweptColumn { name: name + "_s", key, in_seconds: true });
            }
        }
        swept.retain(|column| !taken.contains(&column.name));
        CellColumns { swept }
    }

    /// The names of the columns.
    pub(crate) fn names(&self) -> Vec<String> {
        self.swept.iter().map(|column| column.name.clone()).collect()
    }

    /// The cells of a row.
    pub(crate) fn cells(&self, labels: &[String]) -> Vec<String> {
        let swept = self.swept.iter().map(|column| match column.in_seconds {
            true => seconds(&labels[column.key]).unwrap_or_default(),
            false => labels[column.key].clone(),
        });
        swept.collect()
    }
}

/// The short name of a key, unless another key has the same.
fn unique_name<'a>(path: &'a str, all: &[String]) -> &'a str {
    let is_unique = all.iter().filter(|other| short_name(other) == short_name(path)).count() == 1;
    if is_unique { short_name(path) } else { path }
}

/// A key without its table, where it is clear without it: `timeout` for `detector.timeout`.
fn short_name(path: &str) -> &str {
    match path.split_once('.') {
        Some(("cluster" | "topology" | "detector" | "verdict" | "network", key))
            if key != "kind" =>
        {
            key
        }
        _ => path,
    }
}

/// The number of seconds, if the label is a duration with a unit.
fn seconds(label: &str) -> Option<String> {
    label.parse().ok().filter(|_| label.ends_with(char::is_alphabetic)).map(exact_seconds)
}
