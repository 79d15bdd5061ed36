//! When too few nodes can store a write of an elected leader.

use hbsim_base::units::Time;

use super::outcome::FailureCause;
use super::timeline::{ALWAYS, NodeTimeline, Symptom, Trouble, Troubles};
use crate::outcome::history::History;
use crate::protocol::NodeId;

/// The periods in which a leader reaches too few members that work. The members without a timeline
/// always work.
pub(super) fn without_majority(
    leader: NodeId,
    members: u32,
    history: &History,
    timelines: &[NodeTimeline],
) -> Troubles {
    let troubles_of = |member: NodeId| {
        let between =
            history.partitions().filter(|past| past.partition.separates(past.node, leader, member));
        let mut outages = Vec::from_iter(between.map(|past| (past.period.clone(), Trouble::PAUSE)));
        for past in history.degradations.values() {
            if past.degradation.separates(leader, member) {
                outages.push((past.period.clone(), Trouble::PAUSE));
            }
        }
        outages.sort_by_key(|(period, _)| period.start);

        let position = timelines.binary_search_by_key(&Some(member), |timeline| timeline.node);
        let of_node = position.map(|position| timelines[position].seen_by_all(ALWAYS));
        Troubles::from_iter(outages).under(of_node.unwrap_or_default())
    };
    let majority = members / 2 + 1;
    more_missing_than((members - majority) as usize, (0..members).map(NodeId).map(troubles_of))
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
