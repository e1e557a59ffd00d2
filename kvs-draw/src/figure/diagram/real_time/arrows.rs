//! Draws the messages of a run in real time as arrows between the nodes' lines.
//!
//! This takes two passes. [`Diagram::place_arrows`] computes where the arrows run, so that all other labels can avoid
//! them. Later, [`Diagram::draw_arrows`] draws them and labels them in the room that is left. A message in flight is
//! drawn as far as it has come, and a lost message ends in a cross. All lengths are in pixels.

use kvs_process::message::Color;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::LossReason;

use crate::figure::canvas::{Canvas, END, LINE, MARGIN, START};
use crate::figure::diagram::bands::has_term_or_field;
use crate::figure::diagram::events::{Events, TracedFlight};
use crate::figure::diagram::states::state_at;
use crate::figure::diagram::words::message_words;
use crate::figure::diagram::{Diagram, HALF_STRIP};
use crate::figure::faults::FaultTarget;
use crate::figure::labels::{Spot, spot};
use crate::geometry::{Point, Segment, point};
use crate::player::{RecordedState, Stamp};

/// The places to try for an arrow's label, best first, as fractions of the arrow's length.
const LABEL_FRACTIONS: [f64; 9] = [0.5, 0.62, 0.38, 0.72, 0.28, 0.82, 0.18, 0.9, 0.1];
/// Like [`LABEL_FRACTIONS`], for a lost message, whose label belongs near its cross.
const LOST_LABEL_FRACTIONS: [f64; 9] = [1.0, 0.9, 0.8, 0.7, 0.6, 0.5, 0.4, 0.3, 0.2];
/// A message that the network drops ends after this fraction of its way.
const LOST_FRACTION: f64 = 0.55;
const LOST_WIDTH_MIN: f64 = 10.0;
/// A label that is closer than this to a node's line seems to belong to that line.
const LINE_CLEARANCE: f64 = HALF_STRIP + 6.0;
/// The least distance between lines that leaves room for labels between them.
const PITCH_FOR_LABELS_MIN: f64 = 4.0 * HALF_STRIP + LINE;

/// The arrow of a message, as of the current moment.
pub(super) struct FlightArrow<'a> {
    flight: &'a TracedFlight<'a>,
    /// The messages in the diagram that were sent before this one.
    earlier: &'a [TracedFlight<'a>],
    line: Segment,
    is_lost: bool,
    /// Whether the message has taken longer than it was scheduled to.
    is_late: bool,
    /// Whether the message is late, and still hasn't arrived.
    is_held: bool,
    /// The color of the message's client, or of the new value that it brings to a server. Empty if it has neither.
    hue: &'static str,
}

