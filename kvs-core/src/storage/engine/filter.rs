//! A Bloom filter: avoids reading a table for most keys that it does not contain.

use alloc::vec::Vec;

use kvs_process::model::Key;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh64::xxh64;

const BITS_A_KEY: u64 = 10;
/// The number of hashes with the fewest false positives at ten bits per key.
const PROBES: u64 = 7;

/// The filter of a table. An empty filter matches every key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct BloomFilter {
    words: Vec<u64>,
}

impl BloomFilter {
    /// Returns the hash from which the bits of a key are derived.
    pub(super) fn hash(key: &Key) -> u64 {
        xxh64(key.as_str().as_bytes(), 0)
    }

    pub(super) fn new(hashes: &[u64]) -> Self {
        let words = (hashes.len() as u64 * BITS_A_KEY).div_ceil(64);
        let mut filter = Self { words: (0..words).map(|_| 0).collect() };
        for hash in hashes {
            for (word, bit) in bits_of(*hash, words) {
                filter.words[word] |= bit;
            }
        }
        filter
    }

    pub(super) fn may_hold(&self, key: &Key) -> bool {
        let words = self.words.len() as u64;
        bits_of(Self::hash(key), words).all(|(word, bit)| self.words.get(word).is_none_or(|word| word & bit != 0))
    }
}

/// Returns the bits of a key. Each probe combines the two halves of one hash (Kirsch and Mitzenmacher, 2006).
fn bits_of(hash: u64, words: u64) -> impl Iterator<Item = (usize, u64)> {
    let (first, second) = (hash & 0xffff_ffff, hash >> 32 | 1);
    (0..PROBES).map(move |probe| {
        let bit = first.wrapping_add(probe.wrapping_mul(second)) % (words * 64).max(1);
        (usize::try_from(bit / 64).unwrap_or(usize::MAX), 1 << (bit % 64))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_false_negatives_and_few_false_positives() {
        let key = |number: u32| Key::new(&format!("key-{number}")).expect("short");
        let hashes: Vec<u64> = (0..2_000).map(|number| BloomFilter::hash(&key(number))).collect();
        let filter = BloomFilter::new(&hashes);
        assert!((0..2_000).all(|number| filter.may_hold(&key(number))));
        let false_positives = (2_000..12_000).filter(|number| filter.may_hold(&key(*number))).count();
        assert!(false_positives < 300, "{false_positives} of 10000");
        assert!(BloomFilter::default().may_hold(&key(0)));
    }
}
