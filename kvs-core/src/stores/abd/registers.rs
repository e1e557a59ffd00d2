//! The durable state of an ABD replica. Every change is a [`Record`], which the replica both applies to its
//! [`Registers`] and appends to its journal.

use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::model::{ClientId, KVSOperation, Key, RequestId, StateMachine};
use kvs_process::status::KeyLine;
use serde::{Deserialize, Serialize};

use super::{Register, RegisterList, Tag};
use crate::storage::KVSCore;

/// A journal record that replaces the value and the tag of one key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Record {
    pub(super) entry: Register,
    /// The ID of the client's write, if this replica coordinated it and so chose its tag. The ID must be in the same
    /// record as the value: if a crash lost only the value, another write could get the same tag.
    pub(super) coordinated_write: Option<RequestId>,
}

/// The tag that this replica chose for a client's write. A retry of the write must get the same tag.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct LastWrite {
    /// The sequence number of the client's request.
    pub(super) sequence: u32,
    pub(super) tag: Tag,
}

/// The newest value of each key, with its tag.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Registers {
    values: KVSCore,
    /// The tag of each key. Deleted keys keep their tags, so that a delayed update can't bring an old value back.
    tags: SortedMap<Key, Tag>,
    /// Each client's last write that this replica coordinated.
    last_writes: SortedMap<ClientId, LastWrite>,
}

impl Registers {
    pub(super) fn apply(&mut self, record: &Record) {
        let Record {
            entry: Register { key, tag, value },
            coordinated_write,
        } = record;
        let command = match value {
            Some(value) => KVSOperation::Put(key.clone(), value.clone()),
            None => KVSOperation::Delete(key.clone()),
        };
        self.values.apply_command(&command);
        self.tags.insert(key.clone(), *tag);
        if let Some(id) = coordinated_write {
            self.last_writes.insert(
                id.client,
                LastWrite {
                    sequence: id.sequence,
                    tag: *tag,
                },
            );
        }
    }

    pub(super) fn values(&self) -> &KVSCore {
        &self.values
    }

    pub(super) fn tags(&self) -> &SortedMap<Key, Tag> {
        &self.tags
    }

    /// Returns the client's last write that this replica coordinated.
    pub(super) fn last_write_of(&self, client: ClientId) -> Option<LastWrite> {
        self.last_writes.get(&client).copied()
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
    pub(super) fn lines(&self) -> Vec<KeyLine> {
        let entries = self.entries(None);
        entries
            .iter()
            .filter(|entry| entry.value.is_some())
            .map(|entry| (entry.key.clone(), format!("{entry}")))
            .collect()
    }
}
