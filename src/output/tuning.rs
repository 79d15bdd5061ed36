//! The answer of `hbsim tune`.

mod data;

use std::collections::BTreeSet;

pub(crate) use data::write_tuning;

use crate::metrics::Statistic;
use crate::report::chart::{AxisUnit, Chart, Curve, Drawing, NumberAxis, VerticalLine};
use crate::report::{Block, Report, ReportTable, Section};
use crate::tuning::{Candidate, DetectionGoal, FalsePositivesGoal, Tuning};
use crate::units::numbers::{
    byte_rate, counted, format_number, format_seconds, percent, round_to_two_digits, short_duration,
    short_number, sort_by_number,
};

/// Lower rates are not shown, because something else will go wrong first.
const NEGLIGIBLE: f64 = 0.001;

/// The result of a search.
pub(crate) fn tuning_report(tuning: &Tuning) -> Report {
    let Tuning { chosen, scenario, goals, .. } = tuning;
    let mut overview = Vec::new();
    if !scenario.evidence.is_empty() && scenario.parameters.is_empty() {
        overview.push(Block::Paragraph("The real system has no settings for these values.".to_owned()));
    }
    let lines = lines_to_paste(chosen);
    if chosen.meets(goals) && !lines.is_empty() {
        overview.push(Block::Code(lines.join("\n")));
    }
    overview.push(Block::Table(comparison(tuning)));
    let paragraphs = if chosen.meets(goals) { reasons(tuning) } else { options(tuning) };
    overview.extend(paragraphs.into_iter().filter(|text| !text.is_empty()).map(Block::Paragraph));
    overview.extend(
        scenario.conditions.iter().flat_map(|conditions| &conditions.notes).cloned().map(Block::Note),
    );
    overview.extend(other_conditions(tuning).map(Block::Paragraph));
    overview.extend(chart(tuning).map(Block::Chart));
    Report {
        title: scenario.name.clone(),
        question: "Which interval and which timeout?".to_owned(),
        answer: answer(tuning),
        setup: format!(
            "Scenario {} with {}, {}.{}",
            scenario.name,
            counted(scenario.cluster().members.into(), "node"),
            scenario.conditions_text(),
            super::setup::evidence_text(scenario)
        ),
        overview,
        details: vec![Section::new(
            "Each interval with its longest timeout",
            other_intervals(tuning).map(Block::Table),
        )],
        footer: vec![match chosen.simulated {
            None => "All figures are calculated. Goals are judged by their upper limits.".to_owned(),
            Some((crashes, _)) => format!(
                "The detection time is from {}; those of other settings are estimated. Goals are judged by upper limits.",
                counted(crashes as f64, "simulated crash")
            ),
        }],
        missed_goal: !chosen.meets(goals),
        data: data::table(tuning),
        ..Report::default()
    }
    .with_object(&data::object(tuning))
}

fn goals_of(tuning: &Tuning) -> (DetectionGoal, FalsePositivesGoal) {
    (
        tuning.goals.detection.unwrap_or(DetectionGoal::NONE),
        tuning.goals.false_positives.unwrap_or(FalsePositivesGoal::NONE),
    )
}

fn answer(tuning: &Tuning) -> String {
    let Tuning { chosen, goals, .. } = tuning;
    let (detection, false_positives) = goals_of(tuning);
    if chosen.meets(goals) {
        let why = match (goals.detection, goals.false_positives) {
            (Some(_), Some(_)) => "That meets both goals with the fewest messages.".to_owned(),
            (Some(_), None) => {
                format!(
                    "That is fast enough, but false positives ({}) have no goal: add --false-positives.",
                    rate_text(tuning, chosen.false_positives.value)
                )
            }
            (None, _) => "That is the shortest timeout that meets the goal.".to_owned(),
        };
        // Only an estimate is known of the current detection time if that needs a simulation.
        let is_fine =
            chosen.simulated.is_none() && tuning.current.as_ref().is_some_and(|current| current.meets(goals));
        let before = if is_fine { " The setting before is good enough, too." } else { "" };
        return format!("Use {}. {why}{before}", setting_text(chosen));
    }
    let fast = format!(
        "detect a crash within {} ({})",
        format_seconds(detection.limit.seconds()),
        detection.label()
    );
    let safe = match goals.false_positives {
        Some(goal) => {
            format!("have less than {} per {}", counted(goal.limit, "false positive"), false_positives.unit())
        }
        None => "tolerate a lost heartbeat".to_owned(),
    };
    match (goals.detection, chosen.meets_detection(goals)) {
        (None, _) => format!("No timeout is shown to {safe}."),
        (_, true) => format!("No setting is shown to {fast} and {safe}."),
        (_, false) => format!("No setting is shown to {fast}."),
    }
}

