//! Downloads the official builds of tools, which `prebuilt.txt` lists with their checksums.

use std::env::consts::{ARCH, OS};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use sha2::{Digest, Sha256};

use crate::Result;
use crate::command::{run, run_download, version_of};

const BUILDS: &str = include_str!("../prebuilt.txt");

/// An archive with the programs of one tool.
pub(crate) struct Build {
    url: String,
    checksum: String,
}

impl Build {
    /// Looks up the build of a tool for this system.
    pub(crate) fn of(tool: &str, version: &str) -> Result<Self> {
        let prefix = format!("{tool}@{version} {OS}-{ARCH} ");
        let (checksum, path) = BUILDS
            .lines()
            .find_map(|line| line.strip_prefix(&prefix)?.split_once(' '))
            .ok_or("there is no download for this system")?;
        Ok(Self {
            url: format!("https://github.com/{path}"),
            checksum: checksum.to_owned(),
        })
    }

    /// Downloads the archive, and unpacks it in the folder `scratch`.
    pub(crate) fn unpack(&self, scratch: &Path) -> Result {
        let archive = scratch.join("archive");
        run_download(
            Command::new("curl")
                .args(["--silent", "--show-error", "--fail", "--location"])
                .args(["--connect-timeout", "10", "--speed-time", "30"])
                .arg("--output")
                .arg(&archive)
                .arg(&self.url),
        )?;
        if sha256(&archive)? != self.checksum {
            return Err("the download has another checksum than scripts/tools/prebuilt.txt expects".into());
        }
        run(Command::new("tar").args(["-xzf", "archive"]).current_dir(scratch))?;
        Ok(fs::remove_file(archive)?)
    }

    /// Unpacks the archive in the folder `scratch`, and moves these programs of it into the folder `bin`.
    pub(crate) fn install(&self, programs: &[&str], scratch: &Path, bin: &Path) -> Result {
        self.unpack(scratch)?;
        for program in programs {
            let unpacked = find(program, scratch)?;
            // It may have been built for a newer system.
            version_of(Command::new(&unpacked)).ok_or("the official build doesn't run on this system")?;
            fs::rename(unpacked, bin.join(program))?;
        }
        Ok(())
    }
}

/// Returns the path of an unpacked program. Some archives have their files in a folder.
fn find(program: &str, unpacked: &Path) -> Result<PathBuf> {
    let entries = fs::read_dir(unpacked)?.flatten().map(|entry| entry.path());
    let path = entries
        .chain([unpacked.to_owned()])
        .map(|folder| folder.join(program))
        .find(|path| path.is_file());
    Ok(path.ok_or_else(|| format!("the download doesn't have {program}"))?)
}

/// Returns the SHA-256 of a file, in hexadecimal digits.
pub(crate) fn sha256(file: &Path) -> Result<String> {
    let digest = Sha256::digest(fs::read(file)?);
    Ok(digest.iter().map(|byte| format!("{byte:02x}")).collect())
}

#[cfg(all(test, unix))]
#[allow(clippy::unwrap_used, reason = "tests may panic")]
mod tests {
    use std::os::unix::fs::symlink;

    use tempfile::{TempDir, tempdir};

    use super::*;

    const WORKING_PROGRAM: &str = "/usr/bin/tar";
    const FAILING_PROGRAM: &str = "/usr/bin/false";

    /// Packs a link to this program as `path`. Returns the archive's folder, and its build.
    fn release(path: &str, program: &str) -> (TempDir, Build) {
        let folder = tempdir().unwrap();
        let link = folder.path().join(path);
        fs::create_dir_all(link.parent().unwrap()).unwrap();
        symlink(program, link).unwrap();
        run(Command::new("tar")
            .args(["-czf", "gizmo.tgz", path])
            .current_dir(&folder))
        .unwrap();

        let archive = folder.path().join("gizmo.tgz");
        let build = Build {
            url: format!("file://{}", archive.display()),
            checksum: sha256(&archive).unwrap(),
        };
        (folder, build)
    }

    /// Installs the program `gizmo`, and checks that it is there exactly if that has succeeded.
    fn install(build: &Build) -> Result {
        let (scratch, bin) = (tempdir().unwrap(), tempdir().unwrap());
        let result = build.install(&["gizmo"], scratch.path(), bin.path());
        assert_eq!(bin.path().join("gizmo").exists(), result.is_ok());
        result
    }

    #[test]
    fn program_is_installed_from_the_top_of_an_archive_or_from_its_folder() {
        for path in ["gizmo", "gizmo-1.2.3/gizmo"] {
            let (_folder, build) = release(path, WORKING_PROGRAM);

            install(&build).unwrap();
        }
    }

    #[test]
    fn archive_with_another_checksum_is_refused() {
        let (_folder, mut build) = release("gizmo", WORKING_PROGRAM);
        build.checksum = "0".repeat(64);

        assert!(install(&build).unwrap_err().to_string().contains("another checksum"));
    }

    #[test]
    fn program_that_does_not_run_is_refused() {
        let (_folder, build) = release("gizmo", FAILING_PROGRAM);

        assert!(install(&build).unwrap_err().to_string().contains("doesn't run"));
    }

    #[test]
    fn checksum_is_that_of_the_standard() {
        let folder = tempdir().unwrap();
        let file = folder.path().join("abc");
        fs::write(&file, "abc").unwrap();

        let expected = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
        assert_eq!(sha256(&file).unwrap(), expected);
    }
}
