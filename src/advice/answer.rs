//! Puts the result of `hbsim tune` into words, such as "Use a timeout of 9 s. That meets both
//! goals, with a margin of 20 %." [`Advice::report`] assembles the parts:
//!
//! - The *answer* says whether the goals are met. The [`warnings`](mod@warnings) follow it.
//! - The [`options`](mod@options) are compromises, which are offered if no setting meets all goals.
//! - The *assumptions* behind the tables are listed among the details.
//!
//! The *current* setting is the user's. The *chosen* one is the recommendation, or else the setting
//! nearest to the goals.
//!
//! A search ends in one of three ways:
//!
//! - The chosen setting misses the goals. The answer says so, and offers the options.
//! - It meets them in the simulation, but they depend on something that is not simulated
//!   ([`Advice::is_in_doubt`]). The setting is shown and written, but the goals count as missed.
//! - It meets them beyond doubt ([`Advice::is_recommendation`]).

mod changes;
mod charts;
mod data;
mod options;
mod table;
mod warnings;

use hbsim_base::error::Error;
use hbsim_base::files::ResultsFolder;
use hbsim_base::units::{counted, format_seconds, percent, short_duration};
use hbsim_report::{Block, Remark, Report, Section};
use hbsim_sim::scenario::{Affected, Scenario};

use super::cascade::CascadeRisk;
use super::count::Count;
use super::curves::{HarmCurve, OtherTimeout};
use super::goals::SurvivalGoal;
use super::node_fault::NodeFault;
use super::recommendation::Tuning;
use super::review::Breakdown;
use crate::answers::setup::{evidence_text, list_text};
use crate::answers::{FileCopies, caveats, conditions_notes};
use changes::{changes_text, is_unconfigurable_system, lines_to_paste};
use options::options;
use warnings::{assumptions, basis_of_count, warnings};

const HOW_TO_ADD_GOALS: &str = "For advice, add a goal such as --detect 30s or --survive 10s.";

/// The result of a search, and what else was tried with the chosen setting.
pub(crate) struct Advice {
    pub tuning: Tuning,
    /// The complete scenario with that setting.
    pub scenario: Scenario,
    /// The false positives of that setting.
    pub count: Count,
    /// The command that counts false positives over a longer time.
    pub sweep_command: String,
    pub cascade: Option<CascadeRisk>,
    /// Whether stalls stop the heartbeats only because the scenario does not say otherwise.
    pub assumes_worse_stall: bool,
    /// Whether `--over` has limited the search.
    pub has_values_from_user: bool,
    pub curves: Vec<HarmCurve>,
    pub other_timeouts: Vec<OtherTimeout>,
}

