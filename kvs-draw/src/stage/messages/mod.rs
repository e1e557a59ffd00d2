//! Draws the messages. [`flights`](mod@flights) says where each is, and [`wording`] what it can be called.
//!
//! A message is normally a token. If there is no room for that, it gets a shorter wording, and finally shrinks to a
//! dot. Routine messages, such as heartbeats, are always dots, and a lost message ends in a cross.

mod flights;
mod wording;

use kvs_player::RoutedMessage;
use kvs_player::statements::Highlight;
use kvs_sim::world::MessageStatus;

use self::flights::{DETAILED_MAX, Emphasis, FlightState};
pub(super) use self::flights::{Flight, flights, loss_position};
pub(super) use self::wording::Wording;
use super::frame::Frame;
use super::labels::{FONT_SIZE, Labels, Reach};
use super::shapes::{CROSS_PATH, button, circle, group, hit_circle, hit_rect, line, path, path_dot};
use super::style::{Class, Styled};
use super::token::Token;
use crate::Selection;
use crate::colors::{Hue, MUTED_HUE};
use crate::geometry::{Point, Segment};
use crate::markup::Element;

const TRAIL_LENGTH: f64 = 70.0;
const DOT_RADIUS: f64 = 5.5;
const ROUTINE_RADIUS: f64 = 3.0;
const HIT_RADIUS: f64 = 14.0;
/// How far the clickable area extends beyond a token.
const HIT_MARGIN: f64 = 7.0;
/// The largest fraction of its lane that a token skips at each end, so that it covers neither node. It is below one
/// half, or a long token wouldn't move at all.
const INSET_MAX: f64 = 0.42;
/// How far a token travels beside its lane. On the lane, it would hide a short link, and take its clicks.
const TOKEN_OFFSET: f64 = 17.0;

pub(super) fn draw(frame: &Frame<'_>, flights: &[Flight<'_>], labels: &mut Labels) -> Vec<Element> {
    if flights.len() > DETAILED_MAX {
        return draw_specks(frame, flights);
    }

    // Tokens go on top, so that no dot or trail covers their words.
    let mut below = Vec::new();
    let mut on_top = Vec::new();
    for flight in flights {
        let key = flight.routed.id.0;
        if flight.state == FlightState::Lost {
            let cross = group(Class::Lost, flight.position()).child(path(Class::Cross, CROSS_PATH));
            below.push(
                cross
                    .class_if(flight.emphasis == Emphasis::Routine, Class::Routine)
                    .key(format!("lost {key}")),
            );
            continue;
        }

        let tokens = match flight.emphasis {
            Emphasis::Routine => Vec::new(),
            _ => Wording { view: frame.view }.tokens(flight.routed.message, flight.routed.to),
        };
        let hue = tokens.first().map_or(MUTED_HUE, |token| token.hue);
        if flight.emphasis == Emphasis::Normal {
            below.push(draw_trail(flight).hue(hue).key(format!("trail {key}")));
        }
        match draw_token(frame, flight, &tokens, labels) {
            Some(token) => on_top.push(clickable(frame, flight, token.hue(hue))),
            None => below.push(clickable(frame, flight, draw_dot(frame, flight).hue(hue))),
        }
    }
    below.append(&mut on_top);
    below
}

/// Merges all messages of one color into one path. Browsers update a few large shapes much faster than many small ones.
fn draw_specks(frame: &Frame<'_>, flights: &[Flight<'_>]) -> Vec<Element> {
    let mut paths: Vec<(Hue, String)> = Vec::new();
    for flight in flights {
        let write = frame
            .view
            .recent_writes
            .write_in(flight.routed.message, flight.routed.to);
        let hue = write.map_or(MUTED_HUE, |write| frame.view.hue_of(write.client));
        let dot = path_dot(flight.position());
        match paths.iter_mut().find(|(other, _)| *other == hue) {
            Some((_, dots)) => *dots += &dot,
            None => paths.push((hue, dot)),
        }
    }
    paths
        .iter()
        .map(|(hue, dots)| {
            path(Class::Specks, dots)
                .class_if(*hue == MUTED_HUE, Class::Routine)
                .hue(*hue)
        })
        .collect()
}

