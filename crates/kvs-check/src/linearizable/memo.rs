//! Remembers the configurations that a search has visited, by their fingerprints.

use alloc::vec::Vec;
use core::hash::{Hash, Hasher};

use hashbrown::HashTable;
use hashbrown::hash_table::Entry;

/// The set of configurations that a search has visited. A configuration consists of the operations ordered so far and
/// the resulting state of the store.
///
/// Only a 128-bit fingerprint of each configuration is stored. Among 2³⁰ configurations, the probability of a collision
/// is 2⁻⁶⁹.
#[derive(Clone, Default)]
pub struct Memo(HashTable<u128>);

impl Memo {
    /// Adds a configuration. Returns false if it was already there.
    pub fn insert(&mut self, configuration: u128) -> bool {
        match self.0.entry(
            bucket(configuration),
            |known| *known == configuration,
            |known| bucket(*known),
        ) {
            Entry::Occupied(_) => false,
            Entry::Vacant(vacant) => {
                vacant.insert(configuration);
                true
            }
        }
    }

    fn remove(&mut self, configuration: u128) {
        if let Ok(found) = self
            .0
            .find_entry(bucket(configuration), |known| *known == configuration)
        {
            found.remove();
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }
}

/// A [`Memo`] that can forget its latest entries. When an operation returns, the search must revisit the configurations
/// that it explored without knowing the operation's outcome.
#[derive(Clone, Default)]
pub(super) struct RevertibleMemo {
    memo: Memo,
    /// The configurations that may have to be forgotten, oldest first.
    recent: Vec<u128>,
    /// Splits `recent` into groups of configurations that were added while the history had the same length.
    batches: Vec<MemoBatch>,
}

/// Consecutive configurations that were added while the history had the same length.
#[derive(Clone)]
struct MemoBatch {
    /// The index of the first configuration in [`RevertibleMemo::recent`].
    start: usize,
    /// The number of events that the history had when these configurations were added.
    events: u32,
}

impl RevertibleMemo {
    /// Adds a configuration, and returns whether it is new. `events` is the current number of events in the history.
    pub(super) fn insert(&mut self, configuration: u128, events: u32) -> bool {
        if !self.memo.insert(configuration) {
            return false;
        }
        if self.batches.last().is_none_or(|batch| batch.events != events) {
            self.batches.push(MemoBatch {
                start: self.recent.len(),
                events,
            });
        }
        self.recent.push(configuration);
        true
    }

    /// Forgets the configurations that were inserted after `event` was added to the history.
    pub(super) fn forget_after(&mut self, event: u32) {
        while let Some(batch) = self.batches.pop_if(|batch| batch.events > event) {
            for configuration in self.recent.drain(batch.start..) {
                self.memo.remove(configuration);
            }
        }
    }

    /// Makes all current entries permanent, so that they can no longer be forgotten.
    pub(super) fn commit(&mut self) {
        self.recent.clear();
        self.batches.clear();
    }

    pub(super) fn len(&self) -> usize {
        self.memo.len()
    }
}

#[expect(
    clippy::cast_possible_truncation,
    reason = "half of a fingerprint is a good hash of it"
)]
fn bucket(configuration: u128) -> u64 {
    configuration as u64
}

/// Returns the fingerprint of an operation as a member of a set. The fingerprint of the set is the exclusive or of
/// its members' fingerprints. The result is never zero, so adding a member always changes the set's fingerprint.
pub(crate) fn member_fingerprint(operation: u32) -> u128 {
    fingerprint(&operation) | 1
}

/// Returns a fast, non-cryptographic 128-bit hash of a value.
pub fn fingerprint(value: &(impl Hash + ?Sized)) -> u128 {
    let mut hasher = TwoLaneHasher {
        high: SEEDS[0],
        low: SEEDS[1],
    };
    value.hash(&mut hasher);
    // Hash two more words, so that the last word of the value reaches every bit.
    hasher.write_u64(PADDING);
    hasher.write_u64(0);
    u128::from(hasher.high) << 64 | u128::from(hasher.low)
}

/// The initial values of the two 64-bit halves of the hash: the first 128 bits of the fractional part of π.
const SEEDS: [u64; 2] = [0x243f_6a88_85a3_08d3, 0x1319_8a2e_0370_7344];
/// The multipliers for the two 64-bit halves of the hash. They are the constants of MurmurHash3's 64-bit finalizer.
const MULTIPLIERS: [u64; 2] = [0xff51_afd7_ed55_8ccd, 0xc4ce_b9fe_1a85_ec53];
/// The word that is hashed after each value: the fractional part of the golden ratio.
const PADDING: u64 = 0x9e37_79b9_7f4a_7c15;

/// Computes two 64-bit hashes ("lanes") side by side. Each mixing step is invertible, so two inputs that differ in only
/// one word never collide.
struct TwoLaneHasher {
    high: u64,
    low: u64,
}

impl Hasher for TwoLaneHasher {
    fn finish(&self) -> u64 {
        self.high ^ self.low
    }

    fn write(&mut self, bytes: &[u8]) {
        for chunk in bytes.chunks(8) {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            self.write_u64(u64::from_le_bytes(word));
        }
    }

    fn write_u32(&mut self, word: u32) {
        self.write_u64(word.into());
    }

    fn write_u64(&mut self, word: u64) {
        self.high = (self.high ^ word).wrapping_mul(MULTIPLIERS[0]);
        self.high ^= self.high >> 32;
        self.low = (self.low.rotate_left(25) ^ word).wrapping_mul(MULTIPLIERS[1]);
        self.low ^= self.low >> 29;
    }

    fn write_usize(&mut self, word: usize) {
        self.write_u64(word as u64);
    }
}
