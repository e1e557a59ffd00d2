//! The [`Context`], through which a step reaches the network, timers, clocks, randomness and the disk.
//!
//! Sending a message or setting a timer only records an [`Effect`], which the host carries out after the step. Effects
//! are not generic, so the context erases the types of the process's messages and timers on the way.
//!
//! Less common methods are in two extension traits: [`SyncContext`] for finer control over waiting for the disk, and
//! [`StoreContext`] for the built-in stores.

mod store;
mod sync;

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::any::Any;

use serde::Serialize;
use serde::de::DeserializeOwned;

pub use self::store::{DAMAGED, StoreContext};
pub use self::sync::SyncContext;
use super::saved::SavedState;
use super::{Effect, Host, NodeId, PeerMessage, Process, Protocol, SendWhen, SourceLine, Timer};
use crate::data::{decode, fail, to_bytes};
use crate::disk::Disk;
use crate::message::{Codec, Message};
use crate::model::{KVSResponse, KVStoreError, KeyValue, RequestId, StateMachine, to_response};
use crate::options::{OptionSpec, SafetyRule};
use crate::time::{Instant, Span, Time};

/// Everything that a step of a [`Process`] can use besides its state: the network, timers, clocks, randomness and a
/// disk.
pub struct Context<'a, P: Protocol<M>, M = KeyValue> {
    host: Host<'a>,
    servers: &'a [NodeId],
    /// The [`Process::Options`]. Their type is erased, because a [`Protocol`] doesn't declare one.
    options: &'a dyn Any,
    rules_off: &'a [&'static OptionSpec],
    saved: &'a mut SavedState,
    /// Whether messages sent through this context wait for the disk.
    send_when: SendWhen,
    codec: Option<&'static Codec>,
    erase_message: EraseMessage<P::Message>,
    erase_timer: fn(P::Timer) -> Timer,
}

/// A function that erases the type of a message. Its second argument is the codec for the process's messages.
type EraseMessage<T> = fn(T, Option<&'static Codec>) -> Message;

/// Provides contexts for a node that is not a [`Process`]: a client, or a part of a server in a test.
pub struct DetachedNode {
    rules_off: Vec<&'static OptionSpec>,
    saved: SavedState,
}

impl DetachedNode {
    /// Creates the state of a node for which these safety rules are off.
    pub fn new(rules_off: Vec<&'static OptionSpec>) -> Self {
        Self {
            rules_off,
            saved: SavedState::default(),
        }
    }

    /// Returns the context for one step. The functions erase the types of the node's messages and timers.
    pub fn context<'a, P: Protocol>(
        &'a mut self,
        host: Host<'a>,
        erase_message: EraseMessage<P::Message>,
        erase_timer: fn(P::Timer) -> Timer,
    ) -> Context<'a, P> {
        Context {
            host,
            servers: &[],
            options: &(),
            rules_off: &self.rules_off,
            saved: &mut self.saved,
            send_when: SendWhen::AtOnce,
            codec: None,
            erase_message,
            erase_timer,
        }
    }
}

