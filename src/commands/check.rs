//! `check` and the dry runs of `sweep` and `compare`: what a simulation would cost.
//!
//! A *cell* is one setting of a sweep, or one scenario of a comparison. Cells that can share their
//! simulations form a *group*, so costs are counted by group.
//!
//! There is no estimate of the time, because the beginning of a run says little about the rest.
//! The progress bar measures it instead.

use hbsim_base::config::with_short_lists;
use hbsim_base::error::Error;
use hbsim_base::units::{counted, format_bytes, format_number, precise_number};
use hbsim_report::{Block, DataTable, Report, ReportTable};
use hbsim_sim::model::{Cluster, FaultConfig};
use hbsim_sim::repeatability::check_repeatable;
use hbsim_sim::runner::{Plan, Row};
use hbsim_sim::scenario::Parameter;

use super::{ScenarioInput, Session};
use crate::answers::{TOO_LARGE, impossible_text, message_size_text};

/// The cost of a simulation, and why it is too high, if it is.
pub(crate) struct CostEstimate {
    pub report: Report,
    pub refusal: Option<Error>,
}

impl CostEstimate {
    pub(super) fn into_report(self) -> Result<Report, Error> {
        self.refusal.map_or(Ok(self.report), Err)
    }
}

/// Reads a scenario and estimates its cost.
pub(crate) fn check(input: &ScenarioInput, session: &Session) -> Result<CostEstimate, Error> {
    let scenario = session.add_protocols_to(input.clone()).read()?;
    if let Some(error) = scenario.too_large_message() {
        return Err(error);
    }

    let plan = Plan::of_scenarios(vec![scenario.clone()]);
    let only_group = 0;
    let cost = plan.cost(only_group);
    let keeps_runs = true;
    let threads_or_refusal = session.admit(&plan, keeps_runs);

    let runs = format_number(scenario.replications.into());
    let mut lines = vec![
        ("scenario", scenario.name.clone()),
        ("nodes", nodes_text(scenario.cluster())),
        ("runs", format!("{runs} of {}", scenario.duration)),
        ("conditions", scenario.conditions_text()),
        ("latency", scenario.network.describe_latency()),
        ("faults", faults_text(&scenario.faults)),
    ];

    let mut data_row = [cost.messages, cost.memory_bytes].map(precise_number);
    if scenario.topology.own().is_some() {
        let repetitions = 2;
        check_repeatable(&scenario, &session.admit_single_runs(&scenario, repetitions)?)?;
        lines.push(("protocol", "a short run gave the same events twice".to_owned()));
        // What its code sends and remembers is not known, so the data table has empty cells.
        data_row = Default::default();
    } else {
        lines.push(("messages per run", format_number(cost.messages)));
        lines.push(("memory per run", format_bytes(cost.memory_bytes)));
        // SWIM detects failures itself, so no detector remembers pairs of nodes.
        if cost.pairs > 0.0 {
            let per_pair = format_bytes(cost.pair_bytes);
            let pairs = format_number(cost.pairs);
            lines.push(("memory per pair", format!("{per_pair} for each of {pairs} pairs")));
        }
    }

    if let Some(text) = message_size_text(&scenario) {
        lines.push(("message size", text));
    }
    if scenario.topology_properties().speed.follows_sample {
        lines.push(("followed nodes", "all that crash, and a sample of the others".to_owned()));
    }
    let assignments = scenario.real_system.parameters.iter().filter_map(Parameter::assignment);
    for (index, assignment) in assignments.enumerate() {
        let label = if index == 0 { "settings for --set" } else { "" };
        lines.push((label, assignment));
    }

    let text = lines.iter().map(|(label, value)| format!("{label:<20}  {value}\n")).collect();
    let report = Report {
        data: DataTable::new(
            &["messages_per_run", "memory_bytes_per_run"],
            vec![data_row.to_vec()],
        ),
        warnings: scenario.warnings_with_predictions(),
        ..Report::of_blocks(vec![Block::Lines(text)])
    };
    Ok(CostEstimate { report, refusal: threads_or_refusal.err() })
}

