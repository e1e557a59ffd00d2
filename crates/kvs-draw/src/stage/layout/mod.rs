//! Decides where servers and people (the clients) stand, and where messages travel between them.
//!
//! All of that depends only on the configuration, the options and the size of the stage, so nothing moves while a run
//! plays. Messages get their room first: the layout takes the largest [`scale`] of cards that still leaves lanes for
//! them. Roles and shards stand in a [`grid`], peers in a [`ring`], and a crowd is only [`dots`].

mod dots;
mod flow;
mod grid;
mod ring;
mod route;
mod scale;
mod seats;

use kvs_process::process::NodeId;
use kvs_process::store::Role;

use self::flow::Flow;
pub(super) use self::grid::is_chain;
use self::grid::{Blocks, Grid};
use self::ring::Pathfinder;
pub(super) use self::route::Route;
pub(super) use self::scale::{CROWN_EMS, CardShape, FIELDS_MAX, KEYS_MAX, Scale};
use self::scale::{Detail, Needs, scales};
pub(super) use self::seats::Seat;
use self::seats::Seating;
use super::view::ClusterView;
use crate::geometry::{Area, Point, point};

/// The stage is never laid out smaller than this.
const SIZE_MIN: Point = point(240.0, 140.0);
/// On a stage that is larger than this, everything grows.
const UNZOOMED_SIZE_MAX: Point = point(1180.0, 500.0);
/// The same for a scene with few servers.
const UNZOOMED_SCENE_SIZE_MAX: Point = point(860.0, 330.0);
/// The extra room in such a scene, which keeps a wall and a note clear of the frame.
const SCENE_MARGIN: f64 = 4.0;
/// The room between the cards and the edge of the stage, for a wall and for the buttons on a card's border.
const MARGIN: f64 = 9.0;
/// The extra room above the servers, for crowns.
const CROWN_MARGIN: f64 = 5.0;
/// The extra room for the outlines of quorums, and above them for their labels.
const QUORUM_MARGIN: f64 = 5.0;
const QUORUM_LABEL_HEIGHT: f64 = 12.0;
/// A stage that is at least this wide has twice the margin on its left and right.
const WIDE_STAGE_MIN: f64 = 900.0;
/// The room for the headings of a grid's columns.
const HEADING_HEIGHT: f64 = 22.0;
/// No more servers than this get cards.
const CARDS_MAX: usize = 24;
const EXTRA_LINES_OF_SHARDS: usize = 2;
/// The share of a pill's room that a street needs. A pill only passes through there, and may overlap the cards.
const STREET_SHARE: f64 = 0.45;
/// The room in front of the people, if the servers are dots.
const DOT_AISLE: f64 = 30.0;
/// The room above the dots for the legend of a rumor.
const LEGEND_HEIGHT: f64 = 16.0;
/// The room around the dots, for the rays of those that spread a rumor.
const RAYS_MARGIN: f64 = 8.0;
const GRID_CORNER_RADIUS: f64 = 12.0;
const RING_CORNER_RADIUS: f64 = 14.0;
/// How far messages keep to the right of their link if others come the opposite way, as a share of a pill's room.
const ONCOMING_SHARE: f64 = 0.32;

/// The positions of the nodes.
pub(super) struct Layout {
    /// The number of pixels per unit.
    pub(super) zoom: f64,
    pub(super) whole: Area,
    /// The size of the cards, or `None` if there are so many servers that they are only dots.
    pub(super) scale: Option<Scale>,
    pub(super) seats: Vec<Seat>,
    /// The servers of each column, if they stand in a grid that has room for headings.
    pub(super) headed_columns: Vec<Vec<NodeId>>,
    /// The servers of each site, if each site has a row of the grid.
    pub(super) sites: Vec<Vec<NodeId>>,
    /// The row for the legend, if the servers are dots that spread rumors.
    pub(super) legend: Option<Area>,
    pattern: Pattern,
    flow: Flow,
    needs: Vec<(Role, Needs)>,
    /// The area of each node, indexed by its ID. `None` if the node is hidden.
    areas: Vec<Option<Area>>,
    /// The areas of all cards, in flow coordinates.
    cards: Vec<Area>,
}

