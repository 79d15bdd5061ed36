//! Whether an adaptive detector is still learning while a run is measured.
//!
//! For example, phi calculates its timeout from the last 1000 intervals. Until all of them come
//! from the conditions that hold in the long term, it can make far more mistakes than later, or
//! none at all. So it learns at the start of a run, again when a lasting fault begins, and again
//! when a node or its observer comes back after a failure. If its own mistakes decide what it
//! learns, it may never finish.

use hbsim_base::units::Span;
use hbsim_engine::faults::FaultConfig;
use hbsim_engine::metrics::RATE_TOLERANCE;

use super::Scenario;
use super::lasting_changes::{do_members_differ, hits_per_member, length_s, occurrences};
use super::steady_state::chance_of_no_news;

const MINUTE: Span = Span::from_secs(60);

/// Whether learning takes so much of the measured time that it can hide false positives.
pub(super) fn can_hide_mistakes(scenario: &Scenario) -> bool {
    let measured_s = (scenario.duration - scenario.warmup).seconds();
    measured_learning_s(scenario, time_to_steady_state(scenario)) > RATE_TOLERANCE * measured_s
}

/// Whether any learning is measured, apart from its very end. However long a run is, most of its
/// false positives can come from the minutes in which a window was almost empty.
pub(super) fn can_add_mistakes(scenario: &Scenario) -> bool {
    let almost_all = time_to_steady_state(scenario).fraction(1.0 - RATE_TOLERANCE);
    measured_learning_s(scenario, almost_all) > 0.0
}

/// A round warm-up after which the detector has finished learning, or [`Span::LONGEST`] if it may
/// never finish. `None` if the faults would prevent a rate even then.
pub(super) fn sufficient_warmup(scenario: &Scenario) -> Option<Span> {
    let measured = scenario.duration - scenario.warmup;
    let mut proposal = scenario.clone();
    // A later end of the run can reveal the end of a fault, once for each of them.
    for _ in 0..scenario.faults.len() + 2 {
        let needed = end_of_learning(&proposal)?;
        if needed == Span::LONGEST {
            return Some(needed);
        }
        if needed <= proposal.warmup {
            return Some(proposal.warmup);
        }
        let unit = if needed > MINUTE { MINUTE } else { Span::SECOND };
        proposal.warmup = unit.times(needed.nanos().div_ceil(unit.nanos()));
        proposal.duration = proposal.warmup + measured;
    }
    None
}

/// `None` if the detector never has usual conditions for long.
fn end_of_learning(scenario: &Scenario) -> Option<Span> {
    if !scenario.unsteady_faults().all(FaultConfig::stops_nodes) {
        return None;
    }
    let mut last_start = start_of_usual_conditions(scenario);
    for fault in &scenario.faults {
        let Some(start) = start_of_relearning(fault, scenario) else { continue };
        if !is_single_failure(fault) {
            return None;
        }
        last_start = last_start.max(start);
    }
    Some((last_start + time_to_steady_state(scenario)).min(Span::LONGEST))
}

/// For how many measured seconds the detector of the average member learns, if it always needs
/// this long.
fn measured_learning_s(scenario: &Scenario, learning: Span) -> f64 {
    if learning.is_zero() {
        return 0.0;
    }

    let mut seconds = measured_part_s(start_of_usual_conditions(scenario), learning, scenario);
    for fault in &scenario.faults {
        let Some(start) = start_of_relearning(fault, scenario) else { continue };
        // If members differ, the one that fails may have all the false positives.
        let times = if can_replace_observer(fault, scenario) || do_members_differ(scenario) {
            occurrences(fault, scenario)
        } else {
            hits_per_member(fault, scenario)
        };
        seconds += times * measured_part_s(start, learning, scenario);
    }
    seconds
}

