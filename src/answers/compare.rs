//! What a comparison of scenarios says.

use hbsim_base::units::counted;
use hbsim_report::{Block, Remark, Report, Section};
use hbsim_sim::cell::CellResult;
use hbsim_sim::results::{Digest, Metric};

use super::alternatives::{Alternative, Alternatives, Key};
use super::{Summary, conditions_notes};

/// The report of at least one scenario.
pub(crate) fn comparison_report(results: &[CellResult], chosen: &[Metric]) -> Report {
    let mut data = Summary::empty_table(&[], chosen);
    let (mut all, mut digests, mut digest) = (Vec::new(), Vec::new(), Digest::default());
    for CellResult { scenario, records } in results {
        let summary = Summary::of(scenario, records);
        data.push(summary.cells());
        all.push(Alternative::new(vec![scenario.name.clone()], scenario, &summary));
        digests.push((scenario.name.clone(), format!("digest {}", summary.digest)));
        digest.add_digest(summary.digest);
    }

    let subject = format!("The comparison has {}.", counted(all.len() as f64, "scenario"));
    let keys = vec![Key::new("scenario", 0, &all)];
    let mut report = Alternatives { noun: "scenario", keys, all, chosen }.report(subject);
    let crashes = remark_on_crashes(results);
    report.overview.push(Block::Note(crashes.text.clone()));
    report.overview.extend(conditions_notes(&results[0].scenario));
    report.details.push(Section::new("Digests", [Block::Facts(digests)]));
    report.remarks.insert(0, crashes);
    Report {
        title: "Comparison".to_owned(),
        footer: vec![format!("digest {digest}")],
        data,
        ..report
    }
}

/// Says whether the same nodes crash at the same times in all scenarios. Only then is the whole
/// difference due to the scenarios.
fn remark_on_crashes(results: &[CellResult]) -> Remark {
    let crashes = |one: &CellResult| {
        let all = one.records.iter().flat_map(|run| &run.outcome.crashes);
        Vec::from_iter(all.map(|crash| (crash.node, crash.at)))
    };
    let mut simulated = results.iter().filter(|one| !one.records.is_empty());
    let reference = simulated.next().unwrap_or(&results[0]);
    let first = crashes(reference);
    let different = simulated.find(|other| crashes(other) != first);
    let text = match different {
        None if results.len() == 1 => {
            "There is only one scenario, so there is nothing to compare.".to_owned()
        }
        None if reference.records.is_empty() => "No scenario has a result.".to_owned(),
        None if first.is_empty() => "There are no crashes to detect.".to_owned(),
        None => format!("All scenarios have the same {}.", counted(first.len() as f64, "crash")),
        Some(other) => format!(
            "The crashes of {} and {} differ, so part of the difference is random.",
            other.scenario.name, reference.scenario.name
        ),
    };
    Remark { is_important: different.is_some(), ..Remark::for_data(text) }
}
