//! What the reader can press in a puzzle: the messages in each node's inbox, and the buttons on the servers' cards.
//!
//! A waiting message is drawn as a *chip*, a small box that delivers the message when pressed. If the receiver would
//! answer, the chip also has an *exchange* button, which delivers both the message and its answer. An inbox with more
//! messages than fit is split into pages. All lengths are in pixels.
//!
//! [`Controls`] lists what can be pressed, and [`Inboxes`] draws it.

use kvs_player::RecentWrites;
use kvs_process::process::NodeId;
use kvs_search::moves::MoveInput;

use crate::colors::{Hue, MUTED_HUE, hue_of_term};
use crate::figure::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, START, fitted, text_width};
use crate::figure::diagram::events::TracedFlight;
use crate::figure::diagram::grid::{Grid, HALF_STRIP};
use crate::figure::diagram::words::up_to_first_detail;
use crate::figure::look::{
    BARE, BLANK, BOLD, BUTTON, DOTTED, Look, MUTED, NOW, OUTLINE, PLAIN, SMALL, SOLID, STROKE, STRONG, THICK,
};
use crate::figure::{Offer, RunView, WaitingMessage};
use crate::floor_to_usize;
use crate::geometry::{Area, Point, point};
use crate::text::wrapped;

/// The width of an inbox at the end of a horizontal line.
pub(super) const WIDTH: f64 = 148.0;
pub(super) const TITLE_HEIGHT: f64 = 22.0;

/// The height of a clickable message or a button in a wide figure.
const MOUSE_TARGET_HEIGHT: f64 = 32.0;
/// The height of a clickable message or a button in a narrow figure, which is likely to be on a touch screen.
pub(super) const TOUCH_TARGET_HEIGHT: f64 = 40.0;
const BUTTON_CORNER_RADIUS: f64 = 8.0;
/// A chip is rounder than a button, because it is a pill that waits.
const CHIP_CORNER_RADIUS: f64 = 13.0;
/// The distance between neighboring chips or buttons.
pub(super) const GAP: f64 = 3.0;

/// Half the distance between the two lines of text on a chip.
const CHIP_LINE_OFFSET: f64 = 7.0;
const CHIP_PADDING: f64 = 7.0;
const EXCHANGE_WIDTH: f64 = 32.0;
/// A message's chip must be wider than this to get an exchange button, which delivers both the message and its answer.
const WIDTH_WITH_EXCHANGE_MIN: f64 = 3.0 * EXCHANGE_WIDTH;
const BUTTON_TEXT_PADDING: f64 = 2.0;
const BUTTON_LINE_HEIGHT: f64 = LINE - 2.0;

/// The moves that the reader can make.
///
/// Each element that can be pressed has one of these attributes:
///
/// - `data-deliver` or `data-exchange`, with an index into `inbox`.
/// - `data-offer`, with an index into `offers`.
/// - `data-more`, with the index of the node whose inbox should show its next page.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Controls {
    /// The waiting messages of all nodes, oldest first.
    pub inbox: Vec<WaitingMessage>,
    /// The buttons. The figure only draws those that belong to a server.
    pub offers: Vec<Offer>,
    /// The move that a hint points at.
    pub hinted: Option<MoveInput>,
    /// The inbox that the reader is paging through. All other inboxes show their first page.
    pub pages_turned: Option<TurnedPages>,
    /// Whether the reader can see the messages but not deliver them, as during a puzzle's setup.
    pub is_locked: bool,
}

/// How far the reader has paged through an inbox.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TurnedPages {
    /// The node that owns the inbox.
    pub node: NodeId,
    /// How many times the reader has gone to the next page. After the last page, the inbox wraps around to the first.
    pub count: usize,
}

/// The part of a node's inbox that is currently shown.
struct InboxPage<'a> {
    /// The messages with their indices in [`Controls::inbox`], sorted by sender.
    messages: Vec<(usize, &'a WaitingMessage)>,
    /// The number of messages on the other pages.
    others: usize,
}

impl Controls {
    /// Shows the next page of a node's inbox.
    pub(crate) fn turn_page(&mut self, node: NodeId) {
        self.pages_turned = Some(TurnedPages {
            node,
            count: self.pages_turned_at(node) + 1,
        });
    }

