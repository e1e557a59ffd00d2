//! What a crash leaves on a [`Disk`] if writes reach the medium (durable storage) in any order that syncs allow.
//!
//! Like an inode, a file's content is separate from its name, and the two are written independently. Appended bytes
//! keep their position, so a lost write before a surviving one leaves a gap of zeros.
//!
//! A crash splits the pending writes into [`WritePart`]s, and chooses how many syncs had completed. The parts that
//! those syncs cover survive. Every other part that the node had issued survives or is lost at random.

use alloc::borrow::ToOwned;
use alloc::vec::Vec;

use super::{Disk, DiskWrite, FileContents, Honesty, SyncScope};
use crate::data::SortedMap;
use crate::random::Choose;

/// Identifies a file's content independently of its name, like an inode number. IDs are assigned in order of creation.
type ContentId = usize;

/// A piece of a write that survives a crash, or is lost, independently of the other pieces. For example, appending to a
/// new file consists of creating its name and writing its bytes.
#[derive(Clone, Copy)]
enum WritePart<'a> {
    /// Writes `bytes` at `position` in a file's content.
    Bytes {
        content: ContentId,
        position: usize,
        bytes: &'a [u8],
    },
    /// Truncates a file's content to zero bytes.
    Truncated { content: ContentId },
    /// Makes `name` refer to `content`. For a rename, also removes `old_name`.
    Linked {
        name: &'a str,
        content: ContentId,
        old_name: Option<&'a str>,
    },
    /// A name is unlinked.
    Unlinked { name: &'a str },
}

impl WritePart<'_> {
    /// Chooses what a crash leaves of this part if no sync covers it. Bytes can survive partially; any other change is
    /// atomic.
    fn choose_survivor(self, choices: &mut dyn Choose) -> Option<Self> {
        if let Self::Bytes {
            content,
            position,
            bytes,
        } = self
        {
            let kept = surviving_length(bytes.len(), choices);
            return Some(Self::Bytes {
                content,
                position,
                bytes: &bytes[..kept],
            });
        }
        let is_lost = choices.choose(2) == 0;
        if is_lost { None } else { Some(self) }
    }

    fn is_covered_by(&self, scope: ResolvedScope) -> bool {
        match self {
            Self::Bytes { content, .. } | Self::Truncated { content } => scope == ResolvedScope::Content(*content),
            Self::Linked { .. } | Self::Unlinked { .. } => scope == ResolvedScope::Names,
        }
    }
}

/// The target of a sync: a file's contents, or the names in the directory. A file is identified by its `ContentId`,
/// because its name can change.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ResolvedScope {
    Content(ContentId),
    Names,
}

/// A sync that the node has requested after some of the pending writes.
struct PendingSync {
    /// How many entries of `PendingParts::parts` were written before the sync.
    parts_before: usize,
    scope: ResolvedScope,
}

/// The pending writes and syncs of a disk, oldest first.
#[derive(Default)]
struct PendingParts<'a> {
    parts: Vec<WritePart<'a>>,
    syncs: Vec<PendingSync>,
}

impl Disk {
    /// Returns the files that survive a [reordering](super::CrashFate::Reordered) crash.
    pub(super) fn medium_after_reordering(&self, choices: &mut dyn Choose) -> FileContents {
        let PendingParts { parts, mut syncs } = self.pending_parts();
        if self.honesty == Honesty::Lying {
            syncs.clear();
        }

        // The node crashes while it waits for one of the syncs, or after all of them. It never gets to issue the writes
        // that follow an unfinished sync.
        let sync_count = u32::try_from(syncs.len()).unwrap_or(u32::MAX);
        let completed = choices.choose(sync_count.saturating_add(1)) as usize;
        let issued = syncs
            .get(completed)
            .map_or(parts.len(), |unfinished| unfinished.parts_before);
        syncs.truncate(completed);

        let mut medium = Medium::new(&self.medium);
        for (index, part) in parts[..issued].iter().enumerate() {
            let is_synced = syncs
                .iter()
                .any(|sync| index < sync.parts_before && part.is_covered_by(sync.scope));
            let survivor = if is_synced {
                Some(*part)
            } else {
                part.choose_survivor(choices)
            };
            if let Some(survivor) = survivor {
                medium.apply(survivor);
            }
        }
        medium.into_files()
    }

    /// Splits the pending writes into `WritePart`s, and resolves each file name to the `ContentId` that it referred to
    /// at the time.
    fn pending_parts(&self) -> PendingParts<'_> {
        let mut splitter = WriteSplitter::new(&self.medium);
        let mut syncs = self.syncs.iter().peekable();
        for (number, write) in self.numbered_pending() {
            splitter.add_write(write);
            while let Some((_, scope)) = syncs.next_if(|(after, _)| *after <= number) {
                splitter.add_sync(scope);
            }
        }
        splitter.pending
    }
}

