//! Checksummed records in a file, and how to distinguish a torn write from damage.
//!
//! A *frame* is a length, a checksum and a body. In a log, each write is one frame followed by a *seal*, a trailer with
//! its own checksum:
//!
//! ```text
//! frame: | length | checksum | body ... |
//! seal:  | start of the write | durable length of the log | promise ... | checksum |
//! ```
//!
//! A power failure can cut the last writes short. Such a *torn* end is harmless, because those writes were never
//! synced. *Damage*, such as bit rot, destroys a write that was complete. An unreadable record counts as damaged if:
//!
//! - its own seal is intact, which shows that the record was written to its end, or
//! - a later seal says that the record was already durable.
//!
//! An intact seal doesn't always prove that its record was written. A disk can write the sectors of one write in any
//! order, so a power failure can leave a seal without the bytes before it. A record with an all-zero sector therefore
//! counts as torn despite its own seal, as it does in `etcd`.
//!
//! If the last record and its seal are both unreadable, they also count as torn, unless a
//! [`SyncedEnd`](super::SyncedEnd) shows that they were synced.
//!
//! A seal also repeats the server's *promise*: `WORDS` numbers that it must never forget, such as its term and vote.
//! Lost data can be fetched from other servers, but a promise can't, so it is stored twice. See Alagappan et al.,
//! *Protocol-Aware Recovery for Consensus-Based Storage*, FAST 2018, section 3.3.

use alloc::vec::Vec;

use serde::Serialize;
use serde::de::{Deserialize, DeserializeOwned};
use xxhash_rust::xxh64::xxh64;

use super::StorageFault;
use crate::data::append_bytes;

/// The size of each length, offset and checksum: a little-endian `u64`.
const WORD_BYTES: usize = 8;
/// The size in bytes of a frame's header, which consists of the length and the checksum.
pub const HEADER_BYTES: usize = 2 * WORD_BYTES;
/// Most records take fewer bytes with their header and seal, so that their buffer never has to grow.
const USUAL_RECORD_BYTES: usize = 256;
/// The unit in which disks write.
const SECTOR_BYTES: usize = 512;
/// The number of `u64`s that precede the `promise` field in an encoded `Seal`: one for `from`, and one for `synced`.
const WORDS_BEFORE_PROMISE: usize = 2;
/// The maximum number of `u64`s in a server's promise, the state that it must never forget, such as its term and vote.
const PROMISE_WORDS_MAX: usize = 4;

fn checksum(bytes: &[u8]) -> [u8; WORD_BYTES] {
    xxh64(bytes, 0).to_le_bytes()
}

/// Encodes a record, and puts its length and checksum before it.
pub fn frame(record: &impl Serialize) -> Vec<u8> {
    // The header depends on the body, so leave room for it.
    let mut frame = Vec::with_capacity(USUAL_RECORD_BYTES);
    frame.resize(HEADER_BYTES, 0);
    let mut frame = append_bytes(frame, record);
    let (header, body) = frame.split_at_mut(HEADER_BYTES);
    header.copy_from_slice(header_of(body).as_flattened());
    frame
}

/// Puts the length and the checksum before an encoded record.
pub fn framed(body: &[u8]) -> Vec<u8> {
    [header_of(body).as_flattened(), body].concat()
}

fn header_of(body: &[u8]) -> [[u8; WORD_BYTES]; 2] {
    [(body.len() as u64).to_le_bytes(), checksum(body)]
}

/// Takes the next frame off the front and returns its body. Returns None if the frame is missing, incomplete or
/// damaged.
pub fn take_body<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let (length, rest) = bytes.split_first_chunk::<WORD_BYTES>()?;
    let (sum, rest) = rest.split_first_chunk::<WORD_BYTES>()?;
    let length = usize::try_from(u64::from_le_bytes(*length)).ok()?;
    let body = rest.get(..length)?;
    if checksum(body) != *sum {
        return None;
    }
    *bytes = &rest[length..];
    Some(body)
}

/// Takes the next frame off the front without looking at its content.
pub fn skip_frame(bytes: &mut &[u8]) {
    let length = bytes
        .first_chunk::<WORD_BYTES>()
        .and_then(|length| usize::try_from(u64::from_le_bytes(*length)).ok());
    let end = length.and_then(|length| length.checked_add(HEADER_BYTES));
    *bytes = end.and_then(|end| bytes.get(end..)).unwrap_or_default();
}

