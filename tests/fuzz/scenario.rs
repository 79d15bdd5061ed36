//! Any text gives a report, or errors that point into the text.

#![no_main]

use hbsim::{Request, ScenarioInput};
use hbsim_base::config::Document;
use hbsim_fuzz::{show, small_session};
use hbsim_sim::sweep::Sweep;

/// All cells are read before a sweep starts, which rightly takes long for millions.
const MAX_CELLS: u64 = 50;

libfuzzer_sys::fuzz_target!(|text: &str| {
    let scenario = ScenarioInput { replications: Some(1), ..ScenarioInput::new("fuzz.toml", text) };
    let sweep = Document::parse("fuzz.toml", text)
        .and_then(|mut document| Sweep::extract(&mut document, &[], &[]));
    let request = match sweep.map(|sweep| sweep.combinations()) {
        Ok(2..=MAX_CELLS) | Err(_) => {
            Request::Sweep { scenario, axes: Vec::new(), filters: Vec::new() }
        }
        Ok(_) => Request::Run { scenario, traffic: false },
    };
    let answer = small_session().answer(&request);
    if let Err(error) = &answer {
        for diagnostic in error.diagnostics() {
            let place = diagnostic.range().and_then(|range| text.get(range));
            assert!(diagnostic.source() != Some("fuzz.toml") || place.is_some(), "{diagnostic:?}");
        }
    }
    show(answer);
});
