//! The laws of common sense hold with more than two faults, and with all other settings.

use hbsim_engine::protocol::mix;
use hbsim_test_support::generated::{FEW, Generated, MANY, for_each_scenario};
use hbsim_test_support::runs::{all_runs, first_run};
use hbsim_test_support::slice::slice;

use crate::laws::{Check, Fault, Kind, NEVER, Setting};

const FAULTS: usize = 4;
/// The backoff of TCP, a rate limit, and a detector that has learned from the faults all need
/// minutes to recover.
const LATE: [&str; 2] = ["duration=16m", "warmup=15m"];

#[test]
fn the_laws_hold() {
    check(FEW);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_laws_hold_in_many_more_scenarios() {
    check(slice(2000, MANY));
}

fn check(seeds: impl IntoIterator<Item = u64>) {
    let were_quiet = for_each_scenario(seeds, Generated::anywhere, |generated| {
        let mut faults = draw_faults(generated);
        let list = Vec::from_iter(faults.iter().map(Fault::to_string)).join(", ");
        let must_hold = |law: Check| {
            if let Err(reason) = law {
                panic!("seed {}, with the further faults [{list}]: {reason}", generated.seed());
            }
        };

        let setting = setting_of(generated);
        let Fault { start, end, .. } = faults[0];
        must_hold(setting.spelling_does_not_matter(&faults, start.midpoint(end.min(2 * start))));
        faults.sort_by_key(|fault| fault.start);
        must_hold(setting.past_does_not_change(&faults[..FAULTS - 1], faults[FAULTS - 1]));

        let Some(quiet) = quiet_variant(generated, &faults) else { return false };
        let mut healing = setting_of(&quiet).everything_heals(&faults, &LATE);
        // Each missed deadline starts a probation anew, so only a node without one must come back.
        if healing.is_err() && misses_deadlines(&quiet) {
            let forgiving = quiet.changed(&["verdict.probation", "verdict.successes"], "");
            healing = setting_of(&forgiving.expect("it is valid")).everything_heals(&faults, &LATE);
        }
        if healing.is_err() && makes_rare_mistakes(&quiet) {
            return false;
        }
        must_hold(healing);
        true
    });
    assert!(3 * were_quiet.iter().filter(|was_quiet| **was_quiet).count() >= were_quiet.len());
}

/// The random numbers of the conditions depend on how many faults come before them. So empty faults
/// hold the places of those that the laws add, and of the second part of a split one.
fn setting_of(generated: &Generated) -> Setting {
    let mut table: toml::Table = generated.text().parse().expect("it is TOML");
    let faults = table.entry("faults").or_insert(toml::Value::Array(Vec::new()));
    let faults = faults.as_array_mut().expect("the faults are a list");
    let own_faults = faults.len();
    faults.resize(own_faults + FAULTS + 1, toml::toml! { kind = "none" }.into());
    Setting { text: table.to_string(), own_faults }
}

/// Faults that this scenario accepts. They have few targets and times, so that they often meet.
fn draw_faults(generated: &Generated) -> Vec<Fault> {
    const TARGETS: [&str; 8] = ["n0", "n0", "n1", "m0", "m1", "g0", "c-east-0", "leader"];
    const LENGTHS: [u64; 6] = [2, 5, 5, 10, 30, NEVER];

    let mut state = generated.seed();
    let mut below = |limit: usize| {
        state = mix(state.wrapping_add(1));
        (state % limit as u64) as usize
    };
    let mut faults = Vec::new();
    while faults.len() < FAULTS {
        let kind = Kind::ALL[below(Kind::ALL.len())];
        let target = TARGETS[below(TARGETS.len())];
        let start = 20 + 5 * below(8) as u64;
        let end = start.saturating_add(LENGTHS[below(LENGTHS.len())]);
        let fault = Fault { kind, target, start, end };
        let list = Vec::from_iter(faults.iter().chain([&fault]).map(Fault::to_string)).join(", ");
        if generated.changed(&[], &format!("faults = [{list}]")).is_some() {
            faults.push(fault);
        }
    }
    faults
}

/// The scenario without its own faults, its packet loss and its actions. `None` if observers still
/// make mistakes, because then there is damage that no fault has caused.
fn quiet_variant(generated: &Generated, faults: &[Fault]) -> Option<Generated> {
    let mut removed = vec!["faults", "conditions", "actions", "clients", "network.between_regions"];
    // An alarm without a rate stops all verdicts on purpose, for as long as many nodes are dead.
    if let Some(limit) = generated.table.get("verdict").and_then(|verdict| verdict.get("limit"))
        && limit.get("alarm").is_some()
        && limit.get("alarm_rate").is_none()
    {
        removed.push("verdict.limit");
    }
    let quiet = generated.changed(&removed, "")?.without_loss();

    // Gossip that is sent to the dead is wasted, so the survivors make more mistakes by chance.
    let is_gossip = quiet.scenario.topology.kind() == "gossip";
    let lasting =
        Vec::from_iter(faults.iter().copied().filter(|fault| is_gossip && fault.end == NEVER));
    let outcome = first_run(&setting_of(&quiet).with(&lasting, &["duration=1h"])).outcome;
    (outcome.wrong_opinion_nanos == 0 && outcome.false_downtime_nanos == 0).then_some(quiet)
}

/// Whether live nodes are suspected even without faults. If the next heartbeat always comes before
/// the confirmation, no metric shows that.
fn misses_deadlines(quiet: &Generated) -> bool {
    let Some(hasty) = quiet.changed(&["verdict.confirm_after", "verdict.confirm_jitter"], "")
    else {
        return false;
    };
    first_run(&setting_of(&hasty).with(&[], &[])).outcome.wrong_opinion_nanos > 0
}

/// Gossip takes random paths, so one quiet hour does not rule out a mistake without any fault.
fn makes_rare_mistakes(quiet: &Generated) -> bool {
    let scenario = setting_of(quiet).with(&[], &["duration=1h", "replications=20"]);
    scenario.topology.kind() == "gossip"
        && all_runs(&scenario).iter().any(|run| run.outcome.false_positives > 0)
}
