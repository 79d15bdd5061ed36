//! One run of a real membership library in virtual time, without any code of hbsim.
//!
//! It prints `dead|alive TIME OBSERVER SUBJECT` for each change of an opinion, and at the end
//! `traffic MESSAGES BYTES` for the time after the warm-up. All times are milliseconds.

mod gossip;
mod swim;

use std::ops::Range;

use clap::{Parser, ValueEnum};
use rand::RngExt;

/// How long each message travels.
const LATENCY_MS: u64 = 1;
/// The headers of IP and UDP.
const HEADER_BYTES: u64 = 28;

#[derive(Clone, Copy, ValueEnum)]
enum Library {
    Chitchat,
    Foca,
}

#[derive(Parser)]
struct Plan {
    library: Library,
    #[arg(long)]
    nodes: usize,
    #[arg(long)]
    warmup: u64,
    #[arg(long)]
    end: u64,
    /// Only for foca.
    #[arg(long)]
    seed: u64,
    /// The percentage of whole messages that are lost after the warm-up.
    #[arg(long)]
    loss: u64,
    /// NODE,FROM,UNTIL
    #[arg(long, value_parser = Fault::parse)]
    crash: Vec<Fault>,
    /// NODE,FROM,UNTIL
    #[arg(long, value_parser = Fault::parse)]
    pause: Vec<Fault>,
    /// NODE,FROM,UNTIL: all nodes before this one are cut off.
    #[arg(long, value_parser = Fault::parse)]
    partition: Option<Fault>,
    /// Of chitchat's detector.
    #[arg(long)]
    first_estimate: u64,
    /// Of chitchat's detector.
    #[arg(long)]
    window: usize,
}

#[derive(Clone)]
struct Fault {
    node: usize,
    during: Range<u64>,
}

impl Fault {
    fn parse(text: &str) -> anyhow::Result<Fault> {
        let numbers = text.split(',').map(str::parse).collect::<Result<Vec<u64>, _>>()?;
        let [node, from, until] = numbers[..] else { anyhow::bail!("write NODE,FROM,UNTIL") };
        Ok(Fault { node: node as usize, during: from..until })
    }
}

/// When a node has one of these faults.
fn time_of(faults: &[Fault], node: usize) -> Option<Range<u64>> {
    faults.iter().find(|fault| fault.node == node).map(|fault| fault.during.clone())
}

impl Plan {
    fn delivers(&self, from: usize, to: usize, now: u64, random: &mut impl RngExt) -> bool {
        if let Some(Fault { node, during }) = &self.partition
            && during.contains(&now)
            && (from < *node) != (to < *node)
        {
            return false;
        }
        now < self.warmup || random.random_range(0..100) >= self.loss
    }
}

fn main() -> anyhow::Result<()> {
    let plan = Plan::parse();
    match plan.library {
        Library::Foca => swim::run(&plan),
        Library::Chitchat => gossip::run(plan),
    }
}
