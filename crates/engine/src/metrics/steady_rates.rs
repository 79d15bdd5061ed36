//! Whether a rate per day would stay the same in a longer run. Otherwise it is not given.
//!
//! For example, one partition evicts ten nodes, whether the run lasts ten minutes or ten days. A
//! fault is *steady* if the measured time contains its fair share of it.

use super::RunRecord;
use crate::outcome::Cause;

/// A rate may differ by about this share from that of an endless run. Its confidence interval is
/// seldom narrower.
pub const RATE_TOLERANCE: f64 = 0.05;

/// By chance, fewer than one in 10,000 settings is off by so many standard errors. So even a large
/// sweep loses no rate.
const CLEAR_TREND: f64 = 4.0;
/// The variance of a position that is uniform from 0 to 1. The mean of several has no more, even if
/// they all come in one burst.
const VARIANCE_OF_POSITION: f64 = 1.0 / 12.0;

pub(super) fn are_rates_steady(runs: &[RunRecord]) -> bool {
    let Some(RunRecord { possible, nodes, .. }) = runs.first() else { return false };
    let sum = |of_run: fn(&RunRecord) -> f64| runs.iter().map(of_run).sum::<f64>();

    let false_positives = sum(|run| run.recurring_false_positives() as f64);

    // A node that stays marked down has one false positive, however long the run is.
    let stuck = sum(|run| run.outcome.stuck_down as f64);
    let are_many_stuck = stuck > RATE_TOLERANCE * false_positives.min(sum(|run| run.nodes));
    // A cluster that does not recover would spend nearly all of a longer run in its collapse.
    let ends_in_collapse = runs.iter().any(|run| run.collapse().is_final);
    if possible.unsteady_disturbances || are_many_stuck || ends_in_collapse || has_trend(runs) {
        return false;
    }
    if false_positives == 0.0 {
        return true;
    }
    if runs.len() < possible.runs_to_even_out as usize {
        return false;
    }

    // A first leader with a bad link is replaced once, however long the run is.
    if possible.leader_can_settle && runs.len() as f64 > RATE_TOLERANCE * false_positives {
        return false;
    }

    // A node in a restart loop has no further false positive, however long the loop lasts.
    if sum(|run| run.restarts().repeated as f64) > RATE_TOLERANCE * false_positives {
        return false;
    }

    // Crashes are mostly harmless, because rates only count the time in which a node is up. But a
    // node that comes back can be declared dead before its first heartbeat, or by old news. And a
    // single crash can decide whether a queue overflows.
    let affected_by_failures = sum(|run| {
        let of = |cause| run.outcome.false_positives_by_cause[cause as usize] as f64;
        of(Cause::StartUp) + of(Cause::ReportedByOther) + of(Cause::Overload)
    });
    // Restarts can take many observers away, which no setting tells.
    let share_down = 1.0 - sum(RunRecord::node_s) / (nodes * sum(|run| run.counted_s));
    let do_failures_matter = affected_by_failures > RATE_TOLERANCE * false_positives
        || (possible.members_observe && share_down > RATE_TOLERANCE);
    !(possible.unsteady_cluster || (possible.unsteady_failures && do_failures_matter))
}

/// A node in a restart loop may never come back, so ever more requests fail. That needs no false
/// positive, because a crash can begin the loop.
pub(super) fn are_failed_requests_steady(runs: &[RunRecord]) -> bool {
    let restarts: u64 = runs.iter().map(|run| run.restarts().count).sum();
    let repeated: u64 = runs.iter().map(|run| run.restarts().repeated).sum();
    are_rates_steady(runs) && repeated as f64 <= RATE_TOLERANCE * restarts as f64
}

/// Whether the false positives clearly crowd towards one end of the runs. That reveals what no
/// setting tells, such as a backlog that grows slowly.
fn has_trend(runs: &[RunRecord]) -> bool {
    let positions =
        Vec::from_iter(runs.iter().filter_map(RunRecord::mean_position_of_false_positives));
    if positions.is_empty() {
        return false;
    }
    let count = positions.len() as f64;
    let distance_from_middle = (positions.iter().sum::<f64>() / count - 0.5).abs();

    // A periodic fault may come at the very start of each period.
    let share_of_period = runs[0].possible.longest_period.seconds() / runs[0].counted_s;
    let harmless = (RATE_TOLERANCE + share_of_period) / 2.0;
    distance_from_middle > harmless + CLEAR_TREND * (VARIANCE_OF_POSITION / count).sqrt()
}
