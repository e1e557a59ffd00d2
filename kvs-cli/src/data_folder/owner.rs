//! The header with which each data file names its member and its cluster.
//!
//! It has the same line twice. So a flipped bit neither locks a node out of its own file, nor disguises another's.

use std::fmt;
use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::Path;

use super::MemberIds;

/// One sector, because recovery recognizes a torn write by where the sectors of a log begin.
const HEADER_BYTES: usize = 512;
const LINE_BYTES: usize = HEADER_BYTES / 2;
const PREFIX: &str = "kvs: this file belongs to ";

/// A member of a cluster, such as `S1 of cluster 5d0f3c1e9a7b2468`.
#[derive(PartialEq, Eq)]
pub(super) struct Owner(String);

impl Owner {
    pub(super) fn new(name: &str, members: &MemberIds) -> Self {
        // The IDs are random, so they need no better hash.
        let cluster = members.values().fold(0, |hash, id| hash ^ id);
        // Limit the name, so that the line fits.
        Self(format!("{name:.48} of cluster {cluster:016x}"))
    }

    pub(super) fn header(&self) -> Vec<u8> {
        let mut line = format!("{PREFIX}{self}").into_bytes();
        line.resize(LINE_BYTES - 1, b' ');
        line.push(b'\n');
        line.repeat(2)
    }

    /// Returns the owner in each readable line of a file's header. A crash or damage can leave none.
    pub(super) fn named_in(path: &Path) -> io::Result<Vec<Self>> {
        let file = match File::open(path) {
            // The folder isn't locked yet, so a running node may just have removed the file.
            Err(why) if why.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
            result => result?,
        };
        let mut header = Vec::new();
        file.take(HEADER_BYTES as u64).read_to_end(&mut header)?;
        Ok(header.chunks(LINE_BYTES).filter_map(Self::parse).collect())
    }

    fn parse(line: &[u8]) -> Option<Self> {
        let line = str::from_utf8(line).ok()?.strip_suffix('\n')?;
        Some(Self(line.strip_prefix(PREFIX)?.trim_end().to_owned()))
    }
}

impl fmt::Display for Owner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}
