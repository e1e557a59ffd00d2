//! Makes releases of the built page, and sites that use it, in temporary folders.

use std::path::{Path, PathBuf};

use super::server::built;

/// Releases the built page into a folder as `RELEASING.md` says: over the last release, of which nothing is deleted.
/// The checksums in all names begin with `release`, a hexadecimal digit, as if all contents had changed.
pub(crate) fn release(release: u8, folder: &Path) {
    let files = std::fs::read_dir(built())
        .expect("the build")
        .map(|file| file.expect("a file"));
    let files: Vec<(String, Vec<u8>)> = files
        .filter(|file| file.file_name() != "book")
        .map(|file| {
            (
                file.file_name().into_string().expect("a name"),
                std::fs::read(file.path()).expect("a file"),
            )
        })
        .collect();
    let sums: Vec<String> = files
        .iter()
        .filter_map(|(name, _)| checksum(name).map(str::to_owned))
        .collect();
    let rename = |mut text: Vec<u8>| {
        for place in 1..text.len() {
            if text[place - 1] == b'-' && sums.iter().any(|sum| text[place..].starts_with(sum.as_bytes())) {
                text[place] = release;
            }
        }
        text
    };
    std::fs::create_dir_all(folder).expect("a folder");
    for (name, contents) in files {
        let name = String::from_utf8(rename(name.into_bytes())).expect("a name");
        std::fs::write(folder.join(name), rename(contents)).expect("it is written");
    }
}

/// Returns the checksum in the name of a file; None if the name is the same in all releases.
fn checksum(name: &str) -> Option<&str> {
    let (_, end) = name.rsplit_once('-')?;
    let sum = end.split(['.', '_']).next()?;
    (sum.len() >= 8 && sum.bytes().all(|byte| byte.is_ascii_hexdigit())).then_some(sum)
}

/// An empty folder for the releases of one test, which no other process uses. Dropping it removes the folder.
pub(crate) struct Folder {
    pub(crate) path: PathBuf,
}

impl Folder {
    pub(crate) fn new(name: &str) -> Self {
        let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{name}-{}", std::process::id()));
        let _was_there = std::fs::remove_dir_all(&path);
        Self { path }
    }

    /// Writes a file, and the folders that it is in.
    pub(crate) fn write(&self, path: &str, contents: impl AsRef<[u8]>) {
        std::fs::write(self.prepare(path), contents).expect("it is written");
    }

    /// Makes `path` a link to a file or folder.
    pub(crate) fn link(&self, path: impl AsRef<Path>, target: &Path) {
        std::os::unix::fs::symlink(target, self.prepare(path)).expect("it is linked");
    }

    /// Fills `path` with links to the files of the built page whose names are `wanted`.
    pub(crate) fn link_built_files(&self, path: &str, wanted: impl Fn(&str) -> bool) {
        for file in std::fs::read_dir(built()).expect("the build") {
            let file = file.expect("a file");
            let name = file.file_name().into_string().expect("a name");
            if wanted(&name) {
                self.link(Path::new(path).join(name), &file.path());
            }
        }
    }

    fn prepare(&self, path: impl AsRef<Path>) -> PathBuf {
        let file = self.path.join(path);
        std::fs::create_dir_all(file.parent().expect("it is in a folder")).expect("a folder");
        file
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _was_there = std::fs::remove_dir_all(&self.path);
    }
}
