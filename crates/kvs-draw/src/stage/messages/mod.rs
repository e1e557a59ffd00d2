//! Draws the messages.
//!
//! A message has one text and one route, and rides on that route. [`rounds`] places the messages of the rounds that the
//! player follows, and [`traffic`] all others. One that matters is a [`pill`] with a trail behind it. Routine messages,
//! such as heartbeats, are dots, and a lost message ends in a cross. While the reader is the network, all messages are
//! [`waiting`].

mod pill;
mod rounds;
mod sprite;
mod traffic;
pub(super) mod waiting;

use std::ops::Range;

use kvs_player::statements::Highlight;
use kvs_player::{Followed, RoutedMessage};
use kvs_sim::world::MessageStatus;

use self::pill::PillShape;
pub(super) use self::pill::Pills;
use self::sprite::{CROSS_RADIUS, Look, Sprite, State};
use self::traffic::DETAILED_MAX;
use super::frame::Frame;
use super::labels::Labels;
use super::message_words::hue_of_contents;
use super::route::Route;
use super::shapes::{CROSS_PATH, arrowhead, button, circle, group, hit_circle, hit_rect, path, path_dot, polyline};
use super::style::{Class, Styled};
use crate::Selection;
use crate::colors::{Hue, MUTED_HUE};
use crate::geometry::Area;
use crate::markup::{Element, element};

const DOT_RADIUS: f64 = 4.5;
const ROUTINE_RADIUS: f64 = 2.6;
const HIT_RADIUS: f64 = 13.0;
/// How far the clickable area extends beyond a pill.
const HIT_MARGIN: f64 = 6.0;

/// The two layers of messages.
#[derive(Default)]
pub(super) struct MessageLayers {
    /// Trails and dots.
    pub(super) below_cards: Vec<Element>,
    /// Pills and crosses.
    pub(super) above_cards: Vec<Element>,
    /// The areas of the pills that wait.
    waiting: Vec<Area>,
}

/// Draws the messages. While the run stands still, their pills keep clear of the `obstacles`.
pub(super) fn draw(frame: &Frame<'_>, pills: &Pills, obstacles: Option<&Labels<'_>>) -> MessageLayers {
    // A message that the reader picks in a figure may have no place in the film. Then simulated time places them all.
    let shows_selection = |followed: &Followed<'_>| match frame.selection {
        Selection::Message(id) => followed.flights().iter().any(|shown| shown.flight.id == id),
        Selection::Nothing | Selection::Node(_) | Selection::Link(..) => true,
    };
    let followed = frame.view.player.retimed().filter(shows_selection);
    let mut sprites = traffic::sprites(frame, followed, pills);
    let mut layers = MessageLayers::default();
    if sprites.len() > DETAILED_MAX {
        layers.below_cards = draw_specks(frame, &sprites);
        sprites.clear();
    }
    if let Some(followed) = followed {
        sprites.extend(rounds::sprites(frame, followed, pills));
    }

    if frame.view.is_at_stop() {
        sprites.retain(|sprite| !sprite.is_housekeeping(frame) && !sprite.has_left_trace(frame));
    }
    if let Some(obstacles) = obstacles {
        sprites.iter_mut().for_each(|sprite| sprite.come_to_rest(obstacles));
    }
    for index in 0..sprites.len() {
        let (earlier, rest) = sprites.split_at_mut(index);
        for sprite in earlier {
            sprite.make_room_for(&rest[0], obstacles.is_some());
        }
    }

    for sprite in &sprites {
        match &sprite.look {
            Look::Pill(pill, opacity) => layers.add_pill(frame, sprite, pill, *opacity),
            Look::Dot | Look::Routine => layers.add_dot(frame, sprite),
        }
    }
    layers
}

impl MessageLayers {
    fn add_pill(&mut self, frame: &Frame<'_>, sprite: &Sprite<'_>, pill: &PillShape, opacity: f64) {
        let Sprite { route, distance, .. } = sprite;
        let key = sprite.routed.id.0;
        let reached = match sprite.state {
            State::Arrived => route.length(),
            State::Lost(place) => place,
            State::InTransit(_) | State::Flying | State::Doomed => *distance,
        };
        let underpass = frame.walls.underpass(route);
        let mut trail = element("g")
            .key(format!("trail {key}"))
            .class(Class::Trail)
            .hue(pill.hue)
            .children(draw_way(route, reached, underpass.clone()));
        match sprite.state {
            State::Arrived => trail = trail.child(arrowhead(route.at(reached), route.direction_at(reached))),
            State::Lost(place) => {
                let rest = polyline(&route.between(place, route.length()));
                trail = trail.child(path(Class::Missed, &rest));
                self.above_cards.push(draw_cross(sprite, place, CROSS_RADIUS));
            }
            State::InTransit(_) | State::Flying | State::Doomed => {}
        }
        self.below_cards.push(trail);

        if opacity > 0.0 {
            let is_under_wall = underpass.is_some_and(|part| part.contains(distance));
            let message = group(Class::Message, route.at(*distance))
                .class_if(is_under_wall, Class::Under)
                .hue(pill.hue);
            let mut shape = pill.draw();
            if opacity < 1.0 {
                shape = shape.with("opacity", format!("{opacity:.2}"));
            }
            let message = message.child(hit_rect(pill.area(), HIT_MARGIN)).child(shape);
            self.above_cards.push(clickable(frame, sprite, message));
        } else if sprite.state == State::Arrived && !frame.view.player.is_playing() {
            // The head of its arrow still opens its menu.
            let target = group(Class::Message, route.at(distance - HIT_RADIUS / 2.0)).hue(pill.hue);
            let target = target.child(circle(Class::Reach, HIT_RADIUS).class(Class::Dot));
            self.below_cards.push(clickable(frame, sprite, target));
        }
    }

