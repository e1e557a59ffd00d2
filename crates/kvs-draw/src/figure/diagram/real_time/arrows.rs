//! The messages of a run in real time: where their arrows run, and which of them get a pill.
//!
//! A message in flight is drawn as far as it has come, and a lost message ends in a cross. There is rarely room to
//! label every arrow, so a label that repeats an earlier one gives way. All lengths are in pixels.

use kvs_explain::rounds::pill_of;
use kvs_player::RecentWrites;
use kvs_process::message::Tone;
use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::store::invariant::LossReason;
use kvs_process::time::Span;

use super::faults::FaultShading;
use super::selection::Selection;
use crate::colors::{BAD_HUE, GOOD_HUE, Hue, MUTED_HUE};
use crate::figure::RunView;
use crate::figure::canvas::Canvas;
use crate::figure::diagram::arrows::{Arrow, ArrowForm, ArrowLabel};
use crate::figure::diagram::events::TracedFlight;
use crate::figure::diagram::grid::Grid;
use crate::figure::diagram::words::message_words;
use crate::figure::look::REACH;
use crate::geometry::Segment;

/// How far the line of a dropped or waiting message reaches, as a fraction of the way to the next line.
const LOST_FRACTION: f64 = 0.6;
const LOST_LENGTH_MIN: f64 = 10.0;
/// How far a message reaches along the axis while it waits to be delivered by hand.
const WAITING_LENGTH: f64 = 14.0;
/// A message that takes longer than this is called delayed.
const DELAY_MIN: Span = Span::from_secs(1);

/// The selected messages with their labels.
pub(super) struct Traffic<'a> {
    run: RunView<'a>,
    selection: &'a Selection<'a>,
    pub(super) messages: Vec<(&'a TracedFlight<'a>, Option<ArrowLabel>)>,
    writes: RecentWrites<'a>,
}

impl<'a> Traffic<'a> {
    pub(super) fn new(run: RunView<'a>, selection: &'a Selection<'a>) -> Self {
        let mut traffic = Self {
            run,
            selection,
            messages: Vec::new(),
            writes: RecentWrites::new(run.player),
        };
        for flight in &selection.contents.events.flights {
            let label = traffic.label_of_next(flight);
            traffic.messages.push((flight, label));
        }
        traffic
    }

