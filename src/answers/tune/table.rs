//! The table of `hbsim tune`: the chosen setting beside the goals and the current one.

use super::for_stall;
use crate::analysis::tuning::{Advice, Candidate, GoalKind, Goals, Setting, Tuning};
use crate::answers::formats::ReportTable;
use crate::answers::long_term::{RateBasis, is_only_limit};
use crate::base::units::numbers::{
    byte_rate, format_number, format_seconds, round_to_two_digits, round_with, short_duration,
    short_number,
};
use crate::model::metrics::Disturbance;
use crate::model::scenario::Parameter;

/// Lower rates are not shown, because something else will go wrong first.
const NEGLIGIBLE: f64 = 0.001;
const SECONDS_PER_DAY: f64 = 86_400.0;
/// A longer name of a parameter would make the table too wide.
const LONGEST_NAME: usize = 28;
/// With more changes, the answer would not fit on a screen.
const MAX_SETTING_ROWS: usize = 2;

/// What a row shows.
#[derive(Clone, Copy)]
enum Row<'a> {
    /// The parameter of the system at this position.
    Parameter(usize, &'a str),
    Interval,
    Timeout,
    Detection,
    /// One kind of fault, or the worst.
    Survival(Option<Disturbance>),
    FalsePositives,
    Messages,
    Failover,
}

pub(super) fn comparison(tuning: &Tuning) -> ReportTable {
    let Tuning { chosen, current, goals, .. } = tuning;
    let rows = rows(tuning);
    let cells = |candidate: &Candidate, is_main| {
        rows.iter().map(|row| row.cell(tuning, candidate, is_main)).collect()
    };
    let is_current = chosen.setting.assignments.is_empty();
    let for_stall = changed_for_stall(tuning);
    let heading = match (is_current, tuning.meets_goals()) {
        (true, _) => "your settings",
        (false, true) if for_stall.is_some() => "for all",
        (false, true) => "recommended",
        (false, false) => "nearest",
    };
    let mut columns: Vec<(&str, Vec<String>)> =
        vec![("", rows.iter().map(|row| row.label(goals)).collect())];
    columns.extend(for_stall.map(|candidate| ("for a stall", cells(candidate, false))));
    columns.push((heading, cells(chosen, for_stall.is_none())));
    columns.extend(
        (goals.count() > 0)
            .then(|| ("goal", rows.iter().map(|row| row.judgement(tuning)).collect())),
    );
    columns.extend((!is_current).then(|| ("before", cells(current, false))));
    let (headings, columns): (Vec<&str>, Vec<Vec<String>>) = columns.into_iter().unzip();
    let row = |row: usize| columns.iter().map(|column| column[row].clone()).collect();
    ReportTable::new(&headings, (0..rows.len()).map(row).collect())
}

fn changed_for_stall(tuning: &Tuning) -> Option<&Candidate> {
    for_stall(tuning).filter(|candidate| !candidate.setting.assignments.is_empty())
}

/// A review has its main figures in the headline. An advice leaves out what neither changes nor has
/// a goal.
fn rows(tuning: &Tuning) -> Vec<Row<'_>> {
    let Tuning { chosen, current, goals, .. } = tuning;
    let mut rows = setting_rows(tuning);
    // The headline and the lines to paste have these values, too, and are long then.
    if tuning.advice == Advice::Change
        && (rows.len() > MAX_SETTING_ROWS || changed_for_stall(tuning).is_some())
    {
        rows.clear();
    }
    if goals.count() > 0 {
        rows.push(Row::Detection);
        rows.extend(for_stall(tuning).map(|_| Row::Survival(Some(Disturbance::Stall))));
        rows.extend([
            Row::Survival(goals.survival.and_then(|goal| goal.disturbance)),
            Row::FalsePositives,
        ]);
    }
    let is_current = chosen.setting.assignments.is_empty();
    if is_current
        || goals.messages.is_some()
        || chosen.setting.interval() != current.setting.interval()
    {
        rows.push(Row::Messages);
    }
    rows.extend(chosen.detection.failover.map(|_| Row::Failover));
    rows
}

