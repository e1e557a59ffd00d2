//! Checks the linearizability of a key-value store, searching independent keys separately.
//!
//! A history is linearizable if the history of each object is (Herlihy and Wing, 1990). A key counts as an object only
//! as long as no operation uses several keys atomically. Keys that share such an operation, directly or through other
//! keys, form a *group*, and each group is one object. An atomic operation on all keys makes the whole store one group.

use alloc::vec::Vec;
use core::ops::Range;

use crate::linearizable::{Linearizability, NotLinearizable};
use crate::model::{Access, Id, Modification, Observed, StoreModel, StoreOp};
use crate::numbers::{Numbering, number};
use crate::{Budget, CheckProgress, Verdict};

/// The group of keys that an operation is assigned to if it has no key. Once all keys have been merged into one group,
/// every operation is assigned to this one.
const DEFAULT_GROUP: u32 = 0;

/// What a store promises, as far as it affects which histories are legal.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Semantics {
    /// Whether operations on several keys are atomic. Otherwise, each key is read at a moment of its own, and lists of
    /// all keys are not checked, because they may be stale.
    pub is_atomic: bool,
    /// Whether the store may evict any value to make room.
    pub evicts: bool,
}

/// A history, and the search for one order that explains all answers.
#[derive(Clone)]
pub struct StoreHistory {
    semantics: Semantics,
    keys: Numbering<Id>,
    /// The parent of each key in a union-find structure of groups. A root is its own parent.
    parents: Vec<u32>,
    /// Whether all keys are in one group.
    is_single_group: bool,
    search: Linearizability<StoreModel>,
    /// For each call, the range of operations in `search` that it was split into. A call that writes expiring values
    /// also adds an operation for each expiry. These follow the range without being part of it, as they never return.
    calls: Vec<Range<u32>>,
}

impl StoreHistory {
    /// Creates an empty history.
    pub fn new(semantics: Semantics) -> Self {
        Self {
            semantics,
            keys: Numbering::new(),
            parents: Vec::new(),
            is_single_group: false,
            search: Linearizability::new(StoreModel { has_one_key: true }),
            calls: Vec::new(),
        }
    }

    /// Checks whether the history is linearizable. The proof of a violation identifies each operation by the index of
    /// its call.
    pub fn judge(&mut self, budget: Budget) -> Verdict<NotLinearizable> {
        self.judge_with_progress(budget, &mut |_| {})
    }

    /// Like [`judge`](Self::judge), but reports progress to `watch` periodically, and once more if the search gives up.
    pub fn judge_with_progress(
        &mut self,
        budget: Budget,
        watch: &mut dyn FnMut(CheckProgress),
    ) -> Verdict<NotLinearizable> {
        let calls = &self.calls;
        let call_of = |number: u32| {
            let after = calls.partition_point(|call| call.start <= number);
            u32::try_from(after.saturating_sub(1)).unwrap_or(u32::MAX)
        };
        self.search
            .judge_with_progress(budget, watch)
            .map(|proof| proof.renumbered(call_of))
    }

    /// Puts the keys of an atomic operation into one group. Call this before adding the operation.
    ///
    /// Returns true if groups were merged. That clears the history, so the caller must add all calls and returns again.
    pub fn group_keys(&mut self, op: &StoreOp) -> bool {
        if self.is_single_group || !self.semantics.is_atomic {
            return false;
        }

        let has_merged = match op {
            StoreOp::One(_) => false,
            StoreOp::Batch(ops) if !ops.iter().any(uses_all_keys) => self.merge_groups(ops),
            _ => {
                self.is_single_group = true;
                true
            }
        };
        if has_merged {
            self.search = Linearizability::new(StoreModel { has_one_key: false });
            self.calls.clear();
        }
        has_merged
    }

    /// Merges the groups of all keys in a batch. Returns false if the keys were already in one group.
    fn merge_groups(&mut self, ops: &[StoreOp]) -> bool {
        let groups: Vec<u32> = ops.iter().filter_map(key_of).map(|key| self.group_of(key)).collect();
        let mut has_merged = false;
        for pair in groups.windows(2) {
            let left = self.root_of(pair[0]);
            let right = self.root_of(pair[1]);
            has_merged |= left != right;
            self.parents[left.max(right) as usize] = left.min(right);
        }
        has_merged
    }

    /// Returns the number of the group that a key belongs to. A new key is put into a group of its own.
    fn group_of(&mut self, key: Id) -> u32 {
        let number = number(&mut self.keys, &key);
        if self.parents.len() <= number as usize {
            self.parents.push(number);
        }
        self.root_of(number)
    }

    fn root_of(&self, mut key: u32) -> u32 {
        while self.parents[key as usize] != key {
            key = self.parents[key as usize];
        }
        key
    }

