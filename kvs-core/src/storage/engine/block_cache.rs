//! Keeps the most recently read blocks of tables in memory, so that reading one again needs no system call or checksum.

use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use lru::LruCache;

/// The most bytes that all cached blocks may have together.
const CAPACITY_BYTES: usize = 32 << 20;

/// The place of a block. It has a number for the file, which is quicker to hash and to copy than a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct BlockId {
    file: u64,
    position: u64,
    length: u32,
}

/// The bodies of blocks whose checksums have been verified. The least recently used one is evicted first.
#[derive(Debug)]
pub(super) struct BlockCache {
    blocks: LruCache<BlockId, Arc<[u8]>>,
    bytes: usize,
    file_numbers: BTreeMap<String, u64>,
    next_file_number: u64,
}

impl BlockCache {
    pub(super) fn new() -> Self {
        Self {
            blocks: LruCache::unbounded(),
            bytes: 0,
            file_numbers: BTreeMap::new(),
            next_file_number: 0,
        }
    }

    pub(super) fn get(&mut self, file: &str, position: u64, length: u32) -> Option<Arc<[u8]>> {
        let file = *self.file_numbers.get(file)?;
        self.blocks.get(&BlockId { file, position, length }).cloned()
    }

    /// Adds a block that isn't cached yet.
    pub(super) fn insert(&mut self, file: &str, position: u64, length: u32, body: Arc<[u8]>) {
        let file = self.number_of(file);
        self.bytes += body.len();
        self.blocks.put(BlockId { file, position, length }, body);
        while self.bytes > CAPACITY_BYTES
            && let Some((_, evicted)) = self.blocks.pop_lru()
        {
            self.bytes -= evicted.len();
        }
    }

    /// Drops the blocks of a file, whose name is about to stand for other bytes or for none.
    pub(super) fn forget(&mut self, file: &str) {
        let Some(file) = self.file_numbers.remove(file) else {
            return;
        };
        let all_ids = self.blocks.iter().map(|(id, _)| *id);
        let ids: Vec<BlockId> = all_ids.filter(|id| id.file == file).collect();
        for id in ids {
            self.bytes -= self.blocks.pop(&id).map_or(0, |body| body.len());
        }
    }

    fn number_of(&mut self, file: &str) -> u64 {
        if let Some(number) = self.file_numbers.get(file) {
            return *number;
        }
        self.next_file_number += 1;
        self.file_numbers.insert(file.into(), self.next_file_number);
        self.next_file_number
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_cache_evicts_the_block_that_was_used_least_recently() {
        let half: Arc<[u8]> = vec![0; CAPACITY_BYTES / 2].into();
        let mut cache = BlockCache::new();
        cache.insert("table", 0, 1, half.clone());
        cache.insert("table", 1, 1, half.clone());
        cache.get("table", 0, 1);

        cache.insert("table", 2, 1, half);

        let is_cached = [0, 1, 2].map(|position| cache.get("table", position, 1).is_some());
        assert_eq!(is_cached, [true, false, true]);
    }
}
