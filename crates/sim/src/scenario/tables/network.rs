//! The `[network]` table with `[[network.links]]` and `[[network.channels]]`.
//!
//! A *delivery* is a latency, a packet loss and a transport. `[network]` itself has the default
//! one. A *link* replaces it for some senders and receivers. *Channels* are redundant networks with
//! a delivery each, and every message travels on all of them.
//!
//! ```text
//! [network]
//! loss = 0.01
//! links = [{ from = "n3", to = "m0", loss = 0.5 }]
//! ```
//!
//! [`NetworkConfig::to_network`] converts the table for the engine. The `check` methods at the end
//! refuse keys that contradict each other or the topology.

mod delivery;

use hbsim_base::config;
use hbsim_base::config::{
    FromValue, Keyword, Table, TableDeclaration, TableReader, Value, ValuePosition, ValueType,
    optional, required,
};
use hbsim_base::error::printable;
use hbsim_base::units::{MinMax, Span};
use hbsim_engine::faults::{FaultReadContext, HasFaultContext, NodeSet};
use hbsim_engine::network::{
    ConnectionPolicy, LinkOverride, MAX_DATAGRAM_BYTES, Network, SMALLEST_MTU, USUAL_MTU,
};
use hbsim_engine::protocol::{DisconnectPolicy, Properties, Region};
use hbsim_engine::topologies::TopologyConfig;
use serde::{Deserialize, Serialize};

use super::regions::{NAME_PATTERN, is_name};
pub(crate) use delivery::DeliveryConfig;

const MIN_CONNECT_TIMEOUT: Span = Span::from_millis(10);

// `.or("…")` is only the text that the manual shows. `connections` supplies the real defaults.
hbsim_base::table! {
    /// Latency, packet loss and transport. They apply to all links in both directions.
    pub struct NetworkConfig(context: NetworkReadContext<'_>) {
        /// The properties of all links and channels that have no others.
        #[serde(flatten)]
        pub default: DeliveryConfig => context.inherited.clone(),
        /// The maximum packet size in bytes. A larger message travels in several packets, and each
        /// can be lost.
        pub(crate) mtu: u32 = config::default(USUAL_MTU).between(SMALLEST_MTU, MAX_DATAGRAM_BYTES),
        /// Whether heartbeats and probes share a connection, or each opens its own. Only with
        /// `"tcp"`.
        connection: Option<ConnectionUse> = optional().or("`\"lasting\"`"),
        /// A lasting connection is replaced if a message is stuck on it for this long.
        reconnect_after: Option<Span> = optional().above(0).or("`\"925s\"`"),
        /// Whether only a message that is stuck in the network counts for `reconnect_after`, or any
        /// heartbeat or probe without a reply. With `"silence"`, a pause of the sender counts, too.
        reconnect_on: Option<ReconnectOn> = optional().or("`\"stuck-packet\"`")
            .needs("reconnect_after"),
        /// The minimum and the maximum wait before a sender reconnects.
        reconnect_delay: Option<MinMax<Span>> = optional().or("no wait"),
        /// How long the handshake of a new connection may take before the sender opens another.
        connect_timeout: Option<Span> = optional().above(0).or("`\"131s\"`"),
        /// What an observer does when a node closes a lasting connection: ignore that, suspect the
        /// node at once, or probe it.
        pub(crate) on_disconnect: Option<DisconnectPolicy> = optional().or("`\"ignore\"`"),
        /// How many channels must deliver heartbeats for a node to be trusted.
        pub(crate) required_channels: Option<u32> = optional().at_least(1).or("`1`")
            .needs("channels"),
        /// The latency, packet loss and transport of all links between regions, in both directions.
        pub(crate) between_regions: Option<DeliveryConfig> = optional()
            .such_as("{ latency = \"80ms\" }"),
        /// Links with their own latency, packet loss or transport. If several entries match a link,
        /// the last one applies.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        pub(crate) links: Vec<LinkConfig> = config::default(Vec::new())
            .at_most(Network::MAX_OVERRIDES as u32),
        /// Redundant networks. Every message is sent over all of them.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        pub channels: Vec<ChannelConfig> = config::default(Vec::new())
            .at_most(Network::MAX_CHANNELS as u32),
        /// Where the machines are.
        #[serde(skip)]
        pub regions: Vec<Region> => context.nodes.regions.unwrap_or_default().to_vec(),
    }
    check NetworkConfig::check;
}

/// How long a connection is used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum ConnectionUse {
    /// Until it fails.
    Lasting,
    /// For one heartbeat or probe, and its reply.
    PerRequest,
}

