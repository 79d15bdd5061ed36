//! Describes an experiment, so that its runs can be continued, combined and shown without the original files.

use serde::{Deserialize, Serialize};

use crate::config::{Document, InputFile, InputFiles, printable};
use crate::engine::ENGINE_REVISION;
use crate::scenario::{Scenario, use_conditions_file};

/// Everything that the results of an experiment depend on.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Experiment {
    /// The version of the program.
    pub version: String,
    /// The revision of the engine.
    pub engine_revision: u32,
    /// The command line that repeats the experiment.
    pub command: String,
    /// The options with their names, such as `("--sweep", "topology.interval=1s,2s")`.
    pub options: Vec<(String, String)>,
    /// The scenarios.
    pub scenarios: Vec<ScenarioText>,
}

/// The text of a scenario, with the files that it names.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ScenarioText {
    /// Its name or path.
    pub name: String,
    /// Its text.
    pub text: String,
    /// The files.
    pub files: Vec<InputFile>,
}

impl Experiment {
    /// An experiment with this version of the program.
    pub fn new(command: String, options: Vec<(String, String)>, scenarios: Vec<ScenarioText>) -> Experiment {
        let version = env!("CARGO_PKG_VERSION").to_owned();
        Experiment { version, engine_revision: ENGINE_REVISION, command, options, scenarios }
    }

    /// The values of an option, in their order.
    pub fn values<'a>(&'a self, option: &'a str) -> impl Iterator<Item = &'a str> {
        self.options.iter().filter(move |(name, _)| name == option).map(|(_, value)| value.as_str())
    }

    /// A scenario, changed as its conditions, `--set`, `--seed` and `--replications` say.
    pub fn document(&self, scenario: &ScenarioText) -> Result<Document, String> {
        let sets: Vec<String> = self.values("--set").map(str::to_owned).collect();
        let number = |option| self.values(option).next().and_then(|number| number.parse().ok());
        let mut document = Document::parse(&scenario.name, &scenario.text)?;
        if let Some((name, text)) = self.values("--in").zip(self.values("conditions")).next() {
            use_conditions_file(&mut document, name, text)?;
        }
        let replications = number("--replications").and_then(|number| u32::try_from(number).ok());
        document.apply_arguments(&sets, number("--seed"), replications)?;
        Ok(document)
    }

    /// Reads all scenarios.
    pub fn read_scenarios(&self) -> Result<Vec<Scenario>, String> {
        let read = |scenario: &ScenarioText| {
            Scenario::read(&self.document(scenario)?, InputFiles::from_files(scenario.files.clone()))
        };
        self.scenarios.iter().map(read).collect()
    }

    /// Whether more than the name, the seed and the number of runs differs from the text of the scenarios.
    pub fn changes_scenarios(&self) -> bool {
        let is_changed = |set: &str| {
            let path = set.split_once('=').map_or(set, |(path, _)| path).trim();
            !["name", "seed", "replications"].contains(&path)
        };
        self.values("--set").any(is_changed)
            || ["--in", "--sweep", "--where"].iter().any(|name| self.values(name).count() > 0)
    }

    /// Describes the first difference from another experiment, such as `--seed 1 there, 2 here`.
    pub fn difference(&self, there: &Experiment) -> Option<String> {
        let options = there.options.iter().chain(&self.options).map(|(name, _)| name.as_str());
        let options: Vec<&str> = options.collect();
        let mut facts = there.facts(&options).into_iter().zip(self.facts(&options));
        let in_facts = facts.find_map(|((what, there), (_, here))| difference_in(what, &there, &here));
        in_facts.or_else(|| {
            let mut texts = there.scenarios.iter().zip(&self.scenarios);
            texts.find_map(|(there, here)| here.difference(there))
        })
    }

    /// Everything except the texts, with names.
    fn facts<'a>(&self, options: &[&'a str]) -> Vec<(&'a str, Vec<String>)> {
        let subcommand = self.command.split(' ').nth(1).unwrap_or_default();
        let mut facts = vec![
            ("version", vec![self.version.clone()]),
            ("engine revision", vec![self.engine_revision.to_string()]),
            ("command", vec![subcommand.to_owned()]),
        ];
        facts.extend(options.iter().map(|name| (*name, self.values(name).map(str::to_owned).collect())));
        facts.push(("scenario", self.scenarios.iter().map(|scenario| scenario.name.clone()).collect()));
        facts
    }
}

