//! The places of a stage, in the simulator's terms: `kvs_layout` knows only the indices of nodes.

use kvs_layout::Rect;
use kvs_layout::cluster::ClusterLayout;
use kvs_process::process::NodeId;

use super::detail::Detail;
use super::route::Route;
use super::story::{KeySlots, Roster};
use crate::geometry::{Area, Point};

/// Where the nodes stand, and where messages travel.
pub(super) struct Layout {
    pub(super) places: ClusterLayout,
    pub(super) roster: Roster,
    pub(super) keys: KeySlots,
    pub(super) detail: Detail,
    /// Whether the usual links have wires of their own, which straight walls can cross.
    pub(super) has_wires: bool,
    /// The height in pixels that the content needs with the smallest type.
    pub(super) least_height: f64,
    /// The number of pixels per unit.
    pub(super) zoom: f64,
}

impl Layout {
    pub(super) fn whole(&self) -> Area {
        self.places.size().to_rect().into()
    }

    /// Whether the servers are cards, and not only dots.
    pub(super) fn has_cards(&self) -> bool {
        self.detail > Detail::Dots
    }

    /// Returns the area of a node's card or dot, or `None` if the node is hidden.
    pub(super) fn area_of(&self, node: NodeId) -> Option<Area> {
        Some(self.places.area_of(self.roster.index_of(node)?).into())
    }

    /// Returns the areas of those of the nodes that are shown, each with the room for its note.
    pub(super) fn areas_of(&self, nodes: &[NodeId]) -> Vec<Area> {
        let indices = self.roster.indices_of(nodes).into_iter();
        indices.map(|index| self.places.footprint_of(index).into()).collect()
    }

    /// Returns the route from one node to another. Returns `None` if one is hidden, or they are the same.
    pub(super) fn route(&self, from: NodeId, to: NodeId) -> Option<Route> {
        let [from, to] = self.roster.pair_of(from, to)?;
        let corners: Vec<Point> = self.places.route(from, to).into_iter().map(Point::from).collect();
        Route::new(&corners)
    }
}

impl From<kvs_layout::Point> for Point {
    fn from(kvs_layout::Point { x, y }: kvs_layout::Point) -> Self {
        Self { x, y }
    }
}

impl From<Point> for kvs_layout::Point {
    fn from(Point { x, y }: Point) -> Self {
        Self { x, y }
    }
}

impl From<Rect> for Area {
    fn from(area: Rect) -> Self {
        Self::from_corner(area.origin().into(), area.width(), area.height())
    }
}
