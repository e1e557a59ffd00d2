//! Divides a diagram of moves among its lines, inboxes and cards.
//!
//! Each node's line ends in an inbox of waiting messages, followed by a card with the server's state and buttons. The
//! lines are horizontal in a wide figure, and vertical in a narrow one. The debugger has no inboxes and draws its cards
//! separately, so its lines fill the figure. All lengths are in pixels.

use super::columns::{MoveColumns, VERTICAL_SPACING};
use super::inbox::{self, MOUSE_TARGET_HEIGHT, TOUCH_TARGET_HEIGHT};
use super::{MoveContents, MoveOptions};
use crate::figure::RunView;
use crate::figure::canvas::{MARGIN, NOTE_HEIGHT, text_width};
use crate::figure::diagram::{HEADER_HEIGHT, cards, names_width};
use crate::figure::look::{BAD, BOLD, Look};
use crate::geometry::{Area, Extent, point};

/// The room below horizontal lines, which holds the numbers of the moves.
pub(super) const FOOTER_HEIGHT: f64 = 24.0;
pub(super) const LEGEND_LOOK: Look = BOLD.and(BAD);
/// The distance between the cards and the edge of the figure.
const CARD_MARGIN: f64 = 2.0;

/// In a figure narrower than this, the lines are vertical.
const HORIZONTAL_WIDTH_MIN: f64 = 700.0;
const HORIZONTAL_PITCH_MIN: f64 = 76.0;
/// The gap between a horizontal line and the inbox or card at its end.
const HORIZONTAL_END_GAP: f64 = 5.0 * MARGIN;
/// A figure wider than this has room for cards of [`WIDE_CARD_WIDTH`].
const WIDE_FIGURE_WIDTH: f64 = 1.3 * HORIZONTAL_WIDTH_MIN;
const WIDE_CARD_WIDTH: f64 = 1.15 * cards::WIDTH;
/// The maximum number of horizontal lines for which buttons go below a card's fields. With more lines, they go beside
/// the fields to save height.
const LINES_WITH_BUTTONS_BELOW_MAX: usize = 3;
const BUTTON_COLUMN_WIDTH: f64 = 72.0;

/// Vertical lines reach down at least this far, even if the figure then exceeds the available height.
const VERTICAL_END_MIN: f64 = 110.0;
/// The gap between a vertical line and the inbox at its end.
const VERTICAL_END_GAP: f64 = 3.0 * MARGIN;
/// The number of messages that fit into the inbox below a vertical line.
const VERTICAL_INBOX_SLOTS: f64 = 2.0;
/// An exported file doesn't have to fit on a screen, so its vertical lines are stretched by this factor.
const FILE_STRETCH: f64 = 1.35;

/// Like [`HORIZONTAL_WIDTH_MIN`], but smaller, because the debugger needs no room for inboxes.
const DEBUGGER_HORIZONTAL_WIDTH_MIN: f64 = 460.0;
/// The smallest factor by which the debugger scales its time axis to make it fit.
const DEBUGGER_SCALE_MIN: f64 = 0.8;
const DEBUGGER_PITCH_MIN: f64 = 44.0;
const DEBUGGER_PITCH_MAX: f64 = 130.0;
/// The room for labels above the debugger's first horizontal line, and below its last.
const DEBUGGER_LABEL_ROOM: f64 = 46.0;

pub(super) struct MoveLayout {
    /// Where the lines start and end along the time axis.
    pub(super) lines: Extent,
    /// The position of the first line across the time axis.
    pub(super) first_line: f64,
    /// The distance between neighboring lines.
    pub(super) pitch: f64,
    /// The areas of the inbox, the card and the buttons at the end of the first line. For each further line, they are
    /// shifted by `pitch`.
    pub(super) line_end: LineEnd,
    pub(super) height: f64,
}

/// The areas of the inbox, the card and the buttons at the end of a node's line. They are all empty in the debugger.
#[derive(Default)]
pub(super) struct LineEnd {
    pub(super) inbox: Area,
    pub(super) card: Area,
    /// The part of the card that holds the buttons.
    pub(super) buttons: Area,
    pub(super) button_placement: ButtonPlacement,
}

#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum ButtonPlacement {
    /// No server has a button.
    #[default]
    Nowhere,
    /// In a row at the bottom of the card.
    BelowFields,
    /// In a column on the right of the card.
    BesideFields,
}

