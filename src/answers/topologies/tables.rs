//! The tables of a comparison of topologies: for people, and for CSV.

use super::{Row, TopologiesReport, detection, unit_of};
use crate::analysis::topologies::Point;
use crate::answers::charts::{format_estimate, value_or_limit, with_margin};
use crate::answers::formats::{Block, DataColumn, DataTable, Presence, ReportTable};
use crate::answers::setup::list_text;
use crate::answers::{RateBasis, Summary};
use crate::base::statistics::Estimate;
use crate::base::units::numbers::{
    byte_rate, percent, precise_number, short_duration, short_number,
};
use crate::engine::protocol::Authority;
use crate::model::metrics::Metric;

fn cell(estimate: Option<Estimate>, text: impl Fn(Estimate) -> String) -> String {
    estimate.filter(|estimate| estimate.value.is_finite()).map_or("-".to_owned(), text)
}

fn value(point: &Point, metric: Metric, format: fn(f64) -> String) -> String {
    cell(point.estimates.get(metric), |estimate| format(estimate.value))
}

fn false_positives(point: &Point, metric: Metric, text: fn(Estimate) -> String) -> String {
    let basis = RateBasis::of(&point.scenario);
    cell(point.estimates.get(metric), |rate| {
        basis.rough_cell(metric, rate).unwrap_or_else(|| text(rate))
    })
}

impl TopologiesReport<'_> {
    /// How fast each topology is, and what that costs.
    pub(super) fn main_tables(&self) -> Vec<Block> {
        let target = self.comparison.target;
        let speed = |Row { kind, point, .. }: &Row<'_>| {
            vec![
                (*kind).to_owned(),
                short_duration(point.timeout()),
                false_positives(point, target.metric, |wrong| value_or_limit(wrong, short_number)),
                cell(detection(point), |mean| with_margin(mean, short_duration)),
                value(point, Metric::DetectionFirstMean, short_duration),
                value(point, Metric::DetectionAllMean, short_duration),
                short_number(point.bounds(Metric::WrongOpinions).value / point.runs.len() as f64),
            ]
        };
        let cost = |row: &Row<'_>| {
            vec![
                row.kind.to_owned(),
                value(row.point, Metric::MessagesPerSecond, short_number),
                value(row.point, Metric::BytesPerSecond, byte_rate),
                row.extra_nodes().to_string(),
                row.topology.busiest_node.clone(),
                value(row.point, Metric::BusiestNodeMessagesPerSecond, short_number),
                row.undetected_without_busiest()
                    .map_or("-".to_owned(), |share| percent(share.value)),
            ]
        };
        let false_positives = format!("#false\npositives\n{}", unit_of(target));
        let of_speed = [
            "topology",
            "#timeout",
            &false_positives,
            "#detection\ntime, mean",
            "#first\nknows",
            "#all\nknow",
            "#wrong\nopinions\nper run",
        ];
        let of_cost = [
            "topology",
            "#messages\nper s",
            "#bytes",
            "#extra\nnodes",
            "busiest\nnode",
            "#its\nmessages\nper s",
            "#undetected\ncrashes\nif it dies",
        ];
        vec![
            Block::Table(ReportTable::new(&of_speed, self.rows.iter().map(speed).collect())),
            Block::Note(self.meaning_of_verdicts()),
            Block::Table(ReportTable::new(&of_cost, self.rows.iter().map(cost).collect())),
            Block::Note(
                "The last two columns show how well the load is spread, and the fault tolerance."
                    .to_owned(),
            ),
        ]
    }

    fn meaning_of_verdicts(&self) -> String {
        let by_majority = self.rows.iter().filter(|row| {
            row.point.scenario.topology_properties().authority == Authority::Majority
        });
        let majority = match by_majority.map(|row| row.kind).collect::<Vec<_>>() {
            names if names.is_empty() => String::new(),
            names => format!(
                "With {}, a node counts as dead when most others agree. ",
                list_text(&names)
            ),
        };
        majority
            + "A wrong opinion is that of one observer, even if the cluster does not act on it. \
                    \"First\" and \"all\" are among the observers: a monitor tells no other node."
    }

    /// All points of all curves.
    pub(super) fn all_timeouts(&self) -> ReportTable {
        let target = self.comparison.target;
        let line = |(row, point, _): (&Row<'_>, &Point, _)| {
            vec![
                row.kind.to_owned(),
                short_duration(point.timeout()),
                cell(detection(point), |mean| with_margin(mean, short_duration)),
                false_positives(point, target.metric, |wrong| format_estimate(wrong, short_number)),
            ]
        };
        let false_positives = format!("#false positives {}\n(95 % interval)", unit_of(target));
        let columns = ["topology", "#timeout", "#detection\ntime, mean", &false_positives];
        ReportTable::new(&columns, self.all_points().map(line).collect())
    }

    fn all_points(&self) -> impl Iterator<Item = (&Row<'_>, &Point, &String)> {
        self.rows
            .iter()
            .flat_map(|row| row.points().map(move |(point, command)| (row, point, command)))
    }

    /// `summary.csv`: a row for each topology.
    pub(super) fn summary_table(&self) -> DataTable {
        let shown = self.all_points().filter(|(row, point, _)| row.is_shown(point));
        let row = |(row, point, command): (&Row<'_>, _, &String)| {
            let undetected = row
                .undetected_without_busiest()
                .map_or(String::new(), |share| precise_number(share.value));
            (
                point,
                vec![
                    row.extra_nodes().to_string(),
                    row.topology.busiest_node.clone(),
                    undetected,
                    command.clone(),
                ],
            )
        };
        data_table(
            &["extra_nodes", "busiest_node", "undetected_share_without_busiest_node", "command"],
            shown.map(row),
        )
    }

    /// `curves.csv`: a row for each timeout of each topology.
    pub(crate) fn curves_table(&self) -> DataTable {
        data_table(
            &["command"],
            self.all_points().map(|(_, point, command)| (point, vec![command.clone()])),
        )
    }
}

/// The timeout and the metrics of each point, followed by further columns.
fn data_table<'a>(
    further: &[&str],
    rows: impl Iterator<Item = (&'a Point, Vec<String>)>,
) -> DataTable {
    let mut table = Summary::empty_table(&[]);
    table.columns.extend(further.iter().map(|name| DataColumn::new(name, Presence::Always)));
    for (point, further) in rows {
        table.push([Summary::of(&point.scenario, &point.runs).cells(), further].concat());
    }
    table
}
