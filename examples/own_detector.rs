//! Tries a detector of your own: `cargo run --release --example own_detector`.
//!
//! It allows one more second after each heartbeat that was late.

use std::error::Error;
use std::path::Path;

use hbsim::Simulation;
use hbsim::config::Document;
use hbsim::engine::traits::{Detector, HeartbeatArrival};
use hbsim::metrics::Metric;
use hbsim::scenario::Scenario;
use hbsim::units::time::{Span, Time};

const SCENARIO: &str = r#"
    duration = "1h"
    replications = 20
    cluster = { nodes = 20 }
    topology = { kind = "centralized", interval = "1s" }
    detector = { kind = "timeout", timeout = "3s" }
    network = { loss = 0.05 }
    faults = [{ kind = "crash", nodes = "each", at = { between = ["30m", "40m"] }, for = "2m" }]
"#;

#[derive(Clone)]
struct GrowingTimeout {
    timeout: Span,
}

/// What is remembered for each pair of observer and subject.
struct History {
    last_heartbeat: Time,
    timeout: Span,
}

impl Detector for GrowingTimeout {
    type History = History;

    fn start(&self, now: Time) -> History {
        History { last_heartbeat: now, timeout: self.timeout }
    }

    fn heartbeat_received(&self, history: &mut History, heartbeat: HeartbeatArrival) {
        if heartbeat.arrived > history.last_heartbeat + history.timeout {
            history.timeout += Span::from_secs(1);
        }
        history.last_heartbeat = heartbeat.arrived;
    }

    fn deadline(&self, history: &History) -> Time {
        history.last_heartbeat + history.timeout
    }

    fn silent_since(&self, history: &History) -> Time {
        history.last_heartbeat
    }
}

#[expect(clippy::print_stdout, reason = "an example prints its results")]
fn main() -> Result<(), Box<dyn Error>> {
    let document = Document::parse("example", SCENARIO)?;
    let scenario = Scenario::read(&document, Path::new("."))?;
    let detector = GrowingTimeout { timeout: Span::from_secs(3) };
    for (name, summary) in [
        ("fixed timeout", Simulation::new(&scenario).run()),
        ("own detector", Simulation::new(&scenario).with_detector(&detector).run()),
    ] {
        let value = |metric| summary.estimate(metric).map_or(0.0, |estimate| estimate.value);
        println!(
            "{name}: crashes are detected after {:.2} s, {:.1} wrong opinions per pair and day",
            value(Metric::DetectionMean),
            value(Metric::WrongOpinionsPerPairDay),
        );
    }
    Ok(())
}

#[test]
fn the_detector_of_the_scenario_gives_the_same_summary_either_way() {
    let document = Document::parse("example", SCENARIO).expect("it is valid");
    let scenario = Scenario::read(&document, Path::new(".")).expect("it is valid");
    let timeout = scenario.detector.kind.detector();
    let digest = Simulation::new(&scenario).run().digest;
    assert_eq!(digest, Simulation::new(&scenario).with_detector(&timeout).run().digest);
    let detector = GrowingTimeout { timeout: Span::from_secs(3) };
    assert_ne!(digest, Simulation::new(&scenario).with_detector(&detector).run().digest);
}
