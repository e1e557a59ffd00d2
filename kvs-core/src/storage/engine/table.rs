//! The sorted tables of an embedded database. They are written once and read in blocks.
//!
//! A table file has three parts:
//!
//! 1. Blocks of entries in key order. Each block is in a frame, which adds a length and a checksum.
//! 2. The index, also in a frame: the number of records, the first key and position of each block, and a Bloom filter
//!    of all keys.
//! 3. The footer: the position of the index, its length, and a checksum of both, with 8 bytes each.
//!
//! [`TableWriter`] writes such a file, [`Table`] looks up keys in it, and [`MergedCursors`] scans several at once.

use alloc::collections::VecDeque;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cmp::Ordering;
use core::mem;
use core::ops::{Bound, Range};

use kvs_process::data::append_bytes;
use kvs_process::disk::frame::{frame, framed, take_frame};
use kvs_process::model::{Key, Value};
use serde::{Deserialize, Serialize};
use serde_bytes::Bytes;
use xxhash_rust::xxh64::xxh64;

use super::filter::BloomFilter;
use super::{Files, KeyRange, StorageFault, Version, Versioned};

const FOOTER_BYTES: u32 = 24;

/// A key and its value. None is a tombstone: the key was deleted, and its values in older tables no longer count.
pub(super) type TableEntry = (Key, Option<Versioned>);

/// The encoded form of a [`TableEntry`] in a block. It has bytes, because skipping a `str` would validate it.
#[derive(Serialize, Deserialize)]
struct RawEntry<'a> {
    #[serde(borrow)]
    key: &'a Bytes,
    value: Option<(&'a Bytes, Version)>,
}

impl RawEntry<'_> {
    /// Copies the entry out of its block. Returns None if the key or the value is invalid.
    fn to_entry(&self) -> Option<TableEntry> {
        let key = Key::new(str::from_utf8(self.key).ok()?).ok()?;
        let Some((value, version)) = self.value else {
            return Some((key, None));
        };
        let value = Value::new(str::from_utf8(value).ok()?).ok()?;
        Some((key, Some(Versioned { value, version })))
    }
}

/// The result of looking up a key in one table.
pub(super) enum TableLookup {
    Found(Versioned),
    /// The table has a tombstone for the key.
    Deleted,
    /// The table has no entry for the key, but an older table may.
    Absent,
}

/// The index entry of a block: its first key, and its byte range in the file.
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

/// An open table. Only its index is in memory; blocks are read on demand.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Table {
    file: String,
    index: TableIndex,
}

impl Table {
    pub(super) fn open(file: &str, files: &dyn Files) -> Result<Self, StorageFault> {
        let invalid_at = |position| damaged(file, position, "this is not a table, or its index is damaged");
        let file_length = files
            .length(file)?
            .ok_or_else(|| damaged(file, 0, "the file is missing"))?;
        let footer_start = file_length
            .checked_sub(FOOTER_BYTES.into())
            .ok_or_else(|| invalid_at(0))?;
        let footer = files.read_at(file, footer_start, FOOTER_BYTES)?.unwrap_or_default();
        let (position, length) = parse_footer(&footer).ok_or_else(|| invalid_at(footer_start))?;

        let index = files.read_at(file, position, length)?.unwrap_or_default();
        let index = take_frame(&mut &index[..]).ok_or_else(|| invalid_at(position))?;
        Ok(Self {
            file: file.into(),
            index,
        })
    }

    pub(super) fn file(&self) -> &str {
        &self.file
    }

    pub(super) fn records(&self) -> u64 {
        self.index.records
    }

    /// Looks up a key, reading at most one block.
    pub(super) fn get(&self, files: &dyn Files, key: &Key) -> Result<TableLookup, StorageFault> {
        if !self.index.filter.may_contain(key) {
            return Ok(TableLookup::Absent);
        }

        // The key can only be in the last block that starts at or before it.
        let Some(block) = self.blocks_up_to(key).last() else {
            return Ok(TableLookup::Absent);
        };
        self.with_block(files, block, |body| {
            let mut rest = body;
            while !rest.is_empty() {
                let (entry, remainder) = postcard::take_from_bytes::<RawEntry<'_>>(rest).ok()?;
                match entry.key[..].cmp(key.as_str().as_bytes()) {
                    Ordering::Less => rest = remainder,
                    Ordering::Equal => {
                        let (_, value) = entry.to_entry()?;
                        return Some(value.map_or(TableLookup::Deleted, TableLookup::Found));
                    }
                    Ordering::Greater => break,
                }
            }
            Some(TableLookup::Absent)
        })
    }

