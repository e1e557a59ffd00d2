//! Writes the caption of a single [move](crate::moves), such as a delivery or a timeout, by comparing the run before
//! and after it.
//!
//! A caption starts with the cause ("S2 gets `ping 7` from S1"). It goes on with how each server [`changes`] and what
//! it sends, and ends with the replies that clients get. The same parts make up the [`short_forms`] that a long story
//! prints in place of the full caption.

mod changes;
mod short_forms;

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::client::{GAVE_UP, RETRIED};
use kvs_process::message::Message;
use kvs_process::model::Outcome;
use kvs_process::process::{Mark, NodeId};
use kvs_process::status::{ServerStatus, Term};
use kvs_process::store::{ClusterConfig, Names};

use super::words::{CONTENT_MAX, capitalize, debug_text, join_clauses, term_words};
use crate::moves::{MessageName, MoveInput, Play};
use crate::words::list;
use crate::{Fate, Input, TraceEntry, TraceEvent, describe_input};

/// Timer names that say too little to be worth mentioning. For these timers, a caption just says "times out".
const GENERIC_TIMERS: [&str; 3] = ["Timer", "Timeout", "Retry"];

/// Describes one move, given the run before and after it.
pub(super) struct MoveCaption<'a> {
    pub(super) action: &'a MoveInput,
    pub(super) before: &'a Play,
    pub(super) after: &'a Play,
    /// The events that happened during the move.
    pub(super) trace: &'a [TraceEntry],
    pub(super) names: &'a Names,
}

/// The event that sets off a move, in the words with which the move's caption begins.
enum MoveCause {
    /// A node does something. `clause` has no subject, as in "times out".
    Node { node: NodeId, clause: String },
    /// A whole sentence about an outside event, such as a lost message.
    External(String),
}

