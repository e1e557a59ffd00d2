//! Arranges a group of servers within a rectangle: as a ring, as a disc, in tiers by role, or in a row by site.
//!
//! The patterns use coordinates from -1 to 1, which [`Area::at`] converts to pixels. They only place the centers of
//! the servers, so the caller has to leave room for the circles around the rectangle.

use std::f64::consts::{FRAC_PI_2, PI, TAU};

use kvs_process::data::sort_by_key;
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Role};

use crate::geometry::{Area, EPSILON, Point, point};

/// A row with more servers than this is a zigzag instead of an arc.
pub(super) const ARC_SERVERS_MAX: usize = 6;
/// A group with more servers than this fills a disc instead of forming a ring.
const RING_SERVERS_MAX: usize = 24;
/// The maximum ratio of a ring's width to its height. A ring may always be [`SMALL_RING_WIDTH`] pixels wide, even if
/// that exceeds the ratio.
const RING_WIDTH_RATIO_MAX: f64 = 1.75;
const SMALL_RING_WIDTH: f64 = 260.0;
/// The greatest ratio of a ring's height to its width.
const RING_HEIGHT_RATIO_MAX: f64 = 1.15;
/// The greatest distance between a pair of servers that stand side by side, in pixels.
const PAIR_WIDTH_MAX: f64 = 320.0;
/// The width-to-height ratio that a shard's area needs for its two servers to be placed side by side instead of
/// stacked.
const FLAT_BOX_RATIO: f64 = 1.5;
/// The maximum distance between neighbors in a row of servers with similar roles, in pixels.
const TIER_SPACING_MAX: f64 = 240.0;
/// How far the ends of a curved row of servers are raised above its middle, in coordinates from -1 to 1.
const TIER_CURVATURE: f64 = 0.75;

/// Servers with their centers, in pixels.
pub(super) type ServerPositions = Vec<(NodeId, Point)>;

/// Whether the servers are drawn as a chain, in one row. Sharded chains are not, because a shard's box is too narrow.
pub(crate) fn is_chain(config: &ClusterConfig) -> bool {
    config.protocol.part().name == "chain" && config.sharding.is_none()
}

/// Places servers within `room`, in the pattern that suits their roles and their number.
pub(super) fn arrange(config: &ClusterConfig, servers: &[NodeId], room: Area) -> ServerPositions {
    let mut tiers = split_into_tiers(config, servers);
    if is_chain(config) {
        // Put the chain at the top, so that the clients' links don't overlap the chain's links.
        tiers.reverse();
        return arrange_tiers(&tiers, room);
    }
    if tiers.len() > 1 {
        return arrange_tiers(&tiers, room);
    }

    // Stack two servers vertically if their area is taller than it is wide. In a sharded store, stack them even if it
    // is somewhat wider, because a horizontal pair would touch the pair in the neighboring shard's box.
    let stacked_width_max = if config.sharding.is_some() {
        FLAT_BOX_RATIO * room.height()
    } else {
        room.height()
    };
    if let [upper, lower] = *servers
        && room.width() < stacked_width_max
    {
        return vec![(upper, room.at(point(0.0, -1.0))), (lower, room.at(point(0.0, 1.0)))];
    }

    arrange_ring(servers, room)
}

/// Places servers on a ring or, if they are too many, all over a disc.
fn arrange_ring(servers: &[NodeId], room: Area) -> ServerPositions {
    // Limit how far the ring is stretched, so that the servers still look like one group.
    let width_max = if servers.len() == 2 {
        PAIR_WIDTH_MAX
    } else {
        (room.height() * RING_WIDTH_RATIO_MAX).max(SMALL_RING_WIDTH)
    };
    let height_max = room.width() * RING_HEIGHT_RATIO_MAX;
    let room = Area::around(
        room.middle(),
        room.width().min(width_max),
        room.height().min(height_max),
    );
    let places = if servers.len() > RING_SERVERS_MAX {
        disc(servers.len())
    } else {
        ring(servers.len())
    };
    servers
        .iter()
        .zip(places)
        .map(|(server, place)| (*server, room.at(place)))
        .collect()
}

