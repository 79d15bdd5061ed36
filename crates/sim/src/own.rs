//! A [`Detector`] of your own, or a whole protocol as a [`Node`].

use hbsim_base::config::AddedKind;
pub use hbsim_engine::detectors::{AnyDetector, DynDetector};
pub use hbsim_engine::protocol::{Detector, HeartbeatArrival, MissedReply};
pub use hbsim_engine::topologies::own::{Detection, Host, Node, ProtocolFailure};
use hbsim_engine::topologies::{Own, TopologyConfig};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// A protocol as a value for `topology.kind`. The fields of its settings are further keys.
pub fn kind_of<N: Node>(name: &'static str, version: &'static str) -> AddedKind
where
    N::Settings: Default + Serialize + DeserializeOwned,
{
    AddedKind::new(name, version, &N::Settings::default(), |values| {
        let settings = values.try_into().map_err(|error| error.message().to_owned())?;
        Ok(Own::protocol_of::<N>(settings))
    })
}

/// Adds a kind of topology, unless its name is taken.
pub fn add_kind(added: &mut Vec<AddedKind>, kind: AddedKind) -> Result<(), String> {
    let name = kind.name;
    if TopologyConfig::KINDS.contains(&name) || added.iter().any(|kind| kind.name == name) {
        return Err(format!("there is already a topology {name}; choose another name"));
    }
    added.push(kind);
    Ok(())
}
