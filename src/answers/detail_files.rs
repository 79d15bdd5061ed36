//! `runs.csv` and `detections.csv`. They are written setting by setting, so that they need not fit
//! into memory.
//!
//! A *setting* is one scenario, such as one combination of values in a sweep. Each row begins with
//! the swept keys, the setting and the number of the run.

use std::io;

use hbsim_base::files::ResultsFolder;
use hbsim_base::units::exact_seconds;
use hbsim_report::{DataColumn, DataFormat, DataTable, DataWriter, Presence};
use hbsim_sim::results::{CrashRecord, DetectedBy, Estimates, Metric, RunRecord};
use hbsim_sim::run_files::time_cell;
use hbsim_sim::scenario::Scenario;

use super::summary::value_cell;

/// `runs.csv` has these metrics even if the summary does not. The detected crashes are the weight
/// of a run's mean detection time, and the wrong opinions show which runs `hbsim why` can explain.
const RUN_METRICS: [Metric; 2] = [Metric::Detected, Metric::WrongOpinions];

const DETECTION_COLUMNS: [&str; 9] = [
    "node",
    "crash_s",
    "outcome",
    "detection_s",
    "detection_first_s",
    "detection_majority_s",
    "detection_all_s",
    "already_dead",
    "restart_s",
];

/// The tables with a row for each run, and for each crash.
pub(crate) struct DetailFiles {
    runs: DataWriter<'static>,
    /// The metrics in `runs.csv`, in the order of its columns.
    metrics: Vec<Metric>,
    detections: Option<DataWriter<'static>>,
}

impl DetailFiles {
    /// Creates the files. They have the swept keys, the setting and the metrics of `summary`.
    pub(crate) fn create(
        folder: &ResultsFolder,
        summary: &DataTable,
        format: DataFormat,
        with_detections: bool,
    ) -> io::Result<DetailFiles> {
        // Both tables begin like the summary, up to its first column of results.
        let mut run_table = DataTable::default();
        run_table.columns.extend(
            summary.columns.iter().take_while(|column| column.name != "replications").cloned(),
        );
        run_table.columns.push(DataColumn::new("run", Presence::Always));

        let mut detection_table = run_table.clone();
        detection_table
            .columns
            .extend(DETECTION_COLUMNS.map(|name| DataColumn::new(name, Presence::Always)));

        let mut metrics = RUN_METRICS.to_vec();
        run_table
            .columns
            .extend(RUN_METRICS.map(|metric| DataColumn::new(metric.name(), Presence::Always)));
        let has_all_columns = !matches!(format, DataFormat::Csv { all_columns: false });
        for column in &summary.columns {
            if let Some(metric) = Metric::from_name(&column.name)
                && !RUN_METRICS.contains(&metric)
                && (column.presence != Presence::OnRequest || has_all_columns)
            {
                metrics.push(metric);
                run_table.columns.push(column.clone());
            }
        }
        // Every run has a digest, but it is only written with `--all-columns`.
        run_table
            .columns
            .push(DataColumn { has_value: true, ..DataColumn::new("digest", Presence::OnRequest) });

        let detections =
            with_detections.then(|| detection_table.writer(format, folder.file("detections.csv")?));
        Ok(DetailFiles {
            runs: run_table.writer(format, folder.file("runs.csv")?)?,
            metrics,
            detections: detections.transpose()?,
        })
    }

    /// Adds the runs of a setting. Their rows begin with the cells of `setting`.
    pub(crate) fn add(
        &mut self,
        setting: &[String],
        scenario: &Scenario,
        records: &[RunRecord],
    ) -> io::Result<()> {
        for record in records {
            let mut row = [setting, &[record.number.to_string()]].concat();
            if let Some(detections) = &mut self.detections {
                for crash in &record.outcome.crashes {
                    detections.add(&[&row[..], &crash_cells(scenario, record, crash)].concat())?;
                }
            }

            row.extend(Estimates::values_in(record, &self.metrics).into_iter().map(value_cell));
            row.push(record.digest.to_string());
            self.runs.add(&row)?;
        }
        Ok(())
    }

    /// Writes buffered rows.
    pub(crate) fn finish(self) -> io::Result<()> {
        self.runs.finish()?;
        self.detections.map_or(Ok(()), DataWriter::finish)
    }
}

fn crash_cells(
    scenario: &Scenario,
    run: &RunRecord,
    crash: &CrashRecord,
) -> [String; DETECTION_COLUMNS.len()] {
    let [by_cluster, by_first, by_majority, by_all] = DetectedBy::ALL.map(|observers| {
        crash.detection(observers.detection_time(crash)).map_or_default(exact_seconds)
    });
    [
        scenario.node_name(crash.node),
        time_cell(Some(crash.at)),
        run.outcome_of(crash).name().to_owned(),
        by_cluster,
        by_first,
        by_majority,
        by_all,
        crash.already_declared.to_string(),
        time_cell(crash.restarted),
    ]
}
