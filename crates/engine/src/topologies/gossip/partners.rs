//! The random choice of gossip partners.
//!
//! In each round, a member contacts `fanout` random partners. It never draws *excluded* members:
//! itself, and those that it avoids because they are dead or have left. It may add up to two extra
//! partners, so that the parts of a split cluster meet again: an excluded member, and a *seed*,
//! which is one of the first few members.

use smallvec::SmallVec;

use crate::protocol::{NodeId, Random};

/// Ids of members. There are usually three partners and one excluded member, which fit inline.
type MemberIds = SmallVec<u32, 4>;

/// The partners of the current round, and the members that are never chosen.
pub(super) struct Partners {
    selected: MemberIds,
    /// This member, those that have left, and with `avoid = "dead"` those that it considers dead.
    /// Sorted by id.
    excluded: MemberIds,
}

/// How many members there are, and how many of them are seeds: the first ones.
#[derive(Clone, Copy, Debug)]
pub(super) struct SeededCluster {
    pub(super) seeds: u32,
    pub(super) members: u32,
}

impl Partners {
    pub(super) fn new(me: NodeId) -> Partners {
        Partners { selected: MemberIds::new(), excluded: MemberIds::from(&[me.0]) }
    }

    /// Excludes a member from the random choice, or includes it again.
    pub(super) fn set_excluded(&mut self, member: NodeId, exclude: bool) {
        match (self.excluded.binary_search(&member.0), exclude) {
            (Err(position), true) => self.excluded.insert(position, member.0),
            (Ok(position), false) => _ = self.excluded.remove(position),
            _ => {}
        }
    }

    pub(super) fn is_excluded(&self, member: NodeId) -> bool {
        self.excluded.binary_search(&member.0).is_ok()
    }

    pub(super) fn include_again(&mut self, is_back: impl Fn(NodeId) -> bool) {
        self.excluded.retain(|member| !is_back(NodeId(*member)));
    }

    /// Chooses `fanout` different members at random, or fewer if too many are excluded. `below(n)`
    /// must draw a random number from `0..n`.
    #[inline]
    pub(super) fn select(&mut self, fanout: u32, members: u32, below: impl FnMut(u32) -> u32) {
        let eligible = members - self.excluded.len() as u32;
        draw_distinct(&mut self.selected, fanout.min(eligible), eligible, below);

        // The drawn numbers are positions among the members that can be chosen, and become ids
        // here. If 1 and 2 are excluded, the positions 0, 1, 2 are the members 0, 3, 4.
        let all_excluded = self.excluded.as_slice();
        for partner in self.selected.as_mut_slice() {
            for excluded in all_excluded {
                *partner = skipping(*excluded, *partner);
            }
        }
    }

    /// The partners of the current round.
    pub(super) fn selected(&self) -> impl Iterator<Item = NodeId> {
        self.selected.iter().map(|partner| NodeId(*partner))
    }

    /// Chooses additional partners, as Cassandra does (Lakshman and Malik, "Cassandra", 2010): an
    /// excluded member, so that its return is noticed, and a seed, unless one was chosen already.
    /// The more members are excluded, the more likely is one of them.
    pub(super) fn select_extra(
        &self,
        cluster: SeededCluster,
        me: NodeId,
        random: &mut Random,
    ) -> [Option<NodeId>; 2] {
        let SeededCluster { seeds, members } = cluster;
        // All four numbers are drawn even if some are not needed, so that the choice of a seed does
        // not depend on whether an excluded member was chosen.
        let whether_excluded = random.fraction();
        let which_excluded = random.fraction();
        let whether_seed = random.fraction();
        let which_seed = random.fraction();

        // Neither count includes this member itself.
        let excluded_count = self.excluded.len() as u32 - 1;
        let trusted_count = members - 1 - excluded_count;
        let one_of =
            |count: u32, fraction: f64| ((f64::from(count) * fraction) as u32).min(count - 1);

        // An excluded member is contacted with probability excluded / (trusted + 1).
        let mut excluded_partner = None;
        if whether_excluded * f64::from(trusted_count + 1) < f64::from(excluded_count) {
            let position = one_of(excluded_count, which_excluded);
            let others = self.excluded.iter().filter(|member| **member != me.0);
            excluded_partner = others.copied().nth(position as usize).map(NodeId);
        }

        // A seed among the partners is enough, unless fewer members are trusted than there are
        // seeds. Otherwise a seed is contacted by chance, or always if nobody is trusted.
        let has_seed =
            self.selected.iter().any(|partner| *partner < seeds) && trusted_count >= seeds;
        let is_seed_drawn = trusted_count == 0 || whether_seed < cluster.contact_probability();
        let other_seeds = seeds - u32::from(me.0 < seeds);
        let mut seed_partner = None;
        if other_seeds > 0 && !has_seed && is_seed_drawn {
            seed_partner = Some(NodeId(skipping(me.0, one_of(other_seeds, which_seed))));
        }

        [excluded_partner, seed_partner]
    }
}

