//! Turns panics in a user's code into failures of a run.
//!
//! An endless loop can't be caught. It ends the process, with a message that names the seed, the node and the event.
//! An endless recursion overflows the stack, and Rust aborts with its own message.

mod activity;
#[expect(clippy::disallowed_types, reason = "the watchdog measures real time")]
mod watchdog;

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cell::{Cell, RefCell};
use core::mem;
use std::io::{self, Write};
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;

use self::activity::{Activity, Call};
use crate::data::{BROKEN_CONTRACT, CustomPart};
use crate::process::{Event, NodeId};
use crate::store::{ClusterConfig, Guard, Names};

std::thread_local! {
    static ACTIVITY: Arc<Activity> = watchdog::register();
    /// Whether this thread is inside [`catch`].
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
    /// The place and the message of each panic there, oldest first.
    static PANICS: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
    /// The seed from which this thread's search is simulating or shrinking a run.
    pub static SEED: Cell<Option<u64>> = const { Cell::new(None) };
}

/// The message with which the standard library aborts if a `Drop` panics during another panic.
const PANIC_IN_DROP: &str = "panic in a destructor during cleanup";

/// Calls a user's code. Returns the reason if it panics or [fails](crate::data::fail).
///
/// Prints nothing, because shrinking repeats a panic hundreds of times. Other panics still reach the usual hook.
///
/// Ends the process if the code runs for many seconds without a step. So it must not wait for other threads.
pub fn catch<T>(code: impl FnOnce() -> T) -> Result<T, String> {
    ACTIVITY.with(|activity| match activity.call() {
        Some(Call::Step | Call::Check) => catch_last(code),
        _ => {
            observe_seed(activity);
            activity.during(Call::Caught, || catch_last(code))
        }
    })
}

/// Runs code, and ends the process with a message if that loops forever. The message says that this has happened in
/// `task`, such as "the test `restart`".
///
/// Hunts and clusters do this by themselves. It is for a test that also calls a store's code directly. The code may
/// take any time, as long as some thread simulates a step every few seconds.
pub fn watch<T>(task: impl Into<String>, code: impl FnOnce() -> T) -> T {
    let task = task.into();
    ACTIVITY.with(|activity| {
        observe_seed(activity);
        activity.place().tasks.push(task);
        let result = activity.during(Call::Watched, || panic::catch_unwind(AssertUnwindSafe(code)));
        activity.place().tasks.pop();
        let _stale = activity.place().step.take();
        result.unwrap_or_else(|panic| panic::resume_unwind(panic))
    })
}

/// Shows [`SEED`] to the watchdog. If it has changed, forgets the latest step, which belongs to another run.
fn observe_seed(activity: &Activity) {
    if mem::replace(&mut activity.place().seed, SEED.get()) != SEED.get() {
        let _stale = activity.place().step.take();
    }
}

/// Returns the reason of the panic with which the code unwinds.
fn catch_last<T>(code: impl FnOnce() -> T) -> Result<T, String> {
    let (result, mut panics) = record_panics(code);
    result.ok_or_else(|| panics.pop().unwrap_or_else(|| "panicked".into()))
}

/// Calls a part of a step. Returns its first panic even if it has caught that, as an async runtime does for its tasks.
pub fn catch_first<T>(code: impl FnOnce() -> T) -> Result<T, String> {
    let (result, panics) = record_panics(code);
    match panics.into_iter().next() {
        Some(first) => Err(first),
        None => result.ok_or_else(|| "panicked".into()),
    }
}

/// Returns the result of the code unless it unwinds, and the reasons of all its panics.
fn record_panics<T>(code: impl FnOnce() -> T) -> (Option<T>, Vec<String>) {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let usual = panic::take_hook();
        panic::set_hook(Box::new(move |info| match (IS_CATCHING.get(), info.location()) {
            (true, _) if info.payload_as_str() == Some(PANIC_IN_DROP) => {
                report_before_abort("A `Drop` panicked during a panic");
            }
            (true, Some(place)) => {
                let message = info.payload_as_str().unwrap_or("no message");
                let reason = message.strip_prefix(BROKEN_CONTRACT).map(String::from);
                PANICS.with_borrow_mut(|all| {
                    all.push(reason.unwrap_or_else(|| format!("panicked at {place}: {message}")));
                });
                if cfg!(panic = "abort") {
                    report_before_abort("Code that is compiled with `panic = \"abort\"` panicked");
                }
            }
            _ => usual(info),
        }));
    });
    let was_catching = IS_CATCHING.replace(true);
    // The state that the code leaves behind is dropped: its node crashes, or the run ends.
    let result = panic::catch_unwind(AssertUnwindSafe(code));
    IS_CATCHING.set(was_catching);
    (result.ok(), PANICS.take())
}

/// Prints the panics that [`catch`] has held back, since it won't return.
fn report_before_abort(cause: &str) {
    warn(&format!("{cause}{}, so Rust aborts:\n  {}", in_run(SEED.get()), PANICS.take().join("\n  ")));
}

fn in_run(seed: Option<u64>) -> String {
    seed.map_or_else(String::new, |seed| format!(" in the run with seed {seed}"))
}

/// Prints a line to standard error at once. A test holds back what `eprintln!` prints, and loses it if it never ends.
pub fn warn(line: &str) {
    // A thread that hangs in `eprintln!` holds the lock of standard error. A second handle needs no lock.
    #[cfg(unix)]
    let stderr = std::os::fd::AsFd::as_fd(&io::stderr()).try_clone_to_owned().map(std::fs::File::from);
    #[cfg(not(unix))]
    let stderr = io::Result::Ok(io::stderr());
    // If standard error is closed, no one can be told.
    let _unreported = stderr.and_then(|mut stderr| stderr.write_all(format!("{line}\n").as_bytes()));
}

/// Gives a store a guard, so that a panic in a step fails the run.
pub fn protect(config: &mut ClusterConfig) {
    config.custom.guard = Some(CustomPart(Arc::new(CatchUnwind(Names::new(config).into()))));
}

struct CatchUnwind(Arc<Names>);

impl Guard for CatchUnwind {
    fn catch(&self, step: Option<(NodeId, Event)>, code: &mut dyn FnMut()) -> Result<(), String> {
        ACTIVITY.with(|activity| {
            let Some(step) = step else { return activity.during(Call::Check, || catch_last(code)) };
            let mut place = activity.place();
            place.seed = SEED.get();
            // A clone at each step would make all threads of a search contend for one reference count.
            if !place.names.as_ref().is_some_and(|names| Arc::ptr_eq(names, &self.0)) {
                place.names = Some(self.0.clone());
            }
            let previous = place.step.replace(step);
            drop(place);
            activity.during(Call::Step, || {
                catch_last(|| {
                    // A message's `Drop` is a user's code, too.
                    drop(previous);
                    code();
                })
            })
        })
    }
}