/// What makes a client give up its connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum ReconnectOn {
    /// TCP cannot deliver a message.
    StuckPacket,
    /// A reply takes too long, for whatever reason.
    LateReply,
    /// The same, but the time also runs while a pause keeps the client from asking.
    Silence,
}

impl Keyword for ConnectionUse {}
impl Keyword for ReconnectOn {}

hbsim_base::table! {
    /// The latency, packet loss and transport of some links, in one direction. Missing keys have
    /// the value from `[network]`.
    pub struct LinkConfig(context: NetworkReadContext<'_>) {
        /// The nodes at the sending end of the links.
        pub(crate) from: NodeSet = optional::<NodeSet>().such_as("n3").or("all machines")
            => NodeSet::end_of_links(from, context.nodes.cluster),
        /// The nodes at the receiving end of the links.
        pub(crate) to: NodeSet = optional::<NodeSet>().such_as("m0").or("all machines")
            => NodeSet::end_of_links(to, context.nodes.cluster),
        #[serde(flatten)]
        pub(super) delivery: DeliveryConfig,
    }
}

hbsim_base::table! {
    /// One of several redundant networks. Missing keys have the value from `[network]`.
    pub struct ChannelConfig(context: NetworkReadContext<'_>) {
        /// The name of the channel: letters, digits, `-` and `_`.
        pub name: String = required::<ChannelName>("primary") => name.0,
        /// Its properties.
        #[serde(flatten)]
        pub(crate) delivery: DeliveryConfig,
    }
}

impl NetworkConfig {
    /// The network for the engine.
    pub fn to_network(&self) -> Network<'_> {
        // The last override that matches a link applies, so single links come after the regions.
        let mut overrides = Vec::new();
        if let Some(between_regions) = &self.between_regions {
            for region in &self.regions {
                let others = self.regions.iter().filter(|other| other.name != region.name);
                overrides.push(LinkOverride {
                    from: region.machines.clone(),
                    to: others.flat_map(|other| other.machines.clone()).collect(),
                    link: between_regions.to_engine(),
                });
            }
        }
        for link in &self.links {
            overrides.push(LinkOverride {
                from: link.from.ranges(),
                to: link.to.ranges(),
                link: link.delivery.to_engine(),
            });
        }

        Network {
            default_link: self.default.to_engine(),
            overrides,
            mtu: self.mtu,
            regions: &self.regions,
            channels: self.channels.iter().map(|channel| channel.delivery.to_engine()).collect(),
            required_channels: self.required_channels.unwrap_or(1),
            connections: self.connections(),
        }
    }

    pub(super) fn channel_names(&self) -> Vec<String> {
        self.channels.iter().map(|channel| channel.name.clone()).collect()
    }

    /// How nodes use their TCP connections.
    pub fn connections(&self) -> ConnectionPolicy {
        let kernel = ConnectionPolicy::KERNEL;
        ConnectionPolicy {
            is_per_request: self.connection == Some(ConnectionUse::PerRequest),
            reconnect_after: self.reconnect_after.unwrap_or(kernel.reconnect_after),
            gives_up_on_late_reply: matches!(
                self.reconnect_on,
                Some(ReconnectOn::LateReply | ReconnectOn::Silence)
            ),
            counts_own_pause: self.reconnect_on == Some(ReconnectOn::Silence),
            reconnect_delay: self.reconnect_delay.unwrap_or(kernel.reconnect_delay),
            connect_timeout: self.connect_timeout.unwrap_or(kernel.connect_timeout),
            on_disconnect: self.on_disconnect.unwrap_or(kernel.on_disconnect),
        }
    }

    /// The properties of all links or channels.
    pub fn deliveries(&self) -> impl Iterator<Item = &DeliveryConfig> {
        // With channels, no message uses the default itself.
        let default = self.channels.is_empty().then_some(&self.default);
        let links = self.links.iter().map(|link| &link.delivery);
        default
            .into_iter()
            .chain(&self.between_regions)
            .chain(links)
            .chain(self.channels.iter().map(|channel| &channel.delivery))
    }

    /// Whether some links have other properties than the rest.
    pub(crate) fn has_special_links(&self) -> bool {
        !self.links.is_empty() || self.between_regions.is_some()
    }

    /// Whether any link or channel sends lost messages again.
    pub fn has_tcp(&self) -> bool {
        self.deliveries().any(DeliveryConfig::is_tcp)
    }

    /// Whether observers react when the connection to a node is closed.
    pub(crate) fn reacts_to_close(&self) -> bool {
        self.connections().on_disconnect != DisconnectPolicy::Ignore
    }

    /// Whether a message can be lost.
    pub fn can_lose_messages(&self) -> bool {
        self.deliveries().any(DeliveryConfig::can_lose_messages)
    }

    /// The latency in words.
    pub fn describe_latency(&self) -> String {
        if self.channels.is_empty() {
            let exceptions =
                if self.has_special_links() { "; some links have their own latency" } else { "" };
            return format!("{}{exceptions}", self.default.latency);
        }
        let channels = self
            .channels
            .iter()
            .map(|channel| format!("{}: {}", channel.name, channel.delivery.latency));
        channels.collect::<Vec<_>>().join("; ")
    }
}

