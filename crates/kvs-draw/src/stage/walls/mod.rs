//! Draws each partition as a wall, instead of a mark on every link that it cuts.
//!
//! A wall keeps the shape in which the reader drew it. A partition that comes from a schedule, a link or a menu gets
//! the layout's straight walls where there is room for them, and else a loop. A loop that only separates servers, and lets
//! clients pass, is dotted.

mod loops;
mod region;
mod stroke;

use std::ops::Range;

use kvs_layout::Line;
use kvs_layout::cluster::{self, DrawnWall};
use kvs_process::process::NodeId;
use kvs_sim::Links;

pub(super) use self::region::Region;
pub(super) use self::stroke::Stroke;
use super::cluster::Stage;
use super::cuts::{Cuts, is_wall, separates, sides_of};
use super::labels::{Labels, Reach, area_of, fill_with_handle};
use super::layout::Layout;
use super::route::Route;
use super::shapes::{TabStop, button, path, polyline};
use super::style::{Class, Styled};
use super::view::ClusterView;
use crate::colors::BAD_HUE;
use crate::geometry::{Area, Point, Segment};
use crate::markup::{Element, element};

/// Where a cut is marked, as a fraction of the link's length. It is off center, because links often cross there.
const CUT_POSITION: f64 = 0.41;
/// The distance between the places on a wall at which its button is tried.
const BUTTON_STEP: f64 = 12.0;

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
            bounds: stage.layout.whole(),
        })
    }

    fn still_fits(&self, stage: &Stage<'_>) -> bool {
        let cut_now = partition(&stage.view, &nodes_in(stage, &self.region));
        self.bounds == stage.layout.whole() && cut_now.as_ref() == Some(&self.cut)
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
    /// The areas inside the wall. A straight wall has none.
    regions: Vec<Region>,
    /// The straight parts of the wall, and the places at which the layout has crossed out its links.
    edges: Vec<Segment>,
    /// Whether clients get across, because the cut only has servers.
    lets_clients_pass: bool,
    /// The routes that connect the separate loops of one side.
    tunnels: Vec<Route>,
}

/// All walls on the stage.
pub(super) struct Walls {
    walls: Vec<Wall>,
    /// The straight walls, and the places at which cut links end.
    pub(super) marks: cluster::Walls,
    /// The same places, by the nodes of their links.
    ends: Vec<([NodeId; 2], Point)>,
}

impl Walls {
    pub(super) fn new(stage: &Stage<'_>, sketches: &[Sketch]) -> Self {
        let Stage { view, layout, .. } = stage;
        let mut marks = layout.places.walls(&stage.moment, &[]);
        let straight = if layout.has_wires { &marks.lines[..] } else { &[] };
        let cuts = Cuts::new(view.player).standing.into_iter().enumerate();
        let mut walls: Vec<Wall> = cuts
            .filter_map(|(index, cut)| Wall::new(stage, index, cut, sketches, straight))
            .collect();

        let mut drawn = Vec::new();
        for wall in &walls {
            drawn.extend(wall.regions.iter().map(|region| {
                DrawnWall {
                    outline: region
                        .corners
                        .iter()
                        .chain(region.corners.first())
                        .map(|corner| (*corner).into())
                        .collect(),
                    sides: sides_of(&wall.cut)
                        .iter()
                        .map(|side| layout.roster.indices_of(side))
                        .collect(),
                }
            }));
        }
        if !drawn.is_empty() {
            marks = layout.places.walls(&stage.moment, &drawn);
        }
        let node = |index: usize| layout.roster.nodes()[index];
        let crossings = marks.crossings.iter();
        let ends: Vec<([NodeId; 2], Point)> = crossings.map(|end| (end.link.map(node), end.at.into())).collect();
        for wall in walls.iter_mut().filter(|wall| wall.regions.is_empty()) {
            let straight = marks
                .lines
                .iter()
                .filter(|line| belongs_to(line, &wall.cut, layout))
                .map(|line| [line.points[0].into(), line.points[1].into()]);
            let crossed = ends
                .iter()
                .filter(|([one, other], _)| separates(&wall.cut, *one, *other));
            let edges = straight.chain(crossed.map(|(_, at)| [*at, *at]));
            wall.edges = edges.map(|[from, to]| Segment { from, to }).collect();
        }
        Self { walls, marks, ends }
    }

