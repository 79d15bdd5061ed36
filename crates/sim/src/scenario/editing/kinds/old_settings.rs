//! How a scenario behaves before the kind of its topology or detector is changed.
//!
//! There are two documents: the file as it is `written`, and the `requested` one, which also has
//! the keys that options or a sweep have *given*. Given keys count if they fit the old kinds. With
//! `--set topology=gossip`, `--set interval=5s` and `--set fanout=2`, a centralized file is read
//! with an interval of 5 s, but without the fanout.

use hbsim_base::config::{Document, ValueKind};
use hbsim_base::error::Error;
use hbsim_base::units::Span;
use hbsim_engine::detectors::rounded_up;

use super::{DETECTOR_KIND, Scenario, TOPOLOGY_KIND, misfits, set};

/// What the new kinds need to know in order to behave like the old ones.
pub(super) struct OldSettings {
    /// The kind of topology that the file names, or else an empty text.
    pub topology: String,
    /// The same for the detector.
    pub detector: String,
    /// The kind of topology, if it detects failures itself, as SWIM does.
    pub topology_without_detector: Option<&'static str>,
    /// `None` if the scenario is invalid with the old kinds, as can happen in a file with a sweep.
    pub timing: Option<Timing>,
}

impl OldSettings {
    /// `requested` is the file with the keys that options or a sweep have given.
    pub(super) fn read(requested: &Document) -> Result<OldSettings, Error> {
        let mut written = requested.as_written();
        written.remove("sweep");
        let scenario = read_with_old_kinds(&written, requested)?;

        let without_detector = scenario.as_ref().filter(|old| old.detector.is_disabled());
        Ok(OldSettings {
            topology: written.text_at(TOPOLOGY_KIND).unwrap_or_default().to_owned(),
            detector: written.text_at(DETECTOR_KIND).unwrap_or_default().to_owned(),
            topology_without_detector: without_detector.map(|old| old.topology.kind()),
            timing: scenario.map(Timing::of),
        })
    }
}

#[derive(Clone, Copy)]
pub(super) struct Timing {
    pub interval: Span,
    pub timeout: Span,
}

impl Timing {
    fn of(scenario: Scenario) -> Timing {
        let interval = scenario.heartbeat_timing().interval;
        // `confirm_after` has a key of its own, so a new timeout must not include it again.
        let confirmation =
            scenario.verdict.policy.map_or(0.0, |policy| policy.confirm_after.seconds());
        let timeout = rounded_up(Span::from_seconds(scenario.time_scale().timeout - confirmation));
        Timing { interval, timeout: timeout.max(interval) }
    }
}

/// It is an error if a key of the file does not fit the file's own kinds, because dropping that key
/// would hide a mistake. The result is `None` if the scenario is otherwise invalid.
fn read_with_old_kinds(
    written: &Document,
    requested: &Document,
) -> Result<Option<Scenario>, Error> {
    let document = given_keys_with_old_kinds(written, requested);
    let error_with_given_keys = match Scenario::read(&document) {
        Ok(scenario) => return Ok(Some(scenario)),
        Err(error) => error,
    };

    // The given keys may only work with the new kinds, such as a crash of a coordinator. So try
    // the file alone.
    let error_of_file = match Scenario::read(written) {
        Ok(scenario) => return Ok(Some(scenario)),
        Err(error) => error,
    };

    // Only what is refused with and without the given keys is a mistake in the file.
    let mut mistakes = error_of_file.diagnostics().to_vec();
    mistakes.retain(|mistake| {
        let Some(misfit) = &mistake.misfit else { return false };
        if mistake.wrong_name.is_some() {
            // The words of such an error depend on the given keys.
            return error_with_given_keys.misfits().any(|other| other == misfit);
        }
        error_with_given_keys.diagnostics().contains(mistake)
    });
    if mistakes.is_empty() {
        return Ok(None);
    }
    Err(Error::in_document(&written.file().name, mistakes))
}

/// The requested document with the kinds of the file, and without the given keys that these kinds
/// refuse. Where the file names no kind, the requested one stays.
fn given_keys_with_old_kinds(written: &Document, requested: &Document) -> Document {
    let mut document = requested.clone();
    for path in [TOPOLOGY_KIND, DETECTOR_KIND] {
        if let Some(kind) = written.text_at(path) {
            set(&mut document, path, ValueKind::Text(kind.to_owned()));
        }
    }

    // Remove one key at a time, because the other errors may only follow from that key.
    while let Some(given) = misfits(&document).into_iter().find(|path| requested.is_given(path)) {
        document.remove(&given);
    }
    document
}
