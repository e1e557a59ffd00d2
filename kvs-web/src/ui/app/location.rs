//! Where an [`App`](super::App) is shown, and how its run starts there.

use kvs_player::Changes;
use web_sys::Element;
use yew::prelude::*;

use super::PageVisit;
use super::anomaly_card::load_stop_setting;
use crate::model::compare::Side;
use crate::model::front;
use crate::model::guide::GuidedPlayer;
use crate::ui::frame::prefers_reduced_motion;
use crate::ui::library;
use crate::ui::shared_player::SharedPlayer;

/// The most work that a command does right away. The rest is left to later frames, so that the tab doesn't freeze.
const WORK_LIMIT: u64 = 2_000;

/// Where a run is shown, and how it starts.
#[derive(Clone, PartialEq)]
pub enum AppLocation {
    /// The run has a page to itself, and the URL says how the run starts.
    Page(PageVisit),
    /// Embedded in a chapter.
    Chapter(Box<Embedding>),
    /// On the front page, as its introductory puzzle.
    Front,
}

/// The properties of an embedded playground.
#[derive(Clone, PartialEq)]
pub struct Embedding {
    /// The player, shared with the JavaScript code that embedded the playground.
    pub player: SharedPlayer,
    /// The address of the playground's own page.
    pub page: AttrValue,
    /// The element that contains the app. Key events are handled there only.
    pub root: Element,
    /// Called after every change.
    pub on_change: Callback<Changes>,
}

/// Properties of [`App`](super::App).
#[derive(Clone, PartialEq, Properties)]
pub struct AppProps {
    /// Where the run is shown.
    pub location: AppLocation,
}

/// A new run on its own page.
impl Default for AppProps {
    fn default() -> Self {
        Self {
            location: AppLocation::Page(PageVisit::default()),
        }
    }
}

impl AppProps {
    pub(super) fn embedding(&self) -> Option<&Embedding> {
        match &self.location {
            AppLocation::Page(_) | AppLocation::Front => None,
            AppLocation::Chapter(embedding) => Some(embedding),
        }
    }
}

/// Returns the player for a new app, with the user's preferences applied and its run or scene started.
pub(super) fn start_player(location: &AppLocation) -> SharedPlayer {
    let catalog = library().catalog();
    let player = match location {
        AppLocation::Chapter(embedding) => embedding.player.clone(),
        AppLocation::Page(visit) => SharedPlayer::new(GuidedPlayer::for_page(&visit.start, catalog)),
        AppLocation::Front => SharedPlayer::new(GuidedPlayer::from_start(&front::puzzle(library()), catalog)),
    };

    player.guided_mut(|run| {
        run.preferences.reduces_motion = prefers_reduced_motion();
        run.preferences.stops_at_anomalies = load_stop_setting();
    });
    // Ignore the result: opening a run in a new player can't fail.
    let _changes = match location {
        AppLocation::Chapter(_) | AppLocation::Front => player.guided_mut(|run| run.begin([])),
        AppLocation::Page(visit) => player.runs_mut(|runs| runs.open(&visit.start)),
    };
    for side in Side::BOTH {
        player.on(side).write(|player| player.set_work_limit(WORK_LIMIT));
    }
    player
}
