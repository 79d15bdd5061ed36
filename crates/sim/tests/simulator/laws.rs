//! Three laws of common sense, which any good definition of the results must satisfy.
//!
//! A test that is written from our definitions shares their mistakes. These laws do not use them.
//! `pairs` checks the laws for all pairs of faults in small clusters, and `generated::laws` with
//! more faults, packet loss and latency. Where a protocol breaks a law by design, that is a
//! condition of the law, and stands in this file.
//!
//! The other modules have cases that once went wrong, many of which break no law.

mod conclusions;
mod one_world;
mod overlaps;
mod pairs;
mod verdicts;

use std::fmt;
use std::ops::RangeInclusive;

use hbsim_base::units::{Span, Time};
use hbsim_engine::metrics::{Estimates, Metric, RunRecord};
use hbsim_engine::protocol::NodeRole;
use hbsim_engine::topologies::NodePart;
use hbsim_sim::scenario::Scenario;
use hbsim_test_support::runs::{all_runs, first_run, read_with};

/// The end of a fault that has none.
pub(crate) const NEVER: u64 = u64::MAX;
/// Requests are floating-point numbers, so their sum depends a little on how time is divided.
const ROUNDING: f64 = 1e-6;

/// The results of 20 runs of five nodes with these faults, and with changes as for `--set`.
fn five_nodes(faults: &str, changes: &[&str]) -> Estimates {
    let text = format!(
        "duration = '10m'\nreplications = 20\ncluster.nodes = 5
        topology = {{ kind = 'centralized', interval = '1s' }}
        detector = {{ kind = 'timeout', timeout = '5s' }}
        faults = [{faults}]"
    );
    Estimates::of(&all_runs(&read_with(&text, changes)))
}

/// A sum is that of all runs.
#[track_caller]
fn assert_within(results: &Estimates, metric: Metric, expected: RangeInclusive<f64>) {
    let mut value = results.value(metric).expect("the metric has a value");
    if metric.formula().is_sum() {
        value = results.total(metric);
    }
    assert!(expected.contains(&value), "{} is {value}, not in {expected:?}", metric.name());
}

/// A scenario to which the laws add their faults.
pub(crate) struct Setting {
    pub text: String,
    /// The number of faults that it has already.
    pub own_faults: usize,
}

/// What is wrong, if a law is broken.
pub(crate) type Check = Result<(), String>;

impl Setting {
    pub(crate) fn with(&self, faults: &[Fault], settings: &[&str]) -> Scenario {
        let numbered = (self.own_faults..).zip(faults);
        let faults = Vec::from_iter(numbered.map(|(at, fault)| format!("faults.{at}={fault}")));
        let mut changes = settings.to_vec();
        changes.extend(faults.iter().map(String::as_str));
        read_with(&self.text, &changes)
    }

    /// Law 1: a fault that begins after a crash was detected does not change that detection.
    pub(crate) fn past_does_not_change(&self, earlier: &[Fault], later: Fault) -> Check {
        let scenario = self.with(earlier, &[]);
        // A monitor that loses its lease counts as down from the start of its silence, which a
        // later fault can prolong.
        let has_lease = scenario.topology_properties().process.monitor_lease.is_some();
        if has_lease && later.target.starts_with('m') {
            return Ok(());
        }

        let start = Time::ZERO + Span::from_secs(later.start);
        let detections = |scenario: &Scenario| {
            let crashes = first_run(scenario).outcome.crashes.into_iter();
            let past = crashes.filter(|crash| crash.declared.is_some_and(|time| time < start));
            Vec::from_iter(past.map(|crash| (crash.node, crash.at, crash.declared)))
        };
        let without = detections(&scenario);
        if without.is_empty() {
            return Ok(());
        }
        let with = detections(&self.with(&[earlier, &[later]].concat(), &[]));
        if with != without {
            return Err(format!("law 1: {later} turns {without:?} into {with:?}"));
        }
        Ok(())
    }

    /// Law 2: once only crashes remain, and enough observers live to decide, the damage stops
    /// growing. `late` are the settings for a run that only measures long after the faults.
    pub(crate) fn everything_heals(&self, faults: &[Fault], late: &[&str]) -> Check {
        let lasting = Vec::from_iter(faults.iter().filter(|fault| fault.end == NEVER));
        if lasting.iter().any(|fault| !matches!(fault.kind, Kind::Crash | Kind::Kill)) {
            return Ok(());
        }
        let scenario = self.with(faults, late);
        let dead = Vec::from_iter(lasting.iter().map(|fault| fault.target));
        if !heals_by_design(&scenario) || !can_decide_without(&dead, &scenario) {
            return Ok(());
        }

        let mut damage = vec![Metric::FalseDowntime, Metric::FailedRequests];
        let only_watches_leader = scenario.topology.kind() == "lease"
            || topology_key(&scenario, "evict_followers") == Some(false.into());
        // The machine of a killed process still answers pings.
        let is_invisible = scenario.members.heartbeats_by == Some(NodePart::Machine)
            && lasting.iter().any(|fault| fault.kind == Kind::Kill);
        if !only_watches_leader && !is_invisible {
            damage.push(Metric::UndetectedDowntime);
        }

        let results = Estimates::of(&[first_run(&scenario)]);
        match damage.into_iter().find(|metric| results.total(*metric) > ROUNDING) {
            Some(metric) => Err(format!("law 2: {} is {}", metric.name(), results.total(metric))),
            None => Ok(()),
        }
    }

