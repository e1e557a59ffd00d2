//! While the run plays, the panels render in turn, so that no frame takes long.

use std::cell::{Cell, RefCell};

use yew::Html;

use super::Drawer;

/// Panels that render together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PanelGroup {
    /// The time controls.
    Time,
    /// The messages in flight.
    Messages,
    /// The line with the verdict.
    Verdict,
    /// The line above the stage.
    Caption,
    /// The guarantees and the numbers.
    Overview,
    /// The figure beside the network.
    Figure,
    /// The buttons of the ring.
    Shards,
    /// The steps of the request that is followed.
    Request,
    /// The buttons below the stage.
    Experiments,
    Drawer(Drawer),
    /// The link from a chapter to the page, which takes long to compute.
    Origin,
    /// The link to a comparison, which can contain a reader's code.
    Comparison,
}

/// The number of turns until all groups but those with links have rendered once.
pub(super) const TURNS: u32 = 4;

/// The number of turns between two updates of a link.
const LINK_EVERY: u32 = 8 * TURNS;

/// The panels as they were last rendered, and whose turn it is.
#[derive(Default)]
pub(super) struct Turns {
    number: u32,
    /// Whether only the groups whose turn it is render. If the user has changed something, all do.
    are_in_turn: Cell<bool>,
    shown: RefCell<Vec<(PanelGroup, Html)>>,
}

impl Turns {
    pub(super) fn next(&mut self) {
        self.number = self.number.wrapping_add(1);
    }

    /// Whether the next rendering changes this group.
    pub(super) fn is_due(&self, group: PanelGroup) -> bool {
        let turn = match group {
            PanelGroup::Drawer(Drawer::Share | Drawer::Embed) | PanelGroup::Origin | PanelGroup::Comparison => {
                return !self.are_in_turn.get() || self.number.is_multiple_of(LINK_EVERY);
            }
            PanelGroup::Time | PanelGroup::Messages | PanelGroup::Drawer(Drawer::Events) => 0,
            PanelGroup::Figure | PanelGroup::Shards | PanelGroup::Overview => 1,
            PanelGroup::Verdict | PanelGroup::Experiments | PanelGroup::Drawer(_) => 2,
            PanelGroup::Request | PanelGroup::Caption => 3,
        };
        !self.are_in_turn.get() || self.number % TURNS == turn
    }

    /// Renders all groups next time, and from then on in turn.
    pub(super) fn render_all(&mut self) {
        self.are_in_turn.set(false);
    }

    /// Called after each rendering.
    pub(super) fn rendered(&self) {
        self.are_in_turn.set(true);
    }

    /// Renders a group if it is due. Otherwise, returns what was shown last.
    pub(super) fn show(&self, group: PanelGroup, render: impl FnOnce() -> Html) -> Html {
        let index = self.shown.borrow().iter().position(|(shown, _)| *shown == group);
        if let Some(index) = index.filter(|_| !self.is_due(group)) {
            return self.shown.borrow()[index].1.clone();
        }
        let html = render();
        let mut shown = self.shown.borrow_mut();
        shown.retain(|(shown, _)| *shown != group);
        shown.push((group, html.clone()));
        html
    }
}
