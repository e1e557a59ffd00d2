//! The run that the playground opens with.
//!
//! A [`Start`] can come from the address bar ([`route`](super::route)), from the attributes of an element
//! ([`embed`](super::embed)), or from a store's [opening](super::zoo::opening).

use std::rc::Rc;

use kvs_lesson::scene::Scene;
use kvs_lesson::share::{self, Presentation, ShareError};
use kvs_player::{Fingerprint, Speed};
use kvs_process::store::{Catalog, Figure};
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