    /// Law 3: exchanging faults, or writing the first one in parts, changes no result. The parts
    /// meet at the second `split`.
    pub(crate) fn spelling_does_not_matter(&self, faults: &[Fault], split: u64) -> Check {
        let scenario = self.with(faults, &[]);
        let original = first_run(&scenario);
        let first = faults[0];
        let part = |start, end| Fault { start, end, ..first };
        let around_others = |before, after| [&[before], &faults[1..], &[after]].concat();
        let mut spellings = vec![("reordered", Vec::from_iter(faults.iter().rev().copied()))];

        // A later part could hit another leader. An action cures a node of its present faults, but
        // not of those that begin later.
        let is_cured_by_action = scenario.restart_policy().is_some() && first.kind.hits_process();
        // A backlog is rounded anew at each change of a link. That can move a heartbeat that waits
        // behind it by a nanosecond, which gives that heartbeat other random numbers.
        let rounds_differently = first.kind == Kind::Degrade && scenario.load().is_some();
        if first.target != "leader"
            && !rounds_differently
            && !is_cured_by_action
            && !ends_early(faults, split, &scenario, &original)
        {
            let head = part(first.start, split);
            spellings.push(("touching parts", around_others(head, part(split, first.end))));
            if !first.kind.adds_up() {
                let early = split - 1;
                spellings.push(("overlapping parts", around_others(head, part(early, first.end))));
                // A hang without an end only lasts as long as its process. So the copy begins with
                // the original, or it might hit the next process.
                let from = if first.end == NEVER { first.start } else { early };
                spellings.push(("a nested copy", around_others(first, part(from, split))));
            }
        }

        for (name, spelling) in spellings {
            let changes = differences(&original, &first_run(&self.with(&spelling, &[])));
            if !changes.is_empty() {
                return Err(format!("law 3, {name} at {split} s: {}", changes.join(", ")));
            }
        }
        Ok(())
    }
}

/// A fault without an end only lasts as long as its process, or its monitor. If the first
/// fault is over in this way before the `split`, a part that lasts until then is another fault.
fn ends_early(faults: &[Fault], split: u64, scenario: &Scenario, run: &RunRecord) -> bool {
    let first = faults[0];
    if first.end != NEVER {
        return false;
    }
    let at = |second| Time::ZERO + Span::from_secs(second);

    if let Some(limit) = scenario.monitor_replaced_after()
        && first.target.starts_with('m')
    {
        let of_successor = at(first.start) + limit..=at(split);
        return faults
            .iter()
            .any(|one| one.target == first.target && of_successor.contains(&at(one.start)));
    }
    // For a pause, that only shows if another one hits the next process.
    let is_one_of_several_pauses =
        matches!(first.kind, Kind::Pause | Kind::Stall | Kind::BlockedIo)
            && scenario.faults.iter().filter(|fault| fault.kind() == "pause").count() > 1;
    let mut restarts = run.outcome.crashes.iter().filter_map(|crash| crash.restarted);
    (first.kind == Kind::Hang || is_one_of_several_pauses)
        && restarts.any(|time| (at(first.start)..=at(split)).contains(&time))
}

fn topology_key(scenario: &Scenario, key: &str) -> Option<toml::Value> {
    toml::Value::try_from(&scenario.topology).expect("it is a table").get(key).cloned()
}

/// Fencing, a collapse from overload, and nodes that stop talking to the dead do not heal. Neither
/// does a restart loop, or an election without random timeouts, which can stay tied for ever.
fn heals_by_design(scenario: &Scenario) -> bool {
    let can_collapse =
        scenario.load().is_some() || scenario.topology_properties().process.capacity.is_some();
    let gives_up_on_dead = match scenario.topology.kind() {
        "swim" => {
            topology_key(scenario, "reconnect_interval").is_none_or(|time| time == "0s".into())
        }
        _ => topology_key(scenario, "avoid") == Some("dead".into()),
    };
    let can_stay_tied = topology_key(scenario, "election_timeout")
        .is_some_and(|range| range.get(0).is_some() && range.get(0) == range.get(1));
    // The first connections are open from the start, so only a fault brings this to light.
    let cannot_reconnect =
        scenario.network.connections().connect_timeout <= scenario.usual_round_trip();

    scenario.restart_policy().is_none()
        && !can_collapse
        && !gives_up_on_dead
        && !can_stay_tied
        && !cannot_reconnect
        && !can_stop_learning(scenario)
}