impl MoveCaption<'_> {
    /// Returns the full caption.
    pub(super) fn text(&self) -> String {
        let actor = self.actor();
        // Describe the server that acts in this move first, and then the other servers.
        let others = self.config().server_ids().filter(|server| Some(*server) != actor);
        let mut remaining: Vec<NodeId> = actor.into_iter().chain(others).collect();
        let first_sentence = match self.cause() {
            MoveCause::Node { node, clause } if Some(node) == actor => {
                remaining.retain(|server| *server != node);
                self.describe_server(node, vec![clause])
            }
            MoveCause::Node { node, clause } => format!("{} {clause}", self.names.name(node)),
            MoveCause::External(sentence) => sentence,
        };

        let mut sentences = vec![first_sentence];
        for server in remaining {
            if self.panics(server) || !self.changes(server).is_empty() || self.describe_sends(server).is_some() {
                sentences.push(self.describe_server(server, Vec::new()));
            }
        }
        sentences.extend(self.client_replies());
        sentences.join(". ") + "."
    }

    /// Returns the server that acts in this move: the first node that gets a message, fires a timer or crashes. Returns
    /// `None` if that node is a client.
    pub(super) fn actor(&self) -> Option<NodeId> {
        let node = self.trace.iter().find_map(|entry| match entry.event {
            TraceEvent::Delivered { to: node, .. } | TraceEvent::Fired { node, .. } | TraceEvent::Crashed { node } => {
                Some(node)
            }
            _ => None,
        });
        node.filter(|node| self.config().is_server(*node))
    }

    /// Returns the `Debug` text of the delivered message if its receiver drops log entries, or a server has panicked.
    pub(super) fn unusual_message(&self) -> Option<String> {
        let (to, message) = self.trace.iter().find_map(|entry| match &entry.event {
            TraceEvent::Delivered { to, message, .. } => Some((*to, message)),
            _ => None,
        })?;
        let drops_entries = match (status(self.before, to).snapshot(), status(self.after, to).snapshot()) {
            (Some(before), Some(after)) => !after.log_changes(&before).dropped.is_empty(),
            _ => false,
        };
        let has_panicked = self.after.runner().world().first_panic().is_some();
        if drops_entries || has_panicked {
            debug_text(message)
        } else {
            None
        }
    }

    pub(super) fn had_unsynced_writes(&self, server: NodeId) -> bool {
        let disk = self.before.runner().world().disk(server);
        disk.last_write() > disk.durable()
    }

    pub(super) fn config(&self) -> &ClusterConfig {
        self.before.runner().config()
    }

    fn cause(&self) -> MoveCause {
        match self.action {
            MoveInput::Message(Fate::Deliver, name) => MoveCause::Node {
                node: name.to,
                clause: format!("gets {}", self.describe_message(name)),
            },
            MoveInput::Message(fate, name) => {
                let verb = if *fate == Fate::Duplicate {
                    "duplicates"
                } else {
                    "loses"
                };
                let message = self.describe_message(name);
                MoveCause::External(format!(
                    "The network {verb} {message} on its way to {}",
                    self.names.name(name.to)
                ))
            }
            MoveInput::Reboot(node) if self.had_unsynced_writes(*node) => MoveCause::Node {
                node: *node,
                clause: "reboots before its last write is on disk".into(),
            },
            MoveInput::Reboot(node) => MoveCause::Node {
                node: *node,
                clause: "reboots".into(),
            },
            MoveInput::Input(Input::Call { client, call }) => {
                let to = call
                    .to
                    .map(|to| format!(" to {}", self.names.name(to)))
                    .unwrap_or_default();
                MoveCause::Node {
                    node: *client,
                    clause: format!("sends `{}`{to}", call.op),
                }
            }
            MoveInput::Input(Input::Fire { node, .. }) => MoveCause::Node {
                node: *node,
                clause: self.describe_timer(*node),
            },
            MoveInput::Input(input) => MoveCause::External(capitalize(describe_input(
                input,
                self.before.runner().world(),
                self.names,
            ))),
        }
    }

    /// Returns a phrase that names a message and its sender. If the message is from an earlier term than its
    /// receiver's, adds the term in which it was sent.
    fn describe_message(&self, name: &MessageName) -> String {
        let found = self.before.find(name).map(|(id, _)| id);
        let Some((_, envelope, _)) = self.before.waiting().find(|(id, ..)| Some(*id) == found) else {
            return name.kind.clone();
        };
        let from = if name.from == name.to {
            "itself"
        } else {
            self.names.name(name.from)
        };
        let stale_term = self
            .stale_term(name)
            .map(|term| format!(" (sent in {})", term_words(term)));
        format!(
            "{} from {from}{}",
            quote(&envelope.message),
            stale_term.unwrap_or_default()
        )
    }

    /// Returns the term of a message if its receiver is already in a later term.
    fn stale_term(&self, name: &MessageName) -> Option<Term> {
        let (_, info) = self.before.find(name)?;
        let term = info.term?;
        let receiver_term = status(self.before, name.to).term?;
        (term < receiver_term).then_some(term)
    }

    /// Returns what `node` does when its timer fires, as a clause without a subject, such as "times out".
    fn describe_timer(&self, node: NodeId) -> String {
        for entry in self.trace {
            match &entry.event {
                TraceEvent::Marked { mark: RETRIED, .. } => return "gets no reply, and sends the request again".into(),
                TraceEvent::Marked { mark: GAVE_UP, .. } => return "gives up".into(),
                TraceEvent::Fired { timer, .. } if timer.label().is_action => return timer.label().to_string(),
                TraceEvent::Fired { timer, .. } if self.config().is_server(node) => {
                    let name = timer.name();
                    let detects_failures = status(self.before, node)
                        .timer
                        .is_some_and(|(detector, _)| detector == name);
                    if !detects_failures && !GENERIC_TIMERS.contains(&&*name) {
                        return format!("fires its {name} timer");
                    }
                }
                _ => {}
            }
        }
        "times out".into()
    }

    /// Describes what `server` does in this move. The text begins with `clauses`, and goes on to say how the server
    /// changes, what it sends, and why.
    fn describe_server(&self, server: NodeId, mut clauses: Vec<String>) -> String {
        if self.panics(server) {
            clauses.push("fails".into());
        }
        for change in self.changes(server) {
            clauses.push(format!("{} {}", change.verb.singular(), change.object));
        }
        if let Some(sends) = self.describe_sends(server) {
            clauses.push(sends);
        }

        let name = self.names.name(server);
        let mut text = format!("{name} {}{}", join_clauses(&clauses), self.describe_new_fields(server));
        if let Some(reason) = self.reason(server) {
            text += &format!(". {name} says: “{}”", reason.0);
        }
        text
    }

    /// Returns the last [`Mark`] with which a server explains its behavior in this move, such as "ignored a stale
    /// vote". Skips the marks of disabled safety rules, which the story points out separately.
    fn reason(&self, server: NodeId) -> Option<Mark> {
        let config = self.config();
        self.trace.iter().rev().find_map(|entry| match entry.event {
            TraceEvent::Marked { node, mark, .. } if node == server && config.rule_of(mark).is_none() => Some(mark),
            _ => None,
        })
    }

    /// Whether the run's first panic happens at this server during this move.
    fn panics(&self, server: NodeId) -> bool {
        self.before.runner().world().first_panic().is_none()
            && self
                .after
                .runner()
                .world()
                .first_panic()
                .is_some_and(|(failed, _)| *failed == server)
    }

    /// Returns a clause about the messages that `server` sends to other servers, or `None` if it sends none. Messages
    /// to clients are included only if this run delivers them by hand, too.
    fn describe_sends(&self, server: NodeId) -> Option<String> {
        // The trace reports a duplicate as sent, although the network has made it and not the server.
        if matches!(self.action, MoveInput::Message(Fate::Duplicate, _)) {
            return None;
        }

        let holds_clients = self.before.network().holds_clients(self.config());
        let mut messages = Vec::new();
        let mut is_reply = true;
        for entry in self.trace {
            let TraceEvent::Sent { from, to, message, .. } = &entry.event else {
                continue;
            };
            let is_relevant = *from == server && *to != server && (self.config().is_server(*to) || holds_clients);
            if !is_relevant {
                continue;
            }
            is_reply &= matches!(self.action, MoveInput::Message(_, name) if name.from == *to);
            let quoted = quote(message);
            if !messages.contains(&quoted) {
                messages.push(quoted);
            }
        }

        if messages.is_empty() {
            return None;
        }
        let verb = if is_reply { "replies with" } else { "sends" };
        Some(format!("{verb} {}", list(messages)))
    }

    /// Returns a sentence for each request that gets its response in this move.
    fn client_replies(&self) -> impl Iterator<Item = String> {
        self.trace.iter().filter_map(|entry| self.describe_client_reply(entry))
    }

    fn describe_client_reply(&self, entry: &TraceEntry) -> Option<String> {
        let TraceEvent::ToOutside {
            node,
            message: Message::Returned(returned),
        } = &entry.event
        else {
            return None;
        };
        let Outcome::Ok(response) = &returned.outcome else {
            return None;
        };
        let operations = self.after.runner().history().operations();
        let op = operations.iter().find(|operation| operation.id == returned.id)?.op();
        let name = self.names.name(*node);

        if response.refusal().is_some() {
            return Some(format!("{name}'s `{op}` is refused"));
        }
        Some(match response.values() {
            Some([]) => format!("{name}'s `{op}` finds nothing"),
            Some(_) => format!("{name}'s `{op}` returns {response}"),
            None => format!("{name} gets {response}"),
        })
    }
}

fn status(play: &Play, node: NodeId) -> ServerStatus<'_> {
    play.runner().world().node(node).status()
}

/// Puts a message in backticks. A long message is reduced to its kind, unless it is a client's request.
fn quote(message: &Message) -> String {
    let text = message.label().text();
    let is_too_long = text.len() > CONTENT_MAX && message.as_request().is_none();
    if is_too_long {
        format!("`{}`", message.kind())
    } else {
        format!("`{text}`")
    }
}
