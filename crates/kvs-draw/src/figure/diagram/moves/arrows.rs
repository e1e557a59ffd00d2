//! The messages of a [diagram of moves](super), as arrows.
//!
//! An arrow has the color of the client whose message or write it is, or else of the message's term or ballot.
//! Its pill has the message's name in the code, because a puzzle stands beside a listing.

use std::cmp::Reverse;

use kvs_player::{RecentWrites, Stamp};
use kvs_process::message::RoundId;
use kvs_process::process::NodeId;
use kvs_process::status::{FieldValue, Term};

use super::MoveOptions;
use super::columns::HORIZONTAL_SPACING;
use super::selection::{deliveries, is_long_exchange, plays_by_itself};
use crate::colors::{MUTED_HUE, hue_of_term};
use crate::figure::RunView;
use crate::figure::canvas::Canvas;
use crate::figure::diagram::CircleTone;
use crate::figure::diagram::arrows::{Arrow, ArrowForm, ArrowLabel};
use crate::figure::diagram::contents::Contents;
use crate::figure::diagram::events::TracedFlight;
use crate::figure::diagram::grid::Grid;
use crate::figure::diagram::words::message_words;
use crate::geometry::Segment;

/// How far the line of an undelivered message reaches, as a fraction of the distance to the neighboring node's line.
const UNDELIVERED_FRACTION: f64 = 0.65;
/// The most messages in a run whose arrows all have room for their pills.
const SHORT_RUN_DELIVERIES_MAX: usize = 12;

pub(super) struct Deliveries<'a> {
    pub(super) run: RunView<'a>,
    pub(super) grid: &'a Grid,
    pub(super) contents: &'a Contents<'a>,
    pub(super) writes: &'a RecentWrites<'a>,
}

impl<'a> Deliveries<'a> {
    /// Returns the arrows up to the current moment, each with its words. Those are empty if it needs none.
    pub(super) fn arrows(&self, moves: &MoveOptions) -> Vec<(Arrow<'a>, String)> {
        let mut arrows: Vec<_> = deliveries(self.contents)
            .filter_map(|flight| self.delivered(flight, moves))
            .collect();
        let flights = &self.contents.events.flights;
        let steps = flights.chunk_by(|one, next| one.from == next.from && one.sent == next.sent);
        // While there are controls, a message that isn't lost waits in an inbox.
        let is_gone = |flight: &&TracedFlight<'_>| flight.loss.is_some() || moves.controls.is_none();
        let missed = steps.filter_map(|step| self.missed(step)).filter(is_gone);
        arrows.extend(missed.filter_map(|flight| self.undelivered(flight)));
        arrows
    }

