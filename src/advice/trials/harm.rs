//! Whether the faults of one run do harm. Times are in seconds.
//!
//! There are three experiments, and each counts another kind of [`Harm`]:
//!
//! | experiment      | what is injected            | what its `length` is                |
//! |-----------------|-----------------------------|-------------------------------------|
//! | [`of_silence`]  | a fault that ends           | the length of the fault, or a delay |
//! | [`of_start`]    | a crash, until the restart  | the time that a start takes         |
//! | [`of_takeover`] | an outage of a monitor      | the length of the outage            |

use hbsim_base::error::Error;
use hbsim_base::units::Span;
use hbsim_sim::results::Outcome;

use super::run::Run;
use super::series::RunId;
use super::{Role, Setup, TIMER_ERROR};
use crate::advice::node_fault::NodeFault;

/// How often a run has done harm, and for how many nanoseconds. The number alone would not do: a
/// long fault can replace many short false positives by a single one.
pub(super) struct Harm {
    pub events: u128,
    nanos: u128,
}

impl Harm {
    pub(super) fn is_zero(&self) -> bool {
        self.events == 0 && self.nanos == 0
    }
}

/// The false positives, and the elections against a working leader, if `count` nodes have a fault.
pub(super) fn of_silence(
    setup: &Setup<'_>,
    id: RunId,
    fault: NodeFault,
    role: &Role,
    length: f64,
    count: usize,
) -> Result<Harm, Error> {
    let mut run = Run::quiet(setup, id);
    run.inject(fault, role, length.min(setup.longest_in_role(role)), count);

    added_harm(run.end_of_recovery(), run, |outcome| {
        let elections = outcome.leadership.unwrap_or_default().unnecessary_elections;
        // A node that has restarted is marked down for a moment, too.
        let nanos = if outcome.false_positives > 0 { outcome.false_downtime_nanos } else { 0 };
        Harm { events: (outcome.false_positives + elections).into(), nanos }
    })
}

/// The restarts of nodes that are still starting, if `count` nodes crash and start again.
pub(super) fn of_start(
    setup: &Setup<'_>,
    id: RunId,
    role: &Role,
    length: f64,
    count: usize,
) -> Result<Harm, Error> {
    let mut run = Run::quiet(setup, id);
    // The crash must last until the restart, which would otherwise interrupt a start.
    run.inject(NodeFault::Start, role, setup.reaction + setup.scale.cycle, count);

    // All starts of a run have the same length, and a large cluster has few runs. Random errors of
    // the timers could then miss the extremes, so the runs take turns with them.
    let errors = [TIMER_ERROR, -TIMER_ERROR, 0.0];
    let startup = length * (1.0 + errors[id.number as usize % errors.len()]);
    run.startup = Span::from_seconds(startup);
    if let Some(restart) = &mut run.restart {
        // A fixed time after a verdict, every start would begin in the same phase of the checks.
        restart.after += Span::from_seconds(run.random.fraction() * setup.scale.cycle);
    }

    added_harm(run.end_of_recovery() + startup, run, |outcome| Harm {
        events: outcome.restarts.unwrap_or_default().repeated.into(),
        nanos: 0,
    })
}

/// The healthy nodes that are declared dead if one of the `monitors` is cut off.
pub(super) fn of_takeover(
    setup: &Setup<'_>,
    id: RunId,
    monitors: &Role,
    length: f64,
) -> Result<Harm, Error> {
    let mut run = Run::quiet(setup, id);
    run.inject(NodeFault::Outage, monitors, length, 1);
    added_harm(run.end_of_recovery(), run, |outcome| Harm {
        events: outcome.false_positives.into(),
        nanos: 0,
    })
}

/// What the injected faults add to the harm that the same run has without them, until `end`.
fn added_harm(end: f64, mut run: Run<'_>, harm: fn(&Outcome) -> Harm) -> Result<Harm, Error> {
    let with_faults = harm(&run.simulate_until(end)?.outcome);
    if with_faults.is_zero() {
        return Ok(with_faults);
    }

    run.injected.clear();
    let without = harm(&run.simulate_until(end)?.outcome);
    Ok(Harm {
        events: with_faults.events.saturating_sub(without.events),
        nanos: with_faults.nanos.saturating_sub(without.nanos),
    })
}