/// Takes the next frame off the front and decodes its record. Returns None if the frame is missing, incomplete or
/// damaged.
pub fn take_frame<'a, T: Deserialize<'a>>(bytes: &mut &'a [u8]) -> Option<T> {
    postcard::from_bytes(take_body(bytes)?).ok()
}

/// Decodes the body of an intact frame. `file` and the record's `number`, from 1, are for the error.
///
/// # Errors
///
/// Fails unless the whole body is a `T`. Bytes that are left over could be a field that `T` lacks.
pub fn decode_record<T: DeserializeOwned>(file: &str, number: u64, body: &[u8]) -> Result<T, StorageFault> {
    match postcard::take_from_bytes(body) {
        Ok((record, [])) => Ok(record),
        _ => Err(StorageFault::Undecodable {
            file: file.into(),
            record: number,
        }),
    }
}

/// The trailer of a write in a log.
struct Seal<const WORDS: usize> {
    /// Where the write begins in the file.
    from: usize,
    /// How much of the file was durable before the write.
    synced: usize,
    promise: [u64; WORDS],
}

/// Returns the size of a seal in bytes, including the final word with the checksum.
const fn seal_length(promise_words: usize) -> usize {
    WORD_BYTES * (WORDS_BEFORE_PROMISE + promise_words + 1)
}

impl<const WORDS: usize> Seal<WORDS> {
    fn append_to(&self, bytes: &mut Vec<u8>) {
        let start = bytes.len();
        for word in [self.from as u64, self.synced as u64].into_iter().chain(self.promise) {
            bytes.extend(word.to_le_bytes());
        }
        bytes.extend(checksum(&bytes[start..]));
    }

    /// Decodes the seal at the start of `bytes`, which lie at `position` in their file. None if no intact seal is
    /// there.
    fn read(bytes: &[u8], position: usize) -> Option<Self> {
        let (words, sum) = bytes.get(..seal_length(WORDS))?.split_last_chunk::<WORD_BYTES>()?;
        let word = |number: usize| Some(u64::from_le_bytes(*words.get(WORD_BYTES * number..)?.first_chunk()?));
        let from = usize::try_from(word(0)?).ok()?;
        // In a valid `Seal`, `from` is less than the seal's own position. Checking that first usually saves computing
        // the checksum.
        if from >= position || checksum(words) != *sum {
            return None;
        }

        let synced = usize::try_from(word(1)?).ok()?;
        let promise = core::array::from_fn(|number| word(WORDS_BEFORE_PROMISE + number).unwrap_or(0));
        Some(Self { from, synced, promise })
    }
}

/// A record that is ready to be appended to a log in one write.
pub struct SealedRecord {
    /// The record with its header, followed by its trailer (the `Seal`).
    pub bytes: Vec<u8>,
    /// The size of the record with its header but without its trailer, in bytes.
    pub frame_length: usize,
}

/// Encodes a record with its header and trailer, ready to be appended to a log. The log currently has `log_length`
/// bytes, of which the first `synced` are durable.
pub fn sealed<const WORDS: usize>(
    record: &impl Serialize,
    log_length: usize,
    synced: usize,
    promise: [u64; WORDS],
) -> SealedRecord {
    let mut bytes = frame(record);
    let frame_length = bytes.len();
    let seal = Seal {
        from: log_length,
        synced,
        promise,
    };
    seal.append_to(&mut bytes);
    SealedRecord { bytes, frame_length }
}

/// Reads what the server has promised, such as its term and vote, from the record trailer at the end of `tail`. Returns
/// None if `tail` doesn't end with an intact trailer.
pub fn last_promise<const WORDS: usize>(tail: &[u8]) -> Option<[u64; WORDS]> {
    let seal = &tail[tail.len().checked_sub(seal_length(WORDS))?..];
    // `Seal::read` checks that the record starts before the given position. We don't know the real position, so pass
    // `usize::MAX` to get past that check.
    Some(Seal::read(seal, usize::MAX)?.promise)
}

/// The records of a log up to the first one that can't be read.
pub struct ReadableLog<'a, const WORDS: usize> {
    /// The bodies of the records before the first unreadable one.
    pub records: Vec<&'a [u8]>,
    /// The offset just after the last readable record, including its trailer.
    pub length: usize,
    /// Why the records end.
    pub end: LogEnd<WORDS>,
}

