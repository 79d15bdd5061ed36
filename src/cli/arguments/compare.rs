//! The arguments of `hbsim compare`: scenarios, folders of scenarios, and results.

use std::path::{Path, PathBuf};

use clap::Args;

use super::{ExperimentOptions, Overrides, ScenarioSource, command_line};
use crate::cli::error::CliError;
use crate::config::printable;
use crate::files::ResultsFolder;
use crate::scenario::built_in;

#[derive(Debug, Args)]
pub(in crate::cli) struct CompareArguments {
    /// Scenario files, folders of scenarios, folders of results, or built-in scenarios and groups: same-crashes (six topologies), same-heartbeats (eight detectors), systems (real systems). All are compared with the first one
    #[arg(required = true, value_name = "SCENARIO")]
    scenarios: Vec<String>,
    #[command(flatten)]
    overrides: Overrides,
    #[command(flatten)]
    pub(in crate::cli) options: ExperimentOptions,
}

/// One input of a comparison.
pub(in crate::cli) enum ComparisonInput {
    /// A scenario to simulate.
    Scenario(ScenarioSource),
    /// A folder with results.
    Results(PathBuf),
}

impl CompareArguments {
    /// The command line that repeats the comparison.
    pub(in crate::cli) fn command(&self) -> String {
        let words: Vec<&str> =
            ["hbsim", "compare"].into_iter().chain(self.scenarios.iter().map(String::as_str)).collect();
        command_line(&words, &self.overrides.options())
    }

    /// All inputs. Folders and groups are replaced by their scenarios.
    pub(in crate::cli) fn inputs(&self) -> Result<Vec<ComparisonInput>, CliError> {
        let mut inputs = Vec::new();
        for name in &self.scenarios {
            if ResultsFolder::contains_results(Path::new(name)) {
                self.reject_overrides_of_results(name)?;
                inputs.push(ComparisonInput::Results(name.into()));
                continue;
            }
            let names = match scenarios_in(name)? {
                Some(names) => names,
                None => vec![name.clone()],
            };
            let source = |scenario| ScenarioSource { scenario, overrides: self.overrides.clone() };
            inputs.extend(names.into_iter().map(source).map(ComparisonInput::Scenario));
        }
        if self.scenarios.iter().filter(|name| *name == "-").count() > 1 {
            let reason = "error: standard input can be used only once; write one of the scenarios to a file";
            return Err(CliError::InvalidInput(reason.to_owned()));
        }
        Ok(inputs)
    }

    /// Returns an error if there are changes, because they cannot be applied to results.
    fn reject_overrides_of_results(&self, results: &str) -> Result<(), CliError> {
        if self.overrides.is_empty() {
            return Ok(());
        }
        let results = printable(results);
        Err(CliError::InvalidInput(format!(
            "error: options such as --set and --in cannot change the results in {results}\n  = to simulate \
             the scenario again, use {results}/scenario.toml"
        )))
    }
}

/// The scenarios in a folder or in a built-in group; `None` for a single scenario.
fn scenarios_in(name: &str) -> Result<Option<Vec<String>>, CliError> {
    let path = Path::new(name);
    // A folder with the name of a built-in scenario may contain its results.
    if path.is_dir() && built_in::find(name).is_none() {
        let failed = |error| CliError::System(format!("cannot read {}: {error}", printable(name)));
        let mut names = Vec::new();
        for entry in std::fs::read_dir(path).map_err(failed)? {
            let file = entry.map_err(failed)?.path();
            if file.extension().is_some_and(|extension| extension == "toml") {
                names.push(file.to_string_lossy().into_owned());
            }
        }
        names.sort_unstable();
        if names.is_empty() {
            let name = printable(name);
            return Err(CliError::InvalidInput(format!(
                "error: there are no scenarios in the folder {name}"
            )));
        }
        return Ok(Some(names));
    }
    let built_in = built_in::scenarios_in(name.trim_end_matches('/'));
    let names: Vec<String> = built_in.map(|built_in| built_in.name.to_owned()).collect();
    Ok(Some(names).filter(|names| !names.is_empty()))
}
