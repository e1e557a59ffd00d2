//! Reads the texts that users give to `kvs`, in the encodings that editors and shells write.

use std::io::{Cursor, Error, ErrorKind, Read, Result};

/// Returns a text as UTF-8, without a byte order mark. It may be in UTF-16, as Windows PowerShell writes it.
///
/// Ends of lines stay as they are: every parser takes CRLF. UTF-8 is passed on as it arrives, and is not validated.
pub(crate) fn decode(mut source: impl Read + 'static) -> Result<Box<dyn Read>> {
    let mut bytes = Vec::new();
    source.by_ref().take(4).read_to_end(&mut bytes)?;
    // Without a mark, the zeros in the first character show the encoding: all our formats begin with ASCII.
    let unit: fn([u8; 2]) -> u16 = match bytes[..] {
        [0xff, 0xfe, 0, 0] | [0, 0, 0xfe, 0xff] | [1..=0x7f, 0, 0, 0] | [0, 0, 0, 1..=0x7f] => return Err(unreadable()),
        [0xff, 0xfe, ..] | [1..=0x7f, 0, ..] => u16::from_le_bytes,
        [0xfe, 0xff, ..] | [0, 1..=0x7f, ..] => u16::from_be_bytes,
        _ => return Ok(Box::new(without_mark(bytes).chain(source))),
    };
    source.read_to_end(&mut bytes)?;
    let (pairs, []) = bytes.as_chunks::<2>() else { return Err(unreadable()) };
    let text = char::decode_utf16(pairs.iter().copied().map(unit)).map(|decoded| decoded.map_err(|_| unreadable()));
    Ok(Box::new(without_mark(text.collect::<Result<String>>()?.into_bytes())))
}

fn without_mark(mut utf8: Vec<u8>) -> Cursor<Vec<u8>> {
    const MARK: &[u8] = "\u{feff}".as_bytes();
    if utf8.starts_with(MARK) {
        utf8.drain(..MARK.len());
    }
    Cursor::new(utf8)
}

fn unreadable() -> Error {
    Error::new(ErrorKind::InvalidData, "this is not text in UTF-8 or UTF-16: save it as UTF-8")
}