/// The number of members, monitors and coordinators.
fn nodes_text(cluster: Cluster) -> String {
    let observers = [
        (cluster.monitors, "monitor"),
        (cluster.coordinators, "coordinator"),
        (cluster.globals, "global monitor"),
    ];
    let mut text = format_number(f64::from(cluster.members));
    for (count, role) in observers {
        match count {
            0 => {}
            1 => text += &format!(" and 1 {role}"),
            _ => text += &format!(" and {count} {role}s"),
        }
    }
    text
}

/// The kinds of faults and how many there are of each.
fn faults_text(faults: &[FaultConfig]) -> String {
    let mut kinds: Vec<(&str, u32)> = Vec::new();
    for fault in faults {
        match kinds.iter_mut().find(|(kind, _)| *kind == fault.kind()) {
            Some((_, count)) => *count += 1,
            None => kinds.push((fault.kind(), 1)),
        }
    }
    let texts = kinds.into_iter().map(|(kind, count)| match count {
        1 => kind.to_owned(),
        _ => format!("{kind} ({count} of them)"),
    });
    if faults.is_empty() { "none".to_owned() } else { Vec::from_iter(texts).join(", ") }
}

/// The cells of a sweep or a comparison, and their cost.
pub(super) fn cost_of_cells(
    plan: &Plan,
    threads_or_refusal: Result<usize, Error>,
) -> Result<CostEstimate, Error> {
    let table = table_of_cells(plan)?;

    let threads = *threads_or_refusal.as_ref().unwrap_or(&1) as f64;
    let memory = (0..plan.groups()).map(|group| plan.cost(group).memory_bytes).fold(0.0, f64::max);
    let totals = Block::Lines(format!(
        "{} in {} with shared simulations, and an estimated {} of memory",
        counted(f64::from(plan.cells()), "cell"),
        counted(f64::from(plan.groups()), "group"),
        format_bytes(memory * threads),
    ));
    let report = Report::of_blocks(vec![Block::Table(table), totals]);
    Ok(CostEstimate { report, refusal: threads_or_refusal.err() })
}

/// A row for each cell, and for each impossible combination.
fn table_of_cells(plan: &Plan) -> Result<ReportTable, Error> {
    // A heading that begins with `#` marks a column of numbers.
    let is_sweep = !plan.axes().is_empty();
    let mut columns = vec![if is_sweep { "#cell" } else { "" }.to_owned()];
    columns.extend(plan.columns().iter().map(|key| format!("#{key}")));
    let costs = ["#runs", "#messages per run", "#memory per run"];
    columns.extend(costs.map(str::to_owned));
    let shares_simulations = plan.groups() < plan.cells();
    if shares_simulations {
        columns.push("#group".to_owned());
    }

    let mut lines = Vec::new();
    let mut notes = Vec::new();
    for (labels, row) in plan.rows() {
        let labels = Vec::from_iter(labels.iter().map(|label| with_short_lists(label)));
        let cell = match row {
            Row::Cell(cell) => cell,
            Row::Impossible(reason) => {
                let mut line = [vec![String::new()], labels].concat();
                line.resize(columns.len(), String::new());
                lines.push(line);
                notes.push(impossible_text(reason));
                continue;
            }
        };

        let group = plan.group_of(cell);
        let runs = plan.replications(group);
        let mut line = Vec::with_capacity(columns.len());
        line.push(if is_sweep { cell.to_string() } else { plan.scenario(cell)?.name });
        line.extend(labels);
        line.push(runs.to_string());
        let has_too_large_messages = runs == 0;
        if has_too_large_messages {
            line.extend([TOO_LARGE, ""].map(str::to_owned));
        } else if plan.cells_in_group(group)[0] == cell {
            let cost = plan.cost(group);
            line.extend([format_number(cost.messages), format_bytes(cost.memory_bytes)]);
        } else {
            // All cells of a group share the simulations of its first cell.
            line.extend(["shared", "shared"].map(str::to_owned));
        }
        if shares_simulations {
            line.push(group.to_string());
        }
        lines.push(line);
        notes.push(String::new());
    }
    let mut table = ReportTable::new(&columns, lines);
    table.add_notes(notes.into_iter());
    Ok(table)
}
