//! The methods of [`Stage`] that draw clients as people: an icon in the client's color, a name, a speech bubble, and
//! buttons that send requests.
//!
//! The layout gives each person a [`Seat`], and [`speech`](super::speech) decides what the bubble says. All lengths are
//! in pixels.

use std::ops::RangeInclusive;

use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;

use super::layout::Seat;
use super::node::{NOTE_OFFSET, NOTE_SIZE, NodeDrawing};
use super::shapes::{
    FONT_SIZE_MIN, TabStop, button, ems_in, fitting_size, group, hit_circle, hit_rect, line_height, path, path_command,
    rect, text, text_width,
};
use super::speech::Speech;
use super::{Interaction, Stage};
use crate::geometry::{Area, Point, point};
use crate::markup::{Element, element};
use crate::text::{shortened, wrapped};

/// A head and shoulders, 40 pixels wide and 46 high.
const ICON_PATH: &str = "M0-24a11 11 0 1 0 .01 0ZM-20 22a20 21 0 0 1 40 0Z";
/// The y coordinate just above the head of a full-size icon.
const ICON_TOP: f64 = -27.0;
const SMALL_ICON_SCALE: f64 = 0.68;
/// The width that is reserved for an icon beside the name.
const ICON_ROOM: f64 = 34.0;
const HIT_RADIUS: f64 = 30.0;
const NAME_SIZES: RangeInclusive<f64> = FONT_SIZE_MIN..=14.0;
const MARGIN: f64 = 2.0;
/// The width that a client needs on the stage to have a speech bubble, and to have its name beside its icon.
const FULL_SEAT_WIDTH_MIN: f64 = 84.0;

const BUTTON_TEXT_SIZES: RangeInclusive<f64> = 10.5..=14.0;
/// A button's font shrinks to keep this much space on each side of the text.
const BUTTON_PADDING: f64 = 5.0;
/// A button's text is shortened if even the smallest font leaves less space than this.
const BUTTON_PADDING_MIN: f64 = 3.0;
const BUTTON_CORNER_RADIUS: f64 = 8.0;
/// How far the clickable area extends beyond a button.
const BUTTON_HIT_MARGIN: f64 = 3.5;

/// The font sizes for a bubble whose text fits on one line. Longer texts use [`NOTE_SIZE`], and may wrap.
const ONE_LINE_SIZES: RangeInclusive<f64> = 13.0..=14.0;
const BUBBLE_PADDING: Point = point(8.0, 5.5);
/// A bubble's text wraps if it leaves less space than this on each side.
const BUBBLE_PADDING_MIN: f64 = 7.5;
const BUBBLE_TEXT_WIDTH_MIN: f64 = 28.0;
const BUBBLE_CORNER_RADIUS: f64 = 9.0;
const TAIL_HEIGHT: f64 = 7.0;
/// The upper corners of a bubble's tail, relative to its tip. They reach into the bubble to cover its border.
const TAIL_LEFT: Point = point(-6.0, -7.7);
const TAIL_RIGHT: Point = point(6.0, -7.7);

/// Where a person's icon and name go, relative to the center of the seat.
struct PersonLayout {
    icon_at: Point,
    icon_scale: f64,
    name_at: Point,
}

impl PersonLayout {
    fn new(seat: &Seat, name_width: f64) -> Self {
        if !seat.is_below_servers {
            // A full-size icon above the name.
            Self {
                icon_at: Point::ORIGIN,
                icon_scale: 1.0,
                name_at: point(0.0, 35.0),
            }
        } else if is_narrow(seat) {
            // A small icon above the name.
            Self {
                icon_at: point(0.0, -18.0),
                icon_scale: SMALL_ICON_SCALE,
                name_at: point(0.0, 7.0),
            }
        } else {
            // A small icon to the left of the name.
            let icon_at = point(-name_width / 2.0 - MARGIN, 0.0);
            Self {
                icon_at,
                icon_scale: SMALL_ICON_SCALE,
                name_at: point(16.0, 7.0),
            }
        }
    }
}

