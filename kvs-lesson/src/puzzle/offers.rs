//! The methods of [`Puzzle`] that list the moves which the reader can make in a position.
//!
//! There are two kinds. An [`Offer`] is a button that fires a timer, reboots a server or sends a request, as far as the
//! puzzle's header allows. A [`WaitingMessage`] sits in a node's inbox until the reader delivers it.

use kvs_draw::figure::{Offer, WaitingMessage};
use kvs_process::message::Call;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;
use kvs_search::moves::{MessageInfo, MessageName, MoveInput, Play};
use kvs_sim::schedule::{AllowedMove, SceneButton, Statement, TimerButton};
use kvs_sim::world::Envelope;
use kvs_sim::{Fate, Input};

use super::Puzzle;

/// A waiting message that the reader may deliver.
pub(super) struct Deliverable<'a> {
    id: Sequence,
    envelope: &'a Envelope,
    pub(super) info: &'a MessageInfo,
}

impl Puzzle {
    /// Returns the buttons that the reader can press in a position.
    pub(super) fn offers(&self, play: &Play) -> Vec<Offer> {
        let world = play.runner().world();
        let mut offers = Vec::new();
        for allowed in &self.header.allowed_moves {
            offers.extend(world.node_ids().filter_map(|node| node_offer(allowed, node, play)));
        }
        offers.extend(
            self.header
                .buttons
                .iter()
                .filter_map(|button| button_offer(button, play)),
        );
        offers
    }

    /// Returns the messages that the reader may deliver, oldest first. Of identical messages, only the newest is kept.
    pub(super) fn deliverable<'a>(&self, play: &'a Play) -> Vec<Deliverable<'a>> {
        let mut messages: Vec<Deliverable<'a>> = Vec::new();
        for (id, envelope, info) in play.waiting().rev() {
            let is_hidden = self.header.hidden.contains(&info.name.kind);
            if is_hidden || !play.runner().world().is_up(envelope.to) {
                continue;
            }
            if !messages.iter().any(|newer| newer.envelope.is_copy_of(envelope)) {
                messages.push(Deliverable { id, envelope, info });
            }
        }
        messages.reverse();
        messages
    }

    /// Describes the messages that the reader may deliver, and what delivering each of them would do.
    pub(super) fn inbox(&self, play: &Play) -> Vec<WaitingMessage> {
        let messages = self.deliverable(play);
        let mut inbox = Vec::with_capacity(messages.len());
        for &Deliverable { id, envelope, info } in &messages {
            // Deliver the message in a copy of the run, to see what happens.
            let name = &info.name;
            let mut after = play.clone();
            after.act(MoveInput::Message(Fate::Deliver, name.clone()));

            inbox.push(WaitingMessage {
                id,
                name: name.clone(),
                label: envelope.message.label().text(),
                term: info.term,
                is_ignored: caused_no_messages(&after, id) && node_state(play, name.to) == node_state(&after, name.to),
                is_answered: self.reply_delivery(&after).is_some(),
                is_superseded: messages
                    .iter()
                    .any(|other| other.id > id && same_link_and_kind(&other.info.name, name)),
            });
        }
        inbox
    }

    /// If the last move delivered a message, and the only new waiting message is a reply to the sender, returns the
    /// move that delivers this reply.
    pub(super) fn reply_delivery(&self, play: &Play) -> Option<MoveInput> {
        let last = play.moves().last()?;
        let MoveInput::Message(Fate::Deliver, request) = &last.action else {
            return None;
        };

        let mut new_messages = self.deliverable(play);
        new_messages.retain(|message| message.info.name.origin == last.id);
        let [message] = &new_messages[..] else { return None };

        let name = &message.info.name;
        let is_reply = name.from == request.to && name.to == request.from;
        is_reply.then(|| MoveInput::Message(Fate::Deliver, name.clone()))
    }

    /// Returns the available move that best matches `wanted`, which comes from another run.
    ///
    /// An exact match is preferred. Failing that, this accepts a message of the same kind on the same link, or the same
    /// request sent to a different server.
    pub(super) fn closest_move(&self, wanted: &MoveInput, play: &Play) -> Option<MoveInput> {
        if let MoveInput::Message(Fate::Deliver, wanted) = wanted {
            let best = self
                .deliverable(play)
                .into_iter()
                .map(|message| &message.info.name)
                .filter(|name| same_link_and_kind(name, wanted))
                .max_by_key(|name| name.content == wanted.content)?;
            return Some(MoveInput::Message(Fate::Deliver, best.clone()));
        }

        self.offers(play)
            .into_iter()
            .map(|offer| offer.action)
            .filter(|offered| offered == wanted || same_client_and_operation(offered, wanted))
            .max_by_key(|offered| offered == wanted)
    }
}

