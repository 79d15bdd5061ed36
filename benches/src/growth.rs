//! Growth: the processor time of `large.toml` against the number of nodes, for the topologies of large clusters.

use std::path::Path;
use std::process::Command;

use crate::measure::{Measured, measured};
use crate::programs::{build_hbsim, folder};
use crate::{Effort, Failure};

const SIZES: [u32; 7] = [100, 300, 1_000, 3_000, 10_000, 30_000, 100_000];
const QUICK_SIZES: usize = 2;
/// A size is left out if it would probably take longer than this.
const MAX_SECONDS: f64 = 300.0;

/// The name in the table, and the changes to the scenario.
const TOPOLOGIES: [(&str, &[&str]); 9] = [
    ("centralized", &["topology.kind=centralized"]),
    ("pull", &["topology.kind=pull"]),
    ("pairs", &["topology.kind=pairs"]),
    ("peers", &["topology={kind='peers',observers=5}"]),
    ("hierarchical", &["topology.kind=hierarchical", "cluster={regions={a=1,b=1,c=1,d=1,e=1}}"]),
    ("leader", &["topology={kind='leader',interval='1s',election_timeout=['10s','20s']}"]),
    ("swim", &["topology.kind=swim"]),
    ("gossip", &[]),
    ("gossip, all followed", &["topology.follow=all"]),
];

/// Gossip as users run it.
const LARGE_RUNS: [&str; 6] = [
    "large.toml --nodes 1250",
    "large.toml",
    "large.toml --nodes 20000",
    "large.toml --set detector.timeout=3s",
    "large.toml --set detector.timeout=3s --nodes 1000",
    "cassandra --nodes 3000",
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
            if matches!(times[..], [.., before, last] if last > 1.0 && last * last / before > MAX_SECONDS) {
                break;
            }
            times.push(run_topology(&hbsim, name, changes, *nodes)?.user_s);
        }
        let cell = |position| times.get(position).map_or(" – |".to_owned(), |time| format!(" {time:.2} |"));
        println!("| {name} |{}", (0..sizes.len()).map(cell).collect::<String>());
    }
    if !effort.quick {
        println!("\n| hbsim run | seconds | MB |\n|---|---:|---:|");
        for arguments in LARGE_RUNS {
            let Measured { user_s, peak_bytes, .. } = run(&hbsim, &arguments.split(' ').collect::<Vec<_>>())?;
            println!("| `{arguments}` | {user_s:.1} | {} |", peak_bytes / 1_000_000);
        }
    }
    Ok(())
}

fn run_topology(hbsim: &Path, name: &str, changes: &[&str], nodes: u32) -> Result<Measured, Failure> {
    let file = std::env::temp_dir().join("hbsim-bench-growth.toml");
    let text = std::fs::read_to_string(folder().join("large.toml"))?;
    // SWIM has its own failure detector.
    let lines = text.lines().filter(|line| name != "swim" || !line.starts_with("detector"));
    std::fs::write(&file, lines.collect::<Vec<_>>().join("\n"))?;
    let (path, nodes) = (file.to_string_lossy(), nodes.to_string());
    let mut arguments = vec![&*path, "--nodes", &nodes];
    arguments.extend(changes.iter().flat_map(|change| ["--set", change]));
    run(hbsim, &arguments)
}

fn run(hbsim: &Path, arguments: &[&str]) -> Result<Measured, Failure> {
    let options = ["--replications", "1", "--threads", "1", "--format", "json", "--quiet"];
    measured(Command::new(hbsim).current_dir(folder()).arg("run").args(arguments).args(options))
}
