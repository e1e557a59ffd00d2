//! A message as it appears in one picture.

use kvs_layout::cluster::{Message, MessageState};
use kvs_player::RoutedMessage;
use kvs_process::store::invariant::LossReason;
use kvs_sim::world::MessageStatus;

use super::pill::PillShape;
use crate::hidden::hides_message;
use crate::stage::frame::Frame;
use crate::stage::labels::Labels;
use crate::stage::route::Route;

pub(super) const CROSS_RADIUS: f64 = 10.0;
/// A pill has faded away when another covers this much of it, which is only its padding.
const COVERED_MAX: f64 = 10.0;
/// The distance between two places on a route at which a pill is tried.
pub(super) const SEARCH_STEP: f64 = 4.0;

/// A message with its one route, and its place on that.
pub(super) struct Sprite<'a> {
    pub(super) routed: RoutedMessage<'a>,
    pub(super) route: Route,
    /// The distance from the sender.
    pub(super) distance: f64,
    pub(super) look: Look,
    pub(super) state: State,
}

impl Sprite<'_> {
    /// Whether the message is routine, or a periodic one without a value that passes by between two rounds.
    pub(super) fn is_housekeeping(&self, frame: &Frame<'_>) -> bool {
        let Frame { view, .. } = frame;
        let message = self.routed.message;
        let passes_by = matches!(self.state, State::InTransit(MessageStatus::Traveling(_))) && !view.is_in_round();
        let is_empty = || message.is_periodic() && view.recent_writes.write_in(message).is_none();
        matches!(self.look, Look::Routine) || (passes_by && is_empty())
    }

    /// Whether the message is lost, and the picture already has the trace of such a loss on its way.
    pub(super) fn has_left_trace(&self, frame: &Frame<'_>) -> bool {
        let way = frame.layout.roster.pair_of(self.routed.from, self.routed.to);
        let is_own = |trace: &Message| trace.state == MessageState::Lost && Some([trace.from, trace.to]) == way;
        matches!(self.state, State::Lost(_)) && frame.moment.messages.iter().any(is_own)
    }

    /// Makes a pill opaque, and moves it to the nearest place on its route where it covers nothing. If
    /// there is none, a message that may stay for long becomes a dot.
    pub(super) fn come_to_rest(&mut self, obstacles: &Labels<'_>) {
        let Look::Pill(pill, opacity) = &mut self.look else {
            return;
        };
        if *opacity == 0.0 {
            return;
        }
        *opacity = 1.0;
        let end = if let State::Lost(place) = self.state {
            place
        } else {
            self.route.length()
        };
        let offsets = (0..)
            .map(|step| f64::from(step) * SEARCH_STEP)
            .take_while(|offset| *offset < end);
        let places = offsets.flat_map(|offset| [self.distance - offset, self.distance + offset]);
        let is_free = |place: &f64| obstacles.is_free(pill.area_on(&self.route, *place).shrunk(1.0));
        let free = places.filter(|place| (0.0..end).contains(place)).find(is_free);
        match free {
            Some(place) => self.distance = place,
            None if matches!(self.state, State::InTransit(_)) => self.look = Look::Dot,
            None => {}
        }
    }

    /// Fades a pill that a `later` one covers. So the copies of a broadcast come out of each other where their routes
    /// part, and no text is printed over another. A message that may stay where it is for long becomes a dot instead of
    /// vanishing. In a picture that `stands_still`, a pill is opaque or absent.
    pub(super) fn make_room_for(&mut self, later: &Self, stands_still: bool) {
        if let Look::Pill(pill, opacity) = &mut self.look
            && let Look::Pill(other, other_opacity) = &later.look
            && *other_opacity > 0.0
        {
            let offset = later.route.at(later.distance) - self.route.at(self.distance);
            let across = f64::midpoint(pill.area().width(), other.area().width()) - offset.x.abs();
            let down = f64::midpoint(pill.area().height(), other.area().height()) - offset.y.abs();
            let covered = across.min(down);
            *opacity = if stands_still && covered > 0.0 {
                0.0
            } else {
                (1.0 - covered / COVERED_MAX).clamp(0.0, *opacity)
            };
            if *opacity == 0.0 && matches!(self.state, State::InTransit(_)) {
                self.look = Look::Dot;
            }
        }
    }
}

/// How much a message stands out.
pub(super) enum Look {
    /// A faint dot, as for a heartbeat.
    Routine,
    /// A dot, because the reader is looking at other messages, or they leave no room.
    Dot,
    /// A pill with a trail behind it. The number is its opacity, which is less than 1 while it appears or vanishes.
    Pill(PillShape, f64),
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum State {
    /// The message is on its link, or waits for its sender's disk.
    InTransit(MessageStatus),
    /// The message flies in a round.
    Flying,
    /// The simulation has already lost the message, but it is still shown flying to the place of its loss.
    Doomed,
    /// The message has arrived, but its round is still shown, so the reader may change its fate.
    Arrived,
    /// The message was lost at this distance from its sender.
    Lost(f64),
}

/// Whether the author of a scene has hidden a message.
pub(super) fn is_hidden(frame: &Frame<'_>, routed: RoutedMessage<'_>) -> bool {
    hides_message(&frame.view.options.hidden, routed.message)
}

/// Returns the distance from its sender at which a message is lost.
pub(super) fn place_of_loss(frame: &Frame<'_>, routed: RoutedMessage<'_>, route: &Route, reason: LossReason) -> f64 {
    /// The room for the cross in front of a card.
    const DOORSTEP: f64 = 11.0;
    match reason {
        LossReason::Cut => frame.walls.stop(routed.from, routed.to, route),
        LossReason::Down | LossReason::Overload => (route.length() - DOORSTEP).max(route.length() / 2.0),
        LossReason::Random | LossReason::Dropped => route.length() / 2.0,
    }
}
