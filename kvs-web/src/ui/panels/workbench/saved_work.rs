//! Saves the reader's work on one exercise in the browser's local storage.
//!
//! All keys start with `kvs-zoo/hole/{store}/{scene}/`, which is followed by one of these:
//!
//! - `code/{random ID}`: a version of the code. Only the browser tab that has created a version ever writes to it, so
//!   two tabs can't overwrite each other's work.
//! - `rule`: the answer that the reader has kept, which the chapter's later exercises build on.
//! - `attack`: the moves with which the reader has won the puzzle.

use std::cell::RefCell;
use std::collections::BTreeMap;

use js_sys::{Date, Math, Object};
use kvs_lesson::share::{decode_data, encode_data};
use kvs_lesson::workbench::Answer;
use kvs_sim::moves::Move;

use crate::ui::saved::local_storage;

thread_local! {
    /// The answers that couldn't be written to local storage, by storage key. Keeping them here lets later exercises
    /// use them until the reader leaves the page.
    static UNSAVED_RULES: RefCell<BTreeMap<String, Option<Answer>>> = RefCell::default();
}

/// Reads and writes the storage keys of one exercise.
pub(super) struct SavedWork {
    key_prefix: String,
    /// All known versions of the reader's code, by storage key. Includes any that couldn't be written to local storage.
    versions: BTreeMap<String, CodeVersion>,
    /// The key of the version that the next edit overwrites. If `None`, the next edit starts a new version.
    current_key: Option<String>,
}

struct CodeVersion {
    /// The time of the last edit, in milliseconds since the Unix epoch.
    edited_ms: f64,
    answer: Answer,
}

impl SavedWork {
    pub(super) fn new(store: &str, scene: &str) -> Self {
        let mut work = Self {
            key_prefix: key_prefix(store, scene),
            versions: BTreeMap::new(),
            current_key: None,
        };
        work.load_versions();
        work
    }

    /// Reads the versions that were saved on earlier visits or by other browser tabs.
    pub(super) fn load_versions(&mut self) {
        let Some(storage) = local_storage() else { return };
        let code_prefix = self.key("code/");

        for key in Object::keys(&storage).iter() {
            let Some(key) = key.as_string().filter(|key| key.starts_with(&code_prefix)) else {
                continue;
            };
            let Some((edited_ms, answer)) = read_item(&key).and_then(|text| decode_data(&text)) else {
                continue;
            };

            // Only load the stored version if it is newer. The one in memory can have later edits that weren't saved
            // because the storage was full.
            let is_newer = self.versions.get(&key).is_none_or(|known| known.edited_ms < edited_ms);
            if is_newer {
                self.versions.insert(key, CodeVersion { edited_ms, answer });
            }
        }
    }

    /// Returns the saved versions without duplicates, starting with the most recently edited.
    pub(super) fn latest_first(&self) -> Vec<&Answer> {
        let mut versions: Vec<&CodeVersion> = self.versions.values().collect();
        versions.sort_by(|one, other| other.edited_ms.total_cmp(&one.edited_ms));

        let mut distinct = Vec::new();
        for CodeVersion { answer, .. } in versions {
            if !distinct.contains(&answer) {
                distinct.push(answer);
            }
        }
        distinct
    }

    /// Saves `answer` as the current version. Returns false if the storage is blocked or full.
    pub(super) fn save_edit(&mut self, answer: Answer) -> bool {
        let key = self
            .current_key
            .get_or_insert_with(|| format!("{}code/{:x}", self.key_prefix, Math::random().to_bits()));
        let edited_ms = Date::now();
        let is_saved = write_item(key, &encode_data(&(edited_ms, &answer)));
        self.versions.insert(key.clone(), CodeVersion { edited_ms, answer });
        is_saved
    }

    /// Preserves the current version as it is. The next edit will start a new version.
    pub(super) fn finish_version(&mut self) {
        self.current_key = None;
    }

    /// Saves the answer that the chapter's later exercises build on, which they read with [`kept_rule`]. Returns false
    /// if the storage is blocked or full.
    pub(super) fn save_rule(&self, answer: Option<Answer>) -> bool {
        let key = self.key("rule");
        let is_saved = write_item(&key, &encode_data(&answer));
        UNSAVED_RULES.with_borrow_mut(|rules| {
            if is_saved {
                rules.remove(&key);
            } else {
                rules.insert(key, answer);
            }
        });
        is_saved
    }

    /// Returns the moves with which the reader has won the puzzle.
    pub(super) fn attack(&self) -> Option<Vec<Move>> {
        decode_data(&read_item(&self.key("attack"))?)
    }

    /// Saves the moves with which the reader has won the puzzle. Does nothing if the storage is blocked or full.
    pub(super) fn save_attack(&self, moves: &[Move]) {
        write_item(&self.key("attack"), &encode_data(&moves));
    }

    fn key(&self, suffix: &str) -> String {
        format!("{}{suffix}", self.key_prefix)
    }
}

/// Returns the answer that the reader has kept for the exercise in `scene`, if any.
pub(super) fn kept_rule(store: &str, scene: &str) -> Option<Answer> {
    let key = key_prefix(store, scene) + "rule";
    if let Some(unsaved) = UNSAVED_RULES.with_borrow(|rules| rules.get(&key).cloned()) {
        return unsaved;
    }
    decode_data::<Option<Answer>>(&read_item(&key)?).flatten()
}

fn key_prefix(store: &str, scene: &str) -> String {
    format!("kvs-zoo/hole/{store}/{scene}/")
}

fn read_item(key: &str) -> Option<String> {
    local_storage()?.get_item(key).ok()?
}

/// Writes a value to local storage. Returns false if the storage is blocked or full.
fn write_item(key: &str, value: &str) -> bool {
    local_storage().is_some_and(|storage| storage.set_item(key, value).is_ok())
}
