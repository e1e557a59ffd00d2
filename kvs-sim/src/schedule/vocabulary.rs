//! The messages and timers of a store, as schedules name them.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::message::{Message, MessageKind};
use kvs_process::store::Architecture;

/// The words of a statement about messages that can't be the kind of a message.
pub(super) const PATTERN_WORDS: [&str; 4] = ["all", "from", "next", "to"];

/// Returns the kinds of a store's messages: those between clients and servers, those of its shards, and those that its
/// protocol lists.
pub fn message_kinds(store: &Architecture) -> Vec<MessageKind> {
    let is_used = |kind: &&MessageKind| match kind.name {
        "Request" | "Response" | "Redirect" => true,
        "Subscribe" | "Unsubscribe" | "Notify" => store.smr().is_some_and(|config| config.enable_notifications),
        _ => store.sharding.is_some(),
    };
    Message::common_kinds().iter().filter(is_used).chain(store.properties().messages).copied().collect()
}

/// Returns the timers that a store's protocol lists, and the one with which a client retries.
pub fn timer_names(store: &Architecture) -> Vec<&'static str> {
    let mut names = store.properties().timers.to_vec();
    if !names.contains(&"Retry") {
        names.push("Retry");
    }
    names
}

/// Lists the kinds of a store's messages, for an error.
pub(super) fn kind_names(store: &Architecture) -> String {
    message_kinds(store).iter().map(|kind| kind.name).collect::<Vec<_>>().join(", ")
}
