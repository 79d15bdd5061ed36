//! The scenario with one of the compared topologies, as `--set topology=…` gives it.

use crate::analysis::tuning::Settings;
use crate::base::config::{Assignment, Document, InputFiles, closest_match};
use crate::base::error::{Error, printable};
use crate::model::scenario::{DETECTOR_KIND, KindChange, TOPOLOGY_KIND, TriedKinds, change_kinds};
use crate::model::topologies::TopologyConfig;

/// The scenario with one of the topologies.
#[derive(Clone)]
pub(crate) struct Variant {
    pub kind: &'static str,
    /// The values for `--set` with which `hbsim run` has the same scenario.
    pub changes: Vec<Assignment>,
    /// The keys of the scenario that it does not have.
    pub dropped: Vec<String>,
    /// The values that it has in their place.
    pub chosen: Vec<Assignment>,
    /// The changed scenario, with its possible timeouts.
    pub settings: Settings,
}

impl Variant {
    /// Gives a scenario this topology, and a plain timeout that can be varied.
    pub(crate) fn of(
        kind: &str,
        base: &Document,
        files: &InputFiles,
        tried: &TriedKinds,
    ) -> Result<Variant, Error> {
        let kind = known_kind(kind)?;
        let mut changes = vec![Assignment::new(TOPOLOGY_KIND, kind)];
        if base.text_at(DETECTOR_KIND) != Some("timeout") {
            changes.push(Assignment::new(DETECTOR_KIND, "timeout"));
        }
        let mut document = base.clone();
        changes.iter().try_for_each(|change| document.set(&change.to_string()))?;
        let KindChange { document, dropped, mut chosen } = change_kinds(document, files, tried)?;
        chosen.extend(changes.iter().find(|change| change.key == DETECTOR_KIND).cloned());

        // `run` would refuse an option that is meant for another topology, so its table is
        // replaced.
        for (table, _) in dropped
            .iter()
            .filter(|path| base.is_given(path))
            .filter_map(|path| path.split_once('.'))
        {
            changes.push(Assignment::new(
                table,
                document.at(table).map_or("{}".to_owned(), |keys| keys.kind.to_string()),
            ));
        }

        let mut settings = Settings::of(document, files.clone()).map_err(|error| error.with_context(format!(
"So the scenario cannot have the topology {kind}. Replace that part with --set, or list other topologies after --topologies.")))?;
        settings.follow(DETECTOR_KIND);
        Ok(Variant { kind, changes, dropped, chosen, settings })
    }
}

fn known_kind(kind: &str) -> Result<&'static str, Error> {
    let kinds = TopologyConfig::KINDS;
    kinds.iter().copied().find(|known| *known == kind).ok_or_else(|| {
        let help = match closest_match(kind, kinds.iter().copied()) {
            Some(meant) => format!("did you mean {meant}?"),
            None => format!("list some of {}", kinds.join(",")),
        };
        Error::invalid(format!("there is no topology {}", printable(kind))).with_help(help)
    })
}