/// The parameters that change, or else the interval and the timeout.
fn setting_rows(tuning: &Tuning) -> Vec<Row<'_>> {
    let [chosen, current] =
        [&tuning.chosen, &tuning.current].map(|candidate| &candidate.setting.scenario);
    let changed: Vec<&str> =
        chosen.parameters_unlike(current).map(|(changed, _)| &*changed.name).collect();
    let is_shown = |one: &Parameter| {
        if changed.is_empty() { one.role.is_some() } else { changed.contains(&&*one.name) }
    };
    let shown = chosen.parameters.iter().enumerate().filter(|(_, one)| is_shown(one));
    let rows = shown.map(|(position, one)| one.value.map(|_| Row::Parameter(position, &one.name)));
    rows.collect::<Option<Vec<_>>>()
        .filter(|rows| !rows.is_empty())
        .unwrap_or(vec![Row::Interval, Row::Timeout])
}

impl Row<'_> {
    fn label(self, goals: &Goals) -> String {
        match self {
            Row::Parameter(_, name) if name.len() > LONGEST_NAME => {
                name.rsplit('.').next().unwrap_or(name).to_owned()
            }
            Row::Parameter(_, name) => name.to_owned(),
            Row::Interval => "interval".to_owned(),
            Row::Timeout => "timeout".to_owned(),
            Row::Detection => format!("detection time ({})", goals.detection_or_default().label()),
            Row::Survival(Some(kind)) => format!("survives {} of", kind.with_article()),
            Row::Survival(None) => "survives any fault of".to_owned(),
            Row::FalsePositives => "false positives".to_owned(),
            Row::Messages => "messages".to_owned(),
            Row::Failover => "failover time (mean)".to_owned(),
        }
    }

    /// Only the main column has all upper limits and the bytes.
    fn cell(self, tuning: &Tuning, candidate: &Candidate, is_main: bool) -> String {
        let Candidate { setting, baseline, .. } = candidate;
        match self {
            Row::Parameter(position, _) => {
                let parameter = &setting.scenario.parameters[position];
                parameter.value.map_or("-".to_owned(), |value| parameter.format(value))
            }
            Row::Interval => format_seconds(setting.interval().seconds()),
            Row::Timeout => format_seconds(setting.timeout().seconds()),
            Row::Detection => detection_cell(&tuning.goals, candidate, is_main),
            Row::Survival(kind) => match candidate.risks.survival.of(kind) {
                f64::INFINITY => "any length".to_owned(),
                seconds => format_seconds(seconds),
            },
            Row::FalsePositives => false_positives_cell(tuning, candidate, is_main),
            Row::Messages if is_main => {
                format!(
                    "{}/s, {}",
                    short_number(baseline.messages_per_s),
                    byte_rate(baseline.bytes_per_s)
                )
            }
            Row::Messages => format!("{}/s", short_number(baseline.messages_per_s)),
            Row::Failover => candidate.detection.failover.map(in_seconds).unwrap_or_default(),
        }
    }

    /// The goal, and whether the chosen setting meets it.
    fn judgement(self, Tuning { chosen, goals, .. }: &Tuning) -> String {
        let judged = match self {
            Row::Detection => {
                let limit = goals
                    .detection
                    .map(|goal| format!("< {}", format_seconds(goal.limit.seconds())));
                limit.zip(chosen.meets(GoalKind::Detection, goals))
            }
            Row::Survival(kind) => goals.survival.map(|goal| {
                let seconds = goal.length.seconds();
                (format_seconds(seconds), chosen.risks.survival.of(kind) >= seconds)
            }),
            Row::FalsePositives => goals
                .false_positives
                .map(|goal| goal.to_string())
                .zip(chosen.meets(GoalKind::FalsePositives, goals)),
            Row::Messages => goals
                .messages
                .map(|goal| goal.to_string())
                .zip(chosen.meets(GoalKind::Messages, goals)),
            Row::Parameter(..) | Row::Interval | Row::Timeout | Row::Failover => None,
        };
        judged.map_or(String::new(), |(goal, is_met)| {
            format!("{goal}: {}", if is_met { "met" } else { "not met" })
        })
    }
}

