//! Whether a run changes its cluster for good, so that later minutes are unlike the first ones.
//!
//! For example, one node has a bad link and causes all false positives. If that node leaves after a
//! minute, their rate depends on the length of the run. A *special group* is a set of nodes with
//! links or disturbances of its own.

use std::ops::Range;

use hbsim_base::units::Span;
use hbsim_engine::faults::FaultConfig;
use hbsim_engine::metrics::RATE_TOLERANCE;
use hbsim_engine::protocol::{Latency, NodeRole, Watches};

use super::time_scale::negligible_delay;
use super::{DeliveryConfig, OtherTimeout, Scenario};

/// Some nodes of any role.
type Group = Vec<Range<u32>>;

/// Longer latencies are too rare to show in a usual run.
const RARE_LATENCY: f64 = 0.999_999;

/// The outages beyond this quantile hardly add to the downtime, even if their lengths vary widely.
const LONG_OUTAGE: f64 = 0.999;

/// A confidence interval only covers what the runs contain. What is expected so often in them is
/// missing in fewer than one of a hundred experiments.
const OFTEN_ENOUGH: f64 = 5.0;

pub(crate) fn changes_for_good(scenario: &Scenario) -> bool {
    let mut failures = scenario.unsteady_faults().filter(|fault| fault.stops_nodes());
    let do_restarts_matter = do_members_differ(scenario) || scenario.limits_verdicts();
    failures.any(|failure| changes_who_is_at_risk(failure, scenario))
        || scenario.faults.iter().any(|fault| is_cured_for_good(fault, scenario))
        || (do_restarts_matter && are_restarts_slow(scenario))
        || can_restarts_find_safe_phase(scenario)
        || can_unlike_standby_take_over(scenario)
}

/// Whether the leader's role can move to a member that is better off, and stay there.
pub(crate) fn can_leader_settle(scenario: &Scenario) -> bool {
    scenario.topology_properties().elects_leader && do_members_differ(scenario)
}

/// A run begins with all nodes in service. It takes a while until as many are away as in the long
/// term, and until their outages overlap as often.
pub(super) fn do_outages_build_up(scenario: &Scenario) -> bool {
    let aftermath_s = aftermath_s(scenario);
    let mut build_up_s = aftermath_s;
    for fault in &scenario.faults {
        let Some(timing) = fault.timing() else { continue };
        let Some(period) = timing.period() else { continue };
        // A restart can end an outage sooner, but the wait for the next begins at its planned end.
        let Some(length) = timing.duration() else { return true };
        let long_outage_s = length.quantile(LONG_OUTAGE) + aftermath_s;

        // If outages are long compared with the random time between them, the nodes fail in step at
        // first. Chance spreads them like a random walk, so the rounds grow with a square.
        let cycle_per_uptime = 1.0 + (length.mean() + aftermath_s) / period.seconds();
        let is_random = fault.fixed_period().is_none();
        let rounds = if is_random { cycle_per_uptime * cycle_per_uptime } else { 1.0 };
        build_up_s = build_up_s.max(rounds * long_outage_s);
    }

    let in_time = scenario.warmup + (scenario.duration - scenario.warmup).fraction(RATE_TOLERANCE);
    build_up_s > in_time.seconds()
}

/// About how long after a fault or a false positive the clients of a node are served as before.
fn aftermath_s(scenario: &Scenario) -> f64 {
    let Some(clients) = scenario.clients else { return 0.0 };
    let restart =
        scenario.restart_policy().map_or(Span::ZERO, |policy| policy.after + policy.takes);
    let fail_over = scenario.actions.and_then(|actions| actions.fail_over);
    let waits = [
        fail_over.map_or(Span::ZERO, |fail_over| fail_over.demote_after),
        restart.max(clients.delay_after_verdict()),
        scenario.time_to_start(),
        Span::from_seconds(scenario.time_scale().recovery),
        clients.breaker.map_or(Span::ZERO, |breaker| breaker.open_for),
    ];
    waits.iter().map(|wait| wait.seconds()).sum()
}

/// How many runs it takes until failures have hit all special groups about equally.
///
/// If four random nodes of five crash, three runs may never spare the one with the bad link.
pub(crate) fn runs_to_even_out(scenario: &Scenario) -> u32 {
    let Some(group_size) = smallest_group(scenario) else { return 0 };
    let failures = scenario.unsteady_faults().filter(|fault| fault.stops_nodes());
    let large = failures.filter(|failure| is_large(failure, scenario));
    let chances = large.map(|failure| chance_of_rarer_fate(failure, scenario));
    let runs = chances.map(|chance| OFTEN_ENOUGH / (chance * f64::from(group_size)));
    runs.fold(0.0, f64::max).round() as u32
}

