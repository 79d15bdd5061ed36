//! Puts the result of `hbsim tune` into words, such as "Use a timeout of 9 s. That meets both
//! goals, with a margin of 20 %." [`Advice::report`] assembles the parts:
//!
//! - The *answer* says whether the goals can be met. *Warnings* follow it directly.
//! - The *options* are compromises, which are offered if no setting meets all goals.
//! - The *assumptions* behind the tables are listed among the details.
//!
//! The *current* setting is the user's. The *chosen* one is the recommendation, or else the setting
//! nearest to the goals. *Parameters* are the settings of a real system, such as
//! `session.timeout.ms`.

mod charts;
mod data;
mod table;

use std::io;

use hbsim_base::files::ResultsFolder;
use hbsim_base::units::{
    Span, counted, format_number, format_seconds, percent, round_with, short_duration,
};
use hbsim_report::{Block, Remark, Report, Section};
use hbsim_sim::model::{DetectorKind, in_one_unit, rounded_up};
use hbsim_sim::results::DetectedBy;
use hbsim_sim::scenario::{Affected, ParameterRole, Scenario};

use super::cascade::CascadeRisk;
use super::count::Count;
use super::goals::{GoalKind, SurvivalGoal};
use super::lines;
use super::node_fault::NodeFault;
use super::recommendation::Tuning;
use super::review::{Breakdown, Review};
use super::trials::Effort;
use crate::analysis::settings::Setting;
use crate::answers::rare_faults::RareFault;
use crate::answers::setup::{evidence_text, list_text};
use crate::answers::{caveats, conditions_notes, write_scenario};
pub(crate) use charts::{HarmCurve, OtherTimeout};

/// The tables show times with this many digits.
const DIGITS_OF_TIMES: i32 = 3;
const SECONDS_PER_DAY: f64 = 86_400.0;
const HOW_TO_ADD_GOALS: &str = "For advice, add a goal such as --detect 30s or --survive 10s.";

/// The result of a search, and what else was tried with the chosen setting.
pub(crate) struct Advice {
    pub tuning: Tuning,
    /// The complete scenario with that setting.
    pub scenario: Scenario,
    /// The false positives of that setting.
    pub count: Count,
    /// The command that counts false positives over a longer time.
    pub sweep: String,
    pub cascade: Option<CascadeRisk>,
    /// Whether stalls stop the heartbeats only because the scenario does not say otherwise.
    pub assumes_worse_stall: bool,
    /// Whether `--over` has limited the search.
    pub has_chosen_values: bool,
    pub curves: Vec<HarmCurve>,
    pub other_timeouts: Vec<OtherTimeout>,
}

impl Advice {
    pub(crate) fn report(&self) -> Report {
        let Tuning { goals, meets_goals, chosen, .. } = &self.tuning;
        let scenario = &self.scenario;

        let mut overview = Vec::new();
        if self.has_lines_to_paste() {
            overview.push(Block::Code(self.lines_to_paste(chosen).join("\n")));
        }
        overview.extend([table::goals_table(self), table::faults_table(self)].map(Block::Table));
        let options = self.options();
        if !options.is_empty() {
            overview.push(Block::Paragraph(options.join(" ")));
        }
        overview.extend(conditions_notes(scenario));

        // The playground has fields for the goals, and shows no footer.
        let mut footer = Vec::new();
        if goals.count() == 0 {
            footer.push(HOW_TO_ADD_GOALS.to_owned());
        }

        let nodes = counted(scenario.cluster().members.into(), "node");
        let setup =
            format!("Scenario {} with {nodes}, {}.", scenario.name, scenario.conditions_text());
        let mut evidence = evidence_text(scenario);
        if let Some(note) = scenario.note_on(Affected::Survival) {
            evidence += &format!(" In the real system, {note}.");
        }

        Report {
            title: scenario.name.clone(),
            question: "Are the interval and the timeout good?".to_owned(),
            answer: self.answer(),
            setup: setup.clone() + &evidence,
            overview,
            details: vec![
                Section::new("Other timeouts", charts::trade_off_chart(self).map(Block::Chart)),
                Section::new("Longer faults", charts::harm_chart(self).map(Block::Chart)),
                caveats(scenario, self.assumptions()),
                Section::new(
                    "To count false positives over a longer time",
                    [Block::Lines(self.sweep.clone())],
                ),
            ],
            footer,
            remarks: vec![Remark::for_data(self.basis_of_count())],
            missed_goal: !meets_goals || self.is_in_doubt(),
            data: data::data_table(self),
            ..Report::default()
        }
        .with_subtitle(&setup)
        .with_object(&data::object(self))
    }

