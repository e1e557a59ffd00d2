//! The line formats of a flat file.
//!
//! JSON lines in blocks. Each block is a batch, and valid only as a whole:
//!
//! ```text
//! {"put":{"key":"x","value":"several\nlines","version":1}}
//! {"delete":"y"}
//! {"generation":{"incarnation":0,"deletions":1}}
//! {"commit":5577426943311104137}
//! ```
//!
//! Or comma-separated lines without escaping, the naive way: a comma in a key or a value breaks them.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::{Key, Value};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh64::xxh64;

use super::plan::BatchEffect;
use super::{Generation, Version, Versioned};
use crate::storage::engine::LineFormat;

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum FileLine {
    Put {
        key: Key,
        value: Value,
        version: u64,
        #[serde(default, skip_serializing_if = "is_first")]
        generation: Generation,
    },
    Delete(Key),
    Generation(Generation),
    /// The checksum of the block's lines before this one.
    Commit(u64),
}

fn is_first(generation: &Generation) -> bool {
    *generation == Generation::default()
}

#[derive(Debug, Default)]
pub(super) struct ParsedFile {
    /// The effects of all intact blocks before the first broken one.
    pub(super) effects: Vec<BatchEffect>,
    /// The position of the first broken block, if there is one.
    pub(super) broken_at: Option<u64>,
    /// Whether a power failure can't have cut the broken block short: it has a complete line that can't be read, or a
    /// wrong checksum, or intact blocks follow it.
    pub(super) is_damaged: bool,
}

pub(super) fn block(format: LineFormat, effect: &BatchEffect) -> Vec<u8> {
    match format {
        LineFormat::Json => json_block(effect),
        LineFormat::Commas => {
            let lines = effect.entries.iter().map(|(key, entry)| {
                let (value, version) =
                    entry.as_ref().map_or(("", 0), |kept| (kept.value.as_str(), kept.version.number));
                format!("{},{value},{version}\n", key.as_str())
            });
            lines.collect::<String>().into_bytes()
        }
    }
}

fn json_block(effect: &BatchEffect) -> Vec<u8> {
    let entries = effect.entries.iter().map(|(key, entry)| match entry {
        Some(Versioned { value, version: Version { number, generation } }) => {
            FileLine::Put { key: key.clone(), value: value.clone(), version: *number, generation: *generation }
        }
        None => FileLine::Delete(key.clone()),
    });
    let generation = core::iter::once(FileLine::Generation(effect.generation));
    let mut block = Vec::new();
    for line in entries.chain(generation) {
        add(&mut block, &line);
    }
    let sum = xxh64(&block, 0);
    add(&mut block, &FileLine::Commit(sum));
    block
}

fn add(block: &mut Vec<u8>, line: &FileLine) {
    let json = serde_json::to_vec(line);
    debug_assert!(json.is_ok(), "a line has only texts and numbers");
    block.extend(json.unwrap_or_default());
    block.push(b'\n');
}

pub(super) fn read(format: LineFormat, bytes: &[u8]) -> ParsedFile {
    match format {
        LineFormat::Json => read_json(bytes),
        LineFormat::Commas => read_commas(bytes),
    }
}

fn read_json(bytes: &[u8]) -> ParsedFile {
    let mut content = ParsedFile::default();
    let mut position = 0;
    while position < bytes.len() {
        match take_block(&bytes[position..]) {
            Ok((effect, length)) => {
                content.is_damaged |= content.broken_at.is_some();
                if content.broken_at.is_none() {
                    content.effects.push(effect);
                }
                position += length;
            }
            Err(BrokenBlock { length, has_whole_line }) => {
                if content.broken_at.is_none() && !has_whole_line {
                    content.effects.extend(without_end_of_line(&bytes[position..]));
                }
                content.broken_at.get_or_insert(position as u64);
                content.is_damaged |= has_whole_line;
                position += length;
            }
        }
    }
    content
}

struct BrokenBlock {
    /// The offset at which the next block may begin.
    length: usize,
    /// Whether a complete line is wrong. A power failure leaves only the last line incomplete.
    has_whole_line: bool,
}

/// Parses a last block of which only the last byte, the end of its line, is missing or damaged.
fn without_end_of_line(block: &[u8]) -> Option<BatchEffect> {
    let (_, shorter) = block.split_last()?;
    let mended = [block, shorter].map(|lines| [lines, b"\n"].concat());
    mended.iter().find_map(|lines| Some(take_block(lines).ok()?.0))
}

/// Parses the block at the front. Returns its effect and length.
fn take_block(bytes: &[u8]) -> Result<(BatchEffect, usize), BrokenBlock> {
    let broken = |length| BrokenBlock { length, has_whole_line: true };
    let mut effect = BatchEffect { entries: [].into(), generation: Generation::default() };
    let mut position = 0;
    loop {
        let rest = &bytes[position..];
        let Some(end) = rest.iter().position(|byte| *byte == b'\n') else {
            return Err(BrokenBlock { length: bytes.len(), has_whole_line: false });
        };
        let length = end + 1;
        match serde_json::from_slice(&rest[..length]).map_err(|_| broken(position + length))? {
            FileLine::Put { key, value, version: number, generation } => {
                effect.entries.insert(key, Some(Versioned { value, version: Version { generation, number } }));
            }
            FileLine::Delete(key) => {
                effect.entries.insert(key, None);
            }
            FileLine::Generation(generation) => effect.generation = generation,
            FileLine::Commit(sum) if sum == xxh64(&bytes[..position], 0) => return Ok((effect, position + length)),
            FileLine::Commit(_) => return Err(broken(position + length)),
        }
        position += length;
    }
}

fn read_commas(bytes: &[u8]) -> ParsedFile {
    let mut effect = BatchEffect { entries: [].into(), generation: Generation::default() };
    for line in String::from_utf8_lossy(bytes).lines() {
        let mut parts = line.splitn(3, ',');
        let (Some(key), Some(value), Some(version)) = (parts.next(), parts.next(), parts.next()) else { continue };
        let (Ok(key), Ok(value), Ok(number)) = (Key::new(key), Value::new(value), version.parse()) else { continue };
        let entry = (number > 0).then_some(Versioned { value, version: Version::new(number) });
        effect.entries.insert(key, entry);
    }
    ParsedFile { effects: [effect].into(), broken_at: None, is_damaged: false }
}
