//! Measures and fills cards. A card is a stack of slots, each as high as the most that it holds at any moment.
//!
//! The status and the buttons stand at the bottom. An unforeseen content closes the gaps between the slots.

use kurbo::{Point, Rect, Size, Vec2};

use super::content::{Button, Card, Row};
use super::pieces::Typesetter;
use crate::{Block, Hue, Item, Panel, PanelKind, TypeScale, longest};

/// The room between two slots.
const GAP: f64 = 3.0;
/// The room beside a title that is all that a narrow card has.
const TIGHT_PADDING: f64 = 4.0;
/// The room around the buttons of a person.
const BUTTON_GAP: f64 = 5.0;
/// A card doesn't ask for more width than this to have its buttons side by side.
const BUTTON_ROW_WIDTH_MAX: f64 = 165.0;
/// How far a handle reaches into the padding of its card.
const HANDLE_OVERHANG: f64 = 4.0;
/// The measures of a button on the corner of a card.
const CORNER_SIDE: f64 = 17.0;
const CORNER_INSET: f64 = 4.0;
/// How much of a note covers the edge of its card.
const NOTE_TUCK: f64 = 5.0;
/// A narrower card has the compact type scale.
pub(super) const ROOMY_TYPE_WIDTH_MIN: f64 = 120.0;

/// The measures of a node's card at one width.
#[derive(Clone, Debug, Default)]
pub(super) struct CardShape {
    node: usize,
    /// The room between the outline and the content.
    padding: Vec2,
    /// The heights of the title and the slots.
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

/// The content of a card, set at its width.
struct Parts {
    /// The title and the slots.
    upper: Vec<Block>,
    /// The status and the buttons.
    lower: Block,
}

impl CardShape {
    /// Measures a card that has these contents in turn. `top` is the padding that all cards of a picture share.
    pub(super) fn new(node: usize, contents: &[&Card], width: f64, top: f64, typesetter: &Typesetter) -> Self {
        let slot_count = contents.iter().map(|card| card.slots.len()).max().unwrap_or(0);
        let is_bare = contents.iter().all(|card| card.has_only_title());
        let is_tight = is_bare && !typesetter.scale.is_roomy() && contents.iter().all(|card| card.handle.is_none());
        let mut shape = Self {
            node,
            padding: Vec2::new(
                if is_tight {
                    TIGHT_PADDING
                } else {
                    padding_for(typesetter.scale).x
                },
                top,
            ),
            heights: vec![0.0; slot_count + 1],
            size: Size::new(width, 0.0),
            is_bare,
            ..Self::default()
        };
        let mut all_parts = Vec::new();
        for card in contents {
            let parts = shape.set(card, typesetter);
            for (height, part) in shape.heights.iter_mut().zip(&parts.upper) {
                *height = height.max(part.size.height);
            }
            let blocks = || parts.upper.iter().chain([&parts.lower]);
            let sides = 2.0 * shape.padding.x;
            shape.least_width = shape
                .least_width
                .max(longest(blocks().map(|part| part.least_width)) + sides);
            shape.natural_width = shape
                .natural_width
                .max(longest(blocks().map(|part| part.size.width)) + sides);
            if let Some(note) = shape.note(card, typesetter) {
                shape.least_width = shape.least_width.max(note.least_width);
                shape.below = shape.below.max(note.size.height - NOTE_TUCK);
            }
            all_parts.push(parts);
        }
        shape.size.height = longest(all_parts.iter().map(|parts| shape.stack(parts, &shape.heights).1));
        shape
    }

    /// Whether a content fits the card in this area, without breaking a word that a wider card would keep whole.
    pub(super) fn holds(&self, card: &Card, area: Rect, typesetter: &Typesetter) -> bool {
        let parts = self.set(card, typesetter);
        let least_width = longest(parts.upper.iter().chain([&parts.lower]).map(|part| part.least_width));
        let note = self.note(card, typesetter);
        self.stack(&parts, &[]).1 <= area.height()
            && least_width + 2.0 * self.padding.x <= area.width().max(self.least_width)
            && note.is_none_or(|note| note.size.height - NOTE_TUCK <= self.below)
    }