/// Whether the false positives of a member depend on how many others are up: they observe it, take
/// some of its requests, or count for the same limit on verdicts.
fn do_members_interact(scenario: &Scenario) -> bool {
    scenario.cluster().non_members() == 0 || scenario.load().is_some() || scenario.limits_verdicts()
}

/// Whether a failure takes away a notable share of the members for long. Its start does not matter,
/// because a longer run would consist of what comes after it.
fn is_large(failure: &FaultConfig, scenario: &Scenario) -> bool {
    hits_per_member(failure, scenario) * share_of_time(failure, scenario) > RATE_TOLERANCE
}

/// The chance that a failure hits a given member or that it spares it, whichever is lower.
fn chance_of_rarer_fate(failure: &FaultConfig, scenario: &Scenario) -> f64 {
    let hit = hits_per_member(failure, scenario).min(1.0);
    let spared = 1.0 - share_of_members(failure, scenario);
    if spared > 0.0 { hit.min(spared) } else { hit }
}

/// How often a failure is expected to hit the average member in a run.
pub(super) fn hits_per_member(failure: &FaultConfig, scenario: &Scenario) -> f64 {
    share_of_members(failure, scenario) * occurrences(failure, scenario)
}

/// How often a failure is expected to hit each of its nodes in a run.
pub(super) fn occurrences(failure: &FaultConfig, scenario: &Scenario) -> f64 {
    let period = failure.timing().and_then(|timing| timing.period());
    let occurrences = period.map_or(1.0, |period| scenario.duration.seconds() / period.seconds());
    // However long its period is, a fault at fixed times first starts within the run.
    let certain = if failure.fixed_period().is_some() { 1.0 } else { 0.0 };
    occurrences.max(certain)
}

fn share_of_members(failure: &FaultConfig, scenario: &Scenario) -> f64 {
    let cluster = scenario.cluster();
    let Some(target) = failure.nodes() else { return 0.0 };
    let chosen = if target.is_fixed_set() {
        size(&part_within(target.fixed_set(), &cluster.range(NodeRole::Member)))
    } else {
        target.size(&cluster).min(cluster.members)
    };
    f64::from(chosen) / f64::from(cluster.members)
}

/// A node with many false positives is up at the start, but later spends most of its time on
/// restarts. Only a run that has room for many restarts evens that out.
fn are_restarts_slow(scenario: &Scenario) -> bool {
    scenario.restart_policy().is_some_and(|restart| {
        let away_s = restart.takes.seconds() + scenario.time_to_start().seconds();
        away_s > RATE_TOLERANCE * (scenario.duration - scenario.warmup).seconds()
    })
}

/// A restart shifts the heartbeats of a node against everything else that is periodic. If some of
/// these phases are safer, nodes are restarted until they have one, and then they keep it.
fn can_restarts_find_safe_phase(scenario: &Scenario) -> bool {
    let has_periodic_checks = !scenario.detector.check.period().is_zero();
    let waits_for_tick = scenario.detector_silence().is_some_and(|wait| wait.min < wait.max);
    let has_periodic_faults = disturbances(scenario).any(|fault| fault.fixed_period().is_some());
    scenario.restart_policy().is_some()
        && (has_periodic_checks || waits_for_tick || has_periodic_faults)
}

fn changes_who_is_at_risk(failure: &FaultConfig, scenario: &Scenario) -> bool {
    let cluster = scenario.cluster();
    let Some(target) = failure.nodes() else { return false };
    let share_of_time = share_of_time(failure, scenario);
    let is_notable =
        |lost: u32, of: u32| share_of_time * f64::from(lost) > RATE_TOLERANCE * f64::from(of);

    if do_members_interact(scenario) && is_large(failure, scenario) {
        return true;
    }

    // The time of a hung node counts for the rates, although it cannot have a false positive.
    if matches!(failure, FaultConfig::Hang(_)) && is_notable(target.size(&cluster), cluster.members)
    {
        return true;
    }

    // After `runs_to_even_out`, a failure of random nodes has taken the same share of each group.
    let members = cluster.range(NodeRole::Member);
    let lost = part_within(target.fixed_set(), &members);
    special_groups(scenario, &members).iter().any(|group| {
        let lost_inside = group.iter().map(|range| size(&part_within(&lost, range))).sum();
        let lost_outside = size(&lost).saturating_sub(lost_inside);
        is_notable(lost_inside, size(group))
            || is_notable(lost_outside, cluster.members - size(group))
    })
}

/// The length of a failure, as a share of the measured time.
fn share_of_time(failure: &FaultConfig, scenario: &Scenario) -> f64 {
    let measured_s = (scenario.duration - scenario.warmup).seconds();
    length_s(failure, scenario).min(measured_s) / measured_s
}

