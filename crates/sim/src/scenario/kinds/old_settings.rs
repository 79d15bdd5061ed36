//! How a scenario behaves before its kinds are changed.
//!
//! Given keys count for that if they fit the old kinds. With `--set topology=gossip`,
//! `--set interval=5s` and `--set fanout=2`, a centralized file is read with an interval of 5 s,
//! but without the fanout.

use hbsim_base::config::{Document, InputFiles, ValueKind};
use hbsim_base::error::Error;
use hbsim_base::units::Span;
use hbsim_engine::detectors::rounded_up;

use super::{DETECTOR_KIND, Scenario, TOPOLOGY_KIND, misfits, set};

/// What the new kinds need to know in order to behave like the old ones.
pub(super) struct OldSettings {
    pub topology_kind: String,
    /// False if the topology detects failures itself, as SWIM does.
    pub has_detector: bool,
    pub interval: Span,
    pub timeout: Span,
}

impl OldSettings {
    /// `written` is the file alone, and `requested` is the file with the given keys.
    ///
    /// It is an error if a key of the file does not fit the file's own kinds, because dropping that
    /// key would hide a mistake. The result is `None` if the scenario is otherwise invalid.
    pub(super) fn read(
        written: &Document,
        requested: &Document,
        files: &InputFiles,
    ) -> Result<Option<OldSettings>, Error> {
        let document = given_keys_with_old_kinds(written, requested, files);
        let error_with_given_keys = match Scenario::read(&document, files.clone()) {
            Ok(scenario) => return Ok(Some(OldSettings::of(scenario))),
            Err(error) => error,
        };

        // The given keys may only work with the new kinds, such as a crash of a coordinator. So try
        // the file alone.
        let error_of_file = match Scenario::read(written, files.clone()) {
            Ok(scenario) => return Ok(Some(OldSettings::of(scenario))),
            Err(error) => error,
        };

        // Only what is refused with and without the given keys is a mistake in the file.
        let mut mistakes = error_of_file.diagnostics().to_vec();
        mistakes.retain(|mistake| {
            mistake.misfit.is_some() && error_with_given_keys.diagnostics().contains(mistake)
        });
        if mistakes.is_empty() {
            return Ok(None);
        }
        Err(Error::in_document(&written.file().name, mistakes))
    }

    fn of(scenario: Scenario) -> OldSettings {
        let interval = scenario.heartbeat_timing().interval;
        // The wait for a confirmation has a key of its own.
        let confirmation =
            scenario.verdict.policy.map_or(0.0, |policy| policy.confirm_after.seconds());
        let timeout = rounded_up(Span::from_seconds(scenario.time_scale().timeout - confirmation));
        OldSettings {
            topology_kind: scenario.topology.kind().to_owned(),
            has_detector: !scenario.detector.is_disabled(),
            interval,
            timeout: timeout.max(interval),
        }
    }
}

/// The requested document with the kinds of the file, and without the given keys that these kinds
/// refuse. Where the file names no kind, the requested one stays.
fn given_keys_with_old_kinds(
    written: &Document,
    requested: &Document,
    files: &InputFiles,
) -> Document {
    let mut document = requested.clone();
    for path in [TOPOLOGY_KIND, DETECTOR_KIND] {
        if let Some(kind) = written.text_at(path) {
            set(&mut document, path, ValueKind::Text(kind.to_owned()));
        }
    }
    while let Some(given) =
        misfits(&document, files).into_iter().find(|path| requested.is_given(path))
    {
        document.remove(&given);
    }
    document
}
