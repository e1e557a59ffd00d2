//! Files, most of them JSON, that a crash leaves either as they were or completely written.

use std::fs::{self, DirBuilder, File, Permissions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt};
use std::path::Path;

use serde::Serialize;
use serde::de::DeserializeOwned;

/// The name under which a record is written, before it is renamed. A crash can leave this file behind.
pub(super) const TEMP_FILE: &str = "record.new";
/// The permissions of a folder that other users can't enter.
const OWNER_ONLY: u32 = 0o700;

/// Reads a record. Returns `None` if the file doesn't exist.
pub(super) fn read<T: DeserializeOwned>(path: &Path) -> io::Result<Option<T>> {
    let bytes = match fs::read(path) {
        Err(why) if why.kind() == ErrorKind::NotFound => return Ok(None),
        result => result?,
    };
    serde_json::from_slice(&bytes)
        .map(Some)
        .map_err(|why| io::Error::other(format!("this file is damaged ({why}): restore it")))
}

/// Writes a record as JSON, with the guarantees of [`replace`].
pub(super) fn write(path: &Path, record: &impl Serialize) -> io::Result<()> {
    let text = serde_json::to_string_pretty(record)? + "\n";
    replace(path, text.as_bytes())
}

/// Writes a file durably. The caller must keep other writers out of its folder.
pub(super) fn replace(path: &Path, content: &[u8]) -> io::Result<()> {
    let folder = path.parent().ok_or(ErrorKind::InvalidInput)?;
    let temp_path = folder.join(TEMP_FILE);
    let mut file = File::create(&temp_path)?;
    file.write_all(content)?;
    file.sync_all()?;

    fs::rename(temp_path, path)?;
    File::open(folder)?.sync_all()
}

/// Creates a folder and its missing parents durably, and closed to other users. The path must be absolute.
pub(super) fn create_folder(path: &Path) -> io::Result<()> {
    let missing = path.ancestors().take_while(|folder| !folder.exists()).count();
    DirBuilder::new().recursive(true).mode(OWNER_ONLY).create(path)?;
    for parent in path.ancestors().skip(1).take(missing) {
        File::open(parent)?.sync_all()?;
    }
    Ok(())
}

/// Keeps other users out of a folder, if it belongs to this one.
pub(super) fn close_to_others(folder: &Path) -> io::Result<()> {
    if fs::metadata(folder)?.uid() != rustix::process::geteuid().as_raw() {
        return Ok(());
    }
    fs::set_permissions(folder, Permissions::from_mode(OWNER_ONLY))
}