impl Diagram<'_> {
    /// Computes the arrows of these messages, and makes later labels avoid them.
    pub(super) fn place_arrows<'a>(
        &self,
        canvas: &mut Canvas,
        flights: &'a [TracedFlight<'a>],
        changes: &[&RecordedState],
    ) -> Vec<FlightArrow<'a>> {
        let mut arrows = Vec::new();
        for (index, flight) in flights.iter().enumerate() {
            let Some(arrow) = self.arrow_for(flight, &flights[..index], changes) else {
                continue;
            };
            canvas.avoid(&[arrow.line.from, arrow.line.to]);
            if arrow.is_lost {
                canvas.reserve(arrow.line.to);
            }
            arrows.push(arrow);
        }
        arrows
    }

    /// Returns None if the message's sender or receiver has no line.
    fn arrow_for<'a>(
        &self,
        flight: &'a TracedFlight<'a>,
        earlier: &'a [TracedFlight<'a>],
        changes: &[&RecordedState],
    ) -> Option<FlightArrow<'a>> {
        let sender_y = self.across(flight.from)?;
        let receiver_y = self.across(flight.to)?;
        let direction = if receiver_y > sender_y { 1.0 } else { -1.0 };
        let from_y = sender_y + direction * self.arrow_gap(flight.from, flight.sent, changes);
        let to_y = receiver_y - direction * self.arrow_gap(flight.to, flight.ended.unwrap_or(self.now), changes);

        // If the run has been rewound, future messages are drawn in full, but without revealing their loss.
        let is_future = flight.sent > self.now;
        let ended = flight.ended.filter(|ended| *ended <= self.now || is_future);
        let loss = if ended.is_some() && !is_future {
            flight.loss
        } else {
            None
        };
        let is_late = ended.unwrap_or(self.now).time > flight.due;

        let start = point(self.axis.position(flight.sent), from_y);
        let x = self.axis.position(ended.unwrap_or(self.now.max(flight.sent)));
        let end = if let Some(loss) = loss {
            self.point_of_loss(loss, flight.sent, start, point(x, to_y))
        } else if ended.is_some() {
            point(x, to_y)
        } else if is_late {
            // A held message waits next to its receiver. Halfway there, it might end on a third node's line.
            point(x, receiver_y - direction * self.pitch / 2.0)
        } else {
            let elapsed_us = self.now.time.since(flight.sent.time).as_us();
            let latency_us = flight.due.since(flight.sent.time).as_us().max(1);
            point(x, from_y + (to_y - from_y) * elapsed_us as f64 / latency_us as f64)
        };

        Some(FlightArrow {
            flight,
            earlier,
            line: Segment { from: start, to: end },
            is_lost: loss.is_some(),
            is_late,
            is_held: is_late && ended.is_none(),
            hue: self
                .hue_of_person(flight)
                .or_else(|| self.hue_of_new_value(flight, changes))
                .unwrap_or_default(),
        })
    }

    /// Returns how far from a node's line its arrows begin and end, so that they touch the edge of any bar or band.
    fn arrow_gap(&self, node: NodeId, at: Stamp, changes: &[&RecordedState]) -> f64 {
        let has_fault = self
            .faults_at(at)
            .any(|fault| matches!(fault.target, FaultTarget::Node(hit) if hit == node));
        let has_band =
            state_at(changes, node, at).is_some_and(|state| !state.values.is_empty() || has_term_or_field(state));
        if has_fault || has_band || !self.run.config.is_server(node) {
            HALF_STRIP
        } else {
            1.0
        }
    }

    /// Returns where a lost message ends: at a receiver that couldn't take it, at a partition's wall, or on the way.
    fn point_of_loss(&self, loss: LossReason, sent: Stamp, from: Point, to: Point) -> Point {
        let is_in_between = |y: &f64| (y - from.y) * (y - to.y) < 0.0;
        let wall = match loss {
            LossReason::Down | LossReason::Overload => return to,
            LossReason::Cut => self
                .faults_at(sent)
                .flat_map(|fault| self.walls(fault))
                .find(is_in_between),
            _ => None,
        };
        point(
            to.x.max(from.x + LOST_WIDTH_MIN),
            wall.unwrap_or(from.towards(to, LOST_FRACTION).y),
        )
    }

    /// Returns the color of the new value that a message brings to a server, if any.
    fn hue_of_new_value(&self, flight: &TracedFlight<'_>, changes: &[&RecordedState]) -> Option<&'static str> {
        if !flight.has_effect {
            return None;
        }
        let arrival = flight.ended?;
        let mut newest_first = changes
            .iter()
            .rev()
            .filter(|state| state.node == flight.to && state.stamp() <= arrival);
        let values_after = &newest_first.next()?.values;
        let values_before = newest_first
            .next()
            .map(|state| state.values.as_slice())
            .unwrap_or_default();

        let new = values_after.iter().find(|stored| !stored.is_among(values_before))?;
        Some(self.run.hue_of_value(&new.key, &new.value))
    }

    pub(super) fn draw_arrows(
        &self,
        canvas: &mut Canvas,
        mut arrows: Vec<FlightArrow<'_>>,
        events: &Events<'_>,
        changes: &[&RecordedState],
    ) {
        if self.run.config.replication().waits_for_all() && !self.run.options.is_file {
            for arrow in arrows.iter().rev() {
                if let Some(text) = self.describe_copies(arrow.flight, events, changes) {
                    canvas.label("good strong", &text, &self.spots_beside_arrow(arrow));
                }
            }
        }

        // A label just past an arrowhead seems to belong to that arrow. Keep the spot empty, unless the receiver has
        // left a mark about this message.
        if self.is_roomy_export() {
            for FlightArrow { flight, line, .. } in &arrows {
                let has_mark = events
                    .marks
                    .iter()
                    .any(|mark| Some(mark.at) == flight.ended && mark.node == flight.to);
                if !has_mark {
                    canvas.reserve(line.to + point(0.0, HALF_STRIP.copysign(line.to.y - line.from.y)));
                }
            }
        }

        // Duplicates and losses go first, so that their labels get the best spots.
        arrows.sort_by_key(|arrow| !arrow.flight.is_duplicate && arrow.flight.loss.is_none());
        for arrow in &arrows {
            self.draw_arrow(canvas, arrow);
        }
    }

    fn is_roomy_export(&self) -> bool {
        self.run.options.is_file && !self.is_crowded
    }

    /// If `reply` confirms a write, returns a text that names the other servers that already held the value.
    fn describe_copies(
        &self,
        reply: &TracedFlight<'_>,
        events: &Events<'_>,
        changes: &[&RecordedState],
    ) -> Option<String> {
        let response = reply.message.as_response()?;
        if !response.result.is_confirmation() || reply.sent > self.now {
            return None;
        }
        let puts = events.bar(response.id)?.operation.op().puts();
        let (key, value) = puts.first()?;

        let mut others = Vec::new();
        for node in self.run.config.server_ids() {
            if node != reply.from
                && let Some(state) = state_at(changes, node, reply.sent)
                && state
                    .values
                    .iter()
                    .any(|stored| stored.key == key.to_string() && stored.value == value.to_string())
            {
                others.push(self.run.name(node));
            }
        }
        (!others.is_empty()).then(|| format!("after the copy on {}", others.join(", ")))
    }

    fn draw_arrow(&self, canvas: &mut Canvas, arrow: &FlightArrow<'_>) {
        let flight = arrow.flight;
        let Segment { from, to } = arrow.line;
        let is_future = flight.sent > self.now;
        let look = if is_future {
            "muted ahead"
        } else if flight.is_duplicate {
            "bad thick"
        } else if !arrow.hue.is_empty() {
            arrow.hue
        } else if flight.message.label().look().color == Color::Rejection {
            "bad"
        } else {
            "muted"
        };

        if !canvas.joins_paths {
            self.draw_click_target(canvas, arrow);
        }
        if arrow.is_lost {
            canvas.line(&format!("stroke {look}"), &[from, to]);
            canvas.cross(to);
        } else if arrow.is_held {
            canvas.line(&format!("stroke dashed {look}"), &[from, to]);
        } else if self.is_crowded && !is_future && flight.is_minor(self.run) {
            canvas.arrow("muted faint", from, to, 0.0);
        } else {
            canvas.arrow(look, from, to, 0.0);
        }
        if !is_future {
            self.label_arrow(canvas, arrow, look);
        }
    }

    /// Adds an invisible line along an arrow, which has the message's tooltip and selects it on a click.
    fn draw_click_target(&self, canvas: &mut Canvas, FlightArrow { flight, line, .. }: &FlightArrow<'_>) {
        canvas.line("reach", &[line.from, line.to]);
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

    fn label_arrow(&self, canvas: &mut Canvas, arrow: &FlightArrow<'_>, arrow_look: &str) {
        let FlightArrow { flight, earlier, .. } = arrow;
        let Some(text) = self.arrow_text(canvas, arrow) else {
            return;
        };
        let (full_text, look) = if arrow.is_lost {
            (format!("{text}, lost"), "bad")
        } else if arrow.is_late {
            (
                format!("{text}, delayed"),
                if flight.is_duplicate { "bad strong" } else { arrow_look },
            )
        } else {
            (text.clone(), arrow_look)
        };
        if self.is_roomy_export() {
            canvas.describe(&format!(
                "{} to {}: {full_text}",
                self.run.name(flight.from),
                self.run.name(flight.to)
            ));
        }

        // Don't repeat a label, except in an exported file that has plenty of room.
        let spots = self.spots_beside_arrow(arrow);
        if canvas.has_text(&full_text) {
            if self.is_roomy_export() && earlier.last().is_none_or(|previous| previous.sent != flight.sent) {
                canvas.clear_label(look, &full_text, &spots);
            }
            return;
        }

        // Try shorter and shorter texts, until one fits where no arrow crosses it.
        let mut choices = vec![full_text.as_str(), &text];
        if let Some((name, contents)) = text.split_once(": ") {
            // If another label already names this kind of message, the contents are more informative than the name.
            let is_named = earlier
                .iter()
                .any(|other| other.message.kind() == name && canvas.has_text(&message_words(other.message)));
            choices.push(if is_named { contents } else { name });
        }
        for choice in choices {
            if canvas.clear_label(look, choice, &spots) {
                return;
            }
        }

        // As a last resort, let arrows cross the label. An ordinary acknowledgment isn't worth that.
        let is_ordinary_ack = flight.message.label().look().color == Color::Ack && !arrow.is_lost && !arrow.is_late;
        if !is_ordinary_ack {
            canvas.label(look, &full_text, &spots);
        }
    }

    /// Returns the text for an arrow's label, or None if the arrow should have no label.
    fn arrow_text(&self, canvas: &Canvas, arrow: &FlightArrow<'_>) -> Option<String> {
        let FlightArrow {
            flight,
            earlier,
            is_lost,
            ..
        } = *arrow;
        let message = flight.message;
        let is_same = |other: &TracedFlight<'_>| other.from == flight.from && other.message == message;
        if flight.is_duplicate {
            return Some(format!("duplicate of {}", message.label().brief()));
        }

        // The client's bar already shows the request and the reply, so they only get a label if something is unusual.
        if message.as_request().is_some() {
            if earlier.iter().any(is_same) {
                return Some("retry, same ID".into());
            }
            return is_lost.then(|| "request".into());
        }
        if message.as_response().is_some() {
            return is_lost.then(|| format!("reply “{message}”"));
        }

        // One label is enough for all messages of a broadcast.
        if earlier
            .last()
            .is_some_and(|previous| previous.sent == flight.sent && is_same(previous))
        {
            return None;
        }
        // Apart from losses, a crowded diagram labels only the first message of each kind, or none if it is narrow.
        let is_first_of_kind = || earlier.iter().all(|other| other.message.kind() != message.kind());
        if self.is_crowded && !is_lost && (canvas.is_narrow() || !is_first_of_kind()) {
            return None;
        }

        let text = message_words(message);
        Some(if self.run.hides_no_ops() {
            text.replace(": no-op", "")
        } else {
            text
        })
    }

    /// Returns the spots for an arrow's label, best first.
    fn spots_beside_arrow(&self, FlightArrow { line, is_lost, .. }: &FlightArrow<'_>) -> Vec<Spot> {
        // Only a corner of the label comes close to the arrow, so the two don't overlap at any slope.
        let rise = if line.to.y > line.from.y {
            LINE / 2.0
        } else {
            -LINE / 2.0
        };
        let fractions = if *is_lost {
            LOST_LABEL_FRACTIONS
        } else {
            LABEL_FRACTIONS
        };
        let mut spots = Vec::new();
        for fraction in fractions {
            let Point { x, y } = line.at(fraction);
            spots.extend([spot(x + MARGIN, y - rise, START), spot(x - MARGIN, y + rise, END)]);
        }

        let is_between_lines = |spot: &Spot| self.distance_to_nearest_line(spot.at) > LINE_CLEARANCE;
        if self.pitch >= PITCH_FOR_LABELS_MIN && spots.iter().any(is_between_lines) {
            spots.retain(is_between_lines);
        }
        spots
    }
}