impl ButtonPlacement {
    fn for_horizontal_lines(run: RunView<'_>, contents: &MoveContents<'_>) -> Self {
        if !has_buttons(run, contents.moves) {
            Self::Nowhere
        } else if contents.nodes.len() > LINES_WITH_BUTTONS_BELOW_MAX {
            Self::BesideFields
        } else {
            Self::BelowFields
        }
    }

    /// Returns the area for the buttons in a card at the end of a horizontal line.
    fn area_in(self, card: Area, fields_width: f64) -> Area {
        let inner = card.shrunk(cards::PADDING);
        match self {
            Self::BesideFields => Area {
                left: card.left + fields_width,
                ..inner
            },
            Self::BelowFields | Self::Nowhere => Area {
                top: inner.bottom - MOUSE_TARGET_HEIGHT,
                ..inner
            },
        }
    }
}

impl MoveLayout {
    pub(super) fn new(run: RunView<'_>, width: f64, contents: &MoveContents<'_>, columns: &MoveColumns) -> Self {
        if run.options.mode.is_debugger() {
            Self::for_debugger(run, width, contents, columns)
        } else if columns.runs_down {
            Self::vertical(run, width, contents, columns)
        } else {
            Self::horizontal(run, width, contents)
        }
    }

    fn horizontal(run: RunView<'_>, width: f64, contents: &MoveContents<'_>) -> Self {
        let MoveContents {
            moves, nodes, servers, ..
        } = contents;
        let button_placement = ButtonPlacement::for_horizontal_lines(run, contents);

        let fields_width = if width > WIDE_FIGURE_WIDTH {
            WIDE_CARD_WIDTH
        } else {
            cards::WIDTH
        };
        let mut card_width = fields_width;
        let mut card_height = cards::height(run, servers, fields_width);
        match button_placement {
            ButtonPlacement::Nowhere => {}
            ButtonPlacement::BelowFields => card_height += MOUSE_TARGET_HEIGHT + cards::PADDING,
            ButtonPlacement::BesideFields => card_width += BUTTON_COLUMN_WIDTH,
        }

        let room = run.options.height - HEADER_HEIGHT - FOOTER_HEIGHT;
        let pitch = (room / nodes.len() as f64)
            .max(HORIZONTAL_PITCH_MIN)
            .max(card_height + MARGIN);
        let first_line = HEADER_HEIGHT + pitch / 2.0;

        // Place the card and the inbox from right to left. The lines get the remaining width.
        let card = Area::around(
            point(width - CARD_MARGIN - card_width / 2.0, first_line),
            card_width,
            card_height,
        );
        let buttons = button_placement.area_in(card, fields_width);
        let inbox_center = point(card.left - MARGIN - inbox::WIDTH / 2.0, first_line);
        let inbox = Area::around(inbox_center, inbox::WIDTH, pitch - MARGIN);
        let leftmost = if moves.controls.is_some() { inbox } else { card };

        Self {
            lines: Extent {
                start: names_width(run, nodes),
                end: leftmost.left - HORIZONTAL_END_GAP,
            },
            first_line,
            pitch,
            line_end: LineEnd {
                inbox,
                card,
                buttons,
                button_placement,
            },
            height: HEADER_HEIGHT + pitch * nodes.len() as f64 + FOOTER_HEIGHT,
        }
    }

    fn vertical(run: RunView<'_>, width: f64, contents: &MoveContents<'_>, columns: &MoveColumns) -> Self {
        let MoveContents {
            moves, nodes, servers, ..
        } = contents;
        let pitch = width / nodes.len() as f64;
        let has_buttons = has_buttons(run, moves);
        let button_placement = if has_buttons {
            ButtonPlacement::BelowFields
        } else {
            ButtonPlacement::Nowhere
        };

        let buttons_height = if has_buttons { TOUCH_TARGET_HEIGHT + MARGIN } else { 0.0 };
        let card_height = cards::height(run, servers, pitch - MARGIN) + buttons_height;
        let inbox_height = vertical_inbox_height(run, width, moves);
        let height_below_lines = VERTICAL_END_GAP + inbox_height + MARGIN + card_height + CARD_MARGIN;

        let preferred_end = if run.options.mode.is_file() {
            HEADER_HEIGHT + FILE_STRETCH * columns.length() + VERTICAL_SPACING
        } else {
            run.options.height - height_below_lines
        };
        let end = preferred_end.max(VERTICAL_END_MIN);

        let inbox = Area::from_corner(
            point(MARGIN / 2.0, end + VERTICAL_END_GAP),
            pitch - MARGIN,
            inbox_height,
        );
        let card = Area::from_corner(point(inbox.left, inbox.bottom + MARGIN), inbox.width(), card_height);
        let buttons = Area {
            top: card.bottom - buttons_height,
            ..card.shrunk(MARGIN)
        };
        Self {
            lines: Extent {
                start: HEADER_HEIGHT,
                end,
            },
            first_line: pitch / 2.0,
            pitch,
            line_end: LineEnd {
                inbox,
                card,
                buttons,
                button_placement,
            },
            height: end + height_below_lines,
        }
    }

