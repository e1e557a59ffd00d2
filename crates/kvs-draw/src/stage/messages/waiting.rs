//! Draws the messages while the reader is the network. They wait in front of their receivers, where none covers
//! another, and each names its sender.

use kvs_explain::rounds::pill_of;
use kvs_player::{Player, RoutedMessage, recent_losses};
use kvs_process::message::{RoundId, RoundStep};
use kvs_process::store::invariant::LossReason;
use kvs_sim::{TraceEvent, WaitingMessage};

use super::pill::PillShape;
use super::sprite::{Look, SEARCH_STEP, Sprite, State, is_hidden, place_of_loss};
use super::{DOT_RADIUS, HIT_RADIUS, MessageLayers};
use crate::Selection;
use crate::geometry::{Area, Point, point};
use crate::markup::{Element, element};
use crate::stage::frame::Frame;
use crate::stage::labels::{Labels, Reach};
use crate::stage::route::Route;
use crate::stage::shapes::{TabStop, arrowhead, button, circle, group, hit_circle, hit_rect, path, polyline};
use crate::stage::style::{Class, Styled};

/// The most messages that are drawn. The reader can still deliver the others with their round.
const MESSAGES_MAX: usize = 60;
/// The most messages from earlier rounds that a scene shows.
const OLDER_IN_SCENE_MAX: usize = 3;
/// The room around a pill, for its arrowhead and for a finger.
const GAP: f64 = 4.0;
/// How much of a card's border a pill may cover if its lane is too narrow.
const OVERLAP: f64 = 5.0;
const MENU_RADIUS: f64 = 7.5;
const MENU_HIT_RADIUS: f64 = 11.0;
const MENU_PATH: &str = "M-3.4 0h.01M0 0h.01M3.4 0h.01";

pub(in crate::stage) fn draw(frame: &Frame<'_>, labels: &mut Labels<'_>) -> MessageLayers {
    let mut layers = MessageLayers::default();
    add_losses(frame, &mut layers);

    // If there isn't room for all, the newest round gets it.
    let mut messages = frame.view.player.sim().waiting_messages();
    messages.sort_by_key(|message| !message.is_newest);
    if !frame.view.player.is_by_hand() {
        // The reader of a scene can't deliver a message, so the oldest ones would only be in the way.
        let newest = messages.partition_point(|message| message.is_newest);
        let too_old = (messages.len() - newest).saturating_sub(OLDER_IN_SCENE_MAX);
        messages[newest..].sort_by_key(|message| message.id);
        messages.drain(newest..newest + too_old);
    }
    for message in messages.iter().take(MESSAGES_MAX) {
        let routed = RoutedMessage::from_envelope(message.id, message.envelope);
        if is_hidden(frame, routed) {
            continue;
        }
        if let Some(route) = frame.layout.route(routed.from, routed.to) {
            let drawing = WaitingDrawing { frame, message, route };
            drawing.add_to(&mut layers, labels);
        }
    }
    layers
}

/// Adds a cross for each message that the last move has lost, except for heartbeats.
fn add_losses(frame: &Frame<'_>, layers: &mut MessageLayers) {
    let player = frame.view.player;
    // A scene makes all its moves at one instant.
    let count = if player.is_by_hand() {
        usize::MAX
    } else {
        count_latest_losses(player)
    };
    for lost in recent_losses(player)
        .take(count)
        .take_while(|lost| lost.routed.at == player.now())
    {
        let routed = lost.routed;
        let is_heartbeat = routed.message.is_periodic() && lost.reason != LossReason::Dropped;
        if let Some(route) = frame.layout.route(routed.from, routed.to)
            && !is_heartbeat
        {
            let pill = PillShape::new(frame, routed);
            let distance = place_of_loss(frame, routed, &route, lost.reason);
            let sprite = Sprite {
                routed,
                route,
                distance,
                look: Look::Dot,
                state: State::Lost(distance),
            };
            layers.add_pill(frame, &sprite, &pill, 0.0);
        }
    }
}

/// Counts the messages that have been lost since the last one arrived.
fn count_latest_losses(player: &Player) -> usize {
    let events = player.trace().iter().rev().map(|entry| &entry.event);
    let latest = events.take_while(|event| !matches!(event, TraceEvent::Delivered { .. }));
    latest.filter(|event| matches!(event, TraceEvent::Lost { .. })).count()
}

struct WaitingDrawing<'a> {
    frame: &'a Frame<'a>,
    message: &'a WaitingMessage<'a>,
    route: Route,
}