/// Draws a short line behind a message, which shows its direction even in a still picture.
fn draw_trail(flight: &Flight<'_>) -> Element {
    let start = flight.progress - TRAIL_LENGTH / flight.lane.chord().length().max(1.0);
    line(
        Class::Trail,
        Segment {
            from: flight.lane.at(start.max(0.0)),
            to: flight.position(),
        },
    )
}

/// Draws the most detailed of a message's tokens that there is room for.
fn draw_token(frame: &Frame<'_>, flight: &Flight<'_>, tokens: &[Token], labels: &mut Labels) -> Option<Element> {
    let is_parked = flight.state == FlightState::InTransit(MessageStatus::Parked);
    let reaches: &[Reach] = match flight.emphasis {
        Emphasis::CurrentStep => &[Reach::Near, Reach::Far],
        Emphasis::Normal if frame.layout.card.is_some() && !is_parked => &[Reach::Near],
        _ => &[],
    };
    for &reach in reaches {
        for token in tokens {
            if let Some(at) = labels.place(token.area(token_position(flight, token), FONT_SIZE), reach) {
                let area = token.area(Point::ORIGIN, FONT_SIZE);
                return Some(
                    group(Class::Message, at)
                        .child(hit_rect(area, HIT_MARGIN))
                        .child(token.draw(Point::ORIGIN, FONT_SIZE)),
                );
            }
        }
    }
    None
}

/// Returns where a token belongs. It stays behind the tip of its arrow, and in front of a wall.
fn token_position(flight: &Flight<'_>, token: &Token) -> Point {
    let size = token.area(Point::ORIGIN, FONT_SIZE).shrunk(-2.0 * HIT_MARGIN);
    let chord = flight.lane.chord();
    let half_length = size.edge_toward(chord.direction()).distance(Point::ORIGIN);
    let inset = (half_length / chord.length().max(1.0)).min(INSET_MAX);
    flight.lane.at(inset + flight.progress * (1.0 - 2.0 * inset)) + chord.direction().perpendicular() * TOKEN_OFFSET
}

fn draw_dot(frame: &Frame<'_>, flight: &Flight<'_>) -> Element {
    let is_routine = flight.emphasis == Emphasis::Routine;
    // A passing heartbeat must not take a click that is meant for its link.
    let is_target = !is_routine || !frame.view.player.is_playing();
    let radius = if is_routine { ROUTINE_RADIUS } else { DOT_RADIUS };
    group(Class::Message, flight.position())
        .class_if(is_routine, Class::Routine)
        .children(is_target.then(|| hit_circle(HIT_RADIUS * radius / DOT_RADIUS)))
        .child(circle(Class::Dot, radius))
}

/// Makes a message a button, unless it is lost.
fn clickable(frame: &Frame<'_>, flight: &Flight<'_>, element: Element) -> Element {
    let RoutedMessage {
        id, from, to, message, ..
    } = flight.routed;
    let Frame { view, interaction, .. } = frame;
    let is_held = flight.state == FlightState::InTransit(MessageStatus::Held);
    let is_lit = matches!(&interaction.highlight, Highlight::Messages(pattern) if pattern.matches(from, to, message));
    let element = element
        .key(id.0.to_string())
        .class_if(is_held, Class::Held)
        .class_if(
            flight.state == FlightState::InTransit(MessageStatus::Parked),
            Class::Parked,
        )
        .class_if(interaction.selection == Selection::Message(id), Class::Picked)
        .class_if(is_lit, Class::Lit);

    let state = match flight.state {
        FlightState::InTransit(MessageStatus::Traveling(_)) => "on its way",
        FlightState::InTransit(MessageStatus::Held) => "held",
        FlightState::InTransit(MessageStatus::Parked) => "waiting for the sender's disk",
        FlightState::Arrived => "just arrived",
        FlightState::Doomed | FlightState::Lost => return element,
    };
    let route = format!("{} from {} to {}", message.kind(), view.name(from), view.name(to));
    let is_tab_stop = is_held || (!view.player.is_playing() && flight.emphasis != Emphasis::Routine);
    button(
        element.with("data-message", id.0.to_string()),
        is_tab_stop.into(),
        format!("{}; {state}.", message.label().after(&route)),
    )
}
