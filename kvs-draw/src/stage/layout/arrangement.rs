//! The patterns in which servers can stand: a ring, a tier for each role, a row for each shard, or a grid.
//!
//! The first two sites are at the left and the right end, next to the first two clients. So one stroke cuts off a
//! site together with its client.

use std::f64::consts::{FRAC_PI_2, PI, TAU};

use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Role};

use crate::geometry::{Area, EPSILON, Point, point};

/// No more servers than this get cards.
const CARDS_MAX: usize = 24;
const GRID_COLUMNS_MAX: usize = 7;
/// With more shards than this, the rows of dots stand in several blocks.
const DOT_ROWS_MAX: usize = 8;
/// The greatest distance between neighboring columns. Servers that are farther apart no longer look like a group.
const COLUMN_WIDTH_MAX: f64 = 380.0;

/// The places of the servers, on any scale. Neighbors are about 1 apart.
#[derive(Clone, Default)]
pub(super) struct Arrangement {
    places: Vec<(NodeId, Point)>,
    pub(super) shard_rows: Vec<Vec<NodeId>>,
    /// Whether the pattern says nothing about the store, and is only there to save room.
    pub(super) is_last_resort: bool,
}

impl Arrangement {
    /// Returns the patterns to try for servers with cards, best first.
    pub(super) fn candidates(config: &ClusterConfig, servers: &[NodeId], are_people_below: bool) -> Vec<Self> {
        if servers.len() > CARDS_MAX {
            return Vec::new();
        }
        let tiers = tiers(config, servers);
        let mut candidates = if has_replicated_shards(config) {
            vec![Self::shards(config, servers, usize::MAX, are_people_below)]
        } else if config.has_role(Role::Proxy) && !are_people_below {
            vec![Self::rows(&tiers).turned(), Self::rows(&tiers)]
        } else if tiers.len() > 1 || is_chain(config) {
            vec![Self::rows(&tiers)]
        } else {
            vec![Self::ring(servers, are_people_below)]
        };

        for columns in 2..=GRID_COLUMNS_MAX {
            let rows: Vec<Vec<NodeId>> = servers.chunks(columns).rev().map(<[NodeId]>::to_vec).collect();
            candidates.push(Self {
                is_last_resort: true,
                ..Self::rows(&rows)
            });
        }
        candidates
    }

    /// Returns the pattern for servers that are only dots.
    pub(super) fn for_dots(config: &ClusterConfig, servers: &[NodeId]) -> Self {
        if has_replicated_shards(config) {
            return Self::shards(config, servers, DOT_ROWS_MAX, true);
        }
        // The pattern of a sunflower has the same density everywhere.
        let golden_angle = PI * (3.0 - 5.0_f64.sqrt());
        let mut disc = Self::default();
        for (index, &server) in servers.iter().enumerate() {
            let radius = ((servers.len() - index) as f64).sqrt();
            disc.places
                .push((server, Point::at_angle(PI + index as f64 * golden_angle) * radius));
        }
        disc
    }

    fn ring(servers: &[NodeId], are_people_below: bool) -> Self {
        let step = TAU / servers.len() as f64;
        let radius = if servers.len() == 2 { 0.5 } else { 1.0 };
        let mut ring = Self::default();
        for (index, &server) in servers.iter().enumerate() {
            let mut place = Point::at_angle(step * (index as f64 - 0.5) - FRAC_PI_2) * radius;
            if are_people_below {
                place.y = -place.y;
            }
            ring.places.push((server, place));
        }
        ring
    }

    /// Stacks centered rows from the bottom up.
    fn rows(rows: &[Vec<NodeId>]) -> Self {
        let mut stack = Self::default();
        for (index, row) in rows.iter().enumerate() {
            stack.add_row(row, point(0.0, -(index as f64)));
        }
        stack
    }

    /// Gives each shard a row. Servers that all shards share, such as a proxy, stand on the side of the people.
    fn shards(config: &ClusterConfig, servers: &[NodeId], rows_max: usize, are_people_below: bool) -> Self {
        let size = config.shard_size().unwrap_or(1);
        let shared_from =
            servers.partition_point(|server| ![config.proxy(), config.timestamp_server()].contains(&Some(*server)));
        let (members, shared) = servers.split_at(shared_from);

        let mut shards = Self::default();
        let block_width = f64::from(size + 1);
        for (index, shard) in members.chunk_by(|one, next| one.0 / size == next.0 / size).enumerate() {
            let middle = point((index / rows_max) as f64 * block_width, (index % rows_max) as f64);
            shards.add_row(&by_site(config, shard), middle);
            shards.shard_rows.push(shard.to_vec());
        }

        let rows = shards.shard_rows.len().min(rows_max) as f64;
        if config.proxy().is_some() && shared.len() == 1 && !are_people_below {
            shards.add_row(shared, point(-block_width / 2.0, (rows - 1.0) / 2.0));
        } else {
            shards.add_row(shared, point(0.0, rows));
        }
        shards
    }

