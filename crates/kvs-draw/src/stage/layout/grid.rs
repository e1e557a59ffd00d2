//! Places servers like city blocks: a column for each role or shard, and a row for each site.
//!
//! Messages travel in the *gutters* between columns, and in the *streets* between rows, so none passes behind a card.
//! All coordinates are [those of the flow](super::flow).

use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Role};

use crate::geometry::{Area, Point, Segment, point};

/// The most rows into which servers of one kind are wrapped.
const WRAPPED_ROWS_MAX: usize = 6;
/// A gutter grows to at most this many times the room that a pill needs.
const GUTTER_GROWTH_MAX: f64 = 2.2;
/// The width of a gutter next to a lone server, such as a proxy, relative to the others. Only short pills pass there.
const LONE_GUTTER_SHARE: f64 = 0.75;
const STREET_MAX: f64 = 80.0;
/// The least distance between a route and a card that it passes.
const CLEARANCE: f64 = 2.0;

/// The servers of each column, in the order in which a request reaches them.
#[derive(Clone)]
pub(super) struct Blocks {
    pub(super) columns: Vec<Vec<NodeId>>,
    /// Whether each row is a site.
    pub(super) has_sites: bool,
    /// Whether a server that has a column to itself stands in the middle, and not in the first row.
    centers_single_servers: bool,
}

/// The lanes of a grid.
pub(super) struct Grid {
    /// The middle of the gutter in front of each column.
    gutters: Vec<f64>,
    /// The middle of each street, including one beyond each of the outer rows.
    streets: Vec<f64>,
    /// The middle of each row.
    pub(super) rows: Vec<f64>,
}

impl Blocks {
    /// Returns the grids that suit a store, best first. There are none if its servers are peers.
    pub(super) fn candidates(config: &ClusterConfig, servers: &[NodeId]) -> Vec<Self> {
        let with_role = |roles: &[Role]| -> Vec<NodeId> {
            let has_role = |server: &NodeId| roles.contains(&config.role(*server));
            servers.iter().copied().filter(has_role).collect()
        };
        if config.sharding.is_some() {
            let shared = with_role(&[Role::Proxy, Role::TimestampServer]);
            return Self::shards(config, servers, &shared);
        }
        if is_chain(config) {
            return vec![Self::chain(
                with_role(&[Role::Server, Role::Replica]),
                with_role(&[Role::ViewService]),
            )];
        }
        if servers.len() > 1 && !config.has_role(Role::Proxy) && !config.has_role(Role::Acceptor) {
            return Vec::new();
        }
        let columns = [
            with_role(&[Role::Proxy]),
            with_role(&[Role::Proposer]),
            with_role(&[Role::Acceptor]),
            with_role(&[Role::Server, Role::Replica, Role::ViewService]),
        ];
        vec![Self::new(columns.into(), config.has_role(Role::Acceptor))]
    }

    /// Returns ever shorter and wider grids that say nothing about the store, and only save room.
    pub(super) fn wrapped(servers: &[NodeId]) -> Vec<Self> {
        let row_counts = (1..=WRAPPED_ROWS_MAX.min(servers.len())).rev();
        row_counts
            .map(|rows| Self::new(servers.chunks(rows).map(Vec::from).collect(), false))
            .collect()
    }

    fn shards(config: &ClusterConfig, servers: &[NodeId], shared: &[NodeId]) -> Vec<Self> {
        let mut members = servers.to_vec();
        members.retain(|server| !shared.contains(server));

        let mut candidates = if config.shard_size().is_some_and(|size| size > 1) {
            let kind = |server: &NodeId| (config.shard_index(*server), config.role(*server));
            let mut columns: Vec<Vec<NodeId>> = members
                .chunk_by(|one, next| kind(one) == kind(next))
                .map(Vec::from)
                .collect();
            // The second site goes last, so that one stroke cuts off either of the first two, together with its client.
            for column in columns.iter_mut().filter(|column| column.len() > 2) {
                column[1..].rotate_left(1);
            }
            vec![Self::new(columns, true)]
        } else {
            Self::wrapped(&members)
        };
        if shared.is_empty() {
            return candidates;
        }
        for candidate in &mut candidates {
            // All requests pass a proxy, but a timestamp server only stands by.
            let index = if config.proxy().is_some() {
                0
            } else {
                candidate.columns.len()
            };
            candidate.columns.insert(index, shared.to_vec());
        }
        candidates
    }

    fn chain(links: Vec<NodeId>, view_service: Vec<NodeId>) -> Self {
        let mut columns: Vec<Vec<NodeId>> = links.into_iter().map(|server| vec![server]).collect();
        let middle = columns.len() / 2;
        match columns.get_mut(middle) {
            Some(column) => column.extend(view_service),
            None => columns.push(view_service),
        }
        Self {
            centers_single_servers: false,
            ..Self::new(columns, false)
        }
    }

    fn new(mut columns: Vec<Vec<NodeId>>, has_sites: bool) -> Self {
        columns.retain(|column| !column.is_empty());
        Self {
            columns,
            has_sites,
            centers_single_servers: true,
        }
    }

