//! The step function of a node, and the [`Context`] through which it reaches the outside world.
//!
//! A [`Process`] is plain state. The world passes it an [`Event`] and a [`Context`]. The process changes its own state
//! and requests effects, such as sending a message, through the context. **Equal state, event and context give equal
//! new state and effects.**

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;
use core::panic::Location;

use serde::{Deserialize, Serialize};

use crate::choice::Choose;
use crate::disk::{Disk, StorageFault, WriteNumber};
pub use crate::mark::Mark;
use crate::time::{Instant, Span, Time};

/// The number of a node in its world.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct NodeId(pub u32);

impl NodeId {
    /// The user or a test: a sender and receiver outside the simulated network. Messages from and to it arrive at once
    /// and can't be lost.
    pub const OUTSIDE: Self = Self(u32::MAX);

    /// Returns the node's index in a list of all nodes.
    pub const fn index(self) -> usize {
        self.0 as usize
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

/// A protocol: the messages that its nodes send to each other, and their timers. A node's whole program is one, and so
/// is each of its parts, such as Raft or gossip.
pub trait Protocol {
    /// The messages between its nodes.
    type Message;
    /// The names of its timers. Setting a timer that is already running restarts it.
    type Timer;
}

/// A node's program: its state, and how it handles events.
pub trait Process: Protocol<Message: Clone, Timer: Copy + Ord> + Clone {
    /// Handles one event.
    fn step(&mut self, event: EventOf<Self>, cx: &mut Context<'_, Self>);

    /// Returns the kind of work that this message makes for the node.
    fn work(&self, _message: &Self::Message) -> Work {
        Work::None
    }
}

/// The kind of work that a message makes for its receiver. [`LoadOptions`](crate::environment::LoadOptions) say how
/// long it takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Work {
    /// None: the node handles the message at once.
    None,
    /// A client's request.
    Request,
    /// Any other message.
    Message,
}

/// An event that a node handles.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event<M, T> {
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

/// The event type of a protocol.
pub type EventOf<R> = Event<<R as Protocol>::Message, <R as Protocol>::Timer>;

impl<M, T> Event<M, T> {
    /// Converts an event of a node into an event of one of its parts. Returns None if the message or timer belongs to
    /// another part.
    pub fn unwrapped<N, U>(self) -> Option<Event<N, U>>
    where
        M: TryInto<N>,
        T: TryInto<U>,
    {
        match self {
            Self::Boot => Some(Event::Boot),
            Self::Receive { from, message } => Some(Event::Receive { from, message: message.try_into().ok()? }),
            Self::Timer(timer) => Some(Event::Timer(timer.try_into().ok()?)),
        }
    }
}

/// A node refuses to start: its disk is damaged, and without the lost part it could break its promises.
pub const DAMAGED: Mark = Mark("refuses to start: its disk is damaged");

/// The line of source code that has requested an effect, for the page to show.
///
/// A line is no part of a run: all lines are equal, and none is serialized or printed. So a run stays the same when
/// code moves.
#[derive(Clone, Copy, Default)]
pub enum SourceLine {
    /// No line is known.
    #[default]
    Unknown,
    /// A line of this program.
    Compiled(&'static Location<'static>),
    /// A line of a user's WebAssembly module.
    Module {
        /// The index of the file among those that the module contains.
        file: u32,
        /// The line's number, counted from 1.
        line: u32,
    },
}

impl SourceLine {
    /// Returns the line that calls this function. Within functions with `#[track_caller]`, the line that calls those.
    #[track_caller]
    pub const fn caller() -> Self {
        Self::Compiled(Location::caller())
    }

    /// Whether this is a line.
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

/// An effect that a step requests. The world carries it out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect<M, T> {
    /// Send a message.
    Send {
        /// The receiver.
        to: NodeId,
        /// The content.
        message: M,
        /// When the message is sent.
        leaves: Leaves,
        /// The line that sends it.
        line: SourceLine,
    },
    /// Start a timer.
    SetTimer {
        /// The timer.
        timer: T,
        /// The delay, measured by the node's monotonic clock.
        after: Span,
    },
    /// Cancel a timer.
    CancelTimer(T),
    /// Add an entry to the event log.
    Mark {
        /// The entry.
        mark: Mark,
        /// The subject's number, such as a sequence number or a slot; 0 if there is none.
        subject: u64,
        /// The line that adds it.
        line: SourceLine,
    },
    /// Note the line at which the step has changed the node's data. This has no effect on the run.
    Changed(SourceLine),
    /// Stop the node, as if it had crashed. Other effects of the step are dropped.
    Halt(StorageFault),
}

/// The effect type of a protocol.
pub type EffectOf<R> = Effect<<R as Protocol>::Message, <R as Protocol>::Timer>;

/// Takes the effects that a step requests.
trait EffectSink<M, T> {
    fn push(&mut self, effect: Effect<M, T>);
}

impl<M, T> EffectSink<M, T> for Vec<Effect<M, T>> {
    fn push(&mut self, effect: Effect<M, T>) {
        self.push(effect);
    }
}

/// Takes the effects of a part, and passes them on as effects of the whole program.
impl<M: Into<N>, T: Into<U>, N, U> EffectSink<M, T> for &mut dyn EffectSink<N, U> {
    fn push(&mut self, effect: Effect<M, T>) {
        (**self).push(match effect {
            Effect::Send { to, message, leaves, line } => Effect::Send { to, message: message.into(), leaves, line },
            Effect::SetTimer { timer, after } => Effect::SetTimer { timer: timer.into(), after },
            Effect::CancelTimer(timer) => Effect::CancelTimer(timer.into()),
            Effect::Mark { mark, subject, line } => Effect::Mark { mark, subject, line },
            Effect::Changed(line) => Effect::Changed(line),
            Effect::Halt(fault) => Effect::Halt(fault),
        });
    }
}

/// Everything that a step of a protocol can access besides the protocol's own state.
pub struct Context<'a, R: Protocol> {
    me: NodeId,
    incarnation: u32,
    clocks: Clocks,
    effects: &'a mut dyn EffectSink<R::Message, R::Timer>,
    disk: &'a mut Arc<Disk>,
    choices: &'a mut dyn Choose,
    leaves: Leaves,
}

/// The readings of a node's clocks during a step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Clocks {
    /// The monotonic clock.
    pub now: Instant,
    /// The wall clock.
    pub wall: Time,
}

