//! Catches panics, along with their messages and source locations.
//!
//! [`panic::catch_unwind`] alone isn't enough: it doesn't return the location, and the panic would still be printed.
//! So this module installs a panic hook. While a thread is in [`record_panics`], the hook collects that thread's panics
//! silently. All other panics go to the hook that was installed before.

use alloc::boxed::Box;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::cell::{Cell, RefCell};
use std::panic::{self, AssertUnwindSafe, Location};
use std::sync::Once;

use super::activity::describe_seed;
use super::{SEED, warn};
use crate::data::{BROKEN_CONTRACT, fail};
use crate::store::CaughtPanic;

std::thread_local! {
    /// Whether this thread is inside [`record_panics`].
    static IS_RECORDING: Cell<bool> = const { Cell::new(false) };
    /// The panics that the hook has recorded inside [`record_panics`], oldest first.
    static PANICS: RefCell<Vec<CaughtPanic>> = const { RefCell::new(Vec::new()) };
}

/// The message with which the standard library aborts if a `Drop` panics during another panic.
const PANIC_IN_DROP: &str = "panic in a destructor during cleanup";

/// Calls `code`. If it unwinds, returns its last panic, which is the one that caused the unwinding.
pub(super) fn catch_last<T>(code: impl FnOnce() -> T) -> Result<T, CaughtPanic> {
    let (result, mut panics) = record_panics(code);
    result.ok_or_else(|| panics.pop().unwrap_or(CaughtPanic::Unknown))
}

/// Calls `code`, and returns the first panic in it as an error. This includes panics that `code` catches itself, as an
/// async runtime does for its tasks. Meant to be used inside a node's step.
pub fn catch_first<T>(code: impl FnOnce() -> T) -> Result<T, CaughtPanic> {
    let (result, panics) = record_panics(code);
    match panics.into_iter().next() {
        Some(first) => Err(first),
        None => result.ok_or(CaughtPanic::Unknown),
    }
}

/// Lets a caught panic go on to the next guard, with `details` after its message. It keeps its location, by which a
/// search tells panics apart.
pub fn resume(caught: CaughtPanic, details: &str) -> ! {
    let (location, message) = match caught {
        CaughtPanic::Ordinary { location, message } if IS_RECORDING.get() => (location, message + details),
        other => fail(format!("{other}{details}")),
    };
    PANICS.with_borrow_mut(|panics| panics.push(CaughtPanic::Ordinary { location, message }));
    panic::resume_unwind(Box::new(()))
}

/// Calls `code`. Returns its result (`None` if it unwinds), and all panics that occurred in it.
fn record_panics<T>(code: impl FnOnce() -> T) -> (Option<T>, Vec<CaughtPanic>) {
    static HOOK: Once = Once::new();
    HOOK.call_once(install_panic_hook);

    let was_recording = IS_RECORDING.replace(true);
    // `AssertUnwindSafe` is fine here, because half-updated state is never used again: after a panic, either the node
    // crashes or the run ends.
    let result = panic::catch_unwind(AssertUnwindSafe(code));
    IS_RECORDING.set(was_recording);
    (result.ok(), PANICS.take())
}

fn install_panic_hook() {
    let previous_hook = panic::take_hook();
    panic::set_hook(Box::new(move |info| {
        if !IS_RECORDING.get() {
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

/// Prints the recorded panics when the process is about to abort, because [`record_panics`] won't get to return them.
fn report_before_abort(cause: &str) {
    let panics: Vec<String> = PANICS.take().iter().map(ToString::to_string).collect();
    warn(&format!(
        "{cause}{}, so Rust aborts:\n  {}",
        describe_seed(SEED.get()),
        panics.join("\n  ")
    ));
}
