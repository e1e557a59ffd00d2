//! Low-level methods of a [`Context`], kept in an extension trait so that they stay out of the API that users see.
//!
//! Several of them record a [`SourceLine`], with which the playground shows the code behind a message or a change.

use alloc::vec::Vec;

use super::Context;
use crate::disk::StorageFault;
use crate::message::Message;
use crate::options::OptionSpec;
use crate::process::{Effect, Mark, NodeId, Protocol, SendWhen, SourceLine};

/// The mark of a node that refuses to start because its disk is damaged. Having lost data, it could otherwise break
/// promises that it has made.
pub const DAMAGED: Mark = Mark("refuses to start, because its disk is damaged");

/// The methods of a [`Context`] that only the built-in stores and the interpreter need.
pub trait StoreContext<P: Protocol<M>, M> {
    /// Sends one of the messages that all stores have in common, to any node.
    #[track_caller]
    fn send_common(&mut self, to: NodeId, message: impl Into<Message>);

    /// Like [`send_common`](Self::send_common), but attributes the message to `line` instead of the caller.
    fn send_common_for(&mut self, line: SourceLine, to: NodeId, message: Message);

    /// If `has_changed` is true, records the calling line as the place where this step changed the node's data. Returns
    /// `has_changed`, so that the call can wrap a condition.
    #[track_caller]
    fn changed(&mut self, has_changed: bool) -> bool;

    /// Adds an entry to the event log. `subject` is a number such as a slot or a term; 0 if there is none.
    #[track_caller]
    fn mark(&mut self, mark: Mark, subject: u64);

    /// Stops the node after this step because of a storage fault. The damaged files are left as they are.
    #[track_caller]
    fn refuse_to_start(&mut self, fault: StorageFault);

    /// Returns a context for another role that this node plays in the same protocol, with the same messages and timers.
    fn role<Q: Protocol<Message = P::Message, Timer = P::Timer>>(&mut self) -> Context<'_, Q>;

    /// Removes and returns the first message that the node has sent to itself in this step and that matches
    /// `is_wanted`. The node can then handle the message at once, without going through the network.
    fn take_back(&mut self, is_wanted: fn(&P::Message, SendWhen) -> bool) -> Option<P::Message>
    where
        P::Message: Clone + 'static;

    /// Like [`Context::rule`] with `applies` set to true, for callers that have only the rule's [`OptionSpec`].
    #[track_caller]
    fn apply_rule(&mut self, rule: &OptionSpec) -> bool;

    /// Returns the number of effects that this step has requested so far.
    fn effect_count(&self) -> usize;

    /// Attributes the effects from index `first` on to `source`. The interpreter uses this to point to the interpreted
    /// line instead of its own code.
    fn attribute_effects(&mut self, first: usize, source: SourceLine);
}

impl<P: Protocol<M>, M> StoreContext<P, M> for Context<'_, P, M> {
    fn send_common(&mut self, to: NodeId, message: impl Into<Message>) {
        self.send_common_for(SourceLine::caller(), to, message.into());
    }

    fn send_common_for(&mut self, line: SourceLine, to: NodeId, message: Message) {
        self.request(Effect::Send {
            to,
            message,
            leaves: self.send_when,
            line,
        });
    }

    fn changed(&mut self, has_changed: bool) -> bool {
        if has_changed {
            self.request(Effect::Changed(SourceLine::caller()));
        }
        has_changed
    }

    fn mark(&mut self, mark: Mark, subject: u64) {
        self.request(Effect::Mark {
            mark,
            subject,
            line: SourceLine::caller(),
        });
    }

    fn refuse_to_start(&mut self, fault: StorageFault) {
        self.mark(DAMAGED, 0);
        self.request(Effect::Halt(fault));
    }

    fn role<Q: Protocol<Message = P::Message, Timer = P::Timer>>(&mut self) -> Context<'_, Q> {
        self.with_types(self.erase_message, self.erase_timer)
    }

    fn take_back(&mut self, is_wanted: fn(&P::Message, SendWhen) -> bool) -> Option<P::Message>
    where
        P::Message: Clone + 'static,
    {
        for (index, effect) in self.host.effects.iter().enumerate() {
            if let Effect::Send {
                to,
                message: Message::Peer(message),
                leaves,
                ..
            } = effect
                && *to == self.host.me
                && let Some(message) = message.get()
                && is_wanted(message, *leaves)
            {
                let message = message.clone();
                self.host.effects.remove(index);
                return Some(message);
            }
        }
        None
    }

    fn apply_rule(&mut self, rule: &OptionSpec) -> bool {
        check_and_mark_rule(rule, self.rules_off, self.host.effects)
    }

    fn effect_count(&self) -> usize {
        self.host.effects.len()
    }

    fn attribute_effects(&mut self, first: usize, source: SourceLine) {
        for effect in self.host.effects.iter_mut().skip(first) {
            if let Effect::Send { line, .. } | Effect::Mark { line, .. } | Effect::Changed(line) = effect {
                *line = source;
            }
        }
    }
}

/// Returns whether `rule` is on, and notes its use in the event log. If the rule is off, this logs `rule.mark`. If it
/// is on, this logs `rule.reason`, if any. Nothing is logged if `effects` already has the same entry.
#[track_caller]
fn check_and_mark_rule(rule: &OptionSpec, rules_off: &[&OptionSpec], effects: &mut Vec<Effect>) -> bool {
    // Compare the marks too, because two components of a store can have rules with the same name.
    let is_off = rule.mark.is_some()
        && rules_off
            .iter()
            .any(|off| off.name == rule.name && off.mark == rule.mark);

    let logged_mark = if is_off { rule.mark } else { rule.reason };
    if let Some(mark) = logged_mark {
        let effect = Effect::Mark {
            mark,
            subject: 0,
            line: SourceLine::caller(),
        };
        if !effects.contains(&effect) {
            effects.push(effect);
        }
    }
    if let Some(mark) = rule.mark {
        effects.push(Effect::RuleApplied(mark));
    }
    !is_off
}
