//! Computes the position and size of each node in a picture of a given size.

mod tiers;

use std::f64::consts::{FRAC_PI_2, PI, TAU};

use kvs_core::process::NodeId;
use kvs_core::zoo::Role;
use kvs_core::zoo::{Architecture, Shards};
pub use tiers::are_wired;
use tiers::tiers;

/// A position in the picture, in CSS pixels.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Point {
    /// Distance from the left edge.
    pub x: f64,
    /// Distance from the top edge.
    pub y: f64,
}

impl Point {
    /// Returns the point at a fraction of the way from here to `there`.
    pub fn towards(self, there: Self, part: f64) -> Self {
        Self { x: self.x + (there.x - self.x) * part, y: self.y + (there.y - self.y) * part }
    }

    /// The distance to another point.
    pub fn distance(self, there: Self) -> f64 {
        (there.x - self.x).hypot(there.y - self.y)
    }
}

/// A rectangle, given by its center.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Area {
    /// Its center.
    pub middle: Point,
    /// Half its width and half its height.
    pub half: (f64, f64),
}

impl Area {
    /// Creates a rectangle of a width and height around a point.
    pub fn around(middle: Point, (width, height): (f64, f64)) -> Self {
        Self { middle, half: (width / 2.0, height / 2.0) }
    }

    /// Returns the rectangle with a margin added on all sides.
    #[must_use]
    pub fn grown(self, margin: f64) -> Self {
        Self { half: (self.half.0 + margin, self.half.1 + margin), ..self }
    }

    /// Whether two rectangles overlap. Sharing only a border doesn't count.
    pub fn overlaps(self, other: Self) -> bool {
        let apart = (self.middle.x - other.middle.x, self.middle.y - other.middle.y);
        apart.0.abs() < self.half.0 + other.half.0 && apart.1.abs() < self.half.1 + other.half.1
    }

    /// The distance between two rectangles, from edge to edge.
    fn gap(self, other: Self) -> f64 {
        let apart = (self.middle.x - other.middle.x, self.middle.y - other.middle.y);
        let x = (apart.0.abs() - self.half.0 - other.half.0).max(0.0);
        let y = (apart.1.abs() - self.half.1 - other.half.1).max(0.0);
        x.hypot(y)
    }

    /// Whether a line segment touches the rectangle, by Liang–Barsky clipping.
    pub fn is_crossed_by(self, from: Point, to: Point) -> bool {
        let (dx, dy) = (to.x - from.x, to.y - from.y);
        let (left, right) = (self.middle.x - self.half.0, self.middle.x + self.half.0);
        let (top, bottom) = (self.middle.y - self.half.1, self.middle.y + self.half.1);
        let (mut enters, mut leaves) = (0.0_f64, 1.0_f64);
        for (step, room) in [(-dx, from.x - left), (dx, right - from.x), (-dy, from.y - top), (dy, bottom - from.y)] {
            if step.abs() < 1e-9 {
                if room < 0.0 {
                    return false;
                }
            } else if step < 0.0 {
                enters = enters.max(room / step);
            } else {
                leaves = leaves.min(room / step);
            }
        }
        enters <= leaves
    }
}

/// How much of a server is drawn, depending on the space.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    /// A card with the stored entries.
    Card,
    /// The name, and one line of content.
    Tag,
    /// A dot. Its style shows whether the server is empty, holds the same as most others, or something else.
    Dot,
}

/// The positions and sizes of all nodes.
#[derive(Clone, Debug, PartialEq)]
pub struct Layout {
    /// The picture's width.
    pub width: f64,
    /// The picture's height.
    pub height: f64,
    /// How much of each server is drawn.
    pub detail: Detail,
    /// A server's width and height.
    pub server: (f64, f64),
    /// A client's width and height.
    pub client: (f64, f64),
    /// The shards, if each is replicated.
    pub groups: Vec<ShardBox>,
    servers: usize,
    clients: usize,
    positions: Vec<Point>,
    /// The servers of each tier, if servers have different roles. Otherwise empty.
    tiers: Vec<Vec<NodeId>>,
}

