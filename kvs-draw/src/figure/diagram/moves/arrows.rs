//! Extends [`Diagram`] to draw the messages in a [diagram of moves](super) as arrows.
//!
//! An arrow has the color of the client that sends or receives the message, or else of the message's term or ballot.
//! Drawing an arrow returns a [`MoveArrow`], so that its label can be placed later, after more important labels.

use kvs_player::{RecordedState, Stamp};
use kvs_process::message::RoundId;
use kvs_process::process::NodeId;
use kvs_process::status::{FieldValue, Term};

use super::MoveContents;
use super::columns::HORIZONTAL_SPACING;
use crate::colors::{Hue, MUTED_HUE, hue_of_term};
use crate::figure::canvas::{Canvas, END, MIDDLE, START};
use crate::figure::diagram::events::{Events, TracedFlight};
use crate::figure::diagram::signs::{SIGN_RADIUS, Sign, SignKind};
use crate::figure::diagram::states::state_at;
use crate::figure::diagram::words::message_words;
use crate::figure::diagram::{Diagram, LABEL_OFFSET};
use crate::figure::labels::Spot;
use crate::figure::look::{BOLD, DASHED, FIRM, FRESH, MUTED, PLATE, STROKE, THICK};
use crate::geometry::Segment;

/// The places to try for an arrow's label, best first, as fractions of the arrow's length.
const LABEL_FRACTIONS: [f64; 9] = [0.5, 0.38, 0.62, 0.27, 0.73, 0.18, 0.82, 0.44, 0.56];
/// How far the line of an undelivered message reaches, as a fraction of the distance to the neighboring node's line.
const UNDELIVERED_FRACTION: f64 = 0.65;
/// The distance between the end of an arrow and a sign on a node's line, in pixels.
const SIGN_CLEARANCE: f64 = 1.0;

/// An arrow that has been drawn, but not yet labeled.
pub(super) struct MoveArrow {
    line: Segment,
    hue: Hue,
    /// The text to write on the arrow. Empty if the arrow needs no label.
    pub(super) label: String,
    /// Whether the message arrives in the circled step.
    pub(super) is_circled: bool,
}

