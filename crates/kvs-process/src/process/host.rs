//! The interface between a node and its host, which is the simulator or a real process.
//!
//! For each step, the host hands the node an [`Event`] and a [`Host`] with its clocks, disk and random numbers. The
//! node does no I/O itself. It appends [`Effect`]s to a list, and the host carries them out after the step.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;
use core::panic::Location;

use super::{Mark, Message, NodeId, Timer};
use crate::disk::{Disk, StorageFault, WriteNumber};
use crate::random::Choose;
use crate::time::{Instant, Span, Time};

/// Everything that the simulator or a real process provides for one step of a node.
pub struct Host<'a> {
    /// The node that takes the step.
    pub me: NodeId,
    /// How many times the node has crashed.
    pub incarnation: u32,
    /// The node's clocks.
    pub clocks: ClockReadings,
    /// The list to which the step adds its effects.
    pub effects: &'a mut Vec<Effect>,
    /// The node's disk. It is copy-on-write, because saved states of the simulation may share it.
    pub disk: &'a mut Arc<Disk>,
    /// The node's random numbers.
    pub choices: &'a mut dyn Choose,
}

impl Host<'_> {
    pub(crate) fn reborrow(&mut self) -> Host<'_> {
        let Self {
            me,
            incarnation,
            clocks,
            ..
        } = *self;
        Host {
            me,
            incarnation,
            clocks,
            effects: self.effects,
            disk: self.disk,
            choices: self.choices,
        }
    }
}

/// An event that a node handles.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event<M = Message, T = Timer> {
    /// The node starts, for the first time or after a crash. Only its disk survives a crash.
    Boot,
    /// A message arrives.
    Receive {
        /// The sender.
        from: NodeId,
        /// The content.
        message: M,
    },
    /// A timer that the node has set fires.
    Timer(T),
}

/// An effect that a step requests. The host carries it out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Send a message.
    Send {
        /// The receiver.
        to: NodeId,
        /// The content.
        message: Message,
        /// When the message is sent.
        leaves: SendWhen,
        /// The line of source code that sent the message.
        line: SourceLine,
    },
    /// Start a timer.
    SetTimer {
        /// The timer.
        timer: Timer,
        /// The delay, measured by the node's monotonic clock.
        after: Span,
    },
    /// Sync the disk, and fire a timer when everything that the node has written by the end of the step is durable.
    Sync(Timer),
    /// Cancel a timer.
    CancelTimer(Timer),
    /// Add an entry to the event log.
    Mark {
        /// The entry.
        mark: Mark,
        /// The number of the item that the entry is about, such as a sequence number or a log slot; 0 if there is none.
        subject: u64,
        /// The line of source code that added the entry.
        line: SourceLine,
    },
    /// Record which line of source code changed the node's data in this step. This has no effect on the run.
    Changed(SourceLine),
    /// Record that the step ran into the situation that a safety rule guards against, even if that rule is switched
    /// off. The `Mark` identifies the rule. This has no effect on the run.
    RuleApplied(Mark),
    /// Stop the node, as if it had crashed. Other effects of the step are dropped.
    Halt(StorageFault),
}

/// The readings of a node's clocks during a step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClockReadings {
    /// The monotonic clock.
    pub now: Instant,
    /// The wall clock.
    pub wall: Time,
}

/// When a message is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SendWhen {
    /// At the end of the step.
    AtOnce,
    /// When everything that the node has written by the end of the step is durable. This syncs the disk.
    WhenWritten,
    /// Once the disk write with this number is durable. The message only waits, and doesn't trigger a sync itself.
    WhenSynced(WriteNumber),
}

/// The line of source code that has requested an effect, for the playground to show.
///
/// A run must stay the same when an edit moves code to another line. So all values of this type compare equal, and the
/// location is never serialized or printed.
#[derive(Clone, Copy, Default)]
pub enum SourceLine {
    /// No line is known.
    #[default]
    Unknown,
    /// A line of compiled code.
    Compiled(&'static Location<'static>),
    /// The path and line number in an interpreted file. The double reference is a thin pointer, which keeps this type
    /// small.
    Interpreted(&'static &'static str, u32),
}

impl SourceLine {
    /// Returns the line that calls this function, skipping callers that have `#[track_caller]`.
    #[track_caller]
    pub const fn caller() -> Self {
        Self::Compiled(Location::caller())
    }

    /// Returns the path of the file and the number of the line, from 1.
    pub fn location(self) -> Option<(&'static str, u32)> {
        match self {
            Self::Unknown => None,
            Self::Compiled(location) => Some((location.file(), location.line())),
            Self::Interpreted(path, line) => Some((path, line)),
        }
    }

    /// Whether the file and line are known.
    pub const fn is_known(self) -> bool {
        !matches!(self, Self::Unknown)
    }
}

impl PartialEq for SourceLine {
    fn eq(&self, _other: &Self) -> bool {
        true
    }
}

impl Eq for SourceLine {}

impl fmt::Debug for SourceLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SourceLine")
    }
}
