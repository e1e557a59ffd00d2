//! Synchronizes the run and the page's address: the address sets how a run starts, and is updated when the run changes.

use std::rc::Rc;

use yew::prelude::*;

use super::{App, Drawer, Place};
use crate::model::guide::GuidedPlayer;
use crate::model::start::Start;
use crate::ui::library;
use crate::ui::root::update_address;

/// A visit through an address that names a run.
#[derive(Clone)]
pub struct Arrival {
    /// The number of this visit. Opening the same address again is a new visit, and restarts the run.
    pub number: u32,
    /// How the run starts.
    pub start: Rc<Start>,
    /// One sentence about what was wrong with the address.
    pub trouble: Option<AttrValue>,
}

impl PartialEq for Arrival {
    fn eq(&self, other: &Self) -> bool {
        self.number == other.number
    }
}

/// A visit through an empty address.
impl Default for Arrival {
    fn default() -> Self {
        Self { number: 0, start: Rc::new(Start::with_default_store(library().catalog())), trouble: None }
    }
}

pub(crate) fn name_page(title: &str) {
    if let Some(document) = web_sys::window().and_then(|window| window.document()) {
        document.set_title(&format!("{title} – KVS Zoo"));
    }
}

impl App {
    /// Loads the run that a new address names.
    pub(super) fn arrive(&mut self, ctx: &Context<Self>, arrival: &Arrival) {
        self.change(ctx, |run| run.visit(&arrival.start));
        self.notice.clone_from(&arrival.trouble);
        if self.has_scene() {
            self.drawers.clear();
        }
        if arrival.start.searches {
            self.drawers = vec![Drawer::Search, Drawer::Options];
        }
    }

    /// Sets the page's title to the scene or the store, so that tabs and history entries can be told apart.
    pub(super) fn name_page(&self) {
        name_page(&self.store.guided(|run| {
            let store = || run.player.config().info().title.into();
            run.playthrough.as_ref().and_then(|reading| reading.scene().header.title.clone()).unwrap_or_else(store)
        }));
    }

    pub(super) fn follow_with_address(&mut self, ctx: &Context<Self>) {
        if !matches!(ctx.props().place, Place::Page(_)) {
            return;
        }
        self.name_page();
        let store = self.store.clone();
        // The address of a scene stays: it contains the schedule.
        self.address_timer = (!self.has_scene()).then(|| update_address(move || store.guided(GuidedPlayer::link)));
    }
}