enum Pattern {
    Grid(Grid, Blocks),
    Ring,
    Dots,
}

/// The servers' part of a layout, in flow coordinates.
struct Placement {
    scale: Option<Scale>,
    pattern: Pattern,
    areas: Vec<(NodeId, Area)>,
}

/// Looks for the best placement of the servers.
struct Placer<'a> {
    view: &'a ClusterView<'a>,
    needs: &'a [(Role, Needs)],
    /// The role of each server, indexed by its ID.
    roles: Vec<Role>,
    flow: Flow,
    /// The room that the people leave, in flow coordinates.
    room: Area,
}

impl Layout {
    /// Lays out a stage of `width` by `height` pixels.
    pub(super) fn new(view: &ClusterView<'_>, width: f64, height: f64) -> Self {
        let is_small_scene = view.is_small_scene();
        let unzoomed = if is_small_scene {
            UNZOOMED_SCENE_SIZE_MAX
        } else {
            UNZOOMED_SIZE_MAX
        };
        let zoom = (width / unzoomed.x).min(height / unzoomed.y).max(1.0);
        let size = point(width.max(SIZE_MIN.x), height.max(SIZE_MIN.y));
        let whole = Area::from_corner(Point::ORIGIN, size.x / zoom, size.y / zoom);
        let mut usable = whole.shrunk(MARGIN);
        usable.top += CROWN_MARGIN;
        if view.options.shows_quorums {
            usable = usable.widened(-QUORUM_MARGIN, -QUORUM_MARGIN);
            usable.top += QUORUM_LABEL_HEIGHT;
        }
        if is_small_scene && view.servers.len() > 1 {
            usable = usable.widened(-SCENE_MARGIN, -SCENE_MARGIN);
            usable.top += SCENE_MARGIN;
            usable.bottom -= SCENE_MARGIN;
        }
        if whole.width() >= WIDE_STAGE_MIN {
            usable = usable.widened(-MARGIN, -MARGIN);
        }

        let seating = Seating::new(view, usable, whole);
        let flow = seating.flow;
        let usable = flow.area_from_screen(usable);
        let (needs, mut placement) = place_servers(view, flow, usable.widened(-seating.thickness(), 0.0));

        // People stay at the thumb on a narrow stage. On a wide one, the whole cluster moves to the middle.
        let shift = placement.shift_to_middle(usable, !view.people.is_empty());
        placement.shift(shift);
        let indent = if flow.is_upward { 0.0 } else { shift };
        let seats = seating.seats(view, usable.widened(-indent, 0.0), &placement.places_for_people(view));

        let mut areas = vec![None; (view.config.servers + view.config.clients) as usize];
        for (server, area) in &placement.areas {
            areas[server.index()] = Some(flow.area_to_screen(*area));
        }
        for seat in &seats {
            areas[seat.client.index()] = Some(seat.card);
        }
        Self {
            zoom,
            whole,
            scale: placement.scale,
            seats,
            headed_columns: placement.headed_columns(flow),
            sites: placement.sites(view),
            legend: (placement.scale.is_none() && view.has_rumors()).then(|| legend_row(whole)),
            pattern: placement.pattern,
            flow,
            needs,
            cards: areas
                .iter()
                .flatten()
                .map(|area| flow.area_from_screen(*area))
                .collect(),
            areas,
        }
    }

    /// Returns the area of a node's card or dot, or `None` if the node is hidden.
    pub(super) fn area_of(&self, node: NodeId) -> Option<Area> {
        *self.areas.get(node.index())?
    }

    /// Returns the areas of those of the nodes that are shown.
    pub(super) fn areas_of(&self, nodes: &[NodeId]) -> Vec<Area> {
        nodes.iter().filter_map(|node| self.area_of(*node)).collect()
    }

    /// Returns the rows of the cards with this role, or `None` if servers are dots.
    pub(super) fn card(&self, role: Role) -> Option<CardShape> {
        Some(self.scale?.card(needs_of(&self.needs, role)?))
    }

