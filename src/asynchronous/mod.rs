//! Runs servers that are written for tokio in the simulator.
//!
//! Implement [`AsyncProcess`], and use its [`AsyncContext`] for the network and the disk. [`Tokio`] wraps your type as
//! an ordinary [`Process`](crate::Process). It gives each server a single-threaded runtime, whose clock moves only with
//! simulated time.

mod runtime;
mod server;

use std::fmt::Debug;
use std::time::Duration;

use kvs_process::message::{PlainMessage, TimerName};
use kvs_process::store::ProcessOptions;

use self::server::NoState;
pub use self::server::Tokio;
pub use self::server::context::AsyncContext;
use crate::status::{Label, ServerStatus, Wait};
use crate::values::KeyValue;
use crate::{NodeId, Request, StateMachine};

/// One server of a store that is written for tokio. It needs the feature `tokio`.
///
/// Each server gets a single-threaded runtime that follows the simulator's clock, and each event is handled in a new
/// task. So `tokio::spawn`, `tokio::time` and `tokio::sync` work as usual. The network, the disk and random numbers
/// must come from the [`AsyncContext`]. A crash drops all tasks, and a panic in any of them fails the run, even if it
/// is caught. In all other respects, the server is treated like a [`Process`](crate::Process).
///
/// Tokio makes random choices in a `select!` without `biased;`, and when several tasks wait on one `watch` channel. If
/// your code does either, compile with `RUSTFLAGS="--cfg tokio_unstable"`, so that the simulator can seed those
/// choices.
///
/// # What can't be simulated
///
/// - **Sockets, files and threads of your own,** which includes `tokio::net`, `tokio::fs` and `spawn_blocking`.
/// - **The clocks of `std::time`.** Use `tokio::time::Instant` and [`AsyncContext::wall_clock`].
/// - **Races inside one server.** Tasks interleave where they wait for a call, the disk or a timer. But those that are
///   ready run one after the other, always in the same order, and take no time.
///
/// # Example
///
/// ```
#[doc = include_str!("../../examples/my_async_store.rs")]
/// ```
pub trait AsyncProcess<M: StateMachine = KeyValue>: Sized + Send + Sync + 'static {
    /// A request from one server to another. It needs `Clone` and `Debug`.
    type Call: PlainMessage;
    /// The reply to a call. It needs `Clone` and `Debug`.
    type Reply: PlainMessage;
    /// The type of the [`actions`](Self::actions), or `()`. It needs `Clone`, `Debug` and `PartialEq`.
    type Action: TimerName;
    /// The store's options: a struct declared with [`options!`](crate::options::options), a
    /// [`RuleSet`](crate::options::RuleSet), or `()` if there are none.
    type Options: ProcessOptions;

    /// The interval at which an otherwise idle server checks whether any tokio timers are due. A longer tick makes a
    /// search faster.
    ///
    /// Timers fire in the order of their deadlines, and appear to be on time according to tokio's clock. But in
    /// simulated time, a call or sync that a timer triggers can start up to one tick late, so keep the tick well below
    /// your timeouts.
    const TICK: Duration = Duration::from_millis(10);

    /// Starts the server and spawns its background tasks, for the first time or after a crash. Requests and calls wait
    /// until this has returned.
    fn boot(cx: &AsyncContext<Self, M>) -> impl Future<Output = Self> + Send;

    /// Handles a client's request. If it gets no [reply](AsyncContext::reply), its outcome is unknown.
    fn on_request(&self, request: Request<M::Command>, cx: &AsyncContext<Self, M>) -> impl Future<Output = ()> + Send;

    /// Handles a [call](AsyncContext::call) from a server.
    fn on_call(
        &self,
        from: NodeId,
        call: Self::Call,
        cx: &AsyncContext<Self, M>,
    ) -> impl Future<Output = Self::Reply> + Send;

    /// Returns the things that an operator could tell this server to do now, such as taking a snapshot. A search
    /// triggers these actions at random moments. Actions are identified by their variant name, so each must be a
    /// different variant.
    fn actions(&self) -> Vec<Self::Action> {
        Vec::new()
    }

    /// Carries out one of the [`actions`](Self::actions).
    fn on_action(&self, action: Self::Action, cx: &AsyncContext<Self, M>) -> impl Future<Output = ()> + Send {
        let _ = (action, cx);
        async {}
    }

    /// Returns the server state to show in reports, such as a copy of its data. If the state is a struct, reports track
    /// each field separately. Like [`status`](Self::status), this method must not block.
    fn state(&self, cx: &AsyncContext<Self, M>) -> impl Debug {
        let _ = cx;
        NoState
    }

    /// Returns the server's role, term and log, like [`Process::status`](crate::Process::status). This is called
    /// outside the runtime while all tasks are suspended, so it must not block on a lock that a task holds across an
    /// `.await`.
    fn status(&self) -> ServerStatus<'_> {
        ServerStatus::default()
    }

    /// Returns what the server is waiting for, like [`Process::waits`](crate::Process::waits). Like
    /// [`status`](Self::status), this method must not block.
    fn waits(&self, me: NodeId, servers: &[NodeId], options: &Self::Options) -> Vec<Wait> {
        let _ = (me, servers, options);
        Vec::new()
    }

    /// Describes a call, for reports and for the search. By default, as `Debug` prints it.
    fn describe_call(call: &Self::Call) -> Label<'_> {
        Label::debug(call, "Call")
    }

    /// Describes a reply. By default, as `Debug` prints it.
    fn describe_reply(reply: &Self::Reply) -> Label<'_> {
        Label::debug(reply, "Reply")
    }
}
