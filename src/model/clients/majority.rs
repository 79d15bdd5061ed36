//! When too few nodes work to store a write of an elected leader.

use super::outcome::FailureCause;
use super::periods::Periods;
use super::timeline::{FOREVER, NodeTimeline, Symptom, Trouble, Troubles};
use crate::base::units::Time;

/// The periods in which a leader has no majority. Which nodes it reaches depends on its side of a
/// partition.
#[derive(Default)]
pub(super) struct WithoutMajority {
    pub outside: Troubles,
    /// All nodes that are cut off count as one side.
    pub cut_off: Troubles,
}

impl WithoutMajority {
    /// The nodes without a timeline always work.
    pub(super) fn of(members: u32, timelines: &[NodeTimeline]) -> WithoutMajority {
        let majority = members as usize / 2 + 1;
        let spare = members as usize - majority;
        let from_cut_off = |node: &NodeTimeline| {
            let out_of_reach: Periods =
                node.cut_off.gaps(Time::ZERO..FOREVER).map(|gap| (gap, ())).collect();
            out_of_reach.with_value(Trouble::PAUSE).under(node.of_process.clone())
        };
        let never_cut_off = members as usize - timelines.len();
        WithoutMajority {
            outside: more_missing_than(
                spare,
                timelines.iter().map(NodeTimeline::seen_from_outside),
            ),
            cut_off: match spare.checked_sub(never_cut_off) {
                Some(spare) => more_missing_than(spare, timelines.iter().map(from_cut_off)),
                None => Troubles::from_iter([(Time::ZERO..FOREVER, Trouble::PAUSE)]),
            },
        }
    }
}

/// When more than `spare` nodes have troubles. Crashes are the cause if they alone are too many.
fn more_missing_than(spare: usize, troubles: impl Iterator<Item = Troubles>) -> Troubles {
    let mut changes: Vec<(Time, isize, bool)> = Vec::new();
    for (period, trouble) in troubles.flat_map(|of_node| of_node.iter().collect::<Vec<_>>()) {
        let is_crash = trouble.cause == FailureCause::Crash;
        changes.extend([(period.start, 1, is_crash), (period.end, -1, is_crash)]);
    }
    changes.sort_unstable();
    let (mut periods, mut since, mut missing, mut crashed) =
        (Troubles::default(), Time::ZERO, 0, 0);
    for (time, nodes, is_crash) in changes {
        if missing > spare as isize && since < time {
            let by_crashes = Trouble { cause: FailureCause::Crash, symptom: Symptom::Lost };
            periods.push(
                since..time,
                if crashed > spare as isize { by_crashes } else { Trouble::PAUSE },
            );
        }
        missing += nodes;
        crashed += if is_crash { nodes } else { 0 };
        since = time;
    }
    periods
}
