//! The answer of `hbsim tune`.

mod data;
mod table;

pub(crate) use data::write_tuning;

use super::charts::{error_bar, number_axis};
use super::long_term::{at_once_sentence, causes_sentence, caveats, rate_sentence};
use super::setup::{evidence_text, list_text};
use crate::analysis::tuning::{Advice, Candidate, GoalKind, Tuning};
use crate::answers::formats::chart::{Chart, Drawing};
use crate::answers::formats::{Block, Report, Section};
use crate::base::statistics::Estimate;
use crate::base::units::numbers::{counted, format_seconds, percent, short_duration};
use crate::model::faults::Failure;
use crate::model::metrics::{Disturbance, Statistic};
use table::{comparison, rate_text, times_of};

/// The result of a search.
pub(crate) fn tuning_report(tuning: &Tuning) -> Report {
    let scenario = &tuning.scenario;
    let mut overview = Vec::new();
    if tuning.advice == Advice::Change {
        overview.push(Block::Code(lines_of_advice(tuning).join("\n")));
    }
    overview.push(Block::Table(comparison(tuning)));
    let paragraphs = if tuning.meets_goals() { remarks(tuning) } else { options(tuning) };
    overview.extend(paragraphs.into_iter().filter(|text| !text.is_empty()).map(Block::Paragraph));
    overview.extend(
        scenario.conditions.iter().flat_map(|conditions| &conditions.notes).cloned().map(Block::Note),
    );
    let nodes = counted(scenario.cluster().members.into(), "node");
    Report {
        title: scenario.name.clone(),
        question: "Are the interval and the timeout good?".to_owned(),
        answer: answer(tuning),
        setup: format!("Scenario {} with {nodes}.{}", scenario.name, evidence_text(scenario)),
        overview,
        details: vec![Section::new("Causes of false positives", chart(tuning).map(Block::Chart))],
        missed_goal: !tuning.meets_goals(),
        data: data::table(tuning),
        ..Report::default()
    }
    .with_object(&data::object(tuning))
}

fn answer(tuning: &Tuning) -> String {
    let Tuning { chosen, goals, scenario, .. } = tuning;
    let conditions = scenario.conditions_text();
    let all_goals = match goals.count() {
        1 => "the goal",
        2 => "both goals",
        _ => "all goals",
    };
    let missed = chosen.misses(goals);
    let mut sentences = vec![match tuning.advice {
        Advice::Keep if goals.count() == 0 => review(tuning),
        Advice::Keep if chosen.setting.known_problems().is_empty() => {
            format!("Keep your settings. They meet {all_goals} {conditions}.")
        }
        Advice::Keep => format!("Your settings meet {all_goals} {conditions}."),
        Advice::Change => {
            let start =
                if for_stall(tuning).is_some() { "If the process is paused or cut off, use" } else { "Use" };
            format!("{start} {}. That meets {all_goals} {conditions}.", changes_text(tuning, chosen))
        }
        Advice::CheckFailed if goals.count() == 0 => format!("Your settings do not work {conditions}."),
        Advice::CheckFailed => {
            format!("Your settings are not shown to {} {conditions}.", goals_text(tuning, &missed))
        }
        Advice::NoSetting => {
            let named = if missed == [GoalKind::Detection] { &missed[..] } else { &GoalKind::ALL };
            let which = match &tuning.excluded {
                Some(other) if other.setting.is_advisable => "setting within the limits of --keep",
                Some(_) => "advisable setting",
                None => "setting",
            };
            format!("No {which} is shown to {} {conditions}.", goals_text(tuning, named))
        }
    }];
    sentences.extend(not_working_sentence(tuning));
    if tuning.advice == Advice::Change && goals.detection.is_none() {
        sentences.push(detection_sentence(tuning));
    }
    match for_stall(tuning).map(|candidate| stall_sentence(tuning, candidate)) {
        Some(sentence) if tuning.meets_goals() => sentences.insert(0, sentence),
        sentence => sentences.extend(sentence.or_else(|| unnoticed_stall_sentence(tuning))),
    }
    let lacks_margin =
        goals.detection.is_some_and(|goal| chosen.detection.time.high >= goal.limit_with_margin());
    if tuning.advice == Advice::Change && lacks_margin {
        sentences.push("It leaves less than 5 % of the detection goal as a margin.".to_owned());
    }
    if tuning.advice != Advice::NoSetting {
        sentences
            .extend(chosen.setting.known_problems().iter().map(|warning| format!("Warning: {warning}.")));
    }
    sentences.extend(scenario.notes_on_ignored_settings().map(|note| note + "."));
    if tuning.advice != Advice::Keep
        && goals.count() > 0
        && !scenario.evidence.is_empty()
        && scenario.parameters.is_empty()
    {
        sentences.push("The real system has no settings for these values.".to_owned());
    }
    if tuning.meets_goals() || missed.contains(&GoalKind::FalsePositives) {
        sentences.extend(caveats(scenario, "This answer", scenario.one_off_faults()));
    }
    sentences.join(" ")
}

