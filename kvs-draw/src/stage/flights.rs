//! The methods of [`Stage`] that decide which messages are shown, where they are, and how much they stand out.
//!
//! The result is a [`MessageFlight`] for each message that is in transit or was just lost, which
//! [`messages`](super::messages) draws. A message's *progress* is its position along its curve, from 0 at the sender to
//! 1 at the receiver. A lost message ends in a *burst*, which is drawn as a small star.

use std::borrow::Cow;

use kvs_process::data::SortedMap;
use kvs_process::message::Message;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{LossReason, Sequence};
use kvs_process::time::{Span, Time};
use kvs_sim::TraceEvent;
use kvs_sim::world::MessageStatus;

use super::Stage;
use crate::Selection;
use crate::geometry::{Curve, Point};
use crate::player::{FollowedRequest, LOSS_SHOWN, LostMessage, MessageClassifier, RoutedMessage, recent_losses};

/// With more messages in flight than this, only a sample of about this size is drawn.
pub const MESSAGES_MAX: usize = 400;
/// With more messages than this, they are drawn as specks: tiny dots that can't be clicked.
pub(super) const DETAILED_MAX: usize = 60;
/// The most lost messages that are shown at once.
const LOSSES_MAX: usize = 24;
/// How many of the latest trace entries are searched for the moment at which a lost message was sent.
const ENTRIES_MAX: usize = 2_000;
/// How many pixels messages keep to the right of their link, so that the two directions don't collide.
const LANE_OFFSET: f64 = 7.0;
/// Where the first held-back message on a link waits, as a fraction of the way to its receiver. Further messages line
/// up behind it.
const FIRST_HELD_PROGRESS: f64 = 0.62;
/// The spacing of held-back messages on a link. Each one's distance from the sender is this fraction of the previous
/// one's.
const HELD_PROGRESS_RATIO: f64 = 0.6;
/// A message that is lost as soon as it is sent is still shown flying for this fraction of [`LOSS_SHOWN`], before it
/// turns into a small star that marks the loss.
const FLIGHT_BEFORE_BURST: f64 = 0.5;
/// Where a message's loss is shown if the real place is unknown, as a fraction of the way to the receiver.
const DEFAULT_BURST_PROGRESS: f64 = 0.5;

/// A message on the stage.
#[derive(Clone, Copy)]
pub(super) struct MessageFlight<'a> {
    pub(super) id: Sequence,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) message: &'a Message,
    pub(super) state: FlightState,
    pub(super) curve: Curve,
    pub(super) progress: f64,
    pub(super) emphasis: MessageEmphasis,
}

impl MessageFlight<'_> {
    pub(super) fn position(&self) -> Point {
        self.curve.at(self.progress)
    }
}

/// Whether a message can still arrive.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FlightState {
    /// The message is on its link, or waits for its sender's disk.
    InTransit(MessageStatus),
    /// The message is lost, but is still shown flying to the place where its loss will be marked.
    BeforeBurst,
    /// The message is lost, and is shown as a small star.
    Burst,
}

/// Whether there are few enough messages to draw each in detail. See [`DETAILED_MAX`].
#[derive(Clone, Copy, PartialEq, Eq)]
enum Detail {
    Full,
    Specks,
}

/// How much a message stands out.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum MessageEmphasis {
    /// The message is routine, such as a heartbeat, and is drawn as a faint dot.
    Routine,
    /// The message belongs to the request that is being played step by step, but isn't the current step. It is drawn as
    /// a dot.
    Related,
    /// The message is drawn as a label that says what it is.
    Normal,
    /// A large dot. The message is the current step of the request that the reader follows.
    CurrentStep,
}

impl<'a> Stage<'a> {
    /// Returns the messages to draw: those in flight, oldest first, and then those that have just been lost.
    pub(super) fn flights(&self, selection: Selection) -> Vec<MessageFlight<'a>> {
        let mut in_flight = self.world.in_flight();
        let total = in_flight.len();
        let detail = if total > DETAILED_MAX {
            Detail::Specks
        } else {
            Detail::Full
        };
        in_flight.retain(|(id, ..)| is_in_sample(*id, total, MESSAGES_MAX) || selection == Selection::Message(*id));

