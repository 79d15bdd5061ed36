//! The report page of a search: the chosen setting, and the trade-offs between all settings.

use std::io;

use crate::numbers::{format_number, format_seconds};
use crate::output::charts::{
    finite_interval, logarithmic, number_axis, round_for_chart, section, table, time_axis, version,
};
use crate::output::pareto;
use crate::output::tuning::{verdict_text, write_settings_csv};
use crate::output::{Page, Section};
use crate::report::chart::{Chart, Drawing, ScatterPoint};
use crate::statistics::Interval;
use crate::tuning::{FalsePositivesGoal, Goals, TuningResult};

/// Texts of the page besides the settings. The results folder contains all of them.
pub struct TuningPageTexts {
    /// The name of the scenario.
    pub scenario: String,
    /// The searched ranges.
    pub searched: Vec<String>,
    /// The result in sentences.
    pub verdict: String,
    /// The command that repeats the search.
    pub command: String,
    /// The digest of all results.
    pub digest: String,
}

/// A row of `settings.csv`.
struct TriedSetting {
    labels: Vec<String>,
    messages: f64,
    detection: GoalEstimate,
    false_positives: GoalEstimate,
    calculated: Option<f64>,
    goals: [String; 2],
    on_front: bool,
    is_knee: bool,
    is_chosen: bool,
}

/// The estimate that a goal refers to.
struct GoalEstimate {
    value: f64,
    interval: Option<Interval>,
}

/// The page of a search that has just ended. It is made from the CSV table, so it is the same as a page made later.
pub fn tuning_page(found: &TuningResult, goals: &Goals, texts: TuningPageTexts) -> io::Result<Page> {
    let mut settings = Vec::new();
    write_settings_csv(found, goals, &mut settings)?;
    Ok(tuning_page_from_csv(&settings[..], goals, texts)?)
}

/// The result of a search in sentences, as stored in its results folder.
pub fn tuning_verdict(found: &TuningResult, goals: &Goals, command: &str) -> String {
    verdict_text(found, goals, command)
}

/// The page for the settings in `settings.csv`.
pub fn tuning_page_from_csv(
    settings: impl io::Read,
    goals: &Goals,
    texts: TuningPageTexts,
) -> csv::Result<Page> {
    let (keys, settings) = read_settings(settings)?;
    let mut lines = texts.verdict.lines().filter(|line| !line.trim().is_empty()).peekable();
    let mut headline = lines.next().unwrap_or_default().to_owned();
    // The indented lines describe the goals.
    while let Some(line) = lines.next_if(|line| line.starts_with(' ')) {
        headline.push_str("; ");
        headline.push_str(line.trim());
    }
    headline.push('.');
    let rest: Vec<String> = lines.map(|line| line.trim().to_owned()).collect();
    let goal_of = |goal: Option<String>| goal.unwrap_or_else(|| "none".to_owned());
    let facts = vec![
        ("Detection".to_owned(), goal_of(goals.detection.as_ref().map(ToString::to_string))),
        ("False positives".to_owned(), goal_of(goals.false_positives.map(|goal| goal.to_string()))),
        ("Searched".to_owned(), texts.searched.join(", ")),
        ("Settings simulated".to_owned(), format_number(settings.len() as f64)),
    ];
    let mut sections = vec![section("Result", rest)];
    sections.extend(cost_section(&keys, &settings, goals));
    sections.push(settings_table(&keys, &settings, goals));
    Ok(Page {
        title: format!("Best setting for {}", texts.scenario),
        subtitle: "The setting that meets the goals with the fewest messages.".to_owned(),
        headline,
        facts,
        sections,
        footer: vec![texts.command, format!("digest {}", texts.digest), version()],
    })
}

