//! Presets: the processor time of `hbsim tune` for every real system.

use std::path::Path;
use std::process::Command;

use serde_json::Value;

use crate::measure::{measured, median};
use crate::programs::build_hbsim;
use crate::{Effort, Failure};

/// With `--quick`, only every this many presets are measured.
const QUICK_STEP: usize = 11;

pub fn compare(effort: Effort) -> Result<(), Failure> {
    let hbsim = build_hbsim()?;
    let (_, systems) = ask(&hbsim, "list systems")?;
    let names = systems
        .as_array()
        .ok_or("hbsim lists no systems")?
        .iter()
        .filter_map(|row| row["scenario"].as_str());
    println!("## Presets in `zone`: seconds of processor time\n");
    println!("| preset | review | `--detect` | its answer | `--survive` |");
    println!("|---|---:|---:|---|---:|");
    let mut times = [const { Vec::new() }; 3];
    for name in names.step_by(if effort.quick { QUICK_STEP } else { 1 }) {
        let (review_s, review) = ask(&hbsim, &format!("tune {name} --threads 1 --quiet"))?;
        // Most presets need other settings for these goals.
        let limit = 0.7 * number(&review["current"]["detection"]["value"]);
        let goals = format!("--detect {limit:.3}s");
        let (search_s, search) = ask(&hbsim, &format!("tune {name} {goals} --threads 1 --quiet"))?;
        let length = 2.0 * number(&review["current"]["survives_outage_s"]).max(1.0);
        let (survive_s, _) =
            ask(&hbsim, &format!("tune {name} --survive {length}s --threads 1 --quiet"))?;
        let answer = match (&search["kept"], &search["recommendation"]) {
            (Value::Bool(true), _) => "keep",
            (_, Value::Null) => "no setting",
            _ => "change",
        };
        println!("| {name} | {review_s:.1} | {search_s:.1} | {answer} | {survive_s:.1} |");
        times
            .iter_mut()
            .zip([review_s, search_s, survive_s])
            .for_each(|(times, time)| times.push(time));
    }
    let [review, search, survive] = times.clone().map(median);
    println!("| median | {review:.1} | {search:.1} | | {survive:.1} |");
    let [review, search, survive] = times.map(|times| times.into_iter().fold(0.0, f64::max));
    println!("| slowest | {review:.1} | {search:.1} | | {survive:.1} |");
    Ok(())
}

/// The processor time of a command, and its result.
fn ask(hbsim: &Path, arguments: &str) -> Result<(f64, Value), Failure> {
    let run = measured(Command::new(hbsim).args(arguments.split(' ')).args(["--format", "json"]))?;
    Ok((run.user_s, serde_json::from_str(&run.output)?))
}

fn number(value: &Value) -> f64 {
    value.as_f64().unwrap_or(f64::NAN)
}
