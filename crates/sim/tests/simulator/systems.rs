//! The detection times of the presets in `scenarios/systems/`, compared with what the rules of each
//! system imply.
//!
//! The figures are in `tests/data/known-answers/systems-*.csv`. `SNAPSHOTS=overwrite` writes these
//! files again.

use std::fmt::Write as _;
use std::fs;

use hbsim_base::units::Span;
use hbsim_engine::outcome::CrashRecord;
use hbsim_sim::scenario::Scenario;
use hbsim_test_support::runs::{all_runs, first_run};
use hbsim_test_support::{built_in, project, snapshots};

/// How far the simulated mean may be from the known one.
const TOLERANCE: f64 = 0.02;
/// How far detection times may be beyond the known bounds, in seconds. Messages take 0.1 ms, and
/// some systems need several.
const LATENCY: f64 = 0.0011;
/// A measured mean may differ by this many standard errors, and then by these seconds.
const STANDARD_ERRORS: f64 = 3.0;
const SLACK: f64 = 0.05;

/// Who must have detected the crash.
#[derive(Clone, Copy, Debug)]
enum Detection {
    /// The cluster has marked the node down.
    Cluster,
    /// The first observer has declared it dead.
    First,
    /// All observers have.
    All,
}

/// What is known about the detection time, in seconds.
#[derive(Clone, Copy)]
enum Known {
    /// Minimum, mean and maximum. No crash may be outside.
    Bounds(f64, f64, f64),
    /// The mean.
    Mean(f64),
    /// Minimum, mean and maximum in a few runs of an independent model. The maximum is no bound.
    Model(f64, f64, f64),
    /// The mean of the real software, and its standard error. It is judged like all samples in
    /// `docs/reference/validation.md`.
    Measured(f64, f64),
}
use Detection::{All, Cluster, First};
use Known::{Bounds, Mean, Measured, Model};

