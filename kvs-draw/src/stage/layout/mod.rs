//! Decides where people and servers stand. All lengths are in pixels.
//!
//! The layout depends only on the cluster's configuration, the stage options and the available area, so nothing jumps
//! while a run plays. It is computed from the outside in:
//!
//! 1. [`seats`] puts the people at the sides of the stage, or along its bottom.
//! 2. The latency bar, if there is one, takes the top of the remaining area.
//! 3. [`placement`] fills the rest with servers that are as large as possible. It leaves the shape of each group of
//!    servers, such as a ring, to [`patterns`].

mod patterns;
mod placement;
mod seats;

use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Role};
pub(super) use patterns::is_chain;
pub(super) use seats::{BUBBLE_HEIGHT, Seat};

use super::StageOptions;
use crate::geometry::{Area, Point};

/// The space along the edges of the stage, and between boxes.
const MARGIN: f64 = 8.0;
const LATENCY_BAR_HEIGHT: f64 = 40.0;
/// The distance from a person's center at which messages start and end.
const PERSON_RADIUS: f64 = 28.0;
/// Replaces [`PERSON_RADIUS`] for people below the servers, whose messages have to start above the speech bubble.
const PERSON_WITH_BUBBLE_RADIUS: f64 = 56.0;
const LARGE_SERVER_RADIUS_MIN: f64 = 34.0;

/// The positions of everything on the stage that doesn't move.
pub(super) struct StageLayout {
    /// The area of the whole stage.
    pub(super) whole: Area,
    /// The area that is left for the servers.
    pub(super) cluster: Area,
    /// The radius of a server.
    pub(super) radius: f64,
    /// The first server and the box of each shard. Empty unless shards have several servers.
    pub(super) shards: Vec<(NodeId, Area)>,
    /// Whether each shard's box is a row, with the replicas of each site in a column.
    pub(super) has_rows: bool,
    /// The title and the box of each role, such as the acceptors. Empty unless each role has a column of its own.
    pub(super) layers: Vec<(&'static str, Area)>,
    pub(super) latency_bar: Option<Area>,
    pub(super) seats: Vec<Seat>,
    /// The center of each node, indexed by its ID. None if the node is hidden.
    positions: Vec<Option<Point>>,
    /// The number of servers, including hidden ones. Clients have the IDs after those of the servers.
    server_count: usize,
}

/// A client who needs a seat.
#[derive(Clone, Copy)]
pub(super) struct SeatRequest {
    pub(super) client: NodeId,
    pub(super) button_count: usize,
}

impl StageLayout {
    /// Places `servers` and `people` within `whole`. All other nodes are hidden.
    pub(super) fn new(
        config: &ClusterConfig,
        options: &StageOptions,
        servers: &[NodeId],
        people: &[SeatRequest],
        whole: Area,
    ) -> Self {
        let mut layout = Self {
            whole,
            cluster: whole.shrunk(MARGIN),
            radius: 0.0,
            shards: Vec::new(),
            has_rows: false,
            layers: Vec::new(),
            latency_bar: None,
            seats: Vec::new(),
            positions: vec![None; (config.servers + config.clients) as usize],
            server_count: config.servers as usize,
        };

        let has_layers = options.shows_sites && config.sharding.is_none() && config.has_role(Role::Acceptor);
        if has_layers && layout.has_room_beside(people, 1) {
            // Requests enter at the leftmost layer, so everyone sits on that side.
            layout.seat_beside(people, 1);
        } else if layout.has_room_beside(people, 2) {
            layout.seat_beside(people, 2);
        } else {
            layout.seat_below(people);
        }
        for seat in &layout.seats {
            layout.positions[seat.client.index()] = Some(seat.at);
        }

        if options.shows_latency {
            let bar = Area {
                bottom: layout.cluster.top + LATENCY_BAR_HEIGHT,
                ..layout.cluster
            };
            layout.cluster.top = bar.bottom;
            layout.latency_bar = Some(bar);
        }

        let is_placed = if has_layers {
            layout.try_place_in_layers(config, servers)
        } else if options.shows_sites {
            layout.try_place_in_rows(config, servers)
        } else {
            false
        };
        if !is_placed {
            layout.place_in_grid(config, servers);
        }
        layout
    }

    /// Returns the center of a node; None if it is hidden.
    pub(super) fn position_of(&self, node: NodeId) -> Option<Point> {
        self.positions.get(node.index()).copied().flatten()
    }

    /// Returns the distance from a node's center at which its messages start and end.
    pub(super) fn radius_of(&self, node: NodeId) -> f64 {
        if node.index() < self.server_count {
            self.radius
        } else if self.seats.first().is_some_and(|seat| seat.is_below_servers) {
            PERSON_WITH_BUBBLE_RADIUS
        } else {
            PERSON_RADIUS
        }
    }

    /// Returns the part of the stage below the latency bar, or the whole stage if there is no bar.
    pub(super) fn below_bar(&self) -> Area {
        Area {
            top: self.latency_bar.map_or(self.whole.top, |bar| bar.bottom - MARGIN / 2.0),
            ..self.whole
        }
    }

    /// Whether servers are drawn as plain dots, because they are too small to show their names.
    pub(super) fn has_dots(&self) -> bool {
        self.radius < placement::NAMED_RADIUS_MIN
    }

    /// Whether servers have room for two values, and for longer texts.
    pub(super) fn has_large_servers(&self) -> bool {
        self.radius >= LARGE_SERVER_RADIUS_MIN
    }
}
