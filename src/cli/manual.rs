//! `hbsim completions` and `hbsim man`: shell completions and the manual page.

use clap::Command;

use super::printing::{Status, print};
use crate::base::error::Error;

pub(super) fn completions(mut all: Command, shell: clap_complete::Shell) -> Result<Status, Error> {
    let mut text = Vec::new();
    clap_complete::generate(shell, &mut all, "hbsim", &mut text);
    print(String::from_utf8_lossy(&text))
}

pub(super) fn man(mut all: Command) -> Result<Status, Error> {
    let mut text = Vec::new();
    all.build();
    // One page for the program, then one for each command.
    let commands = all
        .get_subcommands()
        .filter(|command| command.get_name() != "help" && !command.is_hide_set());
    for page in std::iter::once(&all).chain(commands) {
        clap_mangen::Man::new(page.clone())
            .source(concat!("hbsim ", env!("CARGO_PKG_VERSION")))
            .render(&mut text)?;
    }
    print(String::from_utf8_lossy(&text))
}
