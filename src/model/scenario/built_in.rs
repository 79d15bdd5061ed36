//! Built-in scenarios, sweeps and conditions. They are part of the program, so they can be run from any folder.

use crate::base::config::{InputFile, InputFiles};

/// A built-in scenario, sweep or conditions file.
pub struct BuiltIn {
    /// The name of its file in `scenarios/` without `.toml`.
    pub name: &'static str,
    /// Its content.
    pub text: &'static str,
    /// The files that it names, with their content.
    files: &'static [(&'static str, &'static str)],
}

macro_rules! built_in {
    ($(#[$meta:meta])* $list:ident: $($name:literal $(with $($file:literal)+)?,)+) => {
        $(#[$meta])*
        pub(crate) const $list: &[BuiltIn] = &[$(BuiltIn {
            name: $name,
            text: include_str!(concat!("../../../scenarios/", $name, ".toml")),
            files: &[$($(($file, include_str!(concat!("../../../scenarios/", $file))),)+)?],
        },)+];
    };
}

built_in! {
    /// The example scenarios, in the recommended order.
    EXAMPLES:
    "first",
    "game",
    "timeout-or-misses",
    "scan",
    "pull",
    "refused",
    "fall-and-rise",
    "lossy-network",
    "ties",
    "short-timeout",
    "heavy-tail",
    "measured-network" with "measured/ping.log",
    "bursts",
    "tcp",
    "three-channels",
    "two-of-three",
    "rare-false-positives",
    "steps",
    "phi-learns",
    "adaptive",
    "memcache-pool",
    "restarting-nodes",
    "flapping",
    "gc-pauses",
    "measured-pauses" with "measured/gc.log",
    "drifting-clocks",
    "monitor-dies",
    "paused-monitor",
    "standby",
    "replicated-monitor",
    "replicated-monitors",
    "lease",
    "overload",
    "backlog",
    "peers",
    "split-brain",
    "one-way",
    "gossip",
    "swim",
    "swim-lifeguard",
    "hierarchical",
    "coordinator-dies",
    "three-regions",
    "leader",
    "leader-tight",
    "raft-paper",
    "isolated-leader",
    "hung-node",
    "restart-loop",
    "circuit-breaker",
    "paused-lease-holder",
    "fencing",
    "bad-hour",
    "same-crashes/centralized",
    "same-crashes/pull",
    "same-crashes/peers",
    "same-crashes/gossip",
    "same-crashes/swim",
    "same-crashes/hierarchical",
    "same-heartbeats/timeout",
    "same-heartbeats/misses",
    "same-heartbeats/phi-normal",
    "same-heartbeats/phi-logistic",
    "same-heartbeats/phi-exponential",
    "same-heartbeats/chen",
    "same-heartbeats/bertier",
    "same-heartbeats/percentile",
}

built_in! {
    /// Real systems with their default settings.
    SYSTEMS:
    "systems/kubernetes-node",
    "systems/kubernetes-eviction",
    "systems/kubernetes-liveness",
    "systems/kubernetes-readiness",
    "systems/kubernetes-leader-election",
    "systems/docker-swarm",
    "systems/aws-target",
    "systems/aws-ec2-status",
    "systems/eureka",
    "systems/hdfs-stale",
    "systems/hdfs-datanode",
    "systems/yarn",
    "systems/cassandra",
    "systems/akka-cluster",
    "systems/akka-remote",
    "systems/memberlist-lan",
    "systems/memberlist-wan",
    "systems/jgroups",
    "systems/infinispan",
    "systems/orleans",
    "systems/zookeeper-session",
    "systems/zookeeper-quorum",
    "systems/etcd-lease",
    "systems/etcd-raft",
    "systems/kafka-broker-kraft",
    "systems/kafka-broker-kraft-3",
    "systems/kafka-broker-zk",
    "systems/kafka-consumer",
    "systems/elasticsearch",
    "systems/patroni",
    "systems/redis-sentinel",
    "systems/mongodb",
    "systems/ceph-osd",
    "systems/cockroachdb",
    "systems/tikv-region",
    "systems/tikv-store",
    "systems/haproxy",
    "systems/haproxy-http",
    "systems/consul-check",
    "systems/bfd",
    "systems/vrrp",
}

built_in! {
    /// Sweeps. Each stands for many scenarios.
    SWEEPS:
    "sweeps/interval-timeout",
    "sweeps/loss",
    "sweeps/pauses",
    "sweeps/failed-requests",
    "sweeps/phi-threshold",
    "sweeps/detectors",
}

built_in! {
    /// Conditions, from the best to the worst.
    CONDITIONS:
    "conditions/quiet",
    "conditions/rack",
    "conditions/zone",
    "conditions/busy",
    "conditions/wan",
}

/// Products whose presets do not start with their name, each with the start of the names that they have instead.
const OTHER_PRODUCT_NAMES: &[(&str, &str)] = &[
    ("consul", "memberlist-lan"),
    ("consul", "memberlist-wan"),
    ("frr", "bfd"),
    ("hadoop", "hdfs"),
    ("hadoop", "yarn"),
    ("k8s", "kubernetes"),
    ("keepalived", "vrrp"),
    ("nomad", "memberlist-lan"),
    ("sentinel", "redis-sentinel"),
    ("serf", "memberlist"),
    ("swarm", "docker-swarm"),
];

impl BuiltIn {
    /// The name without the folder.
    pub(crate) fn stem(&self) -> &'static str {
        self.name.rsplit_once('/').map_or(self.name, |(_, stem)| stem)
    }

    /// Whether this is its name, with or without the folder.
    fn has_name(&self, name: &str) -> bool {
        self.name == name || self.stem() == name
    }

    /// The products that a preset describes: `kubernetes` and `k8s`.
    pub(crate) fn products(&self) -> impl Iterator<Item = &'static str> {
        let first_word = self.stem().split('-').take(1);
        let others = OTHER_PRODUCT_NAMES.iter().filter(|(_, start)| self.stem().starts_with(start));
        first_word.chain(others.map(|(product, _)| *product))
    }

    /// The files that it names.
    pub(crate) fn files(&self) -> Vec<InputFile> {
        self.files.iter().map(|(name, text)| InputFile::new(name, text)).collect()
    }

    /// Where to find its files.
    pub fn input_files(&self) -> InputFiles {
        InputFiles::from_files(self.files())
    }
}

