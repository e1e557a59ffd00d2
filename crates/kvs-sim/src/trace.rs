//! Observers that record the events of a run.
//!
//! A [`Trace`] keeps every event, so that the run can be shown or analyzed later. A [`TraceHash`] keeps only a hash,
//! which is enough to check that two runs are equal.

use alloc::vec::Vec;

use kvs_process::message::{Message, Timer};
use kvs_process::process::{Mark, NodeId, SourceLine};
use kvs_process::store::invariant::{LossReason, Sequence, WorldEvent};
use kvs_process::time::Time;
use xxhash_rust::xxh64::Xxh64;

use crate::Input;
use crate::world::Observer;

/// An event with its time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TraceEntry {
    /// The time.
    pub time: Time,
    /// The event.
    pub event: TraceEvent,
    /// The line of source code behind the event. See [`Observer::on_source_line`].
    pub line: SourceLine,
}

impl TraceEntry {
    /// Creates an entry whose source line is unknown.
    pub const fn new(time: Time, event: TraceEvent) -> Self {
        Self {
            time,
            event,
            line: SourceLine::Unknown,
        }
    }

    /// Whether this entry belongs in a summary of the run: a client's operation, an input, a fault or a mark. Messages
    /// that are lost to a cut link or a crash are left out, because the cut or crash has its own entry.
    pub fn is_key_event(&self) -> bool {
        match self.event {
            TraceEvent::Lost { why, .. } => !matches!(why, LossReason::Cut | LossReason::Down),
            TraceEvent::ToOutside { .. }
            | TraceEvent::Crashed { .. }
            | TraceEvent::Booted { .. }
            | TraceEvent::Marked { .. }
            | TraceEvent::Input(_) => true,
            _ => false,
        }
    }
}

/// An owned [`WorldEvent`], or an input of the user.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the fields are those of `WorldEvent`")]
pub enum TraceEvent {
    /// A message was sent.
    Sent {
        id: Sequence,
        from: NodeId,
        to: NodeId,
        due: Time,
        message: Message,
    },
    /// A message was lost.
    Lost {
        id: Sequence,
        from: NodeId,
        to: NodeId,
        message: Message,
        why: LossReason,
    },
    /// A message arrived.
    Delivered {
        id: Sequence,
        from: NodeId,
        to: NodeId,
        message: Message,
    },
    /// A node received a message from outside the world.
    FromOutside { node: NodeId, message: Message },
    /// A node sent a message to the outside of the world.
    ToOutside { node: NodeId, message: Message },
    /// A timer fired.
    Fired { node: NodeId, timer: Timer },
    /// A node booted.
    Booted { node: NodeId },
    /// A node crashed.
    Crashed { node: NodeId },
    /// Writes of a node became durable.
    Synced { node: NodeId },
    /// A node attached a note to its step, such as "ignores a stale vote".
    Marked { node: NodeId, mark: Mark, subject: u64 },
    /// The user applied an input.
    Input(Input),
}

impl From<WorldEvent<'_>> for TraceEvent {
    fn from(event: WorldEvent<'_>) -> Self {
        match event {
            WorldEvent::Sent {
                id,
                from,
                to,
                due,
                message,
            } => Self::Sent {
                id,
                from,
                to,
                due,
                message: message.clone(),
            },
            WorldEvent::Lost {
                id,
                from,
                to,
                message,
                why,
            } => Self::Lost {
                id,
                from,
                to,
                message: message.clone(),
                why,
            },
            WorldEvent::Delivered { id, from, to, message } => Self::Delivered {
                id,
                from,
                to,
                message: message.clone(),
            },
            WorldEvent::FromOutside { node, message } => Self::FromOutside {
                node,
                message: message.clone(),
            },
            WorldEvent::ToOutside { node, message } => Self::ToOutside {
                node,
                message: message.clone(),
            },
            WorldEvent::Fired { node, timer } => Self::Fired {
                node,
                timer: timer.clone(),
            },
            WorldEvent::Booted { node } => Self::Booted { node },
            WorldEvent::Crashed { node } => Self::Crashed { node },
            WorldEvent::Synced { node } => Self::Synced { node },
            WorldEvent::Marked { node, mark, subject } => Self::Marked { node, mark, subject },
        }
    }
}

/// All events of a run, in order.
#[derive(Clone, Debug, Default)]
pub struct Trace {
    entries: Vec<TraceEntry>,
}

impl Trace {
    /// Returns the entries, oldest first.
    pub fn entries(&self) -> &[TraceEntry] {
        &self.entries
    }

    /// Records an input of the user. The world doesn't report inputs to its observers, so the caller has to add them.
    pub fn record_input(&mut self, time: Time, input: Input) {
        self.entries.push(TraceEntry::new(time, TraceEvent::Input(input)));
    }

    /// Keeps only the first `length` entries.
    pub fn truncate(&mut self, length: usize) {
        self.entries.truncate(length);
    }

    /// Removes the oldest `count` entries, or all of them if there are fewer.
    pub fn forget(&mut self, count: usize) {
        self.entries.drain(..count.min(self.entries.len()));
    }
}

impl Observer for Trace {
    fn on_event(&mut self, time: Time, event: WorldEvent<'_>) {
        self.entries.push(TraceEntry::new(time, event.into()));
    }

    fn on_source_line(&mut self, line: SourceLine) {
        if let Some(last) = self.entries.last_mut() {
            last.line = line;
        }
    }
}

/// A hash of all events. Equal runs have equal hashes on every platform.
#[derive(Clone)]
pub struct TraceHash(Xxh64);

impl Default for TraceHash {
    fn default() -> Self {
        Self(Xxh64::new(0))
    }
}

impl TraceHash {
    /// Returns the hash of the events so far.
    pub fn digest(&self) -> u64 {
        self.0.digest()
    }

    fn add(&mut self, value: &impl serde::Serialize) {
        // Encoding plain data into memory does not fail.
        self.0.update(&postcard::to_allocvec(value).unwrap_or_default());
    }
}

impl Observer for TraceHash {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        self.add(&now);
        // The leading number distinguishes kinds of events that have the same fields.
        match event {
            WorldEvent::Sent {
                id,
                from,
                to,
                due,
                message,
            } => self.add(&(0, id, from, to, due, message)),
            WorldEvent::Lost {
                id,
                from,
                to,
                message,
                why,
            } => self.add(&(1, id, from, to, message, why)),
            WorldEvent::Delivered { id, from, to, message } => self.add(&(2, id, from, to, message)),
            WorldEvent::FromOutside { node, message } => self.add(&(3, node, message)),
            WorldEvent::ToOutside { node, message } => self.add(&(4, node, message)),
            WorldEvent::Fired { node, timer } => self.add(&(5, node, timer)),
            WorldEvent::Booted { node } => self.add(&(6, node)),
            WorldEvent::Crashed { node } => self.add(&(7, node)),
            WorldEvent::Synced { node } => self.add(&(8, node)),
            WorldEvent::Marked { node, mark, subject } => self.add(&(9, node, mark, subject)),
        }
    }
}
