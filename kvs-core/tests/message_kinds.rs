//! Each variant of a message enum is listed as a `MessageKind`, which explains its meaning to the user.

use kvs_core::storage::smr::subscriptions;
use kvs_core::stores::{abd, paxos, primary_backup, rabia, raft};
use kvs_core::{catalog, gossip};
use kvs_process::message::{Message, MessageKind, sharding};
use strum::VariantNames;

/// Stores, each with the variants of its protocol's message enum.
const PROTOCOLS: [(&str, &[&str]); 6] = [
    ("abd", abd::Message::VARIANTS),
    ("linearizable", paxos::Message::VARIANTS),
    ("primary-backup", primary_backup::Message::VARIANTS),
    ("smr", rabia::Message::VARIANTS),
    ("raft", raft::Message::VARIANTS),
    ("replicated", gossip::Message::VARIANTS),
];

fn kinds_of(store: &str) -> &'static [MessageKind] {
    catalog::built_in().get(store).config().protocol.vocabulary().messages
}

fn names(kinds: &[MessageKind]) -> Vec<&str> {
    kinds.iter().map(|kind| kind.name).collect()
}

#[test]
fn each_protocol_lists_all_its_kinds() {
    for (store, variants) in PROTOCOLS {
        assert_eq!(names(kinds_of(store)), variants, "{store}");
    }
}

#[test]
fn subscriptions_list_all_their_kinds() {
    assert_eq!(names(subscriptions::KINDS), subscriptions::Message::VARIANTS);
}

#[test]
fn common_kinds_end_with_those_of_sharding() {
    let common = names(Message::common_kinds());
    assert!(common.ends_with(sharding::Message::VARIANTS), "{common:?}");
}

#[test]
fn each_kind_has_a_meaning() {
    let mut lists = vec![subscriptions::KINDS, Message::common_kinds()];
    lists.extend(PROTOCOLS.map(|(store, _)| kinds_of(store)));

    for kind in lists.into_iter().flatten() {
        assert!(!kind.meaning.is_empty(), "{} has no meaning", kind.name);
    }
}
