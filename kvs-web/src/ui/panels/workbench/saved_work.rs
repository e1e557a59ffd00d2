//! Saves the reader's work on one exercise in the browser's local storage.
//!
//! The keys of an exercise share a prefix:
//!
//! - `kvs-zoo/book({path})/hole/{store}/{scene}/` in the book at that path, whose "Start over" deletes them.
//! - `kvs-zoo/guest/hole/{store}/{scene}/{function}/` on any other page.
//! - `kvs-zoo/hole/{store}/{slug}/` for work that version 1 of this layout has saved. It may belong to any page of the
//!   origin, so it is read, but never changed.
//!
//! The prefix is followed by one of these:
//!
//! - `code/{random ID}`: a version of the code. Only the browser tab that has created a version ever writes to it, so
//!   two tabs can't overwrite each other's work.
//! - `rule`: the answer that the reader has kept, which the chapter's later exercises build on.
//! - `attack`: the moves with which the reader has won the puzzle.

use std::collections::BTreeMap;

use js_sys::{Date, Math};
use kvs_lesson::scene::Scene;
use kvs_lesson::share::{Unreadable, decode_data, encode_data};
use kvs_lesson::workbench::{Answer, slug_of_name};
use kvs_search::moves::Move;
use serde::Serialize;
use serde::de::DeserializeOwned;
use web_sys::Url;

use crate::ui::address::current_url;
use crate::ui::saved::{Area, Entry};
use crate::ui::{document, library};

/// Reads and writes the storage keys of one exercise.
pub(super) struct SavedWork {
    keys: ExerciseKeys,
    /// All known versions of the reader's code, by storage key. Includes any that couldn't be written to local storage.
    versions: BTreeMap<String, CodeVersion>,
    /// The key of the version that the next edit overwrites. If `None`, the next edit starts a new version.
    current_key: Option<String>,
    /// Why a version couldn't be loaded.
    version_problem: Option<Unreadable>,
}

struct CodeVersion {
    /// The time of the last edit, in milliseconds since the Unix epoch.
    edited_ms: f64,
    answer: Answer,
}

impl SavedWork {
    /// Opens the work on the exercise with this name, which is that of `scene`, or another rule of its chapter.
    pub(super) fn new(scene: &Scene, name: &str) -> Self {
        let mut work = Self {
            keys: ExerciseKeys::new(scene, name),
            versions: BTreeMap::new(),
            current_key: None,
            version_problem: None,
        };
        work.load_versions();
        work
    }

    /// Reads the versions that were saved on earlier visits or by other browser tabs.
    pub(super) fn load_versions(&mut self) {
        let code_prefixes: Vec<String> = self.keys.with_suffix("code/").collect();
        for key in Area::Local.keys() {
            if !code_prefixes.iter().any(|prefix| key.starts_with(prefix)) {
                continue;
            }
            match Area::Local.get(&key).map(|text| decode_data(&text)) {
                Some(Ok((edited_ms, answer))) => {
                    self.versions.insert(key, CodeVersion { edited_ms, answer });
                }
                Some(Err(problem)) => self.version_problem = Some(problem),
                None => {}
            }
        }
    }

    /// Returns a notice for the reader if some of the saved work can't be read.
    pub(super) fn warning(&self) -> Option<String> {
        let problem = self
            .version_problem
            .or_else(|| self.keys.problem::<Option<Answer>>("rule"))
            .or_else(|| self.keys.problem::<Vec<Move>>("attack"))?;
        Some(format!(
            "Some of your saved work on this exercise {problem}. It can't be opened here, and stays as it is."
        ))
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
            .get_or_insert_with(|| format!("{}code/{:x}", self.keys.prefix, Math::random().to_bits()));
        let edited_ms = Date::now();
        let is_saved = Area::Local.set(key, &encode_data(&(edited_ms, &answer)));
        self.versions.insert(key.clone(), CodeVersion { edited_ms, answer });
        is_saved
    }