    /// Writes the result to a folder, with the recommended scenario if there is one.
    pub(crate) fn write(&self, folder: &ResultsFolder, report: &Report) -> io::Result<()> {
        folder.write("result.json", &report.to_json())?;
        folder.write("settings.csv", &report.to_csv(true))?;
        if !self.tuning.meets_goals {
            return Ok(());
        }

        let mut scenario = self.scenario.clone();
        scenario.about = self.answer();
        scenario.notice.clear();
        scenario.suggestion.clear();
        write_scenario(
            folder,
            "recommended.toml",
            &scenario.to_resolved_toml().map_err(io::Error::other)?,
            &scenario.files,
        )
    }

    fn is_changed(&self) -> bool {
        !self.tuning.chosen.setting.assignments.is_empty()
    }

    fn has_lines_to_paste(&self) -> bool {
        self.tuning.meets_goals && self.is_changed() && !lacks_settings(&self.scenario)
    }

    /// Whether the goals depend on a setting that was given, but is not simulated.
    fn is_in_doubt(&self) -> bool {
        let goals = &self.tuning.goals;
        // An ignored setting about outages also matters for late replies.
        let longest_network_fault =
            goals.length_of(NodeFault::Outage).max(goals.length_of(NodeFault::Slow));
        if !longest_network_fault.is_zero() && self.scenario.ignores_setting_for(Affected::Outage) {
            return true;
        }

        // An omission is something that the real system does, but its preset does not. A restart
        // loop would only add omissions about restarts, which do not count here.
        let has_restart_loop = false;
        let omissions = self.scenario.omissions(has_restart_loop);
        goals.count() > 0 && omissions.iter().any(|one| one.affects == Affected::Verdicts)
    }

    /// Two sentences, and then the warnings that can change them.
    fn answer(&self) -> String {
        let Tuning { goals, meets_goals, current, .. } = &self.tuning;

        let mut sentences = Vec::new();
        if goals.count() > 0 {
            sentences.push(self.sentences_on_goals());
        } else if current.cluster_works() {
            sentences.push(self.sentences_without_goals());
        }
        if let Some(breakdown) = current.breakdown {
            let present = if *meets_goals { "present " } else { "" };
            let reason = self.breakdown_text(breakdown);
            sentences.push(format!("Your {present}settings do not work: {reason}."));
        }
        sentences.extend(self.warnings());
        sentences.join(" ")
    }

    /// Says whether the goals can be met, and with which settings.
    fn sentences_on_goals(&self) -> String {
        let Tuning { meets_goals, chosen, excluded, .. } = &self.tuning;
        if !meets_goals {
            let which = match excluded {
                _ if self.has_chosen_values => "setting among the values of --over",
                Some(other) if !other.is_inadvisable() => "setting within the limits of --keep",
                Some(_) => "advisable setting",
                None => "setting",
            };
            return format!("No {which} is shown to {}.", self.goals_text());
        }

        let changes = self.changes_text(chosen);
        let met_goals = self.met_goals_text();
        if self.is_in_doubt() {
            format!(
                "hbsim cannot tell, because it ignores a setting that matters. Without that, \
                 {changes} would {}.",
                self.goals_text()
            )
        } else if self.is_changed() {
            format!("Use {changes}. That meets {met_goals}.")
        } else if self.warnings().is_empty() {
            format!("Keep your settings. They meet {met_goals}.")
        } else {
            format!("Your settings meet {met_goals}.")
        }
    }

    /// Without goals, the answer says what the current setting detects and survives.
    fn sentences_without_goals(&self) -> String {
        let review = &self.tuning.current;
        let mut survived = Vec::new();
        for (&fault, &length) in &review.longest_survived {
            if length == 0.0 {
                let without_article = noun(fault).rsplit(' ').next().unwrap_or_default();
                survived.push(format!("no {without_article}"));
            } else if length.is_finite() {
                survived.push(format!("{} of {}", noun(fault), format_seconds(length)));
            }
        }
        if survived.is_empty() {
            survived.push("every fault that was tried".to_owned());
        }

        let detection = match review.detection.value {
            f64::INFINITY => "Some failures are never detected".to_owned(),
            time if review.detection.high.is_infinite() => {
                format!("A failed node is detected after {} or later (p99)", short_duration(time))
            }
            time => format!("A failed node is detected within {} (p99)", short_duration(time)),
        };
        let node = if self.scenario.is_unmeasured_preset() { "In the model, a" } else { "A" };
        format!("{detection}. {node} node survives {}.", list_text(&survived))
    }

