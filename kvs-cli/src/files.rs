//! The files of a node.
//!
//! A node reads and writes a [`Disk`], as in the simulator. Its writes stay in the memory of the process until
//! [`write_out`] copies them to the directory and syncs it. So a process that is killed loses what was not synced, as
//! it would in a power failure.

use std::path::Path;

use kvs_core::storage::engine::{self, Directory, Files};
use kvs_process::disk::frame::records;
use kvs_process::disk::{Disk, DiskWrite, Honesty, StorageFault};
use kvs_process::store::ClusterConfig;

/// What a file in a node's folder is, as far as its name and its header tell.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FileKind {
    /// One of the files that the store is known to write.
    Data,
    /// A file of a store that may choose any name, or someone's copy of such a file.
    WithHeader,
    /// Either a stray file, or one of such a store whose header is lost.
    WithoutHeader,
    /// Not part of the node's data.
    Other,
}

/// The files of a node, as loaded when the node starts.
pub(crate) struct NodeFiles {
    pub directory: Directory,
    /// The contents of the files, with a note of any synced data that is missing.
    pub disk: Disk,
    /// Problems that the operator should know about, one sentence each.
    pub warnings: Vec<String>,
    /// The loaded files that may not be the node's. They stay out of the ledger until the node writes to them.
    pub untracked: Vec<String>,
}

impl NodeFiles {
    /// Returns the size of the files, including any lost data. It is at least their last [`synced_size`], even if a
    /// power failure has erased the ledger's newest entries.
    pub(crate) fn size(&self) -> u64 {
        let beyond_ledger = |file| {
            let length = self.disk.read(file).map_or(0, <[u8]>::len) as u64;
            length.saturating_sub(self.directory.synced_length(file))
        };
        synced_size(&self.directory) + self.disk.files().map(beyond_ledger).sum::<u64>()
    }
}

/// Returns the size of a node's files according to the ledger.
pub(crate) fn synced_size(directory: &Directory) -> u64 {
    let files = directory.tracked_files();
    files.map(|file| directory.synced_length(file)).sum()
}

/// Locks the directory of a node, reads its files into a [`Disk`], and collects warnings about any damage.
/// Fails if synced data is lost, unless the store can get it back from other nodes.
///
/// Leaves intact files as they are. Call [`begin_incarnation`] once the node has accepted them.
pub(crate) fn open(
    path: &Path,
    header: &[u8],
    kind_of: impl Fn(&str) -> FileKind,
    config: &ClusterConfig,
) -> Result<NodeFiles, StorageFault> {
    let mut directory = Directory::with_header(path, header)?;
    untrack_stray_files(&mut directory, &kind_of)?;
    // Don't leave this to the node: one that reads its own files would take a missing file for a first start.
    let can_recover = !config.protocol.vocabulary().damage_marks.is_empty();
    if !can_recover {
        directory.verify()?;
    }

    let mut disk = Disk::new(Honesty::Honest);
    let mut warnings = Vec::new();
    let mut files = directory.list()?;
    files.retain(|file| kind_of(file) != FileKind::Other);
    let mut untracked = files.clone();
    untracked.retain(|file| kind_of(file) != FileKind::Data && !is_tracked(file, &directory));

    // The directory keeps a ledger (the file `synced`) of how much of each file was synced. A file that no longer
    // matches the ledger has lost data.
    if directory.has_lost_ledger() {
        warnings.push("the file `synced` is missing or damaged, so data loss in other files can't be detected".into());
    }
    for (file, synced) in directory.losses() {
        warnings.push(synced.fault(file, directory.length(file)?).to_string());
        disk.note_loss(file.clone(), synced.clone());
    }

    for file in files {
        let content = directory.read(&file)?.unwrap_or_default();
        let has_unsynced_tail = content.len() as u64 > directory.synced_length(&file);
        let torn = if has_unsynced_tail {
            unreadable_bytes(&file, &content)
        } else {
            0
        };
        if torn > 0 {
            warnings.push(format!(
                "drops the last {torn} bytes of {file}: they look like a write that a crash cut short"
            ));
        }
        disk.append(&file, &content);
    }
    disk.reach_medium(disk.last_write());
    Ok(NodeFiles {
        directory,
        disk,
        warnings,
        untracked,
    })
}

/// Removes the files from the ledger that aren't the node's. Up to version 3, a node has listed all that it found.
fn untrack_stray_files(directory: &mut Directory, kind_of: impl Fn(&str) -> FileKind) -> Result<(), StorageFault> {
    let is_stray = |file: &&String| match kind_of(file) {
        FileKind::Data | FileKind::WithHeader => false,
        // If it is the node's after all, it is still loaded. But a loss of its data must not be forgotten.
        FileKind::WithoutHeader => !directory.losses().contains_key(*file) || directory.synced_length(file) == 0,
        FileKind::Other => true,
    };
    let strays: Vec<String> = directory.tracked_files().filter(is_stray).cloned().collect();
    strays.iter().try_for_each(|file| directory.untrack(file))
}