fn setting_text(candidate: &Candidate) -> String {
    let [interval, timeout] =
        [candidate.interval, candidate.timeout].map(|span| format_seconds(span.seconds()));
    format!("an interval of {interval} and a timeout of {timeout}")
}

/// The lines for the configuration of the real system, or else the options for hbsim.
fn lines_to_paste(candidate: &Candidate) -> Vec<String> {
    let lines = candidate.setting.scenario.lines_to_paste();
    let option =
        |set: &String| if set.contains('"') { format!("--set '{set}'") } else { format!("--set {set}") };
    if lines.is_empty() { candidate.setting.assignments.iter().map(option).collect() } else { lines }
}

/// A rate in the unit of the goal: `0.25/month`.
fn rate_text(tuning: &Tuning, rate: f64) -> String {
    let goal = goals_of(tuning).1;
    let negligible = NEGLIGIBLE * goal.limit.min(1.0);
    // More digits show on which side of the goal a rate is.
    let rounded = Some(round_to_two_digits(rate)).filter(|rounded| *rounded != goal.limit).unwrap_or(rate);
    match rate {
        f64::INFINITY => "without limit".to_owned(),
        _ if rate < negligible => format!("< {}/{}", format_number(negligible), goal.unit()),
        _ => format!("{}/{}", format_number(rounded), goal.unit()),
    }
}

/// The names of [`figures`].
fn figure_names(tuning: &Tuning) -> [String; 5] {
    let detection = format!("detection time ({})", goals_of(tuning).0.label());
    ["interval", "timeout", &detection, "false positives", "messages"].map(str::to_owned)
}

fn figures(tuning: &Tuning, candidate: &Candidate) -> [String; 5] {
    let Candidate { detection, false_positives, .. } = candidate;
    let time = |seconds: f64| if seconds.is_finite() { short_duration(seconds) } else { "never".to_owned() };
    let with_limit =
        |value: String, high: String| if value == high { value } else { format!("{value}, at most {high}") };
    let [rate, highest_rate] =
        [false_positives.value, false_positives.high].map(|rate| rate_text(tuning, rate));
    [
        format_seconds(candidate.interval.seconds()),
        format_seconds(candidate.timeout.seconds()),
        match detection.high {
            f64::INFINITY if detection.value.is_finite() => format!("{} or more", time(detection.value)),
            high if candidate.simulated.is_some() => with_limit(time(detection.value), time(high)),
            high => time(high),
        },
        // Where the estimate misses the goal already, its upper limit says nothing new.
        match highest_rate.split_once('/') {
            Some((high, _)) if rate != highest_rate && false_positives.value < goals_of(tuning).1.limit => {
                with_limit(rate, high.to_owned())
            }
            _ => rate,
        },
        format!("{}/s, {}", short_number(candidate.messages_per_s), byte_rate(candidate.bytes_per_s)),
    ]
}

/// The chosen setting beside the goals and the current one.
fn comparison(tuning: &Tuning) -> ReportTable {
    let Tuning { chosen, goals, .. } = tuning;
    let status = |is_met| if is_met { "met" } else { "not met" };
    let mut judged = <[String; 5]>::default();
    if let Some(goal) = goals.detection {
        judged[2] =
            format!("< {}: {}", format_seconds(goal.limit.seconds()), status(chosen.meets_detection(goals)));
    }
    if let Some(goal) = goals.false_positives {
        judged[3] = format!("{goal}: {}", status(chosen.meets_false_positives(goals)));
    }
    let mut columns = vec![figure_names(tuning), figures(tuning, chosen), judged];
    columns.extend(tuning.current.iter().map(|current| figures(tuning, current)));
    let headings = ["", if chosen.meets(goals) { "recommended" } else { "nearest" }, "goal", "before"];
    let row = |row: usize| columns.iter().map(|column| column[row].clone()).collect();
    ReportTable::new(&headings[..columns.len()], (0..5).map(row).collect())
}

