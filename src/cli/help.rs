//! `hbsim --help`: examples, and the commands and their options in groups.

use std::fmt::Write;

use clap::Command;

/// The commands by purpose. The everyday ones come first.
const GROUPS: [(&str, &[&str]); 4] = [
    ("Simulate", &["run", "sweep", "tune", "compare", "play"]),
    ("Find or write a scenario", &["list", "new", "show", "check"]),
    ("Understand a result", &["why", "explain", "report"]),
    ("Other commands", &["merge", "generate"]),
];

/// The options that are not needed every day, by purpose. All others come first, under "Options".
/// Options of one purpose are declared in several structs, so clap's attributes cannot order them.
const OPTION_GROUPS: [(&str, &[&str]); 6] = [
    ("Network and pauses", &["conditions", "ping", "gc"]),
    ("Runs", &["replications", "seed"]),
    ("Details of the output", &["all", "all_columns", "detections", "traffic", "replace", "quiet"]),
    ("Limits of the search", &["keep", "over"]),
    ("Events of one run", &["trace", "traced_run", "from", "until", "of", "among", "max_events"]),
    ("Large simulations", &["dry_run", "resume", "threads", "memory", "shard", "no_fast_path"]),
];

const EXAMPLES: &str = "  hbsim run first
  hbsim sweep first --sweep topology.interval=1s,2s,5s --format csv
  hbsim tune etcd-raft";

/// Puts the options of a command under their headings.
pub(super) fn with_grouped_options(mut command: Command) -> Command {
    for (heading, names) in OPTION_GROUPS {
        for (position, name) in names.iter().enumerate() {
            if command.get_arguments().any(|option| option.get_id() == name) {
                // This moves the option to the end, so the headings appear in the order above.
                command = command
                    .mut_arg(name, |option| option.help_heading(heading).display_order(position));
            }
        }
    }
    command
}

/// Replaces clap's single list of commands.
pub(super) fn with_grouped_commands(program: Command) -> Command {
    let (header, literal) = (program.get_styles().get_header(), program.get_styles().get_literal());
    let mut groups = String::new();
    for (title, names) in GROUPS {
        let _ = writeln!(groups, "{header}{title}:{header:#}");
        for command in names.iter().filter_map(|name| program.find_subcommand(name)) {
            let (name, about) =
                (command.get_name(), command.get_about().cloned().unwrap_or_default());
            let _ = writeln!(groups, "  {literal}{name:8}{literal:#}  {about}");
        }
        groups.push('\n');
    }
    let template = format!(
        "{{about}}\n\n{{usage-heading}} {{usage}}\n\n{header}Examples:{header:#}\n{EXAMPLES}\n\n\
         {groups}{header}Options:{header:#}\n{{options}}\n\n\
         hbsim COMMAND --help shows the options of a command.{{after-help}}"
    );
    program.help_template(template)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::cli::Cli;

    #[test]
    fn each_grouped_option_exists() {
        let program = Cli::command();
        for name in OPTION_GROUPS.iter().flat_map(|(_, names)| *names) {
            let mut options = program.get_subcommands().flat_map(Command::get_arguments);
            assert!(options.any(|option| option.get_id() == name), "{name}");
        }
    }

    #[test]
    fn the_groups_contain_each_command_once_and_in_order() {
        let program = Cli::command();
        let shown = program.get_subcommands().filter(|command| !command.is_hide_set());
        let grouped: Vec<&str> = GROUPS.iter().flat_map(|(_, names)| *names).copied().collect();
        assert_eq!(shown.map(Command::get_name).collect::<Vec<_>>(), grouped);
    }
}
