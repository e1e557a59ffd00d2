//! Places the messages that belong to no round. They are where simulated time puts them.

use kvs_player::{Followed, LOSS_SHOWN, LostMessage, MessageClassifier, Player, RoutedMessage, recent_losses};
use kvs_process::store::invariant::{LossReason, Sequence};
use kvs_process::time::Span;
use kvs_sim::TraceEvent;
use kvs_sim::world::MessageStatus;

use super::pill::Pills;
use super::sprite::{Look, Sprite, State, is_hidden, place_of_loss};
use crate::stage::frame::Frame;

/// With more messages in flight than this, only a sample of about this size is drawn.
const MESSAGES_MAX: usize = 400;
/// With more messages than this, they are drawn as specks: tiny dots that can't be clicked.
pub(super) const DETAILED_MAX: usize = 60;
/// With more messages than this that aren't routine, their pills would only cover each other.
const PILLS_MAX: usize = 14;
/// The most lost messages that are shown at once.
const LOSSES_MAX: usize = 24;
/// How many of the latest trace entries are searched for the moment at which a lost message was sent.
const ENTRIES_MAX: usize = 2_000;
/// Each held message on a link waits at this fraction of the way to the one ahead of it, or to its receiver.
const HELD_PROGRESS_RATIO: f64 = 0.6;
/// A message that is lost as soon as it is sent flies for this fraction of [`LOSS_SHOWN`], to show where it was going.
const DOOMED_SHARE: f64 = 0.5;

/// A message whose look is still open.
struct Traveler<'a> {
    routed: RoutedMessage<'a>,
    /// How much of its way it has behind it, from 0 to 1.
    progress: f64,
    /// `None` if the message is lost.
    status: Option<MessageStatus>,
    loss: Option<LossReason>,
}

/// Returns the messages in flight, oldest first, and then those that have just been lost. Leaves out those of the
/// `followed` rounds.
pub(super) fn sprites<'a>(frame: &Frame<'a>, followed: Option<Followed<'a>>, pills: &Pills) -> Vec<Sprite<'a>> {
    let view = frame.view;
    let is_shown = |routed: RoutedMessage<'_>| {
        !is_hidden(frame, routed) && followed.is_none_or(|followed| followed.flight(routed.id).is_none())
    };
    let playing = followed.filter(|followed| followed.round().is_some());
    let mut travelers = in_flight(view.player, playing);
    if playing.is_none() {
        let lost = recent_losses(view.player).take(LOSSES_MAX);
        travelers.extend(lost.map(|lost| Traveler::lost(view.player, lost)));
    }
    travelers.retain(|traveler| is_shown(traveler.routed));

    // Specks all look alike, so they can do without the costly test for routine messages.
    let classifier = MessageClassifier::new(view.player, &view.recent_writes);
    if playing.is_some() && view.player.is_playing() && !view.player.recording().has_traffic(view.player.now()) {
        // Heartbeats would only draw the eye away from the round. They are back during a pause, to be picked.
        travelers.retain(|traveler| traveler.is_held() || !classifier.is_routine(traveler.routed));
    }
    let is_routine = |traveler: &Traveler<'_>| {
        let is_background = playing.is_some() && view.config.is_server(traveler.routed.to);
        !traveler.is_held()
            && (travelers.len() > DETAILED_MAX || is_background || classifier.is_routine(traveler.routed))
    };
    let routine: Vec<bool> = travelers.iter().map(is_routine).collect();
    let has_room = frame.layout.has_cards() && routine.iter().filter(|is_routine| !**is_routine).count() <= PILLS_MAX;

    let mut sprites = Vec::new();
    for (traveler, is_routine) in travelers.iter().zip(routine) {
        let look = if is_routine {
            Look::Routine
        } else if (has_room || traveler.is_held()) && traveler.status != Some(MessageStatus::Parked) {
            Look::Pill(pills.get(frame, traveler.routed), 1.0)
        } else {
            Look::Dot
        };
        sprites.extend(traveler.sprite(frame, look));
    }
    sprites
}

fn in_flight<'a>(player: &'a Player, playing: Option<Followed<'_>>) -> Vec<Traveler<'a>> {
    let mut messages = player.world().in_flight();
    let total = messages.len();
    messages.retain(|(id, ..)| is_in_sample(*id, total, MESSAGES_MAX));

    let mut travelers: Vec<Traveler<'a>> = Vec::new();
    for (id, status, envelope) in messages {
        let routed = RoutedMessage::from_envelope(id, envelope);
        let progress = match (status, playing) {
            (MessageStatus::Traveling(due), Some(followed)) => followed.progress_between(routed.at, due),
            (MessageStatus::Traveling(due), None) => {
                Some(fraction(player.now().since(routed.at), due.since(routed.at)))
            }
            (MessageStatus::Parked, _) => playing.is_none().then_some(0.0),
            (MessageStatus::Held, _) => {
                let is_ahead = |other: &&Traveler<'_>| {
                    other.is_held() && other.routed.from == routed.from && other.routed.to == routed.to
                };
                Some(HELD_PROGRESS_RATIO * travelers.iter().rfind(is_ahead).map_or(1.0, |other| other.progress))
            }
        };
        travelers.extend(progress.map(|progress| Traveler {
            routed,
            progress,
            status: Some(status),
            loss: None,
        }));
    }
    travelers
}

impl<'a> Traveler<'a> {
    fn lost(player: &Player, LostMessage { routed, reason }: LostMessage<'a>) -> Self {
        let flown = fraction(player.now().since(routed.at), LOSS_SHOWN) / DOOMED_SHARE;
        let is_doomed = flown < 1.0 && reason != LossReason::Dropped && !has_flown(player, routed);
        Self {
            routed,
            progress: if is_doomed { flown } else { 1.0 },
            status: None,
            loss: Some(reason),
        }
    }

    fn is_held(&self) -> bool {
        self.status == Some(MessageStatus::Held)
    }

    fn sprite(&self, frame: &Frame<'_>, mut look: Look) -> Option<Sprite<'a>> {
        let RoutedMessage { from, to, .. } = self.routed;
        let route = frame.layout.route(from, to)?;
        let reach = |place: f64| match &look {
            Look::Pill(pill, _) => pill.reach(&route, place),
            Look::Routine | Look::Dot => 0.0,
        };
        let first = reach(0.0);
        let before = |place: f64| (place - reach(place)).max(first);

        let loss = self
            .loss
            .map(|reason| place_of_loss(frame, self.routed, &route, reason));
        let mut distance = first + self.progress * (before(loss.unwrap_or(route.length())) - first);
        // The message waits at the cut, because it still arrives if the link heals in time.
        if loss.is_none() && frame.view.world.is_cut(from, to) {
            distance = distance.min(before(frame.walls.stop(from, to, &route)));
        }

        let state = match (self.status, loss) {
            (Some(status), _) => State::InTransit(status),
            (None, Some(place)) if self.progress >= 1.0 => State::Lost(place),
            (None, _) => State::Doomed,
        };
        if let State::Lost(place) = state
            && let Look::Pill(_, opacity) = &mut look
        {
            *opacity = 0.0;
            distance = place;
        }
        Some(Sprite {
            routed: self.routed,
            route,
            distance,
            look,
            state,
        })
    }
}

/// Whether a lost message had been on its way for a while.
fn has_flown(player: &Player, lost: RoutedMessage<'_>) -> bool {
    let mut recent = player.trace().iter().rev().take(ENTRIES_MAX);
    recent.any(|entry| entry.time < lost.at && matches!(entry.event, TraceEvent::Sent { id, .. } if id == lost.id))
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
