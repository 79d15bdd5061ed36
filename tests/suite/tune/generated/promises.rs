//! Plain runs keep what `tune` promises: the detection time, and the faults that a node survives.
//! Its false positives are those of a plain run.

use hbsim::Metric;
use hbsim_base::statistics::Bounds;
use hbsim_engine::metrics::{Estimates, RunRecord};
use hbsim_sim::scenario::Scenario;
use hbsim_test_support::generated::{
    Generated, for_each_past_failure, for_each_seed, write_scenario,
};
use hbsim_test_support::runs::first_runs;
use hbsim_test_support::slice::{is_exhaustive, slice};
use serde_json::{Value, json};

use crate::helpers::program::hbsim_with_input;

/// Most scenarios get a review, which is the first step of every search, too.
const GOALS: [&str; 2] = ["--detect 12s", "--survive 6s"];
/// So many scenarios share these goals. The number has no divisor in common with that of the
/// topologies.
const SCENARIOS_PER_GOALS: usize = 11;
/// Where `tune` finds no setting, none of these may meet the goal.
const GRID: [&str; 12] = [
    "detector.timeout = '3s'",
    "detector.timeout = '8s'",
    "detector.timeout = '30s'",
    "detector.misses = 3",
    "detector.misses = 8",
    "detector.misses = 30",
    "topology.suspicion_mult = 2",
    "topology.suspicion_mult = 20",
    "detector.acceptable_pause = '5s'",
    "detector.acceptable_pause = '30s'",
    "topology.election_timeout = ['3s', '6s']",
    "topology.election_timeout = ['15s', '30s']",
];
/// Enough for an interval of the 99th percentile.
const CRASHES: u32 = 400;
/// Where each needs a warm-up of more than this, fewer crashes are simulated. They still refute a
/// percentile that is far off.
const LONG_WARMUP: f64 = 600.0;
const CRASHES_AFTER_LONG_WARMUP: u32 = 80;
/// A length is survived unless more than this share of these trials causes a false positive.
const TRIALS: u32 = 50;
const HARMLESS_SHARE: f64 = 0.02;
/// A survived length is at least this share of the one that these trials show.
const SHARE_OF_TRUE_LENGTH: f64 = 0.75;
const TRIALS_FOR_RARE_HARM: u32 = 300;
/// These trials show more only once in a hundred times if the true share is harmless.
const HARMLESS_BY_CHANCE: f64 = 0.04;
/// The name of a promise, and the keys of its fault.
const PAUSE: (&str, &str) = ("survives_pause_s", "kind = 'pause', nodes");
const STALL: (&str, &str) = ("survives_stall_s", "kind = 'pause', scope = 'application', nodes");
const OUTAGE: (&str, &str) = ("survives_outage_s", "kind = 'partition', isolate");
/// Faults start within this many seconds, so that they meet everything periodic in every phase.
const WINDOW: f64 = 140.0;
/// "Any length" is tried with this many seconds.
const LONG_FAULT: f64 = 120.0;
/// At most this share of the promises may fail. No time may be wrong by more than a tenth.
const MAX_SHARE_BROKEN: f64 = 0.05;
const TIME_TOLERANCE: f64 = 0.1;

/// No promise may be far off. Those that are still a little off are listed in the `notice` of their
/// file, and all others must be kept.
#[test]
#[ignore = "long: run by .ci/all"]
fn plain_runs_keep_the_promises_where_they_once_failed() {
    let checked = for_each_past_failure(|generated| {
        let mut promises = try_promises(generated);
        if promises.is_empty() {
            promises = try_review_with_undetected_crash(generated);
        }
        assert!(!promises.is_empty(), "nothing is promised");
        let notice =
            generated.table.get("notice").and_then(toml::Value::as_str).unwrap_or_default();
        for Promise { what, is_kept, .. } in promises {
            let (name, _) = what.split_once(' ').expect("it begins with its name");
            assert_eq!(is_kept, !notice.contains(name), "{what}\n{notice}");
        }
    });
    assert!(!checked.is_empty());
}

#[test]
#[ignore = "long: run by .ci/all"]
fn plain_runs_keep_the_promises_of_tune() {
    judge_slice(&for_each_seed(slice(4, 0..20), with_goal, try_promises));
}

#[test]
#[ignore = "long: run by .ci/all"]
fn plain_runs_keep_the_promises_with_messages_of_other_sizes() {
    let generate = |seed| with_goal(seed).with_sizes();
    judge_slice(&for_each_seed(slice(2, 0..12), generate, try_promises));
}