/// Reads the names of the searched keys and all settings.
fn read_settings(table: impl io::Read) -> csv::Result<(Vec<String>, Vec<TriedSetting>)> {
    let mut table = csv::Reader::from_reader(table);
    let headings: Vec<String> = table.headers()?.iter().map(str::to_owned).collect();
    let keys = headings.iter().take_while(|heading| *heading != "replications").count();
    let mut settings = Vec::new();
    for row in table.records() {
        let row = row?;
        let cell = |position: usize| row.get(keys + position).unwrap_or_default();
        let number = |position: usize| cell(position).parse::<f64>().ok();
        let estimate = |position: usize| GoalEstimate {
            // The cell is empty if no crash was detected.
            value: number(position).unwrap_or(f64::NAN),
            interval: number(position + 1)
                .map(|low| Interval { low, high: number(position + 2).unwrap_or(f64::INFINITY) }),
        };
        let is = |position: usize| cell(position) == "true";
        settings.push(TriedSetting {
            labels: row.iter().take(keys).map(str::to_owned).collect(),
            messages: number(4).unwrap_or(f64::NAN),
            detection: estimate(5),
            false_positives: estimate(8),
            calculated: number(11),
            goals: [cell(12).to_owned(), cell(13).to_owned()],
            on_front: is(14),
            is_knee: is(15),
            is_chosen: is(16),
        });
    }
    Ok((headings[..keys].to_vec(), settings))
}

/// The maximum number of points.
const MAX_POINTS: usize = 1000;

/// The charts of detection time and false positives against messages.
fn cost_section(keys: &[String], settings: &[TriedSetting], goals: &Goals) -> Option<Section> {
    let statistic = goals.detection.as_ref().map_or("p99".to_owned(), |goal| goal.statistic());
    let mut charts = Vec::new();
    let limit = goals.detection.as_ref().map(|goal| goal.limit.seconds());
    let detection =
        |one: &TriedSetting| (one.detection.value, finite_interval(one.detection.interval), false);
    charts.extend(chart(
        (keys, settings),
        &format!("Detection {statistic} against messages"),
        time_axis(format!("detection {statistic}")),
        (&detection, limit.map(|limit| (limit, format_seconds(limit)))),
    ));
    let goal = goals.false_positives.unwrap_or(FalsePositivesGoal::NONE);
    let label = format!("false positives per {}", goal.unit());
    let false_positives = |one: &TriedSetting| match (one.calculated, one.false_positives.interval) {
        (Some(rate), _) => (rate, None, false),
        (None, Some(ends)) if one.false_positives.value == 0.0 => (ends.high, None, true),
        (None, ends) => (one.false_positives.value, finite_interval(ends), false),
    };
    let limit = goals.false_positives.map(|goal| (goal.limit, goal.format_rate(goal.limit)));
    charts.extend(chart(
        (keys, settings),
        &format!("F{} against messages", &label[1..]),
        logarithmic(number_axis(label)),
        (&false_positives, limit),
    ));
    let text = "Each point is a setting. Points further left need fewer messages, and lower points are better. No setting \
    is better in both than those on the line. The table marks the Pareto front of all three values. Rates of false \
    positives are calculated where theory knows them. Otherwise, where none was seen, the point marks the upper \
    limit at 95 % confidence.";
    let is_some = !charts.is_empty();
    is_some.then(|| Section { charts, ..section("Trade-offs", vec![text.to_owned()]) })
}

/// The plotted value of a setting, its interval, and whether the value is only an upper limit.
type PlottedValue<'a> = &'a dyn Fn(&TriedSetting) -> (f64, Option<[f64; 2]>, bool);

