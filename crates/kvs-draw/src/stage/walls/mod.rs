//! Draws each partition as a wall, instead of a mark on every link that it cuts.
//!
//! A wall keeps the shape in which the reader drew it. A partition that comes from a schedule, a link or a menu gets a
//! loop. Walls that look alike act alike: one that only separates servers, and lets clients pass, is dotted.

mod cuts;
mod region;
mod stroke;

use std::ops::Range;

use kvs_process::process::NodeId;
use kvs_sim::Links;

pub use self::cuts::Cuts;
use self::cuts::{is_partition, separates, sides_of};
pub(super) use self::region::Region;
pub(super) use self::stroke::Stroke;
use super::cluster::Stage;
use super::labels::{Labels, Reach};
use super::layout::{Layout, Route};
use super::shapes::{TabStop, button, group, hit_rect, path, polyline, rect, text};
use super::style::{Class, Styled};
use super::view::ClusterView;
use crate::geometry::{Area, Point, Segment, point};
use crate::markup::Element;

/// The distances to try between a loop and the nodes on both of its sides.
const LOOP_CLEARANCES: [f64; 2] = [7.0, 4.0];
/// The least distance between a loop and the edge of the stage.
const EDGE_GAP: f64 = 5.0;
/// The distances to try by which one side of a loop moves outward.
const RUN_UPS: [f64; 3] = [36.0, 22.0, 10.0];
/// Where a cut is marked, as a fraction of the link's length. It is off center, because links often cross there.
pub(super) const CUT_POSITION: f64 = 0.41;
const BUTTON_SIZE: Point = point(38.0, 18.0);
const BUTTON_FONT_SIZE: f64 = 13.0;
/// How far the clickable area extends beyond the button.
const BUTTON_HIT_MARGIN: f64 = 9.0;

/// The shape in which the reader has drawn a partition.
#[derive(Clone, Debug)]
pub(super) struct Sketch {
    pub(super) cut: Links,
    pub(super) region: Region,
    /// The area of the stage at that time. On a stage of another size, the nodes are elsewhere.
    pub(super) bounds: Area,
}

impl Sketch {
    /// Returns the partition between the nodes inside `region` and the others, unless one side is empty.
    pub(super) fn new(stage: &Stage<'_>, region: Region) -> Option<Self> {
        let cut = partition(&stage.view, &nodes_in(stage, &region))?;
        Some(Self {
            cut,
            region,
            bounds: stage.layout.whole,
        })
    }

    fn still_fits(&self, stage: &Stage<'_>) -> bool {
        let cut_now = partition(&stage.view, &nodes_in(stage, &self.region));
        self.bounds == stage.layout.whole && cut_now.as_ref() == Some(&self.cut)
    }
}

/// Returns the nodes whose middle is inside `region`.
pub(super) fn nodes_in(stage: &Stage<'_>, region: &Region) -> Vec<NodeId> {
    let mut nodes = stage.view.nodes();
    nodes.retain(|node| {
        stage
            .layout
            .area_of(*node)
            .is_some_and(|area| region.contains(area.middle()))
    });
    nodes
}

/// Returns the links between these nodes and all others, unless one side is empty. It doesn't matter which side is
/// given, so the same wall is always the same input.
pub(super) fn partition(view: &ClusterView<'_>, side: &[NodeId]) -> Option<Links> {
    let nodes = view.nodes();
    let has_first = side.contains(nodes.first()?);
    let (first, second): (Vec<NodeId>, _) = nodes.iter().partition(|node| side.contains(node) == has_first);
    (!second.is_empty()).then(|| Links::Between(vec![first, second]))
}

struct Wall {
    /// The index of the wall's cut among the [`Cuts`].
    index: usize,
    cut: Links,
    regions: Vec<Region>,
    /// Whether clients get across, because the cut only has servers.
    lets_clients_pass: bool,
    /// The routes that connect the separate loops of one side.
    tunnels: Vec<Route>,
}

/// All walls on the stage.
pub(super) struct Walls {
    walls: Vec<Wall>,
    bounds: Area,
}

impl Walls {
    pub(super) fn new(stage: &Stage<'_>, sketches: &[Sketch]) -> Self {
        let mut walls = Vec::new();
        for (index, cut) in Cuts::new(stage.view.player).standing.into_iter().enumerate() {
            let regions = match sketches
                .iter()
                .find(|sketch| sketch.cut == *cut && sketch.still_fits(stage))
            {
                Some(sketch) => vec![sketch.region.clone()],
                None if let Some(regions) = regions_of_wall(stage, cut) => regions,
                None => continue,
            };
            walls.push(Wall {
                index,
                cut: cut.clone(),
                lets_clients_pass: stage
                    .view
                    .people
                    .iter()
                    .any(|person| !sides_of(cut).concat().contains(person)),
                tunnels: tunnels(stage, cut, &regions),
                regions,
            });
        }
        Self {
            walls,
            bounds: stage.layout.whole,
        }
    }