        let now = self.player.now();
        let mut held_per_link: SortedMap<(NodeId, NodeId), u32> = SortedMap::new();
        let mut flights = Vec::with_capacity(in_flight.len());
        for (id, status, envelope) in in_flight {
            let routed = RoutedMessage::from_envelope(id, envelope);
            let Some(curve) = self.curve_of(routed) else { continue };
            let RoutedMessage { from, to, message, .. } = routed;
            let progress = match status {
                MessageStatus::Traveling(due) => fraction(now.since(envelope.sent), due.since(envelope.sent)),
                MessageStatus::Parked => 0.0,
                MessageStatus::Held => {
                    let held = held_per_link.entry((from, to)).or_default();
                    let messages_ahead = i32::try_from(*held).unwrap_or(i32::MAX);
                    *held += 1;
                    FIRST_HELD_PROGRESS * HELD_PROGRESS_RATIO.powi(messages_ahead)
                }
            };
            // On a cut link, stop the message at the cut instead of showing it as lost, because it still arrives if the
            // link heals in time.
            let limit = if self.world.is_cut(from, to) {
                self.cut_position(from, to, curve)
            } else {
                1.0
            };
            flights.push(MessageFlight {
                id,
                from,
                to,
                message,
                state: FlightState::InTransit(status),
                curve,
                progress: progress.min(limit),
                emphasis: self.emphasis_of(routed, detail),
            });
        }

        let lost = recent_losses(self.player).filter_map(|lost| self.lost_flight(lost, detail));
        flights.extend(lost.take(LOSSES_MAX));
        flights
    }

    /// Positions a lost message at the point where its loss is marked, or on its way there. Returns `None` if the
    /// message isn't shown.
    fn lost_flight(
        &self,
        LostMessage { routed, reason }: LostMessage<'a>,
        detail: Detail,
    ) -> Option<MessageFlight<'a>> {
        let curve = self.curve_of(routed)?;
        let progress_at_loss = self
            .progress_at(routed.id, routed.at)
            .filter(|progress| *progress > 0.0);
        let burst_progress = if reason == LossReason::Cut {
            self.cut_position(routed.from, routed.to, curve)
        } else {
            progress_at_loss.unwrap_or(DEFAULT_BURST_PROGRESS)
        };

        // If the message was lost in flight, show the loss at once. If it was dropped as soon as it was sent, let it
        // fly briefly first, to show where it was going.
        let flown = match progress_at_loss {
            Some(_) => 1.0,
            None => fraction(self.player.now().since(routed.at), LOSS_SHOWN) / FLIGHT_BEFORE_BURST,
        };
        Some(MessageFlight {
            id: routed.id,
            from: routed.from,
            to: routed.to,
            message: routed.message,
            state: if flown >= 1.0 {
                FlightState::Burst
            } else {
                FlightState::BeforeBurst
            },
            curve,
            progress: burst_progress * flown.min(1.0),
            emphasis: self.emphasis_of(routed, detail),
        })
    }

    /// Returns the curve along which a message flies. Returns None if the message, its sender or its receiver is
    /// hidden, and for a server's message to itself, which would cover the server.
    fn curve_of(&self, routed: RoutedMessage<'_>) -> Option<Curve> {
        let RoutedMessage { from, to, message, .. } = routed;
        let names_message = |name: &String| *name == message.kind() || *name == alias(message);
        if from == to || self.options.hidden.iter().any(names_message) {
            return None;
        }

        let offset = if self.layout.servers_are_dots() {
            0.0
        } else {
            LANE_OFFSET
        };
        let link = self.link_curve(from, to, offset)?;
        // While a request is played step by step, its messages fly along their numbered arrows instead of their links.
        if self.shows_step()
            && let Some(arrow) = self.arrow_of(routed.id)
        {
            return Some(arrow);
        }
        Some(link)
    }

    fn emphasis_of(&self, routed: RoutedMessage<'_>, detail: Detail) -> MessageEmphasis {
        let id = routed.id;
        if let Some(step) = self.followed.and_then(FollowedRequest::step)
            && self.arrow_of(id).is_some()
        {
            return if step.id == id {
                MessageEmphasis::CurrentStep
            } else {
                MessageEmphasis::Related
            };
        }
        if self.followed.is_some_and(|followed| followed.path.has_caused(id)) {
            return MessageEmphasis::Related;
        }

        // If there are so many messages that all are drawn as tiny dots, skip the costly `is_routine` test.
        let classifier = MessageClassifier::new(self.player, &self.recent_writes);
        if detail == Detail::Specks || classifier.is_routine(routed) {
            MessageEmphasis::Routine
        } else {
            MessageEmphasis::Normal
        }
    }

    /// Returns how much of its way a message had covered at `time`, from 0 to 1. Returns `None` if the recent trace
    /// doesn't say when the message was sent.
    fn progress_at(&self, message: Sequence, time: Time) -> Option<f64> {
        self.player
            .trace()
            .iter()
            .rev()
            .take(ENTRIES_MAX)
            .find_map(|entry| match entry.event {
                TraceEvent::Sent { id, due, .. } if id == message => {
                    Some(fraction(time.since(entry.time), due.since(entry.time)))
                }
                _ => None,
            })
    }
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