/// Many heartbeats that arrive at once can teach phi a timeout below the interval. If it skips the
/// intervals that exceed its timeout, it then skips them all.
fn can_stop_learning(scenario: &Scenario) -> bool {
    let detector = toml::Value::try_from(&scenario.detector).expect("it is a table");
    let text = |key| detector.get(key).and_then(toml::Value::as_str);
    let acceptable_pause = text("acceptable_pause").and_then(|pause| pause.parse().ok());
    text("outages") == Some("skip")
        && acceptable_pause.unwrap_or(Span::ZERO) < scenario.heartbeat_timing().interval
}

/// Whether each member has enough observers without the `dead` nodes. In doubt, it has not.
fn can_decide_without(dead: &[&str], scenario: &Scenario) -> bool {
    let cluster = scenario.cluster();
    let number = |key| topology_key(scenario, key)?.as_integer();
    let quorum = number("quorum").unwrap_or(1);

    let mut dead = dead.to_vec();
    dead.sort_unstable();
    // Two crashes of the leader hit different nodes.
    dead.dedup_by(|one, other| one == other && *one != "leader");
    let count = |prefix| dead.iter().filter(|name| name.starts_with(prefix)).count() as i64;
    let size = |role| cluster.range(role).len() as i64;
    let members = size(NodeRole::Member);
    let dead_members = count("n") + count("leader");

    match scenario.topology.kind() {
        "gossip" | "swim" => members - dead_members >= 2,
        "leader" => 2 * dead_members < members,
        "pairs" => dead_members == 0,
        "peers" => number("observers").unwrap_or(members).min(members - 1) - dead_members >= quorum,
        "hierarchical" => {
            size(NodeRole::Global) - count("g") >= quorum
                && number("coordinators") > Some(count("c"))
        }
        _ => size(NodeRole::Monitor) - count("m") >= quorum && dead_members < members,
    }
}

/// The columns in which two runs differ.
fn differences(one: &RunRecord, other: &RunRecord) -> Vec<String> {
    let mut changes = Vec::new();
    if one.digest != other.digest {
        changes.push("another digest".to_owned());
    } else if one.clients == other.clients {
        return changes;
    }

    let [one, other] = [one, other].map(|run| Estimates::of(std::slice::from_ref(run)));
    for &metric in Metric::ALL {
        if let (Some(before), Some(after)) = (one.value(metric), other.value(metric))
            && (before - after).abs() > ROUNDING * before.max(1.0)
        {
            changes.push(format!("{} {before} -> {after}", metric.name()));
        }
    }
    changes
}

/// A fault of one node, from one whole second to another.
#[derive(Clone, Copy)]
pub(crate) struct Fault {
    pub kind: Kind,
    pub target: &'static str,
    pub start: u64,
    pub end: u64,
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Kind {
    Crash,
    /// A crash after which the host refuses connections.
    Kill,
    Hang,
    Leave,
    Pause,
    Stall,
    BlockedIo,
    Outage,
    /// The node receives nothing.
    Deaf,
    Degrade,
    Slow,
    Clock,
}

impl Kind {
    pub(crate) const ALL: [Kind; 12] = {
        use Kind::*;
        [Crash, Kill, Hang, Leave, Pause, Stall, BlockedIo, Outage, Deaf, Degrade, Slow, Clock]
    };

    /// Whether two of them at once do more than one.
    fn adds_up(self) -> bool {
        matches!(self, Kind::Degrade | Kind::Slow | Kind::Clock)
    }

    fn hits_process(self) -> bool {
        !self.adds_up() && !matches!(self, Kind::Outage | Kind::Deaf | Kind::Leave)
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let keys = match self.kind {
            Kind::Crash => "'crash', nodes",
            Kind::Kill => "'crash', connections = 'refused', nodes",
            Kind::Hang => "'hang', nodes",
            Kind::Leave => "'leave', nodes",
            Kind::Pause => "'pause', nodes",
            Kind::Stall => "'pause', scope = 'application', nodes",
            Kind::BlockedIo => "'pause', scope = 'io', nodes",
            Kind::Outage => "'partition', isolate",
            Kind::Deaf => "'partition', direction = 'in', isolate",
            Kind::Degrade => "'degrade', added_latency = '400ms', loss = 0.25, nodes",
            Kind::Slow => "'slow', added_delay = '300ms', nodes",
            Kind::Clock => "'clock', drift = -500000, nodes",
        };
        write!(f, "{{ kind = {keys} = '{}', at = '{}s'", self.target, self.start)?;
        if self.end != NEVER {
            write!(f, ", for = '{}s'", self.end - self.start)?;
        }
        write!(f, " }}")
    }
}
