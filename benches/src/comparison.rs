//! Runs several programs on the same workload, checks their results and compares their speed with
//! the targets.

mod check;
mod program;
mod tables;

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::Value;

pub use check::Expected;
use program::{Program, Run, programs};

use crate::measure::{self, median};
use crate::{Effort, Failure};

/// A workload for all programs.
pub struct Workload {
    pub title: &'static str,
    /// What the cost is measured per. The first figure counts it.
    pub unit: &'static str,
    pub sizes: &'static [Size],
    pub quick: &'static [Size],
    pub figures: &'static [Figure],
    /// The expected value of each figure.
    pub expected: fn(Size) -> Vec<Expected>,
    pub hbsim: Scenario,
    pub peers: &'static [Baseline],
    pub python: Script,
    pub targets: &'static [Target],
}

/// The size of a run, and the number of rounds.
#[derive(Clone, Copy)]
pub struct Size {
    pub nodes: u32,
    pub seconds: u64,
    pub rounds: u32,
}

/// A result that every program reports, to check that it has simulated the workload.
pub struct Figure {
    pub head: &'static str,
    /// Its name in the output of a peer.
    pub key: &'static str,
    /// Its column in the output of hbsim, if there is one.
    pub hbsim: Option<Column>,
    pub decimals: usize,
}

pub struct Column {
    pub name: &'static str,
    /// An additional tolerance relative to the expected value, because hbsim does more than the
    /// workload requires.
    pub slack: f64,
}

impl Column {
    pub const fn exactly(name: &'static str) -> Self {
        Self { name, slack: 0.0 }
    }
}

/// The scenario of the workload for hbsim.
pub struct Scenario {
    pub file: &'static str,
    /// Settings in addition to the number of nodes and the duration.
    pub settings: fn(Size) -> Vec<String>,
}

/// A peer in Rust, which is part of this program but runs in its own process.
pub struct Baseline {
    pub name: &'static str,
    /// The command that starts it.
    pub verb: &'static str,
    /// Runs the simulation and returns the figures by name.
    pub run: fn(Size) -> Value,
    /// The largest cluster that it can simulate in reasonable time.
    pub largest: u32,
}

/// A peer in Python.
pub struct Script {
    pub name: &'static str,
    pub file: &'static str,
    pub largest: u32,
}

/// A target for hbsim.
pub enum Target {
    /// It must be this many times faster than another program.
    Faster { than: &'static str, nodes: u32, times: f64 },
    /// The cost per unit may be at most this many times the cost at the smallest size.
    Growth { nodes: u32, times: f64 },
}

/// The medians of all rounds of one program at one size.
struct Cost {
    ns_per_unit: f64,
    seconds: f64,
    bytes_per_node: f64,
}

/// Costs by program and number of nodes.
type Costs = BTreeMap<(&'static str, u32), Cost>;

const HBSIM: &str = "hbsim";

/// Runs one peer and prints its figures as a line of JSON.
pub fn run_peer(peer: &Baseline, nodes: u32, seconds: u64) -> Result<(), Failure> {
    #[derive(Serialize)]
    struct Line {
        program: &'static str,
        nodes: u32,
        #[serde(flatten)]
        figures: Value,
        seconds_user: f64,
    }

    let figures = (peer.run)(Size { nodes, seconds, rounds: 1 });
    let line =
        Line { program: peer.verb, nodes, figures, seconds_user: measure::own_user_seconds() };
    println!("{}", serde_json::to_string(&line)?);
    Ok(())
}

/// Runs all programs on a workload and prints the tables.
pub fn compare(workload: &'static Workload, effort: Effort) -> Result<(), Failure> {
    let programs = programs(workload);
    let sizes = if effort.quick { workload.quick } else { workload.sizes };
    let mut costs = Costs::new();
    let mut diagnostics = Vec::new();
    tables::print_head_of_check(workload);
    for &size in sizes {
        compare_at(size, workload, &programs, &mut costs, &mut diagnostics);
    }
    tables::print_costs(workload, &programs, sizes, &costs);
    tables::print_targets(workload, &costs);
    if !programs.iter().any(|program| program.name() == HBSIM) {
        diagnostics.push("hbsim was not measured".into());
    }
    if diagnostics.is_empty() { Ok(()) } else { Err(diagnostics.join("; ").into()) }
}

/// Runs the programs in turn in each round, so that other load on the machine affects all of them.
fn compare_at(
    size: Size,
    workload: &Workload,
    programs: &[Program],
    costs: &mut Costs,
    diagnostics: &mut Vec<String>,
) {
    let able: Vec<&Program> =
        programs.iter().filter(|program| size.nodes <= program.largest()).collect();
    let mut runs: BTreeMap<&str, Result<Vec<Run>, Failure>> = BTreeMap::new();
    for _ in 0..size.rounds {
        for program in &able {
            let so_far = runs.entry(program.name()).or_insert_with(|| Ok(Vec::new()));
            let Ok(done) = so_far else { continue };
            match program.run(workload, size) {
                Ok(run) => {
                    eprintln!("{} with {} nodes: {:.2} s", program.name(), size.nodes, run.user_s);
                    done.push(run);
                }
                Err(why) => *so_far = Err(why),
            }
        }
    }
    let expected = (workload.expected)(size);
    for program in &able {
        let of_which = || format!("{} with {} nodes", program.name(), size.nodes);
        match &runs[program.name()] {
            Ok(runs) => {
                let agrees = program.agrees(workload, &runs[0].figures, &expected);
                tables::print_figures(workload, size, program.name(), &runs[0].figures, agrees);
                if !agrees {
                    diagnostics.push(format!("{} has not simulated this workload", of_which()));
                }
                costs.insert((program.name(), size.nodes), Cost::of(runs, size));
            }
            Err(why) => {
                tables::print_failure(workload, size, program.name());
                diagnostics.push(format!("{}: {why}", of_which()));
            }
        }
    }
    tables::print_expected(workload, size, &expected);
}

impl Cost {
    fn of(runs: &[Run], size: Size) -> Self {
        let middle = |of: &dyn Fn(&Run) -> f64| median(runs.iter().map(of).collect());
        Self {
            ns_per_unit: middle(&|run| run.user_s * 1e9 / run.units()),
            seconds: middle(&|run| run.user_s),
            bytes_per_node: middle(&|run| run.peak_bytes as f64 / f64::from(size.nodes)),
        }
    }
}
