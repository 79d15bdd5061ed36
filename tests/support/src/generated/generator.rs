//! Makes a valid random scenario from a seed.
//!
//! It begins with a topology and a detector, and tries to add random settings one by one. A setting
//! stays if hbsim still accepts the scenario. So the generator need not know which keys go
//! together, and a new key is one line here.
//!
//! Settings are TOML. `<a|b>` is a random choice, and a word in capitals stands for an entry of
//! [`WORDS`]. A setting with `only_for = 'pull peers'` is only tried with these topologies.

use std::fs;
use std::path::Path;

use hbsim_base::config::Document;
use hbsim_engine::protocol::{Random, RandomPurpose, RandomStreams};
use hbsim_sim::scenario::Scenario;
use toml::{Table, Value};

const START: &str =
    "duration = '150s'\nwarmup = <'0s'|'10s'>\ntopology.interval = <'1s'|'1s'|'500ms'|'730ms'>";

const CLUSTERS: &[&str] =
    &["nodes = <3|4|5|8>", "nodes = <2|5|8>", "regions = { east = <2|4>, west = <1|3> }"];

const TOPOLOGIES: &[&str] = &[
    "kind = 'centralized'",
    "kind = 'centralized', acknowledge = true",
    "kind = 'pull'",
    "kind = 'peers'",
    "kind = 'pairs'",
    "kind = 'gossip', verdict_by = 'first'",
    "kind = 'swim', verdict_by = 'first'",
    "kind = 'hierarchical'",
    "kind = 'leader', election_timeout = <['3s', '6s']|['1500ms', '2500ms']|['3s', '3s']>",
    "kind = 'lease'",
];

const DETECTORS: &[&str] = &[
    "kind = 'timeout', timeout = <'1500ms'|'2500ms'|'3s'|'8s'>",
    "kind = 'timeout', timeout = <'2s'|'3500ms'|'5s'>",
    "kind = 'misses', misses = <2|3|4>",
    "kind = 'unanswered', timeout = <'1s'|'1700ms'|'4s'>",
    "kind = 'phi', threshold = <1|3|8>",
    "kind = 'chen', margin = <'700ms'|'2s'>",
    "kind = 'bertier', phi = <4|6>",
    // With its defaults it learns for 20 minutes, which makes every check slow.
    "kind = 'percentile', timeout = <'2s'|'4s'><|, QUICK|, QUICK|, QUICK>",
];

/// Settings of failure detection. They do not change the messages of most topologies.
const DETECTION: &[&str] = &[
    "detector.check = <'timer'|{ every = '700ms' }|{ every = '1s', phase = PHASE }|{ bucket = \
     '1500ms' }>",
    "detector = { check = { every = '1s' }, timestamp = 'noticed' }",
    "detector.at_deadline = <'in-time'|'late'>",
    "detector.timestamp = <'arrival'|'sent'>",
    "detector.cutoff = <'150ms'|'2s'>",
    "detector.margin = '300ms'",
    "detector.count_by = <'elapsed'|'ticks'>",
    "detector = { count_by = 'ticks', phase = '200ms' }",
    "detector.on_success = <'reset'|'decrement'>",
    "detector.distribution = <'normal'|'logistic'|'exponential'>",
    "detector.window = <10|30>",
    "detector.window = '30s'",
    "detector.min_deviation = '300ms'",
    "detector.acceptable_pause = '2s'",
    "detector.first_estimate = '2s'",
    "detector.max_interval = '2s'",
    "detector.outages = <'learn'|'skip'>",
    "detector = { min = '2s', max = '6s' }",
    "detector.hold = '20s'",
    "verdict = { confirm_after = <'300ms'|'1s', confirm_jitter = '700ms'> }",
    "verdict.probation = <'1s'|'4s'>",
    "verdict.successes = <2|3>",
    "verdict.local_pause_guard = <'off'|'1s'|{ over = '500ms', hold = '2s' }>",
    "verdict.limit = <{ rate = '6/m', burst = 2 }|{ alarm = 0.4, alarm_rate = '2/m' }|{ alarm = \
     0.5, alarm_min = 2 }>",
];