/// The main causes of false positives: `host updates (80 %) and network outages (20 %)`.
fn causes_text(candidate: &Candidate) -> Option<String> {
    let main: Vec<_> = candidate.causes.iter().take(2).collect();
    if main.first()?.share >= 0.9 {
        return Some(main[0].name.clone());
    }
    let with_share = main.iter().map(|cause| format!("{} ({:.0} %)", cause.name, 100.0 * cause.share));
    Some(with_share.collect::<Vec<_>>().join(" and "))
}

/// Why the recommendation is as it is, and what to beware of.
fn reasons(tuning: &Tuning) -> Vec<String> {
    let chosen = &tuning.chosen;
    let mut sentences: Vec<String> = Vec::new();
    if chosen.false_positives.value >= NEGLIGIBLE {
        sentences.extend(
            causes_text(chosen).map(|causes| format!("The remaining false positives come from {causes}.")),
        );
        sentences.extend(at_once(chosen));
    }
    if let Some(cheaper) = &tuning.cheaper {
        let reason = match causes_text(cheaper) {
            Some(causes) if cheaper.heartbeats > 1 => {
                let rate = rate_text(tuning, cheaper.false_positives.high);
                let is_named = sentences.iter().any(|sentence| sentence.contains(&causes));
                format!(
                    "false positives could reach {rate}{}",
                    if is_named { String::new() } else { format!(", from {causes}") }
                )
            }
            _ => "one lost heartbeat could cause a false positive".to_owned(),
        };
        sentences
            .push(format!("With an interval of {}, {reason}.", format_seconds(cheaper.interval.seconds())));
    }
    if tuning.scenario.topology_properties().detects_failures_itself() {
        sentences
            .push("With SWIM, the rate of false positives is an estimate and not an upper limit.".to_owned());
    }
    let warnings = tuning.scenario.traps().into_iter().map(|trap| format!("Warning: {trap}."));
    [sentences.join(" ")].into_iter().chain(warnings).collect()
}

fn at_once(candidate: &Candidate) -> Option<String> {
    let nodes = format_number(candidate.at_once.into());
    (candidate.at_once > 1).then(|| format!("A paused or isolated observer can cause {nodes} at once."))
}

/// Why no setting meets the goals, and what it would take.
fn options(tuning: &Tuning) -> Vec<String> {
    let Tuning { chosen, goals, .. } = tuning;
    let mut paragraphs = Vec::new();
    if !chosen.meets_detection(goals) {
        paragraphs.push(match (chosen.simulated, chosen.detection.high) {
            (Some((_, undetected)), f64::INFINITY) if undetected > 0.0 => {
                format!("Cause: {} of the crashes are never detected.", percent(undetected))
            }
            (_, f64::INFINITY) if goals_of(tuning).0.statistic == Statistic::Quantile(1.0) => {
                "Cause: this detection time must be simulated, and no simulation shows a maximum. Use p99 or p999.".to_owned()
            }
            (_, f64::INFINITY) => "Cause: there are too few crashes for an upper limit. Add crashes or --replications.".to_owned(),
            (_, high) => format!("The fastest setting that was found needs {}.", short_duration(high)),
        });
    }
    if chosen.meets_false_positives(goals) {
        return paragraphs;
    }
    let causes = causes_text(chosen).unwrap_or_else(|| "single lost heartbeats".to_owned());
    paragraphs.push(
        [format!("The false positives come from {causes}.")]
            .into_iter()
            .chain(at_once(chosen))
            .collect::<Vec<_>>()
            .join(" "),
    );
    let how = |candidate: &Candidate| {
        let varied =
            candidate.setting.scenario.parameters.iter().filter(|parameter| parameter.role.is_some());
        let values: Vec<String> =
            varied.filter_map(|one| Some(format!("{}={}", one.name, one.format(one.value?)))).collect();
        if values.is_empty() { setting_text(candidate) } else { values.join(" and ") }
    };
    match &tuning.slower {
        Some(slower) => paragraphs.push(format!(
            "Option: accept a detection time of {}, and use {}.",
            short_duration(slower.detection.high),
            how(slower)
        )),
        None => paragraphs.push(
            "No permitted timeout is shown to avoid them. A value that is given with --set is not varied."
                .to_owned(),
        ),
    }
    if let Some((without, cause)) = tuning.without_cause.as_ref().zip(chosen.causes.first()) {
        paragraphs.push(format!("Option: avoid {}, and use {}.", cause.name, how(without)));
    }
    let named = [chosen].into_iter().chain(&tuning.slower).chain(&tuning.without_cause);
    let traps: BTreeSet<String> = named.flat_map(|candidate| candidate.setting.scenario.traps()).collect();
    paragraphs.extend(traps.iter().map(|trap| format!("Warning: {trap}.")));
    paragraphs
}

