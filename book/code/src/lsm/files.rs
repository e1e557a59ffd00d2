//! The file formats of the LSM tree. Logs and tables consist of checksummed records, as in the chapter "One server".

use kvs_zoo::prelude::*;

use super::{Cx, MANIFEST, Table};

/// Encodes a record: a checksum, a length, and that many bytes.
pub(super) fn encode(key: &Key, value: Option<&Value>) -> Vec<u8> {
    let body = to_bytes(&(key, value));
    to_bytes(&(checksum(&body), &body[..]))
}

/// Takes the first record off these bytes. Returns None if it is missing, incomplete or garbled.
pub(super) fn take_record(bytes: &mut &[u8]) -> Option<(Key, Option<Value>)> {
    let ((sum, body), rest) = postcard::take_from_bytes::<(u32, &[u8])>(bytes).ok()?;
    if sum != checksum(body) {
        return None;
    }
    *bytes = rest;
    postcard::from_bytes(body).ok()
}

/// Returns the records of a file, up to the first torn one. A missing file has none.
pub(super) fn read_file(file: &str, cx: &mut Cx<'_>) -> Vec<(Key, Option<Value>)> {
    let mut rest = cx.disk().read(file).unwrap_or_default();
    let mut records = Vec::new();
    while let Some(record) = take_record(&mut rest) {
        records.push(record);
    }
    records
}

/// Returns the tables that the manifest lists. There are none before the first flush.
pub(super) fn load_manifest(cx: &mut Cx<'_>) -> Vec<Table> {
    let Some(bytes) = cx.disk().read(MANIFEST) else { return Vec::new() };
    // No crash can garble the manifest. A failing disk can: a real engine has a checksum here, and refuses to start.
    let Ok(tables) = postcard::from_bytes(bytes) else { return Vec::new() };
    tables
}

/// Replaces a file so that a crash leaves either the old one or the new one.
pub(super) fn replace_file(file: &str, content: &[u8], cx: &mut Cx<'_>) {
    let disk = cx.disk();
    disk.truncate("new");
    disk.append("new", content);
    disk.sync("new");
    disk.rename("new", file);
    disk.sync_directory();
}

/// Computes the hash FNV-1a.
pub(super) fn checksum(bytes: &[u8]) -> u32 {
    bytes.iter().fold(0x811c_9dc5, |sum, byte| (sum ^ u32::from(*byte)).wrapping_mul(0x0100_0193))
}

#[expect(clippy::expect_used, reason = "keys, values and numbers can always be encoded")]
pub(super) fn to_bytes(value: &impl Serialize) -> Vec<u8> {
    postcard::to_allocvec(value).expect("plain data")
}
