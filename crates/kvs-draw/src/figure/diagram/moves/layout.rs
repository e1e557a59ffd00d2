//! Divides a diagram of moves among its lines, inboxes and cards.
//!
//! A card with a server's state and buttons heads its line, which ends in an inbox of waiting messages. The
//! lines are horizontal in a wide figure, and vertical in a narrow one. The debugger has no inboxes and draws its cards
//! separately, so its lines fill the figure. All lengths are in pixels.

use kvs_process::process::NodeId;

use super::MoveOptions;
use super::columns::{MoveColumns, VERTICAL_SPACING};
use super::inbox::{self, ButtonPlacement, LineEnd, TOUCH_TARGET_HEIGHT};
use crate::figure::RunView;
use crate::figure::canvas::{LINE, MARGIN};
use crate::figure::diagram::Axis;
use crate::figure::diagram::cards::{self, Cards};
use crate::figure::diagram::contents::Contents;
use crate::figure::diagram::cursor::card_row_height;
use crate::figure::diagram::grid::{Grid, HEADER_HEIGHT, names_width};
use crate::figure::diagram::signs::SIGN_RADIUS;
use crate::geometry::{Area, Extent, point};

/// The room below horizontal lines, which holds the numbers of the moves.
pub(super) const FOOTER_HEIGHT: f64 = 18.0;
/// The distance from the latest move to the line that shows the current moment. It keeps the line clear of that move's
/// icon.
const NOW_OFFSET: f64 = 1.4 * SIGN_RADIUS;
/// The distance between a card's border and its buttons.
const CARD_PADDING: f64 = 6.0;
/// The distance between the cards and the edge of the figure.
const CARD_MARGIN: f64 = 2.0;

/// In a figure narrower than this, the lines are vertical.
const HORIZONTAL_WIDTH_MIN: f64 = 530.0;
const HORIZONTAL_PITCH_MIN: f64 = 62.0;
/// The gap between a horizontal line and the inbox at its end.
const HORIZONTAL_END_GAP: f64 = 3.0 * MARGIN;
/// The share of the figure's width that the fields of a card take, up to [`cards::WIDTH`].
const CARD_SHARE: f64 = 0.27;
/// The maximum number of horizontal lines for which buttons go below a card's fields. With more lines, they go beside
/// the fields to save height.
const LINES_WITH_BUTTONS_BELOW_MAX: usize = 3;
/// The height of the buttons below the fields, if the lines are horizontal.
const BUTTON_HEIGHT: f64 = 25.0;
const BUTTON_COLUMN_WIDTH: f64 = 58.0;

/// Vertical lines are at least this long, even if the figure then exceeds the available height.
const VERTICAL_LENGTH_MIN: f64 = 90.0;
/// The share of the figure's height that a card above a vertical line should keep to, without its buttons.
const VERTICAL_CARD_SHARE: f64 = 0.22;
/// The gap between a vertical line and the inbox at its end.
const VERTICAL_END_GAP: f64 = MARGIN;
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
    pub(super) grid: Grid,
    /// Empty in the debugger.
    pub(super) cards: Cards,
    pub(super) line_ends: LineEnds,
}

/// The ends of all lines, which look like that of the first.
#[derive(Default)]
pub(super) struct LineEnds(LineEnd);

impl LineEnds {
    pub(super) fn of(&self, grid: &Grid, node: NodeId) -> LineEnd {
        let shift = grid.point_at(0.0, grid.across(node).map_or(0.0, |across| across - grid.first_line));
        let shifted = |area: Area| Area::around(area.middle() + shift, area.width(), area.height());
        LineEnd {
            inbox: shifted(self.0.inbox),
            card: shifted(self.0.card),
            buttons: shifted(self.0.buttons),
            ..self.0
        }
    }
}

impl ButtonPlacement {
    /// Returns the area for the buttons in a card at the head of a horizontal line.
    fn area_in(self, card: Area, fields_width: f64) -> Area {
        let inner = card.shrunk(CARD_PADDING);
        match self {
            Self::BesideFields => Area {
                left: card.left + fields_width,
                ..inner
            },
            Self::BelowFields | Self::Nowhere => Area {
                top: inner.bottom - BUTTON_HEIGHT,
                ..inner
            },
        }
    }
}

