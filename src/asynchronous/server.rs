//! Adapts an [`AsyncProcess`] to the synchronous [`Process`] that the simulator runs.
//!
//! Each request, message or action spawns a task on the server's runtime, and the step lasts until all tasks are
//! waiting. A periodic tick lets tokio's own timers fire when nothing else happens.

pub(super) mod context;

use std::sync::Arc;
use std::{fmt, future};

use tokio::sync::SetOnce;

use self::context::AsyncContext;
use super::AsyncProcess;
use super::runtime::SteppedRuntime;
use crate::status::{Label, ServerStatus, Wait};
use crate::values::KeyValue;
use crate::{Context, NodeId, Process, Request, StateMachine};

/// The [`Process`] that runs an [`AsyncProcess`] on a tokio runtime of its own: `Servers::<Tokio<Mine>>::minimal(3)`.
pub struct Tokio<P: AsyncProcess<M>, M: StateMachine = KeyValue> {
    /// The user's process. Empty until [`AsyncProcess::boot`] returns.
    ///
    /// This field must be dropped before `runtime`. The boot task then holds the last reference, so the process is
    /// dropped inside the runtime, where its `Drop` can still use tokio.
    process: Arc<SetOnce<P>>,
    context: AsyncContext<P, M>,
    runtime: SteppedRuntime,
}

/// A message between two servers.
#[derive(Clone)]
pub enum Message<Call, Reply> {
    /// A call. It has an ID only if the caller waits for a reply.
    Call(Option<CallId>, Call),
    Reply(CallId, Reply),
}

/// Identifies a call among all calls from the same server, even across crashes.
#[derive(Clone, Copy)]
pub struct CallId {
    pub(super) incarnation: u32,
    pub(super) number: u64,
}

/// A local event of a server.
#[derive(Clone, Debug, PartialEq)]
pub enum Timer<Action> {
    /// Lets tokio fire the timers that are due. This is periodic, because tokio doesn't expose its next deadline.
    Tick,
    /// The disk has finished a sync. The number identifies the call of [`AsyncContext::sync`] that waits for it.
    Synced(u64),
    /// One of the [`AsyncProcess::actions`] is triggered.
    Action(Action),
}

impl<P: AsyncProcess<M>, M: StateMachine> Tokio<P, M> {
    /// Returns the process, for an [invariant](crate::Servers::invariant). None until its `boot` has returned.
    pub fn get(&self) -> Option<&P> {
        self.process.get()
    }

    /// Clones the handles that a new task needs.
    fn handles(&self) -> (Arc<SetOnce<P>>, AsyncContext<P, M>) {
        (self.process.clone(), self.context.clone())
    }

    fn spawn(&mut self, cx: &mut Context<'_, Self, M>, task: impl Future<Output = ()> + Send + 'static) {
        self.step(cx, || drop(tokio::spawn(task)));
    }

    /// Calls `event` inside the runtime, runs the tasks until all are waiting, and applies their effects to `cx`.
    fn step(&mut self, cx: &mut Context<'_, Self, M>, event: impl FnOnce()) {
        self.context.begin_step(cx);
        self.runtime.step(cx.now(), event);
        self.context.end_step(cx);
    }
}

impl<P: AsyncProcess<M>, M: StateMachine> Process<M> for Tokio<P, M> {
    type Message = Message<P::Call, P::Reply>;
    type Timer = Timer<P::Action>;
    type Options = P::Options;

    fn boot(cx: &mut Context<'_, Self, M>) -> Self {
        let runtime = SteppedRuntime::new(cx.now(), cx.random_below(u32::MAX), P::TICK);
        let mut server = Self {
            process: Arc::default(),
            context: AsyncContext::new(cx),
            runtime,
        };

        let (process, context) = server.handles();
        cx.set_timer(Timer::Tick, P::TICK);
        server.spawn(cx, async move {
            let is_first = process.set(P::boot(&context).await).is_ok();
            debug_assert!(is_first);
            // Never finish, so that this task keeps the process alive until the runtime shuts down. The process is then
            // dropped inside the runtime, which matters if its `Drop` uses tokio.
            future::pending::<()>().await;
        });
        server
    }

    fn on_request(&mut self, request: Request<M::Command>, cx: &mut Context<'_, Self, M>) {
        let (process, context) = self.handles();
        self.spawn(
            cx,
            async move { process.wait().await.on_request(request, &context).await },
        );
    }

    fn on_message(&mut self, from: NodeId, message: Self::Message, cx: &mut Context<'_, Self, M>) {
        let (process, context) = self.handles();
        self.spawn(cx, async move {
            match message {
                Message::Call(id, call) => {
                    let reply = process.wait().await.on_call(from, call, &context).await;
                    if let Some(id) = id {
                        context.send_reply(from, id, reply);
                    }
                }
                Message::Reply(id, reply) => context.on_reply(id, reply),
            }
        });
    }

    fn on_timer(&mut self, timer: Self::Timer, cx: &mut Context<'_, Self, M>) {
        let (process, context) = self.handles();
        match timer {
            Timer::Tick => {
                cx.set_timer(Timer::Tick, P::TICK);
                self.step(cx, || ());
            }
            Timer::Synced(number) => self.spawn(cx, async move { context.on_synced(number) }),
            Timer::Action(action) => {
                self.spawn(
                    cx,
                    async move { process.wait().await.on_action(action, &context).await },
                );
            }
        }
    }

    fn actions(&self) -> Vec<Self::Timer> {
        self.get().into_iter().flat_map(P::actions).map(Timer::Action).collect()
    }

    fn status(&self) -> ServerStatus<'_> {
        self.get().map(P::status).unwrap_or_default()
    }

    fn waits(&self, me: NodeId, servers: &[NodeId], options: &Self::Options) -> Vec<Wait> {
        self.get()
            .map_or_else(Vec::new, |process| process.waits(me, servers, options))
    }

    fn describe(message: &Self::Message) -> Label<'_> {
        match message {
            Message::Call(_, call) => P::describe_call(call),
            Message::Reply(_, reply) => P::describe_reply(reply),
        }
    }

    fn describe_timer(timer: &Self::Timer) -> Label<'_> {
        match timer {
            Timer::Tick => Label::new("Timer", "time passes").idle(),
            Timer::Synced(_) => Label::new("DiskSync", "its writes are on disk"),
            Timer::Action(action) => Label::debug(action, "Action"),
        }
    }
}

impl<P: AsyncProcess<M>, M: StateMachine> fmt::Debug for Tokio<P, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.get() {
            Some(process) => process.state(&self.context).fmt(f),
            None => NoState.fmt(f),
        }
    }
}

/// The placeholder that reports show as a server's state while it is booting, or if it doesn't implement
/// [`AsyncProcess::state`].
pub(super) struct NoState;

impl fmt::Debug for NoState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("no `state` to show")
    }
}

/// Leaves out the ID, which means nothing to the reader of a report.
impl<Call: fmt::Debug, Reply: fmt::Debug> fmt::Debug for Message<Call, Reply> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Call(_, call) => call.fmt(f),
            Self::Reply(_, reply) => reply.fmt(f),
        }
    }
}