fn chart(
    (keys, settings): (&[String], &[TriedSetting]),
    title: &str,
    y: crate::report::chart::NumberAxis,
    (of, limit): (PlottedValue<'_>, Option<(f64, String)>),
) -> Option<Chart> {
    let is_drawn = |one: &&TriedSetting| {
        let (value, ..) = of(one);
        one.messages > 0.0 && value.is_finite() && (value > 0.0 || !y.logarithmic)
    };
    let mut all: Vec<&TriedSetting> = settings.iter().filter(is_drawn).collect();
    // If there are too many, keep the most important ones.
    all.sort_by_key(|one| !(one.is_chosen || one.is_knee || one.on_front));
    all.truncate(MAX_POINTS);
    if all.is_empty() {
        return None;
    }
    let group = |one: &TriedSetting| match one.goals.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [detection, false_positives] if detection == "missed" || false_positives == "missed" => {
            "a goal is missed"
        }
        [detection, false_positives] if detection == "open" || false_positives == "open" => {
            "a goal is undecided"
        }
        _ => "all goals are met",
    };
    // The front of the two plotted values. The table shows the front of all three values.
    let on_front = pareto::pareto_front(&all.iter().map(|one| [one.messages, of(one).0]).collect::<Vec<_>>());
    let point = |(one, on_front): (&&TriedSetting, &bool)| {
        let (value, y_range, is_bound) = of(one);
        let marks = [(one.is_chosen, "chosen"), (one.is_knee, "knee")];
        let marks: Vec<&str> = marks.into_iter().filter(|(is, _)| *is).map(|(_, mark)| mark).collect();
        ScatterPoint {
            x: round_for_chart(one.messages),
            x_range: None,
            y: round_for_chart(value),
            y_range,
            is_bound,
            group: group(one).to_owned(),
            tooltip: format!(
                "{}: {} messages per second, detection {}, false positives {}",
                setting_text(keys, one),
                format_number(one.messages),
                one.detection_text(),
                one.false_positives_text()
            ),
            on_front: *on_front,
            label: marks.join(", "),
        }
    };
    let points: Vec<ScatterPoint> = all.iter().zip(&on_front).map(point).collect();
    let goal =
        limit.as_ref().map_or_else(String::new, |(_, limit)| format!(" The goal is less than {limit}."));
    let summary = format!("{} settings.{goal}", format_number(points.len() as f64));
    let title =
        limit.map_or_else(|| title.to_owned(), |(_, limit)| format!("{title} (goal: less than {limit})"));
    let drawing = Drawing::Points { x: logarithmic(number_axis("messages per second")), y, points };
    Some(Chart { title, summary, drawing })
}

fn setting_text(keys: &[String], one: &TriedSetting) -> String {
    let pairs = keys.iter().zip(&one.labels).filter(|(_, label)| !label.is_empty());
    pairs.map(|(key, label)| format!("{key} = {label}")).collect::<Vec<_>>().join(", ")
}

impl TriedSetting {
    fn detection_text(&self) -> String {
        self.detection.format(format_seconds)
    }

    fn false_positives_text(&self) -> String {
        match self.calculated {
            Some(rate) => format!("{} calculated", format_number(rate)),
            None => self.false_positives.format(format_number),
        }
    }
}

impl GoalEstimate {
    fn format(&self, format_value: fn(f64) -> String) -> String {
        if self.value.is_nan() {
            return "-".to_owned();
        }
        crate::output::charts::format_estimate(
            crate::statistics::Estimate { value: self.value, interval: self.interval },
            format_value,
        )
    }
}

fn settings_table(keys: &[String], settings: &[TriedSetting], goals: &Goals) -> Section {
    let statistic = goals.detection.as_ref().map_or("p99".to_owned(), |goal| goal.statistic());
    let unit = goals.false_positives.unwrap_or(FalsePositivesGoal::NONE).unit();
    let mut columns: Vec<String> = keys.to_vec();
    columns.extend(["#messages per second".to_owned(), format!("#detection {statistic}"), "goal".to_owned()]);
    columns.extend([format!("#false positives per {unit}"), "goal".to_owned(), String::new()]);
    let mut all: Vec<&TriedSetting> = settings.iter().collect();
    // The front comes first, and cheaper settings come before others.
    let key = |one: &&TriedSetting| !(one.is_chosen || one.on_front);
    all.sort_by(|one, other| key(one).cmp(&key(other)).then(one.messages.total_cmp(&other.messages)));
    let row = |one: &&TriedSetting| {
        let marks = [(one.on_front, "front"), (one.is_knee, "knee"), (one.is_chosen, "chosen")];
        let marks: Vec<&str> = marks.into_iter().filter(|(is, _)| *is).map(|(_, mark)| mark).collect();
        let [detection, false_positives] = &one.goals;
        let mut cells = one.labels.clone();
        cells.extend([
            format_number(one.messages),
            one.detection_text(),
            detection.clone(),
            one.false_positives_text(),
            false_positives.clone(),
        ]);
        cells.push(marks.join(", "));
        cells
    };
    let names: Vec<&str> = columns.iter().map(String::as_str).collect();
    let text = "The settings on the Pareto front come first: no other setting is better in messages, detection time and \
    false positives together.";
    section("All settings", vec![text.to_owned()])
        .with_table(table(&names, all.iter().map(row).collect()), "settings are in settings.csv")
}
