//! Up to which length a fault does no [harm](super::harm). Times are in seconds.
//!
//! [`longest_survived`] first tries a *ladder* of evenly spaced lengths, the *rungs*. If 2 s, 4 s
//! and 6 s are harmless but 8 s is not, it goes down through 7.7 s, 7.4 s and so on, until all
//! trials of one length are harmless. Each further role can only lower that length.

use hbsim_base::error::Error;
use hbsim_base::statistics::ENOUGH_RUNS;
use hbsim_base::units::round_with;

use super::harm::does_harm;
use super::{NodesOfRole, TIMER_ERROR, Trials};
use crate::tune::node_fault::NodeFault;

/// What earlier trials have shown about a fault. Its longest survived length lies between the two.
#[derive(Clone, Copy, Default)]
pub(crate) struct KnownLengths {
    /// Zero if no harmless length is known.
    pub harmless: f64,
    pub harmful: Option<f64>,
}

/// The longest fault that does no harm at a node of any role; infinite if none does harm.
pub(crate) fn longest_survived(
    trials: &Trials<'_>,
    fault: NodeFault,
    known: KnownLengths,
) -> Result<f64, Error> {
    // Finer steps than the error of the timers would mean nothing.
    let step_below = |length| round_with((1.0 - TIMER_ERROR) * length, 2, f64::floor);

    // The search gives up at a length that is lost in the error of the timers.
    let time_scale = match trials.scenario.round_trip_limit() {
        Some(limit) if fault == NodeFault::Slow => limit.seconds(),
        _ => trials.scale.gap,
    };
    let shortest = known.harmless.max(TIMER_ERROR * time_scale);

    // Begin just below a length that is known to do harm, or else with the longest worth trying.
    let mut has_seen_harm = known.harmful.is_some();
    let mut length = match known.harmful {
        Some(harmful) => step_below(harmful),
        None => (trials.time_unnoticed(fault) + trials.longest_fault()).max(known.harmless),
    };
    for role in trials.roles(fault) {
        if let Some(harmful) = first_harmful_rung(trials, fault, &role, length)? {
            has_seen_harm = true;
            length = step_below(harmful);
        }
        // As long as no length is known to do harm, the ladder is the only test.
        while has_seen_harm
            && length >= shortest
            && any_trial_does_harm(trials, fault, &role, length)?
        {
            length = step_below(length);
        }
        if length < shortest {
            return Ok(known.harmless);
        }
    }
    Ok(if has_seen_harm { length } else { f64::INFINITY })
}

/// Whether no fault up to this length does harm at a node of any role.
pub(crate) fn is_harmless_up_to(
    trials: &Trials<'_>,
    fault: NodeFault,
    length: f64,
) -> Result<bool, Error> {
    for role in trials.roles(fault) {
        if any_trial_does_harm(trials, fault, &role, length)?
            || first_harmful_rung(trials, fault, &role, length)?.is_some()
        {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Climbs a ladder of lengths up to `longest`, with one run for each rung, and returns the first
/// length that does harm. A bisection would not do, because a longer fault is not always worse: a
/// long pause gets a monitor replaced, so it may only do harm when it returns from a shorter one.
fn first_harmful_rung(
    trials: &Trials<'_>,
    fault: NodeFault,
    role: &NodesOfRole,
    longest: f64,
) -> Result<Option<f64>, Error> {
    /// The ladder takes about this many times fewer trials than the effort has.
    const LADDER_DISCOUNT: usize = 5;

    let per_run = trials.trials_per_run(role);
    let rungs = (trials.effort.trials / per_run / LADDER_DISCOUNT).max(ENOUGH_RUNS);
    let length_of = |rung: usize| longest * (rung + 1) as f64 / rungs as f64;
    let harmful = trials.series.position_of_first_true(rungs, |id| {
        does_harm(trials, id, fault, role, length_of(id.position), per_run)
    })?;
    Ok(harmful.map(length_of))
}

/// Whether any of the trials of this length does harm.
fn any_trial_does_harm(
    trials: &Trials<'_>,
    fault: NodeFault,
    role: &NodesOfRole,
    length: f64,
) -> Result<bool, Error> {
    // All starts of a run have the same phase, so together they only count as one trial.
    let per_run =
        if fault == NodeFault::Start && length > 0.0 { 1 } else { trials.trials_per_run(role) };
    let runs = trials.effort.trials.div_ceil(per_run);
    let harmful = trials
        .series
        .position_of_first_true(runs, |id| does_harm(trials, id, fault, role, length, per_run))?;
    Ok(harmful.is_some())
}