/// The servers of one shard.
#[derive(Clone, Debug, PartialEq)]
pub struct ShardBox {
    /// The shard's name.
    pub name: String,
    /// The area of its box.
    pub area: Area,
}

/// With more servers than this, only links with messages or faults are drawn.
const WIRED_MAX: usize = 12;
/// With more servers than this, they fill a disc instead of forming a ring.
const RING_MAX: usize = 60;
/// The largest width of a server in such a disc.
const SEED_MAX: f64 = 12.0;
/// The free space at the bottom, for the text below a client.
const FOOT: f64 = 22.0;
/// A narrower picture has no room for clients at its sides.
const WIDE: f64 = 440.0;
/// The free space at the other sides.
const MARGIN: f64 = 10.0;
/// The distance between shards and the clients below them: long enough to see a message on its way.
const BELOW: f64 = 28.0;
/// The height of the line with the shard's name.
const LABEL: f64 = 20.0;

impl Layout {
    /// Places servers on a ring, and each client near its server. Shards and tiers have layouts of their own.
    pub fn new(architecture: &Architecture, width: f64, height: f64) -> Self {
        let (width, height) = (width.max(240.0), height.max(240.0));
        let is_narrow = width < 640.0 || height < 320.0;
        let servers = architecture.servers as usize;
        let detail = match (servers, is_narrow) {
            (0..=6, false) | (0..=3, true) => Detail::Card,
            (0..=14, false) | (0..=8, true) => Detail::Tag,
            _ => Detail::Dot,
        };
        let dot = (width.min(height) * 1.7 / servers as f64).clamp(8.0, 18.0);
        let server = match (detail, is_narrow) {
            (Detail::Card, false) => (128.0, 68.0),
            (Detail::Card, true) => (96.0, 60.0),
            (Detail::Tag, false) => (84.0, 42.0),
            (Detail::Tag, true) => (64.0, 38.0),
            (Detail::Dot, _) if servers > RING_MAX => (SEED_MAX, SEED_MAX),
            (Detail::Dot, _) => (dot, dot),
        };
        let client = if is_narrow { (56.0, 28.0) } else { (72.0, 32.0) };
        let clients = architecture.clients as usize;
        let (groups, positions) = (Vec::new(), Vec::new());
        let mut layout =
            Self { width, height, detail, server, client, groups, servers, clients, positions, tiers: Vec::new() };
        layout.tiers = tiers(architecture);
        if let Some(shards) = shards_in_boxes(architecture) {
            layout.place_groups(architecture, shards);
            layout.place_clients_below();
            return layout;
        }
        if layout.has_tiers() {
            layout.place_tiers();
            layout.place_clients_below();
            return layout;
        }
        if layout.is_crowd() {
            let (across, down) = layout.room_for_servers();
            // The least distance between the points of a sunflower pattern of radius 1.
            let apart = 1.6 / (servers as f64).sqrt();
            let size = (apart * across.min(down) / 2.0 / 1.5).clamp(2.0, SEED_MAX);
            layout.server = (size, size);
        }
        layout.place_servers();
        for (detail, server) in [(Detail::Tag, (64.0, 38.0)), (Detail::Dot, (dot, dot))] {
            if layout.detail != Detail::Dot && layout.is_tight() {
                (layout.detail, layout.server, layout.positions) = (detail, server, Vec::new());
                layout.place_servers();
            }
        }
        for client in 0..clients {
            let seat = layout.seat(client % servers.max(1));
            layout.positions.push(seat);
        }
        layout
    }

    /// Whether this layout still fits an architecture and a size.
    pub fn suits(&self, architecture: &Architecture, width: f64, height: f64) -> bool {
        let is_same = |one: f64, other: f64| (one - other.max(240.0)).abs() < 0.5;
        let names = shards_in_boxes(architecture).map_or_else(Vec::new, |shards| group_names(architecture, shards));
        self.groups.iter().map(|group| &group.name).eq(&names)
            && self.servers == architecture.servers as usize
            && self.tiers == tiers(architecture)
            && self.clients == architecture.clients as usize
            && is_same(self.width, width)
            && is_same(self.height, height)
    }

