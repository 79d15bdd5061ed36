//! The report page of a comparison, with or without common conditions.

mod differences;
mod side_by_side;

use crate::numbers::{format_number, format_seconds};
use crate::output::ComparedScenario;
use crate::output::charts::{format_estimate, is_bound, section, table, version};
use crate::output::comparison::COLUMN_EXPLANATIONS;
use crate::output::{Page, Section};

/// Texts of the page that do not come from the results.
pub struct ComparisonPageTexts {
    /// The command that repeats the comparison.
    pub command: String,
}

/// The axis label of the rate of false positives.
const FALSE_POSITIVES_LABEL: &str = "false positives per node and day";

/// The page that compares scenarios with the first of them.
pub fn comparison_page(compared: &[ComparedScenario], texts: ComparisonPageTexts) -> Page {
    let all: Vec<&ComparedScenario> = compared.iter().collect();
    let mut sections = vec![side_by_side::side_by_side(&all, "")];
    sections.extend(side_by_side::scatter(&all, ""));
    sections.extend(differences::differences_section(compared));
    sections.push(measures_table(&all));
    let names: Vec<&str> = compared.iter().map(|one| one.summary.name.as_str()).collect();
    let title = match names[..] {
        [one, other] => format!("{one} and {other}"),
        _ => format!("Comparison of {} scenarios", format_number(names.len() as f64)),
    };
    let subtitle = if names.len() <= MAX_NAMES { names.join(", ") } else { String::new() };
    let mut facts = vec![
        ("Scenarios".to_owned(), format_number(compared.len() as f64)),
        ("Crashes".to_owned(), ComparedScenario::crashes_text(compared)),
    ];
    facts.extend(runs_fact(&all));
    let digests = compared.iter().map(|one| format!("{}: digest {}", one.summary.name, one.summary.digest));
    let foot = std::iter::once(texts.command).chain(digests).chain([version()]).collect();
    Page { title, subtitle, headline: headline(&all), facts, sections, footer: foot }
}

/// The subtitle lists the scenarios only up to this number.
const MAX_NAMES: usize = 12;

fn runs_fact(compared: &[&ComparedScenario]) -> Option<(String, String)> {
    let counts = || compared.iter().map(|one| one.summary.replications);
    let (min, max) = (counts().min()?, counts().max()?);
    let range = match min == max {
        true => format_number(f64::from(min)),
        false => format!("{} to {}", format_number(f64::from(min)), format_number(f64::from(max))),
    };
    let warning = if min < 10 { "; with fewer than 10 the intervals are unreliable" } else { "" };
    Some(("Runs per scenario".to_owned(), format!("{range}{warning}")))
}

/// Names the scenarios with the fastest detection, the fewest false positives and the fewest messages.
fn headline(compared: &[&ComparedScenario]) -> String {
    let mut sentences = Vec::new();
    let lowest = |name: &str| {
        let of = |one: &&ComparedScenario| Some((one.summary.name.clone(), one.estimate(name)?));
        let known = compared.iter().filter_map(of);
        known.min_by(|(_, one), (_, other)| one.value.total_cmp(&other.value))
    };
    if let Some((name, estimate)) = lowest("detection_s_mean") {
        sentences.push(format!(
            "{name} detects crashes fastest, after {} on average.",
            format_seconds(estimate.value)
        ));
    }
    let rates: Vec<_> = compared
        .iter()
        .filter_map(|one| Some((&one.summary.name, one.estimate("false_positives_per_node_day")?)))
        .collect();
    let none_seen = rates.iter().filter(|(_, estimate)| is_bound(*estimate)).count();
    sentences.extend(match (none_seen, lowest("false_positives_per_node_day")) {
        (_, None) => None,
        (0, Some((name, estimate))) => Some(format!(
            "{name} has the fewest false positives: {} per node and day.",
            format_number(estimate.value)
        )),
        (count, _) if count == rates.len() => Some("No scenario had a false positive.".to_owned()),
        (count, _) => Some(format!(
            "{} of {} scenarios had no false positive.",
            format_number(count as f64),
            format_number(rates.len() as f64)
        )),
    });
    if let Some((name, estimate)) = lowest("messages_per_s") {
        let rate = format_number(estimate.value);
        let same = |one: &&ComparedScenario| {
            one.estimate("messages_per_s").is_some_and(|other| format_number(other.value) == rate)
        };
        sentences.push(match compared.iter().all(same) {
            true => format!("All scenarios send {rate} messages per second."),
            false => format!("{name} sends the fewest messages: {rate} per second."),
        });
    }
    sentences.join(" ")
}

/// The table of all scenarios.
fn measures_table(compared: &[&ComparedScenario]) -> Section {
    let columns = [
        "scenario",
        "#crashes detected",
        "#detection by first observer",
        "#detection time, mean",
        "#detection time, p99",
        "#detection by all observers",
        "#false positives per node and day",
        "#messages per second",
        "#busiest / mean",
    ];
    let row = |one: &&ComparedScenario| {
        let cell = |name: &str, format: fn(f64) -> String| {
            one.estimate(name).map_or("-".to_owned(), |estimate| format_estimate(estimate, format))
        };
        vec![
            one.summary.name.clone(),
            format!("{}/{}", cell("detected", format_number), cell("crashes", format_number)),
            cell("detection_first_s_mean", format_seconds),
            cell("detection_s_mean", format_seconds),
            cell("detection_s_p99", format_seconds),
            cell("detection_all_s_mean", format_seconds),
            cell("false_positives_per_node_day", format_number),
            cell("messages_per_s", format_number),
            cell("load_imbalance", format_number),
        ]
    };
    let mut section = section("All measures", vec!["95 % intervals are in brackets.".to_owned()]);
    section.notes = COLUMN_EXPLANATIONS.map(str::to_owned).to_vec();
    let all = table(&columns, compared.iter().map(row).collect());
    section.with_table(all, "scenarios are in summary.csv")
}