    /// Returns the areas that no label may cover. Dots aren't among them, because they would leave no room.
    pub(super) fn reserved_areas(&self) -> Vec<Area> {
        match self.scale {
            Some(_) => self.areas.iter().flatten().copied().collect(),
            None => self.seats.iter().map(|seat| seat.card).collect(),
        }
    }

    /// Whether several links share a lane, so that the copies of a broadcast travel together for a while.
    pub(super) fn shares_lanes(&self) -> bool {
        matches!(self.pattern, Pattern::Grid(..))
    }

    /// Returns how wide a pill may be before its text takes two lines.
    pub(super) fn pill_width_max(&self) -> f64 {
        match (&self.pattern, self.scale) {
            (Pattern::Grid(..), Some(scale)) if !self.flow.is_upward => 1.2 * scale.lane.x,
            (Pattern::Ring, Some(scale)) => (1.3 * scale.lane.x).max(70.0),
            _ => 130.0,
        }
    }

    /// Returns the route from one node to another. Returns `None` if one is hidden, or they are the same.
    pub(super) fn route(&self, from: NodeId, to: NodeId) -> Option<Route> {
        if from > to {
            // Both directions must take the same way.
            return self.route(to, from).map(Route::reversed);
        }
        self.route_with_offset(from, to, 0.0)
    }

    /// Like [`route`](Self::route), for a message that keeps to the right because others come the opposite way.
    pub(super) fn right_lane(&self, from: NodeId, to: NodeId) -> Option<Route> {
        let (Pattern::Ring, Some(scale)) = (&self.pattern, self.scale) else {
            return self.route(from, to);
        };
        let sideways = self
            .area_of(from)?
            .middle()
            .direction_to(self.area_of(to)?.middle())
            .perpendicular();
        let room = point(sideways.x * scale.lane.x, sideways.y * scale.lane.y);
        self.route_with_offset(from, to, ONCOMING_SHARE * room.distance(Point::ORIGIN))
    }

    fn route_with_offset(&self, from: NodeId, to: NodeId, offset: f64) -> Option<Route> {
        if from == to {
            return None;
        }
        let start = self.flow.area_from_screen(self.area_of(from)?);
        let end = self.flow.area_from_screen(self.area_of(to)?);
        let bounds = self.flow.area_from_screen(self.whole.shrunk(2.0));
        let (way, radius) = match (&self.pattern, self.scale) {
            (Pattern::Grid(grid, _), _) => (grid.way(start, end, &self.cards, bounds), GRID_CORNER_RADIUS),
            (Pattern::Ring, Some(scale)) => {
                let pathfinder = Pathfinder {
                    cards: &self.cards,
                    bounds,
                    lane: self.flow.size(scale.lane),
                    start,
                    end,
                };
                (pathfinder.way(offset), RING_CORNER_RADIUS)
            }
            _ => (
                vec![start.edge_toward(end.middle()), end.edge_toward(start.middle())],
                0.0,
            ),
        };

        let way: Vec<Point> = way.into_iter().map(|at| self.flow.to_screen(at)).collect();
        let [first, corners @ .., last] = &way[..] else {
            return None;
        };
        Some(Route::new(*first, corners, *last, radius))
    }
}