    /// Whether servers are placed in tiers.
    pub fn has_tiers(&self) -> bool {
        !self.tiers.is_empty()
    }

    /// The center of a node.
    pub fn position_of(&self, node: NodeId) -> Point {
        self.positions.get(node.index()).copied().unwrap_or_default()
    }

    /// The rectangle of a node.
    pub fn area_of(&self, node: NodeId) -> Area {
        Area::around(self.position_of(node), if node.index() < self.servers { self.server } else { self.client })
    }

    /// Whether there are so many servers that they fill a disc, without room for names.
    pub fn is_crowd(&self) -> bool {
        self.servers > RING_MAX
    }

    /// Whether all links are drawn, even those without messages or faults.
    pub fn is_wired(&self) -> bool {
        self.servers <= WIRED_MAX
    }

    /// The distance from a node's center to its edge, in a direction of length 1.
    pub fn rim(&self, node: NodeId, direction: (f64, f64)) -> f64 {
        let half = self.area_of(node).half;
        let times = |half: f64, part: f64| if part.abs() < 1e-6 { f64::MAX } else { half / part.abs() };
        times(half.0, direction.0).min(times(half.1, direction.1))
    }

    /// The center of the area available for the cluster.
    pub fn middle(&self) -> Point {
        Point { x: self.width / 2.0, y: (self.height - FOOT) / 2.0 }
    }

    /// Whether two neighbors on the ring are too close for a link between them.
    fn is_tight(&self) -> bool {
        let area = |at: &Point| Area::around(*at, self.server).grown(4.0);
        let next = self.positions.iter().cycle().skip(1);
        self.servers > 1 && self.positions.iter().zip(next).any(|(one, other)| area(one).overlaps(area(other)))
    }

    fn is_wide(&self) -> bool {
        self.width >= WIDE
    }

    /// Places a box for each shard in a row or a grid, and the shard's servers in it.
    fn place_groups(&mut self, architecture: &Architecture, shards: &Shards) {
        let names = group_names(architecture, shards);
        let rows = match (names.len(), self.is_wide()) {
            (0..=4, true) => 1,
            (0..=10, true) => 2,
            (_, true) => 3,
            (0..=2, false) => names.len().max(1),
            (count, false) => count.div_ceil(if count > 8 { 3 } else { 2 }),
        };
        let columns = names.len().div_ceil(rows).max(1);
        let height = self.height - FOOT - self.client.1 - BELOW - MARGIN;
        let (across, down) = ((self.width - MARGIN) / columns as f64, height / rows as f64);
        let cell = (across - MARGIN, down - MARGIN);
        let middle = |index: usize| Point {
            x: MARGIN + across * (index % columns) as f64 + cell.0 / 2.0,
            y: MARGIN + down * (index / columns) as f64 + cell.1 / 2.0,
        };
        let nodes = architecture.shard_size().unwrap_or_default() as usize;
        // The largest useful distance between the outermost servers, in widths and heights of a server, but at least so
        // many pixels.
        let (seats, spread, least) = if architecture.has_role(Role::Acceptor) {
            let (seats, (across, down)) = self.seats_in_tiers(nodes);
            (seats, (across * 1.6, down * 2.2), (across * 50.0, down * 60.0))
        } else {
            (seats(nodes, cell.1 > cell.0 * 0.8), (2.2, 3.2), (90.0, 90.0))
        };
        // The largest size that fits.
        let sizes = [
            (Detail::Card, (128.0, 68.0)),
            (Detail::Card, (96.0, 60.0)),
            (Detail::Tag, (84.0, 42.0)),
            (Detail::Tag, (66.0, 36.0)),
            (Detail::Tag, (54.0, 34.0)),
            (Detail::Tag, (42.0, 34.0)),
            (Detail::Dot, (14.0, 14.0)),
        ];
        let position = |server: (f64, f64), seat: &(f64, f64)| {
            let room = (
                (cell.0 - server.0 - 24.0).min((server.0 * spread.0).max(least.0)),
                (cell.1 - server.1 - LABEL - 24.0).min((server.1 * spread.1).max(least.1)),
            );
            (seat.0 * room.0.max(0.0) / 2.0, seat.1 * room.1.max(0.0) / 2.0 + LABEL / 2.0)
        };
        let fits = |server: (f64, f64)| {
            let areas: Vec<Area> = seats
                .iter()
                .map(|seat| {
                    let (x, y) = position(server, seat);
                    Area::around(Point { x, y }, server)
                })
                .collect();
            let is_apart =
                |(n, area): (usize, &Area)| areas[n + 1..].iter().all(|other| !area.grown(14.0).overlaps(*other));
            server.0 + 24.0 <= cell.0 && server.1 + LABEL + 24.0 <= cell.1 && areas.iter().enumerate().all(is_apart)
        };
        let (detail, server) = sizes.into_iter().find(|(_, size)| fits(*size)).unwrap_or((Detail::Dot, (10.0, 10.0)));
        (self.detail, self.server) = (detail, server);
        for (number, name) in names.into_iter().enumerate() {
            let middle = middle(number);
            self.groups.push(ShardBox { name, area: Area::around(middle, cell) });
            self.positions.extend(seats.iter().map(|seat| {
                let (x, y) = position(server, seat);
                Point { x: middle.x + x, y: middle.y + y }
            }));
        }
    }

