//! Links to the tools that Trunk and wasm-pack look for by themselves. No link replaces a file of the user.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::{env, fs};

use crate::Result;
use crate::cache::{Cache, caches};

const TRUNK_CACHE: &str = if cfg!(target_os = "macos") {
    "dev.trunkrs.trunk"
} else {
    "trunk"
};

/// Returns the folder into which Trunk would download its tools.
pub(crate) fn trunk_cache() -> Result<PathBuf> {
    Ok(caches()?.join(TRUNK_CACHE))
}

/// Links programs of our cache into cargo's folder of programs, unless the user has a program with one of their names.
/// With `--offline`, Trunk looks only at the PATH, and not even into its own cache.
pub(crate) fn add_to_path(cache: &Cache, programs: &[PathBuf]) {
    let folders: Vec<PathBuf> = env::split_paths(&env::var_os("PATH").unwrap_or_default()).collect();
    let Some(bin) = cargo_bin().filter(|bin| folders.contains(bin)) else {
        return;
    };
    let names: Vec<&OsStr> = programs.iter().filter_map(|program| program.file_name()).collect();
    let is_ours = |path: &Path| fs::read_link(path).is_ok_and(|target| target.starts_with(cache.folder()));
    let is_taken = |name| {
        let mut paths = folders.iter().map(|folder| folder.join(name));
        paths.any(|path| path.exists() && !is_ours(&path))
    };
    if names.iter().any(is_taken) {
        return;
    }

    for (program, name) in programs.iter().zip(&names) {
        let link = bin.join(name);
        eprintln!("setup: adding the link {}", link.display());
        // Only an offline build needs the link, so a folder that is read-only must not stop the others.
        if let Err(error) = replace_link(program, &link) {
            eprintln!("setup: `trunk build --offline` won't work, because the link can't be added: {error}");
        }
    }
}

fn cargo_bin() -> Option<PathBuf> {
    let cargo_home = match env::var_os("CARGO_HOME") {
        Some(folder) => PathBuf::from(folder),
        None => env::home_dir()?.join(".cargo"),
    };
    Some(cargo_home.join("bin"))
}

/// Adds a link, unless its name is taken by anything but a broken link.
pub(crate) fn add_link(target: &Path, link: &Path) -> Result {
    if link.exists() {
        Ok(())
    } else {
        replace_link(target, link)
    }
}

fn replace_link(target: &Path, link: &Path) -> Result {
    fs::create_dir_all(link.parent().ok_or("a link needs a folder")?)?;
    if link.is_symlink() {
        fs::remove_file(link)?;
    }
    #[cfg(unix)]
    std::os::unix::fs::symlink(target, link)?;
    Ok(())
}
