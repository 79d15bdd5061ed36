//! Heat maps over two keys.

use super::{DETECTION_LABEL, FALSE_POSITIVES_LABEL, SweepCell, SweepPage, SweptKey};
use crate::numbers::{format_number, format_seconds};
use crate::output::Section;
use crate::output::charts::{
    is_bound, left_out_note, logarithmic, number_axis, plotted_value, round_for_chart, section, time_axis,
};
use crate::report::chart::{CategoryAxis, Chart, Drawing, HeatmapCell, NumberAxis};
use crate::statistics::Estimate;

/// The maximum number of rows and columns. Of more values, some are shown at even distances.
const MAX_VALUES: usize = 24;
/// The maximum number of cells in all maps together.
const MAX_CELLS: usize = 2400;
/// The maximum number of maps.
const MAX_MAPS: usize = 12;

/// The heat maps, if at least two keys have several values.
pub(super) fn heatmaps(page: &SweepPage) -> Option<Section> {
    let [rows, columns] = map_keys(page)?;
    let others: Vec<usize> =
        page.varied_keys().into_iter().filter(|key| *key != rows && *key != columns).collect();
    let grid = HeatmapGrid::of(page, [rows, columns]);
    let mut combinations: Vec<Vec<usize>> = Vec::new();
    for cell in &page.cells {
        let combination: Vec<usize> = others.iter().map(|key| cell.values[*key]).collect();
        if !combinations.contains(&combination) {
            combinations.push(combination);
        }
        if combinations.len() > MAX_COMBINATIONS {
            break;
        }
    }
    let map_cells = 2 * grid.rows.len() * grid.columns.len();
    let max_combinations = (MAX_CELLS / map_cells.max(1)).clamp(1, MAX_MAPS / 2);
    let mut charts = Vec::new();
    for combination in combinations.iter().take(max_combinations) {
        let is_of = |cell: &&SweepCell| {
            others.iter().zip(combination).all(|(key, value)| cell.values[*key] == *value)
        };
        let cells: Vec<&SweepCell> = page.cells.iter().filter(is_of).collect();
        let fixed = others.iter().zip(combination).map(|(key, value)| {
            let key = &page.keys[*key];
            format!("{} {}", key.name(), key.values[*value])
        });
        let fixed = fixed.collect::<Vec<_>>().join(", ");
        charts.extend(grid.false_positives(&cells, &fixed));
        charts.extend(grid.detection(&cells, &fixed));
    }
    let mut notes = grid.notes.clone();
    if combinations.len() > max_combinations {
        let more = if combinations.len() > MAX_COMBINATIONS { "or more " } else { "" };
        let what = format!("{more}combinations of the other keys have no map; their values are in the table");
        notes.push(left_out_note(combinations.len() - max_combinations, &what));
    }
    let text = format!(
        "Each cell of a map is a setting, with {} across and {} down. The scale above a map explains its colours. Where no \
        false positive was seen, the cell shows the upper limit at 95 % confidence (<).",
        page.keys[columns].name(),
        page.keys[rows].name()
    );
    let title = format!("{} × {}", page.keys[rows].name(), page.keys[columns].name());
    Some(Section { charts, notes, ..section(&title, vec![text]) })
}

/// Counting the combinations of the other keys stops here.
const MAX_COMBINATIONS: usize = 100;

/// The two keys with the most values, numeric keys first, in the order of the sweep.
fn map_keys(page: &SweepPage) -> Option<[usize; 2]> {
    let mut keys = page.varied_keys();
    keys.sort_by_key(|key| {
        let of = &page.keys[*key];
        (!of.is_ordered, std::cmp::Reverse(of.values.len()), *key)
    });
    let [one, other] = keys.get(..2)? else { return None };
    let mut both = [*one, *other];
    both.sort_unstable();
    Some(both)
}

/// The values that are the rows and the columns of a map.
struct HeatmapGrid<'a> {
    page: &'a SweepPage,
    keys: [usize; 2],
    rows: Vec<usize>,
    columns: Vec<usize>,
    notes: Vec<String>,
}

