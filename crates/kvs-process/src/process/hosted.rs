//! The part of a [`Server`](super::Server) that knows the type of its [`Process`].
//!
//! [`Hosted`] builds the [`Context`] for each step and calls the right handler. The server uses it through the trait
//! object [`AnyHosted`].
//!
//! The simulator must be able to copy any server. A process is cloned if possible. If it is not `Clone`, or holds a
//! shared disk that its clones would all write to, its steps are recorded in a [`StepLog`] and replayed instead.

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::any::Any;
use core::fmt::Debug;
use core::marker::PhantomData;

use super::saved::SavedState;
use super::step_log::StepLog;
use super::{Context, Event, Host, Inspect, NodeId, Process, StoreContext, Timer};
use crate::data::fail;
use crate::message::{Codec, Message};
use crate::model::{KVSResponse, StateMachine, from_request};
use crate::options::OptionSpec;
use crate::status::{ServerStatus, ServerValues, Wait};

/// The optional capabilities of a process `P`.
pub(crate) struct Capabilities<P> {
    /// Clones the process. None if `P` is not known to be `Clone`.
    pub(crate) clone: Option<fn(&P) -> P>,
    /// Encodes and decodes the process's messages. None if they are not known to be serializable.
    pub(crate) codec: Option<&'static Codec>,
}

// Not derived, because that would require `P: Clone`.
impl<P> Clone for Capabilities<P> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<P> Copy for Capabilities<P> {}

/// A process, together with the data that its context needs in every step.
pub(super) struct Hosted<P: Process<M>, M: StateMachine> {
    /// The running process, or `None` if it hasn't booted yet.
    process: Option<P>,
    options: Arc<P::Options>,
    servers: Arc<[NodeId]>,
    saved: SavedState,
    capabilities: Capabilities<P>,
    /// The steps since the boot, which are replayed to copy the process. They are only kept if the process isn't
    /// `Clone`, or if its clones would share a disk.
    step_log: Option<Box<StepLog>>,
    machine: PhantomData<M>,
}

/// A [`Hosted`] process with its type erased.
pub(super) trait AnyHosted: Send + Sync {
    fn step(&mut self, event: Event, host: Host<'_>, rules_off: &[&'static OptionSpec]);
    fn duplicate(&self, rules_off: &[&'static OptionSpec]) -> Box<dyn AnyHosted>;
    fn state(&self) -> Option<&dyn Any>;
    fn debug(&self) -> Option<&dyn Debug>;
    fn inspect(&self) -> Option<&dyn Inspect>;
    fn actions(&self) -> Vec<Timer>;
    fn status(&self) -> ServerStatus<'_>;
    fn waits(&self, me: NodeId) -> Vec<Wait>;
    fn values(&self) -> ServerValues<'_>;
}

impl<P: Process<M>, M: StateMachine> Hosted<P, M> {
    pub(super) fn new(options: Arc<P::Options>, servers: Arc<[NodeId]>, capabilities: Capabilities<P>) -> Self {
        Self {
            process: None,
            options,
            servers,
            saved: SavedState::default(),
            capabilities,
            step_log: None,
            machine: PhantomData,
        }
    }

    fn has_shared_disk(&self) -> bool {
        !self.saved.shared_writers.is_empty()
    }

    /// Passes one event to the process, without recording it in `step_log`.
    fn handle(&mut self, event: Event, mut host: Host<'_>, rules_off: &[&'static OptionSpec]) {
        let first_effect = host.effects.len();
        let codec = self.capabilities.codec;
        let mut cx = Context::<P, M>::new(
            host.reborrow(),
            &self.servers,
            &self.options,
            rules_off,
            &mut self.saved,
            codec,
        );

        match (event, &mut self.process) {
            (Event::Boot, process) => *process = Some(P::boot(&mut cx)),
            (Event::Receive { from, message }, Some(process)) => receive(process, from, message, codec, &mut cx),
            (Event::Timer(timer), Some(process)) => match timer.get::<P::Timer>() {
                Some(timer) => process.on_timer(timer.clone(), &mut cx),
                None => debug_assert!(false, "the timer {timer:?} was set by another process"),
            },
            (_, None) => {}
        }
        cx.finish(first_effect);
    }
}