    /// Spreads the servers over `room`, whose left edge is next to the people. `lane` is the least width of a gutter
    /// and of a street. Returns `None` if they don't fit.
    pub(super) fn place(
        &self,
        room: Area,
        lane: Point,
        size_of: &dyn Fn(NodeId) -> Point,
    ) -> Option<(Grid, Vec<(NodeId, Area)>)> {
        let thickness = |column: &Vec<NodeId>| column.iter().map(|server| size_of(*server).x).fold(0.0, f64::max);
        let free = room.width() - self.columns.iter().map(thickness).sum::<f64>();
        let gutter = (free / self.columns.len().max(1) as f64).min(GUTTER_GROWTH_MAX * lane.x);

        let row_count = self.columns.iter().map(Vec::len).max().unwrap_or(1);
        let servers = self.columns.iter().flatten();
        let breadth = servers.map(|server| size_of(*server).y).fold(0.0, f64::max);
        let spare = room.height() - row_count as f64 * breadth;
        let street = (spare / (row_count - 1).max(1) as f64).min(STREET_MAX);
        if gutter < lane.x || spare < 0.0 || (row_count > 1 && street < lane.y) {
            return None;
        }

        let row_at = |row: f64| room.middle().y + (row - (row_count - 1) as f64 / 2.0) * (breadth + street);
        let mut grid = Grid {
            gutters: Vec::new(),
            streets: (0..=row_count).map(|row| row_at(row as f64 - 0.5)).collect(),
            rows: (0..row_count).map(|row| row_at(row as f64)).collect(),
        };
        let mut areas = Vec::new();
        let mut x = room.left;
        for (column, share) in self.columns.iter().zip(self.gutter_shares()) {
            grid.gutters.push(x + share * gutter / 2.0);
            x += share * gutter;
            for (&server, &row) in column.iter().zip(&grid.rows) {
                let is_centered = column.len() == 1 && self.centers_single_servers;
                let y = if is_centered { room.middle().y } else { row };
                let size = size_of(server);
                areas.push((
                    server,
                    Area::around(point(x + thickness(column) / 2.0, y), size.x, size.y),
                ));
            }
            x += thickness(column);
        }
        Some((grid, areas))
    }

    /// Returns the width of the gutter in front of each column, relative to the mean width.
    fn gutter_shares(&self) -> Vec<f64> {
        let is_lone = |index: usize| self.has_sites && self.columns[index].len() == 1;
        let share = |index: usize| {
            let is_next_to_lone = is_lone(index) || index.checked_sub(1).is_some_and(is_lone);
            if is_next_to_lone { LONE_GUTTER_SHARE } else { 1.0 }
        };
        let shares = || (0..self.columns.len()).map(share);
        let mean = shares().sum::<f64>() / self.columns.len() as f64;
        shares().map(|share| share / mean).collect()
    }
}

impl Grid {
    /// Moves the lanes along the flow.
    pub(super) fn shift(&mut self, distance: f64) {
        for gutter in &mut self.gutters {
            *gutter += distance;
        }
    }

    /// Returns the points of the way from one card to another, including both doors.
    pub(super) fn way(&self, start: Area, end: Area, cards: &[Area], bounds: Area) -> Vec<Point> {
        let start_column = self.column_of(start);
        let end_column = self.column_of(end);
        if start_column > end_column {
            let mut way = self.way(end, start, cards, bounds);
            way.reverse();
            return way;
        }

        let from = start.middle().y;
        let to = end.middle().y;
        let last_gutter = self.gutters[end_column.saturating_sub(1)];
        let door = |card: Area, gutter: f64| if gutter < card.left { card.left } else { card.right };
        let first_gutter = if start_column == end_column {
            last_gutter
        } else {
            self.gutters[start_column]
        };

        let mut way = vec![point(door(start, first_gutter), from), point(first_gutter, from)];
        if end_column > start_column + 1 {
            let street = self.best_street(point(first_gutter, from), point(last_gutter, to), cards, bounds);
            way.extend([point(first_gutter, street), point(last_gutter, street)]);
        }
        way.extend([point(last_gutter, to), point(door(end, last_gutter), to)]);
        way
    }

    /// Returns the number of gutters in front of a card. That is 0 for a person.
    fn column_of(&self, card: Area) -> usize {
        self.gutters.partition_point(|gutter| *gutter < card.middle().x)
    }

    /// Returns where to cross the columns between two points, with the least detour.
    fn best_street(&self, from: Point, to: Point, cards: &[Area], bounds: Area) -> f64 {
        let is_clear = |y: &f64| {
            let lane = Segment {
                from: point(from.x, *y),
                to: point(to.x, *y),
            };
            !cards.iter().any(|card| lane.crosses(card.shrunk(-CLEARANCE)))
        };
        let detour = |y: &f64| (y - from.y).abs() + (y - to.y).abs() + 0.001 * (y - bounds.middle().y).abs();
        let nearest_of = |streets: &[f64]| {
            let within_bounds = streets.iter().map(|y| y.clamp(bounds.top, bounds.bottom));
            within_bounds
                .filter(is_clear)
                .min_by(|one, other| detour(one).total_cmp(&detour(other)))
        };

        // The outer streets lead around the headings and along the edge of the stage, so they come last.
        let straight = [from.y, to.y].into_iter().find(is_clear);
        let inner = &self.streets[1..self.streets.len() - 1];
        straight
            .or_else(|| nearest_of(inner))
            .or_else(|| nearest_of(&self.streets))
            .unwrap_or(bounds.top)
    }
}

/// Whether the servers are drawn as a chain, in one row from its head to its tail.
pub(crate) fn is_chain(config: &ClusterConfig) -> bool {
    config.protocol.vocabulary().is_chain && config.sharding.is_none()
}
