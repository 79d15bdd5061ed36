//! The warnings that follow the answer of `tune`, and the assumptions among its details.
//!
//! Some warnings look up a fault in the review of the chosen setting. Only that review is made with
//! the rows of all faults, so the same look-up could panic for another setting.

use hbsim_base::units::{counted, format_number, percent, round_with, short_duration};
use hbsim_sim::results::DetectedBy;

use super::changes::is_unconfigurable_system;
use super::{Advice, fault_text};
use crate::advice::cascade::CascadeRisk;
use crate::advice::count::Count;
use crate::advice::lines;
use crate::advice::node_fault::NodeFault;
use crate::advice::recommendation::Tuning;
use crate::advice::review::Review;
use crate::advice::trials::Effort;
use crate::answers::rare_faults::RareFault;
use crate::answers::setup::list_text;

const SECONDS_PER_DAY: f64 = 86_400.0;

/// What speaks against the chosen setting, or limits what it promises.
pub(super) fn warnings(advice: &Advice) -> Vec<String> {
    let Tuning { goals, chosen, meets_goals, .. } = &advice.tuning;
    let scenario = &advice.scenario;

    let mut warnings = Vec::from_iter(slow_nodes_warning(advice));
    if advice.count.false_positives.value > 0.0 {
        warnings.push(false_positives_warning(advice));
    }
    warnings.extend(advice.count.findings.iter().map(|finding| finding.sentence()));
    warnings.extend(advice.cascade.map(cascade_warning));
    for warning in objections_to(advice, chosen) {
        warnings.push(format!("Warning: {warning}."));
    }

    // The limits of the goals and of the trials.
    if !goals.logged.is_empty() {
        let faults = Vec::from_iter(goals.logged.iter().copied().map(fault_text));
        warnings.push(format!(
            "The logs have {}, so surviving that is a goal, too. Two faults in quick \
             succession can still cause a false positive.",
            list_text(&faults)
        ));
    }
    let has_request_capacity = scenario.clients.is_some_and(|clients| clients.capacity.is_some());
    if scenario.members.capacity.is_some() || has_request_capacity {
        warnings.push(
            "Trials are short, so they cannot see a slow collapse from overload. To look for \
             one, add the fault to the scenario and simulate a long run."
                .to_owned(),
        );
    }
    if *meets_goals && chosen.detection_by_fault[&NodeFault::Pause].undetected == 1.0 {
        warnings.push("This check cannot see a frozen process.".to_owned());
    }
    if goals.names_fault(NodeFault::Stall) {
        warnings.extend(assumption_about_stalls(advice));
    }
    if goals.names_fault(NodeFault::Start) && scenario.restart_policy().is_none() {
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
    if advice.is_changed() && is_unconfigurable_system(scenario) {
        warnings.push("The real system has no settings for these values.".to_owned());
    }
    for position in scenario.one_off_faults() {
        let fault = scenario.fault_name(position);
        warnings.push(format!("The table leaves out {fault}, which occurs only once."));
    }
    warnings
}

/// What speaks against one setting, as parts of a sentence.
pub(super) fn objections_to(advice: &Advice, review: &Review) -> Vec<String> {
    let mut warnings = lines::warnings(&review.setting);
    if lines::has_few_heartbeats(&review.setting, &advice.tuning.current.setting) {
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
fn slow_nodes_warning(advice: &Advice) -> Option<String> {
    let goal = advice.tuning.goals.survival?;
    if goal.fault == Some(NodeFault::Slow) {
        return advice
            .scenario
            .has_handshakes()
            .then(|| "Each probe opens a connection, so it suffers the delay twice.".to_owned());
    }

    let is_stall_of_probed_node =
        goal.fault == Some(NodeFault::Stall) && advice.scenario.round_trip_limit().is_some();
    let may_mean_slow = is_stall_of_probed_node || advice.scenario.has_slow_nodes();
    let is_too_slow =
        advice.tuning.chosen.longest_survived[&NodeFault::Slow] < goal.length.seconds();
    (may_mean_slow && is_too_slow).then(|| {
        "That does not help a node that always answers late. For that, name its delay, as in \
         --survive \"slow 3s\"."
            .to_owned()
    })
}

fn false_positives_warning(advice: &Advice) -> String {
    let Count { false_positives, runs, simulated_s, .. } = advice.count;
    let which = if advice.is_changed() { "the changed" } else { "these" };
    let runs_text = if runs == 1 { "a plain run" } else { "plain runs" };
    let count = counted(false_positives.value, "false positive");
    let time = short_duration(simulated_s);
    format!("Warning: with {which} settings, {runs_text} had {count} in {time}.")
}

fn cascade_warning(risk: CascadeRisk) -> String {
    let CascadeRisk { pause_s, runs, cascades, lasting_collapses, assumes_backlog } = risk;
    let condition = if assumes_backlog { "if requests can wait at a node, " } else { "" };
    let pause = short_duration(pause_s);
    if cascades > 0 {
        format!(
            "Warning: {condition}one false positive can start a cascade. In {cascades} of {runs} \
             runs, a pause of {pause} at one node overloaded other nodes until they were declared \
             dead, too. Try a shallow check, a limit on removals or spare capacity."
        )
    } else {
        format!(
            "Warning: {condition}one false positive can start a collapse. In {lasting_collapses} \
             of {runs} runs, a pause of {pause} at one node kept most requests failing. Try fewer \
             retries, a shorter backlog or spare capacity."
        )
    }
}

/// What the tables assume, and what they leave out.
pub(super) fn assumptions(advice: &Advice) -> Vec<String> {
    let mut assumptions = Vec::new();
    if advice.scenario.is_unmeasured_preset() {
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

    let cluster = advice.scenario.cluster();
    let monitor_has_no_successor = cluster.monitors == 1 && advice.tuning.chosen.takeover.is_none();
    let hierarchy_has_one_root = cluster.globals == 1;
    if monitor_has_no_successor || hierarchy_has_one_root {
        assumptions.push(
            "If the only monitor dies, nothing is detected. The table leaves that out.".to_owned(),
        );
    }
    // If the goal is about a stall, the assumption is among the warnings instead.
    if advice.assumes_worse_stall && !advice.tuning.goals.names_fault(NodeFault::Stall) {
        assumptions.extend(assumption_about_stalls(advice));
    }
    assumptions.push(basis_of_count(advice));
    assumptions
}

fn assumption_about_stalls(advice: &Advice) -> Option<String> {
    let text = if advice.assumes_worse_stall {
        "The scenario has no cluster.heartbeats_by, so a stall is taken to stop the heartbeats."
    } else if advice.scenario.stall_noticed_after().is_none() {
        "Here heartbeats go on during a stall. If yours stop, it is a pause."
    } else {
        return None;
    };
    Some(text.to_owned())
}

/// What the count of false positives rests on.
pub(super) fn basis_of_count(advice: &Advice) -> String {
    let rare = RareFault::all_in(&advice.scenario, advice.count.runs);
    let mut text = "False positives are those of the whole cluster".to_owned();
    if advice.scenario.topology_properties().speed.follows_sample {
        text += ", counted in a sample of the nodes and scaled up";
    }
    if let Some(limit) = upper_limit_of_zero_count(advice) {
        text += &format!(". This count of 0 has an upper limit of {limit}");
    }
    if !rare.is_empty() {
        let names = list_text(&Vec::from_iter(rare.iter().map(|fault| &fault.name)));
        text += &format!(". The simulated time is too short to contain {names}");
    }
    text + "."
}

/// If no false positive was counted, how many there can still be: `310 a day`.
pub(super) fn upper_limit_of_zero_count(advice: &Advice) -> Option<String> {
    let Count { false_positives, simulated_s, .. } = advice.count;
    let per_day = round_with(false_positives.high / simulated_s * SECONDS_PER_DAY, 2, f64::ceil);
    (false_positives.value == 0.0).then(|| format!("{} a day", format_number(per_day)))
}