    /// Adds the call of an operation. `op` describes the effect that the operation may have.
    pub fn call(&mut self, op: StoreOp) {
        let op = self.allow_for_eviction(op);
        let start = self.next_number();
        for part in self.semantics.parts(&op) {
            let key = unbatch(part).iter().find_map(key_of);
            self.add_to_search(key, part.clone());
        }
        self.calls.push(start..self.next_number());
        self.add_expiries(&op);
    }

    /// Adds a delete for each expiring value that `op` writes. The delete never returns, so the search may place it at
    /// any later time, or leave it out.
    fn add_expiries(&mut self, op: &StoreOp) {
        for write in unbatch(op) {
            if let StoreOp::One(Access {
                key,
                change: Modification::PutExpiring(value),
                ..
            }) = *write
            {
                let expiry = Access {
                    key,
                    found: Observed::Expiring(value),
                    change: Modification::Delete,
                };
                self.add_to_search(Some(key), StoreOp::One(expiry));
            }
        }
    }

    fn add_to_search(&mut self, key: Option<Id>, op: StoreOp) {
        let group = match key {
            Some(key) if !self.is_single_group => self.group_of(key),
            _ => DEFAULT_GROUP,
        };
        self.search.call(group, op);
    }

    fn next_number(&self) -> u32 {
        u32::try_from(self.search.len()).unwrap_or(u32::MAX)
    }

    /// Adds the return of the call with this index. `op` describes what the operation actually did.
    pub fn returned(&mut self, call: usize, op: StoreOp) {
        let op = self.allow_for_eviction(op);
        // A batch may have been split into several operations when it was called, and each of them needs a return. If
        // the store refused the batch, `op` may have fewer parts than that, so the rest return as no-ops.
        let mut parts = self.semantics.parts(&op).iter().cloned();
        for number in self.calls[call].clone() {
            self.search
                .returned(number, parts.next().unwrap_or_else(StoreOp::nothing));
        }
    }

    /// Adds the return of an operation that did exactly what its call described.
    pub(crate) fn returned_as_called(&mut self, call: usize) {
        for number in self.calls[call].clone() {
            self.search.returned_as_called(number);
        }
    }

    /// Adds the return of a call with an unknown outcome. The operation has either taken effect by now or never will.
    pub fn returned_unknown(&mut self, call: usize) {
        for number in self.calls[call].clone() {
            self.search.returned_unknown(number);
        }
    }

    /// Relaxes an operation so that evictions don't count as violations, if the store may evict values. Any written
    /// value may then disappear, and a key that a batch finds missing may have been evicted by an earlier write of the
    /// same batch.
    fn allow_for_eviction(&self, op: StoreOp) -> StoreOp {
        if !self.semantics.evicts {
            return op;
        }
        let StoreOp::Batch(ops) = op else {
            return with_expiry(op);
        };

        let mut has_written = false;
        let weakened = ops.iter().cloned().map(|op| {
            let op = match op {
                StoreOp::One(access) if has_written && access.found == Observed::Nothing => StoreOp::One(Access {
                    found: Observed::Anything,
                    ..access
                }),
                StoreOp::Size(_) | StoreOp::List(_) if has_written => StoreOp::List(None),
                op => with_expiry(op),
            };
            has_written |= is_expiring_put(&op);
            op
        });
        StoreOp::Batch(weakened.collect())
    }
}

impl Semantics {
    /// Splits an operation into parts that each take effect at one instant. An operation with nothing to check has no
    /// parts: an empty batch, or a count or list of the keys in a store that isn't atomic.
    fn parts(self, op: &StoreOp) -> &[StoreOp] {
        match op {
            StoreOp::Batch(ops) if !self.is_atomic || ops.is_empty() => ops,
            StoreOp::Size(_) | StoreOp::List(_) if !self.is_atomic => &[],
            op => core::slice::from_ref(op),
        }
    }
}

/// Turns a plain put into a put whose value may expire.
fn with_expiry(op: StoreOp) -> StoreOp {
    match op {
        StoreOp::One(Access {
            key,
            found,
            change: Modification::Put(value),
        }) => StoreOp::One(Access {
            key,
            found,
            change: Modification::PutExpiring(value),
        }),
        op => op,
    }
}

/// Returns the operations in a batch, or `op` itself if it is not a batch.
fn unbatch(op: &StoreOp) -> &[StoreOp] {
    match op {
        StoreOp::Batch(ops) => ops,
        op => core::slice::from_ref(op),
    }
}

fn is_expiring_put(op: &StoreOp) -> bool {
    matches!(op, StoreOp::One(access) if matches!(access.change, Modification::PutExpiring(_)))
}

fn key_of(op: &StoreOp) -> Option<Id> {
    if let StoreOp::One(access) = op {
        Some(access.key)
    } else {
        None
    }
}

fn uses_all_keys(op: &StoreOp) -> bool {
    matches!(op, StoreOp::Size(_) | StoreOp::List(_) | StoreOp::Clear)
}
