//! What the numbers of a row depend on, although none of its keys shows it.
//!
//! For example, gossip has few false positives partly because most nodes must agree. Whoever sees
//! only a table, a chart or the CSV must learn that, too.

use hbsim_sim::model::{Authority, FaultConfig};
use hbsim_sim::scenario::Scenario;

use super::setup::{other_timeout_text, places_text, sides_text};

const BY_MAJORITY: &str = "a majority";

#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Assumptions {
    pub decided_by: &'static str,
    /// Whether one monitor or coordinator watches each node, so that its opinions are the verdicts.
    pub has_single_observer: bool,
    /// The faults and keys of the file that do not apply to this row.
    pub left_out: Option<String>,
    /// The faults and links that affect none of its messages.
    pub without_effect: Option<String>,
    /// Where the monitors stand in a partition.
    pub sides: Option<String>,
    /// What follows if a message needs several packets.
    pub large_messages: Option<&'static str>,
    /// The timeouts besides that of the detector.
    pub other_timeouts: Option<String>,
}

impl Assumptions {
    pub(super) fn of(scenario: &Scenario) -> Assumptions {
        let has_partition = scenario.own_faults().iter().any(|fault| fault.kind() == "partition");
        let mut timeouts = Vec::new();
        for (timeout, length) in scenario.other_timeouts() {
            timeouts.push(other_timeout_text(scenario, timeout, length).to_lowercase());
        }
        let cluster = scenario.cluster();
        Assumptions {
            decided_by: decided_by(scenario),
            has_single_observer: cluster.non_members() > 0
                && (cluster.monitors <= 1 || scenario.topology_model().has_single_observer),
            left_out: joined(&scenario.left_out, ", "),
            without_effect: joined(&scenario.parts_without_effect(), ", "),
            sides: sides_text(scenario).or(places_text(scenario).filter(|_| has_partition)),
            large_messages: large_messages(scenario),
            other_timeouts: joined(&timeouts, "; "),
        }
    }

    pub(super) fn is_by_majority(&self) -> bool {
        self.decided_by == BY_MAJORITY
    }

    /// The column `note` of the CSV.
    pub(super) fn note(&self) -> String {
        let mut parts = Vec::new();
        parts.extend(self.left_out.as_ref().map(|names| format!("left out: {names}")));
        parts.extend(self.without_effect.as_ref().map(|names| format!("no effect: {names}")));
        parts.extend(self.sides.clone());
        parts.extend(self.large_messages.map(str::to_owned));
        parts.join("; ")
    }
}

/// `None` if there are no texts.
fn joined(texts: &[String], separator: &str) -> Option<String> {
    (!texts.is_empty()).then(|| texts.join(separator))
}

/// Whose word is the verdict of the cluster.
fn decided_by(scenario: &Scenario) -> &'static str {
    let properties = scenario.topology_properties();
    let needed = properties.needed_to_decide;
    let quorum = needed.observers.max(needed.of_role.map_or(1, |(count, _)| count));
    let cluster = scenario.cluster();
    let has_one_monitor = cluster.monitors + cluster.globals == 1
        || (cluster.monitors > 1 && scenario.topology_model().has_single_observer);
    match properties.authority {
        Authority::Majority => BY_MAJORITY,
        Authority::Leader => "the leader",
        Authority::Protocol if properties.elects_leader => "the protocol",
        _ if quorum > 1 => "a quorum",
        _ if has_one_monitor => "a monitor",
        _ => "any observer",
    }
}

fn large_messages(scenario: &Scenario) -> Option<&'static str> {
    if scenario.needs_its_tcp() {
        return Some("TCP carries the messages, because they are too large for UDP");
    }
    let (_, packets) = scenario.message_size();
    let has_loss = scenario.network.can_lose_messages()
        || scenario.faults.iter().any(FaultConfig::adds_packet_loss);
    (packets > 1 && has_loss && !scenario.network.has_tcp())
        .then_some("a message needs several packets, and is lost if one of them is")
}
