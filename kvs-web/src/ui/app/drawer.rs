//! Drawers are the optional panels beside the stage. Several can be open at once, with the newest on top.

use web_sys::Element;

use crate::model::start::Start;

/// A panel that the user opens.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Drawer {
    /// The type of the store, and all options.
    Options,
    /// All guarantees.
    Guarantees,
    /// The stores to compare this one with.
    Versus,
    /// All kinds of requests, and the replies.
    Requests,
    /// The state of the servers.
    Servers,
    /// The event log.
    Events,
    /// The code that has just run.
    Code,
    /// The search for a run that breaks a guarantee.
    Search,
    /// The link to the run.
    Share,
    /// The dialog that makes a scene or a tag of this run, for another page.
    Embed,
    /// The help.
    Help,
}

impl Drawer {
    /// The drawer's name in `data-drawer`, and in the `data-testid` of its button.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Options => "options",
            Self::Guarantees => "guarantees",
            Self::Versus => "versus",
            Self::Requests => "requests",
            Self::Servers => "servers",
            Self::Events => "events",
            Self::Code => "code",
            Self::Search => "search",
            Self::Share => "share",
            Self::Embed => "embed",
            Self::Help => "help",
        }
    }

    pub(super) fn label(self) -> &'static str {
        match self {
            Self::Options => "Options",
            Self::Guarantees => "Guarantees",
            Self::Versus => "Compare with…",
            Self::Requests => "More requests",
            Self::Servers => "Inspect servers",
            Self::Events => "Events",
            Self::Code => "Code",
            Self::Search => "Search for a failure",
            Self::Share => "Share",
            Self::Embed => "Embed",
            Self::Help => "Help",
        }
    }

    /// Whether the drawer is a dialog, which takes the focus by itself and has its own button to close it.
    pub(super) fn is_dialog(self) -> bool {
        matches!(self, Self::Embed | Self::Help)
    }
}

/// The open drawers, the newest first.
#[derive(Default)]
pub(super) struct Drawers {
    pub(super) open: Vec<Drawer>,
}

impl Drawers {
    /// Opens or closes drawers to suit a run that has just been opened.
    pub(super) fn prepare_for(&mut self, start: &Start) {
        if start.opens_search {
            self.open = vec![Drawer::Search, Drawer::Options];
        } else if start.scene.is_some() || start.second.is_some() {
            self.close_all();
        }
    }

    pub(super) fn is_open(&self, drawer: Drawer) -> bool {
        self.open.contains(&drawer)
    }

    /// Opens a drawer above the others. Returns the selector of the element that should get the focus.
    pub(super) fn open(&mut self, drawer: Drawer) -> Option<&'static str> {
        self.close(drawer);
        self.open.insert(0, drawer);
        let selector = if drawer == Drawer::Code { ".code" } else { ".drawer" };
        (!drawer.is_dialog()).then_some(selector)
    }

    pub(super) fn close(&mut self, drawer: Drawer) {
        self.open.retain(|open| *open != drawer);
    }

    pub(super) fn close_all(&mut self) {
        self.open.clear();
    }

    pub(super) fn close_newest(&mut self) {
        if let Some(&newest) = self.open.first() {
            self.close(newest);
        }
    }

    /// Closes the drawer that is shown in this element.
    pub(super) fn close_element(&mut self, element: &Element) {
        let name = element.get_attribute("data-drawer");
        self.open.retain(|open| Some(open.name()) != name.as_deref());
    }
}