/// Returns the button that reboots `node` or fires one of its timers, if `allowed` currently applies to that node.
fn node_offer(allowed: &AllowedMove, node: NodeId, play: &Play) -> Option<Offer> {
    let world = play.runner().world();
    let is_allowed = if allowed.nodes.is_empty() {
        play.runner().config().is_server(node)
    } else {
        allowed.nodes.contains(&node)
    };
    if !is_allowed || !world.is_up(node) {
        return None;
    }
    let Some(TimerButton { name, label }) = &allowed.timer else {
        return Some(Offer {
            node: Some(node),
            label: "reboot".into(),
            action: MoveInput::Reboot(node),
        });
    };

    let armed_timers = world.timers(node).into_iter().map(|(timer, _)| timer);
    let can_fire = armed_timers
        .chain(world.node(node).actions())
        .any(|timer| timer.name().eq_ignore_ascii_case(name));
    can_fire.then(|| Offer {
        node: Some(node),
        label: label.clone(),
        action: MoveInput::Input(Input::Fire {
            node,
            timer: name.clone(),
        }),
    })
}

/// Converts a button from the scene's header into a move that the reader can choose. Returns `None` if the button can't
/// be pressed in this position.
pub(super) fn button_offer(button: &SceneButton, play: &Play) -> Option<Offer> {
    match &button.statements[..] {
        [Statement::Call { client, call, .. }] => {
            if !may_send(*client, call, play) {
                return None;
            }
            let call = Call {
                op: call.op.clone(),
                to: call.to.or_else(|| play.leader()),
            };
            Some(Offer {
                node: Some(*client),
                label: button.label.clone().unwrap_or_else(|| call.op.to_string()),
                action: MoveInput::Input(Input::Call {
                    client: *client,
                    call: call.into(),
                }),
            })
        }
        [Statement::Act(input)] => {
            let action = MoveInput::Input(input.clone());
            let is_possible = play.clone().act(action.clone());
            is_possible.then(|| Offer {
                node: None,
                label: button.label.clone().unwrap_or_default(),
                action,
            })
        }
        _ => None,
    }
}

/// Whether `client` may send this request now. A client sends one request at a time, and doesn't repeat a write that
/// has succeeded.
fn may_send(client: NodeId, call: &Call, play: &Play) -> bool {
    let operations = play.runner().history().operations();
    let repeats_write = call.op.is_write()
        && operations
            .iter()
            .any(|earlier| earlier.client() == client && *earlier.op() == call.op && earlier.is_answered());
    play.is_idle(client) && !repeats_write
}

/// Whether the receiver sent nothing when the last move of `play` delivered the message `id`.
fn caused_no_messages(play: &Play, id: Sequence) -> bool {
    // A message that the receiver sent is either still waiting, or has been delivered automatically, as replies to
    // clients can be. In the second case, the run has more inputs after this delivery.
    let delivery = Input::Message {
        id,
        fate: Fate::Deliver,
    };
    let is_last_input = play
        .runner()
        .inputs()
        .last()
        .is_some_and(|(_, input)| *input == delivery);

    let last_move = play.moves().last().map(|made| made.id);
    is_last_input && play.waiting().all(|(.., info)| Some(info.name.origin) != last_move)
}

/// Returns the whole state of a node as text, for comparison.
fn node_state(play: &Play, node: NodeId) -> String {
    format!("{:?}", play.runner().world().node(node))
}

pub(super) fn same_link_and_kind(a: &MessageName, b: &MessageName) -> bool {
    a.from == b.from && a.to == b.to && a.kind == b.kind
}

pub(super) fn same_client_and_operation(a: &MoveInput, b: &MoveInput) -> bool {
    let MoveInput::Input(Input::Call {
        client: client_a,
        call: call_a,
    }) = a
    else {
        return false;
    };
    let MoveInput::Input(Input::Call {
        client: client_b,
        call: call_b,
    }) = b
    else {
        return false;
    };
    client_a == client_b && call_a.op == call_b.op
}