    fn place_clients_below(&mut self) {
        let across = (self.width - 2.0 * MARGIN) / self.clients.max(1) as f64;
        self.client.0 = self.client.0.min(across - 6.0);
        let y = self.height - FOOT - self.client.1 / 2.0;
        self.positions.extend((0..self.clients).map(|client| Point { x: MARGIN + across * (client as f64 + 0.5), y }));
    }

    /// Places the first two servers at the top and the others clockwise, stretched to fill the picture.
    fn place_servers(&mut self) {
        if self.servers == 1 {
            self.positions.push(self.middle());
            return;
        }
        let (room, middle) = (self.room_for_servers(), self.middle());
        if self.servers > RING_MAX {
            // A sunflower pattern, which has the same density everywhere. The first server is at the edge, near the
            // clients.
            let golden_angle = PI * (3.0 - 5.0_f64.sqrt());
            let position = |server: usize| {
                let out = ((self.servers - server) as f64 / self.servers as f64).sqrt();
                let angle = server as f64 * golden_angle + if self.is_wide() { PI } else { -FRAC_PI_2 };
                Point { x: middle.x + room.0 / 2.0 * out * angle.cos(), y: middle.y + room.1 / 2.0 * out * angle.sin() }
            };
            self.positions = (0..self.servers).map(position).collect();
            return;
        }
        let on_circle: Vec<Point> = self.angles(room).into_iter().map(|t| Point { x: t.cos(), y: t.sin() }).collect();
        let bounds = |value: fn(&Point) -> f64| {
            let values = on_circle.iter().map(value);
            (values.clone().fold(f64::MAX, f64::min), values.fold(f64::MIN, f64::max))
        };
        let (xs, ys) = (bounds(|position| position.x), bounds(|position| position.y));
        let stretch = |value: f64, (low, high): (f64, f64), room: f64| {
            if high - low < 1e-6 { 0.0 } else { ((value - low) / (high - low) - 0.5) * room }
        };
        let placed =
            |at: Point| Point { x: middle.x + stretch(at.x, xs, room.0), y: middle.y + stretch(at.y, ys, room.1) };
        self.positions = on_circle.into_iter().map(placed).collect();
    }

