//! The steps of a script: recorded inputs in a form that still applies after the run has diverged.
//!
//! The IDs of messages and the history indices of operations differ from run to run. So a step refers to them through
//! a [`MessageRef`] or an [`OperationRef`], which can be looked up in any run.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::model::ClientId;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;
use serde::{Deserialize, Serialize};

use crate::world::{MessageStatus, Moment, World};
use crate::{Fate, Input, Operation, Pattern};

/// An input, with the context that is needed to repeat it in a different run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ScriptStep {
    /// The moment of the input in the original run.
    pub at: Moment,
    /// The request or the fault.
    pub input: Input,
    /// The operations to wait for first: those that ended between the previous step and this one in the original run.
    /// Saved scripts don't wait for operations, so this field is not serialized.
    #[serde(skip)]
    pub after: Vec<OperationRef>,
    /// The message to which the input refers, if any.
    pub message: Option<MessageRef>,
}

impl ScriptStep {
    /// Whether this step is a call with the same client and the same request as `operation`.
    pub(super) fn is_call_of(&self, operation: &Operation) -> bool {
        let Input::Call { client, call } = &self.input else {
            return false;
        };
        *client == operation.client() && call.op == *operation.op()
    }
}

/// Describes a message well enough to find its counterpart in another run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct MessageRef {
    /// The message's kind, sender and receiver.
    pub pattern: Pattern,
    /// The message's index among the messages in flight that matched `pattern`.
    index: u64,
    /// The message's `Display` text.
    summary: String,
}

impl MessageRef {
    /// Describes the message with this ID. Returns `None` if it is not in flight.
    pub(super) fn new(id: Sequence, world: &World) -> Option<Self> {
        let (.., envelope) = world.in_flight().into_iter().find(|(other, ..)| *other == id)?;
        let pattern = Pattern::from_envelope(envelope);
        let index = pattern.find(world).iter().position(|(other, _)| *other == id)? as u64;
        Some(Self {
            pattern,
            index,
            summary: envelope.message.to_string(),
        })
    }

    /// Finds the message in flight that best matches this description. Only considers messages to which `fate` can be
    /// applied: for example, only a held message can be released.
    ///
    /// A candidate must match `self.pattern`. It must also share at least one of three things with the original
    /// message: its ID, its index among the matching messages, or its *type*, which is the first word of its `Display`
    /// text.
    pub(super) fn best_match(&self, original_id: Sequence, fate: Fate, world: &World) -> Option<MessageMatch> {
        let mut candidates = world.in_flight();
        candidates.retain(|(_, _, envelope)| self.pattern.matches(envelope.from, envelope.to, &envelope.message));

        let mut best = None;
        for (index, (id, status, envelope)) in (0..).zip(candidates) {
            let accepts_fate = match status {
                MessageStatus::Traveling(_) => fate != Fate::Release,
                MessageStatus::Held => fate != Fate::Hold,
                MessageStatus::Parked => false,
            };
            if !accepts_fate {
                continue;
            }

            // The pattern has already compared message kinds, but a protocol may give all its messages the same kind.
            // So also compare the first word of their `Display` texts, which we call the type.
            let summary = envelope.message.to_string();
            let mut word_pairs = words(&summary).zip(words(&self.summary));
            let is_same_type = word_pairs.next().is_some_and(|(new, old)| new == old);
            let is_same_id = id == original_id;
            let is_same_index = index == self.index;

            if is_same_type || is_same_id || is_same_index {
                let equal_words = word_pairs.filter(|(new, old)| new == old).count();
                best = best.max(Some(MessageMatch {
                    is_same_type,
                    equal_words,
                    is_same_id,
                    is_same_index,
                    id,
                }));
            }
        }
        best
    }
}

fn words(summary: &str) -> impl Iterator<Item = &str> {
    summary.split([' ', '('])
}

/// How closely a message in flight resembles a [`MessageRef`]. The fields are in order of importance, so the derived
/// ordering ranks better matches higher.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct MessageMatch {
    pub(super) is_same_type: bool,
    /// How many words of the two messages' `Display` texts are equal, comparing position by position and skipping the
    /// first word.
    equal_words: usize,
    is_same_id: bool,
    is_same_index: bool,
    pub(super) id: Sequence,
}

/// Identifies an operation across runs, as in "the third operation of this client".
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OperationRef {
    pub(super) source: OperationSource,
    /// The operation's index among the operations from `source`.
    pub(super) nth: usize,
}

/// Where an operation comes from. Each source numbers its operations separately. A source is normally a client, but the
/// client's open-loop traffic counts as a second source, because it runs concurrently with the client's other
/// operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct OperationSource {
    pub(super) client: NodeId,
    pub(super) is_open_traffic: bool,
}

/// Whether an operation belongs to open-loop traffic, in which clients send requests without waiting for replies.
pub fn is_open_traffic(operation: &Operation) -> bool {
    operation.id.client.session >= ClientId::FIRST_OPEN_SESSION
}
