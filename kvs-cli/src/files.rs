//! The files of a node.
//!
//! A node reads and writes a [`Disk`], as in the simulator. Its writes stay in the memory of the process until
//! [`write_out`] copies them to the directory and syncs it. So a process that is killed loses what was not synced, as
//! it would in a power failure.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use kvs_core::storage::engine::{self, Directory, EngineOptions, Files};
use kvs_core::stores::versioned::ConditionalPuts;
use kvs_process::disk::frame::records;
use kvs_process::disk::{Disk, DiskWrite, Honesty, StorageFault};
use kvs_process::store::ClusterConfig;

/// The file that records which node of which store owns the directory. It isn't loaded into the node's [`Disk`].
const OWNER_FILE: &str = "written-by";
/// The temporary name under which [`OWNER_FILE`] is written.
const OWNER_TEMP_FILE: &str = "written-by.new";
/// The extension of a marker file that shows that a node has run before. The marker is next to the node's directory
/// (`S1.used` for `S1/`), so it survives if the directory is lost.
const MARKER_EXTENSION: &str = "used";
/// The options that decide which files a store writes, and what they contain.
const FORMAT_OPTIONS: [&str; 4] = ["values", "journal", "engine", "file-lines"];

/// The files of a node, as loaded when the node starts.
pub(crate) struct NodeFiles {
    pub directory: Directory,
    /// The contents of the files, with a note of any synced data that is missing.
    pub disk: Disk,
    /// Problems that the operator should know about, one sentence each.
    pub warnings: Vec<String>,
}

/// Opens the directory of the node `name`, creating it if necessary, and loads its files. Fails if another node or
/// store wrote the files, or if the node has run before but its files are gone.
///
/// Also syncs the files, because the previous process may have died between writing and syncing them.
pub(crate) fn open(path: &Path, name: &str, config: &ClusterConfig) -> Result<NodeFiles, StorageFault> {
    let marker = check_marker(path)?;
    let mut directory = Directory::open(path)?;
    claim_directory(&mut directory, &format!("{}, node {name}", describe_format(config)))?;
    if !marker.exists() {
        create_durably(&marker).map_err(|why| StorageFault::Io {
            file: marker.display().to_string(),
            why: why.to_string(),
        })?;
    }
    load(directory, config)
}

/// Reads the files of a directory into a [`Disk`], syncs them, and collects warnings about any damage.
fn load(mut directory: Directory, config: &ClusterConfig) -> Result<NodeFiles, StorageFault> {
    let mut disk = Disk::new(Honesty::Honest);
    let mut warnings = Vec::new();
    let files: Vec<String> = directory
        .list()?
        .into_iter()
        .filter(|file| file != OWNER_FILE)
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
            unreadable_bytes(&file, &content, config)
        } else {
            0
        };
        if torn > 0 {
            warnings.push(format!(
                "drops the last {torn} bytes of {file}: they look like a write that a crash cut short"
            ));
        }
        disk.append(&file, &content);
        directory.sync(&file)?;
    }
    directory.sync_directory()?;
    disk.reach_medium(disk.last_write());
    Ok(NodeFiles {
        directory,
        disk,
        warnings,
    })
}

/// Whether a node has ever used the directory at `path`.
pub(crate) fn has_run(path: &Path) -> bool {
    path.with_extension(MARKER_EXTENSION).exists()
}

/// Returns the path of the marker file that shows that a node has run before. Fails if the marker exists, but the
/// node's files are gone.
fn check_marker(path: &Path) -> Result<PathBuf, StorageFault> {
    let marker = path.with_extension(MARKER_EXTENSION);
    if marker.exists() && !path.join(OWNER_FILE).exists() {
        let why = format!(
            "this file is missing, but the node has run before. Without its files, it could lose confirmed writes. \
             Restore them; or, to start it empty, remove its folder and {}",
            marker.display()
        );
        return Err(StorageFault::Io {
            file: OWNER_FILE.into(),
            why,
        });
    }
    Ok(marker)
}

