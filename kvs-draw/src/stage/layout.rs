//! Places people and servers. The places depend only on the store, the direction and the size, so they hold still while
//! time moves.

use std::f64::consts::{FRAC_PI_2, PI, TAU};

use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Role};

use super::{StageOptions, latency};
use crate::geometry::{Area, Point, point};

/// The radii that a server with a name can have, from the best to the least.
const RADII: [f64; 10] = [46.0, 43.0, 40.0, 37.0, 34.0, 31.0, 28.0, 25.0, 22.0, 19.0];
/// One or two servers have room for these, too, so that long values stay inside.
const LARGE_RADII: [f64; 2] = [62.0, 54.0];
/// In low rows of shards, servers up to this radius may stand in a straight line. Then come the radii of dots.
const FLAT_RADIUS: f64 = 22.0;
const DOT_RADII: [f64; 2] = [12.0, 7.0];
/// A row of more servers than this is a zigzag.
const BOW_MAX: usize = 6;
/// A shard of more servers than this gets no row.
const ROW_MAX: usize = 12;
/// With more servers than this, they are dots.
const NAMED_MAX: usize = 20;
/// With more dots than this, they fill a disc.
const RING_MAX: usize = 24;
/// The ratio of width to height from which the box of a shard counts as flat.
const FLAT_BOX_RATIO: f64 = 1.5;
/// The room above a server for its crown, and below it for a note.
const ABOVE: f64 = 26.0;
const BELOW: f64 = 20.0;
const MARGIN: f64 = 8.0;
/// The part of the width that a proxy takes, left of the rows of shards.
const PROXY_SHARE: f64 = 0.2;
/// A narrower stage has its people below the servers, and not beside them.
const WIDE: f64 = 600.0;
/// The height of a bubble of two lines with its tip, and that of a person with a name.
pub(super) const BUBBLE: f64 = 50.0;
const PERSON: f64 = 64.0;
/// The height of a person with the name beside the figure.
const SMALL_PERSON: f64 = 36.0;
pub(super) const BUTTON: f64 = 34.0;
const BUTTON_GAP: f64 = 7.0;
const BUTTON_WIDTH_MIN: f64 = 84.0;

/// The roles that stand in columns if they have servers of their own, in the order in which a request meets them.
const LAYERS: [(Role, &str); 4] =
    [(Role::Proxy, "Proxy"), (Role::Proposer, "Proposers"), (Role::Acceptor, "Acceptors"), (Role::Replica, "Replicas")];

/// The places of all that is shown.
pub(super) struct Layout {
    pub(super) whole: Area,
    /// The part that belongs to the servers.
    pub(super) cluster: Area,
    /// The radius of a server.
    pub(super) radius: f64,
    /// The servers of each shard, if it has several, with their box.
    pub(super) shards: Vec<(NodeId, Area)>,
    /// Whether each of these boxes is a row, with the replicas of each site in a column.
    pub(super) has_rows: bool,
    /// The title and the box of each layer of roles, if the servers stand in such columns.
    pub(super) layers: Vec<(&'static str, Area)>,
    /// The room for the latency of a request.
    pub(super) bar: Option<Area>,
    pub(super) seats: Vec<Seat>,
    /// The center of each node; None if it is hidden.
    positions: Vec<Option<Point>>,
    servers: usize,
}

/// The place of a person.
pub(super) struct Seat {
    pub(super) client: NodeId,
    /// The center of the person's figure.
    pub(super) at: Point,
    /// The width that is reserved for the person.
    pub(super) width: f64,
    /// Whether the figure is small, with the name beside it.
    pub(super) is_small: bool,
    pub(super) buttons: Vec<Area>,
}

impl Layout {
    /// Places these servers, and these clients with their numbers of buttons.
    pub(super) fn new(
        config: &ClusterConfig,
        direction: &StageOptions,
        servers: &[NodeId],
        people: &[(NodeId, usize)],
        whole: Area,
    ) -> Self {
        let mut layout = Self {
            whole,
            cluster: whole.shrunk(MARGIN),
            radius: 0.0,
            shards: Vec::new(),
            has_rows: false,
            layers: Vec::new(),
            bar: None,
            seats: Vec::new(),
            positions: vec![None; (config.servers + config.clients) as usize],
            servers: config.servers as usize,
        };
        let has_layers = direction.shows_sites && config.sharding.is_none() && config.has_role(Role::Acceptor);
        // All people of a store with layers stand in front of the first one.
        let is_seated = (has_layers && layout.seat_at_the_sides(people, 1)) || layout.seat_at_the_sides(people, 2);
        if !is_seated {
            layout.seat_below(people);
        }
        if direction.shows_latency {
            let bar = Area { bottom: layout.cluster.top + latency::HEIGHT, ..layout.cluster };
            layout.cluster.top = bar.bottom;
            layout.bar = Some(bar);
        }
        for seat in &layout.seats {
            layout.positions[seat.client.index()] = Some(seat.at);
        }
        let is_placed = if has_layers {
            layout.place_in_layers(config, servers)
        } else {
            direction.shows_sites && layout.place_in_rows(config, servers)
        };
        if !is_placed {
            layout.place_servers(config, servers);
        }
        layout
    }

