//! Conditions: how the network and the processes behave, independently of a cluster.
//!
//! For example, `conditions = "zone"` or `--in zone` puts any scenario into a cloud zone. The
//! conditions give the defaults for latency and packet loss, and add their own faults.

use hbsim_base::config::{
    Assignment, Document, FromValue, Value, ValueKind, ValuePosition, ValueType, default, optional,
    required, with_short_lists,
};
use hbsim_base::error::{Error, SourceLocation, printable};
use hbsim_base::units::Span;
use hbsim_engine::faults::{FaultConfig, FaultReadContext};
use hbsim_engine::latencies::LatencyDistribution;
use hbsim_engine::protocol::Latency;

use crate::scenario::{DeliveryConfig, Description, Scenario};

/// The built-in conditions with their files, from the best to the worst.
const BUILT_IN: [(&str, &str); 5] = [
    ("quiet", include_str!("../../../conditions/quiet.toml")),
    ("rack", include_str!("../../../conditions/rack.toml")),
    ("zone", include_str!("../../../conditions/zone.toml")),
    ("busy", include_str!("../../../conditions/busy.toml")),
    ("wan", include_str!("../../../conditions/wan.toml")),
];

// `cluster.rs` explains the syntax of `table!`.
hbsim_base::table! {
    /// How the network and the processes behave.
    pub struct Conditions(context: FaultReadContext<'_>) {
        /// A short name for the conditions.
        pub name: String = required::<Description>("office") => name.0,
        /// The words with which results name the conditions, such as `"in a cloud zone"`.
        // Unlike the `about` of a scenario, they also stand in lines that are not wrapped.
        pub(crate) about: String = optional::<Description>().or("`\"in NAME\"`")
            => about.map_or_else(|| format!("in {name}"), |about| about.0.replace('\n', " ")),
        /// What was measured, and what the measurements cannot show.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        pub notes: Vec<String> = default(Vec::<Description>::new())
            => notes.into_iter().map(|note| note.0).collect(),
        /// The default of `latency` in `[network]`.
        pub(crate) latency: Option<LatencyDistribution> = optional().or("1 ms"),
        /// The default of `loss` in `[network]`.
        pub(crate) loss: f64 = default(0.0).between(0, 1),
        /// How many lost pings `loss` is calculated from, if it was measured.
        pub(crate) single_losses: Option<u32> = optional(),
        /// Faults in addition to those of the scenario.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        pub(crate) faults: Vec<NamedFault> = default(Vec::new()),
    }
}

hbsim_base::table! {
    /// A fault of conditions.
    pub(crate) struct NamedFault(context: FaultReadContext<'_>) {
        /// The name of the fault in results, such as `"host updates"`.
        pub name: String = required::<Description>("host updates") => name.0,
        /// What happens.
        #[serde(flatten)]
        pub fault: FaultConfig,
    }
}

impl Conditions {
    /// The names of the built-in conditions, from the best to the worst.
    pub fn built_in_names() -> Vec<&'static str> {
        BUILT_IN.map(|(name, _)| name).to_vec()
    }

    /// The file of the built-in conditions with this name.
    pub fn built_in_text(name: &str) -> Option<&'static str> {
        BUILT_IN.into_iter().find(|(known, _)| *known == name).map(|(_, text)| text)
    }

    /// What the key `conditions` of a scenario can be.
    pub(super) fn name_or_table() -> ValueType {
        let names = ValueType::OneOf(Conditions::built_in_names());
        ValueType::AnyOf(vec![names, Conditions::value_type()])
    }

    /// Reads the name of built-in conditions, or a table.
    pub(super) fn read_name_or_table(
        value: &Value,
        position: &ValuePosition<'_>,
        context: &FaultReadContext<'_>,
    ) -> Option<Conditions> {
        let built_in = match &value.kind {
            ValueKind::Table(_) => return position.read(value, context),
            ValueKind::Text(name) => Conditions::built_in_text(name),
            _ => None,
        };
        let Some(built_in) = built_in else {
            return position.mismatch(value, Conditions::name_or_table());
        };
        let document =
            Document::parse("conditions", built_in).expect("built-in conditions are TOML");
        position.read(document.root(), context)
    }

    /// Adapts the conditions to messages that never leave their machine: faults between hosts are
    /// removed, and the network becomes a loopback. If the user has measured the network, its
    /// latency and loss stay, because they were measured on the path of these messages.
    pub(super) fn within_host(mut self) -> Conditions {
        /// As in the conditions `quiet`.
        const LOOPBACK_LATENCY: Span = Span::from_nanos(100_000);
        self.faults.retain(|named| !named.fault.is_between_hosts());
        let is_measured = self.single_losses.is_some();
        if !is_measured {
            self.latency = Some(LatencyDistribution::constant(LOOPBACK_LATENCY));
            self.loss = 0.0;
        }
        self
    }

    /// The defaults of `[network]`.
    pub(super) fn delivery(&self) -> DeliveryConfig {
        let mut delivery = DeliveryConfig::LOCAL_NETWORK;
        delivery.latency = self.latency.clone().unwrap_or(delivery.latency);
        delivery.loss = self.loss;
        delivery
    }
}

