//! The file that holds a node's [memo](kvs_process::disk::Disk::memo): the owner's header, and one frame.
//!
//! It is overwritten in place and never synced, so it survives the end of a process, but maybe not a power failure.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use kvs_process::disk::StorageFault;
use kvs_process::disk::frame::{framed, take_body};

pub(super) const MEMO_FILE: &str = "memo";

/// The memo of a node. Its file is created at the first write.
pub(crate) struct MemoFile {
    path: PathBuf,
    header: Vec<u8>,
    file: Option<File>,
    content: Vec<u8>,
    is_damaged: bool,
}

impl MemoFile {
    /// Reads the memo in a node's folder. It is empty if its file is missing or damaged.
    pub(super) fn read(folder: &Path, header: Vec<u8>) -> io::Result<Self> {
        let path = folder.join(MEMO_FILE);
        let bytes = match fs::read(&path) {
            Err(why) if why.kind() == ErrorKind::NotFound => Vec::new(),
            result => result?,
        };
        let content = take_body(&mut bytes.get(header.len()..).unwrap_or_default());
        Ok(Self {
            path,
            header,
            file: None,
            content: content.unwrap_or_default().to_vec(),
            is_damaged: content.is_none() && !bytes.is_empty(),
        })
    }

    pub(crate) fn content(&self) -> &[u8] {
        &self.content
    }

    /// Returns a sentence for the operator if the file was damaged.
    pub(crate) fn warning(&self) -> Option<String> {
        self.is_damaged.then(|| {
            format!("the file `{MEMO_FILE}` is damaged, so this start can't detect that others have lost entries")
        })
    }

    /// Replaces the content, unless it is the same.
    pub(crate) fn write(&mut self, content: &[u8]) -> Result<(), StorageFault> {
        if content == self.content {
            return Ok(());
        }
        self.overwrite(content).map_err(|why| StorageFault::Io {
            file: MEMO_FILE.into(),
            why: why.to_string(),
        })?;
        self.content = content.to_vec();
        Ok(())
    }

    fn overwrite(&mut self, content: &[u8]) -> io::Result<()> {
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
        // The frame has its length, so the rest of a longer memo can stay behind it.
        file.write_all_at(&[&self.header[..], &framed(content)].concat(), 0)
    }
}