/// All other settings. Several lines can name the same key, with values or company that suit
/// different topologies.
const SETTINGS: &[&str] = &[
    "topology.phase = <'random'|'aligned'>",
    "topology.schedule = <'fixed-rate'|'fixed-delay'|'fixed-delay'>",
    "topology.jitter = <[-0.1, 0.2]|[-0.9, 0.9]>",
    "topology.catch_up = <'one'|'none'|'all'>",
    "topology.on_resume = <'timers'|'messages'>",
    "topology = { monitors = <2|3>, quorum = <1|2>, redundancy = 'all' }",
    "topology = { monitors = <2|3>, redundancy = 'standby'<|, takeover_timeout = '2s', \
     election_delay = '1s'> }",
    "topology.watch_monitors = true",
    "topology.<replaced_after|exits_after> = '2500ms'",
    "only_for = 'centralized pull hierarchical'\n\
     cluster.capacity = { per_message = <'30ms'|'80ms'><|, queue = 8> }",
    "topology = { schedule = 'fixed-delay', <ack_timeout = '300ms'|ack_timeout = \
     '3s'|retry_interval = '300ms'> }",
    "topology = { announce = true, schedule = 'fixed-delay', jitter = [-0.1, 0.1] }",
    "only_for = 'centralized peers'\n<topology.expiry_is_final = true|topology.stall_limit = \
     '2500ms'|topology.stall_limit = '6s'|cluster.heartbeats_by = \
     'application'|cluster.heartbeats_by = 'process'|topology.connection_check = '2s'>",
    "topology.probe_timeout = <'200ms'|'400ms'|'1700ms'>",
    "only_for = 'pull'\ncluster.heartbeats_by = <'host'|'process'|'application'>",
    "topology.observers = <2|'all'>",
    "topology.observer_choice = <'ring'|'random'>",
    "topology = { direction = <'push'|'pull'|'pull', probe_timeout = '300ms'> }",
    "topology.quorum = 2",
    "topology.fanout = <1|2>",
    "topology.exchange = <'push'|'pull'|'push-pull'|'digests'>",
    "topology.seeds = 2",
    "topology.avoid = <'nobody'|'dead'>",
    "topology.follow = <'all'|'sample'>",
    "topology.verdict_by = <'first'|'majority'|'majority'>",
    "topology.indirect_probes = <0|1>",
    "topology.order = <'shuffled'|'random'>",
    "topology.gossip_interval = <'0s'|'500ms'>",
    "topology = { gossip_fanout = 2, retransmit_mult = 2 }",
    "topology.suspicion_mult = <0|1|6>",
    "topology.suspicion_max_mult = 2",
    "topology.lifeguard = false",
    "topology.push_pull_interval = <'0s'|'10s'>",
    "topology.gossip_to_dead = <'5s'|'1h'>",
    "topology = { reconnect_interval = <'4s'|'30s'><|, gossip_to_dead = '3s'> }",
    "topology.tcp_fallback = true",
    "topology = { coordinators = 2<|, takeover_timeout = '2s', election_delay = '1s'> }",
    "topology = { globals = <2|3>, quorum = <1|2> }",
    "topology.uplink = { interval = <'2s'|'5s'>, report = <'event'|'periodic'> }",
    "topology.uplink.detector = <{ kind = 'misses', misses = 2, margin = '1s' }|{ kind = \
     'timeout', timeout = '12s' }>",
    "topology.pre_vote = true",
    "topology.check_quorum = true",
    "topology.heartbeats = <'leader'|'all'>",
    "topology.tick = '500ms'",
    "topology = { pre_vote = true, candidate = <'first'|'highest'> }",
    "topology.election_delay = '200ms'",
    "topology.evict_followers = false",
    "topology.renew_deadline = <'700ms'|'2s'>",
    "topology.demotion_takes = '500ms'",
    "topology.poll_every = ['500ms', '2s']",
    "network.latency = LATENCY",
    "network.latency = LATENCY",
    "network.latency = LATENCY",
    "network.loss = <0.01|0.05>",
    "network.loss = <0.01|0.2>",
    "network.bursts = BURSTS",
    "network.transport = <'udp'|'tcp'>",
    "network = { transport = 'tcp', rto = '700ms' }",
    "network = { transport = 'tcp', connection = <'lasting' }|'per-request' }|'per-request' }\n\
     topology.connect_within = '600ms'>",
    "network = { reconnect_after = '1s', connect_timeout = '2s'<|, reconnect_delay = ['0s', '1s']> \
     }",
    "network = { transport = 'tcp', on_disconnect = <'ignore'|'suspect'|'probe'> }",
    "network.links = [{ from = <'n0'|'n0..n1'>, to = <'all'|'m0'>, LINK }]",
    "network.links = [{ from = 'all', to = 'n1', LINK }]",
    "only_for = 'centralized peers'\nnetwork = { required_channels = <1|2>, channels = [{ name = \
     'a', LINK }, { name = 'b', LINK }, { name = 'c' }] }",
    "conditions = <'quiet'|'rack'|'zone'|'busy'|'wan'><||\ncluster.one_host = true>",
    "conditions = { name = 'mine', loss = 0.01, latency = LATENCY, faults = [{ name = 'own', FAULT \
     }] }",
    "clients.rate = '100/s'",
    "clients.rate = '3/s'",
    "clients.target = <'all'|'leader'>",
    "clients.timeout = <'100ms'|'5s'>",
    "clients.retries = <1|3>",
    "clients.breaker = { failures = <1|5>, open_for = <'1s'|'20s'> }",
    "clients.learn_after = '2s'",
    "clients.capacity = '40/s'",
    "actions.remove = { after = <'0s'|'1s'> }",
    "actions.restart = { after = <'0s'|'2s'>, takes = <'3s'|'10s'><|, again_after = '8s'> }",
    "actions.fail_over = { after = '1s'<|, demote_after = '2s'><|, stop_after = '3s'> }",
    "actions = { fail_over = {}, fence = { after = '1s'<|, takes = '10s'> } }",
    "clients.local_share = <0.5|1.0>",
    "clients.<async_replication|fencing_tokens> = true",
];

