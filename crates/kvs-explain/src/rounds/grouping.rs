//! Sorts all messages of an episode into groups, each of which could be a round.

use alloc::borrow::Cow;
use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::message::Grouping;
use kvs_process::process::Mark;

use super::lookahead::Lookahead;
use crate::events::{Lateness, Transmission};

/// Messages that would play under one caption.
pub(super) struct Group {
    /// The messages, in the order in which they are sent.
    pub members: Vec<Member>,
    /// Whether its messages take news from server to server, so that only those that achieve something are of interest.
    pub is_spread: bool,
}

/// A message of a group.
#[derive(Clone, Copy)]
pub(super) struct Member {
    /// The index of the message in the log.
    pub message: usize,
    /// Whether it only passes on an earlier message of the group.
    pub is_forwarded: bool,
}

/// The key by which messages are grouped.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    /// One step has sent them, and they are of one kind.
    Broadcast(Option<usize>, Cow<'static, str>),
    /// They answer the messages of this group.
    Replies(usize),
    /// They are of one kind, and each is the reaction of another node to a message of this group.
    Reactions(usize, Cow<'static, str>),
    /// They are about one topic, and are sent after this many actions of the user.
    Topic(usize, String, Arrival),
    /// It is the second copy of a message that has arrived before.
    Duplicate(usize),
}

/// The fate of a message that spreads news.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Arrival {
    Handled(Vec<Mark>),
    Lost,
}

/// Returns the groups, in the order in which their first messages are sent.
pub(super) fn group(lookahead: &Lookahead<'_>) -> Vec<Group> {
    let mut grouper = Grouper {
        lookahead,
        groups: Vec::new(),
        group_of_key: SortedMap::new(),
        group_of_message: Vec::new(),
    };
    for message in 0..lookahead.log.messages.len() {
        grouper.add(message);
    }
    grouper.groups
}

struct Grouper<'a> {
    lookahead: &'a Lookahead<'a>,
    groups: Vec<Group>,
    group_of_key: SortedMap<Key, usize>,
    group_of_message: Vec<usize>,
}

impl Grouper<'_> {
    fn add(&mut self, message: usize) {
        let log = &self.lookahead.log;
        let grouping = log.messages[message].message.label().pill().map(|pill| pill.grouping);
        let forwarded = log
            .cause_of(message)
            .filter(|cause| self.forwards(message, *cause, grouping.as_ref()));

        let group = match forwarded {
            Some(cause) => self.group_of_message[cause],
            None => self.group_for(message, grouping),
        };
        self.group_of_message.push(group);
        self.groups[group].members.push(Member {
            message,
            is_forwarded: forwarded.is_some(),
        });
    }

    fn forwards(&self, message: usize, cause: usize, grouping: Option<&Grouping>) -> bool {
        let sent = &self.lookahead.log.messages[message];
        let received = &self.lookahead.log.messages[cause];
        if is_duplicate(sent) || !self.lookahead.config().is_server(sent.from) {
            return false;
        }
        if let Some(grouping) = grouping {
            return *grouping == Grouping::Forwarding;
        }
        let passes_reply_on = sent.message.as_response().is_some() && received.message.as_response().is_some();
        passes_reply_on || (sent.carries_request() && received.carries_request())
    }

    fn group_for(&mut self, message: usize, grouping: Option<Grouping>) -> usize {
        let is_spread = matches!(grouping, Some(Grouping::Spread(_)));
        let key = self.key(message, grouping);
        let next = self.groups.len();
        let group = *self.group_of_key.entry(key).or_insert(next);
        if group == next {
            self.groups.push(Group {
                members: Vec::new(),
                is_spread,
            });
        }
        group
    }

    fn key(&self, message: usize, grouping: Option<Grouping>) -> Key {
        let log = &self.lookahead.log;
        let sent = &log.messages[message];
        let kind = sent.message.kind();
        if is_duplicate(sent) {
            return Key::Duplicate(message);
        }
        match grouping {
            Some(Grouping::Exchange(topic)) => {
                return Key::Topic(0, format!("{kind} {topic}"), Arrival::Handled(Vec::new()));
            }
            Some(Grouping::Spread(topic)) => {
                return Key::Topic(self.lookahead.actions_until(sent.sent), topic, self.arrival(sent));
            }
            Some(Grouping::Broadcast | Grouping::Forwarding) | None => {}
        }

        let is_reaction = sent.message.as_request().is_none() && log.broadcast_of(message).len() == 1;
        let cause = if is_reaction { log.cause_of(message) } else { None };
        match cause {
            // Each client's reply is a round of its own, even if one round has decided several requests.
            Some(cause) if let Some(id) = sent.message.replied_to() => {
                Key::Reactions(self.group_of_message[cause], format!("{kind} {id}").into())
            }
            Some(cause) if log.is_answer(message) => Key::Replies(self.group_of_message[cause]),
            Some(cause) => Key::Reactions(self.group_of_message[cause], kind),
            None if let Some(id) = sent.message.replied_to() => {
                Key::Broadcast(sent.ancestry.cause, format!("{kind} {id}").into())
            }
            None => Key::Broadcast(sent.ancestry.cause, kind),
        }
    }

    fn arrival(&self, sent: &Transmission) -> Arrival {
        match sent.handled_in() {
            // A server with a log has no conflicts of data to resolve.
            Some(step) if self.lookahead.notes[step].has_log => Arrival::Handled(Vec::new()),
            Some(step) => Arrival::Handled(self.lookahead.log.steps[step].decisions(self.lookahead.config())),
            None => Arrival::Lost,
        }
    }
}

/// Whether the network has copied a message, and the other copy has arrived first.
pub(super) fn is_duplicate(sent: &Transmission) -> bool {
    sent.lateness == Some(Lateness::Duplicate) && !sent.is_retry
}
