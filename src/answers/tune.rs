//! The answer of `hbsim tune`.

mod data;
mod table;
mod trade_off;

pub(crate) use data::write_tuning;

use super::charts::{error_bar, number_axis};
use super::long_term::{
    ESTIMATED, RateBasis, at_once_sentence, causes_sentence, caveats, rate_sentence,
};
use super::setup::{evidence_text, list_text};
use crate::analysis::tuning::{Advice, Candidate, CascadeRisk, GoalKind, Tuning};
use crate::answers::formats::chart::{Chart, Drawing};
use crate::answers::formats::{Block, Report, Section};
use crate::base::statistics::Estimate;
use crate::base::units::numbers::{counted, format_seconds, percent, short_duration};
use crate::model::faults::Failure;
use crate::model::metrics::{Disturbance, LongTermRate, Statistic};
use crate::model::scenario::Scenario;
use table::{comparison, rate_text, times_of};

const HOW_TO_ADD_GOALS: &str =
    "For advice, add --detect 30s, --survive 10s or --false-positives 1/month.";
const RESTART_LOOP: &str = "Warning: a node that is restarted is killed again before it is back. \
    Give it more time to start, as with a longer initial delay.";
/// A rate in other conditions needs a reason if it differs by this factor.
const LARGE_DIFFERENCE: f64 = 10.0;

