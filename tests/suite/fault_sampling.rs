//! Fault sampling gives the same rates as plain runs that are long enough.

use std::path::Path;
use std::process::Command;

use hbsim::Metric;
use hbsim::internals::{Bounds, Document, RunControl, Scenario, sample_together};
use serde_json::Value;

use crate::program::{hbsim_ok, run};
use crate::slice::is_exhaustive;

const MONTH_S: f64 = 30.0 * 86_400.0;
const TIMEOUT: &str = "detector={kind='timeout',timeout='3500ms'}";

/// Changes to the scenario `swim` for each topology, and for the ways in which observers decide
/// together.
const CLUSTERS: [(&str, &[&str]); 12] = [
    ("centralized", &["topology={kind='centralized'}", TIMEOUT]),
    ("three monitors", &["topology={kind='centralized',monitors=3,quorum=2}", TIMEOUT]),
    (
        "pull over TCP",
        &["topology={kind='pull'}", "detector={kind='misses'}", "network.transport=tcp"],
    ),
    ("peers", &["topology={kind='peers',quorum=3}", TIMEOUT, "cluster={nodes=5}"]),
    ("pairs", &["topology={kind='pairs'}", TIMEOUT]),
    ("phi", &["topology={kind='pairs'}", "detector={kind='phi',acceptable_pause='2s'}"]),
    (
        "gossip",
        &[
            "topology={kind='gossip',verdict_by='first',fanout=2}",
            "detector={kind='timeout',timeout='7s'}",
        ],
    ),
    // Otherwise a long outage splits the cluster for the rest of a long run.
    ("swim", &["topology={kind='swim',verdict_by='first',gossip_to_dead='1h'}"]),
    ("hierarchical", &["topology={kind='hierarchical'}", TIMEOUT, "cluster={regions={a=4,b=4}}"]),
    (
        "three globals",
        &["topology={kind='hierarchical',globals=3}", TIMEOUT, "cluster={regions={a=4,b=4}}"],
    ),
    ("lease", &["topology={kind='lease',renew_deadline='2s'}", TIMEOUT, "cluster={nodes=3}"]),
    (
        "leader",
        &[
            "topology={kind='leader',interval='1s',election_timeout=['3s','6s']}",
            TIMEOUT,
            "cluster={nodes=5}",
        ],
    ),
];

/// Rare enough to be sampled one by one, and frequent enough to be counted.
const FAULTS: &str = "{name='outages',kind='partition',isolate='each',mtbf='3h',for={kind='log-normal',median='3s',p99='30s'}},{name='pauses',kind='pause',nodes='everybody',mtbf='6h',for={kind='uniform',min='1s',max='12s'}}";

/// A cluster under conditions, and the program that simulates it.
pub(crate) struct Experiment<'a> {
    program: &'a Path,
    changes: Vec<String>,
}

impl<'a> Experiment<'a> {
    pub(crate) fn new(program: &'a Path, cluster: &[&str]) -> Experiment<'a> {
        let conditions = format!("conditions={{name='test',loss=0.001,faults=[{FAULTS}]}}");
        let changes = ["cluster={nodes=8}", "faults=[]", "network={}", "warmup=5m", &conditions];
        Experiment {
            program,
            changes: changes.iter().chain(cluster).map(|change| change.to_string()).collect(),
        }
    }

    fn metric(&self, name: &str, options: &[&str]) -> Bounds {
        let mut command = Command::new(self.program);
        command.args(["run", "swim", "--format", "json", "--all-columns"]);
        let output = run(command
            .args(self.changes.iter().flat_map(|change| ["--set", change]))
            .args(options));
        let rows: Value = serde_json::from_str(&output.stdout).expect(&output.stderr);
        let [low, value, high] =
            ["_low", "", "_high"].map(|end| rows[0][format!("{name}{end}")].as_f64().expect(name));
        Bounds { low, value, high }
    }

    /// The false positives per month.
    fn sampled(&self, seed: u32) -> Bounds {
        let options = ["--set", "duration=6m", "--replications", "1", "--seed", &seed.to_string()];
        self.metric("false_positives_per_month", &options)
    }

    /// The same from plain runs that contain at least this many.
    fn counted(&self, false_positives: f64) -> Bounds {
        const RUNS: f64 = 20.0;
        let seconds = (2.0 * false_positives / RUNS * MONTH_S / self.sampled(1).value).ceil();
        let (duration, runs) = (format!("duration={}s", seconds + 300.0), RUNS.to_string());
        let count = self.metric("false_positives", &["--set", &duration, "--replications", &runs]);
        assert!(count.value >= false_positives, "{count:?} with {:?}", self.changes);
        count.times(MONTH_S / RUNS / seconds)
    }

    pub(crate) fn assert_agreement(&self) {
        let (sampled, counted) = (self.sampled(1), self.counted(200.0));
        let overlap = sampled.low <= counted.high && counted.low <= sampled.high;
        assert!(overlap, "sampled {sampled:?}, counted {counted:?} with {:?}", self.changes);
    }
}

fn program() -> &'static Path {
    Path::new(env!("CARGO_BIN_EXE_hbsim"))
}

