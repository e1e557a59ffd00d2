//! The result of a crash if writes reach the medium in any order that syncs allow.
//!
//! Like an inode, a file's content is separate from its name, and the two are written independently. Appended bytes
//! keep their position, so a lost write before a surviving one leaves a gap of zeros.

use alloc::borrow::ToOwned;
use alloc::string::String;
use alloc::vec::Vec;

use super::{Disk, DiskWrite, Honesty, Sync};
use crate::data::SortedMap;
use crate::random::Choose;

/// Identifies a file content, numbered in order of creation.
type ContentId = usize;

/// A part of a write. Each part reaches the medium or is lost.
enum WritePart<'a> {
    /// Bytes are written at a position of a content.
    Bytes { content: ContentId, position: usize, bytes: &'a [u8] },
    /// A content is truncated to zero bytes.
    Truncated { content: ContentId },
    /// A name is linked to a content. In a rename, the old name `before` is unlinked.
    Linked { name: &'a str, content: ContentId, before: Option<&'a str> },
    /// A name is unlinked.
    Unlinked { name: &'a str },
}

impl WritePart<'_> {
    fn is_covered_by(&self, sync: Synced) -> bool {
        match self {
            Self::Bytes { content, .. } | Self::Truncated { content } => sync == Synced::Content(*content),
            Self::Linked { .. } | Self::Unlinked { .. } => sync == Synced::Names,
        }
    }
}

/// What a sync covers, with the content resolved.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Synced {
    Content(ContentId),
    Names,
}

struct PendingParts<'a> {
    parts: Vec<WritePart<'a>>,
    /// Each sync, with the number of parts before it.
    syncs: Vec<(usize, Synced)>,
}

impl Disk {
    pub(super) fn reordered(&self, choices: &mut dyn Choose) -> SortedMap<String, Vec<u8>> {
        let mut contents: Vec<Vec<u8>> = self.medium.values().cloned().collect();
        let mut names: SortedMap<&str, ContentId> =
            self.medium.keys().enumerate().map(|(content, name)| (name.as_str(), content)).collect();
        let pending = self.pending_parts();

        // The node crashes while it waits for one of the syncs, or after all of them. With a disk that ignores syncs,
        // it never waits.
        let waits = if self.honesty == Honesty::Lying { 0 } else { pending.syncs.len() };
        let ended = choices.choose(u32::try_from(waits).unwrap_or(u32::MAX).saturating_add(1)) as usize;
        let written = if ended < waits { pending.syncs[ended].0 } else { pending.parts.len() };
        let syncs = &pending.syncs[..ended.min(waits)];

        for (index, part) in pending.parts[..written].iter().enumerate() {
            let is_synced = syncs.iter().any(|(before, sync)| index < *before && part.is_covered_by(*sync));
            match part {
                WritePart::Bytes { content, position, bytes } => {
                    let kept = if is_synced { bytes.len() } else { survivor(bytes.len(), choices) };
                    if *content >= contents.len() {
                        contents.resize(content + 1, Vec::new());
                    }
                    put(&mut contents[*content], *position, &bytes[..kept]);
                }
                // The change of a name or length is lost.
                _ if !is_synced && choices.choose(2) == 0 => {}
                WritePart::Truncated { content } => {
                    if let Some(content) = contents.get_mut(*content) {
                        content.clear();
                    }
                }
                WritePart::Linked { name, content, before } => {
                    if let Some(before) = before.filter(|before| names.get(before) == Some(content)) {
                        names.remove(before);
                    }
                    names.insert(name, *content);
                }
                WritePart::Unlinked { name } => {
                    names.remove(name);
                }
            }
        }
        let content = |content: ContentId| contents.get(content).cloned().unwrap_or_default();
        names.into_iter().map(|(name, number)| (name.to_owned(), content(number))).collect()
    }

    fn pending_parts(&self) -> PendingParts<'_> {
        let mut pending = PendingParts { parts: Vec::new(), syncs: Vec::new() };
        let mut names = SortedMap::new();
        let mut lengths = Vec::new();
        for (name, bytes) in &self.medium {
            names.insert(name.as_str(), lengths.len());
            lengths.push(bytes.len());
        }
        let mut syncs = self.syncs.iter().peekable();
        for (number, write) in (self.durable().0 + 1..).zip(&self.pending) {
            if let DiskWrite::Append { file, .. } | DiskWrite::Truncate { file } = write
                && !names.contains_key(file.as_str())
            {
                names.insert(file, lengths.len());
                pending.parts.push(WritePart::Linked { name: file, content: lengths.len(), before: None });
                lengths.push(0);
            }
            match write {
                DiskWrite::Append { file, bytes } => {
                    let content = names[file.as_str()];
                    pending.parts.push(WritePart::Bytes { content, position: lengths[content], bytes });
                    lengths[content] += bytes.len();
                }
                DiskWrite::Truncate { file } => {
                    let content = names[file.as_str()];
                    pending.parts.push(WritePart::Truncated { content });
                    lengths[content] = 0;
                }
                DiskWrite::Rename { from, to } => {
                    if let Some(content) = names.remove(from.as_str()) {
                        names.insert(to, content);
                        pending.parts.push(WritePart::Linked { name: to, content, before: Some(from) });
                    }
                }
                DiskWrite::Remove { file } => {
                    if names.remove(file.as_str()).is_some() {
                        pending.parts.push(WritePart::Unlinked { name: file });
                    }
                }
            }
            while let Some((_, sync)) = syncs.next_if(|(after, _)| after.0 <= number) {
                let synced = match sync {
                    Sync::File(file) => names.get(file.as_str()).copied().map(Synced::Content),
                    Sync::Directory => Some(Synced::Names),
                };
                pending.syncs.extend(synced.map(|synced| (pending.parts.len(), synced)));
            }
        }
        pending
    }
}

/// Chooses how many of `length` bytes survive: none, half of them, or all.
fn survivor(length: usize, choices: &mut dyn Choose) -> usize {
    match choices.choose(3) {
        0 => 0,
        1 => length / 2,
        _ => length,
    }
}

/// Writes bytes at a position. Fills a gap before them with zeros.
fn put(content: &mut Vec<u8>, position: usize, bytes: &[u8]) {
    if bytes.is_empty() {
        return;
    }
    let end = position + bytes.len();
    if content.len() < end {
        content.resize(end, 0);
    }
    content[position..end].copy_from_slice(bytes);
}
