//! The file `seen`, in which a node notes how far the folders of all members have come: its header, and one frame.
//!
//! It is overwritten in place and never synced. A power failure can leave an earlier version, which is still true.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use kvs_process::disk::frame::{frame, take_frame};

use super::error_at;
use crate::Result;
use crate::lineage::Lineages;

pub(super) const SEEN_FILE: &str = "seen";

/// The file of one node. It is created at the first write.
pub(crate) struct SeenFile {
    path: PathBuf,
    header: Vec<u8>,
    file: Option<File>,
}

impl SeenFile {
    pub(super) fn new(folder: &Path, header: Vec<u8>) -> Self {
        Self {
            path: folder.join(SEEN_FILE),
            header,
            file: None,
        }
    }

    /// Reads the lineages. A missing or empty file has none.
    pub(crate) fn read(&self) -> io::Result<Lineages> {
        let bytes = match fs::read(&self.path) {
            Err(why) if why.kind() == ErrorKind::NotFound => Vec::new(),
            result => result?,
        };
        if bytes.is_empty() {
            return Ok(Lineages::new());
        }
        let content = bytes.strip_prefix(self.header.as_slice());
        let lineages = content.and_then(|mut content| take_frame(&mut content));
        lineages.ok_or_else(|| io::Error::other("it is damaged"))
    }

    /// Replaces the lineages.
    pub(crate) fn write(&mut self, lineages: &Lineages) -> Result<()> {
        self.overwrite(lineages).map_err(|why| error_at(&self.path, why))
    }

    fn overwrite(&mut self, lineages: &Lineages) -> io::Result<()> {
        let file = match &self.file {
            Some(file) => file,
            None => {
                let file = File::options()
                    .write(true)
                    .create(true)
                    .truncate(false)
                    .open(&self.path)?;
                self.file.insert(file)
            }
        };
        // The frame has its length, so the rest of a longer one can stay behind it.
        file.write_all_at(&[self.header.as_slice(), &frame(lineages)].concat(), 0)
    }
}