#[test]
fn the_sampled_rate_agrees_with_long_runs_for_monitors() {
    for (_, cluster) in
        CLUSTERS.iter().filter(|(name, _)| ["centralized", "three monitors"].contains(name))
    {
        Experiment::new(program(), cluster).assert_agreement();
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_sampled_rate_agrees_with_long_runs_for_every_topology() {
    for (_, cluster) in CLUSTERS {
        Experiment::new(program(), cluster).assert_agreement();
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn at_least_nine_of_ten_intervals_contain_the_rate_of_long_runs() {
    const SEEDS: u32 = 60;
    let mut table = Vec::new();
    for (name, cluster) in CLUSTERS {
        let experiment = Experiment::new(program(), cluster);
        let counted = experiment.counted(20_000.0).value;
        let sampled: Vec<Bounds> = (1..=SEEDS).map(|seed| experiment.sampled(seed)).collect();
        let covered =
            sampled.iter().filter(|rate| (rate.low..=rate.high).contains(&counted)).count();
        let mean = sampled.iter().map(|rate| rate.value).sum::<f64>() / f64::from(SEEDS);
        table.push((name, covered as f64 / f64::from(SEEDS), mean / counted));
    }
    #[expect(clippy::print_stdout, reason = "the figures for docs/reference/metrics.md")]
    table.iter().for_each(|(name, share, ratio)| {
        println!("{name}: {share:.2} contain it; ratio {ratio:.3}")
    });
    assert!(table.iter().all(|(_, share, _)| *share >= 0.9));
}

/// These rates are too low for the first look at the time between faults. So they are extrapolated,
/// or counted for longer.
#[test]
#[ignore = "long: run by .ci/all"]
fn the_rate_of_chance_losses_is_neither_too_low_nor_too_cautious() {
    let (push, bursts) =
        ("topology={kind='centralized'}", "network.bursts={good_to_bad=0.001,bad_to_good=0.5}");
    let clusters = [
        &[push, TIMEOUT, "network.loss=0.007"][..],
        &["topology={kind='centralized',jitter=[-0.3,0.3]}", TIMEOUT, "network.loss=0.0035"],
        &[push, "detector={kind='timeout',timeout='10500ms'}", bursts],
        &["topology={kind='pull'}", "detector={kind='misses',misses=11}", bursts],
        &[push, "detector={kind='phi',acceptable_pause='2s'}", "network.loss=0.012"],
    ];
    // Counting the false positives of the others takes many minutes.
    let checked = if is_exhaustive() { &clusters[..] } else { &clusters[..1] };
    for &cluster in checked {
        let harmless = "conditions={name='test',faults=[{name='a',kind='pause',nodes='n0',mtbf='365d',for='1ms'}]}";
        let experiment = Experiment::new(program(), &[cluster, &[harmless]].concat());
        let (sampled, counted) = (experiment.sampled(1), experiment.counted(200.0));
        assert!(
            counted.low <= sampled.high && sampled.value <= 1.5 * counted.high,
            "{cluster:?}: {sampled:?} {counted:?}"
        );
    }
}

/// Eight nodes with a heartbeat every second, whose faults occur once in 100 days.
fn scenario(timeout: f64, loss: f64, faults: &[&str]) -> Scenario {
    let faults: Vec<String> =
        faults.iter().map(|fault| format!("{{ {fault}, mtbf = '100d' }}")).collect();
    let text = format!(
        "cluster.nodes = 8\ntopology.kind = 'centralized'\n\
         detector = {{ kind = 'timeout', timeout = '{timeout}s' }}\n\
         network = {{ loss = {loss}, latency = {{ kind = 'constant', value = '1ms' }} }}\n\
         faults = [{}]",
        faults.join(", ")
    );
    Scenario::read(&Document::parse("test", &text).expect(&text), Path::new("")).expect(&text)
}

/// In 100 days, for each node.
fn sample(scenarios: &[&Scenario], metric: Metric) -> Vec<Bounds> {
    let rates =
        sample_together(scenarios, metric, &RunControl::default()).expect("nothing stops it");
    rates.iter().map(|rate| rate.per_s.times(100.0 * 86_400.0 / 8.0)).collect()
}

#[test]
fn sampled_rates_have_the_values_that_are_derived_by_hand() {
    let outage = |length| format!("kind = 'partition', isolate = 'each', for = {length}");
    let tail = outage("{ kind = 'exponential', mean = '400ms' }");
    for (case, fault, metric, expected) in [
        // The silence is 11 s: ten heartbeats are lost.
        ("any metric that adds up", outage("'10s'"), Metric::FalseDowntime, 11.0 - 3.5),
        (
            "three heartbeats fall into half of the outages",
            outage("'2500ms'"),
            Metric::FalsePositives,
            0.5,
        ),
        // An outage of 2 + x seconds contains three heartbeats with a probability of x.
        ("the far tail", tail, Metric::FalsePositives, 0.4 * (libm::exp(-5.0) - libm::exp(-7.5))),
    ] {
        let found = sample(&[&scenario(3.5, 0.0, &[&fault])], metric)[0];
        assert!(
            (found.value / expected - 1.0).abs() < 0.1,
            "{case}: {found:?} instead of {expected}"
        );
    }
}

/// No plain run could count these. An extrapolation by many powers of ten is not precise, but its
/// upper limit holds.
#[test]
#[ignore = "long: run by .ci/all"]
fn extrapolated_rates_are_near_those_that_are_derived_by_hand() {
    let network = |keys: &str| format!("topology.kind = 'centralized'\nnetwork = {{ {keys} }}");
    let outages =
        "faults = [{ kind = 'partition', isolate = 'each', mtbf = '1d', for = '1900ms' }]";
    for (case, keys, timeout, per_heartbeat, factor) in [
        ("three losses in a row", network("loss = 1e-3"), 3.5, 1e-9, 2.0),
        ("the same, a thousand times rarer", network("loss = 1e-4"), 3.5, 1e-12, 3.0),
        ("seven losses in a row", network("loss = 0.05"), 7.5, 0.95 * libm::pow(0.05, 7.0), 5.0),
        (
            "a burst of twenty",
            network("bursts = { good_to_bad = 0.001, bad_to_good = 0.5 }"),
            20.5,
            libm::exp2(-19.0) / 1e3,
            10.0,
        ),
        // The difference of two latencies must exceed 18 times their mean.
        (
            "a late heartbeat",
            network("latency = { kind = 'exponential', mean = '50ms' }"),
            1.9,
            libm::exp(-18.0) / 2.0,
            3.0,
        ),
        // Nine of ten outages contain two heartbeats. Outages that meet each other add about a
        // tenth.
        (
            "a loss next to an outage",
            format!("{}\n{outages}", network("loss = 1e-4")),
            3.5,
            0.9 * 2e-4 / 86_400.0,
            3.0,
        ),
    ] {
        let text = format!(
            "cluster.nodes = 20\ndetector = {{ kind = 'timeout', timeout = '{timeout}s' }}\n{keys}"
        );
        let scenario = Scenario::read(&Document::parse("test", &text).expect(&text), Path::new(""))
            .expect(&text);
        let rates = sample_together(&[&scenario], Metric::FalsePositives, &RunControl::default())
            .expect("nothing stops it");
        let found = rates[0].per_s.times(1.0 / (20.0 * per_heartbeat));
        assert!(
            found.high >= 1.0 && (1.0 / factor..factor).contains(&found.value),
            "{case}: {found:?} times the true rate"
        );
    }
}

/// Three of these outages must follow each other. Plain runs count 15 a month with a tenth of the
/// time between them.
#[test]
#[ignore = "long: run by .ci/all"]
fn a_first_level_without_false_positives_does_not_end_an_extrapolation() {
    for seed in 1..=4 {
        let text = format!(
            "seed = {seed}\ncluster.nodes = 5\ntopology.kind = 'centralized'\n\
             detector = {{ kind = 'timeout', timeout = '7s' }}\n\
             faults = [{{ kind = 'partition', isolate = 'each', mtbf = '10m', for = '2500ms' }}]"
        );
        let scenario = Scenario::read(&Document::parse("test", &text).expect(&text), Path::new(""))
            .expect(&text);
        let rates = sample_together(&[&scenario], Metric::FalsePositives, &RunControl::default())
            .expect("nothing stops it");
        assert!(rates[0].per_s.high * MONTH_S >= 15.0 / 1000.0, "seed {seed}: {:?}", rates[0]);
    }
}

/// Now and then nobody chooses a node for eleven rounds. Plain runs count 243 false positives in
/// 16.7 days.
#[test]
#[ignore = "long: run by .ci/all"]
fn gossip_that_misses_a_node_by_chance_counts_over_tcp_too() {
    const COUNTED_PER_S: f64 = 243.0 / (16.7 * 86_400.0);
    for seed in 2..=4 {
        let text = format!(
            "seed = {seed}\ncluster.nodes = 5\nconditions = 'zone'\nnetwork.transport = 'tcp'\n\
             topology = {{ kind = 'gossip', verdict_by = 'first', interval = '500ms', fanout = 1, \
             seeds = 2, avoid = 'nobody', jitter = [-0.1, 0.2] }}\n\
             detector = {{ kind = 'timeout', timeout = '4500ms' }}\nverdict.confirm_after = '1s'"
        );
        let scenario = Scenario::read(&Document::parse("test", &text).expect(&text), Path::new(""))
            .expect(&text);
        let rates = sample_together(&[&scenario], Metric::FalsePositives, &RunControl::default())
            .expect("nothing stops it");
        assert!(
            (0.5..2.0).contains(&(rates[0].per_s.value / COUNTED_PER_S)),
            "seed {seed}: {:?}",
            rates[0]
        );
    }
}

/// Every 10 minutes, 8 nodes pause for longer than the timeout. The time between faults has false
/// positives, too.
#[test]
fn a_fault_that_returns_at_fixed_times_counts_as_often_as_it_occurs() {
    let conditions = "conditions={name='test',loss=0.05,faults=[{name='a',kind='pause',nodes='all',at='1m',every='10m',for='1m'}]}";
    let sampled =
        Experiment::new(program(), &["topology={kind='centralized'}", TIMEOUT, conditions])
            .sampled(1);
    let by_losses = 0.9 * 0.95 * 0.05 * 0.05 * 0.05;
    assert!(
        (sampled.value / (8.0 * MONTH_S * (1.0 / 600.0 + by_losses)) - 1.0).abs() < 0.03,
        "{sampled:?}"
    );
}

#[test]
fn a_cluster_that_cannot_elect_another_leader_has_no_false_positives() {
    for nodes in ["1", "2"] {
        let text =
            hbsim_ok(&["run", "etcd-raft", "--in", "zone", "--nodes", nodes, "--set", "faults=[]"])
                .stdout;
        assert!(text.contains("a false positive less than once in"), "{text}");
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn timeouts_that_share_their_traffic_have_the_same_rates_as_alone() {
    let faults =
        ["kind = 'pause', nodes = 'everybody', for = { kind = 'exponential', mean = '2s' }"];
    let scenarios = [3.2, 3.5, 3.8, 20.0].map(|timeout| scenario(timeout, 0.001, &faults));
    let alone = scenarios.each_ref().map(|scenario| sample(&[scenario], Metric::FalsePositives)[0]);
    assert_eq!(sample(&scenarios.each_ref(), Metric::FalsePositives), alone);
}

#[test]
fn detectors_that_differ_in_their_checks_have_the_same_rates_as_alone() {
    let scenarios = ["1200ms", "1500ms"].map(|check| {
        let text = format!(
            "cluster.nodes = 8\ntopology.kind = 'centralized'\n\
             detector = {{ kind = 'timeout', timeout = '3s', check = {{ every = '{check}' }} }}\n\
             conditions = 'zone'"
        );
        Scenario::read(&Document::parse("test", &text).expect(&text), Path::new("")).expect(&text)
    });
    let alone = scenarios.each_ref().map(|scenario| sample(&[scenario], Metric::FalsePositives)[0]);
    assert_eq!(sample(&scenarios.each_ref(), Metric::FalsePositives), alone);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn every_command_has_the_sampled_rate_in_its_answer_and_in_csv() {
    for command in
        [&["run"][..], &["sweep", "--sweep", "seed=1,2"], &["compare", "vrrp"], &["tune"]]
    {
        let options = ["etcd-lease", "--in", "busy", "--nodes", "5", "--replications", "2"];
        let text = hbsim_ok(&[command, &options].concat()).stdout;
        let answer = text.split("\n\n").next().unwrap_or_default().replace('\n', " ");
        let has_table = ["sweep", "compare"].contains(&command[0]);
        let rate = if has_table {
            " false positives per month"
        } else {
            "The cluster has a false positive "
        };
        assert!(answer.contains(rate), "{text}");
        assert!(
            answer.contains("estimated fault frequencies") && !answer.contains("No false"),
            "{text}"
        );
        let csv = hbsim_ok(&[command, &options, &["--format", "csv"]].concat()).stdout;
        let columns = "false_positives_per_month,false_positives_per_month_low,false_positives_per_month_high";
        assert!(csv.contains(columns), "{csv}");
    }
}
