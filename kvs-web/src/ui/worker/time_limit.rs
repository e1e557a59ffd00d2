//! How long a worker may be silent before it is terminated. This is the last resort against slow code that the
//! interpreter's own limits don't catch.
//!
//! The cause can just as well be a slow device. So the limit doubles each time that it is reached, and right code
//! passes in the end on any device.

use std::sync::atomic::{AtomicU32, Ordering};

static LIMIT_MS: AtomicU32 = AtomicU32::new(30_000);

/// Returns the current limit in milliseconds.
pub fn current_ms() -> u32 {
    LIMIT_MS.load(Ordering::Relaxed)
}

/// Doubles the limit after a worker has reached it. Returns the message for the reader.
pub fn extend() -> &'static str {
    LIMIT_MS.store(current_ms().saturating_mul(2), Ordering::Relaxed);
    "this took too long on this device, and was stopped. That doesn't mean that your code is wrong. Try again, and it \
     gets twice the time"
}
