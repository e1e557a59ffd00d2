//! Reports panics and hangs in a user's code.
//!
//! | function        | use it for                             | catches panics              | detects hangs         |
//! |-----------------|----------------------------------------|-----------------------------|-----------------------|
//! | [`protect`]     | all steps and invariants of a store    | yes, and fails the run      | yes                   |
//! | [`catch`]       | any other call of a user's code        | yes                         | yes                   |
//! | [`catch_first`] | an async runtime inside a step         | even those that it swallows | as a part of the step |
//! | [`watch`]       | a test that may wait for other threads | no                          | yes                   |
//!
//! An endless loop can't be caught. Instead, a watchdog thread ends the process, with a message that names the seed,
//! the node and the event. An endless recursion overflows the stack, and Rust aborts with its own message.

mod activity;
mod panics;
#[expect(clippy::disallowed_types, reason = "the watchdog measures real time")]
mod watchdog;

use alloc::string::String;
use alloc::sync::Arc;
use core::cell::Cell;
use std::io::{self, Write};
use std::panic::{self, AssertUnwindSafe};

use self::activity::{CallKind, ThreadActivity};
use self::panics::catch_last;
pub use self::panics::{catch_first, resume};
use crate::data::CustomPart;
use crate::process::{Event, NodeId};
use crate::store::{CaughtPanic, ClusterConfig, Guard, Names};

std::thread_local! {
    /// What this thread is doing, for the watchdog to read. The first access registers the thread with the watchdog.
    static ACTIVITY: Arc<ThreadActivity> = watchdog::register();
    /// The seed of the run that this thread is simulating or shrinking, for reports of hangs and aborts.
    pub static SEED: Cell<Option<u64>> = const { Cell::new(None) };
}

/// Calls a user's code, and returns an error if it panics or [fails](crate::data::fail).
///
/// The panic is not printed, because shrinking a run repeats the same panic hundreds of times. Panics outside of this
/// function still reach the previous panic hook.
///
/// The watchdog ends the process if the code runs for many seconds without simulating a step, so the code must not wait
/// for other threads.
pub fn catch<T>(code: impl FnOnce() -> T) -> Result<T, CaughtPanic> {
    ACTIVITY.with(|activity| match activity.call() {
        // The watchdog is already timing the enclosing step or check.
        Some(CallKind::Step | CallKind::Check) => catch_last(code),
        _ => {
            activity.set_seed(SEED.get());
            activity.during(CallKind::Caught, || catch_last(code))
        }
    })
}

/// Runs `code`, and ends the process with a message if it hangs. `task` names the code in that message, for example
/// "the test `restart`".
///
/// Hunts and clusters are watched automatically, so this is only needed in a test that calls a store's code directly.
/// The code may take as long as it needs, provided that some thread simulates a step every few seconds.
pub fn watch<T>(task: impl Into<String>, code: impl FnOnce() -> T) -> T {
    let task = task.into();
    ACTIVITY.with(|activity| {
        activity.set_seed(SEED.get());
        activity.location().tasks.push(task);
        // If `code` panics, catch the panic so that we can first tell the watchdog that the task has ended. The panic
        // is resumed below.
        let result = activity.during(CallKind::Watched, || panic::catch_unwind(AssertUnwindSafe(code)));
        activity.location().tasks.pop();
        activity.forget_step();
        result.unwrap_or_else(|panic| panic::resume_unwind(panic))
    })
}

/// Restarts the time limit of the current call. A checker that calls a user's code many times does this before each of
/// these calls, so that their total time isn't mistaken for a hang.
pub fn restart_time_limit() {
    ACTIVITY.with(|activity| activity.note_progress());
}

/// Prints a line directly to standard error. The test harness captures the output of `eprintln!`, which would be lost
/// if the test never finishes.
pub fn warn(line: &str) {
    // Write through a duplicate file descriptor, which bypasses the lock on standard error. A thread that hangs inside
    // `eprintln!` would never release that lock.
    #[cfg(unix)]
    let stderr = std::os::fd::AsFd::as_fd(&io::stderr())
        .try_clone_to_owned()
        .map(std::fs::File::from);
    #[cfg(not(unix))]
    let stderr = io::Result::Ok(io::stderr());
    // If standard error is closed, there is nowhere left to report the failure.
    let _unreported = stderr.and_then(|mut stderr| stderr.write_all(format!("{line}\n").as_bytes()));
}

/// Installs a panic guard in `config`, so that a panic in a node's step is caught and reported as a failed run.
pub fn protect(config: &mut ClusterConfig) {
    let guard = CatchUnwind {
        names: Arc::new(Names::new(config)),
    };
    config.custom.guard = Some(CustomPart(Arc::new(guard)));
}

/// The [`Guard`] that [`protect`] installs. It also keeps the watchdog informed of the current step.
struct CatchUnwind {
    names: Arc<Names>,
}

impl CatchUnwind {
    fn catch_step(
        &self,
        activity: &ThreadActivity,
        step: (NodeId, Event),
        code: &mut dyn FnMut(),
    ) -> Result<(), CaughtPanic> {
        let previous_step = activity.replace_step(step, SEED.get(), &self.names);
        let guarded = || {
            // Dropping the previous step's message can run a user's `Drop`, so it must be guarded, too.
            drop(previous_step);
            code();
        };
        activity.during(CallKind::Step, || catch_last(guarded))
    }
}

impl Guard for CatchUnwind {
    fn catch(&self, step: Option<(NodeId, Event)>, code: &mut dyn FnMut()) -> Result<(), CaughtPanic> {
        ACTIVITY.with(|activity| match step {
            Some(step) => self.catch_step(activity, step, code),
            None => activity.during(CallKind::Check, || catch_last(code)),
        })
    }

    fn without_time_limit(&self, checker: &mut dyn FnMut()) {
        ACTIVITY.with(|activity| activity.during(CallKind::Exempt, checker));
    }
}
