//! Writes the caption of a single move, such as a delivery or a timeout, by comparing the run before and after it.
//!
//! A caption starts with the cause ("S2 gets `ping 7` from S1"). It goes on with how each server changes and what it
//! sends, and ends with the replies that clients get. The same parts make up the [`ShortForms`] that a long story
//! prints in place of the full caption.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::client::{GAVE_UP, RETRIED};
use kvs_process::message::Message;
use kvs_process::model::Outcome;
use kvs_process::process::{Mark, NodeId};
use kvs_process::status::{Field, FieldValue, LogEntry, ServerStatus, StatusSnapshot, Term};
use kvs_process::store::{ClusterConfig, Names};

use super::change::{ServerChange, Verb};
use super::data::{abridge, data_lines};
use super::lines::{Countable, MoveEffect, ShortForms};
use super::words::{CONTENT_MAX, capitalize, debug_text, field_words, join_clauses, term_words};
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

/// The start of a caption.
enum MoveCause {
    /// A node does something. `clause` has no subject, as in "times out".
    Node { node: NodeId, clause: String },
    /// A whole sentence about an outside event, such as a lost message.
    External(String),
}

/// The lines of a server's data that a move has added and removed. A changed value shows up in both lists.
struct DataChanges {
    added: Vec<String>,
    removed: Vec<String>,
}

