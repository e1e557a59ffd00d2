//! The data for the disk panel: what is durable on a node's disk, what is only in the page cache, and the pending
//! writes.

use std::fmt::Write as _;

use kvs_core::disk::{Disk, DiskWrite, Honesty};
use kvs_core::sorted::SortedSet;
use kvs_core::storage::{RECORD_HEAD, records};

/// The most rows shown per part of a file. Older rows are left out.
const ROWS_MAX: usize = 8;
/// The most bytes shown per record, and the number of bytes per line.
const BYTES_MAX: usize = 40;
const BYTES_A_LINE: usize = 8;
/// The most pending writes listed.
const WAITING_MAX: usize = 6;

/// The content of a disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Platter {
    /// Its files, by name.
    pub files: Vec<File>,
    /// The pending writes (not yet durable), oldest first.
    pub waiting: Vec<String>,
    /// How many more pending writes there are.
    pub more_waiting: usize,
    /// Whether the disk reports a sync as done before the data is durable.
    pub lies: bool,
}

/// A file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct File {
    /// Its name.
    pub name: String,
    /// A note about the name, if it is not the same in the cache and on disk.
    pub name_state: Option<&'static str>,
    /// The file's length as a process reads it now, in bytes.
    pub bytes: usize,
    /// Its content, split by where it is stored.
    pub parts: Vec<FilePart>,
}

/// A part of a file whose bytes are all stored in the same place.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FilePart {
    /// Where it is stored.
    pub location: Location,
    /// Its newest rows.
    pub rows: Vec<FileRow>,
    /// The number of older rows left out.
    pub earlier: usize,
}

/// Where a part of a file is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Location {
    /// On disk, and the same in the cache.
    Synced,
    /// Only in the cache.
    Unsynced,
    /// On disk, but replaced or removed in the cache.
    Old,
}

impl Location {
    /// A symbol for the place, and its explanation.
    pub fn words(self) -> (&'static str, &'static str) {
        match self {
            Self::Synced => ("●", "on disk"),
            Self::Unsynced => ("◌", "only in the cache: a power cut now can lose it"),
            Self::Old => ("↺", "still on disk: a power cut now can bring it back"),
        }
    }
}

/// A line of text, or a binary record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileRow {
    /// A description of the row, unless it is plain text.
    pub head: String,
    /// Its text, or a hex dump.
    pub lines: Vec<String>,
}

impl Platter {
    /// Collects the content of a disk.
    pub fn of(disk: &Disk) -> Self {
        let names: SortedSet<&str> = disk.files().chain(disk.files_on_medium()).collect();
        let waiting = disk.pending().take(WAITING_MAX).map(words_of);
        Self {
            files: names.into_iter().map(|name| file(disk, name)).collect(),
            waiting: waiting.collect(),
            more_waiting: disk.pending().len().saturating_sub(WAITING_MAX),
            lies: disk.honesty() == Honesty::Lying,
        }
    }

    /// Whether the disk has no files and no pending writes.
    pub fn is_blank(&self) -> bool {
        self.files.is_empty() && self.waiting.is_empty()
    }
}

/// Whether anything was ever written to a disk.
pub fn is_used(disk: &Disk) -> bool {
    disk.last_write().0 > 0 || disk.files_on_medium().next().is_some()
}

/// The amount of pending writes, such as `41 B unsynced`. None if everything is durable.
pub fn unsynced(disk: &Disk) -> Option<String> {
    match (disk.pending().len(), disk.pending_bytes()) {
        (0, _) => None,
        (1, 0) => Some("1 change unsynced".into()),
        (changes, 0) => Some(format!("{changes} changes unsynced")),
        (_, bytes) => Some(format!("{} unsynced", size(bytes))),
    }
}

/// Formats a number of bytes.
pub fn size(bytes: usize) -> String {
    if bytes < 1_000 { format!("{bytes} B") } else { format!("{}.{} kB", bytes / 1_000, bytes % 1_000 / 100) }
}