    /// Returns the blocks that start at or before `key`.
    fn blocks_up_to(&self, key: &Key) -> &[Block] {
        let count = self.index.blocks.partition_point(|block| block.first <= *key);
        &self.index.blocks[..count]
    }

    /// Appends the entries of a block that are in `range`.
    fn read_entries(
        &self,
        files: &dyn Files,
        block: &Block,
        range: &KeyRange,
        entries: &mut VecDeque<TableEntry>,
    ) -> Result<(), StorageFault> {
        self.with_block(files, block, |body| {
            let mut rest = body;
            while !rest.is_empty() {
                let (entry, remainder) = postcard::take_from_bytes::<RawEntry<'_>>(rest).ok()?;
                if range.contains_bytes(entry.key) {
                    entries.push_back(entry.to_entry()?);
                }
                rest = remainder;
            }
            Some(())
        })
    }

    /// Reads a block, verifies its checksum, and passes its body to `parse`.
    fn with_block<T>(
        &self,
        files: &dyn Files,
        block: &Block,
        parse: impl FnOnce(&[u8]) -> Option<T>,
    ) -> Result<T, StorageFault> {
        let body = files.read_block(&self.file, block.position, block.length)?;
        let parsed = body.as_deref().and_then(parse);
        parsed.ok_or_else(|| damaged(&self.file, block.position, "the checksum of a block does not match"))
    }
}

/// Returns the position and the length of the index, or None if the footer is damaged.
fn parse_footer(footer: &[u8]) -> Option<(u64, u32)> {
    let (body, checksum) = footer.split_last_chunk::<8>()?;
    let (position, length) = body.split_first_chunk::<8>()?;
    let length = u64::from_le_bytes(length.try_into().ok()?);
    if u64::from_le_bytes(*checksum) != xxh64(body, 0) {
        return None;
    }
    Some((u64::from_le_bytes(*position), u32::try_from(length).ok()?))
}

/// Writes a table. Entries must be added in key order.
#[derive(Default)]
pub(super) struct TableWriter {
    file: String,
    /// The size at which a block is ended.
    block_bytes: usize,
    /// The size at which `buffer` is written to the file.
    buffer_bytes: usize,
    index: TableIndex,
    /// The block that is being filled. Its first key is in `first`.
    block: Vec<u8>,
    first: Option<Key>,
    /// Bytes that are not written to the file yet.
    buffer: Vec<u8>,
    /// The length of the table so far, including `buffer`.
    position: u64,
    /// The hashes of all keys, for the Bloom filter.
    hashes: Vec<u64>,
    has_file: bool,
}

impl TableWriter {
    pub(super) fn new(file: String, block_bytes: u32, buffer_bytes: u32) -> Self {
        Self {
            file,
            block_bytes: block_bytes as usize,
            buffer_bytes: buffer_bytes as usize,
            ..Self::default()
        }
    }

    /// Adds a value, or a tombstone if `entry` is None.
    pub(super) fn add(
        &mut self,
        files: &mut dyn Files,
        key: &Key,
        entry: Option<&Versioned>,
    ) -> Result<(), StorageFault> {
        let value = entry.map(|versioned| (Bytes::new(versioned.value.as_str().as_bytes()), versioned.version));
        let raw = RawEntry {
            key: Bytes::new(key.as_str().as_bytes()),
            value,
        };
        self.first.get_or_insert_with(|| key.clone());
        self.block = append_bytes(mem::take(&mut self.block), &raw);
        self.index.records += 1;
        self.hashes.push(BloomFilter::hash(key));
        if self.block.len() >= self.block_bytes {
            self.end_block(files)
        } else {
            Ok(())
        }
    }

    fn end_block(&mut self, files: &mut dyn Files) -> Result<(), StorageFault> {
        let Some(first) = self.first.take() else { return Ok(()) };
        let bytes = framed(&self.block);
        self.block.clear();
        // The length fits into 32 bits, because a block exceeds `block_bytes` by at most one small entry.
        let length = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
        self.index.blocks.push(Block {
            first,
            position: self.position,
            length,
        });
        self.push(files, &bytes)
    }

    fn push(&mut self, files: &mut dyn Files, bytes: &[u8]) -> Result<(), StorageFault> {
        self.position += bytes.len() as u64;
        self.buffer.extend_from_slice(bytes);
        if self.buffer.len() >= self.buffer_bytes {
            self.flush_buffer(files)
        } else {
            Ok(())
        }
    }