    fn breakdown_text(&self, breakdown: Breakdown) -> String {
        match breakdown {
            Breakdown::NoLeader(share) => format!(
                "there is no leader for {} of the time, even without faults",
                percent(share)
            ),
            Breakdown::MarkedDown(share) => format!(
                "a node is marked down for {} of the time, even without faults",
                percent(share)
            ),
            Breakdown::Undetected(_, share)
                if self.scenario.topology_properties().elects_leader =>
            {
                format!(
                    "no leader is elected after {} of the crashes of the leader",
                    percent(share)
                )
            }
            Breakdown::Undetected(NodeFault::Kill, share) => {
                format!("{} of the killed processes are never detected", percent(share))
            }
            Breakdown::Undetected(_, share) => {
                format!("{} of the crashes are never detected", percent(share))
            }
            Breakdown::RestartLoop => {
                "restarts loop, because a node is killed again before it has started".to_owned()
            }
        }
    }

    /// `both goals`, and their margin.
    fn met_goals_text(&self) -> String {
        let Tuning { goals, chosen, .. } = &self.tuning;
        let text = match goals.count() {
            1 => "the goal",
            2 => "both goals",
            _ => "all goals",
        };

        // Detecting in 24 s instead of 30 s is a margin of 20 %, and so is surviving 12 s instead
        // of 10 s.
        let detection_margin =
            chosen.shortfall(GoalKind::Detection, goals).map(|factor| 1.0 - factor);
        let survival_margin =
            chosen.shortfall(GoalKind::Survival, goals).map(|factor| 1.0 / factor - 1.0);
        let smaller_margin = detection_margin.into_iter().chain(survival_margin).reduce(f64::min);
        let wanted = percent(goals.margin);
        match smaller_margin {
            // Single precision hides rounding errors, which could make 20 % seem less than 20 %.
            Some(margin) if (margin as f32) < goals.margin as f32 => {
                format!("{text}, but with a margin below {wanted}")
            }
            Some(_) if self.is_changed() => format!("{text}, with a margin of {wanted}"),
            _ => text.to_owned(),
        }
    }

    /// What the goals ask for: `detect a failure within 30 s (p99) and survive 10 s`.
    fn goals_text(&self) -> String {
        let goals = &self.tuning.goals;
        let mut texts = Vec::new();
        if let Some(goal) = goals.detection {
            let limit = format_seconds(goal.limit.seconds());
            texts.push(format!("detect a failure within {limit} ({})", goal.label()));
        }
        if goals.longest_fault().is_some() {
            let faults = Vec::from_iter(goals.to_survive().map(fault_text));
            texts.push(format!("survive {}", list_text(&faults)));
        }
        if let Some(goal) = goals.messages {
            texts.push(format!("send less than {} a second", counted(goal.per_s, "message")));
        }
        list_text(&texts)
    }