/// The setting for a stall, if it is not the chosen one.
fn for_stall(Tuning { for_stall, chosen, .. }: &Tuning) -> Option<&Candidate> {
    for_stall.as_ref().filter(|for_stall| for_stall.setting.assignments != chosen.setting.assignments)
}

fn stall_sentence(tuning: &Tuning, candidate: &Candidate) -> String {
    match candidate.setting.assignments.is_empty() {
        true => "If only the application stalls, keep your settings.".to_owned(),
        false => format!("If only the application stalls, use {}.", changes_text(tuning, candidate)),
    }
}

/// Where heartbeats never wait for the application, that is an assumption of the scenario. Users must check it.
fn unnoticed_stall_sentence(tuning: &Tuning) -> Option<String> {
    let text = match tuning.goals.survival?.disturbance {
        _ if tuning.scenario.stall_noticed_after().is_some() => return None,
        Some(Disturbance::Stall) => {
            "This assumes that heartbeats go on during a stall. If it stops them, too, ask for a pause instead."
        }
        _ if tuning.depends_on_kind_of_fault() => {
            "A stall of the application needs no change if its heartbeats go on."
        }
        _ => return None,
    };
    Some(text.to_owned())
}

/// Says so if the cluster does not even work without faults, with the user's setting or else with the nearest one.
fn not_working_sentence(Tuning { current, chosen, .. }: &Tuning) -> Option<String> {
    let candidates = [("your settings", current), ("the nearest setting", chosen)];
    let (whose, Candidate { baseline, .. }) =
        candidates.into_iter().find(|(_, one)| !one.baseline.works())?;
    let (problem, share) = match baseline.leaderless > baseline.marked_down {
        true => ("there is no leader", baseline.leaderless),
        false => ("a node is marked down", baseline.marked_down),
    };
    Some(format!("With {whose}, {problem} for {} of the time even without faults.", percent(share)))
}

/// What the current setting delivers.
fn review(tuning: &Tuning) -> String {
    let risks = &tuning.current.risks;
    let survived = |kind: Disturbance| {
        let (with_article, seconds) = (kind.with_article(), risks.survival.of(Some(kind)));
        let noun = with_article.rsplit(' ').next().unwrap_or_default();
        match seconds {
            0.0 => format!("not every short {noun}"),
            f64::INFINITY => format!("any {noun}"),
            _ => format!("{with_article} of {}", format_seconds(seconds)),
        }
    };
    let is_known =
        |kind: &Disturbance| *kind != Disturbance::Stall || tuning.scenario.stall_noticed_after().is_some();
    let survived: Vec<String> = Disturbance::ALL.into_iter().filter(is_known).map(survived).collect();
    format!(
        "{} A node survives {}. {}",
        detection_sentence(tuning),
        list_text(&Vec::from_iter(survived.iter().map(String::as_str))),
        rate_sentence(&tuning.scenario, &risks.false_positives)
    )
}

fn detection_sentence(tuning: &Tuning) -> String {
    let detection = &tuning.chosen.detection;
    match detection.time.value {
        f64::INFINITY => never_detected(tuning),
        time if detection.failure == Failure::Hang => {
            format!("A hung node is detected within {} (p99).", short_duration(time))
        }
        time => format!("A dead machine is detected within {} (p99).", short_duration(time)),
    }
}

fn never_detected(tuning: &Tuning) -> String {
    let detection = &tuning.chosen.detection;
    let failures = if detection.failure == Failure::Hang { "hung nodes" } else { "crashes" };
    format!("{} of the {failures} are never detected.", percent(detection.undetected))
}

