//! In gossip, phi and bertier store no heartbeats if their window cannot fill. The engine must
//! therefore know the most heartbeats of a node, even of one that restarts all the time.

use std::panic::{AssertUnwindSafe, catch_unwind};

use hbsim_engine::protocol::{RandomPurpose, RandomStreams};
use hbsim_test_support::generated::on_all_cores;
use hbsim_test_support::runs::{first_runs, read_with};

/// The heartbeats of a node that never restarts: one for each second of a run.
const STEADY_HEARTBEATS: u32 = 30;

/// A scenario in which n0 restarts again and again. n1 is paused meanwhile, and then reads all
/// heartbeats that have waited. Also returns how often n0 can restart.
fn crash_loop(seed: u64) -> (String, u32) {
    let mut random = RandomStreams::new(seed, 0).of(RandomPurpose::PeerChoice).at(0, 0);
    let mut pick = |choices: &[&'static str]| choices[random.below(choices.len() as u32) as usize];

    let detector = pick(&["phi", "bertier"]);
    let phase = pick(&["random", "aligned"]);
    let exchange = pick(&["push", "pull", "push-pull", "digests"]);
    let schedule = pick(&["fixed-rate", "fixed-delay"]);
    let period_ms = pick(&["100", "300", "750", "1500"]);
    let restarts = match pick(&["crash", "leave", "action"]) {
        // Probation keeps n0 marked down. The pause of n1 is too late to get it restarted, too.
        "action" => format!(
            "faults = [{{ kind = 'crash', nodes = 'n0', at = '1s' }},
                {{ kind = 'pause', nodes = 'n1', at = '17s', for = '12s' }}]
            actions.restart = {{ after = '13s', takes = '1ms', again_after = '{period_ms}ms' }}
            verdict.probation = '1m'"
        ),
        kind => format!(
            "faults = [{{ kind = '{kind}', nodes = 'n0', every = '{period_ms}ms', for = '1ms' }},
                {{ kind = 'pause', nodes = 'n1', at = '1s', for = '28s' }}]"
        ),
    };

    let text = format!(
        "duration = '{STEADY_HEARTBEATS}s'
        cluster.nodes = 4
        detector.kind = '{detector}'
        {restarts}
        [topology]
        kind = 'gossip'
        phase = '{phase}'
        exchange = '{exchange}'
        schedule = '{schedule}'"
    );
    let period_ms: u32 = period_ms.parse().expect("a number");
    (text, STEADY_HEARTBEATS * 1000 / period_ms)
}

/// A window that stores nothing panics if it fills after all.
#[test]
fn no_window_that_stores_nothing_gets_full_in_a_crash_loop() {
    let outcome = on_all_cores(Vec::from_iter(0..100), |seed| {
        let (text, restarts) = crash_loop(seed);
        // The smallest window that stores nothing is the first to fill. It is among these.
        for heartbeats in [STEADY_HEARTBEATS, STEADY_HEARTBEATS + restarts] {
            for window in heartbeats..heartbeats + 6 {
                let scenario = read_with(&text, &[&format!("detector.window={window}")]);
                catch_unwind(AssertUnwindSafe(|| first_runs(&scenario, 3)))
                    .map_err(|_| format!("window = {window} in\n{text}"))?;
            }
        }
        Ok(())
    });
    outcome.unwrap_or_else(|cases| panic!("{cases}"));
}
