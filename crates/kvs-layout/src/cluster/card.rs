//! Measures and fills cards. A card is a stack of slots, each as high as the most that it holds at any moment.

use kurbo::{Point, Rect, Size, Vec2};

use super::content::{Button, Card, Row};
use super::pieces::Typesetter;
use crate::{Block, Hue, Item, Panel, PanelKind, TypeScale, longest};

/// The room between two slots.
const GAP: f64 = 3.0;
/// The room around the buttons of a person.
const BUTTON_GAP: f64 = 5.0;
/// How far a handle reaches into the padding of its card.
const HANDLE_OVERHANG: f64 = 4.0;
/// How much of a note covers the edge of its card.
const NOTE_TUCK: f64 = 5.0;
/// A narrower card has the compact type scale.
pub(super) const ROOMY_TYPE_WIDTH_MIN: f64 = 120.0;

/// The measures of a node's card at one width.
#[derive(Clone, Debug)]
pub(super) struct CardShape {
    node: usize,
    /// The room between the outline and the content.
    padding: Vec2,
    /// The heights of the title, the slots, the status and the buttons.
    heights: Vec<f64>,
    /// The room that the card needs, without its note.
    pub(super) size: Size,
    /// The least width at which no word of a usual length breaks.
    pub(super) least_width: f64,
    /// The width that the content would fill without wrapping, if that is less than the card's.
    pub(super) natural_width: f64,
    /// The room for a note below the card.
    pub(super) below: f64,
    /// Whether the card never shows anything but its title.
    pub(super) is_bare: bool,
}

impl CardShape {
    /// Measures a card that has these contents in turn. `top` is the padding that all cards of a picture share.
    pub(super) fn new(node: usize, contents: &[&Card], width: f64, top: f64, typesetter: &Typesetter) -> Self {
        let slot_count = contents.iter().map(|card| card.slots.len()).max().unwrap_or(0);
        let mut shape = Self {
            node,
            padding: Vec2::new(padding_for(typesetter.scale).x, top),
            heights: vec![0.0; slot_count + 3],
            size: Size::new(width, 0.0),
            least_width: 0.0,
            natural_width: 0.0,
            below: 0.0,
            is_bare: false,
        };
        for card in contents {
            let parts = shape.set(card, typesetter);
            for (height, part) in shape.heights.iter_mut().zip(&parts) {
                *height = height.max(part.size.height);
            }
            let sides = 2.0 * shape.padding.x;
            let least = longest(parts.iter().map(|part| part.least_width));
            let natural = longest(parts.iter().map(|part| part.size.width));
            shape.least_width = shape.least_width.max(least + sides);
            shape.natural_width = shape.natural_width.max(natural + sides);
            if let Some(note) = shape.note(card, typesetter) {
                shape.least_width = shape.least_width.max(note.least_width);
                shape.below = shape.below.max(note.size.height - NOTE_TUCK);
            }
        }
        shape.size.height = shape.top_of(shape.heights.len()) - GAP + top;
        shape.is_bare = shape.heights[1..].iter().all(|height| *height == 0.0);
        shape
    }

    /// Draws the card and its note. The area may be higher than the card needs.
    pub(super) fn draw(&self, card: &Card, area: Rect, typesetter: &Typesetter) -> Vec<Item> {
        let spare = area.height() - self.size.height;
        let status = self.heights.len() - 2;
        let mut children = Vec::new();
        for (index, part) in self.set(card, typesetter).into_iter().enumerate() {
            let left = if self.is_bare && card.handle.is_none() {
                (area.width() - part.size.width) / 2.0
            } else {
                self.padding.x
            };
            let drop = match index {
                _ if self.is_bare => spare / 2.0,
                _ if index >= status => spare + self.heights[index] - part.size.height,
                _ => 0.0,
            };
            children.extend(part.at(area.origin() + (left, self.top_of(index) + drop)));
        }

        let mut items = vec![Item::Panel(Panel {
            kind: if card.is_down {
                PanelKind::DownCard
            } else {
                PanelKind::Card
            },
            area,
            hue: Hue::None,
            nodes: vec![self.node],
            children,
        })];
        if let Some((note, place)) = self.placed_note(card, area, typesetter) {
            items.extend(note.at(place.origin()));
        }
        items
    }

