//! A Bloom filter: avoids reading a table for most keys that it does not contain.

use alloc::vec::Vec;

use kvs_process::model::Key;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh64::xxh64;

/// The size of a filter. Ten bits per key give about 1% false positives.
const BITS_PER_KEY: u64 = 10;
/// How many bits each key sets. At ten bits per key, seven gives the fewest false positives.
const PROBES: u64 = 7;
const WORD_BITS: u64 = u64::BITS as u64;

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

    /// Builds a filter from the [hashes](Self::hash) of all keys.
    pub(super) fn new(hashes: &[u64]) -> Self {
        let words = (hashes.len() as u64 * BITS_PER_KEY).div_ceil(WORD_BITS);
        let mut filter = Self {
            words: (0..words).map(|_| 0).collect(),
        };
        for hash in hashes {
            for (index, mask) in probes(*hash, words) {
                filter.words[index] |= mask;
            }
        }
        filter
    }

    /// Returns false only if the key is certainly not in the table.
    pub(super) fn may_contain(&self, key: &Key) -> bool {
        let words = self.words.len() as u64;
        probes(Self::hash(key), words).all(|(index, mask)| self.words.get(index).is_none_or(|word| word & mask != 0))
    }
}

/// Returns the bits of a key, each as the index of a word and a mask. All probes are derived from the two halves of one
/// hash (double hashing; Kirsch and Mitzenmacher, 2006).
fn probes(hash: u64, words: u64) -> impl Iterator<Item = (usize, u64)> {
    let start = hash & 0xffff_ffff;
    let stride = (hash >> 32) | 1;
    let bit_count = (words * WORD_BITS).max(1);
    (0..PROBES).map(move |probe| {
        let bit = start.wrapping_add(probe.wrapping_mul(stride)) % bit_count;
        (
            usize::try_from(bit / WORD_BITS).unwrap_or(usize::MAX),
            1 << (bit % WORD_BITS),
        )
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
        assert!((0..2_000).all(|number| filter.may_contain(&key(number))));
        let false_positives = (2_000..12_000)
            .filter(|number| filter.may_contain(&key(*number)))
            .count();
        assert!(false_positives < 300, "{false_positives} of 10000");
        assert!(BloomFilter::default().may_contain(&key(0)));
    }
}