    fn flush_buffer(&mut self, files: &mut dyn Files) -> Result<(), StorageFault> {
        if !self.has_file {
            self.has_file = true;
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
        let index = frame(&self.index);
        let mut footer = self.position.to_le_bytes().to_vec();
        footer.extend_from_slice(&(index.len() as u64).to_le_bytes());
        let checksum = xxh64(&footer, 0);
        footer.extend_from_slice(&checksum.to_le_bytes());

        self.push(files, &index)?;
        self.push(files, &footer)?;
        self.flush_buffer(files)?;
        files.sync(&self.file)?;
        files.sync_directory()?;
        Ok(Some(Table {
            file: self.file,
            index: self.index,
        }))
    }
}

/// Iterates over the entries of a table, or over those in memory.
struct TableCursor {
    /// The remaining entries of the current block.
    entries: VecDeque<TableEntry>,
    /// The table to read further blocks from. None for a cursor over entries in memory.
    table: Option<Arc<Table>>,
    /// The indices of the blocks that are still to be read.
    blocks: Range<usize>,
}

impl TableCursor {
    fn over_table(table: Arc<Table>, range: &KeyRange) -> Self {
        let first = match &range.from {
            Bound::Unbounded => 0,
            Bound::Included(from) | Bound::Excluded(from) => table.blocks_up_to(from).len().saturating_sub(1),
        };
        let end = match &range.to {
            Bound::Unbounded => table.index.blocks.len(),
            Bound::Included(to) | Bound::Excluded(to) => table.blocks_up_to(to).len(),
        };
        Self {
            entries: VecDeque::new(),
            table: Some(table),
            blocks: first..end,
        }
    }

    /// Reads blocks until the cursor has an entry, or is at the end of `range`.
    fn fill(&mut self, files: &dyn Files, range: &KeyRange) -> Result<(), StorageFault> {
        while self.entries.is_empty()
            && let Some(table) = &self.table
            && let Some(block) = self.blocks.next()
        {
            // Only the first and the last block can have keys outside of the range.
            let block = &table.index.blocks[block];
            let is_inside = range.contains(&block.first) && !self.blocks.is_empty();
            let filter = if is_inside { &KeyRange::all() } else { range };
            table.read_entries(files, block, filter, &mut self.entries)?;
        }
        Ok(())
    }

    fn next_key(&self) -> Option<&Key> {
        self.entries.front().map(|(key, _)| key)
    }
}

/// Merges the entries in a range of keys from several cursors, in key order. For equal keys, returns only the newest.
pub(super) struct MergedCursors {
    /// One cursor per table, oldest first, and then the cursor over the entries in memory.
    cursors: Vec<TableCursor>,
    range: KeyRange,
}

impl MergedCursors {
    /// Starts a merge. All entries of `memtable` must be in `range`.
    pub(super) fn new(tables: &[Arc<Table>], memtable: impl IntoIterator<Item = TableEntry>, range: &KeyRange) -> Self {
        let mut cursors: Vec<_> = tables
            .iter()
            .map(|table| TableCursor::over_table(table.clone(), range))
            .collect();
        cursors.push(TableCursor {
            entries: memtable.into_iter().collect(),
            table: None,
            blocks: 0..0,
        });
        Self {
            cursors,
            range: range.clone(),
        }
    }

    pub(super) fn next(&mut self, files: &dyn Files) -> Result<Option<TableEntry>, StorageFault> {
        // Of the cursors so far, the newest one that is at the least key.
        let mut least: Option<&mut TableCursor> = None;
        for cursor in &mut self.cursors {
            cursor.fill(files, &self.range)?;
            let Some(key) = cursor.next_key() else { continue };
            let least_key = least.as_deref().and_then(TableCursor::next_key);
            match least_key.map_or(Ordering::Less, |least_key| key.cmp(least_key)) {
                Ordering::Less => least = Some(cursor),
                Ordering::Equal => {
                    // The newer entry hides the older one.
                    if let Some(older) = least.replace(cursor) {
                        older.entries.pop_front();
                    }
                }
                Ordering::Greater => {}
            }
        }
        Ok(least.and_then(|cursor| cursor.entries.pop_front()))
    }
}

pub(super) fn damaged(file: &str, position: u64, what: &str) -> StorageFault {
    StorageFault::Damaged {
        file: file.to_string(),
        position,
        what: what.to_string(),
    }
}