impl<P: Protocol<M>, M> Context<'_, P, M> {
    /// Returns the node that takes this step. Servers are `NodeId(0)`, `NodeId(1)`, …; reports show `S1`, `S2`, ….
    pub fn me(&self) -> NodeId {
        self.host.me
    }

    /// Returns how often this node has crashed. This number never resets, even if the disk is lost or the clock is set
    /// back.
    pub fn incarnation(&self) -> u32 {
        self.host.incarnation
    }

    /// Returns the monotonic clock, for timeouts and leases. It starts again after a crash, and can run fast or slow.
    pub fn now(&self) -> Instant {
        self.host.clocks.now
    }

    /// Returns the wall clock, which can be wrong and can jump in both directions. Use it for timestamps, never for
    /// timeouts.
    pub fn wall_clock(&self) -> Time {
        self.host.clocks.wall
    }

    /// Returns a random number from 0 up to, but not including, `bound`; 0 if `bound` is 0. This is the only source of
    /// randomness.
    pub fn random_below(&mut self, bound: u32) -> u32 {
        self.host.choices.choose(bound)
    }

    /// Sends a message to a server. The network may lose, delay or duplicate it, even if a server sends it to itself.
    ///
    /// The playground shows the calling line with the message. Put `#[track_caller]` on a helper that wraps this
    /// method, so that the helper's caller is shown instead.
    #[track_caller]
    pub fn send(&mut self, to: NodeId, message: P::Message) {
        self.send_common_for(SourceLine::caller(), to, (self.erase_message)(message, self.codec));
    }

    /// Starts a timer that fires once. `after` is a [`Span`] or a `Duration` on the monotonic clock. If an equal timer
    /// is already running, it is restarted.
    pub fn set_timer(&mut self, timer: P::Timer, after: impl Into<Span>) {
        self.request(Effect::SetTimer {
            timer: (self.erase_timer)(timer),
            after: after.into(),
        });
    }

    /// Stops a timer, if it is running.
    pub fn cancel_timer(&mut self, timer: P::Timer) {
        self.request(Effect::CancelTimer((self.erase_timer)(timer)));
    }

    /// Returns this node's disk, for files and [journals](crate::disk::journal). Writes reach the page cache at
    /// once, and become durable later.
    pub fn disk(&mut self) -> &mut Disk {
        Arc::make_mut(self.host.disk)
    }

    /// Returns a handle to this node's disk that the process can keep, or give to a library as its storage. Call it in
    /// [`boot`](Process::boot).
    #[cfg(feature = "std")]
    pub fn shared_disk(&mut self) -> super::SharedDisk {
        let disk = super::SharedDisk::new(self.host.disk);
        self.saved.shared_writers.push(disk.writer());
        disk
    }

    /// Stores one value of any type on the disk, atomically replacing the previous value. The value is kept in the
    /// files of `Journal::default()`, so a server that calls this must not use that journal itself.
    ///
    /// With the default disk options, the write becomes durable after about 2 s, or after 8 ms if a message waits for
    /// it. Until then, a crash undoes it, so send messages that rely on the write [`durably`](Self::durably).
    #[track_caller]
    pub fn save<T: Serialize>(&mut self, state: &T) {
        self.open_saved();
        self.saved.set(to_bytes(state));
    }

    /// Returns what was [saved](Self::save) last, which must have the type `T`. None if the disk is empty. If the disk
    /// is damaged, the server refuses to start.
    #[track_caller]
    pub fn load<T: DeserializeOwned>(&mut self) -> Option<T> {
        self.open_saved();
        self.saved.bytes.as_ref().map(|bytes| decode(bytes))
    }

    #[track_caller]
    fn open_saved(&mut self) {
        if let Err(fault) = self.saved.open(Arc::make_mut(self.host.disk)) {
            self.refuse_to_start(fault);
        }
    }

    /// Returns a context whose messages and replies wait until everything written by the end of this step is durable:
    /// `cx.durably().reply(id, response)`. A crash before that loses the messages along with the writes.
    pub fn durably(&mut self) -> Context<'_, P, M> {
        self.with_send_when(SendWhen::WhenWritten)
    }

    fn with_send_when(&mut self, send_when: SendWhen) -> Context<'_, P, M> {
        Context {
            send_when,
            ..self.with_types(self.erase_message, self.erase_timer)
        }
    }

    /// Reborrows this context for a protocol with other types of messages and timers.
    fn with_types<Q: Protocol<N>, N>(
        &mut self,
        erase_message: EraseMessage<Q::Message>,
        erase_timer: fn(Q::Timer) -> Timer,
    ) -> Context<'_, Q, N> {
        let Self {
            servers,
            options,
            rules_off,
            send_when,
            codec,
            ..
        } = *self;
        let host = self.host.reborrow();
        Context {
            host,
            servers,
            options,
            rules_off,
            saved: self.saved,
            send_when,
            codec,
            erase_message,
            erase_timer,
        }
    }

    /// Checks a safety rule declared with [`rules!`](crate::rules!). Returns true if the rule `applies` to the
    /// current situation and is switched on. Pass `true` for a rule that always applies.
    ///
    /// If the rule applies but is switched off, a note is added to the event log, at most once per step. Explanations
    /// use it to show where the rule would have made a difference.
    #[must_use]
    #[track_caller]
    pub fn rule<R: SafetyRule>(&mut self, rule: R, applies: bool) -> bool {
        applies && self.apply_rule(&R::OPTIONS[rule.index()])
    }

    /// Explains a decision in this step. Reports put the text after the server's name, so write it in the present
    /// tense, without a period: `cx.explain("ignores the vote, because its term is over")`. It never affects the run.
    #[track_caller]
    pub fn explain(&mut self, decision: &'static str) {
        self.mark(super::Mark(decision), 0);
    }

    /// Returns a context that adds its effects to `effects` instead of the host's list, so that the caller can filter
    /// them before it [requests](Self::request) them.
    pub(crate) fn collecting<'b>(&'b mut self, effects: &'b mut Vec<Effect>) -> Context<'b, P, M> {
        let mut cx = self.with_send_when(self.send_when);
        cx.host.effects = effects;
        cx
    }

    pub(crate) fn request(&mut self, effect: Effect) {
        self.host.effects.push(effect);
    }
}