/// Deployments and load. Few topologies accept them, so they are tried more often than other
/// settings.
const OF_OPERATIONS: &[&str] = &[
    "faults = [{ LEAVE }]",
    "faults = [{ kind = 'join', nodes = NODES, at = <'0s'|'30s'|{ between = ['1s', '2m'] }><|, \
     stagger = '9s'> }]",
    "faults = [{ FAULT, stagger = <'500ms'|'13s'> }]",
    "cluster.startup = <'300ms'|'4s'|'20s'>",
    "verdict.initial_delay = <'1s'|'15s'>",
    "only_for = 'pull'\n<topology.leave_by = 'reply'|topology.leave_by = \
     'message'|topology.leave_by = 'message'|cluster.heartbeats_by = 'machine'>",
    "clients = { rate = '100/s', capacity = <'26/s'|'40/s'|'60/s'>, backlog = <0|20|5000><|, \
     retries = 2> }<|\ncluster.heartbeats_by = 'application'\nonly_for = 'pull'|\n\
     cluster.heartbeats_by = 'application'>",
    "network = { transport = 'tcp', reconnect_on = <'late-reply'|'silence'|'stuck-packet'>, \
     reconnect_after = <'400ms'|'2s'> }",
    "network = { transport = 'tcp', reconnect_on = 'late-reply', reconnect_after = '1s' }\n\
     topology = { acknowledge = true, replaced_after = '2s', discovery_takes = '1s' }",
    "actions.fail_over.needs_majority = true",
    "faults = [{ kind = 'surge', factor = <1.5|6>, TIMING }]",
    "faults = [{ kind = 'degrade', nodes = NODES, added_latency = <'150ms'|'2s'>, TIMING }]",
];
const CHANCE_OF_OPERATIONS: f64 = 0.2;

/// The machines and their places, which every topology has.
const OF_MACHINES: &[&str] = &[
    "cluster.monitors_in = <'west'|['west', 'east', 'east']>",
    "cluster.heartbeats_by = 'application'",
    "cluster.capacity = { per_message = <'1ms'|'30ms'|'80ms'><|, queue = 8> }",
    "network.between_regions = { LINK }",
    "network.channels = [{ name = 'a', LINK }, { name = 'b' }]",
    "topology.silent_region = <'keep'|'dead'|'dead'>",
    "only_for = 'swim'\ndetector = { kind = 'timeout', timeout = <'700ms'|'5s'> }",
    "faults = [{ <kind = 'crash', nodes|kind = 'partition', isolate|kind = 'leave', nodes> = \
     <'region:east'|'region:west'>, TIMING }]",
];
const CHANCE_OF_MACHINES: f64 = 0.4;

/// The sizes of messages, and gossip as chitchat has it. With 8 nodes, none is too large for UDP.
const OF_SIZES: &[&str] = &[
    "topology.heartbeat_bytes = <28|1500|1501|9000>",
    "topology.entry_bytes = <1|50|700|4000>",
    "topology.packet_bytes = <80|1400|20000>",
    "network.mtu = <576|9001>",
    "network.loss = <0.01|0.05>",
    "topology.counts_messages = true",
    "topology.exchange = 'push-pull-ack'",
];
const CHANCE_OF_SIZES: f64 = 0.6;