#[test]
#[ignore = "long: run by .ci/all"]
fn plain_runs_keep_the_promises_of_tune_in_many_more_scenarios() {
    judge_slice(&for_each_seed(slice(4, 20..355), with_goal, try_promises));
}

/// The options for `tune` are in the key `try`, so that the file of a failure has them, too.
fn with_goal(seed: u64) -> Generated {
    let generated = Generated::for_tuning(seed);
    let Some(goal) = GOALS.get(seed as usize % SCENARIOS_PER_GOALS) else { return generated };
    generated.changed(&[], &format!("try = '{goal}'")).expect("any scenario can have this key")
}

/// A promise that is far off has failed before. A slice has so few promises that the number of
/// those that may be a little off is rounded up.
fn judge_slice(by_scenario: &[Vec<Promise>]) {
    if is_exhaustive() {
        return assert_most_are_kept(by_scenario);
    }
    let promises = Vec::from_iter(by_scenario.iter().flatten());
    let broken = count("broken promises", &promises, |one| !one.is_kept);
    assert!(broken <= (MAX_SHARE_BROKEN * promises.len() as f64).ceil());
}

/// Counts the bad promises, and prints each with the file of its scenario.
#[expect(clippy::print_stdout, reason = "the figures for the documents")]
fn count(what: &str, promises: &[&Promise], is_bad: fn(&Promise) -> bool) -> f64 {
    assert!(!promises.is_empty(), "nothing is promised");
    let bad = Vec::from_iter(promises.iter().filter(|one| is_bad(one)));
    println!("{what}: {} of {}", bad.len(), promises.len());
    for promise in &bad {
        println!("  {}; {}", promise.what, write_scenario(&promise.generated).display());
    }
    bad.len() as f64
}

pub(super) fn assert_most_are_kept(by_scenario: &[Vec<Promise>]) {
    let promises = Vec::from_iter(by_scenario.iter().flatten());
    let broken = count("broken promises", &promises, |one| !one.is_kept);
    assert!(broken <= MAX_SHARE_BROKEN * promises.len() as f64);

    let lengths = Vec::from_iter(promises.iter().copied().filter(|one| one.is_tight.is_some()));
    let cautious = count("too cautious", &lengths, |one| one.is_tight == Some(false));
    assert!(cautious <= MAX_SHARE_BROKEN * lengths.len() as f64);

    // Each scenario can have four. Caution is no way to keep them.
    assert!(2 * promises.len() >= 4 * by_scenario.len(), "only {} promises", promises.len());
}

pub(super) struct Promise {
    generated: Generated,
    pub what: String,
    pub is_kept: bool,
    /// It only seems broken in the first few trials, and many more show that it is kept.
    pub fails_by_chance: bool,
    /// For a survived length: whether a fault that is a third longer does harm.
    is_tight: Option<bool>,
}

/// A recommendation of `tune`, and the scenario that it is for.
pub(super) struct Recommendation {
    pub generated: Generated,
    pub json: Value,
}

/// `None` if `tune` finds no setting, or says that the cluster does not work.
fn recommendation_for(generated: &Generated, goal: &[&str]) -> Option<Recommendation> {
    let generated = with_conditions(generated);
    let answer = tune(&generated, goal);
    if answer["recommendation"].is_null() && !goal.is_empty() {
        assert_no_timeout_meets(&generated, goal);
    }
    let recommendation = Recommendation { generated, json: promised_in(&answer) };
    recommendation.json.is_object().then_some(recommendation)
}

/// The recommendation, or the reviewed setting if the cluster works with it.
pub(super) fn promised_in(answer: &Value) -> Value {
    let is_review = answer["verdict"].is_null() && answer["current"]["problem"].is_null();
    answer[if is_review { "current" } else { "recommendation" }].clone()
}

/// With conditions of its own, `tune` adds no built-in ones.
fn with_conditions(generated: &Generated) -> Generated {
    match generated.table.contains_key("conditions") {
        true => generated.clone(),
        false => generated
            .changed(&[], "conditions.name = 'own'")
            .expect("any scenario can have conditions"),
    }
}

fn tune(generated: &Generated, goal: &[&str]) -> Value {
    let output =
        hbsim_with_input(&generated.text(), &[&["tune", "-", "--format", "json"], goal].concat());
    serde_json::from_str(&output.stdout).expect(&output.stderr)
}

