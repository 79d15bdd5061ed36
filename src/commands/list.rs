//! `list`: the built-in scenarios, and what theory predicts for real systems.

use super::ScenarioInput;
use crate::answers::formats::{Block, DataTable, Report, push_wrapped};
use crate::answers::{SystemPrediction, predictions_report};
use crate::base::error::Error;
use crate::model::scenario::Scenario;
use crate::model::scenario::built_in::{BuiltIn, CONDITIONS, EXAMPLES, SWEEPS, SYSTEMS, presets_of};

/// The list of everything that is built in.
pub(crate) fn list_all() -> Result<Report, Error> {
    let (scenarios, sweeps) = (
        names_with_descriptions(EXAMPLES, |built_in| built_in.name)?,
        names_with_descriptions(SWEEPS, BuiltIn::stem)?,
    );
    let width = scenarios.iter().chain(&sweeps).map(|[name, _]| name.len()).max().unwrap_or(0);
    let mut page = two_columns(&scenarios, width);
    page.push_str("\nSweeps over many settings (hbsim sweep NAME):\n");
    page.push_str(&two_columns(&sweeps, width));
    page.push_str("\nReal systems with their default settings (hbsim list systems shows predictions):\n");
    let names: Vec<&str> = SYSTEMS.iter().map(BuiltIn::stem).collect();
    push_wrapped(&mut page, "", &names.join(" "));
    let conditions: Vec<&str> = CONDITIONS.iter().map(BuiltIn::stem).collect();
    page.push_str(&format!("\nConditions (--in NAME): {}\n", conditions.join(" ")));
    page.push_str("\nhbsim run NAME simulates a scenario, and hbsim show NAME prints it.\nhbsim compare same-crashes \
         compares six topologies, hbsim compare same-heartbeats eight\ndetectors, and hbsim compare systems all real \
         systems.\n",
    );
    Ok(Report::of_blocks(vec![Block::Lines(page)]))
}

pub(crate) fn list_scenarios() -> Result<Report, Error> {
    Ok(names_report(&names_with_descriptions(EXAMPLES, |built_in| built_in.name)?))
}

pub(crate) fn list_sweeps() -> Result<Report, Error> {
    Ok(names_report(&names_with_descriptions(SWEEPS, BuiltIn::stem)?))
}

/// The presets of a product such as `kafka`.
pub(crate) fn list_presets(product: &str) -> Result<Report, Error> {
    Ok(names_report(&names_with_descriptions(presets_of(product), BuiltIn::stem)?))
}

/// A table of the scenarios, sweeps and real systems.
pub(super) fn list_built_in() -> Result<Report, Error> {
    let groups = [
        ("scenario", names_with_descriptions(EXAMPLES, |built_in| built_in.name)?),
        ("sweep", names_with_descriptions(SWEEPS, BuiltIn::stem)?),
        ("system", names_with_descriptions(SYSTEMS, BuiltIn::stem)?),
    ];
    let rows = groups.into_iter().flat_map(|(kind, list)| {
        list.into_iter().map(move |[name, about]| vec![name, kind.to_owned(), about])
    });
    Ok(Report { data: DataTable::new(&["name", "kind", "about"], rows.collect()), ..list_all()? })
}

pub(super) fn list_systems() -> Result<Report, Error> {
    let predict = |system: &BuiltIn| Ok(SystemPrediction::of(system.stem(), &read(system)?));
    Ok(predictions_report(&SYSTEMS.iter().map(predict).collect::<Result<Vec<_>, Error>>()?))
}

fn read(built_in: &BuiltIn) -> Result<Scenario, Error> {
    ScenarioInput::built_in(built_in.name)?.read_first_cell()
}

fn names_report(list: &[[String; 2]]) -> Report {
    let width = list.iter().map(|[name, _]| name.len()).max().unwrap_or(0);
    let data = DataTable::new(&["name", "about"], list.iter().map(|row| row.to_vec()).collect());
    Report { data, ..Report::of_blocks(vec![Block::Lines(two_columns(list, width))]) }
}

/// The names of scenarios, each with its description.
fn names_with_descriptions(
    list: impl IntoIterator<Item = &'static BuiltIn>,
    name: fn(&BuiltIn) -> &'static str,
) -> Result<Vec<[String; 2]>, Error> {
    list.into_iter().map(|built_in| Ok([name(built_in).to_owned(), read(built_in)?.about])).collect()
}

/// One line for each name and description.
fn two_columns(list: &[[String; 2]], width: usize) -> String {
    list.iter().map(|[name, about]| format!("{name:<width$}  {about}\n")).collect()
}