impl Stage<'_> {
    /// Draws all visible people, and adds the areas of their texts to `taken`, so that messages don't cover them.
    pub(super) fn draw_people(&self, interaction: &Interaction, taken: &mut Vec<Area>) -> Vec<Element> {
        self.layout
            .seats
            .iter()
            .map(|seat| self.draw_person(seat, interaction, taken))
            .collect()
    }

    fn draw_person(&self, seat: &Seat, interaction: &Interaction, taken: &mut Vec<Area>) -> Element {
        let name = self.name(seat.client);
        let reserved_width = if is_narrow(seat) { MARGIN } else { ICON_ROOM };
        let name_size = fitting_size(name, seat.width - reserved_width, NAME_SIZES);
        let PersonLayout {
            icon_at,
            icon_scale,
            name_at,
        } = PersonLayout::new(seat, text_width(name, name_size));

        let icon = path("body", ICON_PATH).with("transform", format!("scale({icon_scale})"));
        let elements = vec![hit_circle(HIT_RADIUS), group("", icon_at).child(icon)];
        let mut drawing = NodeDrawing {
            origin: seat.at,
            taken,
            elements,
        };
        drawing.add_text("name", name_at, name_size, name);

        // Stack the speech bubble and the author's note above the head.
        let speech = self.speech(seat);
        let mut top = ICON_TOP * icon_scale;
        if let Some(speech) = &speech
            && !is_narrow(seat)
            && !self.has_outdated_reply(seat.client)
        {
            top = draw_bubble(speech, point(icon_at.x, top), seat.width - 2.0 * MARGIN, &mut drawing);
        }
        if let Some(note) = self.options.note_at(seat.client) {
            let above = seat.at + point(0.0, top - NOTE_OFFSET);
            let at = self
                .layout
                .whole
                .keep_inside(above, text_width(note, NOTE_SIZE), NOTE_SIZE);
            drawing.add_text("remark", at - seat.at, NOTE_SIZE, note);
        }

        let words = speech.as_ref().map_or("No request yet", |speech| &speech.words);
        let label = format!("{name}, client. {words}. Press Enter for other requests.");
        let class = format!("person f-{}", self.hue_of(seat.client));
        self.node_button(seat.client, seat.at, &class, label, interaction)
            .children(drawing.elements)
    }

    /// Whether a client's last reply is older than the request that the reader is following. Such a reply is hidden,
    /// because it would be a distraction.
    fn has_outdated_reply(&self, client: NodeId) -> bool {
        let Some(followed) = self.followed else { return false };
        let ended = self
            .player
            .last_operation_of(client)
            .and_then(|operation| operation.ended.as_ref());
        ended.is_some_and(|ended| ended.at <= followed.path.called)
    }

    /// Draws the request buttons of all people.
    pub(super) fn draw_buttons(&self) -> Vec<Element> {
        let mut elements = Vec::new();
        for seat in &self.layout.seats {
            let can_write = self
                .options
                .buttons_of(seat.client)
                .any(|(_, request)| request.call.op.is_write());
            for ((index, request), area) in self.options.buttons_of(seat.client).zip(&seat.buttons) {
                let op = request.next_op(self.player);
                let label = request.label.clone().unwrap_or_else(|| self.default_button_label(&op));
                let size = fitting_size(&label, area.width() - 2.0 * BUTTON_PADDING, BUTTON_TEXT_SIZES);
                let visible_label = shortened(&label, ems_in(area.width() - 2.0 * BUTTON_PADDING_MIN, size));

                // Make write buttons stand out by drawing a client's other buttons hollow. If the client has no write
                // button, all its buttons are solid.
                let fill = if can_write && !op.is_write() { "hollow" } else { "solid" };
                let action = element("g")
                    .key(index.to_string())
                    .with("class", format!("action {fill} f-{}", self.hue_of(seat.client)))
                    .with("data-button", index.to_string())
                    .with("aria-disabled", self.options.is_locked.to_string())
                    .child(hit_rect(*area, BUTTON_HIT_MARGIN, 0.0))
                    .child(rect("body", *area, BUTTON_CORNER_RADIUS))
                    .child(text("", area.middle(), size, &visible_label));
                elements.push(button(
                    action,
                    TabStop::Yes,
                    format!("{}: {label}", self.name(seat.client)),
                ));
            }
        }
        elements
    }

    fn default_button_label(&self, op: &KVSOperation) -> String {
        match op {
            KVSOperation::Put(..) | KVSOperation::PutIf(..) => format!("write {}", self.request_words(op)),
            _ => self.request_words(op),
        }
    }
}

fn is_narrow(seat: &Seat) -> bool {
    seat.width < FULL_SEAT_WIDTH_MIN
}

/// Draws a speech bubble whose tail points at `tip`. Returns the y coordinate of its top edge.
fn draw_bubble(speech: &Speech, tip: Point, width_max: f64, drawing: &mut NodeDrawing<'_>) -> f64 {
    let text_room = width_max - 2.0 * BUBBLE_PADDING.x;
    let fits_one_line = text_width(&speech.words, *ONE_LINE_SIZES.start()) <= text_room;
    let size = if fits_one_line {
        fitting_size(&speech.words, text_room, ONE_LINE_SIZES)
    } else {
        NOTE_SIZE
    };
    let lines = wrapped(&speech.words, ems_in(width_max - 2.0 * BUBBLE_PADDING_MIN, size));

    let widest_line = lines
        .iter()
        .map(|line| text_width(line, size))
        .fold(BUBBLE_TEXT_WIDTH_MIN, f64::max);
    let width = widest_line + 2.0 * BUBBLE_PADDING.x;
    let height = lines.len() as f64 * line_height(size) + 2.0 * BUBBLE_PADDING.y;

    // Center the bubble above the tip of its tail, but keep it within `width_max`.
    let seat_column = Area::around(point(0.0, tip.y), width_max, f64::MAX);
    let x = seat_column.keep_inside(tip, width, height).x;
    let area = Area::around(point(x, tip.y - TAIL_HEIGHT - height / 2.0), width, height);
    drawing
        .taken
        .push(Area::around(drawing.origin + area.middle(), width, height));

    let tail = path_command("M", tip + TAIL_LEFT) + &path_command("L", tip) + &path_command("L", tip + TAIL_RIGHT);
    let mut bubble = element("g")
        .key("bubble")
        .with("class", format!("bubble {}", speech.class))
        .child(rect("box", area, BUBBLE_CORNER_RADIUS))
        .child(path("box", tail));
    for (row, line) in lines.iter().enumerate() {
        let y = area.top + BUBBLE_PADDING.y + line_height(size) * (row as f64 + 0.5);
        bubble = bubble.child(text("", point(x, y), size, line));
    }
    drawing.elements.push(bubble);
    area.top
}