/// Creates an empty file, and syncs both the file and its directory.
fn create_durably(path: &Path) -> io::Result<()> {
    File::create(path)?.sync_all()?;
    File::open(path.with_file_name("."))?.sync_all()
}

/// Returns how many bytes at the end of a file aren't part of an intact record, or 0 if its format is unknown.
fn unreadable_bytes(file: &str, content: &[u8], config: &ClusterConfig) -> u64 {
    if let Some(protocol) = config.protocol.downcast_ref::<ConditionalPuts>()
        && let EngineOptions::FlatFile(options) = &protocol.server.engine
        && file == engine::STORE_FILE
    {
        engine::unreadable_bytes(options.format, content)
    } else if file.starts_with("journal-") || file.starts_with("wal-") {
        let (_, tail) = records(content);
        tail.len() as u64
    } else {
        0
    }
}

/// Describes everything that the format of the files depends on: the release, the store, and some of its options.
fn describe_format(config: &ClusterConfig) -> String {
    let release = concat!(env!("CARGO_PKG_VERSION_MAJOR"), ".", env!("CARGO_PKG_VERSION_MINOR"));
    let mut description = format!("kvs {release}: {}", config.name());
    for name in FORMAT_OPTIONS {
        if let Some(value) = config.option(name) {
            description += &format!(" {name}={value}");
        }
    }
    description
}

/// Records `claimant`, which describes a store and a node, as the owner of a new directory. Fails if the directory
/// already has a different owner.
fn claim_directory(directory: &mut Directory, claimant: &str) -> Result<(), StorageFault> {
    if let Some(synced) = directory.losses().get(OWNER_FILE) {
        return Err(synced.fault(OWNER_FILE, directory.length(OWNER_FILE)?));
    }

    match directory.read(OWNER_FILE)? {
        Some(owner) if *owner == *claimant.as_bytes() => directory.sync(OWNER_FILE),
        Some(owner) if !owner.is_empty() => {
            let owner = String::from_utf8_lossy(&owner);
            let why = format!(
                "the files here are from `{owner}`, which `{claimant}` can't read: start the former, or choose \
                 another folder"
            );
            Err(StorageFault::Io {
                file: OWNER_FILE.into(),
                why,
            })
        }
        _ => {
            // Write the owner file atomically. If a crash left it half written, it would seem to name a different
            // store.
            directory.truncate(OWNER_TEMP_FILE)?;
            directory.append(OWNER_TEMP_FILE, claimant.as_bytes())?;
            directory.sync(OWNER_TEMP_FILE)?;
            directory.rename(OWNER_TEMP_FILE, OWNER_FILE)?;
            directory.sync_directory()
        }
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
        } = open(&folder, "S1", &config)?;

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

        let NodeFiles { directory, disk, .. } = open(&folder, "S1", &config)?;
        assert_eq!(directory.incarnation(), 1);
        assert_eq!(disk.files().collect::<Vec<_>>(), ["log", "store"]);
        assert_eq!(disk.read("log"), Some(&b"onetwo"[..]));
        assert_eq!(disk.read("store"), Some(&b"new"[..]));
        Ok(())
    }

    #[test]
    fn a_folder_of_another_node_or_store_is_refused() -> Result<(), Box<dyn std::error::Error>> {
        let data = tempfile::tempdir()?;
        let folder = data.path().join("S1");
        let mut config = kvs_core::catalog::built_in()
            .find("local")
            .ok_or("it is in the catalog")?
            .config();
        config.set("journal", "on")?;
        drop(open(&folder, "S1", &config)?);
        config.set("retries", "3")?;
        drop(open(&folder, "S1", &config)?);

        let why = open(&folder, "S2", &config)
            .err()
            .ok_or("it would have the votes of S1")?
            .to_string();
        assert!(why.contains("node S1`, which"), "{why}");

        config.set("journal", "off")?;
        let why = open(&folder, "S1", &config)
            .err()
            .ok_or("it would ignore the journal")?
            .to_string();
        assert!(why.contains("start the former, or choose another folder"), "{why}");
        Ok(())
    }
}
