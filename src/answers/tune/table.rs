//! The table of `hbsim tune`: the chosen setting beside the goals and the current one.

use crate::analysis::tuning::{Candidate, GoalKind, Goals, Setting, Tuning};
use crate::answers::formats::ReportTable;
use crate::answers::long_term::is_only_limit;
use crate::base::units::numbers::{
    byte_rate, format_number, format_seconds, round_to_two_digits, short_duration, short_number,
};
use crate::model::scenario::Parameter;

/// Lower rates are not shown, because something else will go wrong first.
const NEGLIGIBLE: f64 = 0.001;

pub(super) fn comparison(tuning: &Tuning) -> ReportTable {
    let Tuning { chosen, current, goals, .. } = tuning;
    let detection = format!("detection time ({})", goals.detection_or_default().label());
    let figures = [&detection, "survives a pause of", "survives an outage of", "false positives", "messages"];
    let figures = figures.into_iter().chain(chosen.detection.failover.map(|_| "failover time (mean)"));
    // A long name of a parameter would make the table too wide.
    let short = |name: String| {
        if name.len() > 28 { name.rsplit('.').next().unwrap_or_default().to_owned() } else { name }
    };
    let names =
        values_of(tuning, chosen).into_iter().map(|(name, _)| short(name)).chain(figures.map(str::to_owned));
    let is_current = chosen.setting.assignments.is_empty();
    let heading = match (is_current, tuning.meets_goals()) {
        (true, _) => "your settings",
        (false, true) => "recommended",
        (false, false) => "nearest",
    };
    let mut columns = vec![("", names.collect()), (heading, cells(tuning, chosen, true))];
    columns.extend((goals.count() > 0).then(|| ("goal", judgements(tuning))));
    columns.extend((!is_current).then(|| ("before", cells(tuning, current, false))));
    let (headings, columns): (Vec<&str>, Vec<Vec<String>>) = columns.into_iter().unzip();
    let row = |row: usize| columns.iter().map(|column| column[row].clone()).collect();
    ReportTable::new(&headings, (0..columns[0].len()).map(row).collect())
}

/// The interval, the timeout and what else changes, with the names that the real system gives them.
fn values_of(tuning: &Tuning, Candidate { setting, .. }: &Candidate) -> Vec<(String, String)> {
    let [chosen, current] = [&tuning.chosen, &tuning.current].map(|candidate| &candidate.setting.scenario);
    let changes =
        |one: &Parameter| chosen.parameters_unlike(current).any(|(changed, _)| changed.name == one.name);
    let shown = setting.scenario.parameters.iter().filter(|one| one.role.is_some() || changes(one));
    let values: Vec<_> = shown.map(value_of).collect::<Option<_>>().unwrap_or_default();
    if values.is_empty() { times_of(setting) } else { values }
}

/// The name of a parameter, and its value as the system writes it.
pub(super) fn value_of(parameter: &Parameter) -> Option<(String, String)> {
    Some((parameter.name.clone(), parameter.format(parameter.value?)))
}

/// The interval and the timeout, with the names that hbsim gives them.
pub(super) fn times_of(setting: &Setting) -> Vec<(String, String)> {
    let own = [("interval", setting.interval()), ("timeout", setting.timeout())];
    own.map(|(name, span)| (name.to_owned(), format_seconds(span.seconds()))).to_vec()
}

/// A rate in the unit of the goal: `0.25/month`.
pub(super) fn rate_text(goals: &Goals, rate: f64) -> String {
    let goal = goals.rate_or_default();
    let negligible = NEGLIGIBLE * goal.limit.min(1.0);
    // More digits show on which side of the goal a rate is.
    let rounded = Some(round_to_two_digits(rate)).filter(|rounded| *rounded != goal.limit).unwrap_or(rate);
    match rate < negligible {
        true => format!("< {}/{}", format_number(negligible), goal.unit()),
        false => format!("{}/{}", format_number(rounded), goal.unit()),
    }
}

/// Without `all_limits`, an upper limit is only shown if the estimate would seem to meet a goal that is missed.
fn cells(tuning @ Tuning { goals, .. }: &Tuning, candidate: &Candidate, all_limits: bool) -> Vec<String> {
    let (time, rate, traffic) =
        (candidate.detection.time, candidate.false_positives(goals), candidate.baseline);
    let limit = goals.detection_or_default().limit.seconds();
    // Long times are in seconds, like the goal. More digits show on which side of it a time is.
    let short = |time: f64| match time {
        100.0..f64::INFINITY => format!("{} s", short_number(time)),
        _ => short_duration(time),
    };
    let duration = |time: f64| if short(time) == short(limit) { format_seconds(time) } else { short(time) };
    let detection = match [time.value, time.high].map(duration) {
        [value, high] if value == high || !(all_limits || (time.value..=time.high).contains(&limit)) => value,
        [value, _] if time.high.is_infinite() => format!("{value} or more"),
        [value, high] => format!("{value}, at most {high}"),
    };
    let decides = (rate.value..=rate.high).contains(&goals.rate_or_default().limit);
    let false_positives = match [rate.value, rate.high].map(|rate| rate_text(goals, rate)) {
        // Nodes that are out of service have no false positives.
        _ if !candidate.baseline.works() && rate.value == 0.0 => "unknown".to_owned(),
        [value, high] if value == high => value,
        [value, high] if is_only_limit(rate) && (decides || rate.low == 0.0) || value.starts_with('<') => {
            format!("at most {high}")
        }
        [value, high] if all_limits || decides => {
            format!("{value}, at most {}", high.split('/').next().unwrap_or_default())
        }
        [value, _] => value,
    };
    let survival = candidate.risks.survival;
    let [pause, outage] = [survival.pause, survival.outage]
        .map(|seconds| if seconds.is_finite() { format_seconds(seconds) } else { "any length".to_owned() });
    let mut messages = format!("{}/s", short_number(traffic.messages_per_s));
    if all_limits {
        messages += &format!(", {}", byte_rate(traffic.bytes_per_s));
    }
    let values = values_of(tuning, candidate).into_iter().map(|(_, value)| value);
    let failover = candidate.detection.failover.map(short);
    values.chain([detection, pause, outage, false_positives, messages]).chain(failover).collect()
}

fn judgements(tuning @ Tuning { chosen: candidate, goals, .. }: &Tuning) -> Vec<String> {
    let judged = |goal: Option<String>, is_met: Option<bool>| match goal.zip(is_met) {
        Some((goal, is_met)) => format!("{goal}: {}", if is_met { "met" } else { "not met" }),
        None => String::new(),
    };
    let survived = |seconds: f64| {
        let goal = goals.survival.map(|span| span.seconds());
        judged(goal.map(format_seconds), goal.map(|goal| seconds >= goal))
    };
    let limit = goals.detection.map(|goal| format!("< {}", format_seconds(goal.limit.seconds())));
    let mut cells = vec![String::new(); values_of(tuning, candidate).len()];
    cells.extend([
        judged(limit, candidate.meets(GoalKind::Detection, goals)),
        survived(candidate.risks.survival.pause),
        survived(candidate.risks.survival.outage),
        judged(
            goals.false_positives.map(|goal| goal.to_string()),
            candidate.meets(GoalKind::FalsePositives, goals),
        ),
        judged(goals.messages.map(|goal| goal.to_string()), candidate.meets(GoalKind::Messages, goals)),
    ]);
    cells.extend(candidate.detection.failover.map(|_| String::new()));
    cells
}
