//! Draws messages: a token that says what a message is, or a faint dot if it is routine. A lost message bursts.

use std::borrow::Cow;

use kvs_process::data::SortedMap;
use kvs_process::message::Message;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{Loss, Sequence};
use kvs_process::time::{Span, Time};
use kvs_sim::TraceEvent;
use kvs_sim::world::{Envelope, MessageStatus};

use super::links::CUT_AT;
use super::shapes::{button, circle, group, line, path, rect, step};
use super::tokens::Token;
use super::{Interaction, Stage};
use crate::Selection;
use crate::geometry::{Area, Curve, Point, Segment};
use crate::markup::{Element, number};
use crate::player::statements::Highlight;
use crate::player::{Followed, LOSS_SHOWN, Sent};

/// On a stage that is narrower than this, a copy of a write has only its value.
const PHONE_WIDTH_MAX: f64 = 440.0;
/// With more messages in flight than this, only a sample of about this size is drawn.
pub const MESSAGES_MAX: usize = 400;
/// With more messages than this, they are specks, which can't be selected.
const DETAILED_MAX: usize = 60;
/// The most lost messages that are shown.
const LOSSES_MAX: usize = 24;
/// How many of the latest trace entries are searched for the moment at which a lost message was sent.
const ENTRIES_MAX: usize = 2_000;
/// The distance of messages from their link, so that the two directions don't meet.
const ASIDE: f64 = 7.0;
/// The part of [`LOSS_SHOWN`] in which a message that is lost at once flies to the place where it bursts.
const APPROACH: f64 = 0.5;
const BURST: &str = "M6 0h7M-6 0h-7M0 6v7M0-6v-7M4.5 4.5l4.5 4.5M-4.5-4.5l-4.5-4.5M4.5-4.5l4.5-4.5M-4.5 4.5l-4.5 4.5";

/// A message on the stage.
#[derive(Clone, Copy)]
pub(super) struct Flight<'a> {
    pub(super) id: Sequence,
    link: (NodeId, NodeId),
    message: &'a Message,
    /// None if it is lost.
    status: Option<MessageStatus>,
    lane: Curve,
    /// The fraction of the lane that it has covered.
    part: f64,
    /// Whether it has reached the place where it is lost.
    bursts: bool,
    emphasis: Emphasis,
}

/// How much attention a message gets.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Emphasis {
    /// A faint dot, as for a heartbeat.
    Routine,
    /// A dot: the request that is followed has caused it, but doesn't wait for it.
    Beside,
    /// A token.
    News,
    /// A large dot on the arrow of the step that is shown, which has its words.
    OnPath,
}

impl Flight<'_> {
    pub(super) fn position(&self) -> Point {
        self.lane.at(self.part)
    }
}

/// Returns a name by which a scene can hide a message. All heartbeats have the same one.
fn kind_of(message: &Message) -> Cow<'static, str> {
    let label = message.label();
    if label.is_idle { label.look().name.into() } else { label.kind }
}

/// Whether a message is in the sample of `about` messages out of `all`. The sample changes little while `all` changes
/// little, so that the picture doesn't flicker. It doesn't depend on the message's age: otherwise all messages drawn
/// would be near their senders.
fn is_drawn(id: Sequence, all: usize, about: usize) -> bool {
    // Knuth's multiplicative hash, because the numbers of similar messages are often equally spaced.
    let spread = id.0.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32;
    spread * (all as u64) < (about as u64) << 32
}

fn fraction(part: Span, whole: Span) -> f64 {
    (part.as_us() as f64 / whole.as_us().max(1) as f64).min(1.0)
}

