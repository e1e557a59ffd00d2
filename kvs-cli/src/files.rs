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

/// The files of a node, as loaded when the node starts.
pub(crate) struct NodeFiles {
    pub directory: Directory,
    /// The contents of the files, with a note of any synced data that is missing.
    pub disk: Disk,
    /// Problems that the operator should know about, one sentence each.
    pub warnings: Vec<String>,
}

/// Locks the directory of a node, reads all but the `ignored` files into a [`Disk`], and collects warnings about any
/// damage. Fails if synced data is lost, unless the store can get it back from other nodes.
///
/// Leaves intact files as they are. Call [`begin_incarnation`] once the node has accepted them.
pub(crate) fn open(
    path: &Path,
    header: &[u8],
    ignored: &[&str],
    config: &ClusterConfig,
) -> Result<NodeFiles, StorageFault> {
    let directory = Directory::with_header(path, header)?;
    // Don't leave this to the node: one that reads its own files would take a missing file for a first start.
    let can_recover = !config.protocol.vocabulary().damage_marks.is_empty();
    if !can_recover {
        directory.verify()?;
    }

    let mut disk = Disk::new(Honesty::Honest);
    let mut warnings = Vec::new();
    let files: Vec<String> = directory
        .list()?
        .into_iter()
        .filter(|file| !ignored.contains(&file.as_str()))
        // A node creates no folders, but a file system may, such as `lost+found`.
        .filter(|file| !path.join(file).is_dir())
        .collect();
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
    })
}

/// Counts a start of the node, and syncs the files that it has loaded into `disk`. The previous process may have died
/// between writing and syncing them. The node must not send a message before this returns.
pub(crate) fn begin_incarnation(disk: &Disk, directory: &mut Directory) -> Result<(), StorageFault> {
    directory.count_incarnation()?;
    for file in disk.files_on_medium() {
        directory.sync(file)?;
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
    /// Prepares for a write to `file` by syncing any pending changes to other files. This must be called before the
    /// write, so that it can tell whether the write creates the file.
    fn switch_to(&mut self, file: &'a String, directory: &mut Directory) -> Result<(), StorageFault> {
        if self.file != Some(file) {
            self.sync(directory)?;
            self.file = Some(file);
            self.has_changed_names = directory.length(file)?.is_none();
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
        } = open(&folder, b"header", &[], &config)?;
        begin_incarnation(&disk, &mut directory)?;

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

        let NodeFiles { directory, disk, .. } = open(&folder, b"header", &[], &config)?;
        assert_eq!(directory.incarnation(), 1);
        assert_eq!(disk.files().collect::<Vec<_>>(), ["log", "store"]);
        assert_eq!(disk.read("log"), Some(&b"onetwo"[..]));
        assert_eq!(disk.read("store"), Some(&b"new"[..]));
        Ok(())
    }
}
