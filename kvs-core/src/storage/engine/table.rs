//! The sorted tables of an embedded database. They are written once and read in blocks.
//!
//! A table consists of blocks of entries in key order, each in a frame; the index, in a frame; and a footer. The index
//! has the number of records, the first key and position of each block, and a Bloom filter of all keys. The footer has
//! the position and length of the index (8 bytes each) and their checksum (8 bytes).

use alloc::collections::VecDeque;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Bound;

use kvs_process::data::to_bytes;
use kvs_process::disk::frame::{framed, take_body, take_frame};
use kvs_process::model::{Key, Value};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh64::xxh64;

use super::filter::BloomFilter;
use super::{Files, KeyRange, StorageFault, Version, Versioned};

const FOOTER: u32 = 24;

/// A key and its value; None: the key was deleted, which hides its values in older tables.
pub(super) type TableEntry = (Key, Option<Versioned>);

/// The encoded form of an [`TableEntry`] in a block.
#[derive(Serialize, Deserialize)]
struct RawEntry<'a> {
    key: &'a str,
    kept: Option<(&'a str, Version)>,
}

impl RawEntry<'_> {
    fn kept(&self) -> Option<Option<Versioned>> {
        let Some((value, version)) = self.kept else { return Some(None) };
        Some(Some(Versioned { value: Value::new(value).ok()?, version }))
    }

    fn entry(&self) -> Option<TableEntry> {
        Some((Key::new(self.key).ok()?, self.kept()?))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Block {
    first: Key,
    position: u64,
    length: u32,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct TableIndex {
    records: u64,
    blocks: Vec<Block>,
    filter: BloomFilter,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Table {
    file: String,
    index: TableIndex,
}

impl Table {
    pub(super) fn open(file: &str, files: &dyn Files) -> Result<Self, StorageFault> {
        let bad = |position| damaged(file, position, "this is not a table, or its index is damaged");
        let length = files.length(file)?.ok_or_else(|| damaged(file, 0, "the file is missing"))?;
        let start = length.checked_sub(FOOTER.into()).ok_or_else(|| bad(0))?;
        let footer = files.read_at(file, start, FOOTER)?.unwrap_or_default();
        let (position, length) = parse_footer(&footer).ok_or_else(|| bad(start))?;
        let index = files.read_at(file, position, length)?.unwrap_or_default();
        let index = take_frame(&mut &index[..]).ok_or_else(|| bad(position))?;
        Ok(Self { file: file.into(), index })
    }

    pub(super) fn file(&self) -> &str {
        &self.file
    }

    pub(super) fn records(&self) -> u64 {
        self.index.records
    }

    /// Looks up a key. The outer None: the table has no entry for it; the inner None: the key was deleted.
    pub(super) fn get(&self, files: &dyn Files, key: &Key) -> Result<Option<Option<Versioned>>, StorageFault> {
        if !self.index.filter.may_hold(key) {
            return Ok(None);
        }
        let after = self.index.blocks.partition_point(|block| block.first <= *key);
        let Some(block) = self.index.blocks[..after].last() else { return Ok(None) };
        self.with_block(files, block, |body| {
            let mut rest = body;
            while !rest.is_empty() {
                let (entry, remainder) = postcard::take_from_bytes::<RawEntry<'_>>(rest).ok()?;
                if entry.key >= key.as_str() {
                    return if entry.key == key.as_str() { entry.kept().map(Some) } else { Some(None) };
                }
                rest = remainder;
            }
            Some(None)
        })
    }

    fn entries(&self, files: &dyn Files, block: &Block) -> Result<VecDeque<TableEntry>, StorageFault> {
        self.with_block(files, block, |body| {
            let (mut rest, mut entries) = (body, VecDeque::new());
            while !rest.is_empty() {
                let (entry, remainder) = postcard::take_from_bytes::<RawEntry<'_>>(rest).ok()?;
                entries.push_back(entry.entry()?);
                rest = remainder;
            }
            Some(entries)
        })
    }

    /// Reads a block, verifies its checksum, and parses it with `make`.
    fn with_block<T>(
        &self,
        files: &dyn Files,
        block: &Block,
        make: impl FnOnce(&[u8]) -> Option<T>,
    ) -> Result<T, StorageFault> {
        let bytes = files.read_at(&self.file, block.position, block.length)?.unwrap_or_default();
        let made = take_body(&mut &bytes[..]).and_then(make);
        made.ok_or_else(|| damaged(&self.file, block.position, "the checksum of a block does not match"))
    }
}

fn parse_footer(footer: &[u8]) -> Option<(u64, u32)> {
    let (body, sum) = footer.split_last_chunk::<8>()?;
    let (position, length) = body.split_first_chunk::<8>()?;
    let length = u64::from_le_bytes(length.try_into().ok()?);
    if u64::from_le_bytes(*sum) != xxh64(body, 0) {
        return None;
    }
    Some((u64::from_le_bytes(*position), u32::try_from(length).ok()?))
}

/// Writes a table. Entries must be added in key order.
#[derive(Default)]
pub(super) struct TableWriter {
    file: String,
    block_bytes: usize,
    buffer_bytes: usize,
    index: TableIndex,
    /// The block that is being filled. Its first key is in `first`.
    block: Vec<u8>,
    first: Option<Key>,
    /// Bytes that are not written to the file yet.
    buffer: Vec<u8>,
    position: u64,
    hashes: Vec<u64>,
    has_file: bool,
}

impl TableWriter {
    pub(super) fn new(file: String, block_bytes: u32, buffer_bytes: u32) -> Self {
        Self { file, block_bytes: block_bytes as usize, buffer_bytes: buffer_bytes as usize, ..Self::default() }
    }

    pub(super) fn add(
        &mut self,
        files: &mut dyn Files,
        key: &Key,
        kept: Option<&Versioned>,
    ) -> Result<(), StorageFault> {
        let raw =
            RawEntry { key: key.as_str(), kept: kept.map(|versioned| (versioned.value.as_str(), versioned.version)) };
        self.first.get_or_insert_with(|| key.clone());
        self.block.extend(to_bytes(&raw));
        self.index.records += 1;
        self.hashes.push(BloomFilter::hash(key));
        if self.block.len() >= self.block_bytes { self.end_block(files) } else { Ok(()) }
    }

    fn end_block(&mut self, files: &mut dyn Files) -> Result<(), StorageFault> {
        let Some(first) = self.first.take() else { return Ok(()) };
        let bytes = framed(&self.block);
        self.block.clear();
        // A block exceeds its size by at most one entry, and entries are small.
        let length = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
        self.index.blocks.push(Block { first, position: self.position, length });
        self.push(files, &bytes)
    }

    fn push(&mut self, files: &mut dyn Files, bytes: &[u8]) -> Result<(), StorageFault> {
        self.position += bytes.len() as u64;
        self.buffer.extend_from_slice(bytes);
        if self.buffer.len() >= self.buffer_bytes { self.write(files) } else { Ok(()) }
    }

    fn write(&mut self, files: &mut dyn Files) -> Result<(), StorageFault> {
        if !core::mem::replace(&mut self.has_file, true) {
            files.truncate(&self.file)?;
        }
        files.append(&self.file, &self.buffer)?;
        self.buffer.clear();
        Ok(())
    }

    /// Completes and syncs the table. Returns None if it has no entries.
    pub(super) fn finish(mut self, files: &mut dyn Files) -> Result<Option<Table>, StorageFault> {
        self.end_block(files)?;
        if self.index.records == 0 {
            return Ok(None);
        }
        self.index.filter = BloomFilter::new(&self.hashes);
        let index = framed(&to_bytes(&self.index));
        let mut footer = self.position.to_le_bytes().to_vec();
        footer.extend_from_slice(&(index.len() as u64).to_le_bytes());
        let sum = xxh64(&footer, 0);
        footer.extend_from_slice(&sum.to_le_bytes());
        self.push(files, &index)?;
        self.push(files, &footer)?;
        self.write(files)?;
        files.sync(&self.file)?;
        files.sync_directory()?;
        Ok(Some(Table { file: self.file, index: self.index }))
    }
}

/// Iterates over the entries of a table, or over those in memory.
struct TableCursor {
    entries: VecDeque<TableEntry>,
    /// The table, and the index of the next block to read.
    rest: Option<(Arc<Table>, usize)>,
    from: Bound<Key>,
}

impl TableCursor {
    /// Begins at the start of the range. The caller must check the end of the range.
    fn over_table(table: Arc<Table>, range: &KeyRange) -> Self {
        let block = match &range.from {
            Bound::Unbounded => 0,
            Bound::Included(from) | Bound::Excluded(from) => {
                table.index.blocks.partition_point(|block| block.first <= *from).saturating_sub(1)
            }
        };
        Self { entries: VecDeque::new(), rest: Some((table, block)), from: range.from.clone() }
    }

    fn peek(&mut self, files: &dyn Files) -> Result<Option<&Key>, StorageFault> {
        while self.entries.is_empty() {
            let Some((table, number)) = &mut self.rest else { break };
            let Some(block) = table.index.blocks.get(*number) else { break };
            self.entries = table.entries(files, block)?;
            *number += 1;
            let range = KeyRange { from: self.from.clone(), to: Bound::Unbounded };
            while self.entries.pop_front_if(|(key, _)| !range.contains(key)).is_some() {}
        }
        Ok(self.entries.front().map(|(key, _)| key))
    }
}

/// Merges several cursors in key order. For equal keys, returns only the newest entry.
pub(super) struct MergedCursors {
    /// Oldest first.
    cursors: Vec<TableCursor>,
}

impl MergedCursors {
    pub(super) fn new(tables: &[Arc<Table>], recent: impl IntoIterator<Item = TableEntry>, range: &KeyRange) -> Self {
        let mut cursors: Vec<_> = tables.iter().map(|table| TableCursor::over_table(table.clone(), range)).collect();
        cursors.push(TableCursor { entries: recent.into_iter().collect(), rest: None, from: Bound::Unbounded });
        Self { cursors }
    }

    pub(super) fn next(&mut self, files: &dyn Files) -> Result<Option<TableEntry>, StorageFault> {
        let mut least: Option<Key> = None;
        for cursor in &mut self.cursors {
            if let Some(key) = cursor.peek(files)?
                && least.as_ref().is_none_or(|least| key < least)
            {
                least = Some(key.clone());
            }
        }
        let Some(least) = least else { return Ok(None) };
        let mut newest = None;
        for cursor in &mut self.cursors {
            if let Some(entry) = cursor.entries.pop_front_if(|(key, _)| *key == least) {
                newest = Some(entry);
            }
        }
        Ok(newest)
    }
}

pub(super) fn damaged(file: &str, position: u64, what: &str) -> StorageFault {
    StorageFault::Damaged { file: file.to_string(), position, what: what.to_string() }
}
