//! The remarks beside the servers' lines in a [diagram of moves](super).
//!
//! A remark shows either a server's reply to a client, or a *mark*: a short note that the server has left in the trace
//! to explain a step. Remarks are left out if they don't fit, so the newest are placed first.

use super::MoveOptions;
use crate::figure::canvas::{Canvas, text_width};
use crate::figure::diagram::circle::CircleTone;
use crate::figure::diagram::contents::Contents;
use crate::figure::diagram::events::MarkEvent;
use crate::figure::diagram::grid::Grid;
use crate::figure::diagram::nearby::NearbyLabel;
use crate::figure::diagram::requests::RequestBars;
use crate::figure::look::{ASIDE, Look, STRONG};
use crate::figure::{OutcomeLabel, RunView, Tone};

pub(super) struct Remarks<'a> {
    pub(super) run: RunView<'a>,
    pub(super) grid: &'a Grid,
    pub(super) contents: &'a Contents<'a>,
    pub(super) moves: &'a MoveOptions,
}

impl Remarks<'_> {
    /// Writes each reply to a client beside the server that sent it, unless the client has its own line in the diagram.
    pub(super) fn label_replies(&self, canvas: &mut Canvas, bars: &RequestBars<'_>) {
        let events = &self.contents.events;
        for flight in events.flights.iter().rev() {
            if self.contents.nodes.contains(&flight.to) || !self.grid.shows(flight.sent) {
                continue;
            }
            let Some(response) = flight.message.as_response() else {
                continue;
            };
            let Some(bar) = events.bar(response.id) else { continue };
            // Several servers may reply, but only the reply that ends the operation counts.
            if bar.ended != flight.ended {
                continue;
            }
            let Some(on_line) = self.grid.point_on_line(flight.from, flight.sent) else {
                continue;
            };

            let name = self.run.name(flight.to);
            let OutcomeLabel { tone, text: outcome } = bars.outcome(bar);
            let is_read = response.result.values().is_some();
            let text = if is_read {
                format!("{name} reads {outcome}")
            } else {
                format!("{name}: {outcome}")
            };
            let color = if tone == Tone::Normal {
                Look::from(self.run.hue_of(flight.to))
            } else {
                tone.look()
            };
            NearbyLabel::remark(STRONG + color, text, on_line).draw(self.grid, canvas);
        }
    }

    /// Writes the servers' marks (notes that explain their steps) beside their lines. Only the last mark of each step
    /// is shown, and only if the same text isn't already in the diagram.
    pub(super) fn quote_marks(&self, canvas: &mut Canvas) {
        let mut quoted_step = None;
        for &event in self.contents.events.marks.iter().rev() {
            let MarkEvent { at, node, mark } = event;
            if !self.grid.shows(at) || !self.deserves_room(event) || self.is_mark_redundant(event) {
                continue;
            }
            let step = Some((at.time, node));
            if step == quoted_step {
                continue;
            }
            quoted_step = step;

            // Between vertical lines, the quote may end up closer to another server, so it needs its server's name.
            let speaker = if self.grid.runs_down() {
                format!("{}: ", self.run.name(node))
            } else {
                String::new()
            };
            let mut text = format!("{speaker}“{}”", mark.0);
            // The caption has the reason, too, so it can go if there is no room for it.
            if text_width(ASIDE, &text) > canvas.width {
                text = format!("{speaker}“{}”", mark.decision());
            }
            if !canvas.has_text(&text)
                && let Some(on_line) = self.grid.point_on_line(node, at)
            {
                // Only the latest move is worth covering arrows for.
                let quote = NearbyLabel::remark(ASIDE, text, on_line);
                if at.time == self.grid.now.time {
                    quote.draw(self.grid, canvas);
                } else {
                    quote.draw_if_clear(self.grid, canvas);
                }
            }
        }
    }

    /// Whether a mark is important enough to take up room.
    ///
    /// Marks after a mistake would only distract from it. Otherwise, those of the latest move and of the circled move
    /// are always shown. Any other mark is left out if the screen is narrow, or if it comes from the puzzle's setup and
    /// the reader has already made a move.
    fn deserves_room(&self, event: MarkEvent) -> bool {
        let options = self.run.options;
        let time = event.at.time;
        if let Some(circle) = options.circle
            && circle.tone == CircleTone::Bad
            && time > circle.at
        {
            return false;
        }
        if time == self.grid.now.time || options.circle.is_some_and(|circle| circle.at == time) {
            return true;
        }

        let first_move = self.moves.instants.get(self.moves.setup_moves);
        let is_in_finished_setup = first_move.is_some_and(|&first| time < first && first <= self.grid.now.time);
        let is_narrow_screen = self.grid.runs_down() && !options.mode.is_file();
        !is_in_finished_setup && !is_narrow_screen
    }

    /// Whether another part of the diagram already explains the step that left this mark.
    fn is_mark_redundant(&self, MarkEvent { at, node, mark }: MarkEvent) -> bool {
        let options = self.run.options;

        // Skip the marks of the step where the run goes wrong, and marks about a disabled safety rule. The circle's
        // label already explains both.
        let is_blamed = options.circle.is_some_and(|circle| circle.blames(at.time, node));
        if is_blamed || self.run.config.rule_of(mark).is_some() {
            return true;
        }

        // In an exported picture of a run without a failure, a step that changes the server's state needs no further
        // explanation.
        let is_healthy_export = options.mode.is_file() && options.circle.is_none();
        is_healthy_export
            && self
                .contents
                .state_at(node, at)
                .is_some_and(|state| state.stamp() == at)
    }
}