    /// Returns how far a message gets on a cut link: to the first mark on that link, or else to a wall that cuts it.
    pub(super) fn stop(&self, from: NodeId, to: NodeId, route: &Route) -> f64 {
        let own = self
            .ends
            .iter()
            .filter(|(link, _)| link.contains(&from) && link.contains(&to));
        let first_mark = own.map(|(_, at)| route.nearest_to(*at)).reduce(f64::min);
        let parting = self.walls.iter().filter(|wall| separates(&wall.cut, from, to));
        let edges: Vec<Segment> = parting.flat_map(|wall| wall.edges.iter().copied()).collect();
        let share = if from < to { CUT_POSITION } else { 1.0 - CUT_POSITION };
        first_mark
            .or_else(|| route.first_crossing(&edges))
            .unwrap_or(share * route.length())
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

    /// Draws a button on each wall that heals it. If it can, it keeps clear of the `lanes`, on which messages travel.
    pub(super) fn draw_buttons(
        &self,
        view: &ClusterView<'_>,
        lanes: &[Segment],
        labels: &mut Labels<'_>,
    ) -> Vec<Element> {
        if view.options.is_locked {
            return Vec::new();
        }
        let mut elements = Vec::new();
        for wall in &self.walls {
            let handle = labels.handle("Heal", BAD_HUE);
            let places = wall.places();
            let attempts = [
                (Reach::Exact, lanes),
                (Reach::Near, lanes),
                (Reach::Exact, &[]),
                (Reach::Far, &[]),
            ];
            let found = attempts.into_iter().find_map(|(reach, lanes)| {
                let mut areas = places.iter().map(|at| area_of(&handle, *at));
                areas.find_map(|area| labels.place_off(lanes, area, reach))
            });
            let Some(middle) = found.or(places.first().copied()) else {
                continue;
            };

            let sides: Vec<String> = sides_of(&wall.cut).iter().map(|side| view.list(side)).collect();
            let heal = element("g")
                .class(Class::Heal)
                .key(format!("wall {}", wall.index))
                .with("data-wall", wall.index.to_string());
            let label = format!("Partition: {}. Press Enter to heal it.", sides.join(" apart from "));
            elements.push(button(fill_with_handle(heal, handle, middle), TabStop::Yes, label));
        }
        elements
    }
}

impl Wall {
    /// Returns `None` if the cut isn't drawn as a wall. If one of the `straight` walls shows it, its edges are still
    /// unknown.
    fn new(stage: &Stage<'_>, index: usize, cut: &Links, sketches: &[Sketch], straight: &[Line]) -> Option<Self> {
        let Stage { view, layout, .. } = stage;
        let regions = match sketches
            .iter()
            .find(|sketch| sketch.cut == *cut && sketch.still_fits(stage))
        {
            Some(sketch) => vec![sketch.region.clone()],
            None if is_wall(view, cut) && straight.iter().any(|line| belongs_to(line, cut, layout)) => Vec::new(),
            None => regions_of_wall(stage, cut)?,
        };
        let visible = |edge: Segment| edge.clipped_to(layout.whole());
        Some(Self {
            index,
            cut: cut.clone(),
            edges: regions.iter().flat_map(Region::edges).filter_map(visible).collect(),
            lets_clients_pass: view
                .people
                .iter()
                .any(|person| !sides_of(cut).concat().contains(person)),
            tunnels: tunnels(stage, cut, &regions),
            regions,
        })
    }

    /// Returns places along the wall, the highest first.
    fn places(&self) -> Vec<Point> {
        let mut places: Vec<Point> = Vec::new();
        for edge in &self.edges {
            let distances = (0..).map(|step| f64::from(step) * BUTTON_STEP);
            let along = distances.take_while(|distance| *distance <= edge.length());
            places.extend(along.map(|distance| edge.from + edge.direction() * distance));
        }
        places.dedup_by(|next, previous| next.distance(*previous) < BUTTON_STEP / 2.0);
        places.sort_by(|one, other| one.y.total_cmp(&other.y));
        places
    }
}

/// Whether a straight wall crosses a link of a cut.
fn belongs_to(wall: &Line, cut: &Links, layout: &Layout) -> bool {
    let nodes = layout.roster.nodes();
    let mut links = wall.nodes.chunks(2);
    links.any(|link| separates(cut, nodes[link[0]], nodes[link[1]]))
}

/// Returns the regions that a wall for this cut encloses, or `None` if the cut isn't drawn as a wall.
pub(super) fn regions_of_wall(stage: &Stage<'_>, cut: &Links) -> Option<Vec<Region>> {
    is_wall(&stage.view, cut).then(|| loops::around_sides(stage, sides_of(cut)))
}

/// Returns a route to each loop from the first one of its side, to show that messages get through between them.
fn tunnels(stage: &Stage<'_>, cut: &Links, regions: &[Region]) -> Vec<Route> {
    if regions.len() < 2 || !stage.layout.has_cards() {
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
