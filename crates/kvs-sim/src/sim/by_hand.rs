//! A run in which the user is the network: messages wait at their receivers until she delivers them.
//!
//! Such a run advances in *moves*. A move is a few inputs at an instant of their own, and all that follows from them
//! happens at that instant, too: disks sync at once, and messages that aren't worth a move arrive at once. That is
//! part of the simulation, so the recording has only the user's own moves.

use alloc::borrow::Cow;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::message::{Message, Routine, Timer};
use kvs_process::process::{NodeId, Server};
use kvs_process::status::{Field, ServerRole, StatusSnapshot, Wait};
use kvs_process::store::Node;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::{Span, Time};

use super::Sim;
use crate::world::{Envelope, MessageStatus, Observer, World};
use crate::{Fate, Input, WorkMeter};

/// The time between two moves. It gives each move its own instant, but is too short for timers to expire.
pub const TICK: Span = Span::from_us(10);
/// How far [`Sim::next_change`] looks ahead.
pub const WAIT_MAX: Span = Span::from_secs(10);
/// The most work for that, because the user is waiting.
const WAIT_WORK_MAX: u64 = 20_000;
/// A timer may repeat a message for as long as time passes. Once this many copies are waiting, further ones are lost.
const COPIES_MAX: usize = 2;
/// A failure detector may need a few rounds of silence before it suspects a server.
const FIRINGS_MAX: usize = 4;

/// A message that the user may deliver.
#[derive(Clone, Copy)]
pub struct WaitingMessage<'a> {
    /// The ID of its newest copy.
    pub id: Sequence,
    /// The message.
    pub envelope: &'a Envelope,
    /// How many identical messages are waiting, including this one.
    pub copies: usize,
    /// Whether it belongs to the [newest round](Sim::newest_round).
    pub is_newest: bool,
}

/// A timer that is worth a move.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Timeout {
    /// The server or client on which the timer is set.
    pub node: NodeId,
    /// The name of the timer.
    pub timer: Cow<'static, str>,
    /// Whether the node uses the timer to notice that another one is silent.
    pub detects_failure: bool,
    /// The move that makes the timer expire.
    pub inputs: Vec<Input>,
}

/// The reason why a message is sent.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Occasion {
    /// A timer fires, or a periodic message arrives.
    Routine,
    Other,
}

impl Sim {
    /// Whether the user is the network: see [`Input::ByHand`].
    pub fn is_by_hand(&self) -> bool {
        self.by_hand_since.is_some()
    }

    /// Returns the messages that the user may deliver, oldest first. As in a puzzle, identical messages count as one,
    /// and those for a server that is down only come back when it restarts.
    pub fn waiting_messages(&self) -> Vec<WaitingMessage<'_>> {
        let mut messages: Vec<WaitingMessage<'_>> = Vec::new();
        for (id, envelope) in held(&self.world).filter(|(_, envelope)| self.world.is_up(envelope.to)) {
            let is_copy = |older: &mut WaitingMessage<'_>| older.envelope.is_copy_of(envelope);
            let older = messages.extract_if(.., is_copy).next();
            messages.push(WaitingMessage {
                id,
                envelope,
                copies: 1 + older.map_or(0, |older| older.copies),
                is_newest: false,
            });
        }