/// What some goals ask for: `detect a crash within 30 s (p99) and survive 10 s`.
fn goals_text(Tuning { goals, .. }: &Tuning, kinds: &[GoalKind]) -> String {
    let text = |kind: &GoalKind| match kind {
        GoalKind::Detection => goals.detection.map(|goal| {
            format!("detect a crash within {} ({})", format_seconds(goal.limit.seconds()), goal.label())
        }),
        GoalKind::FalsePositives => goals.false_positives.map(|goal| {
            format!("have less than {} per {}", counted(goal.limit, "false positive"), goal.unit())
        }),
        GoalKind::Survival => goals.survival.map(|goal| {
            let what = goal.disturbance.map_or("faults", Disturbance::with_article);
            format!("survive {what} of {}", format_seconds(goal.length.seconds()))
        }),
        GoalKind::Messages => {
            goals.messages.map(|goal| format!("send less than {} a second", counted(goal.per_s, "message")))
        }
    };
    let texts: Vec<String> = kinds.iter().filter_map(text).collect();
    list_text(&texts.iter().map(String::as_str).collect::<Vec<_>>())
}

/// The values in which a setting differs from the current one: `session.timeout.ms=38000`, `a timeout of 9 s`.
fn changes_text(tuning: &Tuning, candidate: &Candidate) -> String {
    let (before, after) = (&tuning.current.setting, &candidate.setting);
    let changed = after.scenario.parameters_unlike(&before.scenario);
    let mut texts: Vec<String> = changed.filter_map(|(parameter, _)| parameter.assignment()).collect();
    if texts.is_empty() {
        // The change is not in a parameter of the system.
        let in_words = |setting| {
            ["an", "a"]
                .into_iter()
                .zip(times_of(setting))
                .map(|(article, (name, value))| format!("{article} {name} of {value}"))
                .collect()
        };
        let old: Vec<String> = in_words(before);
        texts = in_words(after);
        if texts != old {
            texts.retain(|text| !old.contains(text));
        }
    }
    list_text(&texts.iter().map(String::as_str).collect::<Vec<_>>())
}

/// The lines of the recommendation. If a stall needs only some of them, these come first.
fn lines_of_advice(tuning: &Tuning) -> Vec<String> {
    let mut all = lines_to_paste(tuning, &tuning.chosen);
    let Some(for_stall) = for_stall(tuning).filter(|one| !one.setting.assignments.is_empty()) else {
        return all;
    };
    let first = lines_to_paste(tuning, for_stall);
    all.retain(|line| !first.contains(line));
    [first, vec!["# only for a pause or an outage".to_owned()], all].concat()
}

/// The lines that change in the configuration of the real system, or else the options for hbsim. The current setting has
/// its whole configuration.
fn lines_to_paste(tuning: &Tuning, candidate: &Candidate) -> Vec<String> {
    let setting = &candidate.setting;
    let option =
        |set: &String| if set.contains('"') { format!("--set '{set}'") } else { format!("--set {set}") };
    let is_parameter =
        |set: &&String| setting.scenario.parameters.iter().any(|one| set.starts_with(&one.name));
    let others = setting.assignments.iter().filter(|set| !is_parameter(set));
    let changed = setting.scenario.parameters_unlike(&tuning.current.setting.scenario);
    let lines = match setting.assignments.is_empty() {
        true => setting.scenario.lines_to_paste(),
        false => setting.scenario.lines_of(changed.map(|(parameter, _)| parameter)),
    };
    lines.into_iter().chain(others.map(option)).collect()
}

/// Where the false positives of the chosen setting come from.
fn causes_paragraph(tuning: &Tuning) -> String {
    let rate = &tuning.chosen.risks.false_positives;
    // A review has named them in its answer.
    let causes = causes_sentence(rate, " of false positives").filter(|_| tuning.goals.count() > 0);
    causes.into_iter().chain(at_once_sentence(rate)).collect::<Vec<_>>().join(" ")
}

/// What to know about a setting that meets the goals.
fn remarks(tuning: &Tuning) -> Vec<String> {
    let goals = &tuning.goals;
    let factor = goals.rate_or_default().unit_factor(tuning.scenario.cluster().members);
    let elsewhere =
        tuning.elsewhere.iter().map(|(name, rate)| format!("{name} {}", rate_text(goals, rate * factor)));
    let mut paragraphs = vec![causes_paragraph(tuning)];
    if tuning.scenario.topology_properties().relays_heartbeats {
        let text = "Nodes choose their partners at random. So a few of 100 faults can cause a false positive, even if \
                    they are shorter than what a node survives.";
        paragraphs.push(text.to_owned());
    }
    if !tuning.elsewhere.is_empty() {
        let without = if tuning.scenario.has_own_network() {
            " and without the scenario's own latency and packet loss"
        } else {
            ""
        };
        paragraphs.push(format!(
            "In other conditions{without}, roughly: {}.",
            elsewhere.collect::<Vec<_>>().join(", ")
        ));
    }
    if goals.count() == 0 {
        let examples = "--detect 30s, --false-positives 1/month or --survive 10s";
        paragraphs.push(format!("For advice, add goals such as {examples}."));
    }
    paragraphs
}

