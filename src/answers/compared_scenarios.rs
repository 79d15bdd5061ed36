//! Stores the scenarios of a comparison with its results.

use hbsim_base::error::Error;
use hbsim_base::files::ResultsFolder;
use hbsim_sim::scenario::Scenario;

/// With a number before it, a name of so many characters still fits into the usual 255 bytes.
const MAX_NAME_CHARS: usize = 60;

/// Writes the rows of a comparison to the subfolder `scenarios`, which `hbsim compare` can repeat.
/// That reads the files in the order of their names, so they are numbered.
pub(crate) fn write_compared_scenarios(
    folder: &ResultsFolder,
    scenarios: &[Scenario],
) -> Result<(), Error> {
    let digits = scenarios.len().to_string().len();
    for (number, scenario) in (1..).zip(scenarios) {
        let name = format!("{number:0digits$}-{}", plain_name(&scenario.name));
        folder.write(&format!("scenarios/{name}.toml"), &scenario.to_resolved_toml()?)?;
    }
    Ok(())
}

/// A name that every file system accepts, and that does not hide its file.
fn plain_name(name: &str) -> String {
    let mut plain = String::new();
    for c in name.chars().take(MAX_NAME_CHARS) {
        let is_plain = c.is_alphanumeric() || ("-.".contains(c) && !plain.is_empty());
        plain.push(if is_plain { c } else { '_' });
    }
    plain
}
