//! The presets, compared with stored samples of the real servers. `validation/real-servers/README.md`
//! describes the samples.

mod agreement;
mod clients;
mod deployments;
mod garbage_collection;
mod groups;
mod predictions;
mod published_errors;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use hbsim::{Span, Time, built_in};
use hbsim_base::config::Document;
use hbsim_base::statistics::special::clopper_pearson;
use hbsim_engine::control::RunControl;
use hbsim_engine::metrics::RunRecord;
use hbsim_engine::outcome::CrashRecord;
use hbsim_engine::protocol::NodeId;
use hbsim_sim::scenario::{SampledFault, Scenario};
use hbsim_sim::single_run::run_alone;
use hbsim_test_support::{project, snapshots};
use serde::Deserialize;
use serde_json::Value;

use crate::helpers::program::hbsim;
use agreement::{Estimate, Measured};

/// Trials in which the measuring script was delayed for longer are left out.
const MAX_STALL_S: f64 = 0.2;
/// The script waits no longer for a verdict.
const LONGEST_DETECTION_S: f64 = 400.0;

const VALIDATION: &str = "docs/reference/validation.md";
const LIMITS: &str = "docs/reference/limits.md";

/// A table of `experiments.toml`.
#[derive(Deserialize)]
struct Preset {
    /// A file beside `experiments.toml`, if the system has no preset.
    scenario: Option<PathBuf>,
    /// A preset with another name, and the parameter that turns it into this system.
    variant_of: Option<(String, String)>,
    /// The faults in which verdicts about other nodes are compared, too.
    #[serde(default)]
    others: Vec<String>,
    /// Whether any opinion about the node counts, and none about its peers.
    #[serde(default)]
    by_opinion: bool,
    /// Whether a fault of the observer is one trial for all nodes.
    #[serde(default)]
    whole_cluster: bool,
    nodes: u32,
    runs: u32,
    observer: String,
    warmup_s: f64,
    aftermath_s: f64,
    settings: BTreeMap<String, Setting>,
}

impl Preset {
    /// The built-in scenario for a system with this name, and all changes to it.
    fn built_in<'a>(&'a self, name: &'a str, changes: &[String]) -> (&'a str, Vec<String>) {
        match &self.variant_of {
            Some((base, change)) => (base, [std::slice::from_ref(change), changes].concat()),
            None => (name, changes.to_vec()),
        }
    }
}

#[derive(Deserialize)]
struct Setting {
    #[serde(default)]
    set: Vec<String>,
    /// Further values for clients that get no reply.
    #[serde(default)]
    without_reply: Vec<String>,
    lines: Option<Vec<String>>,
    tune: Option<String>,
    #[serde(default)]
    faults: Vec<String>,
    /// The faults whose p99 is compared, too.
    #[serde(default)]
    p99: Vec<String>,
    /// The faults for which the time until the node is trusted again is compared, too.
    #[serde(default)]
    recovery: Vec<String>,
}

#[derive(Deserialize)]
struct Sample {
    #[serde(default)]
    version: String,
    setting: String,
    fault: String,
    length_s: f64,
    dead_s: Option<f64>,
    first_s: Option<f64>,
    all_s: Option<f64>,
    other_s: Option<f64>,
    failover_s: Option<f64>,
    failed: Option<f64>,
    slow: Option<f64>,
    lost_writes: Option<f64>,
    #[serde(default)]
    stall_s: f64,
}

fn file(name: &str) -> PathBuf {
    project().join("validation/real-servers").join(name)
}

fn presets() -> BTreeMap<String, Preset> {
    presets_in(&file(""))
}

fn presets_in(folder: &Path) -> BTreeMap<String, Preset> {
    let path = folder.join("experiments.toml");
    let text =
        fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    let mut presets: BTreeMap<String, Preset> =
        toml::from_str(&text).unwrap_or_else(|error| panic!("{error}"));
    presets
        .values_mut()
        .flat_map(|preset| &mut preset.scenario)
        .for_each(|name| *name = folder.join(&name));
    presets
}

/// There are none before a system is measured.
fn samples_of(preset: &str) -> Vec<Sample> {
    let path = file(&format!("samples/{preset}.csv"));
    if path.exists() { read_rows(&path) } else { Vec::new() }
}

