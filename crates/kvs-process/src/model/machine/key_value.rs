//! The basic state machine: a map from keys to values.

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::StateMachine;
use crate::data::ChunkedMap;
use crate::model::{KVSOperation, KVSResponse, KVStoreError, Key, Value};
use crate::random::Random;

/// A map from keys to values that supports puts, gets, deletes and compare-and-set.
///
/// A [`Process`](crate::process::Process) can keep its data in this map, and execute requests with
/// [`StateMachine::apply_command`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct KeyValue(ChunkedMap<Key, Value>);

impl KeyValue {
    /// Returns the value of a key.
    pub fn get(&self, key: &Key) -> Option<&Value> {
        self.0.get(key)
    }

    /// Iterates over all keys and their values, in key order.
    pub fn iter(&self) -> impl Iterator<Item = (&Key, &Value)> {
        self.0.iter()
    }
}

impl StateMachine for KeyValue {
    type Command = KVSOperation;
    type Response = KVSResponse;

    fn apply_command(&mut self, command: &KVSOperation) -> KVSResponse {
        match command {
            KVSOperation::Get(key) => KVSResponse::found(self.get(key).cloned()),
            KVSOperation::Put(key, value) => {
                self.0.insert(key.clone(), value.clone());
                KVSResponse::PutOk
            }
            KVSOperation::Delete(key) => {
                self.0.remove(key);
                KVSResponse::DeleteOk
            }
            KVSOperation::Cas(key, expected, value) => match self.0.get_mut(key) {
                Some(current) if current == expected => {
                    current.clone_from(value);
                    KVSResponse::PutOk
                }
                Some(_) => KVSResponse::Refused(KVStoreError::ValueMismatch),
                None => KVSResponse::Refused(KVStoreError::KeyNotFound),
            },
            _ => KVSResponse::UNSUPPORTED,
        }
    }

    fn random_command(random: &mut Random<'_>) -> KVSOperation {
        let key = Key::abridged(random.pick(&["k1", "k2"]));
        match random.below(2) {
            0 => KVSOperation::Get(key),
            _ => KVSOperation::Put(key, Value::abridged(&format!("v{}", random.unique()))),
        }
    }

    fn stored_keys(&self) -> Vec<Key> {
        self.iter().map(|(key, _)| key.clone()).collect()
    }

    fn stored_value(&self, key: &Key) -> Option<Value> {
        self.get(key).cloned()
    }

    fn retain_keys(&mut self, keep: &dyn Fn(&Key) -> bool) {
        self.0.retain(keep);
    }

    fn take_over(&mut self, moved: &Self) {
        for (key, value) in moved.iter() {
            self.0.insert(key.clone(), value.clone());
        }
    }
}

impl FromIterator<(Key, Value)> for KeyValue {
    fn from_iter<I: IntoIterator<Item = (Key, Value)>>(entries: I) -> Self {
        Self(entries.into_iter().collect())
    }
}