/// What the recommendation delivers if the conditions are worse than assumed.
fn other_conditions(tuning: &Tuning) -> Option<String> {
    if !tuning.chosen.meets(&tuning.goals) {
        return None;
    }
    let Some((added, tolerant)) = &tuning.rare_events else {
        let own = tuning.scenario.conditions.as_ref().map(|conditions| conditions.name.as_str());
        let others = tuning.elsewhere.iter().filter(|(name, _)| own != Some(name));
        let rates: Vec<String> =
            others.map(|(name, rate)| format!("{name} {}", rate_text(tuning, *rate))).collect();
        return (!rates.is_empty())
            .then(|| format!("False positives in other conditions: {}.", rates.join(", ")));
    };
    let remedy = tolerant.as_ref().map(|tolerant| {
        format!(" A timeout of {} would tolerate them.", format_seconds(tolerant.timeout.seconds()))
    });
    Some(format!(
        "Rare events such as host updates are not included. In a cloud zone they would raise the false positives by {}.{}",
        rate_text(tuning, *added),
        remedy.unwrap_or_default()
    ))
}

fn other_intervals(tuning: &Tuning) -> Option<ReportTable> {
    let rows: Vec<_> =
        tuning.by_interval.iter().map(|candidate| figures(tuning, candidate).to_vec()).collect();
    (rows.len() > 1).then(|| ReportTable::new(&figure_names(tuning).map(|name| format!("#{name}")), rows))
}

/// The false positives by interval, if they vary.
fn chart(tuning: &Tuning) -> Option<Chart> {
    let Tuning { chosen, goals, .. } = tuning;
    let goal = goals.false_positives?;
    let all = tuning.by_interval.iter().chain([chosen]).chain(&tuning.cheaper);
    let point = |candidate: &Candidate| {
        [candidate.interval.seconds(), candidate.false_positives.high.max(NEGLIGIBLE * goal.limit)]
    };
    let mut points: Vec<[f64; 2]> = all.map(point).filter(|[_, rate]| rate.is_finite()).collect();
    sort_by_number(&mut points, |point| point[0]);
    let (first, last) = (*points.first()?, *points.last()?);
    let curve = |name: &str, points| Curve { name: name.to_owned(), points, ..Curve::default() };
    let axis = |label: String, unit| NumberAxis { label, unit, logarithmic: true };
    let interval = chosen.interval.seconds();
    (first[0] < last[0] && first[1] != last[1] && chosen.meets_detection(goals)).then(|| Chart {
        title: match chosen.meets(goals) {
            true => format!("An interval of {} is short enough", format_seconds(interval)),
            false => "More heartbeats do not reach the goal".to_owned(),
        },
        summary: "Each interval has the longest timeout that is fast enough. Lower rates are drawn at a thousandth of the goal.".to_owned(),
        drawing: Drawing::Curves {
            x: axis("interval".to_owned(), AxisUnit::Seconds),
            y: axis(format!("false positives per {}", goal.unit()), AxisUnit::Number),
            curves: vec![curve("calculated", points), curve("goal", vec![[first[0], goal.limit], [last[0], goal.limit]])],
            vertical_lines: vec![VerticalLine { at: interval, label: format_seconds(interval) }],
        },
    })
}