fn read_rows<Row: serde::de::DeserializeOwned>(path: &Path) -> Vec<Row> {
    let rows = csv::Reader::from_path(path).and_then(|reader| reader.into_deserialize().collect());
    rows.unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

fn assert_says(page: &str, claims: &[String]) {
    let text = fs::read_to_string(project().join(page)).expect("it exists").replace('\n', " ");
    let missing = Vec::from_iter(claims.iter().filter(|claim| !text.contains(*claim)));
    assert!(missing.is_empty(), "{page} must say: {missing:#?}");
}

fn scenario(preset: &str, changes: &[String]) -> Scenario {
    let built_in = built_in::find(preset).expect(preset);
    let document = changed(preset, built_in.text, changes);
    Scenario::read(&document).unwrap_or_else(|error| panic!("{error}"))
}

fn changed(name: &str, text: &str, changes: &[String]) -> Document {
    let mut document = Document::parse(name, text).unwrap_or_else(|error| panic!("{error}"));
    changes.iter().for_each(|change| document.set(change).expect(change));
    document
}

/// All trials with the same setting and the same fault.
struct Experiment<'a> {
    name: &'a str,
    preset: &'a Preset,
    setting: String,
    fault: String,
    length_s: f64,
    samples: Vec<Sample>,
}

/// One value of an experiment.
struct Comparison {
    metric: &'static str,
    real: Measured,
    simulated: Estimate,
}

