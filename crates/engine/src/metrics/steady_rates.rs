//! Whether a rate per day would stay the same in a longer run. Otherwise it is not given.
//!
//! For example, one partition evicts ten nodes, whether the run lasts ten minutes or ten days. A
//! fault is *steady* if the measured time contains its fair share of it.

use super::RunRecord;
use crate::outcome::Cause;

/// A rate may differ by about this share from that of an endless run. Its confidence interval is
/// seldom narrower.
pub const RATE_TOLERANCE: f64 = 0.05;

pub(super) fn are_rates_steady(runs: &[RunRecord]) -> bool {
    let Some(RunRecord { possible, nodes, .. }) = runs.first() else { return false };
    let sum = |of_run: fn(&RunRecord) -> f64| runs.iter().map(of_run).sum::<f64>();

    let false_positives = sum(|run| run.recurring_false_positives() as f64);

    // A node that stays marked down has one false positive, however long the run is.
    let stuck = sum(|run| run.outcome.stuck_down as f64);
    let are_many_stuck = stuck > RATE_TOLERANCE * false_positives.min(sum(|run| run.nodes));
    if possible.unsteady_disturbances || are_many_stuck {
        return false;
    }
    if false_positives == 0.0 {
        return true;
    }

    // Crashes are mostly harmless, because rates only count the time in which a node is up. But a
    // node that comes back can be declared dead before its first heartbeat, or by old news.
    let after_restarts = sum(|run| {
        let of = |cause| run.outcome.false_positives_by_cause[cause as usize] as f64;
        of(Cause::StartUp) + of(Cause::ReportedByOther)
    });
    // And without some of its observers, a cluster makes other mistakes.
    let share_down = 1.0 - sum(RunRecord::node_s) / (nodes * sum(|run| run.counted_s));
    let do_failures_matter = after_restarts > RATE_TOLERANCE * false_positives
        || (possible.members_observe && share_down > RATE_TOLERANCE);
    !(possible.unsteady_observers || (possible.unsteady_failures && do_failures_matter))
}