/// These only fit a scenario that already has restarts, channels or a hierarchy.
const REFINEMENTS: &[&str] = &[
    "actions.restart = { startup_misses = 3, startup_interval = '1s' }",
    "faults = [{ kind = 'partition', channel = 'a', at = '40s', for = '20s' }, \
     { kind = 'degrade', channel = 'b', nodes = 'n1', loss = 0.6, at = '50s', for = '40s' }]",
    "topology.groups = 2",
];
const CHANCE_OF_REFINEMENTS: f64 = 0.4;

const WORDS: &[(&str, &[&str])] = &[
    (
        "LEAVE",
        &["kind = 'leave', nodes = NODES<|, drain = '50ms'|, drain = '3s'><||, stagger = '11s'>, \
             TIMING"],
    ),
    (
        "FAULT",
        &[
            "kind = 'crash', nodes = NODES, TIMING",
            "kind = 'crash', nodes = NODES, connections = <'time-out'|'refused'>, TIMING",
            "kind = 'hang', nodes = NODES, TIMING",
            "kind = 'pause', nodes = NODES<|, on_resume = 'messages'|, on_resume = 'timers'>, TIMING",
            "kind = 'pause', nodes = NODES, scope = <'process'|'application'|'io'|'io'>, TIMING",
            "kind = 'slow', nodes = NODES, added_delay = <'100ms'|{ kind = 'exponential', mean = \
             '300ms' }>, TIMING",
            "kind = 'partition', isolate = NODES<|, direction = 'both'|, direction = 'in'|, \
             direction = 'out'>, TIMING",
            "kind = 'partition', <isolate = NODES|groups = ['n0', 'n1..n2']>, TIMING",
            "kind = 'degrade', <nodes = NODES|links = { from = 'n0', to = 'all' }>, <loss = \
             0.3|latency_factor = 4>, TIMING",
            "kind = 'clock', nodes = NODES, drift = <-500000|-90000|900|70000|3000000>, TIMING",
            "kind = 'replay', nodes = NODES, period = '1m'<|, offset = '5s'>, events = [EVENT, \
             EVENT]",
            "kind = 'none'",
        ],
    ),
    (
        "EVENT",
        &[
            "{ kind = <'outage'|'pause'>, at = <'3s'|'8s'|'40s'>, for = <'1s'|'4s'> }",
            "{ <kind = 'latency', latency = '2s'|kind = 'loss', loss = 0.4>, at = '20s', for = \
             '10s' }",
        ],
    ),
    (
        "TIMING",
        &[
            "<at = '20s'|at = '23s'|at = '50.1s'|at = { between = ['0s', '2m'] }|mtbf = \
             '1m'|every = '31s'>, for = <'100ms'|'2s'|'2.9s'|'7s'|'25s'|{ kind = 'exponential', \
             mean = '4s' }>",
            "<at = '21s'|mtbf = '30s'|at = '5s', every = '40s'>, for = <'1s'|'4s'|'12s'>",
            "at = <'0s'|'25s'|{ between = ['20s', '90s'] }>",
        ],
    ),
    (
        "NODES",
        &[
            "<'n0'|'n1'|'n0..n1'|'n1..n3'|'random:2'|'each'|'each'|'all'|'everybody'|'switch'>",
            "<'n0'|'random:1'|'m0'|'monitors'|'leader'|'leader'|'coordinators'|'g0'|'region:west'>",
        ],
    ),
    (
        "LINK",
        &[
            "loss = <0.1|0.3><|, transport = 'tcp'|, transport = 'tcp', rto = '500ms'>",
            "<latency = LATENCY|bursts = BURSTS|transport = 'udp'>",
        ],
    ),
    (
        "BURSTS",
        &["{ mean_good = <'90s'|'18s'>, mean_bad = '3s'<|, loss_good = 0.01, loss_bad = 0.7> }"],
    ),
    (
        "LATENCY",
        &[
            // Constant latencies make many events simultaneous.
            "{ kind = 'constant', value = <'0s'|'1ms'|'100ms'|'500ms'|'1s'> }",
            "{ kind = 'constant', value = '100ms' }",
            "{ kind = 'log-normal', median = '20ms', <p99 = '50ms'|p99 = '3s'|sigma = 1.0><|, \
             floor = '30ms'>, cap = '9s' }",
            "{ kind = <'normal'|'log-normal'>, mean = '50ms', deviation = '15ms' }",
            "{ <kind = 'exponential'|kind = 'gamma', shape = 2>, mean = <'10ms'|'250ms'> }",
            "{ kind = <'pareto'|'weibull'>, scale = '5ms', shape = 1.2, cap = '2s' }",
            "{ kind = 'mixture', parts = [{ weight = 9, kind = 'constant', value = '1ms' }, \
             { weight = 1, kind = 'uniform', min = '100ms', max = '2s' }] }",
            concat!(
                "{ kind = 'empirical', values = <",
                include_str!("latencies.txt"),
                "|",
                include_str!("pauses.txt"),
                "> }"
            ),
        ],
    ),
    ("QUICK", &["hold = '20s', window = '30s'"]),
    ("PHASE", &["<'random'|'aligned'|'300ms'>"]),
];

