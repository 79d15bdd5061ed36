//! Experiments: the commands for which users wait longest.

use std::process::Command;

use crate::measure::{Measured, measured};
use crate::programs::{build_hbsim, folder};
use crate::{Effort, Failure};

/// The arguments of hbsim, and the number of nodes. `which-topology` is the cluster of the README.
const EXPERIMENTS: [(&str, u32); 9] = [
    ("sweep sweep.toml", 1_000),
    ("compare which-topology --topologies", 2_000),
    // These are the waits for the first table with all four.
    ("compare which-topology --topologies --replications 1", 2_000),
    ("compare which-topology --topologies --replications 1", 5_000),
    ("compare which-topology --topologies --replications 1", 10_000),
    // A plain run, and three settings that once made it more than thirty times as slow.
    ("run cliffs.toml", 2_000),
    (
        "run cliffs.toml --set faults.3={kind='leave',nodes='all',at='30s',stagger='250ms',for='10s'}",
        2_000,
    ),
    ("run cliffs.toml --set detector=percentile", 2_000),
    (
        "run cliffs.toml --set topology=centralized --set clients={rate='LOAD/s',capacity='10/s',backlog=100}",
        2_000,
    ),
];
const QUICK_NODES: u32 = 50;
/// `LOAD` stands for so many requests per node, which is half of its capacity.
const LOAD_PER_NODE: u32 = 5;

pub fn compare(effort: Effort) -> Result<(), Failure> {
    let hbsim = build_hbsim()?;
    println!("## Experiments: processor time and peak memory\n");
    println!("| command | nodes | seconds | MB |\n|---|---:|---:|---:|");
    for (arguments, nodes) in EXPERIMENTS {
        let nodes = if effort.quick { QUICK_NODES } else { nodes };
        let arguments = arguments.replace("LOAD", &(LOAD_PER_NODE * nodes).to_string());
        let nodes = nodes.to_string();
        let options = ["--nodes", &nodes, "--threads", "1", "--format", "json", "--quiet"];
        let Measured { user_s, peak_bytes, .. } = measured(
            Command::new(&hbsim).current_dir(folder()).args(arguments.split(' ')).args(options),
        )?;
        println!("| {arguments} | {nodes} | {user_s:.1} | {} |", peak_bytes / 1_000_000);
    }
    Ok(())
}
