//! The operations of a store as one history, which falls apart into independent ones.
//!
//! Linearizability is local to objects (Herlihy and Wing, 1990), and a key is an object only if every operation is
//! about one key. Here, keys that are used by the same operation belong together, directly or through other keys. Each
//! such group is one object. An operation on all keys makes the whole store one object.

use alloc::vec::Vec;
use core::ops::Range;

use crate::linearizable::{Linearizability, NotLinearizable};
use crate::model::{Access, Id, Modification, Observed, StoreModel, StoreOp};
use crate::numbers::{Numbers, number};
use crate::{Budget, CheckProgress, Verdict};

/// The rules that depend on the store.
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
    keys: Numbers<Id>,
    /// The parent of each key in a union-find structure of groups. A root is its own parent.
    together: Vec<u32>,
    /// Whether all keys are in one group.
    is_one: bool,
    search: Linearizability<StoreModel>,
    /// The operations of the search that each call became. Those between two ranges are the expiries of values that the
    /// first call wrote.
    calls: Vec<Range<u32>>,
}

impl StoreHistory {
    /// Creates an empty history.
    pub fn new(semantics: Semantics) -> Self {
        Self {
            semantics,
            keys: Numbers::new(),
            together: Vec::new(),
            is_one: false,
            search: Linearizability::new(StoreModel { has_one_key: true }),
            calls: Vec::new(),
        }
    }

    /// Checks whether one order of all operations explains all answers. Operations in a proof are indices among the
    /// calls.
    pub fn judge(&mut self, budget: Budget) -> Verdict<NotLinearizable> {
        self.judge_watched(budget, &mut |_| {})
    }

    /// Like [`judge`](Self::judge), but tells `watch` how far a long search is, and where an undecided one stopped.
    pub fn judge_watched(&mut self, budget: Budget, watch: &mut dyn FnMut(CheckProgress)) -> Verdict<NotLinearizable> {
        let calls = &self.calls;
        let call = |number: u32| {
            let after = calls.partition_point(|call| call.start <= number);
            u32::try_from(after.saturating_sub(1)).unwrap_or(u32::MAX)
        };
        self.search.judge_watched(budget, watch).map(|found| found.renumbered(call))
    }

    /// Groups the keys of an atomic operation before its call is added. Returns true if that has merged groups: then
    /// the history is empty again, and all calls and returns must be added anew.
    pub fn group(&mut self, op: &StoreOp) -> bool {
        if self.is_one || !self.semantics.is_atomic {
            return false;
        }
        let mut has_merged = false;
        match op {
            StoreOp::One(_) => return false,
            StoreOp::Batch(ops) if !ops.iter().any(is_about_all) => {
                let keys: Vec<u32> = ops.iter().filter_map(key_of).map(|key| self.root(key)).collect();
                for pair in keys.windows(2) {
                    let [one, other] = [pair[0], pair[1]].map(|key| self.root_of(key));
                    has_merged |= one != other;
                    self.together[one.max(other) as usize] = one.min(other);
                }
            }
            _ => (has_merged, self.is_one) = (true, true),
        }
        if has_merged {
            self.search = Linearizability::new(StoreModel { has_one_key: false });
            self.calls.clear();
        }
        has_merged
    }

    /// Returns the number of the group that a key belongs to.
    fn root(&mut self, key: Id) -> u32 {
        let number = number(&mut self.keys, &key);
        if self.together.len() <= number as usize {
            self.together.push(number);
        }
        self.root_of(number)
    }

    fn root_of(&self, mut key: u32) -> u32 {
        while self.together[key as usize] != key {
            key = self.together[key as usize];
        }
        key
    }

    /// Adds the call of an operation, with what it may do.
    pub fn call(&mut self, op: StoreOp) {
        let op = self.evictable(op);
        let start = self.next();
        for part in self.semantics.parts(&op) {
            let key = if let StoreOp::Batch(ops) = part { ops.iter().find_map(key_of) } else { key_of(part) };
            self.search_for(key, part.clone());
        }
        self.calls.push(start..self.next());
        for write in if let StoreOp::Batch(ops) = &op { ops } else { core::slice::from_ref(&op) } {
            if let StoreOp::One(Access { key, change: Modification::PutFor(value), .. }) = *write {
                // The value may expire at any later time, or never.
                let expiry = Access { key, found: Observed::Expiring(value), change: Modification::Delete };
                self.search_for(Some(key), StoreOp::One(expiry));
            }
        }
    }

    fn search_for(&mut self, key: Option<Id>, op: StoreOp) {
        let group = if self.is_one { 0 } else { key.map_or(0, |key| self.root(key)) };
        self.search.call(group, op);
    }

    fn next(&self) -> u32 {
        u32::try_from(self.search.len()).unwrap_or(u32::MAX)
    }

    /// Adds the return of a call, with what the operation did.
    pub fn returned(&mut self, call: usize, op: StoreOp) {
        let op = self.evictable(op);
        // A refused operation has fewer parts than its call.
        let mut parts = self.semantics.parts(&op).iter().cloned();
        for number in self.calls[call].clone() {
            self.search.returned(number, parts.next().unwrap_or_else(StoreOp::nothing));
        }
    }

    pub(crate) fn returned_as_called(&mut self, call: usize) {
        self.calls[call].clone().for_each(|number| self.search.returned_as_called(number));
    }

    /// Adds the return of a call with an unknown outcome: if the operation took effect, then before now.
    pub fn returned_unknown(&mut self, call: usize) {
        self.calls[call].clone().for_each(|number| self.search.returned_unknown(number));
    }

    /// Weakens an operation if the store may evict values: what it writes may disappear, and what a batch doesn't find
    /// may have been evicted by one of its own writes.
    fn evictable(&self, op: StoreOp) -> StoreOp {
        let weaken = |op: StoreOp, has_written: bool| match op {
            StoreOp::One(Access { key, found: Observed::Nothing, change }) if has_written => {
                StoreOp::One(Access { key, found: Observed::Anything, change })
            }
            StoreOp::One(Access { key, found, change: Modification::Put(value) }) => {
                StoreOp::One(Access { key, found, change: Modification::PutFor(value) })
            }
            StoreOp::Size(_) | StoreOp::List(_) if has_written => StoreOp::List(None),
            op => op,
        };
        match op {
            op if !self.semantics.evicts => op,
            StoreOp::Batch(ops) => {
                let mut has_written = false;
                let each = ops.iter().map(|op| {
                    let weak = weaken(op.clone(), has_written);
                    has_written |= matches!(weak, StoreOp::One(Access { change: Modification::PutFor(_), .. }));
                    weak
                });
                StoreOp::Batch(each.collect())
            }
            op => weaken(op, false),
        }
    }
}

impl Semantics {
    /// Returns the parts of an operation that happen at one moment each.
    fn parts(self, op: &StoreOp) -> &[StoreOp] {
        match op {
            StoreOp::Batch(ops) if !self.is_atomic || ops.is_empty() => ops,
            StoreOp::Size(_) | StoreOp::List(_) if !self.is_atomic => &[],
            op => core::slice::from_ref(op),
        }
    }
}

fn key_of(op: &StoreOp) -> Option<Id> {
    if let StoreOp::One(access) = op { Some(access.key) } else { None }
}

fn is_about_all(op: &StoreOp) -> bool {
    matches!(op, StoreOp::Size(_) | StoreOp::List(_) | StoreOp::Clear)
}
