//! A reader's saved work on one hole.
//!
//! Each version has its own key in the browser's storage, and only the tab that has begun it ever writes to it. So no
//! other tab, link or suggestion can replace it.

use std::cell::RefCell;
use std::collections::BTreeMap;

use js_sys::{Date, Math, Object};
use kvs_lesson::share::{decode_data, encode_data};
use kvs_lesson::workbench::Answer;
use kvs_sim::moves::Move;

use crate::ui::saved::local_storage;

thread_local! {
    /// The rules that the storage has refused, by key. They carry over until the reader leaves the page.
    static UNSAVED_RULES: RefCell<BTreeMap<String, Option<Answer>>> = RefCell::default();
}

/// Returns the answer that the reader's program has in the hole of a scene.
pub(super) fn kept_rule(store: &str, scene: &str) -> Option<Answer> {
    let key = prefix(store, scene) + "rule";
    let unsaved = UNSAVED_RULES.with_borrow(|rules| rules.get(&key).cloned());
    unsaved.or_else(|| decode_data(&local_storage()?.get_item(&key).ok()??))?
}

fn prefix(store: &str, scene: &str) -> String {
    format!("kvs-zoo/hole/{store}/{scene}/")
}

pub(super) struct Versions {
    /// The beginning of all keys.
    prefix: String,
    /// The versions by key, each with the time of its last edit in milliseconds. This works without storage, too.
    all: BTreeMap<String, (f64, Answer)>,
    /// The key of the version that the next edit changes. None if that begins a new one.
    open: Option<String>,
}

impl Versions {
    pub(super) fn new(store: &str, scene: &str) -> Self {
        let mut versions = Self { prefix: prefix(store, scene), all: BTreeMap::new(), open: None };
        versions.load();
        versions
    }

    /// Reads the versions of earlier visits and of other tabs.
    pub(super) fn load(&mut self) {
        let (Some(memory), prefix) = (local_storage(), format!("{}code/", self.prefix)) else { return };
        for key in Object::keys(&memory).iter().filter_map(|key| key.as_string()).filter(|key| key.starts_with(&prefix))
        {
            let saved = memory.get_item(&key).ok().flatten().and_then(|text| decode_data::<(f64, Answer)>(&text));
            // A full storage has refused the latest edits.
            if let Some(saved) = saved.filter(|saved| self.all.get(&key).is_none_or(|known| known.0 < saved.0)) {
                self.all.insert(key, saved);
            }
        }
    }

    /// Returns each text once, the latest first.
    pub(super) fn latest_first(&self) -> Vec<&Answer> {
        let mut all: Vec<&(f64, Answer)> = self.all.values().collect();
        all.sort_by(|one, other| other.0.total_cmp(&one.0));
        let mut distinct = Vec::new();
        for (_, answer) in all {
            if !distinct.contains(&answer) {
                distinct.push(answer);
            }
        }
        distinct
    }

    /// Saves an edit. Returns false if it will be gone with the tab.
    pub(super) fn save(&mut self, answer: Answer) -> bool {
        let key = self.open.get_or_insert_with(|| format!("{}code/{:x}", self.prefix, Math::random().to_bits()));
        let version = (Date::now(), answer);
        let is_saved = local_storage().is_some_and(|memory| memory.set_item(key, &encode_data(&version)).is_ok());
        self.all.insert(key.clone(), version);
        is_saved
    }

    /// Keeps the present version as it is.
    pub(super) fn close(&mut self) {
        self.open = None;
    }

    /// Saves the [answer of the reader's program](kept_rule). Returns false if it will be gone with the page.
    pub(super) fn keep_rule(&self, answer: Option<Answer>) -> bool {
        let key = format!("{}rule", self.prefix);
        let is_saved = local_storage().is_some_and(|memory| memory.set_item(&key, &encode_data(&answer)).is_ok());
        UNSAVED_RULES.with_borrow_mut(|rules| if is_saved { rules.remove(&key) } else { rules.insert(key, answer) });
        is_saved
    }

    /// Returns the moves with which the reader has won the puzzle.
    pub(super) fn attack(&self) -> Option<Vec<Move>> {
        decode_data(&local_storage()?.get_item(&format!("{}attack", self.prefix)).ok()??)
    }

    /// Saves those moves. Does nothing if the storage is blocked or full.
    pub(super) fn save_attack(&self, moves: &[Move]) {
        if let Some(memory) = local_storage() {
            let _refused = memory.set_item(&format!("{}attack", self.prefix), &encode_data(&moves));
        }
    }
}