    /// Returns the note of a card that stands in `area`, and the area of that note.
    pub(super) fn placed_note(&self, card: &Card, area: Rect, typesetter: &Typesetter) -> Option<(Block, Rect)> {
        let note = self.note(card, typesetter)?;
        let corner = Point::new(area.center().x - note.size.width / 2.0, area.y1 - NOTE_TUCK);
        let place = Rect::from_origin_size(corner, note.size);
        Some((note, place))
    }

    fn note(&self, card: &Card, typesetter: &Typesetter) -> Option<Block> {
        Some(typesetter.note(self.node, card.note.as_ref()?, self.size.width))
    }

    fn top_of(&self, part: usize) -> f64 {
        let used = self.heights[..part].iter().filter(|height| **height > 0.0);
        self.padding.y + used.map(|height| height + GAP).sum::<f64>()
    }

    /// Returns a block for each of the `heights`.
    fn set(&self, card: &Card, typesetter: &Typesetter) -> Vec<Block> {
        let room = self.size.width - 2.0 * self.padding.x;
        let set_rows = |rows: &Vec<Row>| Block::stack(rows.iter().map(|row| typesetter.row(row, room)).collect(), 0.0);
        let mut parts = vec![self.set_title(card, room, typesetter)];
        parts.extend(card.slots.iter().map(set_rows));
        parts.resize(self.heights.len() - 2, Block::default());
        parts.push(set_rows(&card.status));
        parts.push(set_buttons(&card.buttons, room, typesetter));
        parts
    }

    fn set_title(&self, card: &Card, room: f64, typesetter: &Typesetter) -> Block {
        let Some(button) = &card.handle else {
            return typesetter.row(&card.title, room);
        };
        let icon = Button {
            label: String::new(),
            ..button.clone()
        };
        let small = typesetter.handle(&icon, &[self.node]);
        let labeled = typesetter.handle(button, &[self.node]);
        let least_width = small.size.width;
        let handle = if typesetter.title_width + labeled.size.width <= room {
            labeled
        } else {
            small
        };

        let mut title = typesetter.row(&card.title, room - handle.size.width);
        title.least_width += least_width;
        title.size.width += handle.size.width;
        title.size.height = title.size.height.max(handle.size.height - HANDLE_OVERHANG);
        let right = if room.is_finite() { room } else { title.size.width };
        let corner = Point::new(right - handle.size.width + HANDLE_OVERHANG, -HANDLE_OVERHANG);
        title.items.extend(handle.at(corner));
        title
    }
}

/// Returns the room between the outline of a card and its content.
pub(super) fn padding_for(scale: TypeScale) -> Vec2 {
    if scale.is_roomy() {
        Vec2::new(12.0, 10.0)
    } else {
        Vec2::new(8.0, 8.0)
    }
}

/// Puts buttons side by side if their labels then fit one line, and else below each other.
fn set_buttons(buttons: &[Button], room: f64, typesetter: &Typesetter) -> Block {
    let natural: Vec<Block> = buttons
        .iter()
        .map(|button| typesetter.button(button, f64::INFINITY))
        .collect();
    let needed = natural.iter().map(|button| button.size.width + BUTTON_GAP).sum::<f64>() - BUTTON_GAP;
    if needed > room || !room.is_finite() {
        let stacked = buttons.iter().map(|button| typesetter.button(button, room));
        return Block::stack(stacked.collect(), BUTTON_GAP);
    }

    let mut row = Block::default();
    let spare = (room - needed) / buttons.len() as f64;
    for (button, natural) in buttons.iter().zip(natural) {
        let left = if row.items.is_empty() {
            0.0
        } else {
            row.size.width + BUTTON_GAP
        };
        let wide = typesetter.button(button, natural.size.width + spare);
        row.size = Size::new(left + wide.size.width, row.size.height.max(wide.size.height));
        row.items.extend(wide.at(Point::new(left, 0.0)));
    }
    row
}