impl<'a> HeatmapGrid<'a> {
    fn of(page: &'a SweepPage, keys: [usize; 2]) -> HeatmapGrid<'a> {
        let mut notes = Vec::new();
        let [rows, columns] = keys.map(|key| {
            let key: &SweptKey = &page.keys[key];
            let shown = evenly_spaced(key.values.len());
            if shown.len() < key.values.len() {
                let of = [shown.len(), key.values.len()].map(|count| format_number(count as f64));
                notes.push(format!("{} of {} values of {} are shown.", of[0], of[1], key.name()));
            }
            shown
        });
        HeatmapGrid { page, keys, rows, columns, notes }
    }

    fn false_positives(&self, cells: &[&SweepCell], fixed: &str) -> Option<Chart> {
        let format = |cell: &SweepCell| {
            let rate = cell.false_positives?;
            let text = match is_bound(rate) {
                true => format!("<{}", format_three_digits(plotted_value(rate))),
                false => format_three_digits(rate.value),
            };
            Some((rate, text))
        };
        self.heatmap(
            cells,
            (FALSE_POSITIVES_LABEL, fixed),
            logarithmic(number_axis(FALSE_POSITIVES_LABEL)),
            &format,
        )
    }

    fn detection(&self, cells: &[&SweepCell], fixed: &str) -> Option<Chart> {
        let format = |cell: &SweepCell| {
            cell.detection_mean
                .map(|detection| (detection, format_seconds(round_to_three_digits(detection.value))))
        };
        self.heatmap(cells, (DETECTION_LABEL, fixed), time_axis(DETECTION_LABEL), &format)
    }

    fn heatmap(
        &self,
        cells: &[&SweepCell],
        (measure, fixed): (&str, &str),
        colour: NumberAxis,
        format: &dyn Fn(&SweepCell) -> Option<(Estimate, String)>,
    ) -> Option<Chart> {
        let [down, across] = self.keys;
        let mut map_cells = Vec::new();
        for cell in cells {
            let row = self.rows.iter().position(|value| *value == cell.values[down]);
            let column = self.columns.iter().position(|value| *value == cell.values[across]);
            let (Some(row), Some(column), Some((estimate, text))) = (row, column, format(cell)) else {
                continue;
            };
            let tooltip = cell.tooltip(&self.page.setting_text(cell));
            let value = round_for_chart(plotted_value(estimate));
            map_cells.push(HeatmapCell { column, row, value, text, is_bound: is_bound(estimate), tooltip });
        }
        let min = map_cells.iter().min_by(|one, other| one.value.total_cmp(&other.value))?;
        let max = map_cells.iter().max_by(|one, other| one.value.total_cmp(&other.value))?;
        let axis = |key: usize, shown: &[usize]| CategoryAxis {
            label: self.page.keys[key].path.clone(),
            categories: shown.iter().map(|value| self.page.keys[key].values[*value].clone()).collect(),
        };
        let position = |cell: &HeatmapCell| {
            let row = &self.page.keys[down].values[self.rows[cell.row]];
            let column = &self.page.keys[across].values[self.columns[cell.column]];
            let [down, across] = self.keys.map(|key| self.page.keys[key].name());
            format!("{} at {down} {row}, {across} {column}", cell.text)
        };
        let summary = format!("From {} to {}.", position(min), position(max));
        let suffix = if fixed.is_empty() { String::new() } else { format!(": {fixed}") };
        let title = format!("{}{suffix}", capitalize(measure));
        let (x, y) = (axis(across, &self.columns), axis(down, &self.rows));
        Some(Chart { title, summary, drawing: Drawing::Heatmap { x, y, colour, cells: map_cells } })
    }
}

/// Up to [`MAX_VALUES`] evenly spaced indices below `count`, including the first and the last.
fn evenly_spaced(count: usize) -> Vec<usize> {
    if count <= MAX_VALUES {
        return (0..count).collect();
    }
    (0..MAX_VALUES).map(|number| number * (count - 1) / (MAX_VALUES - 1)).collect()
}

/// Rounds to three significant digits, but never to less than whole numbers.
fn format_three_digits(value: f64) -> String {
    format_number(round_to_three_digits(value))
}

fn round_to_three_digits(value: f64) -> f64 {
    if value < 100.0 { format!("{value:.2e}").parse().unwrap_or(value) } else { value.round() }
}

fn capitalize(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map_or(String::new(), |first| first.to_uppercase().chain(letters).collect())
}