    /// Returns the center of a node; None if it is hidden.
    pub(super) fn position_of(&self, node: NodeId) -> Option<Point> {
        self.positions.get(node.index()).copied().flatten()
    }

    /// Returns the distance from a node's center at which its links begin.
    pub(super) fn rim(&self, node: NodeId) -> f64 {
        match self.seats.first() {
            _ if node.index() < self.servers => self.radius,
            // A person's links lead upwards, and begin above the bubble.
            Some(seat) if seat.is_small => 56.0,
            _ => 28.0,
        }
    }

    /// Returns the part of the stage that the bar of the latency leaves.
    pub(super) fn below_bar(&self) -> Area {
        Area { top: self.bar.map_or(self.whole.top, |bar| bar.bottom - MARGIN / 2.0), ..self.whole }
    }

    /// Whether servers are too small for a name.
    pub(super) fn has_dots(&self) -> bool {
        self.radius < RADII[RADII.len() - 1]
    }

    /// Seats the people left of the servers, or with two `sides` left and right in turn. Returns false if there is no
    /// room.
    fn seat_at_the_sides(&mut self, people: &[(NodeId, usize)], sides: usize) -> bool {
        let buttons = people.iter().map(|(_, buttons)| *buttons).max().unwrap_or(0);
        let tall = BUBBLE + PERSON + buttons as f64 * (BUTTON + BUTTON_GAP);
        let rows = people.len().div_ceil(sides);
        if self.whole.width() < WIDE || rows as f64 * tall > self.cluster.height() {
            return false;
        }
        let width = (self.whole.width() * 0.19).clamp(132.0, 164.0);
        for (index, &(client, buttons)) in people.iter().enumerate() {
            let x = if index % sides == 0 { self.cluster.left + width / 2.0 } else { self.cluster.right - width / 2.0 };
            let row = self.cluster.height() / rows as f64;
            // The head is at the height of the servers' middle, if there is room for the buttons.
            let top =
                self.cluster.top + row * (index / sides) as f64 + (row / 2.0 - BUBBLE - 19.0).min(row - tall).max(0.0);
            let first = top + BUBBLE + PERSON + BUTTON_GAP + BUTTON / 2.0;
            let button = |row: usize| {
                Area::around(point(x, first + row as f64 * (BUTTON + BUTTON_GAP)), width.min(136.0) - 12.0, BUTTON)
            };
            let (at, buttons) = (point(x, top + BUBBLE + 22.0), (0..buttons).map(button).collect());
            self.seats.push(Seat { client, at, width, is_small: false, buttons });
        }
        self.cluster.left += if people.is_empty() { 0.0 } else { width };
        self.cluster.right -= if people.len().min(sides) < 2 { 0.0 } else { width };
        true
    }

    /// Seats the people in a row below the servers.
    fn seat_below(&mut self, people: &[(NodeId, usize)]) {
        let width = self.cluster.width() / people.len().max(1) as f64;
        let in_a_row = |buttons: usize| if buttons as f64 * BUTTON_WIDTH_MIN <= width { buttons.max(1) } else { 1 };
        let rows = people.iter().map(|(_, buttons)| buttons.div_ceil(in_a_row(*buttons))).max().unwrap_or(0);
        let below_people = self.cluster.bottom - rows as f64 * (BUTTON + BUTTON_GAP);
        for (index, &(client, buttons)) in people.iter().enumerate() {
            let (x, columns) = (self.cluster.left + width * (index as f64 + 0.5), in_a_row(buttons));
            let step = (width / columns as f64).min(140.0);
            let button = |index: usize| {
                let across = ((index % columns) as f64 - (columns - 1) as f64 / 2.0) * step;
                let down = (index / columns + 1) as f64 * (BUTTON + BUTTON_GAP) - BUTTON / 2.0;
                Area::around(point(x + across, below_people + down), step - 6.0, BUTTON)
            };
            let (at, buttons) = (point(x, below_people - SMALL_PERSON / 2.0), (0..buttons).map(button).collect());
            self.seats.push(Seat { client, at, width, is_small: true, buttons });
        }
        if !people.is_empty() {
            self.cluster.bottom = below_people - SMALL_PERSON - BUBBLE + 6.0;
        }
    }