    /// What speaks against the chosen setting, or limits what it promises.
    fn warnings(&self) -> Vec<String> {
        let Tuning { goals, chosen, meets_goals, .. } = &self.tuning;
        let scenario = &self.scenario;

        let mut warnings = Vec::from_iter(self.slow_nodes_warning());
        warnings.extend(self.false_positives_warning());
        warnings.extend(self.count.findings.iter().map(|finding| finding.sentence()));
        warnings.extend(self.cascade.map(cascade_warning));
        warnings
            .extend(self.warnings_of(chosen).iter().map(|warning| format!("Warning: {warning}.")));

        // The limits of the goals and of the trials.
        if !goals.logged.is_empty() {
            let faults = Vec::from_iter(goals.logged.iter().copied().map(fault_text));
            warnings.push(format!(
                "The logs have {}, so surviving that is a goal, too. Two faults in quick \
                 succession can still cause a false positive.",
                list_text(&faults)
            ));
        }
        let has_limited_nodes = scenario.clients.is_some_and(|clients| clients.capacity.is_some());
        if scenario.members.capacity.is_some() || has_limited_nodes {
            warnings.push(
                "Trials are short, so they cannot see a slow collapse from overload. To look for \
                 one, add the fault to the scenario and simulate a long run."
                    .to_owned(),
            );
        }
        let never_detects_pause = || chosen.detections[&NodeFault::Pause].undetected == 1.0;
        if *meets_goals && never_detects_pause() {
            warnings.push("This check cannot see a frozen process.".to_owned());
        }
        if goals.names(NodeFault::Stall) {
            warnings.extend(self.assumption_about_stalls());
        }
        if goals.names(NodeFault::Start) && scenario.restart_policy().is_none() {
            warnings.push("Without actions.restart, nothing interrupts a start.".to_owned());
        }
        if goals.detection_or_default().detected_by != DetectedBy::Authority {
            warnings.push(
                "The observers of the goal only apply to crashes, not to other faults.".to_owned(),
            );
        }

        // What the answer leaves out.
        if !scenario.ignored_settings().is_empty() {
            warnings.push(match &Vec::from_iter(scenario.notes_on_ignored_settings())[..] {
                [note] => format!("{note}."),
                _ => format!("Not simulated: {}.", scenario.ignored_settings().join(", ")),
            });
        }
        if self.is_changed() && lacks_settings(scenario) {
            warnings.push("The real system has no settings for these values.".to_owned());
        }
        for position in scenario.one_off_faults() {
            let fault = scenario.fault_name(position);
            warnings.push(format!("The table leaves out {fault}, which occurs only once."));
        }
        warnings
    }

    fn false_positives_warning(&self) -> Option<String> {
        let Count { false_positives, runs, simulated_s, .. } = self.count;
        (false_positives.value > 0.0).then(|| {
            format!(
                "Warning: with {} settings, {} had {} in {}.",
                if self.is_changed() { "the changed" } else { "these" },
                if runs == 1 { "a plain run" } else { "plain runs" },
                counted(false_positives.value, "false positive"),
                short_duration(simulated_s)
            )
        })
    }

    /// What speaks against one setting, as parts of a sentence.
    fn warnings_of(&self, review: &Review) -> Vec<String> {
        let mut warnings = lines::warnings(&review.setting);
        if lines::has_few_heartbeats(&review.setting, &self.tuning.current.setting) {
            warnings.push("the timeout covers fewer than 3 heartbeats".to_owned());
        }
        if review.has_riskier_takeover
            && let Some(takeover) = review.takeover
        {
            warnings.push(format!(
                "with such settings, losing the monitor evicts more healthy nodes than before, in \
                 {} of the trials",
                percent(takeover.harmful)
            ));
        }
        warnings
    }

    /// A warning about nodes that always answer late. Users easily confuse that with one long
    /// stall, which needs different settings.
    fn slow_nodes_warning(&self) -> Option<String> {
        let goal = self.tuning.goals.survival?;
        if goal.fault == Some(NodeFault::Slow) {
            return self.scenario.has_handshakes().then(|| {
                "Each probe opens a connection, so it suffers the delay twice.".to_owned()
            });
        }

        let is_stall_of_probed_node =
            goal.fault == Some(NodeFault::Stall) && self.scenario.round_trip_limit().is_some();
        let may_mean_slow = is_stall_of_probed_node || self.scenario.has_slow_nodes();
        let is_too_slow =
            self.tuning.chosen.longest_survived[&NodeFault::Slow] < goal.length.seconds();
        (may_mean_slow && is_too_slow).then(|| {
            "That does not help a node that always answers late. For that, name its delay, as in \
             --survive \"slow 3s\"."
                .to_owned()
        })
    }

    fn assumption_about_stalls(&self) -> Option<String> {
        let text = if self.assumes_worse_stall {
            "The scenario has no cluster.heartbeats_by, so a stall is taken to stop the heartbeats."
        } else if self.scenario.stall_noticed_after().is_none() {
            "Here heartbeats go on during a stall. If yours stop, it is a pause."
        } else {
            return None;
        };
        Some(text.to_owned())
    }