/// The result of a search.
pub(crate) fn tuning_report(tuning: &Tuning) -> Report {
    let scenario = &tuning.scenario;
    let mut overview = Vec::new();
    if tuning.advice == Advice::Change && !lacks_settings(scenario) {
        overview.push(Block::Code(lines_of_advice(tuning).join("\n")));
    }
    overview.push(Block::Table(comparison(tuning)));
    let paragraphs = if tuning.meets_goals() { vec![remarks(tuning)] } else { options(tuning) };
    overview.extend(paragraphs.into_iter().filter(|text| !text.is_empty()).map(Block::Paragraph));
    overview.extend(
        scenario
            .conditions
            .iter()
            .flat_map(|conditions| &conditions.notes)
            .cloned()
            .map(Block::Note),
    );
    let nodes = counted(scenario.cluster().members.into(), "node");
    // The headline has named the evidence if it is the reason for a margin.
    let evidence = if margin_sentence(tuning).is_some() && !scenario.is_measured() {
        String::new()
    } else {
        evidence_text(scenario)
    };
    Report {
        title: scenario.name.clone(),
        question: "Are the interval and the timeout good?".to_owned(),
        answer: answer(tuning),
        setup: format!("Scenario {} with {nodes}.{evidence}", scenario.name),
        overview,
        details: vec![
            Section::new("The trade-off", trade_off::chart(tuning).map(Block::Chart)),
            Section::new("Causes of false positives", chart(tuning).map(Block::Chart)),
        ],
        // The playground has fields for the goals, and shows no footer.
        footer: Vec::from_iter((tuning.goals.count() == 0).then(|| HOW_TO_ADD_GOALS.to_owned())),
        warnings: Some(Vec::from_iter(scenario.notes_on_ignored_settings()))
            .filter(|notes| notes.len() > 1)
            .unwrap_or_default(),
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
        Advice::Keep if !scenario.ignored_settings().is_empty() => {
            format!("Your settings meet {all_goals} {conditions}, as far as they are simulated.")
        }
        Advice::Keep
            if chosen.setting.known_problems().is_empty()
                && tuning.cascade.is_none()
                && !chosen.detection.has_restart_loop =>
        {
            format!("Keep your settings. They meet {all_goals} {conditions}.")
        }
        Advice::Keep => format!("Your settings meet {all_goals} {conditions}."),
        Advice::Change => {
            let start = if for_stall(tuning).is_some() {
                "If the process is paused or cut off, use"
            } else {
                "Use"
            };
            format!(
                "{start} {}. That meets {all_goals} {conditions}.",
                changes_text(tuning, chosen)
            )
        }
        Advice::CheckFailed if goals.count() == 0 => {
            format!("Your settings do not work {conditions}.")
        }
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
    sentences.extend(tuning.cascade.map(cascade_warning));
    sentences.extend(chosen.detection.has_restart_loop.then(|| RESTART_LOOP.to_owned()));
    if tuning.is_cut_short {
        sentences.push(
            "The search ended early to save time; with fewer nodes, it tries more.".to_owned(),
        );
    }
    sentences.extend(not_working_sentence(tuning));
    if tuning.advice == Advice::Change && goals.detection.is_none() {
        sentences.push(detection_sentence(tuning));
    }
    match for_stall(tuning).map(|candidate| stall_sentence(tuning, candidate)) {
        Some(sentence) if tuning.meets_goals() => sentences.insert(0, sentence),
        sentence => sentences.extend(sentence.or_else(|| assumption_about_stalls(tuning))),
    }
    sentences.extend(margin_sentence(tuning));
    if tuning.advice != Advice::NoSetting {
        sentences.extend(
            chosen.setting.known_problems().iter().map(|warning| format!("Warning: {warning}.")),
        );
    }
    sentences.extend(ignored_sentence(scenario));
    if tuning.advice != Advice::Keep && goals.count() > 0 && lacks_settings(scenario) {
        sentences.push("The real system has no settings for these values.".to_owned());
    }
    if tuning.meets_goals() || missed.contains(&GoalKind::FalsePositives) {
        sentences.extend(caveats(scenario, "This answer", scenario.one_off_faults()));
    }
    // The detection time and what is survived need no estimates.
    sentences.retain(|sentence| sentence != ESTIMATED || is_about_rates(tuning));
    sentences.join(" ")
}

fn cascade_warning(risk: CascadeRisk) -> String {
    let CascadeRisk { pause_s, runs, cascades, lasting_collapses, assumes_backlog } = risk;
    let (danger, count, effect, cures) = match (cascades, lasting_collapses) {
        (0, count) => {
            ("a collapse", count, "kept most requests failing", "fewer retries, a shorter backlog")
        }
        (count, _) => (
            "a cascade",
            count,
            "overloaded other nodes until they were declared dead, too",
            "a shallow check, a limit on removals",
        ),
    };
    let condition = if assumes_backlog { "if requests can wait at a node, " } else { "" };
    format!(
        "Warning: {condition}one false positive can start {danger}. In {count} of {runs} runs, a \
         pause of {} at one node {effect}. Try {cures} or spare capacity.",
        short_duration(pause_s)
    )
}

/// Several notes would be too long for a headline. They are warnings beside it.
fn ignored_sentence(scenario: &Scenario) -> Option<String> {
    match &Vec::from_iter(scenario.notes_on_ignored_settings())[..] {
        [] => None,
        [note] => Some(format!("{note}.")),
        _ => Some(format!("Not simulated: {}.", scenario.ignored_settings().join(", "))),
    }
}

fn is_about_rates(Tuning { goals, .. }: &Tuning) -> bool {
    goals.count() == 0 || goals.false_positives.is_some()
}

/// Whether it is a real system in which users can change nothing.
fn lacks_settings(scenario: &Scenario) -> bool {
    !scenario.evidence.is_empty() && scenario.parameters.is_empty()
}

/// Says why the margin is large, or that a setting lacks it.
fn margin_sentence(tuning: &Tuning) -> Option<String> {
    let Tuning { chosen, goals, scenario, .. } = tuning;
    if !tuning.meets_goals() || goals.detection.is_none() && goals.survival.is_none() {
        return None;
    }
    let (margin, is_changed) = (percent(goals.margin.share()), tuning.advice == Advice::Change);
    let reason = match scenario.evidence.as_str() {
        "" => "the scenario is not checked against a real system".to_owned(),
        evidence => format!("the preset is {evidence}"),
    };
    match (chosen.has_margin(goals), scenario.is_measured()) {
        (true, true) => None,
        (false, true) => is_changed
            .then(|| format!("It leaves less than {margin} of the detection goal as a margin.")),
        (true, false) => {
            is_changed.then(|| format!("It has a margin of {margin}, because {reason}."))
        }
        (false, false) => {
            Some(format!("The margin is below {margin}. Test that, because {reason}."))
        }
    }
}

/// The setting for a stall, if it is not the chosen one.
fn for_stall(Tuning { for_stall, chosen, .. }: &Tuning) -> Option<&Candidate> {
    for_stall
        .as_ref()
        .filter(|for_stall| for_stall.setting.assignments != chosen.setting.assignments)
}

fn stall_sentence(tuning: &Tuning, candidate: &Candidate) -> String {
    match candidate.setting.assignments.is_empty() {
        true => "If only the application stalls, keep your settings.".to_owned(),
        false => {
            format!("If only the application stalls, use {}.", changes_text(tuning, candidate))
        }
    }
}

/// Whether heartbeats wait for the application is an assumption of the scenario. Users must check
/// it, and can change it.
fn assumption_about_stalls(tuning: &Tuning) -> Option<String> {
    let text = match tuning.goals.survival?.disturbance {
        Some(Disturbance::Stall)
            if tuning.advice != Advice::Keep
                && tuning.scenario.topology_properties().application_sends =>
        {
            "If another thread did the work, any stall would be survived."
        }
        _ if tuning.scenario.stall_noticed_after().is_some() => return None,
        Some(Disturbance::Stall) => {
            "This assumes that heartbeats go on during a stall. If it stops them, too, ask for a \
             pause instead."
        }
        _ if tuning.depends_on_kind_of_fault() => {
            "A stall of the application needs no change if its heartbeats go on."
        }
        _ => return None,
    };
    Some(text.to_owned())
}

/// Says so if the cluster does not even work without faults, with the user's setting or else with
/// the nearest one.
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
    let is_known = |kind: &Disturbance| {
        *kind != Disturbance::Stall || tuning.scenario.stall_noticed_after().is_some()
    };
    let survived: Vec<String> =
        Disturbance::ALL.into_iter().filter(is_known).map(survived).collect();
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
        // The observer would die with the machine.
        time if tuning.scenario.members.one_host => {
            format!(
                "A process that does not reply is detected within {} (p99).",
                short_duration(time)
            )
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
            format!(
                "detect a crash within {} ({})",
                format_seconds(goal.limit.seconds()),
                goal.label()
            )
        }),
        GoalKind::FalsePositives => goals.false_positives.map(|goal| {
            format!("have less than {} per {}", counted(goal.limit, "false positive"), goal.unit())
        }),
        GoalKind::Survival => goals.survival.map(|goal| {
            let what = goal.disturbance.map_or("faults", Disturbance::with_article);
            format!("survive {what} of {}", format_seconds(goal.length.seconds()))
        }),
        GoalKind::Messages => goals
            .messages
            .map(|goal| format!("send less than {} a second", counted(goal.per_s, "message"))),
    };
    let texts: Vec<String> = kinds.iter().filter_map(text).collect();
    list_text(&texts.iter().map(String::as_str).collect::<Vec<_>>())
}

