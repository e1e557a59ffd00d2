//! The methods of [`Stage`] that draw the card above a server, which shows the parts of its state that a scene is
//! about, such as `voted for: S2`.
//!
//! The scene's author chooses the fields in [`StageOptions::card_fields`]. Each field is a column, with its name above
//! its value. All lengths are in pixels.

use kvs_process::process::NodeId;
use kvs_process::status::{Field, FieldValue};
use kvs_sim::words::field_words;
use kvs_sim::world::World;

use super::node::NodeDrawing;
use super::shapes::{ems_in, rect, text, text_width};
use super::{Stage, StageOptions};
use crate::colors::hue_of_term;
use crate::geometry::{Area, point};
use crate::markup::element;
use crate::text::shortened;

const HEIGHT: f64 = 36.0;
/// The room on each side of a field, and around the card.
const PADDING: f64 = 5.0;
/// The height of a leader's crown. The layout already leaves this much room above each server.
const CROWN_HEIGHT: f64 = 20.0;
const NAME_SIZE: f64 = 11.0;
/// The font sizes to try for the values, in order of preference.
const VALUE_SIZES: [f64; 4] = [17.0, 15.0, 13.0, NAME_SIZE];
/// The distances of the name and of the value from the top of the card.
const NAME_Y: f64 = 9.0;
const VALUE_Y: f64 = 24.5;

/// A field as it appears on a card.
struct CardColumn {
    name: &'static str,
    value: String,
    /// The CSS class of the value, which gives a term its color.
    class: String,
}

impl CardColumn {
    fn width(&self, size: f64) -> f64 {
        text_width(&self.value, size).max(text_width(self.name, NAME_SIZE)) + 2.0 * PADDING
    }
}

impl Stage<'_> {
    /// Draws the card of a running server, unless none of its fields has a value.
    pub(super) fn draw_card(&self, server: NodeId, drawing: &mut NodeDrawing<'_>) {
        let mut columns = self.card_columns(server);
        if columns.is_empty() {
            return;
        }

        // With several servers, two cards have to fit side by side.
        let width_max = self.layout.cluster.width() / self.servers.len().min(2) as f64;
        let size = VALUE_SIZES
            .into_iter()
            .find(|size| total_width(&columns, *size) <= width_max)
            .unwrap_or(NAME_SIZE);
        for column in &mut columns {
            column.value = shortened(&column.value, ems_in(width_max, size));
        }

        let width = total_width(&columns, size);
        let above = drawing.origin - point(0.0, self.layout.server_radius + gap(self.world, server) + HEIGHT / 2.0);
        let middle = self.layout.whole.keep_inside(above, width + PADDING, HEIGHT);
        drawing.taken.push(Area::around(middle, width, HEIGHT));

        let area = Area::around(middle - drawing.origin, width, HEIGHT);
        let mut card = element("g")
            .key("fields")
            .with("class", "server-card")
            .child(rect("box", area, PADDING));
        let mut left = area.left;
        for column in &columns {
            let x = left + column.width(size) / 2.0;
            let name = text("field-name", point(x, area.top + NAME_Y), NAME_SIZE, column.name);
            let value = text(&column.class, point(x, area.top + VALUE_Y), size, &column.value);
            card = card.child(name).child(value);
            left += column.width(size);
        }
        drawing.elements.push(card);
    }

    fn card_columns(&self, server: NodeId) -> Vec<CardColumn> {
        let mut columns = Vec::new();
        for Field { name, value } in chosen_fields(self.world, self.options, server) {
            let Some(value) = value else { continue };
            let class = match value {
                FieldValue::Term(term) => format!("f-{}", hue_of_term(term)),
                _ => String::new(),
            };
            columns.push(CardColumn {
                name,
                value: field_words(&value, self.player.names()),
                class,
            });
        }
        columns
    }
}

fn total_width(columns: &[CardColumn], size: f64) -> f64 {
    columns.iter().map(|column| column.width(size)).sum()
}

/// Returns the fields of a server that the author has chosen, in the author's order.
fn chosen_fields(world: &World, options: &StageOptions, server: NodeId) -> Vec<Field> {
    if options.card_fields.is_empty() {
        return Vec::new();
    }
    let offered = world.node(server).status().into_fields();
    options
        .card_fields
        .iter()
        .filter_map(|word| offered.iter().find(|field| field.is_named(word)).cloned())
        .collect()
}

/// Returns the distance between a server and its card. A server with a term may become leader, and needs room for a
/// crown.
fn gap(world: &World, server: NodeId) -> f64 {
    if world.node(server).status().term.is_some() {
        PADDING + CROWN_HEIGHT
    } else {
        PADDING
    }
}

/// Returns the extra room that the cards of these servers need at the top of the stage.
pub(super) fn headroom(world: &World, options: &StageOptions, servers: &[NodeId]) -> f64 {
    let has_card = |server: &&NodeId| !chosen_fields(world, options, **server).is_empty();
    match servers.iter().find(has_card) {
        Some(server) => HEIGHT + gap(world, *server) - CROWN_HEIGHT - PADDING,
        None => 0.0,
    }
}
