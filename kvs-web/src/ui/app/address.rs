//! The methods of [`App`] that keep its run and the page's address in sync. The address says how a run starts, and is
//! updated when the run changes.

use std::rc::Rc;

use yew::prelude::*;

use super::{App, AppLocation, Drawer};
use crate::model::guide::GuidedPlayer;
use crate::model::start::Start;
use crate::ui::address::{set_title, update_address};
use crate::ui::library;

/// A navigation to the URL of a run.
#[derive(Clone)]
pub struct PageVisit {
    /// The number of this visit. Opening the same address again is a new visit, and restarts the run.
    pub number: u32,
    /// How the run starts.
    pub start: Rc<Start>,
    /// One sentence about what was wrong with the address.
    pub error: Option<AttrValue>,
}

impl PartialEq for PageVisit {
    fn eq(&self, other: &Self) -> bool {
        self.number == other.number
    }
}

/// A visit that starts a new run of the default store.
impl Default for PageVisit {
    fn default() -> Self {
        Self {
            number: 0,
            start: Rc::new(Start::with_default_store(library().catalog())),
            error: None,
        }
    }
}

impl App {
    /// Loads the run that a new address names.
    pub(super) fn load_visit(&mut self, ctx: &Context<Self>, visit: &PageVisit) {
        self.change_run(ctx, |run| run.open(&visit.start));
        self.notice.clone_from(&visit.error);
        if self.has_scene() {
            self.drawers.clear();
        }
        if visit.start.opens_search {
            self.drawers = Drawer::FOR_SEARCH.to_vec();
        }
    }

    /// Sets the page's title to the scene or the store, so that tabs and history entries can be told apart.
    pub(super) fn update_title(&self) {
        let title = self.player.guided(|run| {
            let scene_title = run
                .playthrough
                .as_ref()
                .and_then(|playthrough| playthrough.scene().header.title.clone());
            scene_title.unwrap_or_else(|| run.player.config().info().title.into())
        });
        set_title(&title);
    }

    /// Updates the title and the URL to match the run. Does nothing unless the run has the page to itself.
    pub(super) fn sync_address(&mut self, ctx: &Context<Self>) {
        if !matches!(ctx.props().location, AppLocation::Page(_)) {
            return;
        }
        self.update_title();

        self.address_timer = if self.has_scene() {
            // Keep the URL of a scene. It contains the scene's schedule, which a link to the run would lose.
            None
        } else {
            let player = self.player.clone();
            Some(update_address(move || player.guided(GuidedPlayer::link)))
        };
    }
}
