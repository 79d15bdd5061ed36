//! `SECURITY.md` promises that a stranger's scenario cannot control the terminal. So each of its
//! texts in turn gets characters that could, and no output may have them.

use std::assert_matches;
use std::collections::BTreeSet;

use hbsim_base::config::{ValueType, without_item_numbers};
use hbsim_sim::scenario::keys::ALL_KEYS;
use toml::{Table, Value};

use crate::helpers::program::{ProgramOutput, command, hbsim_with_input, run};

const SCENARIO: &str = include_str!("../../data/all-texts.toml");

/// What is added to a text: line breaks, an escape character, and marks of text direction.
const ATTACKS: [&str; 3] = [" before\nforged\nafter", "\u{1b}[2J", "\u{200f}\u{202e}"];

/// Each with its exit code for the unchanged scenario. The errors quote some of its texts, too.
const COMMANDS: [(&str, i32); 12] = [
    ("check", 0),
    ("check --set unknown=1", 2),
    ("check --set rise=3", 2),
    ("run --all", 1),
    ("run --set retries=1 --format csv", 1),
    ("why", 0),
    ("tune --all", 0),
    ("sweep --all", 0),
    ("sweep --format csv", 0),
    ("sweep --dry-run", 0),
    ("sweep --set topology=gossip", 0),
    ("compare --topologies=gossip", 0),
];

/// A copy of a value in which one text has an addition.
struct Changed {
    path: String,
    /// Whether that text is a key, as the name of a region or a case is.
    is_key: bool,
    value: Value,
}

/// One copy of the value for each text in it.
fn with_addition(value: &Value, path: &str, addition: &str) -> Vec<Changed> {
    let path_of = |step: &str| format!("{path}.{step}").trim_start_matches('.').to_owned();
    let mut copies = Vec::new();
    match value {
        Value::String(text) => {
            let value = format!("{text}{addition}").into();
            copies.push(Changed { path: path.to_owned(), is_key: false, value });
        }
        Value::Array(items) => {
            for (number, item) in items.iter().enumerate() {
                for changed in with_addition(item, &path_of(&number.to_string()), addition) {
                    let mut items = items.clone();
                    items[number] = changed.value;
                    copies.push(Changed { value: items.into(), ..changed });
                }
            }
        }
        Value::Table(table) => {
            for (key, item) in table {
                let mut renamed = table.clone();
                renamed.remove(key);
                renamed.insert(format!("{key}{addition}"), item.clone());
                copies.push(Changed { path: path_of(key), is_key: true, value: renamed.into() });

                for changed in with_addition(item, &path_of(key), addition) {
                    let mut table = table.clone();
                    table.insert(key.clone(), changed.value);
                    copies.push(Changed { value: table.into(), ..changed });
                }
            }
        }
        _ => (),
    }
    copies
}

/// The scenario as a command takes it. Only a sweep can have a `[sweep]`.
fn scenario_for(command: &str) -> Value {
    let mut scenario: Table = SCENARIO.parse().expect("it is TOML");
    if !command.starts_with("sweep") {
        scenario.remove("sweep");
    }
    scenario.into()
}

fn output_of(command: &str, scenario: &Value) -> ProgramOutput {
    let text = toml::to_string(scenario).expect("it can be written");
    hbsim_with_input(&text, &Vec::from_iter(command.split(' ').chain(["-"])))
}

/// Whether one of the [`ATTACKS`] has reached this line. An answer may wrap a text anywhere, but
/// that never leaves a short word alone.
fn is_attacked(line: &str) -> bool {
    let is_forged = line.contains("forged") && !line.contains("before") && !line.contains("after");
    is_forged || line.contains(['\u{1b}', '\u{200f}', '\u{202e}'])
}

/// The lines of the command's outputs that an attack has reached.
fn attacked_lines(command: &str, with_keys: bool) -> Vec<String> {
    let mut attacked = Vec::new();
    for attack in ATTACKS {
        for Changed { path, is_key, value } in with_addition(&scenario_for(command), "", attack) {
            if is_key && !with_keys {
                continue;
            }
            let ProgramOutput { stdout, stderr, code } = output_of(command, &value);
            assert_matches!(code, Some(0..=2), "{command}, {path}: {stderr}");
            let lines = stdout.lines().chain(stderr.lines()).filter(|line| is_attacked(line));
            attacked.extend(lines.map(|line| format!("{command}, {path}: {line:?}")));
        }
    }
    attacked
}

