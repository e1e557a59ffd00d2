//! Decides which messages are shown, where they are, and how much they stand out.

use std::borrow::Cow;

use kvs_player::{FollowedRequest, LOSS_SHOWN, LostMessage, MessageClassifier, Player, RoutedMessage, recent_losses};
use kvs_process::message::Message;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{LossReason, Sequence};
use kvs_process::time::Span;
use kvs_sim::TraceEvent;
use kvs_sim::world::MessageStatus;

use crate::geometry::{Curve, Point};
use crate::stage::frame::Frame;

/// With more messages in flight than this, only a sample of about this size is drawn.
const MESSAGES_MAX: usize = 400;
/// With more messages than this, they are drawn as specks: tiny dots that can't be clicked.
pub(super) const DETAILED_MAX: usize = 60;
/// The most lost messages that are shown at once.
const LOSSES_MAX: usize = 24;
/// How many of the latest trace entries are searched for the moment at which a lost message was sent.
const ENTRIES_MAX: usize = 2_000;
/// Each held message on a link waits at this fraction of the way to the one ahead of it, or to its receiver.
const HELD_PROGRESS_RATIO: f64 = 0.6;
/// A message that is lost as soon as it is sent flies for this fraction of [`LOSS_SHOWN`], to show where it was going.
const DOOMED_SHARE: f64 = 0.5;

/// A message on the stage.
pub(crate) struct Flight<'a> {
    pub(crate) routed: RoutedMessage<'a>,
    /// The position on the lane, from 0 at the sender to 1 at the receiver.
    pub(crate) progress: f64,
    pub(super) lane: Curve,
    pub(super) state: FlightState,
    pub(super) emphasis: Emphasis,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FlightState {
    /// The message is on its link, or waits for its sender's disk.
    InTransit(MessageStatus),
    /// The message has arrived, but it is still the current step, so the reader may change its fate.
    Arrived,
    /// The message is lost, but is still shown flying to the place where its loss will be marked.
    Doomed,
    Lost,
}

/// How much a message stands out.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Emphasis {
    /// A faint dot, as for a heartbeat.
    Routine,
    /// A dot, because the reader is looking at another message.
    Minor,
    Normal,
    /// The message is the current step of the request that the reader follows.
    CurrentStep,
}

/// Returns the messages to draw: those in flight, oldest first, and then those that have just arrived or been lost.
pub(in crate::stage) fn flights<'a>(frame: &Frame<'a>) -> Vec<Flight<'a>> {
    let view = frame.view;
    let mut in_flight = view.world.in_flight();
    let total = in_flight.len();
    in_flight.retain(|(id, ..)| is_in_sample(*id, total, MESSAGES_MAX));

    let mut flights = Vec::new();
    for (id, status, envelope) in in_flight {
        flights.extend(Flight::in_transit(
            frame,
            RoutedMessage::from_envelope(id, envelope),
            status,
            &flights,
        ));
    }
    flights.extend(Flight::arrived(frame, &flights));
    flights.extend(
        recent_losses(view.player)
            .filter_map(|lost| Flight::lost(frame, lost))
            .take(LOSSES_MAX),
    );

    // Specks all look alike, so they can do without the costly test for routine messages.
    if flights.len() <= DETAILED_MAX {
        let classifier = MessageClassifier::new(view.player, &view.recent_writes);
        let step = view.player.followed().and_then(FollowedRequest::step);
        for flight in &mut flights {
            let is_notification =
                !view.config.is_server(flight.routed.to) && flight.routed.message.as_response().is_none();
            flight.emphasis = match step {
                Some(step) if step.id == flight.routed.id => Emphasis::CurrentStep,
                _ if flight.state == FlightState::InTransit(MessageStatus::Held) => Emphasis::Normal,
                _ if classifier.is_routine(flight.routed) => Emphasis::Routine,
                Some(_) if !is_notification => Emphasis::Minor,
                _ => Emphasis::Normal,
            };
        }
    }
    flights
}

/// Returns where the loss of a message is marked, as a fraction of its lane.
pub(in crate::stage) fn loss_position(
    frame: &Frame<'_>,
    from: NodeId,
    to: NodeId,
    lane: Curve,
    reason: LossReason,
) -> f64 {
    match reason {
        LossReason::Cut => frame.walls.stop(from, to, lane),
        LossReason::Down | LossReason::Overload => 0.94,
        LossReason::Random | LossReason::Dropped => 0.5,
    }
}

impl<'a> Flight<'a> {
    /// Puts a message at the end of its lane. Returns `None` if it is hidden, or if a server sends it to itself.
    fn new(frame: &Frame<'_>, routed: RoutedMessage<'a>, state: FlightState) -> Option<Self> {
        let names_message = |name: &String| *name == routed.message.kind() || *name == alias(routed.message);
        if frame.view.options.hidden.iter().any(names_message) {
            return None;
        }
        let lane = frame.layout.lane(routed.from, routed.to)?;
        Some(Self {
            routed,
            progress: 1.0,
            lane,
            state,
            emphasis: Emphasis::Routine,
        })
    }