    fn pages_turned_at(&self, node: NodeId) -> usize {
        self.pages_turned
            .filter(|pages| pages.node == node)
            .map_or(0, |pages| pages.count)
    }

    fn is_hinted(&self, message: &WaitingMessage) -> bool {
        matches!(&self.hinted, Some(MoveInput::Message(_, name)) if *name == message.name)
    }

    fn page(&self, node: NodeId, page_size: usize) -> InboxPage<'_> {
        // The first page gets the hinted message and the newest ones. Superseded and ignored messages come last.
        let mut all: Vec<_> = self
            .inbox
            .iter()
            .enumerate()
            .rev()
            .filter(|(_, message)| message.name.to == node)
            .collect();
        all.sort_by_key(|(_, message)| (!self.is_hinted(message), message.is_ignored, message.is_superseded));

        let mut messages = all
            .chunks(page_size)
            .cycle()
            .nth(self.pages_turned_at(node))
            .unwrap_or_default()
            .to_vec();
        messages.sort_by_key(|(index, message)| (message.name.from, *index));
        InboxPage {
            others: all.len() - messages.len(),
            messages,
        }
    }
}

/// A waiting message with its place in an inbox.
struct MessageChip<'a> {
    /// The message's index in [`Controls::inbox`].
    index: usize,
    message: &'a WaitingMessage,
    flight: &'a TracedFlight<'a>,
    hue: Hue,
    area: Area,
}

impl MessageChip<'_> {
    /// Returns the color of the words and signs on the chip.
    fn ink(&self) -> Look {
        if self.message.is_ignored { MUTED } else { BLANK }
    }
}

/// The inboxes and buttons at the ends of the lines.
pub(super) struct Inboxes<'a> {
    pub(super) run: RunView<'a>,
    pub(super) grid: &'a Grid,
    pub(super) controls: &'a Controls,
    pub(super) flights: &'a [TracedFlight<'a>],
    pub(super) writes: &'a RecentWrites<'a>,
}