    /// Whether a point is on the tinted side of a wall.
    pub(super) fn encloses(&self, at: Point) -> bool {
        self.walls
            .iter()
            .flat_map(|wall| &wall.regions)
            .any(|region| region.contains(at))
    }

    pub(super) fn is_between(&self, one: NodeId, other: NodeId) -> bool {
        self.walls.iter().any(|wall| separates(&wall.cut, one, other))
    }

    /// Returns how far a message gets on a cut link: to the first wall that cuts the link, or else to its bar.
    pub(super) fn stop(&self, from: NodeId, to: NodeId, route: &Route) -> f64 {
        let mut edges = Vec::new();
        for wall in self.walls.iter().filter(|wall| separates(&wall.cut, from, to)) {
            edges.extend(wall.regions.iter().flat_map(Region::edges));
        }
        let bar = if from < to { CUT_POSITION } else { 1.0 - CUT_POSITION };
        route.first_crossing(&edges).unwrap_or(bar * route.length())
    }

    /// Returns the part of a route that only passes under walls, as distances from its start.
    pub(super) fn underpass(&self, route: &Route) -> Option<Range<f64>> {
        let length = route.length();
        let has_an_end = |region: &Region| region.contains(route.at(0.0)) || region.contains(route.at(length));
        let regions = self.walls.iter().flat_map(|wall| &wall.regions);
        let edges: Vec<Segment> = regions
            .filter(|region| !has_an_end(region))
            .flat_map(Region::edges)
            .collect();
        Some(route.first_crossing(&edges)?..length - route.clone().reversed().first_crossing(&edges)?)
    }

    pub(super) fn draw(&self) -> Vec<Element> {
        let mut elements = Vec::new();
        for wall in &self.walls {
            for region in &wall.regions {
                elements.push(region.draw(Class::Wall).class_if(wall.lets_clients_pass, Class::Porous));
            }
            for tunnel in &wall.tunnels {
                elements.push(path(Class::Tunnel, &polyline(tunnel.points())));
            }
        }
        elements
    }

    /// Draws a button on each wall that heals it. If it can, it keeps clear of the `lanes`, on which messages die.
    pub(super) fn draw_buttons(&self, view: &ClusterView<'_>, lanes: &[Segment], labels: &mut Labels) -> Vec<Element> {
        if view.options.is_locked {
            return Vec::new();
        }
        let mut elements = Vec::new();
        for wall in &self.walls {
            let Some(at) = self.place_button(wall, lanes, labels) else {
                continue;
            };
            let sides: Vec<String> = sides_of(&wall.cut).iter().map(|side| view.list(side)).collect();
            let heal = group(Class::Heal, at)
                .key(format!("wall {}", wall.index))
                .with("data-wall", wall.index.to_string())
                .child(hit_rect(button_area(Point::ORIGIN), BUTTON_HIT_MARGIN))
                .child(rect(Class::Body, button_area(Point::ORIGIN), 4.0))
                .child(text(Point::ORIGIN, BUTTON_FONT_SIZE, "heal"));
            let label = format!("Partition: {}. Press Enter to heal it.", sides.join(" apart from "));
            elements.push(button(heal, TabStop::Yes, label));
        }
        elements
    }

    /// Takes the highest free place on a wall, or else one near it.
    fn place_button(&self, wall: &Wall, lanes: &[Segment], labels: &mut Labels) -> Option<Point> {
        let visible = self.bounds.shrunk(BUTTON_SIZE.y / 2.0);
        let mut places = Vec::new();
        for edge in wall.regions.iter().flat_map(Region::edges) {
            if let Some(edge) = edge.clipped_to(visible) {
                places.extend([0.0, 0.25, 0.5, 0.75, 1.0].map(|fraction| edge.at(fraction)));
            }
        }
        places.sort_by(|one, other| one.y.total_cmp(&other.y));

        let attempts = [
            (Reach::Exact, lanes),
            (Reach::Near, lanes),
            (Reach::Exact, &[]),
            (Reach::Far, &[]),
        ];
        attempts.into_iter().find_map(|(reach, lanes)| {
            places
                .iter()
                .find_map(|at| labels.place_off(lanes, button_area(*at), reach))
        })
    }
}

fn button_area(middle: Point) -> Area {
    Area::around(middle, BUTTON_SIZE.x, BUTTON_SIZE.y)
}

/// Returns the regions that a wall for this cut encloses, or `None` if the cut isn't drawn as a wall.
pub(super) fn regions_of_wall(stage: &Stage<'_>, cut: &Links) -> Option<Vec<Region>> {
    // If a server is on neither side, messages can go around, so a wall would promise too much.
    let servers = &stage.view.servers;
    let nodes = sides_of(cut).concat();
    let is_wall = servers.iter().all(|server| nodes.contains(server)) && (is_partition(cut) || servers.len() == 2);
    is_wall.then(|| regions_of(stage, sides_of(cut)))
}

