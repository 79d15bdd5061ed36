//! A log is either rejected, or it gives valid conditions.

#![no_main]

use hbsim::{ConditionsInput, InputFile, Request, ScenarioInput};
use hbsim_fuzz::small_session;

const SCENARIO: &str =
    "duration = '10s'\ncluster.nodes = 1\ntopology.kind = 'centralized'\ndetector.kind = 'misses'";

libfuzzer_sys::fuzz_target!(|text: &str| {
    let log = InputFile::new("fuzz.log", text);
    let logs = [log.clone(), log];
    for (ping, gc) in [(&logs[..1], &logs[..0]), (&logs[..0], &logs[..1]), (&logs[..], &logs[..])] {
        let Ok(conditions) = ConditionsInput::from_logs(ping, gc, None) else { continue };
        let scenario =
            ScenarioInput { replications: Some(1), ..ScenarioInput::new("small", SCENARIO) };
        let measured = ScenarioInput { conditions: Some(conditions), ..scenario };
        small_session()
            .answer(&Request::Check { scenario: measured })
            .expect("the conditions are valid");
    }
});
