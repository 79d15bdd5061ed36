//! The members whose heartbeat counters are simulated, where all members watch each other.
//!
//! Tables of all members make the cost quadratic. But the counter of one member spreads
//! independently of the others. So all nodes and all messages are simulated, while tables only have
//! the members that crash, and a sample of the rest.
//!
//! The rest is sorted by its faults, and divided into groups. One random member stands for each
//! group. Groups with the longest faults are small, so that a rare long pause is not missed.
//!
//! For example, one of 3,200 members crashes, and there are no other faults. That member is a group
//! by itself, and the others form 32 groups of up to 100. So a table has 33 *entries* instead of
//! 3,200. The size of a group is the *weight* of its entry.
//!
//! If instead all members have pauses of different lengths, the groups begin with the longest
//! pauses. They have the sizes 1, 1, 1, 1, 1, 1, 2, 2, 3, 4, 5, 7, and so on up to 100.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use hbsim_base::units::{Span, Time};
use smallvec::SmallVec;

use super::cluster::NodeId;
use super::fault_effect::nodes_in;
use super::rng::{RandomPurpose, RandomStreams};
use super::{FaultEffect, FaultEvent, FaultTarget};

/// Groups are small enough that all members together form about this many, or more.
const GROUPS_OF_ALL: usize = 32;
/// They are also small enough that each [`Stratum`] forms about this many, or more.
const GROUPS_OF_STRATUM: usize = 8;
/// Where faults differ, a group has one member for this many in the earlier groups of its stratum.
const GROWTH: usize = 3;

/// A sample for thousands of nodes has up to about this many entries.
const USUAL_ENTRIES: usize = 112;

/// A 16-bit word for each entry, such as its heartbeat counter. The words of a usual sample need no
/// allocation, so they are loaded together with their node.
pub(crate) type WordPerEntry = SmallVec<u16, USUAL_ENTRIES>;

/// The followed members. Each has an entry in the tables.
///
/// If all members are followed, both lists are empty. Every lookup in them then finds nothing, and
/// gives the answer for that case: the entry of a node is its number, and has the weight 1.
#[derive(Clone, Debug, Default)]
pub struct FollowedMembers {
    /// For each entry, the members that it stands for. The followed one comes first.
    groups: Vec<Vec<NodeId>>,
    /// The entry of each member, if it is followed.
    entry_by_member: Vec<Option<u32>>,
}

/// What the faults of a run do to a member.
#[derive(Clone, Default)]
struct Exposure {
    /// Whether it crashes, hangs or is absent. Such a member is always followed.
    fails: bool,
    longest_partition: Span,
    /// The side of the member in its longest partition.
    side: usize,
    /// This is kept apart, so that a mild fault that lasts much longer does not hide it.
    longest_pause: Span,
    longest_other_fault: Span,
}

impl Exposure {
    /// The order of members within a stratum. The highest comes first.
    fn severity(&self) -> (Span, Span, Span) {
        (self.longest_pause, self.longest_partition, self.longest_other_fault)
    }
}

/// What members must have in common to stand for each other. Each group lies within one stratum.
///
/// It only tells partitions and other faults apart roughly, and pauses not at all. Their exact
/// lengths decide the order within the stratum: see [`Exposure::severity`].
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Stratum<Links> {
    /// The binary logarithm of the length of their longest partition. Long ones come first.
    partition_magnitude: Reverse<Option<u32>>,
    side: usize,
    has_other_fault: bool,
    /// Any value that is equal for members with the same kind of network links.
    links: Links,
}

impl FollowedMembers {
    /// All members. The entry of each is its number.
    pub(crate) const ALL: FollowedMembers =
        FollowedMembers { groups: Vec::new(), entry_by_member: Vec::new() };

    /// About how many members a sample has, besides those that crash.
    pub fn expected_sample(members: f64, kinds_of_faults: usize) -> f64 {
        let largest_group = (members / GROUPS_OF_ALL as f64).max(1.0);
        // The groups with the longest faults grow geometrically until they have that size.
        let growing_groups = libm::log(largest_group) / libm::log(1.0 + 1.0 / GROWTH as f64);
        // The estimate allows one such series for each kind of fault, but no more than two.
        let series = kinds_of_faults.min(2) as f64;
        (GROUPS_OF_ALL as f64 + series * growing_groups).min(members)
    }