impl Placer<'_> {
    fn best(&self) -> Placement {
        let config = self.view.config;
        let mut servers = self.view.servers.clone();
        // The servers of a replicated shard stay in one column, and are arranged within it.
        if config.shard_size().is_none_or(|size| size == 1) {
            self.view.arrange(&mut servers);
        }
        let servers = &servers;
        if (1..=CARDS_MAX).contains(&servers.len()) {
            let mut grids = Blocks::candidates(config, servers);
            for column in grids.iter_mut().flat_map(|grid| &mut grid.columns) {
                self.view.arrange(column);
            }
            let is_ring = grids.is_empty() && servers.len() <= ring::SERVERS_MAX;
            let fitting = |scale: &Scale| {
                if is_ring {
                    self.in_ring(*scale)
                } else {
                    self.in_grid(*scale, &grids)
                }
            };
            let preferred = |scale: &Scale| self.in_grid(*scale, grids.get(..1)?);
            let wrapped = Blocks::wrapped(servers);
            let crammed = |scale: &Scale| self.in_grid(*scale, &wrapped);
            let scales = |detail: Detail| scales(self.view, detail);

            // A pattern that says nothing about the store is still better than cards that say nothing.
            let found = scales(Detail::Brief)
                .find_map(preferred)
                .or_else(|| scales(Detail::Essential).find_map(fitting))
                .or_else(|| scales(Detail::Essential).find_map(crammed))
                .or_else(|| scales(Detail::Name).find_map(fitting))
                .or_else(|| scales(Detail::Name).find_map(crammed));
            if let Some(placement) = found {
                return placement;
            }
        }
        Placement {
            scale: None,
            pattern: Pattern::Dots,
            areas: dots::place(config, servers, self.room_for_dots()),
        }
    }

    fn room_for_dots(&self) -> Area {
        let mut room = self.flow.area_to_screen(self.room.widened(-DOT_AISLE, 0.0));
        if self.view.has_rumors() {
            room = room.shrunk(RAYS_MARGIN);
            room.top += LEGEND_HEIGHT;
        }
        self.flow.area_from_screen(room)
    }

    fn in_ring(&self, scale: Scale) -> Option<Placement> {
        let size_of = self.card_sizes(scale);
        Some(Placement {
            scale: Some(scale),
            pattern: Pattern::Ring,
            areas: ring::place(&ring_order(self.view), self.room, self.flow.size(scale.lane), &size_of)?,
        })
    }

    fn in_grid(&self, scale: Scale, candidates: &[Blocks]) -> Option<Placement> {
        let size_of = self.card_sizes(scale);
        candidates.iter().find_map(|blocks| {
            let mut room = self.room;
            let mut lane = self.flow.size(scale.lane);
            if self.flow.is_upward || !blocks.has_sites {
                lane.y *= STREET_SHARE;
            } else {
                room.top += HEADING_HEIGHT;
            }
            let (grid, areas) = blocks.place(room, lane, &size_of)?;
            Some(Placement {
                scale: Some(scale),
                pattern: Pattern::Grid(grid, blocks.clone()),
                areas,
            })
        })
    }

    /// Returns a function for the size of a server's card, in flow coordinates. Each frame tries many placements, so
    /// this measures only one card of each role.
    fn card_sizes(&self, scale: Scale) -> impl Fn(NodeId) -> Point {
        let size = move |needs: &Needs| self.flow.size(scale.card(needs).size());
        let sizes: Vec<(Role, Point)> = self.needs.iter().map(|(role, needs)| (*role, size(needs))).collect();
        move |server| {
            let of_role = sizes.iter().find(|(role, _)| *role == self.roles[server.index()]);
            of_role.map_or_else(|| size(&Needs::default()), |(_, size)| *size)
        }
    }
}

impl Placement {
    /// Returns how far the servers must move along the flow to be in the middle of `usable`. If there are people, the
    /// room in front of the servers is in use.
    fn shift_to_middle(&self, usable: Area, has_people: bool) -> f64 {
        let areas = || self.areas.iter().map(|(_, area)| area);
        let nearest = areas().map(|area| area.left).fold(usable.right, f64::min);
        let farthest = areas().map(|area| area.right).fold(usable.left, f64::max);

        let unused_in_front = if has_people { 0.0 } else { nearest - usable.left };
        let unused_behind = (usable.right - farthest).max(0.0);
        (unused_behind - unused_in_front) / 2.0
    }

    fn shift(&mut self, distance: f64) {
        for (_, area) in &mut self.areas {
            *area = area.widened(-distance, distance);
        }
        if let Pattern::Grid(grid, _) = &mut self.pattern {
            grid.shift(distance);
        }
    }