    fn add_row(&mut self, servers: &[NodeId], middle: Point) {
        for (column, &server) in servers.iter().enumerate() {
            let x = column as f64 - (servers.len() - 1) as f64 / 2.0;
            self.places.push((server, middle + point(x, 0.0)));
        }
    }

    /// Turns the bottom row into the leftmost column.
    fn turned(mut self) -> Self {
        for (_, place) in &mut self.places {
            *place = place.perpendicular();
        }
        self
    }

    /// Stretches the pattern over `room`, and returns an area of this size for each server.
    pub(super) fn areas(&self, room: Area, size: Point) -> Vec<(NodeId, Area)> {
        let places: Vec<Point> = self.places.iter().map(|(_, place)| *place).collect();
        let extent = Area::enclosing(&places);
        let stretch = |length: f64, extent: f64| if extent < EPSILON { 0.0 } else { length / extent };
        let column_width = stretch(room.width() - size.x, extent.width()).min(COLUMN_WIDTH_MAX);
        let row_height = stretch(room.height() - size.y, extent.height());

        let mut areas = Vec::new();
        for &(server, place) in &self.places {
            let offset = place - extent.middle();
            let middle = room.middle() + point(offset.x * column_width, offset.y * row_height);
            areas.push((server, Area::around(middle, size.x, size.y)));
        }
        areas
    }
}

/// Whether the servers are drawn as a chain, in one row from its head to its tail.
pub(crate) fn is_chain(config: &ClusterConfig) -> bool {
    config.protocol.part().name == "chain" && config.sharding.is_none()
}

fn has_replicated_shards(config: &ClusterConfig) -> bool {
    config.shard_size().is_some_and(|size| size > 1)
}

/// Groups servers by role, in the order in which a request passes through them.
fn tiers(config: &ClusterConfig, servers: &[NodeId]) -> Vec<Vec<NodeId>> {
    const STORAGE: usize = 3;
    let mut tiers = vec![Vec::new(); STORAGE + 2];
    for &server in servers {
        let tier = match config.role(server) {
            Role::Proxy | Role::Client => 0,
            Role::Proposer => 1,
            Role::Acceptor => 2,
            Role::Server | Role::Replica => STORAGE,
            Role::ViewService | Role::TimestampServer => STORAGE + 1,
        };
        tiers[tier].push(server);
    }
    if !is_chain(config) && !config.has_role(Role::Proxy) {
        tiers[STORAGE] = by_site(config, &tiers[STORAGE]);
    }
    if config.has_role(Role::Proxy) && config.has_role(Role::Acceptor) {
        for tier in &mut tiers {
            *tier = by_site(config, tier);
        }
    }
    tiers.retain(|tier| !tier.is_empty());
    tiers
}

/// Orders servers by their site. With four sites, the order is 0, 3, 2, 1.
fn by_site(config: &ClusterConfig, servers: &[NodeId]) -> Vec<NodeId> {
    let mut ordered = servers.to_vec();
    ordered.sort_by_key(|server| {
        // The nth server of each role runs at the nth site.
        let is_earlier_peer = |other: &&NodeId| *other < server && config.role(**other) == config.role(*server);
        let site = servers.iter().filter(is_earlier_peer).count();
        (servers.len() - site) % servers.len()
    });
    ordered
}

#[cfg(test)]
mod tests {
    use super::*;

    fn middles(arrangement: &Arrangement) -> Vec<(f64, f64)> {
        let areas = arrangement.areas(Area::from_corner(Point::ORIGIN, 300.0, 200.0), point(100.0, 40.0));
        areas
            .iter()
            .map(|(_, area)| (area.middle().x.round(), area.middle().y.round()))
            .collect()
    }

    #[test]
    fn the_first_two_servers_of_a_ring_face_the_people_below() {
        let ring = Arrangement::ring(&[0, 1, 2].map(NodeId), true);

        assert_eq!(middles(&ring), [(50.0, 180.0), (250.0, 180.0), (150.0, 20.0)]);
    }

    #[test]
    fn turned_tiers_run_from_left_to_right() {
        let tiers = Arrangement::rows(&[vec![NodeId(0)], vec![NodeId(1), NodeId(2)]]);

        assert_eq!(middles(&tiers.turned()), [(50.0, 100.0), (250.0, 20.0), (250.0, 180.0)]);
    }
}