        // The messages that were on their way when time stopped are one round.
        let round_of = |message: &WaitingMessage<'_>| {
            let is_running = !self.world.is_paused(message.envelope.to);
            is_running.then(|| message.envelope.sent.max(self.by_hand_since.unwrap_or(Time::ZERO)))
        };
        let newest = messages.iter().filter_map(round_of).max();
        for message in &mut messages {
            message.is_newest = newest.is_some() && round_of(message) == newest;
        }
        messages
    }

    /// Returns the move that delivers the waiting messages that were sent last. Older ones stay, because the user has
    /// passed them over, unless they are ahead of a new one on a FIFO link.
    pub fn newest_round(&self) -> Vec<Input> {
        let mut newest = self.waiting_messages();
        newest.retain(|message| message.is_newest);
        let is_due = |(id, envelope): &(Sequence, &Envelope)| {
            newest.iter().any(|message| {
                let is_on_same_link = envelope.from == message.envelope.from && envelope.to == message.envelope.to;
                *id == message.id || (is_on_same_link && *id < message.id && self.world.would_overtake(message.id))
            })
        };
        let due = held(&self.world).filter(is_due);
        due.map(|(id, _)| Input::message(id, Fate::Deliver)).collect()
    }

    /// Returns the timer that is worth a move at a node: its failure detector, or else the next timer whose expiry
    /// would change something.
    pub fn timeout(&self, node: NodeId) -> Option<Timeout> {
        if self.world.is_paused(node) || self.is_proxy(node) {
            return None;
        }
        let detector = self.world.node(node).status().timer.map(|(name, _)| name);
        let is_detector = |timer: &Timer| detector == Some(&timer.name());
        let mut timers: Vec<Timer> = self.world.timers(node).into_iter().map(|(timer, _)| timer).collect();
        timers.sort_by_key(|timer| !is_detector(timer));

        timers.iter().find_map(|timer| {
            let fire = Input::Fire {
                node,
                timer: timer.name().as_ref().into(),
            };
            let firings_max = if is_detector(timer) { FIRINGS_MAX } else { 1 };
            let mut moves = (1..=firings_max).map(|firings| vec![fire.clone(); firings]);
            let effective = moves.find(|inputs| self.is_changed_by(inputs));
            Some(Timeout {
                node,
                timer: timer.name(),
                detects_failure: is_detector(timer) || !timer.label().reason.is_empty(),
                inputs: effective.or_else(|| is_detector(timer).then(|| vec![fire]))?,
            })
        })
    }

    fn is_changed_by(&self, inputs: &[Input]) -> bool {
        let mut after = self.clone();
        let is_possible = inputs.iter().all(|input| after.apply(input, &mut ()).is_ok());
        after.advance_to(self.world.now(), &mut ());
        is_possible && after.has_news_since(self)
    }

    /// Returns the next instant at which a node changes visibly, or a new message begins to wait. If there is none in
    /// the next ten seconds, returns their end.
    pub fn next_change(&self) -> Time {
        let end = self.world.now() + WAIT_MAX;
        let mut work = WorkMeter::default();
        let mut sim = self.clone();
        while let Some(next) = sim.next_moment().filter(|next| next.time < end) {
            let before = sim.clone();
            sim.advance_to(next.time, &mut ());
            work.add_events(sim.world.events() - before.world.events(), &sim.world);
            if sim.has_news_since(&before) || work.spent() > WAIT_WORK_MAX {
                return next.time;
            }
        }
        end
    }

    /// Whether a picture of `other` would show the same: the state of each node, and the messages that matter.
    pub(crate) fn looks_like(&self, other: &Self) -> bool {
        let is_alike = |node| {
            let [one, other] = [&self.world, &other.world];
            one.is_up(node) == other.is_up(node) && !looks_different(node, one.node(node), other.node(node))
        };
        let has_messages_of = |one: &World, other: &World| {
            let mut messages = other.unhandled().filter(|envelope| !envelope.message.is_periodic());
            messages.all(|message| one.unhandled().any(|copy| copy.is_copy_of(message)))
        };
        self.world.node_ids().all(is_alike)
            && has_messages_of(&self.world, &other.world)
            && has_messages_of(&other.world, &self.world)
    }

    fn has_news_since(&self, before: &Self) -> bool {
        let is_new = |(_, envelope): (_, &Envelope)| held(&before.world).all(|(_, old)| !old.is_copy_of(envelope));
        let has_changed = |node| looks_different(node, before.world.node(node), self.world.node(node));
        held(&self.world).any(is_new) || self.world.node_ids().any(has_changed)
    }

    /// Makes the user the network, unless she already is.
    pub(super) fn begin_by_hand(&mut self, observer: &mut dyn Observer) {
        if self.is_by_hand() {
            return;
        }
        self.by_hand_since = Some(self.world.now());
        self.world.set_instant_and_reliable(true);

        let mut traveling = self.world.in_flight();
        traveling.retain(|(_, status, _)| matches!(status, MessageStatus::Traveling(_)));
        let ids: Vec<Sequence> = traveling.into_iter().map(|(id, ..)| id).collect();
        for id in ids {
            self.hold_or_pass(id, Occasion::Routine, observer);
        }
    }

    /// Sends the waiting messages on their way, except for those that a rule holds.
    pub(super) fn end_by_hand(&mut self, observer: &mut dyn Observer) {
        if self.by_hand_since.take().is_none() {
            return;
        }
        self.world.set_instant_and_reliable(false);

        let is_free = |(_, envelope): &(_, &Envelope)| {
            let mut rules = self.hold_rules();
            !rules.any(|pattern| pattern.matches(envelope.from, envelope.to, &envelope.message))
        };
        let ids: Vec<Sequence> = held(&self.world).filter(is_free).map(|(id, _)| id).collect();
        for id in ids {
            self.world.release_message(id, observer);
        }
    }

    /// Lets the messages that wait on cut links run into their cuts.
    pub(super) fn lose_cut_messages(&mut self) {
        let is_cut = |(_, envelope): &(_, &Envelope)| self.world.is_cut(envelope.from, envelope.to);
        let ids: Vec<Sequence> = held(&self.world).filter(is_cut).map(|(id, _)| id).collect();
        for id in ids {
            self.world.hurry_message(id);
        }
    }

    /// Decides whether a message that is traveling waits for the user, or gets to the end of its link at once.
    pub(super) fn hold_or_pass(&mut self, id: Sequence, occasion: Occasion, observer: &mut dyn Observer) {
        let messages = self.world.in_flight();
        let Some((_, _, envelope)) = messages.into_iter().find(|(other, ..)| *other == id) else {
            return;
        };
        let is_routine = occasion == Occasion::Routine;
        let copies = held(&self.world)
            .filter(|(_, other)| other.is_copy_of(envelope))
            .count();

        if self.leaves_no_choice(envelope) || (is_routine && self.is_idle(envelope)) {
            self.world.hurry_message(id);
        } else if is_routine && copies >= COPIES_MAX {
            self.world.drop_message(id, observer);
        } else {
            self.world.hold_message(id);
        }
    }

    /// Whether a message stays on its server, can only be lost, or only helps a request or a reply to find its way.
    fn leaves_no_choice(&self, envelope: &Envelope) -> bool {
        let Envelope { from, to, .. } = *envelope;
        let is_from_proxy = self.is_proxy(from);
        let is_redirect = matches!(envelope.message, Message::Redirect { .. });
        from == to || !self.world.is_up(to) || self.world.is_cut(from, to) || is_from_proxy || is_redirect
    }

    fn is_proxy(&self, node: NodeId) -> bool {
        self.world.node(node).status().role == Some(ServerRole::Proxy)
    }

    /// Whether a message is background traffic that would leave its receiver as it is, as most heartbeats do.
    fn is_idle(&self, Envelope { from, to, message, .. }: &Envelope) -> bool {
        // The requests for votes may be periodic, but an election is never in the background.
        let is_candidate = |node: &NodeId| self.world.node(*node).status().votes.is_some();
        message.label().look().routine != Routine::Never
            && ![from, to].into_iter().any(is_candidate)
            && !looks_different(
                *to,
                self.world.node(*to),
                &self.world.after_receiving(*from, *to, message),
            )
    }
}

