//! Which nodes a fault affects: the selectors that `nodes` and similar keys accept.
//!
//! A *selector* is a text such as `"n0..n9"`, `"random:5"` or `"leader"`. A [`Target`] can hold any
//! selector. A [`NodeSet`] only holds a *fixed set*: named nodes that are affected together. Nodes
//! are numbered with the *members* first, and then monitors and other observers.

mod parser;

use std::ops::Range;

use hbsim_base::config::{FromValue, Value, ValuePosition, ValueType};
use serde::{Serialize, Serializer};

use super::{FaultReadContext, HasFaultContext, all_nodes};
use crate::protocol::{Cluster, FaultContext, FaultTarget, NodeId, NodeRole, RandomPurpose};
use parser::SelectorParser;
pub(super) use parser::example_of_groups;

/// The nodes that a fault affects.
#[derive(Clone, Debug, PartialEq)]
pub struct Target {
    /// The selectors in the scenario.
    pub(super) names: Vec<String>,
    selection: Selection,
}

/// How the affected nodes are chosen.
#[derive(Clone, Debug, PartialEq)]
enum Selection {
    /// `"all"`, `"n0..n9"` or `"region:eu"`: nodes that are affected at the same time. The ranges
    /// are sorted and do not touch. A list of single nodes could be too large, because a scenario
    /// is read before its need for memory is checked.
    FixedSet(Vec<Range<u32>>),
    /// `"random:5"`: this many members, chosen anew each time. Each is affected at its own time.
    Random(u32),
    /// `"each"`: every member, each at its own time.
    Each,
    /// `"everybody"`, or `"hosts"` on several machines: nodes of all roles, each at its own time.
    Everybody,
    /// `"switch"`, or `"hosts"` on one machine: nodes of all roles, with the same starts and ends.
    AllAtOnce,
    /// `"leader"`: the node that leads at that time.
    Leader,
}

/// A fixed set of nodes, which are affected at the same time.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(transparent)]
pub struct NodeSet(pub(super) Target);

impl NodeSet {
    /// The nodes at one end of some links. There, `"all"` includes monitors and coordinators, so
    /// that `to = "all"` hits all that a node sends, in every topology. A missing end means the same.
    pub fn end_of_links(written: Option<NodeSet>, cluster: Cluster) -> NodeSet {
        let names = match written {
            Some(nodes) if !nodes.0.names.iter().any(|name| name == "all") => return nodes,
            Some(nodes) => nodes.0.names,
            None => vec!["all".to_owned()],
        };
        NodeSet(Target { names, selection: Selection::FixedSet(all_nodes(cluster)) })
    }

    /// The nodes.
    pub fn ranges(&self) -> Vec<Range<u32>> {
        self.0.fixed_set().to_vec()
    }
}

impl Target {
    /// The node that leads when the fault begins.
    pub fn leader() -> Target {
        Target { names: vec!["leader".to_owned()], selection: Selection::Leader }
    }

    pub(super) fn all_at_once() -> Target {
        Target { names: vec!["switch".to_owned()], selection: Selection::AllAtOnce }
    }

    /// One node of any role.
    pub(super) fn node(NodeId(node): NodeId, name: String) -> Target {
        let nodes = std::iter::once(node..node + 1).collect();
        Target { names: vec![name], selection: Selection::FixedSet(nodes) }
    }

    /// This many members, chosen anew each time.
    pub fn random(count: u32) -> Target {
        Target { names: vec![format!("random:{count}")], selection: Selection::Random(count) }
    }

    /// Whether it includes a monitor or another non-member.
    pub(super) fn includes_observer(&self, cluster: &Cluster) -> bool {
        self.candidates(*cluster).iter().any(|range| range.end > cluster.members)
    }

    /// If all selectors are regions, such as `"region:eu"`, removes the monitors and other
    /// observers of these regions, so that only their members remain.
    ///
    /// The ranges are merged, and do not tell which selector a node came from. A mixed list such
    /// as `["region:eu", "m0"]` therefore stays as it is, and the caller reports its monitor.
    pub(super) fn leave_out_observers_of_regions(&mut self, cluster: Cluster) {
        if let Selection::FixedSet(ranges) = &mut self.selection
            && self.names.iter().all(|name| name.starts_with("region:"))
        {
            ranges.retain_mut(|range| {
                range.end = range.end.min(cluster.members);
                range.start < range.end
            });
        }
    }

