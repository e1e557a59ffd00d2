//! The card above a server: the fields that the scene is about, in the largest type of the stage.

use kvs_process::process::NodeId;
use kvs_process::status::{Field, FieldValue};
use kvs_sim::story::field_words;
use kvs_sim::world::World;

use super::servers::Parts;
use super::shapes::{rect, room_in, text, width_of};
use super::{Stage, StageOptions};
use crate::colors::hue_of_term;
use crate::geometry::{Area, point};
use crate::markup::element;
use crate::text::shortened;

const HEIGHT: f64 = 36.0;
/// The room on each side of a field, and around the card.
const PADDING: f64 = 5.0;
/// The height of a crown. The layout has this room above each server.
const CROWN: f64 = 20.0;
/// The font size of a field's name, and those that its value can have, from the best to the least.
const NAME_SIZE: f64 = 11.0;
const VALUE_SIZES: [f64; 4] = [17.0, 15.0, 13.0, NAME_SIZE];
/// The distances of the name and of the value from the upper edge.
const NAME_AT: f64 = 9.0;
const VALUE_AT: f64 = 24.5;

/// A field that has a value.
struct Column {
    name: &'static str,
    value: String,
    class: String,
}

impl Column {
    fn width(&self, size: f64) -> f64 {
        width_of(&self.value, size).max(width_of(self.name, NAME_SIZE)) + 2.0 * PADDING
    }
}

fn total_width(columns: &[Column], size: f64) -> f64 {
    columns.iter().map(|column| column.width(size)).sum()
}

/// Returns the fields of a server that the author has chosen, in the author's order.
fn chosen(world: &World, direction: &StageOptions, server: NodeId) -> Vec<Field> {
    if direction.card.is_empty() {
        return Vec::new();
    }
    let offered = world.node(server).status().into_fields();
    direction.card.iter().filter_map(|word| offered.iter().find(|field| field.is_named(word)).cloned()).collect()
}

/// Returns the distance between a server and its card. A server with a term may get a crown there.
fn gap(world: &World, server: NodeId) -> f64 {
    if world.node(server).status().term.is_some() { PADDING + CROWN } else { PADDING }
}

/// Returns the extra room that the cards of these servers need at the top of the stage.
pub(super) fn headroom(world: &World, direction: &StageOptions, servers: &[NodeId]) -> f64 {
    match servers.iter().find(|server| !chosen(world, direction, **server).is_empty()) {
        Some(server) => HEIGHT + gap(world, *server) - CROWN - PADDING,
        None => 0.0,
    }
}

impl Stage<'_> {
    /// Draws the card of a running server, if one of its fields has a value.
    pub(super) fn card(&self, server: NodeId, parts: &mut Parts<'_>) {
        let mut columns = Vec::new();
        for Field { name, value } in chosen(self.world, self.direction, server) {
            let Some(value) = value else { continue };
            let class =
                if let FieldValue::Term(term) = value { format!("f-{}", hue_of_term(term)) } else { String::new() };
            columns.push(Column { name, value: field_words(&value, self.player.names()), class });
        }
        if columns.is_empty() {
            return;
        }
        // Two cards stand side by side.
        let room = self.layout.cluster.width() / self.servers.len().min(2) as f64;
        let fitting = VALUE_SIZES.into_iter().find(|size| total_width(&columns, *size) <= room);
        let size = fitting.unwrap_or(NAME_SIZE);
        for column in &mut columns {
            column.value = shortened(&column.value, room_in(room, size));
        }

        let width = total_width(&columns, size);
        let above = parts.origin - point(0.0, self.layout.radius + gap(self.world, server) + HEIGHT / 2.0);
        let middle = self.layout.whole.keep_inside(above, width + PADDING, HEIGHT);
        parts.taken.push(Area::around(middle, width, HEIGHT));
        let area = Area::around(middle - parts.origin, width, HEIGHT);
        let mut card = element("g").key("fields").with("class", "server-card").child(rect("box", area, PADDING));
        let mut left = area.left;
        for column in &columns {
            let x = left + column.width(size) / 2.0;
            card = card.child(text("field-name", point(x, area.top + NAME_AT), NAME_SIZE, column.name)).child(text(
                &column.class,
                point(x, area.top + VALUE_AT),
                size,
                &column.value,
            ));
            left += column.width(size);
        }
        parts.elements.push(card);
    }
}
