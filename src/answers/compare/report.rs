//! What a comparison says.

use super::ComparedScenario;
use crate::answers::alternatives::{
    Alternative, Alternatives, BYTES, DETECTION, MESSAGES, MainMetrics,
};
use crate::answers::formats::{Block, Remark, Report, Section};
use crate::answers::{Summary, few_runs_remark};
use crate::engine::outcome::digest::Digest;

/// The report of a comparison.
pub(crate) fn comparison_report(compared: &[ComparedScenario]) -> Report {
    let all = compared.iter().enumerate().map(|(index, one)| {
        let mut name = one.summary.name.clone();
        if compared.iter().filter(|other| other.summary.name == name).count() > 1 {
            name += &format!(" #{}", index + 1);
        }
        Alternative {
            labels: vec![name.clone()],
            name,
            metrics: MainMetrics::of(&one.summary),
            conditions: one.conditions.clone(),
            calculated: None,
        }
    });
    let scenarios = Alternatives {
        noun: "scenario",
        is_choice: compared.windows(2).all(|pair| pair[0].conditions == pair[1].conditions),
        columns: vec!["scenario".to_owned()],
        all: all.collect(),
    };

    let criteria = [DETECTION, scenarios.false_positives(), BYTES, MESSAGES];
    let bars = criteria.into_iter().filter_map(|criterion| scenarios.error_bars(criterion));
    let mut charts =
        scenarios.trade_off(&|_| String::new()).into_iter().chain(bars).map(Block::Chart);
    let mut overview = scenarios.overview();
    overview.extend(scenarios.intervals());
    overview.extend(charts.next());
    overview.extend(compared.iter().take(1).flat_map(|first| first.notes.clone()));
    let digests = compared
        .iter()
        .map(|one| (one.summary.name.clone(), format!("digest {}", one.summary.digest)));
    let mut digest = Digest::default();
    compared.iter().for_each(|one| digest.add_digest(one.summary.digest));
    let crashes = Remark {
        is_important: ComparedScenario::first_with_other_crashes(compared).is_some(),
        ..Remark::for_data(ComparedScenario::crashes_text(compared))
    };
    Report {
        title: "Comparison".to_owned(),
        question: "How fast, how often wrong, at what cost?".to_owned(),
        answer: scenarios.answer(),
        setup: format!("{} {}", scenarios.setup(), ComparedScenario::crashes_text(compared)),
        overview,
        details: vec![
            Section::new("More charts", charts),
            scenarios.details(),
            Section::new("Digests", [Block::Facts(digests.collect())]),
        ],
        footer: vec![format!("digest {digest}")],
        data: Summary::table(compared.iter().map(|one| &one.summary)),
        remarks: [crashes]
            .into_iter()
            .chain(compared.iter().find_map(|one| few_runs_remark(one.summary.replications)))
            .collect(),
        ..Report::default()
    }
}