impl MoveCaption<'_> {
    /// Returns the full caption.
    pub(super) fn text(&self) -> String {
        let actor = self.actor();
        // The actor is described first, followed by the other servers.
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
        sentences.extend(self.outcomes());
        sentences.join(". ") + "."
    }

    /// Returns the ways to shorten `text`, the full caption. Faults and messages from old terms are never shortened.
    pub(super) fn short_forms(&self, text: &str) -> ShortForms {
        let is_ordinary = match self.action {
            MoveInput::Message(Fate::Deliver, name) => self.stale_term(name).is_none(),
            MoveInput::Input(Input::Call { .. } | Input::Fire { .. }) => true,
            _ => false,
        };
        if is_ordinary && let MoveCause::Node { node, clause } = self.cause() {
            let cause = format!("{} {clause}", self.names.name(node));
            ShortForms {
                countable: self.countable(&cause, text),
                effects: self.effects(cause),
            }
        } else {
            ShortForms::default()
        }
    }

    /// Returns the first node that gets a message, fires a timer or crashes in this move, if that node is a server.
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

    /// Returns the status fields that the move has added or changed, with their new values.
    pub(super) fn new_fields(&self, server: NodeId) -> Vec<Field> {
        fields_only_in(self.after, self.before, server)
    }

    /// Returns the status fields that the move has removed or changed, with their old values.
    pub(super) fn lost_fields(&self, server: NodeId) -> Vec<Field> {
        fields_only_in(self.before, self.after, server)
    }

    pub(super) fn had_unsynced_writes(&self, server: NodeId) -> bool {
        let disk = self.before.runner().world().disk(server);
        disk.last_write() > disk.durable()
    }

    pub(super) fn config(&self) -> &ClusterConfig {
        self.before.runner().config()
    }

    /// Splits the caption after its cause, so that repetitions of the move can be counted. Returns `None` if the move
    /// is too important for that, because it changes a log, a leader or a value, or completes a request.
    fn countable(&self, cause: &str, text: &str) -> Option<Countable> {
        let generic_cause = match self.action {
            MoveInput::Message(_, MessageName { from, to, kind, .. }) => {
                format!("{} gets `{kind}` from {}", self.names.name(*to), self.names.name(*from))
            }
            MoveInput::Input(Input::Fire { .. }) => cause.into(),
            _ => return None,
        };
        let rest = text.strip_prefix(cause)?.into();

        let config = self.config();
        let is_timer = matches!(self.action, MoveInput::Input(Input::Fire { node, .. }) if config.is_server(*node));
        let changes_only_counters = |server| {
            self.changes(server).iter().all(|change| match change.verb {
                Verb::Enter => true,
                // A tick counter may be nested where `is_counter` can't see it, so a timer may change any data.
                Verb::Have => is_timer || self.data_changes(server).added.iter().all(|line| is_counter(line)),
                _ => false,
            })
        };
        let is_minor = config.server_ids().all(changes_only_counters) && self.outcomes().next().is_none();
        is_minor.then(|| Countable {
            cause: cause.into(),
            generic_cause,
            rest,
            is_timer,
        })
    }

    /// Returns the effects by which a summary describes the move, or `None` if the move needs its full caption.
    fn effects(&self, cause: String) -> Option<Vec<MoveEffect>> {
        let actor = self.actor()?;
        // Summaries leave out the messages. In a store without a log, only the messages show how the protocol works.
        let has_log = status(self.after, actor).log.is_some();
        if !has_log {
            return None;
        }

        let mut effects = match self.action {
            MoveInput::Input(Input::Call { .. }) => vec![MoveEffect::Call(cause)],
            MoveInput::Input(Input::Fire { node, .. }) if *node != actor => return None,
            _ => Vec::new(),
        };
        for server in self.config().server_ids() {
            for change in self.changes_for_summary(server)? {
                effects.push(MoveEffect::Change {
                    servers: vec![self.names.name(server).into()],
                    change,
                });
            }
        }
        effects.extend(self.outcomes().map(MoveEffect::Return));
        Some(effects)
    }

    /// Words a server's changes for a summary. Returns `None` if a summary can't do them justice.
    fn changes_for_summary(&self, server: NodeId) -> Option<Vec<ServerChange>> {
        let mut changes = self.changes(server);
        for change in &mut changes {
            match (change.verb, self.action) {
                (Verb::Become, MoveInput::Message(_, name)) if name.to == server => {
                    change.object += &format!(" after {}", self.describe_message(name));
                }
                (Verb::Become | Verb::Enter | Verb::Store | Verb::Commit, _) => {}
                _ => return None,
            }
        }

        // "Enters term 2" is redundant before "stores `x=1` from term 2".
        if let [
            ServerChange {
                verb: Verb::Enter,
                object: term,
            },
            entries,
            ..,
        ] = &changes[..]
            && entries.object.ends_with(term)
        {
            changes.remove(0);
        }

        let fields = self.describe_new_fields(server);
        if !fields.is_empty() {
            changes.last_mut()?.object += &fields;
        }
        Some(changes)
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

    /// Names a message and its sender. For a stale message, adds the term in which it was sent.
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

    /// Describes what a server does, starting with the given clauses: how it changes, what it sends, and why.
    fn describe_server(&self, server: NodeId, mut clauses: Vec<String>) -> String {
        if self.panics(server) {
            clauses.push("fails".into());
        }
        for change in self.changes(server) {
            clauses.push(format!("{} {}", change.verb.conjugate(1), change.object));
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

    /// Returns the last mark that a server has left to explain its behavior. The marks of disabled rules don't count.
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

    /// Returns the changes to a server's role and log. For a server without a log, includes the changes to its data.
    fn changes(&self, server: NodeId) -> Vec<ServerChange> {
        let mut changes = Vec::new();
        if self.panics(server) {
            return changes;
        }

        if let Some(before) = status(self.before, server).snapshot()
            && let Some(after) = status(self.after, server).snapshot()
        {
            if let Some(change) = role_change(&before, &after) {
                changes.push(change);
            }
            changes.extend(log_changes(&before, &after, self.names));
        }

        if status(self.before, server).log.is_none() && status(self.after, server).log.is_none() {
            let DataChanges { added, removed } = self.data_changes(server);
            if !added.is_empty() {
                changes.push(Verb::Have.with(list(added.iter().map(|line| abridge(line)).collect())));
            } else if !removed.is_empty() {
                changes.push(Verb::NoLongerHave.with(list(removed)));
            }
        }
        changes
    }

    fn data_changes(&self, server: NodeId) -> DataChanges {
        let before = data_lines(self.config(), self.before.runner().world(), server);
        let after = data_lines(self.config(), self.after.runner().world(), server);
        DataChanges {
            added: after.iter().filter(|line| !before.contains(line)).cloned().collect(),
            removed: before.iter().filter(|line| !after.contains(line)).cloned().collect(),
        }
    }

    /// Lists the status fields that have changed, as in ` (voted for S1)`. Returns an empty string if there are none.
    fn describe_new_fields(&self, server: NodeId) -> String {
        let is_reboot = matches!(self.action, MoveInput::Reboot(_));
        let mut phrases = Vec::new();
        for field in self.new_fields(server) {
            let phrase = match &field.value {
                None if is_reboot => format!("{}: none", field.name),
                // A log entry already appears in the caption, as a change of the log or as part of a message.
                None | Some(FieldValue::Entry(_)) => continue,
                Some(value) => format!("{} {}", field.name, field_words(value, self.names)),
            };
            // Nested structs are too hard to read in a sentence.
            if phrase.matches('{').count() <= 1 {
                phrases.push(phrase);
            }
        }
        if phrases.is_empty() {
            String::new()
        } else {
            format!(" ({})", phrases.join(", "))
        }
    }

    /// Describes what a server sends to other servers. Includes messages to clients if those may need a move, too.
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
    fn outcomes(&self) -> impl Iterator<Item = String> {
        self.trace.iter().filter_map(|entry| self.describe_outcome(entry))
    }

    fn describe_outcome(&self, entry: &TraceEntry) -> Option<String> {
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

/// Returns the status fields that a server has in `play`, but that are missing or different in `other`.
fn fields_only_in(play: &Play, other: &Play, server: NodeId) -> Vec<Field> {
    let mut fields = status(play, server).into_fields();
    let other_fields = status(other, server).into_fields();
    fields.retain(|field| !other_fields.contains(field));
    fields
}

/// Whether a line of data is a field with a number, such as `acks: 2`.
fn is_counter(line: &str) -> bool {
    line.split_once(": ")
        .is_some_and(|(_, value)| value.parse::<u64>().is_ok())
}

fn role_change(before: &StatusSnapshot, after: &StatusSnapshot) -> Option<ServerChange> {
    let role = after.role.name();
    match after.term.map(term_words) {
        Some(term) if after.leads && (!before.leads || before.term != after.term) => {
            Some(Verb::Become.with(format!("{role} of {term}")))
        }
        Some(term) if after.term > before.term => Some(Verb::Enter.with(term)),
        Some(term) if after.term < before.term => Some(Verb::BeBackIn.with(term)),
        _ => (before.leads != after.leads).then(|| Verb::Become.with(role.into())),
    }
}

fn log_changes(before: &StatusSnapshot, after: &StatusSnapshot, names: &Names) -> Vec<ServerChange> {
    let log = after.log_changes(before);
    // An entry that is stored and committed in the same move is only mentioned as committed.
    let stored: Vec<&LogEntry> = log
        .added
        .iter()
        .copied()
        .filter(|entry| !log.committed.contains(entry))
        .collect();

    let mut changes = Vec::new();
    for (verb, entries) in [
        (Verb::Drop, &log.dropped),
        (Verb::Store, &stored),
        (Verb::Commit, &log.committed),
    ] {
        if !entries.is_empty() {
            let phrases = entries.iter().map(|entry| entry_words(entry, names)).collect();
            changes.push(verb.with(list(phrases)));
        }
    }
    changes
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

/// Describes a log entry, as in "Bob's read" or "`seat=Alice` from term 1".
fn entry_words(entry: &LogEntry, names: &Names) -> String {
    let words = match entry.command.as_ref().map(|command| (command, command.requests())) {
        Some((_, [request])) if !request.op.is_write() => format!("{}'s read", names.name(request.id.client.node)),
        Some((command, _)) => format!("`{}`", command.brief()),
        None => "a hole".into(),
    };
    match entry.term {
        Some(term) if term.identifies_entries() => format!("{words} from {term}"),
        _ => words,
    }
}
