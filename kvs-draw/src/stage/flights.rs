//! Decides which messages are on the stage, where they are, and how much they stand out.
//!
//! The result is a [`MessageFlight`] for each message that is in transit or was just lost, which
//! [`messages`](super::messages) draws. A message's *progress* is its position along its curve, from 0 at the sender to
//! 1 at the receiver.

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
use crate::player::{FollowedRequest, LOSS_SHOWN, RoutedMessage};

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
/// The progress at which the first held message on a link waits.
const FIRST_HELD_PROGRESS: f64 = 0.62;
/// Each further held message waits at this fraction of the previous message's progress.
const HELD_PROGRESS_RATIO: f64 = 0.6;
/// A message that is lost as it is sent still flies for this fraction of [`LOSS_SHOWN`] before it bursts.
const FLIGHT_BEFORE_BURST: f64 = 0.5;

/// A message on the stage.
#[derive(Clone, Copy)]
pub(super) struct MessageFlight<'a> {
    pub(super) id: Sequence,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) message: &'a Message,
    /// None if the message is lost.
    pub(super) status: Option<MessageStatus>,
    pub(super) curve: Curve,
    pub(super) progress: f64,
    /// Whether the message has reached the place where it is lost.
    pub(super) bursts: bool,
    pub(super) emphasis: MessageEmphasis,
}

impl MessageFlight<'_> {
    pub(super) fn position(&self) -> Point {
        self.curve.at(self.progress)
    }
}

/// How much a message stands out.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum MessageEmphasis {
    /// A faint dot, as for a heartbeat.
    Routine,
    /// A dot. The message belongs to the request that the reader follows, but is not its current step.
    Related,
    /// A label that says what the message is.
    Normal,
    /// A large dot. The message is the current step of the request that the reader follows.
    CurrentStep,
}

impl<'a> Stage<'a> {
    /// Returns the messages to draw: those in flight, oldest first, and then those that have just been lost.
    pub(super) fn flights(&self, selection: Selection) -> Vec<MessageFlight<'a>> {
        let now = self.player.now();
        let mut in_flight = self.world.in_flight();
        let total = in_flight.len();
        let are_specks = total > DETAILED_MAX;
        in_flight.retain(|(id, ..)| is_in_sample(*id, total, MESSAGES_MAX) || selection == Selection::Message(*id));

        let mut held_per_link: SortedMap<(NodeId, NodeId), u32> = SortedMap::new();
        let mut flights = Vec::with_capacity(in_flight.len());
        for (id, status, envelope) in in_flight {
            let Some(flight) = self.start_flight(RoutedMessage::from_envelope(id, envelope), are_specks) else {
                continue;
            };
            let MessageFlight { from, to, curve, .. } = flight;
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
            // A message waits at a cut instead of bursting, because it still arrives if the link heals in time.
            let limit = if self.world.is_cut(from, to) {
                self.cut_position(from, to, curve)
            } else {
                1.0
            };
            flights.push(MessageFlight {
                status: Some(status),
                progress: progress.min(limit),
                ..flight
            });
        }

        let recent = self
            .player
            .trace()
            .iter()
            .rev()
            .take_while(|entry| now.since(entry.time) < LOSS_SHOWN);
        let lost = recent.filter_map(|entry| {
            let TraceEvent::Lost {
                id,
                from,
                to,
                ref message,
                why,
            } = entry.event
            else {
                return None;
            };
            let flight = self.start_flight(
                RoutedMessage {
                    id,
                    from,
                    to,
                    message,
                    at: entry.time,
                },
                are_specks,
            )?;
            Some(self.place_lost(flight, why, entry.time))
        });
        flights.extend(lost.take(LOSSES_MAX));
        flights
    }

    /// Places a message at the start of its curve. Returns None if the message, its sender or its receiver is hidden,
    /// and for a server's message to itself, which would cover the server.
    fn start_flight(&self, routed: RoutedMessage<'a>, is_speck: bool) -> Option<MessageFlight<'a>> {
        let RoutedMessage {
            id, from, to, message, ..
        } = routed;
        let names_message = |name: &String| *name == message.kind() || *name == alias(message);
        if from == to || self.options.hidden.iter().any(names_message) {
            return None;
        }

        let offset = if self.layout.has_dots() { 0.0 } else { LANE_OFFSET };
        let mut curve = self.link_curve(from, to, offset)?;
        let emphasis;
        if let Some(step) = self.followed.and_then(FollowedRequest::step)
            && let Some(arrow) = self.arrow_of(id)
        {
            // The steps of a followed request fly along their numbered arrows instead of their links.
            curve = arrow;
            emphasis = if step.id == id {
                MessageEmphasis::CurrentStep
            } else {
                MessageEmphasis::Related
            };
        } else if self.followed.is_some_and(|followed| followed.path.has_caused(id)) {
            emphasis = MessageEmphasis::Related;
        } else if is_speck || self.recent_writes.is_routine(routed) {
            // Specks all look alike, so they skip the costly test for routine messages.
            emphasis = MessageEmphasis::Routine;
        } else {
            emphasis = MessageEmphasis::Normal;
        }
        Some(MessageFlight {
            id,
            from,
            to,
            message,
            status: None,
            curve,
            progress: 0.0,
            bursts: false,
            emphasis,
        })
    }

    /// Moves a lost message toward the place where it bursts.
    fn place_lost(&self, flight: MessageFlight<'a>, loss: LossReason, lost_at: Time) -> MessageFlight<'a> {
        let progress_at_loss = self.progress_at(flight.id, lost_at).filter(|progress| *progress > 0.0);
        let burst_position = if loss == LossReason::Cut {
            self.cut_position(flight.from, flight.to, flight.curve)
        } else {
            progress_at_loss.unwrap_or(0.5)
        };
        if progress_at_loss.is_some() {
            return MessageFlight {
                progress: burst_position,
                bursts: true,
                ..flight
            };
        }

        // The simulator dropped the message as it was sent. Let it fly briefly anyway, to show where it was going.
        let flown = fraction(self.player.now().since(lost_at), LOSS_SHOWN) / FLIGHT_BEFORE_BURST;
        MessageFlight {
            progress: burst_position * flown.min(1.0),
            bursts: flown >= 1.0,
            ..flight
        }
    }

    /// Returns the progress that a message had at `time`, or None if the recent trace doesn't say when it was sent.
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