impl WaitingDrawing<'_> {
    fn add_to(&self, layers: &mut MessageLayers, labels: &mut Labels<'_>) {
        let view = self.frame.view;
        let envelope = self.message.envelope;
        let copies = match self.message.copies {
            1 => String::new(),
            copies => format!("{copies}× "),
        };
        let routed = RoutedMessage::from_envelope(self.message.id, envelope);
        let plain = PillShape::waiting(self.frame, routed, "");
        let footnote = format!("{copies}from {}{}", view.name(envelope.from), self.term());
        let signed = PillShape::waiting(self.frame, routed, &footnote);
        let door = self.route.at(self.route.length());

        // In a narrow lane, it matters more to be on the route than to name the sender, or to keep clear of the cards.
        let on_route = [(&signed, GAP), (&plain, GAP), (&plain, -OVERLAP)]
            .into_iter()
            .find_map(|(pill, gap)| Some((pill, self.place_on_route(pill.area(), gap, layers, labels)?)));
        let place = on_route.or_else(|| {
            [(&signed, Reach::Inbox), (&plain, Reach::Far)]
                .into_iter()
                .find_map(|(pill, reach)| {
                    let size = pill.area().shrunk(-GAP);
                    Some((
                        pill,
                        labels.place(Area::around(door, size.width(), size.height()), reach)?,
                    ))
                })
        });

        let mut trail = self.trail().hue(plain.hue);
        let Some((pill, middle)) = place else {
            layers.below_cards.push(trail);
            let dot = self.dot(layers, labels);
            return layers.above_cards.push(dot.hue(plain.hue));
        };
        if on_route.is_none() {
            trail = trail.child(path(Class::Pointer, &polyline(&[middle, door])));
        }
        layers.below_cards.push(trail);
        let area = Area::around(middle, pill.area().width(), pill.area().height());
        labels.reserve(area);
        layers.waiting.push(area);

        let shape = group(Class::Message, middle)
            .hue(pill.hue)
            .child(hit_rect(pill.area(), GAP))
            .child(pill.draw());
        layers.above_cards.push(self.deliver_button(shape));
        if view.player.is_by_hand() {
            let corner = middle + pill.area().at(point(1.0, -1.0)) + point(-2.0, 2.0);
            layers.above_cards.push(self.menu_button(corner));
        }
    }

    /// Draws a message for whose pill there is no room.
    fn dot(&self, layers: &MessageLayers, labels: &mut Labels<'_>) -> Element {
        let size = Area::around(Point::ORIGIN, HIT_RADIUS, HIT_RADIUS);
        let place = self.place_on_route(size, 0.0, layers, labels);
        let middle = place.unwrap_or_else(|| self.route.at(self.route.length() - HIT_RADIUS));
        let dot = group(Class::Message, middle)
            .child(hit_circle(HIT_RADIUS))
            .child(circle(Class::Dot, DOT_RADIUS));
        self.deliver_button(dot)
    }

    /// Reserves the place on the route that is nearest to the receiver, unless it is in the sender's half. It keeps
    /// `gap` away from cards and labels, and is clear of the other pills even if that is negative.
    fn place_on_route(&self, size: Area, gap: f64, layers: &MessageLayers, labels: &mut Labels<'_>) -> Option<Point> {
        let length = self.route.length();
        let distances = (0..).map(|step| length - f64::from(step) * SEARCH_STEP);
        distances
            .take_while(|distance| *distance > 0.4 * length)
            .map(|distance| Area::around(self.route.at(distance), size.width(), size.height()))
            .filter(|wanted| !layers.waiting.iter().any(|pill| pill.overlaps(*wanted)))
            .find_map(|wanted| labels.place(wanted.shrunk(-gap), Reach::Exact))
    }

    fn trail(&self) -> Element {
        let end = self.route.length();
        element("g")
            .key(format!("trail {}", self.message.id.0))
            .class(Class::Trail)
            .class_if(!self.message.is_newest, Class::Past)
            .child(path(Class::Way, &polyline(self.route.points())))
            .child(arrowhead(self.route.at(end), self.route.direction_at(end)))
    }

    /// Returns the term or ballot of the message, after a comma. Messages of several may wait side by side.
    fn term(&self) -> String {
        let label = self.message.envelope.message.label();
        match (label.round(), label.term) {
            // The pill of such a question is its ballot.
            (Some((RoundId::Prepare(_), RoundStep::Ask { .. })), _) => String::new(),
            (Some((RoundId::Prepare(ballot) | RoundId::Accept(ballot, _), _)), _) => format!(", {ballot}"),
            (_, Some(term)) => format!(", term {term}"),
            _ => String::new(),
        }
    }

    fn deliver_button(&self, shape: Element) -> Element {
        let id = self.message.id;
        let shape = shape
            .key(id.0.to_string())
            .class(Class::Waits)
            .class_if(!self.message.is_newest, Class::Past)
            .class_if(self.frame.selection == Selection::Message(id), Class::Picked)
            .with("data-flight", id.0.to_string())
            .with("data-message", id.0.to_string());
        button(shape, TabStop::Yes, format!("Deliver {}", self.name()))
    }

    fn menu_button(&self, at: Point) -> Element {
        let handle = group(Class::Handle, at)
            .class(Class::Menu)
            .key(format!("menu {}", self.message.id.0))
            .with("data-message-menu", self.message.id.0.to_string())
            .child(hit_circle(MENU_HIT_RADIUS))
            .child(circle(Class::Body, MENU_RADIUS))
            .child(path(Class::Sign, MENU_PATH));
        button(handle, TabStop::Yes, format!("Drop or duplicate {}", self.name()))
    }

    fn name(&self) -> String {
        let view = self.frame.view;
        let envelope = self.message.envelope;
        let pill = pill_of(&envelope.message).text;
        format!(
            "“{pill}” from {} to {}",
            view.name(envelope.from),
            view.name(envelope.to)
        )
    }
}