/// The timings of faults that recur. Some are rare, and some frequent.
const LASTING_TIMINGS: &[&str] = &[
    "mtbf = <'1m'|'10m'|'2h'|'1d'>, for = <'100ms'|'900ms'|'2s'|'7s'|'25s'>",
    "mtbf = <'30s'|'10m'|'10m'|'2h'>, for = <{ kind = 'exponential', mean = '700ms' }|{ kind = \
     'uniform', min = '300ms', max = '1400ms' }|{ kind = 'log-normal', median = '500ms', p99 = \
     '10s' }>",
    "<every = '35s'|at = { between = ['0s', '70s'] }, every = '70s'|at = '4m', every = '350s'>, \
     for = <'900ms'|'2s'|'7s'>",
];

/// Settings with which false positives are too rare for a few runs, and networks that cause some.
const FOR_LONG_TERM: &[&str] = &[
    "only_for = 'centralized pull peers pairs gossip hierarchical leader lease'\n\
     detector.timeout = <'4500ms'|'6500ms'>",
    "detector.misses = <4|6>",
    "detector.acceptable_pause = '3s'",
    "cluster.nodes = <3|6|16>",
    "network.loss = <0.002|0.02|0.05|0.1>",
    "network.bursts = { mean_good = <'150m'|'7m'>, mean_bad = <'3s'|'1s'> }",
    "conditions = <'rack'|'zone'|'busy'|'wan'>",
    "faults = [{ <kind = 'clock', drift = -300000|kind = 'clock', drift = 200000|kind = 'slow', \
     added_delay = '20ms'|kind = 'degrade', loss = 0.05|kind = 'degrade', latency_factor = 8>, \
     nodes = NODES, at = '0s' }]",
];
const CHANCE_FOR_LONG_TERM: f64 = 0.3;
const MAX_LASTING_FAULTS: u32 = 3;
/// The lower streams choose other detectors.
const LONG_TERM_STREAM: u64 = 1000;
const REFINEMENTS_STREAM: u64 = 1001;
const MACHINES_STREAM: u64 = 1002;
const SMALL_STREAM: u64 = 1003;
const SIZES_STREAM: u64 = 1004;

const OF_SMALL_CLUSTERS: &[&str] = &[
    "cluster.nodes = 2",
    "cluster.nodes = <1|2>",
    "cluster.startup = <'1s'|'5s'|'45s'>",
    "actions.restart = { takes = '1s'<|, startup_misses = 8, startup_interval = '2s'> }",
];

/// How likely a setting is tried. Some scenarios are nearly plain, so that rare features do not
/// hide the common ones.
const CHANCES: [f64; 3] = [0.08, 0.2, 0.35];
const MAX_FAULTS: u32 = 6;

/// The settings that a user has, as multiples of the defaults, and the changes to them that are
/// tried.
const CURRENT_FACTORS: [f64; 6] = [1.0, 1.0, 1.0, 0.6, 1.5, 2.0];

/// A valid scenario.
#[derive(Clone)]
pub struct Generated {
    /// Its keys.
    pub table: Table,
    /// What hbsim reads from them.
    pub scenario: Scenario,
}

