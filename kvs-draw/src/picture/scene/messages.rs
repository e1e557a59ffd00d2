//! Draws messages in flight with their labels, and marks where messages were lost.

use kvs_core::process::NodeId;
use kvs_core::server::Message;
use kvs_core::sorted::SortedMap;
use kvs_core::time::Span;
use kvs_sim::world::{Envelope, Loss, MessageStatus, Sequence};
use kvs_sim::{TraceEntry, TraceEvent};

use super::text::breadth;
use super::{Artist, MessagePath, line, shape, translate};
use crate::Selection;
use crate::picture::kinds::look_of;
use crate::picture::layout::{Area, Layout, Point};
use crate::picture::markup::{Element, element, number};
use crate::player::script::Lit;

/// With more messages in flight than this, only a sample of about this size is drawn.
const MESSAGES_MAX: usize = 100;
/// The limit in clusters so large that messages are drawn as dots.
const SPECKS_MAX: usize = 1_000;
/// The radius of such a dot, and that of a message in a smaller cluster.
const SPECK: f64 = 2.6;
const RADIUS: f64 = 6.0;
/// With more messages than this, they have no labels.
const LABELS_MAX: usize = 8;
/// With more messages than this, they have no trails, and can't be selected while the run plays.
const DETAILED_MAX: usize = 60;
/// The distance of messages from the link's center line, and of the lane's ends from the nodes' edges.
const ASIDE: f64 = 6.0;
const INSET: f64 = 7.0;
/// How long the mark of a message that the user or a lesson has dropped stays, in simulated time.
const DROPPED_SHOWN: Span = Span::from_ms(400);
/// The width of a character in a label.
const CHARACTER: f64 = 6.3;
const LABEL_HEIGHT: f64 = 20.0;
/// The most characters in a label.
const LABEL_MAX: usize = 26;

const CROSS: &str = "M-5-5L5 5M5-5L-5 5";

/// If there are more messages in flight than this, only a sample of about this size is drawn.
pub fn messages_max(layout: &Layout) -> usize {
    if layout.is_crowd() { SPECKS_MAX } else { MESSAGES_MAX }
}

/// Whether a message is in the sample of `about` messages out of `all`. The sample changes little while `all` changes
/// little, so that the picture doesn't flicker. It doesn't depend on the message's age: otherwise all messages drawn
/// would be near their senders.
fn is_drawn(id: Sequence, all: usize, about: usize) -> bool {
    // Knuth's multiplicative hash, because the numbers of similar messages are often equally spaced.
    let spread = id.0.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32;
    spread * (all as u64) < (about as u64) << 32
}

/// A message and its position.
pub(super) struct Flight<'a> {
    pub(super) id: Sequence,
    pub(super) at: MessageStatus,
    pub(super) envelope: &'a Envelope,
    pub(super) position: Point,
    /// The fraction of the way it has covered.
    part: f64,
    lane: MessagePath,
}

/// The label of a message: its kind and content if they fit, else only one of them. Never cut off.
fn words_for(message: &Message) -> String {
    let (kind, says) = (look_of(message).kind, message.to_string());
    // The content of a request or a reply says what it is, and so do the words that a user has written.
    let is_plain =
        message.as_request().is_some() || message.as_response().is_some() || message.label().is_self_explanatory();
    let all = [if is_plain { says.clone() } else { format!("{kind} {says}") }, says];
    all.into_iter().find(|words| breadth(words) <= LABEL_MAX).unwrap_or(kind.into())
}

