//! The section that compares theory with the simulation.

use super::page::RunPage;
use crate::output::Explanation;
use crate::output::Section;
use crate::output::charts::{section, table};

/// The section with all claims of theory, and whether the runs agree.
pub(in crate::output) fn theory_section(page: &RunPage<'_>) -> Section {
    let report = page.report;
    let explanation = Explanation::with_runs(report.scenario, report.summary, report.records);
    let rows = explanation.claim_texts().into_iter().map(|claim| {
        vec![
            claim.topic.to_owned(),
            claim.what,
            claim.theory,
            claim.simulated,
            claim.interval,
            claim.derivation,
            claim.verdict,
        ]
    });
    let columns = [
        "topic",
        "claim",
        "#theory",
        "#simulated",
        "#95 % interval",
        "formula, or why there is none",
        "verdict",
    ];
    Section {
        table: Some(table(&columns, rows.collect())),
        ..section("Theory and simulation", vec![explanation.conclusion()])
    }
}