    pub(super) fn is_all_at_once(&self) -> bool {
        self.selection == Selection::AllAtOnce
    }

    pub(super) fn is_leader(&self) -> bool {
        self.selection == Selection::Leader
    }

    /// Whether it draws some members at random.
    pub fn is_random(&self) -> bool {
        matches!(self.selection, Selection::Random(_))
    }

    /// Whether it names the same nodes each time.
    pub fn is_fixed_set(&self) -> bool {
        matches!(self.selection, Selection::FixedSet(_))
    }

    /// The nodes of a fixed set. Other selectors have none.
    pub fn fixed_set(&self) -> &[Range<u32>] {
        if let Selection::FixedSet(ranges) = &self.selection { ranges } else { &[] }
    }

    /// All nodes that it can choose.
    pub(super) fn candidates(&self, cluster: Cluster) -> Vec<Range<u32>> {
        match &self.selection {
            Selection::FixedSet(ranges) => ranges.clone(),
            Selection::Everybody | Selection::AllAtOnce => all_nodes(cluster),
            _ => vec![cluster.range(NodeRole::Member)],
        }
    }

    /// Whether both are fixed sets with a node in common.
    pub(super) fn overlaps(&self, other: &Target) -> bool {
        let first = self.fixed_set();
        let second = other.fixed_set();
        first.iter().any(|a| second.iter().any(|b| a.start < b.end && b.start < a.end))
    }

    /// The nodes that a fault affects in this repetition, counted from 0.
    pub(super) fn affected_by(&self, round: u64, context: &FaultContext) -> Vec<FaultTarget> {
        let cluster = context.cluster;
        match &self.selection {
            Selection::FixedSet(ranges) => {
                ranges.iter().cloned().flatten().map(NodeId).map(FaultTarget::Node).collect()
            }
            Selection::Random(count) => draw_members(*count, round, context),
            Selection::Each => cluster.all_members().map(FaultTarget::Node).collect(),
            Selection::Everybody | Selection::AllAtOnce => {
                (0..cluster.nodes()).map(NodeId).map(FaultTarget::Node).collect()
            }
            Selection::Leader => vec![FaultTarget::Leader],
        }
    }

    /// How many nodes are affected each time.
    pub fn size(&self, cluster: &Cluster) -> u32 {
        match &self.selection {
            Selection::FixedSet(ranges) => ranges.iter().map(|range| range.end - range.start).sum(),
            Selection::Random(count) => *count,
            Selection::Each => cluster.members,
            Selection::Everybody | Selection::AllAtOnce => cluster.nodes(),
            Selection::Leader => 1,
        }
    }
}

/// What a selector that was written for another topology means in this cluster. `None` if the
/// cluster has no such nodes.
///
/// Monitors and global monitors stand for each other, because both decide for the cluster. For
/// example, `"m0..m2"` becomes `"g0..g2"` in a cluster that only has global monitors.
pub fn selector_in(cluster: Cluster, has_leader: bool, selector: &str) -> Option<String> {
    let selector = selector.trim();
    if selector == "leader" && !has_leader {
        return None;
    }
    let role = role_named_by(selector);
    if !cluster.range(role).is_empty() {
        return Some(selector.to_owned());
    }

    match role {
        NodeRole::Monitor if cluster.globals > 0 => Some(match selector {
            "monitors" => "globals".to_owned(),
            numbered => numbered.replace('m', "g"),
        }),
        NodeRole::Global if cluster.monitors > 0 => Some(match selector {
            "globals" => "monitors".to_owned(),
            numbered => numbered.replace('g', "m"),
        }),
        _ => None,
    }
}

/// The role that a selector such as `"monitors"`, `"g0..g2"` or `"c-eu-0"` names; otherwise member.
fn role_named_by(selector: &str) -> NodeRole {
    let is_numbered = |prefix| {
        let rest = selector.strip_prefix(prefix).unwrap_or_default();
        rest.starts_with(|next: char| next.is_ascii_digit())
    };
    if selector == "monitors" || is_numbered('m') {
        NodeRole::Monitor
    } else if selector == "globals" || is_numbered('g') {
        NodeRole::Global
    } else if selector == "coordinators" || selector.starts_with("c-") {
        NodeRole::Coordinator
    } else {
        NodeRole::Member
    }
}

