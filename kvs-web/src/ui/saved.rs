//! Saves values in the browser. Settings and code go to local storage and last across visits. Drafts go to session
//! storage and last until the tab is closed.
//!
//! Either storage may be blocked or full. A value then stays in memory until the user leaves the page.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::marker::PhantomData;

use js_sys::Object;
use kvs_lesson::share::{Unreadable, decode_data, encode_data};
use serde::Serialize;
use serde::de::DeserializeOwned;
use web_sys::Storage;

thread_local! {
    /// The texts that the browser has refused to store, by key.
    static UNSAVED: RefCell<BTreeMap<String, String>> = RefCell::default();
}

/// One of the browser's two storages.
#[derive(Clone, Copy)]
pub(super) enum Area {
    Local,
    Session,
}

impl Area {
    /// Returns the storage, or `None` if it is missing or blocked.
    pub(super) fn storage(self) -> Option<Storage> {
        let window = web_sys::window()?;
        match self {
            Self::Local => window.local_storage().ok()?,
            Self::Session => window.session_storage().ok()?,
        }
    }

    /// Returns the keys that the browser has stored.
    pub(super) fn keys(self) -> Vec<String> {
        let keys = self.storage().map(|storage| Object::keys(&storage)).unwrap_or_default();
        keys.iter().filter_map(|key| key.as_string()).collect()
    }

    pub(super) fn get(self, key: &str) -> Option<String> {
        let unsaved = UNSAVED.with_borrow(|unsaved| unsaved.get(key).cloned());
        unsaved.or_else(|| self.storage()?.get_item(key).ok()?)
    }

    /// Sets a text. Returns false if it is only kept in memory.
    pub(super) fn set(self, key: &str, text: &str) -> bool {
        let is_stored = self
            .storage()
            .is_some_and(|storage| storage.set_item(key, text).is_ok());
        UNSAVED.with_borrow_mut(|unsaved| {
            if is_stored {
                unsaved.remove(key);
            } else {
                unsaved.insert(key.into(), text.into());
            }
        });
        is_stored
    }
}

/// A value under a key. If that key holds something unreadable, it stays as it is, and a spare key takes its place.
pub(super) struct Entry<T> {
    area: Area,
    key: String,
    value_type: PhantomData<T>,
}

impl<T: Serialize + DeserializeOwned> Entry<T> {
    pub(super) fn new(area: Area, key: String) -> Self {
        Self {
            area,
            key,
            value_type: PhantomData,
        }
    }

    /// Says why the value under the entry's own key can't be read, if it can't.
    pub(super) fn problem(&self) -> Option<Unreadable> {
        decode_data::<T>(&self.area.get(&self.key)?).err()
    }

    pub(super) fn load(&self) -> Option<T> {
        decode_data(&self.area.get(&self.usable_key())?).ok()
    }

    /// Saves a value. Returns false if it is only kept in memory.
    pub(super) fn save(&self, value: &T) -> bool {
        self.area.set(&self.usable_key(), &encode_data(value))
    }

    fn usable_key(&self) -> String {
        let suffix = if self.problem().is_some() { "/spare" } else { "" };
        format!("{}{suffix}", self.key)
    }
}

/// Loads an on/off setting. Returns `None` if it was never saved.
pub fn load_setting(name: &str) -> Option<bool> {
    Some(Area::Local.get(&setting_key(name))? != "0")
}

/// Saves an on/off setting.
pub fn save_setting(name: &str, is_on: bool) {
    // A setting that lasts only for this visit is no loss worth a warning.
    Area::Local.set(&setting_key(name), if is_on { "1" } else { "0" });
}

fn setting_key(name: &str) -> String {
    format!("kvs-zoo/setting/{name}")
}