    /// The servers' angles on a circle. Cards are at equal angles; smaller servers are at equal distances on the
    /// stretched circle.
    fn angles(&self, room: (f64, f64)) -> Vec<f64> {
        let is_upright = self.servers == 2 && self.width <= self.height;
        let first = -FRAC_PI_2 - if is_upright { 0.0 } else { PI / self.servers as f64 };
        let equal = |server: usize| first + TAU * server as f64 / self.servers as f64;
        if self.detail == Detail::Card {
            return (0..self.servers).map(equal).collect();
        }
        let speed = |t: f64| (t.sin() * room.0).hypot(t.cos() * room.1);
        let steps = 1_440_u32;
        let step = TAU / f64::from(steps);
        let ways = (0..steps).map(|n| (f64::from(n) + 0.5) * step);
        let whole: f64 = ways.clone().map(|t| speed(first + t)).sum();
        let mut angles = Vec::with_capacity(self.servers);
        let mut gone = 0.0;
        for t in ways {
            if gone >= whole * angles.len() as f64 / self.servers as f64 {
                angles.push(first + t - step / 2.0);
            }
            gone += speed(first + t);
        }
        angles.truncate(self.servers);
        angles
    }

    /// The largest distance between the centers of the outermost servers, horizontally and vertically.
    fn room_for_servers(&self) -> (f64, f64) {
        let width = self.width - self.server.0 - 2.0 * MARGIN;
        let height = self.height - FOOT - self.server.1 - 2.0 * MARGIN;
        if self.is_wide() {
            // Clients are placed at the sides. A ring of the full width would pull the cluster apart.
            let between = width - 2.0 * (self.client.0 + self.leash());
            let broadest = if self.is_crowd() { between } else { self.height * 1.2 };
            let tallest = if self.servers == 3 { (between * 0.9).min(height * 0.85) } else { height };
            return (between.min(broadest).max(0.0), height.min(tallest).max(0.0));
        }
        // With few servers, clients fit in the corners. Around many, they need a strip above and below.
        let strip = match (self.detail, self.servers) {
            (Detail::Card, 2) => 0.0,
            (Detail::Card, _) => 8.0,
            _ => self.client.1 + self.leash(),
        };
        (width.max(0.0), (height - 2.0 * strip).max(0.0))
    }

    /// The distance between a client and its server, from edge to edge: long enough to see a message on its way.
    fn leash(&self) -> f64 {
        match (self.servers, self.is_wide(), self.detail) {
            (1, true, _) => self.width * 0.18,
            (1, false, _) => self.height * 0.16,
            (_, true, Detail::Card) => ((self.width - 380.0) / 4.0).clamp(26.0, 76.0),
            (_, true, _) => 36.0,
            (_, false, Detail::Card) => 64.0,
            (_, false, _) => 34.0,
        }
    }

    /// Finds the best position for the next client of a server: about [`leash`](Self::leash) away, and not on top of
    /// anything.
    fn seat(&self, server: usize) -> Point {
        const STEP: f64 = 8.0;
        let home = self.positions[server];
        let half = (self.client.0 / 2.0 + 5.0, self.client.1 / 2.0 + 5.0);
        // Steps are counted from the server, so that a client can be exactly above or beside it.
        let steps = |home: f64, low: f64, high: f64| {
            let (first, last) = (((low - home) / STEP).ceil(), ((high - home) / STEP).floor());
            let mut step = first;
            core::iter::from_fn(move || {
                let at = home + step * STEP;
                step += 1.0;
                (step - 1.0 <= last).then_some(at)
            })
        };
        let mut best = (f64::MAX, self.middle());
        for y in steps(home.y, half.1, self.height - FOOT - half.1) {
            for x in steps(home.x, half.0, self.width - half.0) {
                let trouble = self.trouble_at(Point { x, y }, server, best.0);
                if trouble < best.0 {
                    best = (trouble, Point { x, y });
                }
            }
        }
        best.1
    }