/// Reviews a grid of timeouts, without any search.
fn assert_no_timeout_meets(generated: &Generated, goal: &[&str]) {
    for other in GRID.iter().filter_map(|keys| generated.changed(&[], keys)) {
        let review = promised_in(&tune(&other, &[]));
        let number = |value: &Value| value.as_f64().unwrap_or(f64::INFINITY);
        let is_met = match goal {
            ["--detect", "12s"] => number(&review["detection"]["high"]) < 12.0,
            _ => [PAUSE, STALL, OUTAGE].iter().all(|(name, _)| number(&review[name]) > 6.0),
        };
        assert!(!is_met || review["warnings"] != json!([]), "{goal:?} is met by {review}");
    }
}

#[expect(clippy::print_stdout, reason = "all seeds take an hour, and should show their progress")]
fn try_promises(generated: &Generated) -> Vec<Promise> {
    let options = generated.table.get("try").and_then(toml::Value::as_str).unwrap_or_default();
    let goal = Vec::from_iter(options.split_whitespace());
    let Some(recommendation) = recommendation_for(generated, &goal) else { return Vec::new() };
    recommendation.assert_same_count();
    let promises = recommendation.try_times();
    for Promise { what, is_kept, .. } in &promises {
        println!("seed {}: {what}; kept: {is_kept}", generated.seed());
    }
    promises
}

/// One undetected crash makes a setting fail the trials, and chance decides whether they include
/// such a rare case. The table still has all figures, so plain runs must keep them.
fn try_review_with_undetected_crash(generated: &Generated) -> Vec<Promise> {
    assert!(!generated.table.contains_key("try"), "nothing is recommended");
    let generated = with_conditions(generated);
    let json = tune(&generated, &[])["current"].take();
    let problem = json["problem"].as_str().unwrap_or_default();
    assert!(problem.contains("undetected") && json["detection"]["high"].is_number(), "{json}");

    let review = Recommendation { generated, json };
    review.assert_same_count();
    review.try_times()
}

impl Recommendation {
    fn promise(&self, what: String, is_kept: bool) -> Promise {
        let generated = self.generated.clone();
        Promise { generated, what, is_kept, fails_by_chance: false, is_tight: None }
    }

    /// Each promised time in words, and whether plain runs keep it.
    pub(super) fn try_times(&self) -> Vec<Promise> {
        let stall = || self.try_survival(STALL);
        let promises = [
            self.try_detection(),
            self.json[STALL.0].is_number().then(stall).flatten(),
            self.try_survival(PAUSE),
            self.try_survival(OUTAGE),
            self.try_delay(),
            self.try_start(),
        ];
        promises.into_iter().flatten().collect()
    }

    /// A scenario with the recommended settings and another seed, and with further settings.
    fn scenario(&self, generated: &Generated, added: &str) -> Option<Scenario> {
        let settings =
            self.json["set"].as_array().expect("a list").iter().filter_map(Value::as_str);
        Some(generated.for_plain_runs().changed(&[], added)?.with_settings(settings))
    }

    /// The keys of a fault in the window after the warm-up, and of runs that last so much longer.
    fn with_fault(&self, keys: &str, rest: f64) -> String {
        let start = self.generated.for_plain_runs().scenario.warmup.seconds();
        let end = start + WINDOW;
        let duration = (start + WINDOW + rest).ceil();
        format!(
            "duration = '{duration}s'\n\
             faults = [{{ {keys}, at = {{ between = ['{start}s', '{end}s'] }} }}]"
        )
    }

    fn has_fault(&self, kind: &str) -> bool {
        self.generated.scenario.faults.iter().any(|fault| fault.kind() == kind)
    }

    /// The recurring faults of a monitor or a coordinator. `tune` says that its detection times
    /// leave them out.
    fn faults_of_observers(&self) -> Vec<&toml::Value> {
        let Generated { table, scenario, .. } = &self.generated;
        let cluster = scenario.cluster();
        let written = table.get("faults").and_then(toml::Value::as_array).into_iter().flatten();
        let written = written.filter(|keys| !is_of_kind(keys, &["none"]));

        let mut faults = Vec::new();
        for (keys, fault) in written.zip(scenario.own_faults()) {
            if cluster.non_members() > 0
                && fault.implementation().affects_observers(&cluster)
                && fault.period().or(fault.fixed_period()).is_some()
            {
                faults.push(keys);
            }
        }
        faults
    }

