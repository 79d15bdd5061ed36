//! `check` and the dry runs of `sweep` and `compare`: what a simulation would cost.
//!
//! A *cell* is one setting of a sweep, or one scenario of a comparison. Cells that can share their
//! simulations form a *group*, so costs are counted by group. Messages and memory are calculated,
//! while the time is measured in a short piece of a run.

use hbsim_base::error::Error;
use hbsim_base::units::{counted, format_bytes, format_number, precise_number, rough_duration};
use hbsim_report::{Block, DataTable, Report, ReportTable};
use hbsim_sim::model::{Cluster, FaultConfig};
use hbsim_sim::repeatability::check_repeatable;
use hbsim_sim::runner::{Plan, Row};
use hbsim_sim::scenario::Parameter;

use super::stopwatch::{Clock, seconds_of};
use super::{ScenarioInput, Session};
use crate::answers::{TOO_LARGE, impossible_text, message_size_text, predicted_detection};

/// A dry run times at most this many groups, and so takes a few seconds.
const MAX_TIMED_GROUPS: usize = 12;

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

/// Reads a scenario and estimates its cost. With a clock, it also times a short piece of a run.
pub(crate) fn check(
    input: &ScenarioInput,
    session: &Session,
    clock: Option<Clock>,
) -> Result<CostEstimate, Error> {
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
        let per_pair = format_bytes(cost.pair_bytes);
        let pairs = format_number(cost.pairs);
        lines.extend([
            ("messages per run", format_number(cost.messages)),
            ("memory per run", format_bytes(cost.memory_bytes)),
            ("memory per pair", format!("{per_pair} for each of {pairs} pairs")),
        ]);
        if let Some(clock) = clock
            && let Ok(threads) = threads_or_refusal
        {
            let seconds = seconds_of(&plan, only_group, clock)? / threads as f64;
            lines.push(("estimated time", rough_duration(seconds)));
        }
    }

    if let Some(text) = message_size_text(&scenario) {
        lines.push(("message size", text));
    }
    if scenario.topology_properties().speed.follows_sample {
        lines.push(("followed nodes", "all that crash, and a sample of the others".to_owned()));
    }
    if let Some(text) = predicted_detection(&scenario) {
        lines.push(("predicted detection", text));
    }
    let assignments = scenario.parameters.iter().filter_map(Parameter::assignment);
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

/// The cells of a sweep or a comparison, and their cost. If they are refused, nothing is timed.
pub(super) fn cost_of_cells(
    plan: &Plan,
    threads_or_refusal: Result<usize, Error>,
    clock: Clock,
) -> Result<CostEstimate, Error> {
    let groups = plan.cheapest_first();
    let seconds_by_group = if threads_or_refusal.is_ok() {
        time_groups(plan, clock)?
    } else {
        vec![0.0; plan.groups() as usize]
    };
    let time_text = |seconds| {
        if threads_or_refusal.is_ok() { rough_duration(seconds) } else { "unknown".to_owned() }
    };

    let table = table_of_cells(plan, |group| time_text(seconds_by_group[group as usize]))?;

    let threads = *threads_or_refusal.as_ref().unwrap_or(&1) as f64;
    let memory = groups.iter().map(|group| plan.cost(*group).memory_bytes).fold(0.0, f64::max);
    // Threads cannot share a run, so the whole takes at least as long as the longest run.
    let mut total_seconds = seconds_by_group.iter().sum::<f64>() / threads;
    for &group in &groups {
        let one_run = seconds_by_group[group as usize] / f64::from(plan.replications(group));
        total_seconds = total_seconds.max(one_run);
    }
    let totals = Block::Lines(format!(
        "{} in {} with shared simulations, up to {} of memory\n\
         estimated time in all, on {}: {}",
        counted(f64::from(plan.cells()), "cell"),
        counted(f64::from(plan.groups()), "group"),
        format_bytes(memory * threads),
        counted(threads, "thread"),
        time_text(total_seconds),
    ));
    let report = Report::of_blocks(vec![Block::Table(table), totals]);
    Ok(CostEstimate { report, refusal: threads_or_refusal.err() })
}

/// The seconds that all runs of each group take on one thread.
fn time_groups(plan: &Plan, clock: Clock) -> Result<Vec<f64>, Error> {
    let groups = plan.cheapest_first();
    let mut seconds = vec![0.0; plan.groups() as usize];
    // In a large sweep, one group stands for its neighbours, in proportion to their messages.
    for similar in groups.chunks(groups.len().div_ceil(MAX_TIMED_GROUPS)) {
        let timed = similar[similar.len() - 1];
        let per_message = seconds_of(plan, timed, clock)? / plan.messages(timed).max(1.0);
        for group in similar {
            seconds[*group as usize] = per_message * plan.messages(*group).max(1.0);
        }
    }
    Ok(seconds)
}

/// A row for each cell, and for each impossible combination. `time_text` is the time of a group.
fn table_of_cells(plan: &Plan, time_text: impl Fn(u32) -> String) -> Result<ReportTable, Error> {
    // A heading that begins with `#` marks a column of numbers.
    let is_sweep = !plan.axes().is_empty();
    let mut columns = vec![if is_sweep { "#cell" } else { "" }.to_owned()];
    columns.extend(plan.columns().iter().map(|key| format!("#{key}")));
    let costs = ["#runs", "#messages per run", "#processor time", "#memory per run"];
    columns.extend(costs.map(str::to_owned));
    let shares_simulations = plan.groups() < plan.cells();
    if shares_simulations {
        columns.push("#group".to_owned());
    }

    let mut lines = Vec::new();
    let mut notes = Vec::new();
    for (labels, row) in plan.rows() {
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
            line.extend([TOO_LARGE, "", ""].map(str::to_owned));
        } else if plan.cells_in_group(group)[0] == cell {
            let cost = plan.cost(group);
            line.extend([
                format_number(cost.messages),
                time_text(group),
                format_bytes(cost.memory_bytes),
            ]);
        } else {
            // All cells of a group share the simulations of its first cell.
            line.extend(["shared", "shared", "shared"].map(str::to_owned));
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