    /// Gives each role a column. Returns false if the servers don't fit.
    fn place_in_layers(&mut self, config: &ClusterConfig, servers: &[NodeId]) -> bool {
        const TITLE: f64 = 20.0;
        let area = self.cluster;
        let pitch = area.width() / LAYERS.len() as f64;
        let mut layers = Vec::new();
        let mut placed = Vec::new();
        let mut row_height = area.height();
        for (column, (role, title)) in LAYERS.into_iter().enumerate() {
            let x = area.left + pitch * (column as f64 + 0.5);
            let own: Vec<NodeId> = servers.iter().copied().filter(|server| config.role(*server) == role).collect();
            let height = (area.height() - TITLE) / own.len().max(1) as f64;
            for (row, server) in own.into_iter().enumerate() {
                // A little below the middle of its row, to leave room for a crown.
                placed.push((server, point(x, area.top + height * (row as f64 + 0.5) + ABOVE / 3.0)));
            }
            row_height = row_height.min(height);
            let width = (pitch * 0.7).max(pitch.min(100.0) - MARGIN);
            layers.push((title, Area::around(point(x, area.middle().y), width, area.height())));
        }
        let fits = |radius: &f64| 2.0 * radius + ABOVE <= row_height && 3.0 * radius <= pitch;
        let Some(radius) = RADII.into_iter().find(fits) else { return false };
        self.layers = layers;
        self.place(radius, placed);
        true
    }

    /// Gives each shard a row. Returns false if there are no shards of several servers, or if they don't fit.
    fn place_in_rows(&mut self, config: &ClusterConfig, servers: &[NodeId]) -> bool {
        let (mut groups, mut area) = (groups(config, servers), self.cluster);
        let proxy = groups.pop_if(|last| last.first().copied() == config.proxy()).and(config.proxy());
        if proxy.is_some() {
            area.left += area.width() * PROXY_SHARE;
        }
        let proxy = proxy.map(|proxy| (proxy, point(self.cluster.left.midpoint(area.left), area.middle().y)));
        if groups.len() < 2 || groups[0].len() > ROW_MAX {
            return false;
        }
        let height = area.height() / groups.len() as f64;
        let row = |index: usize| {
            Area::around(
                point(area.middle().x, area.top + height * (index as f64 + 0.5)),
                area.width(),
                height - MARGIN,
            )
        };
        let crown = if config.is_ordered() { ABOVE } else { MARGIN };
        for radius in RADII.into_iter().chain(DOT_RADII) {
            let (above, below) = if DOT_RADII.contains(&radius) { (MARGIN, 0.0) } else { (crown, BELOW) };
            let spare = height - MARGIN - above - 2.0 * radius - below;
            // The links between the outer servers pass above the inner ones, unless the servers would lose their names.
            let dip = match groups[0].len() {
                ..=2 => 0.0,
                count if count > BOW_MAX => spare.max(0.0),
                _ if radius <= FLAT_RADIUS => spare.clamp(0.0, radius + MARGIN),
                _ => radius + MARGIN,
            };
            let width = area.width() * 0.92 - 2.0 * (radius + MARGIN);
            let mut placed = Vec::from_iter(proxy);
            for (index, group) in groups.iter().enumerate() {
                let room = Area::around(row(index).middle() + point(0.0, (above - below) / 2.0), width, dip);
                placed.extend(by_site(config, group, room));
            }
            if dip <= spare && are_apart(&placed, radius) {
                self.shards = groups.iter().enumerate().map(|(index, group)| (group[0], row(index))).collect();
                self.has_rows = true;
                self.place(radius, placed);
                return true;
            }
        }
        false
    }

