//! Fills the places of a layout with one moment.

use kurbo::{Point, Rect, Size};

use super::arrows::{LANE, Way, bar_at_door};
use super::card::corner_of;
use super::content::{Message, MessageState, Moment, is_same_link};
use super::layout::{ClusterLayout, footer};
use super::links::Link;
use super::rests;
use super::seating::SeatedCard;
use super::walls::{Crossing, Walls};
use super::wiring::{Course, Wire};
use crate::geometry::{length, touches, walk};
use crate::{Block, Hue, Icon, Item, Line, LineKind, Panel, PanelKind, Sheet};

/// How far a band reaches beyond its cards.
const BAND_MARGIN: f64 = 5.0;
const CROSS_SIDE: f64 = 10.0;
const SIDESTEPS: [(f64, f64); 5] = [(0.0, 0.0), (0.0, 4.0), (0.0, -4.0), (4.0, 0.0), (-4.0, 0.0)];
/// The cross of a lost message also stands for that of its wire, if that is nearer than this.
const CROSS_REACH: f64 = 16.0;
/// On a link without a wire, the places for a pill or a button are this far apart.
const SEARCH_STEP: f64 = 6.0;
/// The room around such a thing, and around the tip of an arrow.
const CLEARANCE: f64 = 2.0;
const HEAD_ROOM: f64 = 14.0;

impl ClusterLayout {
    /// Fills the places with a moment that they [have room for](Self::has_room_for), and its [`walls`](Self::walls).
    pub fn draw(&self, moment: &Moment, walls: &Walls) -> Sheet {
        let picture = Picture {
            layout: self,
            moment,
            links: self.links_of(moment),
            walls,
        };
        let arrows: Vec<(Line, Option<Point>)> = moment.messages.iter().map(|message| picture.arrow(message)).collect();
        let cards = picture.cards();
        let card_areas: Vec<Rect> = cards.iter().map(Item::area).collect();
        let buttons = picture.link_buttons().into_iter();
        let mut on_links = picture.pills();
        on_links.extend(buttons.flat_map(|(button, middle)| button.around(middle)));
        let losses = arrows.iter().filter_map(|(_, loss)| *loss).collect();
        let crosses = picture.crosses(
            losses,
            card_areas
                .iter()
                .copied()
                .chain(on_links.iter().map(Item::area))
                .collect(),
        );

        let mut items = picture.bands();
        let lines = picture.wires().into_iter().chain(walls.lines.clone());
        // Where arrows share a lane, the first message lies on top.
        let on_top = arrows.iter().rev().map(|(arrow, _)| arrow.clone());
        items.extend(lines.chain(on_top).chain(picture.bars(&card_areas)).map(Item::Line));
        items.extend([cards, crosses, on_links].into_iter().flatten());
        for (message, (arrow, _)) in moment.messages.iter().zip(&arrows) {
            items.extend(picture.pill_on_arrow(message, arrow, &items).unwrap_or_default());
        }

        let footer = footer(moment, &self.typesetters, self.seating.width);
        let left = (self.seating.width - footer.size.width) / 2.0;
        items.extend(footer.at(Point::new(left, self.stage_height)));
        Sheet {
            size: self.size(),
            items,
            required: picture.required(),
        }
    }
}

struct Picture<'a> {
    layout: &'a ClusterLayout,
    moment: &'a Moment,
    links: Vec<Link<'a>>,
    walls: &'a Walls,
}

