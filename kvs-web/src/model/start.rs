//! The run that the playground opens with.
//!
//! A [`Start`] can come from the address bar ([`route`](super::route)), from the attributes of an element
//! ([`embed`](super::embed)), or from a store's [opening](super::zoo::opening).

use std::rc::Rc;

use kvs_lesson::scene::Scene;
use kvs_lesson::share::{self, Presentation, ShareError};
use kvs_player::{Fingerprint, Speed};
use kvs_process::store::{Catalog, Figure, Store};
use kvs_process::time::Time;
use kvs_sim::Recording;

use super::zoo::opening::Opening;

/// The seed of a new run, unless an attribute chooses another.
pub(super) const DEFAULT_SEED: u64 = 1;

/// A run, the moment at which it opens, and how it is presented.
#[derive(Clone, Debug, PartialEq)]
pub struct Start {
    /// The run.
    pub recording: Recording,
    /// The run that it is compared with, if any.
    pub second: Option<Recording>,
    /// The opening that supplies the buttons and the first caption, unless that is the opening of a store.
    pub opening: Option<Rc<Opening>>,
    /// The instant shown first.
    pub at: Time,
    /// How many steps to go back after executing everything that happens at the instant `at`. This lets a run open
    /// between two events of the same instant.
    pub steps_back: u32,
    /// The fingerprints that the run and the second run had at the instant `at` when their link was made.
    pub fingerprints: [Option<Fingerprint>; 2],
    /// The scene to play, if any. In that case, `recording` is the first run of the scene, as its author wrote it.
    pub scene: Option<Rc<Scene>>,
    /// The playback speed.
    pub speed: Speed,
    /// Whether the run plays without a click.
    pub autoplay: bool,
    /// The figure below the stage of a scene. Without a scene, it is shown in place of the stage.
    pub figure: Option<Figure>,
    /// The nodes and kinds of messages that the pictures leave out.
    pub hidden: Vec<String>,
    /// Whether the code that has just run is shown below the picture.
    pub shows_code: bool,
    /// Whether to open the panels for the options and the search for a counterexample.
    pub opens_search: bool,
    /// Whether an embedded `<kvs-zoo>` element shows the menus for choosing and composing a store.
    pub is_zoo: bool,
}

impl Start {
    pub(super) fn new(recording: Recording, at: Time) -> Self {
        Self {
            recording,
            second: None,
            opening: None,
            at,
            steps_back: 0,
            fingerprints: [None; 2],
            scene: None,
            speed: Speed::default(),
            autoplay: false,
            figure: None,
            hidden: Vec::new(),
            shows_code: false,
            opens_search: false,
            is_zoo: false,
        }
    }

    /// Returns the run of an opening, at the moment at which the reader takes over.
    pub fn after(opening: &Opening) -> Self {
        Self {
            figure: opening.header.figure,
            autoplay: true,
            ..Self::new(opening.recording.clone(), opening.end)
        }
    }

    /// Like [`after`](Self::after), for an opening that no store has, and that [`Opening::recognize`] can't find.
    pub(super) fn with_own_opening(opening: Opening) -> Self {
        let start = Self::after(&opening);
        Self {
            hidden: opening.header.hidden.clone(),
            opening: Some(opening.into()),
            ..start
        }
    }

    /// Puts a second run beside this one.
    pub(super) fn versus(self, second: Recording) -> Self {
        Self {
            second: Some(second),
            figure: None,
            is_zoo: true,
            ..self
        }
    }

    /// Returns a new run of the default store.
    pub fn with_default_store(catalog: &Catalog) -> Self {
        Self::new(
            Recording::new(catalog.default_store().config(), DEFAULT_SEED),
            Time::ZERO,
        )
    }

    /// Parses a link made by the Share button.
    pub(crate) fn from_link(link: &str, catalog: &Catalog) -> Result<Self, ShareError> {
        let (recording, at) = share::decode(link, catalog)?;
        let Presentation {
            steps_back,
            figure,
            hidden,
            fingerprint,
        } = Presentation::decode(link)?;
        Ok(Self {
            steps_back,
            figure,
            hidden,
            fingerprints: [fingerprint, None],
            ..Self::new(recording, at)
        })
    }

    pub(super) fn from_scene(scene: Rc<Scene>) -> Self {
        let (recording, end) = scene.first_run();
        let start = Self::new(recording.clone(), end);
        Self {
            figure: scene.header.figure,
            hidden: scene.header.hidden.clone(),
            shows_code: scene.header.code.is_some(),
            scene: Some(scene),
            ..start
        }
    }
}

/// Returns the run with which the zoo opens a store: its opening, or a new run if it has none.
pub fn preset_start(store: &Store, catalog: &Catalog) -> Start {
    let start = match Opening::new(store, catalog) {
        Some(opening) => Start::after(&opening),
        None => Start::new(Recording::new(store.config(), DEFAULT_SEED), Time::ZERO),
    };
    Start { is_zoo: true, ..start }
}
