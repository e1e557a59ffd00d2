//! Decides where servers and people (the clients) stand, and where the lines between them run.
//!
//! Servers and seats depend only on the configuration, the options and the size of the stage, so nothing jumps while a
//! run plays. [`seats`] puts the people at the edges. [`arrangement`] proposes patterns for the servers, and
//! [`card_size`] finds the largest cards with which a pattern fits into the rest.

mod arrangement;
mod card_size;
mod route;
mod seats;

use kvs_process::process::NodeId;
use kvs_process::store::Role;

use self::arrangement::Arrangement;
pub(super) use self::arrangement::is_chain;
pub(super) use self::card_size::CardSize;
pub(super) use self::seats::Seat;
use self::seats::{Seating, Sides};
use super::labels::{Labels, Reach};
use super::view::ClusterView;
use crate::geometry::{Area, Curve, Point, point};

/// The stage is never laid out smaller than this in either direction.
const SIZE_MIN: f64 = 240.0;
/// On a stage that is larger than this, everything grows.
const UNZOOMED_SIZE_MAX: Point = point(1020.0, 440.0);
/// The room between the people and the edge of the stage.
const MARGIN: f64 = 6.0;
/// The room around the servers, for their crowns and buttons, and for a finger that draws a wall.
const CLUSTER_MARGIN: f64 = 14.0;
/// The extra room to try for the messages between people and servers, if the cards can spare it.
const AISLES: [f64; 2] = [56.0, 28.0];
/// The size of a person who stands next to a server.
const VISITOR_SIZE: Point = point(40.0, 40.0);
/// How far messages keep to the right of their link, so that the two directions don't collide.
const LANE_OFFSET: f64 = 6.0;

/// The positions of the nodes.
pub(super) struct Layout {
    /// The number of pixels per unit.
    pub(super) zoom: f64,
    pub(super) whole: Area,
    /// The size of each server's card, or `None` if there are so many servers that they are only dots.
    pub(super) card: Option<CardSize>,
    /// The servers of each shard, if each shard has its own row.
    pub(super) shard_rows: Vec<Vec<NodeId>>,
    pub(super) seats: Vec<Seat>,
    /// The area of each node, indexed by its ID. `None` if the node is hidden.
    areas: Vec<Option<Area>>,
}

impl Layout {
    /// Lays out a stage of `width` by `height` pixels.
    pub(super) fn new(view: &ClusterView<'_>, width: f64, height: f64) -> Self {
        let zoom = (width / UNZOOMED_SIZE_MAX.x).min(height / UNZOOMED_SIZE_MAX.y).max(1.0);
        let whole = Area::from_corner(Point::ORIGIN, width.max(SIZE_MIN) / zoom, height.max(SIZE_MIN) / zoom);

        // If all requests enter through one proxy, the people sit on its side.
        let config = view.config;
        let has_one_entry = config.proxy().is_some() || (config.sharding.is_none() && config.has_role(Role::Proxy));
        let sides = if has_one_entry { Sides::Left } else { Sides::Both };
        let seating = Seating::new(view, sides, whole.shrunk(MARGIN));

        let mut room = seating.room(0.0);
        let candidates = Arrangement::candidates(config, &view.servers, seating.is_below);
        let (arrangement, card) = match CardSize::best(view, &candidates, room) {
            Some((arrangement, card)) => {
                let mut roomier = AISLES.into_iter().map(|aisle| seating.room(aisle));
                room = roomier.find(|room| card.fits(arrangement, *room)).unwrap_or(room);
                (arrangement.clone(), Some(card))
            }
            None => (Arrangement::for_dots(config, &view.servers), None),
        };
        let size = card.map_or_else(|| card_size::dot_size(view.servers.len(), room), CardSize::size);

        let mut areas = vec![None; (config.servers + config.clients) as usize];
        for (server, area) in arrangement.areas(room, size) {
            let size = card.map_or(size, |card| card.of(view, server).size());
            areas[server.index()] = Some(Area::around(area.middle(), size.x, size.y));
        }
        for seat in &seating.seats {
            areas[seat.client.index()] = Some(seat.figure);
        }

        let mut layout = Self {
            zoom,
            whole,
            card,
            shard_rows: arrangement.shard_rows,
            seats: seating.seats,
            areas,
        };
        for &person in &view.people {
            if let Some(area) = view
                .player
                .sim()
                .connection_of(person)
                .and_then(|server| layout.room_beside(server))
            {
                layout.areas[person.index()] = Some(area);
            }
        }
        layout
    }

    /// Finds room for a person whom the reader has moved to `server`.
    fn room_beside(&self, server: NodeId) -> Option<Area> {
        let mut labels = Labels::new(self.whole, self.reserved_areas());
        let middle = labels.place_beside(
            self.area_of(server)?.shrunk(-CLUSTER_MARGIN),
            VISITOR_SIZE,
            Reach::Exact,
        )?;
        Some(Area::around(middle, VISITOR_SIZE.x, VISITOR_SIZE.y))
    }

    /// Returns the area of a server's card or of a person's figure, or `None` if the node is hidden.
    pub(super) fn area_of(&self, node: NodeId) -> Option<Area> {
        *self.areas.get(node.index())?
    }

    /// Returns the areas of those of the nodes that are shown.
    pub(super) fn areas_of(&self, nodes: &[NodeId]) -> Vec<Area> {
        nodes.iter().filter_map(|node| self.area_of(*node)).collect()
    }

    /// Returns the areas that no label may cover. Dots aren't among them, because they would leave no room.
    pub(super) fn reserved_areas(&self) -> Vec<Area> {
        let mut areas = self.obstacles();
        for seat in &self.seats {
            areas.extend([seat.figure, seat.speech]);
            areas.extend(self.area_of(seat.client));
            areas.extend(&seat.buttons);
        }
        areas
    }

    /// Returns the line of the link from one node to another. Returns `None` if one is hidden, or they are the same.
    pub(super) fn link(&self, from: NodeId, to: NodeId) -> Option<Curve> {
        if from > to {
            // Both directions must bend the same way.
            return self.link(to, from).map(Curve::reversed);
        }
        let start = self.area_of(from)?;
        let end = self.area_of(to)?;
        let mut obstacles = self.obstacles();
        if let Some(seat) = self.seats.iter().find(|seat| seat.client == to) {
            obstacles.extend(&seat.buttons);
        }
        (from != to).then(|| route::between(start, end, &obstacles, self.whole))
    }

    /// Returns the line along which messages travel from one node to another.
    pub(super) fn lane(&self, from: NodeId, to: NodeId) -> Option<Curve> {
        let link = self.link(from, to)?;
        let offset = if self.card.is_some() { LANE_OFFSET } else { 0.0 };
        Some(link.moved(link.chord().direction().perpendicular() * offset))
    }

    fn obstacles(&self) -> Vec<Area> {
        match self.card {
            Some(_) => self.areas.iter().flatten().copied().collect(),
            None => Vec::new(),
        }
    }
}
