//! What hbsim said before a system was measured. These predictions never change, so their score is
//! a blind one.

use std::collections::BTreeMap;
use std::fmt::{self, Write as _};
use std::fs;

use hbsim_test_support::{project, snapshots};

use super::agreement::Estimate;
use super::{Comparison, Experiment, experiments, file, presets, read_rows, samples_of};

const FILE: &str = "predictions.csv";
const VALIDATION: &str = "docs/reference/validation.md";

/// The predictions, by names such as `nats short pause 7s: share`.
pub(super) fn stored() -> BTreeMap<String, Estimate> {
    let rows = read_rows::<(String, String, f64, f64)>(&file(FILE)).into_iter();
    rows.map(|(title, metric, value, standard_error)| {
        (format!("{title}: {metric}"), Estimate { value, standard_error })
    })
    .collect()
}

/// How many comparisons agree.
#[derive(Default)]
pub(super) struct Score {
    agree: usize,
    all: usize,
}

impl Score {
    pub(super) fn count(&mut self, agrees: Option<bool>) {
        self.agree += usize::from(agrees == Some(true));
        self.all += usize::from(agrees.is_some());
    }
}

impl fmt::Display for Score {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of {}", self.agree, self.all)
    }
}

#[derive(Default)]
pub(super) struct Scores {
    /// Of the presets, which were written or repaired with their samples at hand.
    pub(super) today: Score,
    /// Of the predictions.
    pub(super) blind: Score,
}

impl Scores {
    pub(super) fn assert_documented(&self) {
        let scores = [format!("{} comparisons", self.today), format!("{} predictions", self.blind)];
        assert_says(VALIDATION, &scores);
    }
}

fn assert_says(page: &str, claims: &[String]) {
    let text = fs::read_to_string(project().join(page)).expect("it exists").replace('\n', " ");
    for claim in claims {
        assert!(text.contains(claim), "{page} must say: {claim}");
    }
}

/// A row of `comparison.csv`.
#[derive(serde::Deserialize)]
struct Row {
    metric: String,
    real: f64,
    easy: bool,
    predicted: Option<f64>,
    agreed: Option<bool>,
}

#[test]
fn the_readme_states_the_error_of_the_predictions() {
    /// A closed connection is noticed within this time, so a relative error would mean nothing.
    const INSTANT_S: f64 = 0.1;

    let mut errors = Vec::new();
    let mut within_a_tenth = Score::default();
    let mut instant = Score::default();
    let mut worst_for_instant = 0.0_f64;
    let mut false_positives = Score::default();
    let servers: Vec<Row> = read_rows(&file("comparison.csv"));
    let hierarchies: Vec<Row> =
        read_rows(&project().join("validation/real-hierarchies/comparison.csv"));
    let mut of_hierarchies = Score::default();
    for row in &hierarchies {
        of_hierarchies.count(row.agreed);
    }

    for Row { metric, real, easy, predicted, agreed } in servers.into_iter().chain(hierarchies) {
        let Some(predicted) = predicted else { continue };
        if metric.starts_with("share") && !easy {
            false_positives.count(agreed);
        } else if metric == "mean" && real <= INSTANT_S {
            instant.count(Some(predicted <= INSTANT_S));
            worst_for_instant = worst_for_instant.max(predicted);
        } else if metric == "mean" {
            let error = (predicted / real - 1.0).abs();
            within_a_tenth.count(Some(error <= 0.1));
            errors.push(error);
        }
    }
    errors.sort_by(f64::total_cmp);
    let median = 100.0 * errors[errors.len() / 2];

    let late = instant.all - instant.agree;
    let claims = [
        format!("{within_a_tenth} mean detection times were within 10 %"),
        format!("the median error was {median:.1} %"),
        format!("leaves out {} nearly instant detections", instant.all),
        format!("for {late} of which hbsim was up to {worst_for_instant:.0} s late"),
        format!("{false_positives} predictions of an eviction rate held"),
    ];
    assert_says("README.md", &claims);
    assert_says(VALIDATION, &[format!("{of_hierarchies} predictions held")]);
}

/// `SNAPSHOTS=overwrite` adds the predictions for a new experiment. A recommendation is a
/// promise, and needs none.
#[test]
fn an_experiment_without_samples_has_predictions() {
    let stored = stored();
    let mut table = fs::read_to_string(file(FILE)).expect("it exists");
    for (name, preset) in &presets() {
        let measured = experiments(name, preset, samples_of(name));
        for (setting, values) in preset.settings.iter().filter(|(_, values)| values.tune.is_none())
        {
            for text in &values.faults {
                let (fault, length) = text.split_once(' ').unwrap_or((text, "0"));
                let setting = setting.clone();
                let fault = fault.to_owned();
                let length_s = length.parse().expect("seconds");
                let experiment =
                    Experiment { name, preset, setting, fault, length_s, samples: Vec::new() };
                let title = experiment.title();
                if measured.contains_key(&title) {
                    continue;
                }
                for Comparison { metric, simulated: Estimate { value, standard_error }, .. } in
                    experiment.comparisons()
                {
                    if !stored.contains_key(&format!("{title}: {metric}")) {
                        let _ = writeln!(table, "{title},{metric},{value:.4},{standard_error:.4}");
                    }
                }
            }
        }
    }
    snapshots::assert_stored(&file(FILE), &table);
}