impl<'a, P: Process<M>, M: StateMachine> Context<'a, P, M> {
    pub(super) fn new(
        host: Host<'a>,
        servers: &'a [NodeId],
        options: &'a P::Options,
        rules_off: &'a [&'static OptionSpec],
        saved: &'a mut SavedState,
        codec: Option<&'static Codec>,
    ) -> Self {
        Self {
            host,
            servers,
            options,
            rules_off,
            saved,
            send_when: SendWhen::AtOnce,
            codec,
            erase_message: Self::erased_message,
            erase_timer: Self::erased_timer,
        }
    }

    fn erased_message(message: P::Message, codec: Option<&'static Codec>) -> Message {
        Message::Peer(PeerMessage::with_codec(message, P::describe, codec))
    }

    fn erased_timer(timer: P::Timer) -> Timer {
        Timer::new(timer, P::describe_timer)
    }

    /// Returns the servers that run the protocol together, sorted and including this one. In a sharded store, these are
    /// the servers of this shard.
    pub fn servers(&self) -> &'a [NodeId] {
        self.servers
    }

    /// Returns the store's options.
    #[expect(
        clippy::expect_used,
        clippy::missing_panics_doc,
        reason = "`new` takes them with this type"
    )]
    pub fn options(&self) -> &'a P::Options {
        self.options
            .downcast_ref()
            .expect("a process has options of its own type")
    }

    /// Sends a message to all other [servers](Self::servers).
    #[expect(clippy::needless_pass_by_value, reason = "it reads like `send`")]
    #[track_caller]
    pub fn broadcast(&mut self, message: P::Message) {
        for &server in self.servers {
            if server != self.me() {
                self.send(server, message.clone());
            }
        }
    }

    /// Replies to a client. The client takes the first reply that arrives, and ignores the others.
    #[track_caller]
    pub fn reply(&mut self, id: RequestId, response: M::Response) {
        self.send_common(id.client.node, Message::response(id, to_response::<M>(response)));
    }

    /// Tells a client that its request has had no effect, and never will. If you aren't sure, don't reply.
    #[track_caller]
    pub fn refuse(&mut self, id: RequestId) {
        self.send_common(
            id.client.node,
            Message::response(id, KVSResponse::Refused(KVStoreError::Declined)),
        );
    }

    /// Tells a client to send its request to another server, such as the leader. If `to` is None, the client chooses a
    /// server at its next retry.
    #[track_caller]
    pub fn redirect(&mut self, id: RequestId, to: Option<NodeId>) {
        self.send_common(id.client.node, Message::Redirect { id, to });
    }

    /// Returns a context for a component of this process that has its own types of messages and timers. They are
    /// converted to the process's types with `Into`.
    pub fn part<Q: Protocol<Message: Into<P::Message>, Timer: Into<P::Timer>>>(&mut self) -> Context<'_, Q> {
        self.with_types(
            |message: Q::Message, codec| Self::erased_message(message.into(), codec),
            |timer: Q::Timer| Self::erased_timer(timer.into()),
        )
    }

    /// Ends the step by writing saved data to the disk. Fails the run if the step has sent a server-to-server message
    /// to a node that is not a server. `first_effect` is the index of the step's first effect.
    pub(super) fn finish(self, first_effect: usize) {
        self.saved.write_shared(self.host.disk);
        if self.saved.has_changed {
            self.saved.write(Arc::make_mut(self.host.disk));
        }

        for effect in &self.host.effects[first_effect..] {
            if let Effect::Send {
                to,
                message: Message::Peer(message),
                ..
            } = effect
                && self.servers.binary_search(to).is_err()
            {
                fail(format!(
                    "it sends {} to {to:?}, which is not a server",
                    message.label().text()
                ));
            }
        }
    }
}