    /// What it would take to meet the goals.
    fn options(&self) -> Vec<String> {
        let Tuning { goals, meets_goals, faster, slower, excluded, .. } = &self.tuning;
        if *meets_goals {
            return Vec::new();
        }

        let mut others = Vec::from_iter([faster, slower, excluded].into_iter().flatten());
        others.retain(|one| one.cluster_works());
        // If the monitor can be replaced, `tune` makes an inadvisable setting the chosen one. The
        // answer and the table have then said all about it, so it is not repeated as an option.
        others.retain(|one| {
            let is_chosen = one.setting.assignments == self.tuning.chosen.setting.assignments;
            !(is_chosen && one.takeover.is_some() && one.is_inadvisable())
        });
        others.dedup_by_key(|one| &one.setting.assignments);

        let mut options = Vec::new();
        for other in others {
            let price = Vec::from_iter(other.misses(goals).into_iter().map(|kind| match kind {
                GoalKind::Detection => {
                    format!("a detection time of {}", short_duration(offered_detection_goal(other)))
                }
                GoalKind::Survival => {
                    format!("harm by faults above {}", table::figure_for_goal(self, kind, other))
                }
                GoalKind::Messages => {
                    format!("messages of {}", table::figure_for_goal(self, kind, other))
                }
            }));
            let changes = self.changes_text(other);
            if price.is_empty() {
                options.push(format!("Option: {changes} would meet the goals."));
            } else {
                options.push(format!("Option: accept {}, with {changes}.", price.join(" and ")));
            }
            for warning in self.warnings_of(other) {
                options.push(format!("Warning: {warning}."));
            }
        }
        options
    }

    /// What the tables assume, and what they leave out.
    fn assumptions(&self) -> Vec<String> {
        let mut assumptions = Vec::new();
        if self.scenario.is_unmeasured_preset() {
            assumptions.push(
                "These are the limits of the model. The real system was not measured, and may \
                 survive less."
                    .to_owned(),
            );
        }
        assumptions.push(format!(
            "A fault counts as survived if {} trials without packet loss did no harm.",
            Effort::FULL.trials
        ));

        let cluster = self.scenario.cluster();
        let monitor_has_no_successor =
            cluster.monitors == 1 && self.tuning.chosen.takeover.is_none();
        let hierarchy_has_one_root = cluster.globals == 1;
        if monitor_has_no_successor || hierarchy_has_one_root {
            assumptions.push(
                "If the only monitor dies, nothing is detected. The table leaves that out."
                    .to_owned(),
            );
        }
        // If the goal is about a stall, the assumption is among the warnings instead.
        if self.assumes_worse_stall && !self.tuning.goals.names(NodeFault::Stall) {
            assumptions.extend(self.assumption_about_stalls());
        }
        assumptions.push(self.basis_of_count());
        assumptions
    }

    /// What the count of false positives rests on.
    fn basis_of_count(&self) -> String {
        let rare = RareFault::all_in(&self.scenario, self.count.runs);
        let mut text = "False positives are those of the whole cluster".to_owned();
        if self.scenario.topology_properties().speed.follows_sample {
            text += ", counted in a sample of the nodes and scaled up";
        }
        if let Some(limit) = self.upper_limit_of_zero_count() {
            text += &format!(". This count of 0 has an upper limit of {limit}");
        }
        if !rare.is_empty() {
            let names = list_text(&Vec::from_iter(rare.iter().map(|fault| &fault.name)));
            text += &format!(". The simulated time is too short to contain {names}");
        }
        text + "."
    }

    /// If no false positive was counted, how many there can still be: `310 a day`.
    fn upper_limit_of_zero_count(&self) -> Option<String> {
        let Count { false_positives, simulated_s, .. } = self.count;
        let per_day =
            round_with(false_positives.high / simulated_s * SECONDS_PER_DAY, 2, f64::ceil);
        (false_positives.value == 0.0).then(|| format!("{} a day", format_number(per_day)))
    }

    /// The values in which a setting differs from the current one: `session.timeout.ms=38000`,
    /// `a timeout of 9 s`.
    fn changes_text(&self, Review { setting, .. }: &Review) -> String {
        let before = &self.tuning.current.setting;
        let changed = setting.scenario.parameters_unlike(&before.scenario);
        let mut texts = Vec::from_iter(changed.filter_map(|(parameter, _)| parameter.assignment()));
        if texts.is_empty() {
            // No parameter of a real system changes, so name the times that do.
            texts = times_in_words(setting);
            texts.retain(|text| !times_in_words(before).contains(text));
        }

        if !texts.is_empty() {
            list_text(&texts)
        } else if setting.assignments.is_empty() {
            "your settings".to_owned()
        } else {
            setting.assignments.join(" and ")
        }
    }