impl SeededCluster {
    /// The probability that a member contacts a seed if none is among its partners.
    fn contact_probability(self) -> f64 {
        f64::from(self.seeds) / f64::from(self.members - 1)
    }

    /// How many seeds a member contacts in a round besides its `fanout` partners, on average over
    /// all members.
    pub(super) fn extra_seeds_per_round(self, fanout: u32) -> f64 {
        let SeededCluster { seeds, members } = self;
        if seeds == 0 {
            return 0.0;
        }

        let others = members - 1;
        // The probability that none of the partners is one of so many seeds.
        let probability_to_miss = |other_seeds: u32| {
            if others < seeds {
                return 1.0; // `select_extra` then ignores the seeds among the partners.
            }
            let mut probability = 1.0;
            for chosen in 0..fanout {
                let remaining = others - chosen;
                probability *=
                    f64::from(remaining.saturating_sub(other_seeds)) / f64::from(remaining);
            }
            probability
        };

        // A seed does not contact itself, so it has one seed fewer to choose from.
        let for_seed = if seeds > 1 { probability_to_miss(seeds - 1) } else { 0.0 };
        let seed_share = f64::from(seeds) / f64::from(members);
        let without_seed = seed_share * for_seed + (1.0 - seed_share) * probability_to_miss(seeds);
        without_seed * self.contact_probability().min(1.0)
    }
}

/// The number at a position of 0, 1, 2 and so on, if `skipped` is left out. Without 1, the
/// positions 0, 1, 2 hold the numbers 0, 2, 3.
#[inline]
fn skipping(skipped: u32, position: u32) -> u32 {
    position + u32::from(skipped <= position)
}

