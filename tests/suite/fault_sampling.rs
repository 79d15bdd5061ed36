//! Fault sampling gives the same rates as plain runs that are long enough.

use std::path::Path;
use std::process::Command;

use hbsim::internals::{Bounds, Document, RunControl, Scenario, sample_rate};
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

/// These rates are too low for the first look at the time between faults. So they are weighted,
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

/// The false positives per second.
fn sample(text: &str) -> Bounds {
    let scenario =
        Scenario::read(&Document::parse("test", text).expect(text), Path::new("")).expect(text);
    sample_rate(&scenario, &RunControl::default()).expect("nothing stops it").per_s
}

#[test]
fn sampled_rates_have_the_values_that_are_derived_by_hand() {
    for (case, length, expected) in [
        ("three heartbeats fall into half of the outages", "'2500ms'", 0.5),
        // An outage of 2 + x seconds contains three heartbeats with a probability of x.
        (
            "the far tail",
            "{ kind = 'exponential', mean = '400ms' }",
            0.4 * (libm::exp(-5.0) - libm::exp(-7.5)),
        ),
    ] {
        let found = sample(&format!(
            "cluster.nodes = 8\ntopology.kind = 'centralized'\n{TIMEOUT}\n\
             network.latency = {{ kind = 'constant', value = '1ms' }}\n\
             faults = [{{ kind = 'partition', isolate = 'each', mtbf = '100d', for = {length} }}]"
        ))
        .times(100.0 * 86_400.0 / 8.0);
        assert!(
            (found.value / expected - 1.0).abs() < 0.1,
            "{case}: {found:?} instead of {expected}"
        );
    }
}

/// Such an outage comes once in 3500 years, but then all nodes are declared dead.
#[test]
fn a_very_rare_fault_counts_with_all_the_nodes_that_it_harms() {
    const NODES: f64 = 200.0;
    // An outage of 9 + x seconds contains ten heartbeats with a probability of x.
    let share = libm::exp(-9.0) - libm::exp(-10.0);
    let found = sample(&format!(
        "cluster.nodes = {NODES}\ntopology.kind = 'centralized'\n\
         detector = {{ kind = 'timeout', timeout = '10500ms' }}\n\
         [[faults]]\nkind = 'partition'\nisolate = 'switch'\nmtbf = '100d'\n\
         for = {{ kind = 'exponential', mean = '1s' }}"
    ))
    .times(100.0 * 86_400.0 / (NODES * share));
    assert!((found.value - 1.0).abs() < 0.15, "{found:?} times the true rate");
}

/// No plain run could count these.
#[test]
#[ignore = "long: run by .ci/all"]
fn likelihood_ratios_give_the_rates_that_are_derived_by_hand() {
    let (push, pull) = ("kind = 'centralized'", "kind = 'pull'");
    let outages = |keys| format!("faults = [{{ kind = 'partition', isolate = 'each', {keys} }}]");
    let next_to_loss = outages("mtbf = '1d', for = '1900ms'") + "\nnetwork.loss = 1e-4";
    let in_a_row = outages("mtbf = '10m', for = { kind = 'uniform', min = '2s', max = '3.95s' }");
    let bursts = "network.bursts = { good_to_bad = 0.001, bad_to_good = 0.5 }";
    let tcp = "network = { transport = 'tcp', links = [{ from = 'all', to = 'm0', loss = 0.01 }] }";
    let mut wrong = Vec::new();
    for (case, topology, world, timeout, per_heartbeat) in [
        ("three losses", push, "network.loss = 1e-3", 3.5, 1e-9),
        ("the same, far rarer", push, "network.loss = 1e-4", 3.5, 1e-12),
        ("seven losses", push, "network.loss = 0.05", 7.5, 0.95 * libm::pow(0.05, 7.0)),
        ("five probes", pull, "network.loss = 0.01", 5.5, 0.9801 * libm::pow(0.0199, 5.0)),
        ("a burst of twenty", push, bursts, 20.5, libm::exp2(-19.0) / 1e3),
        // Two jitters differ by more than 0.18 s with a probability of 0.005.
        (
            "two losses in a rare phase",
            "kind = 'centralized', jitter = [-0.1, 0.1]",
            "network.loss = 1e-4",
            3.18,
            5.1e-11,
        ),
        // TCP tries after 0, 0.2, 0.4, 0.8, 1.7 and 3.3 s.
        ("five losses over TCP", push, tcp, 3.5, 1e-10),
        // Nine of ten outages contain two heartbeats.
        ("a loss next to an outage", push, &next_to_loss, 3.5, 0.9 * 2e-4 / 86_400.0),
        // By numerical integration over lengths, gaps and phase.
        ("three outages", push, &in_a_row, 9.5, 9.77e-10),
    ] {
        let found = sample(&format!(
            "cluster.nodes = 20\ntopology = {{ {topology} }}\n{world}\n\
             detector = {{ kind = 'timeout', timeout = '{timeout}s' }}"
        ))
        .times(1.0 / (20.0 * per_heartbeat));
        if found.high < 1.0 || !(0.5..2.0).contains(&found.value) {
            wrong.push(format!("{case}: {found:?} times the true rate"));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

/// Three of these outages must follow each other. Plain runs count 15 a month with a tenth of the
/// time between them.
#[test]
#[ignore = "long: run by .ci/all"]
fn outages_that_follow_each_other_count_with_every_seed() {
    for seed in 1..=4 {
        let text = format!(
            "seed = {seed}\ncluster.nodes = 5\ntopology.kind = 'centralized'\n\
             detector = {{ kind = 'timeout', timeout = '7s' }}\n\
             faults = [{{ kind = 'partition', isolate = 'each', mtbf = '10m', for = '2500ms' }}]"
        );
        let rate = sample(&text);
        assert!(rate.high * MONTH_S >= 15.0 / 1000.0, "seed {seed}: {:?}", rate);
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
        let rate = sample(&text);
        assert!((0.5..2.0).contains(&(rate.value / COUNTED_PER_S)), "seed {seed}: {:?}", rate);
    }
}

/// Each false positive begins a restart loop. So a very long run has three, whatever their rate is.
#[test]
fn a_cluster_that_loses_its_nodes_for_good_does_not_seem_safer() {
    const THREE_LOSSES: f64 = 0.95 * 0.05 * 0.05 * 0.05;
    for seed in 1..=4 {
        let rate = sample(&format!(
            "seed = {seed}\ncluster.nodes = 3\ntopology.kind = 'centralized'\n{TIMEOUT}\n\
             network.loss = 0.05\n\
             actions.restart = {{ after = '0s', takes = '10s', again_after = '8s' }}"
        ))
        .times(1.0 / (3.0 * THREE_LOSSES));
        assert!((0.85..1.15).contains(&rate.value), "seed {seed}: {rate:?} times the true rate");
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
            "he cluster has a false positive "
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