/// The `count` members with the lowest random numbers. Each member has its own random stream, so a
/// larger cluster changes the choice as little as possible.
fn draw_members(count: u32, round: u64, context: &FaultContext) -> Vec<FaultTarget> {
    let source = context.random_streams.of(RandomPurpose::FaultTarget);
    let draw = |node| source.at(context.entity(FaultTarget::Node(node)), round).bits();
    let members = context.cluster.all_members();
    let mut candidates = Vec::from_iter(members.map(|node| (draw(node), node)));

    let count = count as usize;
    if count < candidates.len() {
        candidates.select_nth_unstable(count);
        candidates.truncate(count);
    }

    candidates.sort_unstable_by_key(|(_, node)| *node);
    candidates.into_iter().map(|(_, node)| FaultTarget::Node(node)).collect()
}

/// Merges overlapping and adjacent ranges.
pub(super) fn merge_ranges(mut ranges: Vec<Range<u32>>) -> Vec<Range<u32>> {
    ranges.sort_unstable_by_key(|range| range.start);
    let mut merged: Vec<Range<u32>> = Vec::new();
    for range in ranges {
        match merged.last_mut() {
            Some(last) if range.start <= last.end => last.end = last.end.max(range.end),
            _ => merged.push(range),
        }
    }
    merged
}

/// A regular expression for any selector, in a syntax that every editor supports. Both patterns
/// only go into the JSON schema. [`SelectorParser`] reads the input without them.
const ANY_PATTERN: &str = "^\\s*(all|each|everybody|hosts|switch|monitors|coordinators|globals\
    |leader|random:\\s*(\\+?0*[1-9][0-9]*|[^%]+%)|region:.+\
    |([nmg][0-9]+|c-.+-[0-9]+)(\\s*\\.\\.\\s*([nmg][0-9]+|c-.+-[0-9]+))?)\\s*$";
/// A regular expression for selectors of a fixed set of nodes.
const SET_PATTERN: &str = "^\\s*(all|monitors|coordinators|globals|\
     region:.+|([nmg][0-9]+|c-.+-[0-9]+)(\\s*\\.\\.\\s*([nmg][0-9]+|c-.+-[0-9]+))?)\\s*$";

pub(super) fn selector_type(pattern: &'static str) -> ValueType {
    ValueType::Text { noun: "selector", pattern: Some(pattern) }
}

impl FromValue<FaultReadContext<'_>> for Target {
    fn value_type() -> ValueType {
        ValueType::AnyOf(vec![selector_type(ANY_PATTERN), selector_type(SET_PATTERN).list(1)])
    }

    fn from_value(
        value: &Value,
        position: &ValuePosition<'_>,
        context: &FaultReadContext<'_>,
    ) -> Option<Target> {
        let expected = "the affected nodes";
        SelectorParser { value, position, context, expected, in_list: false }.target()
    }
}

impl<C: HasFaultContext> FromValue<C> for NodeSet {
    fn value_type() -> ValueType {
        ValueType::AnyOf(vec![selector_type(SET_PATTERN), selector_type(SET_PATTERN).list(1)])
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, context: &C) -> Option<NodeSet> {
        let context = context.fault_context();
        let expected = "a set of nodes";
        let target =
            SelectorParser { value, position, context, expected, in_list: false }.target()?;
        if !target.is_fixed_set() {
            let help = "`random`, `each`, `everybody`, `hosts`, `switch` and `leader` only work \
                for the nodes of a fault";
            let reason = "a set of nodes can hold only names, ranges and regions";
            return position.report_with_help(value, reason, help);
        }
        Some(NodeSet(target))
    }
}

impl Serialize for Target {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.names.as_slice() {
            [one] => serializer.serialize_str(one),
            many => many.serialize(serializer),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::merge_ranges;

    #[test]
    fn overlapping_and_adjacent_ranges_are_merged() {
        for (ranges, expected) in [
            (&[][..], &[][..]),
            (&[(3, 4)], &[(3, 4)]),
            (&[(5, 8), (3, 4)], &[(3, 4), (5, 8)]),
            (&[(3, 5), (5, 8), (6, 7), (9, 10)], &[(3, 8), (9, 10)]),
            (&[(0, 9), (2, 3), (0, 9)], &[(0, 9)]),
        ] {
            let merged = merge_ranges(ranges.iter().map(|(first, end)| *first..*end).collect());
            let merged: Vec<(u32, u32)> =
                merged.into_iter().map(|range| (range.start, range.end)).collect();
            assert_eq!(merged, expected);
        }
    }
}
