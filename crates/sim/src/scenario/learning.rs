//! Whether an adaptive detector is still learning while a run is measured.
//!
//! For example, phi calculates its timeout from the last 1000 intervals. Until all of them come
//! from the conditions that hold in the long term, it can make far more mistakes than later, or
//! none at all. So it learns at the start of a run, again when a lasting fault begins, and again
//! when a node or its observer comes back after a failure.

use hbsim_base::units::Span;
use hbsim_engine::faults::{FaultConfig, FaultTiming};
use hbsim_engine::metrics::RATE_TOLERANCE;

use super::Scenario;
use super::lasting_changes::{do_members_differ, hits_per_member, length_s, occurrences};
use super::steady_state::chance_of_no_news;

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

/// For how many measured seconds the detector of the average member learns, if it always needs
/// this long.
fn measured_learning_s(scenario: &Scenario, learning: Span) -> f64 {
    if learning.is_zero() {
        return 0.0;
    }

    let mut last_change = Span::ZERO;
    let mut after_failures_s = 0.0;
    for fault in scenario.faults.iter().filter(|fault| !scenario.has_no_effect(fault)) {
        let Some(timing) = fault.timing() else { continue };
        if fault.is_steady(scenario.warmup..scenario.duration) && !is_single_failure(fault) {
            last_change = last_change.max(calm_before(timing));
        } else if fault.stops_nodes() {
            after_failures_s += relearning_s(fault, timing, learning, scenario);
        }
    }
    measured_part_s(last_change, learning, scenario) + after_failures_s
}

/// How long the detector needs on the worst link. Zero if it does not learn.
pub(super) fn time_to_steady_state(scenario: &Scenario) -> Span {
    let detector = scenario.detector.kind.implementation();
    if !detector.learns() {
        return Span::ZERO;
    }
    let gap = Span::from_seconds(scenario.time_scale().gap);
    detector.time_to_steady_state(gap, arriving_share(scenario))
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

fn is_single_failure(fault: &FaultConfig) -> bool {
    fault.failure_timing().is_some_and(|timing| timing.period().is_none())
}

/// How long a run lacks a fault that then lasts or recurs. The wait for one period is as usual.
fn calm_before(timing: &FaultTiming) -> Span {
    let start = timing.latest_start();
    start - timing.period().unwrap_or_default().min(start)
}

/// For how many measured seconds a failure makes the detector of the average member learn again.
fn relearning_s(
    failure: &FaultConfig,
    timing: &FaultTiming,
    learning: Span,
    scenario: &Scenario,
) -> f64 {
    // Another node may take over from a monitor or a leader, and then learns about everybody.
    let can_replace_observer = failure.implementation().affects_observers(&scenario.cluster())
        || scenario.topology_properties().elects_leader;
    let away_s = match failure {
        FaultConfig::Join(_) => 0.0,
        _ => length_s(failure, scenario),
    };
    let comes_back = away_s < scenario.duration.seconds();
    if !comes_back && !can_replace_observer {
        return 0.0;
    }

    let latest_start = match timing.period() {
        Some(_) => scenario.duration,
        None if comes_back => timing.latest_start() + Span::from_seconds(away_s),
        None => timing.latest_start(),
    };
    // If members differ, the one that fails may have all the false positives.
    let times = if can_replace_observer || do_members_differ(scenario) {
        occurrences(failure, scenario)
    } else {
        hits_per_member(failure, scenario)
    };
    times * measured_part_s(latest_start, learning, scenario)
}

/// The seconds of learning that remain after the warm-up, at most the whole measured time.
fn measured_part_s(start: Span, learning: Span, scenario: &Scenario) -> f64 {
    let in_warmup_s = (scenario.warmup.seconds() - start.seconds()).max(0.0);
    (learning.seconds() - in_warmup_s).clamp(0.0, (scenario.duration - scenario.warmup).seconds())
}