    fn add_dot(&mut self, frame: &Frame<'_>, sprite: &Sprite<'_>) {
        let is_routine = matches!(sprite.look, Look::Routine);
        if let State::Lost(place) = sprite.state {
            let cross = draw_cross(sprite, place, 0.6 * CROSS_RADIUS).class_if(is_routine, Class::Routine);
            return self.below_cards.push(cross);
        }

        // A passing heartbeat must not take a click that is meant for its link.
        let is_target = !is_routine || !frame.view.player.is_playing();
        let radius = if is_routine { ROUTINE_RADIUS } else { DOT_RADIUS };
        let hue = if is_routine {
            MUTED_HUE
        } else {
            hue_of_contents(frame.view, sprite.routed.message)
        };
        let dot = group(Class::Message, sprite.route.at(sprite.distance))
            .class_if(is_routine, Class::Routine)
            .hue(hue)
            .children(is_target.then(|| hit_circle(HIT_RADIUS * radius / DOT_RADIUS)))
            .child(circle(Class::Dot, radius));
        self.below_cards.push(clickable(frame, sprite, dot));
    }
}

/// Draws a route up to the distance that a message has `reached`. It is faint where it only passes under a wall.
fn draw_way(route: &Route, reached: f64, underpass: Option<Range<f64>>) -> Vec<Element> {
    let part = |from: f64, to: f64| path(Class::Way, &polyline(&route.between(from, to.min(reached))));
    let Some(Range { start, end }) = underpass.filter(|underpass| underpass.start < reached) else {
        return vec![part(0.0, reached)];
    };
    let mut parts = vec![part(0.0, start), part(start, end).class(Class::Under)];
    parts.extend((end < reached).then(|| part(end, reached)));
    parts
}

fn draw_cross(sprite: &Sprite<'_>, place: f64, radius: f64) -> Element {
    let scale = 0.75 * radius / CROSS_RADIUS;
    group(Class::Lost, sprite.route.at(place))
        .key(format!("lost {}", sprite.routed.id.0))
        .child(circle(Class::Disc, radius))
        .child(path(Class::Cross, CROSS_PATH).with("transform", format!("scale({scale:.2})")))
}

/// Merges all messages of one color into one path. Browsers update a few large shapes much faster than many small ones.
fn draw_specks(frame: &Frame<'_>, sprites: &[Sprite<'_>]) -> Vec<Element> {
    let mut paths: Vec<(Hue, String)> = Vec::new();
    for sprite in sprites {
        let write = frame.view.recent_writes.write_in(sprite.routed.message);
        let hue = write.map_or(MUTED_HUE, |write| frame.view.hue_of(write.client));
        let dot = path_dot(sprite.route.at(sprite.distance));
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

/// Makes a message a button, unless it is lost.
fn clickable(frame: &Frame<'_>, sprite: &Sprite<'_>, element: Element) -> Element {
    let RoutedMessage {
        id, from, to, message, ..
    } = sprite.routed;
    let view = frame.view;
    let is_held = sprite.state == State::InTransit(MessageStatus::Held);
    let is_lit = matches!(frame.highlight, Highlight::Messages(pattern) if pattern.matches(from, to, message));
    let element = element
        .key(id.0.to_string())
        .class_if(is_held, Class::Held)
        .class_if(sprite.state == State::InTransit(MessageStatus::Parked), Class::Parked)
        .class_if(frame.selection == Selection::Message(id), Class::Picked)
        .class_if(is_lit, Class::Lit)
        .with("data-flight", id.0.to_string());

    let state = match sprite.state {
        State::InTransit(MessageStatus::Traveling(_)) | State::Flying => "on its way",
        State::InTransit(MessageStatus::Held) => "held",
        State::InTransit(MessageStatus::Parked) => "waiting for the sender's disk",
        State::Arrived => "just arrived",
        State::Doomed | State::Lost(_) => return element,
    };
    let route = format!("{} from {} to {}", message.kind(), view.name(from), view.name(to));
    let is_tab_stop = is_held || (!view.player.is_playing() && !matches!(sprite.look, Look::Routine));
    button(
        element.with("data-message", id.0.to_string()),
        is_tab_stop.into(),
        format!("{}; {state}.", message.label().after(&route)),
    )
}
