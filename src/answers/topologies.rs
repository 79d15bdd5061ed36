//! What a comparison of topologies says. It is shown like a sweep of topology and timeout.

use hbsim_base::config::Assignment;
use hbsim_base::statistics::Bounds;
use hbsim_base::units::{format_number, percent, precise_number, short_duration, sort_by_number};
use hbsim_report::{Block, DataColumn, DataTable, Presence, Report, ReportTable, Section};
use hbsim_sim::cell::CellResult;
use hbsim_sim::model::NodeRole;
use hbsim_sim::results::{Digest, Metric};

use super::alternatives::columns::{COSTS, MEDIAN};
use super::alternatives::{Alternative, Alternatives, Key};
use super::setup::places_text;
use super::{Summary, caveats, conditions_notes};
use crate::analysis::topologies::{ComparedSetting, Fit, TopologyComparison};

/// The name of the row with the scenario itself.
const OWN_ROW: &str = "yours";
/// If the interval of the median is wider than this share of it, its noise moves the timeouts.
const STEADY_MEDIAN: f64 = 0.1;
/// They follow the core columns.
const FURTHER_COLUMNS: [&str; 5] =
    ["unmatched", "extra_nodes", "worst_node", "undetected_share_without_worst_node", "command"];

/// The answer to a comparison of topologies.
pub(crate) struct TopologiesReport<'a> {
    pub comparison: &'a TopologyComparison,
    pub has_added_crash: bool,
    /// The metrics that the user has asked for.
    pub shown: &'a [Metric],
    /// Writes the `hbsim run` with some changes.
    pub command_for: &'a dyn Fn(&[Assignment]) -> String,
}

impl TopologiesReport<'_> {
    pub(crate) fn report(&self) -> Report {
        let TopologyComparison { rows, further, .. } = self.comparison;
        let (own, shown) = (&rows[0].result.scenario, alternatives(rows, self.shown));

        let mut answer = self.sentences(&shown);
        let notes = answer.split_off(answer.len().min(2));
        answer.extend(shown.too_short_sentence());
        answer.extend(shown.finding_sentences());
        let mut places = Vec::new();
        for row in self.first_rows() {
            places.extend(
                places_text(&row.result.scenario)
                    .map(|places| format!("With {}, {places}.", name(row))),
            );
        }
        // The scenario is drawn last, because its topology has a point at the same place.
        let mut curves = alternatives(rows.iter().chain(further), &[]);
        curves.all.rotate_left(1);

        let mut overview =
            if self.shown.is_empty() { self.tables(&shown) } else { vec![shown.main_table()] };
        overview.push(shown.notes(&shown.mistake_columns(), notes));
        overview.extend(conditions_notes(own));
        let mut charts = Vec::from_iter(curves.trade_off(MEDIAN).filter(|_| self.shown.is_empty()));
        charts.extend(shown.bar_charts());
        overview.extend(charts.into_iter().map(Block::Chart));

        let commands = rows
            .iter()
            .map(|row| (self.command_for)(&row.changes).replace(" --set ", " \\\n  --set ") + "\n");
        let mut details = vec![shown.details(), caveats(own, places)];
        details.push(Section::new(
            "The commands that repeat the rows",
            [Block::Code(commands.collect())],
        ));

        let mut digest = Digest::default();
        rows.iter()
            .flat_map(|row| &row.result.records)
            .for_each(|run| digest.add_digest(run.digest));
        Report {
            title: own.name.clone(),
            question: "Which topology?".to_owned(),
            answer: answer.join(" "),
            setup: shown.setup_sentence(),
            overview,
            chosen_charts: self.shown.len(),
            details,
            footer: vec![format!("digest {digest}")],
            data: self.data_table(rows),
            remarks: shown.remarks(),
            ..Report::default()
        }
        .with_subtitle(&shown.setup_sentence())
    }

    /// What was compared, and then what limits the comparison. The first two are the answer.
    fn sentences(&self, shown: &Alternatives<'_>) -> Vec<String> {
        let time = short_duration(self.comparison.median);
        let start = if self.has_added_crash { "A crash was added, and each" } else { "Each" };
        let mut sentences = vec![format!(
            "{start} topology aims at your median detection time of {time}, and at twice that."
        )];

        if !shown.has_any(Metric::FalsePositives) {
            let needs_faults = "No row has a false positive: the scenario needs more faults to tell \
                topologies apart, such as pauses or packet loss.";
            sentences.push(needs_faults.to_owned());
        }
        let too_large = self.first_rows().filter(|row| row.result.records.is_empty());
        sentences.extend(
            too_large.map(|row| format!("The messages of {} are too large for UDP.", name(row))),
        );
        if self.comparison.rows.iter().any(|row| row.fit == Fit::Nearest) {
            sentences.push("In rows with \"nearest\", no timeout gave that time.".to_owned());
        }
        let median = Bounds::from(shown.all[0].estimate(MEDIAN.metric));
        if median.high - median.low > STEADY_MEDIAN * median.value {
            sentences.push(
                "Your median is uncertain, and so are the timeouts: use more --replications."
                    .to_owned(),
            );
        }
        sentences
    }

    /// The scenario, and each topology at its detection time.
    fn first_rows(&self) -> impl Iterator<Item = &ComparedSetting> {
        self.comparison.rows.iter().filter(|row| row.factor.is_none_or(|factor| factor == 1.0))
    }

    /// How often each topology is wrong, and what it costs. The cost hardly depends on the timeout.
    fn tables(&self, shown: &Alternatives<'_>) -> Vec<Block> {
        let rows = &self.comparison.rows;
        let mut quality = shown.table();
        let medians = rows
            .iter()
            .zip(&shown.all)
            .map(|(row, one)| format!("{} {}", fit_word(row.fit), one.cell(MEDIAN)));
        quality.add_column("#median\ndetection time", medians);
        shown.add(&mut quality, &shown.mistake_columns());
        shown.add(&mut quality, &shown.client_columns());
        shown.add_notes(&mut quality);

        let names = self.first_rows().map(|row| vec![name(row).to_owned()]).collect();
        let mut costs = ReportTable { key_columns: 1, ..ReportTable::new(&["topology"], names) };
        shown.add(&mut costs, &COSTS);
        costs.add_column("#extra\nnodes", rows.iter().map(extra_nodes));
        costs.columns.last_mut().expect("a column").starts_part = true;
        let dead_nodes = rows.iter().map(|row| match &row.worst_dead_node {
            Some(dead) if dead.undetected > 0.0 => {
                format!("{}: {}", role_name(dead.role), percent(dead.undetected))
            }
            Some(_) => "none".to_owned(),
            None => String::new(),
        });
        costs.add_column("#undetected\ncrashes if\none node dies", dead_nodes);
        vec![Block::Table(quality), Block::Table(costs)]
    }

    /// The runs of each row, with its cell in the column `setting`.
    pub(crate) fn settings(&self) -> impl Iterator<Item = (Vec<String>, &CellResult)> {
        self.comparison.rows.iter().map(|row| (vec![setting_cell(row)], &row.result))
    }

    /// `curves.csv`: each topology at all detection times.
    pub(crate) fn curves_table(&self) -> DataTable {
        let mut points =
            Vec::from_iter(self.comparison.rows[1..].iter().chain(&self.comparison.further));
        sort_by_number(&mut points, |point| point.factor.unwrap_or_default());
        self.data_table(points)
    }

    fn data_table<'r>(&self, rows: impl IntoIterator<Item = &'r ComparedSetting>) -> DataTable {
        let mut table = Summary::empty_table(&["setting".to_owned()], self.shown);
        let core = table.columns.partition_point(|column| column.presence == Presence::Always);
        table.columns.splice(
            core..core,
            FURTHER_COLUMNS.map(|name| DataColumn::new(name, Presence::Always)),
        );
        for row in rows {
            let dead = row.worst_dead_node.as_ref();
            let node = dead
                .filter(|dead| dead.undetected > 0.0)
                .map_or(String::new(), |dead| dead.node.clone());
            let undetected = dead.map_or(String::new(), |dead| precise_number(dead.undetected));
            let mut cells = vec![setting_cell(row)];
            cells.extend(Summary::of(&row.result.scenario, &row.result.records).cells());
            cells.splice(
                core..core,
                [
                    fit_word(row.fit).to_owned(),
                    extra_nodes(row),
                    node,
                    undetected,
                    (self.command_for)(&row.changes),
                ],
            );
            table.push(cells);
        }
        table
    }
}