impl Inboxes<'_> {
    pub(super) fn draw(&self, canvas: &mut Canvas, node: NodeId, end: &LineEnd) {
        self.draw_inbox(canvas, node, end.inbox);
        if self.run.config.is_server(node) {
            self.draw_buttons(canvas, node, end.buttons, end.button_placement);
        }
    }

    fn target_height(&self) -> f64 {
        if self.grid.runs_down() {
            TOUCH_TARGET_HEIGHT
        } else {
            MOUSE_TARGET_HEIGHT
        }
    }

    fn draw_inbox(&self, canvas: &mut Canvas, node: NodeId, mut area: Area) {
        let chip_pitch = self.target_height() + GAP;
        let page_size = floor_to_usize((area.height() - TITLE_HEIGHT) / chip_pitch).max(1);
        let page = self.controls.page(node, page_size);
        if page.messages.is_empty() {
            return;
        }
        if !self.grid.runs_down() {
            // The first message sits on its receiver's line, as far as the others leave room for that.
            let on_line = area.middle().y - TITLE_HEIGHT - self.target_height() / 2.0;
            let lowest = area.bottom - TITLE_HEIGHT - page_size as f64 * chip_pitch;
            area.top = area.top.max(on_line.min(lowest));
        }
        self.draw_inbox_title(canvas, node, &page, area);

        for (slot, (index, message)) in page.messages.into_iter().enumerate() {
            let Some(flight) = self.flights.iter().find(|flight| flight.id == message.id) else {
                continue;
            };
            let hue = if message.is_ignored {
                MUTED_HUE
            } else {
                flight
                    .hue_of_owner(self.run, self.writes)
                    .or(message.term.map(hue_of_term))
                    .unwrap_or_default()
            };
            let corner = point(area.left + GAP, area.top + TITLE_HEIGHT + slot as f64 * chip_pitch);
            let chip_area = Area::from_corner(corner, area.width() - 2.0 * GAP, self.target_height());

            let chip = MessageChip {
                index,
                message,
                flight,
                hue,
                area: chip_area,
            };
            self.link_chip_to_sender(canvas, &chip, area);
            self.draw_chip(canvas, &chip);
        }
    }

    fn draw_inbox_title(&self, canvas: &mut Canvas, node: NodeId, page: &InboxPage<'_>, inbox: Area) {
        let name = self.run.name(node);
        let y = inbox.top + TITLE_HEIGHT / 2.0;

        // An inbox below a vertical line is too narrow for both its owner's name and the link to more messages.
        if page.others == 0 || !self.grid.runs_down() {
            canvas.text(MUTED, point(inbox.left + 2.0 * MARGIN, y), START, &format!("to {name}"));
        }
        if page.others > 0 {
            canvas.text(
                BOLD + NOW,
                point(inbox.right - 2.0 * MARGIN, y),
                END,
                &format!("{} more ▸", page.others),
            );
            let title = Area {
                bottom: inbox.top + TITLE_HEIGHT,
                ..inbox
            };
            canvas.button(
                title,
                format!("Show other messages to {name}"),
                ("data-more", node.index()),
            );
        }
    }

    /// Draws a dotted line from the point where a waiting message was sent to the message's box in the inbox.
    fn link_chip_to_sender(&self, canvas: &mut Canvas, chip: &MessageChip<'_>, inbox: Area) {
        let Some(start) = self.grid.point_on_line(chip.flight.from, chip.flight.sent) else {
            return;
        };
        let center = chip.area.middle();
        let end = if self.grid.runs_down() {
            point(center.x, inbox.top)
        } else {
            point(chip.area.left, center.y)
        };

        let weight = if self.controls.is_hinted(chip.message) {
            THICK
        } else {
            PLAIN
        };
        let look = STROKE + DOTTED + weight + chip.hue;
        let line = [start + start.direction_to(end) * HALF_STRIP, end];
        canvas.line(look, &line);
        canvas.avoid(&line);
    }

    fn draw_chip(&self, canvas: &mut Canvas, chip: &MessageChip<'_>) {
        let MessageChip {
            index,
            message,
            hue,
            area,
            ..
        } = *chip;
        if self.controls.is_hinted(message) {
            canvas.hint_at(area, CHIP_CORNER_RADIUS);
        }
        let form = if message.is_ignored { OUTLINE } else { SOLID };
        canvas.rounded(form + hue, area, CHIP_CORNER_RADIUS);

        let has_exchange = !self.controls.is_locked && message.is_answered && area.width() > WIDTH_WITH_EXCHANGE_MIN;
        let body = if has_exchange {
            Area {
                right: area.right - EXCHANGE_WIDTH,
                ..area
            }
        } else {
            area
        };
        self.label_chip(canvas, chip, body);
        if self.controls.is_locked {
            return;
        }

        let from = self.run.name(message.name.from);
        let to = self.run.name(message.name.to);
        let term = term_suffix(message);
        let ignored = if message.is_ignored {
            ", which would ignore it"
        } else {
            ""
        };
        let name = format!("Deliver “{}” from {from}{term} to {to}{ignored}", message.label);
        canvas.button(body, name.clone(), ("data-deliver", index));
        if has_exchange {
            let exchange = Area {
                left: body.right,
                ..area
            };
            draw_exchange_icon(canvas, exchange, chip.ink());
            canvas.button(
                exchange,
                format!("{name}, and bring the answer back"),
                ("data-exchange", index),
            );
        }
    }

    /// Writes the message and its sender on a chip, in as much detail as fits.
    fn label_chip(&self, canvas: &mut Canvas, chip: &MessageChip<'_>, body: Area) {
        let message = chip.message;
        let x = body.left + CHIP_PADDING;
        let y = body.middle().y;
        let room = body.width() - CHIP_PADDING;

        let brief = chip.flight.message.label().brief();
        let choices = [message.label.as_str(), &brief, up_to_first_detail(&brief)];
        let title = first_that_fits(BOLD, room, &choices, &message.name.kind);
        let ink = BARE + chip.ink();
        let font = if text_width(STRONG, &title) <= room {
            STRONG
        } else {
            BOLD
        };
        canvas.text(font + ink, point(x, y - CHIP_LINE_OFFSET), START, &title);

        let from = self.run.name(message.name.from);
        let term = term_suffix(message);
        let number = message
            .term
            .map(|term| format!(", {}", term.number()))
            .unwrap_or_default();
        let choices: [&str; 3] = [
            &format!("from {from}{term}"),
            &format!("{from}{term}"),
            &format!("{from}{number}"),
        ];
        let sender = first_that_fits(SMALL, room, &choices, from);
        let font = if text_width(PLAIN, &sender) <= room {
            PLAIN
        } else {
            SMALL
        };
        canvas.text(font + ink, point(x, y + CHIP_LINE_OFFSET), START, &sender);
    }

    /// Draws a server's buttons, dividing `area` evenly among them.
    fn draw_buttons(&self, canvas: &mut Canvas, node: NodeId, area: Area, placement: ButtonPlacement) {
        let offers: Vec<_> = self
            .controls
            .offers
            .iter()
            .enumerate()
            .filter(|(_, offer)| offer.node == Some(node))
            .collect();
        let share_of = |length: f64| (length + GAP) / offers.len() as f64 - GAP;
        let (size, step) = match placement {
            ButtonPlacement::Nowhere => return,
            ButtonPlacement::BelowFields => {
                let width = share_of(area.width());
                (point(width, area.height()), point(width + GAP, 0.0))
            }
            ButtonPlacement::BesideFields => {
                let height = share_of(area.height()).min(self.target_height());
                (point(area.width(), height), point(0.0, height + GAP))
            }
        };

        for (slot, (index, offer)) in offers.into_iter().enumerate() {
            let button = Area::from_corner(point(area.left, area.top) + step * slot as f64, size.x, size.y);
            if self.controls.hinted.as_ref() == Some(&offer.action) {
                canvas.hint_at(button, BUTTON_CORNER_RADIUS);
            }
            canvas.rounded(BUTTON, button, BUTTON_CORNER_RADIUS);
            draw_wrapped_text(canvas, button.middle(), size.x - BUTTON_TEXT_PADDING, &offer.label);
            canvas.button(
                button,
                format!("{}: {}", self.run.name(node), offer.label),
                ("data-offer", index),
            );
        }
    }
}

