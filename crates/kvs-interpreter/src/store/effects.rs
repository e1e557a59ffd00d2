//! Decides whether two executions of a step have the same effects.
//!
//! The reader's code needn't make the same calls as the book's code to be correct. [`StepEffects`] therefore leaves out
//! what doesn't matter, such as the order of messages, or a saved value that the same step overwrites.

use alloc::sync::Arc;
use alloc::vec::Vec;

use super::code::StoreCode;
use super::execution::{Execution, RecordedCall};
use super::sent::{SentMessage, sent_messages};
use crate::builtin::HostCall;
use crate::fuel::Fuel;
use crate::view::View;

/// One kind of the effects of a step. A wrong step often differs in several, of which only one does harm.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Aspect {
    /// Replies and redirects to clients.
    Replies,
    /// Messages to servers.
    Messages,
    /// The server's new state.
    State,
    /// The saved value, and writes to files.
    Disk,
    /// The timers that are set or canceled.
    Timers,
}

impl Aspect {
    /// All aspects, starting with those that are easiest to see.
    pub const ALL: [Self; 5] = [Self::Replies, Self::Messages, Self::State, Self::Disk, Self::Timers];

    pub(super) fn of(call: HostCall) -> Option<Self> {
        match call {
            HostCall::SendReply | HostCall::SendRedirect => Some(Self::Replies),
            HostCall::SendMessage => Some(Self::Messages),
            HostCall::SetTimer | HostCall::CancelTimer => Some(Self::Timers),
            _ => (call == HostCall::Save || call.writes_file()).then_some(Self::Disk),
        }
    }
}

/// The effects of one [`Execution`] of a step, in a form that can be compared with another execution's.
pub(super) struct StepEffects<'a> {
    pub(super) code: &'a Arc<StoreCode>,
    /// The messages, replies and redirects. Their order is ignored, because the network doesn't preserve it.
    pub(super) sent: Vec<SentMessage<'a>>,
    /// The server's state after the step.
    pub(super) state: View<'a>,
    /// The value that was saved last.
    pub(super) saved: Option<View<'a>>,
    /// The calls that change or sync files, in order.
    pub(super) writes: Vec<&'a RecordedCall>,
    /// For each timer that the step sets or cancels, the last call that does so.
    pub(super) timers: Vec<TimerCall<'a>>,
}

/// A call that sets or cancels a timer.
#[derive(Clone, Copy)]
pub(super) struct TimerCall<'a> {
    pub(super) timer: View<'a>,
    /// The delay in microseconds, or `None` if the call cancels the timer.
    pub(super) delay: Option<i128>,
}

impl Execution {
    /// Collects the effects of the step. Returns `None` if a run-time error stopped it.
    pub(super) fn effects(&self, fuel: &mut Fuel) -> Option<StepEffects<'_>> {
        let state = View::new(self.after.as_ref().ok()?, &self.code.state.layout);
        let mut saved = None;
        let mut writes = Vec::new();
        let mut timers: Vec<TimerCall<'_>> = Vec::new();
        for call in &self.calls {
            match (call.kind, &call.arguments[..]) {
                (HostCall::Save, [_, value]) => saved = Some(View::new(value, &call.layout)),
                (HostCall::SetTimer | HostCall::CancelTimer, [_, timer, delay @ ..]) => {
                    timers.retain(|earlier| !earlier.timer.value.equals(timer, fuel));
                    // Only `SetTimer` has a third argument: a `Span`, which wraps a number of microseconds.
                    let delay = delay.first().and_then(|span| span.part(0).ok()?.number().ok());
                    timers.push(TimerCall {
                        timer: View::new(timer, &self.code.timer.layout),
                        delay,
                    });
                }
                (kind, _) if kind.writes_file() => writes.push(call),
                _ => {}
            }
        }
        Some(StepEffects {
            code: &self.code,
            sent: sent_messages(&self.code, &self.calls),
            state,
            saved,
            writes,
            timers,
        })
    }

    /// Whether both executions finished without an error, and had the same effects.
    pub(super) fn has_same_effects(&self, other: &Self) -> bool {
        let fuel = &mut Fuel::for_comparing();
        let Some(own) = self.effects(fuel) else { return false };
        let Some(other) = other.effects(fuel) else { return false };

        !Aspect::ALL.iter().any(|aspect| own.differs_in(*aspect, &other, fuel))
    }
}

