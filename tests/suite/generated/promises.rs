//! Plain runs keep what `tune` promises: the detection time, the faults that a node survives, and
//! the false positives.

use hbsim::Metric;
use hbsim::internals::{Bounds, Estimates, RunControl, RunRecord, Scenario, run_alone};
use serde_json::Value;

use super::rates::{beyond_reach, count_false_positives};
use super::{Generated, are_rare, for_each_scenario};
use crate::program::hbsim_with_input;
use crate::slice::{is_exhaustive, slice};

/// Most scenarios get a review, which is the first step of every search, too.
const GOALS: [&[&str]; 3] =
    [&["--detect", "12s"], &["--survive", "6s"], &["--false-positives", "1/hour"]];
/// So many scenarios share these goals. The number has no divisor in common with that of the
/// topologies.
const SCENARIOS_PER_GOALS: usize = 11;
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
/// The name of a promise, and the keys of its fault.
const PAUSE: (&str, &str) = ("survives_pause_s", "kind = 'pause', nodes");
const OUTAGE: (&str, &str) = ("survives_outage_s", "kind = 'partition', isolate");
/// Faults start within this many seconds, so that they meet everything periodic in every phase.
const WINDOW: f64 = 140.0;
/// "Any length" is tried with this many seconds.
const LONG_FAULT: f64 = 120.0;
/// The plain runs for a rate send about this many messages.
const MESSAGES: f64 = 5e5;
/// At most this share of the promises may fail. No time may be wrong by more than a tenth, and no
/// rate by a factor of 3.
const MAX_SHARE_BROKEN: f64 = 0.05;
const TIME_TOLERANCE: f64 = 0.1;
const FAR_TOO_LOW: f64 = 3.0;

/// Scenarios of SWIM over TCP whose promises were far off. Each has a test of its own.
const ONCE_FAILED: [u64; 3] = [56, 96, 256];

#[test]
#[ignore = "long: run by .ci/all"]
fn plain_runs_keep_the_promises_of_tune() {
    assert_most_are_kept(&check_promises(0..5));
}

#[test]
#[ignore = "long: run by .ci/all"]
fn swim_keeps_the_promises_with_a_long_outage() {
    assert!(!check_promises([56])[0].is_empty());
}

#[test]
#[ignore = "long: run by .ci/all"]
fn swim_keeps_the_promises_with_a_lossy_link() {
    assert!(!check_promises([96])[0].is_empty());
}

#[test]
#[ignore = "long: run by .ci/all"]
fn swim_keeps_the_promises_with_a_short_outage() {
    assert!(!check_promises([256])[0].is_empty());
}