/// When a message is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Leaves {
    /// At the end of the step.
    AtOnce,
    /// When everything that the node has written by the end of the step is durable. This syncs the disk.
    WhenWritten,
    /// When this write is durable. This requests no additional sync.
    WhenSynced(WriteNumber),
}

impl<'a, R: Protocol> Context<'a, R> {
    /// Creates a context for one step. The world does this, and tests of a single step.
    pub fn new(
        me: NodeId,
        incarnation: u32,
        clocks: Clocks,
        effects: &'a mut Vec<EffectOf<R>>,
        disk: &'a mut Arc<Disk>,
        choices: &'a mut dyn Choose,
    ) -> Self {
        Self { me, incarnation, clocks, effects, disk, choices, leaves: Leaves::AtOnce }
    }

    /// Returns the node that takes this step.
    pub fn me(&self) -> NodeId {
        self.me
    }

    /// Returns how often this node has crashed. This number never resets, even if the disk is lost or the clock is set
    /// back.
    pub fn incarnation(&self) -> u32 {
        self.incarnation
    }

    /// Returns the node's monotonic clock. Use it to measure timeouts and leases.
    pub fn now(&self) -> Instant {
        self.clocks.now
    }

    /// Returns the node's wall clock, which may be wrong and may jump in either direction. Use it for timestamps, never
    /// for timeouts.
    pub fn wall_clock(&self) -> Time {
        self.clocks.wall
    }

    /// Sends a message. The network may lose, delay or duplicate it.
    ///
    /// The page shows the caller's line with the message. A helper that only forwards needs `#[track_caller]`, too.
    #[track_caller]
    pub fn send(&mut self, to: NodeId, message: impl Into<R::Message>) {
        self.send_for(SourceLine::caller(), to, message.into());
    }

