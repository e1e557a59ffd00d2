//! The messages and timers of a store, as schedules name them.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::message::{Message, MessageKind};
use kvs_process::store::ClusterConfig;

/// The words of a statement about messages that can't be the kind of a message.
pub(super) const PATTERN_WORDS: [&str; 4] = ["all", "from", "next", "to"];

/// Returns the kinds of a store's messages: those between clients and servers, those of its shards, and those that its
/// protocol lists.
pub fn message_kinds(config: &ClusterConfig) -> Vec<MessageKind> {
    let is_used = |kind: &&MessageKind| match kind.name {
        "Request" | "Response" | "Redirect" => true,
        _ => config.sharding.is_some(),
    };
    Message::common_kinds().iter().filter(is_used).chain(config.own_message_kinds()).copied().collect()
}

/// Returns the timers that a store's protocol lists, and the one with which a client retries.
pub fn timer_names(config: &ClusterConfig) -> Vec<&'static str> {
    let mut names = config.protocol.vocabulary().timers.to_vec();
    if !names.contains(&"Retry") {
        names.push("Retry");
    }
    names
}

/// Lists the kinds of a store's messages, for an error.
pub(super) fn kind_names(config: &ClusterConfig) -> String {
    message_kinds(config).iter().map(|kind| kind.name).collect::<Vec<_>>().join(", ")
}
