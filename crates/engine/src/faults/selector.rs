//! Which nodes a fault affects: the selectors that `nodes` and similar keys accept.

mod advice;

use std::ops::Range;

use hbsim_base::config::{FromValue, Value, ValueKind, ValuePosition, ValueType, closest_match};
use hbsim_base::error::MisfitCause::Conflict;
use hbsim_base::error::printable;
use serde::{Serialize, Serializer};

use super::{FaultReadContext, HasFaultContext};
use crate::protocol::{Cluster, FaultContext, FaultTarget, NodeId, NodeRole, RandomPurpose};
use advice::SelectorAdvice;
pub(super) use advice::example_of_groups;

/// The nodes that a fault affects.
#[derive(Clone, Debug, PartialEq)]
pub struct Target {
    /// The selectors in the scenario.
    names: Vec<String>,
    selection: Selection,
}

/// How the affected nodes are chosen.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Selection {
    /// Nodes with these numbers, affected at the same time. The ranges are sorted and do not touch.
    /// A list of nodes could be too large before the memory is checked.
    Together(Vec<Range<u32>>),
    /// This many members, chosen anew each time. Each is affected at its own time.
    Random(u32),
    /// Every member, each at its own time.
    Each,
    /// Every node of any role, each at its own time.
    EveryNode,
    /// All nodes of any role at the same times and for the same length, because they share a switch
    /// or a host.
    AllAtOnce,
    /// The node that leads at that time.
    Leader,
}

/// A regular expression for any selector, in a syntax that every editor supports.
const ANY_PATTERN: &str = "^\\s*(all|each|everybody|hosts|switch|monitors|coordinators|globals\
    |leader|random:\\s*(\\+?0*[1-9][0-9]*|[^%]+%)|region:.+\
    |([nmg][0-9]+|c-.+-[0-9]+)(\\s*\\.\\.\\s*([nmg][0-9]+|c-.+-[0-9]+))?)\\s*$";
/// A regular expression for selectors of a fixed set of nodes.
const SET_PATTERN: &str = "^\\s*(all|monitors|coordinators|globals|\
     region:.+|([nmg][0-9]+|c-.+-[0-9]+)(\\s*\\.\\.\\s*([nmg][0-9]+|c-.+-[0-9]+))?)\\s*$";

/// A fixed set of nodes, which are affected at the same time.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(transparent)]
pub struct NodeSet(Target);

impl FromValue<FaultReadContext<'_>> for Target {
    fn value_type() -> ValueType {
        let selector = ValueType::Text { noun: "selector", pattern: Some(ANY_PATTERN) };
        ValueType::AnyOf(vec![
            selector,
            ValueType::Text { noun: "selector", pattern: Some(SET_PATTERN) }.list(1),
        ])
    }

    fn from_value(
        value: &Value,
        position: &ValuePosition<'_>,
        context: &FaultReadContext<'_>,
    ) -> Option<Target> {
        let advice = SelectorAdvice {
            context,
            key: position.key(),
            what: "the affected nodes",
            in_list: false,
        };
        Target::read(value, position, advice)
    }
}

impl<C: HasFaultContext> FromValue<C> for NodeSet {
    fn value_type() -> ValueType {
        let selector = || ValueType::Text { noun: "selector", pattern: Some(SET_PATTERN) };
        ValueType::AnyOf(vec![selector(), selector().list(1)])
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, context: &C) -> Option<NodeSet> {
        let context = context.fault_context();
        let advice =
            SelectorAdvice { context, key: position.key(), what: "a set of nodes", in_list: false };
        let target = Target::read(value, position, advice)?;
        if target.set().is_none() {
            let help = "`random`, `each`, `everybody`, `hosts`, `switch` and `leader` only work \
                for the nodes of a fault";
            let reason = "a set of nodes can hold only names, ranges and regions";
            return position.report_with_help(value, reason, help);
        }
        Some(NodeSet(target))
    }
}

impl NodeSet {
    /// The nodes.
    pub fn ranges(&self) -> Vec<Range<u32>> {
        self.0.set().unwrap_or_default().to_vec()
    }

