//! A reader's saved files.
//!
//! A template, a link and a file from a disk get a new ID with their first edit. So does a file that another tab has
//! changed meanwhile. Nothing but the reader's own edit ever replaces a text.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::{Template, WorkshopFile, templates};
use crate::library::Library;
use crate::share::{decode_data, encode_data};

const PREFIX: &str = "kvs-zoo/file/";

/// The browser's local storage, which all tabs share.
pub trait BrowserStorage {
    /// Returns all keys.
    fn keys(&self) -> Vec<String>;
    /// Returns the value of a key.
    fn get(&self, key: &str) -> Option<String>;
    /// Sets or removes a value. Returns false if the storage is blocked or full.
    fn set(&self, key: &str, value: Option<&str>) -> bool;
}

/// A file on a [`SavedFiles`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SavedFile {
    /// Its number in addresses.
    pub id: u64,
    /// The time of its last edit, in milliseconds since 1970.
    pub edited_ms: u64,
    /// The file.
    pub file: WorkshopFile,
}

/// The file in the editor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenFile {
    /// The file, as this tab has last read or written it.
    pub file: WorkshopFile,
    /// Where it comes from.
    pub origin: FileOrigin,
}

/// Where the file in the editor comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileOrigin {
    /// An unchanged template.
    Template,
    /// An unchanged file of a link or a disk.
    Outside,
    /// The file with this ID on the shelf.
    Shelf(u64),
    /// It was on the shelf. Saving brings it back.
    Deleted,
}

/// The files that one tab sees.
pub struct SavedFiles {
    storage: Box<dyn BrowserStorage>,
    templates: Vec<Template>,
    /// The files that the storage has refused.
    unsaved: BTreeMap<u64, SavedFile>,
}

impl SavedFiles {
    /// Takes the storage, and the templates of a library.
    pub fn new(storage: Box<dyn BrowserStorage>, library: &Library) -> Self {
        Self { storage, templates: templates(library), unsaved: BTreeMap::new() }
    }

    /// Returns the files with which a reader can begin.
    pub fn templates(&self) -> &[Template] {
        &self.templates
    }

    /// Returns all files, the latest first.
    pub fn files(&self) -> Vec<SavedFile> {
        let keys = self.storage.keys();
        let ids = keys.iter().filter_map(|key| key.strip_prefix(PREFIX)?.parse().ok());
        let mut files: Vec<SavedFile> = ids.chain(self.unsaved.keys().copied()).filter_map(|id| self.get(id)).collect();
        files.sort_unstable_by_key(|saved| Reverse(saved.edited_ms));
        files
    }

    fn get(&self, id: u64) -> Option<SavedFile> {
        self.unsaved.get(&id).cloned().or_else(|| {
            let (edited_ms, file) = decode_data(&self.storage.get(&format!("{PREFIX}{id}"))?)?;
            Some(SavedFile { id, edited_ms, file })
        })
    }

    /// Returns the latest file, or else the first template.
    pub fn latest(&self) -> OpenFile {
        match self.files().into_iter().next() {
            Some(SavedFile { id, file, .. }) => OpenFile { file, origin: FileOrigin::Shelf(id) },
            None => OpenFile { file: self.templates[0].file.clone(), origin: FileOrigin::Template },
        }
    }

    /// Opens the part of an address after `workshop/`: nothing, `file/ID`, `link/DATA`, or the name of a template.
    /// The error is a sentence for the reader.
    pub fn open(&self, address: &str) -> Result<OpenFile, &'static str> {
        match address.split_once('/') {
            None if address.is_empty() => Ok(self.latest()),
            Some(("file", id)) => {
                let saved = id.parse().ok().and_then(|id| self.get(id));
                let saved = saved.ok_or("This browser doesn't have that file. To share one, use “Copy a link”.")?;
                Ok(OpenFile { file: saved.file, origin: FileOrigin::Shelf(saved.id) })
            }
            Some(("link", data)) => {
                let WorkshopFile { name, text, lab } =
                    decode_data(data).ok_or("The file in this link is damaged or too long.")?;
                Ok(OpenFile {
                    file: WorkshopFile { lab, ..WorkshopFile::new(&name, &text)? },
                    origin: FileOrigin::Outside,
                })
            }
            _ => {
                let template = self.templates.iter().find(|template| template.address() == address);
                Ok(OpenFile {
                    file: template.ok_or("The Workshop has no such template.")?.file.clone(),
                    origin: FileOrigin::Template,
                })
            }
        }
    }

    /// Saves a change of the open file. Returns a sentence if the reader must know how that has gone.
    pub fn save(&mut self, open: &mut OpenFile, file: WorkshopFile, now_ms: u64) -> Option<&'static str> {
        let own = self.unchanged(open);
        let mut saved = SavedFile { id: own.unwrap_or_else(|| self.new_id(now_ms)), edited_ms: now_ms, file };
        let was_unsaved = self.unsaved.remove(&saved.id).is_some();
        let notice = if self.storage.set(&format!("{PREFIX}{}", saved.id), Some(&encode_data(&(now_ms, &saved.file)))) {
            let has_forked = own.is_none() && matches!(open.origin, FileOrigin::Shelf(_));
            has_forked.then_some("Another tab has changed this file, so this text is saved as a new one.")
        } else {
            // Other tabs may go on with the stored text.
            if !was_unsaved {
                saved.id = self.new_id(now_ms);
            }
            self.unsaved.insert(saved.id, saved.clone());
            Some("This browser can't save your file. To keep it, download it or copy a link.")
        };
        *open = OpenFile { file: saved.file, origin: FileOrigin::Shelf(saved.id) };
        notice
    }

    /// Takes the open file off the shelf. It stays in the editor.
    pub fn delete(&mut self, open: &mut OpenFile) {
        if let Some(id) = self.unchanged(open) {
            self.unsaved.remove(&id);
            // A storage that is blocked has never had the file.
            self.storage.set(&format!("{PREFIX}{id}"), None);
        }
        open.origin = FileOrigin::Deleted;
    }

    /// Returns the ID of the open file, unless another tab has changed or deleted it.
    fn unchanged(&self, open: &OpenFile) -> Option<u64> {
        let FileOrigin::Shelf(id) = open.origin else { return None };
        (self.get(id)?.file == open.file).then_some(id)
    }

    fn new_id(&self, now_ms: u64) -> u64 {
        (now_ms..u64::MAX).find(|id| self.get(*id).is_none()).unwrap_or_default()
    }
}
