//! Reads the texts that users give to `kvs`, in the encodings that editors and shells write.

use std::io::{Cursor, Error, ErrorKind, Read, Result};

/// The byte order mark, in UTF-8.
const BOM: &[u8] = "\u{feff}".as_bytes();
/// The number of leading bytes that identify the encoding: one character in UTF-32.
const PREFIX_BYTES: u64 = 4;

/// Returns a reader that yields `source` as UTF-8, without a byte order mark.
///
/// UTF-8 is streamed without validation. UTF-16, which Windows PowerShell writes, is read to the end and converted.
/// UTF-32 is rejected. Line endings are left alone, because all our parsers accept CRLF.
pub(crate) fn decode(mut source: impl Read + 'static) -> Result<Box<dyn Read>> {
    let mut bytes = Vec::new();
    source.by_ref().take(PREFIX_BYTES).read_to_end(&mut bytes)?;

    // All our formats begin with an ASCII character, so the positions of the zero bytes in the first character reveal
    // the encoding even without a byte order mark.
    let to_code_unit: fn([u8; 2]) -> u16 = match bytes[..] {
        // UTF-32, in either byte order.
        [0xff, 0xfe, 0, 0] | [0, 0, 0xfe, 0xff] | [1..=0x7f, 0, 0, 0] | [0, 0, 0, 1..=0x7f] => {
            return Err(encoding_error());
        }
        [0xff, 0xfe, ..] | [1..=0x7f, 0, ..] => u16::from_le_bytes,
        [0xfe, 0xff, ..] | [0, 1..=0x7f, ..] => u16::from_be_bytes,
        _ => return Ok(Box::new(strip_bom(bytes).chain(source))),
    };

    source.read_to_end(&mut bytes)?;
    let (pairs, []) = bytes.as_chunks::<2>() else {
        return Err(encoding_error());
    };
    let mut text = String::new();
    for character in char::decode_utf16(pairs.iter().copied().map(to_code_unit)) {
        text.push(character.map_err(|_| encoding_error())?);
    }
    Ok(Box::new(strip_bom(text.into_bytes())))
}

fn strip_bom(mut utf8: Vec<u8>) -> Cursor<Vec<u8>> {
    if utf8.starts_with(BOM) {
        utf8.drain(..BOM.len());
    }
    Cursor::new(utf8)
}

fn encoding_error() -> Error {
    Error::new(
        ErrorKind::InvalidData,
        "this is not text in UTF-8 or UTF-16: save it as UTF-8",
    )
}
