//! The effort of a search, in estimated CPU time.

use super::*;
use crate::analysis::cost::RunCost;
use crate::analysis::sampling::{Effort, FaultSampler};
use crate::analysis::single_run::run_alone;
use crate::base::config::Document;
use crate::base::error::Error;
use crate::engine::control::RunControl;
use crate::model::metrics::RunRecord;
use crate::model::scenario::{Scenario, built_in};

/// Simulates, and adds up what that costs.
#[derive(Default)]
struct Meter {
    control: RunControl,
    seconds: f64,
}

impl Evaluator for Meter {
    fn runs(&mut self, scenario: Scenario) -> Result<Vec<RunRecord>, Error> {
        self.seconds += RunCost::of(&scenario).seconds(scenario.replications, 1);
        Ok((0..scenario.replications)
            .filter_map(|run| run_alone(&scenario, run, &self.control))
            .collect())
    }

    fn risks(&mut self, scenario: &Scenario, effort: Effort) -> Result<Risks, Error> {
        let risks = Risks::of(FaultSampler::new(scenario, effort, &self.control))?;
        self.seconds += risks.cost;
        Ok(risks)
    }

    fn survives(&mut self, _: &Scenario, _: SurvivalGoal) -> Result<bool, Error> {
        unreachable!("there is no such goal")
    }
}

/// The advice for 20 consumers of Kafka in a cloud zone, and its cost.
fn search(detection: &str) -> (Advice, f64) {
    let preset = built_in::find("kafka-consumer").expect("it is built in");
    let mut document = Document::parse(preset.path, preset.text).expect("it is TOML");
    ["conditions=zone", "cluster.nodes=20"]
        .iter()
        .for_each(|set| document.set(set).expect("it can be set"));
    let settings = Settings::of(document, preset.input_files()).expect("it is valid");
    let detection = Some(detection.parse().expect("it is a goal"));
    let goals = Goals {
        detection,
        false_positives: None,
        survival: None,
        messages: None,
        margin: Margin::Small,
    };
    let mut meter = Meter::default();
    let tuning = tune(&settings, None, goals, &mut meter).expect("nothing stops it");
    (tuning.advice, meter.seconds)
}

#[test]
#[ignore = "long: run by .ci/all"]
fn an_impossible_goal_takes_no_longer_than_a_possible_one() {
    let (possible, impossible) = (search("1s"), search("1ms"));
    assert_eq!((possible.0, impossible.0), (Advice::Change, Advice::NoSetting));
    assert!(impossible.1 <= possible.1, "{} s instead of {} s", impossible.1, possible.1);
}