    /// The same nodes as the target of a fault.
    pub(super) fn as_target(&self) -> &Target {
        &self.0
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

    pub(super) fn member(member: NodeId) -> Target {
        Target::node(member, format!("n{}", member.0))
    }

    /// One node of any role.
    pub(super) fn node(NodeId(node): NodeId, name: String) -> Target {
        let nodes = std::iter::once(node..node + 1).collect();
        Target { names: vec![name], selection: Selection::Together(nodes) }
    }

    /// This many members, chosen anew each time.
    pub fn random(count: u32) -> Target {
        Target { names: vec![format!("random:{count}")], selection: Selection::Random(count) }
    }

    /// Reads a selector: a string or a list of strings.
    fn read(
        value: &Value,
        position: &ValuePosition<'_>,
        advice: SelectorAdvice<'_>,
    ) -> Option<Target> {
        let ValueKind::List(items) = &value.kind else {
            let (text, selection) = parse_selector(value, &advice, position)?;
            return Some(Target { names: vec![text], selection });
        };
        if items.is_empty() {
            let reason = format!("expected {}, found an empty list", advice.what);
            return position.report_with_help(value, reason, advice.help());
        }
        let advice = SelectorAdvice { in_list: true, ..advice };
        // Reads all of them first, so that every error is reported.
        let read: Vec<_> = items.iter().map(|item| parse_set(item, &advice, position)).collect();
        let some: Vec<(String, Vec<Range<u32>>)> = read.into_iter().collect::<Option<_>>()?;
        let (names, ranges): (Vec<String>, Vec<_>) = some.into_iter().unzip();
        Some(Target { names, selection: Selection::Together(merge_ranges(ranges.concat())) })
    }

    /// Whether it includes a monitor or another non-member.
    pub(super) fn includes_observer(&self, cluster: &Cluster) -> bool {
        match &self.selection {
            Selection::Together(ranges) => ranges.iter().any(|range| range.end > cluster.members),
            Selection::EveryNode | Selection::AllAtOnce => cluster.non_members() > 0,
            Selection::Random(_) | Selection::Each | Selection::Leader => false,
        }
    }

    /// If it only names regions, it stands for their members from now on.
    pub(super) fn leave_out_observers_of_regions(&mut self, cluster: Cluster) {
        if let Selection::Together(ranges) = &mut self.selection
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

    /// The nodes, if they are a fixed set that is affected at the same time.
    pub(crate) fn set(&self) -> Option<&[Range<u32>]> {
        match &self.selection {
            Selection::Together(ranges) => Some(ranges),
            _ => None,
        }
    }

    /// All nodes that it can choose.
    pub(super) fn candidates(&self, cluster: Cluster) -> Vec<Range<u32>> {
        let end = if self.includes_observer(&cluster) { cluster.nodes() } else { cluster.members };
        self.set().map_or_else(|| std::iter::once(0..end).collect(), <[_]>::to_vec)
    }

    /// Whether both are fixed sets with a node in common.
    pub(super) fn overlaps(&self, other: &Target) -> bool {
        let (Some(first), Some(second)) = (self.set(), other.set()) else { return false };
        first.iter().any(|a| second.iter().any(|b| a.start < b.end && b.start < a.end))
    }

    /// The selectors in the scenario.
    pub(super) fn names(&self) -> &[String] {
        &self.names
    }

    /// The selectors in the scenario, as one string.
    pub(super) fn joined_names(&self) -> String {
        self.names.join(", ")
    }

    /// The nodes that are affected the given time.
    pub(super) fn affected_by(&self, occurrence: u64, context: &FaultContext) -> Vec<FaultTarget> {
        let cluster = context.cluster;
        match &self.selection {
            Selection::Together(ranges) => {
                ranges.iter().cloned().flatten().map(NodeId).map(FaultTarget::Node).collect()
            }
            Selection::Random(count) => draw_members(*count, occurrence, context)
                .into_iter()
                .map(FaultTarget::Node)
                .collect(),
            Selection::Each => cluster.all_members().map(FaultTarget::Node).collect(),
            Selection::EveryNode | Selection::AllAtOnce => {
                (0..cluster.nodes()).map(NodeId).map(FaultTarget::Node).collect()
            }
            Selection::Leader => vec![FaultTarget::Leader],
        }
    }

    pub(super) fn selection(&self) -> &Selection {
        &self.selection
    }

    /// How many nodes are affected each time.
    pub(super) fn size(&self, cluster: &Cluster) -> u32 {
        match &self.selection {
            Selection::Together(ranges) => ranges.iter().map(|range| range.end - range.start).sum(),
            Selection::Random(count) => *count,
            Selection::Each => cluster.members,
            Selection::EveryNode | Selection::AllAtOnce => cluster.nodes(),
            Selection::Leader => 1,
        }
    }
}

/// What a selector that was written for another topology means in this cluster. `None` if the
/// cluster has no such nodes.
///
/// Monitors and global monitors stand for each other, because both decide for the cluster.
pub fn selector_in(cluster: Cluster, has_leader: bool, selector: &str) -> Option<String> {
    let selector = selector.trim();
    let is_numbered = |prefix| {
        let rest = selector.strip_prefix(prefix).unwrap_or_default();
        rest.starts_with(|next: char| next.is_ascii_digit())
    };
    let role = match selector {
        "leader" if !has_leader => return None,
        _ if selector == "monitors" || is_numbered('m') => NodeRole::Monitor,
        _ if selector == "globals" || is_numbered('g') => NodeRole::Global,
        _ if selector == "coordinators" || selector.starts_with("c-") => NodeRole::Coordinator,
        _ => NodeRole::Member,
    };

    match (role, selector) {
        _ if !cluster.range(role).is_empty() => Some(selector.to_owned()),
        (_, "monitors") if cluster.globals > 0 => Some("globals".to_owned()),
        (_, "globals") if cluster.monitors > 0 => Some("monitors".to_owned()),
        (NodeRole::Monitor, _) if cluster.globals > 0 => Some(selector.replace('m', "g")),
        (NodeRole::Global, _) if cluster.monitors > 0 => Some(selector.replace('g', "m")),
        _ => None,
    }
}

/// The `count` members with the lowest random numbers. Each member has its own random stream, so a
/// larger cluster changes the choice as little as possible.
fn draw_members(count: u32, occurrence: u64, context: &FaultContext) -> Vec<NodeId> {
    let source = context.random_streams.of(RandomPurpose::FaultTarget);
    let entity = |node: NodeId| context.fault_index << 32 | u64::from(node.0);
    let mut candidates: Vec<(u64, NodeId)> = context
        .cluster
        .all_members()
        .map(|node| (source.at(entity(node), occurrence).bits(), node))
        .collect();
    let count = (count as usize).min(candidates.len());
    if count < candidates.len() {
        candidates.select_nth_unstable(count);
        candidates.truncate(count);
    }
    let mut selection: Vec<NodeId> = candidates.into_iter().map(|(_, node)| node).collect();
    selection.sort_unstable();
    selection
}

/// Merges overlapping and adjacent ranges.
fn merge_ranges(mut ranges: Vec<Range<u32>>) -> Vec<Range<u32>> {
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

/// Parses an item of a list.
fn parse_set(
    value: &Value,
    advice: &SelectorAdvice<'_>,
    position: &ValuePosition<'_>,
) -> Option<(String, Vec<Range<u32>>)> {
    let (text, selection) = parse_selector(value, advice, position)?;
    let Selection::Together(ranges) = selection else {
        let help = "write a separate [[faults]] table for `random`, `each`, `everybody`, `hosts`, \
            `switch` or `leader`";
        return position.report_with_help(
            value,
            "a list can hold only names, ranges and regions",
            help,
        );
    };
    Some((text, ranges))
}

/// Parses a selector. Returns its text, too.
fn parse_selector(
    value: &Value,
    advice: &SelectorAdvice<'_>,
    position: &ValuePosition<'_>,
) -> Option<(String, Selection)> {
    let text = match &value.kind {
        ValueKind::Text(text) if !text.trim().is_empty() => printable(text.trim()),
        other => {
            let found = other.describe();
            return position.report_with_help(
                value,
                format!("expected {}, found {found}", advice.what),
                advice.help(),
            );
        }
    };
    let nodes = |range: Range<u32>| Selection::Together(vec![range]);
    let selection = match text.as_str() {
        "all" => Some(nodes(advice.context.cluster.range(NodeRole::Member))),
        "each" => Some(Selection::Each),
        "hosts" if advice.context.has_one_host => Some(Selection::AllAtOnce),
        "everybody" | "hosts" => Some(Selection::EveryNode),
        "switch" => Some(Selection::AllAtOnce),
        "monitors" => observer_range(&text, NodeRole::Monitor, value, advice, position).map(nodes),
        "coordinators" => {
            observer_range(&text, NodeRole::Coordinator, value, advice, position).map(nodes)
        }
        "globals" => observer_range(&text, NodeRole::Global, value, advice, position).map(nodes),
        "leader" if advice.context.has_leader => Some(Selection::Leader),
        "leader" => {
            let help =
                format!("{}, or use a topology with a leader: kind = \"leader\"", advice.example());
            position.report_misfit(value, Conflict, "this topology has no leader", help)
        }
        name => {
            if let Some(share) = name.strip_prefix("random:") {
                random(share.trim(), value, advice.context.cluster, position).map(Selection::Random)
            } else if let Some(name) = name.strip_prefix("region:") {
                region(name.trim(), value, advice, position).map(Selection::Together)
            } else if let Some((first, last)) = name.split_once("..") {
                range(name, (first.trim(), last.trim()), value, advice, position).map(nodes)
            } else {
                node(name, value, advice, position).map(|node| nodes(node.0..node.0 + 1))
            }
        }
    };
    Some((text, selection?))
}

fn range(
    name: &str,
    (first, last): (&str, &str),
    value: &Value,
    advice: &SelectorAdvice<'_>,
    position: &ValuePosition<'_>,
) -> Option<Range<u32>> {
    if !first.is_empty() && !last.is_empty() {
        let first = node(first, value, advice, position)?;
        let last = node(last, value, advice, position)?;
        if first <= last && advice.context.cluster.role(first) == advice.context.cluster.role(last)
        {
            return Some(first.0..last.0 + 1);
        }
    }
    let help = "write two nodes of the same role, the lower one first: \"n0..n9\"";
    position.report_with_help(value, format!("`{name}` is not a range"), help)
}

fn random(
    share: &str,
    value: &Value,
    cluster: Cluster,
    position: &ValuePosition<'_>,
) -> Option<u32> {
    let members = cluster.members;
    let count = match share.strip_suffix('%') {
        Some(percent) => match percent.trim().parse::<f64>() {
            Ok(percent) if percent > 0.0 && percent <= 100.0 => {
                Some(((percent / 100.0 * f64::from(members) + 0.5) as u32).max(1))
            }
            _ => None,
        },
        None => share.parse::<u32>().ok().filter(|count| *count > 0),
    };
    match count {
        None => position.report_with_help(
            value,
            format!("`random:{share}` is neither a number nor a percentage"),
            "write \"random:5\" or \"random:2%\"",
        ),
        Some(count) if count > members => position.report_misfit(
            value,
            Conflict,
            format!("{count} nodes are more than the {members} in the cluster"),
            format!(
                "use a cluster of at least {count} nodes, or choose fewer for this fault, such \
                as \"random:10%\""
            ),
        ),
        count => count,
    }
}

fn region(
    name: &str,
    value: &Value,
    advice: &SelectorAdvice<'_>,
    position: &ValuePosition<'_>,
) -> Option<Vec<Range<u32>>> {
    let regions = advice.context.regions?;
    if let Some(region) = regions.iter().find(|region| region.name == name) {
        return Some(merge_ranges(region.machines.clone()));
    }
    let known: Vec<&str> = regions.iter().map(|region| region.name.as_str()).collect();
    let help = match (closest_match(name, known.iter().copied()), known.is_empty()) {
        (Some(closest), _) => format!("did you mean \"region:{closest}\"?"),
        (None, true) => "name the regions: [cluster] regions = { eu = 200, us = 300 }".to_owned(),
        (None, false) => format!("the regions are {}", known.join(", ")),
    };
    position.report_with_help(value, format!("there is no region `{name}`"), help)
}

/// The nodes of a role other than member.
fn observer_range(
    name: &str,
    role: NodeRole,
    value: &Value,
    advice: &SelectorAdvice<'_>,
    position: &ValuePosition<'_>,
) -> Option<Range<u32>> {
    let range = advice.context.cluster.range(role);
    if !range.is_empty() {
        return Some(range);
    }
    let reason = format!("this topology has no {name}");
    position.report_misfit(value, Conflict, reason, available_observers(advice))
}

/// Help for an unknown monitor: the roles that exist.
fn available_observers(advice: &SelectorAdvice<'_>) -> String {
    let cluster = advice.context.cluster;
    let words = [
        (cluster.monitors, "monitors"),
        (cluster.coordinators, "coordinators"),
        (cluster.globals, "globals"),
    ];
    let available: Vec<&str> =
        words.into_iter().filter(|(count, _)| *count > 0).map(|(_, name)| name).collect();
    match available[..] {
        [] => format!("its members monitor each other: {}", advice.example()),
        _ => format!("name a role that this topology has: \"{}\"", available.join("\" or \"")),
    }
}

fn node(
    name: &str,
    value: &Value,
    advice: &SelectorAdvice<'_>,
    position: &ValuePosition<'_>,
) -> Option<NodeId> {
    if let Some(suffix) = name.strip_prefix("c-") {
        return coordinator(name, suffix, value, advice, position);
    }
    let letter = name.get(..1).unwrap_or_default();
    let digits =
        name.get(1..).filter(|rest| !rest.is_empty() && rest.bytes().all(|b| b.is_ascii_digit()));
    let number: Option<u32> = digits.map(|digits| digits.parse().unwrap_or(u32::MAX));
    let role = [NodeRole::Member, NodeRole::Monitor, NodeRole::Global]
        .into_iter()
        .find(|role| letter == role.name_prefix().to_string());
    let range = role.map_or(0..0, |role| advice.context.cluster.range(role));
    let reason = || format!("there is no node `{name}`");
    match number {
        Some(number) if number < range.end - range.start => Some(NodeId(range.start + number)),
        Some(_) if !range.is_empty() => {
            let last = format!("the last one is {letter}{}", range.end - range.start - 1);
            position.report_misfit(value, Conflict, reason(), last)
        }
        Some(_) if role.is_some() => {
            position.report_misfit(value, Conflict, reason(), available_observers(advice))
        }
        _ => {
            let help = match advice.closest(name) {
                _ if name.bytes().all(|b| b.is_ascii_digit()) => format!("did you mean n{name}?"),
                Some(closest) => format!("did you mean \"{closest}\"?"),
                None => advice.help(),
            };
            position.report_with_help(value, reason(), help)
        }
    }
}

/// Parses the name of a coordinator, which contains its region and its number there: `c-eu-0`.
fn coordinator(
    name: &str,
    suffix: &str,
    value: &Value,
    advice: &SelectorAdvice<'_>,
    position: &ValuePosition<'_>,
) -> Option<NodeId> {
    let Range { start, end } =
        observer_range("coordinators", NodeRole::Coordinator, value, advice, position)?;
    let names: Vec<&str> = advice.context.groups.iter().map(|(group, _)| group.as_str()).collect();
    // There are no groups if `[cluster]` has an error.
    let each = (end - start).checked_div(names.len() as u32)?;
    let (region, digits) = suffix.rsplit_once('-').unwrap_or((suffix, ""));
    let number = digits.parse::<u32>().ok().filter(|_| digits.bytes().all(|b| b.is_ascii_digit()));
    match (names.iter().position(|known| *known == region), number) {
        (Some(region), Some(number)) if number < each => {
            Some(NodeId(start + region as u32 * each + number))
        }
        (known, _) => {
            let region = if known.is_some() {
                region
            } else {
                closest_match(region, names.iter().copied()).unwrap_or(names[0])
            };
            let (reason, last) =
                (format!("there is no coordinator `{name}`"), each.saturating_sub(1));
            position.report_misfit(
                value,
                Conflict,
                reason,
                format!("the last one of {region} is c-{region}-{last}"),
            )
        }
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
        for (ranges, one) in [
            (&[][..], &[][..]),
            (&[(3, 4)], &[(3, 4)]),
            (&[(5, 8), (3, 4)], &[(3, 4), (5, 8)]),
            (&[(3, 5), (5, 8), (6, 7), (9, 10)], &[(3, 8), (9, 10)]),
            (&[(0, 9), (2, 3), (0, 9)], &[(0, 9)]),
        ] {
            let merged = merge_ranges(ranges.iter().map(|(first, end)| *first..*end).collect());
            let merged: Vec<(u32, u32)> =
                merged.into_iter().map(|range| (range.start, range.end)).collect();
            assert_eq!(merged, one);
        }
    }
}
