//! What a reader can press in a puzzle: the messages that wait at each node, and the buttons on the servers' cards.

use kvs_process::process::NodeId;
use kvs_process::status::Term;
use kvs_sim::moves::MoveInput;

use super::events::Events;
use super::{BAR, Diagram};
use crate::colors::hue_of_term;
use crate::figure::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, START, breadth, fitted};
use crate::figure::{Offer, WaitingMessage, count};
use crate::geometry::{Area, Point, point};
use crate::text::wrapped;

/// The width of an inbox beside a line.
pub(super) const WIDTH: f64 = 184.0;
/// The height of a message or a button for a mouse, and for a finger.
pub(super) const TARGET: (f64, f64) = (32.0, 40.0);
/// The height of the line above the messages.
pub(super) const HEAD: f64 = 24.0;
/// The distance between messages, and between buttons.
pub(super) const GAP: f64 = 3.0;
/// The width of the part of a message that also brings its answer. A narrower message than three of these lacks it.
const EXCHANGE: f64 = 32.0;

/// The moves that a reader can make. Their indices are in the attributes `data-deliver`, `data-exchange` and
/// `data-offer` of the picture. `data-more` has the number of a node whose inbox has further pages.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Controls {
    /// The messages that wait, oldest first.
    pub inbox: Vec<WaitingMessage>,
    /// The buttons. The picture has those of servers.
    pub offers: Vec<Offer>,
    /// The move that a hint points at.
    pub hinted: Option<MoveInput>,
    /// The inbox that the reader has turned, and by how many pages.
    pub turned: Option<(NodeId, usize)>,
    /// Whether the reader can only look at the messages, as during the set-up.
    pub is_locked: bool,
}

impl Controls {
    fn is_hinted(&self, message: &WaitingMessage) -> bool {
        matches!(&self.hinted, Some(MoveInput::Message(_, name)) if *name == message.name)
    }

    /// Returns the messages that an inbox shows, by sender, and the number of the others. Those that were replaced by a
    /// newer one or that would be ignored come last.
    fn page(&self, node: NodeId, places: usize) -> (Vec<(usize, &WaitingMessage)>, usize) {
        let mut all: Vec<_> = self.inbox.iter().enumerate().rev().filter(|(_, it)| it.name.to == node).collect();
        all.sort_by_key(|(_, it)| (!self.is_hinted(it), it.is_ignored, it.is_superseded));
        let turns = self.turned.filter(|(turned, _)| *turned == node).map_or(0, |(_, turns)| turns);
        let mut page = all.chunks(places).cycle().nth(turns).unwrap_or_default().to_vec();
        page.sort_by_key(|(index, message)| (message.name.from, *index));
        let others = all.len() - page.len();
        (page, others)
    }
}

