//! The names by which a schedule refers to a store's messages and timers, as in `drop Rumor` or `fire Election R1`.
//!
//! These lists are shown to authors, in error messages and by `kvs stores`.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::message::{Message, MessageKind};
use kvs_process::routing::RoutingOptions;
use kvs_process::store::ClusterConfig;

/// The timer on which a client resends an unanswered request.
const RETRY_TIMER: &str = "Retry";

/// Returns the kinds of messages that a store can send: first the common kinds that it uses, then its own.
pub fn message_kinds(config: &ClusterConfig) -> Vec<MessageKind> {
    let is_used = |kind: &&MessageKind| match kind.name {
        "Request" | "Response" | "Redirect" => true,
        "HealthCheck" | "Healthy" => config.routing == RoutingOptions::Failover,
        // The remaining common kinds belong to sharding.
        _ => config.sharding.is_some(),
    };
    Message::common_kinds()
        .iter()
        .filter(is_used)
        .chain(config.declared_message_kinds())
        .copied()
        .collect()
}

/// Returns the names of the protocol's timers, and the name of the clients' retry timer.
pub fn timer_names(config: &ClusterConfig) -> Vec<&'static str> {
    let mut names = config.protocol.vocabulary().timers.to_vec();
    if !names.contains(&RETRY_TIMER) {
        names.push(RETRY_TIMER);
    }
    names
}

/// Formats a store's message kinds as a comma-separated list, for an error message.
pub(super) fn list_message_kinds(config: &ClusterConfig) -> String {
    message_kinds(config)
        .iter()
        .map(|kind| kind.name)
        .collect::<Vec<_>>()
        .join(", ")
}
