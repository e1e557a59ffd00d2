//! A server's card outside the stage, such as at the head of its line in the space-time diagram.

use kvs_player::Player;
use kvs_process::process::NodeId;
use kvs_sim::world::World;

use super::card;
use super::pen::Pen;
use super::shape::CardShape;
use crate::geometry::{Area, Point, point};
use crate::markup::{Element, element};
use crate::stage::frame::with_state;
use crate::stage::options::StageOptions;
use crate::stage::servers::contents::Contents;
use crate::stage::servers::description::describe_server;
use crate::stage::shapes::{group, rect};
use crate::stage::style::{Class, Styled};
use crate::stage::view::ClusterView;

const CORNER_RADIUS: f64 = 9.0;
/// A card doesn't grow beyond this many values.
const VALUE_LINES_MAX: usize = 3;
/// The size of a card with a few rows, by which its font is chosen.
const WIDTH_EMS: f64 = 9.5;
const HEIGHT_EMS: f64 = 6.6;

/// A card whose contents have been drawn, but that has no place yet.
pub(crate) struct ServerCard {
    /// An empty group with the classes of the server's state.
    node: Element,
    /// The contents, around the origin.
    contents: Vec<Element>,
    size: Point,
    /// The contents in words, for screen readers.
    pub(crate) description: String,
}

impl ServerCard {
    /// Fills a card with the state that a server has in `world`. `room` is the card's width, and the height beyond
    /// which it does without a tally.
    pub(crate) fn new(player: &Player, world: &World, options: &StageOptions, server: NodeId, room: Point) -> Self {
        let view = ClusterView::new(player, options).in_world(world);
        let contents = Contents::new(&view, server);
        let mut description = describe_server(&view, server);

        let font_size = (room.x / WIDTH_EMS).min(room.y / HEIGHT_EMS).clamp(11.0, 14.0).floor();
        let mut shape = CardShape::new(&view, server, room.x, font_size);
        if let Some(values) = contents.values() {
            if shape.value_lines > 0 {
                let has_one_key = player.recording().only_key().is_some();
                let lines_min = if has_one_key { 1 } else { shape.value_lines };
                shape.value_lines = lines_min.max(values.lines(VALUE_LINES_MAX).0.len());
            }
            if !options.cards.fields.is_empty() {
                let fields = values.field_lines();
                shape.field_lines = shape.field_lines.max(fields.len());
                description.extend(fields.iter().map(|line| format!(" {}{}.", line.label, line.value)));
            }
        }
        if shape.size().y > room.y {
            shape.footer_lines = 0;
        }

        let pen = Pen {
            view: &view,
            server,
            shape,
        };
        Self {
            node: with_state(element("g").class(Class::Node), &view, server),
            contents: card::draw(pen, &contents),
            size: shape.size(),
            description,
        }
    }

    pub(crate) fn height(&self) -> f64 {
        self.size.y
    }

    /// Draws the card with its contents in the top left corner of `body`.
    pub(crate) fn draw(self, body: Area, is_wrong: bool) -> Element {
        let middle = point(body.left, body.top) + self.size * 0.5;
        self.node
            .class_if(is_wrong, Class::Wrong)
            .child(rect(Class::Body, body, CORNER_RADIUS))
            .child(group(Class::Server, middle).children(self.contents))
    }
}
