//! Keeps what an author types into the dialog in the tab's session storage, so that it survives a reload.

use std::cell::{Cell, RefCell};

use kvs_sim::schedule::FigurePlace;

use crate::model::guide::GuidedPlayer;
use crate::model::scene_draft::{CardList, DraftError, SceneDraft, SceneEdits, SceneEditsV1};
use crate::ui::saved::{Area, Entry};

/// The key of the text in "A scene as text", which is stored as it is.
const TEXT_KEY: &str = "kvs-zoo/draft/schedule";
/// The key of the [origin](SavedDraft::origin) of that text.
const TEXT_ORIGIN_KEY: &str = "kvs-zoo/draft/schedule-origin";

/// The choices for the picture in front, each with the name under which it is stored, and its label.
pub(super) const FIRST_VIEWS: [(&str, FigurePlace, &str); 3] = [
    ("automatic", FigurePlace::Automatic, "Whichever suits the moment"),
    ("figure", FigurePlace::First, "The figure"),
    ("stage", FigurePlace::Second, "The servers"),
];

/// The author's work on a scene. Each change is saved at once.
pub(super) struct SavedDraft {
    /// The scene of the current run.
    pub(super) scene: RefCell<Result<SceneDraft, DraftError>>,
    /// Each store has edits of its own, so that a scene about another store takes no title or caption from them.
    entry: Entry<SceneEdits>,
    /// Is read as long as `entry` is empty, and never written.
    entry_v1: Entry<SceneEditsV1>,
    store: String,
    /// The text of each [`CardList`].
    card_texts: RefCell<[String; 3]>,
    has_failed_to_save: Cell<bool>,
}

impl SavedDraft {
    /// Applies the saved edits to the scene of a run.
    pub(super) fn open(run: &GuidedPlayer) -> Self {
        let store = run.player.config().name();
        let saved_text = |list| Area::Session.get(&cards_key(store, list)).unwrap_or_default();
        let entry = Entry::new(Area::Session, format!("kvs-zoo/draft/scene-2/{store}"));
        let entry_v1 = Entry::new(Area::Session, format!("kvs-zoo/draft/scene/{store}"));
        let draft = Self {
            scene: RefCell::new(SceneDraft::with_edits(run, load(&entry, &entry_v1))),
            entry,
            entry_v1,
            store: store.into(),
            card_texts: RefCell::new(CardList::ALL.map(saved_text)),
            has_failed_to_save: Cell::new(false),
        };
        if let Ok(scene) = draft.scene.borrow_mut().as_mut() {
            for list in CardList::ALL {
                scene.set_cards(list, &draft.card_text(list));
            }
            scene.shared_place = place_named(&Area::Session.get(&first_view_key(store)).unwrap_or_default());
        }
        draft
    }

    pub(super) fn card_text(&self, list: CardList) -> String {
        self.card_texts.borrow()[list as usize].clone()
    }

    pub(super) fn set_card_text(&self, list: CardList, text: String) {
        if let Ok(scene) = self.scene.borrow_mut().as_mut() {
            scene.set_cards(list, &text);
        }
        let is_saved = Area::Session.set(&cards_key(&self.store, list), &text);
        self.has_failed_to_save.set(!is_saved);
        self.card_texts.borrow_mut()[list as usize] = text;
    }

    /// Chooses one of the [`FIRST_VIEWS`] by its name.
    pub(super) fn set_first_view(&self, name: &str) {
        if let Ok(scene) = self.scene.borrow_mut().as_mut() {
            scene.shared_place = place_named(name);
        }
        let is_saved = Area::Session.set(&first_view_key(&self.store), name);
        self.has_failed_to_save.set(!is_saved);
    }

    pub(super) fn edits(&self) -> SceneEdits {
        load(&self.entry, &self.entry_v1)
    }

    pub(super) fn edit_scene(&self, change: impl FnOnce(&mut SceneDraft)) {
        if let Ok(scene) = self.scene.borrow_mut().as_mut() {
            change(scene);
            self.has_failed_to_save.set(!self.entry.save(scene.edits()));
        }
    }

    /// Returns the schedule that the author has typed, if any.
    pub(super) fn own_text() -> Option<String> {
        Area::Session.get(TEXT_KEY).filter(|text| !text.is_empty())
    }

    /// Saves the author's text. If it is her first change, the text is about this run.
    pub(super) fn set_own_text(&self, text: &str, run: &GuidedPlayer) {
        if Self::own_text().is_none() {
            self.confirm_own_text(run);
        }
        self.has_failed_to_save.set(!Area::Session.set(TEXT_KEY, text));
    }

    /// Notes that the author wants her text as it is, whatever she has played and chosen up to now.
    pub(super) fn confirm_own_text(&self, run: &GuidedPlayer) {
        // If this is lost, she is only asked again.
        Area::Session.set(TEXT_ORIGIN_KEY, &self.origin(run));
    }

    /// Whether the author has a text of her own, and has changed the run or the form since.
    pub(super) fn is_own_text_outdated(&self, run: &GuidedPlayer) -> bool {
        Self::own_text().is_some() && Area::Session.get(TEXT_ORIGIN_KEY) != Some(self.origin(run))
    }

    /// Identifies all that the text of a scene is made from.
    fn origin(&self, run: &GuidedPlayer) -> String {
        let fingerprint = self.edits().fingerprint(run);
        let first_view = Area::Session.get(&first_view_key(&self.store)).unwrap_or_default();
        format!("{fingerprint}/{first_view}/{}", self.card_texts.borrow().join("/"))
    }

    /// Returns a notice for the author if her work can't be saved, or her earlier work can't be read.
    pub(super) fn warning(&self) -> Option<String> {
        if self.has_failed_to_save.get() {
            return Some("This browser can't save your words, so a reload would lose them. Copy the scene.".into());
        }
        let problem = self.entry.problem().or_else(|| self.entry_v1.problem())?;
        Some(format!(
            "An earlier draft {problem}. It can't be opened here, and stays as it is."
        ))
    }
}

fn load(entry: &Entry<SceneEdits>, entry_v1: &Entry<SceneEditsV1>) -> SceneEdits {
    let migrated = || entry_v1.load().map(SceneEdits::from);
    entry.load().or_else(migrated).unwrap_or_default()
}

/// Returns the key of a list's text, which is stored as it is.
fn cards_key(store: &str, list: CardList) -> String {
    format!("kvs-zoo/draft/cards/{store}/{}", list.name())
}

fn first_view_key(store: &str) -> String {
    format!("kvs-zoo/draft/first-view/{store}")
}

fn place_named(name: &str) -> FigurePlace {
    let view = FIRST_VIEWS.into_iter().find(|(known, ..)| *known == name);
    view.map(|(_, place, _)| place).unwrap_or_default()
}
