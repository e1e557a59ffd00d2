//! A run at its current moment, together with the places of its nodes.

use std::rc::Rc;

use kvs_layout::cluster::Moment;
use kvs_player::Player;

use super::layout::Layout;
use super::options::StageOptions;
use super::places::Places;
use super::view::ClusterView;
use crate::Selection;
use crate::geometry::{Area, Point};

/// The room that a menu leaves free around the middle of a link, for a message.
const MESSAGE_WIDTH: f64 = 120.0;

/// The current moment of a run, laid out at some width.
pub struct Stage<'a> {
    pub(super) view: ClusterView<'a>,
    pub(super) layout: Rc<Layout>,
    /// The contents of the cards and the links.
    pub(super) moment: Rc<Moment>,
    /// The height of the room that the stage was asked to fill, in pixels.
    pub(super) room_height: f64,
}

impl<'a> Stage<'a> {
    /// Lays out the player's current moment on its own. The stage is `width` pixels wide. It fills `height`, and is
    /// higher if its content needs that.
    pub fn new(player: &'a Player, options: &'a StageOptions, width: f64, height: f64) -> Self {
        Self::within(&Places::without_forecast(), player, options, width, height)
    }

    /// Like [`new`](Self::new), but with room for the moments to come. Each later stage that is given the same `places`
    /// leaves everything where it is, unless its moment has outgrown them.
    pub fn within(places: &Places, player: &'a Player, options: &'a StageOptions, width: f64, height: f64) -> Self {
        let view = ClusterView::new(player, options);
        let (layout, moment) = places.fit(&view, width, height);
        Self {
            view,
            layout,
            moment,
            room_height: height,
        }
    }

    /// Returns the last stage [`within`](Self::within) these places, with its cards as they were. That is much quicker,
    /// and enough for gestures and for moving messages.
    pub fn resume(places: &Places, player: &'a Player, options: &'a StageOptions) -> Option<Self> {
        let view = ClusterView::new(player, options);
        let (layout, moment) = places.last(&view)?;
        Some(Self {
            room_height: layout.places.size().height * layout.zoom,
            view,
            layout,
            moment,
        })
    }

    /// Returns the height of the stage in pixels.
    pub fn height(&self) -> f64 {
        self.layout.places.size().height * self.layout.zoom
    }

    /// Returns the height in pixels that the stage needs with its smallest type.
    pub fn least_height(&self) -> f64 {
        self.layout.least_height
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