/// All single scenarios: the examples and the real systems.
pub fn all_scenarios() -> impl Iterator<Item = &'static BuiltIn> {
    EXAMPLES.iter().chain(SYSTEMS)
}

/// The scenarios in a folder, in the order of their list.
pub(crate) fn scenarios_in(folder: &str) -> impl Iterator<Item = &'static BuiltIn> {
    let is_in = move |name: &str| name.rsplit_once('/').is_some_and(|(parent, _)| parent == folder);
    all_scenarios().filter(move |built_in| is_in(built_in.name))
}

/// The presets of a product such as `kafka`.
pub(crate) fn presets_of(product: &str) -> impl Iterator<Item = &'static BuiltIn> {
    SYSTEMS.iter().filter(move |system| system.products().any(|name| name.eq_ignore_ascii_case(product)))
}

/// The content of a file that a built-in scenario names.
pub(crate) fn find_file(name: &str) -> Option<&'static str> {
    let mut files = all_scenarios().flat_map(|built_in| built_in.files);
    files.find(|(file, _)| *file == name).map(|(_, text)| *text)
}

/// The scenario or sweep with this name. Real systems and sweeps can be named without their folder.
pub fn find(name: &str) -> Option<&'static BuiltIn> {
    let others = || SYSTEMS.iter().chain(SWEEPS).find(|built_in| built_in.has_name(name));
    EXAMPLES.iter().find(|built_in| built_in.name == name).or_else(others)
}

/// The conditions with this name, with or without the folder.
pub fn find_conditions(name: &str) -> Option<&'static BuiltIn> {
    CONDITIONS.iter().find(|conditions| conditions.has_name(name))
}

/// The short names of all scenarios and sweeps.
pub(crate) fn all_names() -> impl Iterator<Item = &'static str> {
    EXAMPLES.iter().map(|built_in| built_in.name).chain(SYSTEMS.iter().chain(SWEEPS).map(BuiltIn::stem))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_name_is_unique() {
        let mut names: Vec<&str> = all_names().collect();
        names.extend(SYSTEMS.iter().chain(SWEEPS).map(|built_in| built_in.name));
        names.extend(CONDITIONS.iter().map(|conditions| conditions.name));
        names.sort_unstable();
        let count = names.len();
        names.dedup();
        assert_eq!(names.len(), count, "{names:?}");
        for name in names {
            let found = find(name).or_else(|| find_conditions(name)).expect("found by its name");
            assert!(found.has_name(name), "{name}: {}", found.name);
        }
    }

    #[test]
    fn a_folder_name_selects_its_scenarios() {
        let named = |folder| scenarios_in(folder).map(|built_in| built_in.name).collect::<Vec<_>>();
        assert_eq!(named("systems").len(), SYSTEMS.len());
        assert_eq!(named("same-crashes").len(), 6);
        assert!(named("sweeps").is_empty() && named("conditions").is_empty() && named("").is_empty());
    }
}
