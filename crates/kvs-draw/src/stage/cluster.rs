//! A run at its current moment, together with the places of its nodes.

use std::rc::Rc;

use kvs_player::Player;

use super::layout::Layout;
use super::options::StageOptions;
use super::view::ClusterView;
use crate::Selection;
use crate::geometry::{Area, Point};

/// The room that a menu leaves free around the middle of a link, for a message.
const MESSAGE_WIDTH: f64 = 120.0;

/// The current moment of a run, laid out in a rectangle.
pub struct Stage<'a> {
    pub(super) view: ClusterView<'a>,
    pub(super) layout: Rc<Layout>,
}

/// The places of a stage's nodes, which an animation keeps for as long as it keeps their cards.
pub struct Placement(Rc<Layout>);

impl<'a> Stage<'a> {
    /// Lays out the player's current moment in an area of `width` by `height` pixels.
    pub fn new(player: &'a Player, options: &'a StageOptions, width: f64, height: f64) -> Self {
        let view = ClusterView::new(player, options);
        let layout = Rc::new(Layout::new(&view, width, height));
        Self { view, layout }
    }

    /// Like [`new`](Self::new), but leaves the nodes where an earlier stage of the same run had them.
    pub fn with_placement(player: &'a Player, options: &'a StageOptions, placement: &Placement) -> Self {
        Self {
            view: ClusterView::new(player, options),
            layout: placement.0.clone(),
        }
    }

    /// Returns the places of the nodes, for [`with_placement`](Self::with_placement).
    pub fn placement(&self) -> Placement {
        Placement(self.layout.clone())
    }

    /// Returns the height of the stage in pixels.
    pub fn height(&self) -> f64 {
        self.layout.whole.height() * self.layout.zoom
    }

    /// Returns the center of the selected part and half its width, or `None` if it isn't on the stage.
    pub fn place_of(&self, selection: Selection) -> Option<(Point, f64)> {
        let between = |from, to| {
            let route = self.layout.route(from, to)?;
            Some(Area::around(route.at(route.length() / 2.0), MESSAGE_WIDTH, 0.0))
        };
        let area = match selection {
            Selection::Nothing => return None,
            Selection::Node(node) => self.layout.area_of(node)?,
            Selection::Link(one, other) => between(one, other)?,
            Selection::Message(id) => {
                let (from, to, _) = self.view.player.message(id)?;
                between(from, to)?
            }
        };
        Some((area.middle() * self.layout.zoom, area.width() / 2.0 * self.layout.zoom))
    }
}