/// Returns a text such as `, term 2`, or an empty string if the message has no term.
fn term_suffix(message: &WaitingMessage) -> String {
    message.term.map(|term| format!(", {term}")).unwrap_or_default()
}

/// Returns the first choice that is at most `room` wide, or else `fallback`, shortened if necessary.
fn first_that_fits(look: Look, room: f64, choices: &[&str], fallback: &str) -> String {
    let fitting = choices
        .iter()
        .copied()
        .chain([fallback])
        .find(|text| text_width(look, text) <= room);
    fitting.map_or_else(|| fitted(look, fallback, room), String::from)
}

/// Draws two opposite arrows, and a divider on their left.
fn draw_exchange_icon(canvas: &mut Canvas, area: Area, ink: Look) {
    let divider = [point(area.left, area.top + GAP), point(area.left, area.bottom - GAP)];
    canvas.line(STROKE + ink, &divider);
    for direction in [1.0, -1.0] {
        let center = area.middle() - point(0.0, direction * MARGIN);
        let half_arrow = point(direction * EXCHANGE_WIDTH / 4.0, 0.0);
        canvas.arrow(ink, center - half_arrow, center + half_arrow, 0.0);
    }
}

fn draw_wrapped_text(canvas: &mut Canvas, center: Point, width: f64, text: &str) {
    // `wrapped` measures in ems, and an em dash is one em wide.
    let em = text_width(BOLD, "—");
    let lines = wrapped(text, width / em);
    let first_y = center.y - (lines.len() as f64 - 1.0) * BUTTON_LINE_HEIGHT / 2.0;
    for (index, line) in lines.iter().enumerate() {
        canvas.text(
            BOLD,
            point(center.x, first_y + index as f64 * BUTTON_LINE_HEIGHT),
            MIDDLE,
            line,
        );
    }
}

/// The areas of the inbox, the card and the buttons at the ends of a node's line. They are all empty in the debugger.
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