impl Advice {
    pub(crate) fn report(&self) -> Report {
        let Tuning { goals, chosen, .. } = &self.tuning;
        let scenario = &self.scenario;

        let mut overview = Vec::new();
        if self.has_lines_to_paste() {
            overview.push(Block::Code(lines_to_paste(self, chosen).join("\n")));
        }
        overview.extend([table::goals_table(self), table::faults_table(self)].map(Block::Table));
        let options = options(self);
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
                caveats(scenario, assumptions(self)),
                Section::new(
                    "To count false positives over a longer time",
                    [Block::Lines(self.sweep_command.clone())],
                ),
            ],
            footer,
            remarks: vec![Remark::for_data(basis_of_count(self))],
            missed_goal: !self.is_recommendation(),
            data: data::data_table(self),
            ..Report::default()
        }
        .with_subtitle(&setup)
        .with_object(&data::object(self))
    }

    /// Writes the result to a folder. If the chosen setting meets the goals in the simulation, its
    /// scenario becomes `recommended.toml`, even if that result is in doubt.
    pub(crate) fn write(&self, folder: &ResultsFolder, report: &Report) -> Result<(), Error> {
        folder.write("result.json", &report.to_json())?;
        folder.write("settings.csv", &report.to_csv(/* all_columns */ true))?;
        if !self.tuning.meets_goals {
            return Ok(());
        }

        let mut scenario = self.scenario.clone();
        scenario.about = self.answer();
        scenario.notice.clear();
        scenario.suggestion.clear();
        // Its files are written with the reviewed scenario.
        let text =
            FileCopies::new(&scenario.files, "files").rename_in(&scenario.to_resolved_toml()?)?;
        Ok(folder.write("recommended.toml", &text)?)
    }

    /// Whether the chosen setting meets the goals beyond doubt.
    fn is_recommendation(&self) -> bool {
        self.tuning.meets_goals && !self.is_in_doubt()
    }

    fn is_changed(&self) -> bool {
        !self.tuning.chosen.setting.is_current()
    }

    fn has_lines_to_paste(&self) -> bool {
        self.tuning.meets_goals && self.is_changed() && !is_unconfigurable_system(&self.scenario)
    }

    /// Whether the goals depend on something that is not simulated. A preset lists such things,
    /// each with the results that it affects ([`Affected`]).
    fn is_in_doubt(&self) -> bool {
        let goals = &self.tuning.goals;

        // A goal is about outages or late replies, and the user has set a parameter of the real
        // system that matters for these, but has no effect in hbsim.
        let longest_network_fault =
            goals.length_of(NodeFault::Outage).max(goals.length_of(NodeFault::Slow));
        if !longest_network_fault.is_zero() && self.scenario.ignores_setting_for(Affected::Outage) {
            return true;
        }

        // Or the simulation lacks something that affects all verdicts. A restart loop would add
        // nothing of that kind.
        let omissions = self.scenario.omissions(/* has_restart_loop */ false);
        goals.count() > 0 && omissions.iter().any(|one| one.affects == Affected::Verdicts)
    }

    /// Two sentences, and then the warnings that can change them.
    fn answer(&self) -> String {
        let Tuning { goals, meets_goals, current, .. } = &self.tuning;

        let mut sentences = Vec::new();
        if goals.count() > 0 {
            sentences.push(if *meets_goals {
                self.sentences_on_met_goals()
            } else {
                self.sentences_on_missed_goals()
            });
        } else if current.cluster_works() {
            sentences.push(self.sentences_without_goals());
        }
        if let Some(breakdown) = current.breakdown {
            // "Present" sets them apart from the chosen ones: "Use a timeout of 9 s. That meets the
            // goal. Your present settings do not work: restarts loop, because …"
            let present = if *meets_goals { "present " } else { "" };
            let reason = self.breakdown_text(breakdown);
            sentences.push(format!("Your {present}settings do not work: {reason}."));
        }
        sentences.extend(warnings(self));
        sentences.join(" ")
    }

    fn sentences_on_met_goals(&self) -> String {
        let changes = changes_text(self, &self.tuning.chosen);
        let goals = self.met_goals_text();
        if self.is_in_doubt() {
            format!(
                "hbsim cannot tell, because it ignores a setting that matters. Without that, \
                 {changes} would {}.",
                self.goals_text()
            )
        } else if self.is_changed() {
            format!("Use {changes}. That meets {goals}.")
        } else if warnings(self).is_empty() {
            format!("Keep your settings. They meet {goals}.")
        } else {
            format!("Your settings meet {goals}.")
        }
    }

    fn sentences_on_missed_goals(&self) -> String {
        // An `excluded` setting meets the goals, but may not be recommended.
        let excluded = &self.tuning.compromises.excluded;
        let which = match excluded {
            _ if self.has_values_from_user => "setting among the values of --over",
            Some(excluded) if excluded.is_inadvisable() => "advisable setting",
            Some(_) => "setting within the limits of --keep",
            None => "setting",
        };
        let mut text = format!("No {which} is shown to {}.", self.goals_text());

        // Otherwise the table, in which that setting meets the goals, seems to disagree.
        if let Some(excluded) = excluded
            && excluded.is_inadvisable()
            && excluded.has_same_setting_as(&self.tuning.chosen)
        {
            text += " The one in the table does, but it is risky.";
        }
        text
    }

    /// Without goals, the answer says what the current setting detects and survives.
    fn sentences_without_goals(&self) -> String {
        let review = &self.tuning.current;
        let mut survived = Vec::new();
        for (&fault, &length) in &review.longest_survived {
            if length == 0.0 {
                survived.push(format!("no {}", noun(fault)));
            } else if length.is_finite() {
                survived.push(format!(
                    "{} of {}",
                    noun_with_article(fault),
                    format_seconds(length)
                ));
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
        let elects_leader = self.scenario.topology_properties().elects_leader;
        match breakdown {
            Breakdown::NoLeader(share) => format!(
                "there is no leader for {} of the time, even without faults",
                percent(share)
            ),
            Breakdown::MarkedDown(share) => format!(
                "a node is marked down for {} of the time, even without faults",
                percent(share)
            ),
            Breakdown::Undetected(_, share) if elects_leader => format!(
                "no leader is elected after {} of the crashes of the leader",
                percent(share)
            ),
            Breakdown::Undetected(fault, share) => {
                let what = if fault == NodeFault::Kill { "killed processes" } else { "crashes" };
                format!("{} of the {what} are never detected", percent(share))
            }
            Breakdown::RestartLoop => {
                "restarts loop, because a node is killed again before it has started".to_owned()
            }
        }
    }

    /// For example, `both goals, with a margin of 20 %`.
    fn met_goals_text(&self) -> String {
        let Tuning { goals, chosen, .. } = &self.tuning;
        let text = match goals.count() {
            1 => "the goal",
            2 => "both goals",
            _ => "all goals",
        };

        let wanted = percent(goals.margin);
        match chosen.smallest_margin(goals) {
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
}

/// What a sentence calls a fault.
fn noun(fault: NodeFault) -> &'static str {
    match fault {
        NodeFault::Kill | NodeFault::DeadMachine => "crash",
        NodeFault::Pause => "pause",
        NodeFault::Stall => "stall",
        NodeFault::Outage => "outage",
        NodeFault::Slow => "delay",
        NodeFault::Start => "start",
    }
}

fn noun_with_article(fault: NodeFault) -> String {
    let article = if fault == NodeFault::Outage { "an" } else { "a" };
    format!("{article} {}", noun(fault))
}

/// `a pause of 12 s`
fn fault_text(goal: SurvivalGoal) -> String {
    format!(
        "{} of {}",
        goal.fault.map_or("faults".to_owned(), noun_with_article),
        format_seconds(goal.length.seconds())
    )
}