    /// Chooses a sample for a run with these faults. A member only stands for others with the same
    /// kind of links. The sample does not depend on the detector.
    pub(crate) fn sample<Links: Ord>(
        members: u32,
        links_of: impl Fn(NodeId) -> Links,
        faults: &[(Time, FaultEvent)],
        run_end: Time,
        streams: RandomStreams,
    ) -> FollowedMembers {
        // Each crash needs its own detection time. The other members are sorted by what disturbs
        // them.
        let exposures = exposures(members, faults, run_end);
        let mut strata: BTreeMap<_, Vec<NodeId>> = BTreeMap::new();
        let mut groups = Vec::new();
        for (member, exposure) in (0..members).map(NodeId).zip(&exposures) {
            if exposure.fails {
                groups.push(vec![member]);
                continue;
            }
            let stratum = Stratum {
                partition_magnitude: Reverse(exposure.longest_partition.nanos().checked_ilog2()),
                side: exposure.side,
                has_other_fault: exposure.longest_other_fault > Span::ZERO,
                links: links_of(member),
            };
            strata.entry(stratum).or_default().push(member);
        }

        // Each stratum is cut into groups, beginning with its worst faults, and one member of each
        // is drawn.
        let severity = |member: &NodeId| exposures[member.index()].severity();
        let mut random = streams.of(RandomPurpose::FollowedMembers).at(0, 0);
        for mut stratum in strata.into_values() {
            stratum.sort_by_key(|member| Reverse(severity(member)));
            let largest_group = (members as usize)
                .div_ceil(GROUPS_OF_ALL)
                .min(stratum.len().div_ceil(GROUPS_OF_STRATUM));

            let mut start = 0;
            while start < stratum.len() {
                let candidates = &stratum[start..stratum.len().min(start + largest_group)];
                // Where faults differ, groups begin with one member, and grow slowly.
                let are_alike = candidates.first().map(severity) == candidates.last().map(severity);
                let size = if are_alike {
                    candidates.len()
                } else {
                    (start / GROWTH).clamp(1, candidates.len())
                };

                // The followed member comes first in its group.
                let mut group = candidates[..size].to_vec();
                group.swap(0, random.below(size as u32) as usize);
                groups.push(group);
                start += size;
            }
        }

        let mut entry_by_member = vec![None; members as usize];
        for (entry, group) in (0..).zip(&groups) {
            entry_by_member[group[0].index()] = Some(entry);
        }
        FollowedMembers { groups, entry_by_member }
    }

    /// Whether some members stand for others.
    #[inline]
    pub(crate) fn is_sample(&self) -> bool {
        !self.groups.is_empty()
    }

    /// The number of entries in a cluster of this size.
    pub(crate) fn count(&self, members: u32) -> usize {
        if self.is_sample() { self.groups.len() } else { members as usize }
    }

    /// The entry of a member, if it is followed.
    #[inline]
    pub(crate) fn entry_of(&self, member: NodeId) -> Option<usize> {
        match self.entry_by_member.get(member.index()) {
            Some(entry) => entry.map(|entry| entry as usize),
            // There is no sample, or the node is no member.
            None => Some(member.index()),
        }
    }

    /// The member that has this entry.
    #[inline]
    pub(crate) fn member_at(&self, entry: usize) -> NodeId {
        self.groups.get(entry).map_or(NodeId(entry as u32), |group| group[0])
    }

    /// For how many members an entry stands.
    #[inline]
    pub(crate) fn weight_at(&self, entry: usize) -> u64 {
        self.groups.get(entry).map_or(1, |group| group.len() as u64)
    }

    /// For how many members a followed one stands, including itself.
    #[inline]
    pub(crate) fn weight_of(&self, member: NodeId) -> u64 {
        self.entry_of(member).map_or(0, |entry| self.weight_at(entry))
    }

    /// The members for which a followed one stands, beginning with itself.
    pub fn group_of(&self, member: NodeId) -> impl Iterator<Item = NodeId> {
        let group = self.entry_of(member).and_then(|entry| self.groups.get(entry));
        let others = match group {
            Some(group) => &group[1..],
            None => &[],
        };
        std::iter::once(member).chain(others.iter().copied())
    }
}