    /// The penalty of a position for a client. Stops early once it is above `enough`.
    fn trouble_at(&self, at: Point, server: usize, enough: f64) -> f64 {
        let home = Area::around(self.positions[server], self.server);
        let here = Area::around(at, self.client);
        let off = here.gap(home) - self.leash();
        let aligned = (at.x - home.middle.x).abs().min((at.y - home.middle.y).abs());
        let mut trouble = if off < 0.0 { -4.0 * off } else { off } + 0.12 * aligned - 0.02 * at.distance(self.middle());
        if trouble >= enough {
            return trouble;
        }
        for (index, other) in self.positions.iter().enumerate() {
            let is_server = index < self.servers;
            let area = Area::around(*other, if is_server { self.server } else { self.client });
            if here.overlaps(area.grown(8.0)) {
                trouble += 100_000.0;
            } else if index != server && area.grown(4.0).is_crossed_by(at, home.middle) {
                trouble += 600.0;
            }
            // Keep away from other clients, and from servers that have a client of their own.
            if !is_server {
                trouble += 1_500.0 / at.distance(*other).max(1.0);
            } else if index != server && index < self.clients {
                trouble += 3_000.0 / (here.gap(area) + 20.0);
            }
        }
        if trouble < enough && self.is_wired() {
            let servers = &self.positions[..self.servers];
            let wires = servers.iter().enumerate().flat_map(|(n, a)| servers[n + 1..].iter().map(move |b| (*a, *b)));
            let crossed = wires.filter(|(a, b)| here.grown(8.0).is_crossed_by(*a, *b)).count();
            trouble += 900.0 * crossed as f64;
        }
        trouble
    }
}

/// Returns the shards, if each has several servers and is drawn as a box. There is no place for a timestamp server
/// between boxes.
fn shards_in_boxes(architecture: &Architecture) -> Option<&Shards> {
    let has_boxes = |shards: &&Shards| shards.replicas > 1 && architecture.timestamp_server().is_none();
    architecture.sharding.as_ref().filter(has_boxes)
}

/// The names of all shards, including spare ones.
fn group_names(architecture: &Architecture, shards: &Shards) -> Vec<String> {
    let size = architecture.shard_size().unwrap_or_default();
    let first = |group: u32| architecture.home(NodeId(group * size));
    (0..shards.shards + shards.spares).filter_map(|group| Some(first(group)?.to_string())).collect()
}

/// The positions of a shard's servers in its box, from -1 to 1. No link passes behind a third server.
fn seats(count: usize, is_tall: bool) -> Vec<(f64, f64)> {
    match (count, is_tall) {
        (0 | 1, _) => vec![(0.0, 0.0)],
        (2, true) => vec![(0.0, -1.0), (0.0, 1.0)],
        (2, false) => vec![(-1.0, 0.0), (1.0, 0.0)],
        (3, _) => vec![(0.0, -1.0), (1.0, 1.0), (-1.0, 1.0)],
        (4, _) => vec![(-1.0, -1.0), (1.0, -1.0), (1.0, 1.0), (-1.0, 1.0)],
        (count, _) => {
            let angle = |server: usize| TAU * server as f64 / count as f64 - FRAC_PI_2;
            (0..count).map(|server| (angle(server).cos(), angle(server).sin())).collect()
        }
    }
}

#[cfg(test)]
mod tests {
    use kvs_core::catalog;

    use super::*;

    fn every_layout(mut look: impl FnMut(&Architecture, &Layout)) {
        const PICTURES: [(f64, f64); 5] =
            [(500.0, 290.0), (850.0, 500.0), (1_000.0, 620.0), (340.0, 414.0), (700.0, 380.0)];
        const SHARDS: [(&str, &str, &str); 6] =
            [("1", "1", "0"), ("3", "3", "0"), ("2", "2", "1"), ("4", "3", "1"), ("6", "2", "0"), ("9", "5", "0")];
        let mut look_at = |architecture: &Architecture| {
            for (width, height) in PICTURES {
                for clients in [1, 2, 3, 5] {
                    let architecture = Architecture { clients, ..architecture.clone() };
                    look(&architecture, &Layout::new(&architecture, width, height));
                }
            }
        };
        for store in catalog::composed() {
            let mut architecture = store.architecture();
            if architecture.sharding.is_none() {
                let sizes: &[u32] = if store.name == "local" {
                    &[1]
                } else {
                    &[1, 2, 3, 4, 5, 6, 7, 8, 12, 14, 20, 50, 61, 300, 1_000]
                };
                // Some protocols limit the number of servers.
                let of_size = |&servers: &u32| Architecture { servers, ..architecture.clone() };
                for architecture in sizes.iter().map(of_size).filter(|each| each.validate().is_ok()) {
                    look_at(&architecture);
                }
                look_at(&architecture);
                continue;
            }
            for (shards, replicas, spares) in SHARDS {
                for (name, value) in [("shards", shards), ("spares", spares)] {
                    architecture.set(name, value).expect("a number");
                }
                if architecture.properties().gossips() {
                    architecture.set("replicas", replicas).expect("a number");
                }
                look_at(&architecture);
                // Servers with roles of their own.
                let mut with_roles = architecture.clone();
                if with_roles.set("ordering", "multi-paxos").is_ok() && with_roles.validate().is_ok() {
                    look_at(&with_roles);
                }
            }
        }
    }

