//! The protocols that the user's program adds to a session.

use super::{Request, ScenarioInput, Session};
use crate::base::config::AddedKind;
use crate::model::topologies::own::Node;
use crate::model::topologies::{Own, TopologyConfig};

/// The protocols of a [`Session`].
#[derive(Clone, Debug, Default)]
pub struct Protocols(pub(super) Vec<AddedKind>);

impl Session {
    /// Adds a protocol of your own. Scenarios can then name it as `kind` in `[topology]`.
    ///
    /// Change `version` when its behaviour changes. Stored runs of another version are not used.
    ///
    /// # Panics
    ///
    /// If there is already a topology with this name.
    pub fn protocol<N: Node>(mut self, name: &'static str, version: &'static str) -> Session {
        let Protocols(added) = &mut self.protocols;
        let is_taken =
            TopologyConfig::KINDS.contains(&name) || added.iter().any(|kind| kind.name == name);
        assert!(!is_taken, "there is already a topology {name}; choose another name");
        added.push(Own::kind_of::<N>(name, version));
        self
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