/// Places a shard's servers in a row, ordered by the site that they run at. The first site is at the left end and the
/// second at the right end, next to the first two clients.
pub(super) fn arrange_by_site(config: &ClusterConfig, servers: &[NodeId], room: Area) -> ServerPositions {
    let sort_key = |server: NodeId| {
        // The nth server of each role runs at the nth site.
        let role = config.role(server);
        let site = servers
            .iter()
            .filter(|other| **other < server && config.role(**other) == role)
            .count();
        // With four sites, the order from left to right is 0, 3, 2, 1.
        let rank = if site == 0 { 0 } else { servers.len() - site };
        (rank, server)
    };

    let last_column = servers.len() - 1;
    let mut positions = Vec::with_capacity(servers.len());
    for &server in servers {
        let column = servers
            .iter()
            .filter(|other| sort_key(**other) < sort_key(server))
            .count();
        let x = (2.0 * column as f64 - last_column as f64) / last_column.max(1) as f64;
        // A long row zigzags between the bottom and the top. A short row forms a U, with its ends at the top.
        let height = if servers.len() > ARC_SERVERS_MAX {
            (column % 2) as f64
        } else {
            x.powi(4)
        };
        positions.push((server, room.at(point(x, 1.0 - 2.0 * height))));
    }
    positions
}

/// Returns points on a ring, clockwise. The first two are at the top left and top right, near the first two clients.
fn ring(count: usize) -> Vec<Point> {
    let first_angle = -FRAC_PI_2 - PI / count as f64;
    let corners: Vec<Point> = (0..count)
        .map(|index| Point::at_angle(first_angle + TAU * index as f64 / count as f64))
        .collect();

    // A polygon is smaller than the circle through its corners, so stretch it until it reaches from -1 to 1.
    let mut low = point(f64::MAX, f64::MAX);
    let mut high = point(f64::MIN, f64::MIN);
    for corner in &corners {
        low = point(low.x.min(corner.x), low.y.min(corner.y));
        high = point(high.x.max(corner.x), high.y.max(corner.y));
    }
    corners
        .iter()
        .map(|corner| point(rescale(corner.x, low.x, high.x), rescale(corner.y, low.y, high.y)))
        .collect()
}

/// Maps `low..=high` to `-1..=1`, or to 0 if the range is a single point.
fn rescale(value: f64, low: f64, high: f64) -> f64 {
    if high - low < EPSILON {
        0.0
    } else {
        2.0 * (value - low) / (high - low) - 1.0
    }
}

/// Returns points in a sunflower pattern, which has the same density everywhere. The first point is at the left edge.
fn disc(count: usize) -> Vec<Point> {
    let golden_angle = PI * (3.0 - 5.0_f64.sqrt());
    (0..count)
        .map(|index| {
            let radius = ((count - index) as f64 / count as f64).sqrt();
            Point::at_angle(PI + index as f64 * golden_angle) * radius
        })
        .collect()
}

/// Divides servers into tiers, from top to bottom. A tier is a row of servers with similar roles.
fn split_into_tiers(config: &ClusterConfig, servers: &[NodeId]) -> Vec<Vec<NodeId>> {
    let mut services = Vec::new();
    let mut acceptors = Vec::new();
    let mut proposers = Vec::new();
    let mut others = Vec::new();
    let mut shard_proxies = Vec::new();
    for &server in servers {
        match config.role(server) {
            Role::ViewService | Role::TimestampServer => services.push(server),
            Role::Acceptor => acceptors.push(server),
            Role::Proposer => proposers.push(server),
            Role::Proxy if config.proxy().is_some() => shard_proxies.push(server),
            Role::Proxy | Role::Server | Role::Replica | Role::Client => others.push(server),
        }
    }
    // A proxy that shares a row with the replicas goes first.
    sort_by_key(&mut others, |server| config.role(*server) != Role::Proxy);

    let mut tiers = vec![services, acceptors, proposers, others, shard_proxies];
    tiers.retain(|tier| !tier.is_empty());
    tiers
}

/// Places each tier (a group of servers with similar roles) in a centered row. All rows use the same spacing.
fn arrange_tiers(tiers: &[Vec<NodeId>], room: Area) -> ServerPositions {
    let columns = tiers.iter().map(Vec::len).max().unwrap_or(0);
    let column_gaps = (columns.max(2) - 1) as f64;
    let row_gaps = (tiers.len().max(2) - 1) as f64;
    let room = Area::around(
        room.middle(),
        room.width().min(column_gaps * TIER_SPACING_MAX),
        room.height(),
    );

    let mut positions = Vec::new();
    for (row, tier) in tiers.iter().enumerate() {
        let y = 2.0 * row as f64 / row_gaps - 1.0;
        let last_column = tier.len() as f64 - 1.0;
        // Curve the lower of two rows, such as the servers below a view service. They are linked to each other, and in
        // a straight row, the link between the outer servers would pass behind the inner ones.
        let is_curved = tiers.len() == 2 && row == 1 && tier.len() > 2;
        for (column, &server) in tier.iter().enumerate() {
            let x = (2.0 * column as f64 - last_column) / column_gaps;
            let rise = if is_curved { TIER_CURVATURE * x * x } else { 0.0 };
            positions.push((server, room.at(point(x, y - rise))));
        }
    }
    positions
}