#[test]
fn no_value_controls_the_terminal_in_a_run() {
    let attacked = attacked_lines("run --all", /* with_keys */ false);
    assert!(attacked.is_empty(), "{}", attacked.join("\n"));
}

#[test]
#[ignore = "long: run by .ci/all"]
fn no_key_and_no_value_controls_the_terminal_in_any_command() {
    let mut attacked = Vec::new();
    for (command, _) in COMMANDS {
        attacked.extend(attacked_lines(command, /* with_keys */ true));
    }
    assert!(attacked.is_empty(), "{}", attacked.join("\n"));
}

#[test]
fn an_option_cannot_add_what_a_file_cannot_have() {
    for attack in ATTACKS {
        let text = toml::to_string(&scenario_for("compare")).expect("it can be written");
        let option = format!("--set=faults.3.nodes=m0{attack}");
        let output = hbsim_with_input(&text, &["compare", "-", "--set=topology=gossip", &option]);
        assert_eq!(output.code, Some(2), "{attack:?}");
        assert!(!output.stderr.lines().any(is_attacked), "{:?}", output.stderr);
    }
}

/// `hbsim check *.toml` makes each name of a stranger's folder a word of the command line.
#[test]
fn an_error_about_the_command_line_quotes_no_control_characters() {
    for attack in ATTACKS {
        for start in ["b", "--b", "--format=", "--nodes=", "--set=", "--set=name=", "--detect="] {
            let name = format!("{start}{attack}.toml");
            for words in [["check", "first", &name], ["tune", "first", &name], [&name, "a", "b"]] {
                // In a pipe, clap removes escape sequences together with its own colours.
                let output = run(command(&words).env_remove("NO_COLOR").env("CLICOLOR_FORCE", "1"));
                assert_eq!(output.code, Some(2), "{words:?}");
                assert!(output.stderr.contains("\u{1b}[0m"), "no colours: {words:?}");
                let text = without_colours(&output.stderr);
                assert!(!text.lines().any(is_attacked), "{words:?}: {text:?}");
            }
        }
    }
}

/// Removes sequences such as `ESC [ 1 ; 31 m`, and leaves all others.
fn without_colours(text: &str) -> String {
    let mut parts = text.split("\u{1b}[");
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match part.trim_start_matches(|c: char| c.is_ascii_digit() || c == ';').strip_prefix('m') {
            Some(rest) => plain += rest,
            None => plain += &format!("\u{1b}[{part}"),
        }
    }
    plain
}

#[test]
fn markdown_cannot_spell_a_mark_of_direction() {
    let mut scenario = scenario_for("run");
    scenario["about"] = "# &#x202e;text".into();
    let markdown = output_of("run --all --format markdown", &scenario).stdout;
    assert!(markdown.lines().any(|line| line == r"\# &amp;\#x202e;text"), "{markdown}");
}

/// Otherwise a command might end with an error before it prints any of the texts.
#[test]
fn the_unchanged_scenario_suits_each_command() {
    for (command, code) in COMMANDS {
        let output = output_of(command, &scenario_for(command));
        assert_eq!(output.code, Some(code), "{command}: {}", output.stderr);
    }
}

#[test]
fn the_scenario_has_each_key_that_takes_a_text() {
    fn is_text(value_type: &ValueType) -> bool {
        match value_type {
            // Dozens of keys share the reader of selectors, so a few of them are enough.
            ValueType::Text { noun, .. } => *noun != "selector",
            ValueType::List(item, _) => is_text(item),
            ValueType::AnyOf(types) => types.iter().any(is_text),
            _ => false,
        }
    }

    let copies = with_addition(&scenario_for("sweep"), "", "!");
    let paths = BTreeSet::from_iter(copies.iter().map(|copy| without_item_numbers(&copy.path)));
    for key in ALL_KEYS.iter().filter(|key| is_text(&key.declaration.value_type)) {
        // Conditions have the same kinds of faults as a scenario.
        let as_own_fault = key.path().replace("conditions.faults", "faults");
        assert!(paths.contains(&key.path()) || paths.contains(&as_own_fault), "{}", key.path());
    }
}