    /// Gives the servers the largest radius at which there is room for messages between them.
    fn place_servers(&mut self, config: &ClusterConfig, servers: &[NodeId]) {
        let groups = groups(config, servers);
        let cells = grid(self.cluster, groups.len());
        let has_boxes = groups.len() > 1;
        if has_boxes {
            self.shards = groups.iter().map(|group| group[0]).zip(cells.iter().copied()).collect();
        }
        let place = |radius: f64, (above, below): (f64, f64)| {
            let mut placed = Vec::with_capacity(servers.len());
            for (group, cell) in groups.iter().zip(&cells) {
                let (beside, label) = if has_boxes { (8.0, 20.0) } else { (6.0, 0.0) };
                let room = Area {
                    left: cell.left + radius + beside,
                    top: cell.top + radius + above + label,
                    right: cell.right - radius - beside,
                    bottom: cell.bottom - radius - below,
                };
                if room.width() < 0.0 || room.height() < 0.0 {
                    return None;
                }
                placed.extend(arranged(config, group, room));
            }
            Some(placed)
        };
        let radii = LARGE_RADII.into_iter().filter(|_| servers.len() <= 2).chain(RADII);
        let named = radii.filter(|_| servers.len() <= NAMED_MAX).find_map(|radius| {
            let placed = place(radius, (ABOVE, BELOW))?;
            are_apart(&placed, radius).then_some((radius, placed))
        });
        let (radius, placed) = named.unwrap_or_else(|| {
            let share = (self.cluster.width() * self.cluster.height() / servers.len().max(1) as f64).sqrt();
            let radius = (share * if has_boxes { 0.11 } else { 0.17 }).clamp(1.5, 12.0);
            (radius, place(radius, (4.0, 8.0)).or_else(|| place(0.0, (0.0, 0.0))).unwrap_or_default())
        });
        self.place(radius, placed);
    }

