//! While the run plays, the panels render in turn, so that no frame takes long.

use std::cell::RefCell;

use yew::Html;

/// Panels that render together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PanelGroup {
    /// The time controls.
    Time,
    /// The messages in flight.
    Messages,
    /// The program of the user's own store.
    Program,
    /// Requests and guarantees.
    Requests,
    /// The state of the servers.
    Servers,
    /// The timeline and the event log.
    Below,
    /// The links to the run, which take long to compute.
    Share,
    /// The link to a comparison, which contains the program.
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
    are_in_turn: bool,
    shown: [RefCell<Html>; 8],
}

impl Turns {
    /// Starts the next turn.
    pub(super) fn next(&mut self) {
        self.number = self.number.wrapping_add(1);
    }

    /// Whether the next rendering changes this group.
    pub(super) fn is_due(&self, group: PanelGroup) -> bool {
        let turn = match group {
            PanelGroup::Time | PanelGroup::Messages => 0,
            PanelGroup::Requests => 1,
            PanelGroup::Servers | PanelGroup::Program => 2,
            PanelGroup::Below => 3,
            PanelGroup::Share | PanelGroup::Comparison => {
                return !self.are_in_turn || self.number.is_multiple_of(LINK_EVERY);
            }
        };
        !self.are_in_turn || self.number % TURNS == turn
    }

    /// Renders all groups next time, and from then on in turn.
    pub(super) fn render_all(&mut self) {
        self.are_in_turn = false;
    }

    /// Called after each rendering.
    pub(super) fn rendered(&mut self) {
        self.are_in_turn = true;
    }

    /// Renders a group if it is due. Otherwise, returns what was shown last.
    pub(super) fn show(&self, group: PanelGroup, render: impl FnOnce() -> Html) -> Html {
        let mut shown = self.shown[group as usize].borrow_mut();
        if self.is_due(group) {
            *shown = render();
        }
        shown.clone()
    }
}
