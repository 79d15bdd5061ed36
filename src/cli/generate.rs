//! `hbsim generate`: prints files for editors, shells and `man`.

use clap::{Command, Subcommand, ValueEnum};
use hbsim_base::error::Error;
use hbsim_sim::scenario::{conditions_schema, scenario_schema};

use super::printing::{Status, print};

#[derive(Subcommand)]
pub(super) enum GeneratedFile {
    /// A JSON schema, for editors
    Schema {
        /// The kind of file
        #[arg(value_enum, default_value_t = SchemaSubject::Scenarios)]
        what: SchemaSubject,
    },
    /// Completions for a shell
    Completions {
        /// The shell
        shell: clap_complete::Shell,
    },
    /// The manual pages; to read them, add | man -l -
    Man,
}

/// Kinds of files with a schema.
#[derive(Clone, Copy, ValueEnum)]
pub(super) enum SchemaSubject {
    /// Scenarios and sweeps
    Scenarios,
    /// Conditions for --in
    Conditions,
}

pub(super) fn generate(file: &GeneratedFile, program: Command) -> Result<Status, Error> {
    match file {
        GeneratedFile::Schema { what: SchemaSubject::Scenarios } => print(scenario_schema()),
        GeneratedFile::Schema { what: SchemaSubject::Conditions } => print(conditions_schema()),
        GeneratedFile::Completions { shell } => completions(program, *shell),
        GeneratedFile::Man => man(program),
    }
}

fn completions(mut program: Command, shell: clap_complete::Shell) -> Result<Status, Error> {
    let mut text = Vec::new();
    clap_complete::generate(shell, &mut program, "hbsim", &mut text);
    print(String::from_utf8_lossy(&text))
}

fn man(mut program: Command) -> Result<Status, Error> {
    let mut text = Vec::new();
    program.build();
    // One page for the program, then one for each command.
    let commands = program
        .get_subcommands()
        .filter(|command| command.get_name() != "help" && !command.is_hide_set());
    for page in std::iter::once(&program).chain(commands) {
        clap_mangen::Man::new(page.clone())
            .source(concat!("hbsim ", env!("CARGO_PKG_VERSION")))
            .render(&mut text)?;
    }
    print(String::from_utf8_lossy(&text))
}