    /// Sends a message that another line has asked for.
    pub fn send_for(&mut self, line: SourceLine, to: NodeId, message: R::Message) {
        self.effects.push(Effect::Send { to, message, leaves: self.leaves, line });
    }

    /// Returns `has_changed`. If it is true, the page shows the caller's line as the one at which this step has changed
    /// the node's data.
    #[track_caller]
    pub fn changed(&mut self, has_changed: bool) -> bool {
        if has_changed {
            self.effects.push(Effect::Changed(SourceLine::caller()));
        }
        has_changed
    }

    /// Starts a timer that fires `after` this delay, measured by the node's monotonic clock. Restarts the timer if it
    /// is running.
    pub fn set_timer(&mut self, timer: impl Into<R::Timer>, after: Span) {
        self.effects.push(Effect::SetTimer { timer: timer.into(), after });
    }

    /// Cancels a timer.
    pub fn cancel_timer(&mut self, timer: impl Into<R::Timer>) {
        self.effects.push(Effect::CancelTimer(timer.into()));
    }

    /// Returns a random number below `bound`. This is the only source of randomness.
    pub fn choose(&mut self, bound: u32) -> u32 {
        self.choices.choose(bound)
    }

    /// Returns this node's disk for writing. Writes reach the page cache at once and become durable later.
    pub fn disk(&mut self) -> &mut Disk {
        // Copies the disk only if a saved copy of the world shares it.
        Arc::make_mut(self.disk)
    }

    /// Returns a context whose messages wait until everything written by the end of this step is durable. A crash
    /// before that loses the messages along with the writes.
    pub fn durably(&mut self) -> Context<'_, R> {
        self.leaving(Leaves::WhenWritten)
    }

    /// Like [`durably`](Self::durably) if `has_journal`; otherwise the context is unchanged.
    pub fn durably_if(&mut self, has_journal: bool) -> Context<'_, R> {
        self.leaving(if has_journal { Leaves::WhenWritten } else { self.leaves })
    }

    /// Returns a context whose messages wait only for writes that have been [synced](Disk::sync) so far. They do not
    /// wait for a write that the node forgot to sync, so a crash can lose that write after the message was sent.
    pub fn when_synced(&mut self) -> Context<'_, R> {
        self.leaving(Leaves::WhenSynced(self.disk.asked()))
    }

    /// Returns the context of a part of this program. The part's messages and timers become those of the program.
    pub fn part<Q: Protocol<Message: Into<R::Message>, Timer: Into<R::Timer>>>(&mut self) -> Context<'_, Q> {
        Context {
            me: self.me,
            incarnation: self.incarnation,
            clocks: self.clocks,
            effects: &mut self.effects,
            disk: &mut *self.disk,
            choices: &mut *self.choices,
            leaves: self.leaves,
        }
    }

    /// Returns a context that collects effects instead, so that the program can change them and then
    /// [request](Self::request) them.
    pub(crate) fn collecting<'b>(&'b mut self, effects: &'b mut Vec<EffectOf<R>>) -> Context<'b, R> {
        Context { effects, ..self.leaving(self.leaves) }
    }

    /// Requests an effect.
    pub(crate) fn request(&mut self, effect: EffectOf<R>) {
        self.effects.push(effect);
    }

    fn leaving(&mut self, leaves: Leaves) -> Context<'_, R> {
        Context {
            me: self.me,
            incarnation: self.incarnation,
            clocks: self.clocks,
            effects: &mut *self.effects,
            disk: &mut *self.disk,
            choices: &mut *self.choices,
            leaves,
        }
    }

    /// Adds an entry to the event log.
    #[track_caller]
    pub fn mark(&mut self, mark: Mark, subject: u64) {
        self.effects.push(Effect::Mark { mark, subject, line: SourceLine::caller() });
    }

    /// Refuses to start, because of this fault. The node is down after this step, and its disk unchanged if the step
    /// has not written to it.
    #[track_caller]
    pub fn refuse_to_start(&mut self, fault: StorageFault) {
        self.mark(DAMAGED, 0);
        self.effects.push(Effect::Halt(fault));
    }
}