impl<'a> StepEffects<'a> {
    pub(super) fn differs_in(&self, aspect: Aspect, other: &Self, fuel: &mut Fuel) -> bool {
        match aspect {
            Aspect::Replies | Aspect::Messages => {
                let is_included = |sent: &&SentMessage<'_>| Aspect::of(sent.kind) == Some(aspect);
                let count = |sent: &[SentMessage<'_>]| sent.iter().filter(is_included).count();
                let own = count(&self.sent);
                own != count(&other.sent) || (own > 0 && count(&self.unmatched_messages(other, fuel)) > 0)
            }
            Aspect::State => !self.state.is_like(other.state, fuel),
            Aspect::Disk => !self.saves_same_value(other, fuel) || self.first_differing_write(other, fuel).is_some(),
            Aspect::Timers => self.timers.len() != other.timers.len() || self.unmatched_timer(other, fuel).is_some(),
        }
    }

    /// Returns the messages that this step sends and `other` doesn't. If this step sends a message more often than
    /// `other`, the extra copies are included.
    pub(super) fn unmatched_messages(&self, other: &Self, fuel: &mut Fuel) -> Vec<SentMessage<'a>> {
        let extra = unmatched(self.sent.len(), other.sent.len(), &mut |own, theirs| {
            let own = self.sent[own];
            let theirs = other.sent[theirs];
            own.timing == theirs.timing && own.to.is_like(theirs.to, fuel) && own.has_same_content(theirs, fuel)
        });
        extra.into_iter().map(|index| self.sent[index]).collect()
    }

    pub(super) fn saves_same_value(&self, other: &Self, fuel: &mut Fuel) -> bool {
        match (self.saved, other.saved) {
            (Some(own), Some(theirs)) => own.is_like(theirs, fuel),
            (own, theirs) => own.is_none() && theirs.is_none(),
        }
    }

    /// Returns the index at which the writes to the disk begin to differ.
    pub(super) fn first_differing_write(&self, other: &Self, fuel: &mut Fuel) -> Option<usize> {
        let common_prefix = self
            .writes
            .iter()
            .zip(&other.writes)
            .take_while(|(own, theirs)| {
                // Skip the first argument, which is only the `&mut` to the disk.
                let mut arguments = own.arguments.iter().zip(&theirs.arguments).skip(1);
                own.kind == theirs.kind && arguments.all(|(own, theirs)| own.equals(theirs, fuel))
            })
            .count();
        let longest = self.writes.len().max(other.writes.len());
        (common_prefix < longest).then_some(common_prefix)
    }

    /// Returns the last timer that this step sets or cancels, and that `other` doesn't treat the same way.
    pub(super) fn unmatched_timer(&self, other: &Self, fuel: &mut Fuel) -> Option<View<'a>> {
        self.timers
            .iter()
            .rfind(|own| {
                other
                    .call_for(own.timer, fuel)
                    .is_none_or(|theirs| theirs.delay != own.delay)
            })
            .map(|call| call.timer)
    }

    pub(super) fn call_for(&self, timer: View<'_>, fuel: &mut Fuel) -> Option<TimerCall<'a>> {
        self.timers.iter().find(|call| call.timer.is_like(timer, fuel)).copied()
    }
}

/// Matches the items of two lists one to one, and returns the indexes of the first list's leftover items. `is_match`
/// takes an index into each list.
pub(super) fn unmatched(
    own_len: usize,
    their_len: usize,
    is_match: &mut dyn FnMut(usize, usize) -> bool,
) -> Vec<usize> {
    let mut remaining: Vec<_> = (0..own_len).collect();
    for theirs in 0..their_len {
        if let Some(position) = remaining.iter().position(|&own| is_match(own, theirs)) {
            remaining.remove(position);
        }
    }
    remaining
}