impl Generated {
    /// The scenario of a seed.
    pub fn new(seed: u64) -> Generated {
        let mut choices = Choices::new(seed, 0);
        let chance = choices.pick(&CHANCES);
        let mut table = choices.table(&format!("seed = {seed}\n{START}"));
        merge(&mut table, choices.one_of("cluster", CLUSTERS));
        let topology = TOPOLOGIES[seed as usize % TOPOLOGIES.len()];
        merge(&mut table, choices.one_of("topology", &[topology]));
        let mut generated =
            Generated::read(table.clone()).unwrap_or_else(|| choices.add_detector(&table));
        choices.add_some(&mut generated, SETTINGS, chance);
        choices.add_some(&mut generated, DETECTION, chance);
        for _ in 0..=choices.0.below(MAX_FAULTS) {
            generated.try_to_add(choices.table("faults = [{ FAULT }]"));
        }
        choices.add_some(&mut generated, OF_OPERATIONS, CHANCE_OF_OPERATIONS);
        generated
    }

    /// A scenario in the regions `east` and `west`.
    pub fn in_regions(seed: u64) -> Generated {
        let plain = Generated::new(seed);
        let members = plain.scenario.cluster().members;
        let regions = format!(
            "cluster.regions = {{ east = {}, west = {} }}",
            members.div_ceil(2),
            members / 2
        );
        // If it has these regions already, a fault of one of them may only be valid at its old size.
        let mut generated = plain.changed(&["cluster.nodes"], &regions).unwrap_or(plain);
        assert_eq!(generated.scenario.network.regions.len(), 2, "seed {seed}");
        Choices::new(seed, MACHINES_STREAM).add_some(
            &mut generated,
            OF_MACHINES,
            CHANCE_OF_MACHINES,
        );
        generated
    }

    /// The same scenario with other sizes of messages.
    pub fn with_sizes(mut self) -> Generated {
        Choices::new(self.seed(), SIZES_STREAM).add_some(&mut self, OF_SIZES, CHANCE_OF_SIZES);
        self
    }

    /// The scenario of [`Generated::new`], or for a third of the seeds that in regions. A seventh
    /// has other sizes of messages.
    pub fn anywhere(seed: u64) -> Generated {
        let mut generated =
            if seed.is_multiple_of(3) { Generated::in_regions(seed) } else { Generated::new(seed) };
        if seed % 7 == 6 {
            generated = generated.with_sizes();
        }
        let mut choices = Choices::new(seed, REFINEMENTS_STREAM);
        choices.add_some(&mut generated, REFINEMENTS, CHANCE_OF_REFINEMENTS);
        generated
    }

    /// A scenario whose faults all recur or last, so that its false positives have a rate. Many of
    /// these rates are low.
    fn for_long_term(seed: u64) -> Generated {
        let mut generated = Generated::new(seed)
            .changed(&["faults", "conditions"], "")
            .expect("it needs no faults");
        let mut choices = Choices::new(seed, LONG_TERM_STREAM);
        choices.add_some(&mut generated, FOR_LONG_TERM, CHANCE_FOR_LONG_TERM);
        for _ in 0..choices.0.below(MAX_LASTING_FAULTS + 1) {
            let fault = choices.table_with("faults = [{ FAULT }]", &[("TIMING", LASTING_TIMINGS)]);
            // Failures at fixed times are only examples, and no part of a rate.
            let keys = &fault["faults"][0];
            if !matches!(keys["kind"].as_str(), Some("crash" | "hang"))
                || keys.get("mtbf").is_some()
            {
                generated.try_to_add(fault);
            }
        }
        if choices.0.fraction() < CHANCE_OF_OPERATIONS {
            generated.try_to_add(
                choices.table_with("faults = [{ LEAVE }]", &[("TIMING", &LASTING_TIMINGS[..1])]),
            );
        }
        generated
    }

    /// The scenario of [`Generated::for_long_term`]. For a seventh of the seeds, it has one or
    /// two nodes, a slow start and restarts, as far as its topology allows.
    pub fn for_tuning(seed: u64) -> Generated {
        let mut generated = Generated::for_long_term(seed);
        if seed % 7 == 6 {
            Choices::new(seed, SMALL_STREAM).add_some(&mut generated, OF_SMALL_CLUSTERS, 1.0);
        }
        generated
    }

    /// A small cluster of a real system on a quiet network, with random values for about half of
    /// its parameters.
    pub fn of_preset(text: &str, seed: u64) -> Generated {
        let mut table: Table = text.parse().expect("it is TOML");
        table.remove("faults");
        let mut choices = Choices::new(seed, 0);
        merge(
            &mut table,
            choices.table(&format!(
                "seed = {seed}\ncluster.nodes = 5\nconditions = {{ name = 'own' }}"
            )),
        );
        let mut generated = Generated::read(table).expect("it needs no faults");
        for position in 0..generated.parameters().len() {
            let factor = choices.pick(&CURRENT_FACTORS);
            generated = generated.with_parameter(position, factor).unwrap_or(generated);
        }
        generated
    }