    /// Preserves the current version as it is. The next edit will start a new version.
    pub(super) fn finish_version(&mut self) {
        self.current_key = None;
    }

    /// Saves the answer that the chapter's later exercises build on, which they read with [`kept_rule`]. Returns false
    /// if the storage is blocked or full.
    pub(super) fn save_rule(&self, answer: Option<&Answer>) -> bool {
        self.keys.save("rule", &answer.cloned())
    }

    /// Returns the moves with which the reader has won the puzzle.
    pub(super) fn attack(&self) -> Option<Vec<Move>> {
        self.keys.load("attack")
    }

    /// Saves the moves with which the reader has won the puzzle.
    pub(super) fn save_attack(&self, moves: &[Move]) {
        // If the storage is blocked or full, the reader gets a warning as soon as she types.
        self.keys.save("attack", &moves.to_vec());
    }
}

/// Returns the answer that the reader has kept for the rule with this name in the chapter of `scene`, if any.
pub(super) fn kept_rule(scene: &Scene, name: &str) -> Option<Answer> {
    ExerciseKeys::new(scene, name).load("rule").flatten()
}

/// The prefixes of the keys of one exercise.
struct ExerciseKeys {
    prefix: String,
    /// The prefix in version 1 of the layout. `None` once the reader has started this book over.
    earlier_prefix: Option<String>,
}

impl ExerciseKeys {
    fn new(scene: &Scene, name: &str) -> Self {
        let store = library().written_name(scene.config());
        let earlier_prefix = format!("kvs-zoo/hole/{store}/{}/", slug_of_name(name));
        let Some(book) = book_path() else {
            return Self {
                prefix: format!("kvs-zoo/guest/hole/{store}/{name}/{}/", function_of_hole(scene)),
                earlier_prefix: Some(earlier_prefix),
            };
        };

        // `kvs-web/memory/storage.js` has the same keys.
        let has_started_over = Area::Local.get(&format!("kvs-zoo/book({book})/started-over")).is_some();
        Self {
            prefix: format!("kvs-zoo/book({book})/hole/{store}/{name}/"),
            earlier_prefix: (!has_started_over).then_some(earlier_prefix),
        }
    }

    /// Returns the keys that end with `suffix`, the current one first.
    fn with_suffix(&self, suffix: &'static str) -> impl Iterator<Item = String> {
        let prefixes = [&self.prefix].into_iter().chain(&self.earlier_prefix);
        prefixes.map(move |prefix| format!("{prefix}{suffix}"))
    }

    fn load<T: Serialize + DeserializeOwned>(&self, suffix: &'static str) -> Option<T> {
        self.with_suffix(suffix)
            .find_map(|key| Entry::new(Area::Local, key).load())
    }

    fn problem<T: Serialize + DeserializeOwned>(&self, suffix: &'static str) -> Option<Unreadable> {
        self.with_suffix(suffix)
            .find_map(|key| Entry::<T>::new(Area::Local, key).problem())
    }

    fn save<T: Serialize + DeserializeOwned>(&self, suffix: &str, value: &T) -> bool {
        Entry::new(Area::Local, format!("{}{suffix}", self.prefix)).save(value)
    }
}

/// Returns the path of the book that this page belongs to, or `None` if it isn't a page of our book.
fn book_path() -> Option<String> {
    let meta = document()?.query_selector("meta[name=kvs-zoo-book]").ok()??;
    let root = Url::new_with_base(&meta.get_attribute("content")?, &current_url()).ok()?;
    Some(root.pathname())
}

/// Returns what tells two exercises with the same title apart. The rules of a chapter find each other by title alone.
fn function_of_hole(scene: &Scene) -> &str {
    let hole = scene.header.listing.as_ref().and_then(|listing| listing.hole.as_ref());
    match hole {
        Some(hole) if scene.header.chapter_role.is_none() => &hole.lines.function,
        _ => "rules",
    }
}
