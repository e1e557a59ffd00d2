//! Makes [`SetUnion`] usable as the value of a store: a grow-only set, to which clients add elements.

use alloc::vec::Vec;

use kvs_process::model::{
    Crdt, KVSOperation, KVStoreError, ObjectModel, ObjectType, Replica, ReplicaId, UpdateType, Value,
};
use kvs_process::random::Random;

use super::registers::unique_value;
use crate::lattice::SetUnion;

/// The set's operations, and the model against which its reads are checked.
pub(super) const OBJECT: ObjectType = ObjectType {
    name: "set",
    updates: &[UpdateType {
        verb: "add",
        argument: UpdateType::unique_argument,
    }],
    model: Some(ObjectModel::Set),
};

/// An update adds an element.
impl Crdt for SetUnion<Value> {
    type Update = Value;

    fn update(&mut self, element: &Value, _: Replica<'_>) {
        self.0.insert(element.clone());
    }

    fn random_update(random: &mut Random<'_>) -> Value {
        unique_value(random)
    }

    fn update_for(&self, op: &KVSOperation, _: ReplicaId) -> Result<Value, KVStoreError> {
        match op.as_update() {
            Some(("add", element)) => Ok(element.clone()),
            _ => Err(KVStoreError::Unsupported),
        }
    }

    fn strings(&self) -> Option<Vec<Value>> {
        Some(self.0.iter().cloned().collect())
    }
}