    /// The scenario keeps the faults that the detection time covers, but its failures are replaced
    /// by one that lasts.
    fn with_lasting_failure(&self, rest: f64) -> Scenario {
        let has_leader = ["leader", "lease"].contains(&self.generated.scenario.topology.kind());
        let kind = if self.has_fault("hang") { "hang" } else { "crash" };
        let crash = format!(
            "kind = '{kind}', nodes = '{}'",
            if has_leader { "leader" } else { "random:1" }
        );
        let failure = self.with_fault(&crash, rest);
        let left_out = self.faults_of_observers();
        let without_failures = self.generated.without_faults(|fault| {
            is_of_kind(fault, &["hang", "crash"]) || left_out.contains(&fault)
        });
        self.scenario(&without_failures, &failure).expect("any node can crash")
    }

    fn try_detection(&self) -> Option<Promise> {
        let promised = self.json["detection"]["high"].as_f64()?;
        let scenario = self.with_lasting_failure(3.0 * promised);
        let is_slow = scenario.warmup.seconds() > LONG_WARMUP;
        let runs = first_runs(&scenario, if is_slow { CRASHES_AFTER_LONG_WARMUP } else { CRASHES });
        // A crash that recurs may be too rare for these runs.
        let found = Bounds::from(Some(Estimates::of(&runs).get(Metric::DetectionP99)?));
        let what = format!("detection within {promised} s, but {found:?}");
        assert!(found.low <= (1.0 + TIME_TOLERANCE) * promised, "{what}");
        Some(self.promise(what, found.low <= promised))
    }

    fn try_survival(&self, (name, fault): (&str, &str)) -> Option<Promise> {
        // A fault that the preset does not simulate is missing, and any length is `null`.
        let promised = self.json.get(name)?.as_f64().unwrap_or(LONG_FAULT);
        if promised == 0.0 {
            return None;
        }
        let share = self.worst_share(fault, promised, TRIALS, any_harm);
        let what = format!("{name} = {promised}, but a share of {share} is harmful");
        let mut fails_by_chance = false;
        if share > HARMLESS_SHARE {
            // So few trials exceed a harmless share by chance. More must show how bad it is.
            let share_of = |length, trials| self.worst_share(fault, length, trials, any_harm);
            let shorter = (1.0 - TIME_TOLERANCE) * promised;
            assert!(is_harmless(|trials| share_of(shorter, trials)), "{what}");
            assert!(
                share_of(promised, TRIALS_FOR_RARE_HARM) <= HARMLESS_BY_CHANCE,
                "beyond chance: {what}"
            );
            fails_by_chance = is_harmless(|trials| share_of(promised, trials));
        }

        // Mostly a few trials show the harm. A stall may only have been assumed to matter.
        let is_tight = (self.json[name].is_number() && name != STALL.0).then(|| {
            [TRIALS / 10, TRIALS, TRIALS_FOR_RARE_HARM].into_iter().any(|trials| {
                self.worst_share(fault, promised / SHARE_OF_TRUE_LENGTH, trials, all_harm) > 0.0
            })
        });
        Some(Promise { is_tight, fails_by_chance, ..self.promise(what, share <= HARMLESS_SHARE) })
    }

    /// A node whose round trips take the promised time longer is not declared dead.
    fn try_delay(&self) -> Option<Promise> {
        let promised = self.json["survives_slow_s"].as_f64().filter(|length| *length > 0.0)?;
        let share_of = |round_trip: f64, trials| {
            let fault = format!(
                "kind = 'degrade', added_latency = '{:.4}s', nodes = 'random:1'",
                round_trip / 2.0
            );
            let length = round_trip + self.json["detection"]["value"].as_f64()?;
            self.harmful_share(&fault, length, trials, any_harm)
        };

        let share = share_of(promised, TRIALS)?;
        let what = format!("survives_slow_s = {promised}, but a share of {share} is harmful");
        if share > HARMLESS_SHARE {
            let shorter = (1.0 - TIME_TOLERANCE) * promised;
            assert!(
                is_harmless(|trials| share_of(shorter, trials).expect("it has members")),
                "{what}"
            );
        }
        Some(self.promise(what, share <= HARMLESS_SHARE))
    }

