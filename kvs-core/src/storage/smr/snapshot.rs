//! The binary format of snapshots. Equal states have equal bytes, and damaged snapshots are rejected.
//!
//! | bytes | content |
//! |---|---|
//! | 4 | `KVS` and the format version |
//! | 1 | 1 if the body is compressed, otherwise 0 |
//! | 8 | the length of the uncompressed body, little endian |
//! | 8 | the XXH64 checksum of the uncompressed body, little endian |
//! | the rest | the body: the state in postcard's encoding, raw or deflated |

use alloc::vec::Vec;

use miniz_oxide::deflate::compress_to_vec;
use miniz_oxide::inflate::decompress_to_vec_with_limit;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use xxhash_rust::xxh64::xxh64;

use super::state::KVStoreState;

const MAGIC: [u8; 4] = *b"KVS\x01";

// The values of the header's compression byte.
const RAW: u8 = 0;
const DEFLATED: u8 = 1;

/// The compression level of deflate, from 0 to 10.
const COMPRESSION_LEVEL: u8 = 6;
/// The maximum length of an uncompressed body: 64 MiB.
const BODY_MAX: usize = 1 << 26;

/// Why a snapshot could not be encoded or decoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SnapshotError {
    /// The bytes do not begin with the header of a snapshot.
    #[error("this is not a snapshot")]
    NoSnapshot,
    /// The header is cut short, or the body doesn't have the length that the header states.
    #[error("the snapshot's length does not match its header")]
    Length,
    /// The checksum does not match.
    #[error("the snapshot is damaged")]
    Damaged,
    /// The checksum matches, but the body does not decode to a state.
    #[error("the snapshot contains no valid state")]
    NoState,
    /// The state could not be encoded, or is too long.
    #[error("the state could not be encoded")]
    Encoding,
}

/// A state to be sent to another server or written to disk. Binary serializers get the format that this module
/// describes; human-readable serializers, such as JSON, get the plain state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Snapshot {
    pub(crate) state: KVStoreState,
    pub(super) is_compressed: bool,
}

impl Serialize for Snapshot {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            return self.state.serialize(serializer);
        }
        encode(&self.state, self.is_compressed)
            .map_err(serde::ser::Error::custom)?
            .serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Snapshot {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if deserializer.is_human_readable() {
            return Ok(Self {
                state: KVStoreState::deserialize(deserializer)?,
                is_compressed: false,
            });
        }
        let bytes = Vec::<u8>::deserialize(deserializer)?;
        let state = decode(&bytes).map_err(serde::de::Error::custom)?;
        Ok(Self {
            state,
            is_compressed: bytes.get(MAGIC.len()) == Some(&DEFLATED),
        })
    }
}

pub(super) fn encode(state: &KVStoreState, is_compressed: bool) -> Result<Vec<u8>, SnapshotError> {
    let body = postcard::to_allocvec(state).map_err(|_| SnapshotError::Encoding)?;
    if body.len() > BODY_MAX {
        return Err(SnapshotError::Encoding);
    }

    let mut bytes = MAGIC.to_vec();
    bytes.push(if is_compressed { DEFLATED } else { RAW });
    bytes.extend_from_slice(&(body.len() as u64).to_le_bytes());
    bytes.extend_from_slice(&xxh64(&body, 0).to_le_bytes());
    if is_compressed {
        bytes.extend_from_slice(&compress_to_vec(&body, COMPRESSION_LEVEL));
    } else {
        bytes.extend_from_slice(&body);
    }
    Ok(bytes)
}

pub(super) fn decode(bytes: &[u8]) -> Result<KVStoreState, SnapshotError> {
    let (magic, bytes) = bytes.split_first_chunk::<4>().ok_or(SnapshotError::NoSnapshot)?;
    if *magic != MAGIC {
        return Err(SnapshotError::NoSnapshot);
    }
    let ([compression], bytes) = bytes.split_first_chunk::<1>().ok_or(SnapshotError::Length)?;
    let (length, bytes) = bytes.split_first_chunk::<8>().ok_or(SnapshotError::Length)?;
    let (checksum, bytes) = bytes.split_first_chunk::<8>().ok_or(SnapshotError::Length)?;
    let length = usize::try_from(u64::from_le_bytes(*length)).map_err(|_| SnapshotError::Length)?;
    if length > BODY_MAX {
        return Err(SnapshotError::Length);
    }

    let inflated;
    let body = match *compression {
        RAW => bytes,
        DEFLATED => {
            inflated = decompress_to_vec_with_limit(bytes, length).map_err(|_| SnapshotError::Damaged)?;
            &inflated
        }
        _ => return Err(SnapshotError::NoSnapshot),
    };

    if body.len() != length {
        return Err(SnapshotError::Length);
    }
    if xxh64(body, 0).to_le_bytes() != *checksum {
        return Err(SnapshotError::Damaged);
    }

    match postcard::take_from_bytes(body) {
        Ok((state, [])) => Ok(state),
        _ => Err(SnapshotError::NoState),
    }
}
