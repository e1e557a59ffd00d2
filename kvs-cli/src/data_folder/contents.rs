//! Tells the files of a node from those that file managers, editors and people leave in its folder.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use kvs_core::storage::engine::is_engine_file;
use kvs_process::store::{ClusterConfig, EncodedConfig};

use super::owner::Owner;
use super::seen::SEEN_FILE;
use super::{NODE_FILE, error_at, record};
use crate::Result;
use crate::files::FileKind;

/// The file in which `Directory` counts the starts of a node.
pub(super) const INCARNATIONS_FILE: &str = "incarnations";
/// The file in which `Directory` notes what data a node should have.
pub(super) const LEDGER_FILE: &str = "synced";
/// A file that only version 3 has.
pub(super) const MEMO_FILE: &str = "memo";
/// The files that have a node's header, but none of its data.
const BOOKKEEPING_FILES: [&str; 4] = [INCARNATIONS_FILE, LEDGER_FILE, SEEN_FILE, MEMO_FILE];
/// The names of the built-in stores' journals, without their numbers. A node doesn't load one that is missing here.
const JOURNAL_PREFIXES: [&str; 3] = ["journal-", "journal-ballot-", "journal-snapshot-"];

/// What is known about the names that a store gives to its files.
#[derive(Clone, Copy)]
pub(super) enum FileNames {
    /// The store is built in, so all names are known.
    BuiltIn,
    /// The store may choose any name.
    Unknown,
}

impl FileNames {
    pub(super) fn new(config: &ClusterConfig) -> Self {
        let built_in = kvs_core::catalog::built_in().decode(&EncodedConfig::from(config));
        if built_in.as_ref() == Some(config) {
            Self::BuiltIn
        } else {
            Self::Unknown
        }
    }

    /// Classifies a file in a node's folder. It may be missing.
    pub(super) fn kind(self, folder: &Path, name: &str) -> FileKind {
        let path = folder.join(name);
        let is_bookkeeping = BOOKKEEPING_FILES.contains(&name) || name == NODE_FILE || name == record::TEMP_FILE;
        if is_bookkeeping || (path.exists() && !path.is_file()) {
            return FileKind::Other;
        }

        match self {
            Self::BuiltIn if is_journal(name) || is_engine_file(name) => FileKind::Data,
            Self::BuiltIn => FileKind::Other,
            Self::Unknown if Owner::named_in(&path).is_ok_and(|owners| !owners.is_empty()) => FileKind::WithHeader,
            Self::Unknown if is_from_system(name) || is_write_protected(&path) => FileKind::Other,
            Self::Unknown => FileKind::WithoutHeader,
        }
    }

    /// Returns the files in a node's folder that should begin with its header.
    pub(super) fn files_with_headers(self, folder: &Path) -> io::Result<Vec<PathBuf>> {
        let mut names = list(folder)?;
        names.retain(|name| BOOKKEEPING_FILES.contains(&name.as_str()) || self.kind(folder, name) != FileKind::Other);
        Ok(names.iter().map(|name| folder.join(name)).collect())
    }

    /// Counts the files in a node's folder that name `owner`. Fails if one names another member instead.
    ///
    /// A file that names none is left to the checks for damage, so that a replica can still repair it.
    pub(super) fn count_own_files(self, folder: &Path, owner: &Owner) -> Result<usize> {
        let mut count = 0;
        for path in self.files_with_headers(folder).map_err(|why| error_at(folder, why))? {
            let named = Owner::named_in(&path).map_err(|why| error_at(&path, why))?;
            if named.contains(owner) {
                count += 1;
            } else if let Some(other) = named.first() {
                let why = format!(
                    "this file belongs to {other}, not to {owner}. A member can't use another's files, because \
                     confirmed writes could be lost. Put its own files back (not an older copy), or run the cluster \
                     without it"
                );
                return Err(error_at(&path, why));
            }
        }
        Ok(count)
    }

    /// Whether a node's folder has data, or the ledger, which says what data it should have.
    pub(super) fn has_data_files(self, folder: &Path) -> io::Result<bool> {
        let is_data = |name: &String| matches!(self.kind(folder, name), FileKind::Data | FileKind::WithHeader);
        Ok(list(folder)?.iter().any(|name| name == LEDGER_FILE || is_data(name)))
    }
}

fn is_journal(name: &str) -> bool {
    let mut numbers = JOURNAL_PREFIXES.iter().filter_map(|prefix| name.strip_prefix(prefix));
    numbers.any(|number| number.parse::<u64>().is_ok())
}

/// Whether file managers or editors create files with such a name.
fn is_from_system(name: &str) -> bool {
    name.starts_with('.') || name.ends_with('~') || ["Thumbs.db", "desktop.ini"].contains(&name)
}

fn is_write_protected(path: &Path) -> bool {
    let opened = File::options().read(true).append(true).open(path);
    opened.is_err_and(|why| why.kind() == ErrorKind::PermissionDenied)
}

/// Returns the names in a folder, except for those that aren't Unicode, as no node's are. A missing folder has none.
pub(super) fn list(folder: &Path) -> io::Result<BTreeSet<String>> {
    let entries = match fs::read_dir(folder) {
        Err(why) if why.kind() == ErrorKind::NotFound => return Ok(BTreeSet::new()),
        entries => entries?,
    };
    let mut names = BTreeSet::new();
    for entry in entries {
        names.extend(entry?.file_name().into_string().ok());
    }
    Ok(names)
}
