//! Extends [`VersionsFigure`] to draw the card for one version of a key. All lengths are in pixels.
//!
//! The left part of a card shows the value, and how the replica got it. The right part shows the version's timestamp or
//! vector clock. A clock is drawn as one stack per replica, with a block for each write that was made there.

use kvs_player::writes_at;
use kvs_process::process::NodeId;
use kvs_process::time::Time;

use super::VersionsFigure;
use super::history::VersionCard;
use crate::colors::{Hue, MUTED_HUE};
use crate::figure::canvas::{BOX_PADDING, Canvas, LINE, MIDDLE};
use crate::figure::look::{MUTED, OUTLINE, PLAIN, SMALL, SOLID, STROKE, STRONG, THICK};
use crate::figure::{OutcomeLabel, SEARCH_LIMIT, Tone, format_duration};
use crate::geometry::{Point, point};

/// Where the upper of two lines of text goes, relative to their middle.
const UPPER_LINE: Point = point(0.0, -9.0);
/// Where the lower of two lines of text goes, relative to their middle.
const LOWER_LINE: Point = point(0.0, 8.0);
/// A card of this height has room for three lines of text.
const THREE_LINES_HEIGHT: f64 = 50.0;

const TIMESTAMP_WIDTH: f64 = 50.0;
const TIMESTAMP_INSET: f64 = 3.0;

const CLOCK_INSET: f64 = 2.0;
const STACK_SPACING: f64 = 14.5;
/// The room below each stack of blocks in a vector clock, for the entry in words, such as `B2`.
const STACK_LABEL_HEIGHT: f64 = 16.0;
/// The most blocks that a stack has room for.
const BLOCKS_MAX: u64 = 3;
const BLOCK_WIDTH: f64 = 10.0;
const BLOCK_HEIGHT: f64 = 7.5;
const BLOCK_GAP: f64 = 1.0;

/// The kind of metadata by which a store orders the versions of a value.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum VersionMetadata {
    VectorClocks,
    Timestamps,
    None,
}

impl VersionMetadata {
    pub(super) fn detect(cards: &[VersionCard<'_>]) -> Self {
        if cards.iter().any(|card| !card.stored.clock.is_empty()) {
            Self::VectorClocks
        } else if cards.iter().any(|card| card.stored.timestamp.is_some()) {
            Self::Timestamps
        } else {
            Self::None
        }
    }

    /// Returns the width that the vector clock or timestamp needs on a card.
    pub(super) fn width(self, replicas: usize) -> f64 {
        match self {
            Self::VectorClocks => STACK_SPACING * replicas as f64 + CLOCK_INSET,
            Self::Timestamps => TIMESTAMP_WIDTH,
            Self::None => 0.0,
        }
    }
}

impl VersionsFigure<'_> {
    /// Draws the card with this index. `at` is the middle of its left edge.
    pub(super) fn draw_card(&self, canvas: &mut Canvas, index: usize, at: Point) {
        let card = &self.cards[index];
        let values = card.values();
        let hue = if let [value] = values[..] {
            self.hue_of_value(index, value)
        } else {
            Hue::None
        };
        let is_current = !self.cards[index + 1..].iter().any(|later| later.node == card.node);
        let border = if is_current { THICK } else { PLAIN };
        canvas.rect(
            OUTLINE + hue + border,
            point(at.x, at.y - self.grid.card_size.y / 2.0),
            self.grid.card_size,
        );

        let metadata_width = self.metadata.width(self.replicas.len());
        let room = self.grid.card_size.x - metadata_width;
        let middle = point(at.x + room / 2.0, at.y);
        let origin = self.origin_label(card);
        let origin_look = origin.tone.look() + if canvas.is_narrow() { SMALL } else { PLAIN };
        if values.len() == 2 && self.grid.card_size.y >= THREE_LINES_HEIGHT {
            // Each of the two values gets its own line, in the color of its writer.
            canvas.text_in(origin_look, middle - point(0.0, LINE), room, &origin.text);
            for (line, value) in values.iter().enumerate() {
                let look = STRONG + self.hue_of_value(index, value);
                canvas.text_in(look, middle + point(0.0, line as f64 * LINE), room, value);
            }
        } else {
            canvas.text_in(origin_look, middle + UPPER_LINE, room, &origin.text);
            canvas.text_in(STRONG + hue, middle + LOWER_LINE, room, &values.join(", "));
        }

        let right_part = point(at.x + room, at.y);
        if let Some(timestamp) = card.stored.timestamp {
            draw_timestamp(canvas, timestamp, right_part, metadata_width);
        }
        if self.metadata == VersionMetadata::VectorClocks {
            self.draw_clock(canvas, card, right_part);
        }
    }

