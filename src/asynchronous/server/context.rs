//! The interface through which a server's tasks reach the network and the disk.
//!
//! The simulator's [`Context`] is only borrowed for one step, so a task can't hold it across an `.await`. Tasks share
//! an [`AsyncContext`] instead. It queues their effects, such as sending a message, and applies them to the real
//! context when the step ends. A task that needs a result waits in [`Waiters`] until a later step delivers it.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::{fmt, future, mem};

use kvs_process::options::{OptionValue, Options, SafetyRule};
use kvs_process::process::SyncContext;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use tokio::sync::oneshot;

use super::{CallId, Message, Timer, Tokio};
use crate::asynchronous::AsyncProcess;
use crate::disk::SharedDisk;
use crate::time::Time;
use crate::values::KeyValue;
use crate::{Context, NodeId, RequestId, StateMachine};

/// Gives the tasks of an [`AsyncProcess`] access to the simulated network, disk and randomness.
///
/// This is a shared handle, so you can clone it for your transport, your storage and your tasks.
pub struct AsyncContext<P: AsyncProcess<M>, M: StateMachine = KeyValue>(Arc<ContextInner<P, M>>);

struct ContextInner<P: AsyncProcess<M>, M: StateMachine> {
    me: NodeId,
    servers: Vec<NodeId>,
    incarnation: u32,
    options: P::Options,
    disk: SharedDisk,
    state: Mutex<ContextState<P, M>>,
}

/// The mutable part of the context.
struct ContextState<P: AsyncProcess<M>, M: StateMachine> {
    random: Stream,
    /// The wall clock at the start of the current step.
    wall_clock: Time,
    calls: Waiters<P::Reply>,
    syncs: Waiters<()>,
    /// The effects that tasks have queued during the current step, in order.
    effects: Vec<DeferredEffect<P, M>>,
}

