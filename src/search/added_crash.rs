//! A crash for a scenario that has none, so that it gets a detection time.

use std::ops::Range;

use hbsim_base::config::Assignment;
use hbsim_base::units::{Span, exact_seconds};
use hbsim_sim::model::FaultConfig;
use hbsim_sim::scenario::Scenario;

/// The change that adds one crash to each run. Half of a calm period is left to detect it.
pub(crate) fn crash_to_add(scenario: &Scenario) -> Assignment {
    let Range { start, end } = calm_period(scenario);
    let [from, until] = [0.25, 0.5].map(|share| exact_seconds(start + (end - start).scaled(share)));
    let node = if scenario.topology_properties().elects_leader { "leader" } else { "random:1" };
    let crash = format!(r#"{{kind="crash",nodes="{node}",at={{between=["{from}s","{until}s"]}}}}"#);

    // Append it to the list of faults, or begin that list. Its tables with `kind = "none"` are no
    // faults, but have positions in it, too.
    match scenario.own_faults().len() + scenario.empty_faults.len() {
        0 => Assignment::new("faults", format!("[{crash}]")),
        count => Assignment::new(&format!("faults.{count}"), crash),
    }
}

/// The last period without a planned fault that is long enough for a detection; or else the whole
/// measured time. A crash in it hits no node that is marked down, and changes few other results.
fn calm_period(scenario: &Scenario) -> Range<Span> {
    /// The first of these is for the cluster to recover, and the crash comes in the second.
    const DETECTION_TIMES: u64 = 4;
    /// A fault that recurs more often leaves no calm period.
    const MOST_PERIODS: usize = 10_000;

    let Scenario { warmup, duration, .. } = *scenario;
    let mut faults = Vec::new();
    for timing in scenario.faults.iter().filter_map(FaultConfig::timing) {
        let periods = timing.planned_periods().take_while(|period| period.start < duration);
        faults.extend(periods.take(MOST_PERIODS));
    }
    // What lasts all the time cannot be avoided.
    faults.retain(|period| period.start > warmup || period.end < duration);
    faults.sort_by_key(|period| period.start);
    faults.push(duration..duration);

    let long_enough = scenario.time_to_detect().times(DETECTION_TIMES);
    let mut calm = warmup..duration;
    let mut calm_since = warmup;
    for fault in faults {
        if fault.start >= calm_since + long_enough {
            calm = calm_since..fault.start;
        }
        calm_since = calm_since.max(fault.end);
    }
    calm
}
