//! `hbsim schema`: prints the JSON schema of scenario files for editors.

use clap::{Args, ValueEnum};

use super::printing::{Status, print};
use crate::base::error::Error;
use crate::model::scenario::{conditions_schema, scenario_schema};

#[derive(Debug, Args)]
pub(super) struct SchemaArguments {
    /// The kind of file
    #[arg(value_enum, default_value_t = SchemaSubject::Scenarios)]
    what: SchemaSubject,
}

/// Kinds of files with a schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum SchemaSubject {
    /// Scenarios and sweeps
    Scenarios,
    /// Conditions for --in
    Conditions,
}

pub(super) fn schema(arguments: &SchemaArguments) -> Result<Status, Error> {
    print(match arguments.what {
        SchemaSubject::Scenarios => scenario_schema(),
        SchemaSubject::Conditions => conditions_schema(),
    })
}
