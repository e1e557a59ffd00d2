//! Spreads the rendering of panels over several frames.
//!
//! Rendering all panels at once would make the animation stutter. So the [groups of panels](PanelGroup) are divided
//! into [`BATCHES`] *batches*, which take turns while the run plays. A frame renders at most one batch, and the other
//! groups reuse their cached HTML. After a user's action, all groups render. While only time passes, most skip turns.

use std::cell::{Cell, RefCell};

use yew::Html;

use super::Drawer;
use crate::model::compare::Stride;

/// Panels that render together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PanelGroup {
    /// The time controls.
    Time,
    /// The line with the verdict.
    Verdict,
    /// The words above the stage.
    Caption,
    /// The line below the stage.
    Suggestion,
    /// The figure beside the stage.
    Figure,
    /// The buttons above the figure of the hash ring.
    Shards,
    /// The tabs of the stores.
    Stores,
    /// The menu of tools.
    Tools,
    /// The contents of an open drawer.
    Drawer(Drawer),
    /// The link from a chapter to the playground.
    PlaygroundLink,
}

/// The number of batches that take turns.
pub(super) const BATCHES: u32 = 4;

/// A group that contains a link to the run is only rendered once every this many batches. Such links are slow to
/// compute, since they can encode a whole run.
const BATCHES_PER_LINK_UPDATE: u32 = 8 * BATCHES;

/// While only time passes, the words about a run hardly change. They then render once in this many turns.
const QUIET_TURNS: u32 = 4;

/// The HTML of each group as it was last rendered. It uses cells because Yew's `view` only gets `&self`.
#[derive(Default)]
pub(super) struct PanelCache {
    batches_started: u32,
    /// How far the runs had come when the current batch started, and how many batches before it have seen the same.
    strides: [Stride; 2],
    quiet_batches: u32,
    /// Whether the cached HTML may be reused. If not, the next render updates all groups.
    is_valid: Cell<bool>,
    cached: RefCell<Vec<(PanelGroup, Html)>>,
}

impl PanelCache {
    /// Returns the HTML of `group`. Calls `render` if it is the group's turn to update, or if nothing is cached for it.
    /// Otherwise reuses the cached HTML.
    pub(super) fn render(&self, group: PanelGroup, render: impl FnOnce() -> Html) -> Html {
        if !self.is_due(group)
            && let Some((_, html)) = self.cached.borrow().iter().find(|(other, _)| *other == group)
        {
            return html.clone();
        }

        let html = render();
        let mut cached = self.cached.borrow_mut();
        cached.retain(|(other, _)| *other != group);
        cached.push((group, html.clone()));
        html
    }

    /// Whether the next render updates this group.
    pub(super) fn is_due(&self, group: PanelGroup) -> bool {
        if !self.is_valid.get() {
            return true;
        }

        let batch = match group {
            PanelGroup::Drawer(Drawer::Share | Drawer::Embed) | PanelGroup::PlaygroundLink => {
                return self.batches_started.is_multiple_of(BATCHES_PER_LINK_UPDATE);
            }
            // Only the reader changes the store.
            PanelGroup::Stores => return false,
            PanelGroup::Time | PanelGroup::Drawer(Drawer::Events) => 0,
            PanelGroup::Figure | PanelGroup::Shards => 1,
            PanelGroup::Verdict | PanelGroup::Tools | PanelGroup::Drawer(_) => 2,
            PanelGroup::Caption | PanelGroup::Suggestion => 3,
        };
        self.batches_started % BATCHES == batch
    }

    pub(super) fn next_batch(&mut self, strides: [Stride; 2]) {
        self.batches_started = self.batches_started.wrapping_add(1);
        self.quiet_batches = if strides == self.strides {
            self.quiet_batches.saturating_add(1)
        } else {
            0
        };
        self.strides = strides;
    }

    /// Whether the current batch is worth a render.
    pub(super) fn has_news(&self, has_figure: bool) -> bool {
        if self.is_due(PanelGroup::Time) {
            true
        } else if self.is_due(PanelGroup::Figure) {
            has_figure
        } else {
            self.quiet_batches < BATCHES || (self.batches_started / BATCHES).is_multiple_of(QUIET_TURNS)
        }
    }

    /// Makes the next render update all groups.
    pub(super) fn invalidate_all(&mut self) {
        self.is_valid.set(false);
    }

    /// Records that the cache is up to date, so that the next render only updates the groups that are due.
    pub(super) fn finish_render(&self) {
        self.is_valid.set(true);
    }
}
