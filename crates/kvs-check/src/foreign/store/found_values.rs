//! Finds the writes with an unknown outcome that can't explain any answer.

use alloc::collections::BTreeSet;

use crate::model::{Access, Id, Modification, Observed, StoreOp};

/// The values that the operations of a history have found, or may have found, each with its key.
#[derive(Default)]
pub(super) struct FoundValues {
    named: BTreeSet<(Id, Id)>,
    /// Whether an operation can notice a write without naming its value, as a count of the keys does.
    has_unnamed: bool,
}

impl FoundValues {
    pub(super) fn add(&mut self, op: &StoreOp) {
        match op {
            StoreOp::One(Access { key, found, .. }) => match found {
                Observed::Anything | Observed::Nothing => {}
                Observed::Value(value) => {
                    self.named.insert((*key, *value));
                }
                _ => self.has_unnamed = true,
            },
            StoreOp::Batch(ops) => ops.iter().for_each(|op| self.add(op)),
            StoreOp::Size(_) | StoreOp::List(Some(_)) => self.has_unnamed = true,
            StoreOp::List(None) | StoreOp::Clear => {}
        }
    }

    /// Whether `op` only writes a value that no operation finds. An order stays valid without such a write.
    pub(super) fn is_unread_write(&self, op: &StoreOp) -> bool {
        let StoreOp::One(Access { key, change, .. }) = op else {
            return false;
        };
        let is_unread = |value| !self.has_unnamed && !self.named.contains(&(*key, value));
        matches!(*change, Modification::Put(value) if is_unread(value))
    }
}
