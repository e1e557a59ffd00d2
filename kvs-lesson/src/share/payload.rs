//! Packs bytes into text for a link or for the browser's storage.
//!
//! The first byte of a payload is the version of its encoding: 0 is plain, and 1 is deflated. A change to what
//! [`encode_data`] is given, such as a further field in a reader's answer, needs the next free number.

use base64ct::{Base64UrlUnpadded, Encoding};
use miniz_oxide::inflate::{TINFLStatus, decompress_to_vec_with_limit};
use serde::Serialize;
use serde::de::DeserializeOwned;
use xxhash_rust::xxh64::xxh64;

/// The most bytes that a user's work may decompress to. The editor's own limit is lower.
const DATA_MAX: usize = 500_000;

const CHECKSUM_BYTES: usize = 3;
/// The length of a checksum in base64.
pub(super) const CHECKSUM_CHARS: usize = 4;

/// The first byte of a payload that is stored uncompressed.
const PLAIN: u8 = 0;
/// The first byte of a compressed payload.
const DEFLATED: u8 = 1;
/// The strongest compression that `miniz_oxide` offers.
const COMPRESSION_LEVEL: u8 = 10;

/// Why a payload can't be read. The message continues a sentence such as "The file in this link …".
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unreadable {
    /// A part is missing or changed.
    #[error("is damaged")]
    Damaged,
    /// It exceeds a limit on its size.
    #[error("is too long")]
    TooLong,
    /// It is intact, but its encoding is unknown.
    #[error("comes from a later version of the playground")]
    LaterVersion,
}

/// Encodes a user's work for a link or for the browser's storage: a checksum, followed by the compressed data.
pub fn encode_data(data: &impl Serialize) -> String {
    let payload = pack(&serialize(data));
    checksum(&payload) + &payload
}

/// Reverses [`encode_data`].
pub fn decode_data<T: DeserializeOwned>(text: &str) -> Result<T, Unreadable> {
    let (sum, payload) = text.split_at_checked(CHECKSUM_CHARS).ok_or(Unreadable::Damaged)?;
    if checksum(payload) != sum {
        return Err(Unreadable::Damaged);
    }
    deserialize(&unpack(payload, DATA_MAX)?)
}

pub(super) fn serialize(data: &impl Serialize) -> Vec<u8> {
    // Serializing plain data into memory can't fail.
    postcard::to_allocvec(data).unwrap_or_default()
}

/// Reverses [`serialize`], for bytes whose checksum is right. Unknown or surplus ones must then be of a later version.
pub(super) fn deserialize<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Unreadable> {
    match postcard::take_from_bytes(bytes) {
        Ok((data, [])) => Ok(data),
        _ => Err(Unreadable::LaterVersion),
    }
}

pub(super) fn checksum(text: &str) -> String {
    Base64UrlUnpadded::encode_string(&xxh64(text.as_bytes(), 0).to_le_bytes()[..CHECKSUM_BYTES])
}

/// Compresses bytes if that makes them shorter, and encodes them in base64url.
pub(super) fn pack(plain: &[u8]) -> String {
    let deflated = miniz_oxide::deflate::compress_to_vec(plain, COMPRESSION_LEVEL);
    let (version, bytes) = if deflated.len() < plain.len() {
        (DEFLATED, &*deflated)
    } else {
        (PLAIN, plain)
    };
    Base64UrlUnpadded::encode_string(&[&[version], bytes].concat())
}

/// Reverses [`pack`], for a result of at most `max` bytes.
pub(super) fn unpack(payload: &str, max: usize) -> Result<Vec<u8>, Unreadable> {
    let bytes = Base64UrlUnpadded::decode_vec(payload).map_err(|_| Unreadable::Damaged)?;
    match bytes.split_first().ok_or(Unreadable::Damaged)? {
        (&PLAIN, plain) if plain.len() > max => Err(Unreadable::TooLong),
        (&PLAIN, plain) => Ok(plain.to_vec()),
        (&DEFLATED, deflated) => decompress_to_vec_with_limit(deflated, max).map_err(|error| match error.status {
            TINFLStatus::HasMoreOutput => Unreadable::TooLong,
            _ => Unreadable::Damaged,
        }),
        _ => Err(Unreadable::LaterVersion),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_readers_work_inflates_only_up_to_a_limit() {
        let round_trip = |length| decode_data::<String>(&encode_data(&"a".repeat(length))).map(|text| text.len());
        assert_eq!(round_trip(DATA_MAX - 10), Ok(DATA_MAX - 10));
        assert_eq!(round_trip(DATA_MAX), Err(Unreadable::TooLong));
    }

    #[test]
    fn data_with_a_further_field_is_of_a_later_version() {
        let later = encode_data(&("code", "a further field"));
        assert_eq!(decode_data::<(String,)>(&later), Err(Unreadable::LaterVersion));
    }

    #[test]
    fn data_with_an_unknown_first_byte_is_of_a_later_version() {
        let payload = Base64UrlUnpadded::encode_string(&[2, 0]);
        let later = checksum(&payload) + &payload;
        assert_eq!(decode_data::<String>(&later), Err(Unreadable::LaterVersion));
    }
}
