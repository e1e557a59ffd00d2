//! Records what each thread is doing, so that the watchdog can detect a hang and report where it is.
//!
//! A thread increments a counter whenever it enters or leaves a user's code. If the counter stops changing during a
//! call, the thread is stuck, and its [`ThreadLocation`] identifies the test, the run and the step.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::mem;
use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicU8, AtomicUsize};
use std::sync::{Mutex, MutexGuard, PoisonError};

use strum::FromRepr;

use crate::process::{Event, NodeId};
use crate::store::Names;

/// The kind of code that a thread is running, as reported to the watchdog. If calls are nested, the innermost one
/// counts.
#[derive(Clone, Copy, PartialEq, Eq, FromRepr)]
#[repr(u8)]
pub(super) enum CallKind {
    /// A step of a node.
    Step = 1,
    /// A check of the invariants.
    Check,
    /// Code that was passed to [`catch`](super::catch), outside of any step or invariant check.
    Caught,
    /// Code that was passed to [`watch`](super::watch). Such code is allowed to wait for other threads.
    Watched,
    /// One of our own checkers, which may be slow but always ends.
    Exempt,
}

/// One thread's current call and its progress. Written by that thread, and read by the watchdog.
///
/// It is written at every step, so it is aligned to avoid false sharing with other threads.
#[derive(Default)]
#[repr(align(128))]
pub(super) struct ThreadActivity {
    /// The [`CallKind`] of the thread's current call, or 0 if it isn't in a monitored call.
    call: AtomicU8,
    progress: AtomicUsize,
    location: Mutex<ThreadLocation>,
}

impl ThreadActivity {
    /// Sets the thread's current kind of call to `call`, runs `code`, and then restores the previous kind. If `code`
    /// unwinds, the kind stays until an enclosing call ends.
    pub(super) fn during<T>(&self, call: CallKind, code: impl FnOnce() -> T) -> T {
        let outer = self.call.load(Relaxed);
        self.switch_to(call as u8);
        let result = code();
        self.switch_to(outer);
        result
    }

    fn switch_to(&self, call: u8) {
        self.call.store(call, Relaxed);
        self.note_progress();
    }

    pub(super) fn note_progress(&self) {
        // Only one thread writes the counter, so a load and a store can replace the much slower `fetch_add`.
        self.progress.store(self.progress().wrapping_add(1), Relaxed);
    }

    pub(super) fn call(&self) -> Option<CallKind> {
        CallKind::from_repr(self.call.load(Relaxed))
    }

    /// Returns a number that changes whenever a call begins or ends.
    pub(super) fn progress(&self) -> usize {
        self.progress.load(Relaxed)
    }

    /// Records the seed of the current run. If it has changed, forgets the latest step, which belongs to another run.
    pub(super) fn set_seed(&self, seed: Option<u64>) {
        let previous_seed = mem::replace(&mut self.location().seed, seed);
        if previous_seed != seed {
            self.forget_step();
        }
    }

    /// Records the step that is about to run, along with its run's seed and node names. Returns the previous step.
    pub(super) fn replace_step(
        &self,
        step: (NodeId, Event),
        seed: Option<u64>,
        names: &Arc<Names>,
    ) -> Option<(NodeId, Event)> {
        let mut location = self.location();
        location.seed = seed;
        // Cloning the `Arc` at each step would make all threads of a search contend for one reference count.
        let has_same_names = location.names.as_ref().is_some_and(|known| Arc::ptr_eq(known, names));
        if !has_same_names {
            location.names = Some(names.clone());
        }
        location.step.replace(step)
    }

    /// Forgets the latest step, so that the report of a later hang doesn't mention it.
    pub(super) fn forget_step(&self) {
        // Release the lock before dropping the step. Dropping the step's message can run a user's `Drop`
        // implementation, which may hang.
        let step = self.location().step.take();
        drop(step);
    }

    pub(super) fn location(&self) -> MutexGuard<'_, ThreadLocation> {
        self.location.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Where a thread is in its work: in which test, run and step.
#[derive(Clone, Default)]
pub(super) struct ThreadLocation {
    /// The name of the thread, and the tasks that [`watch`](super::watch) was given, outermost first.
    pub(super) tasks: Vec<String>,
    /// The seed of the current run, if a search generated it.
    pub(super) seed: Option<u64>,
    /// The node and the event of the most recent step, which may already have ended.
    pub(super) step: Option<(NodeId, Event)>,
    /// The node names of the cluster in which `step` ran.
    pub(super) names: Option<Arc<Names>>,
}

impl ThreadLocation {
    /// Describes a problem and where it occurred. This calls no user code, so it can't get stuck itself.
    pub(super) fn describe(&self, call: CallKind, problem: &str) -> String {
        let code = match (call, self.describe_step()) {
            (_, None) => "Your code".into(),
            (CallKind::Step, Some(step)) => format!("The {step}"),
            (CallKind::Check, Some(step)) => format!("After the {step}, an invariant or a `status`"),
            (_, Some(step)) => format!("After the {step}, code outside of any step"),
        };
        let tasks: String = self.tasks.iter().rev().map(|task| format!(", in {task}")).collect();
        format!("{code} {problem}{}{tasks}.", describe_seed(self.seed))
    }

    fn describe_step(&self) -> Option<String> {
        let (node, event) = self.step.as_ref()?;
        let names = self.names.as_ref()?;
        let action = match event {
            Event::Boot => "boots".into(),
            Event::Timer(_) => "handles a timer".into(),
            Event::Receive { message, .. } if message.as_request().is_some() => "handles a request".into(),
            Event::Receive { from, .. } => format!("handles a message from {}", names.name(*from)),
        };
        Some(format!("step in which {} {action}", names.name(*node)))
    }

    /// Describes the event of the most recent step. This calls a user's `describe` or `Debug`, so it may hang.
    pub(super) fn describe_event(&self) -> Option<String> {
        let (_, event) = self.step.as_ref()?;
        match event {
            Event::Boot => None,
            Event::Timer(timer) => Some(format!("The timer is `{}`.", timer.name())),
            Event::Receive { message, .. } => Some(match message.as_request() {
                Some(request) => format!("The request is `{}`.", request.op),
                None => format!("The message is `{}`.", message.kind()),
            }),
        }
    }
}

/// Returns a phrase such as " in the run with seed 7", or an empty string if there is no seed.
pub(super) fn describe_seed(seed: Option<u64>) -> String {
    seed.map_or_else(String::new, |seed| format!(" in the run with seed {seed}"))
}
