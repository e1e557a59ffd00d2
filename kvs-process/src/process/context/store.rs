use super::{Context, DAMAGED, is_on_or_mark};
use crate::disk::StorageFault;
use crate::message::Message;
use crate::options::OptionSpec;
use crate::process::{Effect, Mark, NodeId, Protocol, SendWhen, SourceLine};

/// The methods of a [`Context`] that only the built-in stores and the interpreter need.
pub trait StoreContext<P: Protocol<M>, M> {
    /// Sends one of the messages that all stores have in common, to any node.
    #[track_caller]
    fn send_common(&mut self, to: NodeId, message: impl Into<Message>);

    /// Sends a common message that another line has asked for.
    fn send_common_for(&mut self, line: SourceLine, to: NodeId, message: Message);

    /// Returns `has_changed`. If it is true, the page shows the caller's line as the one at which this step has changed
    /// the node's data.
    #[track_caller]
    fn changed(&mut self, has_changed: bool) -> bool;

    /// Adds an entry to the event log. `subject` is a number such as a slot or a term; 0 if there is none.
    #[track_caller]
    fn mark(&mut self, mark: Mark, subject: u64);

    /// Refuses to start, because of this fault. The node is down after this step, and its disk unchanged if the step
    /// has not written to it.
    #[track_caller]
    fn refuse_to_start(&mut self, fault: StorageFault);

    /// Returns the context of another role of the same protocol, which this node plays too.
    fn role<Q: Protocol<Message = P::Message, Timer = P::Timer>>(&mut self) -> Context<'_, Q>;

    /// Takes back the first message that this step has sent to its own node and that `is_wanted`, so that the node can
    /// handle it in the same step.
    fn take_back(&mut self, is_wanted: fn(&P::Message, SendWhen) -> bool) -> Option<P::Message>
    where
        P::Message: Clone + 'static;

    /// Like [`rule`](Context::rule) for one that applies, if only its switch is known.
    #[track_caller]
    fn apply_rule(&mut self, switch: &OptionSpec) -> bool;

    /// Returns the number of effects that this step has requested so far.
    fn effect_count(&self) -> usize;

    /// Names the line that has requested the effects from index `first` on. An interpreter needs this.
    fn attribute_effects(&mut self, first: usize, source: SourceLine);
}

impl<P: Protocol<M>, M> StoreContext<P, M> for Context<'_, P, M> {
    fn send_common(&mut self, to: NodeId, message: impl Into<Message>) {
        self.send_common_for(SourceLine::caller(), to, message.into());
    }

    fn send_common_for(&mut self, line: SourceLine, to: NodeId, message: Message) {
        self.request(Effect::Send { to, message, leaves: self.leaves, line });
    }

    fn changed(&mut self, has_changed: bool) -> bool {
        if has_changed {
            self.request(Effect::Changed(SourceLine::caller()));
        }
        has_changed
    }

    fn mark(&mut self, mark: Mark, subject: u64) {
        self.request(Effect::Mark { mark, subject, line: SourceLine::caller() });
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
            if let Effect::Send { to, message: Message::Peer(message), leaves, .. } = effect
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

    fn apply_rule(&mut self, switch: &OptionSpec) -> bool {
        is_on_or_mark(switch, self.rules_off, self.host.effects)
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
