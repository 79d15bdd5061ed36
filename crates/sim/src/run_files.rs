//! Writes the files of a run record by record, so that they need not fit into memory.
//!
//! For each run, `wrong_opinions.csv` has a row per wrong opinion, `messages.csv` a row per kind of
//! message, and the optional `traffic.csv` a row per second.

use std::io;

use hbsim_base::files::{ResultFile, ResultsFolder};
use hbsim_base::units::{Time, exact_seconds, precise_number};
use hbsim_engine::metrics::{RunRecord, RunSink};
use hbsim_engine::outcome::WrongOpinion;

use crate::scenario::Scenario;

/// The CSV files with the details of each run.
pub struct RunFiles<'a> {
    scenario: &'a Scenario,
    wrong_opinions: CsvTable,
    messages: CsvTable,
    traffic: Option<CsvTable>,
    /// The number of wrong opinions that are counted but not listed, because a record only keeps a
    /// limited number of them.
    pub wrong_opinions_left_out: u64,
}

type CsvTable = csv::Writer<ResultFile>;

impl<'a> RunFiles<'a> {
    /// Creates all files in `folder`. `with_traffic` says whether there are message counts for each
    /// second.
    pub fn create(
        folder: &ResultsFolder,
        scenario: &'a Scenario,
        with_traffic: bool,
    ) -> io::Result<RunFiles<'a>> {
        let wrong_opinion_columns = [
            "run",
            "observer",
            "subject",
            "start_s",
            "end_s",
            "ending",
            "cause",
            "last_heartbeat_s",
            "missing_lost",
            "missing_blocked",
            "missing_waiting",
            "missing_not_sent",
            "late_s",
        ];
        let message_columns = [
            "run",
            "kind",
            "messages_sent",
            "messages_delivered",
            "messages_lost",
            "messages_blocked",
            "messages_dropped",
            "messages_per_node_per_s",
        ];
        let mut traffic_columns = vec!["run".to_owned(), "second".to_owned()];
        traffic_columns
            .extend(scenario.topology.message_kinds().iter().map(|kind| format!("{kind}_sent")));

        Ok(RunFiles {
            scenario,
            wrong_opinions: create_table(folder, "wrong_opinions.csv", &wrong_opinion_columns)?,
            messages: create_table(folder, "messages.csv", &message_columns)?,
            traffic: with_traffic
                .then(|| create_table(folder, "traffic.csv", &traffic_columns))
                .transpose()?,
            wrong_opinions_left_out: 0,
        })
    }

    /// Writes buffered rows.
    pub fn finish(mut self) -> io::Result<()> {
        self.wrong_opinions.flush()?;
        self.messages.flush()?;
        if let Some(traffic) = &mut self.traffic {
            traffic.flush()?;
        }
        Ok(())
    }
}

impl RunSink for RunFiles<'_> {
    fn add(&mut self, record: &RunRecord) -> io::Result<()> {
        let scenario = self.scenario;
        let run = record.number.to_string();
        for wrong_opinion in &record.outcome.wrong_opinions {
            self.wrong_opinions.write_record(wrong_opinion_cells(scenario, &run, wrong_opinion))?;
        }
        self.wrong_opinions_left_out +=
            record.outcome.wrong_opinions_total() - record.outcome.wrong_opinions.len() as u64;

        for kind_index in 0..record.traffic.kinds.len() {
            self.messages.write_record(message_cells(record, kind_index))?;
        }

        if let Some(traffic) = &mut self.traffic {
            for (second, counts) in record.traffic.by_second.iter().enumerate() {
                let mut cells = vec![run.clone(), second.to_string()];
                cells.extend(counts.iter().map(u64::to_string));
                traffic.write_record(cells)?;
            }
        }
        Ok(())
    }
}

/// Creates a table with these columns.
fn create_table(
    folder: &ResultsFolder,
    name: &str,
    columns: &[impl AsRef<[u8]>],
) -> io::Result<CsvTable> {
    let mut table = csv::Writer::from_writer(folder.file(name)?);
    table.write_record(columns)?;
    Ok(table)
}

fn wrong_opinion_cells(
    scenario: &Scenario,
    run: &str,
    wrong_opinion: &WrongOpinion,
) -> impl Iterator<Item = String> {
    let WrongOpinion { pair, start, end, ending, cause, last_heartbeat, missing, late } =
        *wrong_opinion;
    let facts = [
        run.to_owned(),
        scenario.node_name(pair.observer),
        scenario.node_name(pair.subject),
        time_cell(Some(start)),
        time_cell(Some(end)),
        ending.name().to_owned(),
    ];
    let mut diagnosis = [
        cause.name().to_owned(),
        time_cell(last_heartbeat),
        missing.lost.to_string(),
        missing.blocked.to_string(),
        missing.waiting().to_string(),
        missing.not_sent.to_string(),
        late.map_or_default(exact_seconds),
    ];
    if !scenario.knows_causes() {
        diagnosis.fill(String::new());
    }
    facts.into_iter().chain(diagnosis)
}

fn message_cells(record: &RunRecord, kind_index: usize) -> [String; 8] {
    let traffic = &record.traffic;
    let count_or_blank = |is_possible: bool, counts: &[u64]| {
        if is_possible { counts[kind_index].to_string() } else { String::new() }
    };
    [
        record.number.to_string(),
        traffic.kinds[kind_index].to_owned(),
        traffic.sent[kind_index].to_string(),
        traffic.delivered[kind_index].to_string(),
        traffic.lost[kind_index].to_string(),
        count_or_blank(record.can_block_messages(), &traffic.blocked),
        count_or_blank(record.can_drop_messages(), &traffic.dropped),
        precise_number(traffic.sent[kind_index] as f64 / (record.counted_s * record.nodes)),
    ]
}

/// A time in seconds, or an empty cell.
pub fn time_cell(time: Option<Time>) -> String {
    time.map_or_default(|time| exact_seconds(time.since_start()))
}