impl Picture<'_> {
    fn link(&self, nodes: [usize; 2]) -> Option<&Link<'_>> {
        self.links.iter().find(|link| is_same_link(link.nodes, nodes))
    }

    /// A band holds a group of servers. Without groups, it holds a person and the server right below her.
    fn bands(&self) -> Vec<Item> {
        let ClusterLayout { seating, wiring, .. } = self.layout;
        let grouped = seating.solid_cards().filter(|card| card.kind.group().is_some());
        let mut cards: Vec<&SeatedCard> = grouped.collect();
        cards.sort_by_key(|card| card.kind.group());
        let mut groups: Vec<Vec<&SeatedCard>> = cards
            .chunk_by(|one, next| one.kind.group() == next.kind.group())
            .map(Vec::from)
            .collect();
        if groups.is_empty() {
            for wire in self.links.iter().filter_map(|link| link.wire) {
                let [upper, lower] = wire.nodes.map(|node| &seating.cards[node]);
                let is_in_line = upper.area.x0 == lower.area.x0 && upper.area.x1 == lower.area.x1;
                if upper.is_person() && is_in_line && wire.course == Course::Rail && wiring.is_own(wire) {
                    groups.push(vec![upper, lower]);
                }
            }
        }
        groups.iter().filter_map(|group| self.band(group)).collect()
    }

    /// Returns `None` if the band would also lie below a card of another group.
    fn band(&self, group: &[&SeatedCard]) -> Option<Item> {
        let ClusterLayout { seating, wiring, .. } = self.layout;
        let nodes: Vec<usize> = group.iter().map(|card| card.seat.node).collect();
        let mut area = group
            .iter()
            .map(|card| card.area)
            .reduce(|area, other| area.union(other))?;
        let is_inner = |wire: &&Wire| wire.course == Course::Rail && wire.nodes.iter().all(|node| nodes.contains(node));
        for corner in wiring.wires.iter().filter(is_inner).flat_map(|wire| &wire.points) {
            area = area.union_pt(*corner);
        }
        let mut others = seating.cards.iter().filter(|card| !nodes.contains(&card.seat.node));
        if others.any(|card| card.area.overlaps(area)) {
            return None;
        }
        Some(Item::Panel(Panel {
            kind: PanelKind::Band,
            area: area.inflate(BAND_MARGIN, BAND_MARGIN),
            hue: Hue::None,
            nodes,
            children: Vec::new(),
        }))
    }

    /// Returns the wires that no arrow replaces, the cut ones first.
    fn wires(&self) -> Vec<Line> {
        let mut lines = Vec::new();
        for link in &self.links {
            let mut messages = self.moment.messages.iter();
            let has_arrow = messages.any(|message| is_same_link(link.nodes, [message.from, message.to]));
            let is_cut = self.moment.is_cut(link.nodes);
            if (is_cut || !has_arrow || !self.is_own(link)) && !self.is_walled_in_lane(link) {
                lines.push(Line {
                    kind: if is_cut { LineKind::CutWire } else { LineKind::Wire },
                    points: link.points.clone(),
                    hue: Hue::None,
                    nodes: link.nodes.into(),
                    has_head: false,
                });
            }
        }
        lines.sort_by_key(|line| line.kind == LineKind::Wire);
        lines
    }

    /// Whether a wall cuts a person's link in a shared lane. Its dotted line would seem to cut the server off.
    fn is_walled_in_lane(&self, link: &Link<'_>) -> bool {
        let has_person = link
            .nodes
            .iter()
            .any(|node| self.layout.seating.cards[*node].is_person());
        let is_wall = |crossing: &Crossing| crossing.has_wall && is_same_link(crossing.link, link.nodes);
        self.layout.shares_lanes() && has_person && self.walls.crossings.iter().any(is_wall)
    }

    fn is_own(&self, link: &Link<'_>) -> bool {
        link.wire.is_none_or(|wire| self.layout.wiring.is_own(wire))
    }

    /// Returns the way from a sender to a receiver, without the parts below their notes.
    fn way(&self, [from, to]: [usize; 2]) -> Way {
        let mut way = Way::new(self.layout.route(from, to));
        for node in [from, to] {
            let SeatedCard { shape, area, .. } = &self.layout.seating.cards[node];
            let typesetter = self.layout.typesetters.for_card(area.width());
            if let Some((_, place)) = shape.placed_note(&self.moment.cards[node], *area, typesetter) {
                way.avoid(place);
            }
        }
        way
    }

    /// Returns the arrow of a message, and the place of its cross.
    fn arrow(&self, message: &Message) -> (Line, Option<Point>) {
        let nodes = [message.from, message.to];
        let mut way = self.way(nodes);
        let all = self.walls.crossings.iter().copied();
        let crossings: Vec<Crossing> = all.filter(|crossing| is_same_link(crossing.link, nodes)).collect();
        let mut others = self.moment.messages.iter();
        let has_opposite = others.any(|other| other.from == message.to && other.to == message.from);
        if !crossings.is_empty() && matches!(message.state, MessageState::Flying | MessageState::Lost) {
            way.stop_at(&crossings);
        } else if has_opposite && let Some(link) = self.link(nodes).filter(|link| self.is_own(link)) {
            let ClusterLayout { seating, wiring, .. } = self.layout;
            let host = link
                .wire
                .map_or(link.nodes[0], |wire| rests::host_of(wire, seating, wiring));
            way.keep_to_lane(nodes.map(|node| self.layout.area_of(node)), host == message.from);
        }
        way.into_arrow(message)
    }

    /// Marks each link that is cut in only one direction, which a wall can't show.
    fn bars(&self, cards: &[Rect]) -> Vec<Line> {
        let mut bars = Vec::new();
        for link in self.links.iter().filter(|link| !self.moment.is_cut(link.nodes)) {
            let [one, other] = link.nodes;
            for cut in [[one, other], [other, one]] {
                if self.moment.cuts.contains(&cut) {
                    bars.extend(bar_at_door(&self.way(cut), cut, cards).into_iter().flatten());
                }
            }
        }
        bars
    }

    fn cards(&self) -> Vec<Item> {
        let drawn = self.layout.seating.solid_cards().flat_map(|seated| {
            let typesetter = self.layout.typesetters.for_card(seated.area.width());
            seated
                .shape
                .draw(&self.moment.cards[seated.seat.node], seated.area, typesetter)
        });
        drawn.collect()
    }

    fn pills(&self) -> Vec<Item> {
        let ClusterLayout {
            seating,
            wiring,
            typesetters,
            ..
        } = self.layout;
        let mut items = Vec::new();
        for (port, messages) in wiring.ports.iter().zip(rests::sort(self.moment, seating, wiring)) {
            for (pill, middle) in rests::pills_at(port, &messages, &typesetters.usual) {
                items.extend(pill.around(port.rest.center() + middle.to_vec2()));
            }
        }
        items
    }

    /// A link without a wire has no place for words. Its arrow only gets them where they cover none of the `items`.
    fn pill_on_arrow(&self, message: &Message, arrow: &Line, items: &[Item]) -> Option<Vec<Item>> {
        let nodes = [message.from, message.to];
        if message.label.is_empty() || self.link(nodes)?.wire.is_some() {
            return None;
        }
        let pill = self
            .layout
            .typesetters
            .usual
            .pill(message, self.layout.room_of(message));
        let tip = Rect::from_center_size(*arrow.points.last()?, (HEAD_ROOM, HEAD_ROOM));
        let is_free = |area: Rect| {
            let is_clear = |item: &Item| match item {
                Item::Panel(panel) => panel.kind == PanelKind::Band || !panel.area.overlaps(area),
                Item::Line(line) if line.kind.is_obstacle() => !touches(&line.points, area),
                Item::Line(line) => nodes.iter().all(|node| line.nodes.contains(node)) || !touches(&line.points, area),
                Item::Sign(_) | Item::Text(_) => !item.area().overlaps(area),
            };
            let mut outlines = self.walls.outlines.iter();
            let servers = self.layout.seating.solid_cards().filter(|card| !card.is_person());
            let mut corners = servers.map(|card| corner_of(card.area));
            !tip.overlaps(area)
                && corners.all(|corner| !corner.overlaps(area))
                && items.iter().all(is_clear)
                && outlines.all(|outline| !touches(outline, area))
        };
        let middle = self.find_place(&arrow.points, pill.size, &is_free)?;
        Some(pill.around(middle))
    }

    /// Returns the buttons of the links that have room for one, each with its middle.
    fn link_buttons(&self) -> Vec<(Block, Point)> {
        let mut placed: Vec<(Block, Point)> = Vec::new();
        for on_link in &self.moment.link_buttons {
            let Some(link) = self.link(on_link.link) else { continue };
            let button = self.layout.typesetters.usual.handle(&on_link.button, &on_link.link);
            let is_free = |area: Rect| {
                let cards = self.layout.seating.cards.iter().map(SeatedCard::footprint);
                let buttons = placed
                    .iter()
                    .map(|(other, middle)| Rect::from_center_size(*middle, other.size));
                let mut taken = cards.chain(buttons).chain(self.layout.rests_and_gates());
                let others = self.links.iter().filter(|other| other.nodes != link.nodes);
                let walls = self.walls.lines.iter().map(|wall| &wall.points);
                let mut lines = others.map(|other| &other.points).chain(walls);
                taken.all(|other| !other.overlaps(area))
                    && lines.all(|points| !touches(points, area.inflate(LANE, LANE)))
            };
            let gate = link.wire.and_then(|wire| wire.gate);
            if let Some(middle) = gate.or_else(|| self.find_place(&link.points, button.size, &is_free)) {
                placed.push((button, middle));
            }
        }
        placed
    }

    /// Returns the free place on a way that is nearest to its middle.
    fn find_place(&self, way: &[Point], size: Size, is_free: &dyn Fn(Rect) -> bool) -> Option<Point> {
        let middle = length(way) / 2.0;
        let offsets = (0..).map(|step| f64::from(step) * SEARCH_STEP);
        let offsets = offsets.take_while(|offset| *offset < middle);
        let mut places = offsets.flat_map(|offset| [offset, -offset].map(|offset| walk(way, middle + offset).0));
        places.find(|place| {
            let area = Rect::from_center_size(*place, size).inflate(CLEARANCE, CLEARANCE);
            self.layout.stage().contains_rect(area) && is_free(area)
        })
    }

    /// Returns the texts of the cards and the remarks, and those of the messages that have a rest.
    fn required(&self) -> Vec<String> {
        let mut texts = self.moment.texts();
        let messages = self.moment.messages.iter();
        let resting = messages.filter(|message| self.layout.wiring.between([message.from, message.to]).is_some());
        texts.extend(resting.map(|message| message.label.clone()));
        texts
    }

    /// Returns the crosses of lost messages and of cut wires. One steps aside for an area that is `taken`. If that isn't
    /// enough, the thing in its place says more, such as a button that heals the link, or another cross.
    fn crosses(&self, losses: Vec<Point>, mut taken: Vec<Rect>) -> Vec<Item> {
        let is_alone = |at: &Point| losses.iter().all(|loss| loss.distance(*at) >= CROSS_REACH);
        let marked = self.walls.crossings.iter().filter(|crossing| crossing.has_cross);
        let of_wires: Vec<Point> = marked.map(|crossing| crossing.at).filter(is_alone).collect();

        let mut items = Vec::new();
        for at in losses.into_iter().chain(of_wires) {
            let cross = Block::icon(Icon::Cross, Hue::Bad, CROSS_SIDE);
            let mut areas = SIDESTEPS
                .iter()
                .map(|step| Rect::from_center_size(at + *step, cross.size));
            let is_free = |area: &Rect| {
                self.layout.stage().contains_rect(*area)
                    && taken.iter().all(|other| other.intersect(*area).area() == 0.0)
            };
            if let Some(area) = areas.find(is_free) {
                taken.push(area);
                items.extend(cross.around(area.center()));
            }
        }
        items
    }
}