fn alternatives<'a>(
    rows: impl IntoIterator<Item = &'a ComparedSetting>,
    chosen: &'a [Metric],
) -> Alternatives<'a> {
    let mut all = Vec::new();
    for row in rows {
        let CellResult { scenario, records } = &row.result;
        let timeout = scenario.timeout().shortest().map_or("learned".to_owned(), |timeout| {
            format!("{}s", format_number(timeout.seconds()))
        });
        all.push(Alternative::new(
            vec![name(row).to_owned(), timeout],
            scenario,
            &Summary::of(scenario, records),
        ));
    }
    // The timeout of the scenario itself may be no number.
    Alternatives {
        noun: "setting",
        keys: vec![Key::new("topology", 0, &all), Key::new("timeout", 1, &all[1..])],
        all,
        chosen,
    }
}

fn name(row: &ComparedSetting) -> &'static str {
    if row.factor.is_some() { row.result.scenario.topology.kind() } else { OWN_ROW }
}

fn setting_cell(row: &ComparedSetting) -> String {
    row.factor.map_or(OWN_ROW.to_owned(), |factor| format!("{factor}x"))
}

fn fit_word(fit: Fit) -> &'static str {
    match fit {
        Fit::Matched => "",
        Fit::Nearest => "nearest",
    }
}

fn role_name(role: NodeRole) -> &'static str {
    match role {
        NodeRole::Member => "member",
        NodeRole::Monitor => "monitor",
        NodeRole::Coordinator => "coordinator",
        NodeRole::Global => "global monitor",
    }
}

/// Monitors and coordinators, which need machines of their own.
fn extra_nodes(row: &ComparedSetting) -> String {
    row.result.scenario.cluster().non_members().to_string()
}