/// Why the goals are missed, and what it would take.
fn options(tuning: &Tuning) -> Vec<String> {
    let Tuning { chosen, goals, .. } = tuning;
    let mut paragraphs = Vec::new();
    if goals.detection.is_some_and(|goal| chosen.detection.time.high >= goal.limit.seconds()) {
        paragraphs.push(why_too_slow(tuning));
    }
    if chosen.meets(GoalKind::FalsePositives, goals) == Some(false) {
        paragraphs.push(causes_paragraph(tuning));
        let (rate, limit) = (chosen.false_positives(goals), goals.rate_or_default().limit);
        let cause = chosen.risks.false_positives.causes.first();
        if (rate.value..=rate.high).contains(&limit) {
            paragraphs.push(
                "The estimate of the false positives meets the goal, but its upper limit does not."
                    .to_owned(),
            );
        } else if let Some(cause) =
            cause.filter(|cause| chosen.baseline.works() && rate.high * (1.0 - cause.share) < limit)
        {
            paragraphs
                .push(format!("Option: avoid {}. The other false positives meet the goal.", cause.name));
        }
    }
    let is_only_about_rates = goals.count() == 1 && goals.false_positives.is_some();
    if tuning.advice == Advice::NoSetting && is_only_about_rates {
        paragraphs.push("A longer interval was not tried. You can enter one as your setting.".to_owned());
    }
    if let Some(slower) = &tuning.slower {
        let time = short_duration(slower.detection.time.high);
        paragraphs.push(format!(
            "Option: accept a detection time of {time}, with {}.",
            changes_text(tuning, slower)
        ));
    }
    if let Some(other) = &tuning.excluded {
        let warnings: String =
            other.setting.warnings().iter().map(|warning| format!(" Warning: {warning}.")).collect();
        let (changes, missed) = (changes_text(tuning, other), other.misses(goals));
        paragraphs.push(match missed[..] {
            [] => format!("Option: {changes} would meet the goals.{warnings}"),
            _ => format!(
                "With {changes}, it is fast enough, but not shown to {}.{warnings}",
                goals_text(tuning, &missed)
            ),
        });
    }
    paragraphs
}

fn why_too_slow(tuning: &Tuning) -> String {
    let detection = &tuning.chosen.detection;
    match detection.time.high {
        f64::INFINITY if detection.undetected > 0.0 => {
            format!("Cause: {}", never_detected(tuning))
        }
        f64::INFINITY if tuning.goals.detection_or_default().statistic == Statistic::Quantile(1.0) => {
            "Cause: no formula limits this detection time, and no simulation shows a maximum. Use p99 or p999.".to_owned()
        }
        f64::INFINITY => "Cause: there are too few crashes for an upper limit. Add crashes or --replications.".to_owned(),
        _ if tuning.advice == Advice::CheckFailed => String::new(),
        high => format!("The fastest advisable setting that was found needs {}.", short_duration(high)),
    }
}

/// The false positives of the chosen setting by cause, if there are several.
fn chart(Tuning { chosen, goals, .. }: &Tuning) -> Option<Chart> {
    let (rate, total) = (&chosen.risks.false_positives, chosen.false_positives(goals));
    if rate.causes.len() < 2 {
        return None;
    }
    let of_cause = |share: f64| Estimate { value: share * total.value, interval: None };
    let bars = rate.causes.iter().map(|cause| error_bar(&cause.name, "", of_cause(cause.share)));
    Some(Chart {
        title: causes_sentence(rate, "")?.trim_end_matches('.').to_owned(),
        summary: format!("All causes together give {}.", rate_text(goals, total.value)),
        drawing: Drawing::ErrorBars {
            x: number_axis(format!("false positives per {}", goals.rate_or_default().unit())),
            bars: bars.chain([error_bar("all causes", "", total.into())]).collect(),
        },
    })
}
