//! Whether a run changes its cluster for good, so that later minutes are unlike the first ones.
//!
//! For example, one node has a bad link and causes all false positives. If that node leaves after a
//! minute, their rate depends on the length of the run.

use std::ops::Range;

use hbsim_engine::faults::FaultConfig;
use hbsim_engine::metrics::RATE_TOLERANCE;
use hbsim_engine::protocol::Latency;

use super::Scenario;

/// Some nodes of any role.
type Group = Vec<Range<u32>>;

pub(crate) fn changes_for_good(scenario: &Scenario) -> bool {
    let mut failures = scenario.unsteady_faults().filter(|fault| fault.stops_nodes());
    failures.any(|failure| changes_who_is_at_risk(failure, scenario))
        || scenario.faults.iter().any(|fault| is_cured_for_good(fault, scenario))
}

/// Whether the leader's role can move to a member that is better off, and stay there.
pub(crate) fn can_leader_settle(scenario: &Scenario) -> bool {
    scenario.topology_properties().elects_leader && !special_groups(scenario).is_empty()
}

/// Whether a fault that would last for the whole run ends with the process of its node.
fn is_cured_for_good(fault: &FaultConfig, scenario: &Scenario) -> bool {
    matches!(fault, FaultConfig::Pause(_))
        && !scenario.has_no_effect(fault)
        && fault.as_permanent(scenario.warmup..scenario.duration).is_some()
        && (scenario.restart_policy().is_some()
            || scenario.faults.iter().any(FaultConfig::stops_nodes))
}

fn changes_who_is_at_risk(failure: &FaultConfig, scenario: &Scenario) -> bool {
    let cluster = scenario.cluster();
    let Some(target) = failure.nodes() else { return false };
    let measured_s = (scenario.duration - scenario.warmup).seconds();
    let length = failure.timing().and_then(|timing| timing.duration());
    let share_of_time = length.map_or(1.0, |length| length.mean().min(measured_s) / measured_s);
    let is_notable =
        |lost: u32, of: u32| share_of_time * f64::from(lost) > RATE_TOLERANCE * f64::from(of);

    // The time of a hung node counts for the rates, although it cannot have a false positive.
    if matches!(failure, FaultConfig::Hang(_)) && is_notable(target.size(&cluster), cluster.members)
    {
        return true;
    }

    // A failure of random nodes takes the same share of each group, so only named ones matter.
    let lost = target.fixed_set();
    let members = |group: &[Range<u32>]| count_members(group, cluster.members);
    special_groups(scenario).iter().any(|group| {
        let lost_inside = members(&intersection(lost, group));
        let lost_outside = members(lost).saturating_sub(lost_inside);
        is_notable(lost_inside, members(group))
            || is_notable(lost_outside, cluster.members - members(group))
    })
}

/// The groups of members that have other links or other disturbances than the rest.
fn special_groups(scenario: &Scenario) -> Vec<Group> {
    let cluster = scenario.cluster();
    let network = &scenario.network;
    let mut groups = Vec::new();
    for link in &network.links {
        groups.extend([link.from.ranges(), link.to.ranges()]);
    }
    if network.between_regions.is_some() {
        groups.extend(network.regions.iter().map(|region| region.machines.clone()));
    }
    for fault in scenario.faults.iter().filter(|fault| !fault.stops_nodes()) {
        groups.extend(fault.nodes().map(|target| target.fixed_set().to_vec()));
        for links in fault.affected_links(cluster).unwrap_or_default() {
            groups.extend([links.senders, links.receivers]);
        }
    }
    groups.retain(|group| (1..cluster.members).contains(&count_members(group, cluster.members)));
    groups
}

fn count_members(group: &[Range<u32>], members: u32) -> u32 {
    group.iter().map(|range| range.end.min(members).saturating_sub(range.start)).sum()
}

fn intersection(first: &[Range<u32>], second: &[Range<u32>]) -> Group {
    let pairs = first.iter().flat_map(|one| second.iter().map(move |other| (one, other)));
    pairs.map(|(one, other)| one.start.max(other.start)..one.end.min(other.end)).collect()
}