#[test]
#[ignore = "long: run by .ci/all"]
fn plain_runs_keep_the_promises_of_tune_in_many_more_scenarios() {
    let by_scenario =
        check_promises(slice(12, (5..305).filter(|seed| !ONCE_FAILED.contains(seed))));
    assert!(by_scenario.iter().any(|promises| !promises.is_empty()));
    if is_exhaustive() {
        assert_most_are_kept(&by_scenario);
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn a_fault_that_is_a_third_longer_than_the_survived_one_does_harm() {
    let seeds = if is_exhaustive() { 0..300 } else { 0..20 };
    let lengths = for_each_scenario(seeds, Generated::for_long_term, |generated| {
        let Some(found) = recommendation_for(generated) else { return Vec::new() };
        Vec::from_iter([PAUSE, OUTAGE].into_iter().filter_map(|(name, fault)| {
            let survived = found.json[name].as_f64().filter(|length| *length > 0.0)?;
            let does_harm =
                found.worst_share(fault, survived / SHARE_OF_TRUE_LENGTH, TRIALS_FOR_RARE_HARM)
                    > 0.0;
            Some((!does_harm).then(|| (generated.seed(), format!("{name} = {survived}"))))
        }))
    })
    .concat();
    let cautious = Vec::from_iter(lengths.iter().flatten().cloned());
    assert!(
        lengths.len() >= 20 && are_rare("too cautious", &cautious, lengths.len(), MAX_SHARE_BROKEN)
    );
}

/// Fails if a promise is far off.
fn check_promises(seeds: impl IntoIterator<Item = u64>) -> Vec<Vec<Promise>> {
    for_each_scenario(seeds, Generated::for_long_term, try_promises)
}

fn assert_most_are_kept(by_scenario: &[Vec<Promise>]) {
    let promises: Vec<&Promise> = by_scenario.iter().flatten().collect();
    let broken: Vec<_> = promises
        .iter()
        .filter(|one| !one.is_kept)
        .map(|one| (one.seed, one.what.clone()))
        .collect();
    assert!(are_rare("broken promises", &broken, promises.len(), MAX_SHARE_BROKEN));
    // Each scenario can have four. Caution is no way to keep them.
    assert!(2 * promises.len() >= 4 * by_scenario.len(), "only {} promises", promises.len());
}

struct Promise {
    seed: u64,
    what: String,
    is_kept: bool,
}

/// A recommendation of `tune`, and the scenario that it is for.
pub(super) struct Recommendation {
    pub generated: Generated,
    pub json: Value,
}

/// `None` if `tune` finds no setting, or says that the cluster does not work.
fn recommendation_for(generated: &Generated) -> Option<Recommendation> {
    // With conditions of its own, `tune` adds no built-in ones.
    let generated = match generated.table.contains_key("conditions") {
        true => generated.clone(),
        false => generated
            .changed(&[], "conditions.name = 'own'")
            .expect("any scenario can have conditions"),
    };
    let goal =
        GOALS.get(generated.seed() as usize % SCENARIOS_PER_GOALS).copied().unwrap_or_default();
    let output =
        hbsim_with_input(&generated.text(), &[&["tune", "-", "--format", "json"], goal].concat());
    let answer: Value = serde_json::from_str(&output.stdout).expect(&output.stderr);
    let recommendation = Recommendation { generated, json: answer["recommendation"].clone() };
    recommendation.json.is_object().then_some(recommendation)
}

fn try_promises(generated: &Generated) -> Vec<Promise> {
    let Some(recommendation) = recommendation_for(generated) else { return Vec::new() };
    let promises = recommendation.try_times().into_iter().chain(recommendation.try_rate());
    let seed = recommendation.generated.seed();
    promises.map(|(what, is_kept)| Promise { seed, what, is_kept }).collect()
}

impl Recommendation {
    /// Each promised time in words, and whether plain runs keep it.
    pub(super) fn try_times(&self) -> Vec<(String, bool)> {
        let stall = || {
            self.try_survival("survives_stall_s", "kind = 'pause', scope = 'application', nodes")
        };
        let promises = [
            self.try_detection(),
            self.json["survives_stall_s"].is_number().then(stall).flatten(),
            self.try_survival(PAUSE.0, PAUSE.1),
            self.try_survival(OUTAGE.0, OUTAGE.1),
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
        let (end, duration) = (start + WINDOW, (start + WINDOW + rest).ceil());
        format!(
            "duration = '{duration}s'\n\
             faults = [{{ {keys}, at = {{ between = ['{start}s', '{end}s'] }} }}]"
        )
    }

    fn has_fault(&self, kind: &str) -> bool {
        self.generated.scenario.faults.iter().any(|fault| fault.kind() == kind)
    }

    /// The scenario keeps its faults, but its failures are replaced by one that lasts.
    fn try_detection(&self) -> Option<(String, bool)> {
        let promised = self.json["detection"]["high"].as_f64()?;
        let has_leader = ["leader", "lease"].contains(&self.generated.scenario.topology.kind());
        let kind = if self.has_fault("hang") { "hang" } else { "crash" };
        let crash = format!(
            "kind = '{kind}', nodes = '{}'",
            if has_leader { "leader" } else { "random:1" }
        );
        let failure = self.with_fault(&crash, 3.0 * promised);
        let scenario = self
            .scenario(
                &self.generated.without_faults(|fault| is_of_kind(fault, &["hang", "crash"])),
                &failure,
            )
            .expect("any node can crash");
        let is_slow = scenario.warmup.seconds() > LONG_WARMUP;
        let runs = simulate(&scenario, if is_slow { CRASHES_AFTER_LONG_WARMUP } else { CRASHES });
        // A crash that recurs may be too rare for these runs.
        let found = Bounds::from(Some(Estimates::of(&runs).get(Metric::DetectionP99)?));
        let what = format!("detection within {promised} s, but {found:?}");
        assert!(found.low <= (1.0 + TIME_TOLERANCE) * promised, "{what}");
        Some((what, found.low <= promised))
    }

    fn try_survival(&self, name: &str, fault: &str) -> Option<(String, bool)> {
        let promised =
            Some(self.json[name].as_f64().unwrap_or(LONG_FAULT)).filter(|length| *length > 0.0)?;
        let harmful_share = |length| self.worst_share(fault, length, TRIALS);
        let share = harmful_share(promised);
        let what = format!("{name} = {promised}, but a share of {share} is harmful");
        assert!(
            share <= HARMLESS_SHARE
                || harmful_share((1.0 - TIME_TOLERANCE) * promised) <= HARMLESS_SHARE,
            "{what}"
        );
        Some((what, share <= HARMLESS_SHARE))
    }

    /// The share of the trials with harm, for the worst role.
    fn worst_share(&self, fault: &str, length: f64, trials: u32) -> f64 {
        let roles = ["random:1", "leader", "m0", "g0"].into_iter();
        roles
            .filter_map(|nodes| self.harmful_share(&format!("{fault} = '{nodes}'"), length, trials))
            .reduce(f64::max)
            .expect("every cluster has members")
    }

    /// The promise is for a single fault, without chance losses. `None` if the cluster has no such
    /// node.
    fn harmful_share(&self, fault: &str, length: f64, trials: u32) -> Option<f64> {
        // A fault that lasts can lose packets by chance, too.
        let is_left_out = |fault: &toml::Value| {
            ["mtbf", "every", "period", "loss"].iter().any(|key| fault.get(key).is_some())
        };
        let alone = self.generated.without_faults(is_left_out).without_loss();
        let with_length = |seconds: f64| {
            let keys = self
                .with_fault(&format!("{fault}, for = '{seconds:.4}s'"), length + LONG_FAULT / 2.0);
            Some(simulate(&self.scenario(&alone, &keys)?, trials))
        };
        let harmed = |runs: &[RunRecord]| {
            runs.iter()
                .filter(|run| {
                    run.outcome.false_positives
                        + run.outcome.leadership.unwrap_or_default().unnecessary_elections
                        > 0
                })
                .count() as f64
        };
        let with = harmed(&with_length(length)?);
        // Late packets can cause false positives without the fault, too.
        let without = if with > 0.0 { harmed(&with_length(1e-4)?) } else { 0.0 };
        Some((with - without) / f64::from(trials))
    }

    fn try_rate(&self) -> Option<(String, bool)> {
        let rate = &self.json["false_positives"];
        let seconds = if rate["unit"] == "per hour" { 3600.0 } else { 30.0 * 86_400.0 };
        let promised = rate["high"].as_f64()?
            + seconds * beyond_reach(self.json["no_coincidence_in_s"].as_f64());
        let counted = count_false_positives(
            &self.scenario(&self.generated, "").expect("nothing is changed"),
            MESSAGES,
        )
        .per_s
        .times(seconds);
        let what = format!("at most {promised} false positives, but {counted:?}");
        assert!(counted.low <= FAR_TOO_LOW * promised, "{what}");
        Some((what, counted.low <= promised))
    }
}

fn simulate(scenario: &Scenario, runs: u32) -> Vec<RunRecord> {
    (0..runs)
        .map(|run| run_alone(scenario, run, &RunControl::default()).expect("nothing stops it"))
        .collect()
}

fn is_of_kind(fault: &toml::Value, kinds: &[&str]) -> bool {
    fault["kind"].as_str().is_some_and(|kind| kinds.contains(&kind))
}
