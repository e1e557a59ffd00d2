//! The options of the cluster as a whole: `replicas`, `clients`, `routing`, and the choice of a protocol.
//!
//! Most options are plain fields, for which [`options!`](crate::options!) implements [`Options`]. The options in this
//! module are implemented by hand, because `replicas` is derived from the number of servers, and choosing a protocol
//! replaces a trait object.

use alloc::vec::Vec;

use super::{ClusterConfig, ProtocolChoice};
use crate::options::{CLUSTER, Needs, OptionSpec, OptionType, OptionValue, Options};
use crate::routing::RoutingOptions;

const CLUSTER_OPTIONS: &[OptionSpec] = &[
    CLUSTER
        .named("replicas", "Replicas")
        .between(1, 1_000)
        .needs(Needs::SeveralCopies)
        .of_field::<u32>("How many servers store a copy of each key."),
    CLUSTER
        .named("clients", "Clients")
        .between(1, 8)
        .of_field::<u32>("How many clients send requests."),
    CLUSTER
        .named("routing", "Routing")
        .of_field::<RoutingOptions>("Which server a client contacts by default."),
];

/// Reads and writes only the cluster-wide options, such as `replicas`, and doesn't validate them. For user input, call
/// [`ClusterConfig::option`] and [`ClusterConfig::set`] instead, which cover all options and keep them consistent.
impl Options for ClusterConfig {
    fn specs(&self) -> Vec<&'static OptionSpec> {
        let protocol_option = self.info().protocols.map(|choice| &choice.option);
        CLUSTER_OPTIONS.iter().chain(protocol_option).collect()
    }

    fn get(&self, option: &str) -> Option<OptionValue> {
        match option {
            "replicas" => self.adjustable_replicas().map(u32::to_value),
            "clients" => Some(self.clients.to_value()),
            "routing" => self.has_choice_of_servers().then(|| self.routing.to_value()),
            _ => self
                .protocol_choice(option)
                .map(|_| OptionValue::Choice(self.protocol.part().name)),
        }
    }

    fn set(&mut self, option: &str, value: OptionValue) {
        match (option, value) {
            ("replicas", OptionValue::Count(replicas)) => self.servers = replicas + self.servers_without_copies(),
            ("clients", OptionValue::Count(clients)) => self.clients = clients,
            ("routing", value) => self.routing = RoutingOptions::from_value(value).unwrap_or(self.routing),
            (_, OptionValue::Choice(name)) => {
                if let Some(choice) = self.protocol_choice(option)
                    && let Some(protocol) = (choice.protocol)(name)
                {
                    self.protocol = protocol;
                }
            }
            _ => {}
        }
    }
}

impl ClusterConfig {
    /// Returns how many servers start without a copy of the data: the spare servers, plus the view service or timestamp
    /// server if there is one.
    pub(super) fn servers_without_copies(&self) -> u32 {
        let spares = self.membership().spares.unwrap_or(0);
        let has_service = self.has_view_service() || self.timestamp_server().is_some();
        if has_service { spares + 1 } else { spares }
    }

    /// Returns the number of replicas, or `None` if the options of the shards or of the protocol determine it instead.
    fn adjustable_replicas(&self) -> Option<u32> {
        let is_adjustable = self.sharding.is_none() && self.membership().nodes.is_none();
        is_adjustable.then(|| self.servers.saturating_sub(self.servers_without_copies()))
    }

    /// Whether more than one server may serve a key, because the key is replicated or can move.
    fn has_choice_of_servers(&self) -> bool {
        self.provides(Needs::SeveralCopies) || self.has_views()
    }

    /// Returns the protocols that the store offers, if `option` is the name of the option that selects among them.
    fn protocol_choice(&self, option: &str) -> Option<&'static ProtocolChoice> {
        self.info().protocols.filter(|choice| choice.option.name == option)
    }
}
