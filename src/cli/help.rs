//! `hbsim --help`: examples, and the commands in groups.

use std::fmt::Write;

use clap::Command;

/// The commands by purpose. The everyday ones come first.
const GROUPS: [(&str, &[&str]); 4] = [
    ("Simulate", &["run", "sweep", "tune", "compare", "play"]),
    ("Find or write a scenario", &["list", "new", "show", "check"]),
    ("Understand a result", &["why", "explain", "report"]),
    ("Other commands", &["merge", "generate"]),
];

const EXAMPLES: &str = "  hbsim run first
  hbsim sweep first --sweep topology.interval=1s,2s,5s --format csv
  hbsim tune etcd-raft";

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
    fn the_groups_contain_each_command_once_and_in_order() {
        let program = Cli::command();
        let shown = program.get_subcommands().filter(|command| !command.is_hide_set());
        let grouped: Vec<&str> = GROUPS.iter().flat_map(|(_, names)| *names).copied().collect();
        assert_eq!(shown.map(Command::get_name).collect::<Vec<_>>(), grouped);
    }
}
