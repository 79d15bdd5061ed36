//! The protocols that the user's program adds to a session.

use hbsim_base::config::AddedKind;
use hbsim_sim::model::{Own, TopologyConfig};
use hbsim_sim::own::Node;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{Request, ScenarioInput, Session};

/// The protocols of a [`Session`].
#[derive(Clone, Debug, Default)]
pub struct Protocols(pub(super) Vec<AddedKind>);

impl Protocols {
    /// The values of `--protocol`.
    pub(super) fn commands(&self) -> impl Iterator<Item = &str> {
        self.0.iter().filter_map(|kind| kind.command.as_deref())
    }
}

impl Session {
    /// Adds a protocol of your own. Scenarios can then name it as `kind` in `[topology]`.
    ///
    /// Change `version` when its behaviour changes. Stored runs of another version are not used.
    ///
    /// # Panics
    ///
    /// If there is already a topology with this name.
    pub fn protocol<N: Node>(self, name: &'static str, version: &'static str) -> Session
    where
        N::Settings: Default + Serialize + DeserializeOwned,
    {
        let kind = AddedKind::new(name, version, &N::Settings::default(), |values| {
            let settings = values.try_into().map_err(|error| error.message().to_owned())?;
            Ok(Own::protocol_of::<N>(settings))
        });
        self.with_kind(kind).unwrap_or_else(|reason| panic!("{reason}"))
    }

    /// Adds a kind of topology, unless its name is taken.
    pub(crate) fn with_kind(mut self, kind: AddedKind) -> Result<Session, String> {
        let (Protocols(added), name) = (&mut self.protocols, kind.name);
        if TopologyConfig::KINDS.contains(&name) || added.iter().any(|kind| kind.name == name) {
            return Err(format!("there is already a topology {name}; choose another name"));
        }
        added.push(kind);
        Ok(self)
    }

    pub(crate) fn has_protocols(&self) -> bool {
        !self.protocols.0.is_empty()
    }

    /// Lets a scenario name the protocols of this session.
    pub(crate) fn with_protocols(&self, scenario: ScenarioInput) -> ScenarioInput {
        ScenarioInput { protocols: self.protocols.clone(), ..scenario }
    }

    /// The same for all scenarios of a request.
    pub(crate) fn with_protocols_in(&self, mut request: Request) -> Request {
        for scenario in request.scenarios_mut() {
            scenario.protocols = self.protocols.clone();
        }
        request
    }
}
