//! Checks that each message of the built-in stores is listed as a kind, with a meaning.

use kvs_core::storage::smr::subscriptions;
use kvs_core::stores::{abd, paxos, primary_backup, rabia, raft};
use kvs_core::{catalog, gossip};
use kvs_process::message::{Message, MessageKind, sharding};
use strum::VariantNames;

fn names(kinds: &[MessageKind]) -> Vec<&str> {
    for kind in kinds {
        assert!(!kind.meaning.is_empty(), "{} has no meaning", kind.name);
    }
    kinds.iter().map(|kind| kind.name).collect()
}

#[test]
fn each_protocol_lists_all_its_kinds() {
    for (store, variants) in [
        ("abd", abd::Message::VARIANTS),
        ("linearizable", paxos::Message::VARIANTS),
        ("primary-backup", primary_backup::Message::VARIANTS),
        ("smr", rabia::Message::VARIANTS),
        ("raft", raft::Message::VARIANTS),
        ("replicated", gossip::Message::VARIANTS),
    ] {
        assert_eq!(
            names(catalog::built_in().get(store).config().protocol.vocabulary().messages),
            variants,
            "{store}"
        );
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