/// The description of a damaged record, for errors.
pub const UNREADABLE: &str = "this record was fully written, but is no longer readable";

/// Why the readable records of a log end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogEnd<const WORDS: usize> {
    /// At the end of the file.
    Whole,
    /// At a write that a power failure cut short.
    Torn,
    /// At a damaged record.
    Damaged {
        /// Where the record begins.
        position: usize,
        /// What the server last promised, such as its term and vote, according to the trailer of the file's last
        /// record. None if that trailer is unreadable. Earlier trailers aren't used, because they may be outdated.
        promise: Option<[u64; WORDS]>,
    },
}

/// Reads the records of a log. If one is unreadable, stops there, and determines whether it is a torn write or was
/// damaged later.
pub fn read_log<const WORDS: usize>(file: &[u8]) -> ReadableLog<'_, WORDS> {
    let mut records = Vec::new();
    let mut position = 0;
    while position < file.len() {
        let mut rest = &file[position..];
        let Some(body) = take_body(&mut rest) else {
            return ReadableLog {
                records,
                length: position,
                end: classify_unreadable(file, position),
            };
        };
        records.push(body);
        // Skip the seal without checking it. The frame's own checksum has shown that the record is intact.
        position += HEADER_BYTES + body.len() + seal_length(WORDS);
    }

    // The position is beyond the end of the file if the last seal was cut short.
    let end = if position == file.len() {
        LogEnd::Whole
    } else {
        LogEnd::Torn
    };
    ReadableLog {
        records,
        length: position,
        end,
    }
}

/// Decides whether the unreadable record at `position` is torn or damaged.
fn classify_unreadable<const WORDS: usize>(file: &[u8], position: usize) -> LogEnd<WORDS> {
    let mut is_damaged = false;
    let mut promise = None;
    // The record's length field can't be trusted, so try to read a trailer (a `Seal`) at every offset.
    for index in position..file.len() {
        let Some(seal) = Seal::<WORDS>::read(&file[index..], index) else {
            continue;
        };
        let was_durable = seal.synced > position;
        let is_own_seal = seal.from == position;
        if was_durable || (is_own_seal && !has_empty_sector(file, position, index)) {
            is_damaged = true;
        }
        if index + seal_length(WORDS) == file.len() {
            promise = Some(seal.promise);
        }
    }
    if is_damaged {
        LogEnd::Damaged { position, promise }
    } else {
        LogEnd::Torn
    }
}

/// Whether the record in `file[from..to]` is all zeros within some sector, which suggests that the sector was never
/// written. The sector that contains `to` is skipped: the record's intact trailer begins there, so it was written.
fn has_empty_sector(file: &[u8], from: usize, to: usize) -> bool {
    (from / SECTOR_BYTES..to / SECTOR_BYTES).any(|sector| {
        let start = from.max(sector * SECTOR_BYTES);
        let end = (sector + 1) * SECTOR_BYTES;
        let part = &file[start..end];
        // If only a few of the record's bytes lie in this sector, they can all be zero by chance, so ignore them.
        part.len() > HEADER_BYTES && part.iter().all(|byte| *byte == 0)
    })
}

/// Returns the bodies of the intact frames at the start of a file, and the remaining bytes. Unlike [`read_log`], this
/// works without knowing whether the file has seals, or how long they are.
pub fn records(mut bytes: &[u8]) -> (Vec<&[u8]>, &[u8]) {
    let mut records = Vec::new();
    while let Some(body) = take_body(&mut bytes) {
        records.push(body);
        skip_seal(&mut bytes);
    }
    (records, bytes)
}

/// Advances `bytes` past a record's trailer, if they start with an intact one. The trailer's length isn't known, so all
/// possible lengths are tried.
fn skip_seal(bytes: &mut &[u8]) {
    for promise_words in 0..=PROMISE_WORDS_MAX {
        if let Some((seal, rest)) = bytes.split_at_checked(seal_length(promise_words))
            && let Some((words, sum)) = seal.split_last_chunk::<WORD_BYTES>()
            && checksum(words) == *sum
        {
            *bytes = rest;
            return;
        }
    }
}