    /// Returns where the first people should sit, across the flow: each next to her site.
    fn places_for_people(&self, view: &ClusterView<'_>) -> Vec<f64> {
        match &self.pattern {
            Pattern::Ring => self.areas.iter().take(2).map(|(_, area)| area.middle().y).collect(),
            Pattern::Grid(grid, blocks) if blocks.has_sites && !view.config.has_role(Role::Proxy) => {
                grid.rows.first().into_iter().chain(grid.rows.last()).copied().collect()
            }
            Pattern::Grid(..) | Pattern::Dots => Vec::new(),
        }
    }

    fn headed_columns(&self, flow: Flow) -> Vec<Vec<NodeId>> {
        match &self.pattern {
            Pattern::Grid(_, blocks) if blocks.has_sites && !flow.is_upward => blocks.columns.clone(),
            _ => Vec::new(),
        }
    }

    fn sites(&self, view: &ClusterView<'_>) -> Vec<Vec<NodeId>> {
        let Pattern::Grid(grid, blocks) = &self.pattern else {
            return Vec::new();
        };
        let site = |row: usize| -> Vec<NodeId> {
            let spread = blocks.columns.iter().filter(|column| column.len() > 1);
            let servers = spread.filter_map(|column| column.get(row).copied());
            servers
                .filter(|server| view.config.role(*server) != Role::ViewService)
                .collect()
        };
        let sites = (0..grid.rows.len()).map(site);
        sites.filter(|site| blocks.has_sites && !site.is_empty()).collect()
    }
}

/// Chooses the rows of the cards, and places the servers in the `room`, which is in flow coordinates.
fn place_servers(view: &ClusterView<'_>, flow: Flow, room: Area) -> (Vec<(Role, Needs)>, Placement) {
    let place = |needs: Vec<(Role, Needs)>| {
        let placer = Placer {
            view,
            needs: &needs,
            roles: view
                .config
                .server_ids()
                .map(|server| view.config.role(server))
                .collect(),
            flow,
            room,
        };
        let placement = placer.best();
        (needs, placement)
    };
    let (needs, placement) = place(needs_by_role(view));

    // On a phone, shards stand side by side on narrow cards. Those get more rows for the keys that a join would move,
    // unless that makes them smaller in any other way.
    let may_grow = view.config.sharding.as_ref().is_some_and(|shards| shards.spares > 0);
    if flow.is_upward && may_grow && view.config.shard_size() == Some(1) {
        let mut taller = needs.clone();
        for (_, of_role) in &mut taller {
            of_role.extra_value_lines = EXTRA_LINES_OF_SHARDS;
        }
        let (taller, taller_placement) = place(taller);
        if taller_placement.scale == placement.scale {
            return (taller, taller_placement);
        }
    }
    (needs, placement)
}

fn legend_row(whole: Area) -> Area {
    let mut row = whole.shrunk(MARGIN / 2.0);
    row.bottom = row.top + LEGEND_HEIGHT;
    row
}

/// Returns the servers in their order on a ring. Unless the author has arranged them, the only server that a
/// person uses stands next to her.
fn ring_order(view: &ClusterView<'_>) -> Vec<NodeId> {
    let mut order = view.servers.clone();
    for (place, &person) in view.people.iter().enumerate().take(2) {
        let mut used = view.options.servers_of(person);
        if let Some(server) = used.next()
            && used.all(|other| other == server)
            && let Some(index) = order
                .iter()
                .position(|other| *other == server)
                .filter(|index| *index > place)
        {
            order[place..=index].rotate_right(1);
        }
    }
    view.arrange(&mut order);
    order
}

fn needs_by_role(view: &ClusterView<'_>) -> Vec<(Role, Needs)> {
    let mut needs = Vec::new();
    for &server in view.servers.iter().take(CARDS_MAX) {
        let role = view.config.role(server);
        if needs_of(&needs, role).is_none() {
            needs.push((role, Needs::of(view, server)));
        }
    }
    needs
}

fn needs_of(needs: &[(Role, Needs)], role: Role) -> Option<&Needs> {
    needs.iter().find(|(other, _)| *other == role).map(|(_, needs)| needs)
}
