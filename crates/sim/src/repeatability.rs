//! Finds out whether a protocol of the user's own is deterministic.

use std::sync::Arc;

use hbsim_base::error::Error;
use hbsim_base::units::{Span, Time};
use hbsim_engine::control::RunControl;
use hbsim_engine::event_log::{Event, EventFilter};

use super::single_run::run_in_detail;
use crate::scenario::Scenario;
use crate::short_runs::short_runs;

/// This many events are compared one by one. The digest, a hash of the run, covers the rest.
const COMPARED_EVENTS: usize = 200_000;
/// The run lasts for this many timeouts after its first crashes. The nodes are back by then.
const TIMEOUTS_AFTER_CRASHES: f64 = 3.0;

/// Simulates a short run with crashes twice. Returns an error if the two differ.
pub fn check_repeatable(scenario: &Scenario, control: &RunControl) -> Result<(), Error> {
    let longer_by = 1.0;
    let mut short = short_runs(scenario, longer_by);

    // The crashes begin when the warm-up ends. Here, the time before them counts, too.
    let after_crashes =
        Span::from_seconds(TIMEOUTS_AFTER_CRASHES * scenario.time_scale().longest_timeout);
    short.duration = short.warmup + after_crashes;
    short.warmup = Span::ZERO;

    let filter = EventFilter {
        from: Time::ZERO,
        until: Time::NEVER,
        max_events: COMPARED_EVENTS,
        // Ignore what the protocol prints: its log often contains the time of day, which differs
        // between the runs but does not affect them.
        selects: Arc::new(|event| !matches!(event, Event::Printed { .. })),
    };
    let simulate_run_zero = || {
        run_in_detail(&short, 0, Some(filter.clone()), control)
            .ok_or_else(|| control.reason_to_stop())
    };
    let first = simulate_run_zero()?;
    let second = simulate_run_zero()?;

    for (one, other) in first.event_log.events.iter().zip(&second.event_log.events) {
        if format!("{one:?}") != format!("{other:?}") {
            return Err(not_deterministic(scenario, Some(one.at.min(other.at))));
        }
    }
    if first.digest != second.digest {
        return Err(not_deterministic(scenario, None));
    }
    Ok(())
}

/// The error for two simulations of the same run that differ, with the time if that is known.
pub fn not_deterministic(scenario: &Scenario, since: Option<Time>) -> Error {
    let difference = match since {
        Some(time) => format!("differ from {time} on"),
        None => "have different results".to_owned(),
    };
    let kind = scenario.topology.kind();
    let reason = format!(
        "the protocol {kind} is not deterministic: two runs with the same seed {difference}"
    );
    Error::invalid(reason).with_help(
        "take time and random numbers only from the host, do not rely on the order of a hash map \
         or a set, and keep no state outside the node",
    )
}