/// What the faults of a run do to each member.
fn exposures(members: u32, faults: &[(Time, FaultEvent)], run_end: Time) -> Vec<Exposure> {
    let fault_ends = FaultEvent::end_times(faults);

    let mut exposures = vec![Exposure::default(); members as usize];
    for (start, event) in faults.iter().filter(|(start, _)| *start <= run_end) {
        let FaultEvent::Begin { fault_id, target, effect } = event else { continue };
        let length = fault_ends.get(fault_id).map_or(run_end, |time| run_end.min(*time)) - *start;
        for (side, member) in sides_and_nodes(*target, effect) {
            let Some(exposure) = exposures.get_mut(member.index()) else { continue };
            match effect {
                FaultEffect::Crash { .. }
                | FaultEffect::Hang
                | FaultEffect::Leave { .. }
                | FaultEffect::NotJoined => exposure.fails = true,
                FaultEffect::Partition(_) => {
                    if (length, side) > (exposure.longest_partition, exposure.side) {
                        exposure.longest_partition = length;
                        exposure.side = side;
                    }
                }
                FaultEffect::Pause(_) => {
                    exposure.longest_pause = exposure.longest_pause.max(length)
                }
                _ => exposure.longest_other_fault = exposure.longest_other_fault.max(length),
            }
        }
    }
    exposures
}

/// The nodes that a fault names, each with its side.
fn sides_and_nodes(target: FaultTarget, effect: &FaultEffect) -> Vec<(usize, NodeId)> {
    if let FaultTarget::Node(node) = target {
        return vec![(0, node)];
    }

    let mut nodes = Vec::new();
    for (side, ranges) in effect.named_sides().iter().enumerate() {
        for node in nodes_in(ranges) {
            nodes.push((side, node));
        }
    }
    nodes
}

#[cfg(test)]
mod tests {
    use super::*;

    const MEMBERS: u32 = 5000;

    /// Member 7 crashes, members from 4500 are cut off, and member `n` pauses for `n % 4000`
    /// milliseconds. All clocks drift.
    fn sample(run: u64) -> FollowedMembers {
        let crash = (7, FaultEffect::Crash { refuses_connections: false }, 1);
        let outages = (4500..MEMBERS).map(|member| (member, FaultEffect::outage(), 30_000));
        let pauses = (0..MEMBERS).map(|member| {
            (member, FaultEffect::pause(crate::protocol::PauseScope::Process), member % 4000)
        });
        let drifts =
            (0..MEMBERS).map(|member| (member, FaultEffect::ClockDrift { ppm: 1.0 }, 60_000));
        let mut faults = Vec::new();
        for (fault_id, (member, effect, millis)) in
            (0..).zip(outages.chain(pauses).chain(drifts).chain([crash]))
        {
            let target = FaultTarget::Node(NodeId(member));
            faults.push((Time::ZERO, FaultEvent::Begin { fault_id, target, effect }));
            faults.push((
                Time::ZERO + Span::from_millis(millis.into()),
                FaultEvent::End { fault_id },
            ));
        }
        FollowedMembers::sample(
            MEMBERS,
            |_| (),
            &faults,
            Time::ZERO + Span::from_secs(60),
            RandomStreams::new(1, run),
        )
    }

    #[test]
    fn crashes_and_the_longest_pauses_are_always_followed_and_each_member_is_counted_once() {
        for followed in (0..10).map(sample) {
            let weight = |member| followed.weight_of(NodeId(member));
            assert_eq!([7, 3999, 3998, 3997].map(weight), [1; 4]);
            assert_eq!(
                [(0..4500).map(weight).sum::<u64>(), (4500..MEMBERS).map(weight).sum()],
                [4500, 500]
            );
            let ratio = followed.count(MEMBERS) as f64
                / FollowedMembers::expected_sample(MEMBERS.into(), 2);
            assert!((0.8..1.25).contains(&ratio), "{ratio}");
        }
    }

    #[test]
    fn each_member_has_a_weight_of_one_on_average() {
        let total: u64 = (0..300)
            .map(sample)
            .flat_map(|one| (0..50).map(move |n| one.weight_of(NodeId(n))))
            .sum();
        assert!((0.8..1.2).contains(&(total as f64 / (300.0 * 50.0))), "{total}");
    }
}