impl Diagram<'_> {
    /// Draws the messages that have been delivered by now.
    pub(super) fn draw_deliveries(&self, canvas: &mut Canvas, contents: &MoveContents<'_>) -> Vec<MoveArrow> {
        let mut arrows = Vec::new();
        for flight in contents.deliveries() {
            let Some(arrival) = flight.ended.filter(|ended| self.shows(*ended)) else {
                continue;
            };
            let Some(line) = self.delivery_line(flight, arrival, &contents.signs) else {
                continue;
            };

            let term = message_term(flight, &contents.states);
            let hue = self
                .hue_of_client(flight)
                .or(term.map(hue_of_term))
                .unwrap_or(MUTED_HUE);
            let is_circled = self
                .run
                .options
                .circle
                .is_some_and(|circle| circle.is_around(arrival.time, flight.to));
            let weight = if is_circled { THICK } else { FIRM };
            if arrival.time == self.now.time && !self.run.options.mode.is_file() {
                // Animate the arrows of the latest move.
                canvas.arrow(hue.look() + weight + FRESH, line.from, line.to, 0.0);
                canvas.set_attribute("pathLength", 1);
                canvas.restart_animation(format!("message {}", flight.id.0));
            } else {
                canvas.arrow(hue.look() + weight, line.from, line.to, 0.0);
            }
            canvas.avoid(&[line.from, line.to]);

            let label = self.delivery_label(flight, arrival, term, contents);
            arrows.push(MoveArrow {
                line,
                hue,
                label,
                is_circled,
            });
        }
        arrows
    }

    /// Returns the line for a message's arrow, which leaves room for a [`Sign`] at either end.
    fn delivery_line(&self, flight: &TracedFlight<'_>, arrival: Stamp, signs: &[Sign]) -> Option<Segment> {
        let sender = self.across(flight.from)?;
        let receiver = self.across(flight.to)?;
        let direction = (receiver - sender).signum();
        let arrival_along = self.axis.position(arrival);

        // If the receiver's line is vertical, a wide sign (an icon or label) on it would hide the arrowhead, so end the
        // arrow at the sign's edge. If several signs share that place, measure the one that is drawn, which is the one
        // that sorts first.
        let sign_reach = if self.axis.runs_down {
            signs
                .iter()
                .filter(|sign| sign.node == flight.to && self.axis.position(sign.at) == arrival_along)
                .map(|sign| &sign.kind)
                .min()
                .map_or(SIGN_RADIUS, SignKind::half_width)
        } else {
            SIGN_RADIUS
        };
        let tail_gap = SIGN_RADIUS + SIGN_CLEARANCE;
        let tip_gap = sign_reach.max(SIGN_RADIUS).min(self.pitch / 2.0) + SIGN_CLEARANCE;

        Some(Segment {
            from: self.point_at(self.axis.position(flight.sent), sender + direction * tail_gap),
            to: self.point_at(arrival_along, receiver - direction * tip_gap),
        })
    }

    fn delivery_label(
        &self,
        flight: &TracedFlight<'_>,
        arrival: Stamp,
        term: Option<Term>,
        contents: &MoveContents<'_>,
    ) -> String {
        let message = flight.message;
        let copies = || contents.events.flights.iter().filter(|other| other.message == message);

        let involves_client = self.hue_of_client(flight).is_some();
        let mut label = if involves_client {
            // Only a retry needs a label, because the bar on the client's line already shows the request and the reply.
            let is_retry = message.as_request().is_some() && copies().any(|copy| copy.sent < flight.sent);
            if is_retry { "retry".into() } else { String::new() }
        } else if term.is_some() && message.label().round().is_none() {
            // This is a message of a protocol with terms, such as Raft. The servers' lines and cards already show the
            // log entries that it carries, so its name is enough.
            message.kind().into()
        } else {
            message_words(message)
        };

        // If the receiver has moved on to a later term, label the message with its stale term instead of its contents.
        if let Some(term) = term
            && !label.is_empty()
            && let Some(receiver_term) = server_term(&contents.states, flight.to, Stamp::start_of(arrival.time))
            && term < receiver_term
        {
            let name = label.split(": ").next().unwrap_or_default();
            label = format!("{name} ({term})");
        }

        let has_arrived_before = copies()
            .filter(|copy| copy.sent == flight.sent && copy.to == flight.to)
            .any(|copy| copy.ended.is_some_and(|ended| ended < arrival));
        if has_arrived_before {
            label = format!("{label} again").trim_start().into();
        }
        label
    }

    /// Draws a crossed-out message for each step in which a server replies to a client and also sends messages to other
    /// servers, none of which ever arrive. After such a step, the client knows something that the other servers don't.
    pub(super) fn draw_undelivered_updates(&self, canvas: &mut Canvas, events: &Events<'_>) -> Vec<MoveArrow> {
        let mut arrows = Vec::new();
        for step in events
            .flights
            .chunk_by(|one, next| one.from == next.from && one.sent == next.sent)
        {
            let has_reply = step.iter().any(|flight| flight.message.as_response().is_some());
            let updates: Vec<_> = step
                .iter()
                .filter(|flight| self.run.config.is_server(flight.to) && flight.to != flight.from)
                .collect();
            if !has_reply || updates.iter().any(|update| update.ended.is_some()) {
                continue;
            }
            let Some(update) = updates.first() else { continue };
            let Some(line) = self.undelivered_line(update) else {
                continue;
            };

            canvas.line(STROKE + DASHED + MUTED, &[line.from, line.to]);
            canvas.cross(line.to);
            canvas.reserve(line.to);
            canvas.avoid(&[line.from, line.to]);
            arrows.push(MoveArrow {
                line,
                hue: MUTED_HUE,
                label: message_words(update.message),
                is_circled: false,
            });
        }
        arrows
    }

    /// Returns the line to draw for a message that never arrives. Returns `None` if the message was sent in the latest
    /// move, or outside the visible part of the run.
    fn undelivered_line(&self, flight: &TracedFlight<'_>) -> Option<Segment> {
        if flight.sent.time >= self.now.time || !self.shows(flight.sent) {
            return None;
        }
        let sender = self.across(flight.from)?;
        let direction = (self.across(flight.to)? - sender).signum();
        let start = self.axis.position(flight.sent);
        let end = (start + HORIZONTAL_SPACING).min(self.now_along);
        Some(Segment {
            from: self.point_at(start, sender + direction * SIGN_RADIUS),
            to: self.point_at(end, sender + direction * UNDELIVERED_FRACTION * self.pitch),
        })
    }

    /// Writes an arrow's label on the arrow, away from the nodes' lines.
    pub(super) fn label_move_arrow(&self, canvas: &mut Canvas, arrow: &MoveArrow) {
        let look = BOLD + arrow.hue;
        // If there is no room for the whole label, the message's name may still fit.
        let name = arrow.label.split_once(": ").map(|(name, _)| name);
        let texts = std::iter::once(arrow.label.as_str()).chain(name);

        for text in texts.filter(|text| !text.is_empty()) {
            for anchor in [MIDDLE, END, START] {
                let spots: Vec<Spot> = LABEL_FRACTIONS
                    .into_iter()
                    .map(|fraction| Spot {
                        at: arrow.line.at(fraction),
                        anchor,
                    })
                    .filter(|spot| self.distance_to_nearest_line(spot.at) > LABEL_OFFSET)
                    .collect();
                if canvas.label_on(PLATE, look, text, &spots) {
                    return;
                }
            }
        }
    }
}

/// Returns the ballot of a Paxos message, or else the term that the sender was in.
fn message_term(flight: &TracedFlight<'_>, states: &[&RecordedState]) -> Option<Term> {
    match flight.message.label().round() {
        Some((RoundId::Prepare(ballot) | RoundId::Accept(ballot, _), _)) => ballot.as_term(),
        _ => state_at(states, flight.from, flight.sent)?.term(),
    }
}

/// Returns a server's term at a moment. If the server has no term but its first status field holds a ballot, returns
/// that ballot.
fn server_term(states: &[&RecordedState], node: NodeId, at: Stamp) -> Option<Term> {
    let state = state_at(states, node, at)?;
    state.term().or_else(|| match state.fields.first()?.value {
        Some(FieldValue::Term(ballot)) => Some(ballot),
        _ => None,
    })
}