impl ScenarioText {
    /// Describes the first difference in the texts.
    fn difference(&self, there: &ScenarioText) -> Option<String> {
        let names =
            |scenario: &ScenarioText| scenario.files.iter().map(|file| file.name.clone()).collect::<Vec<_>>();
        let mut files = there.files.iter().zip(&self.files);
        difference_in_lines("the scenario", &there.text, &self.text)
            .or_else(|| difference_in("input file", &names(there), &names(self)))
            .or_else(|| {
                files.find_map(|(there, here)| {
                    difference_in_lines(&printable(&here.name), &there.text, &here.text)
                })
            })
    }
}

/// Describes the first difference between two lists.
fn difference_in(what: &str, there: &[String], here: &[String]) -> Option<String> {
    let position = first_difference(there, here)?;
    let shown = |list: &[String]| match list.get(position).map(String::as_str) {
        None => "not given".to_owned(),
        // An option without a value.
        Some("") => "given".to_owned(),
        Some(item) => printable(item),
    };
    Some(format!("{what} {} there, {} here", shown(there), shown(here)))
}

/// Describes the first line in which two texts differ.
fn difference_in_lines(what: &str, there: &str, here: &str) -> Option<String> {
    let [there, here] = [there, here].map(|text| text.split('\n').collect::<Vec<_>>());
    let position = first_difference(&there, &here)?;
    let shown = |lines: &[&str]| match lines.get(position) {
        None => "nothing".to_owned(),
        Some(&"") => "empty".to_owned(),
        // Show carriage returns, because they can be the only difference.
        Some(line) => printable(&line.replace('\r', "\\r")),
    };
    Some(format!("line {} of {what}: {} there, {} here", position + 1, shown(&there), shown(&here)))
}

/// The first position at which two lists differ.
fn first_difference<T: PartialEq>(there: &[T], here: &[T]) -> Option<usize> {
    (0..there.len().max(here.len())).find(|position| there.get(*position) != here.get(*position))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_difference_is_named() {
        let file = InputFile { name: "a.log".to_owned(), text: "1\n2\n".into() };
        let scenario = ScenarioText {
            name: "small".into(),
            text: "seed = 1\nduration = \"4m\"".into(),
            files: vec![file],
        };
        let here =
            Experiment::new("hbsim sweep small".into(), vec![("--set".into(), "a=1".into())], vec![scenario]);
        assert_eq!(here.difference(&here), None);
        let revision = ENGINE_REVISION;
        type Change = fn(&mut Experiment);
        let cases: [(Change, String); 12] = [
            (|there| there.version = "9.9".into(), "version 9.9 there, 0.1.0 here".into()),
            (|there| there.engine_revision = 99, format!("engine revision 99 there, {revision} here")),
            (|there| there.command = "hbsim run small".into(), "command run there, sweep here".into()),
            (|there| there.options.clear(), "--set not given there, a=1 here".into()),
            (|there| there.options[0].1 = "a=2".into(), "--set a=2 there, a=1 here".into()),
            (
                |there| there.options.push(("--set".into(), "b=3".into())),
                "--set b=3 there, not given here".into(),
            ),
            (
                |there| there.options.push(("--seed".into(), "4".into())),
                "--seed 4 there, not given here".into(),
            ),
            (|there| there.scenarios[0].name = "large".into(), "scenario large there, small here".into()),
            (
                |there| there.scenarios[0].text = "seed = 2".into(),
                "line 1 of the scenario: seed = 2 there, seed = 1 here".into(),
            ),
            (
                |there| there.scenarios[0].text += "\n",
                "line 3 of the scenario: empty there, nothing here".into(),
            ),
            (
                |there| there.scenarios[0].files[0].name = "b.log".into(),
                "input file b.log there, a.log here".into(),
            ),
            (
                |there| there.scenarios[0].files[0].text = "1\r\n2\n".into(),
                "line 1 of a.log: 1\\r there, 1 here".into(),
            ),
        ];
        for (change, expected) in cases {
            let mut there = here.clone();
            change(&mut there);
            assert_eq!(here.difference(&there), Some(expected));
        }
    }
}