impl Experiment<'_> {
    /// Such as `etcd-raft default pause 0.9s`.
    fn title(&self) -> String {
        let Experiment { name, setting, fault, length_s, .. } = self;
        format!("{name} {setting} {fault} {length_s}s").trim_end_matches(" 0s").to_owned()
    }

    /// The preset or the file, with changes.
    fn model(&self, changes: &[String]) -> Scenario {
        let Some(path) = &self.preset.scenario else {
            let (name, changes) = self.preset.built_in(self.name, changes);
            return scenario(name, &changes);
        };
        let text =
            fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        Scenario::read(&changed(self.name, &text, changes))
            .unwrap_or_else(|error| panic!("{error}"))
    }

    /// Whether a list of `experiments.toml` has its fault, with this length or without any.
    fn is_in(&self, faults: &[String]) -> bool {
        faults.contains(&self.fault)
            || faults.contains(&format!("{} {}", self.fault, self.length_s))
    }

    fn has_leader(&self) -> bool {
        self.model(&[]).topology_properties().elects_leader
    }

    fn has_lease(&self) -> bool {
        self.model(&[]).topology.kind() == "lease"
    }

    /// The keys of the fault, without its time.
    fn keys_of_fault(&self) -> String {
        let Experiment { fault, length_s, .. } = self;
        let (nodes, kind) = match fault.split_once('-') {
            Some(("observer", kind)) => (self.preset.observer.as_str(), kind),
            Some(("half", kind)) => (groups::HALF, kind),
            Some(("rolling", kind)) => ("all", kind),
            Some((all, kind)) => (all, kind),
            None => (if self.has_leader() { "leader" } else { "n0" }, fault.as_str()),
        };
        match kind {
            "kill" if *length_s > 0.0 => {
                format!("kind='crash', nodes='{nodes}', connections='refused', for='{length_s}s'")
            }
            "kill" => format!("kind='crash', nodes='{nodes}', connections='refused'"),
            "leave" if *length_s > 0.0 => {
                format!("kind='leave', nodes='{nodes}', for='{length_s}s'")
            }
            "leave" | "join" => format!("kind='{kind}', nodes='{nodes}'"),
            "outage" | "pause" if *length_s == 0.0 => format!("kind='crash', nodes='{nodes}'"),
            "outage" | "split" => format!("kind='partition', isolate='{nodes}', for='{length_s}s'"),
            "pause" => format!("kind='pause', nodes='{nodes}', for='{length_s}s'"),
            "stall" if *length_s == 0.0 => format!("kind='hang', nodes='{nodes}'"),
            delay if delay.starts_with("delay") => format!(
                "kind='degrade', nodes='{nodes}', added_latency='{}ms', for='{length_s}s'",
                delay.trim_start_matches("delay")
            ),
            "stall" => {
                format!("kind='pause', scope='application', nodes='{nodes}', for='{length_s}s'")
            }
            loss => format!(
                "kind='degrade', nodes='{nodes}', loss=0.{}, for='{length_s}s'",
                loss.trim_start_matches("loss")
            ),
        }
    }

    /// The scenario of its trials, with further changes.
    fn scenario(&self, changes: &[String]) -> Scenario {
        let Preset { nodes, warmup_s, aftermath_s, settings, .. } = self.preset;
        let (earliest, latest) = match self.is_split() || self.has_recovery() {
            true => (self.fixed_start(), self.fixed_start()),
            false => (warmup_s + 1.0, warmup_s + 8.0),
        };
        let first = self.samples.first();
        let observed = if self.is_deployment() {
            deployments::LONGEST_S
        } else if self.length_s == 0.0 {
            let detection = first.and_then(|sample| sample.dead_s).unwrap_or(LONGEST_DETECTION_S);
            2.0 * detection.ceil() + 3.0 * aftermath_s
        } else if self.fault.starts_with("observer")
            || first.is_some_and(|sample| sample.failover_s.is_some())
        {
            self.length_s + 35.0
        } else if self.is_split() || self.has_recovery() {
            self.length_s + groups::LONGEST_HEALING_S
        } else {
            self.length_s + aftermath_s
        };
        let cluster = [format!("cluster.nodes={nodes}"), format!("warmup={warmup_s}s")];
        let experiment = self.repeated_pauses(latest).unwrap_or_else(|| {
            [
                format!("duration={}s", (latest + observed).ceil()),
                format!(
                    "faults=[{{ {}, at={{ between=['{earliest}s', '{latest}s'] }} }}]",
                    self.keys_of_fault()
                ),
            ]
        });
        self.model(&[&cluster, &experiment, &settings[&self.setting].set[..], changes].concat())
    }

    fn simulate(&self) -> Vec<RunRecord> {
        let scenario = self.scenario(&[]);
        let control = RunControl::default();
        (0..self.preset.runs)
            .map(|run| run_alone(&scenario, run, &control).expect("nothing stops it"))
            .collect()
    }

    fn real(&self, column: fn(&Sample) -> Option<f64>) -> Vec<f64> {
        self.samples.iter().filter_map(column).collect()
    }

    fn comparisons(&self) -> Vec<Comparison> {
        let runs = self.simulate();
        match self.length_s {
            _ if self.is_deployment() => self.deployment(&runs),
            0.0 => self.detection_times(&runs),
            _ if self.is_split() => vec![self.healing(&runs)],
            _ => self.false_positives(&runs),
        }
    }

    fn detection_times(&self, runs: &[RunRecord]) -> Vec<Comparison> {
        let simulated = |moment: fn(&CrashRecord) -> Option<Time>| -> Vec<f64> {
            let crashes = runs.iter().flat_map(|run| &run.outcome.crashes);
            crashes
                .map(|crash| {
                    crash
                        .detection(moment(crash))
                        .map(Span::seconds)
                        .expect("every crash is detected")
                })
                .collect()
        };
        let (real, declared) =
            (self.real(|sample| sample.dead_s), simulated(|crash| crash.declared));
        let mean = |metric, real, simulated: &[f64]| Comparison {
            metric,
            real: Measured::Mean(real),
            simulated: Estimate::mean(simulated),
        };
        let mut comparisons = vec![mean("mean", real.clone(), &declared)];
        if self.is_in(&self.preset.settings[&self.setting].p99) {
            comparisons.push(Comparison {
                metric: "p99",
                real: Measured::Tail(real),
                simulated: Estimate::p99(&declared),
            });
        } else if self.samples.first().is_some_and(|sample| sample.all_s.is_some()) {
            let all_know = simulated(|crash| crash.all_detected);
            comparisons.push(mean(
                "mean until all know",
                self.real(|sample| sample.all_s),
                &all_know,
            ));
        }
        comparisons
    }

    fn has_recovery(&self) -> bool {
        self.is_in(&self.preset.settings[&self.setting].recovery)
    }

    /// The time from the end of a fault until all observers trust the node again.
    fn recovery(&self, runs: &[RunRecord]) -> Comparison {
        let real = self.real(|sample| sample.all_s).into_iter().map(|time| time - self.length_s);
        let end_of_fault = self.fixed_start() + self.length_s;
        let mut simulated = Vec::new();
        for run in runs {
            let opinions =
                run.outcome.wrong_opinions.iter().filter(|one| one.pair.subject == NodeId(0));
            if let Some(end) = opinions.map(|one| one.end).max() {
                simulated.push(end.seconds() - end_of_fault);
            }
        }
        Comparison {
            metric: "mean until trusted again",
            real: Measured::Mean(real.collect()),
            simulated: Estimate::mean(&simulated),
        }
    }

    fn false_positives(&self, runs: &[RunRecord]) -> Vec<Comparison> {
        let share = |counts: &dyn Fn(&RunRecord) -> bool| {
            runs.iter().filter(|run| counts(run)).count() as f64 / runs.len() as f64
        };
        let with_opinion_about = |is_subject: &dyn Fn(NodeId) -> bool| {
            share(&|run| {
                run.outcome.wrong_opinions.iter().any(|wrong| is_subject(wrong.pair.subject))
            })
        };
        let of_node = |number| with_opinion_about(&|node| node == NodeId(number));
        let fault = &self.fault;
        let nodes = self.preset.nodes;
        let compare = |metric, column, simulated| Comparison {
            metric,
            real: Measured::Share(self.real(column).len(), self.samples.len()),
            simulated: Estimate::exactly(simulated),
        };
        // With a quorum, the opinion of one observer is no verdict.
        let has_peers = self.model(&[]).topology.kind() == "peers" && !self.preset.by_opinion;
        if self.has_lease() {
            // A holder that gives up has lost its lease, even if the trial ends before another node
            // takes it.
            let simulated = share(&|run| run.outcome.false_positives > 0);
            return vec![compare("share", |sample| sample.first_s.or(sample.dead_s), simulated)];
        }
        let simulated = if self.has_leader() {
            // No selector names a follower. In some runs, the observer is the leader itself.
            let is_leader =
                if fault.starts_with("observer") { 1.0 / f64::from(nodes) } else { 0.0 };
            (share(&|run| run.leadership().elections > 0) - is_leader).max(0.0) / (1.0 - is_leader)
        } else if nodes == 1 || has_peers || self.preset.whole_cluster {
            share(&|run| run.outcome.false_positives > 0)
        } else if fault.starts_with("quarter") {
            (groups::QUARTER..nodes).map(of_node).sum::<f64>() / f64::from(nodes - groups::QUARTER)
        } else if fault.starts_with("all") {
            (0..nodes).map(of_node).sum::<f64>() / f64::from(nodes)
        } else {
            of_node(0)
        };
        let mut comparisons = vec![compare("share", |sample| sample.dead_s, simulated)];
        if self.has_recovery() {
            comparisons.push(self.recovery(runs));
        }
        if self.is_in(&self.preset.others) {
            let simulated = match has_peers && nodes > 2 {
                true => share(&|run| run.outcome.false_positives > 1),
                false => with_opinion_about(&|node| node != NodeId(0)),
            };
            comparisons.push(compare("share of other nodes", |sample| sample.other_s, simulated));
        }
        comparisons
    }
}

