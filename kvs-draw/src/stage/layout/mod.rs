//! Decides where servers and people (the clients) stand. All lengths are in pixels.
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
use placement::Placement;
pub(super) use placement::{RoleBox, ServerBoxes, ShardBox};
pub(super) use seats::{BUBBLE_HEIGHT, Seat};
use seats::{Seating, Sides};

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
    pub(super) server_radius: f64,
    pub(super) boxes: ServerBoxes,
    pub(super) latency_bar: Option<Area>,
    pub(super) seats: Vec<Seat>,
    /// The center of each node, indexed by its ID. None if the node is hidden.
    positions: Vec<Option<Point>>,
    /// The number of servers, including hidden ones. Clients have the IDs after those of the servers.
    server_count: usize,
}

/// A client that needs a place on the stage, and the number of its request buttons.
#[derive(Clone, Copy)]
pub(super) struct SeatRequest {
    pub(super) client: NodeId,
    pub(super) button_count: usize,
}

impl StageLayout {
    /// Places `servers` and `people` within `node_area`, a part of the `whole` stage. All other nodes are hidden.
    pub(super) fn new(
        config: &ClusterConfig,
        options: &StageOptions,
        servers: &[NodeId],
        people: &[SeatRequest],
        whole: Area,
        node_area: Area,
    ) -> Self {
        let wants_role_columns = options.shows_sites && config.sharding.is_none() && config.has_role(Role::Acceptor);
        // With a column for each role, requests enter at the leftmost one, so the people should sit on that side.
        let sides = if wants_role_columns { Sides::Left } else { Sides::Both };
        let Seating { seats, remaining } = Seating::new(people, sides, node_area.shrunk(MARGIN), whole.width());

        let latency_bar = options.shows_latency.then_some(Area {
            bottom: remaining.top + LATENCY_BAR_HEIGHT,
            ..remaining
        });
        let cluster = Area {
            top: latency_bar.map_or(remaining.top, |bar| bar.bottom),
            ..remaining
        };

        let preferred = if wants_role_columns {
            Placement::role_columns(config, servers, cluster)
        } else if options.shows_sites {
            Placement::shard_rows(config, servers, cluster)
        } else {
            None
        };
        let placement = preferred.unwrap_or_else(|| Placement::shard_grid(config, servers, cluster));

        let mut positions = vec![None; (config.servers + config.clients) as usize];
        for seat in &seats {
            positions[seat.client.index()] = Some(seat.at);
        }
        for (server, at) in placement.positions {
            positions[server.index()] = Some(at);
        }
        Self {
            whole,
            cluster,
            server_radius: placement.radius,
            boxes: placement.boxes,
            latency_bar,
            seats,
            positions,
            server_count: config.servers as usize,
        }
    }

    /// Returns the center of a node; None if it is hidden.
    pub(super) fn position_of(&self, node: NodeId) -> Option<Point> {
        self.positions.get(node.index()).copied().flatten()
    }

    /// Returns the distance from a node's center at which its messages start and end.
    pub(super) fn radius_of(&self, node: NodeId) -> f64 {
        if node.index() < self.server_count {
            self.server_radius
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

    pub(super) fn has_role_columns(&self) -> bool {
        matches!(self.boxes, ServerBoxes::RoleColumns(_))
    }

    pub(super) fn has_shard_rows(&self) -> bool {
        matches!(self.boxes, ServerBoxes::ShardRows(_))
    }

    pub(super) fn has_shard_boxes(&self) -> bool {
        matches!(self.boxes, ServerBoxes::ShardRows(_) | ServerBoxes::ShardGrid(_))
    }

    /// Whether servers are drawn as plain dots, because they are too small to show their names.
    pub(super) fn servers_are_dots(&self) -> bool {
        self.server_radius < placement::NAMED_RADIUS_MIN
    }

    /// Whether servers have room for two values, and for longer texts.
    pub(super) fn has_large_servers(&self) -> bool {
        self.server_radius >= LARGE_SERVER_RADIUS_MIN
    }
}
