//! Keeps a reader's Workshop files in the browser's local storage.
//!
//! Each file is stored under a numeric ID. A template, or a file from a link or a disk, gets a new ID when it is first
//! edited, so opening one never overwrites the reader's work. All tabs share the storage: if another tab has changed
//! the open file, saving creates a copy with a new ID. If the storage is blocked or full, the file is kept in memory.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::{OpenFileError, Template, WorkshopFile, templates};
use crate::library::Library;
use crate::share::{decode_data, encode_data};

const KEY_PREFIX: &str = "kvs-zoo/file/";

/// The browser's local storage, which all tabs share.
pub trait BrowserStorage {
    /// Returns all keys.
    fn keys(&self) -> Vec<String>;
    /// Returns the value of a key.
    fn get(&self, key: &str) -> Option<String>;
    /// Sets or removes a value. Returns false if the storage is blocked or full.
    fn set(&self, key: &str, value: Option<&str>) -> bool;
}

/// An entry of [`SavedFiles`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SavedFile {
    /// The number that identifies the file in this browser. For example, file 7 is stored under the key
    /// `kvs-zoo/file/7`, and its URL ends in `#workshop/file/7`.
    pub id: u64,
    /// The time of the last edit, in milliseconds since the Unix epoch.
    pub edited_ms: u64,
    /// The file's name and contents.
    pub file: WorkshopFile,
}

/// The file in the editor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenFile {
    /// The file, as this tab has last read or written it.
    pub file: WorkshopFile,
    /// Where the file was opened from, or last saved to.
    pub origin: FileOrigin,
}

/// Where the file in the editor comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileOrigin {
    /// An unchanged template.
    Template,
    /// A file from a link or a disk that the reader hasn't edited yet.
    Imported,
    /// The saved file with this ID.
    Saved(u64),
    /// A saved file that the reader has deleted. Saving it again restores it.
    Deleted,
}

/// The files that one tab sees.
pub struct SavedFiles {
    storage: Box<dyn BrowserStorage>,
    templates: Vec<Template>,
    /// The files that couldn't be stored, by ID. They are lost when the tab closes.
    unsaved: BTreeMap<u64, SavedFile>,
}

impl SavedFiles {
    /// Opens the files in `storage`. The library contributes some of the templates.
    pub fn new(storage: Box<dyn BrowserStorage>, library: &Library) -> Self {
        Self {
            storage,
            templates: templates(library),
            unsaved: BTreeMap::new(),
        }
    }

    /// Returns the files that a reader can start from.
    pub fn templates(&self) -> &[Template] {
        &self.templates
    }

    /// Returns all files, starting with the most recently edited one.
    pub fn files(&self) -> Vec<SavedFile> {
        let ids = self.stored_ids().into_iter().chain(self.unsaved.keys().copied());
        let mut files: Vec<SavedFile> = ids.filter_map(|id| self.get(id).ok()).collect();
        files.sort_by_key(|saved| Reverse(saved.edited_ms));
        files
    }

    /// Says why a stored file is missing from [`files`](Self::files), if one is.
    pub fn problem(&self) -> Option<OpenFileError> {
        self.stored_ids().into_iter().find_map(|id| self.get(id).err())
    }

    fn stored_ids(&self) -> Vec<u64> {
        let keys = self.storage.keys();
        let ids = keys.iter().filter_map(|key| key.strip_prefix(KEY_PREFIX)?.parse().ok());
        ids.collect()
    }

    fn get(&self, id: u64) -> Result<SavedFile, OpenFileError> {
        if let Some(file) = self.unsaved.get(&id) {
            return Ok(file.clone());
        }
        let text = self.storage.get(&storage_key(id)).ok_or(OpenFileError::NotFound)?;
        let (edited_ms, file) = decode_data(&text).map_err(OpenFileError::Saved)?;
        Ok(SavedFile { id, edited_ms, file })
    }