impl MoveLayout {
    pub(super) fn new(run: RunView<'_>, width: f64, contents: &Contents<'_>, moves: &MoveOptions) -> Self {
        let mut columns = MoveColumns::horizontal(run, contents, moves);
        if should_run_down(run, width, columns.length()) {
            columns = MoveColumns::vertical(run, contents, moves);
        }
        let planner = Planner {
            run,
            width,
            contents,
            moves,
            columns,
        };

        if run.options.mode.is_debugger() {
            Self {
                grid: planner.for_debugger(),
                cards: Cards::default(),
                line_ends: LineEnds::default(),
            }
        } else if planner.columns.runs_down {
            planner.vertical()
        } else {
            planner.horizontal()
        }
    }
}

/// Whether the nodes' lines should be vertical. `horizontal_length` is how long they would be if drawn horizontally
/// without scaling.
fn should_run_down(run: RunView<'_>, width: f64, horizontal_length: f64) -> bool {
    if run.options.mode.is_debugger() {
        // The debugger shows the whole run. A long run is easier to read if it scrolls down than if it is squeezed.
        width < DEBUGGER_HORIZONTAL_WIDTH_MIN.max(DEBUGGER_SCALE_MIN * horizontal_length)
    } else {
        width < HORIZONTAL_WIDTH_MIN
    }
}

struct Planner<'a> {
    run: RunView<'a>,
    width: f64,
    contents: &'a Contents<'a>,
    moves: &'a MoveOptions,
    columns: MoveColumns,
}

