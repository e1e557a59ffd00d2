//! The folder of our tools. It is outside the repository, so that the next clone finds them.

use std::env;
use std::ffi::{OsStr, OsString};
use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};
use std::process::Command;

use etcetera::BaseStrategy;
use etcetera::base_strategy::choose_native_strategy;

use crate::Result;

/// The folder `kvs-zoo` among the user's caches. Only one process at a time has it open.
pub(crate) struct Cache {
    folder: PathBuf,
    /// The PATH, with our programs in front.
    search_path: OsString,
    _lock: File,
}

impl Cache {
    pub(crate) fn open() -> Result<Self> {
        let folder = caches()?.join("kvs-zoo");
        let lock = lock(&folder).map_err(|error| {
            let folder = folder.display();
            format!("can't write to {folder}: {error}. On Linux, XDG_CACHE_HOME chooses another place.")
        })?;

        let mut folders = vec![folder.join("bin")];
        folders.extend(env::split_paths(&env::var_os("PATH").unwrap_or_default()));
        Ok(Self {
            search_path: env::join_paths(folders)?,
            folder,
            _lock: lock,
        })
    }

    pub(crate) fn folder(&self) -> &Path {
        &self.folder
    }

    /// Returns an empty folder for an installation. Its result is moved into place at the end, so that an interruption
    /// leaves nothing half installed.
    pub(crate) fn scratch(&self) -> Result<PathBuf> {
        let scratch = self.folder.join("scratch");
        if scratch.exists() {
            fs::remove_dir_all(&scratch)?;
        }
        fs::create_dir(&scratch)?;
        Ok(scratch)
    }

    /// Returns a command that prefers our programs to those of the user, as do the programs that it starts.
    pub(crate) fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new(program);
        command.env("PATH", &self.search_path);
        command
    }
}

/// Returns the folder in which the user's programs have their caches.
pub(crate) fn caches() -> Result<PathBuf> {
    Ok(choose_native_strategy()?.cache_dir())
}

fn lock(folder: &Path) -> Result<File> {
    fs::create_dir_all(folder.join("bin"))?;
    let file = File::create(folder.join("lock"))?;
    match file.try_lock() {
        Ok(()) => {}
        Err(TryLockError::WouldBlock) => {
            eprintln!("setup: waiting for another build that installs tools");
            file.lock()?;
        }
        Err(TryLockError::Error(error)) => return Err(error.into()),
    }
    Ok(file)
}
