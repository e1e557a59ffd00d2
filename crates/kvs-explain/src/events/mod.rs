//! The record of a run's events and their causes, from which every explanation is made. It has no prose.
//!
//! An [`EventLog`] consists of [`Step`]s and the messages between them. Each points back to the step that caused it,
//! by its index. A [`Recorder`] builds the log by replaying a run, so a search pays nothing for it.

mod obstacle;
mod recorder;
mod server;
mod shown;
mod when;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::{FAILED_OVER, GAVE_UP, REDIRECTED, REROUTED, RETRIED};
use kvs_process::message::{Color, Message, NoticeReport, Timer, health_check};
use kvs_process::model::{Outcome, Request, RequestId};
use kvs_process::process::{Mark, NodeId, SourceLine};
use kvs_process::status::{Term, Wait};
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{LossReason, Sequence};
use kvs_process::time::Time;
use kvs_sim::world::Moment;
use kvs_sim::{Fate, Input};

pub use self::obstacle::{Absence, Obstacle, Shortfall};
pub(crate) use self::obstacle::{side_of, successor_of, waits_of};
pub(crate) use self::recorder::{Recorder, WORK_MAX};
pub(crate) use self::server::{Change, LogChange, LogVerb, ServerState};
pub use self::shown::contents;
pub(crate) use self::shown::{Content, Item, Shown};
pub use self::when::When;

/// Everything that happens in a stretch of a run.
#[derive(Default)]
pub(crate) struct EventLog {
    /// The steps, in the order in which they happen.
    pub steps: Vec<Step>,
    pub messages: Vec<Transmission>,
}

/// One event, with all that a node does about it.
#[derive(Clone)]
pub(crate) struct Step {
    pub at: Moment,
    /// The [position](kvs_sim::Replay::progress) of the run after this step.
    pub progress: u64,
    /// The node that acts, or [`NodeId::OUTSIDE`] for a [`Trigger::Input`].
    pub node: NodeId,
    pub trigger: Trigger,
    pub ancestry: Ancestry,
    pub marks: Vec<(Mark, SourceLine)>,
    /// The waits that the server has stated before this step, and no longer states after it.
    pub ended_waits: Vec<Wait>,
    /// The wait for which this step has brought the last answer that was needed.
    pub completed_wait: Option<Wait>,
    pub changes: Vec<Change>,
    /// The messages that the step has created, and that have left the node.
    pub sent: Vec<usize>,
    pub reports: Vec<ClientReport>,
    /// If a client has run out of patience in this step: why it has no reply.
    pub obstacle: Option<Obstacle>,
    /// Whether the user has made a timer fire before its time.
    pub is_forced: bool,
    /// Whether that timer was not even set, but is one of the actions that the server offers.
    pub is_action: bool,
    pub has_panicked: bool,
}

/// The event that a step begins with.
#[derive(Clone)]
pub(crate) enum Trigger {
    /// The message with this index arrives.
    Message(usize),
    Timer(Timer),
    /// The node's writes have become durable, and it had asked to be notified.
    Sync,
    Boot,
    Crash {
        has_unsynced_writes: bool,
    },
    /// The node gets an instruction from the user, such as a call.
    Instruction,
    /// An input that no node handles, such as a partition. If it acts on a message, that message's index follows.
    Input(Input, Option<usize>),
}

/// The earlier steps that a step or a message depends on. A field is `None` if there is no such step in the log.
#[derive(Clone, Copy, Default)]
pub(crate) struct Ancestry {
    /// The step that sent the message, set the timer, or wrote to the disk.
    pub cause: Option<usize>,
    /// The step that determines when this happens. It is usually the cause. But after a wait for a disk that was
    /// already syncing, it is the step that made the disk busy.
    pub timed_by: Option<usize>,
}

/// What a client tells its user.
#[derive(Clone)]
pub(crate) enum ClientReport {
    Called(Arc<Request>),
    Returned(RequestId, Outcome),
    Noticed(Arc<NoticeReport>),
}

impl ClientReport {
    pub(crate) fn from_message(message: &Message) -> Option<Self> {
        match message {
            Message::Called(request) => Some(Self::Called(request.clone())),
            Message::Returned(ended) => Some(Self::Returned(ended.id, ended.outcome.clone())),
            Message::Noticed(noticed) => Some(Self::Noticed(noticed.clone())),
            _ => None,
        }
    }
}

/// A message between two nodes.
#[derive(Clone)]
pub(crate) struct Transmission {
    pub id: Sequence,
    pub from: NodeId,
    pub to: NodeId,
    pub message: Message,
    pub ancestry: Ancestry,
    pub sent: Time,
    /// The sender's term at that time.
    pub term: Option<Term>,
    /// The index of the message that this one is a duplicate or a retry of, or else its own index.
    pub original: usize,
    /// Whether a client has sent the same request before.
    pub is_retry: bool,
    pub outcome: MessageOutcome,
    pub lateness: Option<Lateness>,
}

/// What has become of a message by the end of the log.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum MessageOutcome {
    /// The receiver has handled the message in the step with this index.
    Handled(usize),
    Lost(Time, LossReason),
    /// The message is still in flight, is held, or is queued at its receiver.
    Outstanding,
}

/// A way in which a message is out of date when it arrives. Failures often hinge on such messages.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lateness {
    /// Another copy has arrived before.
    Duplicate,
    /// It was sent in this term, and its receiver is already in a later one.
    FromTerm(Term),
    /// A later message of the same kind has arrived over the same link.
    Overtaken,
}

/// The part of a step that a view wants to have told: a copy from which the view removes the rest.
#[derive(Clone)]
pub(crate) struct Excerpt {
    /// The index of the whole step.
    pub index: usize,
    pub step: Step,
    pub shows_trigger: bool,
    /// Whether to say which of the step's messages will be lost.
    pub shows_losses: bool,
}

