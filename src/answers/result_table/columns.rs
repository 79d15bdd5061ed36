//! The metrics that tables and figures show of each row.
//!
//! Every table has the detection time, the false positives and the messages. [`usual_columns`] is
//! the whole list of what can stand beside them.

use hbsim_base::error::Error;
use hbsim_base::units::{
    availability_text, byte_rate, format_number, short_duration, short_number,
};
use hbsim_report::{DataTable, Presence};
use hbsim_sim::results::{Metric, Unit};

use super::{ResultRow, ResultTable};
use crate::answers::expectations::is_detection_time;
use crate::answers::harms::HARMS;
use crate::answers::uncertainty::NOTABLE_SHARE;

/// A metric, and how it is shown.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Column {
    pub metric: Metric,
    /// Intervals in all columns would make the usual table hard to read.
    pub has_interval: bool,
}

impl Column {
    pub(crate) const fn plain(metric: Metric) -> Column {
        Column { metric, has_interval: false }
    }

    pub(crate) const fn with_interval(metric: Metric) -> Column {
        Column { metric, has_interval: true }
    }

    /// Its name in a heading, in a sentence, or on an axis.
    pub(super) fn label(self, table: &ResultTable) -> String {
        let label = self.metric.label().to_owned();
        if matches!(self.metric, Metric::FalsePositivesPerRun | Metric::WrongOpinions)
            && let Some(measured) = table.shared(|one| one.measured)
        {
            return label.replace("per run", &format!("in {}", short_duration(measured.seconds())));
        }
        if self.metric == Metric::Undetected
            && let Some(Some(crashes)) = table.shared(|one| one.value(Metric::Crashes))
        {
            return format!("{label}, of {}", format_number(crashes));
        }
        if self.metric.is_total() { label + " in all runs" } else { label }
    }

    pub(crate) fn format(self, value: f64) -> String {
        match self.metric {
            // Only an infinite detection time reads as "undetected". A good period does not.
            metric if value.is_infinite() && !is_detection_time(metric) => "∞".to_owned(),
            metric if metric.is_duration() => short_duration(value),
            // The heading says "per s".
            metric if metric.unit() == Unit::ByteRate => byte_rate(value).replace("/s", ""),
            // Gossip has millions, and its table has no room for that word.
            Metric::WrongOpinions | Metric::WrongOpinionsPerDay if value >= 1e6 => {
                format!("{} M", short_number(value / 1e6))
            }
            Metric::Availability | Metric::QueryAccuracy => availability_text(value),
            _ => short_number(value),
        }
    }
}

/// A name in `--show`.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Shown {
    Metric(Metric),
    /// These two names have no unit, and get that of the usual table: per day, or per run.
    FalsePositives,
    WrongOpinions,
}

impl Shown {
    pub(crate) fn from_name(name: &str) -> Result<Shown, Error> {
        // `wrong_opinions` and `wrong_opinions_per_run` are names of the same metric.
        let says_per_run = name.ends_with("run");
        Ok(match Metric::from_short_name(name)? {
            Metric::FalsePositives => Shown::FalsePositives,
            Metric::WrongOpinions if !says_per_run => Shown::WrongOpinions,
            metric => Shown::Metric(metric),
        })
    }

    pub(crate) fn name(self) -> &'static str {
        match self {
            Shown::Metric(metric) => metric.name(),
            Shown::FalsePositives => "false_positives",
            Shown::WrongOpinions => "wrong_opinions",
        }
    }

    pub(super) fn column(self, table: &ResultTable) -> Column {
        Column::with_interval(match self {
            Shown::Metric(metric) => metric,
            Shown::FalsePositives => false_positives(table).metric,
            Shown::WrongOpinions => wrong_opinions(table).metric,
        })
    }
}

pub(super) const MESSAGES: Column = Column::plain(Metric::MessagesPerSecond);
const BYTES: Column = Column::plain(Metric::BytesPerSecond);
const BUSIEST: Column = Column::plain(Metric::BusiestNodeMessagesPerSecond);
pub(crate) const COSTS: [Column; 4] =
    [MESSAGES, BYTES, BUSIEST, Column::plain(Metric::MessagesBetweenRegionsPerSecond)];