/// Returns regions that enclose each side of a partition but the largest.
fn regions_of(stage: &Stage<'_>, sides: &[Vec<NodeId>]) -> Vec<Region> {
    let largest = sides.iter().rev().max_by_key(|side| side.len());
    let mut regions = Vec::new();
    for side in sides.iter().filter(|side| Some(*side) != largest) {
        let mut others = stage.view.nodes();
        others.retain(|node| !side.contains(node));
        let outside = stage.layout.areas_of(&others);
        let inside = stage.layout.areas_of(side);
        if !inside.is_empty() && !outside.is_empty() {
            regions.extend(loops_around(&inside, &outside, &stage.layout));
        }
    }
    regions
}

/// Returns one loop around all cards `inside`, or else as few as it takes to leave out those `outside`.
fn loops_around(inside: &[Area], outside: &[Area], layout: &Layout) -> Vec<Region> {
    if let Some(region) = one_loop(inside, outside, layout) {
        return vec![region];
    }
    let tightest = LOOP_CLEARANCES[LOOP_CLEARANCES.len() - 1];
    if layout.scale.is_none() {
        return inside.chunks(1).map(|dot| Region::around(dot, tightest)).collect();
    }

    let mut islands: Vec<Vec<Area>> = Vec::new();
    for &card in inside {
        let can_join = |island: &&mut Vec<Area>| one_loop(&[&island[..], &[card]].concat(), outside, layout).is_some();
        match islands.iter_mut().find(can_join) {
            Some(island) => island.push(card),
            None => islands.push(vec![card]),
        }
    }

    // Loops that meet become one, or they would look like a wall within the side.
    let mut loops: Vec<Region> = Vec::new();
    for island in islands {
        let mut region = one_loop(&island, outside, layout).unwrap_or_else(|| Region::around(&island, tightest));
        for other in std::mem::take(&mut loops) {
            match region.union(&other) {
                Some(union) if !outside.iter().any(|card| union.contains(card.middle())) => region = union,
                _ => loops.push(other),
            }
        }
        loops.push(region);
    }
    loops
}

/// Returns a rounded rectangle around some cards, or else their convex hull, unless it would touch one `outside`.
fn one_loop(inside: &[Area], outside: &[Area], layout: &Layout) -> Option<Region> {
    let mut rectangle = Area::enclosing(&Area::corners_of(inside));
    // The lanes of a grid must stay outside, because other sites use them.
    if !layout.shares_lanes() {
        rectangle = with_run_up(rectangle, outside);
    }
    for areas in [&[rectangle], inside] {
        for clearance in LOOP_CLEARANCES {
            let region = Region::around(areas, clearance);
            if !outside.iter().any(|card| region.touches(card.shrunk(-clearance))) {
                return Some(region.squeezed_into(layout.whole.shrunk(EDGE_GAP)));
            }
        }
    }
    None
}

/// Moves each side of a rectangle toward the cards `outside`, but less than halfway, so that a message is seen flying
/// before it dies.
fn with_run_up(mut rectangle: Area, outside: &[Area]) -> Area {
    for side in [point(0.0, -1.0), point(0.0, 1.0), point(-1.0, 0.0), point(1.0, 0.0)] {
        let moved = |distance: f64| {
            let corners = Area::corners_of(&[rectangle]);
            let shifted = corners.iter().map(|corner| *corner + side * distance);
            Area::enclosing(&shifted.chain(corners.iter().copied()).collect::<Vec<_>>())
        };
        let has_room = |distance: &f64| {
            let way_to_cards = moved(2.0 * distance).shrunk(-LOOP_CLEARANCES[1]);
            !outside.iter().any(|card| card.overlaps(way_to_cards))
        };
        rectangle = RUN_UPS.into_iter().find(has_room).map_or(rectangle, moved);
    }
    rectangle
}

/// Returns a route to each loop from the first one of its side, to show that messages get through between them.
fn tunnels(stage: &Stage<'_>, cut: &Links, regions: &[Region]) -> Vec<Route> {
    if regions.len() < 2 || stage.layout.scale.is_none() {
        return Vec::new();
    }
    let residents: Vec<NodeId> = regions
        .iter()
        .filter_map(|region| nodes_in(stage, region).first().copied())
        .collect();
    let mut routes = Vec::new();
    for (index, &node) in residents.iter().enumerate() {
        let neighbor = residents[..index].iter().find(|other| !separates(cut, **other, node));
        routes.extend(neighbor.and_then(|neighbor| stage.layout.route(*neighbor, node)));
    }
    routes
}