/// Chooses `count` different numbers below `bound` (Floyd's algorithm: Bentley and Floyd,
/// "Programming pearls", 1987).
fn draw_distinct(
    partners: &mut MemberIds,
    count: u32,
    bound: u32,
    mut below: impl FnMut(u32) -> u32,
) {
    partners.clear();
    for last in bound - count..bound {
        let drawn = below(last + 1);
        partners.push(if partners.contains(&drawn) { last } else { drawn });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::rng::{RandomPurpose, RandomStreams};

    fn stream() -> Random {
        RandomStreams::new(3, 0).of(RandomPurpose::PeerChoice).at(0, 0)
    }

    #[test]
    fn partners_are_different_and_all_are_equally_likely() {
        let mut stream = stream();
        let mut partners = MemberIds::new();
        let mut drawn = [0u32; 5];
        for _ in 0..10_000 {
            draw_distinct(&mut partners, 3, 5, |bound| stream.below(bound));
            let mut sorted = partners.clone();
            sorted.sort_unstable();
            sorted.dedup();
            assert_eq!(sorted.len(), 3);
            partners.iter().for_each(|partner| drawn[*partner as usize] += 1);
        }
        // Binomial with 10,000 trials and probability 3/5: the standard deviation is 49.
        assert!(drawn.iter().all(|count| (5_804..=6_196).contains(count)), "{drawn:?}");
    }

    /// How often member 2 chooses each of six members in 10,000 rounds: as a partner, and as an
    /// additional partner.
    fn count_contacts(partners: &mut Partners, seeds: u32, fanout: u32) -> ([u32; 6], [u32; 6]) {
        let mut drawn = [0; 6];
        let mut extra = [0; 6];
        let mut stream = stream();
        for _ in 0..10_000 {
            partners.select(fanout, 6, |bound| stream.below(bound));
            partners.selected().for_each(|partner| drawn[partner.index()] += 1);
            let others =
                partners.select_extra(SeededCluster { seeds, members: 6 }, NodeId(2), &mut stream);
            others.into_iter().flatten().for_each(|other| extra[other.index()] += 1);
        }
        (drawn, extra)
    }

    /// Whether a count in 10,000 rounds is within four standard deviations of the expected share.
    fn is_near(count: u32, expected: f64) -> bool {
        let deviation = (expected * (1.0 - expected) / 10_000.0).sqrt();
        (f64::from(count) / 10_000.0 - expected).abs() <= 4.0 * deviation
    }

    #[test]
    fn without_a_seed_among_the_partners_one_is_contacted_with_the_share_of_seeds() {
        let mut partners = Partners::new(NodeId(2));
        let (_, extra) = count_contacts(&mut partners, 2, 1);
        // Three of five partners are not seeds. Then a seed is contacted with probability 2/5.
        assert!(is_near(extra[0], 0.12) && is_near(extra[1], 0.12), "{extra:?}");
        assert_eq!(extra[2..], [0; 4]);
        // Member 2 is itself a seed: the other seeds are two of five partners.
        let (_, extra) = count_contacts(&mut partners, 3, 1);
        assert!(is_near(extra[0], 0.18) && is_near(extra[1], 0.18), "{extra:?}");
        assert_eq!(extra[2..], [0; 4]);
    }

    #[test]
    fn the_only_seed_does_not_contact_itself() {
        let mut partners = Partners::new(NodeId(0));
        let mut stream = stream();
        partners.select(1, 6, |bound| stream.below(bound));
        for _ in 0..100 {
            assert_eq!(
                partners.select_extra(
                    SeededCluster { seeds: 1, members: 6 },
                    NodeId(0),
                    &mut stream
                ),
                [None, None]
            );
        }
    }

    #[test]
    fn dead_members_are_contacted_now_and_then() {
        let mut partners = Partners::new(NodeId(2));
        [1, 4].iter().for_each(|dead| partners.set_excluded(NodeId(*dead), true));
        let (drawn, extra) = count_contacts(&mut partners, 0, 1);
        // Three are trusted, two are dead: a dead one is contacted with probability 2 / (3 + 1).
        assert!([0, 3, 5].iter().all(|other| is_near(drawn[*other], 1.0 / 3.0)), "{drawn:?}");
        assert!([1, 4].iter().all(|other| is_near(extra[*other], 0.25)), "{extra:?}");
        assert_eq!([drawn[1], drawn[2], drawn[4]], [0; 3]);
        partners.set_excluded(NodeId(1), false);
        partners.set_excluded(NodeId(4), false);
        let (drawn, extra) = count_contacts(&mut partners, 0, 1);
        assert!([0, 1, 3, 4, 5].iter().all(|other| is_near(drawn[*other], 0.2)), "{drawn:?}");
        assert_eq!(extra, [0; 6]);
    }

    #[test]
    fn a_member_that_considers_all_others_dead_contacts_a_seed_and_a_dead_one() {
        let mut partners = Partners::new(NodeId(2));
        [0, 1, 3, 4, 5].iter().for_each(|dead| partners.set_excluded(NodeId(*dead), true));
        let (drawn, extra) = count_contacts(&mut partners, 1, 3);
        assert_eq!(drawn, [0; 6]);
        assert_eq!(extra.iter().sum::<u32>(), 20_000);
        assert!(extra[0] > 10_000, "the seed, and one of five dead members");
        let (_, extra) = count_contacts(&mut partners, 0, 3);
        assert_eq!(extra.iter().sum::<u32>(), 10_000);
    }

    #[test]
    fn the_average_number_of_additional_seeds_matches_the_formula() {
        for (seeds, members, fanout, expected) in [
            (0, 10, 1, 0.0),
            // With fewer other members than seeds: always one.
            (3, 3, 1, 1.0),
            (2, 6, 1, (2.0 / 6.0 * 0.8 + 4.0 / 6.0 * 0.6) * 0.4),
            (1, 6, 2, 5.0 / 6.0 * (0.8 * 0.75) * 0.2),
        ] {
            let actual = SeededCluster { seeds, members }.extra_seeds_per_round(fanout);
            assert!(
                (actual - expected).abs() < 1e-12,
                "{seeds} of {members}: {actual}, not {expected}"
            );
        }
    }
}