    fn place(&mut self, radius: f64, placed: Vec<(NodeId, Point)>) {
        self.radius = radius;
        for (server, at) in placed {
            self.positions[server.index()] = Some(at);
        }
    }
}

/// Places a shard's servers from left to right by site. The first two sites are at the ends, near the first two people.
fn by_site(config: &ClusterConfig, servers: &[NodeId], room: Area) -> Vec<(NodeId, Point)> {
    let order = |server: NodeId| {
        let site =
            servers.iter().filter(|other| **other < server && config.role(**other) == config.role(server)).count();
        (if site == 0 { 0 } else { servers.len() - site }, server)
    };
    let last = servers.len() - 1;
    let place = |server: &NodeId| {
        let column = servers.iter().filter(|other| order(**other) < order(*server)).count();
        let x = (2.0 * column as f64 - last as f64) / last.max(1) as f64;
        let height = if servers.len() > BOW_MAX { (column % 2) as f64 } else { x.powi(4) };
        (*server, room.at(point(x, 1.0 - 2.0 * height)))
    };
    servers.iter().map(place).collect()
}

/// Whether all servers have room for their crowns and notes, and for a message between them.
fn are_apart(placed: &[(NodeId, Point)], radius: f64) -> bool {
    let is_apart = |one: Point, other: Point| {
        let (across, down) = ((one.x - other.x).abs(), (one.y - other.y).abs());
        let is_stacked = across < 2.0 * radius + 4.0 && down < 2.0 * radius + ABOVE;
        one.distance(other) >= (2.9 * radius).max(5.0 * radius - 60.0) && !is_stacked
    };
    let mut all = placed.iter().enumerate();
    all.all(|(index, (_, one))| placed[index + 1..].iter().all(|(_, other)| is_apart(*one, *other)))
}

/// Divides the servers into their shards, if those have several servers. A timestamp server or a proxy is apart.
fn groups(config: &ClusterConfig, servers: &[NodeId]) -> Vec<Vec<NodeId>> {
    let size = config.shard_size().filter(|size| *size > 1).unwrap_or(u32::MAX);
    servers.chunk_by(|one, next| one.0 / size == next.0 / size).map(<[NodeId]>::to_vec).collect()
}

/// Divides an area into cells that are as square as possible.
fn grid(area: Area, cells: usize) -> Vec<Area> {
    if cells <= 1 {
        return vec![area];
    }
    let size = |columns: usize| (area.width() / columns as f64, area.height() / cells.div_ceil(columns) as f64);
    let shorter_side = |columns: &usize| size(*columns).0.min(size(*columns).1);
    let columns = (1..=cells).max_by(|one, other| shorter_side(one).total_cmp(&shorter_side(other))).unwrap_or(1);
    let (width, height) = size(columns);
    let cell = |index: usize| {
        let (column, row) = ((index % columns) as f64, (index / columns) as f64);
        Area::around(
            point(area.left + width * (column + 0.5), area.top + height * (row + 0.5)),
            width - 8.0,
            height - 8.0,
        )
    };
    (0..cells).map(cell).collect()
}

/// Whether the servers form one chain, which stands in a row. The box of a shard is too narrow for that.
pub(super) fn is_chain(config: &ClusterConfig) -> bool {
    config.protocol.part().name == "chain" && config.sharding.is_none()
}

/// Returns the centers of a group's servers, all within `room`.
fn arranged(config: &ClusterConfig, servers: &[NodeId], room: Area) -> Vec<(NodeId, Point)> {
    let mut tiers = tiers(config, servers);
    if is_chain(config) {
        // The chain is the top row, so that the people's links don't lie on its own.
        tiers.reverse();
        return in_rows(&tiers, room);
    }
    if tiers.len() > 1 {
        return in_rows(&tiers, room);
    }
    // The boxes of shards stand side by side unless they are flat. A pair in a row would touch the next box's pair.
    let upright_width_max = if config.sharding.is_some() { FLAT_BOX_RATIO * room.height() } else { room.height() };
    if let [upper, lower] = *servers
        && room.width() < upright_width_max
    {
        return vec![(upper, room.at(point(0.0, -1.0))), (lower, room.at(point(0.0, 1.0)))];
    }
    // A ring that is much wider than high would pull the cluster apart.
    let widest = if servers.len() == 2 { 320.0 } else { (room.height() * 1.75).max(260.0) };
    let room = Area::around(room.middle(), room.width().min(widest), room.height().min(room.width() * 1.15));
    let places = if servers.len() > RING_MAX { disc(servers.len()) } else { ring(servers.len()) };
    servers.iter().copied().zip(places.into_iter().map(|place| room.at(place))).collect()
}

/// Returns places from -1 to 1 on a ring: the first two at the top, near the first two people, and on clockwise.
fn ring(count: usize) -> Vec<Point> {
    let first = -FRAC_PI_2 - PI / count as f64;
    let places: Vec<Point> =
        (0..count).map(|index| Point::at_angle(first + TAU * index as f64 / count as f64)).collect();
    let stretched = |value: f64, of: fn(&Point) -> f64| {
        let (low, high) =
            places.iter().map(of).fold((f64::MAX, f64::MIN), |(low, high), it| (low.min(it), high.max(it)));
        if high - low < 1e-6 { 0.0 } else { 2.0 * (value - low) / (high - low) - 1.0 }
    };
    places.iter().map(|place| point(stretched(place.x, |it| it.x), stretched(place.y, |it| it.y))).collect()
}

/// Returns places in a sunflower pattern, which has the same density everywhere. The first one is at the left edge.
fn disc(count: usize) -> Vec<Point> {
    let golden_angle = PI * (3.0 - 5.0_f64.sqrt());
    let place = |index: usize| {
        Point::at_angle(PI + index as f64 * golden_angle) * ((count - index) as f64 / count as f64).sqrt()
    };
    (0..count).map(place).collect()
}

/// Divides servers into rows by their roles, from top to bottom.
fn tiers(config: &ClusterConfig, servers: &[NodeId]) -> Vec<Vec<NodeId>> {
    let tier_of = |server: NodeId| match config.role(server) {
        Role::ViewService | Role::TimestampServer => 0,
        Role::Proxy if config.proxy().is_some() => 4,
        Role::Acceptor => 1,
        Role::Proposer => 2,
        Role::Proxy | Role::Server | Role::Replica | Role::Client => 3,
    };
    let mut tiers = vec![Vec::new(); 5];
    for &server in servers {
        tiers[tier_of(server)].push(server);
    }
    tiers[3].sort_by_key(|server| config.role(*server) != Role::Proxy);
    tiers.retain(|tier| !tier.is_empty());
    tiers
}

fn in_rows(tiers: &[Vec<NodeId>], room: Area) -> Vec<(NodeId, Point)> {
    let gaps = tiers.iter().map(Vec::len).max().unwrap_or(0).max(2) as f64 - 1.0;
    let room = Area::around(room.middle(), room.width().min(gaps * 240.0), room.height());
    let mut placed = Vec::new();
    for (row, tier) in tiers.iter().enumerate() {
        let (y, last) = (2.0 * row as f64 / (tiers.len().max(2) - 1) as f64 - 1.0, tier.len() as f64 - 1.0);
        for (index, &server) in tier.iter().enumerate() {
            let x = (2.0 * index as f64 - last) / gaps;
            // Servers below a view service have links with each other, which must not pass behind the middle ones.
            let bow = if tiers.len() == 2 && row == 1 && tier.len() > 2 { 0.75 * x * x } else { 0.0 };
            placed.push((server, room.at(point(x, y - bow))));
        }
    }
    placed
}
