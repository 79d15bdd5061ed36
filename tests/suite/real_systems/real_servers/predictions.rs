//! What hbsim said before a system was measured. These predictions never change.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;

use hbsim_test_support::snapshots;

use super::agreement::Estimate;
use super::{Comparison, Experiment, experiments, file, presets, read_rows, samples_of};

const FILE: &str = "predictions.csv";

/// The predictions, by names such as `nats short pause 7s: share`.
pub(super) fn stored() -> BTreeMap<String, Estimate> {
    let rows = read_rows::<(String, String, f64, f64)>(&file(FILE)).into_iter();
    rows.map(|(title, metric, value, standard_error)| {
        (format!("{title}: {metric}"), Estimate { value, standard_error })
    })
    .collect()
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