fn words_of(write: &DiskWrite) -> String {
    match write {
        DiskWrite::Append { file, bytes } => format!("append {} to {file}", size(bytes.len())),
        DiskWrite::Truncate { file } => format!("empty {file}"),
        DiskWrite::Remove { file } => format!("remove {file}"),
        DiskWrite::Rename { from, to } => format!("rename {from} to {to}"),
    }
}

fn file(disk: &Disk, name: &str) -> File {
    let (cache, platter) = (disk.read(name), disk.read_medium(name));
    let part = |location: Location, bytes: &[u8]| part(location, bytes, is_text(cache.or(platter).unwrap_or_default()));
    let (parts, name_state) = match (cache, platter) {
        (Some(cache), Some(platter)) if cache.starts_with(platter) => {
            let added = &cache[platter.len()..];
            let synced = (!platter.is_empty() || added.is_empty()).then(|| part(Location::Synced, platter));
            let unsynced = (!added.is_empty()).then(|| part(Location::Unsynced, added));
            (synced.into_iter().chain(unsynced).collect(), None)
        }
        (Some(cache), Some(platter)) => (vec![part(Location::Unsynced, cache), part(Location::Old, platter)], None),
        (Some(cache), None) => (vec![part(Location::Unsynced, cache)], Some("the disk doesn't know this name yet")),
        (None, platter) => {
            let old = part(Location::Old, platter.unwrap_or_default());
            (vec![old], Some("removed or renamed, but the disk still has this name"))
        }
    };
    File { name: name.into(), name_state, bytes: cache.map_or(0, <[u8]>::len), parts }
}

fn part(location: Location, bytes: &[u8], is_text: bool) -> FilePart {
    let mut rows = if is_text { text_rows(bytes) } else { record_rows(bytes) };
    let earlier = rows.len().saturating_sub(ROWS_MAX);
    rows.drain(..earlier);
    FilePart { location, rows, earlier }
}

fn is_text(bytes: &[u8]) -> bool {
    std::str::from_utf8(bytes).is_ok_and(|text| !text.contains(|each: char| each.is_control() && each != '\n'))
}

fn text_rows(bytes: &[u8]) -> Vec<FileRow> {
    if bytes.is_empty() {
        return vec![FileRow { head: "empty".into(), lines: Vec::new() }];
    }
    let text = String::from_utf8_lossy(bytes);
    text.lines().map(|line| FileRow { head: String::new(), lines: vec![line.to_owned()] }).collect()
}

/// Splits bytes into records. An incomplete record at the end gets a row of its own.
fn record_rows(bytes: &[u8]) -> Vec<FileRow> {
    let (whole, rest) = records(bytes);
    let mut rows: Vec<FileRow> = whole
        .into_iter()
        .map(|record| {
            let head = format!("a record of {}, with a checksum", size(RECORD_HEAD + record.len()));
            FileRow { head, lines: dump(record) }
        })
        .collect();
    if !rest.is_empty() {
        rows.push(FileRow { head: format!("{} of an incomplete record", size(rest.len())), lines: dump(rest) });
    }
    rows
}

/// A hex dump with the printable characters beside it.
fn dump(bytes: &[u8]) -> Vec<String> {
    let shown = &bytes[..bytes.len().min(BYTES_MAX)];
    let lines = shown.chunks(BYTES_A_LINE).map(|chunk| {
        let mut line = String::new();
        for byte in chunk {
            // Writing to a string can't fail.
            let _infallible = write!(line, "{byte:02x} ");
        }
        let gap = "   ".repeat(BYTES_A_LINE - chunk.len());
        let text = chunk.iter().map(|byte| if byte.is_ascii_graphic() { char::from(*byte) } else { '·' });
        format!("{line}{gap} {}", text.collect::<String>())
    });
    let more = bytes.len().saturating_sub(BYTES_MAX);
    lines.chain((more > 0).then(|| format!("… and {} more", size(more)))).collect()
}
