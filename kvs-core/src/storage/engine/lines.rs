//! The format of a flat file.
//!
//! The file consists of JSON lines, grouped into blocks. A block holds one batch, and only counts if it ends with a
//! `commit` line that has the right checksum:
//!
//! ```text
//! {"put":{"key":"x","value":"several\nlines","version":1}}
//! {"delete":"y"}
//! {"generation":{"incarnation":0,"deletions":1}}
//! {"commit":5577426943311104137}
//! ```

use alloc::vec::Vec;

use kvs_process::model::{Key, Value};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh64::xxh64;

use super::plan::BatchEffect;
use super::{Generation, Version, Versioned};

/// A line of the file.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum FileLine {
    Put {
        key: Key,
        value: Value,
        version: u64,
        #[serde(default, skip_serializing_if = "is_first_generation")]
        generation: Generation,
    },
    Delete(Key),
    Generation(Generation),
    /// The end of a block, with the checksum of all its other lines.
    Commit(u64),
}

fn is_first_generation(generation: &Generation) -> bool {
    *generation == Generation::default()
}

/// The intact contents of a flat file, and any damage that the parser found.
#[derive(Debug, Default)]
pub(super) struct ParsedFile {
    /// The effects of all intact blocks before the first broken one.
    pub(super) effects: Vec<BatchEffect>,
    /// The position of the first broken block, if there is one.
    pub(super) broken_at: Option<u64>,
    /// Whether the file is corrupt, and not just cut short by a power failure. The signs are a complete line that can't
    /// be parsed, a wrong checksum, or an intact block after the broken one.
    pub(super) is_damaged: bool,
}

/// Encodes the effect of a batch as one block of lines.
pub(super) fn encode(effect: &BatchEffect) -> Vec<u8> {
    let mut block = Vec::new();
    for (key, entry) in &effect.entries {
        let line = match entry {
            Some(Versioned {
                value,
                version: Version { number, generation },
            }) => FileLine::Put {
                key: key.clone(),
                value: value.clone(),
                version: *number,
                generation: *generation,
            },
            None => FileLine::Delete(key.clone()),
        };
        push_line(&mut block, &line);
    }
    push_line(&mut block, &FileLine::Generation(effect.generation));

    let checksum = xxh64(&block, 0);
    push_line(&mut block, &FileLine::Commit(checksum));
    block
}

fn push_line(block: &mut Vec<u8>, line: &FileLine) {
    let json = serde_json::to_vec(line);
    debug_assert!(json.is_ok(), "a line has only texts and numbers");
    block.extend(json.unwrap_or_default());
    block.push(b'\n');
}

pub(super) fn parse(bytes: &[u8]) -> ParsedFile {
    let mut content = ParsedFile::default();
    let mut position = 0;
    while position < bytes.len() {
        match parse_block(&bytes[position..]) {
            Ok((effect, length)) => {
                if content.broken_at.is_none() {
                    content.effects.push(effect);
                } else {
                    // A power failure can only tear the last block, so the broken block before this one is corrupt.
                    content.is_damaged = true;
                }
                position += length;
            }
            Err(BrokenBlock { length, is_damaged }) => {
                // A block that lacks only its final newline has a valid checksum, so its changes count. It is still
                // reported as broken, because nothing can be appended to its unfinished line.
                if content.broken_at.is_none()
                    && !is_damaged
                    && let Some(effect) = parse_unterminated_block(&bytes[position..])
                {
                    content.effects.push(effect);
                }
                content.broken_at.get_or_insert(position as u64);
                content.is_damaged |= is_damaged;
                position += length;
            }
        }
    }
    content
}

/// A block that is incomplete or invalid.
struct BrokenBlock {
    /// The offset at which the next block may begin.
    length: usize,
    /// Whether the block has a complete line that is invalid. That means corruption, because a power failure only cuts
    /// off the last line.
    is_damaged: bool,
}

/// Recovers the last block of a file if only its final newline is missing or damaged.
fn parse_unterminated_block(block: &[u8]) -> Option<BatchEffect> {
    let parse_with_newline = |bytes: &[u8]| parse_block(&[bytes, b"\n"].concat()).ok();
    let (_, without_last_byte) = block.split_last()?;
    let (effect, _) = parse_with_newline(block).or_else(|| parse_with_newline(without_last_byte))?;
    Some(effect)
}

/// Parses the block at the start of `bytes`. Returns its effect and length.
fn parse_block(bytes: &[u8]) -> Result<(BatchEffect, usize), BrokenBlock> {
    let broken = |length| BrokenBlock {
        length,
        is_damaged: true,
    };
    let mut effect = BatchEffect {
        entries: [].into(),
        generation: Generation::default(),
    };
    let mut position = 0;
    loop {
        let rest = &bytes[position..];
        let Some(end) = rest.iter().position(|byte| *byte == b'\n') else {
            return Err(BrokenBlock {
                length: bytes.len(),
                is_damaged: false,
            });
        };

        let length = end + 1;
        match serde_json::from_slice(&rest[..length]).map_err(|_| broken(position + length))? {
            FileLine::Put {
                key,
                value,
                version: number,
                generation,
            } => {
                let version = Version { generation, number };
                effect.entries.insert(key, Some(Versioned { value, version }));
            }
            FileLine::Delete(key) => {
                effect.entries.insert(key, None);
            }
            FileLine::Generation(generation) => effect.generation = generation,
            FileLine::Commit(checksum) if checksum == xxh64(&bytes[..position], 0) => {
                return Ok((effect, position + length));
            }
            FileLine::Commit(_) => return Err(broken(position + length)),
        }
        position += length;
    }
}