    /// Labels the arrows. The circled one goes first, and then the newest.
    ///
    /// A pill gives way to other arrows if it belongs to the setup, or if the same words are already on a message of
    /// the same broadcast. If both are the case, it is left out. A faint arrow gets none.
    pub(super) fn label(&self, canvas: &mut Canvas, mut arrows: Vec<(Arrow<'_>, String)>, moves: &MoveOptions) {
        arrows.retain(|(arrow, words)| !words.is_empty() && arrow.form != ArrowForm::Faint);
        arrows.sort_by_key(|(arrow, _)| (arrow.form != ArrowForm::Strong, Reverse(arrow.flight.ended)));
        let setup_end = moves.instants[..moves.setup_moves].last().copied();

        let mut labeled = Vec::new();
        for (arrow, words) in &arrows {
            let TracedFlight { from, sent, ended, .. } = *arrow.flight;
            let is_setup = ended.is_some_and(|ended| Some(ended.time) <= setup_end);
            let is_repeat = labeled.contains(&(from, sent, words));
            if is_repeat && is_setup {
                continue;
            }
            let mut label = ArrowLabel::new(words.clone(), !is_setup && !is_repeat);
            label.is_pale = arrow.form == ArrowForm::Normal;
            if *words == message_words(arrow.flight.message) {
                label = label.or_kind_of(arrow.flight.message);
            }
            let is_placed = arrow.label(self.grid, canvas, &label);
            if is_placed {
                labeled.push((from, sent, words));
            }
        }
    }

    fn delivered(&self, flight: &'a TracedFlight<'a>, moves: &MoveOptions) -> Option<(Arrow<'a>, String)> {
        let Self {
            run, grid, contents, ..
        } = *self;
        let arrival = flight.ended.filter(|ended| grid.shows(*ended))?;
        let (sender, receiver) = (grid.across(flight.from)?, grid.across(flight.to)?);
        let direction = (receiver - sender).signum();
        let tail = sender + direction * contents.arrow_gap(grid, flight.from, flight.sent);
        let tip = receiver - direction * contents.arrow_gap(grid, flight.to, arrival);

        let circle = run.options.circle;
        let is_latest = arrival.time == grid.now.time && !run.options.mode.is_file();
        // A reader who steps through the ending has to see what the latest step delivers.
        let stands_out = is_latest && !is_long_exchange(arrival.time, contents);
        let form = if circle.is_some_and(|circle| circle.is_around(arrival.time, flight.to)) {
            ArrowForm::Strong
        } else if (plays_by_itself(arrival.time, run, contents, moves) || self.is_aftermath(flight)) && !stands_out {
            ArrowForm::Faint
        } else if is_latest {
            ArrowForm::Fresh
        } else {
            ArrowForm::Normal
        };
        let term = self.term_of(flight);
        let arrow = Arrow {
            flight,
            line: Segment {
                from: grid.point_at(grid.along(flight.sent), tail),
                to: grid.point_at(grid.along(arrival), tip),
            },
            form,
            hue: flight
                .hue_of_owner(run, self.writes)
                .or(term.map(hue_of_term))
                .unwrap_or(MUTED_HUE),
        };
        Some((arrow, self.words(flight, arrival, term)))
    }

    /// Whether a message of a long run comes after the mistake, and carries no write. It would only distract.
    fn is_aftermath(&self, flight: &TracedFlight<'_>) -> bool {
        let Self { run, contents, .. } = *self;
        let mistake = run.options.circle.filter(|circle| circle.tone == CircleTone::Bad);
        mistake.is_some_and(|circle| flight.sent.time > circle.at)
            && !run.options.mode.is_debugger()
            && flight.hue_of_owner(run, self.writes).is_none()
            && deliveries(contents).count() > SHORT_RUN_DELIVERIES_MAX
    }

    fn words(&self, flight: &TracedFlight<'_>, arrival: Stamp, term: Option<Term>) -> String {
        let message = flight.message;
        let copies = || {
            self.contents
                .events
                .flights
                .iter()
                .filter(|other| other.message == message)
        };

        let involves_client = flight.hue_of_client(self.run).is_some();
        let mut label = if involves_client {
            // The client's bar shows the request and the reply, so only a retry and what it overtakes need a label.
            let is_retry = message.as_request().is_some() && copies().any(|copy| copy.sent < flight.sent);
            let is_overtaken = message.as_request().is_some()
                && copies().any(|copy| copy.sent > flight.sent && copy.arrival().is_some_and(|other| other < arrival));
            match (is_retry, is_overtaken) {
                (true, _) => "retry".into(),
                (false, true) => "the first try, late".into(),
                (false, false) => String::new(),
            }
        } else if term.is_some() && message.label().round().is_none() {
            // This is a message of a protocol with terms, such as Raft. The servers' lines and cards already show the
            // log entries that it carries, so its name is enough.
            message.kind().into()
        } else {
            message_words(message)
        };

        // If the receiver has moved on to a later term, label the message with its stale term instead of its contents.
        if let Some(term) = term
            && !involves_client
            && let Some(receiver_term) = self.server_term(flight.to, Stamp::start_of(arrival.time))
            && term < receiver_term
        {
            label = format!("{} ({term})", message.kind());
        }

        let has_arrived_before = copies()
            .filter(|copy| copy.sent == flight.sent && copy.to == flight.to)
            .any(|copy| copy.ended.is_some_and(|ended| ended < arrival));
        if has_arrived_before {
            label = format!("{label} again").trim_start().into();
        }
        label
    }

    /// Returns a message that is sent in a step, but never arrives, if that matters to the story.
    fn missed(&self, step: &'a [TracedFlight<'a>]) -> Option<&'a TracedFlight<'a>> {
        let Self { run, contents, .. } = *self;
        let to_servers = || {
            step.iter()
                .filter(|flight| run.config.is_server(flight.to) && flight.to != flight.from)
        };
        let first = to_servers().find(|flight| flight.arrival().is_none())?;
        let is_all_missed = to_servers().all(|flight| flight.arrival().is_none());

        // If a server replies in the same step, its client knows something that another server doesn't.
        let has_reply = step.iter().any(|flight| flight.message.as_response().is_some());
        let explains_failure = run.options.circle.is_some_and(|circle| {
            let is_circled = circle.is_around(first.sent.time, first.from);
            has_reply || (is_all_missed && (is_circled || deliveries(contents).next().is_none()))
        });
        let is_request = !run.config.is_server(first.from);
        (explains_failure || is_request).then_some(first)
    }

    /// Returns the beginning of an arrow, which ends in a cross unless the message may still arrive.
    fn undelivered(&self, flight: &'a TracedFlight<'a>) -> Option<(Arrow<'a>, String)> {
        let Self {
            run, grid, contents, ..
        } = *self;
        let is_latest = flight.loss.is_none() && flight.sent.time >= grid.now.time;
        let is_repelled = run.options.circle.is_some_and(|circle| circle.tone == CircleTone::Good);
        if (is_latest && !is_repelled) || !grid.shows(flight.sent) {
            return None;
        }

        let sender = grid.across(flight.from)?;
        let direction = (grid.across(flight.to)? - sender).signum();
        let tail = sender + direction * contents.arrow_gap(grid, flight.from, flight.sent);
        let start = grid.along(flight.sent);
        let end = (start + HORIZONTAL_SPACING).min(grid.now_along);
        let arrow = Arrow {
            flight,
            line: Segment {
                from: grid.point_at(start, tail),
                to: grid.point_at(end, sender + direction * UNDELIVERED_FRACTION * grid.pitch),
            },
            form: if is_repelled && flight.loss.is_none() {
                ArrowForm::Held
            } else {
                ArrowForm::Lost
            },
            hue: flight.hue_of_client(run).unwrap_or(MUTED_HUE),
        };
        Some((arrow, self.words(flight, flight.sent, None)))
    }

    /// Returns the ballot of a Paxos message, or else the term that the sender was in.
    fn term_of(&self, flight: &TracedFlight<'_>) -> Option<Term> {
        match flight.message.label().round() {
            Some((RoundId::Prepare(ballot) | RoundId::Accept(ballot, _), _)) => ballot.as_term(),
            _ => self.contents.state_at(flight.from, flight.sent)?.term(),
        }
    }

    /// Returns a server's term at a moment. If the server has no term but its first status field holds a ballot,
    /// returns that ballot.
    fn server_term(&self, node: NodeId, at: Stamp) -> Option<Term> {
        let state = self.contents.state_at(node, at)?;
        state.term().or_else(|| match state.fields.first()?.value {
            Some(FieldValue::Term(ballot)) => Some(ballot),
            _ => None,
        })
    }
}
