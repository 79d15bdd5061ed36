//! How many live nodes one random fault can *evict* (get declared dead) at once, in a *burst*.
//! An *incident* is one occurrence of such a fault.
//!
//! Ten runs may contain fifty pauses of the monitor, but no long one. Their count of false
//! positives is then zero, and only the settings tell that a long pause would evict every node. So
//! these figures are generous guesses. They only widen 95 % confidence intervals, and never change a value.
//!
//! For monitors and coordinators there is one cautious rule. If an incident can silence one until
//! any timeout expires, it may evict all nodes of that observer, and delay their detection.

use hbsim_base::units::Span;
use hbsim_engine::faults::{FaultConfig, FaultTiming, Incidents};
use hbsim_engine::metrics::PossibleBursts;
use hbsim_engine::protocol::{Authority, Latency, NodeRole};
use hbsim_engine::topologies::{DetectionModel, TopologyConfig};

use crate::scenario::{OtherTimeout, Scenario};

/// TCP doubles its timeouts, so a silence can last this many times as long as its fault.
const SILENCE_WITH_TCP: f64 = 2.0;

/// Occurrences of a fault that are long enough to evict live nodes.
struct Evictions {
    /// The position of the fault in [`Scenario::faults`].
    fault: usize,
    /// How many nodes one occurrence can evict.
    nodes: u32,
    /// How often it can evict each of them.
    times: f64,
    /// How many occur in an average run.
    per_run: f64,
    /// About how long the nodes stay marked down.
    marked_down_s: f64,
    /// If it hits an observer: by how many seconds it can delay a detection, and how often a second.
    delay: Option<(f64, f64)>,
}

/// What one occurrence of a random fault can cause.
pub(crate) fn possible_bursts(scenario: &Scenario) -> PossibleBursts {
    let mut bursts = PossibleBursts::default();
    for Evictions { nodes, times, per_run, marked_down_s, delay, .. } in evictions(scenario) {
        let nodes = f64::from(nodes);
        bursts.false_positives.add(nodes * times, per_run);
        bursts.wrong_opinions.add(nodes * times * f64::from(observers_per_node(scenario)), per_run);
        bursts.false_downtime_s.add(nodes * marked_down_s, per_run);
        if let Some((delay_s, per_s)) = delay {
            bursts.delays.add(delay_s, per_s);
        }
    }

    // A region can fall silent without any fault, for example by packet loss.
    if let Some((nodes, timeout)) = region_that_one_verdict_evicts(scenario) {
        let regions = scenario.members.groups.len() as f64;
        let timeouts_per_run = (scenario.duration - scenario.warmup).seconds() / timeout.seconds();
        let most_per_run = regions * timeouts_per_run;
        let nodes = f64::from(nodes);
        bursts.false_positives.add(nodes, most_per_run);
        bursts.wrong_opinions.add(nodes * f64::from(observers_per_node(scenario)), most_per_run);
        bursts.false_downtime_s.add(nodes * timeout.seconds(), most_per_run);
    }

    let cluster = scenario.cluster();
    for fault in &scenario.faults {
        let FaultConfig::Replay(log) = fault else { continue };
        for passes in log.passes(cluster) {
            let per_run = passes.per_s * (scenario.duration - scenario.warmup).seconds();
            let nodes = f64::from(most_evicted_by(scenario, &passes));
            bursts.false_positives.add_log(nodes, per_run);
            let observers = f64::from(observers_per_node(scenario));
            bursts.wrong_opinions.add_log(nodes * observers, per_run);
            // A longer event than any in the log may exceed the timeout by as much again.
            let node_s = nodes * scenario.time_scale().timeout;
            bursts.false_downtime_s.add_log(node_s, per_run);
            bursts.wrong_opinion_s.add_log(node_s * observers, per_run);
            if let Some(clients) = scenario.clients {
                let rate_per_node = clients.rate.per_second() / f64::from(cluster.members);
                bursts.failed_requests.add_log(node_s * rate_per_node, per_run);
            }
        }
    }
    bursts
}

