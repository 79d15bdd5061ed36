//! Starts a program on a workload and reads its results.

use std::path::PathBuf;
use std::process::Command;

use serde_json::Value;

use super::{Baseline, Column, Expected, HBSIM, Script, Size, Workload};
use crate::measure::measured;
use crate::programs::{build_hbsim, folder, python};
use crate::{Failure, this_program};

pub enum Program {
    Hbsim(PathBuf),
    Inside(&'static Baseline),
    Python { python: PathBuf, script: &'static Script },
}

/// The cost and the results of one run.
pub struct Run {
    pub user_s: f64,
    pub peak_bytes: u64,
    /// One value for each figure of the workload; `None` if hbsim does not report it.
    pub figures: Vec<Option<f64>>,
}

impl Run {
    /// The number of units of the workload.
    pub fn units(&self) -> f64 {
        self.figures.first().copied().flatten().unwrap_or(f64::NAN)
    }
}

/// All programs that are available. Reports the reason for each that is not.
pub fn programs(workload: &'static Workload) -> Vec<Program> {
    let mut programs = Vec::new();
    match build_hbsim() {
        Ok(path) => programs.push(Program::Hbsim(path)),
        Err(why) => eprintln!("hbsim is skipped: {why}"),
    }
    programs.extend(workload.peers.iter().map(Program::Inside));
    let script = &workload.python;
    match python() {
        Ok(python) => programs.push(Program::Python { python, script }),
        Err(why) => eprintln!("{} is skipped: {why}", script.name),
    }
    programs
}

impl Program {
    pub fn name(&self) -> &'static str {
        match self {
            Self::Hbsim(_) => HBSIM,
            Self::Inside(peer) => peer.name,
            Self::Python { script, .. } => script.name,
        }
    }

    pub fn largest(&self) -> u32 {
        match self {
            Self::Hbsim(_) => u32::MAX,
            Self::Inside(peer) => peer.largest,
            Self::Python { script, .. } => script.largest,
        }
    }

    pub fn run(&self, workload: &Workload, size: Size) -> Result<Run, Failure> {
        let measured = measured(&self.command(workload, size)?)?;
        let figures = self.figures(workload, &measured.output)?;
        Ok(Run { user_s: measured.user_s, peak_bytes: measured.peak_bytes, figures })
    }

    pub fn agrees(
        &self,
        workload: &Workload,
        figures: &[Option<f64>],
        expected: &[Expected],
    ) -> bool {
        let slack = |column: &Option<Column>| match self {
            Self::Hbsim(_) => column.as_ref().map_or(0.0, |column| column.slack),
            _ => 0.0,
        };
        workload.figures.iter().zip(figures).zip(expected).all(|((of, figure), expected)| {
            figure.is_none_or(|value| expected.agrees(value, slack(&of.hbsim)))
        })
    }

    fn command(&self, workload: &Workload, size: Size) -> Result<Command, Failure> {
        let Size { nodes, seconds, .. } = size;
        let command = match self {
            Self::Hbsim(path) => {
                let mut command = Command::new(path);
                command.arg("run").arg(folder().join(workload.hbsim.file));
                let mut settings =
                    vec![format!("cluster.nodes={nodes}"), format!("duration={seconds}s")];
                settings.extend((workload.hbsim.settings)(size));
                for setting in settings {
                    command.args(["--set", &setting]);
                }
                command.args(["--threads", "1", "--format", "json", "--quiet"]);
                command
            }
            Self::Inside(peer) => {
                let mut command = Command::new(this_program()?);
                command.args([peer.verb, &nodes.to_string(), &seconds.to_string()]);
                command
            }
            Self::Python { python, script } => {
                let mut command = Command::new(python);
                command
                    .arg(folder().join(script.file))
                    .args([nodes.to_string(), seconds.to_string()]);
                command
            }
        };
        Ok(command)
    }

    fn figures(&self, workload: &Workload, output: &str) -> Result<Vec<Option<f64>>, Failure> {
        let answer: Value = serde_json::from_str(output)?;
        let (row, is_hbsim) = match self {
            Self::Hbsim(_) => (answer.get(0).ok_or("hbsim has printed no row")?, true),
            _ => (&answer, false),
        };
        let mut figures = Vec::new();
        for figure in workload.figures {
            let key = match &figure.hbsim {
                Some(column) if is_hbsim => column.name,
                None if is_hbsim => {
                    figures.push(None);
                    continue;
                }
                _ => figure.key,
            };
            let value =
                row.get(key).ok_or_else(|| format!("{} does not print {key}", self.name()))?;
            // `null` is the mean of no values.
            figures.push(Some(value.as_f64().unwrap_or(f64::NAN)));
        }
        Ok(figures)
    }
}
