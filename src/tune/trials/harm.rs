//! Whether the faults of one run do harm, such as a false positive. Times are in seconds.
//!
//! A cluster can also have false positives that the injected faults have not caused. So a run with
//! harm is repeated without those faults, and only the difference counts.

use hbsim_base::error::Error;
use hbsim_base::units::Span;
use hbsim_sim::results::Outcome;

use super::run::Run;
use super::series::RunId;
use super::{NodesOfRole, TIMER_ERROR, Trials};
use crate::tune::node_fault::NodeFault;

/// How often a run has done harm, and for how many nanoseconds. The number alone would not do: a
/// long fault can replace many short false positives by a single one.
struct Harm {
    events: u128,
    nanos: u128,
}

impl Harm {
    fn is_zero(&self) -> bool {
        self.events == 0 && self.nanos == 0
    }
}

/// Whether one run does harm if `count` of its nodes get a fault of this length.
pub(super) fn does_harm(
    trials: &Trials<'_>,
    id: RunId,
    fault: NodeFault,
    role: &NodesOfRole,
    length: f64,
    count: usize,
) -> Result<bool, Error> {
    let mut run = Run::quiet(trials, id);
    if fault != NodeFault::Start {
        run.inject(fault, role, length.min(trials.longest_in_role(role)), count);
        return has_wrong_verdicts(run);
    }

    // To try a start, the nodes crash, and `length` is the time that they need to start again.
    // The crash must last until the restart, which would otherwise interrupt a start.
    run.inject(fault, role, trials.reaction + trials.scale.cycle, count);

    // All starts of a run have the same length, and a large cluster has few runs. Random errors of
    // the timers could then miss the extremes, so the runs take turns with them.
    let timer_errors = [TIMER_ERROR, -TIMER_ERROR, 0.0];
    let startup = length * (1.0 + timer_errors[id.number as usize % timer_errors.len()]);
    run.startup = Span::from_seconds(startup);
    if let Some(restart) = &mut run.restart {
        // A fixed time after a verdict, every start would begin in the same phase of the checks.
        restart.after += Span::from_seconds(run.random.fraction() * trials.scale.cycle);
    }

    let harm = added_harm(run.end_of_recovery() + startup, run, interrupted_starts)?;
    Ok(!harm.is_zero())
}

/// Whether the injected faults cause a false positive or a needless election.
pub(super) fn has_wrong_verdicts(run: Run<'_>) -> Result<bool, Error> {
    Ok(!added_harm(run.end_of_recovery(), run, wrong_verdicts)?.is_zero())
}

/// How many healthy nodes are declared dead because of the injected faults.
pub(super) fn evicted_nodes(run: Run<'_>) -> Result<u128, Error> {
    let evictions = |outcome: &Outcome| Harm { events: outcome.false_positives.into(), nanos: 0 };
    Ok(added_harm(run.end_of_recovery(), run, evictions)?.events)
}

/// The false positives, and the elections against a working leader.
fn wrong_verdicts(outcome: &Outcome) -> Harm {
    let elections = outcome.leadership.unwrap_or_default().unnecessary_elections;
    // Without a false positive, downtime is no harm: a restarted node is briefly marked down, too.
    let nanos = if outcome.false_positives > 0 { outcome.false_downtime_nanos } else { 0 };
    Harm { events: (outcome.false_positives + elections).into(), nanos }
}

/// The restarts of nodes that were still starting.
fn interrupted_starts(outcome: &Outcome) -> Harm {
    Harm { events: outcome.restarts.unwrap_or_default().repeated.into(), nanos: 0 }
}

/// What the injected faults add to the harm that the same run has without them, until `end`.
fn added_harm(end: f64, mut run: Run<'_>, harm_in: fn(&Outcome) -> Harm) -> Result<Harm, Error> {
    let with_faults = harm_in(&run.simulate_until(end)?.outcome);
    if with_faults.is_zero() {
        return Ok(with_faults);
    }

    run.injected.clear();
    let without = harm_in(&run.simulate_until(end)?.outcome);
    Ok(Harm {
        events: with_faults.events.saturating_sub(without.events),
        nanos: with_faults.nanos.saturating_sub(without.nanos),
    })
}
