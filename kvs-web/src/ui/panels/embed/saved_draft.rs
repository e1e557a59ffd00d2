//! Keeps what an author types into the dialog in the tab's session storage, so that it survives a reload.

use std::cell::{Cell, RefCell};

use kvs_sim::schedule::FigurePlace;

use crate::model::guide::GuidedPlayer;
use crate::model::scene_draft::{CardList, SceneDraft, SceneEdits};
use crate::ui::saved::{Area, Entry};

/// The key of the text in "A scene as text", which is stored as it is.
const TEXT_KEY: &str = "kvs-zoo/draft/schedule";

/// The choices for the picture in front, each with the name under which it is stored, and its label.
pub(super) const FIRST_VIEWS: [(&str, FigurePlace, &str); 3] = [
    ("automatic", FigurePlace::Automatic, "Whichever suits the moment"),
    ("figure", FigurePlace::First, "The figure"),
    ("stage", FigurePlace::Second, "The servers"),
];

/// The author's work on a scene. Each change is saved at once.
pub(super) struct SavedDraft {
    /// The scene of the current run. `None` if the run can't be divided into steps.
    pub(super) scene: RefCell<Option<SceneDraft>>,
    /// Each store has edits of its own, so that a scene about another store takes no title or caption from them.
    entry: Entry<SceneEdits>,
    store: String,
    /// The text of each [`CardList`].
    card_texts: RefCell<[String; 3]>,
    has_failed_to_save: Cell<bool>,
}

impl SavedDraft {
    /// Applies the saved edits to the scene of a run. The run of a comparison has no scene.
    pub(super) fn open(run: &GuidedPlayer, is_comparison: bool) -> Self {
        let store = run.player.config().name();
        let saved_text = |list| Area::Session.get(&cards_key(store, list)).unwrap_or_default();
        let draft = Self {
            scene: RefCell::default(),
            entry: Entry::new(Area::Session, format!("kvs-zoo/draft/scene/{store}")),
            store: store.into(),
            card_texts: RefCell::new(CardList::ALL.map(saved_text)),
            has_failed_to_save: Cell::new(false),
        };
        if !is_comparison {
            draft.scene.replace(SceneDraft::with_edits(run, draft.edits()));
        }
        if let Some(scene) = draft.scene.borrow_mut().as_mut() {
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
        if let Some(scene) = self.scene.borrow_mut().as_mut() {
            scene.set_cards(list, &text);
        }
        let is_saved = Area::Session.set(&cards_key(&self.store, list), &text);
        self.has_failed_to_save.set(!is_saved);
        self.card_texts.borrow_mut()[list as usize] = text;
    }

    /// Chooses one of the [`FIRST_VIEWS`] by its name.
    pub(super) fn set_first_view(&self, name: &str) {
        if let Some(scene) = self.scene.borrow_mut().as_mut() {
            scene.shared_place = place_named(name);
        }
        let is_saved = Area::Session.set(&first_view_key(&self.store), name);
        self.has_failed_to_save.set(!is_saved);
    }

    pub(super) fn edits(&self) -> SceneEdits {
        self.entry.load().unwrap_or_default()
    }

    pub(super) fn edit_scene(&self, change: impl FnOnce(&mut SceneDraft)) {
        if let Some(scene) = self.scene.borrow_mut().as_mut() {
            change(scene);
            self.has_failed_to_save.set(!self.entry.save(scene.edits()));
        }
    }

    /// Returns the schedule that the author has typed, if any.
    pub(super) fn own_text() -> Option<String> {
        Area::Session.get(TEXT_KEY).filter(|text| !text.is_empty())
    }

    pub(super) fn set_own_text(&self, text: &str) {
        self.has_failed_to_save.set(!Area::Session.set(TEXT_KEY, text));
    }

    /// Returns a notice for the author if her work can't be saved, or her earlier work can't be read.
    pub(super) fn warning(&self) -> Option<String> {
        if self.has_failed_to_save.get() {
            return Some("This browser can't save your words, so a reload would lose them. Copy the scene.".into());
        }
        let problem = self.entry.problem()?;
        Some(format!(
            "An earlier draft {problem}. It can't be opened here, and stays as it is."
        ))
    }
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