impl<'a> Stage<'a> {
    /// Returns the messages to draw: those in flight, oldest first, and then those that have just been lost.
    pub(super) fn flights(&self, interaction: &Interaction) -> Vec<Flight<'a>> {
        let mut in_flight = self.world.in_flight();
        let all = in_flight.len();
        let are_specks = all > DETAILED_MAX;
        in_flight
            .retain(|(id, ..)| is_drawn(*id, all, MESSAGES_MAX) || interaction.selection == Selection::Message(*id));
        // Held messages on the same link stand behind each other.
        let mut held: SortedMap<(NodeId, NodeId), u32> = SortedMap::new();
        let mut flights = Vec::with_capacity(in_flight.len());
        for (id, status, envelope) in in_flight {
            let Envelope { from, to, sent, .. } = envelope;
            let Some(flight) = self.flight(Sent::of(id, envelope), are_specks) else { continue };
            let part = match status {
                MessageStatus::Travelling(due) => fraction(self.player.now().since(*sent), due.since(*sent)),
                MessageStatus::Parked => 0.0,
                MessageStatus::Held => {
                    let before = held.entry(flight.link).or_default();
                    *before += 1;
                    0.62 * 0.6_f64.powi(i32::try_from(*before - 1).unwrap_or(i32::MAX))
                }
            };
            // It is lost only when it arrives, and gets through if the link is healed before.
            let limit = if self.world.is_cut(*from, *to) { self.obstacle(flight.link, flight.lane) } else { 1.0 };
            flights.push(Flight { status: Some(status), part: part.min(limit), ..flight });
        }
        let now = self.player.now();
        let recent = self.player.trace().iter().rev().take_while(|entry| now.since(entry.time) < LOSS_SHOWN);
        let lost = recent.filter_map(|entry| match entry.what {
            TraceEvent::Lost { id, from, to, ref message, why } => {
                let flight = self.flight(Sent { id, from, to, message, at: entry.time }, are_specks)?;
                Some(self.lost(flight, why, entry.time))
            }
            _ => None,
        });
        flights.extend(lost.take(LOSSES_MAX));
        flights
    }

    /// Returns a message at the beginning of its lane. None if it, its sender or its receiver is hidden, and for a
    /// server's message to itself, which would cover the server.
    fn flight(&self, sent: Sent<'a>, is_speck: bool) -> Option<Flight<'a>> {
        let Sent { id, from, to, message, .. } = sent;
        let hidden = &self.direction.hidden;
        let is_hidden = |name: &String| *name == message.kind() || *name == kind_of(message);
        if from == to || hidden.iter().any(is_hidden) {
            return None;
        }
        let course = self.course(from, to, if self.layout.has_dots() { 0.0 } else { ASIDE })?;
        let followed = self.followed.filter(|followed| followed.step().is_some());
        let (lane, emphasis) = match self.arrow_of(id) {
            Some(arrow) if followed.and_then(Followed::step).is_some_and(|step| step.id == id) => {
                (arrow, Emphasis::OnPath)
            }
            Some(arrow) if followed.is_some() => (arrow, Emphasis::Beside),
            _ if self.followed.is_some_and(|followed| followed.path.has_caused(id)) => (course, Emphasis::Beside),
            // Specks all look alike, and there are too many to ask about each.
            _ if is_speck || self.news.is_routine(sent) => (course, Emphasis::Routine),
            _ => (course, Emphasis::News),
        };
        Some(Flight { id, link: (from, to), message, status: None, lane, part: 0.0, bursts: false, emphasis })
    }

    /// Returns the fraction of a lane at which its link is cut.
    pub(super) fn obstacle(&self, (from, to): (NodeId, NodeId), lane: Curve) -> f64 {
        self.wall.meets(lane.chord()).unwrap_or(if from < to { CUT_AT } else { 1.0 - CUT_AT })
    }

    /// Places a message that was lost at an instant.
    fn lost(&self, flight: Flight<'a>, why: Loss, at: Time) -> Flight<'a> {
        let recent = self.player.trace().iter().rev().take(ENTRIES_MAX);
        let covered = recent.into_iter().find_map(|entry| match entry.what {
            TraceEvent::Sent { id, due, .. } if id == flight.id => {
                Some(fraction(at.since(entry.time), due.since(entry.time)))
            }
            _ => None,
        });
        let end = if why == Loss::Cut {
            self.obstacle(flight.link, flight.lane)
        } else {
            covered.filter(|part| *part > 0.0).unwrap_or(0.5)
        };
        let progress = match covered {
            Some(covered) if covered > 0.0 => 1.0,
            // The simulator loses it as it is sent. The reader should see where it was going.
            _ => fraction(self.player.now().since(at), LOSS_SHOWN) / APPROACH,
        };
        Flight { part: end * progress.min(1.0), bursts: progress >= 1.0, ..flight }
    }

    /// Returns a short line behind each message, which shows its direction in a still picture.
    pub(super) fn trails(&self, flights: &[Flight<'_>]) -> Vec<Element> {
        if flights.len() > DETAILED_MAX {
            return Vec::new();
        }
        let trail = |flight: &Flight<'_>| {
            let behind = flight.lane.at((flight.part - 70.0 / flight.lane.chord().length().max(1.0)).max(0.0));
            let class = format!("trail f-{}", self.hue_of_message(flight.message, flight.link.1));
            line(&class, Segment { from: behind, to: flight.position() }).key(flight.id.0.to_string())
        };
        flights.iter().filter(|flight| flight.emphasis == Emphasis::News).map(trail).collect()
    }

    /// Returns the messages. A token that would cover a text gets fewer words, and at last shrinks to a dot.
    pub(super) fn messages(
        &self,
        flights: &[Flight<'_>],
        interaction: &Interaction,
        taken: &mut Vec<Area>,
    ) -> Vec<Element> {
        if flights.len() <= DETAILED_MAX {
            return flights.iter().map(|flight| self.message(flight, interaction, taken)).collect();
        }
        // A browser moves few large shapes much faster than many small ones.
        let mut specks: SortedMap<&str, String> = SortedMap::new();
        let mut elements = Vec::new();
        for flight in flights {
            if interaction.selection == Selection::Message(flight.id) {
                elements.push(self.message(flight, interaction, taken));
                continue;
            }
            let writer = self.news.write_in(flight.message, flight.link.1);
            let hue = writer.map_or("rule", |(_, client)| self.hue_of(*client));
            // A line of length 0 with round ends is a dot.
            *specks.entry(hue).or_default() += &(step("M", flight.position()) + "h0");
        }
        let specks = specks.into_iter().map(|(hue, dots)| path(&format!("specks f-{hue}"), dots).key(hue));
        specks.chain(elements).collect()
    }

    fn message(&self, flight: &Flight<'_>, interaction: &Interaction, taken: &mut Vec<Area>) -> Element {
        let Flight { id, link: (from, to), message, status, emphasis, .. } = *flight;
        let is_routine = emphasis == Emphasis::Routine;
        let hue = match (emphasis, self.followed) {
            (Emphasis::Routine, _) => "muted",
            (Emphasis::OnPath | Emphasis::Beside, Some(followed)) => self.hue_of(followed.path.client),
            _ => self.hue_of_message(message, to),
        };
        if flight.bursts {
            let class = if is_routine { "lost routine" } else { "lost" };
            let size = if self.layout.has_dots() || is_routine { 0.55 } else { 1.0 };
            let burst = path("", BURST).with("transform", format!("scale({})", number(size)));
            return group(class, flight.position()).key(format!("lost{}", id.0)).child(burst);
        }
        let is_picked = interaction.selection == Selection::Message(id);
        let is_lit = matches!(&interaction.lit, Highlight::Messages(pattern) if pattern.matches(from, to, message));
        let (state, words) = match status {
            Some(MessageStatus::Travelling(_)) | None => ("flying", "on its way"),
            Some(MessageStatus::Held) => ("held", "held"),
            Some(MessageStatus::Parked) => ("parked", "waiting for the sender's disk"),
        };
        let is_beside = emphasis == Emphasis::Beside || (emphasis == Emphasis::News && self.is_on_path());
        let extras = [(is_routine, " routine"), (is_beside, " beside"), (is_picked, " picked"), (is_lit, " lit")];
        let extras: String = extras.into_iter().filter(|(is_so, _)| *is_so).map(|(_, class)| class).collect();
        let has_words = emphasis == Emphasis::News && !is_beside && !self.layout.has_dots() && state != "parked";
        let mut tokens = if has_words { self.tokens_of_message(message, to) } else { Vec::new() };
        let copies_write = message.as_request().is_none() && self.news.write_in(message, to).is_some();
        if copies_write && self.layout.whole.width() < PHONE_WIDTH_MAX {
            // Longer words would cover most of a link, which the reader could then hardly tap.
            tokens = tokens.pop().into_iter().collect();
        }
        let placed = tokens.into_iter().find_map(|token| Some((self.room_for(&token, flight, taken)?, token)));
        let (at, parts) = match placed {
            Some((at, token)) => {
                taken.push(token.area_at(at));
                (
                    at,
                    vec![
                        rect("reach", token.area_at(Point::default()).shrunk(-8.0), 16.0),
                        token.draw(Point::default()),
                    ],
                )
            }
            None if is_routine && taken.iter().any(|text| text.overlaps(Area::around(flight.position(), 6.0, 6.0))) => {
                (flight.position(), Vec::new())
            }
            None if is_routine => (flight.position(), vec![circle("body", 3.0)]),
            None => {
                let radius = if emphasis == Emphasis::OnPath { 8.0 } else { 5.0 };
                (flight.position(), vec![circle("reach", 16.0), circle("body", radius)])
            }
        };
        let element = group(format!("message {state}{extras} f-{hue}"), at).key(id.0.to_string()).children(parts);
        if status.is_none() {
            return element;
        }
        let route = format!("{} from {} to {}", message.kind(), self.name(from), self.name(to));
        let label = format!("{}; {words}.", message.label().after(&route));
        button(element.with("data-message", id.0.to_string()), state == "held", label)
    }

    /// Returns where a token can be drawn: on a lane that is shortened by its size, so that it doesn't cover the nodes.
    /// None if it would cover a text there.
    fn room_for(&self, token: &Token, flight: &Flight<'_>, taken: &[Area]) -> Option<Point> {
        let size = token.area_at(Point::default());
        let direction = flight.lane.chord().direction();
        let extent = (size.width() * direction.x.abs() + size.height() * direction.y.abs()) / 2.0;
        let inset = (extent / flight.lane.chord().length().max(1.0)).min(0.42);
        let at = flight.lane.at(inset + flight.part * (1.0 - 2.0 * inset));
        let at = self.layout.whole.keep_inside(at, size.width(), size.height());
        // Messages in opposite directions pass each other.
        let sidesteps = [0.0, 8.0, 16.0, 26.0, -22.0].map(|aside| at + direction.turned() * aside);
        let is_inside = |at: &Point| self.layout.whole.keep_inside(*at, size.width(), size.height()) == *at;
        let is_free = |at: &Point| !taken.iter().any(|other| other.overlaps(token.area_at(*at)));
        sidesteps.into_iter().filter(is_inside).find(is_free)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sample_has_messages_of_all_ages_and_is_stable() {
        let drawn = |all: usize| -> Vec<u64> { (0..10_000).filter(|id| is_drawn(Sequence(*id), all, 100)).collect() };
        let some = drawn(10_000);
        assert!(some.len().abs_diff(100) <= 10, "{}", some.len());
        let of_age = |tenth: u64| some.iter().filter(|id| **id / 1_000 == tenth).count();
        assert!((0..10).all(|tenth| of_age(tenth).abs_diff(10) <= 5), "{some:?}");
        let later = drawn(10_100);
        assert!(later.iter().all(|id| some.contains(id)) && some.len() - later.len() <= 4, "{}", later.len());
        assert_eq!(drawn(100).len(), 10_000, "few are all drawn");
    }
}