    /// Gives the lines the whole width, and leaves room for a row of cards below the figure.
    fn for_debugger(run: RunView<'_>, width: f64, contents: &MoveContents<'_>, columns: &MoveColumns) -> Self {
        let room = run.options.height - cards::row_height(run, &contents.servers, width);
        let line_count = contents.nodes.len() as f64;
        if columns.runs_down {
            let pitch = width / line_count;
            let height = room.max(HEADER_HEIGHT + DEBUGGER_SCALE_MIN * columns.length() + 2.0 * VERTICAL_SPACING);
            Self {
                lines: Extent {
                    start: HEADER_HEIGHT,
                    end: height - 2.0 * MARGIN,
                },
                first_line: pitch / 2.0,
                pitch,
                line_end: LineEnd::default(),
                height,
            }
        } else {
            let gaps = line_count - 1.0;
            let room_for_gaps = room - 2.0 * DEBUGGER_LABEL_ROOM - FOOTER_HEIGHT;
            let pitch = (room_for_gaps / gaps.max(1.0)).clamp(DEBUGGER_PITCH_MIN, DEBUGGER_PITCH_MAX);
            Self {
                lines: Extent {
                    start: names_width(run, &contents.nodes),
                    end: width - MARGIN,
                },
                first_line: DEBUGGER_LABEL_ROOM,
                pitch,
                line_end: LineEnd::default(),
                height: 2.0 * DEBUGGER_LABEL_ROOM + pitch * gaps + FOOTER_HEIGHT,
            }
        }
    }
}

/// Whether the nodes' lines should be vertical. `horizontal_length` is how long they would be if drawn horizontally
/// without scaling.
pub(super) fn should_run_down(run: RunView<'_>, width: f64, horizontal_length: f64) -> bool {
    if run.options.mode.is_debugger() {
        // The debugger shows the whole run. A long run is easier to read if it scrolls down than if it is squeezed.
        width < DEBUGGER_HORIZONTAL_WIDTH_MIN.max(DEBUGGER_SCALE_MIN * horizontal_length)
    } else {
        width < HORIZONTAL_WIDTH_MIN
    }
}

/// Returns the sentence to show below vertical lines, which says what the circled server does wrong.
///
/// The sentence would cover arrows if it were next to the circle, so it takes the place of the inboxes once the puzzle
/// is over. Returns `None` for an exported file, whose longer lines leave room next to the circle.
pub(super) fn legend(run: RunView<'_>, moves: &MoveOptions) -> Option<String> {
    if moves.controls.is_some() || run.options.mode.is_file() {
        return None;
    }
    let circle = run.options.circle?;
    Some(format!("{} {}", run.name(circle.node), circle.label.as_ref()?))
}

/// Returns the height of the inboxes below vertical lines, or of the [`legend`] that takes their place.
fn vertical_inbox_height(run: RunView<'_>, width: f64, moves: &MoveOptions) -> f64 {
    if moves.controls.is_some() {
        inbox::TITLE_HEIGHT + VERTICAL_INBOX_SLOTS * (TOUCH_TARGET_HEIGHT + inbox::GAP) + 1.0
    } else if let Some(legend) = legend(run, moves) {
        let text_lines = (text_width(LEGEND_LOOK, &legend) / (width - 4.0 * MARGIN)).ceil();
        NOTE_HEIGHT * text_lines - MARGIN
    } else {
        0.0
    }
}

/// Whether any server's card has a button.
fn has_buttons(run: RunView<'_>, moves: &MoveOptions) -> bool {
    let Some(controls) = &moves.controls else { return false };
    controls
        .offers
        .iter()
        .filter_map(|offer| offer.node)
        .any(|node| run.config.is_server(node))
}
