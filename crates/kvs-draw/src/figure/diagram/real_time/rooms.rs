//! Works out how much of the time axis the labels need. All lengths are in pixels.

use kvs_player::Stamp;
use kvs_process::process::NodeId;

use super::arrows::Traffic;
use crate::figure::canvas::{LINE, MARGIN, text_width};
use crate::figure::diagram::axis::Room;
use crate::figure::diagram::contents::Contents;
use crate::figure::diagram::events::OperationBar;
use crate::figure::diagram::signs::SIGN_RADIUS;
use crate::figure::look::{BOLD, PLAIN, STRONG};
use crate::figure::{FigureNote, OutcomeLabel, RunView};

/// No label gets more room than this, however long it is.
const ROOM_MAX: f64 = 180.0;
/// A request and its outcome both stand in their bar if they are no wider than this.
const SHORT_LABEL_MAX: f64 = 70.0;
/// The share of its width that a pill needs along a horizontal axis. It can dodge its neighbors along its arrow.
const PILL_SHARE: f64 = 0.6;

/// The labels of a diagram, before they have positions.
pub(super) struct LabelRooms<'a> {
    pub(super) run: RunView<'a>,
    pub(super) contents: &'a Contents<'a>,
    pub(super) runs_down: bool,
    /// The last moment of the axis.
    pub(super) end: Stamp,
}

impl LabelRooms<'_> {
    /// Returns the rooms of the labels on the nodes' lines.
    pub(super) fn on_lines(&self) -> Vec<Room> {
        let mut rooms = Vec::new();
        for &node in &self.contents.nodes {
            rooms.extend(self.of_requests(node));
            rooms.extend(self.of_signs(node));
        }
        rooms.extend(self.run.options.notes.iter().filter_map(|note| self.of_note(note)));
        self.within_axis(rooms)
    }

    /// Returns the rooms of the pills on the arrows.
    pub(super) fn of_pills(&self, traffic: &Traffic<'_>) -> Vec<Room> {
        let mut rooms = Vec::new();
        for (flight, label) in &traffic.messages {
            if let Some(label) = label {
                let pixels = if self.runs_down {
                    LINE + MARGIN
                } else {
                    PILL_SHARE * text_width(BOLD, &label.wordings[0])
                };
                rooms.push(room(flight.sent, flight.ended.unwrap_or(self.end), pixels));
            }
        }
        self.within_axis(rooms)
    }

    fn within_axis(&self, mut rooms: Vec<Room>) -> Vec<Room> {
        let since = self.contents.events.since;
        rooms.retain(|room| since < room.to && room.to <= self.end);
        for room in &mut rooms {
            room.from = room.from.max(since);
        }
        rooms
    }

    /// A client's arrows come before a note on its line, so the note needs the room after them.
    fn of_note(&self, note: &FigureNote<'_>) -> Option<Room> {
        let pixels = if self.runs_down {
            2.0 * LINE
        } else {
            text_width(STRONG, note.text)
        };
        (!self.run.config.is_server(note.node)).then(|| room(Stamp::end_of(note.time), self.end, pixels))
    }

    fn of_requests(&self, client: NodeId) -> Vec<Room> {
        let bars = self.contents.events.bars.iter();
        let mut bars = bars.filter(|bar| bar.operation.client() == client).peekable();
        let mut rooms = Vec::new();
        while let Some(bar) = bars.next() {
            let next = bars.peek().map(|next| next.called);
            if !self.runs_down {
                rooms.extend(self.of_horizontal_bar(bar, next));
            } else if let (Some(ended), Some(next)) = (bar.ended, next) {
                // The outcome stands below its bar, and the next request above its own.
                rooms.push(room(ended, next, 2.0 * LINE + MARGIN / 2.0));
            }
        }
        rooms
    }

    /// An outcome stands in its bar, and a long request reaches from there toward the client's `next` call.
    fn of_horizontal_bar(&self, bar: &OperationBar<'_>, next: Option<Stamp>) -> impl Iterator<Item = Room> {
        let padded = |text: &str| text_width(PLAIN, text) + 2.0 * MARGIN;
        let request = self.run.request_words(bar.operation.op());
        let outcome = OutcomeLabel::new(bar.operation, bar.operation.ended.as_ref().map(|end| &end.outcome));
        let both = padded(&format!("{request} → {}", outcome.text));
        let inner = if both <= SHORT_LABEL_MAX {
            both
        } else {
            padded(&outcome.text)
        };

        let until_next = next.map(|next| room(bar.called, next, padded(&request)));
        let until_end = bar.ended.map(|ended| room(bar.called, ended, inner));
        until_next.into_iter().chain(until_end)
    }

    /// A sign is centered on its moment.
    fn of_signs(&self, server: NodeId) -> Vec<Room> {
        let since = self.contents.events.since;
        let signs = self.contents.signs.iter();
        let mut rooms = Vec::new();
        let (mut previous, mut previous_radius) = (since, 0.0);
        for sign in signs.filter(|sign| sign.node == server && sign.at >= since) {
            let radius = if self.runs_down {
                SIGN_RADIUS
            } else {
                sign.kind.half_width() + 1.0
            };
            rooms.push(room(previous, sign.at, previous_radius + radius));
            (previous, previous_radius) = (sign.at, radius);
        }
        rooms.push(room(previous, self.end, previous_radius));
        rooms
    }
}

fn room(from: Stamp, to: Stamp, pixels: f64) -> Room {
    Room {
        from,
        to,
        pixels: pixels.min(ROOM_MAX),
    }
}
