//! Counts the real time that a reader has had for a caption.

use kvs_process::time::Time;

/// How long playback has rested at one instant.
#[derive(Default)]
pub struct ReadingTime {
    at: Time,
    ms: f64,
}

impl ReadingTime {
    /// Adds a frame of `elapsed_ms` at the instant `now`, and returns the milliseconds that have been spent there.
    pub fn add(&mut self, now: Time, elapsed_ms: f64) -> f64 {
        if self.at != now {
            *self = Self { at: now, ms: 0.0 };
        }
        self.ms += elapsed_ms;
        self.ms
    }
}
