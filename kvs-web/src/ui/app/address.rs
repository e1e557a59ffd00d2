//! Keeps a run and the page's address in sync. The address says how a run starts, and is updated when the run changes.

use std::rc::Rc;

use gloo_timers::callback::Timeout;
use kvs_sim::Recording;
use yew::prelude::*;

use crate::model::compare::{Runs, Side};
use crate::model::start::Start;
use crate::ui::address::{current_url, push_url, replace_url, set_title, update_address};
use crate::ui::library;
use crate::ui::shared_player::SharedPlayer;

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

/// The title and the URL of a page that has a run to itself.
pub(super) struct AddressBar {
    /// The pending update of the URL. Dropping it cancels the update.
    timer: Option<Timeout>,
    /// The run that is shown although the URL asks for another one. The URL stays until the user changes that run.
    substitute: Option<Recording>,
    /// Shows a warning to the user.
    warn: Callback<AttrValue>,
}

impl AddressBar {
    pub(super) fn new(player: &SharedPlayer, warn: Callback<AttrValue>) -> Self {
        player.runs(update_title);
        Self {
            timer: None,
            substitute: None,
            warn,
        }
    }

    /// Sets whether the URL must be preserved, because the page can't show the run that it asks for.
    pub(super) fn preserve(&mut self, is_preserved: bool, player: &SharedPlayer) {
        self.substitute = is_preserved.then(|| player.read(|player| player.recording().clone()));
        if is_preserved {
            self.timer = None;
        }
    }

    /// Gives the current runs a history entry of their own, so that the browser's Back button leads to `old_link`.
    pub(super) fn add_entry(&mut self, old_link: &str, player: &SharedPlayer) {
        replace_url(&format!("#{old_link}"));
        push_url(&current_url());
        write_link(player, &self.warn);
        self.sync(player);
    }

    pub(super) fn sync(&mut self, player: &SharedPlayer) {
        player.runs(update_title);
        self.timer = None;
        // Keep the URL of a scene. It contains the scene's schedule, which a link to the run would lose.
        if player.guided(|run| run.playthrough().is_some()) {
            return;
        }
        if let Some(substitute) = &self.substitute {
            if player.read(|player| player.recording() == substitute) {
                return;
            }
            // The browser's Back button leads to the preserved URL.
            self.substitute = None;
            push_url(&current_url());
        }

        let player = player.clone();
        let warn = self.warn.clone();
        self.timer = Some(update_address(move || write_link(&player, &warn)));
    }
}

/// Puts the link to the runs into the address bar. If that link wouldn't open, the last one that does stays there.
fn write_link(player: &SharedPlayer, warn: &Callback<AttrValue>) {
    match player.runs(Runs::checked_link) {
        Ok(link) => replace_url(&format!("#{link}")),
        Err(reason) => {
            let warning = format!("A reload would lose the end of this run: {reason}. To save it, open Share.");
            warn.emit(warning.into());
        }
    }
}

/// Sets the page's title to the scene or the store, so that tabs and history entries can be told apart.
fn update_title(runs: &Runs) {
    if runs.is_comparison() {
        return set_title(&runs.titles().join(" and "));
    }
    let run = runs.side(Side::First);
    let scene_title = run.playthrough().and_then(|playthrough| playthrough.scene().title());
    set_title(scene_title.as_deref().unwrap_or(run.player.config().info().title));
}
