//! The presets, compared with stored samples of the real servers. `tests/real-servers/README.md` describes the samples.

mod agreement;
mod clients;
mod groups;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;

use hbsim::internals::{
    CrashRecord, Document, NodeId, RunControl, RunRecord, Scenario, built_in, clopper_pearson, run_alone,
};
use hbsim::{Span, Time};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::golden;
use crate::program::{hbsim_ok, project};
use agreement::Comparison;

/// Trials in which the measuring script was delayed for longer are left out.
const MAX_STALL_S: f64 = 0.2;

/// A table of `experiments.toml`.
#[derive(Deserialize)]
struct Preset {
    nodes: u32,
    runs: u32,
    observer: String,
    warmup_s: f64,
    aftermath_s: f64,
    settings: BTreeMap<String, Setting>,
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
}

#[derive(Deserialize)]
struct Sample {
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
    stall_s: f64,
}

fn file(name: &str) -> PathBuf {
    project().join("tests/real-servers").join(name)
}

fn presets() -> BTreeMap<String, Preset> {
    toml::from_str(&fs::read_to_string(file("experiments.toml")).expect("it exists")).expect("it is valid")
}

fn samples_of(preset: &str) -> Vec<Sample> {
    let reader = csv::Reader::from_path(file(&format!("samples/{preset}.csv"))).expect(preset);
    reader.into_deserialize().collect::<Result<_, _>>().expect(preset)
}

fn scenario(preset: &str, changes: &[String]) -> Scenario {
    let built_in = built_in::find(preset).expect(preset);
    let mut document = Document::parse(preset, built_in.text).expect("it is TOML");
    changes.iter().for_each(|change| document.set(change).expect(change));
    Scenario::read(&document, built_in.input_files()).unwrap_or_else(|error| panic!("{error}"))
}

/// All trials with the same setting and the same fault.
struct Experiment<'a> {
    name: &'a str,
    preset: &'a Preset,
    samples: Vec<Sample>,
}

