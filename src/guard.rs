//! Turns panics in a user's code into failures of a run.

use std::cell::{Cell, RefCell};
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;

use kvs_core::custom::Guard;
use kvs_core::data::BROKEN_CONTRACT;
pub(crate) use kvs_core::data::fail;

thread_local! {
    /// Whether this thread is inside [`catch`].
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
    /// The place and the message of the last panic there.
    static LAST_PANIC: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Calls a user's code. Returns the reason if it panics or [`fail`]s.
///
/// Prints nothing, because shrinking repeats a panic hundreds of times. Other panics still reach the usual hook.
pub(crate) fn catch<T>(code: impl FnOnce() -> T) -> Result<T, String> {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let usual = panic::take_hook();
        panic::set_hook(Box::new(move |info| match (IS_CATCHING.get(), info.location()) {
            (true, Some(place)) => {
                let message = info.payload_as_str().unwrap_or("no message");
                let reason = message.strip_prefix(BROKEN_CONTRACT).map(String::from);
                LAST_PANIC.set(reason.or_else(|| Some(format!("panicked at {place}: {message}"))));
            }
            _ => usual(info),
        }));
    });
    let was_catching = IS_CATCHING.replace(true);
    // The state that the code leaves behind is dropped: its node crashes, or the run ends.
    let result = panic::catch_unwind(AssertUnwindSafe(code));
    IS_CATCHING.set(was_catching);
    result.map_err(|_| LAST_PANIC.take().unwrap_or_else(|| "panicked".into()))
}

pub(crate) struct CatchUnwind;

impl Guard for CatchUnwind {
    fn catch(&self, step: &mut dyn FnMut()) -> Result<(), String> {
        catch(step)
    }
}
