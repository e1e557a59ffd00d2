//! Sets the small things of a cluster: rows, chips, pills, notes and buttons.

use std::collections::BTreeMap;

use kurbo::{Size, Vec2};

use super::content::{Button, Chip, Cluster, Message, MessageState, Piece, Row};
use crate::{Align, Block, Emphasis, Hue, Icon, PanelKind, Paragraph, Style, TypeScale, longest};

const ICON_SIDE: f64 = 15.0;
/// How far an icon or a blank reaches below the baseline.
const ICON_DESCENT: f64 = 2.0;
const DIAL_SIDE: f64 = 28.0;
/// The room between two remarks on a line.
const REMARK_GAP: f64 = 14.0;
const BLANK_WIDTH: f64 = 40.0;
const CHIP_PADDING: Vec2 = Vec2::new(3.5, 2.0);
const PILL_PADDING: Vec2 = Vec2::new(8.0, 3.0);
const NOTE_PADDING: Vec2 = Vec2::new(7.0, 3.0);
const HANDLE_PADDING: Vec2 = Vec2::new(7.0, 5.0);
pub(super) const BUTTON_PADDING: Vec2 = Vec2::new(6.0, 7.0);

/// A type scale, with the widths that all cards of a cluster share.
#[derive(Clone, Debug)]
pub(super) struct Typesetter {
    pub(super) scale: TypeScale,
    /// The width of the widest content in each column of chips.
    columns: BTreeMap<u64, f64>,
    /// The width of the longest title that stands beside a handle.
    pub(super) title_width: f64,
    /// The size of a very short label.
    least_label: Size,
}

impl Typesetter {
    pub(super) fn new(cluster: &Cluster, scale: TypeScale) -> Self {
        let mut typesetter = Self {
            scale,
            columns: BTreeMap::new(),
            title_width: 0.0,
            least_label: Paragraph::new(scale).words("ok", Style::LABEL).unwrapped().size,
        };
        for card in (0..cluster.nodes.len()).flat_map(|node| cluster.cards_of(node)) {
            if card.handle.is_some() {
                let title = typesetter.row(&card.title, f64::INFINITY);
                typesetter.title_width = typesetter.title_width.max(title.size.width);
            }
            for piece in card.slots.iter().flatten().flatten() {
                if let Piece::Chip(Chip {
                    row,
                    column: Some(column),
                    ..
                }) = piece
                {
                    let width = typesetter.row(row, f64::INFINITY).size.width;
                    let widest = typesetter.columns.entry(*column).or_default();
                    *widest = widest.max(width);
                }
            }
        }
        typesetter
    }

    pub(super) fn row(&self, row: &[Piece], room: f64) -> Block {
        let block = self.paragraph(row, room).wrap(room, Align::Start);
        // A check mark only repeats the word before it, so it doesn't get a line of its own.
        if let [words @ .., Piece::Icon(Icon::Check, _)] = row {
            let unchecked = self.row(words, room);
            if !words.is_empty() && unchecked.size.height + ICON_SIDE <= block.size.height {
                return unchecked;
            }
        }
        block
    }

    /// Sets rows beside each other as far as they fit, and centers the lines.
    pub(super) fn side_by_side(&self, rows: &[Row], room: f64) -> Block {
        let with_row = |paragraph: Paragraph, row: &Row| {
            let block = self.row(row, room);
            let padded = Size::new((block.size.width + REMARK_GAP).min(room), 0.0);
            paragraph.shape(block.at_least(padded), 0.0)
        };
        let paragraph = rows.iter().fold(Paragraph::new(self.scale), with_row);
        paragraph.wrap(room, Align::Center)
    }

    pub(super) fn pill(&self, message: &Message, room: f64) -> Block {
        let kind = match message.state {
            MessageState::Flying => PanelKind::FlyingPill,
            MessageState::Arrived | MessageState::Lost => PanelKind::Pill,
            MessageState::Outdated => PanelKind::FadedPill,
        };
        self.capsule(&message.label, kind, message.hue, room, &[message.from, message.to])
    }