/// What can cause the most false positives in bursts, and the nodes in one burst.
pub fn worst_burst(scenario: &Scenario) -> Option<(String, u32)> {
    let harm = |burst: &Evictions| f64::from(burst.nodes) * burst.per_run;
    let bursts = evictions(scenario).into_iter().filter(|burst| burst.nodes > 1);
    let Some(worst) = bursts.max_by(|one, other| harm(one).total_cmp(&harm(other))) else {
        let (nodes, _) = region_that_one_verdict_evicts(scenario)?;
        return Some(("a silent region".to_owned(), nodes));
    };
    Some((scenario.fault_name(worst.fault), worst.nodes))
}

/// With `silent_region = "dead"`: the size of the largest region, and how long it may be silent.
/// `None` if every report arrives in time. Then only faults silence a region, and [`evictions`] has
/// those.
fn region_that_one_verdict_evicts(scenario: &Scenario) -> Option<(u32, Span)> {
    let TopologyConfig::Hierarchical(hierarchy) = &scenario.topology else { return None };
    let timeout = hierarchy.region_timeout()?;

    let is_degraded = scenario.faults.iter().any(|fault| matches!(fault, FaultConfig::Degrade(_)));
    let can_be_lost = scenario.network.can_lose_messages() || is_degraded;
    let latencies = scenario.network.deliveries().map(|link| link.latency.quantile(1.0));
    let can_be_late = hierarchy.can_report_be_late(latencies.fold(0.0, f64::max));
    (can_be_lost || can_be_late).then(|| (largest_region(scenario), timeout))
}

fn largest_region(scenario: &Scenario) -> u32 {
    let sizes = scenario.members.groups.iter().map(|(_, members)| members.len() as u32);
    sizes.max().unwrap_or(0)
}

/// The evictions that each random fault can cause.
fn evictions(scenario: &Scenario) -> Vec<Evictions> {
    let cluster = scenario.cluster();
    let hits_observer =
        |incidents: &Incidents| incidents.nodes.iter().any(|nodes| nodes.end > cluster.members);
    let measured_s = (scenario.duration - scenario.warmup).seconds();

    let mut evictions = Vec::new();
    for (position, fault) in scenario.faults.iter().enumerate() {
        let mut all_incidents = Incidents::of(fault, cluster, scenario.duration);
        all_incidents.retain(|incidents| {
            if hits_observer(incidents) {
                incidents.is_random || fault.timing().is_some_and(FaultTiming::moves)
            } else {
                incidents.is_random && !fault.stops_nodes()
            }
        });
        if all_incidents.is_empty() || scenario.has_no_effect(fault) {
            continue;
        }

        let scale = scenario.time_scale();
        let harmless_to_member_s = harmless_seconds(scenario, fault, scale.timeout, scale.gap);
        let harmless_to_observer_s =
            harmless_to_member_s.min(seconds_to_other_timeout(scenario, fault, scale.gap));
        let round_trip_s = scenario.usual_round_trip().seconds();
        for incidents in all_incidents {
            let harmless_s = if hits_observer(&incidents) {
                harmless_to_observer_s
            } else {
                harmless_to_member_s
            };
            let harmless_s = (harmless_s - incidents.aftermath_s).max(0.0);
            let long_per_s = incidents.per_s * incidents.share_longer_than(harmless_s);

            // A message that is later than a timeout is as good as lost.
            let added_s = (incidents.latency_factor - 1.0) * round_trip_s
                + 2.0 * incidents.added_latency.seconds();
            let is_too_late = added_s > 0.0 && round_trip_s + added_s > harmless_to_observer_s;
            let loss = if is_too_late { 1.0 } else { incidents.loss };
            if long_per_s == 0.0 || loss == 0.0 {
                continue;
            }

            // An incident may lose only some heartbeats, but each of them can begin a series of
            // losses that is long enough. With a gap of 1 s, 3 harmless seconds and 10 % loss, an
            // incident of 7 s has 1 + 4 such beginnings, each with a chance of 0.1³.
            let excess_s = incidents.mean_excess(harmless_s, scenario.duration);
            let losses_needed = (harmless_s / scale.gap).ceil().max(1.0);
            let all_lost = libm::pow(loss, losses_needed);
            let series = all_lost * (1.0 + excess_s / scale.gap);
            let per_s = long_per_s * series.min(1.0);

            // Afterwards, the observer may start its timeouts again.
            let delay_s = harmless_s + excess_s + incidents.aftermath_s + scale.longest_timeout;
            evictions.push(Evictions {
                fault: position,
                nodes: most_evicted_by(scenario, &incidents),
                // A heartbeat must arrive between two evictions of a node.
                times: (series * (1.0 - loss)).max(1.0),
                per_run: per_s * measured_s,
                marked_down_s: excess_s + scale.recovery,
                delay: hits_observer(&incidents).then_some((delay_s, per_s)),
            });
        }
    }
    evictions
}

