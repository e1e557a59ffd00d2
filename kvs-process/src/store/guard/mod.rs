//! Turns panics in a user's code into failures of a run.
//!
//! [`protect`] makes the simulator catch panics in a store's steps and checks, and [`catch`] does so for any other
//! code. Both rely on a panic hook that records the message instead of printing it.
//!
//! An endless loop can't be caught. Instead, a watchdog thread ends the process, with a message that names the seed,
//! the node and the event. An endless recursion overflows the stack, and Rust aborts with its own message.

mod activity;
#[expect(clippy::disallowed_types, reason = "the watchdog measures real time")]
mod watchdog;

use alloc::boxed::Box;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cell::{Cell, RefCell};
use core::mem;
use std::io::{self, Write};
use std::panic::{self, AssertUnwindSafe, Location};
use std::sync::Once;

use self::activity::{CallKind, ThreadActivity, describe_seed};
use crate::data::{BROKEN_CONTRACT, CustomPart};
use crate::process::{Event, NodeId};
use crate::store::{CaughtPanic, ClusterConfig, Guard, Names};

std::thread_local! {
    static ACTIVITY: Arc<ThreadActivity> = watchdog::register();
    /// Whether this thread is inside [`catch`].
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
    /// The panics that the hook has recorded inside [`catch`], oldest first.
    static PANICS: RefCell<Vec<CaughtPanic>> = const { RefCell::new(Vec::new()) };
    /// The seed of the run that this thread is simulating or shrinking, for reports of hangs and aborts.
    pub static SEED: Cell<Option<u64>> = const { Cell::new(None) };
}

/// The message with which the standard library aborts if a `Drop` panics during another panic.
const PANIC_IN_DROP: &str = "panic in a destructor during cleanup";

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
            observe_seed(activity);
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
        observe_seed(activity);
        activity.location().tasks.push(task);
        let result = activity.during(CallKind::Watched, || panic::catch_unwind(AssertUnwindSafe(code)));
        activity.location().tasks.pop();
        let _stale = activity.location().step.take();
        result.unwrap_or_else(|panic| panic::resume_unwind(panic))
    })
}

/// Publishes [`SEED`] to the watchdog. If the seed has changed, forgets the latest step, which belongs to another run.
fn observe_seed(activity: &ThreadActivity) {
    let seed = SEED.get();
    let previous_seed = mem::replace(&mut activity.location().seed, seed);
    if previous_seed != seed {
        let _stale = activity.location().step.take();
    }
}

/// Calls `code`. If it unwinds, returns its last panic, which is the one that caused the unwinding.
fn catch_last<T>(code: impl FnOnce() -> T) -> Result<T, CaughtPanic> {
    let (result, mut panics) = record_panics(code);
    result.ok_or_else(|| panics.pop().unwrap_or(CaughtPanic::Unknown))
}

/// Calls `code` from within a step, and returns its first panic. This includes panics that `code` catches itself, as an
/// async runtime does for its tasks.
pub fn catch_first<T>(code: impl FnOnce() -> T) -> Result<T, CaughtPanic> {
    let (result, panics) = record_panics(code);
    match panics.into_iter().next() {
        Some(first) => Err(first),
        None => result.ok_or(CaughtPanic::Unknown),
    }
}

/// Calls `code`. Returns its result (`None` if it unwinds), and all panics that occurred in it.
fn record_panics<T>(code: impl FnOnce() -> T) -> (Option<T>, Vec<CaughtPanic>) {
    static HOOK: Once = Once::new();
    HOOK.call_once(install_panic_hook);

    let was_catching = IS_CATCHING.replace(true);
    // Asserting unwind safety is fine, because half-updated state is never used: its node crashes, or the run ends.
    let result = panic::catch_unwind(AssertUnwindSafe(code));
    IS_CATCHING.set(was_catching);
    (result.ok(), PANICS.take())
}

fn install_panic_hook() {
    let previous_hook = panic::take_hook();
    panic::set_hook(Box::new(move |info| {
        if !IS_CATCHING.get() {
            previous_hook(info);
            return;
        }

        let message = info.payload_as_str().unwrap_or("no message");
        if message == PANIC_IN_DROP {
            report_before_abort("A `Drop` panicked during a panic");
        } else if let Some(location) = info.location() {
            on_panic(message, location);
        } else {
            previous_hook(info);
        }
    }));
}

/// Adds a panic to [`PANICS`].
fn on_panic(message: &str, location: &Location<'_>) {
    let caught = match message.strip_prefix(BROKEN_CONTRACT) {
        Some(reason) => CaughtPanic::BrokenContract(reason.into()),
        None => CaughtPanic::Ordinary {
            location: location.to_string(),
            message: message.into(),
        },
    };
    PANICS.with_borrow_mut(|panics| panics.push(caught));

    if cfg!(panic = "abort") {
        report_before_abort("Code that is compiled with `panic = \"abort\"` panicked");
    }
}

/// Prints the recorded panics when the process is about to abort, because [`catch`] won't get to return them.
fn report_before_abort(cause: &str) {
    let panics: Vec<String> = PANICS.take().iter().map(ToString::to_string).collect();
    warn(&format!(
        "{cause}{}, so Rust aborts:\n  {}",
        describe_seed(SEED.get()),
        panics.join("\n  ")
    ));
}

/// Prints a line directly to standard error. The test harness captures the output of `eprintln!`, which would be lost
/// if the test never finishes.
pub fn warn(line: &str) {
    // A thread that hangs in `eprintln!` holds the lock of standard error. A second handle needs no lock.
    #[cfg(unix)]
    let stderr = std::os::fd::AsFd::as_fd(&io::stderr())
        .try_clone_to_owned()
        .map(std::fs::File::from);
    #[cfg(not(unix))]
    let stderr = io::Result::Ok(io::stderr());
    // If standard error is closed, there is nowhere left to report the failure.
    let _unreported = stderr.and_then(|mut stderr| stderr.write_all(format!("{line}\n").as_bytes()));
}

/// Gives a store a guard, so that a panic in a step fails the run.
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

impl Guard for CatchUnwind {
    fn catch(&self, step: Option<(NodeId, Event)>, code: &mut dyn FnMut()) -> Result<(), CaughtPanic> {
        ACTIVITY.with(|activity| {
            let Some(step) = step else {
                return activity.during(CallKind::Check, || catch_last(code));
            };

            let mut location = activity.location();
            location.seed = SEED.get();
            // A clone at each step would make all threads of a search contend for one reference count.
            if !location
                .names
                .as_ref()
                .is_some_and(|names| Arc::ptr_eq(names, &self.names))
            {
                location.names = Some(self.names.clone());
            }
            let previous = location.step.replace(step);
            drop(location);

            activity.during(CallKind::Step, || {
                catch_last(|| {
                    // Dropping the previous step's message can run a user's `Drop`, so it must be guarded, too.
                    drop(previous);
                    code();
                })
            })
        })
    }
}