impl Artist<'_> {
    /// The messages to draw, oldest first.
    pub(super) fn flights(&self) -> Vec<Flight<'_>> {
        let mut envelopes = self.world().in_flight();
        if !self.view.hidden.is_empty() {
            let is_hidden = |kind: &str| self.view.hidden.iter().any(|hidden| hidden == kind);
            envelopes.retain(|(_, _, envelope)| !is_hidden(&look_of(&envelope.message).kind));
        }
        let (all, about) = (envelopes.len(), messages_max(self.layout));
        envelopes.retain(|(id, _, _)| is_drawn(*id, all, about) || self.view.selection == Selection::Message(*id));
        let envelopes = &envelopes;
        // Messages that stand still on the same lane are placed side by side.
        let mut queues: SortedMap<(NodeId, NodeId, bool), (usize, usize)> = SortedMap::new();
        let queue_of = |at: &MessageStatus, envelope: &Envelope| {
            let is_parked = *at == MessageStatus::Parked;
            let stands = self.view.still || !matches!(at, MessageStatus::Travelling(_));
            stands.then_some((envelope.from, envelope.to, is_parked))
        };
        for (_, at, envelope) in envelopes {
            if let Some(queue) = queue_of(at, envelope) {
                queues.entry(queue).or_default().1 += 1;
            }
        }
        let mut flights = Vec::with_capacity(envelopes.len());
        for &(id, at, envelope) in envelopes {
            let rank = queue_of(&at, envelope).and_then(|queue| queues.get_mut(&queue)).map(|(rank, all)| {
                *rank += 1;
                (*rank - 1, *all)
            });
            let part = self.part(at, envelope);
            let (aside, inset) = if self.layout.is_crowd() { (0.0, 0.0) } else { (ASIDE, INSET) };
            let lane = self.lane(envelope.from, envelope.to, aside, inset);
            let length = lane.start.distance(lane.end);
            let shown_at = match rank {
                None => part,
                Some((rank, all)) => standing_at(at, rank, all, length),
            };
            flights.push(Flight { id, at, envelope, position: lane.start.towards(lane.end, shown_at), part, lane });
        }
        flights
    }

    /// The fraction of the way that a message has covered.
    fn part(&self, at: MessageStatus, envelope: &Envelope) -> f64 {
        match at {
            MessageStatus::Parked => 0.0,
            MessageStatus::Held => 0.5,
            MessageStatus::Travelling(due) => {
                let (gone, whole) = (self.player.now().since(envelope.sent).as_us(), due.since(envelope.sent).as_us());
                (gone as f64 / whole.max(1) as f64).clamp(0.0, 1.0)
            }
        }
    }

    /// Draws the messages. With hundreds of servers, they are dots. Dots and, while the run plays, other messages in
    /// large numbers share one SVG path for each color: a browser moves few large shapes much faster than many small
    /// ones.
    pub(super) fn messages(&self, flights: &[Flight<'_>]) -> Vec<Element> {
        let is_crowd = self.layout.is_crowd();
        let is_swarm = self.player.is_playing() && !self.view.still && flights.len() > DETAILED_MAX;
        let (apart, together): (Vec<_>, Vec<_>) = flights.iter().partition(|flight| {
            let is_plain = is_crowd || is_swarm && matches!(flight.at, MessageStatus::Travelling(_));
            !is_plain || self.is_picked(flight) || self.is_lit(flight)
        });
        let mut kinds: SortedMap<&str, String> = SortedMap::new();
        for Flight { envelope, position, .. } in together {
            // A line of length 0 with round ends is a dot.
            let dots = kinds.entry(look_of(&envelope.message).class).or_default();
            dots.push_str(&format!("M{} {}h0", number(position.x), number(position.y)));
        }
        let size = if is_crowd { "specks" } else { "specks swarm" };
        let kinds = kinds.into_iter().map(|(class, dots)| shape(&format!("{size} {class}"), &dots).key(class));
        kinds.chain(apart.into_iter().map(|flight| self.message(flight))).collect()
    }

    fn is_picked(&self, flight: &Flight<'_>) -> bool {
        self.view.selection == Selection::Message(flight.id)
    }

    fn is_lit(&self, flight: &Flight<'_>) -> bool {
        match &self.view.lit {
            Lit::Messages(pattern) => {
                pattern.matches(flight.envelope.from, flight.envelope.to, &flight.envelope.message)
            }
            _ => false,
        }
    }

    fn message(&self, flight: &Flight<'_>) -> Element {
        let Flight { id, at, envelope, position, part, .. } = flight;
        let look = look_of(&envelope.message);
        let picked = if self.is_picked(flight) { " picked" } else { "" };
        let lit = if self.is_lit(flight) { " lit" } else { "" };
        let (state, words) = match at {
            MessageStatus::Travelling(_) => ("flying", "on its way"),
            MessageStatus::Held => ("held", "held"),
            MessageStatus::Parked => ("parked", "waiting for the sender's disk"),
        };
        let (from, to) = (self.name(envelope.from), self.name(envelope.to));
        let message = element("g")
            .key(id.0.to_string())
            .with("class", format!("message {} {state}{picked}{lit}", look.class))
            .with("data-message", id.0.to_string())
            .with("role", "button")
            .with("tabindex", "-1")
            .with("aria-label", format!("{} from {from} to {to}: {}; {words}.", look.kind, envelope.message))
            .with("transform", translate(*position));
        if self.layout.is_crowd() {
            return message.child(element("circle").with("class", "body").at("r", SPECK));
        }
        let message = message
            .child(element("circle").with("class", "reach").at("r", 18.0))
            .child(element("circle").with("class", "body").at("r", RADIUS));
        if self.view.still { message.child(progress(*part)) } else { message }
    }

    /// Lines from the senders to the messages. They show the direction even in a still picture.
    pub(super) fn trails(&self, flights: &[Flight<'_>]) -> Vec<Element> {
        if flights.len() > DETAILED_MAX {
            return Vec::new();
        }
        let trail = |flight: &Flight<'_>| {
            let class = format!("trail {}", look_of(&flight.envelope.message).class);
            line(&class, flight.lane.start, flight.position).key(flight.id.0.to_string())
        };
        flights.iter().filter(|flight| flight.at != MessageStatus::Parked).map(trail).collect()
    }

    // ---- labels

    /// Labels for as many messages as possible. No label overlaps another label, a node or a message.
    pub(super) fn labels(&self, flights: &[Flight<'_>]) -> Vec<Element> {
        let nodes = self.player.world().node_ids().map(|node| self.layout.area_of(node));
        let bodies = flights.iter().map(|flight| Area::around(flight.position, (2.0 * RADIUS, 2.0 * RADIUS)));
        let mut taken: Vec<Area> = nodes.chain(bodies).collect();
        let mut labels = Vec::new();
        let is_picked = |flight: &&Flight<'_>| self.is_picked(flight);
        // Heartbeats and acknowledgments get labels only in a quiet moment.
        let is_news = |flight: &&Flight<'_>| flights.len() <= 2 || look_of(&flight.envelope.message).class != "ack";
        let news: Vec<_> = flights.iter().filter(|flight| !is_picked(flight)).filter(is_news).collect();
        let few = if news.len() <= LABELS_MAX { news } else { Vec::new() };
        for flight in flights.iter().filter(is_picked).chain(few) {
            let says = words_for(&flight.envelope.message);
            let size = (breadth(&says) as f64 * CHARACTER + 14.0, LABEL_HEIGHT);
            let free = self.beside(flight, size).find(|area| self.is_free(*area, &taken));
            if let Some(area) = free {
                taken.push(area.grown(2.0));
                labels.push(label(flight, area, &says));
            }
        }
        labels
    }

    /// Candidate positions for a label, best first: on both sides of the link, ahead, behind, and at the corners.
    fn beside(&self, flight: &Flight<'_>, size: (f64, f64)) -> impl Iterator<Item = Area> {
        let (ux, uy) = flight.lane.direction;
        let Point { x, y } = flight.position;
        let reach = (RADIUS + 3.0 + size.0 / 2.0, RADIUS + 3.0 + size.1 / 2.0);
        let times = |reach: f64, part: f64| if part.abs() < 1e-6 { f64::MAX } else { reach / part.abs() };
        let along = [(-uy, ux), (uy, -ux), (ux, uy), (-ux, -uy)].map(move |(dx, dy)| {
            let far = times(reach.0, dx).min(times(reach.1, dy));
            Point { x: x + dx * far, y: y + dy * far }
        });
        let aside = size.0 / 2.0 - 10.0;
        let corners = [(1.0, 1.0), (-1.0, 1.0), (1.0, -1.0), (-1.0, -1.0)]
            .map(move |(dx, dy)| Point { x: x + dx * aside, y: y + dy * reach.1 });
        along.into_iter().chain(corners).map(move |middle| Area::around(middle, size))
    }

    fn is_free(&self, area: Area, taken: &[Area]) -> bool {
        let Area { middle: Point { x, y }, half } = area;
        let is_inside = x - half.0 > 2.0
            && x + half.0 < self.layout.width - 2.0
            && y - half.1 > 2.0
            && y + half.1 < self.layout.height - 2.0;
        is_inside && !taken.iter().any(|other| other.overlaps(area))
    }

    // ---- lost messages

    /// Marks the positions where messages were lost a moment ago.
    pub(super) fn flashes(&self) -> Vec<Element> {
        let (now, afterglow) = (self.player.now(), self.afterglow());
        let recent =
            self.player.trace().iter().rev().take_while(|entry| now.since(entry.time) < afterglow.max(DROPPED_SHOWN));
        let recent = recent.filter(|entry| is_dropped(entry) || now.since(entry.time) < afterglow);
        recent.take(400).filter_map(|entry| self.flash(entry)).take(40).collect()
    }

    fn flash(&self, entry: &TraceEntry) -> Option<Element> {
        let TraceEvent::Lost { id, from, to, message, .. } = &entry.what else { return None };
        let lane = self.lane(*from, *to, ASIDE, INSET);
        // A message that was lost at once is marked in the middle, where no server covers the mark.
        let part = self.part_when_lost(*id, entry).filter(|part| *part > 0.0).unwrap_or(0.5);
        let (look, is_dropped) = (look_of(message), is_dropped(entry));
        let freshness = if is_dropped { 1.0 } else { self.freshness(self.player.now().since(entry.time)).max(0.3) };
        let mark = element("g")
            .key(format!("lost{}", id.0))
            .with("class", format!("lost {}", look.class))
            .with("transform", translate(lane.start.towards(lane.end, part)))
            .with("opacity", number(freshness))
            .child(shape("sign", CROSS))
            .children(is_dropped.then(|| {
                element("text").with("text-anchor", "middle").at("y", 22.0).text(format!("{} lost", look.kind))
            }));
        Some(mark)
    }

    /// The fraction of the way that a message had covered when it was lost. None if it was never sent, or more than
    /// 2,000 trace entries ago.
    fn part_when_lost(&self, lost: Sequence, entry: &TraceEntry) -> Option<f64> {
        self.player.trace().iter().rev().take(2_000).find_map(|earlier| match earlier.what {
            TraceEvent::Sent { id, due, .. } if id == lost => {
                let (gone, whole) = (entry.time.since(earlier.time).as_us(), due.since(earlier.time).as_us());
                Some((gone as f64 / whole.max(1) as f64).clamp(0.0, 1.0))
            }
            _ => None,
        })
    }
}

/// Whether the entry is about a message that the user or a lesson has dropped.
fn is_dropped(entry: &TraceEntry) -> bool {
    matches!(entry.what, TraceEvent::Lost { why: Loss::Dropped, .. })
}

/// The position of message number `rank` of `all` messages that stand still on a lane, as a fraction of the lane.
fn standing_at(at: MessageStatus, rank: usize, all: usize, length: f64) -> f64 {
    let apart = (30.0 / length.max(1.0)).min(0.8 / all.max(1) as f64);
    let off = rank as f64 - (all as f64 - 1.0) / 2.0;
    match at {
        MessageStatus::Parked => rank as f64 * apart,
        MessageStatus::Held | MessageStatus::Travelling(_) => 0.55 + off * apart,
    }
}

/// Four dots, filled for each quarter of the way covered.
fn progress(part: f64) -> Element {
    let dot = |quarter: u32| {
        let class = if part * 4.0 > f64::from(quarter) { "full" } else { "empty" };
        element("circle").with("class", class).at("cx", f64::from(quarter) * 6.0 - 9.0).at("cy", 12.0).at("r", 2.0)
    };
    element("g").with("class", "progress").children((0..4).map(dot))
}

fn label(flight: &Flight<'_>, area: Area, says: &str) -> Element {
    let look = look_of(&flight.envelope.message);
    let (width, height) = (area.half.0 * 2.0, area.half.1 * 2.0);
    element("g")
        .key(flight.id.0.to_string())
        .with("class", format!("label {}", look.class))
        .with("transform", translate(Point { x: area.middle.x - area.half.0, y: area.middle.y }))
        .child(element("rect").at("y", -height / 2.0).at("width", width).at("height", height).at("rx", height / 2.0))
        .child(element("text").at("x", width / 2.0).with("dy", "4.2").text(says))
}

#[cfg(test)]
mod tests {
    use kvs_core::catalog;
    use kvs_core::server::Traffic;
    use kvs_core::time::Time;
    use kvs_core::zoo::Architecture;
    use kvs_sim::{Input, Recording};

    use super::*;
    use crate::command::Command;
    use crate::picture::scene::{SceneState, scene};
    use crate::player::Player;

    #[test]
    fn in_large_clusters_all_messages_but_the_selected_one_are_dots() {
        let store = catalog::find("replicated").expect("a store");
        let mut player = Player::new(Recording::new(Architecture { servers: 100, ..store.architecture() }, 1));
        let traffic = Traffic { every: Span::from_ms(50), keys: 5, reads_percent: 50 };
        for command in [Command::Input(Input::Traffic(Some(traffic))), Command::Seek(Time::from_us(1_500_000))] {
            let _changes = player.apply(command).expect("it is valid");
        }
        let envelopes = player.world().in_flight();
        let (picked, _, _) = *envelopes.first().expect("a message is in flight");
        let layout = Layout::new(player.architecture(), 850.0, 500.0);
        let drawn = |selection: Selection| {
            let mut text = String::new();
            scene(&player, &layout, SceneState { selection, ..SceneState::default() }).print(&mut text);
            (text.matches("h0").count(), text.matches("data-message").count())
        };
        assert_eq!(drawn(Selection::Nothing), (envelopes.len(), 0));
        assert_eq!(drawn(Selection::Message(picked)), (envelopes.len() - 1, 1));
    }

    #[test]
    fn many_messages_can_be_selected_only_while_the_run_is_paused() {
        let mut architecture = catalog::find("replicated").expect("a store").architecture();
        for (name, value) in [("gossip-interval", "5ms"), ("latency-max", "900ms")] {
            architecture.set(name, value).expect("it is valid");
        }
        let mut player = Player::new(Recording::new(architecture, 1));
        let traffic = Traffic { every: Span::from_ms(50), keys: 5, reads_percent: 50 };
        for command in [Command::Input(Input::Traffic(Some(traffic))), Command::Seek(Time::from_us(1_500_000))] {
            let _changes = player.apply(command).expect("it is valid");
        }
        let layout = Layout::new(player.architecture(), 850.0, 500.0);
        let drawn = |player: &Player| {
            let mut text = String::new();
            scene(player, &layout, SceneState::default()).print(&mut text);
            (text.matches("data-message").count() > DETAILED_MAX, text.contains("swarm"))
        };
        assert_eq!(drawn(&player), (true, false));
        let _changes = player.apply(Command::TogglePlay).expect("it is valid");
        assert_eq!(drawn(&player), (false, true));
    }

    #[test]
    fn the_sample_has_messages_of_all_ages_and_is_stable() {
        let drawn =
            |all: usize| -> Vec<u64> { (0..10_000).filter(|id| is_drawn(Sequence(*id), all, MESSAGES_MAX)).collect() };
        let some = drawn(10_000);
        assert!(some.len().abs_diff(MESSAGES_MAX) <= MESSAGES_MAX / 10, "{}", some.len());
        let of_age = |tenth: u64| some.iter().filter(|id| **id / 1_000 == tenth).count();
        assert!((0..10).all(|tenth| of_age(tenth).abs_diff(MESSAGES_MAX / 10) <= MESSAGES_MAX / 20), "{some:?}");
        let later = drawn(10_100);
        assert!(later.iter().all(|id| some.contains(id)) && some.len() - later.len() <= 4, "{}", later.len());
        assert_eq!(drawn(MESSAGES_MAX).len(), 10_000, "few are all drawn");
    }
}