impl<P: Process<M>, M: StateMachine> AnyHosted for Hosted<P, M> {
    fn step(&mut self, event: Event, host: Host<'_>, rules_off: &[&'static OptionSpec]) {
        // Always record the boot, because only afterward is it known whether the process uses a shared disk.
        let step_log = match event {
            Event::Boot => Some(Box::new(StepLog::new(&host))),
            _ => self.step_log.take(),
        };
        let Some(mut step_log) = step_log else {
            self.handle(event, host, rules_off);
            // A process with a shared disk can only be copied by replaying all its steps. If it asks for such a disk
            // after booting, its earlier steps haven't been kept, so this is an error.
            if self.has_shared_disk() {
                fail("`shared_disk` can be called only in `boot`".into());
            }
            return;
        };

        step_log.record(event, host, &mut |event, host| self.handle(event, host, rules_off));
        if self.capabilities.clone.is_none() || self.has_shared_disk() {
            self.step_log = Some(step_log);
        }
    }

    fn duplicate(&self, rules_off: &[&'static OptionSpec]) -> Box<dyn AnyHosted> {
        let mut copy = Self::new(self.options.clone(), self.servers.clone(), self.capabilities);
        if let Some(step_log) = &self.step_log {
            copy.step_log = Some(step_log.clone());
            step_log.replay(&mut |event, host| copy.handle(event, host, rules_off));
        } else if let Some(clone) = self.capabilities.clone {
            copy.process = self.process.as_ref().map(clone);
            copy.saved = self.saved.clone();
        }
        Box::new(copy)
    }

    fn state(&self) -> Option<&dyn Any> {
        Some(self.process.as_ref()?)
    }

    fn debug(&self) -> Option<&dyn Debug> {
        Some(self.process.as_ref()?)
    }

    fn actions(&self) -> Vec<Timer> {
        let mut timers = Vec::new();
        for action in self.process.as_ref().map(P::actions).unwrap_or_default() {
            timers.push(Timer::new(action, P::describe_timer));
        }
        timers
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        self.process.as_ref()?.inspect()
    }

    fn status(&self) -> ServerStatus<'_> {
        self.process.as_ref().map_or_else(ServerStatus::default, P::status)
    }

    fn waits(&self, me: NodeId) -> Vec<Wait> {
        match &self.process {
            Some(process) => process.waits(me, &self.servers, &self.options),
            None => Vec::new(),
        }
    }

    fn values(&self) -> ServerValues<'_> {
        self.process.as_ref().map_or(ServerValues::Pairs(Vec::new()), P::values)
    }
}

/// Passes a message to the method that handles it.
///
/// On a real network, any node can send anything, so the sender is checked. A request is ignored unless it comes from
/// the client that its ID names. A peer message is ignored unless it comes from a server and can be decoded.
fn receive<P: Process<M>, M: StateMachine>(
    process: &mut P,
    from: NodeId,
    message: Message,
    codec: Option<&Codec>,
    cx: &mut Context<'_, P, M>,
) {
    match message {
        Message::Request(request) if request.id.client.node != from => {}
        Message::Request(request) => match from_request::<M>(&request) {
            Some(request) => process.on_request(request, cx),
            None => cx.send_common(from, Message::response(request.id, KVSResponse::UNSUPPORTED)),
        },
        Message::Peer(message) => {
            if cx.servers().binary_search(&from).is_ok()
                && let Some(message) = message.take(codec)
            {
                process.on_message(from, message, cx);
            }
        }
        message => process.on_common_message(from, message, cx),
    }
}