/// The experiments that have samples, by their titles.
fn experiments<'a>(
    name: &'a str,
    preset: &'a Preset,
    samples: Vec<Sample>,
) -> BTreeMap<String, Experiment<'a>> {
    let mut experiments = BTreeMap::new();
    for sample in samples.into_iter().filter(|sample| sample.stall_s <= MAX_STALL_S) {
        let (setting, fault, length_s) =
            (sample.setting.clone(), sample.fault.clone(), sample.length_s);
        let experiment = Experiment { name, preset, setting, fault, length_s, samples: Vec::new() };
        experiments.entry(experiment.title()).or_insert(experiment).samples.push(sample);
    }
    experiments
}

const COLUMNS: &str = "experiment,metric,trials,real,simulated,agrees";

impl Comparison {
    fn agrees(&self) -> bool {
        self.real.agrees_with(self.simulated)
    }

    fn row(&self, experiment: &Experiment<'_>) -> String {
        let title = experiment.title();
        let trials = experiment.samples.len();
        let metric = self.metric;
        let real = self.real.value();
        let simulated = self.simulated.value;
        format!("{title},{metric},{trials},{real:.3},{simulated:.3},{}", self.agrees())
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn presets_agree_with_the_samples_except_for_the_documented_differences() {
    let mut table = format!("{COLUMNS},predicted,agreed\n");
    let mut differences = BTreeSet::new();
    let mut compared = 0;
    let predictions = predictions::stored();
    for (name, preset) in &presets() {
        for (title, experiment) in experiments(name, preset, samples_of(name)) {
            for comparison in experiment.comparisons() {
                let key = format!("{title}: {}", comparison.metric);
                let blind = predictions.get(&key).map_or(",".to_owned(), |&predicted| {
                    format!("{:.3},{}", predicted.value, comparison.real.agrees_with(predicted))
                });
                table += &format!("{},{blind}\n", comparison.row(&experiment));
                if preset.scenario.is_none() {
                    compared += 1;
                    differences.extend((!comparison.agrees()).then_some(key));
                }
            }
        }
    }
    snapshots::assert_stored(&file("comparison.csv"), &table);

    let listed: Vec<(String, bool, String)> = read_rows(&file("differences.csv"));
    let names = BTreeSet::from_iter(listed.iter().map(|(name, _, _)| name.clone()));
    assert_eq!(differences, names, "differences.csv must list exactly the differences");

    let optimistic = listed.iter().filter(|(_, is_too_optimistic, _)| *is_too_optimistic).count();
    let claim = format!(
        "{} of {compared} comparisons disagree, and **in {optimistic} of them",
        listed.len()
    );
    assert_says(VALIDATION, &[claim]);
    assert_says(LIMITS, &[format!("too optimistic in {optimistic} of the {}", listed.len())]);
}

/// Users check their own scenario with this test: `SAMPLES` names their folder. The default is the
/// example of the guide.
#[test]
#[allow(clippy::print_stdout, reason = "users read the rows")]
fn own_scenario_agrees_with_its_samples() {
    let folder = std::env::var_os("SAMPLES").map_or(file("example"), PathBuf::from);
    let mut rows = vec![COLUMNS.to_owned()];
    let mut agrees = true;
    for (name, preset) in &presets_in(&folder) {
        for experiment in
            experiments(name, preset, read_rows(&folder.join(format!("samples/{name}.csv"))))
                .values()
        {
            for comparison in experiment.comparisons() {
                agrees &= comparison.agrees();
                rows.push(comparison.row(experiment));
            }
        }
    }
    println!("{}", rows.join("\n"));
    assert!(agrees && rows.len() > 1, "the scenario and the samples do not agree");
}

#[test]
fn the_servers_were_started_with_the_lines_that_hbsim_prints() {
    for (name, preset) in presets() {
        for Setting { set, lines, .. } in preset.settings.values() {
            let Some(mut lines) = lines.clone() else { continue };
            let (name, mut set) = preset.built_in(&name, set);
            // These are for the fault of the experiment.
            set.retain(|change| !change.starts_with("faults."));
            let mut printed = scenario(name, &set).real_system.lines_to_paste();
            printed.retain(|line| !line.starts_with('#'));
            // The kind of check is given, and hbsim only names it in a comment.
            lines.retain(|line| line != "option httpchk");
            assert_eq!(printed, lines, "{name}");
        }
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn recommended_settings_keep_their_promises_on_real_servers() {
    let mut checked = Vec::new();
    for (name, preset) in presets() {
        for (setting, Setting { set, tune, .. }) in &preset.settings {
            let Some(options) = tune else { continue };
            // The servers ran with these settings, so today's promises for them must hold.
            let (built_in, set) = preset.built_in(&name, set);
            let command =
                format!("tune {built_in} {options} --set {} --format json", set.join(" --set "));
            let output = hbsim(&command.split(' ').collect::<Vec<_>>()).stdout;
            let promise = &serde_json::from_str::<Value>(&output).expect("JSON")["current"];
            assert_eq!(promise["detection"]["met"], true, "{command}");
            let goal =
                promise["detection"]["goal"].as_str().and_then(|goal| goal.rsplit(' ').next());
            let goal = goal.and_then(|limit| limit.parse::<Span>().ok()).expect("a goal").seconds();
            for (title, Experiment { samples, .. }) in
                experiments(&name, &preset, samples_of(&name))
            {
                let Some(trial) = samples.first().filter(|trial| trial.setting == *setting) else {
                    continue;
                };
                let holds = if trial.length_s == 0.0 {
                    // The goal is for the p99, so it is refuted only by clearly more than 1 % of
                    // the crashes.
                    let late = samples
                        .iter()
                        .filter(|sample| sample.dead_s.is_none_or(|time| time >= goal));
                    clopper_pearson(late.count() as f64, samples.len() as f64, 0.025).low <= 0.01
                } else {
                    samples.iter().all(|sample| sample.dead_s.is_none())
                };
                assert!(holds && samples.len() >= 30, "{title}");
                checked.push(title);
            }
        }
    }
    assert_eq!(checked.len(), 42, "{checked:?}");
}

#[test]
#[ignore = "long: run by .ci/all"]
fn no_recorded_fault_does_harm_that_tune_calls_survived() {
    let mut checked = 0;
    let mut broken = Vec::new();
    for (name, preset) in presets().iter().filter(|(_, preset)| preset.scenario.is_none()) {
        let mut reviews = BTreeMap::new();
        for (title, Experiment { setting, fault, length_s, samples, .. }) in
            experiments(name, preset, samples_of(name))
        {
            let is_of_observer = fault.starts_with("observer-");
            let (fault, length_s) = match fault.strip_prefix("delay") {
                Some(millis) => ("slow", 2.0 * millis.parse::<f64>().expect("a number") / 1000.0),
                None => (fault.trim_start_matches("observer-"), length_s),
            };
            if length_s == 0.0 || !["pause", "stall", "outage", "slow"].contains(&fault) {
                continue;
            }

            let review = reviews.entry(setting.clone()).or_insert_with(|| {
                let (built_in, set) = preset.built_in(name, &preset.settings[&setting].set);
                let nodes = format!("cluster.nodes={}", preset.nodes);
                let mut command = vec!["tune", built_in, "--format", "json", "--set", &nodes];
                command.extend(set.iter().flat_map(|change| ["--set", change]));
                let output = hbsim(&[&command[..], &["--set", "faults=[]"]].concat());
                serde_json::from_str::<Value>(&output.stdout).expect(&output.stderr)
            });
            // `tune` does not call the loss of a monitor harmless if its own trials show harm.
            let (built_in, set) = preset.built_in(name, &preset.settings[&setting].set);
            let tried = scenario(built_in, &set);
            let is_replaced = is_of_observer
                && tried.monitor_replaced_after().is_some_and(|limit| length_s >= limit.seconds());
            if is_replaced && review["current"]["harmful_takeovers"].as_f64() > Some(0.0) {
                continue;
            }
            // There is no figure for a fault that the preset does not simulate.
            let Some(survived) = review["current"].get(format!("survives_{fault}_s")) else {
                continue;
            };
            let survived = survived.as_f64();
            if survived.is_none_or(|survived| length_s <= survived) {
                let has_lease = tried.topology.kind() == "lease";
                let did_harm = |sample: &&Sample| {
                    sample.dead_s.is_some() || (has_lease && sample.first_s.is_some())
                };
                let harmed = samples.iter().filter(did_harm).count();
                broken.extend((harmed > 0).then(|| {
                    format!("{title}: {harmed} of {}, but {survived:?} s", samples.len())
                }));
                checked += 1;
            }
        }
    }
    assert!(broken.is_empty() && checked >= 50, "of {checked}: {broken:#?}");
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_validation_says_what_tune_promises_today_where_it_was_wrong() {
    let cases = [
        ("ceph-osd", "tuned", 5, "detection/offer", "took longer | promises {} s"),
        ("docker-swarm", "tuned", 10, "survives_outage_s", "evicted the node | promises {} s"),
        ("elasticsearch", "tuned", 4, "survives_outage_s", "promises an outage of {} s"),
        ("akka-cluster", "default", 4, "survives_outage_s", "unreachable | promises {} s"),
        ("kafka-consumer", "short", 1, "survives_outage_s", "consumer | promises {} s and"),
        ("kafka-consumer", "kip-848", 1, "survives_outage_s", "s and {} s |"),
        ("kafka-broker-kraft", "default", 5, "survives_outage_s", "broker | promises {} s"),
    ];
    let promise = |name: &str, changes: &[String], field: &str| {
        let mut command = vec!["tune", name, "--format", "json"];
        command.extend(changes.iter().flat_map(|change| ["--set", change]));
        let review: Value = serde_json::from_str(&hbsim(&command).stdout).expect("JSON");
        review.pointer(&format!("/current/{field}")).and_then(Value::as_f64).expect(field)
    };

    let presets = presets();
    let mut claims = Vec::new();
    for (name, setting, nodes, field, words) in cases {
        let mut changes = vec![format!("cluster.nodes={nodes}")];
        changes.extend(presets[name].settings[setting].set.clone());
        claims.push(words.replace("{}", &promise(name, &changes, field).to_string()));
    }
    let session = ["tickTime=500".to_owned(), "sessionTimeout=3800".to_owned()];
    let pause = promise("zookeeper-session", &session, "survives_pause_s");
    claims.push(format!("exceeded 2.31 s | promises {pause} s"));

    assert_says(VALIDATION, &claims);
}

#[test]
fn a_preset_names_the_versions_of_its_samples_or_says_that_it_has_none() {
    let libraries: Vec<BTreeMap<String, String>> =
        read_rows(&project().join("validation/real-libraries/samples.csv"));
    for name in
        built_in::all_scenarios().filter_map(|built_in| built_in.path.strip_prefix("systems/"))
    {
        let mut expected = "from documentation only".to_owned();
        let mut versions: BTreeSet<String> =
            samples_of(name).into_iter().map(|sample| sample.version).collect();
        let of_library = libraries.iter().filter(|sample| sample["experiment"].starts_with(name));
        versions.extend(of_library.map(|sample| sample["version"].clone()));
        if !versions.is_empty() {
            expected = format!("measured against {}", Vec::from_iter(versions).join(" and "));
        }
        assert_eq!(scenario(name, &[]).real_system.evidence, expected, "{name}");
    }
}

#[test]
fn a_preset_lists_exactly_the_faults_of_its_samples() {
    let mut faults = BTreeMap::<String, BTreeSet<SampledFault>>::new();
    for (name, preset) in presets() {
        let of_preset = faults.entry(preset.built_in(&name, &[]).0.to_owned()).or_default();
        for Sample { fault, length_s, .. } in samples_of(&name) {
            let is_for_good = length_s == 0.0 && ["kill", "outage", "pause"].contains(&&*fault);
            of_preset.extend(sampled_fault(if is_for_good { "crash" } else { &fault }));
        }
    }
    let libraries: Vec<BTreeMap<String, String>> =
        read_rows(&project().join("validation/real-libraries/samples.csv"));
    for sample in libraries {
        if let [name, _nodes, fault, ..] = Vec::from_iter(sample["experiment"].split(' '))[..] {
            faults.entry(name.to_owned()).or_default().extend(sampled_fault(fault));
        }
    }

    for name in built_in::all_scenarios().filter_map(|one| one.path.strip_prefix("systems/")) {
        let listed =
            scenario(name, &[]).real_system.samples.into_iter().flat_map(|samples| samples.faults);
        assert_eq!(BTreeSet::from_iter(listed), faults.remove(name).unwrap_or_default(), "{name}");
    }
}

fn sampled_fault(name: &str) -> Option<SampledFault> {
    match name.trim_end_matches(char::is_numeric) {
        "crash" => Some(SampledFault::Crash),
        "pause" => Some(SampledFault::Pause),
        "stall" => Some(SampledFault::Stall),
        "outage" | "split" | "partition" => Some(SampledFault::Outage),
        "delay" => Some(SampledFault::Slow),
        _ => None,
    }
}
