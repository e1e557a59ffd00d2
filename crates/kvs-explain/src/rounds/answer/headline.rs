//! Words what the nodes get and send in a move. It names messages by their pills.

use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::message::Tone;
use kvs_process::model::{Outcome, Request};
use kvs_process::process::NodeId;
use kvs_sim::words::list;

use super::reaction::Reaction;
use crate::events::{ClientReport, Transmission};
use crate::narrator::{Narrator, join, requests};
use crate::rounds::pills::pill_of;

/// A clause names at most this many different messages.
const PILLS_MAX: usize = 2;
/// If all reactions would take more characters than this, the headline tells only the most important one.
const LEN_MAX: usize = 110;

pub(super) struct HeadlineWriter<'a> {
    pub narrator: &'a Narrator<'a>,
    /// The user's recent requests.
    pub requests: &'a [Arc<Request>],
}

impl HeadlineWriter<'_> {
    /// Tells the reactions in a sentence each. Nodes that do the same share their sentence.
    pub(super) fn write(&self, reactions: &[Reaction<'_>], lead: NodeId) -> String {
        let mut groups: Vec<(&Reaction<'_>, Vec<NodeId>)> = Vec::new();
        for reaction in reactions {
            let deeds = self.deeds(reaction, Number::Singular);
            let is_alike = |(first, _): &&mut (&Reaction<'_>, _)| self.deeds(first, Number::Singular) == deeds;
            match groups.iter_mut().find(is_alike) {
                Some((_, nodes)) => nodes.push(reaction.node),
                None => groups.push((reaction, vec![reaction.node])),
            }
        }

        let sentence = |(reaction, nodes): &(&Reaction<'_>, Vec<NodeId>)| {
            let deeds = self.deeds(reaction, Number::of(nodes));
            self.result(reaction)
                .unwrap_or_else(|| format!("{} {deeds}.", self.name_all(nodes)))
        };
        // A step without messages is only worth a sentence if nothing else happens.
        let is_telling = |(reaction, _): &&(&Reaction<'_>, Vec<NodeId>)| {
            let has_messages = !reaction.received.is_empty() || !reaction.sent.is_empty();
            has_messages || reaction.has_timed_out() || self.result(reaction).is_some()
        };
        let all = join(groups.iter().filter(is_telling).map(sentence));
        if (1..=LEN_MAX).contains(&all.chars().count()) {
            return all;
        }
        groups.retain(|(_, nodes)| nodes.contains(&lead));
        join(groups.iter().map(sentence))
    }

    fn name_all(&self, nodes: &[NodeId]) -> String {
        if nodes.iter().all(|node| self.narrator.config.is_server(*node)) {
            self.narrator.name_all(nodes)
        } else {
            self.narrator.name_nodes(nodes)
        }
    }

    /// Says how a client's request has ended, if it has.
    fn result(&self, reaction: &Reaction<'_>) -> Option<String> {
        let name = self.narrator.name(reaction.node);
        reaction.reports().find_map(|report| match report {
            ClientReport::Returned(_, Outcome::Maybe) if reaction.received.is_empty() => {
                Some(format!("{name} gives up: the outcome of the write is unknown."))
            }
            ClientReport::Returned(id, outcome) => {
                let request = self.requests.iter().find(|request| request.id == *id);
                Some(requests::outcome(name, request.map(|request| &request.op), outcome) + ".")
            }
            ClientReport::Called(_) | ClientReport::Noticed(_) => None,
        })
    }

    /// Returns the predicate of a sentence about a reaction: what the node gets, and what it sends.
    fn deeds(&self, reaction: &Reaction<'_>, number: Number) -> String {
        let mut clauses = Vec::new();
        if !reaction.received.is_empty() {
            let messages = self.list_messages(&reaction.received, "from", |received| received.from);
            clauses.push(format!("{} {messages}", number.verb("get")));
        } else if reaction.has_timed_out() {
            clauses.push(format!("{} out", number.verb("time")));
        }

        match (&reaction.received[..], &reaction.sent[..]) {
            (_, []) if clauses.is_empty() => clauses.push(format!("{} a step", number.verb("take"))),
            (_, []) => {}
            ([received], [sent]) if is_answer(sent, received) => {
                clauses.push(format!("{} {}", number.verb("answer"), quote(sent)));
            }
            (_, sent) => {
                let messages = self.list_messages(sent, "to", |sent| sent.to);
                clauses.push(format!("{} {messages}", number.verb("send")));
            }
        }
        clauses.join(", and ")
    }

    /// Lists messages with their other ends: `“yes” from Tokyo and Lima`.
    fn list_messages(&self, messages: &[&Transmission], preposition: &str, end: fn(&Transmission) -> NodeId) -> String {
        let mut pills: Vec<(String, Vec<NodeId>)> = Vec::new();
        for message in messages {
            let pill = quote(message);
            match pills.iter_mut().find(|(other, _)| *other == pill) {
                Some((_, nodes)) if nodes.contains(&end(message)) => {}
                Some((_, nodes)) => nodes.push(end(message)),
                None => pills.push((pill, vec![end(message)])),
            }
        }
        if pills.len() > PILLS_MAX {
            let most_telling = messages.iter().rev().max_by_key(|sent| pill_of(&sent.message).rank);
            let pill = most_telling.map(|sent| quote(sent)).unwrap_or_default();
            return format!("{pill} and {} other messages", messages.len() - 1);
        }
        if let [(first, nodes), (second, others)] = &pills[..]
            && nodes == others
        {
            return format!("{first} and {second} {preposition} {}", self.name_all(nodes));
        }
        let phrase = |(pill, nodes): &(String, Vec<NodeId>)| format!("{pill} {preposition} {}", self.name_all(nodes));
        list(pills.iter().map(phrase).collect())
    }
}

/// The grammatical number of a subject.
#[derive(Clone, Copy)]
enum Number {
    Singular,
    Plural,
}

impl Number {
    fn of(nodes: &[NodeId]) -> Self {
        if nodes.len() == 1 { Self::Singular } else { Self::Plural }
    }

    fn verb(self, stem: &str) -> String {
        match self {
            Self::Singular => format!("{stem}s"),
            Self::Plural => stem.to_string(),
        }
    }
}

/// Whether a message answers another. A yes or a no asks for nothing, so what follows it is a new matter.
fn is_answer(sent: &Transmission, received: &Transmission) -> bool {
    sent.to == received.from && pill_of(&received.message).tone == Tone::Neutral
}

pub(super) fn quote(sent: &Transmission) -> String {
    format!("“{}”", pill_of(&sent.message).text)
}