    /// The lines that change in the configuration of the real system, or else the options for
    /// hbsim. For the current setting, in which nothing changes, these are all lines.
    fn lines_to_paste(&self, Review { setting, .. }: &Review) -> Vec<String> {
        let scenario = &setting.scenario;
        let changed = scenario.parameters_unlike(&self.tuning.current.setting.scenario);
        let mut lines = if setting.assignments.is_empty() {
            scenario.lines_to_paste()
        } else {
            scenario.lines_of(changed.map(|(parameter, _)| parameter))
        };

        // A change for which the real system has no parameter becomes an option for hbsim. An
        // assignment begins with its key, as in `session.timeout.ms=38000`.
        for set in &setting.assignments {
            if !scenario.parameters.iter().any(|one| set.starts_with(&one.name)) {
                lines.push(if set.contains('"') {
                    format!("--set '{set}'")
                } else {
                    format!("--set {set}")
                });
            }
        }
        lines
    }
}

/// The round goal for the detection time that a setting meets. The playground has a button for it.
fn offered_detection_goal(review: &Review) -> f64 {
    round_with(review.detection.high, DIGITS_OF_TIMES, f64::ceil)
}

/// What a sentence calls a fault.
fn noun(fault: NodeFault) -> &'static str {
    match fault {
        NodeFault::Kill | NodeFault::DeadMachine => "a crash",
        NodeFault::Pause => "a pause",
        NodeFault::Stall => "a stall",
        NodeFault::Outage => "an outage",
        NodeFault::Slow => "a delay",
        NodeFault::Start => "a start",
    }
}

/// `a pause of 12 s`
fn fault_text(goal: SurvivalGoal) -> String {
    format!("{} of {}", goal.fault.map_or("faults", noun), format_seconds(goal.length.seconds()))
}

/// Describes a setting in hbsim's own terms: `an interval of 1 s`, `a timeout of 9 s`, and each
/// other deadline that it changes, such as `topology.probe_timeout=2s`.
fn times_in_words(setting: &Setting) -> Vec<String> {
    let Setting { scenario, assignments, .. } = setting;
    let mut changed_deadlines = Vec::new();
    for (key, value) in scenario.other_deadlines() {
        if assignments.iter().any(|set| set.starts_with(key)) {
            changed_deadlines.push(format!("{key}={}", in_one_unit(value)));
        }
    }

    let interval = format_seconds(setting.interval().seconds());
    let mut texts = vec![format!("an interval of {interval}")];

    // The time until a verdict can include those deadlines. If nothing else changes, a new timeout
    // would look like a second change that the user has to make.
    let changes_only_deadlines =
        !changed_deadlines.is_empty() && changed_deadlines.len() >= assignments.len();
    if !changes_only_deadlines {
        let timeout = format_seconds(timeout_of_system(scenario).seconds());
        texts.push(format!("a timeout of {timeout}"));
    }
    [texts, changed_deadlines].concat()
}

/// Whether it is a real system in which users can change nothing.
fn lacks_settings(scenario: &Scenario) -> bool {
    !scenario.evidence.is_empty() && scenario.parameters.is_empty()
}

fn cascade_warning(risk: CascadeRisk) -> String {
    let CascadeRisk { pause_s, runs, cascades, lasting_collapses, assumes_backlog } = risk;
    let (danger, count, effect, cures) = if cascades > 0 {
        (
            "a cascade",
            cascades,
            "overloaded other nodes until they were declared dead, too",
            "a shallow check, a limit on removals",
        )
    } else {
        (
            "a collapse",
            lasting_collapses,
            "kept most requests failing",
            "fewer retries, a shorter backlog",
        )
    };
    let condition = if assumes_backlog { "if requests can wait at a node, " } else { "" };
    format!(
        "Warning: {condition}one false positive can start {danger}. In {count} of {runs} runs, a \
         pause of {} at one node {effect}. Try {cures} or spare capacity.",
        short_duration(pause_s)
    )
}

/// The time that users would call the timeout. That is the timeout parameter of a real system if it
/// makes up more than half of the silence until a verdict, and otherwise that whole silence.
fn timeout_of_system(scenario: &Scenario) -> Span {
    if let DetectorKind::Unanswered(detector) = &scenario.detector.kind {
        return detector.timeout;
    }
    let silence = rounded_up(Span::from_seconds(scenario.time_scale().timeout));
    let parameter = scenario.parameters.iter().find(|one| one.role == Some(ParameterRole::Timeout));
    let stated =
        parameter.and_then(|one| Some(Span::from_seconds(one.unit?.seconds() * one.value?)));
    match stated {
        Some(stated) if stated.times(2) > silence => stated,
        _ => silence,
    }
}
