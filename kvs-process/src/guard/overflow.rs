//! Holds a thread whose stack has overflowed, until the watchdog has said where it is.
//!
//! An overflow raises a signal, whose handler in the standard library aborts. Ours runs before that one. It can't tell
//! an overflow from other invalid accesses, but safe Rust makes none of those.
//!
//! A signal handler is `unsafe` with any crate, because it must not allocate or lock. `signal-hook` also refuses
//! `SIGSEGV`.

use core::cell::Cell;
use core::ffi::c_int;
use core::sync::atomic::Ordering::SeqCst;
use core::sync::atomic::{AtomicBool, AtomicUsize};
use core::time::Duration;
use core::{mem, ptr};
use std::sync::OnceLock;
use std::thread;

use super::activity::Activity;

/// Linux raises the first, and macOS either.
const SIGNALS: [c_int; 2] = [libc::SIGSEGV, libc::SIGBUS];

/// A thread waits only this many times for the report, because it may hold a lock of the allocator.
const WAITS_MAX: u32 = 100;
const WAIT: Duration = Duration::from_millis(50);

/// Each signal with the action that it had before ours.
static PREVIOUS: OnceLock<[(c_int, libc::sigaction); 2]> = OnceLock::new();
/// The [`ID`] of a thread whose stack has overflowed, or 0.
static OVERFLOWED: AtomicUsize = AtomicUsize::new(0);
static IS_REPORTED: AtomicBool = AtomicBool::new(false);

std::thread_local! {
    /// The address of this thread's [`Activity`], or 0. Without an initializer or a destructor, a handler can read it.
    static ID: Cell<usize> = const { Cell::new(0) };
}

/// Notices overflows of the calling thread from now on.
pub(super) fn register(activity: &Activity) {
    ID.set(ptr::from_ref(activity).addr());
    PREVIOUS.get_or_init(|| SIGNALS.map(|signal| (signal, install(signal))));
}

/// If the stack of this activity's thread has overflowed, calls `report`, and then lets the process abort.
pub(super) fn if_overflowed(activity: &Activity, report: impl FnOnce()) {
    if OVERFLOWED.load(SeqCst) == ptr::from_ref(activity).addr() && !IS_REPORTED.load(SeqCst) {
        report();
        IS_REPORTED.store(true, SeqCst);
    }
}

/// Installs [`on_signal`]. Returns the previous action.
fn install(signal: c_int) -> libc::sigaction {
    // SAFETY: All zeros are a valid `sigaction`: the default action, with an empty mask.
    let [mut action, mut previous]: [libc::sigaction; 2] = unsafe { mem::zeroed() };
    action.sa_sigaction = on_signal as extern "C" fn(c_int) as libc::sighandler_t;
    // The standard library gives each of its threads a second stack for signals.
    action.sa_flags = libc::SA_ONSTACK;
    // SAFETY: Both pointers are valid. The handler has the signature for these flags, and neither allocates nor locks.
    unsafe { libc::sigaction(signal, &raw const action, &raw mut previous) };
    previous
}

/// When this returns, the thread repeats its access, and the previous handler gets the signal.
extern "C" fn on_signal(_: c_int) {
    if ID.get() != 0 {
        OVERFLOWED.store(ID.get(), SeqCst);
        for _ in 0..WAITS_MAX {
            if IS_REPORTED.load(SeqCst) {
                break;
            }
            thread::sleep(WAIT);
        }
    }
    let Some(previous) = PREVIOUS.get() else { return };
    for (signal, action) in previous {
        // SAFETY: The system has returned this action for this signal, and a handler may call `sigaction`.
        unsafe { libc::sigaction(*signal, action, ptr::null_mut()) };
    }
}