impl Diagram<'_> {
    fn target_height(&self) -> f64 {
        if self.axis.runs_down { TARGET.1 } else { TARGET.0 }
    }

    /// Draws the inbox of a node, and a dotted line to each of its messages from where that was sent.
    pub(super) fn inbox(
        &self,
        canvas: &mut Canvas,
        controls: &Controls,
        node: NodeId,
        area: Area,
        events: &Events<'_>,
    ) {
        let (height, name) = (self.target_height(), self.run.name(node));
        let (page, others) = controls.page(node, count((area.height() - HEAD) / (height + GAP)).max(1));
        canvas.rounded("tray", area, 10.0);
        let y = area.top + HEAD / 2.0;
        if others == 0 || !self.axis.runs_down {
            canvas.text("small muted", point(area.left + 2.0 * MARGIN, y), START, &format!("to {name}"));
        }
        if others > 0 {
            canvas.text("bold now", point(area.right - 2.0 * MARGIN, y), END, &format!("{others} more ▸"));
            let target = Area { bottom: area.top + HEAD, ..area };
            canvas.target(target, format!("Show other messages to {name}"), ("data-more", node.index()));
        }
        for (place, (index, message)) in page.into_iter().enumerate() {
            let corner = point(area.left + GAP, area.top + HEAD + place as f64 * (height + GAP));
            let chip = Area::from_corner(corner, area.width() - 2.0 * GAP, height);
            let Some(flight) = events.flights.iter().find(|flight| flight.id == message.id) else { continue };
            let hue = match self.hue_of_person(flight) {
                _ if message.is_ignored => "muted",
                Some(hue) => hue,
                None => message.term.map_or("", hue_of_term),
            };
            if let Some(start) = self.point_of(flight.from, flight.sent) {
                let end = if self.axis.runs_down {
                    point(chip.middle().x, area.top)
                } else {
                    point(chip.left, chip.middle().y)
                };
                let weight = if controls.is_hinted(message) { "thick" } else { "" };
                let look = format!("stroke dotted {weight} {hue}");
                canvas.line(&look, &[start + start.direction_to(end) * BAR, end]);
            }
            if controls.is_hinted(message) {
                canvas.rounded("hinted", chip.shrunk(-2.0), 9.0);
            }
            self.chip(
                canvas,
                ((!controls.is_locked).then_some(index), message),
                &flight.message.label().brief(),
                hue,
                chip,
            );
        }
    }

    /// Draws a message that waits. It has its `brief` words if the usual ones don't fit. Without an index, it takes
    /// no clicks.
    fn chip(
        &self,
        canvas: &mut Canvas,
        (index, message): (Option<usize>, &WaitingMessage),
        brief: &str,
        hue: &str,
        area: Area,
    ) {
        let (from, to) = (self.run.name(message.name.from), self.run.name(message.name.to));
        let has_exchange = index.is_some() && message.is_answered && area.width() > 3.0 * EXCHANGE;
        let main = Area { right: area.right - if has_exchange { EXCHANGE } else { 0.0 }, ..area };
        canvas.rounded(&format!("outline {hue}"), area, 8.0);

        let room = main.width() - MARGIN - 1.0;
        let first_that_fits = |look: &str, texts: &[String]| {
            let fitting = texts.iter().find(|text| breadth(look, text) <= room);
            fitting.map_or_else(|| fitted(look, texts.last().map_or("", String::as_str), room), Clone::clone)
        };
        let term = message.term.map(|term| format!(", {term}")).unwrap_or_default();
        let number = message.term.map(Term::number).map(|number| format!(", {number}")).unwrap_or_default();
        let choices = [message.words.as_str(), brief, super::events::first_detail(brief), &message.name.kind];
        let words = first_that_fits("bold", &choices.map(String::from));
        let sender = [format!("from {from}{term}"), format!("{from}{term}"), format!("{from}{number}"), from.into()];
        let Point { x, y } = point(main.left + MARGIN + 1.0, main.middle().y);
        canvas.text(&format!("bold {hue}"), point(x, y - 7.0), START, &words);
        canvas.text("small muted", point(x, y + 7.0), START, &first_that_fits("small", &sender));

        let Some(index) = index else { return };
        let ignored = if message.is_ignored { ", which would ignore it" } else { "" };
        let name = format!("Deliver “{}” from {from}{term} to {to}{ignored}", message.words);
        canvas.target(main, name.clone(), ("data-deliver", index));
        if has_exchange {
            let exchange = Area { left: main.right, ..area };
            let (top, bottom) = (point(main.right, area.top + GAP), point(main.right, area.bottom - GAP));
            canvas.line(&format!("stroke dotted {hue}"), &[top, bottom]);
            for turn in [1.0, -1.0] {
                let middle = exchange.middle() - point(0.0, turn * MARGIN);
                let half = point(turn * EXCHANGE / 4.0, 0.0);
                canvas.arrow(hue, middle - half, middle + half, 0.0);
            }
            canvas.target(exchange, format!("{name}, and bring the answer back"), ("data-exchange", index));
        }
    }

    /// Draws the buttons of a server in an area: side by side, or else one below the other.
    pub(super) fn buttons(
        &self,
        canvas: &mut Canvas,
        controls: &Controls,
        node: NodeId,
        area: Area,
        are_stacked: bool,
    ) {
        let own: Vec<_> = controls.offers.iter().enumerate().filter(|(_, offer)| offer.node == Some(node)).collect();
        let parts = own.len() as f64;
        let (width, height) = if are_stacked {
            (area.width(), ((area.height() + GAP) / parts - GAP).min(self.target_height()))
        } else {
            ((area.width() + GAP) / parts - GAP, area.height())
        };
        for (place, (index, offer)) in own.into_iter().enumerate() {
            let step = if are_stacked { point(0.0, height + GAP) } else { point(width + GAP, 0.0) };
            let button = Area::from_corner(point(area.left, area.top) + step * place as f64, width, height);
            if controls.hinted.as_ref() == Some(&offer.action) {
                canvas.rounded("hinted", button.shrunk(-2.0), 9.0);
            }
            canvas.rounded("button", button, 8.0);
            let lines = wrapped(&offer.label, (width - 2.0) / breadth("bold", "—"));
            let first = button.middle().y - (lines.len() as f64 - 1.0) * (LINE - 2.0) / 2.0;
            for (number, line) in lines.iter().enumerate() {
                canvas.text("bold", point(button.middle().x, first + number as f64 * (LINE - 2.0)), MIDDLE, line);
            }
            canvas.target(button, format!("{}: {}", self.run.name(node), offer.label), ("data-offer", index));
        }
    }
}