/// Iterates over the messages that are held, oldest first.
fn held(world: &World) -> impl Iterator<Item = (Sequence, &Envelope)> {
    let messages = world.in_flight().into_iter();
    messages.filter_map(|(id, status, envelope)| (status == MessageStatus::Held).then_some((id, envelope)))
}

fn looks_different(id: NodeId, before: &Arc<Node>, after: &Arc<Node>) -> bool {
    // A node is copied when it takes a step, so most comparisons end here.
    !Arc::ptr_eq(before, after) && Appearance::of(id, before) != Appearance::of(id, after)
}

/// The parts of a node's state that it shows to people.
#[derive(PartialEq)]
struct Appearance {
    status: Option<StatusSnapshot>,
    fields: Vec<Field>,
    rumors: usize,
    values: Option<Vec<String>>,
    waits: Option<Vec<Wait>>,
    is_idle_client: bool,
}

impl Appearance {
    fn of(id: NodeId, node: &Node) -> Self {
        let status = node.status();
        Self {
            fields: node.status().into_fields(),
            rumors: status.spreading,
            status: status.snapshot(),
            values: node.as_server().map(Server::lines),
            waits: match node {
                Node::Server(server) => Some(server.waits(id)),
                _ => None,
            },
            is_idle_client: node.as_client().is_some_and(ClientNode::is_idle),
        }
    }
}