impl Experiment<'_> {
    fn has_leader(&self) -> bool {
        scenario(self.name, &[]).topology_properties().elects_leader
    }

    fn has_lease(&self) -> bool {
        scenario(self.name, &[]).topology.kind() == "lease"
    }

    /// The keys of the fault, without its time.
    fn fault(&self) -> String {
        let Sample { fault, length_s, .. } = &self.samples[0];
        let (nodes, kind) = match fault.split_once('-') {
            Some(("observer", kind)) => (self.preset.observer.as_str(), kind),
            Some(("half", kind)) => (groups::HALF, kind),
            Some((all, kind)) => (all, kind),
            None => (if self.has_leader() { "leader" } else { "n0" }, fault.as_str()),
        };
        match kind {
            "kill" if *length_s > 0.0 => {
                format!("kind='crash', nodes='{nodes}', connections='refused', for='{length_s}s'")
            }
            "kill" => format!("kind='crash', nodes='{nodes}', connections='refused'"),
            "outage" if *length_s == 0.0 => format!("kind='crash', nodes='{nodes}'"),
            "outage" | "split" => format!("kind='partition', isolate='{nodes}', for='{length_s}s'"),
            "pause" => format!("kind='pause', nodes='{nodes}', for='{length_s}s'"),
            loss => format!(
                "kind='degrade', nodes='{nodes}', loss=0.{}, for='{length_s}s'",
                loss.trim_start_matches("loss")
            ),
        }
    }

    /// The scenario of its trials, with further changes.
    fn scenario(&self, changes: &[String]) -> Scenario {
        let (Preset { nodes, warmup_s, aftermath_s, settings, .. }, sample) = (self.preset, &self.samples[0]);
        let (earliest, latest) = match self.is_split() {
            true => (self.start_of_split(), self.start_of_split()),
            false => (warmup_s + 1.0, warmup_s + 8.0),
        };
        let observed = match sample.dead_s {
            Some(detection) if sample.length_s == 0.0 => 2.0 * detection.ceil() + 3.0 * aftermath_s,
            _ if sample.fault.starts_with("observer") || sample.failover_s.is_some() => {
                sample.length_s + 35.0
            }
            _ if self.is_split() => sample.length_s + groups::LONGEST_HEALING_S,
            _ => sample.length_s + aftermath_s,
        };
        let cluster = [format!("cluster.nodes={nodes}"), format!("warmup={warmup_s}s")];
        let experiment = self.repeated_pauses(latest).unwrap_or_else(|| {
            [
                format!("duration={}s", (latest + observed).ceil()),
                format!("faults=[{{ {}, at={{ between=['{earliest}s', '{latest}s'] }} }}]", self.fault()),
            ]
        });
        scenario(self.name, &[&cluster, &experiment, &settings[&sample.setting].set[..], changes].concat())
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

    fn detection_times(&self, runs: &[RunRecord]) -> Vec<(&'static str, Comparison)> {
        let simulated = |moment: fn(&CrashRecord) -> Option<Time>| -> Vec<f64> {
            let crashes = runs.iter().flat_map(|run| &run.outcome.crashes);
            crashes
                .map(|crash| {
                    crash.detection(moment(crash)).map(Span::seconds).expect("every crash is detected")
                })
                .collect()
        };
        let (real, declared) = (self.real(|sample| sample.dead_s), simulated(|crash| crash.declared));
        let mut comparisons = vec![("mean", agreement::means(&real, &declared))];
        if self.samples[0].setting == "tuned" {
            comparisons.push(("p99", agreement::tails(real, declared)));
        } else if self.samples[0].all_s.is_some() {
            let all_know =
                agreement::means(&self.real(|sample| sample.all_s), &simulated(|crash| crash.all_detected));
            comparisons.push(("mean until all know", all_know));
        }
        comparisons
    }

    fn false_positives(&self, runs: &[RunRecord]) -> Vec<(&'static str, Comparison)> {
        let share = |counts: &dyn Fn(&RunRecord) -> bool| {
            runs.iter().filter(|run| counts(run)).count() as f64 / runs.len() as f64
        };
        let with_opinion_about = |is_subject: &dyn Fn(NodeId) -> bool| {
            share(&|run| run.outcome.wrong_opinions.iter().any(|wrong| is_subject(wrong.pair.subject)))
        };
        let of_node = |number| with_opinion_about(&|node| node == NodeId(number));
        let (fault, nodes) = (&self.samples[0].fault, self.preset.nodes);
        if self.has_lease() {
            // A holder that gives up has lost its lease, even if the trial ends before another node takes it.
            let lost = self.real(|sample| sample.first_s.or(sample.dead_s)).len();
            let simulated = share(&|run| run.outcome.false_positives > 0);
            return vec![("share", agreement::shares(lost, self.samples.len(), simulated))];
        }
        let simulated = if self.has_leader() {
            // No selector names a follower. In some runs, the observer is the leader itself.
            let is_leader = if fault.starts_with("observer") { 1.0 / f64::from(nodes) } else { 0.0 };
            (share(&|run| run.leadership().elections > 0) - is_leader).max(0.0) / (1.0 - is_leader)
        } else if nodes == 1 {
            share(&|run| run.outcome.false_positives > 0)
        } else if fault.starts_with("quarter") {
            (groups::QUARTER..nodes).map(of_node).sum::<f64>() / f64::from(nodes - groups::QUARTER)
        } else if fault.starts_with("all") {
            (0..nodes).map(of_node).sum::<f64>() / f64::from(nodes)
        } else {
            of_node(0)
        };
        let compare =
            |column, simulated| agreement::shares(self.real(column).len(), self.samples.len(), simulated);
        let mut comparisons = vec![("share", compare(|sample| sample.dead_s, simulated))];
        if nodes > 2 && fault == "pause" && !self.has_leader() {
            comparisons.push((
                "share of other nodes",
                compare(|sample| sample.other_s, with_opinion_about(&|node| node != NodeId(0))),
            ));
        }
        comparisons
    }
}

/// The experiments of a preset, by titles such as `etcd-raft default pause 0.9s`.
fn experiments<'a>(
    name: &'a str,
    preset: &'a Preset,
    samples: Vec<Sample>,
) -> BTreeMap<String, Experiment<'a>> {
    let mut experiments = BTreeMap::new();
    for sample in samples.into_iter().filter(|sample| sample.stall_s <= MAX_STALL_S) {
        let title = format!("{name} {} {} {}s", sample.setting, sample.fault, sample.length_s);
        let entry = experiments.entry(title.trim_end_matches(" 0s").to_owned());
        entry.or_insert(Experiment { name, preset, samples: Vec::new() }).samples.push(sample);
    }
    experiments
}

