//! `hbsim check`: reads a scenario and estimates its cost without simulating it.

use super::arguments::CheckArguments;
use super::error::{CliError, print, print_to_stderr};
use crate::engine::cluster::Cluster;
use crate::faults::FaultConfig;
use crate::output::predicted_detection;
use crate::runner::{Plan, format_bytes};
use crate::units::numbers::format_number;

pub(super) fn check(arguments: &CheckArguments) -> Result<(), CliError> {
    let scenario = arguments.source.read()?;
    let plan = Plan::of_scenarios(vec![scenario.clone()], false);
    let (cost, threads) = (plan.cost(0), arguments.resources.threads(&plan, true));
    let cluster = scenario.cluster();
    let mut lines = vec![
        ("scenario", scenario.name.clone()),
        ("nodes", nodes_text(cluster)),
        ("runs", format!("{} of {}", format_number(f64::from(scenario.replications)), scenario.duration)),
        ("conditions", scenario.conditions_text()),
        ("latency", scenario.network.describe_latency()),
        ("faults", faults_text(&scenario.faults)),
        ("messages per run", format_number(cost.messages)),
        ("events per run", format_number(cost.events)),
        ("memory per run", format_bytes(cost.memory_bytes)),
        (
            "memory per pair",
            format!("{} for each of {} pairs", format_bytes(cost.pair_bytes), format_number(cost.pairs)),
        ),
        (
            "estimated time",
            rough_duration(cost.seconds(scenario.replications, *threads.as_ref().unwrap_or(&1))),
        ),
    ];
    if let Some(text) = predicted_detection(&scenario) {
        lines.push(("predicted detection", text));
    }
    for (index, parameter) in scenario.parameters.iter().enumerate() {
        let setting = parameter.value.map(|value| format!("{}={}", parameter.name, parameter.format(value)));
        lines.extend(setting.map(|setting| (if index == 0 { "settings for --set" } else { "" }, setting)));
    }
    let mut page = String::new();
    for (label, value) in lines {
        page.push_str(&format!("{label:<20}  {value}\n"));
    }
    print(page)?;
    scenario.warnings().iter().for_each(|warning| print_to_stderr(format_args!("warning: {warning}")));
    threads.map(drop)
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
        _ => format!("{kind} ({count} faults)"),
    });
    let text = texts.collect::<Vec<_>>().join(", ");
    if text.is_empty() { "none".to_owned() } else { text }
}

/// A rounded duration, for estimates.
pub(super) fn rough_duration(seconds: f64) -> String {
    if seconds < 1.0 {
        "less than a second".to_owned()
    } else if seconds < 120.0 {
        format!("{seconds:.0} s")
    } else if seconds < 7200.0 {
        format!("{:.0} minutes", seconds / 60.0)
    } else {
        format!("{:.0} hours", seconds / 3600.0)
    }
}