    /// Returns the color of the client that wrote one of the values on the card with this index.
    fn hue_of_value(&self, index: usize, value: &str) -> Hue {
        let is_write_with_value =
            |card: &&VersionCard<'_>| card.writer(self.run).is_some() && card.values().contains(&value);

        // If the key has several values after a write, that write may have contributed only one of them. So look for
        // the latest write after which this was the only value. Failing that, take the write after which the value
        // first appeared.
        let sole = self.cards[..=index]
            .iter()
            .filter(is_write_with_value)
            .rfind(|card| card.values().len() == 1);
        let write = sole.or_else(|| self.cards.iter().find(is_write_with_value));
        match write.and_then(|card| card.writer(self.run)) {
            Some(client) => self.run.hue_of(client),
            None => self.run.hue_of_value(self.key, value),
        }
    }

    /// Returns a short label that says where a version came from or how the replica handled it, such as "from S1" or
    /// "merged".
    fn origin_label(&self, card: &VersionCard<'_>) -> OutcomeLabel {
        let plain = |text: &str| OutcomeLabel {
            tone: Tone::Normal,
            text: text.into(),
        };
        if card.stored.held_back.is_some() {
            return plain("holds it back");
        }
        if card.conflict(&self.cards).is_some() {
            return plain(if card.values().len() == 2 {
                "keeps both"
            } else {
                "merged"
            });
        }
        match card.from {
            Some(server) if self.run.config.is_server(server) => OutcomeLabel {
                tone: Tone::Muted,
                text: format!("from {}", self.run.name(server)),
            },
            Some(client) => self.write_label(client, card.since.time),
            None => plain(""),
        }
    }

    /// Labels the write that a client had in progress at `time`. The label turns green once the write is confirmed.
    fn write_label(&self, client: NodeId, time: Time) -> OutcomeLabel {
        let name = self.run.name(client);
        let write = self
            .run
            .player
            .history()
            .latest(time)
            .take(SEARCH_LIMIT)
            .find(|operation| operation.client() == client);
        match write.map(|write| self.run.outcome_label(write)) {
            Some(OutcomeLabel { tone: Tone::Good, text }) => OutcomeLabel {
                tone: Tone::Good,
                text: format!("{name}: {text}"),
            },
            _ => OutcomeLabel {
                tone: Tone::Muted,
                text: format!("{name} writes"),
            },
        }
    }

    fn draw_clock(&self, canvas: &mut Canvas, card: &VersionCard<'_>, left_middle: Point) {
        let y = left_middle.y + self.grid.card_size.y / 2.0 - STACK_LABEL_HEIGHT;
        for (column, &node) in self.replicas.iter().enumerate() {
            let x = left_middle.x + STACK_SPACING * (column as f64 + 0.5) - CLOCK_INSET;
            self.draw_stack(canvas, node, writes_at(&card.stored.clock, node), point(x, y));
        }
    }

    /// Draws one replica's entry of a vector clock as a stack with a block for each write. Each block has the color of
    /// the client that made the write.
    fn draw_stack(&self, canvas: &mut Canvas, node: NodeId, blocks: u64, base: Point) {
        // There is room for two characters.
        let letter = if blocks < 10 {
            identifying_letter(self.run.name(node))
        } else {
            None
        };
        let entry = format!("{}{blocks}", letter.map(String::from).unwrap_or_default());
        canvas.text(SMALL, base + LOWER_LINE, MIDDLE, &entry);
        let left = base.x - BLOCK_WIDTH / 2.0;
        let right = base.x + BLOCK_WIDTH / 2.0;
        canvas.line(STROKE + MUTED, &[point(left, base.y), point(right, base.y)]);

        for block in 1..=blocks.min(BLOCKS_MAX) {
            let write = self
                .cards
                .iter()
                .find(|card| card.node == node && writes_at(&card.stored.clock, node) >= block);
            let hue = write
                .and_then(|card| card.from)
                .map_or(MUTED_HUE, |writer| self.run.hue_of(writer));
            let top = base.y - BLOCK_GAP - (BLOCK_HEIGHT + BLOCK_GAP) * block as f64;
            canvas.rect(SOLID + hue, point(left, top), point(BLOCK_WIDTH, BLOCK_HEIGHT));
        }
    }
}

fn draw_timestamp(canvas: &mut Canvas, timestamp: Time, left_middle: Point, width: f64) {
    let middle = point(left_middle.x + width / 2.0 - TIMESTAMP_INSET, left_middle.y);
    canvas.text_in(MUTED, middle + UPPER_LINE, width - 2.0 * TIMESTAMP_INSET, "stamp");
    canvas.text_in(
        PLAIN,
        middle + LOWER_LINE,
        width - BOX_PADDING,
        &format_duration(timestamp.as_us()),
    );
}

/// Abbreviates a server's name to one letter: the last one for a name like `Sx`, and otherwise the first. Returns
/// `None` for a name like `S1`, whose number would run into a count.
fn identifying_letter(name: &str) -> Option<char> {
    match name.chars().last()? {
        last if last.is_ascii_digit() => None,
        last if name.chars().count() == 2 => Some(last),
        _ => name.chars().next(),
    }
}