impl Step {
    /// Returns the index of the message that the node handles, if the trigger is a message.
    pub(crate) fn message(&self) -> Option<usize> {
        match self.trigger {
            Trigger::Message(index) => Some(index),
            _ => None,
        }
    }

    /// Returns the marks that explain the step, each once. Leaves out those that only say what its messages say, and
    /// those that an unsafe option leaves.
    pub(crate) fn decisions(&self, config: &ClusterConfig) -> Vec<Mark> {
        let mut decisions = Vec::new();
        for (mark, _) in &self.marks {
            let is_redundant = [RETRIED, GAVE_UP, REDIRECTED, REROUTED].contains(mark)
                || config.protocol.vocabulary().redundant_marks.contains(mark);
            if !is_redundant && config.rule_of(*mark).is_none() && !decisions.contains(mark) {
                decisions.push(*mark);
            }
        }
        decisions
    }

    /// Whether a client leaves a replica that doesn't reply.
    pub(crate) fn fails_over(&self) -> bool {
        self.marks.iter().any(|(mark, _)| *mark == FAILED_OVER)
    }

    /// Whether the step is a fault, a recovery, or another input that isn't a request.
    pub(crate) fn is_intervention(&self) -> bool {
        matches!(self.trigger, Trigger::Boot | Trigger::Crash { .. } | Trigger::Input(..))
    }

    pub(crate) fn is_instruction(&self) -> bool {
        matches!(self.trigger, Trigger::Instruction)
    }

    /// Returns the step that this one reacts to. A timer begins a new chain of reactions.
    pub(crate) fn reacts_to(&self) -> Option<usize> {
        match self.trigger {
            Trigger::Message(_) | Trigger::Sync => self.ancestry.cause,
            _ => None,
        }
    }

    /// Whether a client gets a reply that isn't a refusal.
    pub(crate) fn has_success(&self) -> bool {
        self.reports
            .iter()
            .any(|report| matches!(report, ClientReport::Returned(_, outcome) if outcome.is_success()))
    }

    pub(crate) fn ends_operation(&self) -> bool {
        self.reports
            .iter()
            .any(|report| matches!(report, ClientReport::Returned(..)))
    }
}

impl Transmission {
    /// Returns the index of the step in which the receiver handles the message.
    pub(crate) fn handled_in(&self) -> Option<usize> {
        match self.outcome {
            MessageOutcome::Handled(step) => Some(step),
            MessageOutcome::Lost(..) | MessageOutcome::Outstanding => None,
        }
    }

    /// Returns why the message is lost, if it is.
    pub(crate) fn loss(&self) -> Option<LossReason> {
        match self.outcome {
            MessageOutcome::Lost(_, why) => Some(why),
            MessageOutcome::Handled(_) | MessageOutcome::Outstanding => None,
        }
    }

    /// Whether this is a client's request, or forwards one. Every protocol forwards requests with its own types of
    /// messages, so we recognize them by their color.
    pub(crate) fn carries_request(&self) -> bool {
        self.message.label().look().color == Color::Request
    }

    /// If the message is a request, or the health check that precedes one, returns that request's ID.
    pub(crate) fn attempted_request(&self) -> Option<RequestId> {
        match &self.message {
            Message::HealthCheck(health_check::Message::HealthCheck(id)) => Some(*id),
            message => message.as_request().map(|request| request.id),
        }
    }
}

impl EventLog {
    /// Returns an excerpt that has all of a step.
    pub(crate) fn excerpt(&self, index: usize) -> Excerpt {
        Excerpt {
            index,
            step: self.steps[index].clone(),
            shows_trigger: true,
            shows_losses: true,
        }
    }

    /// Iterates over all copies of the last message that the user has duplicated, including the first.
    pub(crate) fn duplicates(&self) -> impl Iterator<Item = &Transmission> {
        let original = self.steps.iter().rev().find_map(|step| match step.trigger {
            Trigger::Input(
                Input::Message {
                    fate: Fate::Duplicate, ..
                },
                Some(message),
            ) => Some(self.messages[message].original),
            _ => None,
        });
        self.messages.iter().filter(move |sent| Some(sent.original) == original)
    }

    /// Iterates backward over the chain of [reactions](Step::reacts_to) that ends with the step `last`.
    pub(crate) fn chain_to(&self, last: usize) -> impl Iterator<Item = usize> {
        core::iter::successors(Some(last), |step| self.steps[*step].reacts_to())
    }

    /// Returns the index of the message to which the one with this index is a reaction, maybe after a disk sync.
    pub(crate) fn cause_of(&self, message: usize) -> Option<usize> {
        let mut chain = self.chain_to(self.messages[message].ancestry.cause?);
        chain.find_map(|step| self.steps[step].message())
    }

    /// Whether the message with this index goes back to the sender of the one to which it is a reaction.
    pub(crate) fn is_answer(&self, message: usize) -> bool {
        let cause = self.cause_of(message);
        cause.is_some_and(|cause| self.messages[cause].from == self.messages[message].to)
    }

    /// Returns the indices of all messages of the same kind that were sent in one step with this one, including itself.
    pub(crate) fn broadcast_of(&self, index: usize) -> Vec<usize> {
        let own = &self.messages[index];
        let mut copies = vec![index];
        if let Some(step) = own.ancestry.cause {
            for &other in &self.steps[step].sent {
                let Transmission { to, message, .. } = &self.messages[other];
                let is_new_receiver = copies.iter().all(|copy| self.messages[*copy].to != *to);
                if is_new_receiver && message.kind() == own.message.kind() && message.replied_to().is_none() {
                    copies.push(other);
                }
            }
        }
        copies
    }
}
