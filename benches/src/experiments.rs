//! Experiments: the sweep and the comparison for which users wait longest.

use std::process::Command;

use crate::measure::{Measured, measured};
use crate::programs::{build_hbsim, folder};
use crate::{Effort, Failure};

/// The arguments of hbsim, and the number of nodes. `which-topology` is the cluster of the README.
const EXPERIMENTS: [(&str, u32); 2] =
    [("sweep sweep.toml", 1_000), ("compare which-topology --topologies", 2_000)];
const QUICK_NODES: u32 = 50;

pub fn compare(effort: Effort) -> Result<(), Failure> {
    let hbsim = build_hbsim()?;
    println!("## Experiments: processor time and peak memory\n");
    println!("| command | nodes | seconds | MB |\n|---|---:|---:|---:|");
    for (arguments, nodes) in EXPERIMENTS {
        let nodes = if effort.quick { QUICK_NODES } else { nodes }.to_string();
        let options = ["--nodes", &nodes, "--threads", "1", "--format", "json", "--quiet"];
        let Measured { user_s, peak_bytes, .. } = measured(
            Command::new(&hbsim).current_dir(folder()).args(arguments.split(' ')).args(options),
        )?;
        println!("| {arguments} | {nodes} | {user_s:.1} | {} |", peak_bytes / 1_000_000);
    }
    Ok(())
}