    #[test]
    fn nodes_do_not_overlap_and_stay_inside_the_picture() {
        every_layout(|architecture, layout| {
            let nodes: Vec<NodeId> = architecture.server_ids().chain(architecture.client_ids()).collect();
            for (index, &a) in nodes.iter().enumerate() {
                let Area { middle, half } = layout.area_of(a);
                let is_inside = middle.x - half.0 >= 0.0
                    && middle.x + half.0 <= layout.width
                    && middle.y - half.1 >= 0.0
                    && middle.y + half.1 <= layout.height;
                assert!(is_inside, "{a}: {layout:?}");
                for &b in &nodes[index + 1..] {
                    assert!(!layout.area_of(a).overlaps(layout.area_of(b)), "{a} on {b}: {layout:?}");
                }
            }
        });
    }

    /// With one or two clients and few servers, clients are not on any link, and no server covers a client's own link.
    #[test]
    fn clients_cover_no_links() {
        every_layout(|architecture, layout| {
            // With shards or tiers, not all servers are linked.
            let all_are_linked = architecture.sharding.is_none() && !layout.has_tiers();
            if layout.detail != Detail::Card || architecture.clients > 2 || !all_are_linked {
                return;
            }
            for (n, client) in architecture.client_ids().enumerate() {
                let area = layout.area_of(client);
                for a in architecture.server_ids() {
                    for b in architecture.server_ids().filter(|b| *b > a) {
                        let is_on = area.is_crossed_by(layout.position_of(a), layout.position_of(b));
                        assert!(!is_on, "{client} on the link {a} {b}: {layout:?}");
                    }
                    let (at, home) = (
                        layout.position_of(client),
                        layout.position_of(NodeId((client.0 - architecture.servers) % architecture.servers)),
                    );
                    let is_behind =
                        a.index() != n % architecture.servers as usize && layout.area_of(a).is_crossed_by(at, home);
                    assert!(!is_behind, "the link of {client} behind {a}: {layout:?}");
                }
            }
        });
    }

    #[test]
    fn a_layout_fits_only_its_architecture_and_size() {
        let architecture = catalog::composed()[1].architecture();
        let layout = Layout::new(&architecture, 800.0, 500.0);
        assert!(layout.suits(&architecture, 800.0, 500.0));
        assert!(!layout.suits(&architecture, 801.0, 500.0));
        assert!(!layout.suits(&Architecture { clients: 3, ..architecture }, 800.0, 500.0));
        assert!(Layout::new(&catalog::composed()[0].architecture(), 0.0, 0.0).suits(
            &catalog::composed()[0].architecture(),
            0.0,
            0.0
        ));
    }

    #[test]
    fn detects_whether_a_line_crosses_an_area() {
        let area = Area::around(Point { x: 10.0, y: 10.0 }, (4.0, 4.0));
        let point = |x: f64, y: f64| Point { x, y };
        assert!(area.is_crossed_by(point(0.0, 10.0), point(20.0, 10.0)));
        assert!(area.is_crossed_by(point(0.0, 0.0), point(20.0, 20.0)));
        assert!(!area.is_crossed_by(point(0.0, 0.0), point(20.0, 0.0)));
        assert!(!area.is_crossed_by(point(0.0, 10.0), point(7.0, 10.0)));
    }
}
