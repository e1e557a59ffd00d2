//! The causal graph of a run: the steps that nodes take after a client's call, and the messages between them.
//!
//! Every step and every message points back to the step that caused it. Following these pointers back from the reply
//! yields the path of the request. Steps and messages refer to each other by their indices in the [`CausalGraph`].

use alloc::vec::Vec;

use kvs_process::data::SortedSet;
use kvs_process::message::{Message, Timer};
use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::process::{Mark, NodeId};
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{LossReason, Sequence};
use kvs_process::time::Time;

use super::progress::{ProgressTracker, StepProgress};

/// Everything that happens in a run after a client calls an operation, whether or not that call has caused it.
pub(super) struct CausalGraph<'a> {
    pub(super) config: &'a ClusterConfig,
    pub(super) client: NodeId,
    pub(super) op: KVSOperation,
    pub(super) called: Time,
    /// The steps of all nodes, in the order in which they happen.
    pub(super) steps: Vec<NodeStep>,
    pub(super) messages: Vec<Transmission>,
    /// The step in which the client begins the operation. This is step 0, unless the client was busy with another call.
    pub(super) root: Option<usize>,
    /// How the call ends, or `None` if the client is still waiting.
    pub(super) end: Option<CallEnd>,
    pub(super) tracker: ProgressTracker,
    /// The time up to which the run was simulated.
    pub(super) until: Time,
}

pub(super) struct CallEnd {
    /// The step in which the client reports the outcome.
    pub(super) step: usize,
    pub(super) outcome: Outcome,
}

/// A step in which a node handles one event.
pub(super) struct NodeStep {
    pub(super) time: Time,
    pub(super) node: NodeId,
    pub(super) trigger: Trigger,
    /// The index of the step that sent this step's message or set its timer. `None` if that happened before the call
    /// that is being traced.
    pub(super) cause: Option<usize>,
    /// The step that determines when this step happens. See [`Transmission::timed_by`].
    pub(super) timed_by: Option<usize>,
    /// Whether the request that is being traced has caused this step, directly or through other steps.
    pub(super) is_caused_by_request: bool,
    /// The remarks that the node leaves in this step, such as why it ignores a message.
    pub(super) marks: Vec<Mark>,
    pub(super) progress: StepProgress,
}

/// The event that a node handles in a step.
pub(super) enum Trigger {
    /// The message with this index arrives.
    Message(usize),
    Timer(Timer),
    /// The node's writes have become durable, and it had asked to be notified.
    Sync,
    Boot,
    /// A message from outside the cluster, such as the user's call to a client.
    Input,
}

/// A message between two nodes.
pub(super) struct Transmission {
    pub(super) id: Sequence,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) message: Message,
    /// The index of the step that created the message. `None` if that happened before the call that is being traced.
    pub(super) cause: Option<usize>,
    /// The step that determines when the message leaves. This is usually its cause. But if the message has to wait for
    /// a disk that was already syncing, it is the step that made the disk busy.
    pub(super) timed_by: Option<usize>,
    pub(super) sent: Time,
    pub(super) outcome: MessageOutcome,
}

/// What has become of a message by the end of the simulation.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum MessageOutcome {
    /// The receiver has handled the message in the step with this index.
    Handled(usize),
    Lost(Time, LossReason),
    /// The message is still in flight, is held, or is queued at its receiver.
    Outstanding,
}

impl NodeStep {
    /// Returns the index of the message that the node handles, if the trigger is a message.
    pub(super) fn message(&self) -> Option<usize> {
        match self.trigger {
            Trigger::Message(index) => Some(index),
            Trigger::Timer(_) | Trigger::Sync | Trigger::Boot | Trigger::Input => None,
        }
    }
}

impl CausalGraph<'_> {
    /// Returns the messages that can't be delayed without delaying the outcome of the call.
    pub(super) fn critical_messages(&self) -> Vec<usize> {
        let last = self.end.as_ref().map(|end| end.step);
        let chain = core::iter::successors(last, |step| self.steps[*step].timed_by);
        chain.filter_map(|step| self.steps[step].message()).collect()
    }

    /// Iterates over the IDs of all messages that the request has caused, directly or indirectly.
    pub(super) fn caused_messages(&self) -> impl Iterator<Item = Sequence> {
        self.messages
            .iter()
            .filter(|message| self.is_caused_by_request(message))
            .map(|message| message.id)
    }

    fn is_caused_by_request(&self, message: &Transmission) -> bool {
        message.cause.is_some_and(|step| self.steps[step].is_caused_by_request)
    }

    /// Iterates over the messages that a step has created, with their indices.
    fn messages_of(&self, step: usize) -> impl Iterator<Item = (usize, &Transmission)> {
        self.messages
            .iter()
            .enumerate()
            .filter(move |(_, message)| message.cause == Some(step))
    }

    /// If the message at `index` is part of a broadcast, returns the indices of the other copies: messages of the same
    /// kind that the same step sent to other nodes.
    pub(super) fn other_copies(&self, index: usize) -> Vec<usize> {
        let own = &self.messages[index];
        let Some(step) = own.cause else { return Vec::new() };
        self.messages_of(step)
            .filter(|(_, other)| other.to != own.to && other.message.kind() == own.message.kind())
            .map(|(index, _)| index)
            .collect()
    }

    /// Returns the receivers of a message's [other copies](Self::other_copies), sorted and without duplicates.
    pub(super) fn other_receivers(&self, index: usize) -> Vec<NodeId> {
        let receivers: SortedSet<NodeId> = self
            .other_copies(index)
            .iter()
            .map(|copy| self.messages[*copy].to)
            .collect();
        receivers.into_iter().collect()
    }

    /// Finds a message that replicates the write and is sent in the same step as `reply`. Returns `None` if there is no
    /// such message, or if `reply` is not a response to a request.
    pub(super) fn write_sent_with(&self, reply: usize) -> Option<usize> {
        let reply = &self.messages[reply];
        reply.message.as_response()?;
        let brings_write = |sent: &Transmission| match sent.outcome {
            MessageOutcome::Handled(step) => sent.to != reply.to && self.steps[step].progress.stored.is_some(),
            MessageOutcome::Lost(..) | MessageOutcome::Outstanding => false,
        };
        self.messages_of(reply.cause?)
            .find(|(_, sent)| brings_write(sent))
            .map(|(index, _)| index)
    }

    /// Whether a message overtakes an earlier message of the same kind that the request has caused on the same link.
    pub(super) fn overtakes(&self, index: usize) -> bool {
        let own = &self.messages[index];
        let MessageOutcome::Handled(step) = own.outcome else {
            return false;
        };
        self.messages[..index].iter().any(|earlier| {
            earlier.from == own.from
                && earlier.to == own.to
                && earlier.message.kind() == own.message.kind()
                && self.is_caused_by_request(earlier)
                && matches!(earlier.outcome, MessageOutcome::Handled(later) if later > step)
        })
    }

    /// Returns the last step that the request has caused at `node`, considering only the steps before index `before`.
    pub(super) fn last_caused_step(&self, node: NodeId, before: usize) -> Option<usize> {
        self.steps[..before]
            .iter()
            .rposition(|step| step.node == node && step.is_caused_by_request)
    }
}