/// About how long a failure lasts, in seconds.
pub(super) fn length_s(failure: &FaultConfig, scenario: &Scenario) -> f64 {
    let length = failure.timing().and_then(|timing| timing.duration());
    let planned_s = length.map_or(f64::INFINITY, |length| length.mean());
    let is_detected = match failure {
        FaultConfig::Hang(_) => scenario.topology_properties().process.needs_application(),
        _ => failure.is_crash(),
    };
    match scenario.restart_policy() {
        Some(restart) if is_detected => {
            let steps = [scenario.time_to_detect(), restart.after, restart.takes];
            planned_s.min(steps.iter().map(|step| step.seconds()).sum())
        }
        _ => planned_s,
    }
}

/// Whether a fault that would last for the whole run ends with the process of its node.
fn is_cured_for_good(fault: &FaultConfig, scenario: &Scenario) -> bool {
    matches!(fault, FaultConfig::Pause(_))
        && !scenario.has_no_effect(fault)
        && fault.as_permanent(scenario.warmup..scenario.duration).is_some()
        && (scenario.restart_policy().is_some()
            || scenario.faults.iter().any(FaultConfig::stops_nodes))
}

/// A standby that has taken over stays active, even if its links or its faults are different.
fn can_unlike_standby_take_over(scenario: &Scenario) -> bool {
    let cluster = scenario.cluster();
    let Watches::Groups(groups) = scenario.topology_properties().watches else { return false };
    scenario.faults.iter().any(|fault| fault.implementation().affects_observers(&cluster))
        && groups.iter().any(|group| !special_groups(scenario, &group.observers).is_empty())
        && scenario.other_timeouts().iter().any(|(timeout, _)| *timeout == OtherTimeout::Takeover)
}

pub(super) fn do_members_differ(scenario: &Scenario) -> bool {
    smallest_group(scenario).is_some()
}

/// The fewest members that differ from the rest. `None` if all are alike.
fn smallest_group(scenario: &Scenario) -> Option<u32> {
    let cluster = scenario.cluster();
    let named = special_groups(scenario, &cluster.range(NodeRole::Member));
    let mut sizes = Vec::from_iter(named.iter().map(|group| size(group)));

    // Only `every` chooses the random nodes again.
    for fault in disturbances(scenario).filter(|fault| fault.fixed_period().is_none()) {
        let random = fault.nodes().filter(|nodes| nodes.is_random());
        sizes.extend(random.map(|nodes| nodes.size(&cluster)));
    }
    sizes.retain(|size| (1..cluster.members).contains(size));
    sizes.into_iter().map(|size| size.min(cluster.members - size)).min()
}

/// The special groups that contain some of these nodes, but not all.
fn special_groups(scenario: &Scenario, nodes: &Range<u32>) -> Vec<Group> {
    let network = &scenario.network;
    let mut groups = Vec::new();
    for link in network.links.iter().filter(|link| is_unusual(&link.delivery, scenario)) {
        groups.extend([link.from.ranges(), link.to.ranges()]);
    }
    if network.between_regions.as_ref().is_some_and(|link| is_unusual(link, scenario))
        && !are_regions_alike(scenario)
    {
        groups.extend(network.regions.iter().map(|region| region.machines.clone()));
    }
    for fault in disturbances(scenario) {
        groups.extend(fault.nodes().map(|target| target.fixed_set().to_vec()));
        for links in fault.affected_links(scenario.cluster()).unwrap_or_default() {
            groups.extend([links.senders, links.receivers]);
        }
    }
    let parts = groups.iter().map(|group| part_within(group, nodes));
    parts.filter(|part| (1..nodes.end - nodes.start).contains(&size(part))).collect()
}

fn disturbances(scenario: &Scenario) -> impl Iterator<Item = &FaultConfig> {
    scenario.faults.iter().filter(|fault| !fault.stops_nodes() && !scenario.has_no_effect(fault))
}

/// Whether a link can cause more or fewer false positives than the usual one.
fn is_unusual(link: &DeliveryConfig, scenario: &Scenario) -> bool {
    let usual = &scenario.network.default;
    let extra_s = link.latency.quantile(RARE_LATENCY) - usual.latency.quantile(RARE_LATENCY);
    (link.loss, link.bursts, link.is_tcp()) != (usual.loss, usual.bursts, usual.is_tcp())
        || extra_s.abs() > negligible_delay(scenario).seconds()
}

/// In regions of equal size without monitors, no member is better placed than another.
fn are_regions_alike(scenario: &Scenario) -> bool {
    let regions = &scenario.network.regions;
    scenario.cluster().non_members() == 0
        && regions.iter().all(|region| size(&region.machines) == size(&regions[0].machines))
}

fn part_within(group: &[Range<u32>], nodes: &Range<u32>) -> Group {
    let parts = group.iter().map(|range| range.start.max(nodes.start)..range.end.min(nodes.end));
    parts.filter(|part| !part.is_empty()).collect()
}

fn size(group: &[Range<u32>]) -> u32 {
    group.iter().map(|range| range.end - range.start).sum()
}