fn is_tracked(file: &str, directory: &Directory) -> bool {
    directory.tracked_files().any(|tracked| tracked == file)
}

/// Counts a start of the node, and syncs the files that it has loaded into `disk`. The previous process may have died
/// between writing and syncing them. The node must not send a message before this returns.
pub(crate) fn begin_incarnation(
    disk: &Disk,
    directory: &mut Directory,
    untracked: &[String],
) -> Result<(), StorageFault> {
    directory.count_incarnation()?;
    for file in disk.files_on_medium() {
        directory.sync(file)?;
    }
    for file in untracked {
        directory.untrack(file)?;
    }
    directory.sync_directory()
}

/// Returns how many bytes at the end of a file aren't part of an intact record, or 0 if its format is unknown.
fn unreadable_bytes(file: &str, content: &[u8]) -> u64 {
    if file == engine::STORE_FILE {
        engine::unreadable_bytes(content)
    } else if file.starts_with("journal-") || file.starts_with("wal-") {
        let (_, tail) = records(content);
        tail.len() as u64
    } else {
        0
    }
}

/// Whether the next [`write_out`] may make the files smaller.
pub(crate) fn will_clean_up(disk: &Disk) -> bool {
    disk.pending().any(|write| !matches!(write, DiskWrite::Append { .. }))
}

/// Applies the pending writes of the in-memory `disk` to the real `directory`. Once this returns, they will survive a
/// power failure.
///
/// It syncs at every point where the node asked for a sync, and also before it moves on to a different file.
pub(crate) fn write_out(disk: &mut Disk, directory: &mut Directory) -> Result<(), StorageFault> {
    let mut unsynced = UnsyncedChanges::default();
    for (write, is_followed_by_sync) in disk.pending_with_syncs() {
        match write {
            DiskWrite::Append { file, bytes } => {
                unsynced.switch_to(file, directory)?;
                directory.append(file, bytes)?;
            }
            DiskWrite::Truncate { file } => {
                unsynced.switch_to(file, directory)?;
                directory.truncate(file)?;
            }
            DiskWrite::Remove { file } => {
                unsynced.sync(directory)?;
                directory.remove(file)?;
                unsynced.has_changed_names = true;
            }
            DiskWrite::Rename { from, to } => {
                unsynced.sync(directory)?;
                directory.rename(from, to)?;
                unsynced.has_changed_names = true;
            }
        }
        if is_followed_by_sync {
            unsynced.sync(directory)?;
        }
    }
    unsynced.sync(directory)?;
    disk.reach_medium(disk.last_write());
    Ok(())
}

/// The changes to a directory since the last sync.
#[derive(Default)]
struct UnsyncedChanges<'a> {
    /// The file whose content has changed, if any.
    file: Option<&'a String>,
    /// Whether a file was created, renamed or removed.
    has_changed_names: bool,
}

impl<'a> UnsyncedChanges<'a> {
    /// Prepares for a write to `file` by syncing any pending changes to other files.
    fn switch_to(&mut self, file: &'a String, directory: &mut Directory) -> Result<(), StorageFault> {
        if self.file != Some(file) {
            self.sync(directory)?;
            self.file = Some(file);
            // A file enters the ledger only once its name is durable.
            self.has_changed_names = !is_tracked(file, directory) || directory.length(file)?.is_none();
        }
        Ok(())
    }

    /// Makes the changes durable, and forgets them.
    fn sync(&mut self, directory: &mut Directory) -> Result<(), StorageFault> {
        if let Some(file) = self.file {
            directory.sync(file)?;
        }
        if self.has_changed_names {
            directory.sync_directory()?;
        }
        *self = Self::default();
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_gets_what_was_written_out_and_nothing_else() -> Result<(), Box<dyn std::error::Error>> {
        let data = tempfile::tempdir()?;
        let folder = data.path().join("S1");
        let config = kvs_core::catalog::built_in()
            .find("raft")
            .ok_or("it is in the catalog")?
            .config();
        let NodeFiles {
            mut directory,
            mut disk,
            ..
        } = open(&folder, b"header", |_| FileKind::Data, &config)?;
        begin_incarnation(&disk, &mut directory, &[])?;

        disk.append("log", b"one");
        disk.append("temp", b"old");
        disk.append("gone", b"!");
        disk.append("log", b"two");
        disk.truncate("temp");
        disk.append("temp", b"new");
        disk.rename("temp", "store");
        disk.remove("gone");
        write_out(&mut disk, &mut directory)?;
        assert_eq!(disk.durable(), disk.last_write());
        disk.append("log", b"lost");
        drop((directory, disk));

        let NodeFiles { directory, disk, .. } = open(&folder, b"header", |_| FileKind::Data, &config)?;
        assert_eq!(directory.incarnation(), 1);
        assert_eq!(disk.files().collect::<Vec<_>>(), ["log", "store"]);
        assert_eq!(disk.read("log"), Some(&b"onetwo"[..]));
        assert_eq!(disk.read("store"), Some(&b"new"[..]));
        Ok(())
    }
}
