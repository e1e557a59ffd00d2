//! Records the current call of each thread, for the watchdog.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicU8, AtomicUsize};
use std::sync::{Mutex, MutexGuard, PoisonError};

use strum::FromRepr;

use super::in_run;
use crate::process::{Event, NodeId};
use crate::store::Names;

/// The kind of the innermost call that a thread is in.
#[derive(Clone, Copy, PartialEq, Eq, FromRepr)]
#[repr(u8)]
pub(super) enum Call {
    /// A step of a node.
    Step = 1,
    /// A check of the invariants.
    Check,
    /// Other code in [`catch`](super::catch).
    Caught,
    /// Other code in [`watch`](super::watch), which may be waiting for other threads.
    Watched,
}

/// The activity of one thread. Only that thread writes it, at every step, so it has cache lines of its own.
#[derive(Default)]
#[repr(align(128))]
pub(super) struct Activity {
    /// A [`Call`], or 0 outside of all calls.
    call: AtomicU8,
    progress: AtomicUsize,
    place: Mutex<Place>,
}

impl Activity {
    /// Runs code as a call of this kind. The code must not unwind.
    pub(super) fn during<T>(&self, call: Call, code: impl FnOnce() -> T) -> T {
        let outer = self.call.load(Relaxed);
        self.switch_to(call as u8);
        let result = code();
        self.switch_to(outer);
        result
    }

    fn switch_to(&self, call: u8) {
        self.call.store(call, Relaxed);
        // With one writer, this needs no `fetch_add`, which is much slower.
        self.progress.store(self.progress().wrapping_add(1), Relaxed);
    }

    pub(super) fn call(&self) -> Option<Call> {
        Call::from_repr(self.call.load(Relaxed))
    }

    /// Returns a number that changes whenever a call begins or ends.
    pub(super) fn progress(&self) -> usize {
        self.progress.load(Relaxed)
    }

    pub(super) fn place(&self) -> MutexGuard<'_, Place> {
        self.place.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// How far a thread has come.
#[derive(Clone, Default)]
pub(super) struct Place {
    /// The name of the thread, and the tasks that [`watch`](super::watch) was given, outermost first.
    pub(super) tasks: Vec<String>,
    pub(super) seed: Option<u64>,
    /// The latest step, which may have ended.
    pub(super) step: Option<(NodeId, Event)>,
    /// The names of the nodes in the store of that step.
    pub(super) names: Option<Arc<Names>>,
}

impl Place {
    /// Says where a problem has occurred, without calling a user's code.
    pub(super) fn describe(&self, call: Call, problem: &str) -> String {
        let step = self.step.as_ref().zip(self.names.as_ref()).map(|((node, event), names)| {
            let action = match event {
                Event::Boot => "boots".into(),
                Event::Timer(_) => "handles a timer".into(),
                Event::Receive { message, .. } if message.as_request().is_some() => "handles a request".into(),
                Event::Receive { from, .. } => format!("handles a message from {}", names.name(*from)),
            };
            format!("step in which {} {action}", names.name(*node))
        });
        let code = match (call, step) {
            (_, None) => "Your code".into(),
            (Call::Step, Some(step)) => format!("The {step}"),
            (Call::Check, Some(step)) => format!("After the {step}, an invariant or a `status`"),
            (Call::Caught | Call::Watched, Some(step)) => format!("After the {step}, code outside of any step"),
        };
        let tasks: String = self.tasks.iter().rev().map(|task| format!(", in {task}")).collect();
        format!("{code} {problem}{}{tasks}.", in_run(self.seed))
    }

    /// Names the event of the latest step. This calls a user's `describe` or `Debug`.
    pub(super) fn describe_event(&self) -> Option<String> {
        match &self.step.as_ref()?.1 {
            Event::Boot => None,
            Event::Timer(timer) => Some(format!("The timer is `{}`.", timer.name())),
            Event::Receive { message, .. } => Some(match message.as_request() {
                Some(request) => format!("The request is `{}`.", request.op),
                None => format!("The message is `{}`.", message.kind()),
            }),
        }
    }
}