/// preset, changed settings, runs, who must have detected the crash, detection time
type Row = (&'static str, &'static [&'static str], u32, Detection, Known);

const PLATFORMS: &[Row] = &[
    ("kubernetes-node", &[], 40, Cluster, Bounds(39.6, 47.4, 55.0)),
    ("kubernetes-node", &["node-monitor-grace-period=40s"], 40, Cluster, Bounds(29.6, 37.4, 45.0)),
    ("kubernetes-eviction", &[], 100, Cluster, Mean(352.0)),
    ("kubernetes-eviction", &["detector.timeout=40s"], 100, Cluster, Mean(342.0)),
    ("kubernetes-liveness", &[], 40, Cluster, Bounds(21.0, 26.0, 31.0)),
    ("kubernetes-liveness", &["topology.probe_timeout=5s"], 40, Cluster, Bounds(25.0, 30.0, 35.0)),
    // Each probe waits for the last one, so three take 15 s.
    (
        "kubernetes-liveness",
        &["timeoutSeconds=5", "periodSeconds=3"],
        40,
        Cluster,
        Bounds(15.0, 16.5, 18.0),
    ),
    ("kubernetes-readiness", &[], 40, Cluster, Bounds(20.0, 25.0, 30.0)),
    (
        "kubernetes-readiness",
        &["topology.interval=5s", "detector.misses=2"],
        40,
        Cluster,
        Bounds(5.0, 7.5, 10.0),
    ),
    // The lease was renewed 1 s before. A candidate sees that, and later its expiry, each after a
    // part of its 2 to 4.4 s.
    ("kubernetes-leader-election", &[], 100, Cluster, Mean(17.4)),
    ("docker-swarm", &[], 40, Cluster, Bounds(9.0, 12.541_667, 16.5)),
    ("aws-target", &[], 40, Cluster, Bounds(35.0, 50.0, 65.0)),
    ("docker-healthcheck", &[], 40, Cluster, Bounds(150.0, 165.0, 180.0)),
    ("docker-healthcheck", &["timeout=5s"], 40, Cluster, Bounds(75.0, 90.0, 105.0)),
    ("aws-ec2-status", &[], 60, Cluster, Bounds(0.0, 30.0, 60.0)),
    ("eureka", &[], 300, Cluster, Bounds(150.0, 195.0, 240.0)),
    ("hdfs-stale", &[], 20, Cluster, Bounds(27.0, 28.5, 30.0)),
    ("hdfs-datanode", &[], 40, Cluster, Bounds(627.0, 778.5, 930.0)),
    ("yarn", &[], 40, Cluster, Bounds(599.0, 700.0, 800.0)),
];

const GOSSIP: &[Row] = &[
    ("cassandra", &["cluster.nodes=3"], 150, First, Mean(18.5)),
    ("cassandra", &["cluster.nodes=3"], 150, All, Mean(19.0)),
    // From "chitchat 20 crash" in validation/real-libraries/samples.csv.
    ("chitchat", &[], 200, First, Measured(5.12, 0.075)),
    ("akka-remote", &[], 40, First, Bounds(10.6, 11.6, 12.6)),
    ("memberlist-lan", &["cluster.nodes=10"], 300, First, Model(5.0, 5.9, 8.3)),
    ("memberlist-wan", &[], 100, First, Model(65.0, 70.0, 90.0)),
];

const LARGE_GOSSIP: &[Row] = &[
    ("cassandra", &["cluster.nodes=10"], 200, First, Mean(19.4)),
    ("cassandra", &["cluster.nodes=10"], 200, All, Mean(22.7)),
    ("cassandra", &[], 40, First, Mean(20.4)),
    ("cassandra", &[], 40, All, Mean(26.4)),
    ("akka-cluster", &["topology.observers=1"], 20, First, Bounds(3.523, 4.523, 5.523)),
    ("akka-cluster", &[], 40, First, Bounds(3.523, 3.924, 5.523)),
    ("memberlist-lan", &[], 300, First, Model(9.0, 10.1, 16.6)),
    ("memberlist-lan", &["cluster.nodes=1000"], 60, First, Model(13.0, 14.0, 17.4)),
];

const COORDINATION: &[Row] = &[
    ("jgroups", &[], 40, Cluster, Bounds(33.5, 42.25, 51.0)),
    ("infinispan", &[], 40, Cluster, Bounds(9.0, 10.5, 12.0)),
    ("orleans", &[], 40, Cluster, Bounds(15.0, 15.4545, 20.0)),
    ("zookeeper-session", &[], 40, Cluster, Bounds(20.0, 26.0, 32.0)),
    ("zookeeper-quorum", &[], 20, First, Bounds(9.0, 9.5, 10.0)),
    ("etcd-lease", &[], 20, Cluster, Bounds(6.5, 8.5, 10.5)),
    ("patroni", &[], 100, Cluster, Bounds(20.0, 25.25, 30.5)),
    ("etcd-raft", &[], 120, First, Model(0.8, 1.05, 1.8)),
    ("etcd-raft", &["cluster.nodes=3"], 120, First, Model(0.8, 1.18, 1.88)),
    ("raft-paper", &[], 40, First, Bounds(0.075, 0.1425, 0.3)),
    ("raft-paper", &["cluster.nodes=3"], 40, First, Bounds(0.075, 0.1625, 0.3)),
    ("kafka-broker-kraft", &[], 40, Cluster, Bounds(7.0, 8.5625, 10.125)),
    ("kafka-broker-kraft-3", &[], 40, Cluster, Bounds(7.0, 8.0, 9.0)),
    ("kafka-broker-zk", &[], 40, Cluster, Bounds(12.0, 16.0, 20.0)),
    ("kafka-broker-zk", &["detector.check.bucket=3s"], 40, Cluster, Bounds(12.0, 16.5, 21.0)),
    ("kafka-broker-zk", &["zookeeper.session.timeout.ms=6000"], 40, Cluster, Bounds(4.0, 6.0, 8.0)),
    ("kafka-consumer", &[], 20, Cluster, Bounds(42.0, 43.5, 45.0)),
    (
        "kafka-consumer",
        &["faults=[{kind='hang',nodes='each',at='2m'}]"],
        2,
        Cluster,
        Bounds(300.0, 300.0, 300.0),
    ),
    ("kafka-consumer", &["topology.interval=5s"], 20, Cluster, Bounds(40.0, 42.5, 45.0)),
    ("kafka-consumer", &["session.timeout.ms=10000"], 20, Cluster, Bounds(7.0, 8.5, 10.0)),
];

const STORES: &[Row] = &[
    ("elasticsearch", &[], 20, Cluster, Bounds(32.0, 32.5, 33.0)),
    ("elasticsearch", &["faults.0.connections=refused"], 20, Cluster, Bounds(0.0, 0.0001, 0.001)),
    ("elasticsearch", &["faults.0.nodes=m0"], 60, First, Bounds(32.0, 32.0099, 33.0)),
    ("elasticsearch", &["faults.0.nodes=m0"], 60, All, Bounds(32.0, 32.99, 33.0)),
    ("mongodb", &[], 60, First, Bounds(8.0, 9.0, 11.5)),
    ("mongodb", &["cluster.nodes=3"], 60, First, Bounds(8.0, 9.337, 11.5)),
    ("redis-sentinel", &[], 40, First, Bounds(30.075, 30.365, 31.15)),
    ("redis-sentinel", &[], 40, Cluster, Bounds(30.075, 30.615, 31.15)),
    ("cockroachdb", &[], 40, Cluster, Bounds(3.0, 4.5, 6.0)),
    (
        "cockroachdb",
        &["topology.interval=4.5s", "detector.timeout=9s"],
        40,
        Cluster,
        Bounds(4.5, 6.75, 9.0),
    ),
    // The second of ten reports. Each comes 20 s after a ping, and then with the next of its
    // batches, 5.5 s apart.
    ("ceph-osd", &[], 40, Cluster, Bounds(20.0, 22.55, 31.4)),
    ("ceph-osd", &["faults.0.connections=refused"], 20, Cluster, Bounds(0.0, 0.0002, 0.001)),
    // The later of two waits for a ping and for the exchange of opinions.
    ("redis-cluster", &[], 400, Cluster, Bounds(15.0, 16.69, 18.5)),
    ("tikv-region", &[], 80, First, Model(7.0, 11.3, 18.9)),
    ("tikv-store", &[], 40, Cluster, Bounds(10.0, 15.0, 20.0)),
];

const NETWORKS: &[Row] = &[
    ("haproxy", &[], 40, Cluster, Bounds(4.0, 5.0, 6.0)),
    ("haproxy", &["faults.0.connections=time-out"], 40, Cluster, Bounds(10.0, 11.0, 12.0)),
    ("haproxy", &["fastinter=500"], 40, Cluster, Bounds(1.0, 2.0, 3.0)),
    ("haproxy", &["option=httpchk"], 40, Cluster, Bounds(4.0, 5.0, 6.0)),
    // A connection fails after inter, and a reply after the timeout of the check. A rare crash
    // between the two takes 5 + 2 × 4 s.
    (
        "haproxy",
        &["option=httpchk", "timeout check=5s", "faults.0.connections=time-out"],
        40,
        Cluster,
        Bounds(10.0, 11.0, 13.0),
    ),
    (
        "haproxy",
        &[
            "option=httpchk",
            "timeout check=5s",
            "faults=[{kind='hang',nodes='each',at={between=['1m','8m']}}]",
        ],
        20,
        Cluster,
        Bounds(19.0, 20.0, 21.0),
    ),
    ("consul-check", &[], 40, Cluster, Bounds(10.0, 15.0, 20.0)),
    ("consul-check", &["faults.0.connections=refused"], 80, Cluster, Bounds(0.0, 5.0, 10.0)),
    ("bfd", &[], 80, Cluster, Bounds(0.6, 0.77, 0.9)),
    ("vrrp", &[], 40, Cluster, Bounds(2.609, 3.109, 3.609)),
    ("memcache-pool", &["faults.1={kind='none'}"], 20, Cluster, Bounds(4.0, 5.0, 6.01)),
    ("standby", &["faults.1.at.between.1=18m"], 60, Cluster, Mean(3.05)),
    ("three-channels", &["network.loss=0"], 40, Cluster, Bounds(1.5, 2.0, 2.5)),
    ("hierarchical", &["network.latency.value=1ms"], 20, First, Bounds(4.0, 5.0, 6.0)),
    ("hierarchical", &[], 20, Cluster, Bounds(4.1, 5.1, 6.1)),
];

const CONNECTIONS: &[Row] = &[
    ("websocket", &[], 40, Cluster, Bounds(20.0, 30.0, 40.0)),
    ("websocket", &["ping_timeout=90"], 20, Cluster, Bounds(90.0, 100.0, 110.0)),
    ("grpc-keepalive", &[], 100, Cluster, Bounds(20.0, 170.0, 320.0)),
    ("rabbitmq", &[], 40, Cluster, Bounds(90.0, 135.0, 180.0)),
    (
        "rabbitmq",
        &["faults=[{kind='hang',nodes='each',at={between=['4m','16m']}}]"],
        20,
        Cluster,
        Bounds(90.0, 135.0, 180.0),
    ),
    ("mqtt", &[], 40, Cluster, Bounds(30.0, 63.0, 96.0)),
    ("nats", &[], 40, Cluster, Bounds(240.0, 300.0, 360.0)),
    ("erlang", &["cluster.nodes=2", "faults.0.nodes=n0"], 1000, Cluster, Bounds(45.0, 60.0, 75.0)),
    ("worker-ttl", &[], 40, Cluster, Bounds(20.0, 32.5, 45.0)),
];

/// The scenario of a row.
fn scenario((name, settings, replications, ..): &Row) -> Scenario {
    built_in::read(
        name,
        &[settings, &[format!("replications={replications}").as_str()][..]].concat(),
    )
}

/// The crashes of each run.
fn simulate(scenario: &Scenario) -> Vec<Vec<CrashRecord>> {
    all_runs(scenario).into_iter().map(|run| run.outcome.crashes).collect()
}

fn detection_time(crash: &CrashRecord, detection: Detection) -> Option<f64> {
    let declared = match detection {
        Cluster => crash.declared,
        First => crash.first_detected,
        All => crash.all_detected,
    };
    crash.detection(declared).map(Span::seconds)
}

/// Detection times, in seconds.
#[derive(Debug)]
struct Found {
    min: f64,
    mean: f64,
    /// Half the width of the 95 % confidence interval of the mean.
    half_width: f64,
    max: f64,
    crashes: usize,
}

impl Found {
    fn of(runs: &[Vec<CrashRecord>], detection: Detection) -> Found {
        let times: Vec<Vec<f64>> = (runs.iter())
            .map(|crashes| {
                crashes.iter().filter_map(|crash| detection_time(crash, detection)).collect()
            })
            .collect();
        let all = times.concat();
        let count = all.len() as f64;
        let replications = runs.len() as f64;
        let mean = all.iter().sum::<f64>() / count;
        let differences =
            times.iter().map(|times| times.iter().map(|time| time - mean).sum::<f64>());
        let squares: f64 = differences.map(|difference| difference * difference).sum();
        Found {
            min: all.iter().copied().fold(f64::INFINITY, f64::min),
            mean,
            half_width: 1.96 * (squares / (replications - 1.0) * replications).sqrt() / count,
            max: all.iter().copied().fold(0.0, f64::max),
            crashes: all.len(),
        }
    }

    fn is_expected(&self, known: Known) -> bool {
        let (low, expected, high) = match known {
            Bounds(min, mean, max) => (min, mean, max),
            Mean(mean) => (0.0, mean, f64::INFINITY),
            // The fastest cases may not have been seen.
            Model(min, mean, _) => (0.98 * min, mean, f64::INFINITY),
            Measured(mean, error) => {
                let own_error = self.half_width / 1.96;
                let both = (error * error + own_error * own_error).sqrt();
                return (self.mean - mean).abs() <= STANDARD_ERRORS * both + SLACK;
            }
        };
        self.is_within(low, high) && (self.mean - expected).abs() <= TOLERANCE * expected
    }

    fn is_within(&self, low: f64, high: f64) -> bool {
        low - LATENCY <= self.min && self.max <= high + LATENCY
    }
}

/// Compares each row with what is known, and the figures with the stored table.
fn compare(table: &str, rows: &[Row]) {
    let mut lines = "preset,settings,detected_by,known_min_s,known_mean_s,known_max_s,min_s,mean_s,mean_95_s,max_s,crashes\n".to_owned();
    let mut wrong = String::new();
    let mut runs = Vec::new();
    for (index, row) in rows.iter().enumerate() {
        let (name, settings, _, detection, known) = *row;
        let scenario = scenario(row);
        if index == 0 || (rows[index - 1].0, rows[index - 1].1) != (name, settings) {
            runs = simulate(&scenario);
        }
        let found = Found::of(&runs, detection);
        let known_cells = match known {
            Bounds(min, mean, max) | Model(min, mean, max) => format!("{min},{mean},{max}"),
            Mean(mean) | Measured(mean, _) => format!(",{mean},"),
        };
        let Found { min, mean, half_width, max, crashes } = found;
        let line = format!(
            "{name},{},{},{known_cells},{min:.3},{mean:.3},{half_width:.3},{max:.3},{crashes}\n",
            settings.join(" ").replace(',', ";"),
            format!("{detection:?}").to_lowercase()
        );
        if !found.is_expected(known) {
            let _ = write!(wrong, "not as expected: {line}");
        }
        lines += &line;
    }
    assert!(wrong.is_empty(), "{wrong}");
    let path = project().join(format!("tests/data/known-answers/systems-{table}.csv"));
    snapshots::must_all_agree(snapshots::difference(&path, &lines).as_slice());
}

#[test]
#[ignore = "long: run by .ci/all"]
fn platforms() {
    compare("platforms", PLATFORMS);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn gossip_and_swim() {
    compare("gossip", GOSSIP);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn gossip_and_swim_in_large_clusters() {
    compare("gossip-large", LARGE_GOSSIP);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn coordination_and_consensus() {
    compare("coordination", COORDINATION);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn data_stores() {
    compare("stores", STORES);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn load_balancers_and_networks() {
    compare("networks", NETWORKS);
}

#[test]
fn connections_and_workers() {
    compare("connections", CONNECTIONS);
}

/// After a split vote, a second election timeout of at least 10 s must pass.
#[test]
fn slow_votes_can_be_split_unless_the_highest_node_is_the_only_candidate() {
    let rows: [(_, &[_], _); 5] = [
        ("mongodb", &["cluster.nodes=3", "network.latency={kind='constant',value='25ms'}"], true),
        (
            "mongodb",
            &["cluster.nodes=3", "topology.pre_vote=false", "topology.election_delay=0s"],
            false,
        ),
        (
            "mongodb",
            &["cluster.nodes=3", "topology.pre_vote=false", "topology.election_delay=50ms"],
            true,
        ),
        ("zookeeper-quorum", &["conditions=rack"], false),
        ("zookeeper-quorum", &["conditions=rack", "topology.candidate=first"], true),
    ];
    for (name, settings, has_split_votes) in rows {
        let crashes = simulate(&scenario(&(name, settings, 10, Cluster, Mean(0.0)))).concat();
        let is_slow = |crash| detection_time(crash, Cluster).is_none_or(|time| time > 15.0);
        assert_eq!(crashes.iter().any(is_slow), has_split_votes, "{name} {settings:?}");
    }
}

#[test]
fn a_crashed_follower_is_declared_dead_only_if_the_leader_evicts_followers() {
    const CRASH: &str = "faults=[{kind='crash',nodes='n0',at='30s'}]";
    let declared = |settings| {
        let crashes =
            simulate(&scenario(&("etcd-raft", settings, 20, Cluster, Mean(0.0)))).concat();
        crashes.iter().filter(|crash| crash.declared.is_some()).count()
    };
    assert_eq!(declared(&[CRASH, "topology.evict_followers=true"]), 20);
    assert!(declared(&[CRASH]) < 10, "n0 is the leader in only about a fifth of the runs");
}

#[test]
fn every_preset_is_compared() {
    let compared =
        [PLATFORMS, GOSSIP, LARGE_GOSSIP, COORDINATION, STORES, NETWORKS, CONNECTIONS].concat();
    for file in fs::read_dir(project().join("scenarios/systems")).expect("there are presets") {
        let path = file.expect("the folder can be read").path();
        let name = path.file_stem().expect("a name").to_string_lossy().into_owned();
        assert!(compared.iter().any(|row| row.0 == name), "add {name} to the tables in this file");
    }
}

/// No product needs an operator after a partition. Half an hour is longer than any of their
/// timeouts.
#[test]
fn every_preset_recovers_from_a_long_partition() {
    for preset in built_in::all_scenarios().filter(|preset| preset.path.starts_with("systems/")) {
        for isolated in ["n0", "n0..n1"] {
            let partition =
                format!("faults=[{{kind='partition',isolate='{isolated}',at='1m',for='30m'}}]");
            let changes = ["cluster.nodes=5", "warmup=40m", "duration=41m", &partition];
            let run = first_run(&built_in::read(preset.name(), &changes));
            let leaderless =
                run.outcome.leadership.map_or(0, |leadership| leadership.leaderless_nanos);
            let harm =
                (run.outcome.false_downtime_nanos, run.outcome.wrong_opinion_nanos, leaderless);
            assert_eq!(harm, (0, 0, 0), "{} without {isolated}", preset.path);
        }
    }
}