    pub(super) fn capsule(&self, words: &str, kind: PanelKind, hue: Hue, room: f64, nodes: &[usize]) -> Block {
        let label = self.label(words, room - 2.0 * PILL_PADDING.x);
        label.framed(kind, hue, PILL_PADDING, nodes)
    }

    /// Returns the size of a pill with a very short label.
    pub(super) fn least_pill(&self) -> Size {
        self.least_label + 2.0 * PILL_PADDING.to_size()
    }

    pub(super) fn note(&self, node: usize, note: &str, room: f64) -> Block {
        let label = self.label(note, room - 2.0 * NOTE_PADDING.x);
        label.framed(PanelKind::Note, Hue::None, NOTE_PADDING, &[node])
    }

    /// Sets a small button for a fault at these nodes.
    pub(super) fn handle(&self, button: &Button, nodes: &[usize]) -> Block {
        let face = self.face(button, Style::LABEL).wrap(f64::INFINITY, Align::Center);
        let line = self.least_label.height;
        let face = face.at_least(Size::new(0.0, line));
        face.framed(PanelKind::Handle, button.hue, HANDLE_PADDING, nodes)
    }

    /// Sets a request's button, which fills a finite width.
    pub(super) fn button(&self, button: &Button, width: f64) -> Block {
        let room = width - 2.0 * BUTTON_PADDING.x;
        let style = Style::BODY.bold().in_hue(Hue::None);
        let mut face = self.face(button, style).wrap(room, Align::Center);
        if room.is_finite() {
            face = face.at_least(Size::new(room, 0.0));
        }
        face.framed(PanelKind::Button, button.hue, BUTTON_PADDING, &[])
    }

    fn face(&self, button: &Button, style: Style) -> Paragraph {
        let icon = button.icon.map(|icon| Piece::Icon(icon, Hue::None));
        self.paragraph(icon.as_slice(), f64::INFINITY)
            .words(&button.label, style)
    }

    fn label(&self, words: &str, room: f64) -> Block {
        Paragraph::new(self.scale)
            .words(words, Style::LABEL)
            .wrap(room, Align::Center)
    }

    fn paragraph(&self, row: &[Piece], room: f64) -> Paragraph {
        row.iter()
            .fold(Paragraph::new(self.scale), |paragraph, piece| match piece {
                Piece::Words(words, style) => paragraph.words(words, *style),
                Piece::Icon(icon, hue) => paragraph.shape(Block::icon(*icon, *hue, ICON_SIDE), ICON_DESCENT),
                Piece::Blank => paragraph.shape(self.blank(), ICON_DESCENT + 1.0),
                Piece::Dial => paragraph.shape(empty(PanelKind::Dial, (DIAL_SIDE, DIAL_SIDE)), DIAL_SIDE / 3.0),
                Piece::Chip(chip) => paragraph.shape(self.chip(chip, room), 2.0 * CHIP_PADDING.y + ICON_DESCENT),
            })
    }

    fn blank(&self) -> Block {
        empty(
            PanelKind::Blank,
            (BLANK_WIDTH, self.scale.font_size(Emphasis::Value) + 1.0),
        )
    }

    fn chip(&self, chip: &Chip, room: f64) -> Block {
        let room = room - 2.0 * CHIP_PADDING.x;
        let line = self.least_label.height;
        let shared = chip.column.and_then(|column| self.columns.get(&column).copied());
        let least = Size::new(longest(shared).max(line - CHIP_PADDING.x).min(room), line);
        let kind = match chip {
            Chip { row, .. } if row.is_empty() => PanelKind::Blank,
            Chip { is_firm: true, .. } => PanelKind::FirmChip,
            Chip { is_firm: false, .. } => PanelKind::Chip,
        };
        let face = self.paragraph(&chip.row, room).wrap(room, Align::Center);
        face.at_least(least).framed(kind, chip.hue, CHIP_PADDING, &[])
    }
}

fn empty(kind: PanelKind, size: (f64, f64)) -> Block {
    let inside = Block::default().at_least(size.into());
    inside.framed(kind, Hue::None, Vec2::ZERO, &[])
}