/// What the tables of the network need to know about the scenario.
pub(crate) struct NetworkReadContext<'a> {
    /// The nodes that links can name.
    pub(super) nodes: &'a FaultReadContext<'a>,
    /// The topology and its properties, if it is valid.
    pub(super) topology: Option<(&'a TopologyConfig, &'a Properties)>,
    /// The values for the keys of a delivery that a table leaves out.
    inherited: &'a DeliveryConfig,
    /// False if the delivery of `[network]` has errors, so that `inherited` is only a placeholder.
    inherited_is_valid: bool,
}

impl HasFaultContext for NetworkReadContext<'_> {
    fn fault_context(&self) -> &FaultReadContext<'_> {
        self.nodes
    }
}

// Reading and checking.
impl NetworkConfig {
    /// All keys of the `[network]` table.
    pub(super) fn table() -> TableDeclaration {
        NetworkConfig::declaration().with_part(DeliveryConfig::declaration())
    }

    /// Reads the `[network]` table, which inherits from `base_delivery`: the delivery of the
    /// conditions, or else of a quiet local network.
    pub(super) fn read_for(
        table: &mut TableReader<'_>,
        nodes: &FaultReadContext<'_>,
        topology: Option<(&TopologyConfig, &Properties)>,
        base_delivery: &DeliveryConfig,
    ) -> Option<NetworkConfig> {
        // The first pass reads only the keys of the delivery, such as `latency`.
        let mut context = NetworkReadContext {
            nodes,
            topology,
            inherited: base_delivery,
            inherited_is_valid: true,
        };
        let delivery = DeliveryConfig::read(table, &context);

        // The second reads all other keys. Links and channels inherit that delivery, and the field
        // `default` is a copy of it.
        context.inherited = delivery.as_ref().unwrap_or(base_delivery);
        context.inherited_is_valid = delivery.is_some();
        NetworkConfig::read(table, &context)
    }

    fn check(&mut self, table: &TableReader<'_>, context: &NetworkReadContext<'_>) {
        self.check_and_complete_channels(table, context);
        self.check_unused_connection_keys(table);
        self.check_connections(table, context);
        if self.on_disconnect.is_some() {
            self.check_disconnect_policy(table, context);
        }

        let limit = Network::MAX_OVERRIDES;
        if self.between_regions.is_some() && self.regions.len() + self.links.len() > limit {
            let reason = format!("there can be only {limit} regions and links together");
            table.report("between_regions", reason, "use fewer of them");
        }
    }

    /// Keys about connections need TCP, and those about reconnecting need a lasting connection.
    fn check_unused_connection_keys(&self, table: &TableReader<'_>) {
        let mut unused =
            vec!["reconnect_after", "reconnect_on", "reconnect_delay", "connect_timeout"];
        let (setting, instead) = if !self.has_tcp() {
            unused.push("connection");
            ("transport = \"udp\"", "transport = \"tcp\"")
        } else if self.connections().is_per_request {
            unused.push("on_disconnect");
            ("connection = \"per-request\"", "connection = \"lasting\"")
        } else {
            return;
        };

        for key in unused {
            if table.has(key) {
                table.report_unused(
                    key,
                    format!("`{key}` has no effect with {setting}"),
                    format!(
                        "write {instead}, or delete {key}; --set \"network={{}}\" deletes all keys"
                    ),
                );
            }
        }
    }