    /// Returns the label for the message that follows those in `self.messages`.
    fn label_of_next(&self, flight: &TracedFlight<'_>) -> Option<ArrowLabel> {
        let message = flight.message;
        let needed = |text: String| Some(ArrowLabel::new(text, true));
        let is_lost = flight.loss.is_some();
        let same_sender = self.messages.iter().filter(|(other, _)| other.from == flight.from);
        let mut earlier_requests = same_sender.filter_map(|(other, _)| other.message.as_request());
        if self.is_in_setup(flight) {
            return None;
        }
        if flight.is_duplicate {
            return needed(format!("duplicate of {}", self.words(flight)));
        }

        // The client's bar already shows the request and the reply, so they only get a label if something is unusual.
        if let Some(request) = message.as_request()
            && earlier_requests.any(|earlier| earlier.id == request.id && earlier.op == request.op)
        {
            return needed("retry".into());
        }
        if message.as_request().is_some() || message.as_response().is_some() {
            return if is_lost {
                needed(self.words(flight))
            } else {
                self.surprise_in_reply(flight).and_then(needed)
            };
        }

        // One label is enough for all messages of a broadcast, and it belongs on one that arrives. A copy that is still
        // on its way long after that has a story of its own.
        let text = self.words(flight);
        let is_delivered_copy = |other: &TracedFlight<'_>| {
            other.from == flight.from
                && other.sent == flight.sent
                && other.arrival().is_some()
                && self.words(other) == text
        };
        if flight.ended.is_none() && self.selection.contents.events.flights.iter().any(is_delivered_copy) {
            let is_delayed = flight.due.since(flight.sent.time) > DELAY_MIN;
            return is_delayed.then(|| ArrowLabel::new(format!("{text}, delayed"), true));
        }
        let mut labels = self
            .messages
            .iter()
            .filter_map(|(other, label)| Some((other, label.as_ref()?)));
        let repeated = labels.rfind(|(other, label)| {
            label.wordings[0] == text || (self.selection.is_crowded && other.message.kind() == message.kind())
        });
        let label = match repeated {
            Some((other, _)) if other.sent == flight.sent || self.selection.is_crowded => return None,
            _ => ArrowLabel::new(text, repeated.is_none()),
        };
        // The kind is only a short form of a label that begins with it, and a store's own pill doesn't.
        if self.run.options.mode.is_debugger() || message.label().pill().is_none() {
            return Some(label.or_kind_of(message));
        }
        Some(label)
    }

    /// Whether a message between servers arrives before the scene begins.
    fn is_in_setup(&self, flight: &TracedFlight<'_>) -> bool {
        let is_early = flight.arrival().is_some_and(|at| at.time < self.run.options.setup_end);
        is_early && flight.hue_of_client(self.run).is_none()
    }

    /// Returns the words for a reply that the bar of its request doesn't show.
    fn surprise_in_reply(&self, flight: &TracedFlight<'_>) -> Option<String> {
        let response = flight.message.as_response()?;
        let bar = self.selection.contents.events.bar(response.id)?;
        let ended = bar.operation.ended.as_ref()?;
        if !matches!(ended.outcome, Outcome::Ok(_)) && ended.at < flight.sent.time {
            Some("too late".into())
        } else if response.result.refusal().is_some() {
            (!ended.outcome.is_refused()).then(|| "refused".into())
        } else {
            // Such a read puts its result together from several replies.
            matches!(bar.operation.op(), KVSOperation::MGet(_)).then(|| response.result.to_string())
        }
    }

    fn words(&self, flight: &TracedFlight<'_>) -> String {
        // The debugger stands beside code, which knows a message by its kind.
        if self.run.options.mode.is_debugger() {
            message_words(flight.message)
        } else {
            pill_of(flight.message).text
        }
    }

    /// Draws the arrows, and returns those that are to be labeled.
    pub(super) fn draw_arrows(
        &self,
        grid: &Grid,
        shading: &FaultShading<'_>,
        canvas: &mut Canvas,
    ) -> Vec<(Arrow<'a>, &ArrowLabel)> {
        let mut labeled = Vec::new();
        for (flight, label) in &self.messages {
            let Some(mut arrow) = self.arrow(flight, grid, shading) else {
                continue;
            };
            let is_minor = label.is_none() && flight.is_minor(self.run);
            let steps_back = (self.selection.is_crowded && is_minor) || self.is_in_setup(flight);
            if steps_back && arrow.form == ArrowForm::Normal {
                arrow.form = ArrowForm::Faint;
            }
            if !canvas.joins_paths {
                self.draw_click_target(canvas, &arrow);
            }
            arrow.draw(canvas);
            if let Some(label) = label
                && arrow.form != ArrowForm::Future
            {
                labeled.push((arrow, label));
            }
        }
        labeled
    }

    pub(super) fn label_arrows(&self, grid: &Grid, canvas: &mut Canvas, arrows: &[(Arrow<'_>, &ArrowLabel)]) {
        let mut ranked: Vec<_> = arrows.iter().collect();
        ranked.sort_by_key(|(arrow, label)| {
            let is_unusual = arrow.flight.is_duplicate || arrow.form == ArrowForm::Lost;
            (!label.is_needed, !is_unusual, arrow.form == ArrowForm::Held)
        });
        for (arrow, label) in ranked {
            arrow.label(grid, canvas, label);
        }

        if self.run.options.mode.is_file() && !self.selection.is_crowded {
            for (arrow, label) in arrows {
                let [from, to] = [arrow.flight.from, arrow.flight.to].map(|node| self.run.name(node));
                let fate = if arrow.form == ArrowForm::Lost { ", lost" } else { "" };
                canvas.describe(&format!("{from} to {to}: {}{fate}", label.wordings[0]));
            }
        }
    }

    /// Returns the arrow of a message as of the current moment, or `None` if its sender or receiver has no line.
    fn arrow(&self, flight: &'a TracedFlight<'a>, grid: &Grid, shading: &FaultShading<'_>) -> Option<Arrow<'a>> {
        // If the run has been rewound, a message that hasn't been sent yet gets a full arrow, even if it will be lost.
        let is_future = flight.sent > grid.now;
        let ended = flight.ended.filter(|ended| *ended <= grid.now || is_future);
        let until = ended.unwrap_or(grid.now.max(flight.sent));

        let contents = &self.selection.contents;
        let (sender, receiver) = (grid.across(flight.from)?, grid.across(flight.to)?);
        let direction = (receiver - sender).signum();
        let tail = sender + direction * contents.arrow_gap(grid, flight.from, flight.sent);
        let tip = receiver - direction * contents.arrow_gap(grid, flight.to, until);

        let start = grid.along(flight.sent);
        let mut end = grid.along(until);
        let healthy = if flight.is_duplicate {
            ArrowForm::Strong
        } else {
            ArrowForm::Normal
        };
        let (form, across) = match (ended, flight.loss) {
            _ if is_future => (ArrowForm::Future, tip),
            (Some(_), Some(LossReason::Down | LossReason::Overload)) => (ArrowForm::Lost, tip),
            (Some(_), Some(loss)) => {
                end = end.max(start + LOST_LENGTH_MIN);
                let wall = shading.wall_between(tail, tip, until);
                let partway = receiver - direction * (1.0 - LOST_FRACTION) * grid.pitch;
                (
                    ArrowForm::Lost,
                    if loss == LossReason::Cut {
                        wall.unwrap_or(partway)
                    } else {
                        partway
                    },
                )
            }
            (Some(_), None) => (healthy, tip),
            // Nothing says when such a message will arrive, so it only points the way.
            (None, _) if self.run.player.sim().is_by_hand() => {
                end = (start + WAITING_LENGTH).min(grid.lines.end);
                (ArrowForm::Held, sender + direction * LOST_FRACTION * grid.pitch)
            }
            // The midpoint between sender and receiver might lie on a third node's line.
            (None, _) if grid.now.time > flight.due => (ArrowForm::Held, receiver - direction * grid.pitch / 2.0),
            (None, _) => {
                let elapsed_us = grid.now.time.since(flight.sent.time).as_us();
                let latency_us = flight.due.since(flight.sent.time).as_us().max(1);
                let across = tail + (tip - tail) * elapsed_us as f64 / latency_us as f64;
                (healthy, across)
            }
        };
        Some(Arrow {
            flight,
            line: Segment {
                from: grid.point_at(start, tail),
                to: grid.point_at(end, across),
            },
            form,
            hue: self.hue_of(flight),
        })
    }

    /// Returns the color that the message's pill has on the stage, unless it is a duplicate or a client's.
    fn hue_of(&self, flight: &TracedFlight<'_>) -> Hue {
        let writer = || self.writes.write_in(flight.message);
        match flight.tone() {
            _ if flight.is_duplicate => BAD_HUE,
            _ if let Some(hue) = flight.hue_of_client(self.run) => hue,
            Tone::Yes => GOOD_HUE,
            Tone::No => MUTED_HUE,
            Tone::Neutral => writer().map_or(MUTED_HUE, |write| self.run.hue_of(write.client)),
        }
    }

    /// Adds an invisible line along an arrow, which has the message's tooltip and selects it on a click.
    fn draw_click_target(&self, canvas: &mut Canvas, Arrow { flight, line, .. }: &Arrow<'_>) {
        canvas.line(REACH, &[line.from, line.to]);
        canvas.set_attribute("data-go", flight.sent.time.as_us());
        canvas.set_attribute("data-id", flight.id.0);

        let title = format!(
            "{} {} → {}",
            flight.message.kind(),
            self.run.name(flight.from),
            self.run.name(flight.to)
        );
        canvas.tooltip(flight.message.label().after(&title));
    }
}