    fn in_transit(
        frame: &Frame<'_>,
        routed: RoutedMessage<'a>,
        status: MessageStatus,
        earlier: &[Self],
    ) -> Option<Self> {
        let mut flight = Self::new(frame, routed, FlightState::InTransit(status))?;
        flight.progress = match status {
            MessageStatus::Traveling(due) => fraction(frame.view.player.now().since(routed.at), due.since(routed.at)),
            MessageStatus::Parked => 0.0,
            MessageStatus::Held => {
                let ahead = earlier
                    .iter()
                    .rfind(|other| other.state == flight.state && other.lane == flight.lane);
                HELD_PROGRESS_RATIO * ahead.map_or(1.0, |other| other.progress)
            }
        };
        // The message waits at the cut, because it still arrives if the link heals in time.
        if frame.view.world.is_cut(routed.from, routed.to) {
            flight.progress = flight
                .progress
                .min(frame.walls.stop(routed.from, routed.to, flight.lane));
        }
        Some(flight)
    }

    /// Returns the message of the current step, if it has arrived.
    fn arrived(frame: &Frame<'a>, in_transit: &[Self]) -> Option<Self> {
        let player = frame.view.player;
        let step = player.followed()?.step()?;
        if step.loss.is_some()
            || player.now() <= step.sent
            || in_transit.iter().any(|flight| flight.routed.id == step.id)
        {
            return None;
        }
        let routed = RoutedMessage {
            id: step.id,
            from: step.from,
            to: step.to,
            message: &step.message,
            at: step.sent,
        };
        Self::new(frame, routed, FlightState::Arrived)
    }

    fn lost(frame: &Frame<'_>, LostMessage { routed, reason }: LostMessage<'a>) -> Option<Self> {
        let mut flight = Self::new(frame, routed, FlightState::Lost)?;
        flight.progress = loss_position(frame, routed.from, routed.to, flight.lane, reason);

        let flown = fraction(frame.view.player.now().since(routed.at), LOSS_SHOWN) / DOOMED_SHARE;
        if flown < 1.0 && reason != LossReason::Dropped && !has_flown(frame.view.player, routed) {
            flight.state = FlightState::Doomed;
            flight.progress *= flown;
        }
        Some(flight)
    }

    pub(crate) fn has_ended(&self) -> bool {
        matches!(self.state, FlightState::Arrived | FlightState::Lost)
    }

    pub(super) fn position(&self) -> Point {
        self.lane.at(self.progress)
    }
}

/// Whether a lost message had been on its way for a while.
fn has_flown(player: &Player, lost: RoutedMessage<'_>) -> bool {
    let mut recent = player.trace().iter().rev().take(ENTRIES_MAX);
    recent.any(|entry| entry.time < lost.at && matches!(entry.event, TraceEvent::Sent { id, .. } if id == lost.id))
}

/// Returns a second name by which a scene can hide a message. All kinds of heartbeats share one alias.
fn alias(message: &Message) -> Cow<'static, str> {
    let label = message.label();
    if label.is_idle {
        label.look().name.into()
    } else {
        label.kind
    }
}

/// Whether a message is in a sample of about `sample_size` out of `total` messages.
///
/// A small change of `total` barely changes the sample, so the picture doesn't flicker. The sample ignores the age of
/// messages, because the newest ones would all be near their senders.
fn is_in_sample(id: Sequence, total: usize, sample_size: usize) -> bool {
    // Scramble the ID with Knuth's multiplicative hash, because the IDs of similar messages are often equally spaced.
    let hash = id.0.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32;
    // This is `hash / 2^32 < sample_size / total`, in integers.
    hash * (total as u64) < (sample_size as u64) << 32
}

/// Returns `part / whole`, but at most 1.
fn fraction(part: Span, whole: Span) -> f64 {
    (part.as_us() as f64 / whole.as_us().max(1) as f64).min(1.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sample_has_messages_of_all_ages_and_is_stable() {
        let drawn = |total: usize| -> Vec<u64> {
            (0..10_000)
                .filter(|id| is_in_sample(Sequence(*id), total, 100))
                .collect()
        };
        let sample = drawn(10_000);
        assert!(sample.len().abs_diff(100) <= 10, "{}", sample.len());

        let of_age = |tenth: u64| sample.iter().filter(|id| **id / 1_000 == tenth).count();
        assert!((0..10).all(|tenth| of_age(tenth).abs_diff(10) <= 5), "{sample:?}");

        let later = drawn(10_100);
        assert!(
            later.iter().all(|id| sample.contains(id)) && sample.len() - later.len() <= 4,
            "{}",
            later.len()
        );
        assert_eq!(drawn(100).len(), 10_000, "few are all drawn");
    }
}