    /// Opens the most recently edited file, or the first template if there are no files.
    pub fn latest(&self) -> OpenFile {
        match self.files().into_iter().next() {
            Some(SavedFile { id, file, .. }) => OpenFile {
                file,
                origin: FileOrigin::Saved(id),
            },
            None => OpenFile {
                file: self.templates[0].file.clone(),
                origin: FileOrigin::Template,
            },
        }
    }

    /// Opens a file by the part of its address after `workshop/`: `file/ID`, `link/DATA`, or the name of a template. An
    /// empty address opens the [latest](Self::latest) file.
    pub fn open(&self, address: &str) -> Result<OpenFile, OpenFileError> {
        if address.is_empty() {
            return Ok(self.latest());
        }
        match address.split_once('/') {
            Some(("file", id)) => {
                let saved = self.get(id.parse().map_err(|_| OpenFileError::NotFound)?)?;
                Ok(OpenFile {
                    file: saved.file,
                    origin: FileOrigin::Saved(saved.id),
                })
            }
            Some(("link", data)) => {
                let WorkshopFile { name, text, lab } = decode_data(data).map_err(OpenFileError::Link)?;
                // A link can contain anything, so validate its name and text like those of any imported file.
                let file = WorkshopFile {
                    lab,
                    ..WorkshopFile::new(&name, &text)?
                };
                Ok(OpenFile {
                    file,
                    origin: FileOrigin::Imported,
                })
            }
            _ => {
                let template = self
                    .templates
                    .iter()
                    .find(|template| template.address() == address)
                    .ok_or(OpenFileError::UnknownTemplate)?;
                Ok(OpenFile {
                    file: template.file.clone(),
                    origin: FileOrigin::Template,
                })
            }
        }
    }

    /// Saves `file` as the new version of the open file, and updates `open` to match.
    ///
    /// Returns a notice for the reader if the file was saved as a copy, or couldn't be stored.
    pub fn save(&mut self, open: &mut OpenFile, file: WorkshopFile, now_ms: u64) -> Option<&'static str> {
        let existing_id = self.id_if_unchanged(open);
        let has_conflict = existing_id.is_none() && matches!(open.origin, FileOrigin::Saved(_));
        let mut id = existing_id.unwrap_or_else(|| self.new_id(now_ms));

        let was_unsaved = self.unsaved.remove(&id).is_some();
        let is_stored = self.storage.set(&storage_key(id), Some(&encode_data(&(now_ms, &file))));
        if !is_stored {
            // Keep the new version in memory, under a new ID. The storage may still hold the old version under the old
            // ID, and other tabs can edit that.
            if !was_unsaved {
                id = self.new_id(now_ms);
            }
            self.unsaved.insert(
                id,
                SavedFile {
                    id,
                    edited_ms: now_ms,
                    file: file.clone(),
                },
            );
        }
        *open = OpenFile {
            file,
            origin: FileOrigin::Saved(id),
        };

        if !is_stored {
            Some("This browser can't save your file. To keep it, download it or copy a link.")
        } else if has_conflict {
            Some("Another tab has changed this file, so this text is saved as a new one.")
        } else {
            None
        }
    }

    /// Deletes the open file from the storage, unless another tab has changed it. Its text stays in the editor.
    pub fn delete(&mut self, open: &mut OpenFile) {
        if let Some(id) = self.id_if_unchanged(open) {
            self.unsaved.remove(&id);
            // A failure can be ignored: if the storage is blocked, the file was never stored.
            self.storage.set(&storage_key(id), None);
        }
        open.origin = FileOrigin::Deleted;
    }

    /// Returns the ID of the open file, unless another tab has changed or deleted it.
    fn id_if_unchanged(&self, open: &OpenFile) -> Option<u64> {
        let FileOrigin::Saved(id) = open.origin else {
            return None;
        };
        (self.get(id).ok()?.file == open.file).then_some(id)
    }

    /// Returns the first unused ID, counting up from the current time.
    fn new_id(&self, now_ms: u64) -> u64 {
        (now_ms..u64::MAX)
            .find(|id| self.get(*id) == Err(OpenFileError::NotFound))
            .unwrap_or_default()
    }
}

fn storage_key(id: u64) -> String {
    format!("{KEY_PREFIX}{id}")
}
