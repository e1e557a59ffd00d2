//! The durable state of an ABD replica. Every change is a [`Record`], which the replica both applies to its
//! [`Registers`] and appends to its journal.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::model::{ClientId, KVSOperation, Key, RequestId, StateMachine};
use serde::{Deserialize, Serialize};

use super::{Register, RegisterList, Tag};
use crate::storage::KVSCore;

/// A journal record that replaces the value and the tag of one key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Record {
    pub(super) entry: Register,
    /// The client's write for which this replica chose the tag, if it was the coordinator. This shares a record with
    /// the value, because if a crash lost only the value, another write could get the same tag.
    pub(super) given_to: Option<RequestId>,
}

/// The newest value of each key, with its tag.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Registers {
    values: KVSCore,
    /// The tag of each key. Deleted keys keep their tags, so that a delayed update can't bring an old value back.
    tags: SortedMap<Key, Tag>,
    /// For each client, the sequence number and the tag of its last write that this replica coordinated.
    given: SortedMap<ClientId, (u32, Tag)>,
}

impl Registers {
    pub(super) fn apply(&mut self, record: &Record) {
        let Record {
            entry: Register { key, tag, value },
            given_to,
        } = record;
        let command = match value {
            Some(value) => KVSOperation::Put(key.clone(), value.clone()),
            None => KVSOperation::Delete(key.clone()),
        };
        self.values.apply_command(&command);
        self.tags.insert(key.clone(), *tag);
        if let Some(id) = given_to {
            self.given.insert(id.client, (id.sequence, *tag));
        }
    }

    pub(super) fn values(&self) -> &KVSCore {
        &self.values
    }

    pub(super) fn tags(&self) -> &SortedMap<Key, Tag> {
        &self.tags
    }

    /// Returns the sequence number and the tag of the client's last write that this replica coordinated.
    pub(super) fn last_tag_of(&self, client: ClientId) -> Option<(u32, Tag)> {
        self.given.get(&client).copied()
    }

    /// Returns the registers of `keys`, or all registers if `keys` is `None`.
    pub(super) fn entries(&self, keys: Option<&[Key]>) -> RegisterList {
        self.tags
            .iter()
            .filter(|(key, _)| keys.is_none_or(|keys| keys.contains(key)))
            .map(|(key, tag)| Register {
                key: key.clone(),
                tag: *tag,
                value: self.values.get(key).cloned(),
            })
            .collect()
    }

    /// Returns the stored values as text, such as `x = 1 v3.2`.
    pub(super) fn lines(&self) -> Vec<String> {
        let entries = self.entries(None);
        entries
            .iter()
            .filter(|entry| entry.value.is_some())
            .map(|entry| format!("{entry}"))
            .collect()
    }
}