impl Planner<'_> {
    fn line_count(&self) -> f64 {
        self.contents.nodes.len() as f64
    }

    /// Whether any server's card has a button.
    fn has_buttons(&self) -> bool {
        let offers = self.moves.controls.iter().flat_map(|controls| &controls.offers);
        offers
            .filter_map(|offer| offer.node)
            .any(|node| self.run.config.is_server(node))
    }

    fn horizontal(&self) -> MoveLayout {
        let Self {
            run, width, contents, ..
        } = *self;
        let (button_placement, buttons_size) = if !self.has_buttons() {
            (ButtonPlacement::Nowhere, point(0.0, 0.0))
        } else if contents.nodes.len() > LINES_WITH_BUTTONS_BELOW_MAX {
            (ButtonPlacement::BesideFields, point(BUTTON_COLUMN_WIDTH, 0.0))
        } else {
            (ButtonPlacement::BelowFields, point(0.0, BUTTON_HEIGHT + CARD_PADDING))
        };

        let fields_width = (CARD_SHARE * width).min(cards::WIDTH);
        let room = (run.options.height - HEADER_HEIGHT - FOOTER_HEIGHT) / self.line_count();
        let cards = Cards::new(
            run,
            &contents.servers,
            point(fields_width, room - MARGIN - buttons_size.y),
        );
        let card_size = point(fields_width, cards.height()) + buttons_size;
        let pitch = room.max(HORIZONTAL_PITCH_MIN).max(card_size.y + MARGIN);
        let first_line = HEADER_HEIGHT + pitch / 2.0;

        let card = Area::around(
            point(CARD_MARGIN + card_size.x / 2.0, first_line),
            card_size.x,
            card_size.y,
        );
        let inbox = Area::around(
            point(width - inbox::WIDTH / 2.0, first_line),
            inbox::WIDTH,
            pitch - MARGIN,
        );
        let lines = Extent {
            start: card.right + MARGIN,
            end: if self.moves.controls.is_some() {
                inbox.left - HORIZONTAL_END_GAP
            } else {
                width - MARGIN
            },
        };
        let height = HEADER_HEIGHT + pitch * self.line_count() + FOOTER_HEIGHT;
        MoveLayout {
            grid: self.grid(lines, first_line, pitch, height),
            cards,
            line_ends: LineEnds(LineEnd {
                inbox,
                card,
                buttons: button_placement.area_in(card, fields_width),
                button_placement,
            }),
        }
    }

    fn vertical(&self) -> MoveLayout {
        let run = self.run;
        let pitch = self.width / self.line_count();
        let (button_placement, buttons_height) = if self.has_buttons() {
            (ButtonPlacement::BelowFields, TOUCH_TARGET_HEIGHT + MARGIN)
        } else {
            (ButtonPlacement::Nowhere, 0.0)
        };
        let card_room = point(pitch - MARGIN, VERTICAL_CARD_SHARE * run.options.height);
        let cards = Cards::new(run, &self.contents.servers, card_room);
        let card_height = cards.height() + buttons_height;
        let inbox_height = if self.moves.controls.is_some() {
            inbox::TITLE_HEIGHT + VERTICAL_INBOX_SLOTS * (TOUCH_TARGET_HEIGHT + inbox::GAP) + 1.0
        } else {
            // The last labels reach beyond the lines.
            LINE
        };
        let height_below_lines = VERTICAL_END_GAP + inbox_height;

        let card = Area::from_corner(point(MARGIN / 2.0, CARD_MARGIN), card_room.x, card_height);
        let start = card.bottom + MARGIN;
        let preferred_end = if run.options.mode.is_file() {
            start + FILE_STRETCH * self.columns.length() + VERTICAL_SPACING
        } else {
            run.options.height - height_below_lines
        };
        let lines = Extent {
            start,
            end: preferred_end.max(start + VERTICAL_LENGTH_MIN),
        };

        let inbox = Area::from_corner(
            point(card.left, lines.end + VERTICAL_END_GAP),
            card_room.x,
            inbox_height,
        );
        let buttons = Area {
            top: card.bottom - buttons_height,
            ..card.shrunk(MARGIN)
        };
        MoveLayout {
            grid: self.grid(lines, pitch / 2.0, pitch, lines.end + height_below_lines),
            cards,
            line_ends: LineEnds(LineEnd {
                inbox,
                card,
                buttons,
                button_placement,
            }),
        }
    }

    /// Gives the lines the whole width, and leaves room for a row of cards below the figure.
    fn for_debugger(&self) -> Grid {
        let Self {
            run, width, contents, ..
        } = *self;
        let room = run.options.height - card_row_height(run, &contents.servers, width);
        if self.columns.runs_down {
            let pitch = width / self.line_count();
            let height = room.max(HEADER_HEIGHT + DEBUGGER_SCALE_MIN * self.columns.length() + 2.0 * VERTICAL_SPACING);
            let lines = Extent {
                start: HEADER_HEIGHT,
                end: height - 2.0 * MARGIN,
            };
            return self.grid(lines, pitch / 2.0, pitch, height);
        }

        let gaps = self.line_count() - 1.0;
        let margins = 2.0 * DEBUGGER_LABEL_ROOM + FOOTER_HEIGHT;
        let pitch = ((room - margins) / gaps.max(1.0)).clamp(DEBUGGER_PITCH_MIN, DEBUGGER_PITCH_MAX);
        let lines = Extent {
            start: names_width(run, &contents.nodes),
            end: width - MARGIN,
        };
        self.grid(lines, DEBUGGER_LABEL_ROOM, pitch, margins + pitch * gaps)
    }

    fn grid(&self, lines: Extent, first_line: f64, pitch: f64, height: f64) -> Grid {
        let axis = Axis {
            nodes: self.contents.nodes.clone(),
            ..self.columns.to_axis(self.run, lines)
        };
        let now = self.run.now();
        let now_along = if self.columns.continue_after(now) {
            (axis.position(now) + NOW_OFFSET).min(lines.end)
        } else {
            lines.end
        };
        // Labels don't reach past the current moment, because the inboxes are drawn there.
        let label_limit = if axis.runs_down {
            point(self.width, now_along)
        } else {
            point(now_along, height - LINE / 2.0)
        };
        Grid {
            axis,
            now,
            now_along,
            lines,
            first_line,
            pitch,
            label_limit,
            height,
        }
    }
}
