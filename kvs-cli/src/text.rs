//! Reads the texts that users give to `kvs`, in the encodings that editors and shells write.

use std::io::{self, Error, ErrorKind, Read, Result};

use encoding_rs_io::DecodeReaderBytesBuilder;

/// Returns a reader that yields `source` as UTF-8, without a byte order mark.
///
/// A byte order mark selects UTF-16, which Windows PowerShell writes. UTF-8 is streamed without validation. Line
/// endings are left alone, because all our parsers accept CRLF.
pub(crate) fn decode(source: impl Read) -> impl Read {
    let mut decoder = DecodeReaderBytesBuilder::new();
    WithoutNul(decoder.utf8_passthru(true).strip_bom(true).build(source))
}

/// Reads a whole text. Fails if it is in an encoding that [`decode`] doesn't know.
pub(crate) fn read(source: impl Read) -> Result<String> {
    io::read_to_string(decode(source)).map_err(|why| match why.kind() {
        ErrorKind::InvalidData => encoding_error(),
        _ => why,
    })
}

/// A reader that fails at a zero byte. No text of ours has one, but binary files and UTF-32 do.
struct WithoutNul<R>(R);

impl<R: Read> Read for WithoutNul<R> {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize> {
        let length = self.0.read(buffer)?;
        if buffer[..length].contains(&0) {
            return Err(encoding_error());
        }
        Ok(length)
    }
}

fn encoding_error() -> Error {
    Error::new(
        ErrorKind::InvalidData,
        "this is not text in UTF-8, or in UTF-16 with a byte order mark: save it as UTF-8",
    )
}
