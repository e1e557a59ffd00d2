//! The methods of [`MoveCaption`] that decide how the caption of a [move](crate::moves) may be shortened.
//!
//! A printed story [merges moves](crate::story::lines) in two ways. It *counts* repeated moves ("S1 times out 3
//! times"), and it *summarizes* moves by their effects ("S2 and S3 enter term 2"). Both drop details, so a move that
//! may be important for the failure allows neither.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::process::NodeId;

use super::{MoveCaption, MoveCause, status};
use crate::moves::{MessageName, MoveInput};
use crate::story::change::{ServerChange, Verb};
use crate::story::lines::{Countable, MoveEffect, ShortForms};
use crate::{Fate, Input};

impl MoveCaption<'_> {
    /// Works out how `text`, the move's full caption, may be shortened in print: by counting repetitions of the move,
    /// or by summarizing its effects. Faults and messages from old terms are never shortened.
    pub(in crate::story) fn short_forms(&self, text: &str) -> ShortForms {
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

    /// Splits the caption `text` after `cause`, which is where a count such as "3 times" goes if the move repeats.
    /// Returns `None` if the move is too important to be merged with others, because it changes a log, a leader or a
    /// value, or completes a request.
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
        let is_minor = config
            .server_ids()
            .all(|server| self.has_only_minor_changes(server, is_timer))
            && self.client_replies().next().is_none();
        is_minor.then(|| Countable {
            cause: cause.into(),
            generic_cause,
            rest,
            is_timer,
        })
    }

    /// Whether this move changes nothing at `server` except for its term and its counters. `is_timer` says whether the
    /// move fires a server's timer.
    fn has_only_minor_changes(&self, server: NodeId, is_timer: bool) -> bool {
        self.changes(server).iter().all(|change| match change.verb {
            Verb::Enter => true,
            // Timers often just count ticks, possibly in a nested struct that `is_counter` doesn't recognize. So any
            // data that a timer changes is treated as a counter.
            Verb::Have => is_timer || self.data_changes(server).added.iter().all(|line| is_counter(line)),
            _ => false,
        })
    }

    /// Returns the effects of the move, such as "S2 enters term 2", for a summary of several moves. Returns `None` if
    /// the move needs its full caption.
    fn effects(&self, cause: String) -> Option<Vec<MoveEffect>> {
        let actor = self.actor()?;
        // Don't summarize the moves of a store without a log. Summaries leave out the messages, and in such a store
        // only the messages show how the protocol works.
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
        effects.extend(self.client_replies().map(MoveEffect::Return));
        Some(effects)
    }

    /// Returns how the move changes `server`, worded for a summary of several moves. Returns `None` if the move needs
    /// its full caption, for example because the server drops log entries.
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
        if let [first, second, ..] = &changes[..]
            && first.verb == Verb::Enter
            && second.object.ends_with(&first.object)
        {
            changes.remove(0);
        }

        // Append the changed status fields to the last change. If there is no change to append them to, the move can't
        // be summarized.
        let fields = self.describe_new_fields(server);
        if !fields.is_empty() {
            changes.last_mut()?.object += &fields;
        }
        Some(changes)
    }
}

/// Whether a line of data is a field with a number, such as `acks: 2`.
fn is_counter(line: &str) -> bool {
    line.split_once(": ")
        .is_some_and(|(_, value)| value.parse::<u64>().is_ok())
}
