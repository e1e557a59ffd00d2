//! Fills the places of a layout with one moment.

use kurbo::{Point, Rect};

use super::arrows::Way;
use super::content::{Message, MessageState, Moment};
use super::layout::ClusterLayout;
use super::rests;
use super::seating::SeatedCard;
use super::walls::{Crossing, Walls};
use super::wiring::{Course, Wire};
use crate::{Block, Hue, Icon, Item, Line, LineKind, Panel, PanelKind, Sheet};

/// How far a band reaches beyond its cards.
const BAND_MARGIN: f64 = 5.0;
const CROSS_SIDE: f64 = 10.0;
/// The cross of a lost message also stands for that of its wire, if that is nearer than this.
const CROSS_REACH: f64 = 16.0;

pub(super) fn draw(layout: &ClusterLayout, moment: &Moment) -> Sheet {
    let picture = Picture {
        layout,
        moment,
        walls: layout.walls(moment),
    };
    let (arrows, losses): (Vec<Line>, Vec<Option<Point>>) = moment
        .messages
        .iter()
        .filter_map(|message| picture.arrow(message))
        .unzip();
    let buttons = picture.link_buttons();
    let crosses = picture.crosses(losses.into_iter().flatten().collect(), &buttons);

    let mut items = picture.bands();
    let lines = picture.wires().into_iter().chain(picture.walls.lines.clone());
    // Where arrows share a rail, the first message lies on top.
    items.extend(lines.chain(arrows.into_iter().rev()).map(Item::Line));
    items.extend(picture.cards());
    items.extend(crosses);
    items.extend(picture.pills());
    items.extend(buttons.into_iter().flat_map(|(button, middle)| button.around(middle)));
    let footer = layout.footer(moment);
    items.extend(footer.at(Point::new(layout.margin, layout.stage_height)));
    Sheet {
        size: layout.size(),
        items,
        required: moment.texts(),
    }
}

struct Picture<'a> {
    layout: &'a ClusterLayout,
    moment: &'a Moment,
    walls: Walls,
}

impl Picture<'_> {
    /// A band holds a group of servers. Without groups, it holds a person and the server right below her.
    fn bands(&self) -> Vec<Item> {
        let ClusterLayout { seating, wiring, .. } = self.layout;
        let mut cards: Vec<&SeatedCard> = seating
            .cards
            .iter()
            .filter(|card| card.kind.group().is_some())
            .collect();
        cards.sort_by_key(|card| card.kind.group());
        let mut groups: Vec<Vec<&SeatedCard>> = cards
            .chunk_by(|one, next| one.kind == next.kind)
            .map(Vec::from)
            .collect();
        if groups.is_empty() {
            for wire in &wiring.wires {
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
        let has_arrow = |wire: &Wire| {
            let mut messages = self.moment.messages.iter();
            messages.any(|message| wire.nodes.contains(&message.from) && wire.nodes.contains(&message.to))
        };
        let mut lines = Vec::new();
        for wire in &self.layout.wiring.wires {
            let is_cut = self.moment.is_cut(wire.nodes);
            if is_cut || !has_arrow(wire) || !self.layout.wiring.is_own(wire) {
                lines.push(Line {
                    kind: if is_cut { LineKind::CutWire } else { LineKind::Wire },
                    points: wire.points.clone(),
                    hue: Hue::None,
                    nodes: wire.nodes.into(),
                    has_head: false,
                });
            }
        }
        lines.sort_by_key(|line| line.kind == LineKind::Wire);
        lines
    }

    /// Returns the arrow of a message and the place of its cross, or `None` if its link has no wire.
    fn arrow(&self, message: &Message) -> Option<(Line, Option<Point>)> {
        let ClusterLayout {
            seating,
            wiring,
            typesetters,
            ..
        } = self.layout;
        let wire = wiring.between([message.from, message.to])?;
        let mut points = wire.points.clone();
        if wire.nodes[0] != message.from {
            points.reverse();
        }

        let mut way = Way::new(points);
        for node in wire.nodes {
            let SeatedCard { shape, area, .. } = &seating.cards[node];
            let note = shape.placed_note(&self.moment.cards[node], *area, typesetters.for_card(area.width()));
            if let Some((_, place)) = note {
                way.avoid(place);
            }
        }
        let on_wire = self
            .walls
            .crossings
            .iter()
            .filter(|crossing| crossing.link == wire.nodes);
        let crossings: Vec<Crossing> = on_wire.copied().collect();
        let mut opposite = self.moment.messages.iter();
        if !crossings.is_empty() && matches!(message.state, MessageState::Flying | MessageState::Lost) {
            way.stop_at(&crossings);
        } else if wiring.is_own(wire) && opposite.any(|other| other.from == message.to && other.to == message.from) {
            way.keep_to_lane();
        }
        Some(way.into_arrow(message))
    }

    fn cards(&self) -> Vec<Item> {
        let seated = self.layout.seating.cards.iter().zip(&self.moment.cards);
        let drawn = seated.flat_map(|(SeatedCard { shape, area, .. }, card)| {
            shape.draw(card, *area, self.layout.typesetters.for_card(area.width()))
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
        for (index, port) in wiring.ports.iter().enumerate() {
            for (pill, middle) in rests::pills_at(index, self.moment, seating, wiring, &typesetters.usual) {
                items.extend(pill.around(port.rest.center() + middle.to_vec2()));
            }
        }
        items
    }

    /// Returns the buttons of those links that have a gate, each with its middle.
    fn link_buttons(&self) -> Vec<(Block, Point)> {
        let placed = self.moment.link_buttons.iter().filter_map(|on_link| {
            let gate = self.layout.wiring.between(on_link.link)?.gate?;
            Some((
                self.layout.typesetters.usual.handle(&on_link.button, &on_link.link),
                gate,
            ))
        });
        placed.collect()
    }

    /// Returns the crosses of lost messages and of cut wires. A button in the same place says more than a cross.
    fn crosses(&self, losses: Vec<Point>, buttons: &[(Block, Point)]) -> Vec<Item> {
        let is_alone = |at: &Point| losses.iter().all(|loss| loss.distance(*at) >= CROSS_REACH);
        let of_wires = self.walls.crossings.iter().map(|crossing| crossing.at).filter(is_alone);
        let of_wires: Vec<Point> = of_wires.collect();

        let mut taken: Vec<Rect> = buttons
            .iter()
            .map(|(button, middle)| Rect::from_center_size(*middle, button.size))
            .collect();
        let mut items = Vec::new();
        for at in losses.into_iter().chain(of_wires) {
            let cross = Block::icon(Icon::Cross, Hue::Bad, CROSS_SIDE);
            let area = Rect::from_center_size(at, cross.size);
            if taken.iter().all(|other| !other.overlaps(area)) {
                taken.push(area);
                items.extend(cross.around(at));
            }
        }
        items
    }
}