/// The interval and the timeout, with the names that hbsim gives them.
pub(super) fn times_of(setting: &Setting) -> Vec<(String, String)> {
    let own = [("interval", setting.interval()), ("timeout", setting.timeout())];
    own.map(|(name, span)| (name.to_owned(), format_seconds(span.seconds()))).to_vec()
}

/// Long times are in seconds, like the goal.
fn in_seconds(time: f64) -> String {
    match time {
        100.0..f64::INFINITY => format!("{} s", short_number(time)),
        _ => short_duration(time),
    }
}

/// Without `has_limit`, an upper limit is only shown if the estimate would seem to meet a goal that
/// is missed.
fn detection_cell(goals: &Goals, candidate: &Candidate, has_limit: bool) -> String {
    let (time, limit) = (candidate.detection.time, goals.detection_or_default().limit.seconds());
    // More digits show on which side of the goal a time is.
    let duration = |time: f64| {
        if in_seconds(time) == in_seconds(limit) { format_seconds(time) } else { in_seconds(time) }
    };
    match [time.value, time.high].map(duration) {
        [value, high]
            if value == high || !(has_limit || (time.value..=time.high).contains(&limit)) =>
        {
            value
        }
        [value, _] if time.high.is_infinite() => format!("{value} or more"),
        [value, high] => format!("{value}, at most {high}"),
    }
}

/// A rate in the unit of the goal: `0.25/month`.
pub(super) fn rate_text(tuning @ Tuning { goals, scenario, .. }: &Tuning, rate: f64) -> String {
    let (goal, basis) = (goals.rate_or_default(), RateBasis::of(scenario));
    if basis == RateBasis::Estimated {
        if rate < lowest_rate(tuning) {
            return format!("< 1 in {} years", basis.longest_years());
        }
        // A rate below the goal must not seem to miss it.
        let nearest = round_with(rate, basis.digits(), f64::round);
        let is_misleading = rate < goal.limit && nearest >= goal.limit;
        let rounded =
            if is_misleading { round_with(rate, basis.digits(), f64::floor) } else { nearest };
        return format!("{}/{}", format_number(rounded), goal.unit());
    }
    let negligible = NEGLIGIBLE * goal.limit.min(1.0);
    // More digits show on which side of the goal a rate is.
    let rounded =
        Some(round_to_two_digits(rate)).filter(|rounded| *rounded != goal.limit).unwrap_or(rate);
    match rate < negligible {
        true => format!("< {}/{}", format_number(negligible), goal.unit()),
        false => format!("{}/{}", format_number(rounded), goal.unit()),
    }
}

/// The lowest rate that is claimed, in the unit of the goal.
pub(super) fn lowest_rate(Tuning { goals, scenario, .. }: &Tuning) -> f64 {
    let unit_factor = goals.rate_or_default().unit_factor(scenario.cluster().members);
    RateBasis::of(scenario).lowest_per_day() * unit_factor / SECONDS_PER_DAY
}

/// The same as for the detection time.
fn false_positives_cell(tuning: &Tuning, candidate: &Candidate, has_limit: bool) -> String {
    let goals = &tuning.goals;
    let rate = candidate.false_positives(goals);
    let decides = (rate.value..=rate.high).contains(&goals.rate_or_default().limit);
    match [rate.value, rate.high].map(|rate| rate_text(tuning, rate)) {
        // Nodes that are out of service have no false positives.
        _ if !candidate.baseline.works() && rate.value == 0.0 => "unknown".to_owned(),
        [value, high] if value == high => value,
        [value, high] if tuning.scenario.has_estimated_faults() => {
            match is_only_limit(rate) || value.starts_with('<') {
                true => format!("< {high}"),
                false => value,
            }
        }
        [value, high]
            if is_only_limit(rate) && (decides || rate.low == 0.0) || value.starts_with('<') =>
        {
            format!("at most {high}")
        }
        [value, high] if has_limit || decides => {
            format!("{value}, at most {}", high.split('/').next().unwrap_or_default())
        }
        [value, _] => value,
    }
}