    fn parameters(&self) -> &[Value] {
        self.table.get("parameters").and_then(Value::as_array).map_or(&[], Vec::as_slice)
    }

    /// The same with a multiple of the value of a parameter. One that is off gets a second or so.
    fn with_parameter(&self, position: usize, factor: f64) -> Option<Generated> {
        let parameter = &self.parameters()[position];
        let name = parameter["name"].as_str().expect("a name");
        let table = Value::Table(self.table.clone());
        let written = name.split('.').try_fold(&table, |table, step| table.get(step));
        let number =
            |value: &Value| value.as_float().or(value.as_integer().map(|whole| whole as f64));
        let value = number(written.unwrap_or(&parameter["default"])).expect("a number");
        let value = if value == 0.0 && factor > 1.0 { 1000.0 } else { value };
        self.changed(&[], &format!("'{}' = {}", name.replace('.', "'.'"), (factor * value).ceil()))
    }

    /// The same scenario with another seed and longer runs.
    pub fn for_plain_runs(&self) -> Generated {
        /// No other scenario has a seed from here on.
        const OTHER_SEEDS: u64 = 1 << 32;
        // The warm-up lets a detector learn. `percentile` changes its timeout only every five
        // minutes.
        let detector = self.table.get("detector");
        let has_default = |key| detector.is_some_and(|detector| detector.get(key).is_none());
        // `phi` remembers its first estimate for a thousand heartbeats.
        let is_slow = self.text().contains("percentile")
            && (has_default("hold") || has_default("window"))
            || self.text().contains("first_estimate") && has_default("window");
        let (warmup, duration) = match self.text().contains("percentile") {
            _ if is_slow => ("25m", "1h"),
            true => ("200s", "20m"),
            false => ("150s", "20m"),
        };
        let keys = format!(
            "seed = {}\nwarmup = '{warmup}'\nduration = '{duration}'",
            self.seed() + OTHER_SEEDS
        );
        self.changed(&[], &keys).expect("any scenario can be longer")
    }

    /// The same scenario without some of its own faults.
    pub fn without_faults(&self, is_removed: impl Fn(&Value) -> bool) -> Generated {
        let mut table = self.table.clone();
        if let Some(Value::Array(faults)) = table.get_mut("faults") {
            faults.retain(|fault| !is_removed(fault));
        }
        Generated::read(table).expect("it needs no faults")
    }

    /// The same scenario without packet loss. Its links and channels stay, because they have
    /// latencies, too.
    pub fn without_loss(&self) -> Generated {
        let mut table = self.table.clone();
        let network = table.entry("network").or_insert(Table::new().into());
        let remove_loss = |value: &mut Value| {
            let keys = value.as_table_mut().expect("a table");
            keys.remove("bursts");
            keys.insert("loss".to_owned(), 0.into());
        };
        for name in ["links", "channels"] {
            network
                .get_mut(name)
                .and_then(Value::as_array_mut)
                .into_iter()
                .flatten()
                .for_each(remove_loss);
        }
        remove_loss(network);
        Generated::read(table).expect("it needs no loss")
    }