/// Splits pending writes into the parts that a crash can lose independently. To know which file and offset each write
/// refers to, it tracks the names and lengths that the files have if no write is lost.
struct WriteSplitter<'a> {
    pending: PendingParts<'a>,
    names: SortedMap<&'a str, ContentId>,
    /// The length of each content in bytes, indexed by [`ContentId`].
    lengths: Vec<usize>,
}

impl<'a> WriteSplitter<'a> {
    fn new(files: &'a FileContents) -> Self {
        Self {
            pending: PendingParts::default(),
            names: content_ids(files),
            lengths: files.values().map(Vec::len).collect(),
        }
    }

    fn add_write(&mut self, write: &'a DiskWrite) {
        match write {
            DiskWrite::Append { file, bytes } => {
                let content = self.open_or_create(file);
                self.pending.parts.push(WritePart::Bytes {
                    content,
                    position: self.lengths[content],
                    bytes,
                });
                self.lengths[content] += bytes.len();
            }
            DiskWrite::Truncate { file } => {
                let content = self.open_or_create(file);
                self.pending.parts.push(WritePart::Truncated { content });
                self.lengths[content] = 0;
            }
            DiskWrite::Rename { from, to } => {
                let Some(content) = self.names.remove(from.as_str()) else {
                    return;
                };
                self.names.insert(to, content);
                self.pending.parts.push(WritePart::Linked {
                    name: to,
                    content,
                    old_name: Some(from),
                });
            }
            DiskWrite::Remove { file } => {
                let removed = self.names.remove(file.as_str());
                if removed.is_some() {
                    self.pending.parts.push(WritePart::Unlinked { name: file });
                }
            }
        }
    }

    /// Returns the `ContentId` of a file, and creates the file if it is missing. The creation is a separate
    /// `WritePart`, because a crash can lose the name and keep the bytes, or the reverse.
    fn open_or_create(&mut self, name: &'a str) -> ContentId {
        if let Some(&content) = self.names.get(name) {
            return content;
        }

        let content = self.lengths.len();
        self.lengths.push(0);
        self.names.insert(name, content);
        self.pending.parts.push(WritePart::Linked {
            name,
            content,
            old_name: None,
        });
        content
    }

    /// Adds a sync after the writes so far. A sync of a missing file covers nothing, and is ignored.
    fn add_sync(&mut self, scope: &SyncScope) {
        let resolved = match scope {
            SyncScope::File(file) => self.names.get(file.as_str()).copied().map(ResolvedScope::Content),
            SyncScope::Directory => Some(ResolvedScope::Names),
        };
        if let Some(scope) = resolved {
            self.pending.syncs.push(PendingSync {
                parts_before: self.pending.parts.len(),
                scope,
            });
        }
    }
}

/// Numbers the contents of existing files, in the order of their names.
fn content_ids(files: &FileContents) -> SortedMap<&str, ContentId> {
    files
        .keys()
        .enumerate()
        .map(|(content, name)| (name.as_str(), content))
        .collect()
}

/// The durable files, with their names kept apart from their contents.
struct Medium<'a> {
    names: SortedMap<&'a str, ContentId>,
    /// The bytes of each file, indexed by [`ContentId`]. If an ID is out of range, nothing has been written to that
    /// file yet, so it is empty.
    contents: Vec<Vec<u8>>,
}

impl<'a> Medium<'a> {
    fn new(files: &'a FileContents) -> Self {
        Self {
            names: content_ids(files),
            contents: files.values().cloned().collect(),
        }
    }

    fn apply(&mut self, part: WritePart<'a>) {
        match part {
            WritePart::Bytes {
                content,
                position,
                bytes,
            } => {
                if content >= self.contents.len() {
                    self.contents.resize(content + 1, Vec::new());
                }
                write_at(&mut self.contents[content], position, bytes);
            }
            WritePart::Truncated { content } => {
                if let Some(content) = self.contents.get_mut(content) {
                    content.clear();
                }
            }
            WritePart::Linked {
                name,
                content,
                old_name,
            } => {
                // Remove the old name only if it refers to the renamed file. If the crash has lost an earlier change,
                // the name may still belong to another file.
                if let Some(old_name) = old_name
                    && self.names.get(old_name) == Some(&content)
                {
                    self.names.remove(old_name);
                }
                self.names.insert(name, content);
            }
            WritePart::Unlinked { name } => {
                self.names.remove(name);
            }
        }
    }

    fn into_files(self) -> FileContents {
        self.names
            .into_iter()
            .map(|(name, content)| (name.to_owned(), self.contents.get(content).cloned().unwrap_or_default()))
            .collect()
    }
}

/// Chooses how many of `length` bytes survive: none, half of them, or all.
fn surviving_length(length: usize, choices: &mut dyn Choose) -> usize {
    match choices.choose(3) {
        0 => 0,
        1 => length / 2,
        _ => length,
    }
}

/// Writes bytes at a position. Fills a gap before them with zeros.
fn write_at(content: &mut Vec<u8>, position: usize, bytes: &[u8]) {
    if bytes.is_empty() {
        return;
    }
    let end = position + bytes.len();
    if content.len() < end {
        content.resize(end, 0);
    }
    content[position..end].copy_from_slice(bytes);
}
