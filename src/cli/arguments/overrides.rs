//! Command-line options that change a scenario.

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use clap::Args;

use super::{LogFiles, ScenarioSource};
use crate::cli::error::CliError;
use crate::config::{Document, printable};
use crate::scenario::built_in::{self, BuiltIn};
use crate::scenario::{cluster_size_setting, use_conditions_file};

/// Changes to a scenario.
#[derive(Clone, Debug, Default, Args)]
pub(in crate::cli) struct Overrides {
    /// How network and processes behave: quiet, rack, zone, busy, wan, or a file of hbsim measure
    #[arg(long = "in", value_name = "CONDITIONS", conflicts_with_all = ["ping", "gc"])]
    pub(in crate::cli) conditions: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) logs: LogFiles,
    /// The text of the conditions. It is read only once for all scenarios.
    #[arg(skip)]
    conditions_text: Arc<OnceLock<Result<String, String>>>,
    /// Change a value, such as topology.interval=2s, or a setting of a real system, such as session.timeout.ms=20000; can be repeated
    #[arg(long = "set", value_name = "PATH=VALUE")]
    pub(in crate::cli) sets: Vec<String>,
    /// The total number of nodes; regions keep their proportions
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub(in crate::cli) nodes: Option<u32>,
    /// The seed [default: the scenario's, or 1]
    #[arg(long, value_name = "N")]
    pub(in crate::cli) seed: Option<u64>,
    /// The number of independent runs [default: the scenario's, or 1]
    #[arg(long, value_name = "N")]
    pub(in crate::cli) replications: Option<u32>,
}

impl Overrides {
    /// Applies the changes to a document.
    pub(in crate::cli) fn apply(&self, document: &mut Document) -> Result<(), String> {
        if let Some((name, text)) = self.conditions_file()? {
            use_conditions_file(document, name, &text)?;
        }
        document.apply_arguments(&self.sets, self.seed, self.replications)?;
        let Some((path, value)) = self.node_count_setting(document)? else { return Ok(()) };
        document.set_value(&self.nodes_option(), path, &value)
    }

    /// Whether `--in`, `--ping` or `--gc` is given.
    pub(in crate::cli) fn has_conditions(&self) -> bool {
        !self.conditions_options().is_empty()
    }

    fn conditions_options(&self) -> Vec<(String, String)> {
        self.conditions
            .iter()
            .map(|name| ("--in".to_owned(), name.clone()))
            .chain(self.logs.options())
            .collect()
    }

    /// The files that these options name.
    pub(super) fn input_paths(&self) -> impl Iterator<Item = PathBuf> {
        self.conditions_options()
            .into_iter()
            .map(|(_, file)| PathBuf::from(file))
            .filter(|path| path.is_file())
    }

    /// The name and the text of the conditions, if any are given.
    fn conditions_file(&self) -> Result<Option<(&str, String)>, String> {
        if !self.has_conditions() {
            return Ok(None);
        }
        let text = self.conditions_text.get_or_init(|| match &self.conditions {
            Some(name) => text_of_conditions(name),
            None => Ok(self.logs.read()?.to_conditions()),
        });
        Ok(Some((self.conditions.as_deref().unwrap_or("measured"), text.clone()?)))
    }

    /// The path and the value for `--nodes`. All other changes must be applied first.
    fn node_count_setting(&self, document: &Document) -> Result<Option<(&'static str, String)>, String> {
        let size = self.nodes.map(|nodes| cluster_size_setting(document, nodes)).transpose();
        size.map_err(|reason| {
            format!("error: {}: {}: {reason}", printable(&document.file().name), self.nodes_option())
        })
    }

    /// The option `--nodes` as written on the command line.
    fn nodes_option(&self) -> String {
        self.nodes.map_or_else(String::new, |nodes| format!("--nodes {nodes}"))
    }

    /// The changes as options of the command line.
    pub(in crate::cli) fn options(&self) -> Vec<(String, String)> {
        let Overrides { sets, nodes, seed, replications, .. } = self;
        let option = |name: &str, value: String| (name.to_owned(), value);
        let mut options = self.conditions_options();
        options.extend(sets.iter().map(|set| option("--set", set.clone())));
        options.extend(nodes.map(|nodes| option("--nodes", nodes.to_string())));
        options.extend(seed.map(|seed| option("--seed", seed.to_string())));
        options.extend(replications.map(|count| option("--replications", count.to_string())));
        options
    }

    /// The same options, with `--set` instead of `--nodes`, which depends on the scenario, and with the text of the
    /// conditions.
    pub(in crate::cli) fn stored_options(
        &self,
        name: &str,
        text: &str,
    ) -> Result<Vec<(String, String)>, String> {
        let mut document = Document::parse(name, text)?;
        document.apply_arguments(&self.sets, None, None)?;
        let size = self.node_count_setting(&document)?;
        let mut options = self.options();
        if let (Some((path, value)), Some(nodes)) =
            (size, options.iter_mut().find(|(name, _)| name == "--nodes"))
        {
            *nodes = ("--set".to_owned(), format!("{path}={value}"));
        }
        if let Some((name, text)) = self.conditions_file()? {
            options.retain(|(option, _)| option != "--in");
            options.extend([("--in".to_owned(), name.to_owned()), ("conditions".to_owned(), text)]);
        }
        Ok(options)
    }

    /// Whether there are no changes.
    pub(in crate::cli) fn is_empty(&self) -> bool {
        self.options().is_empty()
    }
}

/// The text of a conditions file, or of built-in conditions.
fn text_of_conditions(name: &str) -> Result<String, String> {
    let path = Path::new(name);
    if name == "-" || path.exists() && !path.is_dir() {
        let source = ScenarioSource { scenario: name.to_owned(), overrides: Overrides::default() };
        return source.text().map_err(CliError::into_text);
    }
    built_in::find_conditions(name).map(|conditions| conditions.text.to_owned()).ok_or_else(|| {
        let names: Vec<&str> = built_in::CONDITIONS.iter().map(BuiltIn::stem).collect();
        format!(
            "error: there are no conditions {}\n  = use a file, or one of {}",
            printable(name),
            names.join(", ")
        )
    })
}
