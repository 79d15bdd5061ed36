//! Writes a request as a command line, so that a reader can repeat it. Nothing reads this text
//! again.

use super::{ConditionsInput, Request, ScenarioInput};

/// An option with its values. A flag that is given has one empty value.
pub(super) type CommandOption = (&'static str, Vec<String>);

fn option(name: &'static str, values: impl IntoIterator<Item = impl ToString>) -> CommandOption {
    (name, values.into_iter().map(|value| value.to_string()).collect())
}

/// The command of an experiment, and its own options. `None` for a request whose results are not
/// stored. The patterns here name every field, so that a new one cannot be forgotten.
pub(super) fn command_and_options(request: &Request) -> Option<(&'static str, Vec<CommandOption>)> {
    Some(match request {
        Request::Run { scenario: _, traffic } => {
            ("run", vec![option("--traffic", traffic.then_some(""))])
        }
        Request::Sweep { scenario: _, axes, filters } => {
            ("sweep", vec![option("--sweep", axes), option("--where", filters)])
        }
        Request::Compare { scenarios: _, sources: _ } => ("compare", Vec::new()),
        Request::CompareTopologies { scenario: _, topologies } => {
            ("compare", vec![option("--topologies", [topologies.join(",")])])
        }
        Request::Tune { scenario: _, detect, survive, messages, keep, over, curves: _ } => (
            "tune",
            vec![
                option("--keep", keep),
                option("--over", over),
                option("--detect", detect),
                option("--survive", survive),
                option("--messages", messages),
            ],
        ),
        _ => return None,
    })
}

/// The changes to a scenario.
pub(super) fn scenario_options(scenario: &ScenarioInput) -> Vec<CommandOption> {
    let ScenarioInput {
        conditions,
        set,
        nodes,
        seed,
        replications,
        name: _,
        text: _,
        files: _,
        folder: _,
        protocols: _,
    } = scenario;

    // Both cases list the same options in the same order, because experiments are compared option
    // by option.
    let mut options = match conditions {
        Some(ConditionsInput::Measured { ping, gc, base, .. }) => {
            vec![option("--in", base), option("--ping", ping), option("--gc", gc)]
        }
        other => vec![
            option("--in", other.as_ref().map(ConditionsInput::name)),
            ("--ping", Vec::new()),
            ("--gc", Vec::new()),
        ],
    };
    options.extend([
        option("--set", set),
        option("--nodes", nodes),
        option("--seed", seed),
        option("--replications", replications),
    ]);
    options
}

/// The command line of an experiment. There is none if its scenarios have different changes.
pub(super) fn command_line(request: &Request) -> Option<String> {
    let (command, options) = command_and_options(request)?;
    let sources = if let Request::Compare { sources, .. } = request { &sources[..] } else { &[] };
    line_of(command, request.scenarios(), sources, &options)
}

/// The line of any command about one scenario, without options of its own.
pub(super) fn command_about(command: &str, scenario: &ScenarioInput) -> String {
    line_of(command, std::slice::from_ref(scenario), &[], &[]).expect("there is one scenario")
}

/// Joins a command, its scenarios and its options. Returns `None` if there is no scenario, or if
/// the scenarios have different changes, because one line can only give the same options to all.
///
/// `sources` are what the user has typed after `compare`. One of them can stand for many scenarios,
/// such as a folder or the group `systems`, so the line repeats the sources instead of naming each
/// scenario. For other commands, `sources` is empty.
fn line_of(
    command: &str,
    scenarios: &[ScenarioInput],
    sources: &[String],
    options: &[CommandOption],
) -> Option<String> {
    let changes = scenario_options(scenarios.first()?);
    if scenarios.iter().any(|scenario| scenario_options(scenario) != changes) {
        return None;
    }

    let mut words = vec!["hbsim", command];
    words.extend(sources.iter().map(String::as_str));
    if sources.is_empty() {
        for scenario in scenarios {
            words.push(if scenario.name == STANDARD_INPUT { "-" } else { &scenario.name });
        }
    }

    let programs = [option("--protocol", scenarios[0].protocols.commands())];
    for (name, values) in programs.iter().chain(&changes).chain(options) {
        for value in values {
            words.push(name);
            if !value.is_empty() {
                words.push(value);
            }
        }
    }
    Some(words.into_iter().map(quote_for_shell).collect::<Vec<_>>().join(" "))
}

/// The name of the scenario that the command line calls `-`.
pub(crate) const STANDARD_INPUT: &str = "standard input";

/// Quotes a word for a shell if necessary.
pub(crate) fn quote_for_shell(word: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./=,:%+@".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\'', "'\\''"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_quoted_for_the_shell() {
        for (word, quoted) in [
            ("topology.interval=1s,2s", "topology.interval=1s,2s"),
            ("a b", "'a b'"),
            ("it's", "'it'\\''s'"),
            ("detector={ kind = \"phi\" }", "'detector={ kind = \"phi\" }'"),
            ("", "''"),
        ] {
            assert_eq!(quote_for_shell(word), quoted);
        }
    }
}
