//! Exclusive use of a real directory.
//!
//! An open file stays writable after another program has removed, moved or replaced it, and a file lock follows the
//! file, not its name. Writes could therefore succeed and yet be missing after a restart. To prevent this, we lock the
//! directory itself, and check that each path still leads to the directory or file that we have open.

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{Error, ErrorKind, Result};
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

/// The file that is locked on systems where a directory can't be opened.
pub(super) const LOCK: &str = "lock";
/// How many times to try while another process holds the lock: five seconds in all.
const LOCK_RETRIES: u32 = 500;
const LOCK_RETRY_DELAY: Duration = Duration::from_millis(10);

/// A directory that is locked until this value is dropped.
#[derive(Debug)]
pub(super) struct DirectoryLock {
    path: PathBuf,
    /// The handle that holds the lock: the directory itself on Unix, and the file [`LOCK`] elsewhere.
    locked: File,
}

impl DirectoryLock {
    /// Locks a directory, and creates it if necessary.
    pub(super) fn acquire(path: &Path) -> Result<Self> {
        create_durably(path)?;
        let locked = if cfg!(unix) {
            File::open(path)?
        } else {
            OpenOptions::new()
                .create(true)
                .truncate(false)
                .write(true)
                .open(path.join(LOCK))?
        };

        // Retry for a while, because a process that was just killed keeps its lock until the system has cleaned it up.
        for _ in 0..LOCK_RETRIES {
            match locked.try_lock() {
                Ok(()) => {
                    return Ok(Self {
                        path: path.to_path_buf(),
                        locked,
                    });
                }
                Err(TryLockError::WouldBlock) => thread::sleep(LOCK_RETRY_DELAY),
                Err(TryLockError::Error(error)) => return Err(error),
            }
        }
        Err(Error::other(
            "another process is using this directory: stop it, or choose another directory",
        ))
    }

    /// Returns the path of a file. Fails if the directory was moved or removed, because its path may now belong to
    /// another process's directory.
    pub(super) fn path(&self, name: &str) -> Result<PathBuf> {
        self.check_directory()?;
        Ok(self.path.join(name))
    }

    fn check_directory(&self) -> Result<()> {
        if refers_to(&self.path, &self.locked)? {
            Ok(())
        } else {
            Err(displaced_error("the directory"))
        }
    }

    /// Checks that `name` still refers to the open `file`, so that its content will be found after a restart.
    pub(super) fn check_file(&self, name: &str, file: &File) -> Result<()> {
        if refers_to(&self.path(name)?, file)? {
            Ok(())
        } else {
            Err(displaced_error("this file"))
        }
    }

    /// Makes the names of the files durable.
    pub(super) fn sync_directory(&self) -> Result<()> {
        self.check_directory()?;
        // `locked` is a handle to the directory only on Unix. Other systems need no separate sync, because they write a
        // file's name along with the file.
        if cfg!(unix) { self.locked.sync_all() } else { Ok(()) }
    }
}

fn displaced_error(what: &str) -> Error {
    Error::other(format!(
        "{what} was removed, moved or replaced while it was in use: put it back, and start again"
    ))
}

/// Whether a path names the same file as an open handle.
#[cfg(unix)]
fn refers_to(path: &Path, open: &File) -> Result<bool> {
    use std::os::unix::fs::MetadataExt;
    let open = open.metadata()?;
    match fs::metadata(path) {
        Ok(named) => Ok((named.dev(), named.ino()) == (open.dev(), open.ino())),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        Err(error) => Err(error),
    }
}

/// Whether a path exists. Outside Unix, `std` can't tell whether two files are the same.
#[cfg(not(unix))]
fn refers_to(path: &Path, _open: &File) -> Result<bool> {
    path.try_exists()
}

/// Creates a directory and its missing parents, so that they survive a power failure.
fn create_durably(path: &Path) -> Result<()> {
    if path.is_dir() {
        return Ok(());
    }
    let parent = path
        .parent()
        .filter(|parent| !parent.as_os_str().is_empty())
        .unwrap_or(Path::new("."));
    create_durably(parent)?;

    if let Err(error) = fs::create_dir(path)
        && error.kind() != ErrorKind::AlreadyExists
    {
        return Err(error);
    }
    if cfg!(unix) {
        // The new directory's name is only durable once its parent is synced.
        File::open(parent)?.sync_all()?;
    }
    Ok(())
}