#[test]
fn presets_agree_with_the_samples_except_for_the_documented_differences() {
    let (mut table, mut differences) =
        ("experiment,metric,trials,real,simulated,agrees\n".to_owned(), BTreeSet::new());
    for (name, preset) in &presets() {
        for (title, experiment) in experiments(name, preset, samples_of(name)) {
            let (runs, trials) = (experiment.simulate(), experiment.samples.len());
            let comparisons = match experiment.samples[0].length_s {
                0.0 => experiment.detection_times(&runs),
                _ if experiment.is_split() => vec![("mean time to heal", experiment.healing(&runs))],
                _ => experiment.false_positives(&runs),
            };
            for (metric, Comparison { real, simulated, agrees }) in comparisons {
                table += &format!("{title},{metric},{trials},{real:.3},{simulated:.3},{agrees}\n");
                differences.extend((!agrees).then(|| format!("{title}: {metric}")));
            }
        }
    }
    golden::assert_stored(&file("comparison.csv"), &table);

    let page = fs::read_to_string(project().join("docs/reference/validation.md")).expect("it exists");
    let section =
        page.split("\n#").find(|section| section.starts_with("## Remaining differences")).expect("it exists");
    let listed =
        section.lines().filter_map(|line| Some(line.strip_prefix("| `")?.split_once('`')?.0.to_owned()));
    assert_eq!(
        differences,
        listed.collect(),
        "docs/reference/validation.md must list exactly the differences"
    );
    let all = table.lines().count() - 1;
    let result = format!("{} of {all} comparisons", all - differences.len());
    assert!(page.contains(&result), "docs/reference/validation.md must say: {result}");
}

#[test]
fn the_servers_were_started_with_the_lines_that_hbsim_prints() {
    for (name, preset) in presets() {
        for Setting { set, lines, .. } in
            preset.settings.into_values().filter(|setting| setting.lines.is_some())
        {
            let mut printed = scenario(&name, &set).lines_to_paste();
            printed.retain(|line| !line.starts_with('#'));
            assert_eq!(Some(printed), lines, "{name}");
        }
    }
}

#[test]
#[ignore = "long: run by .ci/nightly"]
fn recommended_settings_keep_their_promises_on_real_servers() {
    let mut checked = Vec::new();
    for (name, preset) in presets() {
        for (setting, Setting { set, tune, .. }) in &preset.settings {
            let Some(options) = tune else { continue };
            let command = format!("tune {name} {options} --format json");
            let output = hbsim_ok(&command.split(' ').collect::<Vec<_>>()).stdout;
            let promise = &serde_json::from_str::<Value>(&output).expect("JSON")["recommendation"];
            assert_eq!(promise["set"], json!(set), "{command}");
            let goal = promise["detection"]["goal"].as_str().and_then(|goal| goal.rsplit(' ').next());
            let goal = goal.and_then(|limit| limit.parse::<Span>().ok()).expect("a goal").seconds();
            for (title, Experiment { samples, .. }) in experiments(&name, &preset, samples_of(&name)) {
                let Some(trial) = samples.first().filter(|trial| trial.setting == *setting) else { continue };
                let holds = if trial.length_s == 0.0 {
                    // The goal is for the p99, so it is refuted only by clearly more than 1 % of the crashes.
                    let late = samples.iter().filter(|sample| sample.dead_s.is_none_or(|time| time >= goal));
                    clopper_pearson(late.count() as f64, samples.len() as f64, 0.025).low <= 0.01
                } else {
                    let survived = promise[format!("survives_{}_s", trial.fault)].as_f64().expect("a length");
                    trial.length_s > 0.949 * survived && samples.iter().all(|sample| sample.dead_s.is_none())
                };
                assert!(holds && samples.len() >= 30, "{title}");
                checked.push(title);
            }
        }
    }
    assert_eq!(checked.len(), 12, "{checked:?}");
}

#[test]
fn a_preset_names_the_versions_of_its_samples_or_says_that_it_has_none() {
    let measured = presets();
    for name in built_in::all_scenarios().filter_map(|built_in| built_in.path.strip_prefix("systems/")) {
        let mut expected = "from documentation only".to_owned();
        if measured.contains_key(name) {
            let versions: BTreeSet<String> =
                samples_of(name).into_iter().map(|sample| sample.version).collect();
            expected = format!("measured against {}", Vec::from_iter(versions).join(" and "));
        }
        assert_eq!(scenario(name, &[]).evidence, expected, "{name}");
    }
}
