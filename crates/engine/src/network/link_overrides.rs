//! Finds the override that applies to a link.
//!
//! For example, overrides 0 and 2 name n1 as a sender (`0b101`), and overrides 0 and 1 name n2 as a
//! receiver (`0b011`). Only override 0 matches the link from n1 to n2 (`0b001`).

use super::LinkOverride;
use crate::protocol::NodeId;

/// For each node, the overrides that name it as a sender and as a receiver, as two bit sets.
///
/// The overrides of a link are the intersection of two of these sets. The cost does not depend on
/// the number of overrides.
pub(super) struct LinkOverrides {
    /// The list ends with the last node that an override names.
    by_node: Vec<OverrideBits>,
}

/// Bit `n` is set if override `n` names the node as a sender (`from`) or as a receiver (`to`).
#[derive(Clone, Copy, Default)]
struct OverrideBits {
    from: u64,
    to: u64,
}

impl LinkOverrides {
    pub(super) fn new(overrides: &[LinkOverride<'_>]) -> LinkOverrides {
        let ranges = overrides.iter().flat_map(|links| links.from.iter().chain(&links.to));
        let node_count = ranges.map(|range| range.end).max().unwrap_or(0);

        let mut by_node = vec![OverrideBits::default(); node_count as usize];
        for (number, links) in overrides.iter().enumerate() {
            let bit = 1 << number;
            for node in links.from.iter().cloned().flatten() {
                by_node[node as usize].from |= bit;
            }
            for node in links.to.iter().cloned().flatten() {
                by_node[node as usize].to |= bit;
            }
        }
        LinkOverrides { by_node }
    }

    /// The index of the last override that matches the link.
    #[inline]
    pub(super) fn last_match(&self, from: NodeId, to: NodeId) -> Option<usize> {
        let sender = self.by_node.get(from.index())?;
        let receiver = self.by_node.get(to.index())?;
        // The logarithm is the position of the highest bit that is set.
        (sender.from & receiver.to).checked_ilog2().map(|number| number as usize)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::latencies::LatencyDistribution;
    use crate::network::LinkModel;

    #[test]
    fn the_last_matching_override_applies() {
        let distribution = LatencyDistribution::constant(hbsim_base::units::Span::ZERO);
        let ranges = |ends: &[(u32, u32)]| ends.iter().map(|(first, end)| *first..*end).collect();
        let link = |from: &[(u32, u32)], to: &[(u32, u32)]| LinkOverride {
            from: ranges(from),
            to: ranges(to),
            link: LinkModel::lossless(&distribution),
        };
        let overrides = LinkOverrides::new(&[
            link(&[(0, 10)], &[(0, 10)]),
            link(&[(2, 4), (6, 8)], &[(5, 6)]),
            link(&[(5, 6)], &[(2, 4)]),
            link(&[(3, 4)], &[(0, 10)]),
            link(&[(20, 21)], &[(0, 1)]),
        ]);
        for (from, to, expected) in [
            (0, 1, Some(0)),
            (2, 4, Some(0)),
            (2, 5, Some(1)),
            (5, 2, Some(2)),
            (5, 4, Some(0)),
            (7, 5, Some(1)),
            (3, 5, Some(3)),
            (5, 3, Some(2)),
            (20, 0, Some(4)),
            (20, 1, None),
            (0, 20, None),
            (0, 30, None),
            (30, 0, None),
            (12, 13, None),
        ] {
            assert_eq!(overrides.last_match(NodeId(from), NodeId(to)), expected, "{from} to {to}");
        }
    }

    #[test]
    fn the_maximum_number_of_overrides_fits() {
        let distribution = LatencyDistribution::constant(hbsim_base::units::Span::ZERO);
        let range = |number| std::iter::once(0..number + 1).collect();
        let links: Vec<LinkOverride<'_>> = (0..crate::network::Network::MAX_OVERRIDES as u32)
            .map(|number| LinkOverride {
                from: range(63 - number),
                to: range(0),
                link: LinkModel::lossless(&distribution),
            })
            .collect();
        let overrides = LinkOverrides::new(&links);
        for node in 0..64 {
            assert_eq!(overrides.last_match(NodeId(node), NodeId(0)), Some(63 - node as usize));
        }
    }
}
