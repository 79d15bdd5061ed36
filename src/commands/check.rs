//! `check` and the dry runs of `sweep` and `compare`: what a simulation would cost.

use hbsim_base::error::Error;
use hbsim_base::units::{format_bytes, format_number, precise_number, rough_duration};
use hbsim_report::{Block, DataTable, Report, ReportTable};
use hbsim_sim::model::{Cluster, FaultConfig};
use hbsim_sim::repeatability::check_repeatable;
use hbsim_sim::runner::{Plan, Row};

use super::{ScenarioInput, Session};
use crate::answers::{TOO_LARGE, impossible_text, message_size_text, predicted_detection};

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

/// Reads a scenario and estimates its cost. Only a protocol of the user's own is simulated.
pub(crate) fn check(input: &ScenarioInput, session: &Session) -> Result<CostEstimate, Error> {
    let scenario = session.with_protocols(input.clone()).read()?;
    scenario.too_large_message().map_or(Ok(()), Err)?;
    let plan = Plan::of_scenarios(vec![scenario.clone()]);
    let (cost, threads) = (plan.cost(0), session.threads_for(&plan, true));
    let seconds = plan.seconds(0, *threads.as_ref().unwrap_or(&1));
    let cluster = scenario.cluster();
    let mut lines = vec![
        ("scenario", scenario.name.clone()),
        ("nodes", nodes_text(cluster)),
        (
            "runs",
            format!("{} of {}", format_number(f64::from(scenario.replications)), scenario.duration),
        ),
        ("conditions", scenario.conditions_text()),
        ("latency", scenario.network.describe_latency()),
        ("faults", faults_text(&scenario.faults)),
    ];
    let costs = [
        ("messages per run", format_number(cost.messages)),
        ("events per run", format_number(cost.events)),
        ("memory per run", format_bytes(cost.memory_bytes)),
        (
            "memory per pair",
            format!(
                "{} for each of {} pairs",
                format_bytes(cost.pair_bytes),
                format_number(cost.pairs)
            ),
        ),
        ("estimated time", rough_duration(seconds)),
    ];
    let mut numbers = [cost.messages, cost.events, cost.memory_bytes, seconds].map(precise_number);
    if scenario.topology.own().is_some() {
        check_repeatable(&scenario, &session.control_single_runs(&scenario, 2)?)?;
        lines.push(("protocol", "a short run gave the same events twice".to_owned()));
        // What its code sends and remembers is not known.
        numbers = Default::default();
    } else {
        lines.extend(costs);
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
    for (index, parameter) in scenario.parameters.iter().enumerate() {
        let setting =
            parameter.value.map(|value| format!("{}={}", parameter.name, parameter.format(value)));
        lines.extend(
            setting.map(|setting| (if index == 0 { "settings for --set" } else { "" }, setting)),
        );
    }
    let text = lines.iter().map(|(label, value)| format!("{label:<20}  {value}\n")).collect();
    let report = Report {
        data: DataTable::new(
            &["messages_per_run", "events_per_run", "memory_bytes_per_run", "time_s"],
            vec![numbers.to_vec()],
        ),
        warnings: scenario.warnings(),
        ..Report::of_blocks(vec![Block::Lines(text)])
    };
    Ok(CostEstimate { report, refusal: threads.err() })
}

/// The number of members, monitors and coordinators.
fn nodes_text(cluster: Cluster) -> String {
    let observers = [
        (cluster.monitors, "monitor"),
        (cluster.coordinators, "coordinator"),
        (cluster.globals, "global monitor"),
    ];
    let present = observers.into_iter().filter(|(count, _)| *count > 0);
    let texts: Vec<String> = present
        .map(|(count, role)| format!(" and {count} {role}{}", if count == 1 { "" } else { "s" }))
        .collect();
    format!("{}{}", format_number(f64::from(cluster.members)), texts.concat())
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
    let text = texts.collect::<Vec<_>>().join(", ");
    if text.is_empty() { "none".to_owned() } else { text }
}

/// The cells of a sweep and their cost. `possible` is the number of threads, or why the sweep
/// cannot be simulated.
pub(super) fn cost_of_cells(plan: &Plan, possible: Result<usize, Error>) -> CostEstimate {
    let threads = *possible.as_ref().unwrap_or(&1);
    let costs =
        ["runs", "events per run", "estimated time", "memory per run", "group"].map(str::to_owned);
    let names = ["cell".to_owned()].into_iter().chain(plan.columns()).chain(costs);
    let columns: Vec<String> = names.map(|name| format!("#{name}")).collect();
    let (mut lines, mut notes) = (Vec::new(), Vec::new());
    let (mut events, mut seconds, mut memory) = (0.0, 0.0, 0.0_f64);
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
        let (cost, runs) = (plan.cost(group), plan.replications(group));
        let mut line = Vec::with_capacity(columns.len());
        line.push(cell.to_string());
        line.extend(labels);
        line.push(runs.to_string());
        if runs == 0 {
            line.extend([TOO_LARGE, "", ""].map(str::to_owned));
        } else if plan.cells_in_group(group)[0] == cell {
            let time = plan.seconds(group, 1);
            (events, seconds) = (events + cost.events * f64::from(runs), seconds + time);
            memory = memory.max(cost.memory_bytes);
            line.extend([
                format_number(cost.events),
                rough_duration(time),
                format_bytes(cost.memory_bytes),
            ]);
        } else {
            // All cells of a group share the simulations of its first cell.
            line.extend(["shared", "shared", "shared"].map(str::to_owned));
        }
        line.push(group.to_string());
        lines.push(line);
        notes.push(String::new());
    }
    let mut table = ReportTable::new(&columns, lines);
    table.add_notes(notes.into_iter());
    let totals = Block::Lines(format!(
        "{} cells in {} groups with shared simulations: {} events, about {} on {threads} threads, \
         up to {} of memory",
        format_number(f64::from(plan.cells())),
        format_number(f64::from(plan.groups())),
        format_number(events),
        rough_duration(seconds / threads as f64),
        format_bytes(memory * threads as f64),
    ));
    CostEstimate {
        report: Report::of_blocks(vec![Block::Table(table), totals]),
        refusal: possible.err(),
    }
}

/// The cost of the parts of a comparison, each with its name and all that it simulates.
pub(super) fn cost_of_parts(
    parts: &[(String, Vec<Plan>)],
    threads_for: impl Fn(&Plan) -> Result<usize, Error>,
) -> CostEstimate {
    let (mut lines, mut total, mut refusal) = (Vec::new(), 0.0, None);
    for (name, plans) in parts {
        let (mut seconds, mut memory) = (0.0, 0.0_f64);
        for plan in plans {
            let threads = threads_for(plan).unwrap_or_else(|error| {
                refusal.get_or_insert(error);
                1
            });
            for group in 0..plan.groups() {
                seconds += plan.seconds(group, threads);
                memory = memory.max(plan.cost(group).memory_bytes);
            }
        }
        total += seconds;
        lines.push(match memory {
            0.0 => vec![name.clone(), TOO_LARGE.to_owned(), String::new()],
            _ => vec![name.clone(), rough_duration(seconds), format_bytes(memory)],
        });
    }

    let table = ReportTable::new(&["", "#estimated time", "#memory per run"], lines);
    let total = Block::Lines(format!("estimated time in all: {}", rough_duration(total)));
    CostEstimate { report: Report::of_blocks(vec![Block::Table(table), total]), refusal }
}
