//! Tries a detector of your own: `cargo run --release --example own_detector`.
//!
//! It allows one more second after each heartbeat that was late.

use hbsim_sim::{Detector, Error, HeartbeatArrival, Metric, Scenario, Span, Time};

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
    growth: Span,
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
            history.timeout += self.growth;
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
fn main() -> Result<(), Error> {
    let scenario = Scenario::from_toml(SCENARIO)?;
    let detector = GrowingTimeout { timeout: Span::from_secs(3), growth: Span::from_secs(1) };
    for (name, estimates) in
        [("fixed timeout", scenario.run()?), ("own detector", scenario.run_with(&detector)?)]
    {
        let value = |metric| estimates.value(metric).expect("the scenario has this metric");
        println!(
            "{name}: crashes are detected after {:.2} s, {:.1} wrong opinions per pair and day",
            value(Metric::DetectionMean),
            value(Metric::WrongOpinionsPerPairDay)
        );
    }
    Ok(())
}

#[test]
fn only_a_timeout_that_does_not_grow_gives_the_results_of_the_scenario() -> Result<(), Error> {
    let scenario = Scenario::from_toml(SCENARIO)?;
    let fixed = scenario.run()?;
    for (growth, is_same) in [(0, true), (1, false)] {
        let detector =
            GrowingTimeout { timeout: Span::from_secs(3), growth: Span::from_secs(growth) };
        let own = scenario.run_with(&detector)?;
        assert_eq!(
            Metric::ALL.iter().all(|metric| own.get(*metric) == fixed.get(*metric)),
            is_same
        );
    }
    Ok(())
}
