//! Compares the speed of hbsim with other simulators and prints the results as Markdown.
//!
//! Usage: `hbsim-bench [w1|w2|w3|all|growth|experiments|presets] [--quick]`. The program starts itself with
//! further commands, each in its own process: `measure COMMAND…` and `w1-… NODES SECONDS` (also for
//! W2 and W3).

mod comparison;
mod engines;
mod experiments;
mod gossip;
mod growth;
mod measure;
mod plan;
mod presets;
mod programs;
mod push;
mod random;
mod swim;

use std::env;
use std::error::Error;
use std::io;
use std::path::PathBuf;
use std::process::ExitCode;

use comparison::Workload;

pub type Failure = Box<dyn Error>;

const USAGE: &str = "usage: hbsim-bench [w1|w2|w3|all|growth|experiments|presets] [--quick]";

/// The workloads for whole programs.
const WORKLOADS: [(&str, &Workload); 3] =
    [("w1", &push::PUSH), ("w2", &gossip::GOSSIP), ("w3", &swim::SWIM)];

/// How much to measure.
#[derive(Clone, Copy)]
pub struct Effort {
    pub quick: bool,
}

impl Effort {
    /// The number of rounds.
    pub fn rounds(self) -> u32 {
        if self.quick { 1 } else { 3 }
    }
}

fn main() -> ExitCode {
    let arguments: Vec<String> = env::args().skip(1).collect();
    match run(&arguments) {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            eprintln!("hbsim-bench: {failure}");
            ExitCode::FAILURE
        }
    }
}

fn run(arguments: &[String]) -> Result<(), Failure> {
    if let Some((verb, rest)) = arguments.split_first() {
        if verb == "measure" {
            return measure::measure_child(rest);
        }
        let mut peers = WORKLOADS.iter().flat_map(|(_, workload)| workload.peers);
        if let Some(peer) = peers.find(|peer| peer.verb == verb) {
            let [nodes, seconds] = rest else { return Err(USAGE.into()) };
            return comparison::run_peer(peer, nodes.parse()?, seconds.parse()?);
        }
    }

    let (flags, workloads): (Vec<&str>, Vec<&str>) =
        arguments.iter().map(String::as_str).partition(|argument| argument.starts_with('-'));
    let effort = match flags[..] {
        [] => Effort { quick: false },
        ["--quick"] => Effort { quick: true },
        _ => return Err(USAGE.into()),
    };
    match workloads[..] {
        [] | ["all"] => compare_all(effort),
        ["growth"] => growth::compare(effort),
        ["experiments"] => experiments::compare(effort),
        ["presets"] => presets::compare(effort),
        [asked] => match WORKLOADS.iter().find(|(name, _)| *name == asked) {
            Some((_, workload)) => comparison::compare(workload, effort),
            None => Err(USAGE.into()),
        },
        _ => Err(USAGE.into()),
    }
}

/// Runs all workloads, even if one of them fails.
fn compare_all(effort: Effort) -> Result<(), Failure> {
    let mut failures = Vec::new();
    for (name, workload) in WORKLOADS {
        if let Err(failure) = comparison::compare(workload, effort) {
            failures.push(format!("{name}: {failure}"));
        }
        println!();
    }
    if failures.is_empty() { Ok(()) } else { Err(failures.join("\n").into()) }
}

/// The path of this program.
pub fn this_program() -> io::Result<PathBuf> {
    env::current_exe()
}