/// The values in which a setting differs from the current one: `session.timeout.ms=38000`,
/// `a timeout of 9 s`.
fn changes_text(tuning: &Tuning, candidate: &Candidate) -> String {
    let (before, after) = (&tuning.current.setting, &candidate.setting);
    let changed = after.scenario.parameters_unlike(&before.scenario);
    let mut texts: Vec<String> =
        changed.filter_map(|(parameter, _)| parameter.assignment()).collect();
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
    let Some(for_stall) = for_stall(tuning).filter(|one| !one.setting.assignments.is_empty())
    else {
        return all;
    };
    let first = lines_to_paste(tuning, for_stall);
    all.retain(|line| !first.contains(line));
    [first, vec!["# only for a pause or an outage".to_owned()], all].concat()
}

/// The lines that change in the configuration of the real system, or else the options for hbsim.
/// The current setting has its whole configuration.
fn lines_to_paste(tuning: &Tuning, candidate: &Candidate) -> Vec<String> {
    let setting = &candidate.setting;
    let option = |set: &String| {
        if set.contains('"') { format!("--set '{set}'") } else { format!("--set {set}") }
    };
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

/// Where the false positives of the chosen setting come from, and how they depend on the
/// conditions.
fn rate_paragraph(tuning: &Tuning) -> String {
    let (scenario, rate) = (&tuning.scenario, &tuning.chosen.risks.false_positives);
    // A review has named the causes in its answer.
    let causes =
        causes_sentence(scenario, rate, "").filter(|_| tuning.goals.false_positives.is_some());
    let at_once = at_once_sentence(scenario, rate).filter(|_| is_about_rates(tuning));
    elsewhere_sentence(tuning)
        .into_iter()
        .chain(causes)
        .chain(at_once)
        .collect::<Vec<_>>()
        .join(" ")
}

/// What to know about a setting that meets the goals.
fn remarks(tuning: &Tuning) -> String {
    let properties = tuning.scenario.topology_properties();
    let shows_survival = tuning.goals.count() == 0 || tuning.goals.survival.is_some();
    let by_chance = match properties.relays_heartbeats
        && !properties.elects_leader
        && shows_survival
    {
        true => " Nodes choose partners at random, so a few of 100 shorter faults do harm, too.",
        false => "",
    };
    (rate_paragraph(tuning) + by_chance).trim_start().to_owned()
}

/// How much the rate depends on the conditions, with the reason for each large difference.
fn elsewhere_sentence(tuning: &Tuning) -> Option<String> {
    let Tuning { chosen, goals, scenario, elsewhere, .. } = tuning;
    let own = &chosen.risks.false_positives;
    let (factor, lowest) = (
        goals.rate_or_default().unit_factor(own.members),
        RateBasis::of(scenario).lowest_per_day(),
    );
    let per_day = |rate: &LongTermRate| rate.in_days(1.0).value.max(lowest);
    let main_cause =
        |rate: &LongTermRate| rate.causes.first().map_or(String::new(), |cause| cause.name.clone());
    let text = |rate: &LongTermRate| {
        let reason = match per_day(rate) / per_day(own) {
            ratio if ratio >= LARGE_DIFFERENCE => format!(" ({})", main_cause(rate)),
            ratio if ratio <= 1.0 / LARGE_DIFFERENCE => {
                format!(" (no harm from {})", main_cause(own))
            }
            _ => String::new(),
        };
        rate_text(tuning, rate.per_s.value * factor) + &reason
    };
    let mut texts: Vec<(&str, String)> =
        elsewhere.iter().map(|(name, rate)| (*name, text(rate))).collect();
    let in_order = texts.clone();
    texts.sort_by_key(|(_, text)| in_order.iter().position(|(_, first)| first == text));
    let of_equal = |equal: &[(&str, String)]| {
        format!(
            "{} {}",
            list_text(&Vec::from_iter(equal.iter().map(|(name, _)| *name))),
            equal[0].1
        )
    };
    let rates: Vec<String> = texts.chunk_by(|one, other| one.1 == other.1).map(of_equal).collect();
    let without =
        if scenario.has_own_network() { ", without the scenario's own network" } else { "" };
    match rates.is_empty() {
        true => (scenario.has_estimated_faults() && is_about_rates(tuning))
            .then(|| "Other conditions can give very different rates.".to_owned()),
        false => {
            Some(format!("Estimated false positives elsewhere{without}: {}.", rates.join(", ")))
        }
    }
}

/// Why the goals are missed, and what it would take.
fn options(tuning: &Tuning) -> Vec<String> {
    let Tuning { chosen, goals, .. } = tuning;
    let (mut reasons, mut options) = (Vec::new(), Vec::new());
    if goals.detection.is_some_and(|goal| chosen.detection.time.high >= goal.limit.seconds()) {
        reasons.push(why_too_slow(tuning));
    }
    if chosen.meets(GoalKind::FalsePositives, goals) == Some(false) {
        reasons.push(rate_paragraph(tuning));
        let (rate, limit) = (chosen.false_positives(goals), goals.rate_or_default().limit);
        let cause = chosen.risks.false_positives.causes.first();
        if (rate.value..=rate.high).contains(&limit) {
            reasons.push("The false positives are too close to the goal to be sure.".to_owned());
        } else if let Some(cause) =
            cause.filter(|cause| chosen.baseline.works() && rate.high * (1.0 - cause.share) < limit)
        {
            options.push(format!(
                "Option: avoid {}. The other false positives meet the goal.",
                cause.name
            ));
        }
    }
    let is_only_about_rates = goals.count() == 1 && goals.false_positives.is_some();
    if tuning.advice == Advice::NoSetting && is_only_about_rates {
        options
            .push("A longer interval was not tried. You can enter one as your setting.".to_owned());
    }
    if let Some(slower) = &tuning.slower {
        let time = short_duration(slower.detection.time.high);
        options.push(format!(
            "Option: accept a detection time of {time}, with {}.",
            changes_text(tuning, slower)
        ));
    }
    if let Some(other) = &tuning.excluded {
        let warnings: String = other
            .setting
            .warnings()
            .iter()
            .map(|warning| format!(" Warning: {warning}."))
            .collect();
        let (changes, missed) = (changes_text(tuning, other), other.misses(goals));
        options.push(match missed[..] {
            [] => format!("Option: {changes} would meet the goals.{warnings}"),
            _ => format!(
                "With {changes}, it is fast enough, but not shown to {}.{warnings}",
                goals_text(tuning, &missed)
            ),
        });
    }
    [reasons, options].map(|sentences| sentences.join(" ").trim().to_owned()).to_vec()
}

fn why_too_slow(tuning: &Tuning) -> String {
    let detection = &tuning.chosen.detection;
    match detection.time.high {
        f64::INFINITY if detection.undetected > 0.0 => {
            format!("Cause: {}", never_detected(tuning))
        }
        f64::INFINITY
            if tuning.goals.detection_or_default().statistic == Statistic::Quantile(1.0) =>
        {
            "Cause: no formula limits this detection time, and no simulation shows a \
                maximum. Use p99 or p999."
                .to_owned()
        }
        f64::INFINITY => "Cause: there are too few crashes for an upper limit. \
            Add crashes or --replications."
            .to_owned(),
        _ if tuning.advice == Advice::CheckFailed => String::new(),
        high => {
            format!("The fastest advisable setting that was found needs {}.", short_duration(high))
        }
    }
}

/// The false positives of the chosen setting by cause, if there are several.
fn chart(tuning @ Tuning { chosen, goals, scenario, .. }: &Tuning) -> Option<Chart> {
    let (rate, total) = (&chosen.risks.false_positives, chosen.false_positives(goals));
    if rate.causes.len() < 2 {
        return None;
    }
    let of_cause = |share: f64| Estimate { value: share * total.value, interval: None };
    // An interval would leave out the error of estimated frequencies.
    let all = if scenario.has_estimated_faults() { of_cause(1.0) } else { total.into() };
    let bars = rate.causes.iter().map(|cause| error_bar(&cause.name, "", of_cause(cause.share)));
    Some(Chart {
        title: causes_sentence(scenario, rate, "")?.trim_end_matches('.').to_owned(),
        summary: format!("All causes together give {}.", rate_text(tuning, total.value)),
        drawing: Drawing::ErrorBars {
            x: number_axis(format!("false positives per {}", goals.rate_or_default().unit())),
            bars: bars.chain([error_bar("all causes", "", all)]).collect(),
        },
    })
}