type DeferredEffect<P, M> = Box<dyn FnOnce(&mut Context<'_, Tokio<P, M>, M>) + Send>;

impl<P: AsyncProcess<M>, M: StateMachine> AsyncContext<P, M> {
    /// Returns this server's ID. Servers are numbered `NodeId(0)`, `NodeId(1)` and so on, which reports show as `S1`,
    /// `S2` and so on.
    pub fn me(&self) -> NodeId {
        self.0.me
    }

    /// Returns the servers that run the protocol together, in order, including this one.
    pub fn servers(&self) -> &[NodeId] {
        &self.0.servers
    }

    /// Returns how many times this server has crashed.
    pub fn incarnation(&self) -> u32 {
        self.0.incarnation
    }

    /// Returns the store's options.
    pub fn options(&self) -> &P::Options {
        &self.0.options
    }

    /// Returns a random number from 0 up to, but not including, `bound`; 0 if `bound` is 0.
    pub fn random_below(&self, bound: u32) -> u32 {
        self.state().random.choose(bound)
    }

    /// Returns the wall clock, which can be wrong and can jump. The monotonic clock is `tokio::time::Instant`.
    pub fn wall_clock(&self) -> Time {
        self.state().wall_clock
    }

    /// Calls [`on_call`](AsyncProcess::on_call) on a server, and returns its reply.
    ///
    /// **This never returns if the call or the reply is lost,** so put a `tokio::time::timeout` around it. The network
    /// may also duplicate the call. Then it is handled twice, and the first reply that arrives counts.
    pub async fn call(&self, to: NodeId, call: P::Call) -> P::Reply {
        let (number, reply) = self.state().calls.register();
        let id = CallId {
            incarnation: self.incarnation(),
            number,
        };
        self.defer(move |cx| cx.send(to, Message::Call(Some(id), call)));
        reply.await
    }

    /// Like [`call`](Self::call), but returns at once, and no reply is sent.
    pub fn send(&self, to: NodeId, call: P::Call) {
        self.defer(move |cx| cx.send(to, Message::Call(None, call)));
    }

    /// Replies to a client. The client takes the first reply that arrives, and ignores the others.
    pub fn reply(&self, id: RequestId, response: M::Response) {
        self.defer(move |cx| cx.reply(id, response));
    }

    /// Tells a client that its request has had no effect, and never will. If you aren't sure, don't reply.
    pub fn refuse(&self, id: RequestId) {
        self.defer(move |cx| cx.refuse(id));
    }

    /// Tells a client to resend its request to the server `to`, such as the leader. If `to` is `None`, the client picks
    /// another server itself.
    pub fn redirect(&self, id: RequestId, to: Option<NodeId>) {
        self.defer(move |cx| cx.redirect(id, to));
    }

    /// Returns this server's disk. A crash can undo a write until a later [`sync`](Self::sync) has returned.
    pub fn disk(&self) -> &SharedDisk {
        &self.0.disk
    }

    /// Waits until everything written so far, in any file, is durable. Other tasks keep running in the meantime.
    /// Outgoing messages don't wait for the disk, so await this before you acknowledge a write.
    pub async fn sync(&self) {
        let (number, synced) = self.state().syncs.register();
        self.defer(move |cx| cx.sync_then(Timer::Synced(number)));
        synced.await;
    }

    /// Guards a safety check with a rule that can be switched off, like [`Context::rule`]. Returns `applies` if the
    /// rule is on, and false if it is off. Rules are declared with [`rules!`](crate::options::rules).
    #[must_use]
    pub fn rule<R: SafetyRule + Send>(&self, rule: R, applies: bool) -> bool {
        // The deferred call to `cx.rule` only records the rule's use for reports. It doesn't run until the end of the
        // step, so the return value has to be computed here.
        self.defer(move |cx| _ = cx.rule(rule, applies));
        applies && self.options().get(R::OPTIONS[rule.index()].name) != Some(OptionValue::Switch(false))
    }

    pub(super) fn new(cx: &mut Context<'_, Tokio<P, M>, M>) -> Self {
        let me = cx.me();
        let incarnation = cx.incarnation();
        let state = Mutex::new(ContextState {
            random: Stream::new(
                cx.random_below(u32::MAX).into(),
                StreamPurpose::Node {
                    node: me.0,
                    incarnation,
                },
            ),
            wall_clock: cx.wall_clock(),
            calls: Waiters::new(),
            syncs: Waiters::new(),
            effects: Vec::new(),
        });
        Self(Arc::new(ContextInner {
            me,
            servers: cx.servers().to_vec(),
            incarnation,
            options: cx.options().clone(),
            disk: cx.shared_disk(),
            state,
        }))
    }

    pub(super) fn begin_step(&self, cx: &Context<'_, Tokio<P, M>, M>) {
        self.state().wall_clock = cx.wall_clock();
    }

    pub(super) fn end_step(&self, cx: &mut Context<'_, Tokio<P, M>, M>) {
        let effects = mem::take(&mut self.state().effects);
        for effect in effects {
            effect(cx);
        }
    }

    pub(super) fn send_reply(&self, to: NodeId, id: CallId, reply: P::Reply) {
        self.defer(move |cx| cx.send(to, Message::Reply(id, reply)));
    }

    pub(super) fn on_reply(&self, id: CallId, reply: P::Reply) {
        // Ignore replies to calls from before the last crash. Call numbers restart after a crash, so such a reply could
        // wake the wrong task.
        if id.incarnation == self.incarnation() {
            self.state().calls.wake(id.number, reply);
        }
    }

    pub(super) fn on_synced(&self, number: u64) {
        self.state().syncs.wake(number, ());
    }

    /// Queues an effect until the end of the current step.
    fn defer(&self, effect: impl FnOnce(&mut Context<'_, Tokio<P, M>, M>) + Send + 'static) {
        self.state().effects.push(Box::new(effect));
    }

    fn state(&self) -> MutexGuard<'_, ContextState<P, M>> {
        // Poisoning can be ignored: a panic crashes the server, which drops this state anyway.
        self.0.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<P: AsyncProcess<M>, M: StateMachine> Clone for AsyncContext<P, M> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<P: AsyncProcess<M>, M: StateMachine> fmt::Debug for AsyncContext<P, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("AsyncContext")
    }
}

/// The tasks that are waiting for a value of type `T`. Each is registered under a unique number.
struct Waiters<T> {
    last_number: u64,
    waiting: BTreeMap<u64, oneshot::Sender<T>>,
}

impl<T> Waiters<T> {
    fn new() -> Self {
        Self {
            last_number: 0,
            waiting: BTreeMap::new(),
        }
    }

    /// Registers a waiter. Returns its number, and a future that resolves once that number is passed to
    /// [`wake`](Self::wake).
    fn register(&mut self) -> (u64, impl Future<Output = T> + use<T>) {
        // Forget the tasks that have stopped waiting. Otherwise, each lost call would leak an entry.
        self.waiting.retain(|_, sender| !sender.is_closed());

        let (sender, receiver) = oneshot::channel();
        self.last_number += 1;
        self.waiting.insert(self.last_number, sender);

        let woken = async {
            match receiver.await {
                Ok(value) => value,
                // The sender is only dropped when the server crashes, so the task must not continue.
                Err(_) => future::pending().await,
            }
        };
        (self.last_number, woken)
    }

    /// Passes `value` to the task that is registered under `number`. Does nothing if that task has already been woken,
    /// or has stopped waiting.
    fn wake(&mut self, number: u64, value: T) {
        if let Some(sender) = self.waiting.remove(&number) {
            let _too_late = sender.send(value);
        }
    }
}