    /// A node that needs the promised time to start is not killed again.
    fn try_start(&self) -> Option<Promise> {
        let promised = self.json["survives_start_s"].as_f64().filter(|length| *length > 0.0)?;
        let alone = self.generated.without_faults(|_| true).without_loss();
        let timeout = self.json["detection"]["value"].as_f64()?;
        let keys = self.with_fault(
            "kind = 'crash', nodes = 'random:1'",
            2.0 * (timeout + promised) + LONG_FAULT,
        );
        let looping_share = |startup: f64| {
            let scenario =
                self.scenario(&alone, &format!("{keys}\ncluster.startup = '{startup:.4}s'"))?;
            let loops = |run: &&RunRecord| run.outcome.restarts.unwrap_or_default().repeated > 0;
            Some(
                first_runs(&scenario, TRIALS).iter().filter(loops).count() as f64
                    / f64::from(TRIALS),
            )
        };

        let share = looping_share(promised)?;
        let what = format!("survives_start_s = {promised}, but a share of {share} loops");
        let is_tight = looping_share(promised / SHARE_OF_TRUE_LENGTH).map(|share| share > 0.0);
        Some(Promise { is_tight, ..self.promise(what, share <= HARMLESS_SHARE) })
    }

    /// The harm that the fault adds to a trial, for the worst role.
    fn worst_share(&self, fault: &str, length: f64, trials: u32, harm: Harm) -> f64 {
        let roles = ["random:1", "leader", "m0", "g0", "c-east-0", "c-0-0"].into_iter();
        // `tune` gives the loss of a monitor that has a successor a row of its own.
        let admits_harm = self.json["harmful_takeovers"].as_f64() > Some(0.0);
        let advised = self.scenario(&self.generated, "");
        let length_for_monitor = match advised.and_then(|one| one.monitor_replaced_after()) {
            Some(limit) if admits_harm => length.min((1.0 - TIME_TOLERANCE) * limit.seconds()),
            _ => length,
        };
        roles
            .filter_map(|nodes| {
                let length = if nodes == "m0" { length_for_monitor } else { length };
                self.harmful_share(&format!("{fault} = '{nodes}'"), length, trials, harm)
            })
            .reduce(f64::max)
            .expect("every cluster has members")
    }

    /// The promise is for a single fault, without chance losses. `None` if the cluster has no such
    /// node.
    fn harmful_share(&self, fault: &str, length: f64, trials: u32, harm: Harm) -> Option<f64> {
        // A fault that lasts can lose packets by chance, too.
        let is_left_out = |fault: &toml::Value| {
            ["mtbf", "every", "period", "loss"].iter().any(|key| fault.get(key).is_some())
        };
        let alone = self.generated.without_faults(is_left_out).without_loss();
        let with_length = |seconds: f64| {
            let keys = self
                .with_fault(&format!("{fault}, for = '{seconds:.4}s'"), length + LONG_FAULT / 2.0);
            Some(first_runs(&self.scenario(&alone, &keys)?, trials))
        };
        let harmed = |runs: &[RunRecord]| runs.iter().map(harm).sum::<u64>() as f64;
        let with = harmed(&with_length(length)?);
        // Late packets can cause false positives without the fault, too.
        let without = if with > 0.0 { harmed(&with_length(1e-4)?) } else { 0.0 };
        Some((with - without) / f64::from(trials))
    }

    /// The false positives are exactly those of the first run of the scenario.
    fn assert_same_count(&self) {
        let settings = self.json["set"].as_array().expect("a list").iter();
        let scenario = self.generated.with_settings(settings.filter_map(Value::as_str));
        let run = &first_runs(&scenario, 1)[0];

        let stated = ["false_positives", "simulated_s"].map(|key| self.json[key].as_f64());
        assert_eq!(stated, [run.outcome.false_positives as f64, run.counted_s].map(Some));
    }
}

/// Whether the share of harmful trials is harmless. If chance can explain the excess, ten times as
/// many trials decide.
fn is_harmless(share_in: impl Fn(u32) -> f64) -> bool {
    let share = share_in(TRIALS_FOR_RARE_HARM);
    share <= HARMLESS_SHARE
        || (share <= HARMLESS_BY_CHANCE && share_in(10 * TRIALS_FOR_RARE_HARM) <= HARMLESS_SHARE)
}

type Harm = fn(&RunRecord) -> u64;

/// It shows the harm of a fault even if every run has false positives without it.
fn all_harm(RunRecord { outcome, .. }: &RunRecord) -> u64 {
    outcome.false_positives + outcome.leadership.unwrap_or_default().unnecessary_elections
}

fn any_harm(run: &RunRecord) -> u64 {
    all_harm(run).min(1)
}

fn is_of_kind(fault: &toml::Value, kinds: &[&str]) -> bool {
    fault["kind"].as_str().is_some_and(|kind| kinds.contains(&kind))
}