/// Replaces the conditions in `document` by the conditions file `text`, and removes latency and
/// packet loss from `[network]`.
///
/// A note in the document tells the user what was replaced. It does not mention the keys in `set`,
/// the arguments of `--set` that are applied afterwards.
pub fn use_conditions_file(
    document: &mut Document,
    name: &str,
    text: &str,
    set: &[Assignment],
) -> Result<(), Error> {
    let table = Document::parse(name, text)?.root().kind.clone();
    let origin = SourceLocation::Argument(format!("--in {name}").into());

    let mut replaced = Vec::new();
    for path in ["network.latency", "network.loss", "network.bursts"] {
        if let Some(entry) = document.remove(path)
            && set.iter().all(|assignment| assignment.key != path)
        {
            replaced.push(with_short_lists(&format!("{path} = {}", entry.value.kind)));
        }
    }
    // Replacing `quiet` is not worth a note: presets only name it for lack of better conditions.
    let previous = document.text_at("conditions").or(document.text_at("conditions.name"));
    if let Some(previous) = previous
        && previous != name
        && previous != "quiet"
    {
        replaced.push(format!("the conditions {}", printable(previous)));
    }
    if !replaced.is_empty() {
        document.notes.push(format!(
            "the conditions {} replace {}",
            printable(name),
            replaced.join(", and ")
        ));
    }

    if document.at("network.between_regions").is_some() {
        document.notes.push(format!(
            "the conditions {} apply within each region; `between_regions` stays",
            printable(name)
        ));
    }

    document
        .insert(&["conditions".to_owned()], Value { kind: table, origin: origin.clone() }, &origin)
        .map_err(Error::invalid)
}

/// Measured conditions have copies of values from the file that the logs were added to. This puts
/// the originals in their place, so that errors point to a line that the user can edit.
pub fn locate_conditions_in(document: &mut Document, base: &Document) -> Result<(), Error> {
    let (Some(measured), ValueKind::Table(entries)) =
        (document.at("conditions"), &base.root().kind)
    else {
        return Ok(());
    };
    let is_copy = |one: &Value, other: &Value| one.kind.to_string() == other.kind.to_string();

    let mut originals = Vec::new();
    for (key, entry) in entries {
        let Some(copy) = measured.get(std::slice::from_ref(key)) else { continue };
        let path = vec!["conditions".to_owned(), key.clone()];
        if let (ValueKind::List(copies), ValueKind::List(items)) = (&copy.kind, &entry.value.kind) {
            for (index, copy) in copies.iter().enumerate() {
                if let Some(item) = items.iter().find(|item| is_copy(copy, item)) {
                    originals.push(([path.clone(), vec![index.to_string()]].concat(), item));
                }
            }
        } else if is_copy(copy, &entry.value) {
            originals.push((path, &entry.value));
        }
    }

    for (path, value) in originals {
        document.insert(&path, value.clone(), &value.origin).map_err(Error::invalid)?;
    }
    Ok(())
}

/// Whether the latency or the packet loss of a scenario differs from that of its conditions.
fn has_own_network(scenario: &Scenario) -> bool {
    /// Without conditions, a network is quiet if nothing is lost and 999 of 1000 messages are
    /// faster than this.
    const QUIET_SECONDS: f64 = 0.05;
    let expected = scenario.conditions.as_ref().map(Conditions::delivery);
    let is_own = |delivery: &DeliveryConfig| match &expected {
        Some(expected) => {
            delivery.loss != expected.loss
                || delivery.bursts.is_some()
                || delivery.latency.to_string() != expected.latency.to_string()
        }
        None => delivery.can_lose_messages() || delivery.latency.tail(QUIET_SECONDS) > 0.001,
    };
    scenario.network.deliveries().any(is_own)
}

impl Scenario {
    /// The words with which results name the conditions: `on a quiet network`.
    pub fn conditions_text(&self) -> String {
        let disturbs_live_nodes = self
            .own_faults()
            .iter()
            .any(|fault| !fault.stops_nodes() && !self.has_no_effect(fault));
        let conditions = self.conditions.as_ref();
        let about = conditions.map_or("on a quiet network", |conditions| &conditions.about);
        let own = match (has_own_network(self), disturbs_live_nodes) {
            (true, true) => "network and faults",
            (true, false) => "network",
            (false, true) => "faults",
            (false, false) => return about.to_owned(),
        };
        if conditions.is_none_or(|conditions| conditions.name == "quiet") {
            return format!("with the scenario's own {own}");
        }
        // The conditions still give whichever of latency and packet loss the scenario leaves out.
        format!("{about}, combined with the scenario's own {own}")
    }

    /// What the logs of the conditions contain, and what they cannot show.
    pub fn conditions_notes(&self) -> &[String] {
        self.conditions.as_ref().map_or(&[], |conditions| &conditions.notes)
    }
}
