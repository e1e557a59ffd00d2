//! The moves that a puzzle offers in a position.

use kvs_draw::figure::{Offer, WaitingMessage};
use kvs_process::message::Call;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;
use kvs_sim::moves::{MessageInfo, MessageName, MoveInput, Play};
use kvs_sim::schedule::{AllowedMove, SceneButton, Statement};
use kvs_sim::world::Envelope;
use kvs_sim::{Fate, Input};

use super::Puzzle;

impl Puzzle {
    /// Returns the buttons that work in a position.
    pub(super) fn offers(&self, play: &Play) -> Vec<Offer> {
        let (world, store) = (play.runner().world(), play.runner().config());
        let mut offers = Vec::new();
        for AllowedMove { timer, nodes } in &self.front.allowed {
            let is_allowed =
                |node: &NodeId| if nodes.is_empty() { store.is_server(*node) } else { nodes.contains(node) };
            for node in world.node_ids().filter(is_allowed).filter(|node| world.is_up(*node)) {
                let (label, action) = match timer {
                    Some((timer, label)) => {
                        let set = world.timers(node).into_iter().map(|(set, _)| set).chain(world.node(node).actions());
                        if !set.into_iter().any(|set| set.name().eq_ignore_ascii_case(timer)) {
                            continue;
                        }
                        (label.clone(), MoveInput::Input(Input::Fire { node, timer: timer.clone() }))
                    }
                    None => ("reboot".into(), MoveInput::Reboot(node)),
                };
                offers.push(Offer { node: Some(node), label, action });
            }
        }
        offers.extend(self.front.buttons.iter().filter_map(|button| offer(button, play)));
        offers
    }

    /// Returns the messages that the reader may deliver, oldest first. Of equal ones, that is the newest.
    pub(super) fn deliverable<'a>(&self, play: &'a Play) -> Vec<(Sequence, &'a Envelope, &'a MessageInfo)> {
        let mut found: Vec<(Sequence, &Envelope, &MessageInfo)> = Vec::new();
        for (id, envelope, sent) in play.waiting().rev() {
            let is_equal = |other: &Envelope| {
                (other.from, other.to, &other.message) == (envelope.from, envelope.to, &envelope.message)
            };
            let is_hidden = self.front.hidden.contains(&sent.name.kind);
            if !is_hidden && play.runner().world().is_up(envelope.to) && !found.iter().any(|(_, it, _)| is_equal(it)) {
                found.push((id, envelope, sent));
            }
        }
        found.reverse();
        found
    }

    /// Describes the messages that the reader may deliver. It delivers each in a copy of the run, to see what happens.
    pub(super) fn inbox(&self, play: &Play) -> Vec<WaitingMessage> {
        let all = self.deliverable(play);
        let describe = |(id, envelope, MessageInfo { name, term }): &(Sequence, &Envelope, &MessageInfo)| {
            let mut later = play.clone();
            later.act(MoveInput::Message(Fate::Deliver, name.clone()));
            let newest = later.moves().last().map(|made| made.id);
            // A message that arrives by itself, such as a reply to a person, is a further input.
            let delivery = Input::Message { id: *id, fate: Fate::Deliver };
            let is_last = later.runner().inputs().last().is_some_and(|(_, input)| *input == delivery);
            let is_silent = is_last && later.waiting().all(|(.., sent)| Some(sent.name.origin) != newest);
            let is_like = |other: &MessageName| (other.from, other.to, &other.kind) == (name.from, name.to, &name.kind);
            WaitingMessage {
                id: *id,
                name: name.clone(),
                words: envelope.message.label().text(),
                term: *term,
                is_ignored: is_silent && state(play, name.to) == state(&later, name.to),
                is_answered: self.answer(&later).is_some(),
                is_superseded: all.iter().any(|(other, _, sent)| other > id && is_like(&sent.name)),
            }
        };
        all.iter().map(describe).collect()
    }

    /// Returns the move that delivers the answer to the message of the last move, if there is one.
    pub(super) fn answer(&self, play: &Play) -> Option<MoveInput> {
        let last = play.moves().last()?;
        let MoveInput::Message(Fate::Deliver, asked) = &last.action else { return None };
        let new = self.deliverable(play).into_iter().map(|(.., sent)| &sent.name).filter(|name| name.origin == last.id);
        match new.collect::<Vec<_>>()[..] {
            [only] if (only.from, only.to) == (asked.to, asked.from) => {
                Some(MoveInput::Message(Fate::Deliver, only.clone()))
            }
            _ => None,
        }
    }
}

/// Returns the whole state of a node as text.
fn state(play: &Play, node: NodeId) -> String {
    format!("{:?}", play.runner().world().node(node))
}

/// Returns the move of a button, if it works now. A person sends a write only once, unless it is refused. Without a
/// server, the request goes to the leader of the latest term.
pub(super) fn offer(SceneButton { label, statements }: &SceneButton, play: &Play) -> Option<Offer> {
    match &statements[..] {
        [Statement::Call { client, call, .. }] => {
            let mut own = play.runner().history().operations().iter().filter(|it| it.client() == *client);
            let is_done = own.any(|it| *it.op() == call.op && call.op.is_write() && it.is_answered());
            let call = Call { op: call.op.clone(), to: call.to.or_else(|| play.leader()) };
            (play.is_idle(*client) && !is_done).then(|| Offer {
                node: Some(*client),
                label: label.clone().unwrap_or_else(|| call.op.to_string()),
                action: MoveInput::Input(Input::Call { client: *client, call: call.into() }),
            })
        }
        [Statement::Act(input)] => {
            let action = MoveInput::Input(input.clone());
            play.clone().act(action.clone()).then(|| Offer {
                node: None,
                label: label.clone().unwrap_or_default(),
                action,
            })
        }
        _ => None,
    }
}