    /// Refuses uses of connections that the topology does not support, and impossible times.
    fn check_connections(&self, table: &TableReader<'_>, context: &NetworkReadContext<'_>) {
        let connections = self.connections();
        if let Some((topology, Properties { heartbeats, .. })) = context.topology
            && connections.gives_up_on_late_reply
        {
            let has_probes = heartbeats.are_replies
                && matches!(topology, TopologyConfig::Pull(_) | TopologyConfig::Peers(_));
            if !has_probes && !heartbeats.are_acknowledged {
                let reason =
                    "`reconnect_on` has no effect, because not every heartbeat gets a reply";
                let help = "use \"pull\", or \"centralized\" with acknowledge = true; or delete \
                    reconnect_on";
                table.report_unused("reconnect_on", reason, help);
            }
        }

        if connections.is_per_request
            && let Some((_, properties)) = context.topology
            && (properties.heartbeats.are_relayed || properties.detects_failures_itself())
        {
            table.report(
                "connection",
                "gossip and SWIM can only use lasting connections",
                "delete connection",
            );
        }
        if connections.connect_timeout < MIN_CONNECT_TIMEOUT {
            let reason = "with such a short connect_timeout, nodes would do nothing but connect";
            table.report("connect_timeout", reason, "write at least \"10ms\"");
        }
        if let Some(MinMax { min, max }) = self.reconnect_delay
            && min > max
        {
            let reason = format!("the minimum wait {min} is longer than the maximum {max}");
            table.report("reconnect_delay", reason, "write the shorter one first");
        }
    }

    fn check_disconnect_policy(&self, table: &TableReader<'_>, context: &NetworkReadContext<'_>) {
        let help = "delete on_disconnect";
        if !self.channels.is_empty() {
            table.report_unused(
                "on_disconnect",
                "`on_disconnect` has no effect with [[network.channels]]",
                help,
            );
        } else if !self.default.is_tcp() {
            let reason =
                "`on_disconnect` has no effect with transport = \"udp\", which has no connections";
            table.report_unused(
                "on_disconnect",
                reason,
                "write transport = \"tcp\", or delete on_disconnect",
            );
        } else if let Some((topology, properties)) = context.topology
            && properties.heartbeats.are_relayed
        {
            let kind = topology.kind();
            let reason = format!(
                "`on_disconnect` has no effect: topology kind \"{kind}\" keeps no connections to \
                 watched nodes"
            );
            table.report_unused("on_disconnect", reason, help);
        } else if self.on_disconnect == Some(DisconnectPolicy::Probe)
            && context.topology.is_some_and(|(_, properties)| !properties.heartbeats.are_on_demand)
        {
            let reason = "on_disconnect = \"probe\" needs topology kind \"pull\" with schedule = \
                \"fixed-rate\"";
            table.report("on_disconnect", reason, "write \"suspect\", or delete on_disconnect");
        }
    }

    /// Checks `[[network.channels]]`. If there are channels, also sets `required_channels` to its
    /// default.
    fn check_and_complete_channels(
        &mut self,
        table: &TableReader<'_>,
        context: &NetworkReadContext<'_>,
    ) {
        let count = self.channels.len();
        if count == 0 {
            return;
        }

        let required = *self.required_channels.get_or_insert(1);
        if required as usize > count {
            let reason =
                format!("required_channels is {required}, but there are only {count} channels");
            table.report("required_channels", reason, format!("write a number from 1 to {count}"));
        }
        if self.has_special_links() {
            let key = if self.links.is_empty() { "between_regions" } else { "links" };
            table.report(
                "channels",
                format!("`channels` and `{key}` cannot be used together"),
                "keep one of them",
            );
        }

        for (number, ChannelConfig { name, .. }) in self.channels.iter().enumerate() {
            if self.channels[..number].iter().any(|other| other.name == *name) {
                let reason = format!("another channel has the name `{name}`");
                table.report(&format!("channels.{number}.name"), reason, "choose a different name");
            }
        }
        if let Some((topology, properties)) = context.topology
            && !properties.heartbeats.are_one_way
        {
            let kind = topology.kind();
            let reason = format!(
                "this topology (\"{kind}\") does not support channels, which can only carry \
                 heartbeats without a reply"
            );
            let help = "use kind = \"centralized\" or \"hierarchical\" without acknowledge and \
                standbys, \"pairs\", or \"peers\" with direction = \"push\"; or delete \
                [[network.channels]]";
            table.report("channels", reason, help);
        }
    }
}

/// The name of a channel, which becomes part of column names.
#[derive(Serialize)]
struct ChannelName(String);

impl<C> FromValue<C> for ChannelName {
    fn value_type() -> ValueType {
        ValueType::Text { noun: "name", pattern: Some(NAME_PATTERN) }
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, context: &C) -> Option<ChannelName> {
        let name: String = position.read(value, context)?;
        if !is_name(&name) {
            let reason = format!("`{}` is not a valid channel name", printable(&name));
            let help = "use letters, digits, - and _, as in name = \"eth-1\"";
            return position.report_with_help(value, reason, help);
        }
        Some(ChannelName(name))
    }
}