/// The length from which a fault can let a timeout expire that is not the detector's.
fn seconds_to_other_timeout(scenario: &Scenario, fault: &FaultConfig, gap: f64) -> f64 {
    let lengths = scenario.other_timeouts().into_iter().map(|(timeout, length)| match timeout {
        // These count from the last message that has arrived, and not from the fault.
        OtherTimeout::Takeover | OtherTimeout::Region => {
            let gap = match scenario.topology_model().detection {
                DetectionModel::Reports { interval, .. } => interval.seconds().max(gap),
                _ => gap,
            };
            harmless_seconds(scenario, fault, length.seconds(), gap)
        }
        _ => length.seconds(),
    });
    lengths.fold(f64::INFINITY, f64::min)
}

/// The length up to which a fault evicts nobody, even if the last heartbeat is as old as it can be.
/// `gap` is the mean time between two heartbeats that arrive. All times are in seconds.
fn harmless_seconds(scenario: &Scenario, fault: &FaultConfig, timeout: f64, gap: f64) -> f64 {
    let properties = scenario.topology_properties();
    // In gossip, a heartbeat is passed on in tables, and so is older when it arrives.
    let age_of_heartbeat = if properties.has_tables() {
        properties.time_to_spread(scenario.cluster()).seconds()
    } else {
        gap
    };

    let harmless_s = (timeout - age_of_heartbeat).max(0.0);
    if fault.is_between_hosts() && scenario.network.has_tcp() {
        return harmless_s / SILENCE_WITH_TCP;
    }
    harmless_s
}

/// The most nodes that one incident can evict: the members that it hits, and the nodes that are
/// watched by the observers that it hits.
fn most_evicted_by(scenario: &Scenario, incidents: &Incidents) -> u32 {
    let cluster = scenario.cluster();
    let hit = |role| cluster.count_in(&incidents.nodes, role);
    if hit(NodeRole::Monitor) + hit(NodeRole::Global) > 0 {
        return scenario.watched_nodes();
    }

    let members_decide = cluster.non_members() == 0
        && scenario.topology_properties().authority != Authority::Majority;
    // Members watch about as many others as they have observers.
    let evicted_per_member = if members_decide { 1 + observers_per_node(scenario) } else { 1 };

    let of_members = hit(NodeRole::Member).saturating_mul(evicted_per_member);
    let of_coordinators = hit(NodeRole::Coordinator).saturating_mul(largest_region(scenario));
    of_members.saturating_add(of_coordinators).min(cluster.members)
}

/// How many observers can have a wrong opinion of one node.
fn observers_per_node(scenario: &Scenario) -> u32 {
    let properties = scenario.topology_properties();
    let cluster = scenario.cluster();
    if cluster.non_members() == 0 && (properties.relays_opinions || properties.has_tables()) {
        return cluster.members - 1;
    }
    scenario.topology_model().cost.watches.ceil() as u32
}