    /// The scenario with arguments of `--set`.
    pub fn with_settings<'a>(&self, settings: impl Iterator<Item = &'a str>) -> Scenario {
        let mut document = Document::parse("generated.toml", &self.text()).expect("it is TOML");
        settings
            .into_iter()
            .for_each(|setting| document.set(setting).expect("it is an assignment"));
        Scenario::read(&document).expect("the settings are valid")
    }

    /// The seed from which it was generated.
    pub fn seed(&self) -> u64 {
        self.table["seed"].as_integer().expect("it has one") as u64
    }

    /// The same scenario with another detector, which the number selects. `None` if its topology
    /// has none.
    pub fn with_other_detector(&self, number: u64) -> Option<Generated> {
        let mut choices = Choices::new(self.seed(), 1 + number);
        let mut table = self.table.clone();
        table.remove("detector")?;
        table.remove("verdict");
        let mut other = choices.add_detector(&table);
        let chance = choices.pick(&CHANCES);
        choices.add_some(&mut other, DETECTION, chance);
        Some(other)
    }

    /// The same scenario without some keys, such as `cluster.capacity`, and with further settings.
    /// `None` if that is invalid.
    pub fn changed(&self, removed: &[&str], added: &str) -> Option<Generated> {
        let mut table = self.table.clone();
        for path in removed {
            match path.split_once('.') {
                Some((name, key)) => {
                    table.get_mut(name).and_then(|inner| inner.as_table_mut()?.remove(key))
                }
                None => table.remove(*path),
            };
        }
        merge(&mut table, added.parse().expect("it is TOML"));
        Generated::read(table)
    }

    /// The scenario as TOML.
    pub fn text(&self) -> String {
        self.table.to_string()
    }

    pub(super) fn write_to(&self, file: &Path) {
        fs::write(file, self.text()).expect("the file can be written");
    }

    pub(super) fn from_file(file: &Path) -> Generated {
        let text = fs::read_to_string(file).expect("the file can be read");
        let table = text.parse().expect("it is TOML");
        Generated::read(table).expect("the scenario is valid; if not, `hbsim check` says why")
    }

    fn try_to_add(&mut self, mut setting: Table) {
        if let Some(Value::String(kinds)) = setting.remove("only_for")
            && !kinds.contains(self.scenario.topology.kind())
        {
            return;
        }
        let mut table = self.table.clone();
        merge(&mut table, setting);
        if let Some(valid) = Generated::read(table) {
            *self = valid;
        }
    }

    fn read(table: Table) -> Option<Generated> {
        let document = Document::parse("generated.toml", &table.to_string()).expect("it is TOML");
        Some(Generated { scenario: Scenario::read(&document).ok()?, table })
    }
}

/// Adds the keys of `new`. Faults are appended, and a table with another `kind` replaces the old
/// one.
fn merge(table: &mut Table, new: Table) {
    for (key, value) in new {
        match (table.get_mut(&key), value) {
            (Some(Value::Array(faults)), Value::Array(more)) if key == "faults" => {
                faults.extend(more)
            }
            (Some(Value::Table(old)), Value::Table(new))
                if !(old.contains_key("kind") && new.contains_key("kind")) =>
            {
                merge(old, new)
            }
            (_, value) => _ = table.insert(key, value),
        }
    }
}

struct Choices(Random);

impl Choices {
    fn new(seed: u64, stream: u64) -> Choices {
        Choices(RandomStreams::new(seed, stream).of(RandomPurpose::PeerChoice).at(0, 0))
    }

    fn pick<T: Copy>(&mut self, items: &[T]) -> T {
        items[self.0.below(items.len() as u32) as usize]
    }

    /// Makes all choices in a setting.
    fn table(&mut self, setting: &str) -> Table {
        self.table_with(setting, &[])
    }

    /// The same with other meanings of some words.
    fn table_with(&mut self, setting: &str, words: &[(&str, &[&str])]) -> Table {
        let mut text = self.choose(setting);
        while let Some((word, meanings)) =
            words.iter().chain(WORDS).find(|(word, _)| text.contains(word))
        {
            let meaning = self.pick(meanings);
            text = text.replacen(word, &self.choose(meaning), 1);
        }
        text.parse().unwrap_or_else(|error| panic!("{text}\n{error}"))
    }

    /// Replaces each `<a|b>` by one of its choices.
    fn choose(&mut self, template: &str) -> String {
        let mut parts = template.split(['<', '>']);
        let mut text = parts.next().unwrap_or_default().to_owned();
        while let (Some(choices), Some(rest)) = (parts.next(), parts.next()) {
            text += self.pick(&choices.split('|').collect::<Vec<_>>());
            text += rest;
        }
        text
    }

    /// The table `name` with the keys of one of these lines.
    fn one_of(&mut self, name: &str, lines: &[&str]) -> Table {
        let keys = self.pick(lines);
        self.table(&format!("{name} = {{ {keys} }}"))
    }

    fn add_detector(&mut self, table: &Table) -> Generated {
        /// Every topology accepts a timeout, so this many failures mean that something else is
        /// wrong.
        const ATTEMPTS: usize = 100;
        let attempt = |_| {
            let mut table = table.clone();
            merge(&mut table, self.one_of("detector", DETECTORS));
            Generated::read(table)
        };
        (0..ATTEMPTS)
            .find_map(attempt)
            .unwrap_or_else(|| panic!("no detector is valid in\n{table}"))
    }

    fn add_some(&mut self, generated: &mut Generated, settings: &[&str], chance: f64) {
        for setting in settings {
            if self.0.fraction() < chance {
                generated.try_to_add(self.table(setting));
            }
        }
    }
}
