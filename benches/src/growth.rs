//! Growth: the processor time of `large.toml` against the number of nodes, for the topologies of
//! large clusters.

use std::path::Path;
use std::process::Command;

use crate::measure::{Measured, measured};
use crate::programs::{build_hbsim, folder};
use crate::{Effort, Failure, gossip};

const SIZES: [u32; 7] = [100, 300, 1_000, 3_000, 10_000, 30_000, 100_000];
const QUICK_SIZES: usize = 2;
/// A size is left out if it would probably take longer than this.
const MAX_SECONDS: f64 = 300.0;

/// The name in the table, and the changes to the scenario.
const TOPOLOGIES: [(&str, &[&str]); 8] = [
    ("centralized", &["topology.kind=centralized"]),
    ("pull", &["topology.kind=pull"]),
    ("pairs", &["topology.kind=pairs"]),
    ("peers", &["topology={kind='peers',observers=5}"]),
    ("hierarchical", &["topology.kind=hierarchical", "cluster={regions={a=1,b=1,c=1,d=1,e=1}}"]),
    ("swim", &["topology.kind=swim"]),
    ("gossip", &[]),
    ("gossip, all followed", &["topology.follow=all"]),
];

/// The runs that the speed of SWIM and gossip is judged by: the name, the changes, and the number
/// of nodes.
const LARGE_RUNS: [(&str, &[&str], u32); 6] = [
    ("swim", &["topology.kind=swim"], 3_000),
    ("swim", &["topology.kind=swim"], 5_000),
    ("gossip", &[], 1_250),
    ("gossip", &[], 5_000),
    ("gossip", &[], 20_000),
    ("gossip with a timeout of 3 s", &["detector.timeout=3s"], 5_000),
];

pub fn compare(effort: Effort) -> Result<(), Failure> {
    let hbsim = build_hbsim()?;
    let sizes = if effort.quick { &SIZES[..QUICK_SIZES] } else { &SIZES };
    println!("## Growth: seconds of processor time\n");
    println!("| nodes |{}", sizes.iter().map(|nodes| format!(" {nodes} |")).collect::<String>());
    println!("|---|{}", "---:|".repeat(sizes.len()));
    for (name, changes) in TOPOLOGIES {
        let mut times: Vec<f64> = Vec::new();
        for nodes in sizes {
            if matches!(times[..], [.., before, last]
                if last > 1.0 && last * last / before > MAX_SECONDS)
            {
                break;
            }
            times.push(run_topology(&hbsim, name, changes, *nodes)?.user_s);
        }
        let cell = |position| {
            times.get(position).map_or(" – |".to_owned(), |time| format!(" {time:.2} |"))
        };
        println!("| {name} |{}", (0..sizes.len()).map(cell).collect::<String>());
    }
    if !effort.quick {
        println!("\n| topology | nodes | seconds | MB |\n|---|---:|---:|---:|");
        for (name, changes, nodes) in LARGE_RUNS {
            let Measured { user_s, peak_bytes, .. } = run_topology(&hbsim, name, changes, nodes)?;
            println!("| {name} | {nodes} | {user_s:.1} | {} |", peak_bytes / 1_000_000);
        }
    }
    Ok(())
}

fn run_topology(
    hbsim: &Path,
    name: &str,
    changes: &[&str],
    nodes: u32,
) -> Result<Measured, Failure> {
    let file = std::env::temp_dir().join("hbsim-bench-growth.toml");
    let text = std::fs::read_to_string(folder().join("large.toml"))?;
    // SWIM has its own failure detector.
    let lines = text.lines().filter(|line| name != "swim" || !line.starts_with("detector"));
    std::fs::write(&file, lines.collect::<Vec<_>>().join("\n"))?;
    let transport = if name.starts_with("gossip") { gossip::transport(nodes) } else { Vec::new() };
    let changes = changes.iter().copied().chain(transport.iter().map(String::as_str));
    let (path, nodes) = (file.to_string_lossy(), nodes.to_string());
    let mut arguments = vec![&*path, "--nodes", &nodes];
    arguments.extend(changes.flat_map(|change| ["--set", change]));
    let options = ["--replications", "1", "--threads", "1", "--format", "json", "--quiet"];
    measured(Command::new(hbsim).current_dir(folder()).arg("run").args(arguments).args(options))
}