/// How long the detector needs on the worst link. Zero if it does not learn.
fn time_to_steady_state(scenario: &Scenario) -> Span {
    let detector = scenario.detector.kind.implementation();
    if !detector.learns() {
        return Span::ZERO;
    }
    let gap = Span::from_seconds(scenario.time_scale().gap);
    let learning = detector.time_to_steady_state(gap, arriving_share(scenario));
    if !learning.is_zero() && do_mistakes_erase_history(scenario) {
        return Span::LONGEST;
    }
    learning
}

/// Then a detector cannot learn from a long gap that it has taken for a crash. It repeats that
/// mistake until it survives such a gap by chance, which can take any time.
fn do_mistakes_erase_history(scenario: &Scenario) -> bool {
    scenario.restart_policy().is_some() || scenario.topology_properties().watches_anew_after_verdict
}

/// About which share of the heartbeats arrives on the worst link. A link that delivers nothing does
/// not count, because there is nothing to learn from it.
fn arriving_share(scenario: &Scenario) -> f64 {
    let (_, packets) = scenario.message_size();
    let of_links = scenario.network.deliveries().map(|link| link.of_messages(packets).mean_loss());
    let mut share = 1.0 - of_links.filter(|loss| *loss < 1.0).fold(0.0, f64::max);
    for fault in &scenario.faults {
        let loss = fault.mean_loss(scenario.duration);
        if loss < 1.0 && !scenario.has_no_effect(fault) {
            share *= 1.0 - loss;
        }
    }

    let tables = scenario.topology_model().cost.tables;
    if tables > 0.0 {
        1.0 - chance_of_no_news(tables * share)
    } else if scenario.heartbeat_timing().probe_timeout.is_some() {
        // Both the probe and its reply must arrive.
        share * share
    } else {
        share
    }
}

/// Whether a fault lasts or recurs, so that the detector learns it as a part of the usual conditions.
fn is_usual(fault: &FaultConfig, scenario: &Scenario) -> bool {
    fault.is_steady(scenario.warmup..scenario.duration)
        && !is_single_failure(fault)
        && !scenario.has_no_effect(fault)
}

fn is_single_failure(fault: &FaultConfig) -> bool {
    fault.failure_timing().is_some_and(|timing| timing.period().is_none())
}

/// When the last of the usual faults has begun. The wait for one period is as usual as the fault.
fn start_of_usual_conditions(scenario: &Scenario) -> Span {
    let usual = scenario.faults.iter().filter(|fault| is_usual(fault, scenario));
    let starts = usual.filter_map(FaultConfig::timing).map(|timing| {
        let start = timing.latest_start();
        start - timing.period().unwrap_or_default().min(start)
    });
    starts.max().unwrap_or_default()
}

/// The latest time at which a failure makes a detector begin anew. `None` if it never does.
fn start_of_relearning(failure: &FaultConfig, scenario: &Scenario) -> Option<Span> {
    if !failure.stops_nodes() || is_usual(failure, scenario) {
        return None;
    }
    let timing = failure.timing()?;
    let away_s = match failure {
        FaultConfig::Join(_) => 0.0,
        _ => length_s(failure, scenario),
    };
    let comes_back = away_s < scenario.duration.seconds();
    if !comes_back && !can_replace_observer(failure, scenario) {
        return None;
    }

    Some(match timing.period() {
        Some(_) => scenario.duration,
        None if comes_back => timing.latest_start() + Span::from_seconds(away_s),
        None => timing.latest_start(),
    })
}

/// Another node may take over from a monitor or a leader, and then learns about everybody.
fn can_replace_observer(failure: &FaultConfig, scenario: &Scenario) -> bool {
    failure.implementation().affects_observers(&scenario.cluster())
        || scenario.topology_properties().elects_leader
}

/// The seconds of learning that remain after the warm-up, at most the whole measured time.
fn measured_part_s(start: Span, learning: Span, scenario: &Scenario) -> f64 {
    let in_warmup_s = (scenario.warmup.seconds() - start.seconds()).max(0.0);
    (learning.seconds() - in_warmup_s).clamp(0.0, (scenario.duration - scenario.warmup).seconds())
}