/// The metrics that [`usual_columns`] reads, besides the harms, the goals and `also_show`.
pub(super) const USUAL_METRICS: [Metric; 14] = [
    Metric::Crashes,
    Metric::Undetected,
    Metric::DetectionMean,
    Metric::DetectedMean,
    Metric::FalsePositivesPerRun,
    Metric::FalsePositivesPerDay,
    Metric::StuckDown,
    Metric::WrongOpinions,
    Metric::WrongOpinionsPerDay,
    Metric::FailedRequests,
    Metric::OutOfSight,
    MESSAGES.metric,
    BYTES.metric,
    BUSIEST.metric,
];

/// The columns of numbers, unless the user chooses others with `--show`.
pub(super) fn usual_columns(table: &ResultTable) -> Vec<Column> {
    let mut columns = vec![detection_time(table), false_positives(table), MESSAGES];
    for cost in [BYTES, BUSIEST] {
        if !is_proportional_to_messages(table, cost) {
            columns.push(cost);
        }
    }

    if table.simulated().any(|one| !one.world.assumptions.has_single_observer) {
        columns.push(wrong_opinions(table));
    }
    if table.has_any(Metric::Undetected) {
        columns.push(Column::plain(Metric::Undetected));
    }
    for harm in HARMS {
        if table.simulated().any(|one| one.harms.contains(&harm) && one.has(harm)) {
            columns.push(Column::plain(harm));
        }
    }
    if table.has_any(Metric::FailedRequests) {
        columns.push(Column::with_interval(Metric::FailedRequests));
    }
    if table.has_any(Metric::OutOfSight) {
        columns.push(Column::plain(Metric::OutOfSight));
    }

    for one in table.simulated() {
        let of_goals = one.goals.iter().map(|goal| Column::with_interval(goal.metric));
        let of_file = one.world.also_show.iter().copied().map(Column::plain);
        for added in of_goals.chain(of_file) {
            if columns.iter().all(|column| column.metric != added.metric) {
                columns.push(added);
            }
        }
    }
    columns
}

/// The mean detection time. One undetected crash would make it infinite, so it then only covers the
/// detected crashes.
pub(crate) fn detection_time(table: &ResultTable) -> Column {
    let has_undetected = table.has_any(Metric::Undetected);
    Column::with_interval(if has_undetected { Metric::DetectedMean } else { Metric::DetectionMean })
}

/// The false positives per day, or their count if a row has a single incident, or nodes that are
/// marked down once and stay so. Such nodes only change the unit if all rows are measured for
/// equally long, because their counts could not be compared otherwise.
pub(crate) fn false_positives(table: &ResultTable) -> Column {
    let has_single_incident = table.all.iter().any(|one| one.has_single_incident);
    let are_equally_long = table.shared(|one| one.measured).is_some();
    if has_single_incident || (are_equally_long && table.has_any(Metric::StuckDown)) {
        Column::with_interval(Metric::FalsePositivesPerRun)
    } else {
        Column::with_interval(Metric::FalsePositivesPerDay)
    }
}

/// The wrong opinions, in the unit of the false positives.
fn wrong_opinions(table: &ResultTable) -> Column {
    match false_positives(table).metric {
        Metric::FalsePositivesPerRun => Column::plain(Metric::WrongOpinions),
        _ => Column::plain(Metric::WrongOpinionsPerDay),
    }
}

/// Whether all rows have about the same cost per message.
fn is_proportional_to_messages(table: &ResultTable, cost: Column) -> bool {
    let per_message = table
        .visible_rows()
        .filter_map(|one| Some(one.value(cost.metric)? / one.value(MESSAGES.metric)?));
    let lowest = per_message.clone().fold(f64::INFINITY, f64::min);
    let mut highest = per_message.fold(0.0, f64::max);

    // A node is less busy if fewer messages reach it, which is no news.
    if cost == BUSIEST {
        let arriving = |one: &ResultRow| {
            Some(1.0 - one.value(Metric::MessagesLost)? / one.value(Metric::MessagesSent)?)
        };
        highest *= table.visible_rows().filter_map(arriving).fold(1.0, f64::min);
    }
    highest <= (1.0 + NOTABLE_SHARE) * lowest
}

/// Lets the CSV have these columns of a table, even without `--all-columns`.
pub(crate) fn add_to_csv(columns: &[Column], data: &mut DataTable) {
    for shown in columns {
        for column in data.columns.iter_mut().filter(|one| one.presence == Presence::OnRequest) {
            let suffix = column.name.strip_prefix(shown.metric.name());
            if suffix == Some("")
                || (shown.has_interval && matches!(suffix, Some("_low" | "_high")))
            {
                column.presence = Presence::WithValue;
            }
        }
    }
}
