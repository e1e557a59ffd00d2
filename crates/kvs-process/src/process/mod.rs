//! How a server is written: as a [`Process`], which reaches the outside world only through its [`Context`].
//!
//! A process is plain state. It handles one event at a time: it changes its state, and requests effects, such as
//! sending a message, through the context. **The same state, event and context always produce the same new state and
//! effects.**
//!
//! A [`Server`] runs a process of any type. The simulator and real processes give it a [`Host`] for each step.

mod context;
mod debug_fields;
mod host;
mod hosted;
mod saved;
mod server;
#[cfg(feature = "std")]
mod shared_disk;
mod step_log;

use alloc::vec::Vec;
use core::fmt::Debug;

pub use context::{Context, DAMAGED, DetachedNode, StoreContext, SyncContext};
pub use debug_fields::{fields, part_not_in, split_field};
pub use erased_serde::Serialize as Inspect;
pub use host::{ClockReadings, Effect, Event, Host, SendWhen, SourceLine};
pub(crate) use hosted::Capabilities;
pub use server::Server;
#[cfg(feature = "std")]
pub use shared_disk::SharedDisk;

pub use crate::mark::Mark;
use crate::message::{Label, Message, PeerMessage, PlainMessage, Timer, TimerName};
use crate::model::{KeyValue, Request, StateMachine};
pub use crate::node_id::NodeId;
use crate::status::{ServerStatus, ServerValues, Wait};

/// The state of one server, with a handler for each kind of event.
pub trait Process<M: StateMachine = KeyValue>: Sized + Debug + Send + Sync + 'static {
    /// The messages between servers. `Servers::new` requires them to be [`Data`](crate::data::Data) and the process to
    /// be `Clone`; `Servers::minimal` requires neither.
    type Message: PlainMessage;
    /// The type that tells this process's timers apart. Use `()` if there is at most one timer.
    type Timer: TimerName;
    /// The settings that steps read with [`Context::options`]: a struct of [`options!`](crate::options!), a
    /// [`RuleSet`](crate::options::RuleSet), or `()`.
    type Options: Send + Sync + 'static;

    /// Starts the server, for the first time or after a crash.
    fn boot(cx: &mut Context<'_, Self, M>) -> Self;

    /// Handles a client's request. [Reply](Context::reply) now, in a later step, or never. Only a protocol
    /// without clients can leave this out.
    fn on_request(&mut self, request: Request<M::Command>, cx: &mut Context<'_, Self, M>) {
        cx.refuse(request.id);
    }

    /// Handles a message from a server.
    fn on_message(&mut self, from: NodeId, message: Self::Message, cx: &mut Context<'_, Self, M>);

    /// Handles a timer that was [set](Context::set_timer).
    fn on_timer(&mut self, timer: Self::Timer, cx: &mut Context<'_, Self, M>) {
        let _ = (timer, cx);
    }

    /// Handles a built-in message that is neither a client's request nor a `Self::Message`, such as a new shard map or
    /// a subscription.
    fn on_common_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self, M>) {
        let _ = (from, message, cx);
    }

    /// Returns the actions that an operator could trigger on this server now, such as taking a snapshot or handing over
    /// its leadership.
    ///
    /// An action is a timer that can fire without having been set. A search passes actions to
    /// [`on_timer`](Self::on_timer) at random moments, and a schedule does so with `fire`. Each action needs a distinct
    /// [kind](Self::describe_timer).
    fn actions(&self) -> Vec<Self::Timer> {
        Vec::new()
    }

    /// Returns the server's role, term, log and the like, for figures and explanations.
    fn status(&self) -> ServerStatus<'_> {
        ServerStatus::default()
    }

    /// Returns what the server is waiting for, with the oldest wait first. Explanations use this to say why a request
    /// has no reply yet. It is separate from [`status`](Self::status), because a search never calls it.
    ///
    /// `me`, `servers` and `options` are the same as in the [`Context`].
    fn waits(&self, me: NodeId, servers: &[NodeId], options: &Self::Options) -> Vec<Wait> {
        let _ = (me, servers, options);
        Vec::new()
    }

    /// Returns the keys and values that the server holds. This is separate from [`status`](Self::status), because
    /// checks call it after every step.
    fn values(&self) -> ServerValues<'_> {
        ServerValues::Hidden
    }

    /// Returns the state for the inspector to show as a tree. If the process implements `Serialize`, return
    /// `Some(self)`. By default, the inspector shows the `Debug` text of each field.
    fn inspect(&self) -> Option<&dyn Inspect> {
        None
    }

    /// Describes a message for figures, reports and schedules. The default uses the message's `Debug` output.
    fn describe(message: &Self::Message) -> Label<'_> {
        Label::debug(message, Label::UNNAMED_MESSAGE)
    }

    /// Describes what happens when a timer fires.
    fn describe_timer(timer: &Self::Timer) -> Label<'_> {
        let mut label = Label::new(Label::UNNAMED_TIMER, format!("the timer {timer:?} fires"));
        label.kind = Label::debug(timer, Label::UNNAMED_TIMER).kind;
        label
    }
}

/// The message and timer types that a [`Context`] works with. They belong either to a whole [`Process`] or to one of
/// its [components](Context::part).
pub trait Protocol<M = KeyValue> {
    /// The messages between its nodes.
    type Message;
    /// The names of its timers.
    type Timer;
}

impl<P: Process<M>, M: StateMachine> Protocol<M> for P {
    type Message = P::Message;
    type Timer = P::Timer;
}