    /// Draws the card and its note. The area may be higher than the card needs.
    pub(super) fn draw(&self, card: &Card, area: Rect, typesetter: &Typesetter) -> Vec<Item> {
        let parts = self.set(card, typesetter);
        let (mut tops, mut height) = self.stack(&parts, &self.heights);
        if height > area.height() {
            (tops, height) = self.stack(&parts, &[]);
        }

        let mut children = Vec::new();
        let drop = if self.is_bare {
            (area.height() - height) / 2.0
        } else {
            0.0
        };
        for (part, top) in parts.upper.into_iter().zip(tops) {
            let left = if self.is_bare && card.handle.is_none() {
                (area.width() - part.size.width) / 2.0
            } else {
                self.padding.x
            };
            children.extend(part.at(area.origin() + (left, top + drop)));
        }
        let lower_top = area.y1 - self.padding.y - parts.lower.size.height - drop;
        children.extend(parts.lower.at(Point::new(area.x0 + self.padding.x, lower_top)));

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

    /// Returns the top of each upper part, and the height of the card. Each part takes at least its `reserved` height,
    /// unless no other follows it.
    fn stack(&self, parts: &Parts, reserved: &[f64]) -> (Vec<f64>, f64) {
        let mut tops = Vec::new();
        let mut next = self.padding.y;
        let mut bottom = next;
        for (index, part) in parts.upper.iter().enumerate() {
            tops.push(next);
            if part.size.height > 0.0 {
                bottom = next + part.size.height;
            }
            let height = part.size.height.max(reserved.get(index).copied().unwrap_or(0.0));
            next += if height > 0.0 { height + GAP } else { 0.0 };
        }
        if parts.lower.size.height > 0.0 {
            bottom += GAP + parts.lower.size.height;
        }
        (tops, bottom + self.padding.y)
    }

    fn set(&self, card: &Card, typesetter: &Typesetter) -> Parts {
        let room = self.size.width - 2.0 * self.padding.x;
        let set_rows = |rows: &Vec<Row>| Block::stack(rows.iter().map(|row| typesetter.row(row, room)).collect(), 0.0);
        let mut upper = vec![self.set_title(card, room, typesetter)];
        upper.extend(card.slots.iter().map(set_rows));
        let lower = vec![set_rows(&card.status), set_buttons(&card.buttons, room, typesetter)];
        Parts {
            upper,
            lower: Block::stack(lower, GAP),
        }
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
        let Some(handle) = [labeled, small]
            .into_iter()
            .find(|handle| typesetter.title_width + handle.size.width <= room)
        else {
            return typesetter.row(&card.title, room);
        };

        let mut title = typesetter.row(&card.title, room - handle.size.width);
        title.size.width += handle.size.width;
        title.size.height = title.size.height.max(handle.size.height - HANDLE_OVERHANG);
        let right = if room.is_finite() { room } else { title.size.width };
        let corner = Point::new(right - handle.size.width + HANDLE_OVERHANG, -HANDLE_OVERHANG);
        title.items.extend(handle.at(corner));
        title
    }
}

/// Returns the place on a server's corner that stays free for a small button, since its title may lack room for one.
pub fn corner_of(card: Rect) -> Rect {
    Rect::from_center_size((card.x1 - CORNER_INSET, card.y0), (CORNER_SIDE, CORNER_SIDE))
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
    if needed > if room.is_finite() { room } else { BUTTON_ROW_WIDTH_MAX } {
        let stacked = buttons.iter().map(|button| typesetter.button(button, room));
        return Block::stack(stacked.collect(), BUTTON_GAP);
    }

    let mut row = Block::default();
    let spare = if room.is_finite() {
        (room - needed) / buttons.len() as f64
    } else {
        0.0
    };
    for (button, natural) in buttons.iter().zip(natural) {
        let left = if row.items.is_empty() {
            0.0
        } else {
            row.size.width + BUTTON_GAP
        };
        let wide = typesetter.button(button, natural.size.width + spare);
        row.size = Size::new(left + wide.size.width, row.size.height.max(wide.size.height));
        row.least_width = row.least_width.max(wide.least_width);
        row.items.extend(wide.at(Point::new(left, 0.0)));
    }
    row
}
